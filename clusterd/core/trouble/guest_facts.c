/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/trouble/guest_facts.h"

#include <stdlib.h>

#include "base/mem.h"
#include "wire/message.h"

struct heard_facts {
	uint64_t start_ms; /* Vm.start_ms */
	Wire__GuestFacts *told;
};

static void heard_facts_free(void *value)
{
	struct heard_facts *heard = value;

	if (heard)
		wire_free(heard->told);
	free(heard);
}

static void forget_removed_facts(struct loads *loads, const struct state *state)
{
	uint64_t id;

	if (idmap_count(&loads->facts) <= state_count(state, WIRE__TABLE__TABLE_VM))
		return;
	for (size_t i = idmap_count(&loads->facts); i-- > 0;) {
		idmap_at(&loads->facts, i, &id);
		if (!state_vm(state, id))
			heard_facts_free(idmap_remove(&loads->facts, id));
	}
}

void guest_facts_hear(struct loads *loads, const struct state *state, uint32_t node,
		      const Wire__GuestFacts *told)
{
	const Wire__Vm *vm = state_vm(state, told->vm);
	struct heard_facts *heard;

	if (!vm || vm->owner != node)
		return;
	heard = mem_new(struct heard_facts);
	heard->start_ms = vm->start_ms;
	heard->told = wire_dup(&told->base);
	heard_facts_free(idmap_put(&loads->facts, vm->id, heard));
	forget_removed_facts(loads, state);
}

const Wire__GuestFacts *guest_facts_of(const struct loads *loads, const Wire__Vm *vm)
{
	const struct heard_facts *heard = loads ? idmap_get(&loads->facts, vm->id) : NULL;

	return heard && heard->start_ms == vm->start_ms ? heard->told : NULL;
}

void guest_facts_free(struct loads *loads)
{
	idmap_free(&loads->facts, heard_facts_free);
}
