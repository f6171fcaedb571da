/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When and where VMs are backed up, and what keeps a store apart from them. */
#include "clusterd/core/backup/apply_backup.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "base/retention.h"
#include "base/text.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/backup/schedule.h"
#include "clusterd/core/keys/rekey.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/site/apply_site.h"
#include "clusterd/core/site/site.h"
#include "clusterd/core/state/apply_edit.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "clusterd/core/volume/lvm_disks.h"
#include "clusterd/core/volume/volume.h"
#include "domain/hardware.h"
#include "messages/backup.h"
#include "messages/keys.h"
#include "messages/retention.h"
#include "wire/message.h"

#define REFUSED(code, ...) (apply_refuse(apply, WIRE__VERDICT__CODE__##code, __VA_ARGS__), false)

Wire__VmBackup *apply_backup_record(Wire__Vm *vm)
{
	if (!vm->backup)
		vm->backup = wire_new(&wire__vm_backup__descriptor);
	return vm->backup;
}

/* ------------------------------------------------------------------ settings of a VM */

static bool share_a_server(const Wire__Volume *a, const Wire__Volume *b)
{
	const char *export = strstr(a->source, ":/");

	if (a->iscsi && b->iscsi)
		return strcmp(a->iscsi->target, b->iscsi->target) == 0;
	return export && strncmp(a->source, b->source, (size_t)(export - a->source) + 2) == 0;
}

static void warn_of_same_server(struct apply *apply, const Wire__Vm *vm, const Wire__Volume *store)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(apply->state, WIRE__TABLE__TABLE_VOLUME, i);

		if (volume_has_disk_of(volume, vm) && share_a_server(volume, store))
			snprintf(apply->text, sizeof(apply->text), MSG_BACKUP_SAME_SERVER,
				 store->name, volume->name);
	}
}

static void point_out_raw_disk(struct apply *apply, const Wire__Vm *vm)
{
	for (size_t i = vm->essence->n_disks; i-- > 0;) {
		const Wire__Disk *disk = vm->essence->disks[i];

		if (domain_disk_is_written(disk) && strcmp(disk->kind, "file") == 0 &&
		    strcmp(disk->format, "raw") == 0)
			snprintf(apply->text, sizeof(apply->text), MSG_BACKUP_DISK_RAW,
				 disk->target, vm->name, disk->target);
	}
}

void apply_backup_reschedule(struct apply *apply, Wire__Vm *vm, const char *before)
{
	/* A tool that sets the same again each hour must not put off a backup that is due. */
	if (strcmp(before, backup_schedule(vm)) != 0) {
		vm->backup->since_ms = apply->command->time_ms;
		vm->backup->served_ms = 0;
	}
	if (!*backup_schedule(vm)) {
		vm->backup->failures = 0;
		record_text(&vm->backup->text, "");
	}
}

bool apply_vm_set_backup(struct apply *apply, Wire__Vm *vm, const char *value)
{
	const Wire__Volume *store = backup_store(apply->state, vm);
	bool is_none = !*value || strcmp(value, "no") == 0;
	_cleanup_(freep) char *before = mem_strdup(backup_schedule(vm));
	struct schedule schedule;

	if (!is_none && schedule_parse(value, &schedule) < 0)
		return REFUSED(INVALID, MSG_BACKUP_SCHEDULE_INVALID, SCHEDULE_EVERY_MAX_DAYS,
			       value);
	if (!is_none && !store)
		return REFUSED(NOT_READY, MSG_BACKUP_NO_STORE, vm->name);
	record_text(&apply_backup_record(vm)->schedule, is_none ? "" : value);
	apply_backup_reschedule(apply, vm, before);
	if (is_none && backup_policy(vm) && !*apply->warning)
		snprintf(apply->warning, sizeof(apply->warning), MSG_BACKUP_POLICY_STAYS, vm->name,
			 backup_policy(vm)->tag);
	if (!is_none) {
		point_out_raw_disk(apply, vm);
		warn_of_same_server(apply, vm, store);
	}
	return true;
}

bool apply_vm_set_backup_to(struct apply *apply, Wire__Vm *vm, const char *value)
{
	const Wire__Volume *store = *value ? state_volume_named(apply->state, value) : NULL;

	if (*value && (!store || !store->for_backups))
		return REFUSED(INVALID, MSG_BACKUP_NOT_A_STORE, value);
	apply_backup_record(vm)->store = store ? store->id : 0;
	vm->backup->held_store = 0;
	if (store)
		warn_of_same_server(apply, vm, store);
	return true;
}

bool apply_vm_set_backup_keep(struct apply *apply, Wire__Vm *vm, const char *value)
{
	_cleanup_(freep) char *before = mem_strdup(backup_retention(apply->state, vm));
	_cleanup_(freep) char *wider = NULL;
	struct retention retention;

	if (*value && retention_parse(value, &retention) < 0)
		return REFUSED(INVALID, MSG_BACKUP_KEEP_INVALID, RETENTION_POINTS_MAX, value);
	record_text(&apply_backup_record(vm)->keep, value);
	record_text(&vm->backup->held_keep, "");
	/* The user does not see which retention takes the place of one that is cleared. */
	if (!*value && backup_may_have_points(vm) && apply_has(apply, FEATURE_BACKUP_POLICIES))
		wider = retention_widen(before, backup_retention(apply->state, vm));
	if (wider)
		snprintf(apply->warning, sizeof(apply->warning), MSG_BACKUP_POLICY_LOWERS,
			 vm->name);
	return true;
}

static bool skip_is_valid(struct apply *apply, const Wire__Vm *vm, const char *value)
{
	_cleanup_(freep) char *copy = mem_strdup(value);

	for (char *rest = copy, *target; (target = strsep(&rest, ","));) {
		const Wire__Disk *disk = snapshots_disk(vm->essence, target);

		if (!disk || !domain_disk_is_written(disk))
			return REFUSED(INVALID, MSG_KEYS_SKIP_NO_DISK, vm->name, target);
	}
	if (site_cluster_replica(apply->state, vm))
		return REFUSED(INVALID, MSG_KEYS_SKIP_REPLICA, vm->name);
	for (size_t i = 0; i < vm->essence->n_disks; i++)
		if (domain_disk_is_written(vm->essence->disks[i]) &&
		    !text_list_has(value, vm->essence->disks[i]->target))
			return true;
	return REFUSED(INVALID, MSG_KEYS_SKIP_ALL, vm->name);
}

bool apply_vm_set_backup_skip(struct apply *apply, Wire__Vm *vm, const char *value)
{
	if (strcmp(value, "no") == 0 || strcmp(value, "none") == 0)
		value = "";
	if (*value && !skip_is_valid(apply, vm, value))
		return false;
	if (vm->backup && strcmp(vm->backup->skip, value) != 0 &&
	    !apply_vm_allows(apply, vm, VM_ASK_BACKUP_SKIP, 0))
		return false;
	record_text(&apply_backup_record(vm)->skip, value);
	return true;
}

void apply_backup_follow_disks(Wire__Vm *vm, const Wire__Essence *next)
{
	_cleanup_(buf_free) struct buf skip = { 0 };

	if (!vm->backup || !*vm->backup->skip)
		return;
	for (const char *at = vm->backup->skip; *at; at += *at == ',') {
		_cleanup_(freep) char *target = mem_strndup(at, strcspn(at, ","));
		const Wire__Disk *now = snapshots_disk(vm->essence, target);
		const Wire__Disk *then = snapshots_disk(next, target);

		if (now && then && strcmp(now->source, then->source) == 0)
			buf_printf(&skip, "%s%s", skip.len ? "," : "", target);
		at += strlen(target);
	}
	record_text(&vm->backup->skip, buf_str(&skip));
}

/* ------------------------------------------------------------------ encryption */

void apply_backup_encrypt(struct apply *apply)
{
	char *key = apply->command->backup_encrypt->key, *list[BACKUP_KEYS_MAX];
	Wire__Cluster *cluster = apply_edit_cluster(apply);
	const Wire__BackupKeys *before = state_cluster(apply->state)->backup_keys;
	Wire__BackupKeys keys = WIRE__BACKUP_KEYS__INIT;
	size_t n = before ? before->n_keys : 0;

	if (key[strspn(key, "0123456789abcdef")]) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_KEYS_BACKUP_KEY_INVALID);
		return;
	}
	if (!apply_cluster_allows(apply, CLUSTER_ASK_KEYS))
		return;
	keys.exposed = n && before->exposed && (!*key || strcmp(before->keys[n - 1], key) == 0);
	keys.keys = list;
	keys.encrypts = *key != '\0';
	for (size_t i = n < BACKUP_KEYS_MAX ? 0 : n - BACKUP_KEYS_MAX + !!*key; i < n; i++)
		if (strcmp(before->keys[i], key) != 0)
			list[keys.n_keys++] = before->keys[i];
	if (*key)
		list[keys.n_keys++] = key;
	record_message((ProtobufCMessage **)&cluster->backup_keys, &keys.base);
	apply_commit(apply, cluster);
	apply_event(apply, *key ? WIRE__EVENT__SEVERITY__INFO : WIRE__EVENT__SEVERITY__WARNING, 0,
		    "cluster", *key ? MSG_KEYS_BACKUPS_ENCRYPTED : MSG_KEYS_BACKUPS_PLAIN,
		    apply->command->who);
}

/* ------------------------------------------------------------------ stores */

/* One is the other, or lies within it. */
static bool exports_overlap(const char *a, const char *b)
{
	size_t n = strlen(a) < strlen(b) ? strlen(a) : strlen(b);

	return n && strncmp(a, b, n) == 0 &&
	       (a[n] == b[n] || a[n] == '/' || b[n] == '/' || a[n - 1] == '/');
}

bool apply_store_may_add(struct apply *apply, const Wire__Volume *given)
{
	const Wire__Vm *user = given->for_backups ? volume_user(apply->state, given, true) : NULL;

	if (given->for_backups && lvm_disks_are_all(given))
		return REFUSED(INVALID, MSG_BACKUP_STORE_NO_FILES);
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *other = state_at(apply->state, WIRE__TABLE__TABLE_VOLUME, i);

		if (!other->for_backups != !given->for_backups &&
		    exports_overlap(other->source, given->source))
			return REFUSED(EXISTS, MSG_BACKUP_STORE_SAME_EXPORT, given->source,
				       other->name, other->source);
	}
	return !user || REFUSED(INVALID, MSG_BACKUP_STORE_HAS_VM, user->name, given->target);
}

bool apply_store_release(struct apply *apply, const Wire__Volume *volume)
{
	const Wire__Vm *user = backup_store_user(apply->state, volume);

	if (!apply_policies_spare_store(apply, volume))
		return false;
	if (user)
		return REFUSED(BUSY, MSG_BACKUP_STORE_IN_USE, user->name, volume->name, user->name);
	if (!apply_peers_spare_store(apply, volume))
		return false;
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);
		Wire__Vm *copy;

		if (backup_store_id(vm) != volume->id)
			continue;
		copy = apply_edit_vm(apply, vm->id);
		copy->backup->store = copy->backup->held_store = 0;
		apply_commit(apply, copy);
	}
	return true;
}

bool apply_stores_spared(struct apply *apply, const Wire__Essence *essence)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(apply->state, WIRE__TABLE__TABLE_VOLUME, i);

		if (volume->for_backups && volume_has_part_of(volume, essence))
			return REFUSED(INVALID, MSG_BACKUP_STORE_TAKES_NO_VM, volume->name);
	}
	return true;
}
