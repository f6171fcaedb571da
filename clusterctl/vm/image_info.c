/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/image_info.h"

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/cli/subprocess.h"
#include "clusterctl/vm/file_type.h"
#include "clusterctl/vm/image_complete.h"
#include "clusterctl/vm/vhd.h"
#include "file/file.h"
#include "image/image_tool.h"
#include "image/qemu_img.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
	CHAIN_MAX = 16,   /* files that are changes of one another */
	PARTS_MAX = 4096, /* of one image: VMware cuts disks into files of 2 GB */
	SECTOR = 512,
	GPT_ENTRIES_MAX = 128,
	GPT_ENTRY_MIN = 128,
	MBR_ENTRIES = 446,
	MBR_ENTRY = 16,
	MBR_ACTIVE = 0x80,
	MBR_NTFS = 0x07,
	VMDK_CAPACITY = 12, /* the offset of that field in the header */
};

struct subprocess_limits image_limits(uint64_t disk_bytes)
{
	const struct image_tool_limits limits = image_tool_limits_for(disk_bytes);

	return (struct subprocess_limits){ limits.time_ms, limits.cpu_s, limits.memory_bytes };
}

static int __attribute__((format(printf, 2, 3)))
image_refuse(struct buf *why, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	buf_vprintf(why, format, args);
	va_end(args);
	return -EINVAL;
}

void image_free(struct image *image)
{
	free(image->path);
	free(image->directory);
	free(image->format);
	free(image->spelled);
	free(image->backing);
	free(image->object);
	free(image->backing_format);
	for (size_t i = 0; i < image->parts_n; i++)
		free(image->parts[i]);
	free(image->parts);
	argv_free(&image->below);
	*image = (struct image){ 0 };
}

/* ---- judging qemu-img's report ---- */

/*
 * The text alone decides: /dir/other is beside /dir/image; /dir/x/other, /dir/../other, other, and
 * json:{…} or nbd://host, which qemu-img would take for more than a file, are not.
 */
static bool is_beside(const char *path, const char *other)
{
	const char *slash = strrchr(path, '/');
	size_t len = slash ? (size_t)(slash - path) + 1 : 0;
	const char *name = other + len;

	return len && strncmp(path, other, len) == 0 && *name && !strchr(name, '/') &&
	       strcmp(name, ".") != 0 && strcmp(name, "..") != 0;
}

/* As qemu-img tells the extent of a VMDK in an archive: json:{…} around that archive. */
static bool is_itself(const char *path, const char *other)
{
	json_t *spelled = strncmp(other, "json:", 5) == 0 ? json_loads(other + 5, 0, NULL) : NULL;
	const json_t *file = json_object_get(spelled, "file");
	bool same = field_is(spelled, "driver", "raw") && json_object_size(file) == 2 &&
		    field_is(file, "driver", "file") && field_is(file, "filename", path);

	json_decref(spelled);
	return same || strcmp(other, path) == 0;
}

static int refuse_outside_archive(const char *other, struct buf *why)
{
	return image_refuse(why,
			    "a disk in the archive reads data from another file (%s), which could "
			    "expose a file on this machine to the guest: if you trust the archive, "
			    "unpack it with tar into an empty directory, and import its .ovf file",
			    *other ? other : "unnamed");
}

static int add_part(struct image *image, const char *other, struct buf *why)
{
	if (is_itself(image->path, other))
		return 0;
	if (image->is_in_archive)
		return refuse_outside_archive(other, why);
	if (!is_beside(image->path, other))
		return image_refuse(
			why,
			"the image keeps its data in %s, which is not in the same directory. Such "
			"a reference could expose other files; if it is correct, put both files in "
			"one directory",
			other);
	if (image->parts_n == PARTS_MAX)
		return image_refuse(why, "it consists of more than %d files", PARTS_MAX);
	image->parts = mem_resize(image->parts, image->parts_n + 1, sizeof(char *));
	image->parts[image->parts_n++] = mem_strdup(other);
	return 0;
}

/*
 * The name is as it stands in the image: relative to its directory, unless it is absolute. With a
 * colon it could be more than a file.
 */
static int add_data_file(struct image *image, const char *name, struct buf *why)
{
	int directory = (int)(strrchr(image->path, '/') - image->path) + 1;
	_cleanup_(freep) char *whole = mem_printf("%.*s%s", directory, image->path, name);

	return add_part(image, *name == '/' || !*name || strchr(name, ':') ? name : whole, why);
}

/* VMDK: extents; qcow2: a data file. */
static int judge_parts(const json_t *info, struct image *image, struct buf *why)
{
	const json_t *specific = json_object_get(json_object_get(info, "format-specific"), "data");
	const json_t *data_file = json_object_get(specific, "data-file"), *extent;
	int r = 0;
	size_t i;

	if (data_file)
		r = add_data_file(image, field_text(specific, "data-file"), why);
	json_array_foreach(json_object_get(specific, "extents"), i, extent) {
		if (r == 0)
			r = add_part(image, field_text(extent, "filename"), why);
		image->is_flat = text_list_has("FLAT,VMFS", field_text(extent, "format"));
		if (field_is(extent, "format", "FLAT"))
			image->parts_size += (uint64_t)field_number(extent, "virtual-size");
	}
	if (r == 0 && field_true(specific, "corrupt"))
		return image_refuse(why,
				    "the image is marked as damaged: inspect it with qemu-img "
				    "check");
	return r;
}

static int judge_backing(const json_t *info, struct image *image, struct buf *why)
{
	const char *name = field_text(info, "backing-filename");
	const char *full = field_text(info, "full-backing-filename");
	const char *format = field_text(info, "backing-filename-format");

	if (!json_object_get(info, "backing-filename") &&
	    !json_object_get(info, "full-backing-filename"))
		return 0;
	if (!*full)
		full = name;
	if (image->is_in_archive)
		return refuse_outside_archive(name, why);
	if (!is_beside(image->path, full))
		return image_refuse(why,
				    "the image contains only the changes to %s, which is not in "
				    "the same directory: put both files in one directory, or merge "
				    "its snapshots on the source host",
				    *full ? full : "an unnamed file");
	image->backing = mem_strdup(full);
	image->backing_format = *format ? mem_strdup(format) : NULL;
	return 0;
}

/* "parallels" are those of Parallels Desktop and Virtuozzo. */
#define TAKEN "VHD, VHDX, VMDK, VDI, qcow, qcow2, qed, parallels and raw"

static bool format_is_known(const char *format)
{
	static const char *const formats[] = { "raw", "qcow2", "vmdk", "vpc",	   "vhdx",
					       "vdi", "qcow",  "qed",  "parallels" };

	for (size_t i = 0; i < ARRAY_SIZE(formats); i++)
		if (strcmp(formats[i], format) == 0)
			return true;
	return false;
}

static int image_judge_info(const json_t *info, struct image *image, struct buf *why)
{
	const char *format = field_text(info, "format");
	json_int_t size = field_number(info, "virtual-size");
	int r;

	if (!json_is_object(info) || !*format)
		return image_refuse(why, "the output of qemu-img for this image cannot be parsed");
	if (field_true(info, "encrypted") || strcmp(format, "luks") == 0)
		return image_refuse(why, "the image is encrypted: import an unencrypted copy");
	if (!format_is_known(format))
		return image_refuse(why,
				    "it is a %s image; only " TAKEN " images are supported",
				    format);
	if (size < SECTOR)
		return image_refuse(why, "the image contains no disk");
	image->format = mem_strdup(format);
	image->size = (uint64_t)size;
	r = judge_parts(info, image, why);
	return r < 0 ? r : judge_backing(info, image, why);
}

static char *directory_of(const char *path)
{
	const char *slash = strrchr(path, '/');

	return mem_printf("%.*s", slash && slash > path ? (int)(slash - path) : 1, path);
}

static int judge_text(const char *json, size_t size, const char *path, bool is_in_archive,
		      struct image *ret, struct buf *why)
{
	struct image image = { .path = mem_strdup(path), .directory = directory_of(path),
			       .is_in_archive = is_in_archive };
	json_t *info = json_loadb(json, size, 0, NULL);
	int r = image_judge_info(info, &image, why);

	json_decref(info);
	if (r == 0)
		*ret = image;
	else
		image_free(&image);
	return r;
}

int image_judge(const char *json, size_t size, const char *path, struct image *ret, struct buf *why)
{
	return judge_text(json, size, path, false, ret, why);
}

/* ---- looking ---- */

static int image_run_tool(struct subprocess *tool, struct buf *why)
{
	int r = subprocess_run(tool);
	_cleanup_(freep) char *text = NULL;

	if (r == 0)
		return 0;
	text = subprocess_why(tool, r);
	buf_append_str(why, text);
	return r == -EINTR ? r : -EINVAL;
}

/* A link could lead anywhere, and a device is not an image file. */
static int check_beside(const char *path, struct buf *why)
{
	struct stat st;

	if (lstat(path, &st) < 0)
		return image_refuse(why, "%s, which is part of the image, cannot be read: %s", path,
				    strerror(errno));
	if (!S_ISREG(st.st_mode))
		return image_refuse(why,
				    "%s, which is part of the image, is not a regular file", path);
	return 0;
}

/* Where the bytes of an image are. size 0: the file is the image, and no archive with it. */
struct span {
	uint64_t offset, size;
};

/* A whole VMDK says so at its start, or behind the header of its only file; a part does not. */
static bool describes_itself(const char *path)
{
	static const char title[] = "# Disk DescriptorFile";
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	char text[sizeof(title) - 1];
	bool any = false;

	for (off_t at = 0; fd >= 0 && !any && at <= SECTOR; at += SECTOR)
		any = pread(fd, text, sizeof(text), at) == (ssize_t)sizeof(text) &&
		      memcmp(text, title, sizeof(text)) == 0;
	if (fd >= 0)
		close(fd);
	return any;
}

/*
 * VMware cuts disks into web1-s001.vmdk, web1-s002.vmdk, …, which web1.vmdk describes, and has the
 * changes since a snapshot in web1-000001-delta.vmdk. By itself such a part is a short disk, or
 * none.
 */
static int check_whole(const char *path, struct buf *why)
{
	static const char *const parts[] = { "-s000.vmdk", "-f000.vmdk", "-delta.vmdk",
					     "-sesparse.vmdk" };
	size_t len = strlen(path);

	if (describes_itself(path))
		return 0;
	for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
		size_t n = strlen(parts[i]), at = 0;

		while (len > n && at < n && (path[len - n + at] == parts[i][at] ||
					     (parts[i][at] == '0' && path[len - n + at] >= '0' &&
					      path[len - n + at] <= '9')))
			at++;
		if (at == n)
			return image_refuse(
				why,
				"it is only one part of a disk: specify the small descriptor file "
				"%.*s.vmdk, and keep all parts in the same directory",
				(int)(len - n), path);
	}
	return 0;
}

/* A json:{…} spec if path and format do not say it all; else NULL. format NULL: to be detected. */
static char *image_json_spec(const char *path, const char *format, const struct span *span)
{
	bool is_vhd = format && strcmp(format, "vpc") == 0;
	json_t *file = json_pack("{s:s,s:s}", "driver", "file", "filename", path), *whole;
	_cleanup_(freep) char *text = NULL;

	if (!file || (!is_vhd && !span->size)) {
		json_decref(file);
		return NULL;
	}
	/* QEMU takes only whole sectors, and tar pads each member to these. */
	if (span->size)
		file = json_pack("{s:s,s:I,s:I,s:o}", "driver", "raw", "offset",
				 (json_int_t)span->offset, "size",
				 (json_int_t)((span->size + SECTOR - 1) / SECTOR * SECTOR), "file",
				 file);
	whole = json_pack("{s:o}", "file", file);
	if (format)
		json_object_set_new(whole, "driver", json_string(format));
	/* The exact size, not the rounded geometry that some creators write. */
	if (is_vhd)
		json_object_set_new(whole, "force_size_calc", json_string("current_size"));
	text = json_dumps(whole, JSON_COMPACT | JSON_SORT_KEYS);
	json_decref(whole);
	return mem_printf("json:%s", text);
}

void image_add_words(const struct image *image, struct argv *words)
{
	if (image->object)
		argv_add_all(words, "--object", image->object, NULL);
	if (image->is_unlocked)
		argv_add(words, "-U");
	if (!image->spelled)
		argv_add_all(words, "-f", image->format, NULL);
	argv_add(words, image->spelled ? image->spelled : image->path);
}

static int ask_info(const char *path, const char *format, const struct span *span,
		    struct image *ret, struct buf *why)
{
	_cleanup_(subprocess_free) struct subprocess tool = { .limits = image_limits(0) };
	_cleanup_(freep) char *directory = directory_of(path), *spelled = NULL;
	int r;

	spelled = image_json_spec(path, format, span);
	tool.directory = directory;
	qemu_img_info(&tool.words, spelled ?: path, spelled ? NULL : format);
	r = image_run_tool(&tool, why);
	if (r == 0)
		r = judge_text((const char *)tool.out.data, tool.out.len, path, span->size, ret,
			       why);
	if (r == 0)
		ret->spelled = image_json_spec(path, ret->format, span);
	return r;
}

static int check_files(const struct image *image, struct buf *why)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < image->parts_n; i++)
		r = check_beside(image->parts[i], why);
	return r == 0 && image->backing ? check_beside(image->backing, why) : r;
}

/* One file of a chain, whose path has no symbolic links any more. */
static int read_one(const char *path, const char *format, const struct span *span,
		    struct image *ret, struct buf *why)
{
	enum vhd vhd = !span->size && (!format || strcmp(format, "vpc") == 0) ? vhd_look(path)
									      : VHD_NONE;
	struct image image = { 0 };
	int r;

	/*
	 * The format may come from a definition or an image, and could be a way to reach a server.
	 */
	if (format && !format_is_known(format))
		return image_refuse(why,
				    "its format is given as '%s'; only " TAKEN " are supported",
				    format);
	if (vhd == VHD_CHANGES)
		return image_refuse(
			why, "the image contains only the changes since a checkpoint or snapshot: "
			"delete the VM's checkpoints or snapshots on the source host to merge them "
			"into one disk, and import that disk");
	if (!span->size && check_whole(path, why) < 0)
		return -EINVAL;
	r = ask_info(path, vhd ? "vpc" : format, span, &image, why);
	if (r < 0)
		return r;
	r = check_files(&image, why);
	if (r == 0)
		r = image_complete_check(&image, span->size, why);
	if (r == 0 && strcmp(image.format, "raw") == 0 && !format && !span->size)
		r = file_type_check_disk(path, why);
	if (r == 0)
		*ret = image;
	else
		image_free(&image);
	return r;
}

static int check_chain(struct image *top, struct buf *why)
{
	_cleanup_(freep) char *path = mem_strdup(top->backing);
	_cleanup_(freep) char *format = mem_strdup(top->backing_format);
	int r;

	for (size_t i = 0; path && i < CHAIN_MAX; i++) {
		_cleanup_(image_free) struct image image = { 0 };

		r = read_one(path, format, &(struct span){ 0 }, &image, why);
		if (r < 0)
			return r;
		if (i > 0)
			argv_add(&top->below, path);
		for (size_t k = 0; k < image.parts_n; k++)
			argv_add(&top->below, image.parts[k]);
		free(path);
		free(format);
		path = steal_ptr(image.backing);
		format = steal_ptr(image.backing_format);
	}
	return path ? image_refuse(why, "its backing chain has more than %d files", CHAIN_MAX) : 0;
}

static int image_read_checked(const char *path, const char *format, const struct span *span,
			      struct image *ret, struct buf *why)
{
	_cleanup_(freep) char *real = realpath(path, NULL);
	struct image image = { 0 };
	int r;

	if (!real)
		return image_refuse(why, "%s", strerror(errno));
	r = read_one(real, format, span, &image, why);
	if (r == 0)
		r = check_chain(&image, why);
	if (r == 0)
		*ret = image;
	else
		image_free(&image);
	return r;
}

int image_read(const char *path, const char *format, struct image *ret, struct buf *why)
{
	return image_read_checked(path, format, &(struct span){ 0 }, ret, why);
}

/* QEMU takes any other VMDK for a descriptor, and opens the files that this names. */
static bool vmdk_holds_data(const char *path)
{
	_cleanup_(closep) int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	uint8_t head[VMDK_CAPACITY + sizeof(uint64_t)];
	uint64_t capacity;

	if (fd < 0 || read(fd, head, sizeof(head)) != (ssize_t)sizeof(head))
		return false;
	memcpy(&capacity, head + VMDK_CAPACITY, sizeof(capacity));
	return memcmp(head, "COWD", 4) == 0 || (memcmp(head, "KDMV", 4) == 0 && capacity);
}

int image_read_alone(const char *path, const char *format, struct image *ret, struct buf *why)
{
	_cleanup_(freep) char *real = realpath(path, NULL);

	if (!real)
		return image_refuse(why, "%s", strerror(errno));
	if (strcmp(format, "vmdk") != 0 || vmdk_holds_data(real)) {
		/* A backing file is not looked at, because it could be such a descriptor. */
		int r = read_one(real, format, &(struct span){ 0 }, ret, why);

		if (r < 0 || (!ret->backing && !ret->parts_n))
			return r;
		image_free(ret);
	}
	return image_refuse(why, "it depends on another file: make a whole image of it with "
			    "qemu-img convert");
}

int image_read_within(const char *archive, uint64_t offset, uint64_t size, struct image *ret,
		      struct buf *why)
{
	return image_read_checked(archive, NULL, &(struct span){ offset, size }, ret, why);
}

/*
 * qemu-img does not know how much of a VHDX is in use; it is never compressed, so its file tells.
 */
static uint64_t data_of_vhdx(const struct image *image, uint64_t told)
{
	struct stat st;
	uint64_t taken = stat(image->path, &st) < 0 ? told : (uint64_t)st.st_blocks * SECTOR;

	return taken < told ? taken : told;
}

int image_measure(const struct image *image, uint64_t *ret_data, uint64_t *ret_full,
		  struct buf *why)
{
	_cleanup_(subprocess_free) struct subprocess tool = { .limits = image_limits(image->size),
							      .directory = image->directory };
	json_t *told;
	int r;

	if (image->is_to_come) {
		*ret_data = image->least_data;
		*ret_full = image->size;
		return 0;
	}
	/* For a raw file it would only report the size; this counts what is in use. */
	argv_add_all(&tool.words, "qemu-img", "measure", "--output=json", "-O", "qcow2", NULL);
	image_add_words(image, &tool.words);
	r = image_run_tool(&tool, why);
	*ret_data = *ret_full = image->size;
	if (r < 0)
		return image->is_salvaged && r != -EINTR ? 0 : r;
	told = json_loadb((const char *)tool.out.data, tool.out.len, 0, NULL);
	*ret_data = (uint64_t)field_number(told, "required");
	*ret_full = (uint64_t)field_number(told, "fully-allocated");
	json_decref(told);
	if (strcmp(image->format, "vhdx") == 0)
		*ret_data = data_of_vhdx(image, *ret_data);
	return 0;
}

/* ---- what is on the disk ---- */

static int image_read_start(const char *path, struct buf *ret)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t n = fd < 0 ? -1 : pread(fd, buf_reserve(ret, IMAGE_HEAD), IMAGE_HEAD, 0);
	int r = n < 0 ? -errno : 0;

	if (fd >= 0)
		close(fd);
	if (n > 0)
		ret->len += (size_t)n;
	return r;
}

static int read_head(const struct image *image, struct buf *ret, struct buf *why)
{
	_cleanup_(subprocess_free) struct subprocess tool = { .limits = image_limits(image->size),
							      .directory = image->directory };
	const char *temporary = getenv("TMPDIR");
	bool is_told = temporary && *temporary == '/';
	_cleanup_(freep) char *directory =
		mem_printf("%s/clusterctl-XXXXXX", is_told ? temporary : "/tmp");
	_cleanup_(freep) char *file = NULL;
	int r;

	if (!mkdtemp(directory))
		return image_refuse(why, "%s: %s", directory, strerror(errno));
	file = mem_printf("%s/head", directory);
	argv_add_all(&tool.words, "qemu-img", "dd", "-O", "raw", NULL);
	if (!image->spelled)
		argv_add_all(&tool.words, "-f", image->format, NULL);
	argv_addf(&tool.words, "bs=%d", IMAGE_HEAD);
	argv_add(&tool.words, "count=1");
	argv_addf(&tool.words, "if=%s", image->spelled ? image->spelled : image->path);
	argv_addf(&tool.words, "of=%s", file);
	r = image_run_tool(&tool, why);
	if (r == 0 && image_read_start(file, ret) < 0)
		r = image_refuse(why, "the start of the image cannot be read");
	unlink(file);
	rmdir(directory);
	return r;
}

/* An interrupted call leaves no file behind. */
int image_head(const struct image *image, struct buf *ret, struct buf *why)
{
	int r;

	subprocess_hold_signals();
	r = read_head(image, ret, why);
	subprocess_let_signals();
	return r;
}

static uint32_t number_at(const uint8_t *bytes)
{
	uint32_t number;

	memcpy(&number, bytes, sizeof(number));
	return le32toh(number);
}

/* Whether the GPT of a disk with such sectors has a partition of that type. */
static bool gpt_has(const uint8_t *head, size_t size, size_t sector, const uint8_t type[16])
{
	size_t entries, entry;

	if (size < 3 * sector || memcmp(head + sector, "EFI PART", 8) != 0)
		return false;
	entries = number_at(head + sector + 80);
	entry = number_at(head + sector + 84);
	if (entry < GPT_ENTRY_MIN || entry > sector)
		return false;
	for (size_t i = 0; i < entries && i < GPT_ENTRIES_MAX; i++) {
		if (2 * sector + (i + 1) * entry > size)
			break;
		if (memcmp(head + 2 * sector + i * entry, type, 16) == 0)
			return true;
	}
	return false;
}

static bool has_partition(const uint8_t *head, size_t size, const uint8_t type[16])
{
	return gpt_has(head, size, SECTOR, type) || gpt_has(head, size, 4096, type);
}

/* As they lie on the disk: C12A7328-F81F-… and 21686148-6449-… ("Hah!IdontNeedEFI") */
static const uint8_t efi_system[16] = { 0x28, 0x73, 0x2a, 0xc1, 0x1f, 0xf8, 0xd2, 0x11,
					0xba, 0x4b, 0x00, 0xa0, 0xc9, 0x3e, 0xc9, 0x3b };
static const uint8_t bios_boot[16] = { 'H', 'a', 'h', '!', 'I', 'd', 'o', 'n',
				       't', 'N', 'e', 'e', 'd', 'E', 'F', 'I' };

bool image_wants_uefi(const uint8_t *head, size_t size)
{
	return has_partition(head, size, efi_system) && !has_partition(head, size, bios_boot);
}

/* Windows writes boot code to its data disks, too, and GRUB needs no active partition. */
bool image_can_boot(const uint8_t *head, size_t size)
{
	if (has_partition(head, size, efi_system) || has_partition(head, size, bios_boot))
		return true;
	if (size < SECTOR || head[510] != 0x55 || head[511] != 0xaa)
		return false;
	for (size_t at = MBR_ENTRIES; at < MBR_ENTRIES + 4 * MBR_ENTRY; at += MBR_ENTRY)
		if (head[at] == MBR_ACTIVE && number_at(head))
			return true;
	return memmem(head, MBR_ENTRIES, "GRUB", 4);
}

bool image_has_windows(const uint8_t *head, size_t size)
{
	/* E3C9E316-0B5C-…, which its setup reserves on every GPT */
	static const uint8_t reserved[16] = { 0x16, 0xe3, 0xc9, 0xe3, 0x5c, 0x0b, 0xb8, 0x4d,
					      0x81, 0x7d, 0xf9, 0x2d, 0xf0, 0x02, 0x15, 0xae };

	if (has_partition(head, size, reserved))
		return true;
	if (size < SECTOR || head[510] != 0x55 || head[511] != 0xaa)
		return false;
	for (size_t at = MBR_ENTRIES; at < MBR_ENTRIES + 4 * MBR_ENTRY; at += MBR_ENTRY)
		if (head[at] == MBR_ACTIVE && head[at + 4] == MBR_NTFS)
			return true;
	return false;
}
