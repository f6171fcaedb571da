/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/model/processor.h"

#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "migrate/cpu_features.h"
#include "tests/sim/rng.h"
#include "tests/sim/uuid_map.h"
#include "tests/sim/world.h"

/* A host-model is a name, what that implies, and all that there is. */
static const struct cpu kinds[] = {
	{ "Ours", "Old", "a b h", "a b", "" },
	{ "Ours", "Old", "a b c h", "a b", "" },
	{ "Ours", "New", "a b c d h", "a b c d x", "" },
	{ "Ours", "New", "a b c e h", "a b c d x", "" },
	{ "Theirs", "Other", "a b c h", "a b c", "" },
};

/* The processor that a guest was shown at its last start. */
struct shown {
	char *vendor, *features;
};

struct processors {
	bool told;
	const struct cpu *machines[WORLD_NODES + 1];
	struct idmap guests;		/* struct shown */
};

struct processors *processors_new(uint64_t seed)
{
	struct processors *processors = mem_new(struct processors);
	struct rng rng = { seed ^ UINT64_C(0xc9d) };

	processors->told = rng_below(&rng, 2);
	for (uint32_t id = 1; id <= WORLD_NODES; id++)
		processors->machines[id] =
			&kinds[rng_below(&rng, ARRAY_SIZE(kinds) - (rng_below(&rng, 4) != 0))];
	return processors;
}

static void shown_free(void *value)
{
	struct shown *shown = value;

	free(shown->vendor);
	free(shown->features);
	free(shown);
}

void processors_free(struct processors *processors)
{
	if (processors)
		idmap_free(&processors->guests, shown_free);
	free(processors);
}

void processor_tell(const struct processors *processors, uint32_t machine, Wire__NodeFacts *facts)
{
	const struct cpu *cpu = processors->machines[machine];

	if (!processors->told)
		return;
	facts->cpu_vendor = (char *)cpu->vendor;
	facts->cpu_model = (char *)cpu->model;
	facts->cpu_features = (char *)cpu->features;
	facts->cpu_basic = (char *)cpu->basic;
}

static struct shown *find(const struct processors *processors, const char *uuid)
{
	return uuid_map_get(&processors->guests, uuid);
}

static const char *basic_of(const char *model)
{
	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++)
		if (strcmp(kinds[i].model, model) == 0)
			return kinds[i].basic;
	return "?";
}

/* As libvirt has it: what the name implies and what is required, but not what is disabled. */
static char *features_given(const Wire__CpuGiven *given)
{
	_cleanup_(freep) char *all = cpu_set_or(basic_of(given->model), given->require);

	return cpu_set_minus(all, given->disable);
}

bool processor_start(struct processors *processors, uint32_t machine, const char *uuid,
		     const Wire__CpuGiven *given)
{
	const struct cpu *cpu = processors->machines[machine];
	struct shown *shown = find(processors, uuid);
	char *features = given ? features_given(given) : mem_strdup(cpu->features);
	_cleanup_(freep) char *missing = cpu_set_minus(features, cpu->features);

	if (*missing || (given && strcmp(given->vendor, cpu->vendor) != 0)) {
		free(features);
		return false;
	}
	if (!shown) {
		shown = mem_new(struct shown);
		uuid_map_put(&processors->guests, uuid, shown);
	}
	free(shown->vendor);
	free(shown->features);
	shown->vendor = mem_strdup(cpu->vendor);
	shown->features = features;
	return true;
}

bool processor_suits(const struct processors *processors, uint32_t machine, const char *uuid)
{
	const struct cpu *cpu = processors->machines[machine];
	const struct shown *shown = find(processors, uuid);
	_cleanup_(freep) char *missing = NULL;

	if (!processors->told || !shown)
		return true;
	missing = cpu_set_minus(shown->features, cpu->features);
	return !*missing && strcmp(shown->vendor, cpu->vendor) == 0;
}

bool processor_needs(const struct processors *processors, const char *uuid, Wire__Needs *ret)
{
	const struct shown *shown = find(processors, uuid);

	if (!processors->told || !shown)
		return false;
	wire__needs__init(ret);
	ret->cpu_vendor = shown->vendor;
	ret->cpu_features = shown->features;
	return true;
}
