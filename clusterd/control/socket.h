/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_SOCKET_H
#define CLUSTERD_CONTROL_SOCKET_H

/*
 * The operator socket is where people and clusterctl reach the daemon (doc/operator.md).
 * Questions are answered from the core's state at once, in pages; changes become
 * EVENT_CLIENT and are answered when the core answers.
 *
 * Clients are bounded in number, in size and in time; one that does not read is closed.
 */

#include <stdbool.h>

#include "clusterd/core/core.h"
#include "clusterd/runtime.h"
#include "clusterd/store/store.h"

struct control;
struct cluster_query;
struct history;

enum {
	OPERATOR_CLIENTS_MAX = 64,
	CONTROL_UNTRUSTED_MAX = 48,	/* of them; the rest is kept for trusted clients */
	CONTROL_STAFF_MAX = 48,		/* besides: operators and the gate */
	OPERATOR_REQUEST_MAX = 64 * 1024,
	OPERATOR_RECORD_MAX = 60 * 1024,
	OPERATOR_ANSWER_MS = 30000,	/* then the outcome of a change is unknown */
	OPERATOR_UNREAD_MS = 30000,
	OPERATOR_IDLE_MS = 600000,
	OPERATOR_BACKUP_MS = 600000,	/* for a backup to be made */
};

/* Strings are borrowed for the operator's life. */
struct control_config {
	const char *run_dir;
	const char *secret_key;
	struct cluster_query *survey;	/* NULL: no queries for LUNs */
	struct history *history;	/* NULL: no load is recorded or shown */
	const char *agent_dir;	/* NULL: disks are known by their names alone */
	const char *libvirt_uri;
	bool read_all;		/* every user may read */
	uint64_t boot_id;
	/* Has Corosync delivered more than the core has read? NULL: never. */
	bool (*is_behind)(void *context);
	/* Sends a frame to all members. NULL: this node tells nobody its time. */
	bool (*send)(void *context, uint16_t type, const ProtobufCMessage *body);
	void *context;
};

/* Listens. */
int control_new(const struct runtime *runtime, const struct control_config *config,
		struct control **ret);
/* Closes all clients. NULL is fine. */
void control_free(struct control *operator);

/* Until then every request is answered with not-ready. */
void control_set_core(struct control *operator, const struct core * core, uint32_t node);

/* The store for backups; started, and there until control_free. */
void control_set_store(struct control *operator, struct store * store);
/* After each store_poll: a backup may be made. */
void control_store_told(struct control *operator);

/* The core's answer to an EVENT_CLIENT; unknown tags are of clients that went away. */
void control_answer(struct control *operator, uint64_t tag, const Wire__Verdict *verdict);
/* Hands in a command of this daemon itself. Nobody waits for the answer. */
void control_propose(struct control *operator, Wire__Command *command);

/*
 * After each step of the core: it may have lost touch with the cluster, and the time of that is
 * noted.
 */
void control_stepped(struct control *operator);

/* The vm agent tells what this node and its guests have used. */
void control_hear_usage(struct control *operator, const Wire__Usage *usage);
/* Takes a member's FRAME_SURVEY or FRAME_SEEN. False: it does not tell that member's time. */
bool control_hear_clock(struct control *operator, const struct event_frame *frame);

/* Sends new events to the clients that follow them. */
void control_news(struct control *operator);

#endif
