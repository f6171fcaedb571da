/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/unix_socket.h"

#include <endian.h>
#include <errno.h>
#include <grp.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"

enum { BACKLOG = 128 };

static void close_file(FILE **file)
{
	if (*file)
		fclose(*file);
}

/*
 * Both files are read directly: the system's own lookups may ask a directory server, and
 * the loop must not wait for one.
 */
long unix_socket_group(const char *name)
{
	_cleanup_(close_file) FILE *file = fopen("/etc/group", "re");
	const struct group *group;

	while (file && (group = fgetgrent(file)))
		if (strcmp(group->gr_name, name) == 0)
			return (long)group->gr_gid;
	return LOCAL_GROUP_NONE;
}

long unix_socket_user(const char *name)
{
	_cleanup_(close_file) FILE *file = fopen("/etc/passwd", "re");
	const struct passwd *user;

	while (file && (user = fgetpwent(file)))
		if (strcmp(user->pw_name, name) == 0)
			return (long)user->pw_uid;
	return LOCAL_GROUP_NONE;
}

static void name_user(struct unix_peer *peer)
{
	_cleanup_(close_file) FILE *file = fopen("/etc/passwd", "re");
	const struct passwd *user;

	snprintf(peer->name, sizeof(peer->name), "uid(%u)", peer->uid);
	while (file && (user = fgetpwent(file)))
		if (user->pw_uid == peer->uid) {
			snprintf(peer->name, sizeof(peer->name), "%.24s(%u)", user->pw_name,
				 peer->uid);
			peer->is_local = true;
			return;
		}
}

static int bind_and_listen(int fd, const struct sockaddr_un *address, mode_t mode, long group)
{
	/* No client can connect before listen(), so the mode is right from the first moment. */
	if (bind(fd, (const struct sockaddr *)address, sizeof(*address)) < 0)
		return -errno;
	if (group != LOCAL_GROUP_NONE && chown(address->sun_path, (uid_t)-1, (gid_t)group) < 0)
		return -errno;
	if (chmod(address->sun_path, mode) < 0 || listen(fd, BACKLOG) < 0)
		return -errno;
	return 0;
}

/*
 * Only a connection attempt tells a served socket from one left behind. A full backlog and another
 * kind of socket count as served, too.
 */
static bool is_served(const struct sockaddr_un *address)
{
	int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	bool served;

	if (fd < 0)
		return false;
	served = connect(fd, (const struct sockaddr *)address, sizeof(*address)) == 0 ||
		 errno == EAGAIN || errno == EPROTOTYPE;
	close(fd);
	return served;
}

int unix_socket_listen(const char *path, mode_t mode, long group, int *ret_fd)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	struct stat st;
	int fd, error;

	error = text_copy(address.sun_path, sizeof(address.sun_path), path);
	if (error)
		return error;
	if (lstat(path, &st) == 0 && !S_ISSOCK(st.st_mode))
		return -EEXIST;
	if (is_served(&address))
		return -EADDRINUSE;
	if (unlink(path) < 0 && errno != ENOENT)
		return -errno;
	fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0)
		return -errno;
	error = bind_and_listen(fd, &address, mode, group);
	if (error) {
		close(fd);
		return error;
	}
	*ret_fd = fd;
	return 0;
}

gid_t *unix_socket_peer_groups(int fd, size_t *ret_n)
{
	struct ucred credentials;
	socklen_t size = 0, own_size = sizeof(credentials);
	gid_t *groups;

	/* The first call only tells the size: a directory's user may be in thousands of groups. */
	getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, NULL, &size);
	groups = mem_new_array(gid_t, size / sizeof(gid_t) + 1);
	*ret_n = getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, groups, &size) < 0
			 ? 0 : size / sizeof(gid_t);
	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &credentials, &own_size) == 0)
		groups[(*ret_n)++] = credentials.gid;
	return groups;
}

static bool in_group(int fd, long group)
{
	size_t n = 0;
	_cleanup_(freep) gid_t *groups = unix_socket_peer_groups(fd, &n);

	for (size_t i = 0; group != LOCAL_GROUP_NONE && i < n; i++)
		if (groups[i] == (gid_t)group)
			return true;
	return false;
}

static void add_entry(struct buf *acl, uint16_t tag, uint16_t rights, long id)
{
	const struct posix_acl_xattr_entry entry = { htole16(tag), htole16(rights),
						     htole32((uint32_t)id) };

	buf_append(acl, &entry, sizeof(entry));
}

static void add_guests(struct buf *acl, const struct unix_guest *guests, size_t n, bool of_groups)
{
	for (size_t i = 0; i < n; i++)
		if (guests[i].is_group == of_groups && guests[i].id != LOCAL_GROUP_NONE)
			add_entry(acl, of_groups ? ACL_GROUP : ACL_USER, ACL_READ | ACL_WRITE,
				  guests[i].id);
}

int unix_socket_admit(const char *path, const struct unix_guest *guests, size_t n)
{
	const struct posix_acl_xattr_header header = { htole32(POSIX_ACL_XATTR_VERSION) };
	_cleanup_(buf_free) struct buf acl = { 0 };
	bool has_guest = false;
	struct stat st;

	if (stat(path, &st) < 0)
		return -errno;
	for (size_t i = 0; i < n; i++)
		has_guest |= guests[i].id != LOCAL_GROUP_NONE;
	buf_append(&acl, &header, sizeof(header));
	add_entry(&acl, ACL_USER_OBJ, ACL_READ | ACL_WRITE, ACL_UNDEFINED_ID);
	add_guests(&acl, guests, n, false);
	/* Once there is a mask, the mode has its rights in place of those of the socket's group. */
	add_entry(&acl, ACL_GROUP_OBJ, st.st_gid == getegid() ? 0 : ACL_READ | ACL_WRITE,
		  ACL_UNDEFINED_ID);
	add_guests(&acl, guests, n, true);
	if (has_guest)
		add_entry(&acl, ACL_MASK, ACL_READ | ACL_WRITE, ACL_UNDEFINED_ID);
	add_entry(&acl, ACL_OTHER, 0, ACL_UNDEFINED_ID);
	if (setxattr(path, "system.posix_acl_access", acl.data, acl.len, 0) == 0 || !has_guest)
		return 0;
	return -errno;
}

int unix_socket_accept(int listener, long group, struct unix_peer *ret_peer, int *ret_fd)
{
	struct ucred credentials;
	socklen_t size = sizeof(credentials);
	int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

	if (fd < 0)
		return errno == EINTR || errno == ECONNABORTED ? -EAGAIN : -errno;
	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &credentials, &size) < 0) {
		close(fd);
		return -EAGAIN;
	}
	*ret_peer = (struct unix_peer){ .uid = credentials.uid };
	ret_peer->trusted = credentials.uid == 0 || in_group(fd, group);
	name_user(ret_peer);
	*ret_fd = fd;
	return 0;
}
