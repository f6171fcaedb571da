/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/content/removal.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/client/volume.h"
#include "clusterctl/content/deadline.h"
#include "clusterctl/content/listing.h"
#include "clusterctl/vm/definition.h"
#include "clusterctl/vm/found/present_disk.h"
#include "clusterctl/vm/lvm_disk.h"
#include "clusterctl/vm/vm_directory.h"
#include "domain/device/changes_file.h"
#include "file/file.h"
#include "image/overlay.h"

enum { LEVEL_OF_JOBS = 3 };

/* The files that are to be deleted, and what is known about their users. */
struct deletion {
	struct ctl *ctl;
	const struct argv *paths;
	struct content_users users;
};

/* Refuses, unless the administrator has said that no such doubt is to count. */
static bool passes_doubt(const struct deletion *deletion, const char *code, const char *path,
			 const char *doubt, struct ctl_error *ret_error)
{
	const char *leaving = deletion->users.leaving;

	return cli_has(deletion->ctl->call, CONTENT_ASSUME_UNUSED) ||
	       CTL_REFUSE(ret_error, code,
			  "%s cannot be deleted, because it may still be needed: %s. Resolve that "
			  "and try again. If you are sure that nothing needs the file, run "
			  "clusterctl %s %s %s--" CONTENT_ASSUME_UNUSED,
			  path, doubt, leaving ? "vm remove" : "image remove", leaving ?: path,
			  leaving ? "--with-disks " : "");
}

/* A definition may name a file anywhere, such as in a libvirt pool or on QEMU's command line. */
static bool are_unnamed_by(const struct deletion *deletion, const json_t *vm,
			   struct ctl_error *ret_error)
{
	const char *name = field_text(vm, "name");
	_cleanup_(freep) char *xml = NULL;

	if (!definition_get(deletion->ctl, name, &xml, ret_error)) {
		bool is_removed = ret_error->exit == EXIT_NO_SUCH;

		if (is_removed)
			ctl_error_free(ret_error);
		return is_removed;
	}
	for (char *at = xml; (at = strchr(at, '\''));)
		*at = '"';
	for (size_t i = 0; i < deletion->paths->count; i++) {
		const char *path = deletion->paths->items[i];
		const char *last = strrchr(path, '/') + 1;
		_cleanup_(freep) char *in_pool = mem_printf("volume=\"%s\"", last);
		_cleanup_(freep) char *doubt = mem_printf(
			"the definition of %s names a volume %s of a libvirt pool", name, last);

		if (strstr(xml, path) || strstr(field_text(vm, "change"), path))
			return CTL_REFUSE(ret_error, "wrong-state",
					  "%s is named in the definition of %s: remove it from "
					  "there first", path, name);
		if (strstr(xml, in_pool) &&
		    !passes_doubt(deletion, "wrong-state", path, doubt, ret_error))
			return false;
	}
	return true;
}

static bool has_no_user(const struct content_users *users, const char *path,
			struct ctl_error *ret_error)
{
	json_auto_t *names = content_users_of(users, path);
	const char *first = json_string_value(json_array_get(names, 0));

	if (!field_true(users->status, "current")) {
		*ret_error = ctl_error_make(EXIT_NO_QUORUM, "no-quorum", "this node has no quorum, "
					    "so it cannot know whether a VM uses %s", path);
		return false;
	}
	if (users->leaving)
		return !first || CTL_REFUSE(ret_error, "wrong-state",
					    "%s also uses %s, so nothing was removed", first, path);
	if (field_number(json_object_get(users->status, "cluster"), "feature_level") <
		    LEVEL_OF_JOBS &&
	    volume_disk_is_for(volume_of_file(users->volumes, path)))
		return CTL_REFUSE(ret_error, "wrong-state",
				  "at this feature level the cluster cannot know whether a restore "
				  "is writing to %s: run clusterctl cluster upgrade first",
				  path);
	if (first)
		return CTL_REFUSE(ret_error, "wrong-state",
				  "%s is still used by %s%s, so it cannot be deleted", path, first,
				  json_array_size(names) > 1 ? " and others" : "");
	return content_is_closed(path, ret_error);
}

bool content_is_closed(const char *path, struct ctl_error *ret_error)
{
	return !present_disk_is_open(path) || CTL_REFUSE(ret_error, "busy",
							 "%s is open in QEMU, perhaps on another "
							 "machine, so it cannot be deleted",
							 path);
}

/* Finds the users anew. */
static bool have_no_user(struct deletion *deletion, struct ctl_error *ret_error)
{
	struct content_users *users = &deletion->users;

	content_users_free(users);
	*users = (struct content_users){ users->volumes, users->leaving };
	if (!content_users_find(users, deletion->ctl, ret_error))
		return false;
	for (size_t i = 0; i < deletion->paths->count; i++)
		if (!has_no_user(users, deletion->paths->items[i], ret_error))
			return false;
	return true;
}

/* The first of the paths that an image could be built on, which an ISO is not; or NULL. */
static const char *first_image(const struct deletion *deletion)
{
	for (size_t i = 0; i < deletion->paths->count; i++)
		if (strcmp(content_kind(deletion->paths->items[i]), "iso") != 0)
			return deletion->paths->items[i];
	return NULL;
}

static bool are_beyond_doubt(const struct deletion *deletion, struct ctl_error *ret_error)
{
	const char *code = deletion->users.is_cut ? "limit" : "not-ready";

	for (size_t i = 0; i < deletion->paths->count; i++) {
		const char *path = deletion->paths->items[i];
		_cleanup_(freep) char *doubt = strcmp(content_kind(path), "iso") != 0
						       ? content_users_doubt(&deletion->users, path)
						       : NULL;

		if (doubt && !passes_doubt(deletion, code, path, doubt, ret_error))
			return false;
	}
	return true;
}

/* The one of the paths that leads to this file; NULL: none does. */
static const char *deleted_as(const struct deletion *deletion, const char *file)
{
	for (size_t i = 0; i < deletion->paths->count; i++)
		if (content_users_same(&deletion->users, deletion->paths->items[i], file))
			return deletion->paths->items[i];
	return NULL;
}

/* A merge by other tools leaves such a file beside a disk, and it must not keep the VM's disks. */
static bool is_left_of_merge(const struct deletion *deletion, const char *path, const char *base)
{
	_cleanup_(freep) char *one = file_path_above(path), *other = file_path_above(base);

	return deletion->users.leaving && strcmp(one, other) == 0 &&
	       overlay_is_outdated(path, base);
}

static bool is_not_built_on(const struct deletion *deletion, const json_t *file,
			    struct ctl_error *ret_error)
{
	const char *path = field_text(file, "path"), *id = field_text(file, "id"), *base = NULL;
	bool is_of_vm = content_users_know(&deletion->users, path);
	_cleanup_(argv_free) struct argv parts = { 0 };
	_cleanup_(freep) char *doubt = NULL;

	if (!content_parts_of(path, &parts) && !is_of_vm && first_image(deletion) &&
	    text_list_has("disk,image", field_text(file, "kind")) && !deleted_as(deletion, path)) {
		doubt = mem_printf("%s cannot be read, and may be built on it", id);
		return passes_doubt(deletion, "not-ready", first_image(deletion), doubt, ret_error);
	}
	for (size_t i = 0; !base && i < parts.count; i++)
		base = deleted_as(deletion, parts.items[i]);
	if (!base || deleted_as(deletion, path) || is_left_of_merge(deletion, path, base))
		return true;
	if (!is_of_vm)
		return CTL_REFUSE(ret_error, "wrong-state",
				  "%s is built on %s: delete %s first", id, base, id);
	/* The VM may give the image a wrong format, or its guest may have written that header. */
	doubt = mem_printf("%s has a qcow2 header that names it, although no VM opens that image "
			   "as qcow2", id);
	return passes_doubt(deletion, "wrong-state", base, doubt, ret_error);
}

/* The disks of a VM that was removed may be added again, with all images below them. */
static bool are_no_base(const struct deletion *deletion, struct ctl_error *ret_error)
{
	const json_t *volume, *file;
	size_t v, i;

	json_array_foreach(deletion->users.volumes, v, volume) {
		_cleanup_(freep) char *doubt = mem_printf(
			"not all files of volume %s can be listed, so another image may be built "
			"on it (clusterctl volume content)", field_text(volume, "name"));
		json_auto_t *files = json_array();

		if (volume_disk_is_for(volume) || !content_users_reach(&deletion->users, volume))
			continue;
		if (!content_search(volume, files) && first_image(deletion) &&
		    !passes_doubt(deletion, "not-ready", first_image(deletion), doubt, ret_error))
			return false;
		json_array_foreach(files, i, file)
			if (!is_not_built_on(deletion, file, ret_error))
				return false;
	}
	return true;
}

bool content_are_unneeded(struct ctl *ctl, const json_t *volumes, const struct argv *paths,
			  const char *leaving, bool is_plan, struct ctl_error *ret_error)
{
	struct deletion deletion = { ctl, paths, { volumes, leaving } };
	bool ok = !paths->count ||
		  (have_no_user(&deletion, ret_error) && are_no_base(&deletion, ret_error));
	const json_t *vm;
	size_t i;

	json_array_foreach(deletion.users.vms, i, vm)
		if (ok && !(leaving && field_is(vm, "name", leaving)))
			ok = are_unnamed_by(&deletion, vm, ret_error);
	ok = ok && are_beyond_doubt(&deletion, ret_error);
	/* The checks take seconds in a large cluster, and a VM may have got a file meanwhile. */
	if (ok && !is_plan)
		ok = have_no_user(&deletion, ret_error) && are_beyond_doubt(&deletion, ret_error);
	content_users_free(&deletion.users);
	return ok;
}

/* The daemon's refusals, such as that of a VM's own disk, come before those of the rule. */
static bool daemon_would_drop(struct ctl *ctl, const char *volume, const char *disk,
			      struct ctl_error *ret_error)
{
	json_auto_t *verdict = NULL;

	return ctl_change(ctl,
			  json_pack("{s:s,s:b,s:{s:{s:s,s:[{s:s,s:s}]}}}", "do", "command", "plan",
				    true, "command", "volume_set", "name", volume, "changes", "key",
				    "drop", "value", disk),
			  &verdict, ret_error);
}

bool content_may_drop(struct ctl *ctl, const char *volume, const char *disk,
		      struct ctl_error *ret_error)
{
	static const char growing[] = "growing/disk";
	json_auto_t *status = NULL, *volumes = NULL;
	_cleanup_(argv_free) struct argv paths = { 0 };
	_cleanup_(freep) char *path = NULL;
	const json_t *each;
	bool is_unneeded;
	size_t i;

	/* The space for a disk's growth holds no data yet. */
	if (strncmp(disk, growing, strlen(growing)) == 0 &&
	    !disk[strlen(growing) + strspn(disk + strlen(growing), "0123456789")])
		return true;
	if (!daemon_would_drop(ctl, volume, disk, ret_error) ||
	    !ctl_ask_object(ctl, ctl_request("status"), &status, ret_error))
		return false;
	/* The rule refuses every disk at such a level, and no other command deletes one. */
	if (field_number(json_object_get(status, "cluster"), "feature_level") < LEVEL_OF_JOBS)
		return true;
	if (!ctl_ask_list(ctl, ctl_request("volumes"), &volumes, ret_error))
		return false;
	json_array_foreach(volumes, i, each)
		if (!path && field_is(each, "name", volume))
			path = mem_printf("%s/%s", field_text(each, "target"), disk);
	if (path)
		argv_add(&paths, path);
	content_deadline_begin(ctl);
	is_unneeded = content_are_unneeded(ctl, volumes, &paths, NULL, true, ret_error);
	content_deadline_end();
	return is_unneeded;
}

/* Whether the file is a disk in the directory of a VM that no longer exists. */
static bool is_abandoned(struct ctl *ctl, const json_t *file)
{
	const char *relative = strchr(field_text(file, "id"), ':') + 1;
	_cleanup_(freep) char *owner = vm_directory_owner(relative), *xml = NULL;
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };

	return field_is(file, "kind", "disk") && strchr(relative, '/') &&
	       !definition_get(ctl, owner, &xml, &error) && error.exit == EXIT_NO_SUCH;
}

static bool delete_file(const char *path, bool removes_directory, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *changes = mem_printf("%s" CHANGES_FILE_ENDING, path);
	_cleanup_(freep) char *directory = file_path_above(path);

	if (unlink(path) < 0)
		return CTL_REFUSE(ret_error, "failed", "%s cannot be deleted: %s", path,
				  strerror(errno));
	unlink(changes);
	/* An empty directory would keep a clone from getting its name. */
	if (removes_directory)
		rmdir(directory);
	return true;
}

bool content_remove(struct ctl *ctl, const json_t *volumes, const char *path, bool is_plan,
		    struct ctl_error *ret_error)
{
	const json_t *volume = volume_of_file(volumes, path), *file = NULL, *each;
	const char *device = volume_disk_name(volumes, path, &volume);
	json_auto_t *files = json_array();
	_cleanup_(argv_free) struct argv paths = { 0 };
	size_t i;

	if (volume && !content_is_here(volume, ret_error))
		return false;
	/* Only what is listed can be deleted, which rules out links and hidden files. */
	if (volume)
		content_list(volume, NULL, files);
	json_array_foreach(files, i, each)
		if (field_is(each, "path", path) && !field_is(each, "kind", "other"))
			file = each;
	if (!file) {
		*ret_error = ctl_error_make(EXIT_NO_SUCH, "no-such",
					    "there is no ISO, image or disk %s on a volume: see "
					    "clusterctl volume content",
					    path);
		return false;
	}
	argv_add(&paths, path);
	if (!content_are_unneeded(ctl, volumes, &paths, NULL, is_plan, ret_error))
		return false;
	if (is_plan)
		return true;
	/* A large file takes long to delete, which must not be reported as a failure to read. */
	content_deadline_end();
	if (device)
		return volume_disk_drop(ctl, field_text(volume, "name"), device, ret_error);
	return delete_file(path, is_abandoned(ctl, file), ret_error);
}
