/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/status_cpu.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"
#include "file/file.h"

/* Three letters y or n for the target, a space, and the emulator on the rest of the line. */
#define ORDER_PATH "%s/clusterd-cpu-order"

static char letter(bool is_so)
{
	return is_so ? 'y' : 'n';
}

int status_cpu_order_leave(const char *dir, struct topology_target target, const char *emulator)
{
	_cleanup_(freep) char *path = mem_printf(ORDER_PATH, dir);
	_cleanup_(closep) int fd =
		open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);

	if (fd < 0 || dprintf(fd, "%c%c%c %s\n", letter(target.reports),
			      letter(target.offers_legacy), letter(target.is_intel), emulator) < 0)
		return -errno;
	return 0;
}

struct status_cpu_order status_cpu_order_take(const char *dir)
{
	_cleanup_(freep) char *path = mem_printf(ORDER_PATH, dir);
	struct status_cpu_order order = { 0 };
	FILE *file = fopen(path, "re");
	char is[4] = "";

	if (!file)
		return order;
	if (fscanf(file, "%3[yn] %255[^\n]", is, order.emulator) == 2)
		order.target = (struct topology_target){ is[0] == 'y', is[1] == 'y', is[2] == 'y' };
	fclose(file);
	unlink(path);
	return order;
}

bool status_cpu_fit(const struct status_file *status, const struct status_cpu_order *order)
{
	_cleanup_(freep) char *emulator = status_file_text(status, NULL, "domain/devices/emulator");

	return *order->emulator && strcmp(emulator, order->emulator) == 0 &&
	       topology_features_fit(status_file_node(status, NULL, "domain"),
				     status_file_node(status, NULL, "domain/cpu"), order->target);
}
