/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads what libvirt wrote when it ended a guest, or was about to.
 *
 * An event reaches only the clients that are connected at that moment. A libvirtd that is stopped
 * parts with its clients first, and ends what it has begun after that; one that is killed reports
 * nothing. But before it ends a process it writes into the log why, and "migrated" in one case
 * alone: the destination has said that it has the whole guest, and the one here has stood still
 * since its memory was complete.
 *
 * Before that it puts on record that this one is to end, "confirm3", so that the next libvirtd does
 * not let it go on either. With a viewer connected by SPICE seconds go by between the two. The next
 * one removes the record, and logs the end like any other.
 */
#ifndef MIGRATE_LIBVIRT_FINAL_STATUS_H
#define MIGRATE_LIBVIRT_FINAL_STATUS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* Where a guest's log ended when a move of it began; only what came later is about that move. */
struct final_status {
	char *log, *record; /* their paths; NULL: there is nothing to read */
	uint64_t from;      /* in the log */
	pid_t pid;	    /* of the process that the record has to be about */
};

/* For the guest that this libvirt calls so; frees what was marked before. */
void final_status_mark(struct final_status *mark, const char *name, pid_t pid);
void final_status_forget(struct final_status *mark);

/*
 * Did libvirt end the guest because it had moved, or will it, whatever happens? False also when
 * that cannot be read.
 */
bool final_status_is_migrated(const struct final_status *mark);
/* The same, for that piece of a log, and for a record. */
bool final_status_says_migrated(const char *log, size_t len);
bool final_status_says_confirmed(const char *record, size_t len, pid_t pid);

#endif
