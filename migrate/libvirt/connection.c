/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/connection.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <libvirt/virterror.h>

#include "base/mem.h"

enum { KEEPALIVE_INTERVAL_S = 1, KEEPALIVE_COUNT = 3 };

/* libvirt prints errors to stderr unless a handler is set. */
static void libvirt_ignore_error(void *context, virErrorPtr error)
{
	(void)context;
	(void)error;
}

static void ignore_timer(int timer, void *context)
{
	(void)timer;
	(void)context;
}

static void *run_loop(void *context)
{
	for (;;)
		virEventRunDefaultImpl();
	return context;
}

int connection_loop_start(void)
{
	pthread_t thread;
	sigset_t all, before;
	int r;

	if (virInitialize() < 0 || virEventRegisterDefaultImpl() < 0)
		return -EIO;
	virSetErrorFunc(NULL, libvirt_ignore_error);
	/* Without any timer the loop would not notice what is added before its first turn. */
	if (virEventAddTimeout(1000, ignore_timer, NULL, NULL) < 0)
		return -EIO;
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	r = pthread_create(&thread, NULL, run_loop, NULL);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (r != 0)
		return -r;
	pthread_detach(thread);
	return 0;
}

/* An event that waits may come after us in the turn in which both are seen. */
enum { TURNS = 2 };

struct turns {
	int left;
	int wakeup; /* eventfd */
};

static void count_turn(int timer, void *context)
{
	struct turns *turns = context;

	if (--turns->left > 0)
		return;
	eventfd_write(turns->wakeup, 1);
	virEventRemoveTimeout(timer);
}

static void free_turns(void *context)
{
	struct turns *turns = context;

	close(turns->wakeup);
	free(turns);
}

static int wakeup_wait(int wakeup, int timeout_ms)
{
	struct pollfd p = { .fd = wakeup, .events = POLLIN };
	int n = poll(&p, 1, timeout_ms);

	return n > 0 ? 0 : n < 0 ? -errno : -ETIMEDOUT;
}

int connection_loop_wait(int timeout_ms)
{
	int wakeup = eventfd(0, EFD_CLOEXEC), r;
	struct turns *turns;

	if (wakeup < 0)
		return -errno;
	turns = mem_new(struct turns);
	*turns = (struct turns){ .left = TURNS, .wakeup = fcntl(wakeup, F_DUPFD_CLOEXEC, 3) };
	if (turns->wakeup < 0) {
		r = -errno;
		free(turns);
	} else if (virEventAddTimeout(0, count_turn, turns, free_turns) < 0) {
		r = -EIO;
		free_turns(turns);
	} else {
		r = wakeup_wait(wakeup, timeout_ms);
	}
	close(wakeup);
	return r;
}

int connection_get(struct libvirt_connection *link, virConnectPtr *ret_conn)
{
	if (link->conn && virConnectIsAlive(link->conn) != 1)
		connection_close(link);
	if (!link->conn) {
		virConnectPtr conn = virConnectOpen(link->uri);

		if (!conn)
			return -ENOTCONN;
		if (virConnectSetKeepAlive(conn, KEEPALIVE_INTERVAL_S, KEEPALIVE_COUNT) < 0) {
			virConnectClose(conn);
			return -ENOTCONN;
		}
		link->conn = conn;
	}
	*ret_conn = link->conn;
	return 0;
}

void connection_close(struct libvirt_connection *link)
{
	if (link->conn)
		virConnectClose(link->conn);
	link->conn = NULL;
	free(steal_ptr(link->capabilities));
}

const char *connection_capabilities(struct libvirt_connection *link)
{
	if (!link->capabilities)
		link->capabilities = virConnectGetCapabilities(link->conn);
	return link->capabilities;
}

/* When a hook refuses, libvirt's message begins with the hook's whole environment. */
static const char *skip_to_sentence(const char *message)
{
	static const char exit_status[] = "unexpected exit status ";
	const char *at = strstr(message, exit_status);

	at = at ? strstr(at, ": ") : NULL;
	return at && at[2] ? at + 2 : message;
}

/* When a hook refuses without a message, only its name helps. */
static bool name_hook(const char *message, char *ret, size_t size)
{
	const char *path = strstr(message, "/libvirt/hooks/");

	if (!path || skip_to_sentence(message) != message)
		return false;
	while (path > message && path[-1] != ' ')
		path--;
	snprintf(ret, size, "the hook %.*s refused without giving a reason",
		 (int)strcspn(path, " )"), path);
	return true;
}

/* The length of a time like 2026-11-21T15:04:05.123456Z and the blank behind it; 0: none. */
static size_t time_at(const char *text)
{
	static const char form[] = "0000-00-00T00:00:00.000000Z ";
	size_t n = 0;

	while (form[n] && (form[n] == '0' ? text[n] >= '0' && text[n] <= '9' : text[n] == form[n]))
		n++;
	return form[n] ? 0 : n;
}

void connection_sentence(const char *message, bool of_hook, char *ret, size_t size)
{
	const char *from = of_hook ? skip_to_sentence(message) : message;
	size_t n = 0;

	if (of_hook && name_hook(message, ret, size))
		return;
	while (*from && n + 1 < size) {
		from += time_at(from);
		if (*from)
			ret[n++] = *from++;
	}
	ret[n] = '\0';
}

const char *connection_error(void)
{
	static _Thread_local char sentence[2048];
	virErrorPtr error = virGetLastError();

	if (!error || !error->message)
		return "libvirt gave no reason";
	connection_sentence(error->message, error->code == VIR_ERR_HOOK_SCRIPT_FAILED, sentence,
			    sizeof(sentence));
	return sentence;
}

int connection_error_code(void)
{
	virErrorPtr error = virGetLastError();

	return error ? error->code : VIR_ERR_OK;
}

bool connection_error_is_loss(void)
{
	virErrorPtr error = virGetLastError();

	if (!error)
		return false;
	if (error->domain == VIR_FROM_RPC)
		return true;
	return error->code == VIR_ERR_SYSTEM_ERROR || error->code == VIR_ERR_NO_CONNECT ||
	       error->code == VIR_ERR_INVALID_CONN;
}

bool connection_error_is_of_driver(void)
{
	virErrorPtr error = virGetLastError();

	return error && error->code == VIR_ERR_SYSTEM_ERROR && error->domain != VIR_FROM_RPC &&
	       error->domain != VIR_FROM_REMOTE;
}

int connection_domain(virConnectPtr conn, const char *uuid, virDomainPtr *ret_domain)
{
	virDomainPtr domain = virDomainLookupByUUIDString(conn, uuid);

	if (!domain)
		return connection_error_code() == VIR_ERR_NO_DOMAIN ? -ENOENT : -EIO;
	*ret_domain = domain;
	return 0;
}
