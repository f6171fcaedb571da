/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/postcopy_stream.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <libvirt/libvirt-qemu.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/arrival_options.h"
#include "migrate/libvirt/qemu_process.h"
#include "process/clock.h"

#define STATUS(name) "\"status\": \"" name "\""

enum { AGAIN_MS = 2000, CONNECT_MS = 10000, CONNECT_LOOK_MS = 20 };

/* ---------------------------------------------------------------- the source */

bool postcopy_stream_look(struct postcopy_stream *stream, pid_t pid)
{
	if (!copy_sockets_find_stream(pid, COPY_SOCKETS_OUTGOING, stream->uri))
		return false;
	stream->tried_ms = clock_ms();
	return true;
}

/* QEMU refuses the order unless the migration is paused. */
void postcopy_stream_resume(struct postcopy_stream *stream, virDomainPtr domain)
{
	_cleanup_(freep) char *order = NULL, *reply = NULL;

	if (!*stream->uri || clock_ms() < stream->tried_ms + AGAIN_MS)
		return;
	order = mem_printf("{\"execute\":\"migrate\","
			   "\"arguments\":{\"uri\":\"%s\",\"resume\":true}}", stream->uri);
	if (virDomainQemuMonitorCommand(domain, order, &reply, 0) == 0 &&
	    strstr(reply, "\"return\""))
		fprintf(stderr, "migration of=%s has lost its stream; connecting again\n",
			virDomainGetName(domain));
	stream->tried_ms = clock_ms();
}

/* ---------------------------------------------------------------- the destination */

/* QEMU's user can replace the socket, so only that QEMU itself is accepted behind it. */
static int monitor_connect(const char *uuid, pid_t *ret_pid)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct ucred peer;
	socklen_t size = sizeof(peer);

	snprintf(address.sun_path, sizeof(address.sun_path), DOMAIN_MONITOR_SOCKET, uuid);
	if (fd < 0)
		return -1;
	if (connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0 &&
	    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 &&
	    qemu_process_find(uuid, ret_pid) == 0 && peer.pid == *ret_pid)
		return fd;
	close(fd);
	return -1;
}

static void monitor_send(int fd, const char *order)
{
	send(fd, order, strlen(order), MSG_NOSIGNAL);
}

/* The address is kept, because a failed order leaves QEMU without a listener. */
static void listen_again(int fd, pid_t pid, char uri[COPY_SOCKETS_URI_SIZE])
{
	_cleanup_(freep) char *order = NULL;

	copy_sockets_find_stream(pid, COPY_SOCKETS_LISTENING, uri);
	order = mem_printf("{\"exec-oob\":\"migrate-recover\","
			   "\"arguments\":{\"uri\":\"%s\"}}", uri);
	if (*uri)
		monitor_send(fd, order);
}

/*
 * The main loop itself must agree to orders out of band, so that is asked while it still runs. The
 * status comes in events, and in the answer to the query, for an agent that has missed them.
 */
static void attend(FILE *monitor, const char *uuid, pid_t pid)
{
	char line[1024], uri[COPY_SOCKETS_URI_SIZE] = "";

	monitor_send(fileno(monitor),
		     "{\"execute\":\"qmp_capabilities\",\"arguments\":{\"enable\":[\"oob\"]}}"
		     "{\"execute\":\"query-migrate\"}");
	while (fgets(line, sizeof(line), monitor) && !strstr(line, STATUS("completed"))) {
		if (strstr(line, STATUS("postcopy-active"))) {
			copy_sockets_deafen_listener(pid);
		} else if (strstr(line, STATUS("postcopy-paused"))) {
			fprintf(stderr, "migration of=%s has lost its stream; listening again\n",
				uuid);
			listen_again(fileno(monitor), pid, uri);
		} else if (strstr(line, "\"desc\": \"Failed to ")) {
			/* The old listener keeps its port until the main loop's poll() returns. */
			fprintf(stderr, "migration of=%s cannot listen yet: %s", uuid, line);
			clock_sleep(AGAIN_MS);
			listen_again(fileno(monitor), pid, uri);
		}
	}
}

static void *attend_thread(void *context)
{
	_cleanup_(freep) char *uuid = context;
	uint64_t due_ms = clock_ms() + CONNECT_MS;
	FILE *monitor;
	pid_t pid;
	int fd;

	while ((fd = monitor_connect(uuid, &pid)) < 0 && clock_ms() < due_ms)
		clock_sleep(CONNECT_LOOK_MS);
	monitor = fd < 0 ? NULL : fdopen(fd, "r");
	if (monitor) {
		attend(monitor, uuid, pid);
		fclose(monitor);
	} else {
		fprintf(stderr, "migration of=%s has no second monitor\n", uuid);
		if (fd >= 0)
			close(fd);
	}
	return NULL;
}

bool postcopy_stream_attend(const char *uuid)
{
	_cleanup_(freep) char *path = mem_printf(DOMAIN_MONITOR_SOCKET, uuid);
	pthread_t thread;
	char *own;

	if (access(path, F_OK) < 0)
		return false;
	own = mem_strdup(uuid);
	if (pthread_create(&thread, NULL, attend_thread, own) != 0) {
		free(own);
		return false;
	}
	pthread_detach(thread);
	return true;
}
