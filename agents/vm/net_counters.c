/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/net_counters.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"

static int by_name(const void *a, const void *b)
{
	const struct net_interface *x = a, *y = b;

	return strcmp(x->interface, y->interface);
}

/* "  eth0: BYTES PACKETS …", eight numbers for what came, then those for what went. */
static bool parse_line(const char *line, struct net_interface *ret)
{
	const char *end = strchr(line, ':');
	size_t len;

	line += strspn(line, " ");
	len = end && end > line ? (size_t)(end - line) : 0;
	if (!len || len >= sizeof(ret->interface))
		return false;
	memcpy(ret->interface, line, len);
	ret->interface[len] = '\0';
	return sscanf(end + 1, "%" SCNu64 " %*s %*s %*s %*s %*s %*s %*s %" SCNu64, &ret->received,
		      &ret->sent) == 2;
}

void net_counters_parse(const char *text, struct net_counters *ret)
{
	size_t lines = 1;

	for (const char *at = text; (at = strchr(at, '\n')); at++)
		lines++;
	*ret = (struct net_counters){ .all = mem_new_array(struct net_interface, lines) };
	while (text && *text) {
		ret->n += parse_line(text, &ret->all[ret->n]);
		text = strchr(text, '\n');
		text += text != NULL;
	}
	if (ret->n)
		qsort(ret->all, ret->n, sizeof(*ret->all), by_name);
}

void net_counters_read(struct net_counters *ret)
{
	_cleanup_(freep) char *text = NULL;
	FILE *file = fopen("/proc/net/dev", "re");
	size_t size = 0;

	/* The text has no zero bytes, so one call reads all of it. */
	if (file && getdelim(&text, &size, '\0', file) < 0)
		free(steal_ptr(text));
	if (file)
		fclose(file);
	net_counters_parse(text ? text : "", ret);
}

void net_counters_free(struct net_counters *traffic)
{
	free(traffic->all);
	*traffic = (struct net_counters){ 0 };
}

void net_counters_of_guest(const struct net_counters *traffic, const struct domain_nic *cards,
			   size_t n, uint64_t *ret_received, uint64_t *ret_sent)
{
	struct net_interface wanted;

	*ret_received = *ret_sent = 0;
	for (size_t i = 0; i < n && traffic->n; i++) {
		const struct net_interface *found;

		memcpy(wanted.interface, cards[i].interface, sizeof(wanted.interface));
		found = bsearch(&wanted, traffic->all, traffic->n, sizeof(wanted), by_name);
		if (!found)
			continue;
		/* The node receives from a tap what the guest has sent. */
		*ret_received += cards[i].direct ? found->received : found->sent;
		*ret_sent += cards[i].direct ? found->sent : found->received;
	}
}

void net_counters_of_node(const struct net_counters *traffic, uint64_t *ret_received,
			  uint64_t *ret_sent)
{
	*ret_received = *ret_sent = 0;
	for (size_t i = 0; i < traffic->n; i++) {
		char path[64];

		snprintf(path, sizeof(path), "/sys/class/net/%s/device", traffic->all[i].interface);
		if (access(path, F_OK) < 0)
			continue;
		*ret_received += traffic->all[i].received;
		*ret_sent += traffic->all[i].sent;
	}
}
