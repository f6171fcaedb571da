/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Switches are added, changed and removed, and a change goes from node to node (rollout.h). */
#include <stdio.h>
#include <string.h>

#include "base/argv.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/network/network.h"
#include "clusterd/core/network/rollout.h"
#include "clusterd/core/network/switch_checks.h"
#include "clusterd/core/network/vlan_proof.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/state/apply_context.h"
#include "domain/device/uplink_card.h"
#include "domain/device/vlans.h"
#include "messages/switch.h"
#include "wire/limits.h"
#include "wire/message.h"

#define REFUSED(code, ...) (apply_refuse(apply, WIRE__VERDICT__CODE__##code, __VA_ARGS__), false)
#define WHAT(x) WIRE__SWITCH_SET__WHAT__##x
#define STEP(x) WIRE__SWITCH_STEP__WHAT__##x

enum { INTERFACE_NAME_MAX = 15, MTU_USUAL = 1500, MTU_MIN = 1280, MTU_MAX = 65535, NODES_MAX = 64 };

/* A switch as a command wants it, on copies of the records. */
struct draft {
	Wire__Cluster *cluster;
	Wire__Switch *switch_;
	Wire__Node *nodes[NODES_MAX];
	size_t nodes_n;
	bool has_uplinks;	/* the command has named those of the whole switch */
};

/* ---------------------------------------------------------------- a node's part */

static Wire__NodeSwitch *own_part(Wire__Node *node, uint64_t switch_id)
{
	Wire__NodeSwitch *own = (Wire__NodeSwitch *)switch_on_node(node, switch_id);

	if (own)
		return own;
	own = wire_new(&wire__node_switch__descriptor);
	own->switch_id = switch_id;
	node->switches = mem_resize(node->switches, node->n_switches + 1, sizeof(void *));
	node->switches[node->n_switches++] = own;
	return own;
}

/* Commits the node if it has changed, without the parts that say nothing. */
static void commit_node(struct apply *apply, Wire__Node *node, uint64_t removed)
{
	size_t kept = 0;

	for (size_t i = 0; i < node->n_switches; i++) {
		Wire__NodeSwitch *own = node->switches[i];

		if (own->switch_id != removed && (own->n_uplinks || own->former))
			node->switches[kept++] = own;
		else
			record_free(own);
	}
	node->n_switches = kept;
	kept = 0;
	for (size_t i = 0; i < node->n_proofs; i++)
		if (node->proofs[i]->switch_id != removed)
			node->proofs[kept++] = node->proofs[i];
		else
			record_free(node->proofs[i]);
	node->n_proofs = kept;
	if (!wire_equal(&node->base, &state_node(apply->state, (uint32_t)node->id)->base))
		apply_commit(apply, node);
}

/* ---------------------------------------------------------------- what is asked for */

static bool parse_cards(struct apply *apply, const char *value, struct argv *ret)
{
	_cleanup_(freep) char *copy = mem_strdup(value);
	char *rest = copy;

	for (const char *name; (name = strsep(&rest, ","));) {
		if (!text_valid_name(name, INTERFACE_NAME_MAX) || argv_has(ret, name) ||
		    ret->count == WIRE_CARDS_MAX)
			return REFUSED(INVALID, MSG_SWITCH_CARDS_INVALID, WIRE_CARDS_MAX, value);
		argv_add(ret, name);
	}
	argv_sort(ret);
	return true;
}

/* "CARDS" for the switch, "NODE=CARDS" for one node, or "NODE=" to take that back. */
static bool set_uplinks(struct apply *apply, struct draft *draft, const char *value)
{
	_cleanup_(argv_free) struct argv cards = { 0 };
	const char *equals = strchr(value, '=');
	_cleanup_(freep) char *name = equals ? mem_strndup(value, (size_t)(equals - value)) : NULL;
	Wire__SwitchBuild *build = draft->switch_->build;

	if ((!equals || equals[1]) && !parse_cards(apply, equals ? equals + 1 : value, &cards))
		return false;
	if (!equals && draft->has_uplinks)
		return REFUSED(INVALID, MSG_SWITCH_UPLINKS_TWICE);
	if (!equals) {
		draft->has_uplinks = true;
		record_texts(&build->n_uplinks, &build->uplinks, cards.items, cards.count);
		return true;
	}
	for (size_t i = 0; i < draft->nodes_n; i++) {
		Wire__NodeSwitch *own;

		if (strcmp(draft->nodes[i]->name, name) != 0)
			continue;
		own = own_part(draft->nodes[i], draft->switch_->id);
		record_texts(&own->n_uplinks, &own->uplinks, cards.items, cards.count);
		return true;
	}
	return REFUSED(NO_SUCH, MSG_SWITCH_NO_NODE, name);
}

static bool change_build(struct apply *apply, struct draft *draft, const Wire__Param *change)
{
	Wire__SwitchBuild *build = draft->switch_->build;
	uint64_t mtu;

	if (!build)
		return REFUSED(INVALID, MSG_SWITCH_LEFT_ALONE, draft->switch_->bridge, change->key);
	if (strcmp(change->key, "uplinks") == 0)
		return set_uplinks(apply, draft, change->value);
	if (strcmp(change->key, "mtu") == 0) {
		if (text_parse_uint(change->value, MTU_MIN, MTU_MAX, &mtu) < 0)
			return REFUSED(INVALID, MSG_SWITCH_MTU_INVALID, MTU_MIN, MTU_MAX,
				       change->value);
		build->mtu = (uint32_t)mtu;
		return true;
	}
	if (strcmp(change->key, "bond") != 0)
		return REFUSED(INVALID, MSG_SWITCH_KEY, change->key);
	for (size_t i = 0; i < SWITCH_BONDS; i++) {
		if (strcmp(change->value, switch_bond_words[i]) == 0) {
			build->bond = (Wire__SwitchBuild__Bond)i;
			return true;
		}
	}
	apply_refuse_word(apply, "bond", change->value, switch_bond_words, SWITCH_BONDS);
	return false;
}

/* ---------------------------------------------------------------- add, change and remove */

static bool draft_new(struct apply *apply, struct draft *draft, size_t at)
{
	const Wire__SwitchSet *set = apply->command->switch_set;
	Wire__Cluster *cluster = draft->cluster;
	const char *bridge = NULL;

	for (size_t i = 0; i < set->n_changes; i++)
		if (strcmp(set->changes[i]->key, "bridge") == 0)
			bridge = set->changes[i]->value;
	if (!text_valid_name(set->name, SWITCH_NAME_MAX))
		return REFUSED(INVALID, MSG_SWITCH_NAME_INVALID, SWITCH_NAME_MAX, set->name);
	if (strcmp(strrchr(set->name, '-') ?: "", UPLINK_BOND_ENDING) == 0)
		return REFUSED(INVALID, MSG_SWITCH_NAME_OF_BOND, set->name);
	if (cluster->n_switches == SWITCHES_MAX)
		return REFUSED(INVALID, MSG_SWITCH_LIMIT, SWITCHES_MAX);
	cluster->switches = mem_resize(cluster->switches, ++cluster->n_switches, sizeof(void *));
	memmove(cluster->switches + at + 1, cluster->switches + at,
		(cluster->n_switches - at - 1) * sizeof(void *));
	draft->switch_ = cluster->switches[at] = wire_new(&wire__switch__descriptor);
	draft->switch_->id = apply->index;
	record_text(&draft->switch_->name, set->name);
	record_text(&draft->switch_->bridge, bridge ?: set->name);
	if (!bridge) {
		draft->switch_->build = wire_new(&wire__switch_build__descriptor);
		draft->switch_->build->mtu = MTU_USUAL;
	}
	return true;
}

/* Each node whose build is to change keeps the one that it has, until its turn. */
static bool fit_node(struct apply *apply, const struct draft *draft, Wire__Node *node,
		     const Wire__Switch *old)
{
	Wire__SwitchBuild wanted = switch_build_wanted(draft->switch_, node), has;
	const Wire__Node *stored = state_node(apply->state, (uint32_t)node->id);
	const Wire__NodeSwitch *was = old ? switch_on_node(stored, old->id) : NULL;

	if (old) {
		has = was && was->former ? *was->former : switch_build_wanted(old, stored);
		record_message((ProtobufCMessage **)&own_part(node, old->id)->former,
			       switch_build_stamp(&has) == switch_build_stamp(&wanted) ? NULL
										       : &has.base);
		if (!rollout_is_pending(old, node))
			return true;
	}
	return switch_check_cards(apply, draft->switch_, node, &wanted);
}

static void say_uplinks(struct buf *text, const char *node, char *const *uplinks, size_t n)
{
	_cleanup_(freep) char *cards = text_join((const char *const *)uplinks, n, ",");

	buf_printf(text, "%suplinks=%s%s%s", text->len ? " " : "", node, *node ? "=" : "", cards);
}

/* In the words of switch set, for free(). */
static char *describe(const struct draft *draft)
{
	enum { TEXT_MAX = 300 };
	const Wire__SwitchBuild *build = draft->switch_->build;
	struct buf text = { 0 };

	if (!build)
		return mem_printf("bridge=%s", draft->switch_->bridge);
	say_uplinks(&text, "", build->uplinks, build->n_uplinks);
	buf_printf(&text, " bond=%s mtu=%u", switch_bond_words[build->bond % SWITCH_BONDS],
		   build->mtu);
	for (size_t i = 0; i < draft->nodes_n; i++) {
		const Wire__NodeSwitch *own = switch_on_node(draft->nodes[i], draft->switch_->id);

		if (own && own->n_uplinks && text.len > TEXT_MAX) {
			buf_append_str(&text, " …");
			break;
		}
		if (own && own->n_uplinks)
			say_uplinks(&text, draft->nodes[i]->name, own->uplinks, own->n_uplinks);
	}
	return buf_steal_str(&text);
}

static size_t count_guests(const struct state *state, const Wire__Switch *switch_, uint64_t nodes)
{
	size_t n = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);
		const Wire__Essence *essence = vm_holders(vm) & nodes ? vm_in_force(vm) : NULL;
		bool has_card = false;

		for (size_t k = 0; essence && k < essence->n_nics; k++)
			has_card |= switch_of_card(state, essence->nics[k]) == switch_;
		n += has_card;
	}
	return n;
}

static void warn_of_costs(struct apply *apply, const struct draft *draft, const Wire__Switch *old)
{
	_cleanup_(buf_free) struct buf names = { 0 }, text = { 0 };
	uint64_t away = 0, turns = 0;
	size_t guests;

	for (size_t i = 0; draft->switch_->build && i < draft->nodes_n; i++) {
		const Wire__Node *node = draft->nodes[i];

		if (!node->witness && !node->replaced && (!old || rollout_is_pending(old, node)))
			*(node->state == WIRE__NODE__STATE__UP ? &turns : &away) |=
				vm_phase_bit((uint32_t)node->id);
	}
	guests = old ? count_guests(apply->state, old, turns) : 0;
	if (guests)
		buf_printf(&text, MSG_SWITCH_OUTAGE, guests, ROLLOUT_TURN_MS / 1000);
	nodes_say(apply->state, away, &names);
	buf_append_str(&text, guests && away ? "; " : "");
	if (away)
		buf_printf(&text, MSG_SWITCH_NODES_AWAY, buf_str(&names));
	if (text.len)
		record_linef(apply->warning, sizeof(apply->warning), "%s", buf_str(&text));
}

static void tell(struct apply *apply, const struct draft *draft, const Wire__Switch *old)
{
	_cleanup_(freep) char *is = describe(draft), *was = NULL;
	struct draft before = { .switch_ = (Wire__Switch *)old, .nodes_n = draft->nodes_n };

	record_linef(apply->text, sizeof(apply->text), MSG_SWITCH_HAS, draft->switch_->name, is);
	if (!old) {
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster", MSG_SWITCH_ADDED,
			    apply->command->who, draft->switch_->name, is);
		return;
	}
	for (size_t i = 0; i < draft->nodes_n; i++)
		before.nodes[i] = (Wire__Node *)state_at(apply->state, WIRE__TABLE__TABLE_NODE, i);
	was = describe(&before);
	if (strcmp(was, is) != 0)
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster", MSG_SWITCH_CHANGED,
			    apply->command->who, old->name, was, is);
}

static bool draft_fits(struct apply *apply, struct draft *draft, const Wire__Switch *old)
{
	const Wire__SwitchSet *set = apply->command->switch_set;
	const Wire__SwitchBuild *build = draft->switch_->build;

	for (size_t i = 0; i < set->n_changes; i++)
		if ((old || strcmp(set->changes[i]->key, "bridge") != 0) &&
		    !change_build(apply, draft, set->changes[i]))
			return false;
	if (build && !build->n_uplinks)
		return REFUSED(INVALID, MSG_SWITCH_NEEDS_UPLINKS);
	if (!old && !switch_check_bridge(apply, draft->switch_))
		return false;
	if (old && build && build->mtu < old->build->mtu &&
	    !switch_check_mtu(apply, draft->switch_))
		return false;
	for (size_t i = 0; build && i < draft->nodes_n; i++)
		if (!fit_node(apply, draft, draft->nodes[i], old))
			return false;
	return true;
}

static void end_turn(Wire__Switch *switch_, const char *stopped)
{
	switch_->turn = 0;
	record_text(&switch_->stopped, stopped);
}

/* Adds what works on the node now to what each turn must achieve. */
static void expect_as_on(Wire__Switch *switch_, const Wire__Switch *stored, const Wire__Node *node,
			 bool excuses_broken)
{
	const Wire__SwitchProof *proof = vlan_proof_record(stored, node);
	uint32_t vlans[WIRE_VLANS_MAX];
	size_t n = 0, at = 0;

	switch_->turn_linked |= node->state == WIRE__NODE__STATE__UP &&
				rollout_has_link(stored, node);
	for (uint32_t vlan = 0; proof && vlan <= VLAN_MAX && n < WIRE_VLANS_MAX; vlan++) {
		enum vlan_proof verdict = vlan_proof_in(proof, vlan);
		bool was_expected = at < switch_->n_turn_vlans && switch_->turn_vlans[at] == vlan;

		at += was_expected;
		if (verdict == VLAN_PROVEN ||
		    (was_expected && !(excuses_broken && vlan_is_broken(verdict))))
			vlans[n++] = vlan;
	}
	if (proof)
		record_nodes(&switch_->n_turn_vlans, &switch_->turn_vlans, vlans, n);
}

static void expect_nothing(Wire__Switch *switch_)
{
	switch_->turn_linked = false;
	record_nodes(&switch_->n_turn_vlans, &switch_->turn_vlans, NULL, 0);
}

/* A repeated command keeps what the first one has seen, which a failed turn may have lost since. */
static void expect_as_before(struct apply *apply, struct draft *draft, const Wire__Switch *old)
{
	bool was_pending = rollout_is_unfinished(apply->state, old), is_pending = false;

	for (size_t i = 0; i < draft->nodes_n; i++)
		is_pending |= rollout_is_pending(old, draft->nodes[i]);
	if (!was_pending || !is_pending) {
		expect_nothing(draft->switch_);
		record_message((ProtobufCMessage **)&draft->switch_->former,
			       is_pending ? &old->build->base : NULL);
	}
	for (size_t i = 0; is_pending && i < draft->nodes_n; i++)
		expect_as_on(draft->switch_, old,
			     state_at(apply->state, WIRE__TABLE__TABLE_NODE, i), false);
}

static void draft_commit(struct apply *apply, struct draft *draft, uint64_t removed)
{
	apply_commit(apply, draft->cluster);
	for (size_t i = 0; i < draft->nodes_n; i++)
		commit_node(apply, draft->nodes[i], removed);
}

static void remove_switch(struct apply *apply, struct draft *draft, size_t at)
{
	Wire__Cluster *cluster = draft->cluster;
	uint64_t id = draft->switch_->id;

	if (!switch_check_unused(apply, draft->switch_))
		return;
	apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster", MSG_SWITCH_REMOVED,
		    apply->command->who, draft->switch_->name);
	record_free(draft->switch_);
	memmove(cluster->switches + at, cluster->switches + at + 1,
		(--cluster->n_switches - at) * sizeof(void *));
	draft_commit(apply, draft, id);
}

void apply_switch_set(struct apply *apply)
{
	const Wire__SwitchSet *set = apply->command->switch_set;
	const Wire__Switch *old = switch_named(apply->state, set->name);
	struct draft draft = { apply_edit_cluster(apply) };
	size_t at = 0;

	if ((set->what == WHAT(ADD)) == (old != NULL)) {
		apply_refuse(apply,
			     old ? WIRE__VERDICT__CODE__EXISTS : WIRE__VERDICT__CODE__NO_SUCH,
			     old ? MSG_SWITCH_EXISTS : MSG_SWITCH_NO_SUCH, set->name);
		return;
	}
	while (at < draft.cluster->n_switches &&
	       strcmp(draft.cluster->switches[at]->name, set->name) < 0)
		at++;
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_NODE); i++)
		draft.nodes[draft.nodes_n++] = apply_edit_node(
			apply, state_id_at(apply->state, WIRE__TABLE__TABLE_NODE, i));
	draft.switch_ = old ? draft.cluster->switches[at] : NULL;
	if (set->what == WHAT(REMOVE)) {
		remove_switch(apply, &draft, at);
	} else if ((old || draft_new(apply, &draft, at)) && draft_fits(apply, &draft, old)) {
		end_turn(draft.switch_, "");
		if (old)
			expect_as_before(apply, &draft, old);
		warn_of_costs(apply, &draft, old);
		tell(apply, &draft, old);
		draft_commit(apply, &draft, 0);
	}
}

void apply_switches_join(struct apply *apply, uint32_t id)
{
	const Wire__Cluster *cluster = state_cluster(apply->state);

	for (size_t i = 0; i < cluster->n_switches; i++) {
		const Wire__Switch *switch_ = cluster->switches[i];
		Wire__Node *node;

		if (!switch_->former || !rollout_is_unfinished(apply->state, switch_) ||
		    switch_build_stamp(switch_->former) == switch_build_stamp(switch_->build))
			continue;
		node = apply_edit_node(apply, id);
		record_message((ProtobufCMessage **)&own_part(node, switch_->id)->former,
			       &switch_->former->base);
		commit_node(apply, node, 0);
	}
}

void apply_switches_inherit(struct apply *apply, uint32_t from, uint32_t to)
{
	const Wire__Node *old = state_node(apply->state, from);
	Wire__Node *node = old && old->n_switches ? apply_edit_node(apply, to) : NULL;

	for (size_t i = 0; node && i < old->n_switches; i++) {
		Wire__NodeSwitch *own = own_part(node, old->switches[i]->switch_id);

		record_texts(&own->n_uplinks, &own->uplinks, old->switches[i]->uplinks,
			     old->switches[i]->n_uplinks);
		if (old->switches[i]->former)
			record_message((ProtobufCMessage **)&own->former,
				       &old->switches[i]->former->base);
	}
	if (node)
		commit_node(apply, node, 0);
}

/* ---------------------------------------------------------------- from node to node */

static bool step_is_current(const struct state *state, const Wire__SwitchStep *step,
			    const Wire__Switch *switch_, const Wire__Node *node)
{
	Wire__SwitchBuild wanted;

	if (!switch_ || !switch_->build)
		return false;
	if (!node)
		return step->what == STEP(STOP) && step->node && switch_->turn == step->node;
	wanted = switch_build_wanted(switch_, node);
	if (step->stamp != switch_build_stamp(&wanted))
		return false;
	if (step->what != STEP(BEGIN))
		return switch_->turn == step->node;
	return !*switch_->stopped && rollout_is_pending(switch_, node) &&
	       !cluster_work_against(state, 0, CLUSTER_ASK_SWITCH_TURN, 0);
}

void apply_switch_step(struct apply *apply)
{
	const Wire__SwitchStep *step = apply->command->switch_step;
	Wire__Cluster *cluster = apply_edit_cluster(apply);
	Wire__Node *node = apply_edit_node(apply, step->node);
	Wire__Switch *switch_ = NULL;

	for (size_t i = 0; i < cluster->n_switches; i++)
		if (cluster->switches[i]->id == step->switch_id)
			switch_ = cluster->switches[i];
	if (!switch_ || !step_is_current(apply->state, step, switch_, node)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_SWITCH_STALE);
	} else if (node && step->what == STEP(BEGIN)) {
		expect_as_on(switch_, switch_with_id(apply->state, switch_->id), node, true);
		switch_->turn = step->node;
		apply_commit(apply, cluster);
	} else if (node && step->what == STEP(DONE)) {
		end_turn(switch_, "");
		record_message((ProtobufCMessage **)&own_part(node, switch_->id)->former, NULL);
		apply_event_node(apply, WIRE__EVENT__SEVERITY__INFO, step->node,
				 MSG_SWITCH_NODE_CHANGED, switch_->name);
		apply_commit(apply, cluster);
		commit_node(apply, node, 0);
	} else {
		char why[WIRE_TEXT_MAX + 1];

		record_linef(why, sizeof(why), MSG_SWITCH_STOPPED, switch_->name,
			     node_name(apply->state, step->node), step->reason, switch_->name);
		end_turn(switch_, why);
		apply_event(apply, WIRE__EVENT__SEVERITY__WARNING, 0, "cluster", "%s", why);
		apply_commit(apply, cluster);
	}
}
