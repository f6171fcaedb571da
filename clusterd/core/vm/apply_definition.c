/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The definitions of VMs: added, edited, removed, and changed by others. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/audit/vm_history.h"
#include "clusterd/core/backup/apply_backup.h"
#include "clusterd/core/cluster/bare.h"
#include "clusterd/core/network/cards.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/placement/needed_files.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/vm/affinity.h"
#include "clusterd/core/vm/apply_template.h"
#include "clusterd/core/vm/cpu_compat.h"
#include "clusterd/core/vm/disk_move/disk_move.h"
#include "clusterd/core/vm/host_resources.h"
#include "clusterd/core/vm/identity.h"
#include "clusterd/core/vm/location_check.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "clusterd/core/volume/lvm_disks.h"
#include "domain/hardware.h"
#include "domain/tuning.h"
#include "messages/vm.h"
#include "messages/way_on.h"
#include "wire/limits.h"

/* The rest of a record has room, too. */
enum { DEFINITION_MAX = 52 * 1024 };

static size_t definition_size(const char *xml, const Wire__Essence *essence)
{
	size_t size = strlen(xml);

	return essence ? size + protobuf_c_message_get_packed_size(&essence->base) : size;
}

static size_t snapshots_size(const Wire__Vm *vm)
{
	size_t size = 0;

	for (size_t i = 0; vm && i < vm->n_snapshots; i++)
		size += protobuf_c_message_get_packed_size(&vm->snapshots[i]->base);
	return size;
}

/* Whether XML and essence leave room in the record for all else, and in the state for others. */
static bool definition_fits(struct apply *apply, const Wire__Vm *instead, const char *xml,
			    const Wire__Essence *essence)
{
	size_t size = definition_size(xml, essence), all;

	all = state_bytes(apply->state, WIRE__TABLE__TABLE_VM) + size;
	if (instead)
		all -= definition_size(instead->xml, instead->essence);
	return size + snapshots_size(instead) <= DEFINITION_MAX &&
	       (all <= STATE_VMS_BYTES ||
		(instead && size <= definition_size(instead->xml, instead->essence)));
}

static void refuse_large(struct apply *apply, const char *name, size_t size)
{
	if (size > DEFINITION_MAX)
		apply_refuse(apply, WIRE__VERDICT__CODE__LIMIT, MSG_VM_DEFINITION_TOO_LARGE, name,
			     DEFINITION_MAX / 1024);
	else
		apply_refuse(apply, WIRE__VERDICT__CODE__LIMIT, MSG_VM_DEFINITIONS_FULL, name,
			     STATE_VMS_BYTES / 1024 / 1024);
}

/* A disk has one writer, unless all its users mark it as shared. */
static bool disks_clash(const Wire__Disk *a, const Wire__Disk *b)
{
	return a->source[0] && strcmp(a->source, b->source) == 0 && domain_disks_clash(a, b);
}

static const Wire__Disk *find_clashing_disk(const Wire__Essence *a, const Wire__Essence *b)
{
	size_t pairs = b ? a->n_disks * b->n_disks : 0;

	for (size_t p = 0; p < pairs; p++)
		if (disks_clash(a->disks[p % a->n_disks], b->disks[p / a->n_disks]))
			return a->disks[p % a->n_disks];
	return NULL;
}

/* The next start of such a VM restores its memory on the old hardware, whatever is edited. */
static bool has_failed_with_memory(const struct apply *apply, const Wire__Vm *vm)
{
	return vm->phase == WIRE__VM__PHASE__FAILED && vm->image[0] &&
	       apply_has(apply, FEATURE_SAVED_DISKS);
}

/*
 * Looks at the other VM's definition, at its disks while it runs or is saved, and at those it is to
 * get.
 */
static const Wire__Disk *disk_of_other(const struct apply *apply, const Wire__Essence *essence,
				       const Wire__Vm *other)
{
	bool lives = other->n_maybe || other->phase == WIRE__VM__PHASE__SAVED ||
		     has_failed_with_memory(apply, other);
	const Wire__Disk *disk = find_clashing_disk(essence, other->essence);

	if (!disk && lives)
		disk = find_clashing_disk(essence, other->live);
	for (size_t i = 0; !disk && i < essence->n_disks; i++)
		if (disk_move_holds(other, essence->disks[i]->source))
			disk = essence->disks[i];
	return disk || !other->change ? disk : find_clashing_disk(essence, other->change->essence);
}

static bool disks_free(struct apply *apply, const char *name, const Wire__Essence *essence)
{
	enum { WHY_MAX = 499 };		/* as much as the first release had on record */
	char why[1000];

	if (!lvm_disks_fit(apply->state, essence, why, sizeof(why))) {
		apply_refuse_within(apply, why, WHY_MAX);
		return false;
	}
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *other = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);
		bool own = strcmp(other->name, name) == 0;
		const Wire__Disk *disk = own ? NULL : disk_of_other(apply, essence, other);

		if (!disk)
			continue;
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VM_DISK_IN_USE, disk->source,
			     other->name, name);
		return false;
	}
	return apply_template_spared(apply, name, essence) && apply_stores_spared(apply, essence);
}

/* Addresses that VMs shared before they had to be unique stay. vm: NULL if it is new. */
static bool macs_free(struct apply *apply, const Wire__Vm *vm, const Wire__Essence *essence)
{
	for (size_t i = 0; apply_has(apply, FEATURE_UNIQUE_MACS) && i < essence->n_nics; i++) {
		const char *mac = essence->nics[i]->mac;
		const Wire__Vm *other = identity_mac_owner(apply->state, mac, vm ? vm->id : 0);

		if (!other || (vm && identity_has_mac(vm->essence, mac)))
			continue;
		apply_refuse(apply, WIRE__VERDICT__CODE__EXISTS, MSG_VM_MAC_IN_USE, mac,
			     other->name);
		return false;
	}
	return true;
}

static bool has_former_name(const Wire__Vm *vm, const char *name)
{
	for (size_t i = 0; i < vm->n_former_names; i++)
		if (strcmp(vm->former_names[i], name) == 0)
			return true;
	return false;
}

/* A file that two definitions name, such as the variables of UEFI; NULL: there is none. */
static const char *find_common_state(const Wire__Essence *a, const Wire__Essence *b)
{
	for (size_t p = 0; p < a->n_state * b->n_state; p++)
		if (strcmp(a->state[p % a->n_state], b->state[p / a->n_state]) == 0)
			return a->state[p % a->n_state];
	return NULL;
}

/* The file for the variables is named after the VM, and stays with one that is renamed. */
static bool state_files_free(struct apply *apply, const Wire__Vm *vm, const Wire__Essence *essence)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *other = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);
		const char *file = has_former_name(other, vm->name)
					   ? find_common_state(essence, other->essence)
					   : NULL;

		if (!file || other->id == vm->id)
			continue;
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VM_STATE_OF_RENAMED, file,
			     other->name, vm->name);
		return false;
	}
	return true;
}

/* The proposer resolved their names; one may have been removed since. */
static bool nodes_there(struct apply *apply, const uint32_t *nodes, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (!apply_node_stays(apply, nodes[i])) {
			apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_VM_NODE_ID_GONE,
				     nodes[i]);
			return false;
		}
	return true;
}

static bool words_good(struct apply *apply, const Wire__Vm *vm)
{
	const char *const words[] = { vm->apart, vm->spread, vm->together, vm->near };
	char why[800];

	_Static_assert(ARRAY_SIZE(words) == AFFINITIES, "all of them");
	for (size_t i = 0; i < ARRAY_SIZE(words); i++)
		if (!affinity_valid(words[i],
				    affinity_takes_scope(apply->state, (enum affinity)i))) {
			apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VM_NAMES_INVALID,
				     affinity_keys[i], AFFINITY_WORDS, words[i]);
			return false;
		}
	if (affinity_possible(apply->state, vm, why, sizeof(why)))
		return true;
	apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, "%s", why);
	return false;
}

static bool vm_ok(struct apply *apply, const Wire__Vm *vm)
{
	const Wire__Vm *other;

	if (!text_valid_name(vm->name, WIRE_NAME_MAX) || strlen(vm->uuid) != 36 || !vm->xml[0] ||
	    !vm->essence || vm->essence->memory_mib == 0) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VM_INCOMPLETE);
		return false;
	}
	if (!definition_fits(apply, NULL, vm->xml, vm->essence)) {
		refuse_large(apply, vm->name, definition_size(vm->xml, vm->essence));
		return false;
	}
	if (vm->stop_timeout_s > STOP_TIMEOUT_MAX_S) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VM_STOP_TIMEOUT_LONG,
			     vm->name, STOP_TIMEOUT_MAX_S);
		return false;
	}
	other = state_vm_named(apply->state, vm->name);
	if (other) {
		apply_refuse(apply, WIRE__VERDICT__CODE__EXISTS, MSG_VM_EXISTS, vm->name, vm->name);
		return false;
	}
	other = state_vm_named(apply->state, vm->uuid);
	if (other) {
		apply_refuse(apply, WIRE__VERDICT__CODE__EXISTS, MSG_VM_UUID_EXISTS, other->name,
			     vm->uuid);
		return false;
	}
	if (!disks_free(apply, vm->name, vm->essence) || !macs_free(apply, NULL, vm->essence) ||
	    !state_files_free(apply, vm, vm->essence) ||
	    !nodes_there(apply, vm->possible_owners, vm->n_possible_owners) ||
	    !nodes_there(apply, vm->preferred_owners, vm->n_preferred_owners) ||
	    !words_good(apply, vm) || !apply_vm_order_ok(apply, vm))
		return false;
	if (state_count(apply->state, WIRE__TABLE__TABLE_VM) >= STATE_VMS_MAX) {
		apply_refuse(apply, WIRE__VERDICT__CODE__LIMIT, MSG_VM_LIMIT, STATE_VMS_MAX);
		return false;
	}
	return true;
}

/* A stopped cluster starts nothing, so a client would wait for that operation in vain. */
static void begin_first_start(struct apply *apply, Wire__Vm *vm)
{
	if (state_cluster(apply->state)->halt && apply_has(apply, FEATURE_HALT_ADDS_AT_ONCE))
		snprintf(apply->text, sizeof(apply->text), MSG_VM_ADDED_WHILE_STOPPED, vm->name);
	else
		vm->op = apply->op = apply_op_begin(apply, WIRE__OPERATION__KIND__START, vm, 0, 0,
						    apply->command->who);
}

/* Takes over what an administrator may give; everything else starts from nothing. */
void apply_vm_add(struct apply *apply)
{
	const Wire__Vm *given = apply->command->vm_add->vm;
	const Wire__VmOrigin *origin = apply->command->vm_add->origin;
	_cleanup_(buf_free) struct buf tags = { 0 };
	Wire__VmSite site = WIRE__VM_SITE__INIT;
	Wire__Vm vm = WIRE__VM__INIT;

	if (!given || !vm_ok(apply, given) || !apply_vm_tags(apply, "", given->tags, &tags))
		return;
	if (!apply_template_may_add(apply, apply->command->vm_add))
		return;
	vm.id = apply->id = apply->index;
	vm.name = given->name;
	vm.uuid = given->uuid;
	vm.xml = given->xml;
	vm.essence = given->essence;
	vm.wanted = given->wanted;
	vm.priority = given->priority;
	vm.unmanaged = given->unmanaged;
	vm.no_ha = given->no_ha;
	vm.is_template = given->is_template;
	vm.possible_owners = given->possible_owners;
	vm.n_possible_owners = given->n_possible_owners;
	vm.preferred_owners = given->preferred_owners;
	vm.n_preferred_owners = given->n_preferred_owners;
	vm.apart = given->apart;
	vm.spread = given->spread;
	vm.together = given->together;
	vm.near = given->near;
	vm.tags = (char *)buf_str(&tags);
	vm.notes = given->notes;
	vm.after = given->after;
	vm.n_after = given->n_after;
	vm.ready = (char *)apply_ready_word(given->ready);
	vm.stop_timeout_s = given->stop_timeout_s;
	vm.is_windows = given->is_windows;
	vm.restart_on_shutdown = given->restart_on_shutdown;
	vm.cold_start_on_lost_save = given->cold_start_on_lost_save;
	if (origin)
		apply_clone_inherit(apply, origin, &vm);
	if (given->site && given->site->state == WIRE__VM_SITE__STATE__AWAY) {
		site.state = WIRE__VM_SITE__STATE__AWAY;
		vm.site = &site;
		vm.wanted = WIRE__VM__WANTED__STOPPED;
	}
	vm.since_ms = apply->command->time_ms;
	location_check_begin(&vm, apply->index);
	if (vm.wanted != WIRE__VM__WANTED__STOPPED)
		begin_first_start(apply, &vm);
	apply_backup_follow_policy(apply, &vm);
	state_put(apply->state, WIRE__TABLE__TABLE_VM, vm.id, &vm.base, apply->update);
	record_free(vm.backup);
	apply_history_fit(apply);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, state_vm(apply->state, vm.id),
		       MSG_VM_ADDED, apply->command->who);
	if (origin)
		apply_clone_tell(apply, origin, state_vm(apply->state, vm.id));
}

/* Only a guest that runs reports its backing files. The caller frees it. */
static Wire__Essence *with_chains(const Wire__Essence *essence, const Wire__Essence *before)
{
	Wire__Essence *whole = record_copy(&essence->base);
	Wire__Essence *known = before ? record_copy(&before->base) : NULL;
	size_t pairs = known ? whole->n_disks * known->n_disks : 0;

	for (size_t p = 0; p < pairs; p++) {
		Wire__Disk *disk = whole->disks[p % whole->n_disks];
		Wire__Disk *is = known->disks[p / whole->n_disks];

		if (disk->n_chain || strcmp(disk->source, is->source) != 0)
			continue;
		disk->chain = steal_ptr(is->chain);
		disk->n_chain = is->n_chain;
		is->n_chain = 0;
	}
	record_free(known);
	return whole;
}

static bool definition_has_room(struct apply *apply, const Wire__Vm *vm, const char *xml,
				const Wire__Essence *essence)
{
	Wire__Essence *whole = with_chains(essence, vm->essence);
	bool fits = definition_fits(apply, vm, xml, whole);

	if (!fits)
		refuse_large(apply, vm->name, definition_size(xml, whole) + snapshots_size(vm));
	record_free(whole);
	return fits;
}

bool apply_vm_redefinable(struct apply *apply, const Wire__Vm *vm, uint64_t digest,
			  const char *xml, const Wire__Essence *essence)
{
	if (digest && digest != digest_bytes(vm->xml, strlen(vm->xml))) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_VM_DEFINITION_STALE, vm->name);
		return false;
	}
	/* The snapshot of a VM that is off is merged at its next start, with any definition. */
	if (!apply_vm_allows(apply, vm, VM_ASK_EDIT,
			     apply_vm_is_off(vm) ? WORK_BACKUP_SNAPSHOT : 0))
		return false;
	/* No daemon proposes this, and no work is in its way, but the verdict is a released one. */
	if (!essence) {
		apply_refuse(apply, WIRE__VERDICT__CODE__BUSY, MSG_VM_EDIT_MIGRATING, vm->name);
		return false;
	}
	return apply_snapshots_allow(apply, vm, essence) &&
	       definition_has_room(apply, vm, xml, essence) &&
	       disks_free(apply, vm->name, essence) && macs_free(apply, vm, essence) &&
	       (!apply_has(apply, FEATURE_OWN_VARIABLES) || state_files_free(apply, vm, essence));
}

static void take_definition(Wire__Vm *vm, const char *xml, const Wire__Essence *essence)
{
	/* The backing files stay known if the images are the same. */
	if (!vm->essence || !domain_images_equal(vm->essence, essence))
		record_text(&vm->chain_last, "");
	apply_backup_follow_disks(vm, essence);
	/* A node that could not run the old definition may run this one. */
	apply_starts_forget(vm);
	free(vm->xml == (char *)protobuf_c_empty_string ? NULL : vm->xml);
	vm->xml = mem_strdup(xml);
	record_message((ProtobufCMessage **)&vm->essence, &essence->base);
}

void apply_vm_take_definition(Wire__Vm *vm, const char *xml, const Wire__Essence *essence)
{
	Wire__Essence *whole = with_chains(essence, vm->essence);

	/* libvirt writes only a part of a chain into a definition, and snapshots need all of it. */
	for (size_t i = 0; vm->n_snapshots && i < whole->n_disks; i++) {
		Wire__Disk *disk = whole->disks[i];
		const Wire__Disk *known = snapshots_disk(vm->essence, disk->target);

		if (known && strcmp(known->source, disk->source) == 0)
			record_texts(&disk->n_chain, &disk->chain, known->chain, known->n_chain);
	}
	take_definition(vm, xml, whole);
	record_free(whole);
}

bool apply_vm_is_off(const Wire__Vm *vm)
{
	return vm->phase == WIRE__VM__PHASE__OFF || vm->phase == WIRE__VM__PHASE__FAILED;
}

/* The definition writes a file that the running guest has left behind by a snapshot. */
static bool writes_backing_file(const Wire__Essence *essence, const Wire__Essence *live)
{
	for (size_t i = 0; live && i < live->n_disks; i++)
		for (size_t j = 0; j < live->disks[i]->n_chain; j++)
			if (host_resource_is_written(essence, live->disks[i]->chain[j]))
				return true;
	return false;
}

static bool keeps_local_data(const struct apply *apply, const Wire__Essence *before,
			     const Wire__Essence *after)
{
	return host_resource_keeps_disk(apply->state, before, after) ||
	       (apply_has(apply, FEATURE_NEEDED_FILES) &&
		needed_files_keep_outside(apply->state, before, after));
}

void apply_vm_drop_memory(struct apply *apply, Wire__Vm *vm)
{
	/* The last writer was kept for disks that only the memory has. */
	if (vm->image[0] && vm->live && vm->essence && apply_has(apply, FEATURE_SAVED_DISKS) &&
	    !domain_images_equal(vm->live, vm->essence) &&
	    !keeps_local_data(apply, vm->live, vm->essence))
		vm->ran_on = 0;
	apply_image_unused(apply, vm);
}

/* A change of one disk must not end what guards the data of the others. */
static void take_edited_disks(struct apply *apply, Wire__Vm *vm, const char *xml,
			      const Wire__Essence *essence)
{
	_cleanup_(freep) char *chain = mem_strdup(vm->chain_last);
	bool guards = apply_has(apply, FEATURE_RAN_ON) && vm->essence &&
		      !domain_images_equal(vm->essence, essence);

	if (guards && !has_failed_with_memory(apply, vm))
		vm->ran_on = keeps_local_data(apply, vm->essence, essence)
				     ? host_resource_ran_on(apply->state, vm)
				     : 0;
	apply_vm_take_definition(vm, xml, essence);
	if (guards && writes_backing_file(essence, vm->live))
		record_text(&vm->chain_last, chain);
}

void apply_vm_redefine(struct apply *apply, Wire__Vm *vm, const char *xml,
		       const Wire__Essence *essence)
{
	bool off = apply_vm_is_off(vm) && !has_failed_with_memory(apply, vm);

	apply_former_keep(apply, vm, xml);
	if (!off && !vm->live && vm->essence) {
		record_message((ProtobufCMessage **)&vm->live, &vm->essence->base);
		/* Reading all definitions when the level is raised would stall a large cluster. */
		if (apply_has(apply, FEATURE_DISK_BUSES) && !vm->behind)
			tuning_fill_unknown_buses(vm->live, vm->xml);
	}
	if (off && !bare_vm_waits(vm))
		record_text(&vm->detail, "");
	take_edited_disks(apply, vm, xml, essence);
	vm->pending_restart = !off && (essence->digest != (vm->live ? vm->live->digest : 0) ||
				       (vm->live && !tuning_equal(vm->live, essence)));
	if (!vm->pending_restart)
		record_message((ProtobufCMessage **)&vm->live, NULL);
}

/* libvirt cannot rename a guest that runs, nor restore one under another name. */
static bool may_rename(struct apply *apply, const Wire__Vm *vm, const char *name)
{
	if (!text_valid_name(name, WIRE_NAME_MAX))
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VM_INCOMPLETE);
	else if (state_vm_named(apply->state, name))
		apply_refuse(apply, WIRE__VERDICT__CODE__EXISTS, MSG_VM_NAME_TAKEN, name);
	else if (vm->unmanaged)
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VM_RENAME_UNMANAGED,
			     vm->name, vm->name);
	else if (!apply_vm_is_off(vm) || vm->n_maybe || vm->image[0] ||
		 vm->wanted != WIRE__VM__WANTED__STOPPED)
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VM_RENAME_NOT_OFF,
			     vm->name, vm->name);
	else
		return apply_snapshots_allow_rename(apply, vm);
	return false;
}

/* The first name is always kept: most of its disks were made under that. */
static void keep_former_name(Wire__Vm *vm)
{
	size_t max = wire_list_max(&wire__vm__descriptor, "former_names");

	if (has_former_name(vm, vm->name))
		return;
	if (vm->n_former_names == max) {
		free(vm->former_names[1]);
		memmove(&vm->former_names[1], &vm->former_names[2], (max - 2) * sizeof(char *));
		vm->n_former_names--;
	}
	vm->former_names = mem_resize(vm->former_names, vm->n_former_names + 1, sizeof(char *));
	vm->former_names[vm->n_former_names++] = mem_strdup(vm->name);
}

/* Events are found by the name of their VM, so there is one under each. */
static void take_name(struct apply *apply, Wire__Vm *vm, const char *name)
{
	_cleanup_(freep) char *old = mem_strdup(vm->name);

	apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_VM_RENAMED, old, name,
		       apply->command->who);
	keep_former_name(vm);
	record_text(&vm->name, name);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_VM_RENAMED, old, name,
		       apply->command->who);
}

void apply_vm_edit(struct apply *apply)
{
	const Wire__VmEdit *edit = apply->command->vm_edit;
	Wire__Vm *vm = apply_vm_open_named(apply, edit->name);

	if (!vm)
		return;
	if ((edit->new_name[0] && !may_rename(apply, vm, edit->new_name)) ||
	    !apply_vm_redefinable(apply, vm, edit->digest, edit->xml, edit->essence)) {
		record_free(vm);
		return;
	}
	apply_vm_redefine(apply, vm, edit->xml, edit->essence);
	apply->id = vm->id;
	if (vm->pending_restart && apply_vm_is_off(vm))
		snprintf(apply->text, sizeof(apply->text), MSG_VM_CHANGED_AT_COLD_START, vm->name,
			 vm->name);
	else if (vm->pending_restart)
		snprintf(apply->text, sizeof(apply->text), MSG_VM_CHANGED_AT_RESTART, vm->name,
			 vm->name, vm->name);
	if (edit->new_name[0])
		take_name(apply, vm, edit->new_name);
	else
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm,
			       vm->pending_restart ? MSG_VM_DEFINITION_CHANGED_PENDING
						   : MSG_VM_DEFINITION_CHANGED,
			       apply->command->who);
	apply_vm_close(apply, vm);
}

static void refuse_removal(struct apply *apply, const Wire__Vm *vm)
{
	if (vm->phase == WIRE__VM__PHASE__SAVED)
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VM_REMOVE_SAVED, vm->name,
			     vm->image);
	else if (vm->unmanaged)
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VM_REMOVE_UNMANAGED,
			     vm->name, vm->name);
	else
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VM_REMOVE_NOT_OFF,
			     vm->name, vm->name);
}

static void tell_removed(struct apply *apply, const Wire__Vm *vm, bool with_disks)
{
	_cleanup_(freep) char *memory =
		vm->image[0] ? mem_printf(MSG_VM_REMOVED_MEMORY, vm->image) : mem_strdup("");

	apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm,
		       with_disks ? MSG_VM_REMOVED_WITH_DISKS : MSG_VM_REMOVED, apply->command->who,
		       memory);
}

void apply_vm_remove(struct apply *apply)
{
	const Wire__VmRemove *remove = apply->command->vm_remove;
	Wire__Vm *vm = apply_vm_open_named(apply, remove->name);
	bool held;

	if (!vm)
		return;
	held = vm->n_maybe > 0 || vm->phase == WIRE__VM__PHASE__SAVED;
	if (held && !(remove->force && vm->unmanaged)) {
		refuse_removal(apply, vm);
		record_free(vm);
		return;
	}
	if (remove->with_disks && !apply_template_unused(apply, vm)) {
		record_free(vm);
		return;
	}
	apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__CANCELLED, MSG_VM_WAS_REMOVED);
	tell_removed(apply, vm, remove->with_disks);
	apply_carries_forget(apply, vm);
	apply_backup_drop(apply, vm, MSG_VM_WAS_REMOVED);
	apply_snapshots_forget(apply, vm);
	apply_image_unused(apply, vm);
	apply->id = vm->id;
	apply_history_retire(apply, vm);
	state_del(apply->state, WIRE__TABLE__TABLE_VM, vm->id, apply->update);
	apply_vm_order_forget(apply, vm);
	record_free(vm);
}

Wire__Vm *apply_vm_open_owned(struct apply *apply, uint64_t id, uint64_t generation)
{
	Wire__Vm *vm = apply_vm_open(apply, id);
	const Wire__Node *node = state_node(apply->state, apply->command->node);

	if (!vm)
		return NULL;
	if (node && node->boot_id == apply->command->boot_id && vm->generation == generation &&
	    vm->owner == apply->command->node)
		return vm;
	apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_VM_STALE);
	record_free(vm);
	return NULL;
}

void apply_vm_needs(struct apply *apply)
{
	const Wire__VmNeeds *needs = apply->command->vm_needs;
	Wire__Vm *vm = apply_vm_open_owned(apply, needs->vm, needs->generation);

	if (!vm)
		return;
	if (vm->phase != WIRE__VM__PHASE__OFF)
		record_message((ProtobufCMessage **)&vm->needs,
			       needs->needs ? &needs->needs->base : NULL);
	/* A report of other ports repeats the comparison of the guest's start. */
	if (apply_has(apply, FEATURE_CPU_REMEMBERED) && !(vm->needs && vm->needs->cpu_compared))
		cpu_compare_needs(apply->state, vm, vm->needs);
	apply_vm_close(apply, vm);
}

/* The VM runs as on record, but the record may still lack its backing files. */
static void learn_chains(struct apply *apply, Wire__Vm *vm, const Wire__Essence *live)
{
	Wire__Essence *whole = with_chains(vm->essence, live);

	if (definition_fits(apply, vm, vm->xml, whole))
		record_message((ProtobufCMessage **)&vm->essence, &whole->base);
	record_free(whole);
}

/* The running guest does not know the name that its card got when its network moved. */
static void adopt_definition(Wire__Vm *vm, const Wire__VmLive *live)
{
	Wire__Essence *named = record_copy(&live->live->base);

	for (size_t i = 0; i < named->n_nics; i++) {
		const Wire__Nic *known = card_in(vm->essence, named->nics[i]);

		if (known && *known->net)
			record_text(&named->nics[i]->net, known->net);
	}
	take_definition(vm, live->xml, named);
	record_free(named);
}

void apply_vm_runs_as(struct apply *apply, Wire__Vm *vm, const Wire__VmLive *live)
{
	bool fits = live->adopt && live->live && live->xml[0] && !vm->pending_restart &&
		    definition_fits(apply, vm, live->xml, live->live);
	char chain[DOMAIN_CHAIN_DIGEST_SIZE];

	if (live->live) {
		apply_snapshots_follow(apply, vm, live->live);
		fits &= !vm->pending_restart;
		vm_chain_next(vm, live->live, chain);
		if (fits)
			adopt_definition(vm, live);
		record_text(&vm->chain_last, chain);
		record_text(&vm->chain_accepted, "");
	}
	if (fits) {
		record_message((ProtobufCMessage **)&vm->live, NULL);
		record_text(&vm->changed_outside, "");
		if (live->difference[0])
			apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm,
				       MSG_VM_CHANGE_ADOPTED, live->difference);
	} else {
		bool differs = live->live &&
			       (live->live->digest != vm->essence->digest ||
				(vm->pending_restart && !tuning_equal(live->live, vm->essence)));

		if (live->live && !differs)
			learn_chains(apply, vm, live->live);
		record_message((ProtobufCMessage **)&vm->live,
			       differs ? &live->live->base : NULL);
		record_text(&vm->changed_outside, vm->pending_restart ? "" : live->difference);
		if (live->difference[0] && !vm->pending_restart)
			apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm,
				       MSG_VM_CHANGED_OUTSIDE, live->difference);
	}
}

/* The running definition differs from the record's. */
void apply_vm_live(struct apply *apply)
{
	const Wire__VmLive *live = apply->command->vm_live;
	Wire__Vm *vm = apply_vm_open_owned(apply, live->vm, live->generation);

	if (!vm)
		return;
	/* During a hardware change the running definition is reported at the end. */
	if (apply_vm_allows(apply, vm, VM_ASK_REPORT, 0)) {
		apply_vm_runs_as(apply, vm, live);
		/* A guest may catch up with its definition after the operation has failed. */
		if (live->live && !vm->live && apply_has(apply, FEATURE_VM_APPLY))
			vm->pending_restart = false;
		apply_vm_close(apply, vm);
	} else {
		record_free(vm);
	}
}
