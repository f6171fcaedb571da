/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/keys/libvirt_tls.h"

#include <errno.h>
#include <libvirt/libvirt-admin.h>
#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>
#include <netdb.h>
#include <string.h>

#include "backup/file.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/file.h"
#include "process/systemctl.h"

#define TLS_PORT "16514"

enum { SYSTEMCTL_MS = 20000 };

static const char *const daemons[] = { "virtproxyd", "libvirtd" };

typedef int server_deed(virAdmServerPtr server, const json_t *addresses);

static bool port_is_open(const json_t *node)
{
	const char *host = json_string_value(json_array_get(json_object_get(node, "addresses"), 0));
	struct addrinfo *all = NULL;
	bool is_open = false;

	if (getaddrinfo(host, TLS_PORT, &(struct addrinfo){ .ai_socktype = SOCK_STREAM }, &all))
		return true;
	for (const struct addrinfo *at = all; at && !is_open; at = at->ai_next) {
		_cleanup_(closep) int fd = socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

		is_open = fd < 0 || connect(fd, at->ai_addr, at->ai_addrlen) == 0 ||
			  errno != ECONNREFUSED;
	}
	freeaddrinfo(all);
	return is_open;
}

static void keep_quiet(void *context, virErrorPtr error)
{
}

static int with_server(const json_t *node, server_deed *deed, const json_t *addresses,
		       struct buf *why)
{
	_cleanup_(freep) char *said = NULL;
	virAdmConnectPtr connection = NULL;
	virAdmServerPtr server = NULL;
	int r = -1;

	virSetErrorFunc(NULL, keep_quiet);
	for (size_t i = 0; !connection && i < ARRAY_SIZE(daemons); i++) {
		_cleanup_(freep) char *uri = mem_printf("%s:///system", daemons[i]);

		connection = virAdmConnectOpen(uri, 0);
		if (connection)
			server = virAdmConnectLookupServer(connection, daemons[i], 0);
	}
	if (server)
		r = deed ? deed(server, addresses) : 0;
	said = mem_strdup(virGetLastErrorMessage());
	if (server)
		virAdmServerFree(server);
	if (connection)
		virAdmConnectClose(connection);
	if (r == 0 || !port_is_open(node))
		return 0;
	return backup_fail(why, -EIO, "libvirt's admin interface has failed: %s", said);
}

int libvirt_tls_check(const json_t *node, struct buf *why)
{
	return with_server(node, NULL, NULL, why);
}

static int reload(virAdmServerPtr server, const json_t *addresses)
{
	return virAdmServerUpdateTlsFiles(server, 0);
}

/* libvirt does not start with a certificate that has expired, or that does not fit its key. */
static void start_failed_units(void)
{
	/* Any client starts the service, and systemd gives a running service no further socket. */
	static const char *const endings[] = { "-tls.socket", ".service" };

	for (size_t d = 0; d < ARRAY_SIZE(daemons); d++) {
		if (!systemctl_run("is-failed", daemons[d], ".service", SYSTEMCTL_MS))
			continue;
		systemctl_run("reset-failed", daemons[d], "*", SYSTEMCTL_MS);
		for (size_t i = 0; i < ARRAY_SIZE(endings); i++)
			systemctl_run("start", daemons[d], endings[i], SYSTEMCTL_MS);
	}
}

int libvirt_tls_reload(const json_t *node, struct buf *why)
{
	start_failed_units();
	return with_server(node, reload, NULL, why);
}

/* libvirt writes 192.0.2.1:4711 or [2001:db8::1]:4711. */
static bool is_among(const char *socket_address, const json_t *addresses)
{
	bool is_six = *socket_address == '[';
	_cleanup_(freep) char *host = mem_strndup(
		socket_address + is_six, strcspn(socket_address + is_six, is_six ? "]" : ":"));

	for (size_t i = 0; i < json_array_size(addresses); i++)
		if (text_same_address(host, json_string_value(json_array_get(addresses, i))))
			return true;
	return text_is_loopback(host);
}

/* A client may go away by itself at any moment, which is no failure. */
static void drop_if_stranger(virAdmClientPtr client, const json_t *addresses)
{
	virTypedParameterPtr facts = NULL;
	const char *address = NULL;
	int n = 0;

	if (virAdmClientGetTransport(client) != VIR_CLIENT_TRANS_TLS)
		return;
	if (virAdmClientGetInfo(client, &facts, &n, 0) == 0)
		virTypedParamsGetString(facts, n, VIR_CLIENT_INFO_SOCKET_ADDR, &address);
	if (!address || !is_among(address, addresses))
		virAdmClientClose(client, 0);
	virTypedParamsFree(facts, n);
}

static int drop_strangers(virAdmServerPtr server, const json_t *addresses)
{
	virAdmClientPtr *clients = NULL;
	int n = virAdmServerListClients(server, &clients, 0);

	for (int i = 0; i < n; i++) {
		drop_if_stranger(clients[i], addresses);
		virAdmClientFree(clients[i]);
	}
	free(clients);
	return n < 0 ? -1 : 0;
}

int libvirt_tls_drop_strangers(const json_t *node, const json_t *addresses, struct buf *why)
{
	return with_server(node, drop_strangers, addresses, why);
}
