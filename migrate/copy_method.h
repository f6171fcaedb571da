/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MIGRATE_COPY_METHOD_H
#define MIGRATE_COPY_METHOD_H

/*
 * The method by which a live migration copies memory while the guest runs at its source.
 *
 * Plain pre-copy sends whole pages over one connection. multifd uses several, for links that one
 * thread cannot fill. XBZRLE keeps the pages that it has sent, and then sends only their changes.
 * No sample tells how much of a page a guest changes, so XBZRLE is tried only where whole pages
 * fail. QEMU cannot combine the two.
 */

#include <stdint.h>

struct forecast;

/*
 * Unless it is set, multifd needs this version of QEMU on both sides. Before 9.0 a channel that
 * fails to connect can crash the source, and 9 does not get along with older ones.
 */
enum { COPY_METHOD_MULTIFD_QEMU = 10 };

/* All 0: plain pre-copy. */
struct copy_method {
	uint32_t channels;	/* multifd */
	uint64_t cache;		/* XBZRLE: bytes, a power of two */
};

struct copy_means {
	uint32_t channels;	/* as they were set; 0: by the link */
	uint32_t link_mbit;	/* 0: not known */
	uint32_t limit_mib_s;	/* 0: none */
	uint64_t cache_max;	/* bytes */
	uint32_t channel_mbit;	/* what one channel carries, as measured; 0: not known */
};

/* How many channels a large guest gets: as many as fill the link. */
uint32_t copy_method_channels(const struct copy_means *means);
/* For the first try with a guest that uses so many bytes. */
struct copy_method copy_method_choose(const struct copy_means *means, uint64_t memory,
				      const struct forecast *ahead);
/* The cache for a guest that keeps changing so many bytes; 0: none that holds them is allowed. */
uint64_t copy_method_cache(const struct copy_means *means, uint64_t working_set);

enum { COPY_METHOD_NAME_SIZE = 64 };
const char *copy_method_name(char room[COPY_METHOD_NAME_SIZE], struct copy_method method);

#endif
