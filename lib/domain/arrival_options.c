/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/arrival_options.h"

#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"

#define VARIABLE                                                                                   \
	"<qemu:env name='GNUTLS_SYSTEM_PRIORITY_FILE' value='" DOMAIN_TLS_POLICY_FILE "'/>"
#define MONITOR_OPTION "<qemu:arg value='-qmp'/>"
#define MONITOR_VALUE "<qemu:arg value='unix:" DOMAIN_MONITOR_SOCKET ",server=on,wait=off'/>"

static const char *find_last(const char *text, const char *what)
{
	const char *last = NULL;

	for (; (text = strstr(text, what)); text++)
		last = text;
	return last;
}

/* The metadata of others, which may hold any element, come before the devices. */
static const char *find_behind_devices(const char *xml, const char *what)
{
	const char *devices = find_last(xml, "</devices>");

	return devices ? strstr(devices, what) : NULL;
}

/* libvirt writes the guest's UUID before its metadata. */
static const char *uuid_of(const char *xml)
{
	const char *uuid = strstr(xml, "<uuid>");

	return uuid ? uuid + strlen("<uuid>") : "";
}

bool domain_tls_policy_is_in(const char *xml)
{
	return find_behind_devices(xml, VARIABLE) != NULL;
}

bool domain_monitor_is_in(const char *xml)
{
	_cleanup_(freep) char *value = mem_printf(MONITOR_VALUE, uuid_of(xml));

	return find_behind_devices(xml, value) != NULL;
}

/* libvirt joins several <qemu:commandline>, and of two equal variables the last one counts. */
static char *options_add(const char *xml, const char *options, bool has_them)
{
	const char *end = find_behind_devices(xml, "</domain>");

	if (!end)
		return NULL;
	if (has_them)
		return mem_strdup(xml);
	return mem_printf("%.*s<qemu:commandline "
			  "xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'>%s"
			  "</qemu:commandline>%s", (int)(end - xml), xml, options, end);
}

char *domain_tls_policy_add(const char *xml)
{
	return options_add(xml, VARIABLE, domain_tls_policy_is_in(xml));
}

char *domain_monitor_add(const char *xml)
{
	_cleanup_(freep) char *options = mem_printf(MONITOR_OPTION MONITOR_VALUE, uuid_of(xml));

	return options_add(xml, options, domain_monitor_is_in(xml));
}

static bool lines_drop(char *xml, const char *lines)
{
	const char *found = find_behind_devices(xml, lines);
	size_t len = strlen(lines);

	if (found)
		memmove(xml + (found - xml), found + len, strlen(found + len) + 1);
	return found != NULL;
}

char *domain_arrival_options_drop(const char *xml)
{
	_cleanup_(freep) char *monitor =
		mem_printf("    " MONITOR_OPTION "\n    " MONITOR_VALUE "\n", uuid_of(xml));
	char *plain = mem_strdup(xml);
	bool had_monitor = lines_drop(plain, monitor);

	if (lines_drop(plain, "    " VARIABLE "\n") || had_monitor)
		lines_drop(plain, "  <qemu:commandline>\n  </qemu:commandline>\n");
	return plain;
}
