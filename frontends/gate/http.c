/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "frontends/gate/http.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <microhttpd.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>

#include "base/mem.h"
#include "frontends/gate/routes.h"
#include "frontends/gate/stream.h"
#include "frontends/gate/upload.h"
#include "process/clock.h"

#define TLS_VERSIONS "SECURE128:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2:-RSA:-SHA1"

enum { STREAM_BLOCK = 16 * 1024, HEADERS_MAX = 32 * 1024 };

static int socket_of(struct MHD_Connection *connection)
{
	return MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
}

/* An IPv4 client of an IPv6 socket gets its usual address, which a key's network may name. */
static void name_client(int fd, char ret[INET6_ADDRSTRLEN])
{
	union {
		struct sockaddr_in6 v6;
		struct sockaddr_in v4;
		struct sockaddr any;
	} peer = { 0 };
	socklen_t size = sizeof(peer);

	getpeername(fd, &peer.any, &size);
	if (peer.any.sa_family == AF_INET)
		inet_ntop(AF_INET, &peer.v4.sin_addr, ret, INET6_ADDRSTRLEN);
	else if (IN6_IS_ADDR_V4MAPPED(&peer.v6.sin6_addr))
		inet_ntop(AF_INET, &peer.v6.sin6_addr.s6_addr[12], ret, INET6_ADDRSTRLEN);
	else
		inet_ntop(AF_INET6, &peer.v6.sin6_addr, ret, INET6_ADDRSTRLEN);
}

/* %00 stays as it is: it would cut a path short, so that it names something else. */
static size_t unescape(void *context, struct MHD_Connection *connection, char *text)
{
	return strstr(text, "%00") ? strlen(text) : MHD_http_unescape(text);
}

static enum MHD_Result take_value(void *context, enum MHD_ValueKind kind, const char *key,
				  const char *value)
{
	_cleanup_(freep) char *name = mem_strdup(key);
	struct call *call = context;
	bool is_header = kind == MHD_HEADER_KIND;
	size_t len = value ? strlen(value) : 0;

	/* Blanks at the end are no part of a header's value (RFC 9110, 5.5). */
	while (is_header && len && isblank((unsigned char)value[len - 1]))
		len--;
	for (char *at = name; is_header && *at; at++)
		*at = (char)tolower((unsigned char)*at);
	if (!is_header && json_object_get(call->query, name))
		call_fail(call, "bad-request", "the query contains '%s' twice", name);
	if (json_object_set_new(is_header ? call->headers : call->query, name,
				json_stringn(value ?: "", len)) < 0)
		call_fail(call, "bad-request", "the headers and the query must be valid UTF-8");
	return MHD_YES;
}

static struct call *begin_call(struct MHD_Connection *connection)
{
	struct epoll_event hangup = { .events = EPOLLRDHUP };
	struct call *call = call_new();
	int fd = socket_of(connection);

	name_client(fd, call->from);
	MHD_get_connection_values(connection, MHD_HEADER_KIND, take_value, call);
	MHD_get_connection_values(connection, MHD_GET_ARGUMENT_KIND, take_value, call);
	/* The socket itself would also be readable for the client's next request. */
	call->hangup = epoll_create1(EPOLL_CLOEXEC);
	if (call->hangup < 0 || epoll_ctl(call->hangup, EPOLL_CTL_ADD, fd, &hangup) < 0)
		call_fail(call, "not-ready", "the gate is out of resources: %s", strerror(errno));
	return call;
}

static ssize_t read_stream(void *context, uint64_t position, char *to, size_t max)
{
	struct call *call = context;
	size_t len;

	gate_stream_fill(call);
	len = call->output.len < max ? call->output.len : max;
	if (len == 0)
		return MHD_CONTENT_READER_END_OF_STREAM;
	memcpy(to, call->output.data, len);
	buf_consume(&call->output, len);
	return (ssize_t)len;
}

static enum MHD_Result respond(struct MHD_Connection *connection, struct call *call)
{
	struct MHD_Response *response;
	enum MHD_Result result;
	const char *name;
	json_t *value;

	if (call->write_record)
		response = MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, STREAM_BLOCK,
							     read_stream, call, NULL);
	else
		response = MHD_create_response_from_buffer(call->output.len, call->output.data,
							   MHD_RESPMEM_PERSISTENT);
	if (!response)
		return MHD_NO;
	if (call->status != 204)
		MHD_add_response_header(response, "Content-Type", call->type);
	MHD_add_response_header(response, "Cache-Control", "no-store");
	MHD_add_response_header(response, "X-Content-Type-Options", "nosniff");
	json_object_foreach(call->answer_headers, name, value)
		MHD_add_response_header(response, name, json_string_value(value));
	result = MHD_queue_response(connection, call->status, response);
	MHD_destroy_response(response);
	return result;
}

/* The library has refused a length that is no number. */
static bool announces_too_much(const struct call *call)
{
	return strtoull(call_header(call, "content-length") ?: "", NULL, 10) > GATE_BODY_MAX;
}

/* The key and the rights are checked before any of the file is read. */
static enum MHD_Result begin_upload(struct MHD_Connection *connection, struct call *call)
{
	gate_arrival_expect(socket_of(connection), 0);
	gate_serve(call);
	if (!call->upload) {
		call->is_body_unread = true;
		return respond(connection, call);
	}
	/* The library would count the wait for a slow volume as the client's silence. */
	MHD_set_connection_option(connection, MHD_CONNECTION_OPTION_TIMEOUT, 0U);
	gate_arrival_expect(socket_of(connection), gate_upload_deadline(call));
	return MHD_YES;
}

static enum MHD_Result continue_upload(struct MHD_Connection *connection, struct call *call,
				       const char *part, size_t *len)
{
	gate_arrival_expect(socket_of(connection), 0);
	if (*len == 0) {
		gate_upload_end(call);
		MHD_set_connection_option(connection, MHD_CONNECTION_OPTION_TIMEOUT,
					  (unsigned)GATE_UNREAD_S);
		return respond(connection, call);
	}
	gate_upload_feed(call, part, *len);
	gate_arrival_expect(socket_of(connection), gate_upload_deadline(call));
	*len = 0;
	return MHD_YES;
}

/* Called for the headers, for each part of the body, and at its end. */
static enum MHD_Result on_request(void *context, struct MHD_Connection *connection,
				  const char *path, const char *method, const char *version,
				  const char *part, size_t *len, void **state)
{
	const struct gate_http *http = context;
	struct call *call = *state;

	if (!call) {
		*state = call = begin_call(connection);
		call->socket = http->socket;
		call->method = method;
		call->path = path;
		if (gate_route_is_upload(call))
			return begin_upload(connection, call);
		if (!announces_too_much(call))
			return MHD_YES;
		call->is_body_unread = true;
		call_fail_too_large(call);
		call_finish(call);
		return respond(connection, call);
	}
	if (call->upload)
		return continue_upload(connection, call, part, len);
	if (*len == 0) {
		gate_arrival_expect(socket_of(connection), 0);
		gate_serve(call);
		return respond(connection, call);
	}
	if (call->input.len + *len <= GATE_BODY_MAX)
		buf_append(&call->input, part, *len);
	else
		call_fail_too_large(call);
	*len = 0;
	return MHD_YES;
}

/*
 * To close a socket with unread data resets it, and a client that is still sending would lose the
 * answer. The limit for the arrival of a request ends this wait, too.
 */
static void discard_body(int fd)
{
	struct pollfd readable = { .fd = fd, .events = POLLIN };
	uint64_t end_ms = clock_ms() + GATE_ARRIVAL_MS;
	char part[STREAM_BLOCK];

	while (clock_ms() < end_ms && poll(&readable, 1, GATE_ARRIVAL_MS) > 0 &&
	       recv(fd, part, sizeof(part), MSG_DONTWAIT) > 0)
		;
}

static void on_answered(void *context, struct MHD_Connection *connection, void **state,
			enum MHD_RequestTerminationCode why)
{
	struct call *call = *state;

	if (call && call->upload)
		gate_upload_end(call);
	if (call && call->is_body_unread)
		discard_body(socket_of(connection));
	if (call)
		call_free(steal_ptr(*state));
	if (why == MHD_REQUEST_TERMINATED_COMPLETED_OK)
		gate_arrival_expect(socket_of(connection), clock_ms() + GATE_ARRIVAL_MS);
}

static void on_connection(void *context, struct MHD_Connection *connection, void **state,
			  enum MHD_ConnectionNotificationCode what)
{
	bool begins = what == MHD_CONNECTION_NOTIFY_STARTED;

	gate_arrival_expect(socket_of(connection), begins ? clock_ms() + GATE_ARRIVAL_MS : 0);
}

int gate_http_start(struct gate_http *http)
{
	const unsigned flags = MHD_USE_TLS | MHD_USE_THREAD_PER_CONNECTION |
			       MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_ITC;

	return MHD_start_daemon(flags, 0, NULL, NULL, on_request, http,
				MHD_OPTION_LISTEN_SOCKET, http->listener,
				MHD_OPTION_HTTPS_MEM_CERT, http->certificate,
				MHD_OPTION_HTTPS_MEM_KEY, http->key,
				MHD_OPTION_HTTPS_PRIORITIES, TLS_VERSIONS,
				MHD_OPTION_CONNECTION_LIMIT, GATE_CONNECTIONS_MAX,
				MHD_OPTION_PER_IP_CONNECTION_LIMIT, GATE_CONNECTIONS_PER_ADDRESS,
				MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)HEADERS_MAX,
				MHD_OPTION_CONNECTION_TIMEOUT, GATE_UNREAD_S,
				MHD_OPTION_UNESCAPE_CALLBACK, unescape, NULL,
				MHD_OPTION_NOTIFY_COMPLETED, on_answered, NULL,
				MHD_OPTION_NOTIFY_CONNECTION, on_connection, NULL,
				MHD_OPTION_END) ? 0 : -EINVAL;
}
