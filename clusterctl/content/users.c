/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/backup/store_watch.h"
#include "clusterctl/content/users.h"

#include <errno.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/client/arguments.h"
#include "clusterctl/client/job.h"
#include "clusterctl/client/volume.h"
#include "clusterctl/content/headers.h"
#include "clusterctl/content/listing.h"
#include "clusterctl/vm/found/present_disk.h"
#include "clusterctl/vm/lvm_disk.h"
#include "clusterctl/vm/vm_directory.h"
#include "domain/prerequisites.h"
#include "image/parts.h"

/* A loop through "../" spells its paths differently each time, and ends at the depth. */
enum { DEFINITION_MAX = 1 << 20, DEPTH_MAX = 4 * PRESENT_CHAIN_MAX };

/* An image of a VM whose header is to be followed. */
struct image_step {
	const json_t *vm;
	const char *path, *format;
	bool may_lack;		/* the VM can do without it, as after the merge of a snapshot */
	bool is_written;
};

/* The way down all chains, one level at a time, so that the nodes are asked once for each. */
struct users_walk {
	struct content_users *users;
	struct content_headers headers;
	json_int_t self;
	json_t *queued;		/* the steps so far, as keys, which own their strings */
	struct image_step *steps;
	size_t steps_n;
};

void content_users_free(struct content_users *users)
{
	json_decref(users->vms);
	json_decref(users->jobs);
	json_decref(users->status);
	json_decref(users->here);
	json_decref(users->names);
	json_decref(users->writers);
	json_decref(users->doubts);
}

static void walk_free(struct users_walk *walk)
{
	content_headers_free(&walk->headers);
	json_decref(walk->queued);
	free(walk->steps);
}

/* ---- files ---- */

bool content_users_reach(const struct content_users *users, const json_t *volume)
{
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 }, probed = { 0 };
	const json_t *self = json_object_get(users->status, "node"), *member;
	const char *name = field_text(volume, "name");
	bool is_away = false;
	size_t i;

	if (json_object_get(users->here, name))
		return field_true(users->here, name);
	json_array_foreach(json_object_get(volume, "members"), i, member)
		is_away |= field_number(member, "node") == field_number(self, "id") &&
			   text_list_has("paused,no-access,fenced", field_text(member, "access"));
	/* A directory has no members. One that is missing may also be new, or merely read-only. */
	if (!is_away &&
	    field_lists(json_object_get(volume, "missing_on"), field_text(self, "name")))
		is_away = !store_answers(field_text(volume, "target"), &probed);
	json_object_set_new(users->here, name,
			    json_boolean(!is_away && content_is_here(volume, &error)));
	return field_true(users->here, name);
}

static bool may_touch(const struct content_users *users, const char *path)
{
	const json_t *volume = volume_of_file(users->volumes, path);

	return !volume || content_users_reach(users, volume);
}

static char *file_identity(const struct content_users *users, const char *path)
{
	struct stat st;

	if (!may_touch(users, path) || stat(path, &st) < 0)
		return mem_strdup(path);
	return mem_printf("%jx:%jx", (uintmax_t)st.st_dev, (uintmax_t)st.st_ino);
}

static void note_vm(const struct content_users *users, json_t *files, const json_t *vm,
		    const char *path)
{
	_cleanup_(freep) char *identity = *path == '/' ? file_identity(users, path) : NULL;
	const char *name = field_text(vm, "name");

	if (!identity)
		return;
	if (!json_object_get(files, identity))
		json_object_set_new_nocheck(files, identity, json_array());
	if (!field_lists(json_object_get(files, identity), name))
		json_array_append_new(json_object_get(files, identity), json_string(name));
}

static json_t *noted_vms(const struct content_users *users, const json_t *files, const char *path)
{
	_cleanup_(freep) char *identity = file_identity(users, path);

	return json_object_get(files, identity);
}

static void __attribute__((format(printf, 3, 4)))
doubt_add(struct content_users *users, const json_t *vm, const char *format, ...)
{
	json_t *text;
	va_list args;

	if (users->leaving && field_is(vm, "name", users->leaving))
		return;
	va_start(args, format);
	text = json_vsprintf(format, args);
	va_end(args);
	text = text ?: json_sprintf("an image of %s cannot be read", field_text(vm, "name"));
	if (!field_lists(users->doubts, json_string_value(text)))
		json_array_append(users->doubts, text);
	json_decref(text);
}

/* The format of the part that a finding names; NULL: it is another finding. */
static const char *format_of_part(const json_t *finding)
{
	const char *name = field_text(finding, "name");
	size_t len = strlen(IMAGE_PART);

	return strncmp(name, IMAGE_PART, len) == 0 ? name + len : NULL;
}

bool content_parts_of(const char *path, struct argv *parts)
{
	json_auto_t *findings = content_header_read(path, 0);
	const json_t *finding;
	size_t i;

	json_array_foreach(findings, i, finding)
		if (format_of_part(finding))
			argv_add(parts, field_text(finding, "value"));
	return !content_finding(findings, 0, IMAGE_UNREAD, NULL);
}

/* ---- down the chains ---- */

static void step_use(struct content_users *users, const struct image_step *step, const char *path)
{
	note_vm(users, users->names, step->vm, path);
	if (step->is_written)
		note_vm(users, users->writers, step->vm, path);
}

/* Records know no data files, and backing files only of a VM that has run. */
static void walk_add(struct users_walk *walk, struct image_step step)
{
	const json_t *volume = volume_of_file(walk->users->volumes, step.path);
	_cleanup_(freep) char *key = mem_printf("%s %d%d %s %s", field_text(step.vm, "name"),
						step.may_lack, step.is_written, step.format,
						step.path);
	bool has_parts = image_format_has_parts(step.format);
	json_t *kept;

	if (!*step.path || json_object_get(walk->queued, key))
		return;
	step_use(walk->users, &step, step.path);
	if (*step.path != '/' && has_parts)
		doubt_add(walk->users, step.vm, "the image %s of %s is not a file that can be read",
			  step.path, field_text(step.vm, "name"));
	/*
	 * The cluster has made the chains on a volume without files, so the records have them.
	 * Outside of volumes, even a raw image may be another node's link to a file on one.
	 */
	if (*step.path != '/' || (volume && volume_disk_is_for(volume)) ||
	    (!has_parts && (volume || strncmp(step.path, "/dev/", strlen("/dev/")) == 0)))
		return;
	kept = json_pack("{s:o,s:o}", "path", json_string_nocheck(step.path), "format",
			 json_string_nocheck(step.format));
	json_object_set_new_nocheck(walk->queued, key, kept);
	step.path = field_text(kept, "path");
	step.format = field_text(kept, "format");
	walk->steps = mem_resize(walk->steps, walk->steps_n + 1, sizeof(*walk->steps));
	walk->steps[walk->steps_n++] = step;
}

/* The node whose own files have the VM's data; 0: it has never run. */
static json_int_t home_of(const json_t *vm)
{
	return field_number(vm, "owner") ?: field_number(vm, "last_node");
}

static bool is_read_by(const json_t *findings, json_int_t node)
{
	return content_finding(findings, node, IMAGE_IS, IMAGE_IS_QCOW2) ||
	       content_finding(findings, node, IMAGE_IS, IMAGE_IS_PLAIN);
}

/* Whether the findings so far leave nothing that another node could add. */
static bool step_is_settled(const struct users_walk *walk, const struct image_step *step)
{
	const json_t *findings = json_object_get(walk->headers.found, step->path);
	bool is_shared = volume_of_file(walk->users->volumes, step->path);
	json_int_t home = home_of(step->vm);

	if (!is_shared && !home)
		return false;
	return is_read_by(findings, is_shared ? 0 : home) ||
	       content_finding(findings, is_shared ? 0 : home, IMAGE_UNCLEAR, NULL) ||
	       (step->may_lack && content_finding(findings, is_shared ? walk->self : home, IMAGE_IS,
						  IMAGE_IS_MISSING));
}

/* Why the header is not known, although the nodes were asked, for free(); NULL: it is known. */
static char *why_step_is_unread(const struct users_walk *walk, const struct image_step *step)
{
	const json_t *findings = json_object_get(walk->headers.found, step->path);
	const json_t *volume = volume_of_file(walk->users->volumes, step->path);
	const json_t *unread = content_finding(findings, 0, IMAGE_UNREAD, NULL);
	const char *lacking = content_headers_lack(&walk->headers, step->path, volume);

	if (walk->headers.failure)
		return mem_printf("the other nodes cannot be asked for it (%s)",
				  walk->headers.failure);
	if (lacking)
		return mem_printf("%s may have it, and has not answered", lacking);
	if (unread)
		return mem_strdup(field_text(unread, "value"));
	if (is_read_by(findings, 0))
		return NULL;
	/* Elsewhere, a missing file may be on a file system that is only not mounted. */
	if (volume ? content_users_reach(walk->users, volume) : step->may_lack)
		return NULL;
	return mem_strdup("no node has found it");
}

static void step_follow(struct users_walk *walk, struct image_step step)
{
	const json_t *findings = json_object_get(walk->headers.found, step.path), *finding;
	const json_t *unclear = content_finding(findings, 0, IMAGE_UNCLEAR, NULL);
	bool has_parts = image_format_has_parts(step.format);
	const char *vm = field_text(step.vm, "name");
	_cleanup_(freep) char *why = NULL;
	size_t i;

	json_array_foreach(findings, i, finding)
		if (field_is(finding, "name", IMAGE_LINK))
			step_use(walk->users, &step, field_text(finding, "value"));
		else if (has_parts && format_of_part(finding))
			walk_add(walk, (struct image_step){ step.vm, field_text(finding, "value"),
							    format_of_part(finding),
							    step.may_lack });
	/* A guest may have written anything to the beginning of a raw image. */
	if (!has_parts)
		return;
	if (unclear)
		doubt_add(walk->users, step.vm, "the file %s of %s is not understood: %s",
			  step.path, vm, field_text(unclear, "value"));
	else if (!step_is_settled(walk, &step) && (why = why_step_is_unread(walk, &step)))
		doubt_add(walk->users, step.vm, "the file %s of %s cannot be read: %s", step.path,
			  vm, why);
	else if (*step.format && is_read_by(findings, 0) &&
		 !content_finding(findings, 0, IMAGE_IS, IMAGE_IS_QCOW2))
		doubt_add(walk->users, step.vm,
			  "the file %s of %s is not understood: it has no %s header", step.path,
			  vm, step.format);
}

static void walk_read(struct users_walk *walk, struct ctl *ctl, size_t begin, size_t end)
{
	json_auto_t *open = json_object();

	for (size_t i = begin; i < end; i++) {
		const char *path = walk->steps[i].path;

		if (!json_object_get(walk->headers.found, path))
			json_object_set_new_nocheck(walk->headers.found, path,
						    may_touch(walk->users, path)
							    ? content_header_read(path, walk->self)
							    : json_array());
		if (!step_is_settled(walk, &walk->steps[i]))
			json_object_set_new_nocheck(open, path, json_true());
	}
	content_headers_ask(&walk->headers, ctl, open);
}

static void walk_down(struct users_walk *walk, struct ctl *ctl)
{
	size_t at = 0;

	for (int depth = 0; at < walk->steps_n && depth < DEPTH_MAX; depth++) {
		size_t end = walk->steps_n;

		walk_read(walk, ctl, at, end);
		while (at < end)
			step_follow(walk, walk->steps[at++]);
	}
	for (; at < walk->steps_n; at++)
		doubt_add(walk->users, walk->steps[at].vm, "a chain of images of %s has no end",
			  field_text(walk->steps[at].vm, "name"));
}

/* ---- the records ---- */

struct revert_walk {
	struct users_walk *walk;
	const json_t *vm;
};

static void take_revert_file(void *context, const char *path, const char *format)
{
	const struct revert_walk *revert = context;

	/* Every node has its own firmware, which is not worth a question. */
	if (image_format_has_parts(format))
		walk_add(revert->walk, (struct image_step){ revert->vm, path, format, true });
	else
		note_vm(revert->walk->users, revert->walk->users->names, revert->vm, path);
}

/* Other nodes answer for the definition of a snapshot as for an image with these parts. */
static void walk_add_definition(struct users_walk *walk, const json_t *vm, const char *path)
{
	_cleanup_(buf_free) struct buf xml = { 0 };
	struct revert_walk revert = { walk, vm };
	int r = may_touch(walk->users, path) ? arguments_read_text(path, DEFINITION_MAX, &xml)
					     : -EIO;

	if (r < 0 && r != -EILSEQ && r != -EFBIG)
		walk_add(walk, (struct image_step){ vm, path, "", true });
	else if (r < 0 || !domain_revert_files(buf_str(&xml), xml.len, take_revert_file, &revert))
		doubt_add(walk->users, vm, "the definition %s of a snapshot of %s is damaged", path,
			  field_text(vm, "name"));
}

/* Any path in a record counts, so that a new kind of file is never taken for an orphan. */
static void walk_add_all(struct users_walk *walk, const json_t *vm, json_t *part)
{
	const char *key, *path = strchr(json_string_value(part) ?: "", '/');
	json_t *inner;
	size_t i;

	if (path)
		note_vm(walk->users, walk->users->names, vm, path);
	if (*field_text(part, "definition") == '/')
		walk_add_definition(walk, vm, field_text(part, "definition"));
	json_array_foreach(part, i, inner)
		walk_add_all(walk, vm, inner);
	json_object_foreach(part, key, inner)
		walk_add_all(walk, vm, inner);
}

static void walk_add_disks(struct users_walk *walk, const json_t *vm, const char *hardware)
{
	const json_t *disk;
	size_t i;

	json_array_foreach(json_object_get(json_object_get(vm, hardware), "disks"), i, disk) {
		const char *format = field_text(disk, "format");
		bool is_cd = field_true(disk, "cdrom");

		/* libvirt takes a disk without a format for raw. Clones are built on templates. */
		walk_add(walk, (struct image_step){
			.vm = vm, .path = field_text(disk, "source"),
			.format = *format ? format : "raw",
			.may_lack = is_cd || field_true(disk, "optional") ||
				    strcmp(hardware, "live") == 0,
			.is_written = !is_cd && !field_true(disk, "readonly") &&
				      !field_true(vm, "is_template") });
	}
}

static void walk_add_vm(struct users_walk *walk, const json_t *vm)
{
	static const char *const parts[] = { "essence", "live", "snapshots", "unused", "disk_move",
					     "carries", "image" };

	for (size_t p = 0; p < ARRAY_SIZE(parts); p++) {
		_cleanup_(freep) char *mark = mem_printf("%s_left_out", parts[p]);

		walk_add_all(walk, vm, json_object_get(vm, parts[p]));
		walk->users->is_cut |= field_true(vm, mark);
		if (field_true(vm, mark))
			doubt_add(walk->users, vm,
				  "%s has too many disks and snapshots to check them all",
				  field_text(vm, "name"));
	}
	walk_add_disks(walk, vm, "essence");
	walk_add_disks(walk, vm, "live");
}

bool content_users_find(struct content_users *users, struct ctl *ctl, struct ctl_error *ret_error)
{
	_cleanup_(walk_free) struct users_walk walk = { .users = users,
							.headers.found = json_object(),
							.queued = json_object() };
	const json_t *vm;
	size_t i;

	users->here = json_object();
	users->names = json_object();
	users->writers = json_object();
	users->doubts = json_array();
	/* In this order, a job that ends meanwhile is seen by its VM. */
	if (!ctl_ask_list(ctl, ctl_request("jobs"), &users->jobs, ret_error) ||
	    !ctl_ask_list(ctl, ctl_request("vms"), &users->vms, ret_error) ||
	    !ctl_ask_object(ctl, ctl_request("status"), &users->status, ret_error))
		return false;
	walk.self = field_number(json_object_get(users->status, "node"), "id");
	json_array_foreach(users->vms, i, vm)
		walk_add_vm(&walk, vm);
	walk_down(&walk, ctl);
	return true;
}

/* ---- one file ---- */

bool content_users_same(const struct content_users *users, const char *a, const char *b)
{
	_cleanup_(freep) char *one = file_identity(users, a), *other = file_identity(users, b);

	return strcmp(one, other) == 0;
}

bool content_users_know(const struct content_users *users, const char *path)
{
	const json_t *names = noted_vms(users, users->names, path);

	return json_array_size(names) > (users->leaving && field_lists(names, users->leaving));
}

json_t *content_users_of(const struct content_users *users, const char *path)
{
	const char *volume = field_text(volume_of_file(users->volumes, path), "target");
	json_t *names = json_array();
	json_t *item;
	size_t i;

	json_array_foreach(noted_vms(users, users->names, path), i, item)
		if (!users->leaving || strcmp(json_string_value(item), users->leaving) != 0)
			json_array_append(names, item);
	/* No job creates a file that a VM has already. */
	json_array_foreach(users->leaving ? NULL : users->jobs, i, item) {
		const char *vm = field_text(item, "vm_name");
		bool is_of_many = field_is(item, "kind", "restore") && strchr(vm, ' ');

		if (field_number(item, "id") != job_operation() && !json_array_size(names) &&
		    (is_of_many || vm_directory_has(volume, vm, path)))
			json_array_append_new(names, json_string(vm));
	}
	return names;
}

const char *content_users_writer(const struct content_users *users, const char *path)
{
	return json_string_value(json_array_get(noted_vms(users, users->writers, path), 0));
}

/* A snapshot that the record does not know leaves such an image (image/overlay.h). */
static char *doubt_of_overlay(const struct content_users *users, const char *path)
{
	_cleanup_(argv_free) struct argv files = { 0 };

	argv_add(&files, path);
	for (size_t i = 0; i < files.count && i < DEPTH_MAX; i++) {
		const char *vm = i ? content_users_writer(users, files.items[i]) : NULL;

		if (vm)
			return mem_printf("%s is built on a disk of %s, and may have that guest's "
					  "latest data", path, vm);
		if (may_touch(users, files.items[i]) &&
		    !volume_disk_is_for(volume_of_file(users->volumes, files.items[i])) &&
		    !content_parts_of(files.items[i], &files) && !i)
			return mem_printf("%s cannot be read, so it may be an overlay with a "
					  "guest's latest data", path);
	}
	return NULL;
}

char *content_users_doubt(const struct content_users *users, const char *path)
{
	const char *first = json_string_value(json_array_get(users->doubts, 0));
	char *overlay;

	if (!may_touch(users, path) && !volume_disk_is_for(volume_of_file(users->volumes, path)))
		return mem_strdup("this node has no access to the volume (clusterctl volume list)");
	overlay = users->leaving ? NULL : doubt_of_overlay(users, path);
	return overlay ?: first ? mem_strdup(first) : NULL;
}
