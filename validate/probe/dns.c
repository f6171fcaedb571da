/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Where the names of the other nodes lead, by whatever this one looks them up in. */
#include "validate/probe/probe.h"

#include <netdb.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <time.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "process/clock.h"

/* For all together. An unreachable name service takes 10 s by itself: resolv.conf(5). */
enum { NAMES_MS = 2000 };

struct inquiry {
	const struct probe_peer *peers;
	size_t n, about;
	char *found;				/* of the thread, until it has ended */
	pthread_t thread;
	bool runs;
};

static bool is_of(const struct probe_peer *peer, const char *address)
{
	for (size_t i = 0; i < peer->addresses_n; i++)
		if (text_valid_address(peer->addresses[i]) &&
		    text_same_address(peer->addresses[i], address))
			return true;
	return false;
}

/* NULL: to the node itself; else what is wrong, for free(). */
static char *look_for_name(const struct probe_peer *peer)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_DGRAM };
	struct addrinfo *list = NULL;
	char address[NI_MAXHOST] = "";
	bool is_right = false;

	if (getaddrinfo(peer->name, NULL, &hints, &list) != 0)
		return mem_strdup(FINDING_NOT_FOUND);
	for (const struct addrinfo *at = list; at && !is_right; at = at->ai_next) {
		if (getnameinfo(at->ai_addr, at->ai_addrlen, address, sizeof(address), NULL, 0,
				NI_NUMERICHOST) == 0)
			is_right = is_of(peer, address);
	}
	freeaddrinfo(list);
	return is_right ? NULL : mem_printf("resolves to %s, which is not an address of that node",
					    address);
}

static bool is_called(const char *host, const char *name)
{
	size_t len = strlen(name);

	return strncasecmp(host, name, len) == 0 && (!host[len] || host[len] == '.');
}

/* An address may have any name, and none, but not that of another node. */
static char *look_for_address(const struct inquiry *inquiry)
{
	const struct probe_peer *peer = &inquiry->peers[inquiry->about];
	const struct addrinfo hints = { .ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_DGRAM };
	struct addrinfo *to = NULL;
	char host[NI_MAXHOST] = "";

	if (!peer->addresses_n || getaddrinfo(peer->addresses[0], NULL, &hints, &to) != 0)
		return NULL;
	if (getnameinfo(to->ai_addr, to->ai_addrlen, host, sizeof(host), NULL, 0,
			NI_NAMEREQD) != 0)
		host[0] = '\0';
	freeaddrinfo(to);
	if (is_called(host, peer->name))
		return NULL;
	for (size_t i = 0; i < inquiry->n; i++)
		if (i != inquiry->about && is_called(host, inquiry->peers[i].name))
			return mem_printf("its address %s resolves to %s", peer->addresses[0],
					  host);
	return NULL;
}

static void *dns_probe_run(void *context)
{
	struct inquiry *inquiry = context;

	inquiry->found = look_for_name(&inquiry->peers[inquiry->about]);
	if (!inquiry->found)
		inquiry->found = look_for_address(inquiry);
	return NULL;
}

void probe_names(const struct probe_peer *peers, size_t n, struct findings *findings)
{
	/* A hanging lookup keeps its thread, and the memory that it writes to. */
	struct inquiry *inquiries = mem_new_array(struct inquiry, n);
	struct timespec until = clock_deadline(NAMES_MS);
	bool all_ended = true;

	for (size_t i = 0; i < n; i++) {
		inquiries[i] = (struct inquiry){ .peers = peers, .n = n, .about = i };
		inquiries[i].runs = pthread_create(&inquiries[i].thread, NULL, dns_probe_run,
						   &inquiries[i]) == 0;
	}
	for (size_t i = 0; i < n; i++) {
		struct inquiry *one = &inquiries[i];

		if (!one->runs)
			continue;
		if (pthread_clockjoin_np(one->thread, NULL, CLOCK_MONOTONIC, &until) != 0) {
			findings_add(findings, "name", peers[i].name, FINDING_NO_ANSWER);
			all_ended = false;
			continue;
		}
		findings_add(findings, "name", peers[i].name, "%s", one->found ? one->found
									       : "yes");
		free(one->found);
	}
	if (all_ended)
		free(inquiries);
}
