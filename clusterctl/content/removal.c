/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/content/removal.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterctl/client/volume.h"
#include "clusterctl/content/listing.h"
#include "clusterctl/vm/definition.h"
#include "clusterctl/vm/found/present_disk.h"
#include "clusterctl/vm/lvm_disk.h"
#include "clusterctl/vm/vm_directory.h"
#include "domain/device/changes_file.h"
#include "file/file.h"

/* A definition may name a file anywhere, such as in a libvirt pool or on QEMU's command line. */
static bool is_unnamed_by(struct ctl *ctl, const json_t *vm, const char *path,
			  struct ctl_error *ret_error)
{
	_cleanup_(freep) char *in_pool = mem_printf("volume=\"%s\"", strrchr(path, '/') + 1);
	const char *name = field_text(vm, "name");
	_cleanup_(freep) char *xml = NULL;

	if (!definition_get(ctl, name, &xml, ret_error))
		return false;
	for (char *at = xml; (at = strchr(at, '\''));)
		*at = '"';
	return (!strstr(xml, path) && !strstr(xml, in_pool) &&
		!strstr(field_text(vm, "change"), path)) ||
	       CTL_REFUSE(ret_error, "wrong-state",
			  "%s is named in the definition of %s: remove it from there first", path,
			  name);
}

static bool is_unused(struct ctl *ctl, const json_t *volumes, const char *path,
		      struct ctl_error *ret_error)
{
	_cleanup_(content_users_free) struct content_users users = { volumes };
	json_auto_t *names = NULL, *status = NULL;
	const json_t *vm;
	size_t i;

	if (!content_users_find(&users, ctl, ret_error) ||
	    !ctl_ask_object(ctl, ctl_request("status"), &status, ret_error))
		return false;
	if (!field_true(status, "current")) {
		*ret_error = ctl_error_make(EXIT_NO_QUORUM, "no-quorum", "this node has no quorum, "
					    "so it cannot know whether a VM uses %s", path);
		return false;
	}
	names = content_users_of(&users, path);
	if (json_array_size(names))
		return CTL_REFUSE(ret_error, "wrong-state",
				  "%s is still used by %s, so it cannot be deleted", path,
				  json_string_value(json_array_get(names, 0)));
	json_array_foreach(users.vms, i, vm)
		if (!is_unnamed_by(ctl, vm, path, ret_error))
			return false;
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
		_cleanup_(freep) char *base = content_base_of(field_text(file, "path"));
		_cleanup_(freep) char *real_base = base ? realpath(base, NULL) : NULL;

		if (real && real_base && strcmp(real, real_base) == 0 &&
		    !field_is(file, "path", path))
			return CTL_REFUSE(ret_error, "wrong-state",
					  "%s is built on %s: delete that image first",
					  field_text(file, "id"), path);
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
	json_auto_t *files = json_array();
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
	if (!is_unused(ctl, volumes, path, ret_error) ||
	    (!device && !is_no_base(files, path, ret_error)))
		return false;
	if (is_plan)
		return true;
	if (device)
		return volume_disk_drop(ctl, field_text(volume, "name"), device, ret_error);
	return delete_file(path, is_abandoned(ctl, file), ret_error);
}
