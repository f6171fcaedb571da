/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A backup policy gives its schedule to the VMs of a tag. Each of these VMs holds a copy of it, so
 * that a change of the policy is a change of the VM for the scheduler and for watchers.
 */
#include "clusterd/core/backup/apply_backup.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "base/retention.h"
#include "base/text.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/backup/schedule.h"
#include "clusterd/core/state/apply_edit.h"
#include "clusterd/core/vm/identity.h"
#include "messages/backup.h"
#include "messages/cluster.h"
#include "messages/retention.h"
#include "wire/limits.h"
#include "wire/message.h"

#define REFUSED(code, ...) (apply_refuse(apply, WIRE__VERDICT__CODE__##code, __VA_ARGS__), false)
#define ALL_VMS "*"

/* ------------------------------------------------------------------ a VM and its policy */

/* A tag with a schedule beats one that exempts, because a missing backup is the greater harm. */
static const Wire__BackupPolicy *policy_for(const Wire__Cluster *cluster, const Wire__Vm *vm)
{
	const Wire__BackupPolicy *of_all = NULL;
	/* These guests of clusterctl are thrown away after a test. */
	bool is_exempt =
		text_list_has(vm->tags, "replica-test") || text_list_has(vm->tags, "soak-test");

	if (vm->is_template || (vm->backup && *vm->backup->schedule))
		return NULL;
	for (size_t i = 0; i < cluster->n_backup_policies; i++) {
		const Wire__BackupPolicy *policy = cluster->backup_policies[i];
		bool has_tag = text_list_has(vm->tags, policy->tag);

		if (has_tag && *policy->schedule)
			return policy;
		is_exempt |= has_tag;
		if (strcmp(policy->tag, ALL_VMS) == 0 && *policy->schedule)
			of_all = policy;
	}
	return is_exempt ? NULL : of_all;
}

static bool vm_has_policy(const Wire__Vm *vm, const Wire__BackupPolicy *policy)
{
	const Wire__BackupPolicy *held = backup_policy(vm);

	return held && policy ? wire_equal(&held->base, &policy->base) : held == policy;
}

/* The VMs for which a change of policies has consequences that deserve a warning. */
enum consequence {
	BACKUPS_END, SCHEDULE_CHANGES, RETENTION_LOWERED, RETENTION_HELD, STORE_CHANGES,
	CONSEQUENCES
};
struct consequences {
	size_t unnamed[CONSEQUENCES];
	struct buf names[CONSEQUENCES];
};

static void consequences_add(struct consequences *all, enum consequence kind, const Wire__Vm *vm)
{
	/* All consequences must fit into one warning. */
	if (all->names[kind].len + strlen(vm->name) > WIRE_NAME_MAX)
		all->unnamed[kind]++;
	else
		buf_printf(&all->names[kind], "%s%s", all->names[kind].len ? ", " : "", vm->name);
}

/* The consequences become the warning of the command, and are freed. */
static void consequences_tell(struct consequences *all, struct apply *apply)
{
	_cleanup_(buf_free) struct buf text = { 0 };

	for (size_t kind = 0; kind < CONSEQUENCES; kind++) {
		if (!all->names[kind].len)
			continue;
		if (all->unnamed[kind])
			buf_printf(&all->names[kind], MSG_CLUSTER_AND_MORE, all->unnamed[kind]);
		buf_append_str(&text, text.len ? "; " : "");
		buf_printf(&text,
			   kind == BACKUPS_END	       ? MSG_BACKUP_POLICY_ENDS
			   : kind == SCHEDULE_CHANGES  ? MSG_BACKUP_POLICY_OTHER
			   : kind == RETENTION_LOWERED ? MSG_BACKUP_POLICY_LOWERS
			   : kind == RETENTION_HELD    ? MSG_BACKUP_POLICY_HELD
						       : MSG_BACKUP_POLICY_MOVES,
			   buf_str(&all->names[kind]));
		buf_free(&all->names[kind]);
	}
	snprintf(apply->warning, sizeof(apply->warning), "%s", buf_str(&text));
}

static bool vm_follows(const Wire__Vm *vm, const char *tag)
{
	return backup_policy(vm) && strcmp(backup_policy(vm)->tag, tag) == 0;
}

/* Neither another hour nor a tag that is removed by mistake may cost a year of restore points. */
static void vm_hold_retention(struct apply *apply, const Wire__Vm *before, Wire__Vm *vm,
			      struct consequences *all)
{
	const char *usual = backup_retention(apply->state, &(Wire__Vm)WIRE__VM__INIT);
	const char *keep = backup_retention(apply->state, before);
	const Wire__BackupPolicy *old = backup_policy(before);
	Wire__VmBackup *backup = vm->backup;
	bool goes_on = *backup->held_keep && !vm_follows(vm, backup->held_from);
	/* A VM without a last backup holds it too, because a restored VM has earlier points. */
	bool begins = old && !vm_follows(vm, old->tag) && strcmp(keep, old->keep) == 0 &&
		      strcmp(keep, usual) != 0;
	_cleanup_(freep) char *wider = NULL;

	record_text(&backup->held_keep, "");
	wider = retention_widen(keep, backup_retention(apply->state, vm));
	if (wider && !*backup->keep && (begins || goes_on)) {
		record_text(&backup->held_keep, wider);
		if (begins)
			record_text(&backup->held_from, old->tag);
		consequences_add(all, RETENTION_HELD, vm);
	} else if (wider && backup_may_have_points(vm)) {
		consequences_add(all, RETENTION_LOWERED, vm);
	}
}

static void vm_take_policy(struct apply *apply, Wire__Vm *vm, const Wire__BackupPolicy *policy,
			   struct consequences *all)
{
	const Wire__Vm *before = vm->id == apply->index ? NULL : state_vm(apply->state, vm->id);
	const Wire__BackupPolicy *old = before ? backup_policy(before) : NULL;
	Wire__VmBackup *backup = apply_backup_record(vm);

	record_message((ProtobufCMessage **)&backup->policy, policy ? &policy->base : NULL);
	apply_backup_reschedule(apply, vm, before ? backup_schedule(before) : "");
	if (!before)
		return;
	backup->held_store = old && !policy && !backup->store ? old->store : 0;
	vm_hold_retention(apply, before, vm, all);
	if (!*backup_schedule(vm))
		consequences_add(all, BACKUPS_END, vm);
	if (old && policy && !vm_follows(vm, old->tag) &&
	    strcmp(old->schedule, policy->schedule) != 0)
		consequences_add(all, SCHEDULE_CHANGES, vm);
	if (backup->last && !backup->store &&
	    backup_store(apply->state, vm) != backup_store(apply->state, before))
		consequences_add(all, STORE_CHANGES, vm);
}

void apply_backup_follow_policy(struct apply *apply, Wire__Vm *vm)
{
	const Wire__BackupPolicy *policy = policy_for(state_cluster(apply->state), vm);
	_cleanup_(freep) char *text = NULL;
	struct consequences all = { 0 };

	if (vm_has_policy(vm, policy))
		return;
	vm_take_policy(apply, vm, policy, &all);
	consequences_tell(&all, apply);
	/* A new VM may get its tags and its own schedule later in the same entry. */
	if (vm->id == apply->index)
		return;
	if (policy)
		text = mem_printf(MSG_BACKUP_POLICY_FOLLOWED, vm->name, policy->tag,
				  policy->schedule);
	else
		text = mem_printf(MSG_BACKUP_POLICY_LEFT, vm->name);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, "%s%s%s", text,
		       *apply->warning ? "; " : "", apply->warning);
	if (!*apply->text)
		snprintf(apply->text, sizeof(apply->text), "%s", text);
}

/* ------------------------------------------------------------------ the list of policies */

/* Returns how many VMs follow the policy for that tag afterwards, or are exempt by it. */
static int vms_follow(struct apply *apply, const char *tag, bool exempts)
{
	struct consequences all = { 0 };
	int covered = 0;

	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *stored = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);
		const Wire__BackupPolicy *policy = policy_for(state_cluster(apply->state), stored);
		Wire__Vm *vm;

		if (policy)
			covered += strcmp(policy->tag, tag) == 0;
		else if (exempts && !(stored->backup && *stored->backup->schedule))
			covered += text_list_has(stored->tags, tag);
		if (vm_has_policy(stored, policy))
			continue;
		vm = state_open(apply->state, WIRE__TABLE__TABLE_VM, stored->id);
		vm_take_policy(apply, vm, policy, &all);
		apply_vm_close(apply, vm);
	}
	consequences_tell(&all, apply);
	return covered;
}

static bool policy_change(struct apply *apply, Wire__BackupPolicy *policy,
			  const Wire__Param *change)
{
	const char *value = change->value;
	struct retention retention;
	struct schedule schedule;

	if (strcmp(change->key, "schedule") == 0) {
		bool is_none = strcmp(value, "no") == 0;

		if (!is_none && schedule_parse(value, &schedule) < 0)
			return REFUSED(INVALID, MSG_BACKUP_POLICY_SCHEDULE, value,
				       SCHEDULE_EVERY_MAX_DAYS);
		record_text(&policy->schedule, is_none ? "" : value);
	} else if (strcmp(change->key, "keep") == 0) {
		if (*value && retention_parse(value, &retention) < 0)
			return REFUSED(INVALID, MSG_BACKUP_POLICY_KEEP, value,
				       RETENTION_POINTS_MAX);
		record_text(&policy->keep, value);
	} else if (strcmp(change->key, "store") == 0) {
		const Wire__Volume *store = state_volume_named(apply->state, value);

		if (*value && (!store || !store->for_backups))
			return REFUSED(INVALID, MSG_BACKUP_NOT_A_STORE, value);
		policy->store = store ? store->id : 0;
	} else {
		return REFUSED(INVALID, MSG_BACKUP_POLICY_KEY, change->key);
	}
	return true;
}

static bool policies_put(struct apply *apply, Wire__Cluster *cluster, size_t at)
{
	const Wire__BackupPolicySet *set = apply->command->backup_policy_set;

	if (strcmp(set->tag, ALL_VMS) != 0 && !text_valid_name(set->tag, TAG_LENGTH_MAX))
		return REFUSED(INVALID, MSG_BACKUP_POLICY_TAG, set->tag, TAG_LENGTH_MAX);
	if (at == BACKUP_POLICIES_MAX)
		return REFUSED(INVALID, MSG_BACKUP_POLICY_LIMIT, BACKUP_POLICIES_MAX);
	if (at == cluster->n_backup_policies) {
		cluster->backup_policies = mem_resize(cluster->backup_policies,
						      ++cluster->n_backup_policies, sizeof(void *));
		cluster->backup_policies[at] = wire_new(&wire__backup_policy__descriptor);
		record_text(&cluster->backup_policies[at]->tag, set->tag);
	}
	for (size_t i = 0; i < set->n_changes; i++)
		if (!policy_change(apply, cluster->backup_policies[at], set->changes[i]))
			return false;
	if (*cluster->backup_policies[at]->schedule && !backup_store_by_id(apply->state, 0))
		return REFUSED(NOT_READY, MSG_BACKUP_NO_STORE, "this policy");
	return true;
}

static bool policies_remove(struct apply *apply, Wire__Cluster *cluster, size_t at)
{
	if (at == cluster->n_backup_policies)
		return REFUSED(NO_SUCH, MSG_BACKUP_POLICY_NO_SUCH,
			       apply->command->backup_policy_set->tag);
	record_free(cluster->backup_policies[at]);
	for (cluster->n_backup_policies--; at < cluster->n_backup_policies; at++)
		cluster->backup_policies[at] = cluster->backup_policies[at + 1];
	return true;
}

void apply_backup_policy_set(struct apply *apply)
{
	const Wire__BackupPolicySet *set = apply->command->backup_policy_set;
	Wire__Cluster *cluster = apply_edit_cluster(apply);
	size_t at = 0;
	bool is_same, exempts;
	int count;

	while (at < cluster->n_backup_policies &&
	       strcmp(cluster->backup_policies[at]->tag, set->tag) != 0)
		at++;
	if (set->remove ? !policies_remove(apply, cluster, at) : !policies_put(apply, cluster, at))
		return;
	is_same = wire_equal(&cluster->base, &state_cluster(apply->state)->base);
	apply_commit(apply, cluster);
	exempts = !set->remove && !*cluster->backup_policies[at]->schedule;
	count = vms_follow(apply, set->tag, exempts);
	if (!set->remove)
		snprintf(apply->text, sizeof(apply->text),
			 exempts ? MSG_BACKUP_POLICY_EXEMPTS : MSG_BACKUP_POLICY_COVERS, count,
			 set->tag);
	if (!is_same)
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster",
			    set->remove ? MSG_BACKUP_POLICY_REMOVED : MSG_BACKUP_POLICY_SET,
			    apply->command->who, set->tag, apply->warning);
}

bool apply_policies_spare_store(struct apply *apply, const Wire__Volume *volume)
{
	const Wire__Cluster *cluster = state_cluster(apply->state);

	for (size_t i = 0; i < cluster->n_backup_policies; i++) {
		const Wire__BackupPolicy *policy = cluster->backup_policies[i];
		const Wire__Volume *store = backup_store_by_id(apply->state, policy->store);

		if (store && store->id == volume->id && (policy->store || *policy->schedule))
			return REFUSED(BUSY, MSG_BACKUP_POLICY_HAS_STORE, policy->tag,
				       volume->name);
	}
	return true;
}
