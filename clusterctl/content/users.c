/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/content/users.h"

#include <stdint.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterctl/client/arguments.h"
#include "clusterctl/client/job.h"
#include "clusterctl/client/volume.h"
#include "clusterctl/vm/found/present_disk.h"
#include "clusterctl/vm/vm_directory.h"
#include "domain/definition.h"
#include "domain/prerequisites.h"
#include "file/file.h"
#include "image/qcow2.h"

enum { CLUSTER_MAX = 2 << 20, DEFINITION_MAX = 1 << 20 };

void content_users_free(struct content_users *users)
{
	json_decref(users->vms);
	json_decref(users->jobs);
	json_decref(users->status);
	json_decref(users->names);
}

static char *file_identity(const char *path)
{
	struct stat st;

	if (stat(path, &st) < 0)
		return mem_strdup(path);
	return mem_printf("%jx:%jx", (uintmax_t)st.st_dev, (uintmax_t)st.st_ino);
}

static void part_add(struct argv *parts, const char *image, const char *name, size_t len)
{
	if (name && len)
		argv_addf(parts, "%.*s%.*s",
			  *name == '/' ? 0 : (int)(strrchr(image, '/') + 1 - image), image,
			  (int)len, name);
}

void content_parts_of(const char *path, struct argv *parts)
{
	_cleanup_(closep) int fd = file_open_regular(path);
	_cleanup_(freep) uint8_t *head = NULL;
	char name[QCOW2_NAME_MAX + 1];
	struct qcow2_extension extension;
	struct qcow2_header header;
	struct qcow2_walk walk;
	ssize_t len;

	if (!qcow2_read(fd, QCOW2_NEED_V2, &header))
		return;
	part_add(parts, path, name, qcow2_read_backing(fd, &header, name));
	if (!(header.incompatible & QCOW2_HAS_DATA_FILE))
		return;
	head = mem_array(1, CLUSTER_MAX);
	len = pread(fd, head, CLUSTER_MAX, 0);
	walk = (struct qcow2_walk){ head, header.extensions_at, len < 0 ? 0 : (uint64_t)len };
	while (qcow2_walk_next(&walk, &extension))
		if (extension.type == QCOW2_EXTENSION_DATA_FILE)
			part_add(parts, path,
				 (const char *)qcow2_bytes(head, walk.end, extension.at,
							   extension.len),
				 extension.len);
}

/* False: it is no path. */
static bool users_add(struct content_users *users, const char *vm, const char *path)
{
	_cleanup_(freep) char *identity = NULL;
	json_t *names;

	if (*path != '/')
		return false;
	identity = file_identity(path);
	if (!json_object_get(users->names, identity))
		json_object_set_new(users->names, identity, json_array());
	names = json_object_get(users->names, identity);
	if (!field_lists(names, vm))
		json_array_append_new(names, json_string(vm));
	return true;
}

/* Records know no data files, and backing files only of a VM that has run. */
static void users_add_chain(struct content_users *users, const char *vm, const char *top)
{
	_cleanup_(argv_free) struct argv files = { 0 };

	argv_add(&files, top);
	for (size_t i = 0; i < files.count && i < 2 * (size_t)PRESENT_CHAIN_MAX; i++)
		if (users_add(users, vm, files.items[i]))
			content_parts_of(files.items[i], &files);
}

/* A revert needs the disks that the VM had then, but it can do without a CD. */
static void users_add_definition(struct content_users *users, const char *vm, const char *path)
{
	_cleanup_(domain_prerequisites_free) struct prerequisites list = { 0 };
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	_cleanup_(buf_free) struct buf xml = { 0 };
	char why[DOMAIN_WHY_SIZE];

	if (*path == '/' && arguments_read_text(path, DEFINITION_MAX, &xml) == 0 &&
	    domain_edit_read(buf_str(&xml), xml.len, &hardware, why, sizeof(why)) == 0)
		domain_prerequisites(hardware, &list);
	for (size_t i = 0; i < list.n; i++)
		if (list.items[i].kind != PREREQUISITE_MEDIUM)
			users_add_chain(users, vm, list.items[i].name);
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
	users_add_definition(users, vm, field_text(part, "definition"));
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
	    !ctl_ask_list(ctl, ctl_request("vms"), &users->vms, ret_error) ||
	    !ctl_ask_object(ctl, ctl_request("status"), &users->status, ret_error))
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
		bool is_of_many = field_is(job, "kind", "restore") && strchr(vm, ' ');

		if (field_number(job, "id") != job_operation() && !json_array_size(names) &&
		    (is_of_many || vm_directory_has(volume, vm, path)))
			json_array_append_new(names, json_string(vm));
	}
	return names;
}
