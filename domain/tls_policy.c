/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/tls_policy.h"

#include <string.h>

#include "base/mem.h"

#define VARIABLE                                                                                   \
	"<qemu:env name='GNUTLS_SYSTEM_PRIORITY_FILE' value='" DOMAIN_TLS_POLICY_FILE "'/>"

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

bool domain_tls_policy_is_in(const char *xml)
{
	return find_behind_devices(xml, VARIABLE) != NULL;
}

/* libvirt joins several <qemu:commandline>, and of two equal variables the last one counts. */
char *domain_tls_policy_add(const char *xml)
{
	const char *end = find_behind_devices(xml, "</domain>");

	if (!end)
		return NULL;
	if (domain_tls_policy_is_in(xml))
		return mem_strdup(xml);
	return mem_printf("%.*s<qemu:commandline "
			  "xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'>" VARIABLE
			  "</qemu:commandline>%s", (int)(end - xml), xml, end);
}

char *domain_tls_policy_drop(const char *xml)
{
	static const char *const forms[] = {
		"  <qemu:commandline>\n    " VARIABLE "\n  </qemu:commandline>\n",
		"    " VARIABLE "\n",
	};

	for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
		const char *at = find_behind_devices(xml, forms[i]);

		if (at)
			return mem_printf("%.*s%s", (int)(at - xml), xml, at + strlen(forms[i]));
	}
	return mem_strdup(xml);
}
