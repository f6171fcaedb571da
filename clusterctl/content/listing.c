/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/content/listing.h"

#include <errno.h>
#include <fts.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/client/volume.h"
#include "clusterctl/vm/found/present_disk.h"
#include "clusterctl/vm/lvm_disk.h"
#include "clusterctl/vm/new_disk.h"
#include "domain/boot_medium.h"

const char *content_kind(const char *file)
{
	static const char images[] = CONTENT_IMAGE_DIRECTORY "/",
			  isos[] = CONTENT_ISO_DIRECTORY "/";
	const char *ending = strrchr(file, '.') ?: "";

	if (boot_medium_is_seed(file) && strncmp(file, isos, strlen(isos)) != 0)
		return "disk";
	if (strcasecmp(ending, ".iso") == 0)
		return "iso";
	if (!text_list_has(".qcow2,.raw,.img", ending))
		return "other";
	return strncmp(file, images, strlen(images)) == 0 ? "image" : "disk";
}

bool content_is_listed_iso(const json_t *volumes, const char *path)
{
	const json_t *volume = volume_of_file(volumes, path);
	const char *top = field_text(volume, "target"), *file;
	_cleanup_(freep) char *real_top = NULL, *real = NULL, *expected = NULL;
	struct stat st;

	if (!volume || field_true(volume, "for_backups") || strncmp(path, top, strlen(top)) != 0 ||
	    path[strlen(top)] != '/' || strstr(path + strlen(top), "/."))
		return false;
	file = path + strlen(top) + 1;
	real_top = realpath(top, NULL);
	real = realpath(path, NULL);
	expected = mem_printf("%s/%s", real_top ?: "", file);
	return real_top && real && strcmp(real, expected) == 0 && stat(real, &st) == 0 &&
	       S_ISREG(st.st_mode) && strcmp(content_kind(file), "iso") == 0;
}

bool content_is_here(const json_t *volume, struct ctl_error *ret_error)
{
	const char *name = field_text(volume, "name");

	if (field_true(volume, "for_backups"))
		return CTL_REFUSE(ret_error, "invalid",
				  "volume %s holds only backups: list them with clusterctl vm "
				  "backup list",
				  name);
	if (volume_disk_is_for(volume))
		return true;
	if (access(field_text(volume, "target"), R_OK | X_OK) < 0)
		return CTL_REFUSE(ret_error, "not-ready",
				  "volume %s cannot be read on this node (%s): run this%s on a "
				  "node that has it",
				  name, strerror(errno), ctl_as_root());
	return new_disk_check_mounted(
		volume, "use a node that has it mounted (clusterctl volume list)", ret_error);
}

json_t *content_describe(const json_t *volume, const char *file, const struct stat *st,
			 const struct content_users *users)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", field_text(volume, "target"), file);
	json_t *names = users ? content_users_of(users, path) : json_array();
	const char *kind = content_kind(file);
	bool is_unused = users && field_true(users->status, "current") &&
			 strcmp(kind, "disk") == 0 && !json_array_size(names);
	_cleanup_(freep) char *doubt = is_unused ? content_users_doubt(users, path) : NULL;

	return json_pack("{s:s++,s:s,s:s,s:s,s:s,s:I,s:I,s:I,s:o,s:b,s:s}", "id",
			 field_text(volume, "name"), ":", file, "volume",
			 field_text(volume, "name"), "name", strrchr(path, '/') + 1, "path", path,
			 "kind", kind, "bytes", (json_int_t)st->st_size, "allocated_bytes",
			 (json_int_t)st->st_blocks * 512, "modified_ms",
			 (json_int_t)st->st_mtime * 1000, "used_by", names, "orphan",
			 is_unused && !doubt, "doubt", doubt ?: "");
}

static void list_devices(const json_t *volume, const struct content_users *users, json_t *files)
{
	const json_t *disk;
	size_t i;

	json_array_foreach(json_object_get(volume, "disks"), i, disk) {
		const char *name = field_text(disk, "name");
		off_t bytes = (off_t)volume_disk_bytes(volume, name);
		const struct stat st = { .st_size = bytes, .st_blocks = bytes / 512 };
		json_auto_t *file = content_describe(volume, name, &st, users);

		/* A disk that is still being made has no VM yet, but is no orphan. */
		if (!field_number(disk, "extends") &&
		    (field_is(disk, "state", "there") ||
		     json_array_size(json_object_get(file, "used_by"))))
			json_array_append(files, file);
	}
}

static int compare_entries(const FTSENT **a, const FTSENT **b)
{
	return strverscmp((*a)->fts_name, (*b)->fts_name);
}

static bool names_other_files(const char *path)
{
	_cleanup_(argv_free) struct argv parts = { 0 };

	return !content_parts_of(path, &parts) || parts.count;
}

static bool list_files(const json_t *volume, const struct content_users *users, bool is_search,
		       json_t *files)
{
	char *const top[] = { (char *)field_text(volume, "target"), NULL };
	FTS *tree = fts_open(top, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_XDEV | FTS_NOCHDIR,
			     compare_entries);
	bool is_whole = true;
	FTSENT *at;

	if (!tree)
		return false;
	while ((at = fts_read(tree)) && json_array_size(files) < CONTENT_FILES_MAX) {
		const char *file = at->fts_path + strlen(*top);
		bool is_printable = present_name_is_printable(file);

		if (at->fts_level && (*at->fts_name == '.' || !strcmp(at->fts_name, "lost+"
										    "found"))) {
			fts_set(tree, at, FTS_SKIP);
		} else if (at->fts_info == FTS_DNR || at->fts_info == FTS_ERR ||
			   (!is_search && (at->fts_level > CONTENT_DEPTH_MAX || !is_printable))) {
			fts_set(tree, at, FTS_SKIP);
			is_whole = false;
		} else if (at->fts_info == FTS_F && !is_printable) {
			is_whole &= !names_other_files(at->fts_path);
		} else if (at->fts_info == FTS_F) {
			json_array_append_new(files, content_describe(volume, file + (*file == '/'),
								      at->fts_statp, users));
		}
	}
	is_whole &= !at;
	fts_close(tree);
	return is_whole;
}

bool content_list(const json_t *volume, const struct content_users *users, json_t *files)
{
	if (!volume_disk_is_for(volume))
		return list_files(volume, users, false, files);
	list_devices(volume, users, files);
	return true;
}

bool content_search(const json_t *volume, json_t *files)
{
	return list_files(volume, NULL, true, files);
}
