/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The stage is this node's durable part of a rekey, a JSON object in PKI_REKEY_FILE:
 *
 *	rekey		which rekey it is for
 *	private		the key of this node's offer
 *	new, old	the contents of files, by name
 *	begun		the last step that it has begun
 *	switched	Corosync's key file has had the new key
 *
 * Functions of this folder with `why` append a sentence for people when they fail.
 */
#ifndef AGENTS_KEYS_STAGE_H
#define AGENTS_KEYS_STAGE_H

#include <jansson.h>
#include <sys/types.h>

#include "backup/file.h"
#include "base/buf.h"

/* *ret is NULL if there is none. */
int stage_read(json_t **ret, struct buf *why);
/* Sets a value, which it takes over, and saves the stage. After a failure it is as before. */
int stage_set(json_t *stage, const char *name, json_t *value, struct buf *why);

/* These move a file's content into and out of `new` or `old`. A missing file is empty. */
int stage_take_file(json_t *files, const char *name, const char *path, struct buf *why);
void stage_put(json_t *files, const char *name, const struct buf *content);
void stage_get(const json_t *stage, const char *age, const char *name, struct buf *out);

int stage_write_file(const char *path, const struct buf *content, mode_t mode, struct buf *why);

#endif
