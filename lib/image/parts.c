/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "image/parts.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/file.h"
#include "image/qcow2.h"

/* A header lies within the first cluster. */
enum { CLUSTER_BITS_MIN = 9, CLUSTER_BITS_MAX = 21, MAGIC_BYTES = 512 };

/* ---------------------------------------------------------------- headers */

static void header_text(const uint8_t *data, size_t size, uint64_t at, uint64_t len, char **into)
{
	if (!*into && len && qcow2_bytes(data, size, at, len))
		*into = mem_strndup((const char *)data + at, len);
}

bool image_header_parse(const uint8_t *data, size_t size, struct image_header *ret)
{
	struct qcow2_extension extension;
	struct qcow2_header header;
	struct qcow2_walk walk;

	if (!qcow2_parse(data, size, QCOW2_NEED_ALL, &header) || header.version < 2)
		return false;
	*ret = (struct image_header){ 0 };
	if (header.backing_at)
		header_text(data, size, header.backing_at, header.backing_len, &ret->backing);
	walk = (struct qcow2_walk){ data, header.extensions_at, size };
	while (qcow2_walk_next(&walk, &extension)) {
		if (extension.type == QCOW2_EXTENSION_BACKING_FORMAT)
			header_text(data, size, extension.at, extension.len, &ret->backing_format);
		else if (extension.type == QCOW2_EXTENSION_DATA_FILE &&
			 (header.incompatible & QCOW2_HAS_DATA_FILE))
			header_text(data, size, extension.at, extension.len, &ret->data);
	}
	return true;
}

void image_header_free(struct image_header *header)
{
	free(header->backing);
	free(header->backing_format);
	free(header->data);
}

/* ---------------------------------------------------------------- names */

static bool has_protocol(const char *name)
{
	return name[strcspn(name, ":/")] == ':';
}

static bool protocol_is_among(const char *list, const char *name)
{
	_cleanup_(freep) char *protocol = mem_strndup(name, strcspn(name, ":+"));

	return has_protocol(name) && text_list_has(list, protocol);
}

/* A relative path would count from QEMU's working directory, which is not known. */
static bool add_absolute(const char *name, struct argv *paths)
{
	if (protocol_is_among("file,host_device,host_cdrom", name))
		name = strchr(name, ':') + 1;
	if (*name == '/')
		argv_add(paths, name);
	return *name == '/';
}

/* Options are nested or have dotted keys, and several drivers may each have a file. */
static bool add_options(json_t *options, struct argv *paths)
{
	bool is_whole = true;
	const char *key;
	json_t *value;
	size_t i;

	json_array_foreach(options, i, value)
		is_whole &= add_options(value, paths);
	json_object_foreach(options, key, value) {
		const char *last = strrchr(key, '.') ? strrchr(key, '.') + 1 : key;

		if (!json_is_string(value))
			is_whole &= add_options(value, paths);
		else if (strcmp(last, "filename") == 0)
			is_whole &= add_absolute(json_string_value(value), paths);
		else if (text_list_has("server,host,url,portal,pool,path,x-image,x-raw", last))
			is_whole = false;
	}
	return is_whole;
}

bool image_name_paths(const char *image, const char *name, struct argv *paths)
{
	const char *slash = strrchr(image, '/');
	size_t before = paths->count;

	if (protocol_is_among("json", name)) {
		json_auto_t *options = json_loads(strchr(name, ':') + 1, 0, NULL);

		return add_options(options, paths) && paths->count > before;
	}
	if (*name == '/' || has_protocol(name))
		return add_absolute(name, paths);
	argv_addf(paths, "%.*s%s", slash ? (int)(slash + 1 - image) : 0, image, name);
	return true;
}

bool image_format_has_parts(const char *format)
{
	return !*format || text_list_has("qcow2,qcow,qed,vmdk", format);
}

/* ---------------------------------------------------------------- findings */

static void find_named(const char *image, const char *name, const char *format,
		       image_finding_fn *take, void *context)
{
	/* Options choose their own drivers, whatever format the header states. */
	_cleanup_(freep) char *finding =
		mem_printf(IMAGE_PART "%s", protocol_is_among("json", name) ? "" : format);
	_cleanup_(freep) char *why = mem_printf("it is built on %s, which is not a file", name);
	_cleanup_(argv_free) struct argv paths = { 0 };
	/* A raw disk of a storage server names no further file. */
	bool is_end = !image_format_has_parts(format) &&
		      protocol_is_among("nbd,rbd,iscsi,iser,http,https,ftp,ftps", name);

	if (!image_name_paths(image, name, &paths) && !is_end)
		take(context, IMAGE_UNCLEAR, why);
	for (size_t i = 0; i < paths.count; i++)
		take(context, finding, paths.items[i]);
}

static int find_in_qcow2(const char *path, int fd, const struct qcow2_header *fixed,
			 image_finding_fn *take, void *context)
{
	_cleanup_(image_header_free) struct image_header header = { 0 };
	bool has_size =
		fixed->cluster_bits >= CLUSTER_BITS_MIN && fixed->cluster_bits <= CLUSTER_BITS_MAX;
	size_t size = (size_t)1 << (has_size ? fixed->cluster_bits : CLUSTER_BITS_MIN);
	_cleanup_(freep) uint8_t *data = mem_array(1, size);
	ssize_t n = pread(fd, data, size, 0);

	if (n < 0)
		return -errno;
	if (!image_header_parse(data, (size_t)n, &header) || !has_size ||
	    (fixed->backing_at && fixed->backing_len && !header.backing) ||
	    ((fixed->incompatible & QCOW2_HAS_DATA_FILE) && !header.data))
		take(context, IMAGE_UNCLEAR, "its header is damaged or incomplete");
	else
		take(context, IMAGE_IS, IMAGE_IS_QCOW2);
	if (header.backing)
		find_named(path, header.backing, header.backing_format ?: "", take, context);
	if (header.data)
		find_named(path, header.data, "raw", take, context);
	return 0;
}

static bool is_qed_or_vmdk(const char *start)
{
	return memcmp(start, "QED", 4) == 0 || memcmp(start, "KDMV", 4) == 0 ||
	       memcmp(start, "COWD", 4) == 0 || strstr(start, "# Disk DescriptorFile");
}

static int find_in_file(const char *path, image_finding_fn *take, void *context)
{
	_cleanup_(closep) int fd = -1;
	char start[MAGIC_BYTES + 1] = "";
	struct qcow2_header fixed;
	struct stat st;
	ssize_t n;

	if (stat(path, &st) < 0)
		return -errno;
	/* Some character devices act when they are opened. */
	if (!S_ISREG(st.st_mode) && !S_ISBLK(st.st_mode))
		return -ENOTBLK;
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	n = fd < 0 ? -1 : pread(fd, start, MAGIC_BYTES, 0);
	if (n < 0)
		return -errno;
	if (qcow2_parse((const uint8_t *)start, (size_t)n, QCOW2_NEED_MAGIC, &fixed))
		return find_in_qcow2(path, fd, &fixed, take, context);
	if (is_qed_or_vmdk(start))
		take(context, IMAGE_UNCLEAR, "only the headers of qcow2 images are understood");
	else
		take(context, IMAGE_IS, IMAGE_IS_PLAIN);
	return 0;
}

void image_parts_find(const char *path, image_finding_fn *take, void *context)
{
	_cleanup_(freep) char *real = realpath(path, NULL);
	int r = find_in_file(path, take, context);

	if (real && strcmp(real, path) != 0)
		take(context, IMAGE_LINK, real);
	if (r == -ENOENT || r == -ENOTDIR)
		take(context, IMAGE_IS, IMAGE_IS_MISSING);
	else if (r < 0)
		take(context, IMAGE_UNREAD, r == -ENOTBLK ? "it is not a file" : strerror(-r));
}
