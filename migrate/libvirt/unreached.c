/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/unreached.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "migrate/libvirt/copy_sockets.h"
#include "migrate/libvirt/qemu_process.h"

enum { LIBVIRT_TCP_PORT = 16509, LIBVIRT_TLS_PORT = 16514 };

/* 0: there is no such file. */
static pid_t pid_in_file(const char *path)
{
	FILE *file = fopen(path, "re");
	char line[24];
	long pid;

	if (!file)
		return 0;
	pid = fgets(line, sizeof(line), file) ? strtol(line, NULL, 10) : 0;
	fclose(file);
	return (pid_t)pid;
}

void unreached_limit_wait(const char *uuid)
{
	pid_t pid = pid_in_file("/run/virtqemud.pid") ?: pid_in_file("/run/libvirtd.pid");

	if (pid > 0)
		copy_sockets_limit_connects(pid, COPY_SOCKETS_ANY_PORT);
	/* QEMU also connects to the servers of its network disks. */
	if (qemu_process_find(uuid, &pid) == 0)
		copy_sockets_limit_connects(pid, COPY_SOCKETS_DATA_PORTS);
}

/* libvirt and QEMU both write "connect to ... 'HOST:PORT': " before the kernel's error. */
bool unreached_is_error(const char *error)
{
	const char *end = strstr(error, "connect to "), *digits;
	unsigned long port;

	for (; end && (end = strstr(end, "': ")); end++) {
		for (digits = end; digits[-1] >= '0' && digits[-1] <= '9';)
			digits--;
		port = digits[-1] == ':' ? strtoul(digits, NULL, 10) : 0;
		/* A refusal there more likely comes from a libvirtd that does not listen. */
		if (port == LIBVIRT_TCP_PORT || port == LIBVIRT_TLS_PORT)
			return !strstr(end, "Connection refused");
		if (port)
			return copy_sockets_is_data_port(port);
	}
	return false;
}
