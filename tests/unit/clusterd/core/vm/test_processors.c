/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests any two machines of tests/unit/data/processors as the nodes of a cluster. */
#include "clusterd/core/vm/cpu_compat.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "tests/unit/data.h"
#include "messages/vm.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

enum { MACHINES = 100, MODELS = 50 };

struct model {
	char name[40], *features;
};
struct machine {
	char vendor[16], model[40], name[60], *beyond, *lacks;
	unsigned bits;
	char *features;
	const char *basic;
};

static struct model models[MODELS];
static struct machine machines[MACHINES];
static size_t models_n, machines_n;

/* The file lists the names in sorted order. */
static void join(char **set, const char *more)
{
	char *before = *set;

	*set = mem_printf("%s%s%s", before, *before ? " " : "", more);
	free(before);
}

static void read_line(const char *line)
{
	struct machine *machine = &machines[machines_n];
	struct model *model = &models[models_n];

	if (sscanf(line, "model %39s", model->name) == 1) {
		model->features = mem_strdup("");
		CU_ASSERT_FATAL(++models_n < MODELS);
	} else if (sscanf(line, "machine %15s %39s %u %59[^\n]", machine->vendor, machine->model,
			  &machine->bits, machine->name) == 4) {
		machine->beyond = mem_strdup("");
		machine->lacks = mem_strdup("");
		CU_ASSERT_FATAL(++machines_n < MACHINES);
	} else if (strncmp(line, "\t+ ", 3) == 0) {
		join(&machine[-1].beyond, line + 3);
	} else if (strncmp(line, "\t- ", 3) == 0) {
		join(&machine[-1].lacks, line + 3);
	} else if (*line == '\t') {
		join(&model[-1].features, line + 1);
	}
}

static const char *basic_of(const char *name)
{
	for (size_t i = 0; i < models_n; i++)
		if (strcmp(models[i].name, name) == 0)
			return models[i].features;
	CU_FAIL_FATAL("a machine of a model that is not told");
	return "";
}

static void read_machines(void)
{
	_cleanup_(buf_free) struct buf text = { 0 };
	char *rest, *line;

	data_read("processors", &text);
	rest = (char *)buf_str(&text);
	while ((line = strsep(&rest, "\n")))
		read_line(line);
	for (size_t i = 0; i < machines_n; i++) {
		struct machine *machine = &machines[i];
		_cleanup_(freep) char *all = NULL;

		machine->basic = basic_of(machine->model);
		all = cpu_set_or(machine->basic, machine->beyond);
		machine->features = cpu_set_minus(all, machine->lacks);
	}
}

static void free_machines(void)
{
	for (size_t i = 0; i < models_n; i++)
		free(models[i].features);
	for (size_t i = 0; i < machines_n; i++) {
		free(machines[i].beyond);
		free(machines[i].lacks);
		free(machines[i].features);
	}
}

/* ---------------------------------------------------------------- a cluster of two */

static void put(struct state *state, uint32_t table, uint64_t id, const ProtobufCMessage *record)
{
	struct update update;

	update_init(&update);
	state_put(state, table, id, record, &update);
	update_reset(&update);
}

static void put_node(struct state *state, uint32_t id, const struct machine *machine)
{
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	Wire__Node node = WIRE__NODE__INIT;

	facts.kvm = true;
	facts.cpu_vendor = (char *)machine->vendor;
	facts.cpu_model = (char *)machine->model;
	facts.cpu_features = machine->features;
	facts.cpu_basic = (char *)machine->basic;
	facts.address_bits = machine->bits;
	node.id = id;
	node.facts = &facts;
	put(state, WIRE__TABLE__TABLE_NODE, id, &node.base);
}

/* One with the default, cpu=cluster, that runs on node 1. */
static const Wire__Vm *put_vm(struct state *state, const Wire__Needs *needs)
{
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__Vm vm = WIRE__VM__INIT;

	essence.virt_type = (char *)"kvm";
	vm.id = 10;
	vm.essence = &essence;
	vm.owner = 1;
	vm.phase = WIRE__VM__PHASE__RUN;
	vm.needs = (Wire__Needs *)needs;
	put(state, WIRE__TABLE__TABLE_VM, 10, &vm.base);
	return state_vm(state, 10);
}

/* ---------------------------------------------------------------- what has to be so */

static bool has_only(const char *features, const char *of)
{
	_cleanup_(freep) char *more = cpu_set_minus(features, of);

	return !*more;
}

static bool has_any(const char *features, const char *of)
{
	_cleanup_(freep) char *both = cpu_set_and(features, of);

	return *both;
}

static unsigned fewer(unsigned a, unsigned b)
{
	return a < b ? a : b;
}

/* NULL, or what is wrong with what a guest is given on a, if it is to go to b. */
static const char *judge(const struct machine *a, const struct machine *b, struct state *state)
{
	_cleanup_(wire_freep) Wire__CpuGiven *given =
		cpu_for_start(state, put_vm(state, NULL), state_node(state, 1));
	_cleanup_(freep) char *with = cpu_set_or(basic_of(given->model), given->require);
	_cleanup_(freep) char *features = cpu_set_minus(with, given->disable);
	Wire__Needs needs = WIRE__NEEDS__INIT;
	const char *why;
	char room[CPU_WHY_SIZE];

	needs.cpu_vendor = given->vendor;
	needs.cpu_model = given->model;
	needs.cpu_features = features;
	needs.address_bits = given->address_bits;
	why = cpu_move_blocked(state, put_vm(state, &needs), state_node(state, 2), room,
			       sizeof(room));
	if (strcmp(a->vendor, b->vendor) != 0)
		return why && message_is(why, MSG_VM_NODE_CPU_VENDOR) ? NULL : "it may go there";
	if (!has_only(features, a->features) || !has_only(features, b->features))
		return "it has what one of them lacks";
	if (has_any(features, "invtsc sgx svm vmx"))
		return "it has what keeps it from moving";
	if (strcmp(a->vendor, "Intel") != 0 && has_any(features, "arch-capabilities mds-no"))
		return "it has what belongs to Intel";
	if (given->address_bits != fewer(a->bits, b->bits))
		return "its addresses are too long or too short";
	if (cpu_tied(state_vm(state, 10), room, sizeof(room)))
		return "it is tied";
	return why;
}

static void test_pairs(void)
{
	size_t wrong = 0;

	for (size_t i = 0; i < machines_n * machines_n; i++) {
		const struct machine *a = &machines[i / machines_n], *b = &machines[i % machines_n];
		struct state *state = state_new();
		const char *why;

		put_node(state, 1, a);
		put_node(state, 2, b);
		why = judge(a, b, state);
		if (why && wrong++ < 10)
			printf("%s, %s: %s\n", a->name, b->name, why);
		state_free(state);
	}
	CU_ASSERT_EQUAL(wrong, 0);
}

static void test_all(void)
{
	read_machines();
	CU_ASSERT(machines_n > 40);
	test_pairs();
	free_machines();
}

UNIT_MAIN("clusterd/core/vm/processors", { "pairs", test_all })
