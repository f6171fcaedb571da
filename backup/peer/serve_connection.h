/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A connection that the receiver has accepted, and the steps of serving it. */
#ifndef BACKUP_PEER_SERVE_CONNECTION_H
#define BACKUP_PEER_SERVE_CONNECTION_H

#include <stdatomic.h>

#include "backup/peer/listen.h"
#include "backup/store.h"

/*
 * These words begin the refusals of a point that no later try changes. The sender reads them, also
 * from released versions, so they are part of the protocol.
 */
#define PEER_NAME_TAKEN "it has another or a damaged point with the name "
#define PEER_MALFORMED "the sender's "

/* What the listener and the process of a connection know of each other, in shared memory. */
enum { PEER_SEAT_FREE, PEER_SEAT_STRANGER, PEER_SEAT_ENDED, PEER_SEAT_PARTNER /* + its index */ };
struct peer_seat {
	atomic_uint holder;
	atomic_bool uses_store;
	atomic_uint_fast64_t moved_ms;
};
enum { PEER_SEATS = 512 };

struct peer_visit {
	const struct peer_site *site;
	const struct peer_partner *partner;
	struct peer_seat *seats, *seat;
	struct peer_line *line;
	struct backup_progress working; /* tells the listener and the peer */
};

/* serve_connection.c: serves a connection to its end. */
void peer_visit_serve(const struct peer_site *site, struct peer_seat *seats, struct peer_seat *seat,
		      int fd);
/* One line for the journal. */
void peer_visit_log(const struct peer_visit *visit, const char *event, const char *text);

/* ask_clusterctl.c: the handler's answer, which has no "ok" if the outcome is unknown. */
json_t *peer_handler_ask(struct peer_visit *visit, const json_t *question, uint64_t timeout_ms);

/* admit.c: the directory of a VM, if the partner may add to it; *ret_fd keeps other senders out. */
int peer_admit(struct peer_visit *visit, const char *name, const char *uuid, char **ret,
	       int *ret_fd, struct buf *why);
/* Waits a few minutes for backup_lock(). */
int peer_admit_lock(struct peer_visit *visit, const char *path, bool is_exclusive, int *ret_fd,
		    struct buf *why);
/* -EMLINK: the directory has so much that readers could not cope with more. */
int peer_admit_one_more(const char *path, struct buf *why);
/* The folder in a VM's directory with the senders' lock, and the state of a transfer. */
#define PEER_INCOMING ".incoming"
/* The beginning of the name of a point that has not arrived whole. */
#define PEER_ARRIVING BACKUP_ARRIVING
/*
 * The file in a vault's directory of a VM with the name of the cluster that it belongs to. At a
 * cluster, one in PEER_INCOMING has the key of the last sender, if that has a limit of room.
 */
#define PEER_OWNER ".owner"
enum { PEER_OWNER_MAX = 256 };

/* receive.c, receive_records.c: each gives its last answer, unless it fails. */
int peer_receive_point(struct peer_visit *visit, json_t *offer, struct buf *why);
int peer_receive_records(struct peer_visit *visit, json_t *question, struct buf *why);

/* give.c: the same for what a vault gives out (fetch.h). */
int peer_give_list(struct peer_visit *visit, json_t *question, struct buf *why);
int peer_give_point(struct peer_visit *visit, json_t *question, struct buf *why);

/* check_and_prune.c: checks what the new point is built on, and at a cluster removes older ones. */
void peer_tidy(struct peer_visit *visit, const char *vm_path, const char *name, uint32_t keep);
/* Removes them before a transfer, if points have followed each other too closely for that. */
void peer_tidy_backlog(struct peer_visit *visit, const char *vm_path, uint32_t keep);
/* Calls backup_headers_mend(), and logs what that finds. */
void peer_mend_headers(struct peer_visit *visit, const char *vm_path, unsigned int how);

#endif
