/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The model of each machine's configuration, which changes at every second boot. */
#include "tests/sim/world_private.h"

#include "base/mem.h"
#include "wire/message.h"

enum { FAILS_PERMILLE = 50 }; /* of looks */

void probe_ask(struct machine *machine, const struct ask *ask)
{
	world_due(machine->world, DUE_PROBE, machine->id,
		  world_some(machine->world, 1000, 200000), machine->daemon_life, ask->id);
}

void probe_due(struct machine *machine, uint64_t life, uint64_t ask)
{
	struct input input = { .kind = EVENT_AGENT_REPLY, .number = ask };
	Wire__AgentReply *reply;
	Wire__Finding *finding;

	if (!machine->power || !machine->core || life != machine->daemon_life)
		return;
	reply = wire_new(&wire__agent_reply__descriptor);
	input.body = &reply->base;
	if (!world_permille(machine->world, FAILS_PERMILLE)) {
		finding = wire_new(&wire__finding__descriptor);
		wire_set(&finding->name, "corosync");
		wire_set(&finding->value, machine->power_life % 2 ? "3.1.7" : "3.1.8");
		reply->seen = wire_new(&wire__seen__descriptor);
		reply->seen->findings = mem_new(Wire__Finding *);
		reply->seen->findings[0] = finding;
		reply->seen->n_findings = 1;
	}
	world_input(machine, &input);
}
