/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which processor a guest is given, and where it can migrate. */
#include "clusterd/core/vm/cpu_compat.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "messages/vm.h"
#include "messages/way_on.h"
#include "tests/unit/apply_fixture.h"
#include "tests/unit/said.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

static void put(struct state *state, uint32_t table, uint64_t id, const ProtobufCMessage *record)
{
	struct update update;

	update_init(&update);
	state_put(state, table, id, record, &update);
	update_reset(&update);
}

/* away: it is off, and reported this before. */
static void put_node(struct state *state, uint32_t id, const char *vendor, const char *model,
		     const char *features, const char *basic, bool away)
{
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	Wire__Node node = WIRE__NODE__INIT;
	char name[] = { 'n', (char)('0' + id), '\0' };

	facts.agent_ok = true;
	facts.memory_mib = 4096;
	facts.cpu_vendor = (char *)vendor;
	facts.cpu_model = (char *)model;
	facts.cpu_features = (char *)features;
	facts.cpu_basic = (char *)basic;
	facts.cpu_models = (char *)(*vendor == 'I' ? "Haswell kvm64" : "EPYC kvm64");
	facts.machines = (char *)(id == 4 ? "q35" : "pc-q35-7.2 q35");
	facts.qemu_version = (char *)"7.2.0";
	node.id = id;
	node.name = name;
	node.state = away ? WIRE__NODE__STATE__OFF : WIRE__NODE__STATE__UP;
	node.facts = &facts;
	put(state, WIRE__TABLE__TABLE_NODE, id, &node.base);
}

/* n1 and n2 of two generations, n3 of another vendor, n4 as n1 but for its machine types. */
static struct state *cluster(bool away)
{
	struct state *state = state_new();

	put_node(state, 1, "Intel", "Haswell", "aes avx avx2", "aes avx avx2", false);
	put_node(state, 2, "Intel", "Westmere", "aes", "aes vmx", away);
	put_node(state, 3, "AMD", "EPYC", "aes avx avx2 sse4a", "aes avx avx2 sse4a", false);
	put_node(state, 4, "Intel", "Haswell", "aes avx avx2", "aes avx avx2", false);
	return state;
}

/* One that runs on n1; features NULL: what it needs is not known. */
static const Wire__Vm *put_vm(struct state *state, const char *cpu, const char *defined,
			      const char *features)
{
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__Needs needs = WIRE__NEEDS__INIT;
	Wire__Vm vm = WIRE__VM__INIT;

	essence.virt_type = (char *)"qemu";
	essence.cpu = (char *)defined;
	essence.machine = (char *)"q35";
	needs.cpu_vendor = (char *)"Intel";
	needs.cpu_features = (char *)features;
	needs.machine = (char *)"pc-q35-7.2";
	vm.id = 10;
	vm.name = (char *)"web1";
	vm.cpu = (char *)cpu;
	vm.essence = &essence;
	vm.owner = 1;
	vm.phase = WIRE__VM__PHASE__RUN;
	vm.needs = features ? &needs : NULL;
	put(state, WIRE__TABLE__TABLE_VM, 10, &vm.base);
	return state_vm(state, 10);
}

/* Model, what is required and what is disabled; "as defined", "host". */
static void given(const struct state *state, const Wire__Vm *vm, uint32_t node,
		  const char *expected)
{
	_cleanup_(wire_freep) Wire__CpuGiven *cpu = cpu_for_start(state, vm,
								 state_node(state, node));
	_cleanup_(freep) char *text =
		!cpu ? mem_strdup("as defined") : cpu->host ? mem_strdup("host")
		     : mem_printf("%s %s +%s -%s", cpu->vendor, cpu->model, cpu->require,
				  cpu->disable);

	CU_ASSERT_STRING_EQUAL(text, expected);
}

static void test_given(void)
{
	for (int away = 0; away < 2; away++) {
		struct state *state = cluster(away);

		given(state, put_vm(state, "", "", NULL), 1, "Intel Westmere + -vmx");
		given(state, put_vm(state, "cluster", "kvm64", NULL), 3, "AMD EPYC + -");
		given(state, put_vm(state, "", "kvm64", NULL), 1, "as defined");
		given(state, put_vm(state, "defined", "", NULL), 1, "as defined");
		given(state, put_vm(state, "off", "kvm64", NULL), 1, "host");
		given(state, put_vm(state, "kvm64", "", NULL), 3, "AMD kvm64 + -");
		given(state, put_vm(state, "2008r2", "", NULL), 2,
		      "Intel kvm64 + -avx misalignsse popcnt sse4.1 sse4.2 ssse3 xsave");
		state_free(state);
	}
}

/* Expects the verdicts on n1 … n4, a line each. */
static void moves(const char *features, const char *expected)
{
	struct state *state = cluster(false);
	const Wire__Vm *vm = put_vm(state, "", "", features);
	struct buf said = { 0 };

	for (uint32_t id = 1; id <= 4; id++) {
		char room[CPU_WHY_SIZE];
		const char *why = place_blocked(state, UINT64_MAX, vm, state_node(state, id), room,
						sizeof(room));

		buf_printf(&said, "%s\n", why ? said_words(why) : "yes");
	}
	if (strcmp(buf_str(&said), expected) != 0) {
		printf("%s", buf_str(&said));
		CU_FAIL("moves");
	}
	buf_free(&said);
	state_free(state);
}

static void test_moves(void)
{
	static const char *const vendor =
		"has a processor of AMD, and the guest runs on one of Intel: it can only be "
		"stopped and started there\n";
	_cleanup_(freep) char *modern = mem_printf(
		"yes\nlacks what the guest's processor has: avx avx2; it can go there once it was "
		"stopped and started\n%shas no machine type pc-q35-7.2 (QEMU 7.2.0)\n", vendor);
	_cleanup_(freep) char *modest = mem_printf(
		"yes\nyes\n%shas no machine type pc-q35-7.2 (QEMU 7.2.0)\n", vendor);
	_cleanup_(freep) char *unknown = mem_printf(
		"yes\nlacks what the guest's processor has: avx avx2; it can go there once it was "
		"stopped and started\n%syes\n", vendor);

	moves("aes avx avx2", modern);
	moves("aes", modest);
	moves(NULL, unknown);
}

/* By KVM, with invtsc: what an older version gave. It can go nowhere until it is restarted. */
static void test_tied(void)
{
	struct state *state = cluster(false);
	Wire__Vm *vm = record_copy(&put_vm(state, "", "", "aes invtsc")->base);
	char room[CPU_WHY_SIZE];

	CU_ASSERT_PTR_NULL(cpu_tied(vm, room, sizeof(room)));
	wire_set(&vm->essence->virt_type, "kvm");
	CU_ASSERT_STRING_EQUAL(said_words(cpu_tied(vm, room, sizeof(room))),
			       "could only start it anew: it was started with the processor "
			       "feature invtsc, with which QEMU does not let a running guest go; "
			       "stop and start it once, and it can be moved");
	wire_set(&vm->cpu, "defined");
	CU_ASSERT_PTR_NOT_NULL(
		strstr(said_words(cpu_tied(vm, room, sizeof(room))), "; set cpu=cluster, stop"));
	wire_set(&vm->needs->cpu_features, "aes");
	CU_ASSERT_PTR_NULL(cpu_tied(vm, room, sizeof(room)));
	record_free(vm);
	state_free(state);
}

static void has_bits(struct state *state, uint32_t id, uint32_t bits)
{
	Wire__Node *node = record_copy(&state_node(state, id)->base);

	node->facts->address_bits = bits;
	put(state, WIRE__TABLE__TABLE_NODE, id, &node->base);
	record_free(node);
}

/* Their addresses: the least of all that have reported, or, with cpu=off, the node's own. */
static void test_addresses(void)
{
	struct state *state = cluster(false);
	Wire__Vm *vm = record_copy(&put_vm(state, "", "", "aes")->base);
	const char *modes[] = { "", "2008r2", "Haswell", "off" };
	char room[CPU_WHY_SIZE];
	const char *why;

	for (uint32_t id = 1; id <= 4; id++)
		has_bits(state, id, id == 2 ? 39 : 46);
	for (size_t i = 0; i < ARRAY_SIZE(modes); i++) {
		Wire__CpuGiven *given;

		wire_set(&vm->cpu, modes[i]);
		given = cpu_for_start(state, vm, state_node(state, 1));
		CU_ASSERT_EQUAL(given->address_bits, i == 3 ? 46 : 39);
		wire_free(given);
	}
	vm->needs->address_bits = 46;
	wire_set(&vm->needs->machine, "");
	CU_ASSERT_PTR_NULL(cpu_move_blocked(state, vm, state_node(state, 4), room, sizeof(room)));
	why = cpu_move_blocked(state, vm, state_node(state, 2), room, sizeof(room));
	CU_ASSERT_STRING_EQUAL(said_words(why),
			       "has a processor with addresses of 39 bits, and the guest's "
			       "has 46: set cpu=cluster, and it can go there once it was "
			       "stopped and started");
	record_free(vm);
	state_free(state);
}

/* On AMD's processors KVM has a register of Intel's, whether a node reports it or not. */
static void test_emulated(void)
{
	struct state *state = state_new();
	Wire__Cluster cluster = WIRE__CLUSTER__INIT;
	Wire__Vm *vm = record_copy(&put_vm(state, "", "", "aes arch-capabilities mds-no")->base);
	char room[CPU_WHY_SIZE];

	wire_set(&vm->essence->virt_type, "kvm");
	wire_set(&vm->needs->cpu_vendor, "AMD");
	for (uint32_t id = 1; id <= 2; id++) {
		Wire__Node *node;

		put_node(state, id, "AMD", "EPYC", id == 1 ? "aes arch-capabilities mds-no" : "aes",
			 "aes", false);
		node = record_copy(&state_node(state, id)->base);
		node->facts->kvm = true;
		put(state, WIRE__TABLE__TABLE_NODE, id, &node->base);
		record_free(node);
	}
	cluster.id = 1;
	for (uint32_t level = 1; level <= 2; level++) {
		const char *why;

		cluster.feature_level = level;
		put(state, WIRE__TABLE__TABLE_CLUSTER, 1, &cluster.base);
		why = cpu_move_blocked(state, vm, state_node(state, 2), room, sizeof(room));
		CU_ASSERT_EQUAL(why != NULL, level == 1);
	}
	record_free(vm);
	state_free(state);
}

static void test_gain(void)
{
	struct state *state = cluster(false);
	char *gain = cpu_to_gain(state, put_vm(state, "", "", ""));

	CU_ASSERT_STRING_EQUAL(gain, "");
	free(gain);
	put_node(state, 2, "Intel", "Haswell", "aes avx avx2", "aes avx avx2", false);
	gain = cpu_to_gain(state, put_vm(state, "", "", "aes"));
	CU_ASSERT_STRING_EQUAL(gain, "avx avx2");
	free(gain);
	state_free(state);
}

static void test_starts(void)
{
	struct state *state = cluster(false);
	char room[CPU_WHY_SIZE];

	CU_ASSERT_STRING_EQUAL(
		said_words(cpu_start_blocked(put_vm(state, "EPYC", "", NULL), state_node(state, 1),
					     room, sizeof(room))),
		"cannot give it processor EPYC: it has Intel Haswell");
	CU_ASSERT_PTR_NULL(cpu_start_blocked(put_vm(state, "EPYC", "", NULL), state_node(state, 3),
					     room, sizeof(room)));
	CU_ASSERT(cpu_mode_valid(state, "EPYC"));
	CU_ASSERT(cpu_mode_valid(state, "2008r2"));
	CU_ASSERT_FALSE(cpu_mode_valid(state, "EPY"));
	state_free(state);
}

static void has_machines(struct state *state, uint32_t id, const char *machines)
{
	Wire__Node *node = record_copy(&state_node(state, id)->base);

	wire_set(&node->facts->machines, machines);
	put(state, WIRE__TABLE__TABLE_NODE, id, &node->base);
	record_free(node);
}

static void machine(const struct state *state, uint32_t node, const char *expected)
{
	_cleanup_(wire_freep) Wire__CpuGiven *cpu =
		cpu_for_start(state, state_vm(state, 10), state_node(state, node));

	CU_ASSERT_STRING_EQUAL(cpu ? cpu->machine : "", expected);
}

/* Nodes are upgraded one after the other: what starts on a new one can go back to an old one. */
static void test_machine(void)
{
	struct state *state = cluster(true);

	put_vm(state, "off", "", NULL);
	for (uint32_t id = 1; id <= 4; id++)
		has_machines(state, id, "pc-q35-7.2 q35");
	machine(state, 1, "");
	has_machines(state, 3, "pc-q35-7.2 pc-q35-9.2 q35");
	machine(state, 1, "");
	machine(state, 3, "pc-q35-7.2");
	for (uint32_t id = 1; id <= 4; id++)
		has_machines(state, id, id == 2 ? "" : "pc-q35-7.2 pc-q35-9.2 q35");
	machine(state, 3, "");
	/* The one that has to keep the others back is away, and comes back. */
	has_machines(state, 2, "pc-q35-7.2 q35");
	machine(state, 3, "pc-q35-7.2");
	put_vm(state, "defined", "", NULL);
	machine(state, 3, "pc-q35-7.2");
	state_free(state);
}

/* libvirt is gone for a moment; when it is back, its new report counts. */
static void test_kept(void)
{
	char *networks[] = { (char *)"default", (char *)"lab" }, *others[] = { (char *)"lab" };
	Wire__NodeFacts before = WIRE__NODE_FACTS__INIT, now = WIRE__NODE_FACTS__INIT;
	_cleanup_(wire_freep) Wire__NodeFacts *away = wire_dup(&now.base), *back = NULL;

	before.libvirt_version = (char *)"11.3.0";
	before.qemu_version = (char *)"10.0.2";
	before.networks = networks;
	before.n_networks = 2;
	cpu_keep_facts(away, &before);
	CU_ASSERT(wire_equal(&away->base, &before.base));
	now.agent_ok = true;
	now.libvirt_version = (char *)"11.4.0";
	now.networks = others;
	now.n_networks = 1;
	back = wire_dup(&now.base);
	cpu_keep_facts(back, away);
	CU_ASSERT(wire_equal(&back->base, &now.base));
}

static void report_features(struct fixture *fixture, const char *features)
{
	for (uint32_t node = 1; node <= 3; node++) {
		Wire__Command command = WIRE__COMMAND__INIT;
		Wire__NodeReport report = WIRE__NODE_REPORT__INIT;
		Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;

		facts.agent_ok = true;
		facts.kvm = strcmp(fixture_vm(fixture)->essence->virt_type, "kvm") == 0;
		facts.cpu_vendor = (char *)"Intel";
		facts.cpu_features = (char *)features;
		report.facts = &facts;
		report.kernel_boot_id = (char *)"first boot";
		report.feature_max = FEATURE_CPU_REMEMBERED;
		command.body_case = WIRE__COMMAND__BODY_NODE_REPORT;
		command.node_report = &report;
		CU_ASSERT_EQUAL(fixture_apply(fixture, node, 100 + node, &command), 0);
	}
}

static void report_needs(struct fixture *fixture, const char *features)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmNeeds body = WIRE__VM_NEEDS__INIT;
	Wire__Needs needs = WIRE__NEEDS__INIT;

	needs.cpu_features = (char *)features;
	body.vm = fixture_vm(fixture)->id;
	body.generation = fixture_vm(fixture)->generation;
	body.needs = &needs;
	command.body_case = WIRE__COMMAND__BODY_VM_NEEDS;
	command.vm_needs = &body;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 2, 102, &command), 0);
}

static void raise_level(struct fixture *fixture)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FeatureRaise raise = WIRE__FEATURE_RAISE__INIT;

	raise.level = FEATURE_CPU_REMEMBERED;
	command.body_case = WIRE__COMMAND__BODY_FEATURE_RAISE;
	command.feature_raise = &raise;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
}

static const char *obstacle_on(const struct fixture *fixture, const Wire__Vm *vm, uint32_t node)
{
	static char room[CPU_WHY_SIZE];

	return cpu_move_blocked(fixture->state, vm, state_node(fixture->state, node), room,
				sizeof(room));
}

/* All nodes lose avx2 after the guest has seen it. None has ever listed hypervisor. */
static void test_lost_feature(void)
{
	for (int is_older = 0; is_older <= 1; is_older++) {
		struct fixture *fixture = fixture_new();
		Wire__Vm saved;

		report_features(fixture, "aes avx2");
		if (!is_older)
			raise_level(fixture);
		report_needs(fixture, "aes avx2 hypervisor");
		CU_ASSERT_EQUAL(fixture_vm(fixture)->needs->cpu_compared, !is_older);
		raise_level(fixture);
		saved = *fixture_vm(fixture);
		CU_ASSERT_PTR_NULL(obstacle_on(fixture, &saved, 1));
		report_features(fixture, "aes");
		saved = *fixture_vm(fixture);
		saved.phase = WIRE__VM__PHASE__SAVED;
		for (uint32_t node = 1; node <= 3; node++) {
			const char *why = obstacle_on(fixture, &saved, node);

			CU_ASSERT(why && said_has(why, SAID(MSG_VM_NODE_LACKS_CPU_FEATURES,
							    "features=avx2", "advice",
							    MSG_VM_CPU_NOT_FOR_SAVED)));
		}
		fixture_free(fixture);
	}
}

UNIT_MAIN("clusterd/core/vm/cpu_compat", { "kept", test_kept },
	  { "machine", test_machine }, { "given", test_given },
	  { "moves", test_moves }, { "tied", test_tied },
	  { "addresses", test_addresses }, { "emulated", test_emulated }, { "gain", test_gain },
	  { "starts", test_starts }, { "lost feature", test_lost_feature })
