/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/soak/plan.h"

#include <sys/stat.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/client/volume.h"
#include "clusterctl/report/show.h"
#include "clusterctl/soak/guest.h"
#include "clusterctl/soak/large_guest.h"
#include "clusterctl/soak/record.h"
#include "clusterctl/vm/libvirt_host.h"
#include "clusterctl/vm/location.h"
#include "clusterctl/vm/lvm_disk.h"
#include "clusterctl/vm/new_disk.h"
#include "conf/conf.h"
#include "validate/ports.h"
#include "wire/soak.h"

/* A guest's steps have 32 bits. */
#define YEAR_MS (365 * 86400000ULL)
#define TIME(ms) text_format_ms((char[TEXT_QUANTITY_SIZE]){ 0 }, ms)
#define SIZE(mib) text_format_mib((char[TEXT_QUANTITY_SIZE]){ 0 }, (uint64_t)(mib))
#define REFUSE(...) SOAK_REFUSE(ret_error, "wrong-state", __VA_ARGS__)

static bool read_time(const struct ctl *ctl, const char *option, const char *otherwise,
		      uint64_t *ret_ms, struct ctl_error *ret_error)
{
	const char *word = cli_value(ctl->call, option) ?: otherwise;

	if (text_parse_duration(word, ret_ms) == 0 && *ret_ms && *ret_ms <= YEAR_MS)
		return true;
	*ret_error = ctl_error_make(EXIT_USAGE, "invalid",
				    "--%s needs a duration like 30s or 72h, from 1ms to 365d",
				    option);
	return false;
}

static bool read_large(const struct ctl *ctl, struct soak_plan *plan, struct ctl_error *ret_error)
{
	const char *word = cli_value(ctl->call, "large");
	uint64_t bytes;

	if (!word)
		return true;
	if (text_parse_size(word, &bytes) == 0 && bytes >> 20 >= SOAK_LARGE_MIN_MIB &&
	    bytes >> 20 <= SOAK_LARGE_MAX_MIB) {
		plan->large_mib = bytes >> 20;
		return true;
	}
	*ret_error = ctl_error_make(EXIT_USAGE, "invalid", "--large needs a size like 128G, from "
				    "%dM to %dG", SOAK_LARGE_MIN_MIB, SOAK_LARGE_MAX_MIB >> 10);
	return false;
}

/* It visits each node, beside a writer. */
static bool large_guest_fits(const struct soak_plan *plan, struct ctl_error *ret_error)
{
	const json_t *node;
	size_t i;

	if (!soak_plan_pairs(plan))
		return REFUSE("only one node takes part, so the large guest cannot migrate: omit "
			      "--large");
	json_array_foreach(plan->nodes, i, node) {
		json_int_t free_mib = field_number(json_object_get(node, "facts"), "memory_mib") -
				      field_number(node, "memory_used_mib");

		if (free_mib < (json_int_t)plan->large_mib + SOAK_WRITER_MIB)
			return REFUSE("%s has %s of free memory, too little for the large guest: "
				      "give --large a smaller size", field_text(node, "name"),
				      SIZE(free_mib > 0 ? free_mib : 0));
	}
	return true;
}

static bool choose_volume(struct ctl *ctl, struct soak_plan *plan, const json_t *volumes,
			  struct ctl_error *ret_error)
{
	const char *name = cli_value(ctl->call, "volume");
	json_auto_t *fit = volumes_for_vms(volumes);

	if (!name && json_array_size(fit) != 1)
		return REFUSE("the guests need a volume: %s", json_array_size(fit)
			      ? "choose one with --volume" : "add one with clusterctl volume add");
	name = name ?: field_text(json_array_get(fit, 0), "name");
	plan->volume = volume_named(ctl, name, ret_error);
	if (!plan->volume || !volume_takes_disks(plan->volume, ret_error))
		return false;
	return volume_disk_is_for(plan->volume) || new_disk_volume_is_mounted(plan->volume) ||
	       REFUSE("volume %s is not mounted here: see clusterctl volume show %s", name, name);
}

static bool find_iso(const char *word, struct soak_plan *plan, const json_t *volumes,
		     struct ctl_error *ret_error)
{
	_cleanup_(freep) char *path = strchr(word, ':') ? new_disk_resolve(volumes, word, ret_error)
							: mem_strdup(word);
	_cleanup_(freep) char *real = path ? realpath(path, NULL) : NULL;
	const json_t *volume;
	struct stat st;
	size_t i;

	if (!path)
		return false;
	if (!real || stat(real, &st) < 0 || !S_ISREG(st.st_mode))
		return SOAK_REFUSE(ret_error, "invalid", "--iso: there is no file %s", path);
	json_array_foreach(volumes, i, volume) {
		_cleanup_(freep) char *top = realpath(field_text(volume, "target"), NULL);
		size_t len = top ? strlen(top) : 0;

		if (top && strncmp(real, top, len) == 0 && real[len] == '/') {
			plan->iso = mem_printf("%s%s", field_text(volume, "target"), real + len);
			return true;
		}
	}
	return REFUSE("%s is not on a volume, but all nodes need to read it: copy it to a volume",
		      path);
}

static bool choose_nodes(struct soak_plan *plan, const json_t *nodes, struct ctl_error *ret_error)
{
	json_t *node;
	size_t i;

	json_array_foreach(nodes, i, node) {
		const char *name = field_text(node, "name");

		plan->kvm |= field_true(json_object_get(node, "facts"), "kvm");
		if (field_true(node, "ready") && !field_true(node, "drained") &&
		    !json_is_object(json_object_get(node, "quarantine")) &&
		    field_lists(json_object_get(plan->volume, "there_on"), name))
			json_array_append(plan->nodes, node);
		else if (!field_true(node, "witness"))
			ctl_say("Skipping %s: it does not accept VMs, or lacks the volume", name);
	}
	return json_array_size(plan->nodes) ||
	       REFUSE("no node can run the guests: see clusterctl status");
}

bool soak_node_is_free(struct ctl *ctl, const char *node, const char *uuid,
		       struct ctl_error *ret_error)
{
	_cleanup_(conf_free) struct conf conf = { 0 };
	_cleanup_(host_closep) struct host *host = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(freep) char *uri = NULL;
	json_auto_t *domains = NULL;
	const json_t *domain;
	size_t i;

	conf_of_node(&conf, (char[CONF_WHY_SIZE]){ 0 });
	uri = vm_location_node_uri(ctl, node, conf.libvirt_uri, ret_error);
	if (!uri)
		return false;
	if (host_open(uri, &host, &why) < 0 || host_list(host, &domains, &why) < 0)
		return REFUSE("cannot determine what is running on %s: %s", node, buf_str(&why));
	json_array_foreach(domains, i, domain)
		if (!field_is(domain, "state", "off") &&
		    !soak_owns(uuid, field_text(domain, "uuid")))
			return REFUSE("%s is running on %s and would lose power: move it away, for "
				      "example with clusterctl node drain %s followed by node "
				      "resume %s",
				      field_text(domain, "name"), node, node, node);
	return true;
}

/* The name of a device of the node that has this time on record; else NULL. */
static const char *device_with(const json_t *fences, json_int_t node, const char *time)
{
	const json_t *fence, *target;
	size_t i, k;

	json_array_foreach(fences, i, fence)
		json_array_foreach(json_object_get(fence, "targets"), k, target)
			if (field_number(target, "node") == node && field_number(target, time))
				return field_text(fence, "name");
	return NULL;
}

/* A device that has only answered will do while there are no VMs but the guests of that soak. */
static bool risks_no_vm(struct ctl *ctl, const char *node, const char *uuid,
			struct ctl_error *ret_error)
{
	json_auto_t *vms = NULL;
	const json_t *vm;
	size_t i;

	if (!ctl_ask_list(ctl, ctl_request("vms"), &vms, ret_error))
		return false;
	json_array_foreach(vms, i, vm)
		if (!soak_owns(uuid, field_text(vm, "uuid")))
			return REFUSE("no fence device has powered off %s yet, and a miswired one "
				      "could power off a node that runs your VMs: run clusterctl "
				      "validate fencing --switch %s first", node, node);
	return true;
}

static bool add_cut(struct ctl *ctl, struct soak_plan *plan, const json_t *status, const char *name,
		    struct ctl_error *ret_error)
{
	json_int_t id = ctl_node_id(json_object_get(status, "nodes"), name);
	/* The guests of the last soak are gone before this one may begin. */
	const char *last = field_text(json_object_get(status, "soak"), "uuid");
	json_auto_t *fences = NULL;
	const char *device;

	if (!id) {
		*ret_error = ctl_error_no_such(name,
					       "there is no node '%s'; clusterctl node list shows "
					       "all nodes", name);
		return false;
	}
	if (id == field_number(plan->self, "id"))
		return REFUSE("this command is running on %s, which would lose power: run it on "
			      "another node", name);
	if (!field_with_id(plan->nodes, id))
		return REFUSE("%s cannot run the test guests: see clusterctl node show %s",
			      name, name);
	if (!soak_node_is_free(ctl, name, last, ret_error) ||
	    !ctl_ask_list(ctl, ctl_request("fences"), &fences, ret_error))
		return false;
	device = device_with(fences, id, "switched_ms");
	if (!device && !risks_no_vm(ctl, name, last, ret_error))
		return false;
	device = device ?: device_with(fences, id, "tested_ms");
	if (!device)
		return REFUSE("%s has no tested fence device: see clusterctl fence list", name);
	if (!field_with_id(plan->cuts, id))
		json_array_append_new(plan->cuts, json_pack("{s:I,s:s,s:s}", "id", id, "name", name,
							    "device", device));
	return true;
}

static bool has_maintenance(const json_t *status)
{
	const json_t *run = json_object_get(status, "maintenance");

	return field_is(run, "state", "running") || field_is(run, "state", "paused") ||
	       field_is(run, "state", "stopped");
}

bool soak_plan_make(struct ctl *ctl, struct soak_plan *plan, struct ctl_error *ret_error)
{
	const char *iso = cli_value(ctl->call, "iso"), *cut = cli_value(ctl->call, "cut");
	json_auto_t *status = NULL, *nodes = NULL, *volumes = NULL;
	_cleanup_(freep) char *names = cut ? mem_strdup(cut) : NULL;

	*plan = (struct soak_plan){ .nodes = json_array(), .cuts = json_array() };
	if (!read_time(ctl, "for", "", &plan->for_ms, ret_error) ||
	    !read_time(ctl, "move-every", "10s", &plan->move_every_ms, ret_error) ||
	    !read_time(ctl, "cut-every", "1h", &plan->cut_every_ms, ret_error) ||
	    !read_time(ctl, "max-pause", "5s", &plan->max_pause_ms, ret_error) ||
	    !read_large(ctl, plan, ret_error) ||
	    !ctl_ask_object(ctl, ctl_request("status"), &status, ret_error) ||
	    !ctl_ask_list(ctl, ctl_request("nodes"), &nodes, ret_error) ||
	    !ctl_ask_list(ctl, ctl_request("volumes"), &volumes, ret_error))
		return false;
	if (!soak_guest_exists())
		return REFUSE("the test guest needs an x86-64 CPU");
	if (field_number(json_object_get(status, "cluster"), "feature_level") < 2)
		return REFUSE("a soak test needs feature level 2: see clusterctl cluster upgrade");
	plan->self = json_incref(
		field_with_id(nodes, field_number(json_object_get(status, "node"), "id")));
	if (!choose_volume(ctl, plan, volumes, ret_error) ||
	    !choose_nodes(plan, nodes, ret_error) ||
	    (plan->large_mib && !large_guest_fits(plan, ret_error)) ||
	    (iso && !find_iso(iso, plan, volumes, ret_error)))
		return false;
	plan->kvm &= !cli_has(ctl->call, "emulated");
	plan->has_maintenance = has_maintenance(status);
	for (char *rest = names; rest;)
		if (!add_cut(ctl, plan, status, strsep(&rest, ","), ret_error))
			return false;
	return true;
}

void soak_plan_free(struct soak_plan *plan)
{
	json_decref(plan->volume);
	json_decref(plan->nodes);
	json_decref(plan->cuts);
	json_decref(plan->self);
	free(plan->iso);
}

json_int_t soak_plan_pairs(const struct soak_plan *plan)
{
	json_int_t n = (json_int_t)json_array_size(plan->nodes);

	return n * (n - 1);
}

size_t soak_plan_reporters(const struct soak_plan *plan)
{
	size_t n = json_array_size(plan->nodes) + !!plan->large_mib;

	return n < SOAK_WRITERS_MAX ? n : SOAK_WRITERS_MAX;
}

#define SAY(...) json_array_append_new(text, json_sprintf(__VA_ARGS__))

json_t *soak_plan_describe(const struct soak_plan *plan)
{
	json_t *text = json_array(), *names = json_array(), *node;
	_cleanup_(freep) char *list = NULL;
	size_t i;

	json_array_foreach(plan->nodes, i, node)
		json_array_append(names, json_object_get(node, "name"));
	list = show_texts(names);
	SAY("One test guest per node (%s) writes to volume %s, and reports to TCP port %u on %s.",
	    list, field_text(plan->volume, "name"), ports[PORT_SOAK].first,
	    field_text(plan->self, "name"));
	if (!plan->kvm)
		SAY("The guests' CPUs are emulated, so KVM is not tested.");
	if (plan->large_mib)
		SAY("An additional guest fills %s of memory, and checks and changes %d MiB of it "
		    "per second. Its migrations load the network while Corosync's latency is "
		    "monitored.",
		    SIZE(plan->large_mib), SOAK_LARGE_MIB_S);
	if (plan->iso)
		SAY("An additional guest with %d MiB boots %s; its writes and pauses are not "
		    "checked.",
		    SOAK_ISO_MIB, plan->iso);
	if (soak_plan_pairs(plan))
		SAY("The guests migrate between all %lld pairs of nodes, however long that takes; "
		    "then one migrates every %s until %s have passed.",
		    soak_plan_pairs(plan), TIME(plan->move_every_ms), TIME(plan->for_ms));
	else
		SAY("Only one node takes part, so migration is NOT TESTED. The soak test lasts %s.",
		    TIME(plan->for_ms));
	json_array_foreach(plan->cuts, i, node)
		SAY("%s WILL BE POWERED OFF by %s every %s, with everything that runs on it. A "
		    "power cut is skipped if the node has a VM other than the test guests, or is "
		    "working on a backup.",
		    field_text(node, "name"),
		    field_text(node, "device"), TIME(plan->cut_every_ms));
	SAY("%s", json_array_size(plan->cuts)
		    ? "During each power cut the cluster is one node short, and VMs on GFS2 pause "
		      "for a few seconds."
		    : "No node will be powered off.");
	if (plan->has_maintenance)
		SAY("Warning: a maintenance run has not finished, and its drains and reboots will "
		    "be reported as faults: see clusterctl maintain status.");
	return json_pack("{s:o,s:s,s:I,s:O,s:o}", "nodes", names, "volume",
			 field_text(plan->volume, "name"), "pairs", soak_plan_pairs(plan), "cuts",
			 plan->cuts, "text", text);
}
