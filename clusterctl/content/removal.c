/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/content/removal.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterctl/client/volume.h"
#include "clusterctl/content/deadline.h"
#include "clusterctl/content/listing.h"
#include "clusterctl/vm/definition.h"
#include "clusterctl/vm/found/present_disk.h"
#include "clusterctl/vm/lvm_disk.h"
#include "clusterctl/vm/vm_directory.h"
#include "domain/device/changes_file.h"
#include "file/file.h"

enum { LEVEL_OF_JOBS = 3 };

/* A definition may name a file anywhere, such as in a libvirt pool or on QEMU's command line. */
static bool is_unnamed_by(struct ctl *ctl, const json_t *vm, const char *path,
			  struct ctl_error *ret_error)
{
	_cleanup_(freep) char *in_pool = mem_printf("volume=\"%s\"", strrchr(path, '/') + 1);
	const char *name = field_text(vm, "name");
	_cleanup_(freep) char *xml = NULL;

	if (!definition_get(ctl, name, &xml, ret_error)) {
		bool is_removed = ret_error->exit == EXIT_NO_SUCH;

		if (is_removed)
			ctl_error_free(ret_error);
		return is_removed;
	}
	for (char *at = xml; (at = strchr(at, '\''));)
		*at = '"';
	return (!strstr(xml, path) && !strstr(xml, in_pool) &&
		!strstr(field_text(vm, "change"), path)) ||
	       CTL_REFUSE(ret_error, "wrong-state",
			  "%s is named in the definition of %s: remove it from there first", path,
			  name);
}

/* A caller that passes ret_vms gets the records of all VMs. */
static bool is_unused(struct ctl *ctl, const json_t *volumes, const char *path, json_t **ret_vms,
		      struct ctl_error *ret_error)
{
	_cleanup_(content_users_free) struct content_users users = { volumes };
	json_auto_t *names = NULL;

	if (!content_users_find(&users, ctl, ret_error))
		return false;
	if (!field_true(users.status, "current")) {
		*ret_error = ctl_error_make(EXIT_NO_QUORUM, "no-quorum", "this node has no quorum, "
					    "so it cannot know whether a VM uses %s", path);
		return false;
	}
	if (field_number(json_object_get(users.status, "cluster"), "feature_level") <
		    LEVEL_OF_JOBS &&
	    volume_disk_is_for(volume_of_file(volumes, path)))
		return CTL_REFUSE(ret_error, "wrong-state",
				  "at this feature level the cluster cannot know whether a restore "
				  "is writing to %s: run clusterctl cluster upgrade first",
				  path);
	names = content_users_of(&users, path);
	if (json_array_size(names))
		return CTL_REFUSE(ret_error, "wrong-state",
				  "%s is still used by %s%s, so it cannot be deleted", path,
				  json_string_value(json_array_get(names, 0)),
				  json_array_size(names) > 1 ? " and others" : "");
	if (ret_vms)
		*ret_vms = json_incref(users.vms);
	return !present_disk_is_open(path) || CTL_REFUSE(ret_error, "busy",
							 "%s is open in QEMU, perhaps on another "
							 "machine, so it cannot be deleted",
							 path);
}

/* The disks of a VM that was removed may be added again, with all images below them. */
static bool is_no_base(const json_t *files, const char *path, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *real = realpath(path, NULL);
	const json_t *file;
	size_t i;

	json_array_foreach(files, i, file) {
		_cleanup_(argv_free) struct argv parts = { 0 };

		if (real && !field_is(file, "path", path))
			content_parts_of(field_text(file, "path"), &parts);
		for (size_t p = 0; real && p < parts.count; p++) {
			_cleanup_(freep) char *part = realpath(parts.items[p], NULL);

			if (part && strcmp(real, part) == 0)
				return CTL_REFUSE(ret_error, "wrong-state",
						  "%s is built on %s: delete that image first",
						  field_text(file, "id"), path);
		}
	}
	return true;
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
	json_auto_t *files = json_array(), *vms = NULL;
	bool is_whole;
	size_t i;

	if (volume && !content_is_here(volume, ret_error))
		return false;
	/* Only what is listed can be deleted, which rules out links and hidden files. */
	is_whole = volume && content_list(volume, NULL, files);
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
	if (!is_whole && !field_is(file, "kind", "iso"))
		return CTL_REFUSE(ret_error, "not-ready",
				  "not all files of volume %s can be listed, so another image may "
				  "be built on %s: see clusterctl volume content",
				  field_text(volume, "name"), path);
	if (!is_unused(ctl, volumes, path, &vms, ret_error) ||
	    (!device && !is_no_base(files, path, ret_error)))
		return false;
	json_array_foreach(vms, i, each)
		if (!is_unnamed_by(ctl, each, path, ret_error))
			return false;
	if (is_plan)
		return true;
	/* The checks take seconds in a large cluster, and a VM may have got the file meanwhile. */
	if (!is_unused(ctl, volumes, path, NULL, ret_error))
		return false;
	/* A large file takes long to delete, which must not be reported as a failure to read. */
	content_deadline_end();
	if (device)
		return volume_disk_drop(ctl, field_text(volume, "name"), device, ret_error);
	return delete_file(path, is_abandoned(ctl, file), ret_error);
}
