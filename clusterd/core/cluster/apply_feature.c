/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How the cluster's feature level is raised: there is no way back. */
#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "clusterd/core/backup/apply_backup.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/vm/cpu_compat.h"
#include "domain/tuning.h"
#include "messages/cluster.h"
#include "wire/limits.h"

bool apply_has(const struct apply *apply, uint32_t feature)
{
	return feature_level(apply->state) >= feature;
}

static bool is_left_behind(const Wire__FeatureRaise *raise, const char *name)
{
	for (size_t i = 0; i < raise->n_leave_behind; i++)
		if (strcmp(raise->leave_behind[i], name) == 0)
			return true;
	return false;
}

/* Only nodes of this cluster, and none that takes part in it. */
static bool names_fit(struct apply *apply, const Wire__FeatureRaise *raise)
{
	for (size_t i = 0; i < raise->n_leave_behind; i++) {
		const char *name = raise->leave_behind[i];
		const Wire__Node *node = state_node_named(apply->state, name);

		if (!node)
			apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_NODE_NO_SUCH, name);
		else if (node->state == WIRE__NODE__STATE__UP)
			apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE,
				     MSG_NODE_UP_NOT_BEHIND, name);
		else
			continue;
		return false;
	}
	return true;
}

static void say_lacking(const Wire__Node *node, struct buf *text)
{
	uint32_t known = feature_known_by(node);

	if (text->len)
		buf_append_str(text, ", ");
	if (known)
		buf_printf(text, MSG_NODE_KNOWS_LEVEL, node->name, known);
	else
		buf_printf(text, MSG_NODE_NEVER_REPORTED, node->name);
}

/* Every node must know the level, by its last report, or be left behind by its name. */
static bool all_know(struct apply *apply, const Wire__FeatureRaise *raise)
{
	_cleanup_(buf_free) struct buf lacking = { 0 };
	size_t knowing = 0, voters = state_cluster(apply->state)->n_voters;

	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(apply->state, WIRE__TABLE__TABLE_NODE, i);
		bool knows = feature_known_by(node) >= raise->level;

		knowing += knows && state_voter(apply->state, (uint32_t)node->id);
		if (!knows && !is_left_behind(raise, node->name))
			say_lacking(node, &lacking);
	}
	if (lacking.len)
		apply_refuse(apply, WIRE__VERDICT__CODE__NOT_READY, MSG_CLUSTER_LEVEL_LACKING,
			     raise->level, buf_str(&lacking));
	else if (knowing < voters / 2 + 1)
		apply_refuse(apply, WIRE__VERDICT__CODE__NOT_READY, MSG_CLUSTER_LEVEL_NO_MAJORITY,
			     knowing, voters, raise->level);
	else
		return true;
	return false;
}

static void tell_left_behind(struct apply *apply, const Wire__FeatureRaise *raise)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(apply->state, WIRE__TABLE__TABLE_NODE, i);

		if (feature_known_by(node) < raise->level)
			apply_event_node(apply, WIRE__EVENT__SEVERITY__WARNING, (uint32_t)node->id,
					 MSG_NODE_LEFT_BEHIND, raise->level);
	}
}

/*
 * Below FEATURE_TUNING only the definitions have the tuning. A running guest is assumed to have
 * that of its definition.
 */
static void learn_tuning(struct apply *apply)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *stored = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);
		Wire__Vm *vm;

		if (!stored->essence || !tuning_may_be_in(stored->xml))
			continue;
		vm = record_copy(&stored->base);
		tuning_fill_cards_and_cpus(vm->essence, vm->xml);
		if (vm->live)
			tuning_copy(vm->live, vm->essence);
		if (vm->change && vm->change->essence)
			tuning_fill_cards_and_cpus(vm->change->essence, vm->change->xml);
		if (protobuf_c_message_get_packed_size(&vm->base) <= WIRE_RECORD_MAX)
			apply_put(apply, vm);
		record_free(vm);
	}
}

/* Guests and snapshots from before are compared with the processors that the nodes have today. */
static void learn_processors(struct apply *apply)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *stored = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);
		bool has_changed;
		Wire__Vm *vm;

		if (!stored->needs && !stored->n_snapshots)
			continue;
		vm = record_copy(&stored->base);
		has_changed = cpu_compare_needs(apply->state, vm, vm->needs);
		for (size_t k = 0; k < vm->n_snapshots; k++)
			has_changed |= cpu_compare_needs(apply->state, vm, vm->snapshots[k]->needs);
		if (has_changed && protobuf_c_message_get_packed_size(&vm->base) <= WIRE_RECORD_MAX)
			apply_put(apply, vm);
		record_free(vm);
	}
}

void apply_feature_raise(struct apply *apply)
{
	const Wire__FeatureRaise *raise = apply->command->feature_raise;
	uint32_t level = feature_level(apply->state);
	Wire__Cluster *cluster;

	if (raise->level == 0) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_CLUSTER_LEVEL_FIRST);
		return;
	}
	if (raise->level <= level) {
		snprintf(apply->text, sizeof(apply->text), MSG_CLUSTER_LEVEL_ALREADY, level);
		return;
	}
	if (!names_fit(apply, raise) || !all_know(apply, raise))
		return;
	cluster = apply_edit_cluster(apply);
	cluster->feature_level = raise->level;
	apply_commit(apply, cluster);
	snprintf(apply->text, sizeof(apply->text), MSG_CLUSTER_LEVEL_NOW, raise->level);
	apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster", MSG_CLUSTER_LEVEL_RAISED,
		    level, raise->level, apply->command->who);
	tell_left_behind(apply, raise);
	if (level < FEATURE_TUNING && apply_has(apply, FEATURE_TUNING))
		learn_tuning(apply);
	if (level < FEATURE_CPU_REMEMBERED && apply_has(apply, FEATURE_CPU_REMEMBERED))
		learn_processors(apply);
	apply_backups_halted(apply);
}
