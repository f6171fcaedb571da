/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm disk grow: QEMU enlarges the image of a VM that runs, and qemu-img that of one that is off. On
 * a volume without files the cluster enlarges the disk first, and QEMU only tells the guest.
 */
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <strings.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/user_input.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/change.h"
#include "clusterctl/vm/clone/source_image.h"
#include "clusterctl/vm/image_size.h"
#include "clusterctl/vm/lvm_disk.h"
#include "file/file.h"

#define MIB (UINT64_C(1) << 20)

struct growth {
	const char *vm, *target;
	json_t *record, *volumes;
	const json_t *volume;	/* the disk's, if that has no files … */
	const char *on_volume;	/* … and its name there; else NULL */
	const char *path, *format;
	struct image_size now;
	uint64_t bytes;		/* afterwards */
	bool adds;		/* that was computed from `now` */
	bool tells_old_size;	/* a released daemon refuses that key, and names no disk's bus */
	int lock;		/* of an image, from before `now` was read; or -1 */
};

/* Without a size, the cluster only says whether this disk can grow at all. */
static json_t *growth_request(const struct growth *growth, bool plan)
{
	json_int_t from_mib = (json_int_t)((growth->now.bytes + MIB - 1) / MIB);

	return json_pack("{s:s,s:s,s:s,s:o*,s:I,s:b}", "do", "vm-disk-grow", "name", growth->vm,
			 "target", growth->target, "from_mib",
			 growth->tells_old_size ? json_integer(from_mib) : NULL, "size_mib",
			 growth->bytes ? (json_int_t)(growth->bytes / MIB) : 1, "plan", plan);
}

/* This node may have a file of its own by the name of a disk that another node has written. */
static bool growth_is_same_image(struct ctl *ctl, const struct growth *growth,
				 struct ctl_error *ret_error)
{
	json_auto_t *status = NULL, *nodes = NULL;
	const json_t *facts;
	json_int_t self;

	if (!ctl_ask_object(ctl, ctl_request("status"), &status, ret_error) ||
	    !ctl_ask_list(ctl, ctl_request("nodes"), &nodes, ret_error))
		return false;
	self = field_number(json_object_get(status, "node"), "id");
	facts = json_object_get(field_with_id(nodes, self), "facts");
	if (field_number(growth->record, "owner") == self ||
	    !field_lists(json_object_get(facts, "lacks"), growth->path))
		return true;
	*ret_error = ctl_error_make(EXIT_FAILED, "not-ready",
				    "at the last check, %s on this node was not the file that %s "
				    "wrote; run this command on the node where the VM last ran",
				    growth->path, growth->vm);
	return false;
}

static bool growth_find_image(struct ctl *ctl, struct growth *growth, struct ctl_error *ret_error)
{
	json_t *verdict = NULL, *disk;
	size_t i;
	int r;

	if (!ctl_change(ctl, growth_request(growth, true), &verdict, ret_error))
		return false;
	json_decref(verdict);
	if (!ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "vm", "name", growth->vm),
			    &growth->record, ret_error))
		return false;
	json_array_foreach(json_object_get(json_object_get(growth->record, "essence"), "disks"), i,
			    disk)
		if (strcasecmp(field_text(disk, "target"), growth->target) == 0) {
			growth->path = field_text(disk, "source");
			growth->format = field_text(disk, "format");
			growth->tells_old_size = json_object_get(disk, "bus");
		}
	if (!ctl_ask_list(ctl, ctl_request("volumes"), &growth->volumes, ret_error))
		return false;
	growth->on_volume = volume_disk_name(growth->volumes, growth->path, &growth->volume);
	if (growth->on_volume) {
		growth->now.bytes = volume_disk_bytes(growth->volume, growth->on_volume);
		return true;
	}
	if (!cli_has(ctl->call, "plan") && image_size_lock(growth->path, &growth->lock) == -EBUSY)
		return CTL_REFUSE(ret_error, "busy",
				  "disk %s of %s is being enlarged by another command: check its "
				  "size with clusterctl vm disk list %s when that has finished",
				  growth->target, growth->vm, growth->vm);
	r = image_size_read(growth->path, growth->format, &growth->now);
	if (r < 0)
		*ret_error = ctl_error_make(EXIT_FAILED, "not-ready",
					    "%s: %s; run this%s on a node that has the image",
					    growth->path, strerror(-r), ctl_as_root());
	return r == 0 && growth_is_same_image(ctl, growth, ret_error);
}

/* "40G", or "+10G" more than it has. */
static bool growth_take_size(struct growth *growth, const char *word, struct ctl_error *ret_error)
{
	const char *size = word + (*word == '+');
	_cleanup_(freep) char *normalized = input_normalize(TYPED_SIZE, size);
	char now[TEXT_QUANTITY_SIZE], more[TEXT_QUANTITY_SIZE], room[TEXT_QUANTITY_SIZE];
	uint64_t mib, bytes;

	size = normalized ? normalized : size;
	if (!size[strspn(size, "0123456789")] || text_parse_mib(size, &mib) < 0 || !mib) {
		*ret_error = ctl_error_input(EXIT_FAILED, word,
					     "the size must be a multiple of 1 MiB with a unit, "
					     "like 40G (new size) or +10G (increase), not '%s'",
					     word);
		return false;
	}
	if (mib > INT32_MAX) {
		*ret_error = ctl_error_input(EXIT_FAILED, word,
					     "%s is too large: a size must be below 2048T", word);
		return false;
	}
	growth->adds = *word == '+';
	bytes = (mib + (growth->adds ? (growth->now.bytes + MIB - 1) / MIB : 0)) * MIB;
	if (growth->on_volume)
		bytes = (bytes + LVM_EXTENT_BYTES - 1) / LVM_EXTENT_BYTES * LVM_EXTENT_BYTES;
	if (bytes < growth->now.bytes)
		*ret_error = ctl_error_input(
			EXIT_FAILED, size,
			"disk %s of %s is already %s and cannot shrink; if you meant to add to its "
			"size, use +%s",
			growth->target, growth->vm, text_format_bytes(now, growth->now.bytes),
			size);
	else if (!growth->on_volume && image_size_is_reserved(&growth->now) &&
		 bytes - growth->now.bytes > growth->now.free)
		*ret_error = ctl_error_make(EXIT_FAILED, "no-capacity",
					    "%s needs %s more, but its volume has only %s free: "
					    "free up space, or run clusterctl volume grow",
					    growth->path,
					    text_format_bytes(more, bytes - growth->now.bytes),
					    text_format_bytes(room, growth->now.free));
	else
		growth->bytes = bytes;
	return growth->bytes;
}

/* qemu-img opens the backing files, too, and one may be on the VM's own node alone. */
static bool growth_has_all_images(const struct growth *growth, struct ctl_error *ret_error)
{
	_cleanup_(image_free) struct image image = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };
	json_auto_t *chain = json_array();

	if (strcmp(growth->format, "qcow2") != 0 ||
	    source_image_read(growth->path, growth->format, &image, chain, &why) == 0)
		return true;
	*ret_error = ctl_error_make(EXIT_FAILED, "not-ready",
				    "%s; run this%s on a node that has all images of %s",
				    buf_str(&why), ctl_as_root(), growth->vm);
	return false;
}

static bool growth_enlarge_image(struct ctl *ctl, const struct growth *growth,
				 struct ctl_error *ret_error)
{
	_cleanup_(freep) char *why = NULL;

	if (field_true(growth->record, "unmanaged") ||
	    !field_is(growth->record, "wanted", "stopped") ||
	    json_array_size(json_object_get(growth->record, "maybe")) ||
	    *field_text(growth->record, "image") || *field_text(growth->record, "last_known")) {
		*ret_error = ctl_error_make(EXIT_FAILED, "wrong-state",
					    "%s is not known to be running, but may start or "
					    "already be running. To grow a disk, the VM must be "
					    "managed, and known to be running or stopped",
					    growth->vm);
		return false;
	}
	if (!growth_has_all_images(growth, ret_error))
		return false;
	if (cli_has(ctl->call, "plan"))
		return true;
	/* The daemon closes a connection that is idle for long. */
	ctl_disconnect(ctl);
	if (image_size_grow(growth->path, growth->format, growth->bytes, &why) == 0)
		return true;
	*ret_error =
		ctl_error_make(EXIT_FAILED, "invalid", "cannot grow %s: %s", growth->path, why);
	return false;
}

/* An image that had all its room gets it for the new part, too. */
static void growth_reserve(const struct growth *growth, bool is_done)
{
	char room[TEXT_QUANTITY_SIZE];
	int r = -EOPNOTSUPP;

	if (growth->bytes > growth->now.used + growth->now.free)
		ctl_warn("the disk's volume has only %s free; the guest will be paused if "
			 "the volume fills up",
			 text_format_bytes(room, growth->now.free));
	if (!image_size_is_reserved(&growth->now) || growth->bytes == growth->now.bytes)
		return;
	if (is_done)
		r = image_size_reserve(growth->path, growth->format, growth->now.bytes,
				       growth->bytes);
	if (r < 0)
		ctl_warn("the added space of %s is allocated only as the guest writes to "
			 "it%s%s",
			 growth->path, r == -EOPNOTSUPP ? "" : ": ",
			 r == -EOPNOTSUPP ? "" : strerror(-r));
}

/*
 * Ends a command that has enlarged the disk before it tells the cluster. That cannot be undone, and
 * whoever repeated the command with + after a failure would get twice as much.
 */
static int growth_tell(struct ctl *ctl, const struct growth *growth, bool plan,
		       const struct change *change)
{
	struct ctl_error error = { 0 };
	json_t *verdict = NULL;
	int exit = ctl_change(ctl, growth_request(growth, plan), &verdict, &error)
			   ? change_finish(ctl, verdict, change)
			   : ctl_fail(ctl, &error);

	if (exit != EXIT_OK && !plan && growth->bytes > growth->now.bytes)
		ctl_say("%s has nevertheless grown to %" PRIu64 " MiB. Do not add to its size "
			"again; finish with: %s vm disk grow %s %s %" PRIu64 "M",
			growth->path, growth->bytes / MIB, ctl_cli.program, growth->vm,
			growth->target, growth->bytes / MIB);
	return exit;
}

/* A VM that is off finds the size at its start, so its state does not matter. */
static int growth_run_on_lun(struct ctl *ctl, const struct growth *growth, bool plan,
			     const struct change *change)
{
	struct ctl_error error = { 0 };

	if (!volume_disk_extend(ctl, growth->volume, growth->on_volume, growth->bytes,
				!growth->adds, plan, &error))
		return ctl_fail(ctl, &error);
	return growth_tell(ctl, growth, plan, change);
}

static int growth_run_while_off(struct ctl *ctl, const struct growth *growth, bool plan,
				const struct change *change)
{
	struct ctl_error error = { 0 };
	int exit;

	if (!growth_enlarge_image(ctl, growth, &error))
		return ctl_fail(ctl, &error);
	exit = growth_tell(ctl, growth, plan, change);
	/* It comes last, because it can take minutes. */
	if (!plan)
		growth_reserve(growth, true);
	return exit;
}

static int growth_run(struct ctl *ctl, const struct cli_call *call, struct growth *growth)
{
	struct change change = { .name = growth->vm, .done = "%s is changed" };
	bool plan = cli_has(call, "plan");
	struct ctl_error error = { 0 };
	json_t *verdict = NULL;
	int exit;

	if (!growth_find_image(ctl, growth, &error) ||
	    !growth_take_size(growth, cli_word(call, 2), &error))
		return ctl_fail(ctl, &error);
	if (growth->on_volume)
		return growth_run_on_lun(ctl, growth, plan, &change);
	if (field_is(growth->record, "phase", "off") || field_is(growth->record, "phase", "failed"))
		return growth_run_while_off(ctl, growth, plan, &change);
	if (!ctl_change(ctl, growth_request(growth, plan), &verdict, &error))
		return ctl_fail(ctl, &error);
	if (!plan && !field_number(verdict, "op")) {
		json_decref(verdict);
		error = ctl_error_make(
			EXIT_FAILED, "stale",
			"%s has just stopped, so its disk was not grown: repeat the command",
			growth->vm);
		return ctl_fail(ctl, &error);
	}
	exit = change_finish(ctl, verdict, &change);
	if (exit == EXIT_OK && !plan)
		growth_reserve(growth, ctl->wait);
	return exit;
}

int cmd_vm_disk_grow(struct ctl *ctl, const struct cli_call *call)
{
	struct growth growth = { .vm = cli_word(call, 0), .target = cli_word(call, 1), .path = "",
				 .format = "", .lock = -1 };
	int exit = growth_run(ctl, call, &growth);

	closep(&growth.lock);
	json_decref(growth.record);
	json_decref(growth.volumes);
	return exit;
}
