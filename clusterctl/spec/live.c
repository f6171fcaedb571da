/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which changes of a spec a running guest can take, and which wait for its next start. */
#include <errno.h>
#include <string.h>

#include "api/json_field.h"
#include "api/vm_spec.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/client/volume.h"
#include "clusterctl/spec/plan.h"
#include "domain/device/bus.h"
#include "domain/device/platform.h"
#include "domain/device/ports.h"

#define DISK WIRE__DOM_CHANGE__KIND__DISK
#define NIC WIRE__DOM_CHANGE__KIND__NIC

struct live {
	struct spec_plan *plan;
	const json_t *running;		/* the hardware of the guest */
	struct hardware *old;		/* the definition before the change */
	Wire__GuestPorts ports;		/* those that the steps so far leave */
	bool counts_ports, loses_vcpus;
};

/* Adds a key to the step for a device, which it begins if need be. Returns true. */
static bool live_step(struct live *live, const char *kind, const char *device, const char *key)
{
	json_t *steps = live->plan->steps;
	json_t *step = json_array_get(steps, json_array_size(steps) - 1);

	if (!field_is(step, "kind", kind) || !field_is(step, "device", device)) {
		step = json_pack("{s:s,s:s,s:[]}", "kind", kind, "device", device, "keys");
		json_array_append_new(steps, step);
	}
	if (key)
		json_array_append_new(json_object_get(step, "keys"), json_string(key));
	return true;
}

/* An amount can change within the maximum that the guest was started with. */
static bool live_size(struct live *live, const char *key, const char *field, const char *now_field)
{
	json_int_t max = field_number(live->running, field);
	json_int_t now = field_number(live->running, now_field) ?: max;
	json_int_t wanted = field_number(live->plan->after, field);

	if (field_number(live->plan->essence, field) != max)
		return false;
	if (strcmp(key, "vcpus") == 0 && wanted < now) {
		live->loses_vcpus = true;
		return false;
	}
	return wanted == now || live_step(live, "size", "", key);
}

/* Adds the step for a device that comes or goes, if the guest has a port for it. */
static bool live_plug(struct live *live, hardware_kind kind, const char *device, bool comes)
{
	const struct spec_plan *plan = live->plan;

	if (!comes)
		domain_ports_release(&live->ports, live->old, kind, device);
	if (!comes || !live->counts_ports ||
	    domain_ports_take(&live->ports, plan->hardware, kind, device))
		return live_step(live, kind == DISK ? "disk" : "nic", device, NULL);
	ctl_warn("%s has no free PCIe port for %s %s, and gets more ports only at its next start",
		 plan->import.name, kind == DISK ? "disk" : "the card", device);
	return false;
}

/* After an edit that waits, the guest may have another disk under that target, or none. */
static bool live_disk(struct live *live, const char *target, const char *key)
{
	const struct spec_plan *plan = live->plan;
	const json_t *old = spec_essence_disk(plan->old_essence, target);
	const json_t *running = spec_essence_disk(live->running, target);
	const char *bus = domain_platform_bus(old ? live->old : plan->hardware, target);

	if (key && strcmp(key, "size_mib") == 0)
		return true;
	if (key && strcmp(key, "bus") == 0) {
		live->plan->leaves_behind |= !*field_text(running, "bus");
		return false;
	}
	if (old && *field_text(running, "bus"))
		bus = field_text(running, "bus");
	if (old && !field_is(running, "source", field_text(old, "source")))
		return !running && !key;
	if (key)
		return live_step(live, "disk-set", target, strcmp(key, "iops") ? "rate" : key);
	return domain_bus_has_hotplug(bus) && live_plug(live, DISK, target, !old);
}

static bool live_card(struct live *live, const char *mac, const char *key)
{
	bool runs = vm_spec_device(json_object_get(live->running, "nics"), "mac", mac);
	bool stays = vm_spec_device(json_object_get(live->plan->after, "nics"), "mac", mac);

	if (!key)
		return runs == stays ? !runs : live_plug(live, NIC, mac, stays);
	return runs && !text_list_has("model,queues,mtu", key) &&
	       live_step(live, "nic-set", mac, strcmp(key, "rate_kbit") ? key : "rate");
}

static bool live_cd(struct live *live)
{
	const char *target = field_text(spec_essence_drive(live->plan->essence), "target");

	return field_true(spec_essence_disk(live->running, target), "cdrom") &&
	       live_step(live, "disk", target, NULL);
}

/* Whether the running guest gets the change of that field; adds the step for it. */
static bool live_takes(struct live *live, const char *path)
{
	_cleanup_(freep) char *copy = mem_strdup(path);
	char *key = copy;
	const char *field = strsep(&key, "."), *device = strsep(&key, ".");

	if (text_list_has("memory_mib,memory_max_mib", field))
		return live_size(live, "memory", "memory_mib", "memory_now_mib");
	if (text_list_has("vcpus,vcpus_max", field))
		return live_size(live, "vcpus", "vcpus", "vcpus_now");
	if (strcmp(field, "disks") == 0)
		return live_disk(live, device, key);
	if (strcmp(field, "nics") == 0)
		return live_card(live, device, key);
	if (strcmp(field, "cd") == 0)
		return live_cd(live);
	live->plan->leaves_behind |= text_list_has("cpu,boot", field);
	return !text_list_has("cpu,machine,firmware,tpm,host_devices,boot,cloud_init", field);
}

/* The running guest may hold the last copy of a file that was deleted. */
static bool live_has_files(const struct spec_plan *plan, struct ctl_error *ret_error)
{
	const json_t *disk;
	size_t i;

	json_array_foreach(json_object_get(plan->old_essence, "disks"), i, disk) {
		const char *path = field_text(disk, "source");

		if (volume_of_file(plan->import.volumes, path) && !field_true(disk, "readonly") &&
		    field_is(plan->source.files, path, strerror(ENOENT)))
			return CTL_REFUSE(ret_error, "wrong-state",
					  "%s is not restarted, because this node does not find "
					  "its disk %s: see clusterctl vm show %s",
					  plan->import.name, path, plan->import.name);
	}
	return true;
}

/* The nodes look only for the host devices that a saved definition names. */
static bool live_knows_devices(const struct spec_plan *plan, struct ctl_error *ret_error)
{
	const json_t *known = json_object_get(plan->before, "host_devices"), *device;
	size_t i;

	json_array_foreach(json_object_get(plan->after, "host_devices"), i, device)
		if (!field_lists(known, json_string_value(device)))
			return CTL_REFUSE(ret_error, "not-ready",
					  "%s might not start again, because the nodes have not "
					  "looked for %s yet: make the change without a restart, "
					  "and restart the VM afterwards",
					  plan->import.name, json_string_value(device));
	return true;
}

static void live_decide_failed(struct spec_plan *plan)
{
	if (!field_is(plan->record, "phase", "failed"))
		return;
	plan->retries = field_is(plan->after, "power", "running") &&
			(json_object_get(plan->given, "power") ||
			 cli_has(plan->import.call, "restart"));
	if (plan->changes_definition && *field_text(plan->record, "image"))
		ctl_warn("%s has saved memory, so it gets its new hardware only with "
			 "clusterctl vm start --cold, or after its next shutdown",
			 plan->import.name);
}

static void live_read_ports(struct live *live)
{
	const json_t *needs = json_object_get(live->plan->record, "needs");
	const json_t *ports = json_object_get(needs, "ports");

	live->counts_ports = json_is_object(ports);
	live->ports.free = (uint32_t)field_number(ports, "free");
	live->ports.has_scsi = field_true(ports, "has_scsi");
	live->ports.has_bridge = field_true(ports, "has_bridge");
}

bool spec_live_decide(struct spec_plan *plan, struct ctl_error *ret_error)
{
	const json_t *record = plan->record, *running = json_object_get(record, "live");
	struct live live = { plan, json_is_object(running) ? running : plan->old_essence };
	bool runs_on = record && !text_list_has("off,failed", field_text(record, "phase")) &&
		       !field_is(plan->after, "power", "stopped");
	bool waits = runs_on &&
		     (field_true(record, "pending_restart") || field_true(record, "behind"));
	_cleanup_(domain_edit_freep) struct hardware *old = NULL;
	const char *xml = field_text(record, "xml");
	char why[DOMAIN_WHY_SIZE];
	json_t *change;
	size_t i;

	if (runs_on && domain_edit_read(xml, strlen(xml), &old, why, sizeof(why)) < 0)
		return CTL_REFUSE(ret_error, "invalid", "%s", why);
	live.old = old;
	live_read_ports(&live);
	json_array_foreach(plan->changes, i, change) {
		bool is_now = !runs_on || live_takes(&live, field_text(change, "field"));

		json_object_set_new(change, "when", json_string(is_now ? "now" : "next-start"));
		waits |= !is_now;
	}
	plan->restarts = waits && cli_has(plan->import.call, "restart") &&
			 field_is(plan->after, "power", "running");
	/* The record would give the running guest too few vCPUs until its next start. */
	if (live.loses_vcpus && !plan->restarts)
		return CTL_REFUSE(ret_error, "wrong-state", "a running guest does not give back "
				  "vCPUs: allow a restart, or change vcpus_max as well");
	/* Until then, snapshots and backups would look for the variables of the wrong firmware. */
	if (runs_on && !plan->restarts && spec_wanted(plan->after, plan->before, "firmware"))
		return CTL_REFUSE(ret_error, "wrong-state", "another firmware cannot wait for the "
				  "next start of %s: allow a restart, or stop the VM first",
				  plan->import.name);
	if (!runs_on && *field_text(record, "image") &&
	    spec_wanted(plan->after, plan->before, "firmware"))
		return CTL_REFUSE(ret_error, "wrong-state", "%s has saved memory, which needs its "
				  "present firmware: start and stop the VM first",
				  plan->import.name);
	if (!field_true(plan->after, "managed") &&
	    (plan->restarts || json_array_size(plan->steps) || json_object_size(plan->growths)))
		return CTL_REFUSE(ret_error, "wrong-state",
				  "the cluster does not touch the guest or the disks of an "
				  "unmanaged VM: make this change while managed is true");
	live_decide_failed(plan);
	if (!plan->restarts)
		return true;
	json_array_clear(plan->steps);
	json_array_foreach(plan->changes, i, change)
		json_object_set_new(change, "when", json_string("now"));
	return live_has_files(plan, ret_error) && live_knows_devices(plan, ret_error);
}
