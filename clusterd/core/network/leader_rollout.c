/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes the change of a switch from node to node (rollout.h). */
#include "clusterd/core/leader_private.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/network/network.h"
#include "clusterd/core/network/orders.h"
#include "clusterd/core/network/rollout.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/state/record.h"
#include "messages/switch.h"
#include "wire/limits.h"

#define STEP(x) WIRE__SWITCH_STEP__WHAT__##x

enum outcome { AWAITED, SUCCEEDED, FAILED };

static void propose_step(struct core *core, const Wire__Switch *switch_, uint32_t id,
			 Wire__SwitchStep__What what, const char *reason, struct update *update)
{
	const Wire__Node *node = state_node(core->state, id);
	Wire__SwitchStep step = WIRE__SWITCH_STEP__INIT;

	if (leader_proposed_lately(core, &core->leader->switch_ms, update))
		return;
	if (node) {
		Wire__SwitchBuild build = switch_build_wanted(switch_, node);

		step.stamp = switch_build_stamp(&build);
	}
	step.what = what;
	step.switch_id = switch_->id;
	step.node = id;
	step.reason = (char *)reason;
	core_propose_body(core, &step.base, update);
}

static void say_lost(const Wire__Switch *switch_, const Wire__Node *node, uint32_t vlan,
		     char *ret_why, size_t size)
{
	const Wire__NodeSwitch *own = switch_on_node(node, switch_->id);
	_cleanup_(freep) char *lost = vlan ? mem_printf(MSG_SWITCH_VLAN_LOST, vlan)
					   : mem_strdup(MSG_SWITCH_UNTAGGED_LOST);

	if (own && own->former && own->former->mtu < switch_->build->mtu)
		record_linef(ret_why, size, MSG_SWITCH_LARGER_MTU, lost, switch_->build->mtu);
	else
		record_linef(ret_why, size, "%s", lost);
}

/* A VLAN may have gone out of use since the change began, and then no node probes it. */
static enum outcome judge_proofs(const struct state *state, const Wire__Switch *switch_,
				 const Wire__Node *node, char *ret_why, size_t size)
{
	const Wire__SwitchProof *proof = switch_proof(node, switch_->id);
	bool is_fresh = proof && proof->stamp == switch_stamp(switch_, node);
	enum outcome outcome = SUCCEEDED;
	uint32_t probed[WIRE_VLANS_MAX];
	size_t probed_n = switch_orders_vlans(state, switch_, probed);

	for (size_t i = 0; outcome != FAILED && i < switch_->n_turn_vlans; i++) {
		uint32_t vlan = switch_->turn_vlans[i];

		if (!record_has_node(probed, probed_n, vlan) ||
		    (is_fresh && record_has_node(proof->proven, proof->n_proven, vlan)))
			continue;
		outcome = is_fresh && record_has_node(proof->broken, proof->n_broken, vlan)
				  ? FAILED : AWAITED;
		say_lost(switch_, node, vlan, ret_why, size);
	}
	return outcome;
}

/* ret_why is what has failed, or what is awaited. */
static enum outcome judge_turn(const struct core *core, const Wire__Switch *switch_, char *ret_why,
			       size_t size)
{
	const Wire__Node *node = state_node(core->state, switch_->turn);
	const Wire__SwitchState *built = node ? switch_state(node, switch_->id) : NULL;

	record_linef(ret_why, size, MSG_SWITCH_NO_REPORT);
	if (!node || node->state != WIRE__NODE__STATE__UP || !built ||
	    built->stamp != switch_stamp(switch_, node))
		return AWAITED;
	if (*built->problem) {
		record_linef(ret_why, size, "%s", built->problem);
		return FAILED;
	}
	record_linef(ret_why, size, MSG_SWITCH_NO_LINK);
	if (switch_->turn_linked && !rollout_has_link(switch_, node))
		return AWAITED;
	return judge_proofs(core->state, switch_, node, ret_why, size);
}

static void watch_turn(struct core *core, const Wire__Switch *switch_, struct update *update)
{
	struct leader *leader = core->leader;
	char why[WIRE_STRING_MAX + 1];
	enum outcome outcome = judge_turn(core, switch_, why, sizeof(why));
	const Wire__Node *node = state_node(core->state, switch_->turn);
	uint64_t turn = switch_->id + switch_->turn + (node ? switch_stamp(switch_, node) : 0);

	if (leader->switch_turn != turn) {
		leader->switch_turn = turn;
		leader->switch_turn_ms = core->now_ms;
	}
	if (outcome == SUCCEEDED)
		propose_step(core, switch_, switch_->turn, STEP(DONE), "", update);
	else if (outcome == FAILED ||
		 leader_lasted(core, leader->switch_turn_ms, ROLLOUT_TURN_MS, update))
		propose_step(core, switch_, switch_->turn, STEP(STOP), why, update);
}

/*
 * The node with the fewest guests goes first, because the first turn is the likeliest to fail. One
 * without a link goes last, because it may stop the change for the lack of a cable.
 */
static uint32_t next_node(const struct core *core, const Wire__Switch *switch_)
{
	size_t guests[ARRAY_SIZE(core->leader->nodes)] = { 0 };
	uint32_t best = 0;

	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(core->state, WIRE__TABLE__TABLE_VM, i);

		guests[vm->owner < ARRAY_SIZE(guests) ? vm->owner : 0]++;
	}
	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(core->state, WIRE__TABLE__TABLE_NODE, i);

		guests[node->id] += rollout_has_link(switch_, node) ? 0 : SIZE_MAX / 2;
		if (node->state == WIRE__NODE__STATE__UP && rollout_is_pending(switch_, node) &&
		    (!best || guests[node->id] < guests[best]))
			best = (uint32_t)node->id;
	}
	return best;
}

void leader_rollout(struct core *core, struct update *update)
{
	const Wire__Cluster *cluster = state_cluster(core->state);
	const Wire__Switch *in_turn = rollout_in_turn(core->state);

	if (in_turn) {
		watch_turn(core, in_turn, update);
		return;
	}
	core->leader->switch_turn = 0;
	for (size_t i = 0; i < cluster->n_switches; i++) {
		const Wire__Switch *switch_ = cluster->switches[i];

		if (rollout_goes_on(core->state, switch_) &&
		    !cluster_work_against(core->state, 0, CLUSTER_ASK_SWITCH_TURN, 0)) {
			propose_step(core, switch_, next_node(core, switch_), STEP(BEGIN), "",
				     update);
			return;
		}
	}
}
