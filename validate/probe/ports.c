/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds which ports of the other nodes are reached: only the sender sees what a firewall drops. */
#include "validate/probe/probe.h"

#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "validate/ports.h"
#include "validate/probe/files.h"
#include "validate/probe/tcp_syn.h"

enum { TCP_SYN_MS = 2500 };

struct calls {
	struct tcp_syn *syns;
	const struct probe_peer **peers;	/* of each */
	const char **uses;
	size_t n;
};

static void port_add_call(struct calls *calls, const struct probe_peer *peer,
			  const struct probe_port *port, uint16_t number)
{
	if (calls->n == TCP_SYN_MAX)
		return;
	calls->syns = mem_resize(calls->syns, calls->n + 1, sizeof(*calls->syns));
	calls->peers = mem_resize(calls->peers, calls->n + 1, sizeof(*calls->peers));
	calls->uses = mem_resize(calls->uses, calls->n + 1, sizeof(*calls->uses));
	calls->syns[calls->n] = (struct tcp_syn){ .address = port->address, .port = number };
	calls->peers[calls->n] = peer;
	calls->uses[calls->n++] = port->use;
}

uint16_t probe_memory_port(const char *root, bool is_last)
{
	_cleanup_(freep) char *text = file_text(root, "etc/libvirt/qemu.conf");
	_cleanup_(freep) char *value =
		text ? file_field(text, is_last ? "migration_port_max" : "migration_port_min")
		     : NULL;
	uint64_t port = is_last ? ports[PORT_MEMORY].last : ports[PORT_MEMORY].first;

	if (value)
		text_parse_uint(value, 1, UINT16_MAX, &port);
	return (uint16_t)port;
}

/* The ends of a range: a firewall that has another one in mind lacks one of them. */
static void add_all(const char *root, const struct probe_peer *peer, struct calls *calls)
{
	uint16_t first = probe_memory_port(root, false), last = probe_memory_port(root, true);

	for (size_t i = 0; i < peer->ports_n; i++) {
		const struct probe_port *port = &peer->ports[i];

		port_add_call(calls, peer, port, port->port ? port->port : first);
		if (!port->port && last != first)
			port_add_call(calls, peer, port, last);
	}
}

/* Nothing listens there between migrations, so a refusal shows that the port is reachable. */
static const char *port_result_text(const struct tcp_syn *syn, const char *use)
{
	if (syn->answer == TCP_SYN_SILENT)
		return "no answer";
	return syn->answer == TCP_SYN_REFUSED && strcmp(use, ports[PORT_LIBVIRT].use) == 0
		       ? "refused" : "yes";
}

void probe_ports(const struct probe_place *place, const struct probe_peer *peers, size_t n,
		 struct findings *findings)
{
	struct calls calls = { 0 };

	for (size_t i = 0; i < n; i++)
		add_all(place->root, &peers[i], &calls);
	tcp_syn_all(calls.syns, calls.n, TCP_SYN_MS);
	for (size_t i = 0; i < calls.n; i++) {
		_cleanup_(freep) char *of = mem_printf("%s: TCP %u, %s", calls.peers[i]->name,
						       calls.syns[i].port, calls.uses[i]);

		if (calls.syns[i].answer != TCP_SYN_UNKNOWN)
			findings_add(findings, "port", of, "%s",
				     port_result_text(&calls.syns[i], calls.uses[i]));
	}
	free(calls.syns);
	free(calls.peers);
	free(calls.uses);
}
