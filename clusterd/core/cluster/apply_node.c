/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Commands about the cluster's nodes: their reports, states and settings. */
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/balance/comeback.h"
#include "clusterd/core/fencing/incident.h"
#include "clusterd/core/fencing/isolation.h"
#include "clusterd/core/fencing/proof.h"
#include "clusterd/core/outside/outside.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/settings.h"
#include "messages/cluster.h"
#include "messages/half_dead.h"
#include "messages/outside.h"
#include "messages/shutdown.h"
#include "wire/limits.h"

static Wire__Node *node_edit(struct apply *apply, uint32_t id)
{
	Wire__Node *node = apply_edit_node(apply, id);

	if (!node)
		apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_NODE_NO_SUCH_ID, id);
	return node;
}

static void node_move(struct apply *apply, Wire__Node *node, Wire__Node__State next,
		      const char *reason)
{
	if (next == WIRE__NODE__STATE__UP)
		node->last_up_ms = 0;
	else if (node->state == WIRE__NODE__STATE__UP)
		node->last_up_ms = apply->command->time_ms;
	node->state = next;
	node->shut_down = false;
	node->since_ms = apply->command->time_ms;
	record_text(&node->reason, reason);
	record_text(&node->held_back, "");
	record_text(&node->left_out, "");
	if (next != WIRE__NODE__STATE__UP)
		apply_looks_forget(apply, (uint32_t)node->id);
	if (next == WIRE__NODE__STATE__LOST)
		return;
	/* The node was heard of again: cancel its fencing. */
	node->pulse = 0;
	apply_fencing_over(apply, (uint32_t)node->id);
}

static bool voters_fit(const Wire__Cluster *cluster)
{
	for (size_t i = 0; i < cluster->n_voters; i++)
		if (cluster->voters[i] == 0 || cluster->voters[i] > 64 ||
		    (i > 0 && cluster->voters[i] <= cluster->voters[i - 1]))
			return false;
	return cluster->n_voters > 0;
}

/*
 * clusterctl has checked the settings of a new cluster. Wrong ones are not from it, and are left
 * out.
 */
static void put_setting(struct apply *apply, const Wire__Setting *given)
{
	uint64_t id;
	const struct setting *setting = setting_named(given->name, &id);
	char why[300];

	if (setting && given->id == id && !setting_check(setting, given->value, why, sizeof(why)))
		apply_put(apply, given);
}

void apply_genesis(struct apply *apply)
{
	const Wire__Genesis *genesis = apply->command->genesis;

	if (state_cluster(apply->state)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__EXISTS, MSG_CLUSTER_EXISTS);
		return;
	}
	if (!genesis->cluster || genesis->cluster->id != 1 || !voters_fit(genesis->cluster)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_CLUSTER_NO_VOTERS);
		return;
	}
	apply_put(apply, genesis->cluster);
	for (size_t i = 0; i < genesis->n_nodes; i++)
		if (genesis->nodes[i]->id >= 1 && genesis->nodes[i]->id <= 64)
			apply_put(apply, genesis->nodes[i]);
	for (size_t i = 0; i < genesis->n_settings; i++)
		put_setting(apply, genesis->settings[i]);
	apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster", MSG_CLUSTER_BEGINS,
		    genesis->cluster->name);
}

/*
 * A kernel that booted anew has none of the QEMU processes of the one before: the report
 * itself is the proof that the incarnation before it is dead.
 */
static void new_kernel(struct apply *apply, Wire__Node *node)
{
	uint32_t id = (uint32_t)node->id;
	bool first = node->kernel_boot_id[0] == '\0';

	node->incarnation++;
	if (!first) {
		apply_power_test_unheard(apply, id);
		apply_proof(apply, &(struct proof){ PROOF_BOOT, id });
		apply_volumes_boot(apply, id);
	}
	if (apply_has(apply, FEATURE_INQUIRY))
		node->booted_ms = apply->command->time_ms;
	/* Facts from before it went down say nothing about what it has now. */
	if (node->facts) {
		node->facts->agent_ok = false;
		record_text(&node->facts->agent_reason, MSG_NODE_JUST_BOOTED);
	}
}

/*
 * A new daemon reports for the node. If the kernel is the same, the previous daemon ended: either
 * it announced that, or something went wrong there.
 */
static void new_daemon(struct apply *apply, Wire__Node *node, bool same_kernel)
{
	apply_looks_forget(apply, (uint32_t)node->id);
	/* The node may have got libvirt while it sent no reports. */
	if (node->facts)
		node->facts->no_libvirt = false;
	if (same_kernel && node->boot_id && !node->freeze_ms) {
		apply_event_node(apply, WIRE__EVENT__SEVERITY__WARNING, (uint32_t)node->id,
				 MSG_NODE_UNCLEAN_RESTART);
		apply_quarantine_count_crash(apply, node);
	}
	node->freeze_ms = 0;
}

/* known: this daemon has reported facts before, so a difference is a change. */
static void take_facts(struct apply *apply, Wire__Node *node, const Wire__NodeFacts *facts,
		       bool known)
{
	bool was_ok = node->facts && node->facts->agent_ok;

	if (known && was_ok && !facts->agent_ok) {
		node->told_agent = true;
		apply_event_node(apply, WIRE__EVENT__SEVERITY__WARNING, (uint32_t)node->id,
				 MSG_NODE_LIBVIRT_LOST, facts->agent_reason);
		apply_quarantine_count_crash(apply, node);
	} else if (facts->agent_ok && node->told_agent) {
		node->told_agent = false;
		apply_event_node(apply, WIRE__EVENT__SEVERITY__INFO, (uint32_t)node->id,
				 MSG_NODE_LIBVIRT_BACK);
	}
	apply_hardware_note(apply, node, facts);
	record_message((ProtobufCMessage **)&node->facts, &facts->base);
}

/* Another node had the id, and was removed. */
static bool gone_disk(struct apply *apply, Wire__Node *node, uint64_t disk)
{
	const Wire__NodeGone *gone = state_node_gone(apply->state, (uint32_t)node->id, disk);
	char why[400];

	if (!gone)
		return false;
	node_say_gone(gone, why, sizeof(why));
	apply_refuse(apply, WIRE__VERDICT__CODE__DENIED, "%s", why);
	if (!message_same(node->reason, apply->text)) {
		record_text(&node->reason, apply->text);
		apply_event_node(apply, WIRE__EVENT__SEVERITY__ERROR, (uint32_t)node->id, "%s",
				 apply->text);
		apply_commit(apply, node);
	}
	return true;
}

void apply_node_report(struct apply *apply)
{
	const Wire__NodeReport *report = apply->command->node_report;
	Wire__Node *node = node_edit(apply, apply->command->node);
	bool was_up, same_kernel, same_daemon, changed;

	if (!node)
		return;
	if (apply->command->boot_id == 0 || !report->kernel_boot_id[0]) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_NODE_REPORT_NO_BOOT);
		return;
	}
	if (gone_disk(apply, node, report->disk_id))
		return;
	if (node->replaced) {
		apply_refuse(apply, WIRE__VERDICT__CODE__DENIED, MSG_NODE_WAS_REPLACED);
		return;
	}
	was_up = node->state == WIRE__NODE__STATE__UP;
	same_kernel = strcmp(node->kernel_boot_id, report->kernel_boot_id) == 0;
	apply_comeback_report(apply, node, same_kernel);
	if (!same_kernel || !node->boot_id)
		apply_vouched_speaks(apply, (uint32_t)node->id, same_kernel);
	if (!same_kernel || !node->boot_id)
		apply_power_test_back(apply, node, !same_kernel);
	if (!same_kernel)
		new_kernel(apply, node);
	else if (!node->boot_id) /* as a proof of its death left it, whatever was seen since */
		apply_fence_lied(apply, node);
	/* Other nodes may have promised to ignore that session for good. */
	if (!same_kernel || node->state == WIRE__NODE__STATE__LOST ||
	    (node->self_fence && node->self_fence->silent))
		record_message((ProtobufCMessage **)&node->self_fence, NULL);
	if (!same_kernel)
		apply_self_fence_forget(apply, (uint32_t)node->id);
	same_daemon = node->boot_id == apply->command->boot_id;
	if (!same_daemon) {
		new_daemon(apply, node, same_kernel);
		record_text(&node->disk_failure, "");
		node->disk_hangs = false;
	}
	record_text(&node->kernel_boot_id, report->kernel_boot_id);
	node->boot_id = apply->command->boot_id;
	apply_voter_joins(apply, (uint32_t)node->id, report->disk_id);
	apply_force_heard(apply, (uint32_t)node->id);
	node->disk_id = report->disk_id;
	node->feature_max = report->feature_max ? report->feature_max : FEATURE_FIRST;
	changed = !same_kernel ||
		  (report->facts && apply_facts_differ(node->facts, report->facts));
	if (report->facts)
		take_facts(apply, node, report->facts, was_up && same_daemon);
	if (!was_up) {
		const Wire__Incident *last = incident_of(apply->state, (uint32_t)node->id);
		bool was_lost = last && last->end == WIRE__INCIDENT__END__OPEN;

		node->gone = false;
		apply_readdress_cancel(apply, node);
		node_move(apply, node, WIRE__NODE__STATE__UP, "");
		apply_incident_end(apply, (uint32_t)node->id,
				   same_kernel ? WIRE__INCIDENT__END__RETURNED
					       : WIRE__INCIDENT__END__BOOTED, "");
		/* Not when its clusterd was merely started anew. */
		if (was_lost && same_kernel)
			apply_quarantine_judge(apply, node);
		apply_fences_forget(apply, (uint32_t)node->id);
		apply_event_node(apply, WIRE__EVENT__SEVERITY__INFO, (uint32_t)node->id,
				 MSG_NODE_UP);
	}
	if (!same_kernel && node->until_boot) {
		node->drained = node->until_boot = false;
		apply_drain_over(apply, node, WIRE__OPERATION__OUTCOME__CANCELLED, MSG_NODE_BOOTED);
	}
	apply_commit(apply, node);
	if (report->facts)
		apply_marks_hear(apply, report->facts);
	if (changed)
		apply_node_changed(apply, apply->command->node);
	if (!same_kernel) {
		apply_maintenance_booted(apply, apply->command->node);
		apply_stop_booted(apply, apply->command->node);
	}
}

void apply_disk_failure(struct apply *apply)
{
	const Wire__DiskFailure *report = apply->command->disk_failure;
	uint32_t id = apply->command->node;
	Wire__Node *node = node_edit(apply, id);

	if (!node || node->boot_id != apply->command->boot_id)
		return;
	record_text(&node->disk_failure, report->why);
	if (report->why[0])
		apply_event_node(apply, WIRE__EVENT__SEVERITY__ERROR, id, MSG_HALF_DISK_FAILED,
				 node->disk_failure, node->name);
	else if (report->hangs && !node->disk_hangs)
		apply_event_node(apply, WIRE__EVENT__SEVERITY__ERROR, id, MSG_HALF_DISK_HANGS,
				 node->name);
	else if (!report->hangs && node->disk_hangs)
		apply_event_node(apply, WIRE__EVENT__SEVERITY__INFO, id, MSG_HALF_DISK_WORKS);
	node->disk_hangs = report->hangs;
	apply_commit(apply, node);
}

/* Nothing about the node has changed but why it is left as it is. */
static bool hold_back(struct apply *apply, Wire__Node *node)
{
	const Wire__NodeVerdict *verdict = apply->command->node_verdict;

	if (node->state != WIRE__NODE__STATE__LOST || verdict->state != node->state ||
	    node->incarnation != verdict->incarnation || !verdict->held_back[0] ||
	    message_same(node->held_back, verdict->held_back))
		return false;
	record_text(&node->held_back, verdict->held_back);
	apply_event_node(apply, WIRE__EVENT__SEVERITY__ERROR, verdict->node, "%s",
			 verdict->held_back);
	return true;
}

/* The node's daemon runs but its version keeps it out, or does so no more. */
static bool leave_out(struct apply *apply, Wire__Node *node)
{
	const Wire__NodeVerdict *verdict = apply->command->node_verdict;

	if (node->state == WIRE__NODE__STATE__UP || verdict->state != node->state ||
	    node->incarnation != verdict->incarnation ||
	    message_same(node->left_out, verdict->left_out))
		return false;
	record_text(&node->left_out, verdict->left_out);
	if (*verdict->left_out)
		apply_event_node(apply, WIRE__EVENT__SEVERITY__WARNING, verdict->node,
				 MSG_NODE_LEFT_OUT, verdict->left_out);
	return true;
}

/* May the leader say so? A node that is off can only be found to be on again. */
static bool may_become(const Wire__Node *node, Wire__Node__State next)
{
	if (node->state == next)
		return false;
	return next == WIRE__NODE__STATE__DAEMON_DOWN ||
	       (next == WIRE__NODE__STATE__LOST && node->state != WIRE__NODE__STATE__OFF);
}

/*
 * A node that was shut down becomes lost like any that stays away, because nothing proves that it
 * is off. But that is no incident, unless it may have taken a VM along.
 */
static bool stays_away(struct apply *apply, Wire__Node *node, Wire__Node__State next)
{
	if (!node->shut_down || next != WIRE__NODE__STATE__LOST ||
	    node_may_hold_managed(apply->state, (uint32_t)node->id))
		return false;
	node->state = next;
	apply_commit(apply, node);
	return true;
}

/* The leader about a node that does not speak: it may only take trust away. */
void apply_node_verdict(struct apply *apply)
{
	const Wire__NodeVerdict *verdict = apply->command->node_verdict;
	Wire__Node *node = node_edit(apply, verdict->node);

	if (!node)
		return;
	if (hold_back(apply, node) || leave_out(apply, node)) {
		apply_commit(apply, node);
		return;
	}
	if (node->incarnation != verdict->incarnation || !may_become(node, verdict->state)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_NODE_CHANGED);
		return;
	}
	if (stays_away(apply, node, verdict->state))
		return;
	node_move(apply, node, verdict->state, verdict->reason);
	if (node->rehearsal && verdict->state == WIRE__NODE__STATE__LOST) {
		/* Nothing waits for its silence: its self-fencing would be counted against it. */
		record_message((ProtobufCMessage **)&node->self_fence, NULL);
		apply_power_test_gone(apply, node);
		apply_event_node(apply, WIRE__EVENT__SEVERITY__INFO, verdict->node,
				 MSG_NODE_TEST_LEFT);
		apply_commit(apply, node);
		return;
	}
	if (verdict->state == WIRE__NODE__STATE__LOST)
		apply_incident_begin(apply, node, verdict->reason, 0);
	else
		apply_incident_clear_answer(apply, verdict->node);
	apply_event_node(apply,
			 verdict->state == WIRE__NODE__STATE__LOST ? WIRE__EVENT__SEVERITY__ERROR
								   : WIRE__EVENT__SEVERITY__WARNING,
			 verdict->node,
			 verdict->state == WIRE__NODE__STATE__LOST ? MSG_NODE_LOST
								   : MSG_NODE_CLUSTERD_DOWN,
			 verdict->reason);
	if (node_is_isolated(apply->state, node))
		apply_isolation_note(apply, node);
	apply_commit(apply, node);
}

void apply_node_freeze(struct apply *apply)
{
	Wire__Node *node = node_edit(apply, apply->command->node);
	/* A daemon repeats this command until it has seen it applied. */
	bool had_shut_down = node && node->shut_down;
	char text[TEXT_QUANTITY_SIZE];

	if (!node)
		return;
	if (node->boot_id != apply->command->boot_id) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_CLUSTERD_OLDER);
		return;
	}
	/* A node that is being powered off is not expected back. */
	node->freeze_ms =
		apply_ordered_off_runs(apply, node) ? 1 : apply->command->node_freeze->freeze_ms;
	if (node->rehearsal)
		node->rehearsal->left = true;
	/* Corosync may be stopped next: that is to end no guests. */
	record_message((ProtobufCMessage **)&node->self_fence, NULL);
	node_move(apply, node, WIRE__NODE__STATE__LEFT, MSG_NODE_CLUSTERD_STOPPED);
	node->shut_down = had_shut_down || apply_maintenance_leaves(apply, (uint32_t)node->id);
	if (node->shut_down) {
		record_text(&node->reason, MSG_SHUTDOWN_AWAY);
		apply_event_node(apply, WIRE__EVENT__SEVERITY__INFO, (uint32_t)node->id,
				 MSG_SHUTDOWN_LEAVES);
	} else {
		apply_event_node(apply, WIRE__EVENT__SEVERITY__INFO, (uint32_t)node->id,
				 MSG_NODE_LEAVES, text_format_ms(text, node->freeze_ms));
	}
	apply_commit(apply, node);
	apply_self_fence_leave(apply, apply->command->node_freeze->members);
}

bool apply_address_ok(struct apply *apply, uint32_t id, const char *value)
{
	const char *flaw;

	if (!text_valid_address(value)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_NODE_ADDRESS_INVALID, value);
		return false;
	}
	flaw = text_address_flaw(value);
	if (flaw) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_NODE_ADDRESS_UNFIT, value,
			     flaw);
		return false;
	}
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(apply->state, WIRE__TABLE__TABLE_NODE, i);

		if (node->id == id || node == apply_replaced(apply) ||
		    !text_same_address(node->address, value))
			continue;
		apply_refuse(apply, WIRE__VERDICT__CODE__EXISTS, MSG_NODE_ADDRESS_TAKEN, node->name,
			     node->address);
		return false;
	}
	return true;
}

/* A node that takes VMs is not about to go: a removal that waits is cancelled. */
static bool set_placement(struct apply *apply, Wire__Node *node, const char *value)
{
	static const char *const words[] = { "yes", "no" };

	node->drained = strcmp(value, "no") == 0;
	if (!node->drained && strcmp(value, "yes") != 0) {
		apply_refuse_word(apply, "placement", value, words, ARRAY_SIZE(words));
		return false;
	}
	if (!node->drained && node->leaving[0] && apply_ring_forgets(apply, node)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_NODE_FORGOTTEN,
			     node->name);
		return false;
	}
	if (!node->drained) {
		record_text(&node->leaving, "");
		apply_quarantine_over(apply, node);
		node->self_fences = 0;
		apply_comeback_resume(apply, node);
	}
	node->until_boot = false;
	return true;
}

static bool set_vote(struct apply *apply, Wire__Node *node, const char *value)
{
	static const char *const words[] = { "yes", "no" };

	node->no_vote = strcmp(value, "no") == 0;
	if (node->no_vote || strcmp(value, "yes") == 0)
		return true;
	apply_refuse_word(apply, "vote", value, words, ARRAY_SIZE(words));
	return false;
}

static bool set_witness(struct apply *apply, Wire__Node *node, const char *value)
{
	static const char *const words[] = { "yes", "no" };
	bool yes = strcmp(value, "yes") == 0;
	char why[WIRE_TEXT_MAX];

	if (!yes && strcmp(value, "no") != 0) {
		apply_refuse_word(apply, "witness", value, words, ARRAY_SIZE(words));
		return false;
	}
	if (yes && !node->witness &&
	    !apply_node_unbound(apply, node, MSG_NODE_NO_WITNESS, why, sizeof(why))) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, "%s", why);
		return false;
	}
	node->witness = yes;
	return true;
}

static bool set_address(struct apply *apply, Wire__Node *node, const char *value)
{
	if (!apply_address_ok(apply, (uint32_t)node->id, value))
		return false;
	record_text(&node->address, value);
	return true;
}

/* "10.0.0.4" or "10.0.0.4,10.1.0.4" */
static bool set_links(struct apply *apply, Wire__Node *node, const char *value)
{
	_cleanup_(freep) char *first = mem_strdup(value);
	char *links[] = { first, strchr(first, ',') };

	if (links[1])
		*links[1]++ = '\0';
	return apply_ring_set_links(apply, node, links, links[1] ? 2 : 1);
}

static bool set_web(struct apply *apply, Wire__Node *node, const char *url)
{
	if (*url && !outside_is_url(url)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_OUTSIDE_URL_INVALID, "web");
		return false;
	}
	record_text(&node->web, url);
	return true;
}

static bool node_change(struct apply *apply, Wire__Node *node, const Wire__Param *change)
{
	if (strcmp(change->key, "link") == 0)
		return set_links(apply, node, change->value);
	if (strcmp(change->key, "address") == 0)
		return set_address(apply, node, change->value);
	if (strcmp(change->key, "placement") == 0)
		return set_placement(apply, node, change->value);
	if (strcmp(change->key, "vote") == 0)
		return set_vote(apply, node, change->value);
	if (strcmp(change->key, "witness") == 0)
		return set_witness(apply, node, change->value);
	if (apply_has(apply, FEATURE_GONE) && strcmp(change->key, "gone") == 0)
		return apply_ring_set_gone(apply, node, change->value);
	if (apply_has(apply, FEATURE_OUTSIDE) && strcmp(change->key, "web") == 0)
		return set_web(apply, node, change->value);
	if (apply_has(apply, FEATURE_HARDWARE) && strcmp(change->key, "ignore_hardware") == 0)
		return apply_hardware_ignore(apply, node, change->value);
	if (strcmp(change->key, "domain") == 0) {
		record_text(&node->failure_domain, change->value);
		return true;
	}
	apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_NODE_NO_SETTING, change->key,
		     change->value, apply_has(apply, FEATURE_GONE) ? MSG_NODE_SETTING_GONE : "");
	return false;
}

void apply_node_set(struct apply *apply)
{
	const Wire__NodeSet *set = apply->command->node_set;
	const Wire__Node *record = state_node_named(apply->state, set->name);
	Wire__Node *node;
	bool was_leaving, takes_vms;

	if (!record) {
		apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_NODE_NO_SUCH, set->name);
		return;
	}
	if (!apply_may_return(apply, record))
		return;
	node = apply_edit_node(apply, record->id);
	was_leaving = node->leaving[0] != '\0';
	for (size_t i = 0; i < set->n_changes; i++)
		if (!node_change(apply, node, set->changes[i]))
			return;
	apply->id = node->id;
	if (!node->drained)
		apply_drain_over(apply, node, WIRE__OPERATION__OUTCOME__CANCELLED,
				 MSG_NODE_TAKES_VMS);
	for (size_t i = 0; i < set->n_changes; i++)
		apply_event_node(apply, WIRE__EVENT__SEVERITY__INFO, (uint32_t)node->id,
				 MSG_NODE_SET, set->changes[i]->key, set->changes[i]->value,
				 apply->command->who);
	if (was_leaving && !node->leaving[0])
		apply_event_node(apply, WIRE__EVENT__SEVERITY__INFO, (uint32_t)node->id,
				 MSG_NODE_REMOVAL_CANCELLED, apply->command->who);
	takes_vms = !node->drained;
	apply_commit(apply, node);
	if (takes_vms)
		apply_drain_undo(apply, (uint32_t)apply->id, false);
}
