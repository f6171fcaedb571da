/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A stopped VM gets the disks of a point. It keeps its own definition, in which one edit replaces
 * the paths; that edit is refused if the definition has changed since it was read.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/file.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/backup/restore.h"
#include "clusterctl/backup/restore_changes.h"
#include "clusterctl/backup/restore_device.h"
#include "clusterctl/backup/restore_tpm.h"
#include "clusterctl/client/confirm.h"
#include "clusterctl/client/volume.h"
#include "clusterctl/client/wait_operation.h"
#include "clusterctl/import/admission.h"
#include "clusterctl/report/change.h"
#include "clusterctl/report/show.h"
#include "clusterctl/vm/clone/random_uuid.h"
#include "clusterctl/vm/identity.h"
#include "clusterctl/vm/lvm_disk.h"
#include "domain/boot_medium.h"
#include "domain/clone.h"
#include "domain/device/former.h"
#include "domain/device/tpm.h"
#include "domain/metadata.h"

struct in_place {
	struct restore *restore;
	json_t *vm;		/* its record, before anything was copied */
	json_t *old_files;	/* paths */
	json_t *notes;		/* sentences about what has changed since the point */
	char *tpm;		/* the directory of its TPM's copies; NULL: the TPM stays */
};

static void in_place_free(struct in_place *place)
{
	json_decref(place->vm);
	json_decref(place->old_files);
	json_decref(place->notes);
	free(place->tpm);
}

static const json_t *present_disks(const struct in_place *place)
{
	return json_object_get(json_object_get(place->vm, "essence"), "disks");
}

static const json_t *present_disk(const struct in_place *place, const char *target)
{
	const json_t *disk;
	size_t i;

	json_array_foreach(present_disks(place), i, disk)
		if (field_is(disk, "target", target))
			return disk;
	return NULL;
}

/* ---- whether it can ---- */

static bool vm_is_at_rest(const json_t *vm, struct ctl_error *ret_error)
{
	const char *name = field_text(vm, "name");

	if (*field_text(vm, "image"))
		*ret_error = ctl_error_make(EXIT_FAILED, "wrong-state",
					    "%s has saved memory that is only valid with its "
					    "current disks: start and stop the VM first, or use "
					    "--as NAME",
					    name);
	else if (!field_is(vm, "wanted", "stopped") ||
		 json_array_size(json_object_get(vm, "maybe")))
		*ret_error = ctl_error_make(EXIT_FAILED, "wrong-state",
					    "%s is not stopped: run clusterctl vm stop %s first, "
					    "or use --as NAME", name,
					    name);
	else if (json_is_object(json_object_get(json_object_get(vm, "backup"), "job")) ||
		 json_is_object(json_object_get(vm, "disk_move")))
		*ret_error = ctl_error_make(EXIT_FAILED, "busy",
					    "%s is being backed up, or one of its disks is being "
					    "moved: wait until that has finished", name);
	else if (json_array_size(json_object_get(vm, "snapshots")))
		*ret_error = ctl_error_make(EXIT_FAILED, "wrong-state",
					    "%s has snapshots, which are part of its current "
					    "disks: remove them first (clusterctl vm snapshot list "
					    "%s), or use --as NAME", name, name);
	else
		return true;
	return false;
}

static bool ask_resting_vm(struct ctl *ctl, const char *name, json_t **ret_vm,
			   struct ctl_error *ret_error)
{
	return ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "vm", "name", name), ret_vm,
			      ret_error) &&
	       vm_is_at_rest(*ret_vm, ret_error);
}

static bool find_vm(struct in_place *place, struct ctl_error *ret_error)
{
	struct restore *restore = place->restore;
	struct import *import = &restore->import;

	if (*import->ctl->owner_of &&
	    strcmp(import->ctl->owner_of, restore->found.point->uuid) != 0) {
		*ret_error = ctl_error_make(EXIT_DENIED, "denied", "%s is a backup of another VM "
					    "that had this name: ask an administrator",
					    restore->found.point->name);
		return false;
	}
	import->name = identity_of_uuid(import->vms, restore->found.point->uuid);
	if (import->name)
		return ask_resting_vm(import->ctl, import->name, &place->vm, ret_error);
	*ret_error = ctl_error_make(EXIT_FAILED, "invalid",
				    "the cluster has no VM with UUID %s (the UUID that %s has in "
				    "the backup): omit --in-place to recreate the VM",
				    restore->found.point->uuid,
				    restore->found.name);
	return false;
}

/* ---- which present disk gets which disk of the point ---- */

/* The name of the point keeps a new file from taking the path of an old one that is lost. */
static char *restored_stem(const struct in_place *place, const char *what)
{
	return mem_printf("%s-%s", what, place->restore->found.point->name);
}

/*
 * Whether the disk has the image of this disk of the point, or that of an earlier restore of it. A
 * path of another site says nothing about the files here.
 */
static bool has_image(const struct in_place *place, const json_t *disk,
		      const struct backup_disk *then)
{
	_cleanup_(freep) char *stem = restored_stem(place, then->target);
	const char *file = strrchr(field_text(disk, "source"), '/');

	return file && (strncmp(file + 1, stem, strlen(stem)) == 0 ||
			(!place->restore->found.point->from[0] &&
			 field_is(disk, "source", then->source)));
}

/* NULL: no present disk has that image. */
static const json_t *disk_with_image(const struct in_place *place, const struct backup_disk *then)
{
	const json_t *disk = present_disk(place, then->target);
	size_t i;

	if (has_image(place, disk, then))
		return disk;
	json_array_foreach(present_disks(place), i, disk)
		if (has_image(place, disk, then))
			return disk;
	return NULL;
}

static bool was_in_point(const struct in_place *place, const json_t *disk)
{
	const struct backup_point *point = place->restore->found.point;

	for (size_t i = 0; disk && i < point->n_disks; i++)
		if (disk_with_image(place, &point->disks[i]) == disk)
			return true;
	return false;
}

/* It stays on the bus of `taken`. The caller frees it; NULL: there is none. */
static char *find_free_target(const struct in_place *place, const char *taken)
{
	char target[HARDWARE_TARGET_SIZE];

	snprintf(target, sizeof(target), "%.2sa", taken);
	while (present_disk(place, target) || restore_disk(place->restore, target) ||
	       backup_point_disk(place->restore->found.point, target))
		if (!domain_edit_next_target(target))
			return NULL;
	return mem_strdup(target);
}

static void add_note(struct in_place *place, json_t *note)
{
	json_array_append_new(place->notes, note);
}

/*
 * A disk that was removed and added again may have another target today, so it is known by its
 * image. A new path under the old target is mostly that of a move or a restore, but nothing
 * proves that.
 */
static bool aim_at_own_disk(struct in_place *place, struct restore_file *file,
			    struct ctl_error *ret_error)
{
	const struct backup_point *point = place->restore->found.point;
	const struct backup_disk *then = backup_point_disk(point, file->copy.what);
	const json_t *own = disk_with_image(place, then);
	const json_t *there = present_disk(place, then->target);
	char *target;

	if (own == there)
		return true;
	if (!own && !was_in_point(place, there)) {
		if (*then->source && !point->from[0])
			add_note(place,
				 json_sprintf("Disk %s was %s at the time of the backup, and is "
					      "now %s. If these are two different disks, restore "
					      "the old one to a file instead: use --disk %s --to "
					      "FILE.",
					      then->target, then->source,
					      field_text(there, "source"), then->target));
		return true;
	}
	target = own ? mem_strdup(field_text(own, "target"))
		     : find_free_target(place, then->target);
	if (!target) {
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid",
					    "%s is now a different disk, and no other disk target "
					    "is free: restore the old disk to a file with --disk "
					    "%s --to FILE",
					    then->target, then->target);
		return false;
	}
	add_note(place, own ? json_sprintf("Disk %s of the restore point is now attached as %s, "
					   "and will be restored there.", then->target, target)
			    : json_sprintf("Disk %s of the restore point will be restored as %s, "
					   "because %s is now a different disk.",
					   then->target, target,
					   then->target));
	free(file->copy.what);
	file->copy.what = target;
	return true;
}

/* ---- its new definition ---- */

static bool refuse_edit(const char *why, struct ctl_error *ret_error)
{
	*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "%s", why);
	return false;
}

static bool is_on_volume(const struct in_place *place, const char *path)
{
	return volume_of_file(place->restore->import.volumes, path);
}

/*
 * The path on whose volume a file belongs: the one that it replaces, the one that it had, or that
 * of another disk. A CD drive says nothing about that.
 */
static const char *path_of_home(const struct in_place *place, const char *what, const char *old)
{
	const struct restore *restore = place->restore;
	const struct backup_disk *then = backup_point_disk(restore->found.point, what);
	const json_t *disk;
	size_t i;

	if (is_on_volume(place, old))
		return old;
	if (then && !restore->found.point->from[0] && is_on_volume(place, then->source))
		return then->source;
	if (*old)
		return old;
	json_array_foreach(present_disks(place), i, disk)
		if (!field_true(disk, "cdrom") && is_on_volume(place, field_text(disk, "source")))
			return field_text(disk, "source");
	return restore->files[0].path ?: "";
}

/* what: the file's name in the point. */
static bool place_beside(struct in_place *place, struct restore_file *file, const char *what,
			 const char *old, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *stem = restored_stem(place, what);

	if (*old && !restore_old_file_is_needed(place->restore, old) &&
	    (access(old, F_OK) == 0 || errno != ENOENT))
		json_array_append_new(place->old_files, json_string(old));
	return restore_place(place->restore, file, path_of_home(place, what, old), stem, ret_error);
}

static bool replace_disk(struct in_place *place, struct foreign *foreign, struct restore_file *file,
			 struct ctl_error *ret_error)
{
	const char *target, *format = file->copy.format;
	_cleanup_(buf_free) struct buf said = { 0 };
	const json_t *disk;

	if (!aim_at_own_disk(place, file, ret_error))
		return false;
	target = file->copy.what;
	disk = present_disk(place, target);
	if (!disk && *place->restore->import.ctl->owner_of) {
		*ret_error = ctl_error_make(EXIT_DENIED, "denied", "the restore point has the disk "
					    "%s, which the VM no longer has, and only an "
					    "administrator may add it again: choose the other "
					    "disks with --disk", file->in_point);
		return false;
	}
	if (field_true(disk, "cdrom") || field_true(disk, "shareable")) {
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid",
					    "%s is now %s: restore that disk with --to FILE, and "
					    "the others with --disk",
					    target, field_true(disk, "cdrom") ? "a CD drive"
									      : "shared");
		return false;
	}
	if (text_list_has(field_text(json_object_get(place->vm, "backup"), "skip"), target))
		return refuse_edit("a disk of the restore point would replace one that is in "
				   "backup_skip: choose the other disks with --disk", ret_error);
	if (disk && domain_import_check_copy(foreign, target, format, &said) < 0)
		return refuse_edit(buf_str(&said), ret_error);
	if (!place_beside(place, file, file->in_point, field_text(disk, "source"), ret_error))
		return false;
	if (!disk)
		return true;
	domain_import_suit_copy(foreign, target, file->copy.format, &said);
	domain_import_move_disk(foreign, target, file->path, file->copy.format);
	import_say_lines(&said);
	return true;
}

static bool replace_variables(struct in_place *place, struct foreign *foreign,
			      struct ctl_error *ret_error)
{
	const char *xml = field_text(place->vm, "xml");
	_cleanup_(freep) char *old = domain_variables_path(xml, strlen(xml));
	struct restore_file *file = restore_variables(place->restore);

	if (!file || !domain_has_variables(xml, strlen(xml)))
		return true;
	if (!place_beside(place, file, file->copy.what, old ? old : "", ret_error))
		return false;
	domain_import_move_nvram(foreign, file->path, true);
	return true;
}

/* The VM keeps the seed that it has, unless that file is gone. */
static bool replace_lost_seed(struct in_place *place, struct foreign *foreign,
			      struct ctl_error *ret_error)
{
	struct restore_file *file = place->restore->seed;
	const char *old = file ? field_text(present_disk(place, file->copy.what), "source") : "";

	if (!boot_medium_is_seed(old) || access(old, F_OK) == 0 || errno != ENOENT)
		return true;
	if (!restore_place(place->restore, file, old, SEED_STEM, ret_error))
		return false;
	domain_import_move_disk(foreign, file->copy.what, file->path, file->copy.format);
	return true;
}

/* A disk keeps its cache mode, and one that was removed since comes back as it was. */
static void settle_disk(const struct in_place *place, struct hardware *hardware,
			const struct restore_file *file)
{
	const json_t *disk = present_disk(place, file->copy.what);

	if (*field_text(disk, "cache"))
		domain_clone_set_cache(hardware, file->copy.what, field_text(disk, "cache"));
	if (disk)
		return;
	domain_edit_add_disk(hardware, &(struct edit_disk){ .path = file->path,
							    .format = file->copy.format,
							    .target = file->copy.what });
	if (place->restore->definition)
		domain_former_return_disk(hardware, place->restore->definition,
					  (struct former_disk){ file->in_point, file->copy.what });
}

static bool edit_definition(struct in_place *place, struct ctl_error *ret_error)
{
	_cleanup_(domain_import_freep) struct foreign *foreign = NULL;
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	char why[DOMAIN_WHY_SIZE], genid[DOMAIN_UUID_SIZE];
	_cleanup_(buf_free) struct buf text = { 0 };
	const char *xml = field_text(place->vm, "xml");
	struct restore *restore = place->restore;

	if (!restore->disks_n)
		return refuse_edit("all disks of the restore point are now in backup_skip, which a "
				   "restore in place never touches: use --as NAME", ret_error);
	if (domain_import_read(xml, strlen(xml), &foreign, why, sizeof(why)) < 0)
		return refuse_edit(why, ret_error);
	for (size_t i = 0; i < restore->disks_n; i++)
		if (!replace_disk(place, foreign, &restore->files[i], ret_error))
			return false;
	if (!replace_variables(place, foreign, ret_error) ||
	    !replace_lost_seed(place, foreign, ret_error) || !random_uuid(genid, ret_error))
		return false;
	domain_import_write(foreign, &text);
	if (domain_edit_read(buf_str(&text), text.len, &hardware, why, sizeof(why)) < 0)
		return refuse_edit(why, ret_error);
	for (size_t i = 0; i < restore->disks_n; i++)
		settle_disk(place, hardware, &restore->files[i]);
	if (restore->seed && restore->seed->path)
		settle_disk(place, hardware, restore->seed);
	restore_devices_define(restore, hardware);
	domain_clone_renew_genid(hardware, genid);
	buf_reset(&text);
	domain_edit_write(hardware, &text);
	restore->import.xml = buf_steal_str(&text);
	admission_say_losses(xml, restore->import.xml);
	place->tpm = restore->tpm.len ? tpm_directory_in(xml) : NULL;
	restore_changes_note(restore, hardware, present_disks(place), place->tpm, place->notes);
	return true;
}

/* ---- the whole ---- */

static json_t *in_place_steps(const struct in_place *place)
{
	struct restore *restore = place->restore;
	json_t *steps = json_array(), *disk;
	_cleanup_(buf_free) struct buf targets = { 0 };
	json_int_t at_ms = (json_int_t)restore->found.point->at_ms;
	char time[SHOW_TIME_SIZE];
	size_t i;

	for (i = 0; i < restore->disks_n; i++)
		buf_printf(&targets, "%s%s", i ? ", " : "", restore->files[i].copy.what);
	json_array_append_new(steps, consequence_dated(at_ms, consequence(SEVERITY_LOSS,
		"%s will be rolled back to %s (%s%s), and will no longer see the data written "
		"after that time. The old images will be kept.", restore->import.name,
		show_time(time, at_ms), buf_str(&targets), place->tpm ? " and its TPM" : "")));
	json_array_extend(steps, place->notes);
	json_array_foreach(present_disks(place), i, disk)
		if (!field_true(disk, "cdrom") && !field_true(disk, "readonly") &&
		    !restore_disk(restore, field_text(disk, "target")))
			json_array_append_new(steps, json_sprintf("Disk %s will be left unchanged.",
								  field_text(disk, "target")));
	json_array_append_new(steps, json_string(restore_old_guest));
	return steps;
}

static bool send_edit(const struct in_place *place, bool is_plan, json_t **ret_verdict,
		      struct ctl_error *ret_error)
{
	const struct import *import = &place->restore->import;
	json_t *digest = json_object_get(json_object_get(place->vm, "essence"), "digest");
	_cleanup_(freep) char *trial = is_plan ? restore_devices_leave_out(place->restore) : NULL;

	return ctl_change(import->ctl,
			  json_pack("{s:s,s:s,s:s,s:O*,s:o*,s:b}", "do", "vm-edit", "name",
				    import->name, "xml", trial ? trial : import->xml, "digest",
				    digest, "plan", is_plan ? json_true() : NULL, "strict", false),
			  ret_verdict, ret_error);
}

/* The TPM follows the edit: the present disks must never meet an earlier TPM. */
static bool put_tpm_back(struct in_place *place)
{
	_cleanup_(freep) char *copy = NULL, *before = NULL;
	int r = place->tpm ? restore_tpm_put(place->tpm, &place->restore->tpm, &copy, &before) : 0;

	if (before)
		json_array_append_new(place->old_files, json_string(before));
	if (r < 0)
		ctl_warn("the disks were restored, but the TPM state was not: %s: %s",
			 place->tpm, strerror(-r));
	return r == 0;
}

static int in_place_conclude(const struct in_place *place, json_t *verdict, json_t *steps)
{
	const struct import *import = &place->restore->import;
	const struct change change = { .name = import->name, .done = "%s was restored and is "
		"powered off" };
	_cleanup_(freep) char *old = show_texts(place->old_files);
	const json_t *path, *lvm = NULL;
	size_t i;
	int exit;

	json_object_update_new(verdict, restore_answer(place->restore));
	json_object_set(verdict, "old_files", place->old_files);
	json_object_set(verdict, "steps", steps);
	exit = change_finish(import->ctl, verdict, &change);
	if (*old)
		ctl_say("Its old files are kept until you delete them: %s", old);
	json_array_foreach(place->old_files, i, path) {
		const char *name = volume_disk_name(import->volumes, json_string_value(path), &lvm);

		if (name)
			ctl_say("To delete that disk, run clusterctl volume set %s drop=%s",
				field_text(lvm, "name"), name);
	}
	return exit;
}

/* The VM's schedule may have begun a backup during the copy, which must not be lost for that. */
static bool await_resting_vm(struct ctl *ctl, const char *name, struct ctl_error *ret_error)
{
	for (;;) {
		_cleanup_(json_decrefp) json_t *vm = NULL, *operation = NULL;
		json_int_t op;

		if (!ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "vm", "name", name), &vm,
				    ret_error))
			return false;
		op = field_number(json_object_get(json_object_get(vm, "backup"), "job"), "op");
		if (!op)
			return vm_is_at_rest(vm, ret_error);
		if (!wait_operation(ctl, op, &operation, ret_error))
			return false;
	}
}

static int switch_disks_and_tpm(struct in_place *place, json_t *steps)
{
	struct restore *restore = place->restore;
	struct ctl_error error = { 0 };
	json_t *verdict = NULL;
	bool has_tpm;
	int exit;

	if (!send_edit(place, false, &verdict, &error)) {
		exit = ctl_fail(restore->import.ctl, &error);
		if (!restore_give_up(restore, exit) && place->tpm)
			ctl_warn("the disks may have been restored, but the TPM state was "
				 "not: repeat the command before you start %s.",
				 restore->import.name);
		return exit;
	}
	has_tpm = put_tpm_back(place);
	exit = in_place_conclude(place, verdict, steps);
	return has_tpm ? exit : EXIT_FAILED;
}

static int in_place_switch(struct in_place *place, json_t *steps)
{
	static const int ending[] = { SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGPIPE };
	struct restore *restore = place->restore;
	struct ctl *ctl = restore->import.ctl;
	struct ctl_error error = { 0 };
	sigset_t held, before;
	int exit;

	if (!restore_make_files(restore, &error) ||
	    !await_resting_vm(ctl, restore->import.name, &error)) {
		restore_give_up(restore, EXIT_FAILED);
		return ctl_fail(ctl, &error);
	}
	if (!place->tpm)
		return switch_disks_and_tpm(place, steps);
	/* No signal parts the two steps. For SIGKILL and a node's death, words have to do. */
	ctl_say("Restoring the disks of %s, then its TPM state. If this command is interrupted "
		"now, repeat it before you start the VM.", restore->import.name);
	sigemptyset(&held);
	for (size_t i = 0; i < ARRAY_SIZE(ending); i++)
		sigaddset(&held, ending[i]);
	sigprocmask(SIG_BLOCK, &held, &before);
	exit = switch_disks_and_tpm(place, steps);
	sigprocmask(SIG_SETMASK, &before, NULL);
	return exit;
}

/* Files are checked when they are made. A disk on an lvm volume takes its whole size. */
static bool devices_suit_owner(const struct restore *restore, struct ctl_error *ret_error)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < restore->disks_n; i++) {
		const struct restore_file *file = &restore->files[i];
		const json_t *volume = field_find(restore->import.volumes, "target", file->volume);
		uint64_t free_mib = (uint64_t)field_number(volume, "free_mib");

		bytes += file->copy.is_device ? file->copy.image.size : 0;
		if (file->copy.is_device &&
		    !import_suits_owner(&restore->import, file->volume, bytes, free_mib << 20,
					ret_error))
			return false;
	}
	return true;
}

/* Restores at the same time would all find the same free room. The lock ends with the process. */
static bool is_only_restore_of_owner(const struct ctl *ctl, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *path = mem_printf("%s.%s", ctl->socket, ctl->owner_of);
	int fd = *ctl->owner_of ? open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600) : -1;

	if (!*ctl->owner_of || (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0))
		return true;
	*ret_error = errno == EWOULDBLOCK
			     ? ctl_error_make(EXIT_FAILED, "busy", "the VM is already being "
					      "restored: wait until that has finished")
			     : ctl_error_make(EXIT_FAILED, "failed", "%s: %s", path,
					      strerror(errno));
	if (fd >= 0)
		close(fd);
	return false;
}

int restore_in_place(struct restore *restore)
{
	_cleanup_(in_place_free) struct in_place place = { restore, .old_files = json_array(),
							   .notes = json_array() };
	_cleanup_(json_decrefp) json_t *verdict = NULL, *steps = NULL;
	const struct cli_call *call = restore->import.call;
	struct ctl_error error = { 0 };

	if (!find_vm(&place, &error) || !edit_definition(&place, &error) ||
	    !send_edit(&place, true, &verdict, &error) || !restore_check_space(restore, &error) ||
	    !devices_suit_owner(restore, &error) ||
	    (!cli_has(call, "plan") && !is_only_restore_of_owner(restore->import.ctl, &error)))
		return ctl_fail(restore->import.ctl, &error);
	steps = in_place_steps(&place);
	ctl_tell_steps(steps);
	if (cli_has(call, "plan"))
		return in_place_conclude(&place, steal_ptr(verdict), steps);
	if (!cli_has(call, "yes") &&
	    !(confirm_can_ask("--yes") &&
	      confirm_ask("Type the name of the VM to restore it", restore->import.name)))
		return EXIT_FAILED;
	return in_place_switch(&place, steps);
}
