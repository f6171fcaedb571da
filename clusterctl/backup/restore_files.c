/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The files of a restore on their way to volumes. */
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/backup/restore.h"
#include "clusterctl/backup/restore_device.h"
#include "clusterctl/client/job.h"
#include "clusterctl/vm/lvm_disk.h"
#include "clusterctl/vm/new_disk.h"
#include "domain/definition.h"
#include "domain/device/tpm.h"
#include "domain/volume_path.h"
#include "process/clock.h"

const char restore_old_guest[] =
	"The guest's clock may be out of date, as may its machine password if it is in a Windows "
	"domain.";

/* ---- where to ---- */

static const char uefi_needs_file[] = "UEFI keeps its variables";

static bool volume_takes_files(const json_t *volume)
{
	return !volume_disk_is_for(volume) && !field_true(volume, "for_backups");
}

static const json_t *volume_asked_for(const struct import *import, const char *name,
				      struct ctl_error *ret_error)
{
	const json_t *volume;
	size_t i;

	json_array_foreach(import->volumes, i, volume) {
		if (!field_is(volume, "name", name))
			continue;
		if (!field_true(volume, "for_backups"))
			return volume;
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid",
					    "volume %s is for backups and cannot hold VMs", name);
		return NULL;
	}
	*ret_error = ctl_error_no_such(name, "there is no volume '%s'", name);
	return NULL;
}

static const json_t *volume_by_default(const struct import *import, const char *what,
				       const char *beside, struct ctl_error *ret_error)
{
	_cleanup_(buf_free) struct buf names = { 0 };
	const json_t *volume, *last = NULL, *with_files = NULL;
	size_t i, n = 0, n_with_files = 0;

	json_array_foreach(import->volumes, i, volume) {
		const char *target = field_text(volume, "target");

		if (field_true(volume, "for_backups"))
			continue;
		if (*target && domain_path_on_volume(beside, &target, 1, NULL))
			return volume;
		buf_printf(&names, "%s%s", n++ ? ", " : "", field_text(volume, "name"));
		last = volume;
		with_files = volume_takes_files(volume) ? volume : with_files;
		n_with_files += volume_takes_files(volume);
	}
	if (n == 1 || n_with_files == 1)
		return n == 1 ? last : with_files;
	*ret_error = n ? ctl_error_make(EXIT_USAGE, "invalid",
					"%s was not on a volume of this cluster: choose a volume "
					"for the disks with --volume: %s", what, buf_str(&names))
		       : ctl_error_make(EXIT_FAILED, "not-ready",
					"the cluster has no volume that can hold the disks: add "
					"one with clusterctl volume add");
	return NULL;
}

/* A VM that was removed may have left its directory, whose files stay as they are. */
static void import_aim(struct import *import, const char *volume)
{
	_cleanup_(freep) char *directory = mem_printf("%s/%s", volume, import_directory(import));
	struct stat st;

	import->volume = volume;
	import->joins = lstat(directory, &st) == 0;
}

/* The renamed VM may name files in its directory that its first start has yet to make. */
static bool takes_former_name(const struct import *import)
{
	const json_t *vm;
	size_t i;

	json_array_foreach(import->vms, i, vm)
		if (field_lists(json_object_get(vm, "former_names"), import->name))
			return true;
	return false;
}

/* The variables of UEFI and the seed cannot follow a disk to an lvm volume. */
static const json_t *volume_with_files(const struct import *import, const char *needs_file,
				       struct ctl_error *ret_error)
{
	const json_t *volume;
	size_t i;

	json_array_foreach(import->volumes, i, volume)
		if (volume_takes_files(volume))
			return volume;
	*ret_error = ctl_error_make(EXIT_FAILED, "not-ready",
				    "%s in a file, but no volume can hold files: add a dir:, nfs: "
				    "or GFS2 volume", needs_file);
	return NULL;
}

char *restore_place_new_variables(struct restore *restore, struct ctl_error *ret_error)
{
	struct import *import = &restore->import;
	const json_t *volume =
		import->volume ? NULL : volume_with_files(import, uefi_needs_file, ret_error);
	_cleanup_(freep) char *file = NULL;

	if (import->volume) {
		file = import_free_file(import, "nvram", "raw");
		return import_place(import, file);
	}
	/* The VM has no directory there. */
	return volume ? new_disks_free_place(&restore->devices, import->volumes, "nvram", "raw")
		      : NULL;
}

/* The seed of --cloud-init is made, not copied. */
static bool is_new_seed(const struct restore *restore, const struct restore_file *file)
{
	return file == restore->seed && seed_is_asked(&restore->import.seed);
}

bool restore_place(struct restore *restore, struct restore_file *file, const char *beside,
		   const char *stem, struct ctl_error *ret_error)
{
	struct import *import = &restore->import;
	const char *name = cli_value(import->call, "volume");
	const json_t *volume = name ? volume_asked_for(import, name, ret_error)
				    : volume_by_default(import, file->copy.what, beside, ret_error);
	_cleanup_(freep) char *marked = mem_printf("%s%s", stem, restore->mark);
	char size[TEXT_QUANTITY_SIZE];

	if (volume_disk_is_for(volume) && file == restore_variables(restore))
		volume = volume_with_files(import, uefi_needs_file, ret_error);
	else if (volume_disk_is_for(volume) && file == restore->seed)
		volume = volume_with_files(import, "cloud-init keeps its seed", ret_error);
	if (!volume)
		return false;
	if (!new_disk_check_mounted(volume, "restore on a node that has it mounted, or choose "
				    "another volume with --volume", ret_error))
		return false;
	if (volume_disk_is_for(volume))
		return restore_device_place(restore, file, volume, marked, ret_error);
	file->volume = field_text(volume, "target");
	import->volume = file->volume;
	if (takes_former_name(import) && !import_choose_directory(import, ret_error))
		return false;
	import_aim(import, file->volume);
	/* A seed is known by its name. */
	file->copy.file = file == restore->seed
				  ? import_free_file(import, SEED_STEM, SEED_END)
				  : import_free_file(import, marked, file->copy.format);
	file->path = import_place(import, file->copy.file);
	if (is_new_seed(restore, file))
		ctl_say("%s: %s", file->copy.what, file->path);
	else
		ctl_say("%s: %s (%s)", file->copy.what, file->path,
			text_format_bytes(size, file->copy.image.size));
	return true;
}

/* ---- copying ---- */

static bool file_goes_to(const struct restore_file *file, const char *volume)
{
	return file->path && file->volume == volume;
}

/* The import only borrows the copies. */
static void lend_copies(struct restore *restore, const char *volume)
{
	struct import *import = &restore->import;

	import_aim(import, volume);
	for (size_t i = 0; i < restore->files_n; i++)
		if (file_goes_to(&restore->files[i], volume) &&
		    !is_new_seed(restore, &restore->files[i]))
			import->copies[import->copies_n++] = restore->files[i].copy;
}

bool restore_check_space(struct restore *restore, struct ctl_error *ret_error)
{
	bool ok;

	if (!cli_has(restore->import.call, "plan") && !restore->is_outline)
		return true;
	ok = new_disks_plan_devices(&restore->devices, restore->import.ctl, ret_error);
	for (size_t i = 0; ok && i < restore->files_n; i++) {
		const struct restore_file *file = &restore->files[i];
		size_t first = 0;

		if (!file->path || file->copy.is_device)
			continue;
		while (!file_goes_to(&restore->files[first], file->volume))
			first++;
		if (first < i)
			continue;
		lend_copies(restore, file->volume);
		ok = import_check_space(&restore->import, ret_error);
		restore->import.copies_n = 0;
	}
	return ok;
}

static bool fill_volume(struct restore *restore, const char *volume, struct ctl_error *ret_error)
{
	struct import *import = &restore->import;
	char *new_seed = import->seed.path;
	bool ok;

	lend_copies(restore, volume);
	/* The import would write the seed to each volume. */
	if (new_seed && !file_goes_to(restore->seed, volume))
		import->seed.path = NULL;
	import->done = "restored";
	ok = import_copy_all(import, ret_error);
	import->seed.path = new_seed;
	import->copies_n = 0;
	for (size_t i = 0; ok && i < restore->files_n; i++)
		restore->files[i].has_landed |= file_goes_to(&restore->files[i], volume);
	return ok;
}

static void remove_landed(struct restore *restore)
{
	restore_devices_undo(restore);
	for (size_t i = 0; i < restore->files_n; i++) {
		struct restore_file *file = &restore->files[i];
		_cleanup_(freep) char *directory = NULL;

		file->has_landed &= !file->copy.is_device;
		if (!file->has_landed)
			continue;
		directory = mem_printf("%s/%s", file->volume, import_directory(&restore->import));
		unlink(file->path);
		rmdir(directory);
		file->has_landed = false;
	}
}

bool restore_make_files(struct restore *restore, struct ctl_error *ret_error)
{
	struct ctl *ctl = restore->import.ctl;

	if (!restore_check_sums(restore, ret_error) || !restore_devices_fill(restore, ret_error))
		return false;
	for (size_t i = 0; i < restore->files_n; i++) {
		const struct restore_file *file = &restore->files[i];

		if (!file->path || file->has_landed ||
		    fill_volume(restore, file->volume, ret_error))
			continue;
		remove_landed(restore);
		return false;
	}
	if (!restore_point_is_still_there(restore, ret_error)) {
		remove_landed(restore);
		return false;
	}
	job_no_return();
	found_point_release(&restore->found);
	/* --timeout is for the cluster, not for the copying. */
	if (ctl->timeout_ms)
		ctl->end_ms = clock_ms() + ctl->timeout_ms;
	return true;
}

bool restore_give_up(struct restore *restore, int exit)
{
	if (exit == EXIT_FAILED || exit == EXIT_NO_SUCH || exit == EXIT_DENIED) {
		remove_landed(restore);
		return true;
	}
	for (size_t i = 0; i < restore->files_n; i++)
		if (restore->files[i].has_landed)
			ctl_say("%s was kept, because the cluster may be using it. Check with "
				"clusterctl vm disk list: if the VM has its old disks or no disks, "
				"delete this file and repeat the command.",
				restore->files[i].path);
	return false;
}

/* ---- the rest ---- */

/* A VM whose disks are built on that image; NULL: there is none. */
static const char *vm_built_on(const json_t *vms, const char *image)
{
	const json_t *vm, *disk;
	size_t v, d;

	json_array_foreach(vms, v, vm)
		json_array_foreach(json_object_get(json_object_get(vm, "essence"), "disks"), d,
				   disk)
			if (field_lists(json_object_get(disk, "chain"), image))
				return field_text(vm, "name");
	return NULL;
}

/* A VM that an older version has restored shares the seed of its original. NULL: there is none. */
static const char *other_vm_with(const struct restore *restore, const char *image)
{
	const json_t *vm, *disk;
	size_t v, d;

	json_array_foreach(restore->import.vms, v, vm)
		json_array_foreach(json_object_get(json_object_get(vm, "essence"), "disks"), d,
				   disk)
			if (field_is(disk, "source", image) &&
			    !field_is(vm, "uuid", restore->found.point->uuid))
				return field_text(vm, "name");
	return NULL;
}

bool restore_old_file_is_needed(const struct restore *restore, const char *path)
{
	const char *clone = vm_built_on(restore->import.vms, path);
	const char *user = other_vm_with(restore, path);

	if (clone)
		ctl_say("Do not delete %s: %s is based on it", path, clone);
	else if (user)
		ctl_say("Do not delete %s: %s uses it", path, user);
	return clone || user;
}

char *restore_tpm_directory(const struct restore *restore)
{
	const struct import *import = &restore->import;
	const struct domain_rules rules = { .volumes = import->home.volumes,
					    .volumes_n = import->home.volumes_n,
					    .tpm = DOMAIN_TPM_COPIED };
	_cleanup_(domain_freep) struct domain *domain = NULL;
	_cleanup_(buf_free) struct buf xml = { 0 };
	char why[DOMAIN_WHY_SIZE];

	if (domain_read(import->xml, strlen(import->xml), &rules, &domain, why, sizeof(why)) < 0)
		return NULL;
	domain_canonical(domain, &xml);
	return tpm_directory_in(buf_str(&xml));
}

json_t *restore_answer(const struct restore *restore)
{
	json_t *files = json_array(), *answer;

	for (size_t i = 0; i < restore->files_n; i++)
		if (restore->files[i].path)
			json_array_append_new(files,
					      json_pack("{s:s,s:s,s:s}", "target",
							restore->files[i].copy.what, "path",
							restore->files[i].path, "format",
							restore->files[i].copy.format));
	answer = json_pack("{s:s,s:s,s:I,s:o,s:s*,s:O*}", "vm", restore->import.name, "point",
			   restore->found.point->name, "at_ms",
			   (json_int_t)restore->found.point->at_ms, "files", files, "xml",
			   restore->import.xml, "damaged", restore->damaged);
	if (restore->remote && cli_has(restore->import.call, "plan"))
		json_object_update(answer, restore->remote->facts);
	return answer;
}
