/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The operator's view of a VM. */
#include "clusterd/control/view/view.h"

#include <inttypes.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/control/live_migration.h"
#include "clusterd/control/power_loss.h"
#include "clusterd/control/protection.h"
#include "clusterd/control/survives/outage_view.h"
#include "clusterd/control/view/backup.h"
#include "clusterd/control/view/carry.h"
#include "clusterd/control/view/guest.h"
#include "clusterd/control/view/network.h"
#include "clusterd/control/view/refused.h"
#include "clusterd/control/view/site.h"
#include "clusterd/control/view/test_boot.h"
#include "clusterd/control/vm_faults.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/placement/lost_files.h"
#include "clusterd/core/placement/judge.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/affinity.h"
#include "clusterd/core/vm/cpu_compat.h"
#include "clusterd/core/vm/location_check.h"
#include "clusterd/core/vm/revision.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "domain/hardware.h"
#include "domain/pinned_cpus.h"
#include "domain/tuning.h"
#include "messages/disk_move.h"
#include "messages/snapshot.h"

enum { DIFFERENCE_SIZE = 600 };

/* ---------------------------------------------------------------- how it is */

static json_t *view_vm_state(const struct view *view)
{
	return view_text(derived_vm_state(view->source, view->record));
}

static json_t *view_vm_last_known(const struct view *view)
{
	return view_text(derived_vm_last_known(view->source, view->record));
}

static json_t *view_vm_why(const struct view *view)
{
	char why[JUDGE_WHY_SIZE];

	derived_vm_why(view->source, view->record, why, sizeof(why));
	return view_text(why);
}

static json_t *view_vm_doubt(const struct view *view)
{
	char why[JUDGE_WHY_SIZE];

	derived_vm_doubt(view->source, view->record, why, sizeof(why));
	return view_text(why);
}

static json_t *view_vm_detail(const struct view *view)
{
	char detail[JUDGE_WHY_SIZE];

	derived_vm_detail(view->source, view->record, detail, sizeof(detail));
	if (!*detail)
		view_guest_hangs(view->source, view->record, detail, sizeof(detail));
	return view_text(detail);
}

static json_t *view_vm_node_names(const struct view *view, uint64_t nodes)
{
	json_t *names = json_array();

	for (uint32_t node = 1; node <= 64; node++)
		if (nodes >> (node - 1) & 1)
			json_array_append_new(names,
					      view_text(derived_name(view->source->state, node)));
	return names;
}

/* The names of nodes that may run it for all that is known, and have yet to look. */
static json_t *view_vm_not_looked(const struct view *view)
{
	return view_vm_node_names(view, derived_vm_not_looked(view->source, view->record));
}

static json_t *view_vm_cannot_look(const struct view *view)
{
	return view_vm_node_names(view, location_check_held_by(view->source->state, view->record));
}

static const struct view_field retry_fields[] = {
	{ "try", NUMBER, "which attempt comes next" },
	{ "of", NUMBER, "the total number of attempts" },
	{ "in_ms", NUMBER,
	  "the estimated time until that attempt; 0: as soon as a node can run the VM" },
	{ 0 },
};
static const struct view_table retry_table = { "Retry", NULL, retry_fields };

static json_t *view_vm_retry(const struct view *view)
{
	struct derived_retry retry;
	json_t *json;

	if (!derived_vm_retry(view->source, view->record, &retry))
		return json_null();
	json = json_object();
	view_set_number(json, "try", retry.try);
	view_set_number(json, "of", retry.of);
	view_set_number(json, "in_ms", retry.in_ms);
	return json;
}

static const struct view_field protected_fields[] = {
	{ "ok", BOOLEAN, "it is protected" },
	{ "applies", BOOLEAN,
	  "the VM should be protected; false if it is intentionally off, or has `ha=no` or "
	  "`managed=no`" },
	{ "reason", TEXT, "if it is not protected, what is missing" },
	{ "power_loss", BOOLEAN,
	  "it is protected even if its node loses power together with its BMC" },
	{ "power_loss_reason", TEXT,
	  "if it is protected, but not against such a power loss: why, and what to do" },
	{ 0 },
};
static const struct view_table protected_table = { "Protection", NULL, protected_fields };

static json_t *view_vm_protected(const struct view *view)
{
	char why[JUDGE_WHY_SIZE];
	enum protection protection = protect_judge(view->source, view->record, why, sizeof(why));
	json_t *json = json_object();

	view_set_bool(json, "ok", protection == PROTECTED);
	view_set_bool(json, "applies", protection != PROTECTION_EXEMPT);
	view_set_text(json, "reason", why);
	view_set_bool(json, "power_loss",
		      protection == PROTECTED &&
			      power_loss_is_covered(view->source, view->record, why, sizeof(why)));
	view_set_text(json, "power_loss_reason", protection == PROTECTED ? why : "");
	return json;
}

static void warn_of_snapshots(const struct view *view, json_t *list)
{
	enum { DAY_MS = 86400000 };
	const Wire__Vm *vm = view->record;
	const Wire__VmSnapshot *oldest = vm->n_snapshots ? vm->snapshots[0] : NULL;
	const Wire__VmSnapshot *unfinished = snapshots_unfinished(vm);
	uint64_t now_ms = view->source->wall_ms;
	_cleanup_(freep) char *text = NULL;

	if (vm->disk_move && vm->disk_move->stalled)
		text = mem_printf(MSG_DISK_MOVE_STALLED, vm->disk_move->target, vm->name, vm->name,
				  vm->name);
	else if (unfinished && unfinished->stalled)
		text = mem_printf(MSG_SNAPSHOT_STALLED, unfinished->name, unfinished->text);
	else if (unfinished && !snapshots_are_busy(vm))
		text = mem_printf(MSG_SNAPSHOT_UNFINISHED, unfinished->name, vm->name, vm->name,
				  unfinished->name);
	else if (oldest && now_ms >= oldest->at_ms + SNAPSHOTS_OLD_DAYS * (uint64_t)DAY_MS)
		text = mem_printf(MSG_SNAPSHOT_OLD, oldest->name, vm->name,
				  (int)((now_ms - oldest->at_ms) / DAY_MS));
	if (text)
		json_array_append_new(list, view_text(text));
}

static json_t *view_vm_warnings(const struct view *view)
{
	const struct state *state = view->source->state;
	const Wire__Vm *vm = view->record;
	_cleanup_(buf_free) struct buf size = { 0 }, namesake = { 0 };
	json_t *list = json_array();

	if (vm->essence && derived_size(state, vm->name, vm->essence, &size) < 0)
		json_array_append_new(list, view_text(buf_str(&size)));
	for (size_t i = 0; i < PROTECT_ADVICES; i++) {
		_cleanup_(buf_free) struct buf text = { 0 };

		if (protect_advise(state, vm, i, &text))
			json_array_append_new(list, view_text(buf_str(&text)));
	}
	vm_faults_warn(state, vm, list);
	if (affinity_warn_of_namesake(state, vm, &namesake))
		json_array_append_new(list, view_text(buf_str(&namesake)));
	view_carry_warn(view, list);
	warn_of_snapshots(view, list);
	view_backup_warn(view->source, vm, list);
	view_site_warn(view->source, vm, list);
	return list;
}

static const struct view_field start_times_fields[] = {
	{ "start_ms", NUMBERS, "the times from its placement until QEMU ran, oldest first" },
	{ "boot_ms", NUMBERS, "the times from then until its `ready` was met" },
	{ "since_ms", NUMBER, "when the part that is being timed began; 0: none is" },
	{ 0 },
};
static const struct view_table start_times_table = { "Start times", &wire__start_times__descriptor,
						     start_times_fields };

static json_t *view_vm_not_live(const struct view *view)
{
	_cleanup_(buf_free) struct buf obstacle = { 0 };

	live_obstacle(view->source, view->record, &obstacle);
	return view_text(buf_str(&obstacle));
}

static json_t *view_vm_not_startable(const struct view *view)
{
	char why[JUDGE_WHY_SIZE];

	return view_text(
		lost_files_stop_restart(view->source->state, view->record, why, sizeof(why)) ? why
											    : "");
}

static json_t *view_vm_move_empties(const struct view *view)
{
	_cleanup_(buf_free) struct buf drives = { 0 };

	judge_say_emptied(view->source->state, view->record, &drives);
	return view_text(buf_str(&drives));
}

static const struct view_field load_fields[] = {
	{ "vm", NUMBER, "its id" },
	{ "cpu", NUMBER, "average CPU usage, in thousandths of a CPU" },
	{ "peak", NUMBER, "peak CPU usage, in thousandths of a CPU" },
	{ "wait", NUMBER,
	  "the share of time in which its vCPUs waited for a host CPU, in thousandths" },
	{ "memory_wait", NUMBER,
	  "the share of time in which it waited for its node's memory, in thousandths" },
	{ "io_wait", NUMBER, "the same for its disks" },
	{ "resident_mib", NUMBER, "memory that QEMU uses, including its own overhead" },
	{ "balloon_mib", NUMBER, "memory left to the guest after ballooning; 0: all" },
	{ "read_kib_s", NUMBER, "read from its disks, in KiB/s" },
	{ "written_kib_s", NUMBER, "written to its disks, in KiB/s" },
	{ "received_kib_s", NUMBER, "received by its network cards, in KiB/s" },
	{ "sent_kib_s", NUMBER, "sent by its network cards, in KiB/s" },
	{ 0 },
};
static const struct view_table load_table = { "VM load", &wire__guest_load__descriptor,
					      load_fields };

static json_t *view_vm_load(const struct view *view)
{
	const struct vm_load *load = derived_vm_load(view->source, view->record);

	return view_part(&load_table, view, load ? load->told : NULL);
}

/* ---------------------------------------------------------------- what it has */

static const struct view_field disk_fields[] = {
	{ "target", TEXT, "its name in the guest, such as `vda`" },
	{ "source", TEXT, "its path, or the name of a network disk" },
	{ "format", TEXT, "`raw`, `qcow2`, …" },
	{ "kind", TEXT, "`file`, `block`, `network`, …" },
	{ "bus", TEXT, "its bus, such as `virtio`; `\"\"`: not recorded yet" },
	{ "cache", TEXT, "its cache mode, such as `none`; `\"\"`: QEMU's default" },
	{ "readonly", BOOLEAN, "the guest cannot write to it" },
	{ "cdrom", BOOLEAN, "it is a CD drive" },
	{ "shareable", BOOLEAN, "other VMs may use it at the same time" },
	{ "optional", BOOLEAN, "the VM can start even if this disk is missing" },
	{ "chain", TEXTS, "its backing files, the nearest first" },
	{ 0 },
};
static const struct view_table disk_table = { "Disk", &wire__disk__descriptor, disk_fields };

static json_t *view_nic_queues(const struct view *view)
{
	return json_integer(((const Wire__Nic *)view->record)->queues ?: 1);
}

static const struct view_field nic_fields[] = {
	{ "kind", TEXT, "`bridge`, `network`, `user`, …" },
	{ "source", TEXT, "the name of the bridge or network" },
	{ "mac", TEXT, "its MAC address" },
	{ "model", TEXT, "its model, such as `virtio`" },
	{ "vlan", NUMBER, "its VLAN on that bridge; 0: none" },
	{ "net", TEXT, "the cluster's [network](#network) that it belongs to; `\"\"`: none",
	  view_card_network },
	{ "behind", BOOLEAN, "it is still on the former VLAN or switch of that network",
	  view_card_is_behind },
	{ "queues", NUMBER, "its queue pairs; always 1 below feature level 3", view_nic_queues },
	{ "mtu", NUMBER, "its MTU; 0: none is set, or the feature level is below 3" },
	{ 0 },
};
static const struct view_table nic_table = { "Network card", &wire__nic__descriptor, nic_fields };

static json_t *view_pinned_cpus(const struct view *view)
{
	_cleanup_(freep) char *cpus = pinned_cpus_text(view->record, view->record);

	return view_text(cpus);
}

static const struct view_field essence_fields[] = {
	{ "memory_mib", NUMBER, "its maximum memory" },
	{ "memory_now_mib", NUMBER, "its initial or current memory; 0: the maximum" },
	{ "page_mib", NUMBER, "the size of the huge pages that it needs; 0: none" },
	{ "vcpus", NUMBER, "its maximum number of vCPUs" },
	{ "vcpus_now", NUMBER, "its initial or current number of vCPUs; 0: the maximum" },
	{ "pinned_cpus", TEXT, "the host CPUs to which its vCPUs are pinned, such as `2-3,8`",
	  view_pinned_cpus },
	{ "disks", OBJECTS, "its disks", .of = &disk_table },
	{ "nics", OBJECTS, "its network cards", .of = &nic_table },
	{ "devices", TEXTS, "its other devices, a line for each" },
	{ "virt_type", TEXT, "`kvm` or `qemu`" },
	{ "machine", TEXT, "its machine type" },
	{ "cpu", TEXT, "the CPU that its definition asks for, a model or a mode; `\"\"`: any" },
	{ "emulator", TEXT, "the path of QEMU; `\"\"`: the node's default" },
	{ "loader", TEXT, "its firmware file; `\"\"`: libvirt chooses, or it has none" },
	{ "nvram_template", TEXT, "the template file for its firmware variables" },
	{ "local_state", TEXTS,
	  "files with firmware variables or TPM state that exist on only one node" },
	{ "state", TEXTS, "files with firmware variables or TPM state on volumes" },
	{ "digest", ID, "a digest of the hardware; it does not cover queues, MTUs or pinning" },
	{ 0 },
};
static const struct view_table essence_table = { "Hardware", &wire__essence__descriptor,
						 essence_fields };

static const struct view_field size_fields[] = {
	{ "memory_mib", NUMBER, "its maximum memory" },
	{ "vcpus", NUMBER, "its maximum number of vCPUs" },
	{ "memory_now_mib", NUMBER, "its initial or current memory" },
	{ "vcpus_now", NUMBER, "its initial or current number of vCPUs" },
	{ 0 },
};
static const struct view_table size_table = { "Size", NULL, size_fields };

static json_t *view_vm_size(const Wire__Essence *essence)
{
	static const Wire__Essence nothing = WIRE__ESSENCE__INIT;
	json_t *json = json_object();

	essence = essence ? essence : &nothing;
	view_set_number(json, "memory_mib", essence->memory_mib);
	view_set_number(json, "vcpus", essence->vcpus);
	view_set_number(json, "memory_now_mib",
			essence->memory_now_mib ? essence->memory_now_mib : essence->memory_mib);
	view_set_number(json, "vcpus_now",
			essence->vcpus_now ? essence->vcpus_now : essence->vcpus);
	return json;
}

static json_t *view_vm_in_force(const struct view *view)
{
	const Wire__Vm *vm = view->record;

	return view_vm_size(derived_vm_at_rest(vm) || !vm->live ? vm->essence : vm->live);
}

static json_t *view_vm_at_next_start(const struct view *view)
{
	const Wire__Vm *vm = view->record;

	return view_vm_size(vm->essence);
}

static json_t *view_vm_pending(const struct view *view)
{
	const Wire__Vm *vm = view->record;
	char text[DIFFERENCE_SIZE] = "";
	_cleanup_(buf_free) struct buf all = { 0 };

	if (vm->pending_restart && vm->live && vm->essence) {
		domain_essence_diff(vm->live, vm->essence, text, sizeof(text));
		buf_append_str(&all, text);
		tuning_diff(vm->live, vm->essence, &all);
	}
	return view_text(buf_str(&all));
}

static json_t *view_vm_yielded(const struct view *view)
{
	return json_boolean(((const Wire__Vm *)view->record)->yielded);
}

static json_t *view_vm_revision(const struct view *view)
{
	return json_sprintf("0x%016" PRIx64, vm_revision(view->record));
}

static json_t *view_vm_change(const struct view *view)
{
	const Wire__Vm *vm = view->record;

	return view_text(vm->change ? vm->change->text : "");
}

static json_t *view_vm_cpu(const struct view *view)
{
	return view_text(cpu_mode_word(view->record));
}

static json_t *view_vm_tags(const struct view *view)
{
	const Wire__Vm *vm = view->record;
	_cleanup_(freep) char *copy = mem_strdup(vm->tags);
	char *rest = *copy ? copy : NULL;
	json_t *tags = json_array();

	while (rest)
		json_array_append_new(tags, view_text(strsep(&rest, ",")));
	return tags;
}

/* By name: ids mean nothing to a reader. */
static json_t *view_vm_after(const struct view *view)
{
	const Wire__Vm *vm = view->record;
	json_t *names = json_array();

	for (size_t i = 0; i < vm->n_after; i++) {
		const Wire__Vm *other = state_vm(view->source->state, vm->after[i]);

		if (other)
			json_array_append_new(names, view_text(other->name));
	}
	return names;
}

static json_t *view_vm_work(const struct view *view)
{
	uint32_t works = vm_work_of(view->source->state, view->record);
	json_t *words = json_array();

	for (unsigned kind = 0; kind < vm_work_table.kinds_n; kind++)
		if (works & 1U << kind)
			json_array_append_new(words, view_text(vm_work_table.kinds[kind].word));
	return words;
}

static const struct view_field ports_fields[] = {
	{ "free", NUMBER, "the PCIe ports that can take a hot-plugged device" },
	{ "has_scsi", BOOLEAN, "the guest has a SCSI controller, so a SCSI disk needs no port" },
	{ "has_bridge", BOOLEAN, "it has a conventional PCI bus, so older cards need no port" },
	{ 0 },
};
static const struct view_table ports_table = { "Ports", &wire__guest_ports__descriptor,
					       ports_fields };

static const struct view_field needs_fields[] = {
	{ "cpu_vendor", TEXT, "`Intel`, `AMD` or `Hygon`" },
	{ "cpu_model", TEXT, "the guest's CPU model" },
	{ "cpu_features", TEXT, "the CPU features that the guest has seen" },
	{ "machine", TEXT, "its machine type" },
	{ "ports", OBJECT, "the ports of a q35 machine; `null`: it has none, or they are unknown",
	  .of = &ports_table },
	{ 0 },
};
static const struct view_table needs_table = { "Needs", &wire__needs__descriptor, needs_fields };

static const struct view_field layer_fields[] = {
	{ "target", TEXT, "the disk" },
	{ "below", TEXT, "the disk's image at the time of the snapshot" },
	{ "format", TEXT, "the format of that image" },
	{ "top", TEXT, "the qcow2 image that holds the writes between this snapshot and the next" },
	{ 0 },
};
static const struct view_table layer_table = { "Snapshot layer",
					       &wire__snapshot_layer__descriptor, layer_fields };

static const struct view_field disk_move_fields[] = {
	{ "target", TEXT, "the disk" },
	{ "state", WORD,
	  "whether the disk is being copied, or the definition already uses the new image" },
	{ "from", TEXT, "the old image" },
	{ "to", TEXT, "the new image" },
	{ "format", TEXT, "the format of that image" },
	{ "rate", NUMBER, "the rate limit for the copy, in bytes per second; 0: none" },
	{ "stalled", BOOLEAN,
	  "libvirt has lost track of the move, which is stalled until the VM is stopped" },
	{ 0 },
};
static const struct view_table disk_move_table = { "Disk move", &wire__disk_move__descriptor,
						   disk_move_fields };

static const struct view_field snapshot_fields[] = {
	{ "id", NUMBER, "its number; newer snapshots have higher numbers" },
	{ "name", TEXT, "its name" },
	{ "description", TEXT, "what it is for, in the words of the person who took it" },
	{ "state", WORD, "whether it is ready, being taken, or being removed" },
	{ "stalled", BOOLEAN,
	  "work on the snapshot is stalled until the VM starts or the command is repeated" },
	{ "partly_merged", BOOLEAN,
	  "a removal may have partly merged the snapshot, so the VM cannot revert to it" },
	{ "text", TEXT, "why it is stalled, or another note about it" },
	{ "at_ms", NUMBER, "when it was taken" },
	{ "who", TEXT, "by whom" },
	{ "backup", NUMBER, "the backup job that it belongs to; 0: none" },
	{ "frozen", BOOLEAN, "the guest's file systems were frozen for it" },
	{ "image", TEXT, "the file with its memory; `\"\"`: it has none" },
	{ "definition", TEXT, "the file with the VM's definition at the time of the snapshot" },
	{ "variables", TEXT, "the file with its UEFI variables; `\"\"`: it has none" },
	{ "layers", OBJECTS, "its images", .of = &layer_table },
	{ 0 },
};
static const struct view_table snapshot_table = { "Snapshot", &wire__vm_snapshot__descriptor,
						  snapshot_fields };

static const struct view_field queued_fields[] = {
	{ "to", NUMBER, "the id of the destination node; 0: not chosen yet" },
	{ "how", WORD, "the method: live, or save and restore" },
	{ "drain", BOOLEAN, "the migration is part of a drain" },
	{ "with_disks", BOOLEAN, "the VM's local disks are copied too" },
	{ 0 },
};
static const struct view_table queued_table = { "Queued migration", &wire__vm__queued__descriptor,
						queued_fields };

static const struct view_field relieved_fields[] = {
	{ "moved_ms", NUMBER, "when, by the cluster's clock" },
	{ "times", NUMBER, "how often" },
	{ "left", NUMBER, "the nodes that it left, as a bitmask" },
	{ 0 },
};
static const struct view_table relieved_table = { "Relieved", &wire__relieved__descriptor,
						  relieved_fields };

static const struct view_field holder_fields[] = {
	{ "node", NUMBER, "the id of the node" },
	{ "incarnation", NUMBER, "the node's `incarnation`" },
	{ 0 },
};
static const struct view_table holder_table = { "Holder", &wire__holder__descriptor,
						holder_fields };

/* ---------------------------------------------------------------- VM */

static const struct view_field vm_fields[] = {
	{ "id", NUMBER, "its number, which is never reused" },
	{ "name", TEXT, "its name" },
	{ "uuid", TEXT, "its uuid" },
	{ "former_names", TEXTS,
	  "its original name and most recent former names, if it was renamed" },
	{ "tags", TEXTS, "its tags, sorted", view_vm_tags },
	{ "notes", TEXT, "administrators' notes" },
	{ "state", TEXT,
	  "`stopped`, `starting`, `running`, `paused`, `stopping`, `migrating`, `saving`, `saved`, "
	  "`restoring`, `failed` or `unknown`",
	  view_vm_state },
	{ "why", TEXT, "if the state is `unknown`, why, and what to do", view_vm_why },
	{ "doubt", TEXT,
	  "if its node is up but cannot see it, why `state` may be outdated, else `\"\"`",
	  view_vm_doubt },
	{ "detail", TEXT, "why it is not in the wanted state, or what it is waiting for",
	  view_vm_detail },
	{ "last_known", TEXT, "without quorum the last known state, else `\"\"`",
	  view_vm_last_known },
	VIEW_AS_OF,
	{ "phase", WORD, "what the cluster is doing with the VM: a more detailed state" },
	{ "since_ms", NUMBER, "when that phase started" },
	{ "op", NUMBER, "the id of its operation in progress; 0: none" },
	{ "work", TEXTS, "the [kinds of work](overlaps.md#work-on-a-vm) that it has now",
	  view_vm_work },
	{ "refused", OBJECTS, "the requests that this work stands against, whatever their options",
	  view_vm_refused, &view_refused_table },
	{ "owner", NUMBER, "the id of the node that may run it; 0: none" },
	{ "owner_name", NODE_NAME, "that node's name", .from = "owner" },
	{ "from", NUMBER, "during a migration, the id of the source node" },
	{ "from_name", NODE_NAME, "that node's name", .from = "from" },
	{ "to", NUMBER, "during a migration, the id of the destination node" },
	{ "to_name", NODE_NAME, "that node's name", .from = "to" },
	{ "queued", OBJECT, "its queued migration; else `null`", .of = &queued_table },
	{ "carries", OBJECTS,
	  "its migrations with local disks, listed until only one copy of the disks remains",
	  .of = &view_carry_table },
	{ "seen", WORD, "what its owner sees: no guest, a running one, or a paused one" },
	{ "seen_reason", TEXT,
	  "why the guest is paused, such as `ioerror`, `asleep` or `crashed`" },
	{ "freeze", WORD,
	  "whether its file systems may be frozen: the guest has not confirmed a thaw, or another "
	  "tool keeps them frozen" },
	{ "is_ready", BOOLEAN, "it has become ready since its last start" },
	{ "trouble", OBJECT, "whether its guest is hung, and how far `on_hang` has escalated",
	  view_vm_trouble, &view_trouble_table },
	{ "guest", OBJECT,
	  "what its guest reports about itself, which cannot be trusted; `null`: nothing",
	  view_vm_guest, &view_guest_table },
	{ "tries", NUMBER, "the number of failures since it last ran stably" },
	{ "retry", OBJECT, "the next start after a failed one; else `null`", view_vm_retry,
	  &retry_table },
	{ "not_looked", TEXTS,
	  "names of nodes that must still check whether it already runs there, before it can start",
	  view_vm_not_looked },
	{ "cannot_look", TEXTS,
	  "names of nodes whose check a start needs, and whose clusterd or libvirtd is down, or "
	  "which are away without a working fence device",
	  view_vm_cannot_look },
	{ "protected", OBJECT, "whether it would start elsewhere if its node failed now",
	  view_vm_protected, &protected_table },
	{ "warnings", TEXTS, "warnings about its size, disks and labels", view_vm_warnings },
	{ "not_live", TEXT, "what may prevent a live migration, and what to do", view_vm_not_live },
	{ "not_startable", TEXT, "the missing file that would keep it from starting again",
	  view_vm_not_startable },
	{ "move_empties", TEXT, "the missing CD images that a migration would eject",
	  view_vm_move_empties },
	{ "load", OBJECT, "its last reported resource usage; `null`: unknown", view_vm_load,
	  &load_table },
	{ "wanted", WORD, "the state that it should be in" },
	{ "unmanaged", BOOLEAN, "the cluster leaves it alone (`managed=no`)" },
	{ "is_template", BOOLEAN,
	  "it is a template for clones, and never starts (`template=yes`)" },
	{ "no_ha", BOOLEAN, "it never starts on another node (`ha=no`)" },
	{ "priority", WORD, "which VMs are placed and started first" },
	{ "possible_owners", NUMBERS, "ids of the nodes that may run it (`owners`); empty: all" },
	{ "preferred_owners", NUMBERS, "ids of the nodes that it prefers (`prefer`), best first" },
	{ "is_windows", BOOLEAN, "it is never powered off after a timeout (`os=windows`)" },
	{ "overdue", BOOLEAN, "it is a Windows VM that has exceeded its shutdown timeout" },
	{ "stop_timeout_s", NUMBER,
	  "the time it gets to shut down before it is powered off; 0: `vm.stop_timeout_s`" },
	{ "restart_on_shutdown", BOOLEAN,
	  "it starts again if its guest shuts itself down (`on_guest_shutdown=restart`)" },
	{ "cold_start_on_lost_save", BOOLEAN,
	  "it is cold-booted if no node can restore its saved memory" },
	{ "on_hang", TEXT, "what is done when its guest hangs, such as `tell,capture,reset`",
	  view_vm_on_hang },
	{ "hang_timeout_s", NUMBER,
	  "the guest counts as hung if its guest agent does not respond for this long",
	  view_vm_hang_timeout },
	{ "cpu", TEXT, "the CPU that it gets at its next start, even if none is set explicitly",
	  view_vm_cpu },
	{ "max_blackout_ms", NUMBER,
	  "the maximum pause at the end of a live migration (`downtime`); 0: the cluster setting "
	  "applies" },
	{ "max_move_s", NUMBER,
	  "the maximum duration of a live migration (`migration_timeout`); 0: the cluster setting "
	  "applies" },
	{ "max_slowdown", TEXT,
	  "the most by which the guest is slowed down for a migration, like `50%`; `\"\"`: the "
	  "cluster setting applies" },
	{ "max_slowdown_s", NUMBER,
	  "for how long at most (`max_slowdown_time`); 0: the cluster setting applies" },
	{ "postcopy_if_needed", BOOLEAN,
	  "post-copy is used if pre-copy cannot meet these two limits" },
	{ "quick_if_needed", BOOLEAN,
	  "the VM is saved and restored if a live migration cannot meet these two limits" },
	{ "drain", WORD, "how it leaves a node that is drained" },
	{ "yields", BOOLEAN, "it gives way to VMs of a higher priority (`yield=yes`)" },
	{ "yielded", BOOLEAN, "it has given way, and has no place again yet", view_vm_yielded },
	{ "no_balance", BOOLEAN, "the balancer does not migrate it (`balance=no`)" },
	{ "no_protect_network", BOOLEAN,
	  "it is not moved off a node whose bridge has no uplink (`protect_network=no`)" },
	{ "back_s", NUMBER, "the longest outage that it should have (`back`); 0: no aim" },
	{ "outage", OBJECT, "the forecast for the failure of its node; `null`: it is not protected",
	  outage_view_of_vm, &view_vm_outage_table },
	{ "start_times", OBJECT, "the durations of its last five starts; `null`: none was timed",
	  .of = &start_times_table },
	{ "rehearsal", OBJECT, "its last rehearsed failover; `null`: it had none",
	  .of = &view_test_boot_table, .from = "test_boot" },
	{ "max_cpu_wait", NUMBER,
	  "the percentage of time that it may wait for a CPU; 0: `balance.wait_percent`" },
	{ "max_memory_wait", NUMBER, "the same for memory; 0: `balance.memory_wait_percent`" },
	{ "apart", TEXT,
	  "it never shares a node with a VM that has one of the same labels in this field" },
	{ "spread", TEXT, "the same, but only if capacity allows" },
	{ "together", TEXT,
	  "it always shares a node with the VMs that have the same labels in this field" },
	{ "near", TEXT, "the same, but only if capacity allows" },
	{ "after", TEXTS, "names of VMs that must be ready before it starts", view_vm_after },
	{ "ready", TEXT,
	  "when it is ready: `\"\"` once it runs, `agent`, `delay:30s`, `tcp:ADDRESS:PORT`" },
	{ "xml", TEXT, "its definition; only in the answer to `vm`", view_added },
	{ "essence", OBJECT, "the hardware in its definition", .of = &essence_table },
	{ "live", OBJECT, "the hardware that it runs with, if that differs; else `null`",
	  .of = &essence_table },
	{ "pending_restart", BOOLEAN, "a change to its definition takes effect at its next start" },
	{ "behind", BOOLEAN,
	  "since its last start, `vm apply` has made a change that waits, and is not in "
	  "`pending`" },
	{ "pending", TEXT, "what its next start will change", view_vm_pending },
	{ "in_force", OBJECT, "its current size", view_vm_in_force, &size_table },
	{ "at_next_start", OBJECT, "its size after its next start", view_vm_at_next_start,
	  &size_table },
	{ "change", TEXT, "what a hardware change in progress will lead to; else `\"\"`",
	  view_vm_change },
	{ "changed_outside", TEXT, "the changes that other tools have made to it; `\"\"`: none" },
	{ "image", TEXT, "the file with its saved memory" },
	{ "snapshots", OBJECTS, "its snapshots, the oldest first", .of = &snapshot_table },
	{ "backup", OBJECT, "when and where it is backed up; `null`: it never was",
	  .of = &view_backup_table },
	{ "site", OBJECT,
	  "its replicas, and the site that it belongs to; `null`: it has no replicas",
	  .of = &view_site_table },
	{ "disk_move", OBJECT, "the disk that is being moved; `null`: none",
	  .of = &disk_move_table },
	{ "unused", TEXTS,
	  "files left over from snapshots and moves, which are deleted at its next start" },
	{ "parked", BOOLEAN,
	  "it is started only for work on snapshots, and its guest does not run" },
	{ "needs", OBJECT,
	  "what a node must support to take over the running VM; `null`: unknown, or the VM is off",
	  .of = &needs_table },
	{ "last_node", NUMBER, "the id of the node where it last ran or failed" },
	{ "generation", NUMBER, "increases whenever a node gets the right to run it" },
	{ 0 },
};
static const struct view_field vm_internal[] = {
	{ "maybe", OBJECTS,
	  "the nodes on which a process of the VM may still exist", .of = &holder_table },
	{ "force", BOOLEAN, "it is being powered off without a shutdown" },
	{ "cancel", BOOLEAN, "its migration or save is being cancelled" },
	{ "tried_nodes", NUMBER,
	  "the nodes where it failed since it last ran stably, as a bitmask" },
	{ "unpause", BOOLEAN, "it is being resumed" },
	{ "action", WORD, "the action that its owner must perform on it" },
	{ "action_op", NUMBER, "the id of that action's operation" },
	{ "chain_accepted", TEXT, "digest of the backing files that an administrator accepted" },
	{ "chain_last", TEXT, "digest of the backing files with which it last ran" },
	{ "chain_seen", TEXT, "digest of the backing files for which a start was refused" },
	{ "look", NUMBER, "the log entry that asked the nodes to check whether they run the VM" },
	{ "looked", NUMBER, "the nodes that have checked, as a bitmask" },
	{ "looked_at", NUMBER, "the log entry of the last such report" },
	{ "vouched", NUMBER,
	  "its former nodes that only an administrator has confirmed to be off, as a bitmask" },
	{ "away_from", NUMBER, "the id of the node that it left because of a drain" },
	{ "called_back", BOOLEAN, "it returns to that node after its current migration" },
	{ "relieved", OBJECT, "when it was last moved off a busy node", .of = &relieved_table },
	{ "begun_ms", NUMBER, "when its turn to start came, by the cluster's clock" },
	{ "start_ms", NUMBER, "when it last started, by the cluster's clock" },
	{ "hurried", BOOLEAN, "its start does not wait for other VMs" },
	{ "revision", TEXT, "a digest of its definition and settings, for `vm-apply`",
	  view_vm_revision },
	{ 0 },
};
const struct view_table view_vm = { "VM", &wire__vm__descriptor, vm_fields, vm_internal };
