/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/readiness.h"

#include <string.h>

#include "base/text.h"

/* The text behind the prefix; NULL if it does not begin with that. */
static const char *skip_prefix(const char *text, const char *first)
{
	size_t len = strlen(first);

	return strncmp(text, first, len) == 0 ? text + len : NULL;
}

/* No name: the name server may be one of the VMs that are yet to start. */
static bool is_ip(const char *address)
{
	return text_valid_address(address) &&
	       (strchr(address, ':') || !address[strspn(address, "0123456789.")]);
}

/* "10.0.0.5:5432", "[fd00::5]:5432" */
static bool parse_tcp(const char *text, struct ready *ret)
{
	const char *colon = strrchr(text, ':');
	size_t len = colon ? (size_t)(colon - text) : 0;
	bool bracket = len > 2 && text[0] == '[' && text[len - 1] == ']';
	uint64_t port;

	if (bracket) {
		text++;
		len -= 2;
	}
	if (len == 0 || len >= sizeof(ret->address) ||
	    text_parse_uint(colon + 1, 1, UINT16_MAX, &port) < 0)
		return false;
	memcpy(ret->address, text, len);
	ret->address[len] = '\0';
	ret->port = (uint32_t)port;
	return is_ip(ret->address) && bracket == (strchr(ret->address, ':') != NULL);
}

bool ready_parse(const char *text, struct ready *ret)
{
	const char *delay = skip_prefix(text, "delay:"), *tcp = skip_prefix(text, "tcp:");
	struct ready ready = { .kind = READY_STARTED };
	bool known = !*text || strcmp(text, "started") == 0;

	if (delay) {
		ready.kind = READY_DELAY;
		known = text_parse_duration(delay, &ready.delay_ms) == 0 &&
			ready.delay_ms <= READY_DELAY_MAX_MS;
	} else if (tcp) {
		ready.kind = READY_TCP;
		known = parse_tcp(tcp, &ready);
	} else if (strcmp(text, "agent") == 0) {
		ready.kind = READY_AGENT;
		known = true;
	}
	if (known)
		*ret = ready;
	return known;
}
