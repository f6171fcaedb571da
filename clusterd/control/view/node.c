/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The operator's view of a node. */
#include "clusterd/control/view/view.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/control/drain_progress.h"
#include "clusterd/control/key_faults.h"
#include "clusterd/control/node_faults.h"
#include "clusterd/control/protection.h"
#include "clusterd/control/view/switch.h"
#include "clusterd/control/view/network.h"
#include "clusterd/core/cluster/hardware.h"
#include "clusterd/core/fencing/proof.h"
#include "clusterd/core/placement/usage.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/migration_network.h"

static bool view_node_is_in(uint64_t nodes, const Wire__Node *node)
{
	return node->id >= 1 && node->id <= 64 && (nodes >> (node->id - 1) & 1);
}

/* ---------------------------------------------------------------- what the cluster says of it */

static json_t *view_node_state_text(const struct view *view)
{
	return view_text(derived_node_state(view->source, view->record));
}

static json_t *view_node_why(const struct view *view)
{
	char why[JUDGE_WHY_SIZE];

	derived_node_why(view->source, view->record, why, sizeof(why));
	return view_text(why);
}

static json_t *view_node_unprovable(const struct view *view)
{
	const Wire__Node *node = view->record;
	char why[JUDGE_WHY_SIZE];

	protect_node(view->source->state, (uint32_t)node->id, why, sizeof(why));
	return view_text(why);
}

static json_t *view_node_drain_warning(const struct view *view)
{
	_cleanup_(freep) char *warning = node_faults_of_drain(view->source->state, view->record);

	return view_text(warning ?: "");
}

static json_t *view_node_seen(const struct view *view)
{
	return view_number(derived_node_unseen(view->source, view->record));
}

static json_t *view_node_votes(const struct view *view)
{
	const Wire__Node *node = view->record;

	return json_boolean(state_voter(view->source->state, (uint32_t)node->id));
}

static json_t *view_node_is_member(const struct view *view)
{
	const struct core_standing *standing = &view->source->standing;

	return json_boolean(view_node_is_in(standing->members & ~standing->left_out, view->record));
}

static json_t *view_node_is_in_ring(const struct view *view)
{
	return json_boolean(view_node_is_in(view->source->standing.ring, view->record));
}

static json_t *view_node_is_ready(const struct view *view)
{
	return json_boolean(view_node_is_in(view->source->standing.ready, view->record));
}

static json_t *view_node_feature(const struct view *view)
{
	return view_number(feature_known_by(view->record));
}

static const Wire__Measure *view_node_measure(const struct view *view)
{
	const Wire__Node *node = view->record;

	return state_get(view->source->state, WIRE__TABLE__TABLE_MEASURE, node->id);
}

static json_t *view_node_validated(const struct view *view)
{
	const Wire__Measure *measure = view_node_measure(view);

	return view_number(measure ? measure->at_ms : 0);
}

/* None, while the node has yet to say how it was at a validation just now. */
static json_t *view_node_changes(const struct view *view)
{
	const Wire__Measure *measure = view_node_measure(view);
	const Wire__Node *node = view->record;
	bool is_due = measure && measure->next_ms && measure->boot_id == node->boot_id;
	json_t *changes = json_array();

	for (size_t i = 0; measure && !is_due && i < measure->n_changes; i++)
		json_array_append_new(changes, json_string(measure->changes[i]));
	return changes;
}

/* ---------------------------------------------------------------- its VMs */

static json_t *view_node_vms(const struct view *view)
{
	const struct state *state = view->source->state;
	const Wire__Node *node = view->record;
	uint64_t n = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		n += vm->owner == node->id;
	}
	return view_number(n);
}

/* The memory of its VMs that run, of one kind. */
static json_t *view_node_used(const struct view *view, enum plan_resource kind)
{
	const struct state *state = view->source->state;
	const Wire__Node *node = view->record;
	uint64_t mib = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);
		const Wire__Essence *runs = vm->live ? vm->live : vm->essence;

		if (vm->owner == node->id && runs && !derived_vm_at_rest(vm) &&
		    node_usage_memory_of(runs) == kind)
			mib += runs->memory_mib;
	}
	return view_number(mib);
}

static json_t *view_node_memory(const struct view *view)
{
	return view_node_used(view, PLAN_MEMORY);
}

static json_t *view_node_pages_2m(const struct view *view)
{
	return view_node_used(view, PLAN_PAGES_2M);
}

static json_t *view_node_pages_1g(const struct view *view)
{
	return view_node_used(view, PLAN_PAGES_1G);
}

/* ---------------------------------------------------------------- its parts */

static const struct view_field load_fields[] = {
	{ "cpus", NUMBER, "the number of CPUs" },
	{ "cpu", NUMBER, "average CPU usage, in thousandths of a CPU" },
	{ "peak", NUMBER, "peak CPU usage, in thousandths of a CPU" },
	{ "cpu_wait", NUMBER, "the share of time in which tasks waited for a CPU, in thousandths" },
	{ "memory_wait", NUMBER, "the same for memory" },
	{ "io_wait", NUMBER, "the same for disks" },
	{ "free_mib", NUMBER, "memory still available to VMs, in MiB" },
	{ "received_kib_s", NUMBER, "received by its network cards, in KiB/s" },
	{ "sent_kib_s", NUMBER, "sent by its network cards, in KiB/s" },
	{ 0 },
};
static const struct view_table load_table = { "Node load", &wire__load__descriptor,
					      load_fields };

static json_t *view_node_load(const struct view *view)
{
	const struct node_load *load = derived_node_load(view->source, view->record);

	return view_part(&load_table, view, load ? load->told : NULL);
}

static const struct view_field drain_fields[] = {
	{ "op", NUMBER, "the id of the drain operation" },
	{ "vms", NUMBER, "how many VMs had to leave when the drain started" },
	{ "left", NUMBER, "how many VMs still have to leave", view_added },
	{ "about_ms", NUMBER, "the estimated time remaining; 0: unknown", view_added },
	{ "partly", BOOLEAN, "the estimate is too low, because the time for some VMs is unknown",
	  view_added },
	{ "until_ms", NUMBER, "the deadline; 0: none" },
	{ "hurry_ms", NUMBER,
	  "the time after which VMs may pause for longer to meet the deadline; 0: never" },
	{ "shutdown", BOOLEAN,
	  "the node will be powered off: VMs that cannot move are shut down" },
	{ 0 },
};
static const struct view_table drain_table = { "Drain", &wire__drain__descriptor, drain_fields };

static json_t *view_node_drain(const struct view *view)
{
	const Wire__Node *node = view->record;
	json_t *json = view_part(&drain_table, view, node->drain);
	struct drain_progress progress;

	if (!drain_progress(view->source, node, &progress))
		return json;
	view_set_number(json, "vms", progress.vms);
	view_set_number(json, "left", progress.left);
	view_set_number(json, "about_ms", progress.ms);
	view_set_bool(json, "partly", progress.partly);
	return json;
}

static const struct view_field address_fields[] = {
	{ "address", TEXT, "the IP address" },
	{ "prefix", NUMBER, "its prefix length" },
	{ "fast", BOOLEAN, "its network card runs at 25 Gbit/s or more" },
	{ 0 },
};
static const struct view_table address_table = { "Address", &wire__net_address__descriptor,
						 address_fields };

static const struct view_field fault_fields[] = {
	{ "uuid", TEXT, "the VM" },
	{ "kind", WORD, "the VM's TPM state is not being copied to its volume, or a write is still "
	  "pending after its QEMU exited" },
	{ "cause", TEXT, "why the TPM state is not being copied" },
	{ 0 },
};
static const struct view_table fault_table = { "Guest fault", &wire__guest_fault__descriptor,
					       fault_fields };

static const struct view_field hardware_fields[] = {
	{ "part", TEXT, "`memory`, `disk`, `temperature` or `power`" },
	{ "text", TEXT, "what is wrong with it" },
	{ 0 },
};
static const struct view_table hardware_table = { "Hardware fault",
						  &wire__hardware_fault__descriptor,
						  hardware_fields };

static const struct view_field watch_fields[] = {
	{ "part", TEXT, "`memory`, `disk`, `temperature` or `power`" },
	{ "watched", BOOLEAN, "a fault of it would be noticed" },
	{ "reason", TEXT, "what is read, or else why not all of it is" },
	{ 0 },
};
static const struct view_table watch_table = { "Hardware watch", &wire__hardware_part__descriptor,
					       watch_fields };

static const struct view_field part_fields[] = {
	{ "part", TEXT, "`memory`, `disk`, `temperature` or `power`" },
	{ "state", TEXT, "`good`, `bad` or `not-watched`" },
	{ "reason", TEXT, "what was read, what is wrong, or why the part is not watched" },
	{ 0 },
};
static const struct view_table part_table = { "Hardware part", NULL, part_fields };

static json_t *view_node_hardware(const struct view *view)
{
	json_t *parts = json_array();

	for (size_t i = 0; i < HARDWARE_PARTS; i++) {
		const char *reason;
		const char *state = hardware_state(view->record, hardware_parts[i], &reason);
		json_t *part;

		if (!state)
			continue;
		part = json_object();
		view_set_text(part, "part", hardware_parts[i]);
		view_set_text(part, "state", state);
		view_set_text(part, "reason", reason);
		json_array_append_new(parts, part);
	}
	return parts;
}

static json_t *view_node_link_mbit(const struct view *view)
{
	const Wire__Node *node = view->record;

	return json_integer(network_mbit(view->source->state, (uint32_t)node->id));
}

static json_t *view_node_channels_mbit(const struct view *view)
{
	uint32_t id = (uint32_t)((const Wire__Node *)view->record)->id;

	return json_integer((json_int_t)network_channels_mbit(view->source->state, id, id));
}

static json_t *view_node_degraded(const struct view *view)
{
	return json_boolean(node_is_degraded(view->record, NULL));
}

static const struct view_field stranded_fields[] = {
	{ "volume", NUMBER, "the id of the volume that the node has lost" },
	{ "op", NUMBER, "the operation that powers it off; 0: its other VMs are still leaving" },
	{ "incarnation", NUMBER, "the node's incarnation at that time" },
	{ 0 },
};
static const struct view_table stranded_table = { "Lost volume", &wire__stranded__descriptor,
						  stranded_fields };

static const struct view_field facts_fields[] = {
	{ "memory_mib", NUMBER, "its memory, excluding huge pages" },
	{ "pages_2m_mib", NUMBER, "its memory in huge pages of 2 MiB" },
	{ "pages_1g_mib", NUMBER, "its memory in huge pages of 1 GiB" },
	{ "cpus", NUMBER, "the number of CPUs" },
	{ "max_vcpus", NUMBER, "how many virtual CPUs one VM can have; 0: unknown" },
	{ "kvm", BOOLEAN, "it has KVM" },
	{ "uefi", BOOLEAN, "libvirt has UEFI firmware for VMs" },
	{ "agent_ok", BOOLEAN, "libvirt responds, so the node can run VMs" },
	{ "agent_reason", TEXT, "if not, why" },
	{ "no_libvirt", BOOLEAN, "libvirt is not installed, and has not run since the boot" },
	{ "no_key", BOOLEAN, "the node has no key file, so it cannot decrypt secrets" },
	{ "volumes", TEXTS, "the volumes whose directory exists on the node" },
	{ "lost_volumes", TEXTS, "the `dir` volumes that are missing or hang there" },
	{ "written_volumes", TEXTS, "the volumes with `on_loss=fence` to which it has written" },
	{ "hardware", OBJECTS, "its failing parts, also ignored ones", .of = &hardware_table },
	{ "hardware_parts", OBJECTS, "which of its parts it watches", .of = &watch_table },
	{ "channel_mbit", NUMBER, "the measured speed of one channel of a migration; 0: unknown" },
	{ "tls_channel_mbit", NUMBER, "the same for an encrypted channel" },
	{ "bridges", TEXTS, "its bridges" },
	{ "bridge_mtus", NUMBERS, "the MTU that each of `bridges` supports; 0: unknown" },
	{ "vlan_bridges", TEXTS, "the bridges that filter VLANs" },
	{ "ovs_bridges", TEXTS, "the bridges that belong to Open vSwitch" },
	{ "cards", OBJECTS, "its network cards", .of = &view_net_card },
	{ "linked_bridges", TEXTS, "the bridges with an uplink that has a carrier" },
	{ "unlinked_bridges", TEXTS, "the bridges whose uplinks have all lost their carrier" },
	{ "guest_faults", OBJECTS, "guest faults that only this node can see, at most 20",
	  .of = &fault_table },
	{ "networks", TEXTS, "the libvirt networks that are active" },
	{ "addresses", OBJECTS, "the addresses at which other machines reach it, one per network",
	  .of = &address_table },
	{ "lacks", TEXTS,
	  "files and devices outside volumes that VMs refer to but the node lacks" },
	{ "cpu_vendor", TEXT, "`Intel`, `AMD` or `Hygon`" },
	{ "cpu_model", TEXT, "the CPU model that libvirt detects" },
	{ "cpu_features", TEXT, "all features of this model on the node, separated by spaces" },
	{ "cpu_basic", TEXT, "the subset of features that the model's name implies" },
	{ "cpu_models", TEXT, "the CPU models available to VMs on the node" },
	{ "cpu_known", TEXT, "the features that libvirt knows" },
	{ "address_bits", NUMBER,
	  "the physical address width that KVM can give a VM; 0: unknown" },
	{ "machines", TEXT, "the machine types that QEMU supports" },
	{ "emulator", TEXT, "the path of QEMU" },
	{ "host_uuid", TEXT, "the uuid by which libvirt tells machines apart" },
	{ "libvirt_version", TEXT, "the version of libvirt" },
	{ "qemu_version", TEXT, "the version of QEMU" },
	{ "kernel_version", TEXT, "the version of the kernel" },
	{ "daemon_version", TEXT, "the version of clusterd" },
	{ 0 },
};
static const struct view_table facts_table = { "Facts", &wire__node_facts__descriptor,
					       facts_fields };

static const struct view_field link_fields[] = {
	{ "node", NUMBER, "the id of the other node" },
	{ "bytes_s", NUMBER, "the measured migration speed to that node, in bytes per second" },
	{ 0 },
};
static const struct view_table link_table = { "Link", &wire__link_speed__descriptor, link_fields };

static const struct view_field quarantine_fields[] = {
	{ "since_ms", NUMBER, "when the quarantine started" },
	{ "until_ms", NUMBER, "when it ends, by the cluster's clock" },
	{ 0 },
};
static const struct view_table quarantine_table = { "Quarantine", &wire__quarantine__descriptor,
						    quarantine_fields };

static const struct view_field proof_fields[] = {
	{ "name", TEXT, "the name of the fence device or other fencing method" },
	{ "shared", TEXT, "methods with the same value in this field fail together" },
	{ "disks_only", BOOLEAN,
	  "the method covers only VMs whose disks are all on volumes that can cut off the node" },
	{ 0 },
};
static const struct view_table proof_table = { "Proof", NULL, proof_fields };

static json_t *view_node_proofs(const struct view *view)
{
	struct proof_source source = { 0 };
	json_t *proofs = json_array();

	while (proof_next(view->source->state, view->record, &source)) {
		_cleanup_(freep) char *name = mem_printf("%s%s", source.label, source.name);
		json_t *proof = json_object();

		view_set_text(proof, "name", name);
		view_set_text(proof, "shared", source.shared);
		view_set_bool(proof, "disks_only", source.of_disks);
		json_array_append_new(proofs, proof);
	}
	return proofs;
}

static const struct view_field self_fence_fields[] = {
	{ "lease_ms", NUMBER, "how long a lease lasts; 0: the node has none" },
	{ "watchdog_ms", NUMBER,
	  "the timeout after which the watchdog resets the node" },
	{ "weak", BOOLEAN, "the watchdog is only a software watchdog" },
	{ "device", TEXT, "the watchdog's name" },
	{ "why", TEXT, "why the node has no lease" },
	{ "over", BOOLEAN, "the lease has expired, and the node's VMs were killed" },
	{ 0 },
};
static const struct view_field self_fence_internal[] = {
	{ "session", NUMBER, "the log entry that started the lease" },
	{ "voters", NUMBER, "the nodes that renew the lease, as a bitmask" },
	{ "silent", NUMBER, "the nodes that have stopped renewing it, as a bitmask" },
	{ 0 },
};
static const struct view_table self_fence_table = { "Self-fencing", &wire__self_fence__descriptor,
						    self_fence_fields, self_fence_internal };

static const struct view_field rehearsal_fields[] = {
	{ "op", NUMBER, "the id of the test operation" },
	{ "text", TEXT, "the fence device's answer" },
	{ "off", BOOLEAN, "the fence device reports that the node is off" },
	{ "gone", BOOLEAN, "the node has left Corosync's ring" },
	{ "left", BOOLEAN, "the node was shut down instead of losing power" },
	{ 0 },
};
static const struct view_field rehearsal_internal[] = {
	{ "until_ms", NUMBER, "the deadline of the test, by the cluster's clock" },
	{ "told_ms", NUMBER, "when the device answered, by the cluster's clock" },
	{ "ons", NUMBER, "the number of attempts to power the node on again" },
	{ "on_ms", NUMBER, "when that succeeded, by the cluster's clock" },
	{ "ordered", BOOLEAN, "the device was told to cut the power" },
	{ "lives", NUMBER, "the sum of the other nodes' incarnations at that time" },
	{ 0 },
};
static const struct view_table rehearsal_table = { "Power test", &wire__rehearsal__descriptor,
						   rehearsal_fields, rehearsal_internal };

static const struct view_field ring_fields[] = {
	{ "in_force", BOOLEAN,
	  "Corosync on all nodes knows this node, so Corosync may start on it" },
	{ "version", NUMBER,
	  "the version of the node's corosync.conf; 0: not written by clusterd" },
	{ "current", BOOLEAN, "that is the latest version, and Corosync uses it" },
	{ "why", TEXT, "why the node does not accept a newer version" },
	{ 0 },
};
static const struct view_table ring_table = { "Corosync file of a node", NULL, ring_fields };

static json_t *view_node_ring_file(const struct view *view)
{
	const Wire__Cluster *cluster = state_cluster(view->source->state);
	const Wire__Node *node = view->record;
	const Wire__NodeRing *file = node->ring_file;
	const Wire__Ring *ring = cluster ? cluster->ring : NULL;
	json_t *json;

	if (!ring)
		return json_null();
	json = json_object();
	view_set_bool(json, "in_force", view_node_is_in(ring->members, node) && !node->n_new_links);
	view_set_number(json, "version", file ? file->disk : 0);
	view_set_bool(json, "current",
		      file && file->disk == ring->version && file->running == ring->version);
	view_set_text(json, "why", file ? file->why : "");
	return json;
}

/* The address for guests' memory, if migration.network is set. */
static json_t *view_node_migration_address(const struct view *view)
{
	const struct state *state = view->source->state;
	const Wire__Node *node = view->record;

	if (!*state_setting(state, SET_MIGRATION_NETWORK) || !node->facts || node->witness)
		return NULL;
	return view_text(network_address(state, (uint32_t)node->id));
}

static json_t *view_facts_current(const struct view *view)
{
	return json_boolean(derived_facts_current(view->source, view->record));
}

static json_t *view_facts_as_of(const struct view *view)
{
	return view_number(derived_facts_as_of(view->source, view->record));
}

static const struct view_field node_fields[] = {
	{ "id", NUMBER, "its number from 1 to 64, which is also its nodeid in corosync.conf" },
	{ "name", TEXT, "its name" },
	{ "state", WORD,
	  "its recorded state; `new`: it has never reported, `left`: its clusterd was stopped" },
	{ "state_text", TEXT, "the state in a word or two, as `clusterctl node list` shows it",
	  view_node_state_text },
	{ "why", TEXT, "the reason for the state; for a lost node, what its fencing waits for",
	  view_node_why },
	{ "reason", TEXT, "the reason that was recorded when the state changed" },
	{ "disk_hangs", BOOLEAN, "a write to its system disk has not finished for 30 s" },
	{ "since_ms", NUMBER, "when the state changed" },
	{ "last_up_ms", NUMBER, "when it was last up; 0: it is up now, or never was" },
	{ "seen_ms", NUMBER,
	  "when the answering node last saw it; 0: it is visible now, or has not been seen since "
	  "the answering node started",
	  view_node_seen },
	VIEW_AS_OF,
	{ "member", BOOLEAN, "its clusterd takes part in the cluster", view_node_is_member },
	{ "ring", BOOLEAN, "Corosync sees it", view_node_is_in_ring },
	{ "ready", BOOLEAN, "it can run VMs", view_node_is_ready },
	{ "left_out", TEXT, "why it is not a member although its clusterd is running" },
	{ "voter", BOOLEAN, "it votes", view_node_votes },
	{ "no_vote", BOOLEAN, "it must not vote (`vote=no`)" },
	{ "witness", BOOLEAN, "it never runs VMs" },
	{ "failure_domain", TEXT, "its failure domain, such as `rack1`" },
	{ "address", TEXT, "its address for migrations, unless `migration.network` is set" },
	{ "migration_address", TEXT,
	  "its address in `migration.network`, `\"\"` if it has none; missing without that setting",
	  view_node_migration_address },
	{ "ring_links", TEXTS, "its addresses for Corosync; empty: only `address`" },
	{ "ring_file", OBJECT,
	  "the state of its corosync.conf; `null`: administrators maintain that file",
	  view_node_ring_file, &ring_table },
	{ "vms", NUMBER, "how many VMs it owns", view_node_vms },
	{ "memory_used_mib", NUMBER,
	  "the memory of its VMs, excluding huge pages", view_node_memory },
	{ "pages_2m_used_mib", NUMBER, "their memory in huge pages of 2 MiB", view_node_pages_2m },
	{ "pages_1g_used_mib", NUMBER, "their memory in huge pages of 1 GiB", view_node_pages_1g },
	{ "load", OBJECT, "its last reported resource usage; `null`: unknown", view_node_load,
	  &load_table },
	{ "drained", BOOLEAN, "it accepts no VMs" },
	{ "drain", OBJECT,
	  "the progress of the drain while its VMs are being moved away; else `null`",
	  view_node_drain,
	  &drain_table },
	{ "until_boot", BOOLEAN, "it will accept VMs again after its next boot" },
	{ "shut_down", BOOLEAN, "it has left after `node shutdown`, so its absence is no failure" },
	{ "quarantine", OBJECT,
	  "set while the node gets no VMs because it failed repeatedly; else `null`",
	  .of = &quarantine_table },
	{ "leaving", TEXT, "who asked to remove it; it leaves as soon as it no longer votes" },
	{ "gone", BOOLEAN, "it is gone for good, and another machine can replace it (`gone=yes`)" },
	{ "replaced", BOOLEAN, "another machine has replaced it" },
	{ "degraded", BOOLEAN, "its hardware is failing, so it takes VMs last",
	  view_node_degraded },
	{ "hardware", OBJECTS, "the state of each part, as far as the node has reported it",
	  view_node_hardware, &part_table },
	{ "link_mbit", NUMBER, "the speed of its interface for migrations; 0: unknown",
	  view_node_link_mbit },
	{ "channels_mbit", NUMBER,
	  "what its CPUs can send for one migration to a node like itself; 0: unknown",
	  view_node_channels_mbit },
	{ "ignore_hardware", TEXTS, "the parts whose faults do not degrade it" },
	{ "certificates", OBJECTS, "when its certificates expire", .of = &view_expiry },
	{ "stranded", OBJECT, "its power-off for a lost volume or for its locks; `null`: none",
	  .of = &stranded_table },
	{ "web", TEXT, "where browsers reach its Cockpit (`web`); `\"\"`: at the node's name" },
	{ "held_back", TEXT, "for a lost node, why it is not fenced" },
	{ "unprovable", TEXT,
	  "why the node could not be fenced, according to the last test of its fence device or "
	  "watchdog; or why it cannot fence other nodes",
	  view_node_unprovable },
	{ "drain_warning", TEXT,
	  "why the cluster would lose its quorum if the node were drained and switched off",
	  view_node_drain_warning },
	{ "proofs", OBJECTS,
	  "the methods that could fence the node if it failed now", view_node_proofs,
	  &proof_table },
	{ "self_fence", OBJECT, "its lease, with `fence.self`; else `null`",
	  .of = &self_fence_table },
	{ "rehearsal", OBJECT,
	  "set while its fencing is being tested by powering it off; else `null`",
	  .of = &rehearsal_table },
	{ "reset_ms", NUMBER, "when its watchdog passed its last test; 0: failed or untested" },
	{ "unreset_ms", NUMBER, "when its watchdog failed its last test; 0: passed or untested" },
	{ "incarnation", NUMBER,
	  "increases each time the node boots or is proven dead; `node_dead` accepts it to "
	  "identify this incarnation" },
	{ "facts", OBJECT, "what it reports about itself; `null`: nothing yet",
	  .of = &facts_table },
	{ "facts_current", BOOLEAN, "whether `facts` are current: it is up, and there is a quorum",
	  view_facts_current },
	{ "facts_as_of_ms", NUMBER, "if not, the time of `facts`; 0: unknown", view_facts_as_of },
	{ "links", OBJECTS, "how fast VMs have migrated to other nodes", .of = &link_table },
	{ "switch_proofs", OBJECTS, "what is proven of its switches; other VLANs are unknown",
	  view_switch_proofs, &view_switch_proof },
	{ "feature_max", NUMBER,
	  "the highest feature level that its clusterd supports; 0: never reported",
	  view_node_feature },
	{ "validated_ms", NUMBER, "when it was last validated; 0: never", view_node_validated },
	{ "changes", TEXTS,
	  "a description of each change since that validation", view_node_changes },
	{ 0 },
};
static const struct view_field node_internal[] = {
	{ "kernel_boot_id", TEXT, "the boot id of its kernel" },
	{ "boot_id", ID, "identifies the run of its clusterd whose reports are accepted" },
	{ "disk_id", ID, "the store with which it last joined" },
	{ "new_links", TEXTS, "the addresses for Corosync that it is about to get; usually empty" },
	{ "freeze_ms", NUMBER, "its grace period after a clean stop of clusterd" },
	{ "proven", NUMBER, "the last log entry before its fence device confirmed that it is off" },
	{ "vouched", BOOLEAN, "only an administrator has confirmed that it is off" },
	{ "told_agent", BOOLEAN, "an event has reported that its libvirt does not respond" },
	{ "pulse", NUMBER, "the nodes that see its heartbeat on a volume, as a bitmask" },
	{ "pulse_volume", NUMBER, "the id of that volume" },
	{ "trusted_ms", NUMBER, "when its last quarantine ended, by the cluster's clock" },
	{ "self_fences", NUMBER, "how many times in a row it has self-fenced" },
	{ "self_fenced_ms", NUMBER, "when it last self-fenced, by the cluster's clock" },
	{ "self_fenced", NUMBER, "the lease under which it last self-fenced" },
	{ 0 },
};
const struct view_table view_node = { "Node", &wire__node__descriptor, node_fields, node_internal };

/* ---------------------------------------------------------------- in the status */

static json_t *view_node_agent_ok(const struct view *view)
{
	const Wire__Node *node = view->record;

	return json_boolean(node->facts && node->facts->agent_ok);
}

static json_t *view_node_agent_reason(const struct view *view)
{
	const Wire__Node *node = view->record;

	return view_text(node->facts ? node->facts->agent_reason : "");
}

static const struct view_field brief_fields[] = {
	{ "id" },
	{ "name" },
	{ "state" },
	{ "state_text" },
	{ "why" },
	{ "reason" },
	{ "disk_hangs" }, { "shut_down" },
	{ "seen_ms" },
	{ "current" },
	{ "as_of_ms" },
	{ "member" },
	{ "ring" },
	{ "ready" },
	{ "left_out" },
	{ "voter" },
	{ "witness" },
	{ "vms" },
	{ "memory_used_mib" },
	{ "pages_2m_used_mib" },
	{ "pages_1g_used_mib" },
	{ "drained" },
	{ "unprovable" },
	{ "feature_max" },
	{ "validated_ms" },
	{ "changes" },
	{ "agent_ok", BOOLEAN, "libvirt responds, so the node can run VMs", view_node_agent_ok },
	{ "agent_reason", TEXT, "if not, why", view_node_agent_reason },
	{ 0 },
};
const struct view_table view_node_brief = { "Node in the status", &wire__node__descriptor,
					    brief_fields, .like = &view_node };

static json_t *view_node_size(const struct view *view)
{
	const Wire__Node *node = view->record;

	return view_number(node->facts ? node->facts->memory_mib : 0);
}

static json_t *view_node_cpus(const struct view *view)
{
	const Wire__Node *node = view->record;

	return view_number(node->facts ? node->facts->cpus : 0);
}

static json_t *view_node_fenceable(const struct view *view)
{
	const struct state *state = view->source->state;
	const Wire__Node *node = view->record;

	return json_boolean(proof_needs_no_device(state, node) ||
			    node_answering_device(state, (uint32_t)node->id));
}

static const struct view_field watched_fields[] = {
	{ "id" }, { "name" }, { "state" }, { "state_text" }, { "why" }, { "since_ms" },
	{ "current" }, { "member" }, { "ready" }, { "witness" }, { "voter" }, { "vms" },
	{ "memory_used_mib" }, { "load" }, { "drained" }, { "drain" }, { "quarantine" },
	{ "unprovable" }, { "validated_ms" }, { "address" }, { "web" }, { "degraded" },
	{ "disk_hangs" }, { "shut_down" },
	{ "agent_ok", BOOLEAN, "libvirt responds, so the node can run VMs", view_node_agent_ok },
	{ "memory_mib", NUMBER, "its memory, excluding huge pages", view_node_size },
	{ "cpus", NUMBER, "the number of CPUs", view_node_cpus },
	{ "fenceable", BOOLEAN, "it could be fenced by a tested device or through its lease",
	  view_node_fenceable },
	{ "self_fences", NUMBER, "how many times in a row it has self-fenced" },
	{ 0 },
};
const struct view_table view_node_watched = { "Brief node", &wire__node__descriptor,
					      watched_fields, .like = &view_node };
