/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The files of a store. Anybody may have put anything there, so links are not followed, and only
 * regular files are read. All functions block; what they have written is durable.
 */
#ifndef BACKUP_FILE_H
#define BACKUP_FILE_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/argv.h"
#include "base/buf.h"

/* Long work calls step() often, with the bytes since the last call; 0 only shows that it lives. */
struct backup_progress {
	void (*step)(void *context, uint64_t bytes);
	void *context;
};
/* progress may be NULL, here and everywhere. */
void backup_progress_step(const struct backup_progress *progress, uint64_t bytes);

/* Appends a sentence for people, and returns the error. */
int backup_fail(struct buf *why, int error, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* The same for an error of the system at a path in a store. */
int backup_fail_at(struct buf *why, int error, const char *path);

/* Appends the content. -EFBIG: it has more than max bytes. */
int backup_file_read(const char *path, size_t max, struct buf *out);
/* Replaces a file at one stroke. */
int backup_file_write(const char *path, const void *data, size_t len);
/* The same two for JSON. *ret is NULL if the content is none. */
int backup_file_read_json(const char *path, size_t max, json_t **ret);
int backup_file_write_json(const char *path, const json_t *json);

/* Whether it is a directory, and no link to one. */
bool backup_is_directory(const char *path);
/* The stem with a random ending, for the caller to free. */
char *backup_path_unique(const char *stem);
/* The same for a temporary file beside a file of a point. The next removal deletes leftovers. */
#define BACKUP_SCRATCH ".joined"
char *backup_path_scratch(const char *beside);
/* Appends the names in a directory, sorted. -E2BIG: it has more than BACKUP_NAMES_MAX. */
enum { BACKUP_NAMES_MAX = 100000 };
int backup_directory_list(const char *path, struct argv *names);

#endif
