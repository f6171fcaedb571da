/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/content/adoption.h"

#include <string.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "clusterctl/content/deadline.h"
#include "clusterctl/content/listing.h"
#include "clusterctl/vm/found/present_disk.h"
#include "clusterctl/vm/lvm_disk.h"
#include "file/file.h"
#include "image/overlay.h"

/* A guest may have written any header into a raw image. */
static void add_parts(const char *path, struct argv *parts)
{
	if (strcmp(present_disk_format(path) ?: "", "raw") != 0)
		content_parts_of(path, parts);
}

static bool is_of_no_vm(const struct content_users *users, const char *path,
			struct ctl_error *ret_error)
{
	json_auto_t *names = content_users_of(users, path);

	if (json_array_size(names))
		return CTL_BLAME(ret_error, path,
				 "%s is already used by %s, and two VMs would destroy it: choose "
				 "an orphan from clusterctl volume content, or clone that VM",
				 path, json_string_value(json_array_get(names, 0)));
	return !present_disk_is_open(path) ||
	       CTL_REFUSE(ret_error, "busy",
			  "%s is open in QEMU, perhaps on another machine: stop that VM first",
			  path);
}

/* The VM whose snapshot has the file, which a merge would rewrite; NULL: there is none. */
static const char *merger_of(const struct content_users *users, const char *path)
{
	const json_t *vm, *snapshot, *layer;
	size_t v, s, l;

	json_array_foreach(users->vms, v, vm)
		json_array_foreach(json_object_get(vm, "snapshots"), s, snapshot)
			json_array_foreach(json_object_get(snapshot, "layers"), l, layer)
				if (content_users_same(users, path, field_text(layer, "below")))
					return field_text(vm, "name");
	return NULL;
}

static bool has_steady_base(const struct content_users *users, const char *path,
			    struct ctl_error *ret_error)
{
	_cleanup_(argv_free) struct argv below = { 0 };

	add_parts(path, &below);
	for (size_t i = 0; i < below.count && i < PRESENT_CHAIN_MAX; i++) {
		const char *writer = content_users_writer(users, below.items[i])
					     ?: merger_of(users, below.items[i]);

		if (writer)
			return CTL_BLAME(ret_error, path,
					 "%s is built on %s, which %s writes to, so its content "
					 "would not be stable: remove that VM first",
					 path, below.items[i], writer);
		add_parts(below.items[i], &below);
	}
	if (below.count && overlay_is_outdated(path, below.items[0]))
		ctl_warn("%s is older than %s, which it is built on. If it was merged into that "
			 "image, it is outdated: use that image instead", path, below.items[0]);
	return true;
}

/* An older overlay may have been merged, or only copied before its base. */
static bool is_spared_by(const struct content_users *users, const struct argv *paths,
			 const char *image, struct ctl_error *ret_error)
{
	_cleanup_(argv_free) struct argv parts = { 0 };

	add_parts(image, &parts);
	for (size_t p = 0; p < parts.count * paths->count; p++) {
		const char *path = paths->items[p / parts.count];

		if (!content_users_same(users, path, parts.items[p % parts.count]))
			continue;
		if (overlay_is_outdated(image, path) && !argv_has(paths, image))
			return CTL_BLAME(ret_error, path,
					 "%s is built on %s, but is older. If it was merged into "
					 "that image, delete it first; otherwise it has the newest "
					 "data, and is the disk to use", image, path);
		return CTL_BLAME(ret_error, path,
				 "%s is built on %s, and a VM that writes to the lower image would "
				 "destroy the upper one: use only the newest image of a chain, as "
				 "clusterctl volume vms shows it", image, path);
	}
	return true;
}

static bool are_tops(const struct content_users *users, const struct argv *paths,
		     struct ctl_error *ret_error)
{
	const json_t *volume, *file;
	size_t v, i;

	json_array_foreach(users->volumes, v, volume) {
		json_auto_t *files = json_array();

		if (volume_disk_is_for(volume) || field_true(volume, "for_backups"))
			continue;
		if (!content_users_reach(users, volume) || !content_search(volume, files))
			ctl_warn("not all files of volume %s can be listed here, so an image there "
				 "may be built on one of these disks", field_text(volume, "name"));
		json_array_foreach(files, i, file)
			if (!is_spared_by(users, paths, field_text(file, "path"), ret_error))
				return false;
	}
	return true;
}

static bool are_distinct(const struct content_users *users, const struct argv *paths, size_t last,
			 struct ctl_error *ret_error)
{
	for (size_t i = 0; i < last; i++)
		if (content_users_same(users, paths->items[i], paths->items[last]))
			return CTL_BLAME(ret_error, paths->items[last],
					 "%s and %s are the same file: give each disk only once",
					 paths->items[i], paths->items[last]);
	return true;
}

bool content_may_adopt(struct ctl *ctl, const json_t *volumes, const struct argv *paths,
		       struct ctl_error *ret_error)
{
	_cleanup_(content_users_free) struct content_users users = { volumes };
	bool ok;

	if (!paths->count)
		return true;
	content_deadline_begin(ctl);
	ok = content_users_find(&users, ctl, ret_error);
	for (size_t i = 0; ok && i < paths->count; i++)
		ok = are_distinct(&users, paths, i, ret_error) &&
		     is_of_no_vm(&users, paths->items[i], ret_error) &&
		     has_steady_base(&users, paths->items[i], ret_error);
	ok = ok && are_tops(&users, paths, ret_error);
	content_deadline_end();
	if (ok && json_array_size(users.doubts))
		ctl_warn("it is not known whether another VM is built on these disks, because %s",
			 json_string_value(json_array_get(users.doubts, 0)));
	return ok;
}

bool content_is_top(struct ctl *ctl, const json_t *volumes, const char *path,
		    struct ctl_error *ret_error)
{
	_cleanup_(content_users_free) struct content_users users = { volumes };
	_cleanup_(argv_free) struct argv paths = { 0 };
	bool ok;

	argv_add(&paths, path);
	content_deadline_begin(ctl);
	ok = content_users_find(&users, ctl, ret_error) && are_tops(&users, &paths, ret_error);
	content_deadline_end();
	return ok;
}
