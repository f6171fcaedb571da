/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/hook/monitor_link.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/arrival_options.h"

/* libvirt names the folder by the guest's number and the first 20 characters of its name. */
static char *folder_of(const char *root, const char *xml)
{
	const char *id = strstr(xml, " id='"), *name = strstr(xml, "<name>");
	char short_name[21];

	if (!id || !name || id > name || sscanf(name, "<name>%20[^<]", short_name) != 1)
		return NULL;
	return mem_printf("%s/var/lib/libvirt/qemu/domain-%ld-%s", root,
			  strtol(id + strlen(" id='"), NULL, 10), short_name);
}

bool hook_monitor_link_make(const char *root, const char *xml, const char *uuid, char *ret_why,
			    size_t why_size)
{
	_cleanup_(freep) char *link = mem_printf("%s" DOMAIN_MONITOR_LINK, root, uuid);
	_cleanup_(freep) char *folder = folder_of(root, xml);

	if (!domain_monitor_is_in(xml))
		return true;
	unlink(link);
	errno = ENOENT;
	if (folder && access(folder, F_OK) == 0 && symlink(folder, link) == 0)
		return true;
	snprintf(ret_why, why_size,
		 "the destination cannot link %s to libvirt's directory for this VM (%s), and "
		 "post-copy migration needs that link: allow a longer downtime, or use vm migrate "
		 "--quick",
		 link, strerror(errno));
	return false;
}

void hook_monitor_link_remove(const char *root, const char *uuid)
{
	_cleanup_(freep) char *link = mem_printf("%s" DOMAIN_MONITOR_LINK, root, uuid);

	unlink(link);
}
