/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/find/nfs_session.h"

#include <endian.h>
#include <errno.h>
#include <inttypes.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>

#include "agents/find/find.h"
#include "base/cleanup.h"
#include "file/file.h"

enum { OP_EXCHANGE_ID = 42, OP_CREATE_SESSION = 43, OP_DESTROY_SESSION = 44 };
enum { OP_SEQUENCE = 53, OP_DESTROY_CLIENTID = 57 };
enum { NFS_PERM = 1, NFS_ACCESS = 13, NFS_WRONGSEC = 10016, NFS_MINOR_VERS_MISMATCH = 10021 };
enum { NFS_PROGRAM = 100003, AUTH_SYS = 1, OPERATIONS_MAX = 16, REQUEST_MAX = 8192 };
static constexpr uint16_t SOURCE_PORT_FIRST = 665;
static constexpr uint16_t SOURCE_PORT_LAST = 1023;
static constexpr uint32_t LAST_FRAGMENT = 0x80000000;

/* ---------------------------------------------------------------- XDR (RFC 4506) */

void nfs_put(struct nfs_session *session, uint32_t number)
{
	uint32_t big = htobe32(number);

	buf_append(&session->request, &big, sizeof(big));
}

void nfs_put_wide(struct nfs_session *session, uint64_t number)
{
	nfs_put(session, (uint32_t)(number >> 32));
	nfs_put(session, (uint32_t)number);
}

void nfs_put_text(struct nfs_session *session, const char *text, size_t len)
{
	nfs_put(session, (uint32_t)len);
	buf_append(&session->request, text, len);
	buf_append(&session->request, "\0\0\0", -len % 4);
}

static void put_all(struct nfs_session *session, const uint32_t *numbers, size_t n)
{
	for (size_t i = 0; i < n; i++)
		nfs_put(session, numbers[i]);
}

const uint8_t *nfs_take_bytes(struct nfs_session *session, size_t size)
{
	size_t at = session->at, left = session->reply.len - at;

	session->is_short |= size > left || size + -size % 4 > left;
	if (session->is_short)
		return NULL;
	session->at += size + -size % 4;
	return session->reply.data + at;
}

uint32_t nfs_take(struct nfs_session *session)
{
	const uint8_t *data = nfs_take_bytes(session, sizeof(uint32_t));
	uint32_t big = 0;

	if (data)
		memcpy(&big, data, sizeof(big));
	return be32toh(big);
}

uint64_t nfs_take_wide(struct nfs_session *session)
{
	uint64_t high = nfs_take(session);

	return high << 32 | nfs_take(session);
}

void nfs_take_result(struct nfs_session *session)
{
	nfs_take_wide(session);
}

/* ---------------------------------------------------------------- RPC (RFC 5531) */

static void begin_compound(struct nfs_session *session)
{
	const uint32_t head[] = {
		0,                                       /* the record mark, which is set later */
		++session->xid, 0, 2, NFS_PROGRAM, 4, 1, /* a call of COMPOUND */
		AUTH_SYS, 20, 0, 0, 0, 0, 0,             /* root, without further groups */
		0, 0,                                    /* no verifier */
		0, 1, 0,                                 /* no tag, minor version 1, no operation */
	};

	buf_reset(&session->request);
	put_all(session, head, ARRAY_SIZE(head));
	session->count_at = session->request.len - 1;
}

void nfs_put_operation(struct nfs_session *session, uint32_t operation)
{
	session->request.data[session->count_at]++;
	nfs_put(session, operation);
}

static int receive_all(int fd, void *data, size_t size)
{
	ssize_t n = size ? recv(fd, data, size, MSG_WAITALL) : 0;

	if (n < 0)
		return errno == EAGAIN ? -ETIMEDOUT : -errno;
	return (size_t)n == size ? 0 : -ECONNRESET;
}

static int exchange(struct nfs_session *session)
{
	uint32_t mark = htobe32(LAST_FRAGMENT | (uint32_t)(session->request.len - sizeof(mark)));
	int r;

	memcpy(session->request.data, &mark, sizeof(mark));
	r = file_write_all(session->fd, session->request.data, session->request.len);
	buf_reset(&session->reply);
	session->at = 0;
	session->is_short = false;
	for (mark = 0; r == 0 && !(mark & LAST_FRAGMENT);) {
		size_t size;

		r = receive_all(session->fd, &mark, sizeof(mark));
		mark = be32toh(mark);
		size = mark & ~LAST_FRAGMENT;
		if (r < 0 || session->reply.len + size > NFS_REPLY_MAX)
			return r < 0 ? r : -EBADMSG;
		r = receive_all(session->fd, buf_reserve(&session->reply, size), size);
		session->reply.len += size;
	}
	return r;
}

/* Leaves the reply at its first result, also if an operation has failed. */
static int call_compound(struct nfs_session *session)
{
	int r = session->fd < 0 ? -ENOTCONN : exchange(session);
	uint32_t status;

	if (r == 0 && (nfs_take(session) != session->xid || nfs_take(session) != 1))
		r = -EBADMSG;
	if (r < 0) {
		/* A late answer would be taken for that to the next request. */
		closep(&session->fd);
		session->is_short = true;
		return r;
	}
	if (nfs_take(session) != 0) {
		session->is_short = true;
		return -EACCES;
	}
	nfs_take(session);
	nfs_take_bytes(session, nfs_take(session));
	if (nfs_take(session) != 0)
		return -EPROTONOSUPPORT;
	status = nfs_take(session);
	nfs_take_bytes(session, nfs_take(session));
	nfs_take(session);
	if (status == NFS_MINOR_VERS_MISMATCH)
		return -EPROTONOSUPPORT;
	if (status == NFS_PERM || status == NFS_ACCESS || status == NFS_WRONGSEC)
		return -EACCES;
	return status ? -EREMOTEIO : session->is_short ? -EBADMSG : 0;
}

/* ---------------------------------------------------------------- the session */

void nfs_begin(struct nfs_session *session)
{
	begin_compound(session);
	nfs_put_operation(session, OP_SEQUENCE);
	buf_append(&session->request, session->id, sizeof(session->id));
	put_all(session, (const uint32_t[]){ session->sequence + 1, 0, 0, false }, 4);
}

int nfs_send(struct nfs_session *session)
{
	int r = call_compound(session);

	/* The slot advances if SEQUENCE has the status 0, whatever became of the rest. */
	if (nfs_take_wide(session) == (uint64_t)OP_SEQUENCE << 32)
		session->sequence++;
	nfs_take_bytes(session, NFS_ID_SIZE + 5 * sizeof(uint32_t));
	return r;
}

/* Most servers admit only a source port that needs root. Without one, the server decides. */
static void bind_low_port(int fd, int family)
{
	for (uint16_t port = SOURCE_PORT_LAST; port >= SOURCE_PORT_FIRST; port--) {
		struct sockaddr_in four = { .sin_family = AF_INET, .sin_port = htobe16(port) };
		struct sockaddr_in6 six = { .sin6_family = AF_INET6, .sin6_port = htobe16(port) };
		int r = family == AF_INET ? bind(fd, (struct sockaddr *)&four, sizeof(four))
					  : bind(fd, (struct sockaddr *)&six, sizeof(six));

		if (r == 0 || errno != EADDRINUSE)
			return;
	}
}

static int connect_server(struct nfs_session *session, const char *address, uint32_t port)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST };
	const struct timeval limit = { .tv_sec = FIND_ANSWER_MS / 1000 };
	struct addrinfo *at = NULL;
	char service[12];
	int r = 0;

	snprintf(service, sizeof(service), "%u", port);
	if (getaddrinfo(address, service, &hints, &at) != 0)
		return -EINVAL;
	session->fd = socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (session->fd >= 0)
		bind_low_port(session->fd, at->ai_family);
	if (session->fd < 0 ||
	    setsockopt(session->fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit)) < 0 ||
	    setsockopt(session->fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit)) < 0 ||
	    connect(session->fd, at->ai_addr, at->ai_addrlen) < 0)
		r = errno == EINPROGRESS ? -ETIMEDOUT : -errno;
	freeaddrinfo(at);
	return r;
}

static int create_client(struct nfs_session *session, uint32_t *ret_sequence)
{
	uint64_t random = 0;
	char owner[48];
	int r;

	if (getrandom(&random, sizeof(random), 0) < 0)
		return -errno;
	snprintf(owner, sizeof(owner), "clusterctl volume find %016" PRIx64, random);
	begin_compound(session);
	nfs_put_operation(session, OP_EXCHANGE_ID);
	nfs_put_wide(session, random);
	nfs_put_text(session, owner, strlen(owner));
	/* There are no flags, no protection of the state, and no name of the implementation. */
	put_all(session, (const uint32_t[]){ 0, 0, 0 }, 3);
	r = call_compound(session);
	if (r < 0)
		return r;
	nfs_take_result(session);
	session->client = nfs_take_wide(session);
	session->has_client = true;
	*ret_sequence = nfs_take(session);
	return 0;
}

static int create_session(struct nfs_session *session, uint32_t sequence)
{
	/* No padding, three sizes, the operations of a request, one slot, and no RDMA. */
	static const uint32_t channel[] = { 0, REQUEST_MAX, NFS_REPLY_MAX, REQUEST_MAX / 8,
					    OPERATIONS_MAX, 1, 0 };
	/* Callbacks need a program and one security flavour, although they are not asked for. */
	static const uint32_t callbacks[] = { 0x40000000, 1, 0 };
	const uint8_t *id;
	int r;

	begin_compound(session);
	nfs_put_operation(session, OP_CREATE_SESSION);
	nfs_put_wide(session, session->client);
	nfs_put(session, sequence);
	nfs_put(session, 0);
	put_all(session, channel, ARRAY_SIZE(channel));
	put_all(session, channel, ARRAY_SIZE(channel));
	put_all(session, callbacks, ARRAY_SIZE(callbacks));
	r = call_compound(session);
	nfs_take_result(session);
	id = nfs_take_bytes(session, NFS_ID_SIZE);
	if (r < 0 || !id)
		return r < 0 ? r : -EBADMSG;
	memcpy(session->id, id, NFS_ID_SIZE);
	session->has_id = true;
	return 0;
}

int nfs_session_open(struct nfs_session *session, const char *address, uint32_t port)
{
	uint32_t sequence = 0;
	int r;

	*session = (struct nfs_session){ .fd = -1 };
	r = connect_server(session, address, port);
	if (r == 0)
		r = create_client(session, &sequence);
	return r < 0 ? r : create_session(session, sequence);
}

/* If this fails, the server forgets both when their lease is over. */
void nfs_session_close(struct nfs_session *session)
{
	if (session->has_id) {
		begin_compound(session);
		nfs_put_operation(session, OP_DESTROY_SESSION);
		buf_append(&session->request, session->id, sizeof(session->id));
		call_compound(session);
	}
	if (session->has_client) {
		begin_compound(session);
		nfs_put_operation(session, OP_DESTROY_CLIENTID);
		nfs_put_wide(session, session->client);
		call_compound(session);
	}
	closep(&session->fd);
	buf_free(&session->request);
	buf_free(&session->reply);
}
