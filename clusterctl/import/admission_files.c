/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The files and addresses that a definition from outside may use. */
#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <limits.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/json_field.h"
#include "backup/file.h"
#include "base/mem.h"
#include "clusterctl/import/admission_private.h"
#include "clusterctl/vm/lvm_disk.h"
#include "clusterctl/vm/vm_directory.h"
#include "domain/boot_medium.h"
#include "domain/volume_path.h"
#include "file/file.h"

/* ---- where a path leads ---- */

/* libvirt creates some files, also behind a link whose target is missing. */
char *admission_resolve(const char *path)
{
	_cleanup_(freep) char *above = NULL, *real_above = NULL;
	const char *name = strrchr(path, '/');
	char *real = realpath(path, NULL);
	struct stat st;

	if (real || *path != '/' || strlen(path) >= PATH_MAX || lstat(path, &st) == 0 ||
	    strcmp(name, "/..") == 0)
		return real;
	above = mem_strndup(path, (size_t)(name - path));
	real_above = *above ? admission_resolve(above) : mem_strdup("");
	if (!real_above || strcmp(name, "/") == 0 || strcmp(name, "/.") == 0)
		return steal_ptr(real_above);
	return mem_printf("%s%s", strcmp(real_above, "/") == 0 ? "" : real_above, name);
}

static bool is_below(const char *path, const char *directory)
{
	return *directory && domain_path_on_volume(path, &directory, 1, NULL);
}

/* The cluster keeps TPMs, standby disks and unfinished copies in hidden directories. */
static bool is_on_volume_for_vms(const struct import *import, const char *path, bool is_resolved)
{
	const json_t *volume;
	bool is = false;
	size_t i;

	json_array_foreach(import->volumes, i, volume) {
		const char *target = field_text(volume, "target");
		_cleanup_(freep) char *real = is_resolved ? admission_resolve(target) : NULL;

		if (!is_below(path, real ?: target))
			continue;
		if (field_true(volume, "for_backups"))
			return false;
		is = true;
	}
	return is && !strstr(path, "/.clusterd/");
}

/*
 * An archive that was unpacked on a volume can have links to anywhere. The disks of an lvm volume
 * are links, too, but only the cluster creates those.
 */
static bool stays_on_volumes(const struct import *import, const char *path)
{
	_cleanup_(freep) char *real = NULL;
	const json_t *volume;

	if (!is_on_volume_for_vms(import, path, false))
		return false;
	if (volume_disk_name(import->volumes, path, &volume))
		return true;
	real = admission_resolve(path);
	return real && is_on_volume_for_vms(import, real, true);
}

static bool is_same_file(const char *one, const char *other)
{
	struct stat its, others;

	return strcmp(one, other) == 0 ||
	       (*other == '/' && stat(one, &its) == 0 && stat(other, &others) == 0 &&
		its.st_dev == others.st_dev && its.st_ino == others.st_ino);
}

bool admission_is_same_file(const char *one, const char *other)
{
	_cleanup_(freep) char *its = admission_resolve(one), *others = admission_resolve(other);

	return is_same_file(its ?: one, others ?: other);
}

const char *admission_made_as(const struct judge *judge, const char *path)
{
	const struct import *import = judge->import;
	const char *made;
	json_t *format;

	json_object_foreach((json_t *)judge->admission->files, made, format)
		if (admission_is_same_file(made, path))
			return json_string_value(format);
	for (size_t i = 0; i < import->copies_n; i++) {
		_cleanup_(freep) char *copy = mem_printf("%s/%s/%s", import->volume,
							 import_directory(import),
							 import->copies[i].file);

		if (admission_is_same_file(copy, path))
			return import->copies[i].format;
	}
	return NULL;
}

/* ---- whose it is ---- */

static bool lists_file(const json_t *paths, const char *path)
{
	const json_t *item;
	size_t i;

	json_array_foreach(paths, i, item)
		if (is_same_file(path, json_string_value(item) ?: ""))
			return true;
	return false;
}

/* A VM that has taken the name of a renamed one has its disks in NAME@2, and nothing in NAME. */
static bool has_later_directory(const char *volume, const char *directory, const json_t *vm)
{
	_cleanup_(freep) char *later = mem_printf("%s/%s@", volume, directory);
	const json_t *disk;
	size_t i;

	json_array_foreach(json_object_get(json_object_get(vm, "essence"), "disks"), i, disk)
		if (!field_true(disk, "cdrom") && !field_true(disk, "readonly") &&
		    strncmp(field_text(disk, "source"), later, strlen(later)) == 0)
			return !vm_directory_holds_disk(volume, directory, vm);
	return false;
}

static bool is_in_directory_of(const struct import *import, const json_t *vm, const char *path)
{
	/* Any part of the path may be the name of that directory: NAME, NAME@2, or an old name. */
	for (const char *part = path; (part = strchr(part, '/')) != NULL;) {
		_cleanup_(freep) char *owner = vm_directory_owner(++part);
		_cleanup_(freep) char *name = mem_strndup(part, strcspn(part, "/"));
		const bool has_name = field_is(vm, "name", owner);
		const bool had_name = field_lists(json_object_get(vm, "former_names"), owner);

		for (size_t i = 0; (has_name || had_name) && i < import->home.volumes_n; i++) {
			const char *volume = import->home.volumes[i];
			_cleanup_(freep) char *directory = mem_printf("%s/%s", volume, name);

			/* OLD@2 is usually that of the VM which took the old name. */
			if (is_below(path, directory) && !has_later_directory(volume, name, vm) &&
			    (has_name || strcmp(name, owner) == 0 ||
			     vm_directory_holds_disk(volume, name, vm)))
				return true;
		}
	}
	return false;
}

static bool snapshots_have(const json_t *vm, const char *path)
{
	const json_t *snapshot, *layer;
	size_t i, k;

	json_array_foreach(json_object_get(vm, "snapshots"), i, snapshot) {
		json_array_foreach(json_object_get(snapshot, "layers"), k, layer)
			if (is_same_file(path, field_text(layer, "below")))
				return true;
		if (is_same_file(path, field_text(snapshot, "image")) ||
		    is_same_file(path, field_text(snapshot, "definition")) ||
		    is_same_file(path, field_text(snapshot, "variables")))
			return true;
	}
	return false;
}

static bool is_disk_of_template(const json_t *vm, const char *path)
{
	const json_t *disk;
	size_t i;

	json_array_foreach(json_object_get(json_object_get(vm, "essence"), "disks"), i, disk)
		if (field_true(vm, "is_template") &&
		    (is_same_file(path, field_text(disk, "source")) ||
		     lists_file(json_object_get(disk, "chain"), path)))
			return true;
	return false;
}

/*
 * A file that a VM only reads, or shares, is not its own, except for its seed of cloud-init. Images
 * may be built on the base image of other VMs.
 */
static bool belongs_to(const struct judge *judge, const json_t *vm, const char *path,
		       enum allowed_use use)
{
	const struct admission *admission = judge->admission;
	const json_t *essence = json_object_get(vm, "essence"), *disk;
	const bool is_itself = admission->origin == ADMISSION_STORE && admission->uuid &&
			       field_is(vm, "uuid", admission->uuid);
	const bool only_reads = use == ALLOWED_READING || use == ALLOWED_BACKING;
	size_t i;

	json_array_foreach(json_object_get(essence, "disks"), i, disk) {
		const bool is_source = is_same_file(path, field_text(disk, "source"));
		const bool is_shared = field_true(disk, "readonly") || field_true(disk, "cdrom");

		if (!is_source && !lists_file(json_object_get(disk, "chain"), path))
			continue;
		if (!is_source && use == ALLOWED_BACKING)
			continue;
		/* The cluster refuses an import with another VM's disk, and says whose it is. */
		if (is_source && use == ALLOWED_DISK &&
		    (field_true(disk, "shareable") ||
		     (admission->origin == ADMISSION_IMPORT && !is_shared &&
		      field_is(disk, "source", path))))
			return false;
		return !is_source || !only_reads || !is_shared ||
		       (boot_medium_is_seed(path) && !is_itself);
	}
	return lists_file(json_object_get(essence, "state"), path) || snapshots_have(vm, path) ||
	       (!is_itself && is_in_directory_of(judge->import, vm, path));
}

static bool belongs_to_a_vm(struct judge *judge, const char *path, enum allowed_use use)
{
	_cleanup_(freep) char *real = admission_resolve(path);
	const json_t *vm;
	size_t i;

	if (judge->error.text || !import_ask_vms(judge->import, &judge->error))
		return true;
	/* Images may be built on a template's disk, whichever VM has that directory's name. */
	json_array_foreach(judge->import->vms, i, vm)
		if (use == ALLOWED_BACKING && is_disk_of_template(vm, path))
			return false;
	json_array_foreach(judge->import->vms, i, vm)
		if (belongs_to(judge, vm, path, use) ||
		    (real && strcmp(real, path) != 0 && belongs_to(judge, vm, real, use)))
			return true;
	return false;
}

/* ---- the kernel of a peer's VM ---- */

enum { AT_PROTOCOL = 0x202, HEAD_BYTES = AT_PROTOCOL + 4 };

/* A shorter file leaves the rest of head as it is. */
static int read_head(const char *path, char head[HEAD_BYTES])
{
	_cleanup_(freep) char *real = admission_resolve(path);
	_cleanup_(closep) int fd = file_open_regular(real ?: path);

	return fd < 0 ? fd : read(fd, head, HEAD_BYTES) < 0 ? -errno : 0;
}

/* ELF, PE, or the boot protocol of Linux. The caller refuses a kernel that is missing. */
static bool begins_like_kernel(const char *path)
{
	char head[HEAD_BYTES] = "";
	int r = read_head(path, head);

	if (r < 0)
		return r == -ENOENT;
	return memcmp(head, "\177ELF", 4) == 0 || memcmp(head, "MZ", 2) == 0 ||
	       memcmp(head + AT_PROTOCOL, "HdrS", 4) == 0;
}

/* A cpio archive, a compression that Linux unpacks, or a device tree. */
static bool begins_like_initrd(const char *path)
{
	static const struct {
		const char *bytes;
		size_t n;
	} magics[] = {
		{ "07070", 5 },			/* cpio */
		{ "\x1f\x8b", 2 },		/* gzip */
		{ "BZh", 3 },			/* bzip2 */
		{ "\x5d\0\0", 3 },		/* lzma */
		{ "\xfd" "7zXZ", 5 },		/* xz */
		{ "\x89LZO", 4 },		/* lzop */
		{ "\x02\x21\x4c\x18", 4 },	/* lz4 */
		{ "\x28\xb5\x2f\xfd", 4 },	/* zstd */
		{ "\xd0\x0d\xfe\xed", 4 },	/* a device tree */
	};
	char head[HEAD_BYTES] = "";

	if (read_head(path, head) < 0)
		return false;
	for (size_t i = 0; i < ARRAY_SIZE(magics); i++)
		if (memcmp(head, magics[i].bytes, magics[i].n) == 0)
			return true;
	return false;
}

/* A guest can read all of its initrd, so a peer gets only one that was put beside the kernel. */
static bool is_meant_for_boot(struct judge *judge, enum allowed_use use, const char *path)
{
	const char *name = strrchr(path, '/');
	_cleanup_(freep) char *directory = mem_strndup(path, (size_t)(name - path));

	if (!judge->kernel_directory)
		judge->kernel_directory = mem_strdup(directory);
	if (strcmp(directory, judge->kernel_directory) != 0)
		return false;
	return use == ALLOWED_KERNEL ? begins_like_kernel(path) : begins_like_initrd(path);
}

/* ---- addresses ---- */

static bool is_same_host(const char *one, const char *other)
{
	struct in6_addr its, others;

	if (inet_pton(AF_INET6, one, &its) == 1 && inet_pton(AF_INET6, other, &others) == 1)
		return memcmp(&its, &others, sizeof(its)) == 0;
	return strcasecmp(one, other) == 0;
}

/* The nodes do not report all their addresses, such as those on libvirt's own networks. */
static bool is_this_machine(const char *host)
{
	struct ifaddrs *all = NULL;
	char text[NI_MAXHOST];
	bool is = false;

	if (getifaddrs(&all) < 0)
		return false;
	for (const struct ifaddrs *at = all; at && !is; at = at->ifa_next)
		is = at->ifa_addr &&
		     (at->ifa_addr->sa_family == AF_INET || at->ifa_addr->sa_family == AF_INET6) &&
		     getnameinfo(at->ifa_addr,
				 at->ifa_addr->sa_family == AF_INET ? sizeof(struct sockaddr_in)
								    : sizeof(struct sockaddr_in6),
				 text, sizeof(text), NULL, 0, NI_NUMERICHOST) == 0 &&
		     is_same_host(host, text);
	freeifaddrs(all);
	return is;
}

bool admission_is_node(const struct import *import, const char *host)
{
	_cleanup_(freep) char *first_label = mem_strndup(host, strcspn(host, "."));
	const json_t *node, *item;
	size_t i, k;

	json_array_foreach(import->nodes, i, node) {
		if (is_same_host(host, field_text(node, "name")) ||
		    is_same_host(first_label, field_text(node, "name")) ||
		    is_same_host(host, field_text(node, "address")))
			return true;
		json_array_foreach(json_object_get(node, "ring_links"), k, item)
			if (is_same_host(host, json_string_value(item) ?: ""))
				return true;
		json_array_foreach(json_object_get(json_object_get(node, "facts"), "addresses"), k,
				   item)
			if (is_same_host(host, field_text(item, "address")))
				return true;
	}
	return is_this_machine(host);
}

/* ---- the whole ---- */

bool admission_may_use(void *context, enum allowed_use use, const char *path)
{
	struct judge *judge = context;
	const enum admission_origin origin = judge->admission->origin;
	const bool is_for_boot = use == ALLOWED_KERNEL || use == ALLOWED_INITRD;

	if (use == ALLOWED_DATAGRAMS)
		return !admission_is_node(judge->import, path);
	if (use == ALLOWED_SERVER || use == ALLOWED_USER_NETWORK)
		return origin != ADMISSION_PEER;
	/* A raw copy that is opened as qcow2 could name any file as its own backing file. */
	if (admission_made_as(judge, path))
		return use != ALLOWED_BACKING;
	if (!stays_on_volumes(judge->import, path) ||
	    (origin == ADMISSION_PEER && (!is_for_boot || !is_meant_for_boot(judge, use, path))))
		return false;
	/* A disk that is yet to be put there has nobody's data. */
	if (origin == ADMISSION_IMPORT && use == ALLOWED_DISK && access(path, F_OK) < 0 &&
	    errno == ENOENT)
		return true;
	return !belongs_to_a_vm(judge, path, use);
}
