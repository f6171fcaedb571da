/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Deliver: hands one message to sendmail, curl or a program, and waits for it. */
#ifndef AGENTS_NOTIFY_DELIVER_H
#define AGENTS_NOTIFY_DELIVER_H

#include <jansson.h>
#include <stdint.h>

struct delivery {
	const json_t *channel; /* as the verb channels has it */
	const char *secret;    /* lines key=value */
	const json_t *message; /* a heartbeat needs none */
	const char *programs;  /* the directory notify.d */
	uint64_t timeout_ms;
};

/* NULL: it is delivered. Else why not, for the caller to free; that never quotes a secret. */
char *deliver(const struct delivery *delivery);

#endif
