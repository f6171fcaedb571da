/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/import/clone.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/json_field.h"
#include "api/vm_spec.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/client/job.h"
#include "clusterctl/client/volume.h"
#include "clusterctl/import/admission.h"
#include "clusterctl/import/import.h"
#include "clusterctl/import/source_snapshot.h"
#include "clusterctl/vm/clone/random_uuid.h"
#include "clusterctl/vm/clone/source_image.h"
#include "clusterctl/vm/definition.h"
#include "clusterctl/vm/discard.h"
#include "clusterctl/vm/identity.h"
#include "clusterctl/vm/lvm_disk.h"
#include "clusterctl/vm/new_disk.h"
#include "clusterctl/vm/settings_compare.h"
#include "clusterctl/vm/staging.h"
#include "domain/boot_medium.h"
#include "domain/clone.h"
#include "process/clock.h"
#include "wire/limits.h"

#define VARIABLES_FILE "nvram.raw"

struct clone {
	struct import import;	/* first: finish_files() is given only this */
	json_t *source;		/* its record */
	bool linked, gets_seed;
	struct source_snapshot snapshot;
	const json_t *chosen;	/* the record of the snapshot of --snapshot, or NULL */
	json_t *sizes;
	struct import_copy overlays[IMPORT_COPIES_MAX];
	size_t overlays_n;
	json_t *chains;		/* of a linked one: by target, the images below it */
	json_t *read;		/* paths of all files of the source that it is made of */
	struct buf stamp;	/* of these, before they were read */
	json_t *more;		/* keys for vm-add */
	struct cli_call call;	/* as typed, and with --set for what it inherits */
	struct argv inherited;	/* the texts of these */
};

void clone_free(struct clone *clone)
{
	if (!clone)
		return;
	for (size_t i = 0; i < clone->overlays_n; i++) {
		image_free(&clone->overlays[i].image);
		free(clone->overlays[i].file);
	}
	json_decref(clone->source);
	json_decref(clone->chains);
	json_decref(clone->read);
	json_decref(clone->more);
	buf_free(&clone->stamp);
	argv_free(&clone->inherited);
	json_decref(clone->sizes);
	import_end(&clone->import);
	free(clone);
}

static const json_t *source_disks(const struct clone *clone)
{
	return json_object_get(json_object_get(clone->source, "essence"), "disks");
}

/* Disks that are only read, and those that are meant for several guests, stay shared. */
static bool is_copied(const json_t *disk)
{
	return *field_text(disk, "source") && !field_true(disk, "readonly") &&
	       !field_true(disk, "shareable");
}

/* NULL: it lies on none. */
static const json_t *volume_holding(const struct clone *clone, const char *path)
{
	return volume_of_file(clone->import.volumes, path);
}

/* ---- where to ---- */

/* --volume, or that of the first disk of the source; NULL: the only one that there is. */
static const char *clone_volume_name(const struct clone *clone)
{
	const json_t *disk;
	size_t i;

	if (cli_has(clone->import.call, "volume"))
		return cli_value(clone->import.call, "volume");
	json_array_foreach(source_disks(clone), i, disk) {
		const json_t *volume = volume_holding(clone, field_text(disk, "source"));

		if (volume_disk_is_for(volume))
			volume = volume_first_for_files(clone->import.volumes) ?: volume;
		if (is_copied(disk) && volume)
			return field_text(volume, "name");
	}
	return NULL;
}

static bool clone_choose_volume(struct clone *clone, struct ctl_error *ret_error)
{
	const char *name = clone_volume_name(clone);
	const json_t *volume;
	size_t i;

	json_array_foreach(clone->import.volumes, i, volume) {
		if (name ? !field_is(volume, "name", name)
			 : json_array_size(clone->import.volumes) > 1)
			continue;
		if (volume_disk_is_for(volume))
			*ret_error = ctl_error_input(EXIT_FAILED, "--volume",
						     "volume %s cannot hold files, but a clone's "
						     "disks must be files: choose another volume "
						     "with --volume",
						     field_text(volume, "name"));
		else if (new_disk_check_mounted(volume, "create the clone on a node that has it "
						"mounted (clusterctl volume list)", ret_error))
			break;
		return false;
	}
	return import_choose_volume(&clone->import, name, ret_error);
}

static char *clone_directory(const struct clone *clone)
{
	return mem_printf("%s/%s", clone->import.volume, import_directory(&clone->import));
}

static bool clone_check_name(const struct clone *clone, struct ctl_error *ret_error)
{
	const char *name = clone->import.name;
	const json_t *vm;
	size_t i;

	if (!text_valid_name(name, WIRE_NAME_MAX)) {
		*ret_error = ctl_error_input(EXIT_FAILED, name,
					     "'%s' is not a valid VM name: use 1 to %d letters, "
					     "digits, '.', '_' and '-', starting with a letter or "
					     "digit",
					     name, WIRE_NAME_MAX);
		return false;
	}
	json_array_foreach(clone->import.vms, i, vm)
		if (field_is(vm, "name", name)) {
			*ret_error = ctl_error_make(EXIT_FAILED, "exists",
						    "a VM named '%s' already exists: give the "
						    "clone another name", name);
			return ctl_error_blame(ret_error, name);
		}
	return true;
}

static bool clone_check_place(const struct clone *clone, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *directory = clone_directory(clone);
	_cleanup_(freep) char *kept = mem_printf("%s/%s.xml", directory, clone->import.name);
	struct stat st;

	if (lstat(directory, &st) < 0)
		return true;
	if (lstat(kept, &st) == 0)
		*ret_error = ctl_error_make(EXIT_FAILED, "exists",
					    "%s contains the complete disks of a VM that was never "
					    "added: add it with clusterctl vm add %s, or give the "
					    "clone another name", directory, kept);
	else
		*ret_error = ctl_error_make(EXIT_FAILED, "exists", STAGING_PLACE_TAKEN, directory);
	return false;
}

/* ---- its files ---- */

/* Notes that an image of the source becomes that file; chain gets the files that it consists of. */
static bool clone_take_image(struct clone *clone, const char *path, const char *format,
			     struct import_copy *ret, json_t *chain, struct ctl_error *ret_error)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	if (source_image_read(path, format, &ret->image, chain, &why) < 0) {
		*ret_error = ctl_error_make(EXIT_FAILED, "not-ready",
					    "%s; run this command%s on a node that has the disks "
					    "of %s",
					    buf_str(&why), ctl_as_root(),
					    field_text(clone->source, "name"));
		return false;
	}
	json_array_extend(clone->read, chain);
	return true;
}

/* Why the disk cannot be cloned so; NULL: it can. */
static const char *disk_obstacle(const struct clone *clone, const struct foreign *foreign,
				 const json_t *disk)
{
	const json_t *volume = volume_holding(clone, field_text(disk, "source"));
	const char *target = field_text(disk, "target");
	_cleanup_(buf_free) struct buf why = { 0 };

	if (!volume)
		return "it is not on a volume, so its path may refer to a different disk on this "
		       "node";
	if (!text_valid_name(target, WIRE_NAME_MAX))
		return "its target must be a name like vda";
	if (clone->import.copies_n + clone->overlays_n + 1 >= IMPORT_COPIES_MAX)
		return "the VM has too many disks";
	if (clone->linked && volume_disk_is_for(volume))
		return "its volume cannot hold files, but a linked clone's disks must be files: "
		       "omit --linked";
	/* Placement and fencing know the volumes of a VM's disks, not those of backing files. */
	if (clone->linked && !field_is(volume, "target", clone->import.volume))
		return "a linked clone must be on the same volume as all disks of its template: "
		       "omit --linked";
	if (domain_import_check_copy(foreign, target, clone->linked ? "qcow2" : NULL, &why) < 0)
		return "it is encrypted or uses only part of a file. Such a disk must be a raw "
		       "file, and needs a full clone";
	return NULL;
}

static bool clone_take_disk(struct clone *clone, struct foreign *foreign, const json_t *disk,
			    struct ctl_error *ret_error)
{
	const char *target = field_text(disk, "target"), *format = field_text(disk, "format");
	const char *obstacle = disk_obstacle(clone, foreign, disk);
	_cleanup_(buf_free) struct buf said = { 0 };
	struct import *import = &clone->import;
	_cleanup_(freep) char *path = NULL;
	struct import_copy *copy;
	json_t *chain;

	if (obstacle) {
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid",
					    "the disk %s (%s) cannot be cloned: %s", target,
					    field_text(disk, "source"), obstacle);
		return false;
	}
	copy = clone->linked ? &clone->overlays[clone->overlays_n++]
			     : &import->copies[import->copies_n++];
	copy->format = clone->linked || strcmp(format, "qcow2") == 0 ? "qcow2" : "raw";
	copy->file = mem_printf("%s.%s", target, copy->format);
	chain = json_array();
	json_object_set_new(clone->chains, target, chain);
	if (!clone_take_image(clone, field_text(disk, "source"), format, copy, chain, ret_error))
		return false;
	path = import_place(import, copy->file);
	json_object_set_new(clone->sizes, path, json_integer((json_int_t)copy->image.size));
	ctl_say("%s: %s, %s %s", target, path, clone->linked ? "based on" : "a copy of",
		copy->image.path);
	domain_import_suit_copy(foreign, target, copy->format, &said);
	domain_import_move_disk(foreign, target, path, copy->format);
	import_say_lines(&said);
	return true;
}

static bool clone_take_disks(struct clone *clone, struct ctl_error *ret_error)
{
	_cleanup_(domain_import_freep) struct foreign *foreign = NULL;
	const char *xml = field_text(clone->source, "xml");
	char why[DOMAIN_WHY_SIZE];
	struct buf text = { 0 };
	const json_t *disk;
	size_t i;

	if (domain_import_read(xml, strlen(xml), &foreign, why, sizeof(why)) < 0) {
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "%s", why);
		return false;
	}
	json_array_foreach(source_disks(clone), i, disk)
		if (is_copied(disk) && !clone_take_disk(clone, foreign, disk, ret_error))
			return false;
	domain_import_write(foreign, &text);
	clone->import.xml = buf_steal_str(&text);
	return true;
}

/* A source that has never run has no variables yet; the clone gets its own at its first start. */
static bool clone_take_variables(struct clone *clone, struct ctl_error *ret_error)
{
	struct import *import = &clone->import;
	_cleanup_(freep) char *path =
		clone->chosen ? mem_strdup(field_text(clone->chosen, "variables"))
			      : domain_variables_path(import->xml, strlen(import->xml));
	struct import_copy *copy = &import->copies[import->copies_n];
	json_t *chain;
	bool ok;

	if (!domain_has_variables(import->xml, strlen(import->xml)))
		return true;
	import->has_place = true;
	if (!path || !volume_holding(clone, path)) {
		ctl_say("- the source's UEFI variables are not on a volume, so the clone gets new "
			"ones");
		return true;
	}
	if (!clone->chosen && access(path, F_OK) < 0 && errno == ENOENT &&
	    new_disk_volume_is_mounted(volume_holding(clone, path)))
		return true;
	*copy = (struct import_copy){ .format = "raw", .file = mem_strdup(VARIABLES_FILE) };
	import->copies_n++;
	chain = json_array();
	ok = clone_take_image(clone, path, "raw", copy, chain, ret_error);
	json_decref(chain);
	return ok;
}

/* ---- its definition ---- */

static bool some_vm_has_mac(const void *vms, const char *mac)
{
	return identity_of_mac(vms, mac);
}

static bool disk_is_seed(const json_t *disk)
{
	return field_true(disk, "readonly") && boot_medium_is_seed(field_text(disk, "source"));
}

/*
 * The seed of the source has its host name, its addresses and maybe its secrets. A copy keeps its
 * cache mode: some storage has no O_DIRECT.
 */
static void clone_settle_disks(const struct clone *clone, struct hardware *hardware)
{
	const json_t *disk;
	size_t i;

	json_array_foreach(source_disks(clone), i, disk) {
		const char *path = field_text(disk, "source");
		bool is_seed = disk_is_seed(disk);

		if (is_copied(disk) && *field_text(disk, "cache"))
			domain_clone_set_cache(hardware, field_text(disk, "target"),
					       field_text(disk, "cache"));
		if (is_seed)
			domain_edit_remove(hardware, WIRE__DOM_CHANGE__KIND__DISK,
					   field_text(disk, "target"));
		if (is_seed && !clone->gets_seed && !seed_is_asked(&clone->import.seed))
			ctl_say("- the cloud-init seed is not copied: without --cloud-init, the "
				"guest may keep the source's host name and keys. It may also have "
				"no network, because its MAC addresses are new");
		else if (!is_seed && *path && !is_copied(disk))
			ctl_say("%s: %s, shared with the source", field_text(disk, "target"), path);
	}
}

static bool clone_renew(struct clone *clone, struct ctl_error *ret_error)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	_cleanup_(buf_free) struct buf said = { 0 };
	char why[DOMAIN_WHY_SIZE], uuid[DOMAIN_UUID_SIZE], genid[DOMAIN_UUID_SIZE];
	struct import *import = &clone->import;
	_cleanup_(freep) char *nvram =
		mem_printf("%s/%s/" VARIABLES_FILE, import->volume, import_directory(import));
	const struct clone_identity identity = { import->name, uuid, genid, nvram, some_vm_has_mac,
						 import->vms };
	struct buf text = { 0 };

	if (!random_uuid(uuid, ret_error) || !random_uuid(genid, ret_error))
		return false;
	if (domain_edit_read(import->xml, strlen(import->xml), &hardware, why, sizeof(why)) < 0) {
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "%s", why);
		return false;
	}
	clone_settle_disks(clone, hardware);
	domain_clone_renew(hardware, &identity, &said);
	import_say_lines(&said);
	domain_edit_write(hardware, &text);
	free(import->xml);
	import->xml = buf_steal_str(&text);
	return true;
}

/* The source's seed is not compared: it has a sentence of its own, or a new one in its place. */
static void clone_say_losses(const struct clone *clone)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	const char *xml = field_text(clone->source, "xml");
	_cleanup_(buf_free) struct buf source = { 0 };
	char why[DOMAIN_WHY_SIZE];
	const json_t *disk;
	size_t i;

	if (domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)) < 0)
		return;
	json_array_foreach(source_disks(clone), i, disk)
		if (disk_is_seed(disk))
			domain_edit_remove(hardware, WIRE__DOM_CHANGE__KIND__DISK,
					   field_text(disk, "target"));
	domain_edit_write(hardware, &source);
	admission_say_losses(buf_str(&source), clone->import.xml);
}

/* The cluster gives a clone the other settings itself. */
static void clone_inherit_backups(struct clone *clone)
{
	static const char *const keys[] = { "backup_to", "backup_keep", "backup_skip", "backup" };
	struct cli_call *call = &clone->call;

	*call = *clone->import.call;
	clone->import.call = call;
	for (size_t i = 0; i < ARRAY_SIZE(keys) && call->given_n < CLI_GIVEN_MAX; i++) {
		const char *value = json_string_value(
			settings_field(clone->source, cli_key(call->command, keys[i])));

		if (!value || !*value || settings_call_sets(call, keys[i]))
			continue;
		argv_addf(&clone->inherited, "%s=%s", keys[i], value);
		call->given[call->given_n++] = (struct cli_given){
			cli_option(call->cli, call->command, "set", strlen("set")),
			clone->inherited.items[clone->inherited.count - 1]
		};
	}
}

static bool clone_try(struct clone *clone, struct ctl_error *ret_error)
{
	struct import *import = &clone->import;

	return definition_try_with(import->ctl, import->call, import->xml, clone->more, ret_error);
}

static bool clone_plan_snapshot(struct clone *clone, struct ctl_error *ret_error)
{
	const json_t *running = json_object_get(json_object_get(clone->source, "live"), "disks");
	const json_t *disk;
	size_t i;

	json_array_foreach(source_disks(clone), i, disk)
		if (running && is_copied(disk) &&
		    !vm_spec_device(running, "source", field_text(disk, "source")))
			return CTL_REFUSE(ret_error, "wrong-state",
					  "%s is not running with the disk %s of its definition, "
					  "so a snapshot would lack it: restart or stop the VM "
					  "first",
					  field_text(clone->source, "name"),
					  field_text(disk, "target"));
	json_object_set_new(json_object_get(clone->more, "clone_of"), "from_snapshot", json_true());
	return !clone->import.copies_n ||
	       source_snapshot_plan(&clone->snapshot, clone->import.ctl, clone->source, ret_error);
}

static bool clone_choose_snapshot(struct clone *clone, struct ctl_error *ret_error)
{
	const char *name = cli_value(clone->import.call, "snapshot");

	if (!name)
		return true;
	if (clone->linked)
		return CTL_BLAME(ret_error, "--linked",
				 "the clone of a snapshot is always a full copy: omit --linked");
	clone->chosen = source_snapshot_choose(&clone->snapshot, clone->import.ctl, clone->source,
					       name, ret_error);
	if (*field_text(clone->chosen, "image"))
		ctl_say("- the snapshot's memory is not copied, so the clone starts as after a "
			"power failure");
	else if (clone->chosen && !field_true(clone->chosen, "frozen"))
		ctl_say("- if the VM was running when the snapshot was taken, the clone starts as "
			"after a power failure");
	return clone->chosen;
}

/* All is looked at before anything is made. */
static bool clone_prepare(struct clone *clone, struct ctl_error *ret_error)
{
	struct import *import = &clone->import;

	import->name = cli_word(import->call, 1);
	if (!ctl_ask_object(import->ctl,
			    json_pack("{s:s,s:s}", "do", "vm", "name", cli_word(import->call, 0)),
			    &clone->source, ret_error) ||
	    !clone_choose_snapshot(clone, ret_error) ||
	    !import_ask_vms(import, ret_error) || !clone_check_name(clone, ret_error) ||
	    !clone_choose_volume(clone, ret_error) || !import_choose_directory(import, ret_error) ||
	    !clone_check_place(clone, ret_error) ||
	    !clone_take_disks(clone, ret_error) || !clone_take_variables(clone, ret_error) ||
	    !clone_renew(clone, ret_error) || !import_attach_seed(import, ret_error))
		return false;
	discard_offer_to_copies(import->volume, import_directory(import), &import->xml);
	clone_say_losses(clone);
	clone_inherit_backups(clone);
	source_image_stamp(clone->read, &clone->stamp);
	clone->more = json_pack(
		"{s:{s:I,s:I,s:s,s:O*}}", "clone_of", "vm", field_number(clone->source, "id"),
		"generation", field_number(clone->source, "generation"), "digest",
		field_text(json_object_get(clone->source, "essence"), "digest"), "chains",
		clone->linked ? clone->chains : NULL);
	if (clone->chosen)
		json_object_update_new(json_object_get(clone->more, "clone_of"),
				       json_pack("{s:b,s:I}", "from_snapshot", true, "snapshot",
						 clone->snapshot.id));
	else if (!clone->linked && field_is(clone->source, "phase", "run") &&
		 !field_true(clone->source, "unmanaged") && !field_true(clone->source, "parked") &&
		 !clone_plan_snapshot(clone, ret_error))
		return false;
	return clone_try(clone, ret_error);
}

/* ---- making it ---- */

/* --timeout is for the cluster, not for the copying. */
static void restart_timeout(struct ctl *ctl)
{
	if (ctl->timeout_ms)
		ctl->end_ms = clock_ms() + ctl->timeout_ms;
}

/* The images that were looked at are now below the snapshot, which has its own UEFI variables. */
static bool clone_take_snapshot(struct clone *clone, struct ctl_error *ret_error)
{
	json_auto_t *snapshot = NULL;

	if (!source_snapshot_take(&clone->snapshot, ret_error) ||
	    !(snapshot = source_snapshot_read(&clone->snapshot, ret_error)))
		return false;
	json_array_clear(clone->read);
	for (size_t i = 0; i < clone->import.copies_n; i++) {
		struct import_copy *copy = &clone->import.copies[i];
		_cleanup_(image_free) struct image seen = copy->image;
		const json_t *layer =
			vm_spec_device(json_object_get(snapshot, "layers"), "below", seen.path);
		const char *path = strcmp(copy->file, VARIABLES_FILE) == 0
					   ? field_text(snapshot, "variables")
					   : field_text(layer, "below");
		json_auto_t *chain = json_array();

		copy->image = (struct image){ 0 };
		if (!*path)
			return CTL_REFUSE(ret_error, "stale",
					  "the snapshot of %s does not cover %s: clone the VM "
					  "again, or stop it first",
					  clone->snapshot.vm_name, seen.path);
		if (!clone_take_image(clone, path, seen.format, copy, chain, ret_error))
			return false;
	}
	if (!field_true(snapshot, "frozen"))
		ctl_warn("the file systems of %s were not frozen by a guest agent, so the "
			 "clone starts as after a power failure", clone->snapshot.vm_name);
	buf_reset(&clone->stamp);
	source_image_stamp(clone->read, &clone->stamp);
	return true;
}

static bool finish_files(struct import *import, const char *directory, struct ctl_error *ret_error)
{
	struct clone *clone = (struct clone *)import;
	_cleanup_(buf_free) struct buf stamp = { 0 }, why = { 0 };
	json_auto_t *snapshot = NULL;

	for (size_t i = 0; i < clone->overlays_n; i++) {
		_cleanup_(freep) char *path =
			mem_printf("%s/%s", directory, clone->overlays[i].file);

		if (source_image_overlay(&clone->overlays[i].image, path, &why) == 0)
			continue;
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "cannot create %s: %s",
					    import->name, buf_str(&why));
		return false;
	}
	restart_timeout(import->ctl);
	if (!clone_try(clone, ret_error))
		return false;
	if (clone->snapshot.ctl &&
	    !(snapshot = source_snapshot_read(&clone->snapshot, ret_error)))
		return false;
	source_image_stamp(clone->read, &stamp);
	if (strcmp(buf_str(&stamp), buf_str(&clone->stamp)) == 0)
		return true;
	*ret_error = ctl_error_make(EXIT_FAILED, "stale",
				    "%s wrote to the disks of %s during cloning, so the copy may "
				    "be damaged: clone the VM again",
				    clone->snapshot.ctl ? "a merge or another program"
							: "another program",
				    field_text(clone->source, "name"));
	return false;
}

static void remove_own_file(struct clone *clone, const char *file)
{
	_cleanup_(freep) char *path = import_place(&clone->import, file);

	unlink(path);
}

/* The directory came to its place as a whole, so these files are nobody else's. */
static void clone_undo(struct clone *clone)
{
	_cleanup_(freep) char *directory = clone_directory(clone);
	struct import *import = &clone->import;

	if (import->kept)
		remove_own_file(clone, import->kept);
	for (size_t i = 0; i < import->copies_n; i++)
		remove_own_file(clone, import->copies[i].file);
	for (size_t i = 0; i < clone->overlays_n; i++)
		remove_own_file(clone, clone->overlays[i].file);
	if (import->seed.path)
		unlink(import->seed.path);
	rmdir(directory);
}

/* The record of the clone tells what it really has. */
static void clone_say_lost_settings(const struct clone *clone)
{
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	_cleanup_(buf_free) struct buf lost = { 0 };
	_cleanup_(json_decrefp) json_t *vm = NULL;
	const struct import *import = &clone->import;

	restart_timeout(import->ctl);
	if (ctl_ask_object(import->ctl, json_pack("{s:s,s:s}", "do", "vm", "name", import->name),
			   &vm, &error)) {
		/* A clone is meant not to be a template. */
		json_object_set(vm, "is_template", json_object_get(clone->source, "is_template"));
		/* It always inherits cpu, but its first start may turn the default to "defined". */
		json_object_set(vm, "cpu", json_object_get(clone->source, "cpu"));
		settings_compare(clone->source, vm, import->call, &lost);
	}
	if (lost.len)
		ctl_say("These settings are not copied from the source:%s", buf_str(&lost));
	settings_say_protection(clone->source, import->name);
}

static bool clone_has_files(const struct clone *clone)
{
	return clone->import.has_place && !cli_has(clone->import.call, "plan");
}

static void clone_release_source(struct clone *clone)
{
	restart_timeout(clone->import.ctl);
	job_defer_cancel(true);
	source_snapshot_remove(&clone->snapshot);
	job_defer_cancel(false);
}

/* A copy may have failed only because the snapshot's files were deleted. */
static void clone_blame_snapshot(struct clone *clone, struct ctl_error *error)
{
	struct ctl_error cause = { 0 };
	json_auto_t *snapshot = NULL;

	restart_timeout(clone->import.ctl);
	snapshot = source_snapshot_read(&clone->snapshot, &cause);
	if (!snapshot && strcmp(cause.code, "stale") == 0) {
		ctl_error_free(error);
		*error = cause;
	} else {
		ctl_error_free(&cause);
	}
}

bool clone_copy(struct clone *clone, struct ctl_error *ret_error)
{
	struct import *import = &clone->import;
	bool is_done;

	/* vm add of a linked clone's definition would not say what it is built on. */
	if (!clone->linked)
		import->kept = mem_printf("%s.xml", import->name);
	import->finish = finish_files;
	import->done = "cloned";
	if (!clone_has_files(clone))
		return !import->has_place || import_check_space(import, ret_error);
	job_begin(import->ctl, import->name);
	/* A cancel ends only the copy, so that the snapshot is always removed. */
	subprocess_hold_signals();
	job_defer_cancel(true);
	is_done = !clone->snapshot.ctl || clone->chosen || clone_take_snapshot(clone, ret_error);
	job_defer_cancel(false);
	is_done = is_done && import_copy_all(import, ret_error);
	if (!is_done && clone->chosen && !subprocess_interrupted())
		clone_blame_snapshot(clone, ret_error);
	if (is_done)
		job_no_return();
	else
		clone_release_source(clone);
	subprocess_let_signals();
	restart_timeout(import->ctl);
	return is_done;
}

void clone_settle(struct clone *clone, bool added, int exit)
{
	_cleanup_(freep) char *directory = clone_directory(clone);

	if (!clone_has_files(clone))
		return;
	if (added && clone->import.kept)
		remove_own_file(clone, clone->import.kept);
	else if (!added && (exit == EXIT_FAILED || exit == EXIT_NO_SUCH))
		clone_undo(clone);
	else if (!added)
		ctl_say("%s was kept, because the clone may have been added to the cluster. If "
			"clusterctl vm list does not show the clone, repeat the command for "
			"further instructions.", directory);
	clone_release_source(clone);
}

int clone_make(struct clone *clone)
{
	struct import *import = &clone->import;
	struct ctl_error error = { 0 };
	bool added;
	int exit;

	if (!clone_copy(clone, &error))
		return ctl_fail(import->ctl, &error);
	exit = definition_add_with(import->ctl, import->call, import->xml, clone->more, &added);
	if (added)
		clone_say_lost_settings(clone);
	clone_settle(clone, added, exit);
	return exit;
}

struct clone_draft clone_draft(const struct clone *clone)
{
	return (struct clone_draft){ clone->source, clone->import.xml, clone->more, clone->sizes };
}

bool clone_open(struct ctl *ctl, const struct cli_call *call, bool gets_seed, struct clone **ret,
		struct ctl_error *ret_error)
{
	_cleanup_(clone_freep) struct clone *clone = mem_new(struct clone);

	clone->linked = cli_has(call, "linked");
	clone->gets_seed = gets_seed;
	clone->chains = json_object();
	clone->sizes = json_object();
	clone->read = json_array();
	if (!definition_check_settings(call, ret_error) ||
	    !import_begin(&clone->import, ctl, call, ret_error) || !clone_prepare(clone, ret_error))
		return false;
	*ret = steal_ptr(clone);
	return true;
}
