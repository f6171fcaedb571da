/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Two machines with one address. For IPv4 the network is probed for ours, in a way that changes no
 * ARP cache (RFC 5227, 2.1.1); for IPv6 the kernel did that when it got the address.
 */
#include "validate/probe/probe.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netinet/if_ether.h>
#include <netinet/in.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "process/clock.h"
#include "validate/probe/files.h"

enum {
	ASKED = 3,			/* times; a packet may be lost */
	BETWEEN_MS = 250,
	OWN_MAX = 64,
	DAD_FAILED = 0x08		/* IFA_F_DADFAILED of linux/if_addr.h */
};

struct own {
	struct in_addr address;
	const char *card;
	int fd;
	bool is_told;
};

/* A machine may answer for one of its cards by another one. */
static bool mac_is_ours(const struct ifaddrs *cards, const uint8_t mac[ETH_ALEN])
{
	for (; cards; cards = cards->ifa_next) {
		const struct sockaddr_ll *link = (const void *)cards->ifa_addr;

		if (link && link->sll_family == AF_PACKET && link->sll_halen == ETH_ALEN &&
		    memcmp(link->sll_addr, mac, ETH_ALEN) == 0)
			return true;
	}
	return false;
}

static int open_card(const char *card)
{
	struct sockaddr_ll where = { .sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ARP),
				     .sll_ifindex = (int)if_nametoindex(card) };
	int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd >= 0 && bind(fd, (const void *)&where, sizeof(where)) < 0) {
		close(fd);
		return -1;
	}
	return fd;
}

static size_t find_own(const struct ifaddrs *cards, struct own own[OWN_MAX])
{
	const unsigned usable = IFF_UP | IFF_RUNNING | IFF_BROADCAST;
	size_t n = 0;

	for (; cards && n < OWN_MAX; cards = cards->ifa_next) {
		const struct sockaddr_in *address = (const void *)cards->ifa_addr;

		if (!address || address->sin_family != AF_INET ||
		    (cards->ifa_flags & (usable | IFF_NOARP | IFF_LOOPBACK)) != usable)
			continue;
		own[n] = (struct own){ address->sin_addr, cards->ifa_name,
				       open_card(cards->ifa_name), false };
		n += own[n].fd >= 0;
	}
	return n;
}

static void arp_ask(const struct ifaddrs *cards, const struct own *own)
{
	struct ether_arp packet = { .ea_hdr = { htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN,
						sizeof(own->address), htons(ARPOP_REQUEST) } };
	struct sockaddr_ll all = { .sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ARP),
				   .sll_ifindex = (int)if_nametoindex(own->card),
				   .sll_halen = ETH_ALEN };

	memset(all.sll_addr, 0xff, ETH_ALEN);
	for (; cards; cards = cards->ifa_next) {
		const struct sockaddr_ll *link = (const void *)cards->ifa_addr;

		/* Not by its name: that of a second address may be a label, "eth0:1". */
		if (link && link->sll_family == AF_PACKET && link->sll_ifindex == all.sll_ifindex)
			memcpy(packet.arp_sha, link->sll_addr, ETH_ALEN);
	}
	memcpy(packet.arp_tpa, &own->address, sizeof(own->address));
	sendto(own->fd, &packet, sizeof(packet), 0, (const void *)&all, sizeof(all));
}

/* Finds machines that claim the address, in an answer or in a question of their own. */
static void arp_receive(const struct ifaddrs *cards, struct own *own, struct findings *findings)
{
	struct ether_arp packet;

	while (recv(own->fd, &packet, sizeof(packet), 0) == sizeof(packet)) {
		const uint8_t *mac = packet.arp_sha;
		char address[INET_ADDRSTRLEN];

		if (own->is_told || packet.ea_hdr.ar_pro != htons(ETH_P_IP) ||
		    memcmp(packet.arp_spa, &own->address, sizeof(own->address)) != 0 ||
		    mac_is_ours(cards, mac))
			continue;
		own->is_told = true;
		inet_ntop(AF_INET, &own->address, address, sizeof(address));
		findings_add(findings, "twin", address,
			     "also used by %02x:%02x:%02x:%02x:%02x:%02x on %s", mac[0], mac[1],
			     mac[2], mac[3], mac[4], mac[5], own->card);
	}
}

static void find_v4(struct findings *findings)
{
	struct pollfd fds[OWN_MAX];
	struct ifaddrs *cards = NULL;
	struct own own[OWN_MAX];
	size_t n;

	if (getifaddrs(&cards) != 0)
		return;
	n = find_own(cards, own);
	for (size_t i = 0; i < n; i++)
		fds[i] = (struct pollfd){ own[i].fd, POLLIN, 0 };
	for (size_t turn = 0; n && turn < ASKED; turn++) {
		uint64_t end = clock_ms() + BETWEEN_MS, now;

		for (size_t i = 0; i < n; i++)
			arp_ask(cards, &own[i]);
		while ((now = clock_ms()) < end) {
			poll(fds, n, (int)(end - now));
			for (size_t i = 0; i < n; i++)
				arp_receive(cards, &own[i], findings);
		}
	}
	for (size_t i = 0; i < n; i++)
		close(own[i].fd);
	if (n)
		findings_add(findings, "twin", "", "yes");
	freeifaddrs(cards);
}

/* "fe80000000000000020c29fffe4b2c1d 02 40 20 80 eth0": the last number but one are its flags. */
static void find_v6(const char *root, struct findings *findings)
{
	_cleanup_(freep) char *text = file_text(root, "proc/net/if_inet6");

	for (const char *line = text; line && *line; line += strcspn(line, "\n")) {
		char digits[33], card[IF_NAMESIZE], address[INET6_ADDRSTRLEN];
		struct in6_addr raw;
		unsigned flags;

		line += *line == '\n';
		if (sscanf(line, "%32s %*s %*s %*s %x %15s", digits, &flags, card) != 3 ||
		    !(flags & DAD_FAILED))
			continue;
		for (size_t i = 0; i < sizeof(raw); i++)
			sscanf(digits + 2 * i, "%2hhx", &raw.s6_addr[i]);
		inet_ntop(AF_INET6, &raw, address, sizeof(address));
		findings_add(findings, "twin", address, "also used by another machine on %s", card);
	}
}

void probe_twins(const struct probe_place *place, struct findings *findings)
{
	if (!*place->root)
		find_v4(findings);
	find_v6(place->root, findings);
}
