/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/trace/drawn_cluster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/state/feature.h"
#include "messages/message.h"
#include "tests/sim/rng.h"
#include "tests/trace/world_private.h"
#include "tests/unit/volume_fixture.h"

const char *const drawn_vms[DRAWN_VMS] = { "a", "b", "c", "d", "e", "f", "g" };
static const char *const node_names[DRAWN_NODES + 1] = { "", "n1", "n2", "n3", "n4", "n5" };

enum { EVENTS_SHOWN = 10 };

#define TELL(...) buf_printf(&drawn->told, __VA_ARGS__)

static uint64_t bit(unsigned node)
{
	return UINT64_C(1) << (node - 1);
}

static unsigned any_node(const struct drawn *drawn, struct rng *rng)
{
	return 1 + rng_below(rng, drawn->nodes_n);
}

unsigned drawn_desk(const struct drawn *drawn)
{
	unsigned node = 1;

	while (node == drawn->planned || !world_has_power(drawn->world, node))
		node++;
	return node;
}

/* ---- commands ---- */

/* All bodies share one place in the command. */
static void ask(struct drawn *drawn, unsigned node, Wire__Command__BodyCase kind, void *body)
{
	Wire__Command command = WIRE__COMMAND__INIT;

	command.body_case = kind;
	command.fence_add = body;
	world_ask(drawn->world, node, &command);
}

static void remove_device(struct drawn *drawn, char *name)
{
	Wire__FenceRemove remove = WIRE__FENCE_REMOVE__INIT;

	remove.name = name;
	ask(drawn, 1, WIRE__COMMAND__BODY_FENCE_REMOVE, &remove);
}

static void add_bmc(struct drawn *drawn, char *name, unsigned node)
{
	Wire__FenceTarget target = WIRE__FENCE_TARGET__INIT, *targets = &target;
	Wire__FenceAdd add = WIRE__FENCE_ADD__INIT;
	Wire__Fence fence = WIRE__FENCE__INIT;

	target.node = node;
	fence.name = name;
	fence.agent = (char *)"fence_ipmilan";
	fence.targets = &targets;
	fence.n_targets = 1;
	add.fence = &fence;
	ask(drawn, 1, WIRE__COMMAND__BODY_FENCE_ADD, &add);
	drawn->has_bmc[node] = true;
}

static void drain(struct drawn *drawn, unsigned node)
{
	Wire__NodeDrain body = WIRE__NODE_DRAIN__INIT;

	body.name = (char *)node_names[node];
	body.shutdown = drawn->is_planned_off;
	ask(drawn, node, WIRE__COMMAND__BODY_NODE_DRAIN, &body);
}

static void switch_off(struct drawn *drawn, unsigned node)
{
	world_stop_daemon(drawn->world, node);
	world_settle(drawn->world, 10000);
	world_kill_node(drawn->world, node);
	world_settle(drawn->world, 30000);
}

static bool is_empty(struct drawn *drawn, unsigned node)
{
	for (unsigned v = 0; v < drawn->vms_n; v++)
		if (world_runs(drawn->world, drawn_vms[v]) == node)
			return false;
	return true;
}

/* ---- the draw ---- */

static void draw_devices(struct drawn *drawn, struct rng *rng)
{
	bool are_bmcs = rng_permille(rng, 600), are_any = rng_permille(rng, 850);

	for (unsigned node = 1; node <= drawn->nodes_n; node++) {
		_cleanup_(freep) char *name = mem_printf("bmc-n%u", node);
		bool is_there = are_any && rng_permille(rng, 900);

		if (!is_there || are_bmcs)
			remove_device(drawn, name);
		if (is_there && are_bmcs)
			add_bmc(drawn, name, node);
		TELL("n%u has %s\n", node, !is_there ? "no device" : are_bmcs ? "a BMC" : "a PDU");
	}
	world_test_fences(drawn->world);
	world_settle(drawn->world, 10000);
	if (rng_permille(rng, 250)) {
		unsigned node = any_node(drawn, rng);

		TELL("the device of n%u breaks\n", node);
		drawn->world->machines[node].device_is_dead = true;
		world_test_fences(drawn->world);
	}
}

static bool draw_volume(struct drawn *drawn, struct rng *rng)
{
	const char *driver = rng_permille(rng, 500) ? "gfs2" : "nfs";

	if (rng_permille(rng, 300))
		return false;
	TELL("data1 is of the kind %s\n", driver);
	volume_fixture_fill(drawn->world, driver);
	if (driver[0] == 'n' && rng_permille(rng, 500))
		TELL("on_loss=fence %s\n", volume_fixture_set(drawn->world, 1, "on_loss", "fence"));
	if (driver[0] == 'g' && drawn->nodes_n == 2 && rng_permille(rng, 600))
		TELL("witness=yes %s\n", volume_fixture_set(drawn->world, 1, "witness", "yes"));
	return true;
}

static void draw_nodes(struct drawn *drawn, struct rng *rng)
{
	bool has_domains = rng_permille(rng, 400), has_bridges = rng_permille(rng, 200);

	for (unsigned node = 1; node <= drawn->nodes_n; node++) {
		char domain[] = { (char)('x' + rng_below(rng, 3)), '\0' };

		world_tell_links(drawn->world, node);
		if (has_bridges)
			world_set_bridge(drawn->world, node, 1500);
		if (!has_domains)
			continue;
		TELL("n%u is in domain %s\n", node, domain);
		drawn->domains[node] = domain[0];
		world_set_node(drawn->world, node_names[node], "domain", domain);
	}
	for (unsigned v = 0; v < DRAWN_VMS; v++)
		drawn->on_bridge[v] = has_bridges && rng_permille(rng, 500);
	if (rng_permille(rng, 450)) {
		TELL("fence.self is yes\n");
		world_set_cluster(drawn->world, "fence.self", "yes");
	}
}

static void set_vm(struct drawn *drawn, const char *vm, const char *key, const char *value)
{
	world_set(drawn->world, vm, key, value);
	if (world_verdict(drawn->world)->code == WIRE__VERDICT__CODE__OK)
		TELL("%s has %s=%s\n", vm, key, value);
}

static void draw_rules(struct drawn *drawn, struct rng *rng, unsigned v)
{
	const char *vm = drawn_vms[v];
	char owners[24];

	snprintf(owners, sizeof(owners), "n%u,n%u", world_runs(drawn->world, vm) ?: 1,
		 any_node(drawn, rng));
	if (rng_permille(rng, 400))
		set_vm(drawn, vm, "priority", rng_permille(rng, 500) ? "high" : "low");
	if (rng_permille(rng, 120))
		set_vm(drawn, vm, "owners", owners);
	if (rng_permille(rng, 60))
		set_vm(drawn, vm, "ha", "no");
	if (rng_permille(rng, 200))
		set_vm(drawn, vm, "apart", "p");
	else if (rng_permille(rng, 200))
		set_vm(drawn, vm, "together", "t");
	if (v && rng_permille(rng, 200))
		set_vm(drawn, vm, "after", drawn_vms[rng_below(rng, v)]);
}

static void draw_vms(struct drawn *drawn, struct rng *rng, bool has_volume)
{
	bool is_tight = drawn->seed >= DRAWN_TIGHT_SEEDS;

	drawn->vms_n = is_tight ? DRAWN_VMS : 1 + rng_below(rng, DRAWN_VMS);
	for (unsigned v = 0; v < drawn->vms_n; v++) {
		_cleanup_(freep) char *disk = mem_printf(WORLD_LUN "%s.raw", drawn_vms[v]);
		unsigned memory_mib = (is_tight ? 1280 : 256) + 512 * rng_below(rng, 4);

		drawn->on_volume[v] = has_volume && !drawn->on_bridge[v] && rng_permille(rng, 600);
		if (drawn->on_volume[v])
			world_add_vm_on(drawn->world, drawn_vms[v], disk, NULL);
		else if (drawn->on_bridge[v])
			world_add_vm_on_bridge(drawn->world, drawn_vms[v]);
		else
			world_add_vm(drawn->world, drawn_vms[v], memory_mib);
		world_settle(drawn->world, 1000);
		draw_rules(drawn, rng, v);
		if (is_tight && rng_permille(rng, 500))
			set_vm(drawn, drawn_vms[v], "yield", "yes");
		if (is_tight && world_vm(drawn->world, drawn_vms[v])->yields &&
		    rng_permille(rng, 800))
			set_vm(drawn, drawn_vms[v], "priority", "low");
	}
	world_settle(drawn->world, 20000);
}

static void draw_work(struct drawn *drawn, struct rng *rng)
{
	unsigned node = any_node(drawn, rng), what = rng_below(rng, 10);
	const char *vm = drawn_vms[rng_below(rng, drawn->vms_n)];

	world_copy_slowly(drawn->world, what < 3);
	if (what == 0) {
		TELL("%s is migrating to n%u\n", vm, node);
		world_move(drawn->world, vm, node, WIRE__VM_MOVE__HOW__LIVE);
	} else if (what <= 4) {
		TELL("n%u %s drained\n", node, what < 3 ? "is being" : "is");
		drain(drawn, node);
	} else if (what <= 6) {
		drawn->planned = node;
		drawn->is_planned_off = what == 6;
		TELL("n%u will be %s\n", node, what == 6 ? "off" : "drained");
	}
	world_settle(drawn->world, what < 3 ? 2000 : 20000);
	if (what == 4 && is_empty(drawn, node)) {
		TELL("n%u is off\n", node);
		switch_off(drawn, node);
	}
}

void drawn_begin(struct drawn *drawn, uint64_t seed)
{
	struct rng rng = { seed };
	bool has_volume;

	*drawn = (struct drawn){ .seed = seed, .nodes_n = 2 + rng_below(&rng, DRAWN_NODES - 1) };
	drawn->world = seed % 2 ? world_new(drawn->nodes_n) : world_new_with_ring(drawn->nodes_n);
	world_raise_level(drawn->world, feature_table.max);
	world_set_cluster(drawn->world, "restart.ready_timeout_s", "10");
	has_volume = draw_volume(drawn, &rng);
	draw_nodes(drawn, &rng);
	draw_devices(drawn, &rng);
	world_settle(drawn->world, 10000);
	draw_vms(drawn, &rng, has_volume);
	draw_work(drawn, &rng);
	for (unsigned v = 0; v < drawn->vms_n; v++)
		TELL("%s runs on n%u%s\n", drawn_vms[v], world_runs(drawn->world, drawn_vms[v]),
		     drawn->on_volume[v] ? ", on data1" : drawn->on_bridge[v] ? ", on br0" : "");
}

void drawn_end(struct drawn *drawn)
{
	world_free(drawn->world);
	buf_free(&drawn->told);
}

void drawn_do_planned(struct drawn *drawn)
{
	if (!drawn->planned)
		return;
	drain(drawn, drawn->planned);
	world_settle(drawn->world, 30000);
	if (drawn->is_planned_off)
		switch_off(drawn, drawn->planned);
}

/* ---- failures ---- */

static bool begins(const char *text, const char *start, const char **ret_rest)
{
	*ret_rest = text + strlen(start);
	return strncmp(text, start, strlen(start)) == 0;
}

static void lose_volume(struct drawn *drawn, unsigned node, const char *volume)
{
	/* No VM has a disk on the volume shared. */
	if (strcmp(volume, "data1") != 0)
		return;
	drawn->without_volume |= bit(node);
	world_lose_volume(drawn->world, node, true);
}

static void strike(struct drawn *drawn, const char *failure, unsigned node)
{
	struct machine *machine = &drawn->world->machines[node];
	const char *name = node_names[node], *rest;

	if (begins(failure, "domain/", &rest) && drawn->domains[node] == rest[0]) {
		machine->device_is_dead = true;
		world_kill_node(drawn->world, node);
	} else if (begins(failure, "power/", &rest) && strcmp(rest, name) == 0) {
		machine->device_is_dead |= drawn->has_bmc[node];
		world_kill_node(drawn->world, node);
	} else if (begins(failure, "node/", &rest) && strcmp(rest, name) == 0) {
		world_kill_node(drawn->world, node);
	} else if (begins(failure, "fence/bmc-", &rest) && strcmp(rest, name) == 0) {
		machine->device_is_dead = true;
	} else if (begins(failure, "path/", &rest) && begins(rest, name, &rest)) {
		lose_volume(drawn, node, rest + 1);
	} else if (begins(failure, "volume/", &rest)) {
		lose_volume(drawn, node, rest);
	} else if (begins(failure, "uplink/", &rest) && begins(rest, name, &rest)) {
		drawn->without_uplink |= bit(node);
		world_lose_uplink(drawn->world, node);
	}
}

void drawn_cause(struct drawn *drawn, const char *failure)
{
	/*
	 * The volumes of this world renew no lease, as if they were behind the same switch. Two
	 * nodes have none, and their row assumes that they still see each other write to the LUN.
	 */
	if (strcmp(failure, "link/0") == 0) {
		world_pulse(drawn->world, drawn->nodes_n == 2 && !drawn->is_planned_off ? 3 : 0);
		world_scatter(drawn->world);
	}
	for (unsigned node = 1; node <= drawn->nodes_n; node++)
		if (world_has_power(drawn->world, node))
			strike(drawn, failure, node);
	world_settle(drawn->world, 1000);
	world_copy_slowly(drawn->world, false);
}

/* The core that has the newest records. */
static const struct core *newest_core(const struct drawn *drawn)
{
	const struct core *newest = NULL;

	for (unsigned node = 1; node <= drawn->nodes_n; node++) {
		const struct core *core = world_core(drawn->world, node);

		if (core && (!newest ||
			     state_index(core_state(core)) > state_index(core_state(newest))))
			newest = core;
	}
	return newest;
}

unsigned drawn_runs(const struct drawn *drawn, const char *vm)
{
	const struct core *core = newest_core(drawn);
	uint64_t id = core ? state_vm_named(core_state(core), vm)->id : 0;

	for (unsigned node = 1; core && node <= drawn->nodes_n; node++)
		if (host_runs(drawn->world->machines[node].host, id) &&
		    host_writes(drawn->world->machines[node].host, id))
			return node;
	return 0;
}

bool drawn_goes_on(const struct drawn *drawn)
{
	for (unsigned node = 1; node <= drawn->nodes_n; node++) {
		const struct core *core = world_core(drawn->world, node);
		struct core_standing standing;

		if (!core)
			continue;
		core_standing(core, &standing);
		if (standing.open)
			return true;
	}
	return false;
}

bool drawn_is_struck(const struct drawn *drawn, const char *vm, unsigned node)
{
	size_t v = (size_t)(vm[0] - 'a');

	return (drawn->on_volume[v] && drawn->without_volume & bit(node)) ||
	       (drawn->on_bridge[v] && drawn->without_uplink & bit(node));
}

struct drawn_before drawn_look(struct drawn *drawn, const char *vm)
{
	const struct state *state = core_state(newest_core(drawn));
	size_t n = state_count(state, WIRE__TABLE__TABLE_OPERATION);

	return (struct drawn_before){ world_runs(drawn->world, vm),
				      state_id_at(state, WIRE__TABLE__TABLE_OPERATION, n - 1),
				      world_wall_ms(drawn->world) };
}

bool drawn_has_restarted(struct drawn *drawn, const char *vm, const struct drawn_before *before)
{
	const struct state *state = core_state(newest_core(drawn));
	uint64_t id = state_vm_named(state, vm)->id;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_OPERATION); i++) {
		const Wire__Operation *op = state_at(state, WIRE__TABLE__TABLE_OPERATION, i);

		if (op->vm == id && op->kind == WIRE__OPERATION__KIND__RESTART &&
		    op->id > before->last_op)
			return true;
	}
	return false;
}

uint64_t drawn_back_ms(struct drawn *drawn, const char *vm, const struct drawn_before *before)
{
	const Wire__Vm *record = state_vm_named(core_state(newest_core(drawn)), vm);
	uint64_t at_ms = record->booted_ms > before->wall_ms ? record->booted_ms : record->since_ms;

	if (record->phase != WIRE__VM__PHASE__RUN)
		return UINT64_MAX;
	return at_ms > before->wall_ms ? at_ms - before->wall_ms : 0;
}

void drawn_print_vms(struct drawn *drawn)
{
	const struct core *core = newest_core(drawn);
	size_t n = core ? state_count(core_state(core), WIRE__TABLE__TABLE_EVENT) : 0;

	for (size_t i = n > EVENTS_SHOWN ? n - EVENTS_SHOWN : 0; i < n; i++) {
		const Wire__Event *event = state_at(core_state(core), WIRE__TABLE__TABLE_EVENT, i);
		_cleanup_(buf_free) struct buf text = { 0 };

		message_words(event->text, &text);
		printf("%s: %s\n", event->subject, buf_str(&text));
	}
	for (unsigned v = 0; core && v < drawn->vms_n; v++) {
		const Wire__Vm *vm = state_vm_named(core_state(core), drawn_vms[v]);
		_cleanup_(buf_free) struct buf detail = { 0 };

		message_words(vm->detail, &detail);
		printf("%s runs on n%u, in phase %d on n%u: %s%s\n", vm->name,
		       world_runs(drawn->world, vm->name), vm->phase, vm->owner, buf_str(&detail),
		       vm->seen_reason);
	}
}
