/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/graphics_address.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

enum { IPV4_BYTES = 4, IPV6_BYTES = 16 };

struct address {
	int family;
	size_t n;
	uint8_t bytes[IPV6_BYTES];
};

/* ------------------------------------------------------------------ addresses */

static bool address_parse(const char *text, size_t len, struct address *ret)
{
	char copy[INET6_ADDRSTRLEN];

	if (len >= sizeof(copy))
		return false;
	memcpy(copy, text, len);
	copy[len] = '\0';
	ret->family = memchr(copy, ':', len) ? AF_INET6 : AF_INET;
	ret->n = ret->family == AF_INET ? IPV4_BYTES : IPV6_BYTES;
	return inet_pton(ret->family, copy, ret->bytes) == 1;
}

static bool read_sockaddr(const struct sockaddr *from, struct address *ret)
{
	if (!from || (from->sa_family != AF_INET && from->sa_family != AF_INET6))
		return false;
	ret->family = from->sa_family;
	ret->n = ret->family == AF_INET ? IPV4_BYTES : IPV6_BYTES;
	memcpy(ret->bytes,
	       (const char *)from + (ret->family == AF_INET
					     ? offsetof(struct sockaddr_in, sin_addr)
					     : offsetof(struct sockaddr_in6, sin6_addr)),
	       ret->n);
	return true;
}

/* Addresses that every node has: the loopback ones, and "any". */
static bool is_everywhere(const struct address *address)
{
	static const uint8_t nothing[IPV6_BYTES];
	bool loopback = address->family == AF_INET
				? address->bytes[0] == IN_LOOPBACKNET
				: address->bytes[IPV6_BYTES - 1] == 1 &&
					  memcmp(address->bytes, nothing, IPV6_BYTES - 1) == 0;

	return loopback || memcmp(address->bytes, nothing, address->n) == 0;
}

static bool is_in_network(const struct address *a, const struct address *b,
			  const struct address *mask)
{
	if (a->family != b->family || a->family != mask->family)
		return false;
	for (size_t i = 0; i < a->n; i++)
		if ((a->bytes[i] ^ b->bytes[i]) & mask->bytes[i])
			return false;
	return true;
}

/* False: the address is good here. */
static bool needs_another(const struct address *wanted, const struct ifaddrs *here,
			  char ret[INET6_ADDRSTRLEN])
{
	bool found = false;

	if (is_everywhere(wanted))
		return false;
	snprintf(ret, INET6_ADDRSTRLEN, "%s", wanted->family == AF_INET ? "127.0.0.1" : "::1");
	for (const struct ifaddrs *at = here; at; at = at->ifa_next) {
		struct address own, mask;

		if (!read_sockaddr(at->ifa_addr, &own) || own.family != wanted->family)
			continue;
		if (memcmp(own.bytes, wanted->bytes, own.n) == 0)
			return false;
		if (found || !read_sockaddr(at->ifa_netmask, &mask) ||
		    !is_in_network(&own, wanted, &mask))
			continue;
		found = inet_ntop(own.family, own.bytes, ret, INET6_ADDRSTRLEN) != NULL;
	}
	return true;
}

/* ------------------------------------------------------------------ the definition */

static const char *graphics_find_text(const char *from, const char *end, const char *what)
{
	return from ? memmem(from, (size_t)(end - from), what, strlen(what)) : NULL;
}

/* The end of an element that begins here, with all that is in it. */
static const char *end_of_graphics(const char *start, const char *end)
{
	const char *tag = graphics_find_text(start, end, ">");

	if (!tag || tag[-1] == '/')
		return tag;
	return graphics_find_text(tag, end, "</graphics>");
}

/* The next value of an attribute that is an address, within its quotes. */
static const char *next_value(const char *from, const char *end, size_t *ret_len)
{
	static const char *const names[] = { " listen=", " address=" };
	const char *value = NULL, *quote;

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		const char *found = graphics_find_text(from, end, names[i]);

		if (found && (!value || found + strlen(names[i]) < value))
			value = found + strlen(names[i]);
	}
	if (!value || value >= end || (*value != '\'' && *value != '"'))
		return NULL;
	quote = memchr(value + 1, *value, (size_t)(end - value - 1));
	if (!quote)
		return NULL;
	*ret_len = (size_t)(quote - value - 1);
	return value + 1;
}

bool graphics_address_adapt(const char *xml, size_t len, const struct ifaddrs *here,
			    struct buf *out)
{
	const char *end = xml + len, *written = xml, *at = xml;

	while ((at = graphics_find_text(at, end, "<graphics "))) {
		const char *stop = end_of_graphics(at, end), *value;
		size_t n;

		if (!stop)
			break;
		for (; (value = next_value(at, stop, &n)); at = value + n) {
			char other[INET6_ADDRSTRLEN];
			struct address wanted;

			if (!address_parse(value, n, &wanted) ||
			    !needs_another(&wanted, here, other))
				continue;
			buf_append(out, written, (size_t)(value - written));
			buf_append_str(out, other);
			written = value + n;
		}
		at = stop;
	}
	if (written == xml)
		return false;
	buf_append(out, written, (size_t)(end - written));
	return true;
}

bool graphics_address_adapt_here(const char *xml, size_t len, struct buf *out)
{
	struct ifaddrs *here;
	bool changed;

	if (!graphics_find_text(xml, xml + len, "<graphics ") || getifaddrs(&here) < 0)
		return false;
	changed = graphics_address_adapt(xml, len, here, out);
	freeifaddrs(here);
	return changed;
}
