/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_PRIVATE_H
#define CLUSTERD_CONTROL_PRIVATE_H

/*
 * A client is one connection to the operator socket, with at most one request at a time and one
 * record that it has not taken yet. Only for socket.c, which has them all, and
 * client*.c, which answer them.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

#include "clusterd/control/access.h"
#include "clusterd/control/derived_state.h"
#include "clusterd/control/disk_users.h"
#include "clusterd/control/access_need.h"
#include "clusterd/control/directory.h"
#include "clusterd/control/helpers.h"
#include "clusterd/control/history.h"
#include "clusterd/control/node_clocks.h"
#include "clusterd/control/overview.h"
#include "clusterd/control/rate_limit.h"
#include "clusterd/control/read.h"
#include "clusterd/control/socket.h"
#include "clusterd/control/tally.h"
#include "clusterd/control/trial/change.h"
#include "clusterd/control/trial/round.h"
#include "clusterd/control/usage_counters.h"
#include "clusterd/core/placement/outlook.h"
#include "clusterd/unix_socket.h"
#include "wire/limits.h"

/*
 *   IDLE --question--> READING --last page--> IDLE
 *   IDLE --change--> WAITING --answer or time--> IDLE
 *		with its disks looked at (disk_users.h) and its definition tried first
 *   IDLE --backup--> COPYING --made, failed or time--> IDLE
 */
enum client_state { IDLE, READING, WAITING, COPYING };

struct client {
	struct client *next;
	struct control *operator;
	int fd, events;			/* POLL…: what its descriptor is listened to for */
	struct unix_peer peer;
	struct access access;
	size_t *pool;			/* the count that it is in besides clients_n; or NULL */
	enum client_state state;
	json_t *id;			/* of the request at hand */
	unsigned seq;
	struct read_request *reading;
	struct {
		char *text;		/* of a page that goes out in parts; NULL: there is none */
		size_t sent;
		bool is_last;
	} large;
	uint64_t tag;			/* of the change it waits for; 0: it is not handed in yet */
	Wire__Command *command;		/* that change until then */
	json_t *request;		/* … as it was asked for; NULL: it has no definition */
	struct change_trial *trial;	/* of that definition; or NULL */
	bool plan;			/* it is only to be judged */
	json_t *warnings;		/* sent with its answer; NULL: none */
	char *unsent;			/* one record that did not fit into the socket */
	size_t unsent_size;
	int unsent_fd;			/* goes with it; -1: none does */
	uint64_t waits_us;		/* a stranger, since then, for a turn; 0: does not */
	bool caught_up;			/* it has all there is; news may add to that */
	uint64_t since_ms;		/* in this state, or not reading */
	bool awaits_names;		/* it is not heard until the directory has answered */
	bool dead;			/* freed by the next sweep */
};

/* A guest's screen or console that is open. It ends when its viewer loses the right to it. */
struct viewer {
	uint64_t session;		/* as from helpers_open_session(); 0: the place is free */
	struct access access;
	uint64_t vm;
	char name[WIRE_NAME_MAX + 1];	/* of the VM, by which the session finds it again */
};

struct control {
	const struct runtime *runtime;
	struct control_config config;
	const struct core *core;
	struct store *store;		/* NULL: no backup is to be had */
	uint32_t node;
	bool open;			/* an epoch was, after the last step */
	uint64_t closed_ms;		/* wall clock; when that ended */
	uint64_t members;		/* after the last step, bit n-1 */
	uint64_t unseen_ms[JUDGE_NODES];	/* wall clock; since when node n, at n-1, is none */
	int listener;
	char path[120];
	long group;
	struct client *clients;
	size_t clients_n, untrusted_n, staff_n;
	uint64_t next_tag;
	struct runtime_timer check_timer;
	struct disk_users *disk_users;	/* NULL: disks are not checked */
	struct trial_queue *trials;	/* NULL: definitions are not tried */
	struct trial_rounds *trial_rounds;
	struct rate_limit turns;	/* of strangers */
	struct runtime_timer turn_timer;
	struct rate_limit denials;	/* in the log */
	struct helpers *helpers;	/* NULL: no process is started */
	struct directory *directory;
	uint64_t admitted;		/* a digest of those whom the socket's file admits */
	struct viewer viewers[HELPERS_SESSIONS_MAX];
	struct runtime_timer viewer_timer;
	struct overview *overview;
	struct outlook outlook;
	struct runtime_timer overview_timer, sample_timer;
	struct tally tally;
	struct usage_counters usage;
	struct node_clocks clocks;
};

struct read_source control_read_source(struct control *operator);
/* Sees to it that the overview gets its next turn, if it is wanted. */
void control_wake_overview(struct control *operator);

/* client_rights.c: what a client may do. */
struct access_source control_access_source(struct control *operator);
enum role control_client_role(const struct client *client);
/* False: the request has been refused. */
bool control_client_may(struct client *client, const char *verb, enum role needed);
/* The same for a request that a right for its VM may allow. */
bool control_client_meets(struct client *client, const struct access_need *need);
/* Root must not have logged in as somebody else. False: the request has been refused. */
bool control_client_is_root(struct client *client, const char *verb);

/* owner_limits.c: the request of an owner harms no other VM. False: it has been refused. */
bool control_owner_is_modest(struct client *client, const struct access_need *need,
			     const Wire__Vm *vm);

/* client_grants.c: the verb "access", which says what somebody may do, and by which grant. */
void control_client_tell_access(struct client *client, const json_t *request);
/* The grants that the client holds, as the verb "grants" shows them. */
json_t *control_grants_held(struct control *operator, const struct access *access);

/* viewers.c: the client has opened that session on the VM. */
void control_viewer_add(struct client *client, const Wire__Vm *vm, uint64_t session);
void control_viewers_free(struct control *operator);

/* client_verbs.c: the verbs that are neither questions nor changes. */
bool control_client_knows_own(const char *verb);
void control_client_serve_own(struct client *client, const char *verb, const json_t *request);

/* Takes data. */
void control_client_send(struct client *client, json_t *data, bool last);

/* Waits for what the client may do next: a request, or that it takes a record. */
void control_client_listen(struct client *client);
void control_client_set_state(struct client *client, enum client_state state);
/* Closed now and freed by the sweep: it may be in use further up. */
void control_client_drop(struct client *client);
void control_client_free(struct client *client);

/* Ends the request at hand with a code of doc/operator.md and a sentence. */
void control_client_refuse(struct client *client, const char *code, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* Ends the change that it waits for. */
void control_client_answer(struct client *client, const Wire__Verdict *verdict);
/* The backup that it waits for may be made. */
void control_client_backed_up(struct client *client);
/* Reads on: as many pages as it takes, not more than its turn; woken again for the next. */
void control_client_go_on(struct client *client);
/* The client gets the turn that it waited for. */
void control_client_take_turn(struct client *client);
/* A client waits for its turn. */
void control_wait_turn(struct control *operator);

/* Called by the loop: the client can be read from or written to, or is gone. */
int32_t control_client_on_event(int32_t fd, int32_t revents, void *context);

#endif
