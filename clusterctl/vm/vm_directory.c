/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/vm_directory.h"

#include <string.h>
#include <sys/stat.h>

#include "api/json_field.h"
#include "base/buf.h"
#include "base/mem.h"
#include "base/text.h"

static bool directory_exists(const char *volume, const char *directory)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", volume, directory);
	struct stat st;

	return lstat(path, &st) == 0;
}

bool vm_directory_holds_disk(const char *volume, const char *directory, const json_t *vm)
{
	_cleanup_(freep) char *inside = mem_printf("%s/%s/", volume, directory);
	const json_t *disk;
	size_t i;

	json_array_foreach(json_object_get(json_object_get(vm, "essence"), "disks"), i, disk)
		if (!field_true(disk, "cdrom") && !field_true(disk, "readonly") &&
		    !field_true(disk, "shareable") &&
		    strncmp(field_text(disk, "source"), inside, strlen(inside)) == 0)
			return true;
	return false;
}

/* Whole records name every kind of file: disks, backing files, snapshots, firmware, CD images. */
static bool append_records(struct ctl *ctl, const char *name, struct buf *text, json_t **ret_own,
			   struct ctl_error *ret_error)
{
	_cleanup_(json_decrefp) json_t *vms = NULL;
	const json_t *vm;
	size_t i;

	if (!ctl_ask_list(ctl, ctl_request("vms"), &vms, ret_error))
		return false;
	json_array_foreach(vms, i, vm) {
		_cleanup_(json_decrefp) json_t *whole = NULL;
		_cleanup_(freep) char *record = NULL;

		if (field_is(vm, "name", name) && !*ret_own) {
			*ret_own = json_incref((json_t *)vm);
		} else if (ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "vm", "name",
							 field_text(vm, "name")),
					  &whole, ret_error)) {
			record = json_dumps(whole, JSON_COMPACT);
			buf_append_str(text, record);
		} else if (ret_error->exit == EXIT_NO_SUCH) {
			ctl_error_free(ret_error);
		} else {
			return false;
		}
	}
	return true;
}

static bool records_name_directory(const struct buf *records, const char *volume,
				   const char *directory)
{
	_cleanup_(freep) char *inside = mem_printf("%s/%s/", volume, directory);

	return strstr(buf_str(records), inside);
}

char *vm_directory_choose(struct ctl *ctl, const char *volume, const char *name,
			  struct ctl_error *ret_error)
{
	_cleanup_(freep) char *directory = mem_strdup(name);
	_cleanup_(buf_free) struct buf records = { 0 };
	_cleanup_(json_decrefp) json_t *own = NULL;

	if (directory_exists(volume, name) && !append_records(ctl, name, &records, &own, ret_error))
		return NULL;
	for (int n = 2;
	     !vm_directory_holds_disk(volume, directory, own) &&
	     (text_list_has(CONTENT_ISO_DIRECTORY "," CONTENT_IMAGE_DIRECTORY, directory) ||
	      records_name_directory(&records, volume, directory));
	     n++) {
		free(directory);
		directory = mem_printf("%s@%d", name, n);
	}
	return steal_ptr(directory);
}

char *vm_directory_owner(const char *directory)
{
	size_t len = strcspn(directory, "/"), name = strcspn(directory, "@/");
	const char *number = directory + name + 1;
	bool is_numbered = name < len && *number >= '1' && *number <= '9' &&
			   name + 1 + strspn(number, "0123456789") == len;

	return mem_strndup(directory, is_numbered ? name : len);
}

bool vm_directory_has(const char *volume, const char *name, const char *path)
{
	_cleanup_(freep) char *place = mem_printf("%s/%s", volume, name);
	const char *rest;

	if (strncmp(path, place, strlen(place)) != 0)
		return false;
	rest = path + strlen(place);
	if (*rest == '@' && rest[1] >= '1' && rest[1] <= '9')
		rest += 1 + strspn(rest + 1, "0123456789");
	return *rest == '/' && rest[1] && !strchr(rest + 1, '/');
}
