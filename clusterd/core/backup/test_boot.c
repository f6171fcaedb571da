/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/backup/test_boot.h"

#include <stdio.h>

#include "base/cleanup.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/fencing/incident.h"
#include "clusterd/core/placement/outlook.h"
#include "clusterd/core/placement/usage.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/readiness.h"
#include "clusterd/core/volume/volume.h"
#include "domain/sandbox.h"
#include "messages/test_boot.h"

#define KIND(name) WIRE__OPERATION__KIND__##name

const Wire__Operation *test_boot_order(const struct state *state, uint32_t node)
{
	for (size_t i = 0; i < state_running_count(state); i++) {
		const Wire__Operation *op = state_running_at(state, i);

		if (op->job && op->job->order && op->node == node)
			return op;
	}
	return NULL;
}

/* ---------------------------------------------------------------- giving way */

/*
 * The proof of a node's death takes seconds, in which the test guest is gone. One that does not
 * come is just when an administrator wants to test a backup.
 */
static bool some_vm_awaits_proof(const struct state *state, uint64_t wall_ms)
{
	enum { PROOF_MS = 120000 };

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);
		const Wire__Node *owner = state_node(state, vm->owner);
		const Wire__Incident *incident;

		if (!owner || owner->state != WIRE__NODE__STATE__LOST || !vm->n_maybe || vm->no_ha)
			continue;
		incident = incident_of(state, vm->owner);
		if (incident && wall_ms < incident->lost_ms + PROOF_MS)
			return true;
	}
	return false;
}

/* A restart that has found no node may wait for days, and must not end all rehearsals. */
static bool restarts_on(const struct state *state, const Wire__Operation *op, uint32_t node)
{
	const Wire__Vm *vm = op->kind == KIND(RESTART) ? state_vm(state, op->vm) : NULL;

	return vm && vm->owner == node;
}

const char *test_boot_obstacle(const struct state *state, uint32_t node, uint64_t wall_ms,
			       char *room, size_t size)
{
	room[0] = '\0';
	for (size_t i = 0; i < state_running_count(state); i++) {
		const Wire__Operation *op = state_running_at(state, i);

		if (op->kind == KIND(DRAIN))
			snprintf(room, size, MSG_TEST_BOOT_FOR_DRAIN, node_name(state, op->node));
		else if (op->kind == KIND(HALT))
			snprintf(room, size, "%s", MSG_TEST_BOOT_FOR_STOP);
		else if (restarts_on(state, op, node))
			snprintf(room, size, "%s", MSG_TEST_BOOT_FOR_FAILOVER);
	}
	if (some_vm_awaits_proof(state, wall_ms))
		snprintf(room, size, "%s", MSG_TEST_BOOT_FOR_FAILOVER);
	return room[0] ? room : NULL;
}

uint64_t test_boot_spare_mib(const struct state *state, const struct loads *loads,
			     const Wire__Node *node)
{
	int64_t left[PLAN_RESOURCES];

	node_usage_left(state, loads, node, NULL, left);
	return left[PLAN_MEMORY] > 0 ? (uint64_t)left[PLAN_MEMORY] : 0;
}

/* ---------------------------------------------------------------- the node */

static uint32_t failover_node(const struct state *state, const struct loads *loads, uint64_t ready,
			      const Wire__Vm *vm)
{
	const struct failure failure = { FAILURE_NODE, plan_bit(vm->owner) };
	_cleanup_(freep) struct fate *fates = NULL;
	_cleanup_(buf_free) struct buf held = { 0 };
	struct projected_usage now;
	const struct fate *fate;
	size_t n;

	if (!vm->n_maybe || vm->no_ha || vm->unmanaged || !failure.nodes)
		return 0;
	projected_make(state, loads, ready, &now);
	outlook_hold_back(state, &now, &failure, &held);
	n = outlook_find_hit(state, &now, &failure, &fates);
	outlook_place(state, &now, &failure, fates, n, NULL, NULL);
	projected_free(&now);
	fate = n ? outage_fate_of(fates, n, vm->id) : NULL;
	return fate ? fate->to : 0;
}

/* The stand-in is the node with most memory to spare. A drained one may be about to reboot. */
static uint32_t roomiest_node(const struct state *state, const struct loads *loads, uint64_t ready,
			      const Wire__Volume *store)
{
	uint64_t most_mib = 0;
	uint32_t best = 0;

	for (size_t i = 0; store && i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		uint32_t id = (uint32_t)node->id;
		uint64_t mib;

		if (node->state != WIRE__NODE__STATE__UP || !(ready & plan_bit(id)) ||
		    node->witness || node->drain || !volume_is_reached(state, store, id))
			continue;
		mib = test_boot_spare_mib(state, loads, node);
		if (!best || mib > most_mib) {
			best = id;
			most_mib = mib;
		}
	}
	return best;
}

void test_boot_place(const struct state *state, const struct loads *loads, uint64_t ready,
		     const Wire__Vm *vm, struct test_boot_place *ret)
{
	const Wire__Volume *store = backup_store(state, vm);
	const uint32_t id = failover_node(state, loads, ready, vm);
	const Wire__Node *node = state_node(state, id);

	*ret = (struct test_boot_place){ .failover_node = id, .node = id };
	if (!node)
		snprintf(ret->why, sizeof(ret->why), MSG_TEST_BOOT_NO_PLAN, vm->name);
	else if (!store || !volume_is_reached(state, store, id))
		snprintf(ret->why, sizeof(ret->why), MSG_TEST_BOOT_LACKS_STORE, node->name,
			 store ? store->name : "");
	else if (test_boot_spare_mib(state, loads, node) <
		 vm->essence->memory_mib + SANDBOX_SPARE_MIB)
		snprintf(ret->why, sizeof(ret->why), MSG_TEST_BOOT_LACKS_MEMORY, node->name);
	if (ret->why[0])
		ret->node = roomiest_node(state, loads, ready, store);
	if (id && ret->node == id)
		ret->why[0] = '\0';
}

/* ---------------------------------------------------------------- the forecast */

const Wire__TestBoot *test_boot_estimate(const Wire__Vm *vm)
{
	struct ready ready = { READY_STARTED };

	if (!vm->test_boot || !vm->test_boot->boot_ms ||
	    (vm->start_times && vm->start_times->n_boot_ms))
		return NULL;
	ready_parse(vm->ready, &ready);
	return ready.kind == READY_AGENT ? vm->test_boot : NULL;
}
