/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm remove: removes a VM and, with --with-disks, the files that were made for it: the images and
 * firmware variables in VOLUME/NAME/, where vm add and vm import put them, or the variables beside
 * it if all its disks are on volumes without files. The VM goes first: the other order could leave
 * a VM without disks. On a volume without files the cluster removes the disks.
 */
#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/argv.h"
#include "base/digest.h"
#include "base/mem.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/content/deadline.h"
#include "clusterctl/content/removal.h"
#include "clusterctl/report/change.h"
#include "clusterctl/spec/read.h"
#include "clusterctl/vm/definition.h"
#include "clusterctl/vm/lvm_disk.h"
#include "clusterctl/vm/vm_directory.h"
#include "domain/boot_medium.h"
#include "domain/definition.h"
#include "domain/device/changes_file.h"
#include "domain/device/tpm.h"
#include "domain/import.h"

/* What goes and what stays, as paths. */
struct removal {
	char *name;
	struct argv names;	/* that one, and those before it was renamed */
	struct argv files, others, devices;
	struct argv tops, belows; /* images that stay, and the kept image below each of them */
	char *tpm;		/* the directory with the copies of its TPM */
	json_t *volumes;
};

static void removal_free(struct removal *removal)
{
	free(removal->name);
	free(removal->tpm);
	argv_free(&removal->names);
	argv_free(&removal->files);
	argv_free(&removal->others);
	argv_free(&removal->devices);
	argv_free(&removal->tops);
	argv_free(&removal->belows);
	json_decref(removal->volumes);
}

/* ---- what is its own ---- */

/* VOLUME/NAME/FILE */
static bool is_in_own_place(const json_t *volumes, const char *name, const char *path)
{
	const json_t *volume;
	size_t i;

	json_array_foreach (volumes, i, volume)
		if (vm_directory_has(field_text(volume, "target"), name, path))
			return true;
	return false;
}

/* VOLUME/NAME.nvram.raw, or NAME.nvram-2.raw (new_disks_free_place()) */
static bool is_own_nvram(const json_t *volumes, const char *name, const char *path)
{
	const json_t *volume;
	size_t i;

	json_array_foreach (volumes, i, volume) {
		_cleanup_(freep) char *stem =
			mem_printf("%s/%s.nvram", field_text(volume, "target"), name);
		size_t len = strlen(stem);

		if (strncmp(path, stem, len) != 0)
			continue;
		if (path[len] == '-')
			len += 1 + strspn(path + len + 1, "0123456789");
		if (strcmp(path + len, ".raw") == 0)
			return true;
	}
	return false;
}

static bool is_in_own_directory(const struct removal *removal, const char *path)
{
	for (size_t i = 0; i < removal->names.count; i++)
		if (is_in_own_place(removal->volumes, removal->names.items[i], path))
			return true;
	return false;
}

static bool disk_is_own(const struct removal *removal, const char *path)
{
	for (size_t i = 0; i < removal->names.count; i++)
		if (is_own_nvram(removal->volumes, removal->names.items[i], path))
			return true;
	return is_in_own_directory(removal, path);
}

static bool removal_has_file(const struct removal *removal, const char *path)
{
	return argv_has(&removal->files, path) || argv_has(&removal->tops, path);
}

static void removal_add_disk(struct removal *removal, const char *path)
{
	const json_t *volume;

	if (removal_has_file(removal, path))
		return;
	if (*path && disk_is_own(removal, path) &&
	    volume_disk_name(removal->volumes, path, &volume))
		argv_add(&removal->devices, path);
	else if (*path)
		argv_add(disk_is_own(removal, path) ? &removal->files : &removal->others, path);
}

/* The directory goes with the last of them. */
static void take_tpm_copies(struct removal *removal, const char *xml)
{
	const struct dirent *entry;
	DIR *dir;

	removal->tpm = tpm_directory_in(xml);
	dir = removal->tpm ? opendir(removal->tpm) : NULL;
	while (dir && (entry = readdir(dir))) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", removal->tpm, entry->d_name);

		if (isdigit((unsigned char)*entry->d_name))
			argv_add(&removal->files, path);
	}
	if (dir)
		closedir(dir);
}

static bool take_nvram(struct ctl *ctl, struct removal *removal, struct ctl_error *ret_error)
{
	_cleanup_(domain_import_freep) struct foreign *foreign = NULL;
	const struct import_target nowhere = { 0 };
	_cleanup_(freep) char *xml = NULL;
	char why[DOMAIN_WHY_SIZE];
	const char *nvram;

	if (!definition_get(ctl, removal->name, &xml, ret_error))
		return false;
	take_tpm_copies(removal, xml);
	if (domain_import_read(xml, strlen(xml), &foreign, why, sizeof(why)) < 0)
		return true;
	nvram = domain_import_stray_nvram(foreign, &nowhere);
	removal_add_disk(removal, nvram ? nvram : "");
	return true;
}

static void removal_add_file(struct removal *removal, const char *path)
{
	_cleanup_(freep) char *changes = mem_printf("%s" CHANGES_FILE_ENDING, path);

	if (*path && !removal_has_file(removal, path))
		argv_add(&removal->files, path);
	if (*path && !removal_has_file(removal, changes) && access(changes, F_OK) == 0)
		argv_add(&removal->files, changes);
}

/*
 * The cluster has made the top image wherever it is, but not the oldest one below it. If that one
 * stays, so do those above it: they have all that the guest has written since.
 */
static void take_layer(struct removal *removal, const char *below, const char *top)
{
	removal_add_disk(removal, below);
	if (!argv_has(&removal->others, below) && !argv_has(&removal->tops, below)) {
		removal_add_file(removal, top);
		return;
	}
	argv_add(&removal->tops, top);
	argv_add(&removal->belows, below);
}

/* The snapshots are listed from the oldest on. */
static void take_snapshot_files(struct removal *removal, const json_t *vm)
{
	const json_t *snapshot, *layer, *path;
	size_t s, l;

	json_array_foreach (json_object_get(vm, "unused"), s, path)
		removal_add_file(removal, json_is_string(path) ? json_string_value(path) : "");
	json_array_foreach (json_object_get(vm, "snapshots"), s, snapshot) {
		removal_add_file(removal, field_text(snapshot, "definition"));
		removal_add_file(removal, field_text(snapshot, "variables"));
		json_array_foreach (json_object_get(snapshot, "layers"), l, layer)
			take_layer(removal, field_text(layer, "below"), field_text(layer, "top"));
	}
}

/* Another VM may have been made on top of them. */
static bool are_unneeded(struct ctl *ctl, const struct removal *removal,
			 struct ctl_error *ret_error)
{
	_cleanup_(argv_free) struct argv paths = { 0 };
	bool ok;

	for (size_t i = 0; i < removal->devices.count; i++)
		argv_add(&paths, removal->devices.items[i]);
	for (size_t i = 0; i < removal->files.count; i++)
		argv_add(&paths, removal->files.items[i]);
	content_deadline_begin(ctl);
	ok = content_are_unneeded(ctl, removal->volumes, &paths, removal->name,
				  cli_has(ctl->call, "plan"), ret_error);
	content_deadline_end();
	return ok;
}

static bool removal_collect(struct ctl *ctl, const char *name, struct removal *removal,
			    struct ctl_error *ret_error)
{
	json_t *vm = NULL, *volumes = NULL;
	const json_t *disk, *former;
	size_t i;
	bool ok = ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "vm", "name", name), &vm,
				 ret_error) &&
		  ctl_ask_list(ctl, ctl_request("volumes"), &volumes, ret_error);

	removal->name = mem_strdup(field_text(vm, "name"));
	removal->volumes = volumes;
	argv_add(&removal->names, removal->name);
	json_array_foreach (json_object_get(vm, "former_names"), i, former)
		if (json_is_string(former))
			argv_add(&removal->names, json_string_value(former));
	take_snapshot_files(removal, vm);
	json_array_foreach (json_object_get(json_object_get(vm, "essence"), "disks"), i, disk)
		if (ok && (!field_true(disk, "cdrom") ||
			   boot_medium_is_seed(field_text(disk, "source"))))
			removal_add_disk(removal, field_text(disk, "source"));
	ok = ok && take_nvram(ctl, removal, ret_error);
	json_decref(vm);
	return ok;
}

/* A node that does not have the volume would find nothing to remove. */
static bool are_here(const struct removal *removal, struct ctl_error *ret_error)
{
	for (size_t i = 0; i < removal->files.count; i++) {
		const char *path = removal->files.items[i];
		_cleanup_(freep) char *place =
			mem_strndup(path, (size_t)(strrchr(path, '/') - path));

		if (access(place, W_OK) == 0)
			continue;
		*ret_error = ctl_error_make(EXIT_FAILED, "not-ready",
					    "%s: %s; remove the VM on a node that has the volume",
					    place, strerror(errno));
		return false;
	}
	return true;
}

/* ---- removing ---- */

static int drop_devices(struct ctl *ctl, const struct removal *removal)
{
	int exit = EXIT_OK;

	for (size_t i = 0; i < removal->devices.count; i++) {
		const char *path = removal->devices.items[i], *name;
		struct ctl_error error = { 0 };
		const json_t *volume = NULL;

		name = volume_disk_name(removal->volumes, path, &volume);
		if (volume_disk_drop(ctl, field_text(volume, "name"), name, &error)) {
			ctl_say("%s is being removed", path);
			continue;
		}
		ctl_say("%s stays: %s", path, error.text);
		ctl_error_free(&error);
		exit = EXIT_FAILED;
	}
	return exit;
}

static void say_kept(const struct removal *removal, const char *verb)
{
	for (size_t i = 0; i < removal->others.count; i++)
		ctl_say("%s %s kept: it is not in a directory that belongs to %s on a volume",
			removal->others.items[i], verb, removal->name);
	/* After a revert, only the next start would have made the top image. */
	for (size_t i = 0; i < removal->tops.count; i++)
		if (access(removal->tops.items[i], F_OK) == 0)
			ctl_say("%s %s kept: it has the writes that %s lacks",
				removal->tops.items[i], verb, removal->belows.items[i]);
}

static int remove_files(struct ctl *ctl, const struct removal *removal)
{
	int exit = drop_devices(ctl, removal);

	for (size_t i = 0; i < removal->files.count; i++) {
		const char *path = removal->files.items[i];
		_cleanup_(freep) char *place =
			mem_strndup(path, (size_t)(strrchr(path, '/') - path));
		_cleanup_(ctl_error_free) struct ctl_error error = { 0 };

		if (!content_is_closed(path, &error)) {
			ctl_say("%s", error.text);
			exit = EXIT_FAILED;
		} else if (unlink(path) == 0) {
			ctl_say("%s is removed", path);
		} else if (errno != ENOENT) {
			ctl_say("%s stays: %s", path, strerror(errno));
			exit = EXIT_FAILED;
		}
		/* Only if nothing else is there. */
		if (is_in_own_directory(removal, path) ||
		    (removal->tpm && strcmp(place, removal->tpm) == 0))
			rmdir(place);
	}
	say_kept(removal, "is");
	return exit;
}

static int remove_vm(struct ctl *ctl, const struct cli_call *call, json_t *revision,
		     bool with_disks)
{
	struct change change = { .name = cli_word(call, 0),
				 .done = with_disks ? "%s is removed"
						    : "%s is removed; its disks are kept" };

	return change_run(ctl,
			  json_pack("{s:s,s:O*,s:{s:{s:s,s:b,s:b}}}", "do", "command", "revision",
				    revision, "command", "vm_remove", "name", change.name, "force",
				    cli_has(call, "force"), "with_disks", with_disks),
			  &change);
}

/* A VM has two ETags: that of its spec, and the digest that comes with its definition. */
static bool has_etag(struct ctl *ctl, const json_t *record, const char *etag,
		     struct ctl_error *ret_error)
{
	const char *xml = field_text(record, "xml");
	_cleanup_(freep) char *digest = mem_printf("0x%016" PRIx64, digest_bytes(xml, strlen(xml)));
	json_auto_t *volumes = NULL, *nodes = NULL, *files = json_object(), *vm = NULL;

	if (strcmp(etag, digest) == 0)
		return true;
	if (ctl_ask_list(ctl, ctl_request("volumes"), &volumes, ret_error) &&
	    ctl_ask_list(ctl, ctl_request("nodes"), &nodes, ret_error))
		vm = spec_read_vm(&(struct spec_source){ record, volumes, nodes, files },
				  ret_error);
	return vm && (field_is(vm, "etag", etag) ||
		      CTL_REFUSE(ret_error, "stale",
				 "%s has changed since it was read, so it was not removed: read it "
				 "again", field_text(record, "name")));
}

/* The revision is of the very record that has the ETag, and the cluster compares it again. */
static bool check_etag(struct ctl *ctl, const struct cli_call *call, json_t **ret_revision,
		       struct ctl_error *ret_error)
{
	json_auto_t *record = NULL;

	if (!ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "vm", "name", cli_word(call, 0)),
			    &record, ret_error) ||
	    !has_etag(ctl, record, cli_value(call, "if-match"), ret_error))
		return false;
	*ret_revision = json_string(field_text(record, "revision"));
	return true;
}

/* The disks of a VM, read before its removal loses them. "" if the daemon does not report them. */
static char *disks_of(struct ctl *ctl, const char *name)
{
	struct ctl_error error = { 0 };
	struct buf paths = { 0 };
	const json_t *disk;
	json_t *vm = NULL;
	size_t i;

	if (!ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "vm", "name", name), &vm, &error))
		ctl_error_free(&error);
	json_array_foreach(json_object_get(json_object_get(vm, "essence"), "disks"), i, disk)
		if (!field_true(disk, "cdrom") && *field_text(disk, "source"))
			buf_printf(&paths, "%s%s", paths.len ? ", " : "",
				   field_text(disk, "source"));
	if (json_array_size(json_object_get(vm, "snapshots")))
		buf_append_str(&paths,
			       ", and the snapshot images that they are based on");
	json_decref(vm);
	return buf_steal_str(&paths);
}

static int remove_alone(struct ctl *ctl, const struct cli_call *call, json_t *revision)
{
	_cleanup_(freep) char *disks = disks_of(ctl, cli_word(call, 0));
	int exit = remove_vm(ctl, call, revision, false);

	if (exit == EXIT_OK && *disks && cli_has(call, "plan"))
		ctl_say_as(SEVERITY_DETAIL, "These disks would be kept: %s", disks);
	else if (exit == EXIT_OK && *disks)
		ctl_say("Its disks: %s", disks);
	return exit;
}

int cmd_vm_remove(struct ctl *ctl, const struct cli_call *call)
{
	_cleanup_(removal_free) struct removal removal = { 0 };
	struct ctl_error error = { 0 };
	json_auto_t *revision = NULL;
	int exit;

	if (cli_has(call, "if-match") && !check_etag(ctl, call, &revision, &error))
		return ctl_fail(ctl, &error);
	if (!cli_has(call, "with-disks"))
		return remove_alone(ctl, call, revision);
	if (cli_has(call, "force")) {
		error = ctl_error_make(
			EXIT_USAGE, "invalid",
			"--force leaves the VM running, so --with-disks would delete disks that "
			"are in use: stop the VM first");
		return ctl_fail(ctl, &error);
	}
	if (!removal_collect(ctl, cli_word(call, 0), &removal, &error) ||
	    !are_here(&removal, &error) || !are_unneeded(ctl, &removal, &error))
		return ctl_fail(ctl, &error);
	exit = remove_vm(ctl, call, revision, true);
	if (exit != EXIT_OK)
		return exit;
	if (!cli_has(call, "plan"))
		return remove_files(ctl, &removal);
	for (size_t i = 0; i < removal.files.count; i++)
		ctl_say_as(SEVERITY_DETAIL, "%s would be removed", removal.files.items[i]);
	for (size_t i = 0; i < removal.devices.count; i++)
		ctl_say_as(SEVERITY_DETAIL, "%s would be removed", removal.devices.items[i]);
	say_kept(&removal, "would be");
	return exit;
}
