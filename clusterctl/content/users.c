/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/content/users.h"

#include <stdint.h>
#include <string.h>
#include <sys/stat.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterctl/client/job.h"
#include "clusterctl/client/volume.h"
#include "clusterctl/vm/found/present_disk.h"
#include "clusterctl/vm/vm_directory.h"

void content_users_free(struct content_users *users)
{
	json_decref(users->vms);
	json_decref(users->jobs);
	json_decref(users->names);
}

static char *file_identity(const char *path)
{
	struct stat st;

	if (stat(path, &st) < 0)
		return mem_strdup(path);
	return mem_printf("%jx:%jx", (uintmax_t)st.st_dev, (uintmax_t)st.st_ino);
}

char *content_base_of(const char *path)
{
	_cleanup_(freep) char *name = present_disk_backing(path);

	if (!name || *name == '/')
		return steal_ptr(name);
	return mem_printf("%.*s/%s", (int)(strrchr(path, '/') - path), path, name);
}

/* False: the path is not looked at, or the VM is already known to use it. */
static bool users_add(struct content_users *users, const char *vm, const char *path)
{
	_cleanup_(freep) char *identity = NULL;
	json_t *names;

	if (*path != '/' || (users->only && volume_of_file(users->volumes, path) != users->only &&
			     !present_path_is_below(field_text(users->only, "target"), path)))
		return false;
	identity = file_identity(path);
	if (!json_object_get(users->names, identity))
		json_object_set_new(users->names, identity, json_array());
	names = json_object_get(users->names, identity);
	if (field_lists(names, vm))
		return false;
	json_array_append_new(names, json_string(vm));
	return true;
}

/* Records know the backing files only of a VM that has run. */
static void users_add_chain(struct content_users *users, const char *vm, const char *top)
{
	_cleanup_(freep) char *path = mem_strdup(top);

	while (path && users_add(users, vm, path)) {
		_cleanup_(freep) char *above = path;

		path = content_base_of(above);
	}
}

/* Any path in a record counts, so that a new kind of file is never taken for an orphan. */
static void users_add_all(struct content_users *users, const char *vm, json_t *part)
{
	const char *key, *path = strchr(json_string_value(part) ?: "", '/');
	json_t *inner;
	size_t i;

	if (path)
		users_add(users, vm, path);
	if (field_is(part, "format", "qcow2"))
		users_add_chain(users, vm, field_text(part, "source"));
	json_array_foreach(part, i, inner)
		users_add_all(users, vm, inner);
	json_object_foreach(part, key, inner)
		users_add_all(users, vm, inner);
}

bool content_users_find(struct content_users *users, struct ctl *ctl, struct ctl_error *ret_error)
{
	static const char *const parts[] = { "essence", "live", "snapshots", "unused", "disk_move",
					     "carries", "image" };
	const json_t *vm;
	size_t i;

	users->names = json_object();
	/* In this order, a job that ends meanwhile is seen by its VM. */
	if (!ctl_ask_list(ctl, ctl_request("jobs"), &users->jobs, ret_error) ||
	    !ctl_ask_list(ctl, ctl_request("vms"), &users->vms, ret_error))
		return false;
	json_array_foreach(users->vms, i, vm)
		for (size_t p = 0; p < ARRAY_SIZE(parts); p++)
			users_add_all(users, field_text(vm, "name"), json_object_get(vm, parts[p]));
	return true;
}

json_t *content_users_of(const struct content_users *users, const char *path)
{
	const char *volume = field_text(volume_of_file(users->volumes, path), "target");
	_cleanup_(freep) char *identity = file_identity(path);
	json_t *names = json_copy(json_object_get(users->names, identity)) ?: json_array();
	const json_t *job;
	size_t i;

	json_array_foreach(users->jobs, i, job) {
		const char *vm = field_text(job, "vm_name");

		if (field_number(job, "id") != job_operation() &&
		    vm_directory_has(volume, vm, path) && !field_lists(names, vm))
			json_array_append_new(names, json_string(vm));
	}
	return names;
}
