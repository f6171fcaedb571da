/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests networks, and how the cards of definitions follow their names. */
#include <string.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "clusterd/control/command/command.h"
#include "clusterd/core/apply.h"
#include "clusterd/core/network/cards.h"
#include "clusterd/core/network/network.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/update.h"
#include "domain/clone.h"
#include "domain/definition.h"
#include "domain/import.h"
#include "messages/cluster.h"
#include "messages/network.h"
#include "messages/switch.h"
#include "tests/unit/control_fixture.h"
#include "tests/unit/said.h"
#include "tests/unit/unit.h"
#include "wire/limits.h"
#include "wire/message.h"

#define MAC "52:54:00:aa:00:01"
#define DONE(answer) CU_ASSERT_STRING_EQUAL(answer, "")
#define REFUSED(answer, message) CU_ASSERT(said_has(answer, SAID(message)))

static struct core *core;
static struct buf warning;
static Wire__Command *last;

static const struct state *state(void)
{
	return core_state(core);
}

/* The switches lan, back and virtual have br0, br1 and ovs0. */
static void begin(uint32_t level, size_t switches_n)
{
	char *names[] = { (char *)"lan", (char *)"back", (char *)"virtual" };
	char *bridges[] = { (char *)"br0", (char *)"br1", (char *)"ovs0" };
	Wire__Switch switches[3], *list[3];
	Wire__Cluster cluster = WIRE__CLUSTER__INIT;
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	Wire__Node node = WIRE__NODE__INIT;

	if (core)
		core_free(core);
	core = control_fixture_core(0, 0);
	for (size_t i = 0; i < ARRAY_SIZE(switches); i++) {
		switches[i] = (Wire__Switch)WIRE__SWITCH__INIT;
		switches[i].id = i + 1;
		switches[i].name = names[i];
		switches[i].bridge = bridges[i];
		list[i] = &switches[i];
	}
	cluster.id = 1;
	cluster.feature_level = level;
	cluster.switches = list;
	cluster.n_switches = switches_n;
	control_fixture_load(core, WIRE__TABLE__TABLE_CLUSTER, 1, &cluster.base);
	facts.bridges = bridges;
	facts.n_bridges = 3;
	facts.ovs_bridges = bridges + 2;
	facts.n_ovs_bridges = level >= FEATURE_NETWORKS;
	node.id = 1;
	node.name = (char *)"n1";
	node.state = WIRE__NODE__STATE__UP;
	node.facts = &facts;
	control_fixture_load(core, WIRE__TABLE__TABLE_NODE, 1, &node.base);
}

/* Builds the command and applies it. Returns the refusal, or "". Takes the request over. */
static const char *carry_out(json_t *request)
{
	static struct api_error refusal;
	static uint64_t index = 1000;
	const struct command_source source = { .state = state(), .node = 1, .random = ++index,
					       .who = "root", .warning = &warning };
	_cleanup_(wire_freep) Wire__Verdict *verdict = NULL;
	json_auto_t *owned = request;
	struct update update;
	uint64_t number;

	wire_free(steal_ptr(last));
	if (command_make(field_text(owned, "do"), owned, &source, &last, &refusal) < 0)
		return refusal.text;
	update_init(&update);
	apply_command((struct state *)state(), last, index, 1, &update, &verdict, &number);
	update_reset(&update);
	refuse(&refusal, "", "%s", verdict->code ? verdict->text : "");
	return refusal.text;
}

static const char *ask(const char *text)
{
	return carry_out(control_fixture_parse(text));
}

/* changes: "vlan=20 switch=lan" */
static const char *network(const char *what, const char *name, const char *changes)
{
	_cleanup_(freep) char *copy = mem_strdup(changes);
	json_t *list = json_array();
	char *rest = *copy ? copy : NULL, *value;

	while ((value = strsep(&rest, " "))) {
		const char *key = strsep(&value, "=");

		json_array_append_new(list, json_pack("{s:s,s:s}", "key", key, "value", value));
	}
	return carry_out(json_pack("{s:s,s:{s:{s:s,s:s,s:o}}}", "do", "command", "command",
				   "network_set", "what", what, "name", name, "changes", list));
}

/* net: what the metadata says of the card, such as "dmz/br0/20"; NULL: nothing. */
static const char *definition(const char *bridge, unsigned vlan, const char *net)
{
	static struct buf xml;

	buf_reset(&xml);
	buf_append_str(&xml, "<domain type='qemu'><name>web1</name>"
			     "<uuid>24a2fa07-4b94-5348-8da7-519dd38d7895</uuid><metadata>");
	if (vlan)
		buf_printf(&xml, "<v:vlans xmlns:v='https://clusterd.example/xmlns/vlans/1' "
				 "cards='" MAC "=%u'/>", vlan);
	if (net)
		buf_printf(&xml, "<n:nets xmlns:n='https://clusterd.example/xmlns/nets/1' "
				 "cards='" MAC "=%s'/>", net);
	buf_printf(&xml, "</metadata><memory unit='MiB'>64</memory><os><type machine='pc'>hvm"
			 "</type></os><devices><interface type='bridge'><mac address='" MAC "'/>"
			 "<source bridge='%s'/></interface></devices></domain>", bridge);
	return buf_str(&xml);
}

static const char *add(const char *xml)
{
	return carry_out(json_pack("{s:s,s:s,s:s}", "do", "vm-add", "xml", xml, "wanted",
				   "stopped"));
}

static const char *edit(const char *xml)
{
	return carry_out(json_pack("{s:s,s:s,s:s}", "do", "vm-edit", "name", "web1", "xml", xml));
}

static const Wire__Vm *web1(void)
{
	const Wire__Vm *vm = state_vm_named(state(), "web1");

	CU_ASSERT_PTR_NOT_NULL_FATAL(vm);
	return vm;
}

/* "dmz/br0/20", by the record. */
static const char *card(void)
{
	const Wire__Nic *nic = web1()->essence->nics[0];
	static struct buf text;

	buf_reset(&text);
	buf_printf(&text, "%s/%s/%u", nic->net, nic->source, nic->vlan);
	return buf_str(&text);
}

static void give_memory(Wire__Vm__Phase phase)
{
	_cleanup_(wire_freep) Wire__Vm *vm = wire_dup(&web1()->base);

	vm->phase = phase;
	wire_set(&vm->image, "/v/web1.save");
	control_fixture_load(core, WIRE__TABLE__TABLE_VM, vm->id, &vm->base);
}

static size_t unfinished(void)
{
	const struct view_source source = control_fixture_source(core);
	json_auto_t *status = view_status(&source);

	return json_array_size(json_object_get(status, "unfinished_networks"));
}

static void test_wrong_input(void)
{
	static const char *const vlans[] = { "vlan=0", "vlan=4095", "vlan=ten", "vlan=" };

	begin(3, 0);
	REFUSED(network("add", "dmz", ""), MSG_REQUEST_NEEDS_LEVEL);
	begin(4, 0);
	REFUSED(network("add", "dmz", ""), MSG_NETWORK_NO_SWITCH);
	begin(4, 3);
	REFUSED(network("add", "dmz", ""), MSG_NETWORK_WHICH_SWITCH);
	REFUSED(network("add", "dmz", "switch=none"), MSG_SWITCH_NO_SUCH);
	REFUSED(network("add", "dmz", "switch=virtual vlan=2"), MSG_NETWORK_OVS_VLAN);
	begin(4, 1);
	for (size_t i = 0; i < ARRAY_SIZE(vlans); i++)
		REFUSED(network("add", "dmz", vlans[i]), MSG_NETWORK_VLAN_INVALID);
	REFUSED(network("add", "a23456789012345678901234567890123", ""), MSG_NETWORK_NAME_INVALID);
	REFUSED(network("add", "a/b", ""), MSG_NETWORK_NAME_INVALID);
	REFUSED(network("add", "dmz", "proof=maybe"), MSG_NETWORK_PROOF_INVALID);
	REFUSED(network("change", "dmz", ""), MSG_NETWORK_NO_SUCH);
	CU_ASSERT_EQUAL(state_cluster(state())->n_networks, 0);
	DONE(network("add", "office", ""));
	DONE(network("add", "dmz", "vlan=20 proof=no"));
	REFUSED(network("add", "dmz", "vlan=21"), MSG_NETWORK_EXISTS);
	REFUSED(network("add", "other", "vlan=20"), MSG_NETWORK_VLAN_TAKEN);
	REFUSED(network("change", "dmz", "proof=yes vlan=none"), MSG_NETWORK_UNTAGGED_TAKEN);
	CU_ASSERT_STRING_EQUAL(state_cluster(state())->networks[0]->name, "dmz");
	CU_ASSERT(network_named(state(), "dmz")->no_proof);
}

static void test_limit(void)
{
	struct api_error refusal;
	json_auto_t *list = NULL;
	size_t pages;

	begin(4, 1);
	for (unsigned i = 1; i <= WIRE_NETWORKS_MAX; i++) {
		_cleanup_(freep) char *name = mem_printf("n%031u", i);
		_cleanup_(freep) char *vlan = mem_printf("vlan=%u", i);

		DONE(network("add", name, vlan));
		CU_ASSERT_PTR_NOT_NULL(network_named(state(), name));
	}
	REFUSED(network("add", "dmz", ""), MSG_NETWORK_LIMIT);
	list = control_fixture_read(core, "{'do':'networks'}", &pages, &refusal);
	CU_ASSERT_EQUAL(json_array_size(list), WIRE_NETWORKS_MAX);
}

static void test_card_by_name(void)
{
	uint64_t digest;

	begin(4, 2);
	DONE(add(definition("br1", 20, NULL)));
	digest = web1()->essence->digest;
	DONE(network("add", "dmz", "switch=back vlan=20"));
	REFUSED(network("remove", "dmz", ""), MSG_NETWORK_IN_USE);
	DONE(edit(web1()->xml));
	CU_ASSERT_PTR_NOT_NULL(strstr(web1()->xml, MAC "=dmz/br1/20"));
	CU_ASSERT_EQUAL(web1()->essence->digest, digest);
	DONE(network("add", "office", "switch=lan"));
	REFUSED(ask("{'do':'vm-nic-set','name':'web1','net':'none'}"), MSG_NETWORK_NO_SUCH);
	REFUSED(ask("{'do':'vm-nic-set','name':'web1','net':'office','vlan':'3'}"),
		MSG_NETWORK_OR_BRIDGE);
	DONE(ask("{'do':'vm-nic-set','name':'web1','net':'office'}"));
	CU_ASSERT_STRING_EQUAL(card(), "office/br0/0");
	DONE(network("remove", "dmz", ""));
	DONE(ask("{'do':'vm-nic-remove','name':'web1','mac':'" MAC "'}"));
	CU_ASSERT_PTR_NULL(strstr(web1()->xml, "nets"));
	DONE(ask("{'do':'vm-nic-add','name':'web1','net':'office'}"));
	CU_ASSERT_STRING_EQUAL(card(), "office/br0/0");
}

static void test_arrival(void)
{
	static const struct {
		const char *bridge, *net, *then;
		unsigned vlan;
		bool is_told;
	} cases[] = {
		{ "br7", "dmz/br7/20", "dmz/br0/30", 20, true },	/* of another site */
		{ "br0", "dmz/br0/0", "dmz/br0/30", 0, true },		/* of an old backup */
		{ "br0", "dmz/br0/30", "office/br0/20", 20, false },	/* edited */
		{ "br1", "dmz/br0/30", "/br1/30", 30, false },
		{ "br0", "gone/br0/20", "office/br0/20", 20, false },
		{ "br0", "/ = //", "/br0/7", 7, false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *settled = NULL;

		begin(4, 1);
		DONE(network("add", "dmz", "vlan=30"));
		DONE(network("add", "office", "vlan=20"));
		DONE(add(definition(cases[i].bridge, cases[i].vlan, cases[i].net)));
		CU_ASSERT_STRING_EQUAL(card(), cases[i].then);
		CU_ASSERT_EQUAL(said_has(buf_str(&warning), SAID(MSG_NETWORK_CARD_FOLLOWS)),
				cases[i].is_told);
		settled = mem_strdup(web1()->xml);
		DONE(edit(settled));
		CU_ASSERT_STRING_EQUAL(web1()->xml, settled);
	}
	begin(3, 0);
	DONE(add(definition("br0", 20, "dmz/br0/20")));
	CU_ASSERT_STRING_EQUAL(card(), "/br0/20");
	CU_ASSERT_PTR_NULL(strstr(web1()->xml, "nets"));
}

static void test_behind(void)
{
	begin(4, 1);
	DONE(add(definition("br0", 20, NULL)));
	DONE(network("add", "dmz", "vlan=20"));
	CU_ASSERT_EQUAL(unfinished(), 0);
	DONE(network("change", "dmz", "vlan=30"));
	CU_ASSERT_STRING_EQUAL(card(), "dmz/br0/20");
	CU_ASSERT_EQUAL(unfinished(), 1);
	REFUSED(network("remove", "dmz", ""), MSG_NETWORK_IN_USE);
	DONE(edit(web1()->xml));
	CU_ASSERT_STRING_EQUAL(card(), "dmz/br0/30");
	CU_ASSERT_EQUAL(unfinished(), 0);

	/* An administrator can also leave the card where it is. */
	DONE(network("change", "dmz", "vlan=40"));
	DONE(ask("{'do':'vm-nic-set','name':'web1','vlan':'30'}"));
	CU_ASSERT_STRING_EQUAL(card(), "/br0/30");
}

static void test_former_vlan(void)
{
	begin(4, 2);
	DONE(add(definition("br0", 20, NULL)));
	DONE(network("add", "dmz", "switch=lan vlan=20"));
	DONE(network("change", "dmz", "vlan=30"));
	REFUSED(network("add", "next", "switch=lan vlan=20"), MSG_NETWORK_PLACE_HELD);
	DONE(network("add", "lab", "switch=back vlan=20"));
	CU_ASSERT_PTR_NOT_NULL(strstr(network("change", "lab", "switch=lan"), "web1"));
	DONE(network("change", "dmz", "vlan=20"));
	DONE(network("change", "dmz", "vlan=30"));
	DONE(edit(web1()->xml));
	DONE(network("change", "lab", "switch=lan"));
}

/* Returns the new definition, or the refusal. */
static const char *revert(const char *xml, const char *image)
{
	_cleanup_(wire_freep) Wire__Vm *vm = wire_dup(&web1()->base);
	const struct command_source source = { .state = state(), .node = 1, .random = 7,
					       .who = "root", .warning = &warning };
	json_auto_t *request = json_pack("{s:s,s:s,s:s,s:s}", "do", "vm-snapshot-revert", "name",
					 "web1", "snapshot", "old", "xml", xml);
	static struct api_error refusal;

	if (!vm->n_snapshots) {
		vm->snapshots = mem_new_array(Wire__VmSnapshot *, 1);
		vm->snapshots[vm->n_snapshots++] = wire_new(&wire__vm_snapshot__descriptor);
	}
	wire_set(&vm->snapshots[0]->name, "old");
	wire_set(&vm->snapshots[0]->image, image);
	control_fixture_load(core, WIRE__TABLE__TABLE_VM, vm->id, &vm->base);
	wire_free(steal_ptr(last));
	if (command_make("vm-snapshot-revert", request, &source, &last, &refusal) < 0)
		return refusal.text;
	return last->snapshot_ask->xml;
}

static void test_older_than_name(void)
{
	begin(4, 1);
	DONE(add(definition("br0", 20, NULL)));
	DONE(network("add", "dmz", "vlan=20"));
	DONE(network("change", "dmz", "vlan=30"));
	DONE(edit(web1()->xml));
	DONE(network("add", "lab", "vlan=20"));
	DONE(carry_out(json_pack("{s:s,s:s,s:s,s:b}", "do", "vm-edit", "name", "web1", "xml",
				 definition("br0", 20, NULL), "restored", true)));
	CU_ASSERT_STRING_EQUAL(card(), "dmz/br0/30");
	CU_ASSERT(said_has(buf_str(&warning), SAID(MSG_NETWORK_CARD_FOLLOWS)));
	DONE(edit(definition("br0", 20, NULL)));
	CU_ASSERT_STRING_EQUAL(card(), "lab/br0/20");
	DONE(edit(definition("br0", 30, NULL)));

	CU_ASSERT_PTR_NOT_NULL(strstr(revert(definition("br0", 20, NULL), ""), "=dmz/br0/30"));
	CU_ASSERT(said_has(buf_str(&warning), SAID(MSG_NETWORK_CARD_FOLLOWS)));
	CU_ASSERT(said_has(revert(definition("br0", 20, NULL), "/m"),
			   SAID(MSG_NETWORK_CARD_IN_OTHER)));
	CU_ASSERT_PTR_NOT_NULL(
		strstr(revert(definition("br0", 20, "lab/br0/20"), ""), "=lab/br0/20"));
	DONE(network("change", "lab", "vlan=40"));
	CU_ASSERT_PTR_NOT_NULL(strstr(revert(definition("br0", 20, NULL), "/m"), "=dmz/br0/20"));
	CU_ASSERT(said_has(buf_str(&warning), SAID(MSG_NETWORK_CARD_STAYS)));
}

/* This is what replica add advises for a card that is older than its network. */
static void test_give_name(void)
{
	begin(4, 1);
	DONE(add(definition("br0", 20, NULL)));
	DONE(network("add", "dmz", "vlan=20"));
	DONE(ask("{'do':'vm-nic-set','name':'web1','mac':'" MAC "','net':'dmz'}"));
	CU_ASSERT_PTR_NOT_NULL(strstr(web1()->xml, MAC "=dmz/br0/20"));
}

static void test_own_tag(void)
{
	const char *plain = definition("br0", 0, "office/br0/0");
	const char *end = strstr(plain, "</interface>");
	_cleanup_(freep) char *xml =
		mem_printf("%.*s<vlan><tag id='5'/></vlan>%s", (int)(end - plain), plain, end);

	begin(4, 2);
	DONE(network("add", "office", "switch=back"));
	DONE(network("add", "plain", "switch=lan"));
	DONE(add(xml));
	CU_ASSERT_STRING_EQUAL(card(), "/br0/0");
	CU_ASSERT_PTR_NULL(strstr(web1()->xml, "nets"));
	CU_ASSERT_PTR_NOT_NULL(strstr(ask("{'do':'vm-nic-set','name':'web1','net':'plain'}"),
				      "has a libvirt <vlan> element"));
}

static void test_several_behind(void)
{
	_cleanup_(wire_freep) Wire__Vm *twin = NULL;
	struct view_source source;
	json_auto_t *status = NULL;
	const json_t *list;

	begin(4, 1);
	DONE(network("add", "a", "vlan=10"));
	DONE(network("add", "b", "vlan=11"));
	DONE(network("add", "c", "vlan=12"));
	DONE(add(definition("br0", 12, NULL)));
	DONE(ask("{'do':'vm-nic-add','name':'web1','net':'a'}"));
	DONE(ask("{'do':'vm-nic-add','name':'web1','net':'b'}"));
	DONE(ask("{'do':'vm-nic-add','name':'web1','net':'a'}"));
	twin = wire_dup(&web1()->base);
	twin->id++;
	wire_set(&twin->name, "web2");
	wire_set(&twin->uuid, "24a2fa07-4b94-5348-8da7-519dd38d7896");
	control_fixture_load(core, WIRE__TABLE__TABLE_VM, twin->id, &twin->base);
	DONE(network("change", "a", "vlan=20"));
	DONE(network("change", "c", "vlan=22"));
	source = control_fixture_source(core);
	status = view_status(&source);
	list = json_object_get(status, "unfinished_networks");
	CU_ASSERT_EQUAL(json_array_size(list), 2);
	for (size_t i = 0; i < 2; i++) {
		const json_t *problem = json_array_get(list, i);

		CU_ASSERT(field_is(problem, "name", i ? "c" : "a"));
		CU_ASSERT_PTR_NOT_NULL(strstr(field_text(problem, "reason"), "web1, web2"));
	}
}

static void test_saved(void)
{
	begin(4, 1);
	DONE(network("add", "dmz", "vlan=20"));
	DONE(network("add", "office", ""));
	DONE(add(definition("br0", 20, NULL)));
	give_memory(WIRE__VM__PHASE__SAVED);
	DONE(network("change", "dmz", "vlan=30"));
	CU_ASSERT(*ask("{'do':'vm-nic-set','name':'web1','net':'dmz'}"));
	/* Only a VM that has failed can be edited while it has saved memory. */
	give_memory(WIRE__VM__PHASE__FAILED);
	DONE(edit(web1()->xml));
	CU_ASSERT_STRING_EQUAL(card(), "dmz/br0/20");
	CU_ASSERT_FALSE(web1()->pending_restart);
	DONE(ask("{'do':'vm-nic-set','name':'web1','net':'office','next_start':true}"));
	REFUSED(network("remove", "dmz", ""), MSG_NETWORK_IN_USE);
	CU_ASSERT_EQUAL(unfinished(), 1);
}

static void test_new_address(void)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	_cleanup_(domain_import_freep) struct foreign *foreign = NULL;
	const char *xml = definition("br0", 20, "dmz/br0/20");
	_cleanup_(buf_free) struct buf clone = { 0 }, chosen = { 0 }, said = { 0 };
	char why[DOMAIN_WHY_SIZE];

	CU_ASSERT_FATAL(!domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)));
	domain_clone_renew(hardware, &(struct clone_identity){
		.name = "web1", .uuid = "00000000-0000-4000-8000-000000000033",
		.genid = "00000000-0000-4000-8000-000000000034" }, &said);
	domain_edit_write(hardware, &clone);
	begin(4, 1);
	DONE(network("add", "dmz", "vlan=30"));
	DONE(add(buf_str(&clone)));
	CU_ASSERT_STRING_EQUAL(card(), "dmz/br0/30");
	CU_ASSERT_PTR_NULL(strstr(web1()->xml, MAC));

	/* A test of a replica stays on the bridge that was chosen, even if it has the same name. */
	CU_ASSERT_FATAL(!domain_import_read(xml, strlen(xml), &foreign, why, sizeof(why)));
	domain_import_set_nic(foreign, 0, "br0");
	domain_import_write(foreign, &chosen);
	begin(4, 2);
	DONE(network("add", "dmz", "switch=back"));
	DONE(add(buf_str(&chosen)));
	CU_ASSERT_STRING_EQUAL(card(), "/br0/20");
}

static void test_open_vswitch(void)
{
	begin(3, 0);
	DONE(add(definition("ovs0", 0, NULL)));
	CU_ASSERT_PTR_NULL(strstr(web1()->xml, "virtualport"));
	begin(4, 3);
	REFUSED(add(definition("ovs0", 5, NULL)), MSG_NETWORK_OVS_VLAN);
	DONE(add(definition("ovs0", 0, NULL)));
	CU_ASSERT_PTR_NOT_NULL(strstr(web1()->xml, "<virtualport type=\"openvswitch\""));
	CU_ASSERT_PTR_NOT_NULL(strstr(ask("{'do':'vm-nic-set','name':'web1','vlan':'5'}"),
				      "must be on a Linux bridge"));
	DONE(ask("{'do':'vm-nic-set','name':'web1','bridge':'br0','vlan':'5'}"));
	CU_ASSERT_PTR_NULL(strstr(web1()->xml, "virtualport"));
	DONE(network("add", "virtual", "switch=virtual"));
	DONE(ask("{'do':'vm-nic-set','name':'web1','net':'virtual'}"));
	CU_ASSERT_PTR_NOT_NULL(strstr(web1()->xml, "<virtualport type=\"openvswitch\""));
}

UNIT_MAIN("clusterd/control/command_network", { "wrong input", test_wrong_input },
	  { "limit", test_limit }, { "card by name", test_card_by_name },
	  { "arrival", test_arrival }, { "behind", test_behind }, { "saved", test_saved },
	  { "former vlan", test_former_vlan }, { "older than name", test_older_than_name },
	  { "own tag", test_own_tag }, { "several behind", test_several_behind },
	  { "give name", test_give_name },
	  { "new address", test_new_address }, { "open vswitch", test_open_vswitch })
