/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/snapshot/stale_label.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include "agents/vm/snapshot/layer_file.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "migrate/libvirt/qemu_process.h"

void stale_label_drop(const char *uuid, const char *path)
{
	static const char *const names[] = { "trusted.libvirt.security.ref_dac",
					     "trusted.libvirt.security.dac",
					     "trusted.libvirt.security.timestamp_dac" };
	_cleanup_(freep) char *device = realpath(path, NULL), *node = NULL;
	struct stat ours, its;
	pid_t pid;

	if (!device || stat(device, &ours) < 0 || !S_ISBLK(ours.st_mode) ||
	    qemu_process_find(uuid, &pid) < 0 || layer_file_is_open(uuid, device) != 0)
		return;
	node = mem_printf("/proc/%d/root%s", (int)pid, device);
	/* Without a /dev of its own, other guests count on the same node. */
	if (lstat(node, &its) < 0 || its.st_dev == ours.st_dev)
		return;
	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		lremovexattr(node, names[i]);
}
