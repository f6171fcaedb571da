/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/dlm/wake_controld.h"

#include <poll.h>
#include <stddef.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* dlm_controld listens there for dlm_tool and mounts; the name has no file. No data is sent. */
static void controld_connect_once(void)
{
	static const char socket_name[] = "\0dlmc_sock";
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	memcpy(address.sun_path, socket_name, sizeof(socket_name));
	connect(fd, (struct sockaddr *)&address,
		(socklen_t)(offsetof(struct sockaddr_un, sun_path) + sizeof(socket_name)));
	close(fd);
}

void dlm_wake_at_end(void)
{
	struct pollfd ended = { .fd = pidfd_open(getpid(), 0), .events = POLLIN };

	if (ended.fd < 0 || fork() != 0)
		return;
	/* Readable once dlm_controld can learn how that process ended, and no sooner. */
	if (poll(&ended, 1, DLM_WAKE_MS) > 0)
		controld_connect_once();
	_exit(0);
}
