/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the exports of a server of NFS 4. That version has no list of them, and showmount needs
 * version 3, whose paths may differ. So this walks down from the server's root. The directories
 * that only lead to exports are read-only and hold nothing but directories; any other one is taken
 * for an export. Within an export, only other file systems directly below it are looked at.
 */
#include <errno.h>
#include <limits.h>
#include <string.h>

#include "agents/find/find.h"
#include "agents/find/nfs_session.h"
#include "base/argv.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "wire/utf8.h"

enum { OP_ACCESS = 3, OP_GETATTR = 9, OP_LOOKUP = 15, OP_PUTROOTFH = 24, OP_READDIR = 26 };
enum { ATTR_TYPE = 1, ATTR_FSID = 8, ATTR_RDATTR_ERROR = 11 };
enum { ATTR_SPACE_AVAIL = 42, ATTR_SPACE_TOTAL = 44 };
enum { TYPE_DIRECTORY = 2, TYPE_LINK = 5, ACCESS_EXTEND = 0x08, DEPTH_MAX = 8, PAGES_MAX = 8 };
#define BIT(attribute) (UINT64_C(1) << (attribute))

struct attributes {
	uint32_t type; /* 0: not known */
	uint64_t fsid[2], free, size;
};

struct directory {
	const char *path; /* "" is the root */
	struct attributes attributes;
	bool is_writable, has_files;
	struct argv all, mounted; /* the paths of its directories, and of other file systems */
	uint64_t cookie, verifier;
	bool is_read;
};

static void put_bitmap(struct nfs_session *session, uint64_t bits)
{
	nfs_put(session, 2);
	nfs_put(session, (uint32_t)bits);
	nfs_put(session, (uint32_t)(bits >> 32));
}

static struct attributes take_attributes(struct nfs_session *session)
{
	struct attributes attributes = { 0 };
	uint32_t words = nfs_take(session);
	uint64_t bits = 0;

	for (uint32_t i = 0; i < words && !session->is_short; i++) {
		uint64_t word = nfs_take(session);

		bits |= i < 2 ? word << 32 * i : 0;
	}
	nfs_take(session);
	if (bits & BIT(ATTR_TYPE))
		attributes.type = nfs_take(session);
	for (size_t i = 0; bits & BIT(ATTR_FSID) && i < ARRAY_SIZE(attributes.fsid); i++)
		attributes.fsid[i] = nfs_take_wide(session);
	if (bits & BIT(ATTR_RDATTR_ERROR))
		nfs_take(session);
	if (bits & BIT(ATTR_SPACE_AVAIL))
		attributes.free = nfs_take_wide(session);
	if (bits & BIT(ATTR_SPACE_TOTAL))
		attributes.size = nfs_take_wide(session);
	return attributes;
}

static size_t depth_of(const char *path)
{
	size_t depth = 0;

	for (; *path; path++)
		depth += *path == '/';
	return depth;
}

static void begin_at(struct nfs_session *session, const char *path)
{
	nfs_begin(session);
	nfs_put_operation(session, OP_PUTROOTFH);
	for (size_t len; *path; path += len + 1) {
		len = strcspn(path + 1, "/");
		nfs_put_operation(session, OP_LOOKUP);
		nfs_put_text(session, path + 1, len);
	}
}

/* Leaves the reply after the head of the first result behind those of begin_at(). */
static int send_at(struct nfs_session *session, const char *path)
{
	int r = nfs_send(session);

	for (size_t i = 0; i < depth_of(path) + 2; i++)
		nfs_take_result(session);
	return r;
}

static int examine(struct nfs_session *session, struct directory *directory)
{
	int r;

	begin_at(session, directory->path);
	nfs_put_operation(session, OP_ACCESS);
	nfs_put(session, ACCESS_EXTEND);
	nfs_put_operation(session, OP_GETATTR);
	put_bitmap(session, BIT(ATTR_TYPE) | BIT(ATTR_FSID) | BIT(ATTR_SPACE_AVAIL) |
				    BIT(ATTR_SPACE_TOTAL));
	r = send_at(session, directory->path);
	if (r < 0)
		return r;
	nfs_take(session);
	directory->is_writable = nfs_take(session) & ACCESS_EXTEND;
	nfs_take_result(session);
	directory->attributes = take_attributes(session);
	return session->is_short ? -EBADMSG : 0;
}

static void take_entry(struct nfs_session *session, struct directory *directory)
{
	struct attributes attributes;
	const char *name;
	uint32_t len;

	directory->cookie = nfs_take_wide(session);
	len = nfs_take(session);
	name = (const char *)nfs_take_bytes(session, len);
	attributes = take_attributes(session);
	/* Linux also shows the links that are on the way to an export. */
	directory->has_files |= attributes.type && attributes.type != TYPE_DIRECTORY &&
				attributes.type != TYPE_LINK;
	if (!name || attributes.type != TYPE_DIRECTORY || !len || len > NAME_MAX || *name == '.' ||
	    memchr(name, '/', len) || !wire_text_ok(name, len, false))
		return;
	argv_addf(&directory->all, "%s/%.*s", directory->path, (int)len, name);
	if (memcmp(attributes.fsid, directory->attributes.fsid, sizeof(attributes.fsid)) != 0)
		argv_add(&directory->mounted, directory->all.items[directory->all.count - 1]);
}

static int read_page(struct nfs_session *session, struct directory *directory)
{
	int r;

	begin_at(session, directory->path);
	nfs_put_operation(session, OP_READDIR);
	nfs_put_wide(session, directory->cookie);
	nfs_put_wide(session, directory->verifier);
	nfs_put(session, NFS_REPLY_MAX / 2);
	nfs_put(session, NFS_REPLY_MAX / 2);
	put_bitmap(session, BIT(ATTR_TYPE) | BIT(ATTR_FSID) | BIT(ATTR_RDATTR_ERROR));
	r = send_at(session, directory->path);
	if (r < 0)
		return r;
	directory->verifier = nfs_take_wide(session);
	while (nfs_take(session))
		take_entry(session, directory);
	directory->is_read = nfs_take(session);
	return session->is_short ? -EBADMSG : 0;
}

/* Tells the directory if it is an export, and adds those to the queue that are worth a look. */
static int visit(const struct find *find, struct nfs_session *session, const char *path,
		 struct argv *queue)
{
	struct directory directory = { .path = path };
	int r = examine(session, &directory);
	const struct argv *next;
	bool is_export;

	if (r < 0)
		return r;
	for (int page = 0; r == 0 && !directory.is_read && page < PAGES_MAX; page++)
		r = read_page(session, &directory);
	is_export = directory.is_writable || directory.has_files || (*path && !directory.all.count);
	if (is_export && (r == 0 || r == -EACCES))
		find_tell(find, "export",
			  json_pack("{s:s,s:b,s:I,s:I}", "path", *path ? path : "/", "writable",
				    directory.is_writable, "size_mib",
				    (json_int_t)(directory.attributes.size >> 20), "free_mib",
				    (json_int_t)(directory.attributes.free >> 20)));
	next = is_export ? &directory.mounted : &directory.all;
	if (next->count && depth_of(path) == DEPTH_MAX)
		find_say(find, "problem", "the directories below %s were not searched", path);
	for (size_t i = 0; depth_of(path) < DEPTH_MAX && i < next->count; i++)
		argv_add(queue, next->items[i]);
	argv_free(&directory.all);
	argv_free(&directory.mounted);
	return is_export && r == -EACCES ? 0 : r;
}

static const char *nfs_problem(int error)
{
	if (error == -EPROTONOSUPPORT)
		return "the server does not offer NFS 4.1, so its exports must be typed";
	if (error == -EACCES)
		return "the server refuses this node: check the clients of the export";
	return error == -ETIMEDOUT ? "the server is not responding" : strerror(-error);
}

void find_nfs(const struct find *find)
{
	_cleanup_(argv_free) struct argv queue = { 0 };
	struct nfs_session session;
	int r = nfs_session_open(&session, find->address, find->port);

	if (r < 0)
		find_say(find, "problem", "%s", nfs_problem(r));
	else
		argv_add(&queue, "");
	for (size_t i = 0; i < queue.count && i < FIND_MAX && session.fd >= 0; i++) {
		const char *path = queue.items[i];

		r = visit(find, &session, path, &queue);
		if (r < 0)
			find_say(find, "problem", "%s cannot be read: %s", *path ? path : "/",
				 nfs_problem(r));
	}
	if (queue.count > FIND_MAX)
		find_say(find, "problem", "only the first %d directories were searched", FIND_MAX);
	nfs_session_close(&session);
}
