/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The searches of clusterd-find-storage for what a server offers to this node. They speak the
 * protocols themselves, so the kernel, open-iscsi and the mounts of this node see nothing of them.
 * They write nothing, and block: the caller ends the process at its deadline.
 *
 * Each result is told as soon as it is known, as one of these objects:
 *
 *	{"export": {"path", "writable", "size_mib", "free_mib"}}
 *	{"lun": {"target", "portals", "unreachable", "lun", "wwid", "size_mib", "content", …}}
 *	{"problem": "a sentence"}	the list is incomplete
 *	{"absent": "a sentence"}	the server has no such service
 */
#ifndef AGENTS_FIND_FIND_H
#define AGENTS_FIND_FIND_H

#include <jansson.h>
#include <stdint.h>

enum {
	FIND_CONNECT_MS = 3000,
	FIND_ANSWER_MS = 5000,
	FIND_MAX = 256, /* LUNs, or directories that are looked at */
};

struct find {
	const char *address; /* an IP address */
	uint32_t port;
	const char *root;            /* above /etc/iscsi; "" is this machine */
	const char *cluster;         /* the uuid of the cluster whose volumes are ours */
	const char *user, *password; /* for CHAP; NULL: none */
	json_t *results;             /* if set, it gets the results in place of stdout */
};

void find_iscsi(const struct find *find);
void find_nfs(const struct find *find);

/* Takes the value over. */
void find_tell(const struct find *find, const char *key, json_t *value);
void find_say(const struct find *find, const char *key, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

#endif
