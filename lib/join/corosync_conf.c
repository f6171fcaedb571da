/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "join/corosync_conf.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/crc32c.h"
#include "base/text.h"

/* The first line; the sum is of all that follows it. */
#define FIRST_LINE "# clusterd: version %" PRIu64 ", sum %08" PRIx32 "\n"
#define FIRST_WORDS "# clusterd: version "

static const char remark[] =
	"# Written anew when nodes or their links change: clusterctl(8), NODES. If you change\n"
	"# it, clusterd leaves it alone, and nothing new is put in force until you move it away.\n";

int ring_token(const char *profile, uint32_t *ret_ms)
{
	uint64_t ms;

	if (strcmp(profile, "lan") == 0)
		ms = RING_TOKEN_LAN_MS;
	else if (strcmp(profile, "fast") == 0)
		ms = RING_TOKEN_FAST_MS;
	else if (text_parse_duration(profile, &ms) < 0 || ms < RING_TOKEN_MIN_MS ||
		 ms > RING_TOKEN_MAX_MS)
		return -EINVAL;
	*ret_ms = (uint32_t)ms;
	return 0;
}

int ring_family(const char *address)
{
	if (strchr(address, ':'))
		return 6;
	return address[strspn(address, "0123456789.")] == '\0' ? 4 : 0;
}

size_t ring_links(const struct ring *ring)
{
	size_t n = ring->nodes_n ? RING_LINKS_MAX : 0;

	for (size_t i = 0; i < ring->nodes_n; i++)
		if (ring->nodes[i].links_n < n)
			n = ring->nodes[i].links_n;
	return n;
}

static void render_node(struct buf *out, const struct ring_node *node, size_t links)
{
	buf_printf(out, "\tnode {\n\t\tnodeid: %" PRIu32 "\n\t\tname: %s\n", node->id, node->name);
	for (size_t i = 0; i < links; i++)
		buf_printf(out, "\t\tring%zu_addr: %s\n", i, node->links[i]);
	buf_append_str(out, "\t}\n");
}

static void render_rest(struct buf *out, const struct ring *ring)
{
	size_t links = ring_links(ring);

	buf_append_str(out, remark);
	buf_printf(out,
		   "totem {\n\tversion: 2\n\tcluster_name: %s\n\ttransport: " RING_TRANSPORT
		   "\n\tcrypto_cipher: " RING_CIPHER "\n\tcrypto_hash: " RING_HASH "\n"
		   "\ttoken: %" PRIu32 "\n\ttoken_coefficient: %" PRIu32 "\n",
		   ring->name, ring->token_ms, ring->coefficient_ms);
	if (ring->idle_rounds)
		buf_printf(out, "\tseqno_unchanged_const: %" PRIu32 "\n", ring->idle_rounds);
	buf_append_str(out, "}\nnodelist {\n");
	for (size_t i = 0; i < ring->nodes_n; i++)
		render_node(out, &ring->nodes[i], links);
	buf_append_str(out, "}\n");
	/* DLM waits for Corosync's quorum, which one of two has by this alone. */
	buf_printf(out, "quorum {\n\tprovider: corosync_votequorum\n%s}\n",
		   ring->nodes_n == 2 ? "\ttwo_node: 1\n" : "");
	buf_append_str(out, "logging {\n\tto_stderr: no\n\tto_syslog: yes\n}\n");
}

char *ring_render(const struct ring *ring)
{
	_cleanup_(buf_free) struct buf rest = { 0 };
	struct buf out = { 0 };

	assert(ring->nodes_n <= RING_NODES_MAX);
	render_rest(&rest, ring);
	buf_printf(&out, FIRST_LINE, ring->version, crc32c(rest.data, rest.len));
	buf_append(&out, rest.data, rest.len);
	return buf_steal_str(&out);
}

enum ring_origin ring_origin(const char *text, uint64_t *ret_version)
{
	const char *rest = strchr(text, '\n');
	char line[100];
	uint64_t version;

	*ret_version = 0;
	if (strncmp(text, FIRST_WORDS, strlen(FIRST_WORDS)) != 0 ||
	    sscanf(text + strlen(FIRST_WORDS), "%" SCNu64, &version) != 1)
		return RING_FOREIGN;
	*ret_version = version;
	if (!rest)
		return RING_CHANGED;
	rest++;
	snprintf(line, sizeof(line), FIRST_LINE, version, crc32c(rest, strlen(rest)));
	return strncmp(text, line, strlen(line)) == 0 ? RING_OURS : RING_CHANGED;
}

static bool same_node(const struct ring_node *a, const struct ring_node *b, size_t links)
{
	if (a->id != b->id || strcmp(a->name, b->name) != 0)
		return false;
	for (size_t i = 0; i < links; i++)
		if (strcmp(a->links[i], b->links[i]) != 0)
			return false;
	return true;
}

bool ring_same(const struct ring *a, const struct ring *b)
{
	size_t links = ring_links(a);

	if (strcmp(a->name, b->name) != 0 || a->token_ms != b->token_ms ||
	    a->coefficient_ms != b->coefficient_ms || a->idle_rounds != b->idle_rounds ||
	    a->foreign != b->foreign || a->nodes_n != b->nodes_n || ring_links(b) != links)
		return false;
	for (size_t i = 0; i < a->nodes_n; i++)
		if (!same_node(&a->nodes[i], &b->nodes[i], links))
			return false;
	return true;
}
