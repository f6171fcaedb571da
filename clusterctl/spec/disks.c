/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The disks of a spec: which are new, which grow, and which are detached. */
#include <string.h>

#include "api/json_field.h"
#include "api/vm_spec.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/content/adoption.h"
#include "clusterctl/spec/plan.h"
#include "clusterctl/vm/cd_image.h"
#include "clusterctl/vm/file_type.h"
#include "clusterctl/vm/found/present_disk.h"
#include "clusterctl/vm/lvm_disk.h"
#include "domain/device/bus.h"
#include "domain/device/choice.h"
#include "domain/device/disk_limits.h"

#define DISK WIRE__DOM_CHANGE__KIND__DISK
#define MIB (INT64_C(1) << 20)

/* A volume without files has whole extents. */
static json_int_t disk_rounded_mib(const json_t *volume, json_int_t mib)
{
	json_int_t unit = volume_disk_is_for(volume) ? LVM_EXTENT_BYTES / MIB : 1;

	return (mib + unit - 1) / unit * unit;
}

static bool disk_edit_limits(struct spec_plan *plan, const char *target, const json_t *entry,
			     const json_t *present, struct ctl_error *ret_error)
{
	static const struct {
		const char *field, *key, *unit;
	} kinds[] = { { "rate_kib_s", "rate", "K" }, { "iops", "iops", "" } };
	struct disk_limits limits = { 0 };
	char why[DOMAIN_WHY_SIZE];

	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
		const json_t *value = spec_wanted(entry, present, kinds[i].field);
		json_int_t limit = json_integer_value(value);
		_cleanup_(freep) char *text = mem_printf("%lld%s", limit, kinds[i].unit);

		if (value && disk_limits_take(&limits, kinds[i].key, limit ? text : "none", why,
					      sizeof(why)) < 0)
			return CTL_BLAME(ret_error, kinds[i].field, "disk %s: %s", target, why);
	}
	if (!limits.has_rate && !limits.has_iops)
		return true;
	if (domain_disk_limits_are_shared(plan->hardware, target))
		return CTL_REFUSE(ret_error, "invalid",
				  "disk %s shares its limits with other disks: change them in the "
				  "VM's definition",
				  target);
	domain_disk_limits_change(plan->hardware, target, &limits);
	return true;
}

static bool disk_check_bus(const struct spec_plan *plan, const char *bus,
			   struct ctl_error *ret_error)
{
	char why[DOMAIN_WHY_SIZE];

	return domain_bus_check(plan->hardware, bus, why, sizeof(why)) == 0 ||
	       CTL_BLAME(ret_error, "bus", "%s", why);
}

/* ---------------------------------------------------------------- files that exist */

/* A snapshot puts another image on top of the file. "" if the VM does not have it. */
static const char *target_of_file(const struct spec_plan *plan, const char *path)
{
	const json_t *disks = json_object_get(plan->old_essence, "disks");
	const json_t *disk = field_find(disks, "source", path), *snapshot;
	size_t i;

	if (disk)
		return field_text(disk, "target");
	json_array_foreach(json_object_get(plan->record, "snapshots"), i, snapshot)
		if ((disk = field_find(json_object_get(snapshot, "layers"), "below", path)))
			return field_text(disk, "target");
	return "";
}

/* An entry whose file is attached already stands for that disk, so a repeat changes nothing. */
static bool disk_find_attached(const struct spec_plan *plan, json_t *entry,
			       struct ctl_error *ret_error)
{
	const char *word = field_text(entry, "file"), *given = field_text(entry, "target");
	_cleanup_(freep) char *path = new_disk_resolve(plan->import.volumes, word, ret_error);
	const json_t *disks = json_object_get(plan->before, "disks");
	const char *target = path ? target_of_file(plan, path) : "";

	if (!path)
		return ctl_error_blame(ret_error, "file");
	if (*target && (!vm_spec_device(disks, "target", target) ||
			(*given && strcmp(given, target) != 0)))
		return CTL_BLAME(ret_error, "file", "%s already has %s as %s, and cannot have it "
				 "twice", plan->import.name, word, target);
	if (!*target && vm_spec_device(disks, "target", given))
		return CTL_BLAME(ret_error, "file", "disk %s of %s is another file than %s: leave "
				 "out file to keep that disk, or choose another target",
				 given, plan->import.name, word);
	if (*target)
		json_object_set_new(entry, "target", json_string(target));
	return true;
}

static bool disk_choose_file(struct spec_plan *plan, const json_t *entry,
			     struct ctl_error *ret_error)
{
	const char *word = field_text(entry, "file");
	_cleanup_(freep) char *path = new_disk_resolve(plan->import.volumes, word, ret_error);
	const struct new_disk *disk = &plan->disks.disks[plan->disks.n];
	const struct file_wrapping *wrapping;

	if (*field_text(entry, "image") || field_true(entry, "thin") ||
	    field_number(entry, "size_mib"))
		return CTL_BLAME(ret_error, "file", "%s is attached as it is: leave out image, "
				 "thin and size_mib", word);
	for (size_t i = 0; path && i < plan->disks.n; i++)
		if (strcmp(plan->disks.disks[i].path ?: "", path) == 0)
			return CTL_BLAME(ret_error, "file", "spec.disks has the file %s twice",
					 word);
	if (!path || !new_disks_read(&plan->disks, plan->import.volumes, path, ret_error))
		return ctl_error_blame(ret_error, "file");
	plan->new_entries[plan->disks.n - 1] = entry;
	/* A guest that writes to an ISO damages it for every other VM. */
	if (!field_true(entry, "readonly") && !*field_text(entry, "format") &&
	    cd_image_has_signature(path))
		return CTL_BLAME(ret_error, "file", "%s is a CD image: name it in the field cd, or "
				 "set readonly; for a writable disk, set format to raw", word);
	if (!*field_text(entry, "format") && strcmp(disk->format, "raw") == 0 &&
	    (wrapping = file_type_wrapping(path)))
		return CTL_BLAME(ret_error, "file", "%s is a %s file, which a guest would see as "
				 "a damaged raw disk: copy it with the field image; if it is a raw "
				 "disk, set format to raw", word, wrapping->name);
	if ((*field_text(entry, "format") && !field_is(entry, "format", disk->format)) ||
	    (*field_text(entry, "volume") &&
	     !field_is(disk->volume, "name", field_text(entry, "volume"))))
		return CTL_BLAME(ret_error, "file", "%s is a %s image on %s: leave out volume and "
				 "format", word, disk->format, field_text(disk->volume, "name"));
	return field_true(entry, "readonly") || disk->is_device ||
	       content_is_top(plan->import.ctl, plan->import.volumes, path, ret_error);
}

/* ---------------------------------------------------------------- new disks */

static bool disk_read_image(struct spec_plan *plan, const char *word, struct image *ret,
			    struct ctl_error *ret_error)
{
	_cleanup_(freep) char *path = spec_find_image(plan, word, ret_error);
	_cleanup_(buf_free) struct buf why = { 0 };
	const struct file_wrapping *wrapping;
	bool is_raw;

	if (!path)
		return false;
	/* The content of a raw disk is up to its guest, so it must not decide how it is read. */
	is_raw = strcmp(strrchr(path, '.') ?: "", ".raw") == 0;
	wrapping = is_raw ? NULL : file_type_wrapping(path);
	/* A plan must know the size of the disk, and must not write a file to learn it. */
	if (wrapping && wrapping->package)
		return CTL_REFUSE(ret_error, "invalid", "the image %s cannot be used, because it "
				  "is compressed with %s: store it with clusterctl image upload, "
				  "which unpacks it", word, wrapping->name);
	/* A guest may have written the header, so the image must not lead to other files. */
	return ((is_raw || file_type_check_disk(path, &why) == 0) &&
		(wrapping ? image_read_alone(path, wrapping->name, ret, &why)
			  : image_read(path, present_disk_format(path), ret, &why)) == 0) ||
	       CTL_REFUSE(ret_error, "invalid", "the image %s cannot be used: %s", word,
			  buf_str(&why));
}

static bool disk_choose(struct spec_plan *plan, const json_t *entry, size_t position,
			struct ctl_error *ret_error)
{
	const char *volume = field_text(entry, "volume"), *format = field_text(entry, "format");
	struct image *image = &plan->images[plan->disks.n];
	_cleanup_(freep) char *word = NULL;
	const char *target = field_text(entry, "target");
	json_int_t least, mib;

	if (*target && !domain_edit_is_target(target))
		return CTL_BLAME(ret_error, "target",
				 "the target of a disk must look like vdb, not '%.40s'", target);
	if (*field_text(entry, "file"))
		return disk_choose_file(plan, entry, ret_error);
	if (*field_text(entry, "image") &&
	    !disk_read_image(plan, field_text(entry, "image"), image, ret_error))
		return ctl_error_blame(ret_error, "image");
	least = ((json_int_t)image->size + MIB - 1) / MIB;
	mib = field_number(entry, "size_mib") ?: least;
	if (!text_valid_name(volume, SIZE_MAX) || !mib)
		return CTL_BLAME(ret_error, mib ? "volume" : "size_mib",
				 "spec.disks[%zu] is a new disk, so it needs the name of a "
				 "volume, and size_mib or an image; or else the file of an "
				 "existing disk",
				 position);
	if (mib < least)
		return CTL_BLAME(ret_error, "size_mib",
				 "spec.disks[%zu] must have at least the %lld MiB of its image",
				 position, least);
	if (*format && strcmp(format, "raw") != 0 && strcmp(format, "qcow2") != 0)
		return CTL_BLAME(ret_error, "format", "spec.disks[%zu].format must be raw or "
				 "qcow2, not '%.40s'", position, format);
	mib = disk_rounded_mib(vm_spec_device(plan->import.volumes, "name", volume), mib);
	word = mem_printf("%s:%lldM%s%s%s", volume, mib, *format ? ",format=" : "", format,
			  field_true(entry, "thin") ? ",thin=yes" : "");
	plan->new_entries[plan->disks.n] = entry;
	return new_disks_read(&plan->disks, plan->import.volumes, word, ret_error) ||
	       ctl_error_blame(ret_error, "volume");
}

bool spec_disks_choose(struct spec_plan *plan, struct ctl_error *ret_error)
{
	json_auto_t *matches = NULL;
	json_t *entry;
	size_t i;

	json_array_foreach(json_object_get(plan->given, "disks"), i, entry)
		if (*field_text(entry, "file") && !disk_find_attached(plan, entry, ret_error))
			return spec_blame_entry(ret_error, "disks", i);
	matches = spec_match(plan, "disks", "target", ret_error);
	if (!matches)
		return false;
	json_array_foreach(json_object_get(plan->given, "disks"), i, entry)
		if (json_is_null(json_array_get(matches, i)) &&
		    !disk_choose(plan, entry, i, ret_error))
			return spec_blame_entry(ret_error, "disks", i);
	return new_disks_choose_directories(&plan->disks, plan->import.ctl, ret_error) &&
	       new_disks_fit(&plan->disks, ret_error);
}

/* The running guest may have a disk that the definition has lost. */
static bool target_is_taken(const struct spec_plan *plan, const char *target)
{
	return domain_edit_find(plan->hardware, DISK, target, NULL) ||
	       spec_essence_disk(plan->old_essence, target) ||
	       spec_essence_disk(json_object_get(plan->record, "live"), target);
}

static bool target_is_claimed(const void *context, const char *target)
{
	const struct spec_plan *plan = context;

	return target_is_taken(plan, target) ||
	       vm_spec_device(json_object_get(plan->given, "disks"), "target", target);
}

/* A new disk comes after the last one, so that all keep their positions in the list. */
static bool disk_choose_target(const struct spec_plan *plan, const json_t *entry,
			       char ret[HARDWARE_TARGET_SIZE], struct ctl_error *ret_error)
{
	const struct choice choice = { plan->lacks_virtio, .follows_disks = true,
				       .bus = json_string_value(json_object_get(entry, "bus")),
				       .is_taken = target_is_claimed, .context = plan };
	const char *given = field_text(entry, "target");

	if (*given)
		text_copy(ret, HARDWARE_TARGET_SIZE, given);
	else
		choice_target(plan->hardware, &choice, ret);
	return !target_is_taken(plan, ret) ||
	       CTL_BLAME(ret_error, "target", "the target %s belongs to a CD drive, a cloud-init "
			 "seed, or a disk that %s has until its next start: choose another one",
			 ret, plan->import.name);
}

/* NULL: the target decides. */
static const char *disk_choose_bus(const struct spec_plan *plan, const json_t *entry,
				   const char *target)
{
	const char *last = *field_text(entry, "target") ? NULL : choice_last_bus(plan->hardware);

	if (*field_text(entry, "bus"))
		return field_text(entry, "bus");
	return last ?: *target == 's' && !plan->record && !plan->clone ? "sata" : NULL;
}

static bool disk_add(struct spec_plan *plan, size_t i, struct ctl_error *ret_error)
{
	const struct new_disk *disk = &plan->disks.disks[i];
	const json_t *entry = plan->new_entries[i];
	const char *bus = field_text(entry, "bus");
	char target[HARDWARE_TARGET_SIZE];

	if (!disk_choose_target(plan, entry, target, ret_error) ||
	    (*bus && !disk_check_bus(plan, bus, ret_error)))
		return false;
	new_disks_place(&plan->disks, i, target);
	if (!disk->is_there)
		json_object_set_new(plan->source.files, disk->path,
				    json_integer((json_int_t)disk->bytes));
	domain_edit_add_disk(plan->hardware, &(struct edit_disk){
		.path = disk->path,
		.format = disk->format,
		.target = target,
		.bus = disk_choose_bus(plan, entry, target),
		.is_device = disk->is_device,
		.readonly = field_true(entry, "readonly"),
		.room = disk->is_there	 ? HARDWARE_ROOM_UNKNOWN
			: disk->discards ? HARDWARE_ROOM_THIN
					 : HARDWARE_ROOM_FULL,
	});
	domain_bus_connect(plan->hardware, target);
	return disk_edit_limits(plan, target, entry, NULL, ret_error);
}

/* ---------------------------------------------------------------- present disks */

static const char *disk_path(const struct spec_plan *plan, const json_t *present)
{
	return field_text(spec_essence_disk(plan->old_essence, field_text(present, "target")),
			  "source");
}

static bool disk_edit_size(struct spec_plan *plan, const json_t *entry, const json_t *present,
			   struct ctl_error *ret_error)
{
	const json_t *volume =
		vm_spec_device(plan->import.volumes, "name", field_text(present, "volume"));
	json_int_t wanted = disk_rounded_mib(volume, field_number(entry, "size_mib"));
	json_int_t now = field_number(present, "size_mib");
	const char *target = field_text(present, "target"), *path = disk_path(plan, present);

	if (!wanted || wanted == now)
		return true;
	if (!now)
		return CTL_REFUSE(ret_error, "not-ready", "the size of disk %s cannot be read on "
				  "this node (%s: %s): use another node, or leave out size_mib",
				  target, path, field_text(plan->source.files, path));
	if (wanted < now)
		return CTL_BLAME(ret_error, "size_mib",
				 "disk %s has %lld MiB, and cannot shrink to %lld MiB", target,
				 now, wanted);
	json_object_set_new(plan->growths, target, json_integer(wanted));
	return true;
}

static bool disk_check_place(const struct spec_plan *plan, const json_t *entry,
			     const json_t *present, struct ctl_error *ret_error)
{
	const char *target = field_text(present, "target"), *volume = field_text(present, "volume");
	const char *format = field_text(present, "format"), *name = field_text(entry, "volume");
	bool moves = spec_wanted(entry, present, "volume");
	const json_t *wanted;

	if (!moves && !spec_wanted(entry, present, "format"))
		return true;
	if (moves && *name && !new_disk_find_volume(plan->import.volumes, name, &wanted, ret_error))
		return ctl_error_blame(ret_error, "volume");
	if (!moves && !text_list_has("raw,qcow2", field_text(entry, "format")))
		return CTL_BLAME(ret_error, "format", "the format of disk %s must be raw or qcow2, "
				 "not '%.40s'", target, field_text(entry, "format"));
	if (plan->clone && moves)
		return CTL_BLAME(ret_error, "volume", "all copied disks of a clone go to one "
				 "volume, which the first entry of spec.disks names: leave out the "
				 "volume of %s, and move that disk once the clone exists", target);
	if (plan->clone)
		return CTL_BLAME(ret_error, "format", "disk %s of the clone is %s, because %s: "
				 "leave out format, and convert the disk once the clone exists",
				 target, format, cli_has(plan->import.call, "linked")
							 ? "a linked clone needs that format"
							 : "a copy keeps the format of its source");
	return CTL_REFUSE(ret_error, "invalid", "disk %s is a %s image on %s, and a spec cannot "
			  "change that: use clusterctl vm disk move", target, format,
			  *volume ? volume : "no volume");
}

static bool disk_edit_bus(struct spec_plan *plan, const json_t *entry, const json_t *present,
			  struct ctl_error *ret_error)
{
	const char *target = field_text(present, "target"), *bus = field_text(entry, "bus");

	if (!spec_wanted(entry, present, "bus"))
		return true;
	if (!disk_check_bus(plan, bus, ret_error))
		return false;
	domain_bus_set(plan->hardware, target, bus);
	ctl_warn("%s may not boot: its guest finds disk %s only if it loads a driver for %s at its "
		 "start, and may know the disk by another name", plan->import.name, target, bus);
	return true;
}

static bool disk_edit(struct spec_plan *plan, const json_t *entry, const json_t *present,
		      struct ctl_error *ret_error)
{
	const char *target = field_text(present, "target");

	if (!disk_check_place(plan, entry, present, ret_error))
		return false;
	if (spec_wanted(entry, present, "readonly"))
		return CTL_BLAME(ret_error, "readonly", "a spec cannot change whether disk %s is "
				 "read-only: change that in the VM's definition", target);
	if (*field_text(entry, "image"))
		ctl_say("disk %s exists already, so it keeps its data, and the field image is "
			"ignored", target);
	if (field_true(entry, "thin"))
		ctl_say("disk %s exists already, so the field thin is ignored", target);
	return disk_edit_bus(plan, entry, present, ret_error) &&
	       disk_edit_size(plan, entry, present, ret_error) &&
	       disk_edit_limits(plan, target, entry, present, ret_error);
}

bool spec_disks_edit(struct spec_plan *plan, struct ctl_error *ret_error)
{
	json_auto_t *matches = spec_match(plan, "disks", "target", ret_error);
	const json_t *entries = json_object_get(plan->given, "disks"), *present;
	size_t i, added = 0;

	if (!matches || !entries)
		return matches;
	json_array_foreach(matches, i, present)
		if (!json_is_null(present) &&
		    !disk_edit(plan, json_array_get(entries, i), present, ret_error))
			return spec_blame_entry(ret_error, "disks", i);
	json_array_foreach(matches, i, present)
		if (json_is_null(present) && !disk_add(plan, added++, ret_error))
			return spec_blame_entry(ret_error, "disks", i);
	json_array_foreach(json_object_get(plan->before, "disks"), i, present)
		if (!vm_spec_device(matches, "target", field_text(present, "target")))
			json_object_set_new(plan->detached, field_text(present, "target"),
					    json_string(disk_path(plan, present)));
	return true;
}
