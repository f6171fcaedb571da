/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clusterd-libvirt-repair: systemd runs it before each start of libvirtd
 * (migrate/libvirt/status_repair.h).
 */
#include <errno.h>
#include <stdio.h>

#include "migrate/libvirt/status_file.h"
#include "migrate/libvirt/status_repair.h"

int main(int argc, char **argv)
{
	int r;

	if (argc > 1) {
		fprintf(stderr, "usage: clusterd-libvirt-repair (run by systemd)\n");
		return 2;
	}
	r = status_repair(STATUS_DIR);
	if (r == -EBUSY)
		fprintf(stderr, "clusterd-libvirt-repair: nothing was repaired, because "
			"libvirtd is running: use systemctl restart libvirtd\n");
	return r < 0;
}
