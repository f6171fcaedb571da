/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/import/overlays.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/client/volume.h"
#include "clusterctl/content/deadline.h"
#include "clusterctl/content/users.h"
#include "clusterctl/vm/clone/source_image.h"
#include "clusterctl/vm/found/present_disk.h"
#include "file/file.h"
#include "image/original.h"

enum { LEVEL_OF_OVERLAYS = 4, DESCRIPTOR_MAX = 64 * 1024 };

/* A node with an older version would give the originals to QEMU's user. */
static bool nodes_spare_originals(const struct content_users *users, struct ctl_error *ret_error)
{
	return field_number(json_object_get(users->status, "cluster"), "feature_level") >=
		       LEVEL_OF_OVERLAYS ||
	       CTL_REFUSE(ret_error, "wrong-state",
			  "--overlay requires feature level %d: upgrade all nodes, then run "
			  "clusterctl cluster upgrade", LEVEL_OF_OVERLAYS);
}

/* The line of an extent ends with its offset in the file, if it has one. */
static bool extent_has_offset(const char *descriptor)
{
	_cleanup_(closep) int fd = file_open_regular(descriptor);
	_cleanup_(buf_free) struct buf text = { 0 };
	const char *rest;

	if (fd < 0 || file_read(fd, DESCRIPTOR_MAX, &text) < 0)
		return true;
	rest = strstr(buf_str(&text), "\nRW ");
	for (int quotes = 0; rest && quotes < 2; quotes++)
		rest = strchr(rest + 1, '"');
	return !rest || strtoull(rest + 1, NULL, 10) != 0;
}

/* ESXi keeps a disk as a descriptor and one raw file. */
static bool is_flat_vmdk(const struct image *image)
{
	struct stat st;

	return strcmp(image->format, "vmdk") == 0 && image->parts_n == 1 &&
	       stat(image->parts[0], &st) == 0 && (uint64_t)st.st_size == image->size &&
	       image->is_flat && !extent_has_offset(image->path);
}

/* libvirt knows no extents of a VMDK, so AppArmor would keep QEMU from opening them. */
static void use_flat_file(struct image *image)
{
	free(image->path);
	free(image->format);
	image->path = image->parts[0];
	image->format = mem_strdup("raw");
	image->parts_n = 0;
}

/* Returns why no overlay can be built on the image, or NULL. */
static const char *why_no_original(const struct image *image, const struct stat *st)
{
	if (image->is_in_archive)
		return "it is part of an archive";
	if (!S_ISREG(st->st_mode))
		return "it is not a regular file";
	if (image->backing)
		return "it has snapshots";
	if (image->parts_n)
		return "its data is in other files than a single flat one";
	if (!text_list_has("raw,qcow2,vmdk,vhdx", image->format))
		return "its format is not VMDK, VHDX, qcow2 or raw";
	return NULL;
}

static bool can_be_original(const struct import *import, const struct content_users *users,
			    const struct image *image, struct ctl_error *ret_error)
{
	const json_t *volume = volume_of_file(import->volumes, image->path);
	json_auto_t *names = content_users_of(users, image->path);
	struct stat st = { 0 };
	const char *why;

	stat(image->path, &st);
	why = why_no_original(image, &st);
	if (why)
		return CTL_REFUSE(ret_error, "invalid",
				  "no overlay can be built on %s, because %s: omit --overlay to "
				  "copy the disk", image->path, why);
	if (volume)
		return CTL_REFUSE(ret_error, "invalid",
				  "%s is on volume %s, where the cluster treats disks as its own: "
				  "keep the old host's files outside of all volumes, or omit "
				  "--overlay", image->path, field_text(volume, "name"));
	if (json_array_size(names))
		return CTL_REFUSE(ret_error, "wrong-state",
				  "%s is already used by %s: to get a second VM, clone that one",
				  image->path, json_string_value(json_array_get(names, 0)));
	if (!cli_has(import->call, "print") && present_disk_is_open(image->path))
		return CTL_REFUSE(ret_error, "busy",
				  "%s is open in another program: shut the VM down on its old "
				  "host, and unregister it there", image->path);
	if (text_list_has("vmdk,vhdx", image->format))
		ctl_warn("QEMU cannot migrate or save a VM that reads %s, because of its format: "
			 "move that disk before you drain the VM's node", image->path);
	if (!(st.st_mode & S_IROTH))
		ctl_warn("not every user may read %s, and the cluster leaves its owner as it is: "
			 "the VM starts only if the share lets QEMU's user (libvirt-qemu) read it",
			 image->path);
	return true;
}

static bool plan_overlays(struct import *import, struct ctl_error *ret_error)
{
	_cleanup_(content_users_free) struct content_users users = { import->volumes };

	if (!content_users_find(&users, import->ctl, ret_error) ||
	    !nodes_spare_originals(&users, ret_error))
		return false;
	for (size_t i = 0; i < import->copies_n; i++) {
		struct import_copy *copy = &import->copies[i];

		if (is_flat_vmdk(&copy->image))
			use_flat_file(&copy->image);
		if (!can_be_original(import, &users, &copy->image, ret_error))
			return false;
		free(copy->file);
		copy->file = mem_printf("%s." ORIGINAL_OVERLAY_END, copy->what);
		copy->format = "qcow2";
	}
	import->has_overlays = true;
	return true;
}

bool import_overlays_plan(struct import *import, struct ctl_error *ret_error)
{
	bool ok;

	content_deadline_begin(import->ctl);
	ok = plan_overlays(import, ret_error);
	content_deadline_end();
	return ok;
}

bool import_overlays_make(struct import *import, const char *directory,
			  struct ctl_error *ret_error)
{
	const char *volume =
		field_text(field_find(import->volumes, "target", import->volume), "name");

	for (size_t i = 0; i < import->copies_n; i++) {
		const struct import_copy *copy = &import->copies[i];
		_cleanup_(freep) char *path = mem_printf("%s/%s", directory, copy->file);
		_cleanup_(buf_free) struct buf why = { 0 };

		if (source_image_overlay(&copy->image, path, &why) < 0)
			return CTL_REFUSE(ret_error, "failed", "cannot create an overlay on %s: %s",
					  copy->image.path, buf_str(&why));
	}
	for (size_t i = 0; i < import->copies_n; i++)
		ctl_warn("%s needs %s on its node, unchanged, until you run clusterctl vm disk "
			 "move %s %s %s", import->name, import->copies[i].image.path, import->name,
			 import->copies[i].what, volume);
	return true;
}
