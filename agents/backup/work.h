/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The steps of a BackupOrder. Each runs in a worker process, which may hang and be killed at any
 * moment. So it tells how far it is in memory that it shares with the agent's main process.
 */
#ifndef AGENTS_BACKUP_WORK_H
#define AGENTS_BACKUP_WORK_H

#include <stdatomic.h>

#include "backup/file.h"
#include "wire/schema.pb-c.h"

enum { BACKUP_WORK_TEXT_SIZE = 900 };

struct backup_board {
	atomic_uint_fast64_t steps; /* any change is progress */
	atomic_uint_fast64_t done, total;
	atomic_bool waits_for_lock;
	atomic_bool ended; /* the worker has written its text */
	atomic_bool damaged; /* an image that the newest point needs differs from its sum */
	/* The step has succeeded, also if the worker is killed; the point below is complete. */
	atomic_bool succeeded;
	char point[256];
	uint64_t job, at_ms, read_bytes, stored_bytes;
	unsigned kind;
	bool frozen;
	char text[BACKUP_WORK_TEXT_SIZE];	    /* why it has failed, or a remark */
	char removed[BACKUP_WORK_TEXT_SIZE];	    /* the points that KEEP has removed */
	char room_text[BACKUP_WORK_TEXT_SIZE];	    /* of merge_room_watch() */
	char errors_end[BACKUP_WORK_TEXT_SIZE / 2]; /* of the program of AFTER */
};

struct backup_work {
	const Wire__DomainRef *domain;
	const Wire__BackupOrder *order;
	struct backup_board *board;
	struct backup_progress alive; /* counts steps, and no bytes */
	struct buf text;	      /* becomes the board's */
	uint64_t unchecked;	      /* of KEEP, from backup_sums_check_due() */
	const char *key_file;	      /* the secret key; NULL: an older daemon names none */
};

void backup_work_copy(struct backup_work *work);
void backup_work_keep(struct backup_work *work);
void backup_work_after(struct backup_work *work);

struct backup_point;
/* Puts the point on the board, as the result of a step that has succeeded. */
void backup_work_succeed(struct backup_work *work, const struct backup_point *point);
/* The VM has no snapshot, and its own images are copied. */
bool backup_order_is_at_rest(const Wire__BackupOrder *order);
/* Waits for the VM's shared lock. That is no progress, so the main process ends it in time. */
int backup_work_lock(struct backup_work *work, const char *vm_path, int *ret_fd, struct buf *why);
/* Puts the text on the board, as the worker's last deed. */
void backup_work_end(const struct backup_work *work);
/* Adds a sentence to the text. */
void backup_work_remark(struct backup_work *work, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* The two parts of the order's point, for the caller to free. False, with a text: it has none. */
bool backup_work_place(struct backup_work *work, char **ret_vm_path, char **ret_name);

#endif
