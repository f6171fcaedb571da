/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/revert_files.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "domain/definition.h"
#include "domain/prerequisites.h"
#include "wire/limits.h"

/* Whether both paths begin with the same directory, as /clusterstorage. */
static bool revert_is_beside(const char *path, const char *other)
{
	size_t n = *other == '/' ? strcspn(other + 1, "/") + 2 : 0;

	return n && strncmp(path, other, n) == 0;
}

/* The snapshot's own files are on volumes, so every node that may run the VM has them. */
static bool revert_is_own(const json_t *snapshot, const char *path)
{
	bool is_own = field_is(snapshot, "image", path) || field_is(snapshot, "variables", path);
	const json_t *layer;
	size_t i;

	json_array_foreach(json_object_get(snapshot, "layers"), i, layer)
		is_own |= field_is(layer, "below", path);
	return is_own;
}

static bool revert_file_exists(const json_t *snapshot, const char *role, const char *path,
			       const char *advice, struct ctl_error *ret_error)
{
	/* A snapshot without UEFI variables or memory has an empty path for them. */
	if (!*path ||
	    (!revert_is_beside(path, field_text(snapshot, "definition")) &&
	     !revert_is_own(snapshot, path)) ||
	    access(path, F_OK) == 0 || errno != ENOENT)
		return true;
	*ret_error = ctl_error_make(EXIT_FAILED, "wrong-state",
				    "the snapshot %s needs the %s %s, which is missing, so the VM "
				    "could not run after the revert: revert on a node that has "
				    "the file, or put the file back%s",
				    field_text(snapshot, "name"), role, path, advice);
	return false;
}

/* The layer's image, and all that it is built on. */
static bool revert_layer_exists(const json_t *vm, const json_t *snapshot, const json_t *layer,
				struct ctl_error *ret_error)
{
	const json_t *disk, *image;
	bool exists =
		revert_file_exists(snapshot, "image", field_text(layer, "below"), "", ret_error);
	size_t d, i;

	json_array_foreach(json_object_get(json_object_get(vm, "essence"), "disks"), d, disk) {
		bool is_below = false;

		json_array_foreach(json_object_get(disk, "chain"), i, image) {
			const char *path = json_string_value(image) ?: "";

			if (exists && is_below)
				exists = revert_file_exists(snapshot, "image", path, "", ret_error);
			is_below |= strcmp(path, field_text(layer, "below")) == 0;
		}
	}
	return exists;
}

static bool revert_has_layer(const json_t *snapshot, const char *target)
{
	const json_t *layer;
	size_t i;

	json_array_foreach(json_object_get(snapshot, "layers"), i, layer)
		if (field_is(layer, "target", target))
			return true;
	return false;
}

/* The disks with layers may have been merged since; a missing CD image means an empty drive. */
static bool revert_others_exist(const json_t *snapshot, const char *xml,
				struct ctl_error *ret_error)
{
	_cleanup_(domain_prerequisites_free) struct prerequisites list = { 0 };
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	char why[DOMAIN_WHY_SIZE];

	/* The daemon refuses a definition that cannot be read. */
	if (domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)) == 0)
		domain_prerequisites(hardware, &list);
	for (size_t i = 0; i < list.n; i++) {
		const struct prerequisite *item = &list.items[i];

		if (item->kind != PREREQUISITE_MEDIUM && !item->optional &&
		    !revert_has_layer(snapshot, item->target) &&
		    !revert_file_exists(snapshot, item->role, item->name, "", ret_error))
			return false;
	}
	return true;
}

bool revert_files_exist(const json_t *vm, const json_t *snapshot, const char *xml, bool with_memory,
			struct ctl_error *ret_error)
{
	const json_t *layer;
	size_t i;

	json_array_foreach(json_object_get(snapshot, "layers"), i, layer)
		if (!revert_layer_exists(vm, snapshot, layer, ret_error))
			return false;
	return revert_file_exists(snapshot, "UEFI variables", field_text(snapshot, "variables"), "",
				  ret_error) &&
	       revert_file_exists(snapshot, "memory",
				  with_memory ? field_text(snapshot, "image") : "",
				  ", or use --cold", ret_error) &&
	       revert_others_exist(snapshot, xml, ret_error);
}

/* The images tell a node without the volume from a file that is gone. */
static struct ctl_error revert_refuse_definition(const json_t *snapshot, int error)
{
	const json_t *layer = json_array_get(json_object_get(snapshot, "layers"), 0);
	const char *path = field_text(snapshot, "definition"), *image = field_text(layer, "below");
	bool is_damaged = error == ENODATA || error == EBADMSG;

	if (!is_damaged && (error != ENOENT || access(image, F_OK) < 0))
		return ctl_error_make(EXIT_FAILED, "not-ready",
				      "%s: %s; run this%s on a node that has the images%s", path,
				      strerror(error), ctl_as_root(),
				      error == EACCES ? ", or use the web page" : "");
	return ctl_error_make(EXIT_FAILED, "not-ready",
			      "snapshot %s needs the definition %s, which is %s: restore that "
			      "file. If you cannot, use qemu-img convert -U to copy the snapshot's "
			      "data from its images, such as %s",
			      field_text(snapshot, "name"), path,
			      is_damaged ? "damaged" : "missing", image);
}

bool revert_read_definition(const json_t *snapshot, char **ret_xml, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *xml = mem_array(1, WIRE_XML_MAX + 1);
	FILE *file = fopen(field_text(snapshot, "definition"), "re");
	int error = errno;

	if (file) {
		error = fread(xml, 1, WIRE_XML_MAX, file) ? 0 : ENODATA;
		fclose(file);
	}
	if (!error && !wire_text_ok(xml, strlen(xml), true))
		error = EBADMSG;
	if (error)
		*ret_error = revert_refuse_definition(snapshot, error);
	else
		*ret_xml = steal_ptr(xml);
	return !error;
}
