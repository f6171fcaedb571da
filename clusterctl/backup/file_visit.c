/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/backup/file_visit.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#include "api/json_field.h"
#include "api/stream.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/backup/guest_files.h"
#include "clusterctl/backup/guest_mount.h"
#include "file/file.h"
#include "process/clock.h"

#define PLACE "/run/clusterd-files."

enum {
	VISITS_MAX = 4,		/* each has a VM with about 1 GiB of memory */
	IDLE_MINUTES = 10,
	REQUEST_S = 120,
	RELEASE_MS = 60000,
	ID_LEN = 6,
	BACKLOG = 16,
};

/* ---- places ---- */

static struct sockaddr_un address_in(const char *directory)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };

	snprintf(address.sun_path, sizeof(address.sun_path), "%s/socket", directory);
	return address;
}

/* Returns a connection, or -errno. */
static int connect_to(const char *directory)
{
	const struct sockaddr_un address = address_in(directory);
	int error, fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd >= 0 && connect(fd, (const struct sockaddr *)&address, sizeof(address)) == 0)
		return fd;
	error = -errno;
	closep(&fd);
	return error;
}

static void remove_place(const char *directory)
{
	_cleanup_(freep) char *mount = mem_printf("%s/mount", directory);
	const struct sockaddr_un address = address_in(directory);

	unlink(address.sun_path);
	umount2(mount, MNT_DETACH | UMOUNT_NOFOLLOW);
	rmdir(mount);
	rmdir(directory);
}

/* The places of processes that were killed are removed. */
static size_t count_visits(void)
{
	glob_t found = { 0 };
	size_t n = 0;

	glob(PLACE "*", 0, NULL, &found);
	for (size_t i = 0; i < found.gl_pathc; i++) {
		_cleanup_(closep) int fd = connect_to(found.gl_pathv[i]);

		if (fd == -ECONNREFUSED)
			remove_place(found.gl_pathv[i]);
		n += fd >= 0 || fd == -EAGAIN;
	}
	globfree(&found);
	return n;
}

int file_visit_begin(struct file_visit *ret, struct buf *why)
{
	char directory[] = PLACE "XXXXXX";
	struct sockaddr_un address;
	int error;

	if (count_visits() >= VISITS_MAX) {
		buf_printf(why, "the files of %d restore points are already open on this node: "
			   "close one, or wait until it has been unused for %d minutes",
			   VISITS_MAX, IDLE_MINUTES);
		return -EBUSY;
	}
	if (mkdtemp(directory)) {
		address = address_in(directory);
		ret->directory = mem_strdup(directory);
		ret->id = ret->directory + strlen(PLACE);
		ret->mount = mem_printf("%s/mount", directory);
		ret->listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
		if (ret->listener >= 0 && mkdir(ret->mount, 0700) == 0 &&
		    bind(ret->listener, (struct sockaddr *)&address, sizeof(address)) == 0 &&
		    listen(ret->listener, BACKLOG) == 0)
			return 0;
	}
	error = errno;
	buf_printf(why, "%s cannot be created: %s", directory, strerror(error));
	return -error;
}

void file_visit_free(struct file_visit *visit)
{
	if (visit->directory && visit->mount)
		remove_place(visit->directory);
	if (visit->directory)
		closep(&visit->listener);
	free(visit->directory);
	free(visit->mount);
}

/* ---- the process ---- */

struct server {
	const struct file_visit *visit;
	int keeper_fd;
};

/* No signal wakes a read from a mount that hangs, but the death of its guestmount does. */
static void *end_on_alarm(void *context)
{
	const struct server *server = context;
	sigset_t alarms;
	int number;

	sigemptyset(&alarms);
	sigaddset(&alarms, SIGALRM);
	sigwait(&alarms, &number);
	remove_place(server->visit->directory);
	syscall(SYS_pidfd_send_signal, server->keeper_fd, SIGKILL, NULL, 0);
	_exit(EXIT_FAILURE);
}

static json_t *answer_request(struct guest_files *files, const json_t *request)
{
	const char *path = field_text(request, "path");

	if (field_is(request, "do", "list"))
		return guest_files_list(files, path);
	return guest_files_read(files, path, (uint64_t)field_number(request, "offset"));
}

/* Returns the connection that asked for the end, or -1 if nobody has asked for too long. */
static int serve_requests(int listener, struct guest_files *files)
{
	uint64_t end_ms = clock_ms() + IDLE_MINUTES * UINT64_C(60000);

	while (poll(&(struct pollfd){ .fd = listener, .events = POLLIN }, 1, clock_until(end_ms))) {
		int client = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
		json_auto_t *request = client < 0 ? NULL : stream_read_line(client, 10000);

		if (field_is(request, "do", "close"))
			return client;
		if (request) {
			alarm(REQUEST_S);
			stream_write_line(client, answer_request(files, request));
			alarm(0);
			end_ms = clock_ms() + IDLE_MINUTES * UINT64_C(60000);
		}
		closep(&client);
	}
	return -1;
}

static _Noreturn void be_server(const struct file_visit *visit, int top, pid_t keeper)
{
	struct server server = { visit, (int)syscall(SYS_pidfd_open, keeper, 0) };
	struct guest_files files = { .top = top, .download = -1 };
	int client, null = open("/dev/null", O_RDWR | O_CLOEXEC);
	pthread_t thread;
	sigset_t alarms;

	setsid();
	(void)!chdir("/");
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		dup2(null, fd);
	signal(SIGPIPE, SIG_IGN);
	sigemptyset(&alarms);
	sigaddset(&alarms, SIGALRM);
	pthread_sigmask(SIG_BLOCK, &alarms, NULL);
	client = pthread_create(&thread, NULL, end_on_alarm, &server) == 0
			 ? serve_requests(visit->listener, &files)
			 : -1;
	alarm(REQUEST_S);
	remove_place(visit->directory);
	guest_files_end_download(&files);
	close(top);
	/* The keeper has the lock of the restore point. */
	if (poll(&(struct pollfd){ .fd = server.keeper_fd, .events = POLLIN }, 1, RELEASE_MS) == 0)
		syscall(SYS_pidfd_send_signal, server.keeper_fd, SIGKILL, NULL, 0);
	if (client >= 0)
		stream_write_line(client, stream_data(json_object()));
	_exit(EXIT_SUCCESS);
}

int file_visit_serve(struct file_visit *visit, struct buf *why)
{
	pid_t server, keeper = 0;
	_cleanup_(closep) int top = guest_mount_hold(visit->mount, &keeper, why);

	if (top < 0)
		return top;
	server = fork();
	if (server == 0)
		be_server(visit, top, keeper);
	if (server < 0) {
		buf_printf(why, "cannot start a process: %s", strerror(errno));
		return -EAGAIN;
	}
	free(steal_ptr(visit->mount));
	return 0;
}

/* ---- asking ---- */

json_t *file_visit_ask(const char *id, json_t *request)
{
	_cleanup_(freep) char *directory = mem_printf(PLACE "%s", id);
	_cleanup_(closep) int fd = text_valid_name(id, ID_LEN) ? connect_to(directory) : -ENOENT;
	json_auto_t *own = request;

	if (fd == -ENOENT || fd == -ECONNREFUSED)
		return stream_error("no-such",
				    "the restore point is no longer open, as happens after %d "
				    "minutes without use: open it again", IDLE_MINUTES);
	if (fd < 0)
		return stream_error("failed", "the open restore point cannot be reached: %s",
				    strerror(-fd));
	signal(SIGPIPE, SIG_IGN);
	stream_write_line(fd, json_incref(own));
	return stream_read_line(fd, 2 * REQUEST_S * 1000)
		       ?: stream_error("failed",
				       "the restore point was closed, or its files did not answer "
				       "within %d s: open it again", REQUEST_S);
}
