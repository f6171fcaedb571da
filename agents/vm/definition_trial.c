/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/definition_trial.h"

#include <errno.h>
#include <string.h>

#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/definition.h"
#include "domain/trial.h"
#include "migrate/libvirt/connection.h"
#include "migrate/libvirt/qemu_process.h"
#include "process/run.h"

#define ANSWER(code) WIRE__AGENT_REPLY__CODE__##code

enum { SET_SIZE = 4096, DEVICES_MAX = 256 * 1024, QEMU_MS = 3000 };

static void trial_disconnect(virConnectPtr *conn)
{
	if (*conn)
		virConnectClose(*conn);
}

static void trial_ignore_error(void *context, virErrorPtr error)
{
}

static const char *read_set(const char *path, char ret[SET_SIZE])
{
	memset(ret, 0, SET_SIZE);
	qemu_process_read_file(path, ret, SET_SIZE - 1);
	ret[strcspn(ret, "\n")] = '\0';
	return ret;
}

static bool host_lacks(const struct hardware *definition, struct buf *why)
{
	char possible[SET_SIZE], online[SET_SIZE], nodes[SET_SIZE];
	const struct trial_host host = { read_set("/sys/devices/system/cpu/possible", possible),
					 read_set("/sys/devices/system/cpu/online", online),
					 read_set("/sys/devices/system/node/online", nodes) };

	return domain_trial_host_lacks(definition, &host, why);
}

/* libvirt's reason, for free(); NULL: it has none. The test driver lives only in this process. */
static char *parser_objection(const struct buf *xml)
{
	_cleanup_(trial_disconnect) virConnectPtr conn = virConnectOpen("test:///default");
	_cleanup_(connection_domain_freep) virDomainPtr domain =
		conn ? virDomainDefineXML(conn, buf_str(xml)) : NULL;

	return conn && !domain ? mem_strdup(connection_error()) : NULL;
}

/* The test driver rejects some things that QEMU's takes, so only what that has not seen counts. */
static bool parser_objects(const struct hardware *definition, struct buf *why)
{
	_cleanup_(buf_free) struct buf whole = { 0 }, harmless = { 0 };
	_cleanup_(freep) char *objection = NULL, *to_the_rest = NULL;

	domain_trial_whole(definition, &whole);
	objection = parser_objection(&whole);
	if (!objection)
		return false;
	domain_trial_harmless(definition, true, &harmless);
	to_the_rest = parser_objection(&harmless);
	if (to_the_rest)
		return false;
	buf_append_str(why, objection);
	return true;
}

/* The line begins with the environment. Only a program of the system is run as root. */
static char *emulator_of(const char *line)
{
	const char *path = strstr(line, " /");
	char *emulator = path ? mem_strndup(path + 1, strcspn(path + 1, " ")) : NULL;

	if (emulator && strncmp(emulator, "/usr/", strlen("/usr/")) == 0 && !strstr(emulator, ".."))
		return emulator;
	free(emulator);
	return NULL;
}

static bool qemu_objects(const struct hardware *definition, const char *line, struct buf *why)
{
	_cleanup_(run_result_free) struct run_result devices = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };
	_cleanup_(freep) char *emulator = emulator_of(line);
	const struct run run = { .argv = &argv, .output_max = DEVICES_MAX };
	size_t at = 0;
	const char *model = domain_trial_next_model(definition, &at);

	if (!model || !emulator)
		return false;
	argv_add_all(&argv, emulator, "-device", "help", NULL);
	if (run_program(&run, NULL, 0, QEMU_MS, &devices) < 0 || !devices.exited || devices.status)
		return false;
	for (; model; model = domain_trial_next_model(definition, &at)) {
		_cleanup_(freep) char *quoted = mem_printf("\"%s\"", model);

		if (strcasestr(buf_str(&devices.output), quoted))
			continue;
		buf_printf(why, "QEMU has no network card of the model '%.60s'", model);
		return true;
	}
	return false;
}

/* libvirt reports a missing emulator with the code that a lost connection has, too. */
static bool driver_lacks_file(void)
{
	const virError *error = virGetLastError();

	return error && error->domain == VIR_FROM_QEMU && error->code == VIR_ERR_SYSTEM_ERROR &&
	       error->int1 == ENOENT;
}

Wire__AgentReply__Code trial_run(const Wire__Trial *request, struct buf *why)
{
	_cleanup_(domain_edit_freep) struct hardware *definition = NULL;
	_cleanup_(trial_disconnect) virConnectPtr conn = NULL;
	_cleanup_(buf_free) struct buf xml = { 0 };
	_cleanup_(freep) char *line = NULL;
	char unread[DOMAIN_WHY_SIZE];

	virSetErrorFunc(NULL, trial_ignore_error);
	if (domain_edit_read(request->xml, strlen(request->xml), &definition, unread,
			     sizeof(unread)) < 0) {
		buf_append_str(why, unread);
		return ANSWER(UNFIT);
	}
	if (parser_objects(definition, why))
		return ANSWER(UNFIT);
	domain_trial_harmless(definition, false, &xml);
	conn = virConnectOpen(request->libvirt_uri);
	line = conn ? virConnectDomainXMLToNative(conn, "qemu-argv", buf_str(&xml), 0) : NULL;
	/* Only QEMU's driver builds command lines. */
	if (!line && (!conn || connection_error_code() != VIR_ERR_NO_SUPPORT)) {
		buf_append_str(why, connection_error());
		if (driver_lacks_file())
			return ANSWER(ABSENT);
		return conn && !connection_error_is_loss() ? ANSWER(UNFIT) : ANSWER(FAILED);
	}
	if (line && qemu_objects(definition, line, why))
		return ANSWER(UNFIT);
	return host_lacks(definition, why) ? ANSWER(ABSENT) : ANSWER(OK);
}
