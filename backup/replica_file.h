/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The file replica.json in a VM's directory: what the peer that sends its points has said last. */
#ifndef BACKUP_REPLICA_FILE_H
#define BACKUP_REPLICA_FILE_H

#include <jansson.h>

#include "backup/point.h"

#define BACKUP_REPLICA_FILE "replica.json"

enum { BACKUP_REPLICA_NAME_SIZE = 64, BACKUP_REPLICA_TEXT_SIZE = 1025 };

struct backup_replica {
	char key[BACKUP_SHA256_SIZE];	     /* of the peer */
	char name[BACKUP_REPLICA_NAME_SIZE]; /* of the peer, as this site called it then */
	uint64_t term;
	uint32_t every_s, keep;
	char volume[BACKUP_REPLICA_NAME_SIZE];	/* a valid name, or "" */
	char bridges[BACKUP_REPLICA_TEXT_SIZE]; /* the sender's=this site's,…; printable ASCII */
};

/* -ENOENT: no peer has sent points of this VM; -EBADMSG: the file is damaged. */
int backup_replica_read(const char *vm_path, struct backup_replica *ret, struct buf *why);
/* Replaces the file at one stroke, unless it says that already. */
int backup_replica_write(const char *vm_path, const struct backup_replica *replica,
			 struct buf *why);

/* The content of the file; NULL: a text is not UTF-8. */
json_t *backup_replica_json(const struct backup_replica *replica);
/* -EBADMSG */
int backup_replica_parse(json_t *json, struct backup_replica *ret);

#endif
