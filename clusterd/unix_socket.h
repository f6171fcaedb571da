/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_UNIX_SOCKET_H
#define CLUSTERD_UNIX_SOCKET_H

/*
 * A local socket is where programs of this machine reach the daemon: AF_UNIX, SOCK_SEQPACKET, one
 * record a message, and the kernel says which user is at the other end.
 */

#include <stdbool.h>
#include <sys/types.h>

enum { LOCAL_GROUP_NONE = -1 };

struct unix_peer {
	uid_t uid;
	bool trusted;		/* root, or in the group */
	bool is_local;		/* /etc/passwd has the user */
	char name[120];		/* "root(0)"; after a login also "key ci" */
};

/* The id of a group in /etc/group, LOCAL_GROUP_NONE if there is none. Never asks a server. */
long unix_socket_group(const char *name);
/* The same for a user in /etc/passwd. */
long unix_socket_user(const char *name);

/*
 * Listens at path, after removing a socket that a daemon before left there. group: the socket's
 * group, or LOCAL_GROUP_NONE. -EADDRINUSE: another process listens there, and keeps the socket.
 */
int unix_socket_listen(const char *path, mode_t mode, long group, int *ret_fd);

/* Accepts one connection, non-blocking. -EAGAIN: there is none. */
int unix_socket_accept(int listener, long group, struct unix_peer *ret_peer, int *ret_fd);

/* All groups of the other end of a connection, for free(). */
gid_t *unix_socket_peer_groups(int fd, size_t *ret_n);

struct unix_guest {
	bool is_group;
	long id;		/* LOCAL_GROUP_NONE: it is skipped */
};

/* Lets these users and groups, and no earlier guests, connect to a socket that is closed. */
int unix_socket_admit(const char *path, const struct unix_guest *guests, size_t n);

#endif
