/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/validate/facts.h"

#include <stdlib.h>
#include <string.h>

#include "api/json_field.h"
#include "base/buf.h"
#include "base/mem.h"
#include "clusterctl/report/show.h"
#include "clusterctl/validate/fence_owner.h"
#include "clusterctl/validate/scoped_shell.h"
#include "messages/released.h"

void facts_sources_free(struct facts_sources *sources)
{
	json_decref(sources->nodes);
	json_decref(sources->settings);
	json_decref(sources->grants);
	json_decref(sources->vms);
	json_decref(sources->hosts);
	json_decref(sources->links);
	json_decref(sources->ports);
	json_decref(sources->echo);
	json_decref(sources->speed);
	json_decref(sources->cpu);
	json_decref(sources->reach);
	json_decref(sources->volumes);
	json_decref(sources->fences);
	json_decref(sources->devices);
	json_decref(sources->pairs);
	json_decref(sources->owners);
	json_decref(sources->trials);
}

static const json_t *record_of(const json_t *list, const char *key, const char *value)
{
	const json_t *record;
	size_t i;

	json_array_foreach(list, i, record)
		if (field_is(record, key, value))
			return record;
	return NULL;
}

static void add_text_finding(struct findings *findings, const char *name, const char *text)
{
	if (*text)
		findings_add(findings, name, "", "%s", text);
}

static void add_number(struct findings *findings, const char *name, json_int_t number)
{
	findings_add(findings, name, "", "%" JSON_INTEGER_FORMAT, number);
}

/* ---------------------------------------------------------------- what it reported */

static void add_answer(const json_t *node, const json_t *host, struct findings *findings)
{
	const char *why = field_text(host, "why");

	if (!field_true(node, "member"))
		findings_add(findings, "answer", "", "the node could not be queried: it is %s",
			     field_text(node, "state_text"));
	else if (!field_true(host, "answered"))
		findings_add(findings, "answer", "", "no answer in time");
	else
		findings_add(findings, "answer", "", "%s", *why ? why : "yes");
}

static void add_findings(const json_t *said, struct findings *findings)
{
	const json_t *one;
	size_t i;

	json_array_foreach(json_object_get(said, "findings"), i, one) {
		findings_add(findings, field_text(one, "name"), field_text(one, "of"), "%s",
			     field_text(one, "value"));
		if (field_is(one, "name", "port")) {
			_cleanup_(freep) char *peer = released_port_peer(field_text(one, "of"));

			findings_set_peer(findings, peer, FINDING_NO_LINK);
		}
	}
}

/* A node's silence about its links and disks is no sign that they are good. */
static void add_silence(const struct facts_sources *sources, const char *node,
			struct findings *findings)
{
	const struct { const char *name, *about; const json_t *list; } asked[] = {
		{ "network-answer", "its links", sources->links },
		{ "network-answer", "ports, names and addresses", sources->ports },
		{ "network-answer", "packet loss", sources->echo },
		{ "network-answer", "speed", sources->speed },
		{ "storage-answer", "its disks", sources->devices },
	};

	for (size_t i = 0; i < ARRAY_SIZE(asked); i++) {
		const json_t *said = record_of(asked[i].list, "node_name", node);
		const char *why = field_text(said, "why");

		if (asked[i].list)
			findings_add(findings, asked[i].name, asked[i].about, "%s",
				     !field_true(said, "answered") ? "no answer in time"
				     : *why			   ? why
								   : "yes");
	}
}

/* "link 0 to 3": Corosync knows nodes by their ids. An absent node is reported elsewhere. */
static void add_links(const json_t *nodes, const json_t *said, struct findings *findings)
{
	const json_t *one;
	size_t i;

	json_array_foreach(json_object_get(said, "findings"), i, one) {
		const char *name = field_text(one, "name"), *value = field_text(one, "value");
		_cleanup_(freep) char *of = NULL;
		const json_t *peer;
		uint32_t link, id;

		if (!released_parse_link(field_text(one, "of"), &link, &id)) {
			findings_add(findings, name, field_text(one, "of"), "%s", value);
			continue;
		}
		peer = field_with_id(nodes, id);
		if (!field_true(peer, "member"))
			continue;
		of = mem_printf("link %u to %s", (unsigned)link, field_text(peer, "name"));
		findings_add(findings, name, of, "%s", value);
		findings_set_peer(findings, field_text(peer, "name"), (long)link);
	}
}

/* ---------------------------------------------------------------- what is on record */

static void add_set(struct findings *findings, const char *name, const json_t *texts)
{
	struct buf set = { 0 };
	const json_t *text;
	size_t i;

	json_array_foreach(texts, i, text)
		buf_printf(&set, "%s%s", set.len ? " " : "", json_string_value(text));
	findings_add(findings, name, "", "%s", buf_str(&set));
	buf_free(&set);
}

static bool has_told(const json_t *list, const char *node)
{
	const json_t *said = record_of(list, "node_name", node);

	return field_true(said, "answered") && !*field_text(said, "why");
}

/*
 * Bridges that an agent has just seen take precedence over those on record, which are seconds old.
 */
static void add_bridges(const struct facts_sources *sources, const char *node,
			struct findings *findings)
{
	_cleanup_(buf_free) struct buf set = { 0 };

	if (!has_told(sources->hosts, node) && !has_told(sources->ports, node))
		return;
	for (size_t i = 0; i < findings->n; i++)
		if (strcmp(findings->items[i].name, "bridge") == 0)
			buf_printf(&set, "%s%s", set.len ? " " : "", findings->items[i].of);
	findings_add(findings, "bridges", "", "%s", buf_str(&set));
}

/* Without libvirt's answer its facts are unknown; status reports that it is away. */
static void add_facts(const json_t *facts, struct findings *findings)
{
	if (!json_is_object(facts))
		return;
	add_text_finding(findings, "kernel", field_text(facts, "kernel_version"));
	add_text_finding(findings, "clusterd", field_text(facts, "daemon_version"));
	add_number(findings, "memory", field_number(facts, "memory_mib"));
	add_number(findings, "huge-pages", field_number(facts, "pages_2m_mib") +
						   field_number(facts, "pages_1g_mib"));
	add_set(findings, "bridges", json_object_get(facts, "bridges"));
	if (!field_true(facts, "agent_ok"))
		return;
	add_text_finding(findings, "libvirt", field_text(facts, "libvirt_version"));
	add_text_finding(findings, "qemu", field_text(facts, "qemu_version"));
	add_text_finding(findings, "machines", field_text(facts, "machines"));
	add_text_finding(findings, "host-uuid", field_text(facts, "host_uuid"));
	add_text_finding(findings, "cpu-vendor", field_text(facts, "cpu_vendor"));
	if (field_number(facts, "address_bits"))
		add_number(findings, "cpu-addresses", field_number(facts, "address_bits"));
	add_text_finding(findings, "kvm", field_true(facts, "kvm") ? "yes" : "no");
	add_text_finding(findings, "uefi", field_true(facts, "uefi") ? "yes" : "no");
	add_set(findings, "networks", json_object_get(facts, "networks"));
}

static void add_hardware(const json_t *node, struct findings *findings)
{
	const json_t *part;
	size_t i;

	json_array_foreach(json_object_get(node, "hardware"), i, part) {
		const char *name = field_text(part, "part"), *reason = field_text(part, "reason");
		bool is_watched = !field_is(part, "state", "not-watched");

		if (field_lists(json_object_get(node, "ignore_hardware"), name))
			continue;
		findings_add(findings, "hardware-watched", name, "%s", is_watched ? "yes" : reason);
		if (is_watched)
			findings_add(findings, "hardware", name, "%s",
				     field_is(part, "state", "good") ? "yes" : reason);
	}
}

static void add_encryption(const json_t *node, const json_t *settings, struct findings *findings)
{
	json_int_t link = field_number(node, "link_mbit");
	json_int_t cpus = field_number(node, "channels_mbit");
	const json_t *bandwidth = record_of(settings, "name", "migration.bandwidth_mib_s");
	json_int_t limit = 8 * strtoll(field_text(bandwidth, "value"), NULL, 10);

	if (!link || !cpus ||
	    !field_is(record_of(settings, "name", "migration.tls"), "value", "yes"))
		return;
	if (cpus >= link || (limit && cpus >= limit))
		findings_add(findings, "encryption", "", "yes");
	else
		findings_add(findings, "encryption", "",
			     "encryption limits a migration to about %lld MiB/s (%lld Mbit/s), on "
			     "a link of %lld Mbit/s", (long long)cpus * 125000 >> 20,
			     (long long)cpus, (long long)link);
}

/* When the last test succeeded or failed; nothing if there was no test. */
static void add_tried(struct findings *findings, const char *name, const char *of,
		      json_int_t good_ms, json_int_t failed_ms)
{
	char time[SHOW_TIME_SIZE];

	if (good_ms)
		findings_add(findings, name, of, "%s", show_time(time, good_ms));
	else if (failed_ms)
		findings_add(findings, name, of,
			     "the test failed on %s", show_time(time, failed_ms));
}

/* For a self-fencing node (fence.self). A watchdog that does not run reports no reason. */
static void add_watchdog(const json_t *node, const json_t *settings, struct findings *findings)
{
	const json_t *self = json_object_get(node, "self_fence");
	const char *why = field_text(self, "why");
	bool is_armed = !*why && field_number(self, "lease_ms");

	if (*why)
		findings_add(findings, "watchdog", "", "%s", why);
	else if (!is_armed && field_is(record_of(settings, "name", "fence.self"), "value", "yes"))
		findings_add(findings, "watchdog", "", "the watchdog is not armed");
	if (!is_armed)
		return;
	findings_add(findings, "watchdog", "", "yes");
	findings_add(findings, "watchdog-kind", "", "%s",
		     field_true(self, "weak") ? "it is a software watchdog" : "yes");
}

/* Adds nothing if the node is unknown, as with most power strips. */
static void add_owner(const json_t *fence, const json_t *target, const json_t *hosts,
		      const char *node, struct findings *findings)
{
	struct fence_place place =
		fence_place_of(json_object_get(fence, "params"), field_text(target, "plug"));
	const char *owner = fence_owner(hosts, &place, node);

	if (owner && strcmp(owner, node) == 0)
		findings_add(findings, "fence-owner", field_text(fence, "name"), "yes");
	else if (owner)
		findings_add(findings, "fence-owner", field_text(fence, "name"),
			     "it controls the power of %s", owner);
}

static void add_devices(const json_t *node, const struct facts_sources *sources,
			struct findings *findings)
{
	const json_t *fence, *target;
	size_t i, k;

	json_array_foreach(sources->fences, i, fence)
		json_array_foreach(json_object_get(fence, "targets"), k, target)
			if (field_number(target, "node") == field_number(node, "id")) {
				add_tried(findings, "switched", field_text(fence, "name"),
					  field_number(target, "switched_ms"),
					  field_number(target, "unswitched_ms"));
				add_owner(fence, target, sources->hosts, field_text(node, "name"),
					  findings);
			}
}

static void add_proofs(const json_t *node, struct findings *findings)
{
	const json_t *proof;
	size_t i;

	json_array_foreach(json_object_get(node, "proofs"), i, proof)
		findings_add(findings, "proof", field_text(proof, "name"), "%s",
			     field_text(proof, "shared"));
}

static void add_trials(const json_t *node, const json_t *trials, struct findings *findings)
{
	const json_t *trial;
	size_t i;

	json_array_foreach(trials, i, trial) {
		_cleanup_(freep) char *of = mem_printf("%s queried from %s",
						       field_text(trial, "device"),
						       field_text(trial, "from"));

		if (field_is(trial, "node", field_text(node, "name")))
			findings_add(findings, "fence", of, "%s",
				     field_true(trial, "good") ? "yes" : field_text(trial, "text"));
	}
}

/* ---------------------------------------------------------------- processors and VMs */

static void add_cpu(const json_t *cpu, struct findings *findings)
{
	add_text_finding(findings, "cpu-baseline", field_text(cpu, "gives"));
	add_text_finding(findings, "cpu-left-out", field_text(cpu, "beyond"));
}

/* An administrator may have bound the VM to one node on purpose. */
static bool is_bound(const json_t *vms, const char *name)
{
	const json_t *vm = record_of(vms, "name", name);

	return !vm || field_true(vm, "no_ha") || field_true(vm, "unmanaged") ||
	       json_array_size(json_object_get(vm, "possible_owners")) == 1;
}

/* why: NULL: there is no other node. */
static void add_move(struct findings *findings, const json_t *vm, bool can_go, const char *why)
{
	const char *name = field_text(vm, "name"), *not_live = field_text(vm, "not_live");

	if (!can_go)
		findings_add(findings, "stuck", name, "cannot move to another node: %s",
			     why ? why : "there is none");
	else if (*not_live)
		findings_add(findings, "stuck", name,
			     "live migration may not be possible: %s", not_live);
	else
		findings_add(findings, "stuck", name, "yes");
}

static void add_moves(const char *node, const struct facts_sources *sources,
		      struct findings *findings)
{
	const json_t *vm, *other;
	size_t i, k;

	json_array_foreach(sources->reach, i, vm) {
		const char *name = field_text(vm, "name"), *why = NULL;
		bool can_go = false;

		if (!field_is(vm, "owner_name", node) || !field_is(vm, "state", "running") ||
		    is_bound(sources->vms, name))
			continue;
		json_array_foreach(json_object_get(vm, "nodes"), k, other) {
			can_go |= field_true(other, "ok") && !field_is(other, "name", node);
			if (!field_true(other, "ok"))
				why = field_text(other, "why");
		}
		add_move(findings, record_of(sources->vms, "name", name), can_go, why);
	}
}

/* ---------------------------------------------------------------- all */

static void add_node_facts(const struct facts_sources *sources, const json_t *node,
			   struct node_findings *ret)
{
	const char *name = field_text(node, "name");

	ret->name = name;
	ret->is_witness = field_true(node, "witness");
	add_devices(node, sources, &ret->findings);
	add_proofs(node, &ret->findings);
	add_trials(node, sources->trials, &ret->findings);
	if (sources->hosts)
		add_answer(node, record_of(sources->hosts, "node_name", name), &ret->findings);
	/* Old facts of an absent node cannot be compared with those of the others. */
	if (field_true(node, "member"))
		add_findings(record_of(sources->hosts, "node_name", name), &ret->findings);
	scoped_shell_add_facts(sources->grants, &ret->findings);
	if (!field_true(node, "member"))
		return;
	add_links(sources->nodes, record_of(sources->links, "node_name", name), &ret->findings);
	add_findings(record_of(sources->ports, "node_name", name), &ret->findings);
	add_findings(record_of(sources->speed, "node_name", name), &ret->findings);
	add_links(sources->nodes, record_of(sources->echo, "node_name", name), &ret->findings);
	add_silence(sources, name, &ret->findings);
	add_bridges(sources, name, &ret->findings);
	add_facts(json_object_get(node, "facts"), &ret->findings);
	add_watchdog(node, sources->settings, &ret->findings);
	add_hardware(node, &ret->findings);
	add_encryption(node, sources->settings, &ret->findings);
	add_tried(&ret->findings, "reset", "", field_number(node, "reset_ms"),
		  field_number(node, "unreset_ms"));
	add_cpu(record_of(sources->cpu, "name", name), &ret->findings);
	add_moves(name, sources, &ret->findings);
	facts_add_storage(sources, node, &ret->findings);
	facts_add_firmware(sources, node, &ret->findings);
}

void facts_make(const struct facts_sources *sources, struct cluster_facts *ret)
{
	size_t n = json_array_size(sources->nodes), i;
	const json_t *vm;

	*ret = (struct cluster_facts){ .nodes_n = n < SITE_NODES_MAX ? n : SITE_NODES_MAX };
	ret->nodes = mem_new_array(struct node_findings, ret->nodes_n);
	for (i = 0; i < ret->nodes_n; i++)
		add_node_facts(sources, json_array_get(sources->nodes, i), &ret->nodes[i]);
	json_array_foreach(sources->vms, i, vm)
		if (!field_true(vm, "unmanaged"))
			add_text_finding(&ret->findings, "vm", field_text(vm, "name"));
}
