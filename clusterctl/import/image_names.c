/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/import/image_names.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/file.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterctl/vm/image_info.h"
#include "file/file.h"
#include "image/qcow2.h"

enum { HEAD_BYTES = 0x8200 }; /* libvirt reads so much */

struct head {
	uint8_t data[HEAD_BYTES];
	size_t size;
	struct qcow2_header qcow2; /* zeros in another format */
};

void image_names_free(struct image_names *names)
{
	free(names->backing);
	free(names->backing_format);
	argv_free(&names->data);
	*names = (struct image_names){ 0 };
}

/* Some devices act when they are opened. */
static int head_read(const char *path, struct head *ret)
{
	_cleanup_(closep) int fd = -1;
	struct stat st;
	ssize_t n;

	if (stat(path, &st) < 0)
		return -errno;
	if (!S_ISREG(st.st_mode) && !S_ISBLK(st.st_mode))
		return -EMEDIUMTYPE;
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	n = fd < 0 ? -1 : pread(fd, ret->data, sizeof(ret->data), 0);
	if (n < 0)
		return -errno;
	ret->size = (size_t)n;
	if (!qcow2_parse(ret->data, ret->size, QCOW2_NEED_ALL, &ret->qcow2))
		ret->qcow2 = (struct qcow2_header){ 0 };
	return 0;
}

static bool head_is_qcow2(const struct head *head)
{
	return head->qcow2.version == 2 || head->qcow2.version == 3;
}

static bool head_text(const struct head *head, uint64_t at, uint64_t len, char **into)
{
	if (*into || !len || len > QCOW2_NAME_MAX || !qcow2_bytes(head->data, head->size, at, len))
		return false;
	for (uint64_t i = at; i < at + len; i++)
		if (head->data[i] < ' ' || head->data[i] == 0x7f)
			return false;
	*into = mem_strndup((const char *)head->data + at, len);
	return true;
}

/* QEMU pads each extension to 8 bytes. libvirt pads none, and stops where that leads nowhere. */
static bool head_extensions(const struct head *head, uint64_t end, bool is_unpadded, char **format,
			    char **data)
{
	struct qcow2_walk walk = { head->data, head->qcow2.extensions_at, end, is_unpadded };
	struct qcow2_extension extension;

	while (qcow2_walk_next(&walk, &extension))
		if ((extension.type == QCOW2_EXTENSION_BACKING_FORMAT &&
		     !head_text(head, extension.at, extension.len, format)) ||
		    (extension.type == QCOW2_EXTENSION_DATA_FILE &&
		     !head_text(head, extension.at, extension.len, data)))
			return false;
	return walk.found_end || is_unpadded || (walk.at == end && end < head->size);
}

static bool head_names(const struct head *head, char **backing, char **format, char **data)
{
	const uint64_t name = head->qcow2.backing_at, end = name ?: head->size;
	_cleanup_(freep) char *libvirts_format = NULL, *libvirts_data = NULL;

	return end <= head->size &&
	       (!name || head_text(head, name, head->qcow2.backing_len, backing)) &&
	       head_extensions(head, end, false, format, data) &&
	       head_extensions(head, end, true, &libvirts_format, &libvirts_data) &&
	       strcmp(libvirts_format ?: "", *format ?: "") == 0 &&
	       (!libvirts_data || strcmp(libvirts_data, *data ?: "") == 0);
}

static int take_backing(const char *image, const char *name, struct image_names *names,
			struct buf *why)
{
	_cleanup_(freep) struct head *head = mem_new(struct head);

	if (name[strcspn(name, ":/")] == ':')
		return backup_fail(why, -EINVAL, "its backing file is not a plain path: %.200s",
				   name);
	names->backing = *name == '/' ? mem_strdup(name)
				      : mem_printf("%.*s/%s", (int)(strrchr(image, '/') - image),
						   image, name);
	if (names->backing_format)
		return 0;
	if (head_read(names->backing, head) < 0 || !head_is_qcow2(head))
		return backup_fail(why, -EINVAL,
				   "it does not state the format of its backing file %.200s; set "
				   "it with qemu-img rebase -u -F", name);
	names->backing_format = mem_strdup("qcow2");
	return 0;
}

static int names_of_qcow2(const char *path, const struct head *head, struct image_names *names,
			  struct buf *why)
{
	_cleanup_(freep) char *backing = NULL, *data = NULL;

	if (!head_is_qcow2(head) || !head_names(head, &backing, &names->backing_format, &data))
		return backup_fail(why, -EINVAL, "it has no valid qcow2 header");
	/* QEMU starts a relative name at /, and libvirt 11 at the image. */
	if (data && *data != '/')
		return backup_fail(why, -EINVAL,
				   "the path of its data file %.200s is not absolute; change it "
				   "with qemu-img amend", data);
	if (data)
		argv_add(&names->data, data);
	return backing ? take_backing(path, backing, names, why) : 0;
}

/* qemu-img looks for extents beside the real file, and QEMU beside a link to it. */
static int names_of_other(const char *path, const char *format, const struct head *head,
			  struct image_names *names, struct buf *why)
{
	static const char parent[] = "parentFileNameHint";
	_cleanup_(image_free) struct image image = { 0 };
	struct stat st;

	if (lstat(path, &st) < 0 || !S_ISREG(st.st_mode))
		return backup_fail(why, -EINVAL, "a %s image must be a regular file", format);
	if (image_read(path, format, &image, why) < 0)
		return -EINVAL;
	if (image.backing || memmem(head->data, head->size, parent, strlen(parent)))
		return backup_fail(why, -EINVAL,
				   "it is a %s image with a backing file; merge the two with "
				   "qemu-img convert", format);
	for (size_t i = 0; i < image.parts_n; i++)
		argv_add(&names->data, image.parts[i]);
	return 0;
}

static bool format_is_among(const char *format, const char *formats)
{
	_cleanup_(freep) char *word = mem_printf(" %s ", format);

	return !strchr(format, ' ') && strstr(formats, word);
}

int image_names_read(const char *path, const char *format, struct image_names *ret, struct buf *why)
{
	_cleanup_(image_names_free) struct image_names names = { 0 };
	_cleanup_(freep) struct head *head = mem_new(struct head);
	int r = 0;

	if (!format_is_among(format, " raw iso luks vpc vhdx vdi parallels ")) {
		if (!format_is_among(format, " qcow2 qcow qed vmdk "))
			return backup_fail(why, -EINVAL, "the format '%.40s' cannot be checked",
					   format);
		r = head_read(path, head);
		if (r < 0)
			return backup_fail(why, -EINVAL, "it cannot be read: %s", strerror(-r));
		r = strcmp(format, "qcow2") == 0 ? names_of_qcow2(path, head, &names, why)
						 : names_of_other(path, format, head, &names, why);
	}
	if (r < 0)
		return r;
	*ret = names;
	names = (struct image_names){ 0 };
	return 0;
}
