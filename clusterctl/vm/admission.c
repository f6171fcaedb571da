/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/admission.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "clusterctl/vm/vm_directory.h"
#include "clusterctl/vm/lvm_disk.h"
#include "domain/allowed.h"
#include "domain/boot_medium.h"
#include "domain/compare.h"
#include "domain/homecoming.h"
#include "domain/volume_path.h"

enum { LINES_MAX = 200 }; /* of one list; a definition that the cluster takes has fewer parts */

struct judge {
	struct import *import;
	const struct admission *admission;
	char *kernel_directory;
	struct ctl_error error; /* the cluster has not told its VMs */
};

/* ---- which files it may use ---- */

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
		_cleanup_(freep) char *real = is_resolved ? realpath(target, NULL) : NULL;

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
	real = realpath(path, NULL);
	return !real || is_on_volume_for_vms(import, real, true);
}

static bool is_same_file(const char *one, const char *other)
{
	struct stat its, others;

	return strcmp(one, other) == 0 ||
	       (*other == '/' && stat(one, &its) == 0 && stat(other, &others) == 0 &&
		its.st_dev == others.st_dev && its.st_ino == others.st_ino);
}

static bool lists_file(const json_t *paths, const char *path)
{
	const json_t *item;
	size_t i;

	json_array_foreach(paths, i, item)
		if (is_same_file(path, json_string_value(item) ?: ""))
			return true;
	return false;
}

static bool is_in_directory_of(const struct import *import, const json_t *vm, const char *path)
{
	/* Any part of the path may be the name of that directory, NAME or NAME@2. */
	for (const char *part = path; (part = strchr(part, '/')) != NULL;) {
		_cleanup_(freep) char *owner = vm_directory_owner(++part);

		for (size_t i = 0; field_is(vm, "name", owner) && i < import->home.volumes_n; i++) {
			_cleanup_(freep) char *directory = mem_printf(
				"%s/%.*s", import->home.volumes[i], (int)strcspn(part, "/"), part);

			if (is_below(path, directory))
				return true;
		}
	}
	return false;
}

/* What a VM only reads, or shares, is not its own, except for its seed of cloud-init. */
static bool belongs_to(const struct judge *judge, const json_t *vm, const char *path,
		       enum allowed_use use)
{
	const struct admission *admission = judge->admission;
	const json_t *essence = json_object_get(vm, "essence"), *disk;
	const bool is_itself = admission->origin == ADMISSION_STORE && admission->uuid &&
			       field_is(vm, "uuid", admission->uuid);
	size_t i;

	json_array_foreach(json_object_get(essence, "disks"), i, disk) {
		if (lists_file(json_object_get(disk, "chain"), path))
			return true;
		if (!is_same_file(path, field_text(disk, "source")))
			continue;
		if (use == ALLOWED_DISK && field_true(disk, "shareable"))
			return false;
		return use != ALLOWED_READING || (boot_medium_is_seed(path) && !is_itself) ||
		       !(field_true(disk, "readonly") || field_true(disk, "cdrom"));
	}
	return lists_file(json_object_get(essence, "state"), path) ||
	       (!is_itself && is_in_directory_of(judge->import, vm, path));
}

static bool belongs_to_a_vm(struct judge *judge, const char *path, enum allowed_use use)
{
	const json_t *vm;
	size_t i;

	if (judge->error.text || !import_ask_vms(judge->import, &judge->error))
		return true;
	json_array_foreach(judge->import->vms, i, vm)
		if (belongs_to(judge, vm, path, use))
			return true;
	return false;
}

/* Any file can be an initrd, so a peer gets only one that was put beside the kernel. */
static bool is_beside_kernel(struct judge *judge, const char *path)
{
	_cleanup_(freep) char *directory = mem_strndup(path, (size_t)(strrchr(path, '/') - path));

	if (!judge->kernel_directory)
		judge->kernel_directory = mem_strdup(directory);
	return strcmp(directory, judge->kernel_directory) == 0;
}

static bool may_use(void *context, enum allowed_use use, const char *path)
{
	struct judge *judge = context;
	const enum admission_origin origin = judge->admission->origin;

	if (use == ALLOWED_SERVER || use == ALLOWED_USER_NETWORK)
		return origin != ADMISSION_PEER;
	/* A raw copy that is opened as qcow2 could name any file as its own backing file. */
	if (field_lists(judge->admission->files, path))
		return use != ALLOWED_BACKING;
	if (use == ALLOWED_BACKING)
		use = ALLOWED_READING;
	if (!stays_on_volumes(judge->import, path) ||
	    (origin == ADMISSION_PEER && (use != ALLOWED_KERNEL || !is_beside_kernel(judge, path))))
		return false;
	/* The cluster refuses an import with another VM's disk, and says whose it is. */
	return (origin == ADMISSION_IMPORT && use == ALLOWED_DISK) ||
	       !belongs_to_a_vm(judge, path, use);
}

/* ---- the answer ---- */

static void say_list(const char *heading, const struct buf *lines)
{
	const char *at = buf_str(lines);
	size_t n = 0;

	if (*at)
		ctl_say("%s", heading);
	for (; *at; at += strcspn(at, "\n") + 1)
		if (n++ < LINES_MAX)
			ctl_say("- %.*s", (int)strcspn(at, "\n"), at);
	if (n > LINES_MAX)
		ctl_say("- %zu more parts; at most %d are listed", n - LINES_MAX, LINES_MAX);
}

static void say_differences(const char *before, const char *after, const char *said)
{
	_cleanup_(buf_free) struct buf lines = { 0 };

	domain_compare(before, after, COMPARE_ALL, said, &lines);
	say_list("Its definition differs from the original in these parts:", &lines);
}

void admission_say_losses(const char *before, const char *after)
{
	say_differences(before, after, "");
}

static void say_refused(const struct admission *admission, const struct buf *refused)
{
	say_list(admission->origin == ADMISSION_PEER
			 ? "These parts are left out, because a VM of a peer gets no file, socket, "
			   "device or program of a node, and no part that is not known. clusterctl "
			   "vm edit adds them:"
			 : "These parts are left out, because they use a file, socket, device or "
			   "program of a node or of another VM, or are not known. --trust keeps "
			   "them:",
		 refused);
}

/* ---- the whole ---- */

static bool image_is_there(const char *path)
{
	return access(path, F_OK) == 0 || errno != ENOENT;
}

static void replace_definition(struct import *import, struct buf *text)
{
	free(import->xml);
	import->xml = buf_steal_str(text);
}

static void take_own_parts(struct import *import, const char *own)
{
	const struct homecoming homecoming = { own, &import->home, image_is_there };
	_cleanup_(buf_free) struct buf text = { 0 }, taken = { 0 }, lost = { 0 };

	if (!homecoming_merge(&homecoming, import->xml, &text))
		return;
	domain_compare(buf_str(&text), import->xml, COMPARE_ALL, "", &taken);
	if (taken.len)
		ctl_say("It gets its CD images, its read-only disks and what it uses of the nodes "
			"from this cluster's own record, also those named above.");
	replace_definition(import, &text);
	domain_compare(own, import->xml, COMPARE_ELEMENTS, "", &lost);
	say_list("It had these parts in this cluster, and comes back without them:", &lost);
}

bool admission_run(struct import *import, const struct admission *admission,
		   struct ctl_error *ret_error)
{
	struct judge judge = { import, admission };
	const struct allowed_terms terms = { import->home.volumes, import->home.volumes_n, may_use,
					     &judge };
	_cleanup_(buf_free) struct buf text = { 0 }, refused = { 0 };
	int r = 0;

	if (admission->origin == ADMISSION_PEER || !cli_has(import->call, "trust"))
		r = allowed_filter(import->xml, &terms, &text, &refused);
	free(judge.kernel_directory);
	if (r < 0 || judge.error.text) {
		*ret_error = r < 0 ? ctl_error_make(EXIT_FAILED, "invalid", "%s", buf_str(&refused))
				   : judge.error;
		return false;
	}
	/* The comparison comes first, so that it does not repeat what the list refuses. */
	say_differences(admission->original, import->xml, admission->said ?: "");
	say_refused(admission, &refused);
	if (text.len)
		replace_definition(import, &text);
	if (admission->own)
		take_own_parts(import, admission->own);
	return true;
}
