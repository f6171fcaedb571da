/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/found/found_vms.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/vm/found/present_disk.h"
#include "clusterctl/vm/image_info.h"
#include "clusterctl/vm/lvm_disk.h"
#include "clusterctl/vm/vm_directory.h"
#include "wire/limits.h"

struct found_image {
	char *path, *folder;
	const char *file;		/* in path */
	char *backing;			/* as its header says; NULL: none */
	struct found_image *below;	/* that image on this volume; NULL: none */
	bool is_base;			/* another image is built on it */
	bool is_known;			/* a VM of the cluster has it */
};

struct findings {
	const json_t *volume, *vms;
	const char *root;
	struct found_image *images;
	size_t n;
};

/* ---------------------------------------------------------------- images */

static bool is_image_name(const char *name)
{
	const char *end = strrchr(name, '.');

	return end && (!strcmp(end, ".raw") || !strcmp(end, ".qcow2") || !strcmp(end, ".img"));
}

static bool is_nvram(const struct found_image *image)
{
	return strncmp(image->file, "nvram", 5) == 0 || strstr(image->file, ".nvram");
}

static void findings_add(struct findings *all, const char *name)
{
	struct found_image image = { .path = mem_printf("%s/%s", all->root, name) };

	image.file = strrchr(image.path, '/') + 1;
	/* A file outside of all folders belongs to the VM that its name begins with. */
	image.folder = mem_strndup(name, strcspn(name, strchr(name, '/') ? "/" : "."));
	all->images = mem_resize(all->images, all->n + 1, sizeof(*all->images));
	all->images[all->n++] = image;
}

/* folder: "" or "web1/". Links are not followed. */
static int findings_scan(struct findings *all, const char *folder)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", all->root, folder);
	struct dirent **names;
	int r = 0, n = scandir(path, &names, NULL, versionsort);

	if (n < 0)
		return -errno;
	for (int i = 0; i < n; i++) {
		_cleanup_(freep) struct dirent *entry = names[i];
		_cleanup_(freep) char *name = mem_printf("%s%s", folder, entry->d_name);
		_cleanup_(freep) char *whole = mem_printf("%s%s", path, entry->d_name);
		_cleanup_(freep) char *inner = mem_printf("%s/", name);
		struct stat st;

		if (r < 0 || entry->d_name[0] == '.' || strcmp(name, "lost+found") == 0 ||
		    !present_name_is_printable(name) || lstat(whole, &st) < 0)
			continue;
		if (S_ISDIR(st.st_mode) && !*folder)
			r = findings_scan(all, inner);
		else if (S_ISREG(st.st_mode) && is_image_name(name))
			findings_add(all, name);
	}
	free(names);
	return r;
}

static struct found_image *image_at_path(const struct findings *all, const char *path)
{
	for (size_t i = 0; i < all->n; i++)
		if (strcmp(all->images[i].path, path) == 0)
			return &all->images[i];
	return NULL;
}

/* The path may still be that of the volume's earlier name, or of a copy's original. */
static struct found_image *find_below(const struct findings *all, const struct found_image *image)
{
	const char *file = strrchr(image->backing, '/'), *folder = file;
	_cleanup_(freep) char *path = NULL;

	if (*image->backing != '/') {
		path = mem_printf("%.*s%s", (int)(image->file - image->path), image->path,
				  image->backing);
		return image_at_path(all, path);
	}
	if (present_path_is_below(all->root, image->backing))
		return image_at_path(all, image->backing);
	while (folder > image->backing && *--folder != '/')
		;
	path = mem_printf("%s%s", all->root, folder);
	return image_at_path(all, path) == image ? NULL : image_at_path(all, path);
}

static bool essence_has(const json_t *essence, const char *path)
{
	const json_t *disk;
	size_t i;

	json_array_foreach (json_object_get(essence, "disks"), i, disk)
		if (field_is(disk, "source", path) ||
		    field_lists(json_object_get(disk, "chain"), path))
			return true;
	return false;
}

static void findings_link(struct findings *all)
{
	for (size_t i = 0; i < all->n; i++) {
		struct found_image *image = &all->images[i];
		const char *format =
			volume_disk_is_for(all->volume) ? "raw" : present_disk_format(image->path);
		const json_t *vm;
		size_t k;

		json_array_foreach (all->vms, k, vm)
			image->is_known |= essence_has(json_object_get(vm, "essence"), image->path);
		if (format && strcmp(format, "qcow2") == 0)
			image->backing = present_disk_backing(image->path);
		if (image->backing)
			image->below = find_below(all, image);
		if (image->below)
			image->below->is_base = true;
	}
}

/* ---------------------------------------------------------------- commands */

static void put_shell_word(struct buf *line, const char *word)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				    "0123456789._-/";

	if (!word[strspn(word, plain)]) {
		buf_printf(line, " %s", word);
		return;
	}
	buf_append_str(line, " '");
	for (; *word; word++)
		if (*word == '\'')
			buf_append_str(line, "'\\''");
		else
			buf_append_byte(line, (uint8_t)*word);
	buf_append_str(line, "'");
}

/* Appends the commands that keep the chain on this volume. Returns an obstacle, or NULL. */
static char *mend_chain(const struct found_image *image, json_t *commands)
{
	if (present_disk_is_open(image->path))
		return mem_printf("%s is in use, perhaps on another machine", image->path);
	for (int depth = 0; depth < PRESENT_CHAIN_MAX; depth++, image = image->below) {
		_cleanup_(buf_free) struct buf line = { 0 };
		const struct found_image *below = image->below;

		if (!present_disk_format(image->path))
			return mem_printf("%s cannot be read, or its name does not indicate its "
					  "format",
					  image->path);
		if (!image->backing)
			return NULL;
		if (!below)
			return mem_printf("%s has the backing file %s, which is not on this volume",
					  image->path, image->backing);
		if (*image->backing != '/' || strcmp(image->backing, below->path) == 0 ||
		    !present_disk_format(below->path))
			continue;
		buf_printf(&line, "qemu-img rebase -u -f qcow2 -F %s -b",
			   present_disk_format(below->path));
		put_shell_word(&line, below->path);
		put_shell_word(&line, image->path);
		json_array_append_new(commands, json_string(buf_str(&line)));
	}
	return mem_printf("the backing chain of %s is too long, or contains a loop", image->path);
}

/* Snapshots name their images after the disk: vda.raw, vda.5f3a9c01.qcow2. */
static bool is_same_disk(const struct found_image *a, const struct found_image *b)
{
	size_t n = strcspn(a->file, ".");

	return n == 3 && a->file[1] == 'd' && strncmp(a->file, b->file, n + 1) == 0;
}

static bool boots_by_uefi(const char *path)
{
	_cleanup_(freep) uint8_t *head = mem_array(1, IMAGE_HEAD);
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	ssize_t n = fd < 0 ? 0 : read(fd, head, IMAGE_HEAD);

	if (fd >= 0)
		close(fd);
	return n > 0 && image_wants_uefi(head, (size_t)n);
}

static bool is_name_taken(const json_t *records, const char *name)
{
	const json_t *record;
	size_t i;

	json_array_foreach (records, i, record)
		if (field_is(record, "name", name))
			return true;
	return false;
}

/* The original of a copy may run under the folder's name. */
static char *choose_name(const struct findings *all, const json_t *found, const char *folder)
{
	_cleanup_(freep) char *owner = vm_directory_owner(folder);
	const char *stem = text_valid_name(owner, WIRE_NAME_MAX) ? owner : "vm";
	char *name = mem_strdup(stem);

	for (int n = 2; is_name_taken(all->vms, name) || is_name_taken(found, name); n++) {
		free(name);
		name = mem_printf("%.50s-%d", stem, n);
	}
	return name;
}

/* Images are named after their disk, and a guest that booted from sda or hda may lack virtio. */
static bool needs_sata(const struct found_image *first)
{
	return strcspn(first->file, ".") == 3 &&
	       (strncmp(first->file, "sd", 2) == 0 || strncmp(first->file, "hd", 2) == 0);
}

/* Returns the options of vm add that suit these files, by their names. */
static json_t *machine_options(const struct found_image *first, const struct found_image *nvram)
{
	const char *firmware = nvram ? NULL : boots_by_uefi(first->path) ? "uefi" : "bios";

	return json_pack("{s:s*,s:s*,s:s*}", "firmware", firmware, "nvram",
			 nvram ? nvram->path : NULL, "bus", needs_sata(first) ? "sata" : NULL);
}

static bool is_top(const struct found_image *image, const char *folder)
{
	return strcmp(image->folder, folder) == 0 && !is_nvram(image) && !image->is_base;
}

/* NULL: the folder is that of a VM of the cluster, or it has no disk that a VM could write. */
static json_t *describe_folder(const struct findings *all, const json_t *found, const char *folder)
{
	_cleanup_(freep) char *name = choose_name(all, found, folder), *obstacle = NULL;
	const struct found_image *first = NULL, *last = NULL, *nvram = NULL;
	_cleanup_(buf_free) struct buf line = { 0 };
	json_t *disks, *commands, *options, *value;
	const char *option;

	for (size_t i = 0; i < all->n; i++) {
		const struct found_image *image = &all->images[i];

		if (strcmp(image->folder, folder) != 0)
			continue;
		if (image->is_known)
			return NULL;
		if (is_nvram(image) && (!nvram || strlen(image->file) < strlen(nvram->file)))
			nvram = image;
		if (!first && is_top(image, folder))
			first = image;
	}
	/* Uploaded images are no VM, but an older one may have had that name. */
	if (!first || (strcmp(folder, CONTENT_IMAGE_DIRECTORY) == 0 && !is_same_disk(first, first)))
		return NULL;
	disks = json_array();
	commands = json_array();
	buf_printf(&line, "clusterctl vm add %s --stopped", name);
	options = machine_options(first, nvram);
	json_object_foreach(options, option, value) {
		buf_printf(&line, " --%s", option);
		put_shell_word(&line, json_string_value(value));
	}
	for (const struct found_image *image = first; image < all->images + all->n; image++) {
		if (!is_top(image, folder))
			continue;
		if (!obstacle && last && is_same_disk(last, image))
			obstacle = mem_printf("%s and %s may be two versions of the same disk: "
					      "move one away", last->path, image->path);
		if (!obstacle && !volume_disk_is_for(all->volume))
			obstacle = mend_chain(image, commands);
		json_array_append_new(disks, json_string(image->path));
		buf_append_str(&line, " --disk");
		put_shell_word(&line, image->path);
		last = image;
	}
	json_array_append_new(commands, json_string(buf_str(&line)));
	if (obstacle)
		json_array_clear(commands);
	return json_pack("{s:s,s:s,s:o,s:o,s:o,s:s}", "folder", folder, "name", name, "disks",
			 disks, "options", options, "commands", commands,
			 "obstacle", obstacle ? obstacle : "");
}

/* ---------------------------------------------------------------- all of them */

static int compare_images(const void *a, const void *b)
{
	const struct found_image *x = a, *y = b;
	int order = strcmp(x->folder, y->folder);

	return order ? order : strverscmp(x->path, y->path);
}

/*
 * Disks that were never finished are of no VM. One that some nodes still lack is listed, or its VM
 * would be added without it (clusterd/core/volume/lvm_disks.h).
 */
static void findings_take_disks(struct findings *all)
{
	const json_t *disk;
	size_t i;

	json_array_foreach (json_object_get(all->volume, "disks"), i, disk)
		if ((field_is(disk, "state", "there") || field_is(disk, "state", "made")) &&
		    strncmp(field_text(disk, "name"), "unnamed/disk", 12) != 0 &&
		    strncmp(field_text(disk, "name"), "growing/disk", 12) != 0)
			findings_add(all, field_text(disk, "name"));
}

int found_vms_list(const json_t *volume, const json_t *vms, json_t **ret)
{
	struct findings all = { volume, vms, field_text(volume, "target") };
	int r = 0;

	if (volume_disk_is_for(volume))
		findings_take_disks(&all);
	else
		r = findings_scan(&all, "");
	if (all.n)
		qsort(all.images, all.n, sizeof(*all.images), compare_images);
	findings_link(&all);
	if (r == 0)
		*ret = json_array();
	for (size_t i = 0; r == 0 && i < all.n; i++) {
		const char *folder = all.images[i].folder;
		json_t *vm = i && strcmp(all.images[i - 1].folder, folder) == 0
				     ? NULL
				     : describe_folder(&all, *ret, folder);

		if (vm)
			json_array_append_new(*ret, vm);
	}
	for (size_t i = 0; i < all.n; i++) {
		free(all.images[i].path);
		free(all.images[i].folder);
		free(all.images[i].backing);
	}
	free(all.images);
	return r;
}
