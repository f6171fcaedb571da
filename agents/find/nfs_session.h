/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A session of NFS 4.1 (RFC 8881) over TCP, as root, with one request at a time. Its client has a
 * random name, so the server never takes it for the kernel of this node.
 */
#ifndef AGENTS_FIND_NFS_SESSION_H
#define AGENTS_FIND_NFS_SESSION_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"

enum { NFS_REPLY_MAX = 64 << 10, NFS_ID_SIZE = 16 };

struct nfs_session {
	int fd;
	uint32_t xid, sequence;
	uint64_t client;
	uint8_t id[NFS_ID_SIZE];
	bool has_client, has_id;
	struct buf request, reply;
	size_t count_at; /* of the number of operations in the request */
	size_t at;       /* how much of the reply was taken */
	bool is_short;   /* more was taken than the reply has */
};

/* Close the session also after a failure. -EPROTONOSUPPORT: the server lacks this version. */
int nfs_session_open(struct nfs_session *session, const char *address, uint32_t port);
/* Makes the server forget the session and its client. */
void nfs_session_close(struct nfs_session *session);

/* A request is begun, gets operations, each followed by its arguments, and is sent. */
void nfs_begin(struct nfs_session *session);
void nfs_put_operation(struct nfs_session *session, uint32_t operation);
void nfs_put(struct nfs_session *session, uint32_t number);
void nfs_put_wide(struct nfs_session *session, uint64_t number);
void nfs_put_text(struct nfs_session *session, const char *text, size_t len);
/* 0 if all operations have succeeded; -EACCES, -ETIMEDOUT, -EREMOTEIO for other refusals, … */
int nfs_send(struct nfs_session *session);

/* These take the next part of the reply. Beyond its end they give 0 or NULL, and set is_short. */
uint32_t nfs_take(struct nfs_session *session);
uint64_t nfs_take_wide(struct nfs_session *session);
const uint8_t *nfs_take_bytes(struct nfs_session *session, size_t size);
/* Takes the number and the status with which each result begins. */
void nfs_take_result(struct nfs_session *session);

#endif
