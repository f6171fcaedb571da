/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/backing_chain.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <jansson.h>

#include "image/image_tool.h"
#include "image/qcow2.h"
#include "image/qemu_img.h"
#include "process/run.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "csv/volume.h"
#include "migrate/libvirt/disk_error.h"
#include "wire/message.h"

enum { GFS2_MAGIC = 0x01161970 }; /* linux/gfs2_ondisk.h */
enum { OUTPUT_MAX = 1024 * 1024, ERRORS_MAX = 1000, CHAIN_MAX = 64 };

static const char qemu_img[] = QEMU_IMG_PATH;
static const char clustered[] = "/clusterstorage"; /* where the cluster mounts volumes */

void chain_free(struct chain *chain)
{
	for (size_t i = 0; i < chain->n; i++)
		wire_free(chain->disks[i]);
	free(chain->disks);
}

enum chain_header chain_judge_header(const uint8_t *data, size_t size)
{
	struct qcow2_header header;

	if (!qcow2_parse(data, size, QCOW2_NEED_V2, &header))
		return CHAIN_NOT_QCOW2;
	if (header.backing_at || (header.incompatible & QCOW2_HAS_DATA_FILE))
		return CHAIN_BELOW;
	return CHAIN_NONE;
}

int chain_parse(const char *json, size_t size, Wire__Disk *into)
{
	json_t *images = json_loadb(json, size, 0, NULL);
	size_t n = json_array_size(images);
	int r = n >= 1 && n <= CHAIN_MAX ? 0 : -EBADMSG;

	if (r == 0)
		into->chain = mem_new_array(char *, n);
	for (size_t i = 1; r == 0 && i < n; i++) {
		const char *name =
			json_string_value(json_object_get(json_array_get(images, i), "filename"));

		if (name)
			into->chain[into->n_chain++] = mem_strdup(name);
		else
			r = -EBADMSG;
	}
	json_decref(images);
	return r;
}

/* As the image has it: from its own directory on, if it is no absolute path. */
static char *data_file_of(const char *json, size_t size, const Wire__Disk *disk)
{
	json_t *images = json_loadb(json, size, 0, NULL);
	json_t *specific = json_object_get(json_array_get(images, 0), "format-specific");
	const char *name = json_string_value(
		json_object_get(json_object_get(specific, "data"), "data-file"));
	const char *slash = strrchr(disk->source, '/');
	char *path = NULL;

	if (name && (*name == '/' || !slash))
		path = mem_strdup(name);
	else if (name)
		path = mem_printf("%.*s/%s", (int)(slash - disk->source), disk->source, name);
	json_decref(images);
	return path;
}

int chain_check_data(const char *json, size_t size, const Wire__Disk *disk, const char *directory,
		     char *ret_why, size_t why_size)
{
	_cleanup_(freep) char *path = data_file_of(json, size, disk);
	struct stat image, data;

	if (!path || !volume_holds(directory, disk->source))
		return 0;
	if (stat(disk->source, &image) == 0 && stat(path, &data) == 0 && S_ISREG(data.st_mode) &&
	    image.st_dev == data.st_dev)
		return 0;
	snprintf(ret_why, why_size,
		 "its data file %.200s is not on the same volume, so a node that is cut off from "
		 "one file could keep writing to the other; put both on one volume, or combine "
		 "them with qemu-img convert", path);
	return -EXDEV;
}

/*
 * Nodes are cut off from GFS2, and from disks that are devices, whose links are in memory. Other
 * file systems promise nothing, and may be mounted further below.
 */
static bool is_whole(const struct stat *root, const struct statfs *fs, const struct stat *file)
{
	if (fs->f_type != GFS2_MAGIC && fs->f_type != TMPFS_MAGIC)
		return true;
	/* Where disks are devices, links lead to them, and there is nothing else. */
	if (fs->f_type == TMPFS_MAGIC && S_ISBLK(file->st_mode))
		return true;
	return (S_ISREG(file->st_mode) || S_ISDIR(file->st_mode)) && file->st_dev == root->st_dev;
}

int chain_check_place(const char *path, const char *directory, char *ret_why, size_t why_size)
{
	_cleanup_(freep) char *volume = NULL;
	struct stat root, file;
	struct statfs fs;
	size_t n;

	if (!volume_holds(directory, path))
		return 0;
	n = strlen(directory) + 1;
	volume = mem_strndup(path, n + strcspn(path + n, "/"));
	/* A missing file is reported by the code that opens it. */
	if (stat(path, &file) < 0 || stat(volume, &root) < 0 || statfs(volume, &fs) < 0 ||
	    is_whole(&root, &fs, &file))
		return 0;
	snprintf(ret_why, why_size,
		 "%.200s resolves to a location outside the volume %.100s, so a node that is cut "
		 "off from the volume could keep writing to it; use the real path, or put the "
		 "image on the volume", path, volume);
	return -EXDEV;
}

int chain_check_state(const char *xml, char *ret_why, size_t why_size)
{
	_cleanup_(wire_freep) Wire__Essence *essence = NULL;
	int r = 0;

	/* A definition that cannot be read is refused by the code that reads all of it. */
	if (domain_essence_read(xml, strlen(xml), NULL, &essence, ret_why, why_size) < 0)
		return 0;
	for (size_t i = 0; r == 0 && i < essence->n_state; i++)
		r = chain_check_place(essence->state[i], clustered, ret_why, why_size);
	return r;
}

static int ask_qemu_img(Wire__Disk *disk, uint64_t timeout_ms, char *ret_why, size_t why_size)
{
	_cleanup_(argv_free) struct argv argv = { 0 };
	_cleanup_(run_result_free) struct run_result result = { 0 };
	const struct image_tool_limits limits = image_tool_limits_of(disk->source, disk->format);
	struct run run = { .argv = &argv,
			   .output_max = OUTPUT_MAX,
			   .errors_max = ERRORS_MAX,
			   .memory_bytes = limits.memory_bytes,
			   .cpu_s = limits.cpu_s };
	int r;

	qemu_img_info_chain(&argv, QEMU_IMG_OF_SYSTEM, disk->source, disk->format);
	timeout_ms *= limits.slowness;
	r = run_program(&run, NULL, 0, timeout_ms, &result);
	if (r < 0)
		snprintf(ret_why, why_size, "%s cannot be run: %s", qemu_img, strerror(-r));
	else if (result.timed_out)
		snprintf(ret_why, why_size, "%s did not end within %llu ms", qemu_img,
			 (unsigned long long)timeout_ms);
	else if (!result.exited || result.status != 0)
		snprintf(ret_why, why_size, "%s", buf_str(&result.errors));
	else if (chain_parse(buf_str(&result.output), result.output.len, disk) < 0)
		snprintf(ret_why, why_size, "the output of %s cannot be parsed", qemu_img);
	else
		return chain_check_data(buf_str(&result.output), result.output.len, disk, clustered,
					ret_why, why_size);
	return r < 0 ? r : -EIO;
}

static int read_header(const char *path, enum chain_header *ret)
{
	uint8_t data[CHAIN_HEADER_SIZE];
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	ssize_t n;

	if (fd < 0)
		return -errno;
	n = pread(fd, data, sizeof(data), 0);
	close(fd);
	if (n < 0)
		return -errno;
	*ret = chain_judge_header(data, (size_t)n);
	return 0;
}

static bool may_have_chain(const Wire__Disk *disk)
{
	bool local = strcmp(disk->kind, "file") == 0 || strcmp(disk->kind, "block") == 0;

	/* Without a format libvirt takes an image for raw. */
	return local && !disk->cdrom && disk->source[0] && disk->format[0] &&
	       strcmp(disk->format, "raw") != 0;
}

static int disk_read_chain(Wire__Disk *disk, uint64_t timeout_ms, char *ret_why, size_t why_size)
{
	enum chain_header header = CHAIN_NOT_QCOW2;
	int r = read_header(disk->source, &header);

	if (r < 0) {
		snprintf(ret_why, why_size, "%s", strerror(-r));
		return r;
	}
	if (strcmp(disk->format, "qcow2") == 0 && header == CHAIN_NONE)
		return 0;
	return ask_qemu_img(disk, timeout_ms, ret_why, why_size);
}

static void forget_chain(Wire__Disk *disk)
{
	for (size_t i = 0; i < disk->n_chain; i++)
		free(disk->chain[i]);
	free(disk->chain);
	disk->chain = NULL;
	disk->n_chain = 0;
}

int chain_read(Wire__Disk *const *disks, size_t n, uint64_t timeout_ms, struct chain *ret,
	       char *ret_why, size_t why_size)
{
	_cleanup_(chain_free) struct chain now = { mem_new_array(Wire__Disk *, n), n, "" };

	for (size_t i = 0; i < n; i++) {
		char why[600];
		int r = 0;

		now.disks[i] = wire_dup(&disks[i]->base);
		forget_chain(now.disks[i]);
		if (!disks[i]->cdrom && !disks[i]->readonly)
			r = chain_check_place(disks[i]->source, clustered, why, sizeof(why));
		if (r == 0 && may_have_chain(disks[i]))
			r = disk_read_chain(now.disks[i], timeout_ms, why, sizeof(why));
		if (r < 0) {
			disk_error_say(disks[i], "this node", why, ret_why, why_size);
			return r;
		}
	}
	domain_chain_digest(now.disks, now.n, now.digest);
	*ret = now;
	now = (struct chain){ 0 };
	return 0;
}

int chain_read_device(const char *xml, uint64_t timeout_ms, struct chain *ret, char *ret_why,
		      size_t why_size)
{
	_cleanup_(wire_freep) Wire__Essence *essence = NULL;
	_cleanup_(buf_free) struct buf domain = { 0 };
	int r;

	buf_printf(&domain, "<domain><devices>%s</devices></domain>", xml);
	r = domain_essence_read(buf_str(&domain), domain.len, NULL, &essence, ret_why, why_size);
	return r < 0 ? r : chain_read(essence->disks, essence->n_disks, timeout_ms, ret, ret_why,
				      why_size);
}

bool chain_is_expected(const char *now, const char *accepted, const char *last,
		       Wire__Disk *const *declared, size_t n)
{
	char digest[DOMAIN_CHAIN_DIGEST_SIZE];
	bool declares = false;

	if (accepted[0] && strcmp(now, accepted) == 0)
		return true;
	if (last[0])
		return strcmp(now, last) == 0;
	for (size_t i = 0; i < n; i++)
		declares |= declared[i]->n_chain > 0;
	if (!declares)
		return !accepted[0];
	domain_chain_digest(declared, n, digest);
	return strcmp(now, digest) == 0;
}

static bool chain_is_below_any(Wire__Disk *const *disks, size_t n, const char *path)
{
	for (size_t i = 0; i < n; i++)
		for (size_t c = 0; c < disks[i]->n_chain; c++)
			if (strcmp(disks[i]->chain[c], path) == 0)
				return true;
	return false;
}

/* Leaves out up to `more` of the first `before` disks, in each way, and puts them back. */
static bool chain_matches_without(Wire__Disk **disks, size_t n, size_t before, unsigned more,
				  const char *last)
{
	char digest[DOMAIN_CHAIN_DIGEST_SIZE];
	bool matches;

	domain_chain_digest(disks, n, digest);
	matches = strcmp(digest, last) == 0;
	for (size_t i = 0; !matches && more && i < before; i++) {
		Wire__Disk *gained = disks[i];

		if (gained->cdrom || chain_is_below_any(disks, n, gained->source))
			continue;
		disks[i] = disks[n - 1];
		matches = chain_matches_without(disks, n - 1, i, more - 1, last);
		disks[i] = gained;
	}
	return matches;
}

bool chain_has_only_gained(Wire__Disk *const *disks, size_t n, const char *last)
{
	/* Each set of disks is tried, or among many disks each that lacks only a few. */
	enum { FEW_DISKS = 12, GAINED_MAX = 3 };
	_cleanup_(freep) Wire__Disk **copy = mem_new_array(Wire__Disk *, n + 1);

	for (size_t i = 0; i < n; i++)
		copy[i] = disks[i];
	return last[0] && chain_matches_without(copy, n, n, n > FEW_DISKS ? GAINED_MAX : FEW_DISKS,
						last);
}
