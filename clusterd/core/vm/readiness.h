/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_READINESS_H
#define CLUSTERD_CORE_VM_READINESS_H

/*
 * When a VM that runs is ready, so that others which need it may start: the words of Vm.ready.
 * start_order.h says which VM waits for which.
 */

#include <stdbool.h>
#include <stdint.h>

enum ready_kind {
	READY_STARTED,			/* "", "started": as soon as it runs */
	READY_DELAY,			/* "delay:30s": so long after that */
	READY_AGENT,			/* "agent": when its guest agent answers */
	READY_TCP,			/* "tcp:10.0.0.5:5432": when that takes a connection */
};
enum { READY_DELAY_MAX_MS = 3600 * 1000, READY_ADDRESS_SIZE = 48 };

struct ready {
	enum ready_kind kind;
	uint64_t delay_ms;
	char address[READY_ADDRESS_SIZE];	/* an IP address, without brackets */
	uint32_t port;
};

/* False: these are none of the words. */
bool ready_parse(const char *text, struct ready *ret);

#endif
