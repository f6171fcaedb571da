/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An administrator confirms that a node is off, for example when its fence device has died with it.
 * This proves as much as a device does, for the node's present incarnation. The proposer has
 * checked that the node is not in the ring (clusterd/core/requests.c).
 */
#include <stdio.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "clusterd/core/fencing/isolation.h"
#include "clusterd/core/fencing/proof.h"
#include "clusterd/core/state/apply_context.h"
#include "messages/cluster.h"
#include "messages/fence.h"
#include "wire/limits.h"

enum { VMS_NAMED = 8 };

/* Names the VMs that start on other nodes. */
static void say_what_follows(struct apply *apply, const Wire__Node *node, struct buf *text)
{
	_cleanup_(buf_free) struct buf names = { 0 };
	size_t n = 0;

	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);

		if (vm->unmanaged || vm->wanted == WIRE__VM__WANTED__STOPPED ||
		    !vm_holds(vm, (uint32_t)node->id))
			continue;
		if (n++ < VMS_NAMED)
			buf_printf(&names, "%s%s", n > 1 ? ", " : "", vm->name);
	}
	if (n > VMS_NAMED)
		buf_printf(&names, MSG_FENCE_AND_MORE, n - VMS_NAMED);
	if (n)
		buf_printf(text, MSG_FENCE_VMS_START, buf_str(&names));
	else
		buf_append_str(text, MSG_FENCE_NO_VMS);
}

/* One of two voters goes on alone by this confirmation, which has proven the node off already. */
static bool is_the_life(const Wire__Node *node, uint64_t incarnation)
{
	return !incarnation || incarnation == node->incarnation ||
	       (node->state == WIRE__NODE__STATE__OFF && incarnation + 1 == node->incarnation);
}

/* Refuses if others see the node's heartbeat on a volume. */
static bool is_seen_alive(struct apply *apply, const Wire__Node *node)
{
	const Wire__Volume *volume =
		state_get(apply->state, WIRE__TABLE__TABLE_VOLUME, node->pulse_volume);

	if (!node_is_beating(apply->state, node))
		return false;
	apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_FENCE_STILL_BEATING, node->name,
		     volume ? volume->name : MSG_FENCE_REMOVED);
	return true;
}

static bool may_be_confirmed(struct apply *apply, const Wire__Node *node, uint64_t incarnation)
{
	if (node->state == WIRE__NODE__STATE__UP) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_FENCE_NOT_LOST_YET,
			     node->name,
			     (unsigned long long)state_setting_number(apply->state,
								      SET_NODE_JOIN_GRACE_S));
		return false;
	}
	if (!node_may_be_fenced(node, true)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_FENCE_ONLY_DAEMON,
			     node->name);
		return false;
	}
	if (!is_the_life(node, incarnation)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_FENCE_WAS_BACK, node->name);
		return false;
	}
	return !is_seen_alive(apply, node);
}

void apply_node_dead(struct apply *apply)
{
	const Wire__NodeDead *dead = apply->command->node_dead;
	const Wire__Node *node = state_node_named(apply->state, dead->name);
	_cleanup_(buf_free) struct buf text = { 0 }, follows = { 0 };
	char how[WIRE_STRING_MAX + 64];
	uint32_t id;

	if (!node) {
		apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH,
			     MSG_NODE_NO_SUCH, dead->name);
		return;
	}
	if (!may_be_confirmed(apply, node, dead->incarnation))
		return;
	id = (uint32_t)node->id;
	if (node->state == WIRE__NODE__STATE__OFF)
		buf_append_str(&follows, MSG_FENCE_WAS_OFF);
	else
		say_what_follows(apply, node, &follows);
	if (node->state == WIRE__NODE__STATE__LEFT)
		buf_append_str(&follows, MSG_FENCE_GUESTS_RAN_ON);
	buf_printf(&text, MSG_FENCE_CONFIRMED, node->name, buf_str(&follows));
	snprintf(how, sizeof(how), MSG_FENCE_BY_WORD, apply->command->who);
	apply_event_node(apply, WIRE__EVENT__SEVERITY__WARNING, id, MSG_FENCE_CONFIRMED_BY,
			 apply->command->who);
	/* An order to cut its power that is still under way would strike it when it is on again. */
	apply_fencing_end(apply, id, MSG_FENCE_SAID_OFF);
	apply_proof(apply, &(struct proof){ PROOF_WORD, id, how });
	apply_power_test_end(apply, id, MSG_FENCE_SAID_OFF);
	apply->id = id;
	snprintf(apply->text, sizeof(apply->text), "%s", buf_str(&text));
}
