/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/new_disk.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "api/json_field.h"
#include "api/volume_kind.h"
#include "base/buf.h"
#include "base/mem.h"
#include "base/spelling.h"
#include "base/text.h"
#include "base/user_input.h"
#include "clusterctl/cli/subprocess.h"
#include "clusterctl/client/volume.h"
#include "clusterctl/vm/discard.h"
#include "clusterctl/vm/found/present_disk.h"
#include "clusterctl/vm/image_size.h"
#include "clusterctl/vm/lvm_disk.h"
#include "clusterctl/vm/staging.h"
#include "clusterctl/vm/vm_directory.h"
#include "file/volume_mark.h"
#include "image/qemu_img.h"

enum { NAMES_TRIED = 1000 };

static const char digits[] = "0123456789";

static const char *disk_volume_path(const struct new_disk *disk)
{
	return field_text(disk->volume, "target");
}

const char *new_disk_format(const json_t *volume)
{
	return field_is(volume, "disk_format", "qcow2") ? "qcow2" : "raw";
}

/* ---- the word ---- */

/* A comma ends the size, but may also be its decimal sign, as in 1,5G. */
static size_t size_length(const char *text)
{
	size_t len = strcspn(text, ",");

	if (len && strspn(text, digits) == len && text[len] && strchr(digits, text[len + 1]) &&
	    text[len + 1])
		len += 1 + strcspn(text + len + 1, ",");
	return len;
}

/* As base/text.h reads it; the caller frees it. */
static char *disk_size_text(const char *text)
{
	_cleanup_(freep) char *size = mem_strndup(text, size_length(text));
	char *normalized = input_normalize(TYPED_SIZE, size);

	return normalized ? normalized : steal_ptr(size);
}

bool new_disk_is_asked(const char *word)
{
	const char *colon = strchr(word, ':');
	_cleanup_(freep) char *size = NULL;
	uint64_t bytes;

	if (word[0] == '/' || !colon)
		return false;
	size = disk_size_text(colon + 1);
	return text_parse_size(size, &bytes) == 0 ||
	       strspn(colon + 1, digits) == strcspn(colon + 1, ",");
}

bool new_disk_find_volume(const json_t *volumes, const char *name, const json_t **ret,
			  struct ctl_error *ret_error)
{
	_cleanup_(buf_free) struct buf names = { 0 };
	const json_t *volume;
	size_t i;

	json_array_foreach (volumes, i, volume) {
		if (field_is(volume, "name", name)) {
			*ret = volume;
			return volume_takes_disks(volume, ret_error);
		}
		buf_printf(&names, "%s%s", i ? ", " : "", field_text(volume, "name"));
	}
	*ret_error = names.len ? ctl_error_no_such(name,
						   "there is no volume '%s'; available volumes: %s",
						   name, buf_str(&names))
			       : ctl_error_no_such(name,
						   "there is no volume '%s', nor any other: add "
						   "one with clusterctl volume add",
						   name);
	return false;
}

char *new_disk_resolve(const json_t *volumes, const char *word, struct ctl_error *ret_error)
{
	const char *colon = strchr(word, ':');
	_cleanup_(freep) char *name = mem_strndup(word, strcspn(word, ":"));
	const json_t *volume;

	if (word[0] == '/')
		return mem_strdup(word);
	if (!colon || !colon[1]) {
		*ret_error =
			ctl_error_input(EXIT_FAILED, word,
					"'%s' must be an absolute path or VOLUME:FILE, like "
					"data1:web1.qcow2",
					word);
		return NULL;
	}
	if (!new_disk_find_volume(volumes, name, &volume, ret_error))
		return NULL;
	return mem_printf("%s/%s", field_text(volume, "target"), colon + 1);
}

static bool read_bytes(const char *text, struct new_disk *disk, struct ctl_error *ret_error)
{
	bool no_unit = *text && strspn(text, digits) == strlen(text);

	if (!no_unit && text_parse_size(text, &disk->bytes) == 0 && disk->bytes)
		return true;
	*ret_error =
		ctl_error_input(EXIT_FAILED, text,
				"the size must look like 20G or 512M, not '%s'%s",
				text, no_unit ? ": the unit is missing" : "");
	return false;
}

/* One KEY=VALUE behind the size. */
static bool disk_read_option(char *word, struct new_disk *disk, struct ctl_error *ret_error)
{
	static const char *const keys[] = { "format", "thin" }, *const formats[] = { "raw",
										     "qcow2" };
	_cleanup_(buf_free) struct buf why = { 0 };
	char *value = strchr(word, '=');

	if (value)
		*value++ = '\0';
	if (strcmp(word, "thin") == 0 && (!value || text_parse_bool(value, &disk->thin) == 0)) {
		disk->thin |= !value;
		return true;
	}
	for (size_t i = 0; strcmp(word, "format") == 0 && value && i < ARRAY_SIZE(formats); i++)
		if (strcmp(value, formats[i]) == 0) {
			disk->format = formats[i];
			return true;
		}
	if (strcmp(word, "format") == 0)
		spelling_explain("format", value ? value : "", formats, ARRAY_SIZE(formats), &why);
	else if (strcmp(word, "thin") == 0)
		buf_printf(&why, "thin= must be yes or no, not '%s'", value);
	else
		spelling_explain("an option after the disk size", word, keys, ARRAY_SIZE(keys),
				 &why);
	*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "%s", buf_str(&why));
	return false;
}

static bool check_device(struct new_disk *disk, struct ctl_error *ret_error)
{
	disk->is_device = volume_disk_is_for(disk->volume);
	if (!disk->is_device || (!disk->thin && strcmp(disk->format, "raw") == 0))
		return true;
	*ret_error = ctl_error_make(
		EXIT_FAILED, "invalid",
		"volume %s cannot hold files, so its disks are fully allocated raw devices: omit "
		"%s, or choose another type of volume",
		field_text(disk->volume, "name"), disk->thin ? "thin" : "format=qcow2");
	return false;
}

bool new_disks_read(struct new_disks *disks, const json_t *volumes, const char *word,
		    struct ctl_error *ret_error)
{
	struct new_disk disk = { 0 };
	_cleanup_(freep) char *copy = mem_strdup(word), *size = NULL;
	char *rest = strchr(copy, ':'), *part;

	if (disks->n == NEWDISKS_MAX) {
		*ret_error = ctl_error_make(EXIT_FAILED, "limit",
					    "at most %d disks can be created at a time",
					    NEWDISKS_MAX);
		return false;
	}
	if (*word == '/') {
		if (!present_disk_read(volumes, word, &disk, ret_error))
			return false;
		disks->disks[disks->n++] = disk;
		return true;
	}
	if (!rest) {
		*ret_error =
			ctl_error_input(EXIT_FAILED, word,
					"a new disk must be given as VOLUME:SIZE, like data1:20G, "
					"not '%s'", word);
		return false;
	}
	if (isalpha((unsigned char)rest[1]) && strchr(rest, '.')) {
		_cleanup_(freep) char *path = new_disk_resolve(volumes, word, ret_error);

		return path && new_disks_read(disks, volumes, path, ret_error);
	}
	*rest++ = '\0';
	size = disk_size_text(rest);
	rest += size_length(rest);
	rest = *rest ? rest + 1 : NULL;
	if (!read_bytes(size, &disk, ret_error) ||
	    !new_disk_find_volume(volumes, copy, &disk.volume, ret_error))
		return false;
	disk.format = new_disk_format(disk.volume);
	while ((part = strsep(&rest, ",")) != NULL)
		if (!disk_read_option(part, &disk, ret_error))
			return false;
	if (!check_device(&disk, ret_error))
		return false;
	disk.discards = disk.thin ||
			(!disk.is_device && discard_suits_unreserved(disk_volume_path(&disk)));
	disks->disks[disks->n++] = disk;
	return true;
}

/* ---- its place ---- */

static bool disk_path_is_taken(const struct new_disks *disks, const struct new_disk *disk,
			       const char *path)
{
	struct stat st;

	if (disk->is_device &&
	    volume_disk_exists(disk->volume, path + strlen(disk_volume_path(disk)) + 1))
		return true;
	for (size_t i = 0; i < disks->n; i++)
		if (disks->disks[i].path && strcmp(disks->disks[i].path, path) == 0)
			return true;
	return lstat(path, &st) == 0;
}

static char *free_name(const struct new_disks *disks, const struct new_disk *disk, const char *stem,
		       const char *end)
{
	char *path = mem_printf("%s.%s", stem, end);

	for (int n = 2; n < NAMES_TRIED && disk_path_is_taken(disks, disk, path); n++) {
		free(path);
		path = mem_printf("%s-%d.%s", stem, n, end);
	}
	return path;
}

bool new_disks_choose_directories(struct new_disks *disks, struct ctl *ctl,
				  struct ctl_error *ret_error)
{
	for (struct new_disk *disk = disks->disks; disk < disks->disks + disks->n; disk++) {
		if (disk->is_device || disk->is_there)
			continue;
		disk->directory =
			vm_directory_choose(ctl, disk_volume_path(disk), disks->vm, ret_error);
		if (!disk->directory)
			return false;
	}
	return true;
}

/* The file of a disk that was removed from the VM may still be there. */
static char *free_place(const struct new_disks *disks, const struct new_disk *disk,
			const char *stem, const char *end)
{
	_cleanup_(freep) char *whole =
		mem_printf("%s/%s/%s", disk_volume_path(disk), disk->directory ?: disks->vm, stem);

	return free_name(disks, disk, whole, end);
}

/* The VM has no directory there; an earlier VM of that name may have left a file. */
static char *free_place_beside(const struct new_disks *disks, const json_t *volume,
			       const char *stem, const char *end)
{
	const struct new_disk there = { .volume = volume };
	_cleanup_(freep) char *whole =
		mem_printf("%s/%s.%s", disk_volume_path(&there), disks->vm, stem);

	return free_name(disks, &there, whole, end);
}

void new_disks_place(struct new_disks *disks, size_t i, const char *target)
{
	struct new_disk *disk = &disks->disks[i];

	if (disk->is_there)
		return;
	disk->path = free_place(disks, disk, target, disk->format);
	disk->file = mem_strdup(strrchr(disk->path, '/') + 1);
}

char *new_disks_free_place(const struct new_disks *disks, const json_t *volumes, const char *stem,
			   const char *end)
{
	const json_t *volume = volume_first_for_files(volumes);

	for (size_t i = 0; i < disks->n; i++)
		if (!disks->disks[i].is_device)
			return disks->disks[i].is_there
				       ? free_place_beside(disks, disks->disks[i].volume, stem, end)
				       : free_place(disks, &disks->disks[i], stem, end);
	return volume ? free_place_beside(disks, volume, stem, end) : NULL;
}

/* ---- the image ---- */

/*
 * Where the file system cannot set room aside, as that of NFS 4.1, the C library writes to every
 * block instead, which takes as long as filling the disk.
 */
static bool can_set_aside(const char *path)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	bool is_new = fd >= 0, can;

	if (!is_new)
		fd = open(path, O_WRONLY | O_CLOEXEC);
	can = fd < 0 || fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, 1) == 0 || errno != EOPNOTSUPP;
	if (fd >= 0)
		close(fd);
	if (is_new)
		unlink(path);
	return can;
}

int new_disk_create(const char *path, const char *format, uint64_t bytes, bool thin, char **ret_why)
{
	_cleanup_(subprocess_free) struct subprocess tool = { 0 };
	struct qemu_img_new image = { path, format, bytes, "preallocation=off" };
	bool reserves = !thin && can_set_aside(path);
	int r;

	/* This and the reservation make up qemu-img's "falloc", which shows no progress. */
	if (reserves && strcmp(format, "qcow2") == 0)
		image.options = "preallocation=metadata";
	qemu_img_create(&tool.words, QEMU_IMG_SEARCHED, &image);
	r = subprocess_run(&tool);
	if (r < 0)
		*ret_why = subprocess_why(&tool, r);
	else if (reserves && (r = image_size_reserve_file(path)) < 0)
		*ret_why = mem_printf("its space cannot be reserved: %s",
				      r == -EINTR ? "interrupted" : strerror(-r));
	return r;
}

bool new_disk_volume_is_mounted(const json_t *volume)
{
	const char *target = field_text(volume, "target"), *mark = field_text(volume, "mark");
	_cleanup_(freep) char *above = mem_printf("%s/..", target);
	struct stat st, parent;

	if (volume_is_directory(volume))
		return !*mark || volume_mark_find(target, mark) == 0;
	return stat(target, &st) < 0 || stat(above, &parent) < 0 || st.st_dev != parent.st_dev;
}

static bool refuse_unmarked(const json_t *volume, struct ctl_error *ret_error)
{
	const char *name = field_text(volume, "name"), *target = field_text(volume, "target");
	int r = volume_mark_find(target, field_text(volume, "mark"));

	if (r < 0 && r != -ENOENT)
		return CTL_REFUSE(ret_error, "not-ready",
				  "volume %s cannot be read on this node (%s): run this%s on a "
				  "node that has it", name, strerror(-r), ctl_as_root());
	return CTL_REFUSE(ret_error, "not-ready",
			  "volume %s is missing on this node, because %s lacks its mark: mount the "
			  "shared storage, or use a node that has it; clusterctl volume show %s "
			  "says more", name, target, name);
}

bool new_disk_check_mounted(const json_t *volume, const char *remedy, struct ctl_error *ret_error)
{
	if (new_disk_volume_is_mounted(volume))
		return true;
	if (*field_text(volume, "mark"))
		return refuse_unmarked(volume, ret_error);
	return CTL_REFUSE(ret_error, "not-ready", "volume %s is not mounted on this node: %s",
			  field_text(volume, "name"), remedy);
}

/* A full volume pauses its VMs, so a twentieth of it stays free, but no more than this. */
#define SPARE_BYTES_MAX (UINT64_C(10) << 30)

bool new_disk_leaves_room(const json_t *volume, const char *name, uint64_t bytes,
			  struct ctl_error *ret_error)
{
	char free_text[TEXT_QUANTITY_SIZE], spare_text[TEXT_QUANTITY_SIZE];
	uint64_t free_bytes, spare;
	struct statvfs space;

	if (statvfs(field_text(volume, "target"), &space) < 0)
		return true;
	free_bytes = (uint64_t)space.f_bavail * space.f_frsize;
	spare = (uint64_t)space.f_blocks * space.f_frsize / 20;
	spare = spare < SPARE_BYTES_MAX ? spare : SPARE_BYTES_MAX;
	return (free_bytes >= spare && bytes <= free_bytes - spare) ||
	       CTL_REFUSE(ret_error, "no-capacity", "%s is too large: volume %s has %s free, and "
			  "keeps %s for its VMs. Free up space, or choose another volume",
			  name, field_text(volume, "name"),
			  text_format_bytes(free_text, free_bytes),
			  text_format_bytes(spare_text, spare));
}

static bool disks_check_room(const struct new_disks *disks, const json_t *volume,
			     struct ctl_error *ret_error)
{
	char wanted[TEXT_QUANTITY_SIZE], there[TEXT_QUANTITY_SIZE];
	const char *name = field_text(volume, "name");
	uint64_t now = 0, later = 0, free_bytes;
	struct statvfs space;

	for (size_t i = 0; i < disks->n; i++)
		if (disks->disks[i].volume == volume) {
			later += disks->disks[i].bytes;
			now += disks->disks[i].thin ? 0 : disks->disks[i].bytes;
		}
	if (statvfs(field_text(volume, "target"), &space) < 0)
		return true;
	free_bytes = (uint64_t)space.f_bavail * space.f_frsize;
	text_format_bytes(there, free_bytes);
	if (now > free_bytes) {
		*ret_error =
			ctl_error_make(EXIT_FAILED, "no-capacity",
				       "volume %s has %s free, but %s is needed: free up space, "
				       "choose another volume, or make the disk thin",
				       name, there, text_format_bytes(wanted, now));
		return false;
	}
	if (later > free_bytes)
		ctl_warn("volume %s has %s free, but the disks can grow to %s: the guest "
			 "will be paused if the volume fills up.",
			 name, there, text_format_bytes(wanted, later));
	return true;
}

/* All that are on one volume. */
static bool disks_create_files(struct new_disks *disks, const json_t *volume,
			       struct incoming *incoming, struct ctl_error *ret_error)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	if (!disks_check_room(disks, volume, ret_error))
		return false;
	for (size_t i = 0; i < disks->n; i++) {
		struct new_disk *disk = &disks->disks[i];
		_cleanup_(freep) char *path = NULL, *said = NULL;

		if (disk->volume != volume || disk->is_there)
			continue;
		path = staging_path(incoming, disk->file);
		if (new_disk_create(path, disk->format, disk->bytes, disk->thin, &said) == 0)
			continue;
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "cannot create %s: %s",
					    disk->path, said);
		return false;
	}
	if (subprocess_interrupted())
		buf_append_str(&why, "the command was interrupted");
	else if (staging_land(incoming, &why) == 0)
		return true;
	*ret_error = ctl_error_make(EXIT_FAILED, "invalid",
				    "no disk was created: %s", buf_str(&why));
	return false;
}

static bool fill_volume(struct new_disks *disks, const struct new_disk *first,
			struct ctl_error *ret_error)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	struct incoming *incoming;

	if (!new_disk_check_mounted(first->volume, NEW_DISK_ELSEWHERE, ret_error))
		return false;
	if (staging_join(disk_volume_path(first), first->directory ?: disks->vm, &incoming,
			 &why) < 0) {
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "%s", buf_str(&why));
		return false;
	}
	disks->incoming[disks->incoming_n++] = incoming;
	return disks_create_files(disks, first->volume, incoming, ret_error);
}

static bool is_first_of_volume(const struct new_disks *disks, size_t disk)
{
	for (size_t i = 0; i < disk; i++)
		if (disks->disks[i].volume == disks->disks[disk].volume &&
		    !disks->disks[i].is_there)
			return false;
	return !disks->disks[disk].is_there;
}

bool new_disks_fit(const struct new_disks *disks, struct ctl_error *ret_error)
{
	for (size_t i = 0; i < disks->n; i++)
		if (is_first_of_volume(disks, i) && !disks->disks[i].is_device &&
		    (!new_disk_check_mounted(disks->disks[i].volume, NEW_DISK_ELSEWHERE,
					     ret_error) ||
		     !disks_check_room(disks, disks->disks[i].volume, ret_error)))
			return false;
	return true;
}

static const char *disk_base_name(const struct new_disk *disk)
{
	return disk->path + strlen(disk_volume_path(disk)) + 1;
}

bool new_disks_plan_devices(const struct new_disks *disks, struct ctl *ctl,
			    struct ctl_error *ret_error)
{
	for (size_t i = 0; i < disks->n; i++) {
		const struct new_disk *disk = &disks->disks[i];
		uint64_t bytes = 0;

		if (!disk->is_device || !is_first_of_volume(disks, i))
			continue;
		for (size_t k = i; k < disks->n; k++)
			bytes += disks->disks[k].volume == disk->volume ? disks->disks[k].bytes : 0;
		if (!volume_disk_request(ctl, field_text(disk->volume, "name"),
					 disk_base_name(disk), bytes, true, ret_error))
			return false;
	}
	return true;
}

static bool disk_request_device(struct new_disks *disks, struct new_disk *disk,
				struct ctl_error *ret_error)
{
	disk->asked = volume_disk_make(disks->ctl, field_text(disk->volume, "name"),
				       disk_base_name(disk), disk->bytes, ret_error);
	return disk->asked;
}

static void disk_drop_device(struct new_disks *disks, struct new_disk *disk)
{
	struct ctl_error error = { 0 };

	if (disk->asked && !volume_disk_drop(disks->ctl, field_text(disk->volume, "name"),
					     disk_base_name(disk), &error)) {
		ctl_say("The newly created disk %s could not be removed: %s",
			disk->path, error.text);
		ctl_error_free(&error);
	}
	disk->asked = false;
}

bool new_disks_make(struct new_disks *disks, struct ctl *ctl, struct ctl_error *ret_error)
{
	bool ok = true;

	if (disks->n == 0)
		return true;
	disks->ctl = ctl;
	/* The daemon closes a connection that is idle for long. */
	ctl_disconnect(ctl);
	subprocess_hold_signals();
	for (size_t i = 0; ok && i < disks->n; i++)
		if (is_first_of_volume(disks, i) && !disks->disks[i].is_device)
			ok = fill_volume(disks, &disks->disks[i], ret_error);
	for (size_t i = 0; ok && i < disks->n; i++)
		if (disks->disks[i].is_device && !disks->disks[i].is_there)
			ok = disk_request_device(disks, &disks->disks[i], ret_error);
	if (!ok)
		new_disks_undo(disks);
	subprocess_let_signals();
	return ok;
}

void new_disks_undo(struct new_disks *disks)
{
	for (size_t i = 0; i < disks->incoming_n; i++)
		staging_undo(disks->incoming[i]);
	for (size_t i = 0; i < disks->n; i++)
		disk_drop_device(disks, &disks->disks[i]);
}

void new_disks_free(struct new_disks *disks)
{
	while (disks->incoming_n > 0)
		staging_close(disks->incoming[--disks->incoming_n]);
	for (size_t i = 0; i < disks->n; i++) {
		free(disks->disks[i].directory);
		free(disks->disks[i].file);
		free(disks->disks[i].path);
	}
	disks->n = 0;
}
