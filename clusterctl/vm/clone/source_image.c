/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/clone/source_image.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterctl/vm/image_size.h"
#include "image/qemu_img.h"

static int source_image_run(struct subprocess *tool, struct buf *why)
{
	int r = subprocess_run(tool);
	_cleanup_(freep) char *text = r < 0 ? subprocess_why(tool, r) : NULL;

	if (text)
		buf_append_str(why, text);
	return r;
}

int source_image_read(const char *path, const char *format, struct image *ret, json_t *chain,
		      struct buf *why)
{
	_cleanup_(subprocess_free) struct subprocess tool = { 0 };
	struct image_size size = { 0 };
	json_t *layers, *layer;
	size_t i;
	int r;

	image_size_read(path, format, &size);
	tool.limits = image_limits(size.bytes);
	qemu_img_info_chain(&tool.words, QEMU_IMG_SEARCHED, path, format);
	r = source_image_run(&tool, why);
	if (r < 0)
		return r;
	layers = json_loadb((const char *)tool.out.data, tool.out.len, 0, NULL);
	json_array_foreach(layers, i, layer)
		json_array_append_new(chain, json_string(field_text(layer, "filename")));
	if (json_array_size(layers)) {
		*ret = (struct image){ .path = mem_strdup(path), .format = mem_strdup(format),
				       .is_unlocked = true };
		ret->size = (uint64_t)field_number(json_array_get(layers, 0), "virtual-size");
	} else {
		buf_append_str(why, "the output of qemu-img for this image cannot be parsed");
		r = -EBADMSG;
	}
	json_decref(layers);
	return r;
}

void source_image_stamp(const json_t *paths, struct buf *out)
{
	const json_t *path;
	size_t i;

	json_array_foreach(paths, i, path) {
		/* NFS asks its server when a file is opened; stat() may answer from its cache. */
		int fd = open(json_string_value(path), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
		struct stat st;

		if (fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode))
			buf_printf(out, "%ju %jd %jd.%ld", (uintmax_t)st.st_ino,
				   (intmax_t)st.st_size, (intmax_t)st.st_mtim.tv_sec,
				   st.st_mtim.tv_nsec);
		buf_append_str(out, "\n");
		if (fd >= 0)
			close(fd);
	}
}

int source_image_overlay(const struct image *image, const char *path, struct buf *why)
{
	_cleanup_(subprocess_free) struct subprocess tool = { 0 };

	qemu_img_create_overlay(&tool.words, QEMU_IMG_SEARCHED, path, image->path, image->format);
	return source_image_run(&tool, why);
}
