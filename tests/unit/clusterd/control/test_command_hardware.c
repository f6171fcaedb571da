/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests operators' requests about the hardware of a VM. */
#include "clusterd/control/command/command.h"
#include "clusterd/core/state/feature.h"
#include "domain/definition.h"
#include "domain/device/choice.h"
#include "messages/tuning.h"
#include "tests/unit/control_fixture.h"
#include "tests/unit/said.h"
#include "tests/unit/unit.h"

#include "base/digest.h"
#include "base/mem.h"
#include "wire/message.h"

#include <string.h>

#define DEFINITION                                                                                 \
	"<domain type='kvm'><name>web1</name>"                                                     \
	"<uuid>24a2fa07-4b94-5348-8da7-519dd38d7895</uuid><memory unit='MiB'>2048</memory>"        \
	"<vcpu current='2'>4</vcpu><os><type machine='q35'>hvm</type></os><devices>"               \
	"<disk type='file' device='disk'><source file='/v/a.raw'/><target dev='vda' "              \
	"bus='virtio'/></disk><interface type='bridge'><mac address='52:54:00:aa:00:01'/>"         \
	"<source bridge='br0'/></interface></devices></domain>"

struct scene {
	struct core *core;
	Wire__Command *command;
	const Wire__VmChange *change;	/* NULL: refused */
	struct api_error refusal;
};

/* runs: as what, if not as it is defined. */
static struct scene begin_with(Wire__Vm__Phase phase, const char *defined, const char *runs)
{
	struct scene scene = { .core = control_fixture_core(0, 0) };
	_cleanup_(domain_freep) struct domain *domain = NULL, *live = NULL;
	_cleanup_(buf_free) struct buf xml = { 0 };
	Wire__Vm vm = WIRE__VM__INIT;
	char why[DOMAIN_WHY_SIZE];

	CU_ASSERT_EQUAL_FATAL(domain_read(defined, strlen(defined), NULL, &domain, why,
					  sizeof(why)), 0);
	domain_canonical(domain, &xml);
	vm.id = 100;
	vm.name = (char *)"web1";
	vm.uuid = (char *)domain_uuid(domain);
	vm.xml = (char *)buf_str(&xml);
	vm.essence = (Wire__Essence *)domain_essence(domain);
	vm.phase = phase;
	vm.owner = phase == WIRE__VM__PHASE__RUN ? 1 : 0;
	if (runs) {
		CU_ASSERT_EQUAL_FATAL(domain_read(runs, strlen(runs), NULL, &live, why,
						  sizeof(why)), 0);
		vm.live = (Wire__Essence *)domain_essence(live);
	}
	control_fixture_load(scene.core, WIRE__TABLE__TABLE_VM, vm.id, &vm.base);
	return scene;
}

static struct scene begin_as(Wire__Vm__Phase phase, const char *runs)
{
	return begin_with(phase, DEFINITION, runs);
}

static struct scene begin(Wire__Vm__Phase phase)
{
	return begin_as(phase, NULL);
}

static void end(struct scene *scene)
{
	wire_free(scene->command);
	core_free(scene->core);
}

/* NULL, or the code of the refusal. */
static const char *ask(struct scene *scene, const char *text)
{
	const struct command_source source = { .state = core_state(scene->core),
					       .node = 1,
					       .boot_id = 7,
					       .random = 99,
					       .who = "root" };
	json_t *request = control_fixture_parse(text);
	int error;

	wire_free(scene->command);
	scene->command = NULL;
	scene->refusal = (struct api_error){ .code = "" };
	error = command_make(json_string_value(json_object_get(request, "do")), request, &source,
			     &scene->command, &scene->refusal);
	json_decref(request);
	scene->change = error ? NULL : scene->command->vm_change;
	return error ? scene->refusal.code : NULL;
}

#define TEXT(scene, expected) CU_ASSERT_STRING_EQUAL((scene).change->text, expected)

static void test_less_and_more(void)
{
	struct scene scene = begin(WIRE__VM__PHASE__RUN);

	CU_ASSERT_PTR_NULL_FATAL(ask(&scene, "{'do':'vm-size','name':'web1','memory_mib':1024}"));
	TEXT(scene, "has 1024 of 2048 MiB of memory");
	CU_ASSERT_FALSE(scene.change->waits);
	CU_ASSERT_EQUAL(scene.change->how->memory_mib, 1024);
	CU_ASSERT_EQUAL(scene.change->how->memory_before_mib, 2048);
	CU_ASSERT_EQUAL(scene.change->essence->memory_mib, 2048);
	CU_ASSERT_EQUAL(scene.change->essence->memory_now_mib, 1024);

	CU_ASSERT_PTR_NULL_FATAL(ask(&scene, "{'do':'vm-size','name':'web1','memory_mib':4096}"));
	TEXT(scene, "has 2048 MiB of memory now and 4096 MiB of memory from its next start on");
	CU_ASSERT(scene.change->waits);
	CU_ASSERT_PTR_NULL(scene.change->how);
	CU_ASSERT_EQUAL(scene.change->essence->memory_mib, 4096);

	/* The room for what it does not have is given up, too. */
	CU_ASSERT_PTR_NULL_FATAL(ask(&scene, "{'do':'vm-size','name':'web1','memory_mib':1024,"
					     "'next_start':true}"));
	CU_ASSERT_EQUAL(scene.change->essence->memory_mib, 1024);
	CU_ASSERT_EQUAL(scene.change->essence->memory_now_mib, 0);

	CU_ASSERT_PTR_NULL_FATAL(ask(&scene, "{'do':'vm-size','name':'web1','memory_mib':1024,"
					     "'memory_max_mib':8192}"));
	CU_ASSERT(scene.change->waits);
	CU_ASSERT_EQUAL(scene.change->essence->memory_mib, 8192);
	CU_ASSERT_EQUAL(scene.change->essence->memory_now_mib, 1024);
	end(&scene);
}

static void test_vcpus(void)
{
	struct scene scene = begin(WIRE__VM__PHASE__RUN);

	CU_ASSERT_PTR_NULL_FATAL(ask(&scene, "{'do':'vm-size','name':'web1','vcpus':3}"));
	TEXT(scene, "has 3 of 4 vCPUs");
	CU_ASSERT_EQUAL(scene.change->how->vcpus, 3);
	CU_ASSERT_PTR_NULL_FATAL(ask(&scene, "{'do':'vm-size','name':'web1','vcpus':1}"));
	TEXT(scene, "has 2 of 4 vCPUs now and 1 vCPU from its next start on");
	CU_ASSERT_PTR_NULL(scene.change->how);
	/* One of both needs a start: so they wait together. */
	CU_ASSERT_PTR_NULL_FATAL(ask(&scene, "{'do':'vm-size','name':'web1','memory_mib':1024,"
					     "'vcpus':8}"));
	TEXT(scene, "has 2048 MiB of memory and 2 of 4 vCPUs now and 1024 MiB of memory and 8 "
		    "vCPUs from its next start on");
	end(&scene);
}

static void test_off(void)
{
	struct scene scene = begin(WIRE__VM__PHASE__OFF);

	CU_ASSERT_PTR_NULL_FATAL(ask(&scene, "{'do':'vm-size','name':'web1','memory_mib':1024,"
					     "'vcpus':2}"));
	TEXT(scene, "has 1024 MiB of memory and 2 vCPUs");
	CU_ASSERT_FALSE(scene.change->waits);
	CU_ASSERT_PTR_NULL(scene.change->how);
	CU_ASSERT_EQUAL(scene.change->essence->memory_mib, 1024);
	CU_ASSERT_EQUAL(scene.change->essence->vcpus, 2);
	CU_ASSERT_PTR_NULL_FATAL(ask(&scene, "{'do':'vm-disk-remove','name':'web1',"
					     "'target':'vda'}"));
	TEXT(scene, "has no disk vda any more; what is on it stays in /v/a.raw");
	CU_ASSERT_EQUAL(scene.change->essence->n_disks, 0);
	end(&scene);
}

static void test_devices(void)
{
	struct scene scene = begin(WIRE__VM__PHASE__RUN);
	const Wire__DomChange *how;

	CU_ASSERT_PTR_NULL_FATAL(ask(&scene, "{'do':'vm-disk-add','name':'web1',"
					     "'source':'/v/b.qcow2','format':'qcow2'}"));
	TEXT(scene, "has the disk vdb: /v/b.qcow2");
	how = scene.change->how;
	CU_ASSERT_STRING_EQUAL(how->device, "vdb");
	CU_ASSERT_PTR_NOT_NULL(strstr(how->xml, "/v/b.qcow2"));
	CU_ASSERT_EQUAL(scene.change->essence->n_disks, 2);

	CU_ASSERT_PTR_NULL_FATAL(ask(&scene, "{'do':'vm-nic-add','name':'web1','bridge':'br1'}"));
	how = scene.change->how;
	CU_ASSERT_EQUAL(strncmp(how->device, "52:54:00:", 9), 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(how->xml, how->device));
	CU_ASSERT_PTR_NOT_NULL(strstr(scene.change->xml, how->device));
	CU_ASSERT_EQUAL(scene.change->essence->n_nics, 2);

	CU_ASSERT_PTR_NULL_FATAL(ask(&scene, "{'do':'vm-nic-remove','name':'web1',"
					     "'mac':'52:54:00:AA:00:01','next_start':true}"));
	TEXT(scene, "has no network card 52:54:00:AA:00:01 from its next start on");
	CU_ASSERT_PTR_NULL(scene.change->how);
	CU_ASSERT_EQUAL(scene.change->essence->n_nics, 0);
	end(&scene);
}

/* A device removed for the next start is in the guest until then, and in the way there. */
static void test_behind(void)
{
	static const char guest[] =
		"<domain type='kvm'><name>web1</name>"
		"<uuid>24a2fa07-4b94-5348-8da7-519dd38d7895</uuid><memory unit='MiB'>2048</memory>"
		"<os><type machine='q35'>hvm</type></os><devices>"
		"<disk type='file'><source file='/v/was.raw'/><target dev='vda'/></disk>"
		"<disk type='file'><source file='/v/old.raw'/><target dev='vdb'/></disk>"
		"<interface type='bridge'><source bridge='br0'/></interface></devices></domain>";
	static const struct {
		const char *request, *code;
	} cases[] = {
		{ "{'do':'vm-disk-add','name':'web1','source':'/b','format':'raw',"
		  "'target':'vdb'", "exists" },
		{ "{'do':'vm-disk-add','name':'web1','source':'/v/old.raw','format':'raw'",
		  "exists" },
		{ "{'do':'vm-disk-remove','name':'web1','target':'vda'",
		  "wrong-state" },
	};
	struct scene scene = begin_as(WIRE__VM__PHASE__RUN, guest);
	char mac[DOMAIN_MAC_SIZE];

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *now = mem_printf("%s}", cases[i].request);
		_cleanup_(freep) char *later = mem_printf("%s,'next_start':true}",
							  cases[i].request);
		const char *code = ask(&scene, now);

		CU_ASSERT_STRING_EQUAL(code ? code : "none", cases[i].code);
		CU_ASSERT_PTR_NULL(ask(&scene, later));
	}
	CU_ASSERT_PTR_NULL_FATAL(ask(&scene, "{'do':'vm-disk-add','name':'web1','source':'/b',"
					     "'format':'raw'}"));
	CU_ASSERT_STRING_EQUAL(scene.change->how->device, "vdc");
	CU_ASSERT_PTR_NULL_FATAL(ask(&scene, "{'do':'vm-nic-add','name':'web1','bridge':'br1'}"));
	domain_mac("24a2fa07-4b94-5348-8da7-519dd38d7895", 1, mac);
	CU_ASSERT_STRING_EQUAL(scene.change->how->device, mac);
	end(&scene);
}

static void test_refused(void)
{
	static const struct {
		const char *request, *code;
	} cases[] = {
		{ "{'do':'vm-size','name':'nope','memory_mib':1}", "no-such" },
		{ "{'do':'vm-size','name':'web1'}", "bad-request" },
		{ "{'do':'vm-size','name':'web1','memory_mib':0}", "invalid" },
		{ "{'do':'vm-size','name':'web1','vcpus':4,'vcpus_max':2}", "invalid" },
		{ "{'do':'vm-size','name':'web1','vcpus_max':2}", "invalid" },
		{ "{'do':'vm-size','name':'web1','vcpus':2,'priority':'high'}", "bad-request" },
		{ "{'do':'vm-disk-add','name':'web1','source':'b.raw','format':'raw'}", "invalid" },
		{ "{'do':'vm-disk-add','name':'web1','source':'/b','format':'vmdk'}", "invalid" },
		{ "{'do':'vm-disk-add','name':'web1','source':'/b','format':'raw',"
		  "'target':'vda'}", "exists" },
		{ "{'do':'vm-disk-add','name':'web1','source':'/b','format':'raw',"
		  "'target':'floppy'}", "invalid" },
		{ "{'do':'vm-disk-add','name':'web1','source':'/v/a.raw','format':'raw'}",
		  "exists" },
		{ "{'do':'vm-disk-remove','name':'web1','target':'vdb'}", "no-such" },
		{ "{'do':'vm-nic-add','name':'web1'}", "bad-request" },
		{ "{'do':'vm-nic-add','name':'web1','bridge':'a','network':'b'}", "bad-request" },
		{ "{'do':'vm-nic-add','name':'web1','bridge':'a','mac':'52:54'}", "invalid" },
		{ "{'do':'vm-nic-add','name':'web1','bridge':'a','mac':'52:54:00:AA:00:01'}",
		  "exists" },
		{ "{'do':'vm-nic-remove','name':'web1','mac':'52:54:00:aa:00:02'}", "no-such" },
	};
	struct scene scene = begin(WIRE__VM__PHASE__RUN);

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		const char *code = ask(&scene, cases[i].request);

		CU_ASSERT_STRING_EQUAL(code ? code : "none", cases[i].code);
	}
	end(&scene);
}

static void raise_level(struct scene *scene)
{
	Wire__Cluster cluster = WIRE__CLUSTER__INIT;

	cluster.id = 1;
	cluster.feature_level = FEATURE_DEVICE_SETTINGS;
	control_fixture_load(scene->core, WIRE__TABLE__TABLE_CLUSTER, 1, &cluster.base);
}

/* "link=up vlan=10" */
static bool orders(const struct scene *scene, const char *expected)
{
	_cleanup_(buf_free) struct buf text = { 0 };
	const Wire__DomChange *how = scene->change->how;

	for (size_t i = 0; i < how->n_settings; i++)
		buf_printf(&text, "%s%s=%s", i ? " " : "", how->settings[i]->key,
			   how->settings[i]->value);
	return strcmp(buf_str(&text), expected) == 0;
}

/* An older node would misread these, or start the guest outside of its VLAN. */
static void test_level(void)
{
	static const char *const requests[] = {
		"{'do':'vm-nic-set','name':'web1','link':'down'}",
		"{'do':'vm-nic-add','name':'web1','bridge':'br0','vlan':'10'}",
		"{'do':'vm-disk-set','name':'web1','target':'vda','iops':'100'}",
		"{'do':'vm-disk-grow','name':'web1','target':'vda','size_mib':100}",
		"{'do':'command','command':{'vm_set':{'changes':[{'key':'tags','value':'a'}]}}}",
		"{'do':'command','command':{'vm_set':{'changes':[{'key':'apart','value':'a:2'}]}}}",
	};
	struct scene scene = begin(WIRE__VM__PHASE__RUN);

	for (size_t i = 0; i < ARRAY_SIZE(requests); i++) {
		const char *code = ask(&scene, requests[i]);

		CU_ASSERT_STRING_EQUAL(code ? code : "none", "wrong-state");
	}
	CU_ASSERT_PTR_NULL_FATAL(ask(&scene, "{'do':'vm-nic-add','name':'web1','bridge':'br0'}"));
	/* The core does this before it proposes the command. */
	feature_strip(&scene.command->vm_change->essence->base, FEATURE_FIRST);
	CU_ASSERT_EQUAL(feature_needed(&scene.command->base), FEATURE_FIRST);
	raise_level(&scene);
	for (size_t i = 0; i < ARRAY_SIZE(requests); i++)
		CU_ASSERT_PTR_NULL(ask(&scene, requests[i]));
	end(&scene);
}

static void test_card_settings(void)
{
	struct scene scene = begin(WIRE__VM__PHASE__RUN);

	raise_level(&scene);
	CU_ASSERT_PTR_NULL_FATAL(ask(&scene, "{'do':'vm-nic-set','name':'web1','vlan':'10'}"));
	CU_ASSERT(orders(&scene, "link=up bridge=br0 vlan=10"));
	CU_ASSERT_EQUAL(scene.change->essence->nics[0]->vlan, 10);
	CU_ASSERT_PTR_NULL_FATAL(ask(&scene, "{'do':'vm-nic-set','name':'web1','bridge':'br1'}"));
	CU_ASSERT(orders(&scene, "link=up bridge=br1 vlan=0"));
	CU_ASSERT_STRING_EQUAL(ask(&scene, "{'do':'vm-nic-set','name':'web1','link':'down',"
					   "'next_start':true}"), "invalid");
	/* It arrives unplugged, and is plugged in on record. */
	CU_ASSERT_PTR_NULL_FATAL(ask(&scene, "{'do':'vm-nic-add','name':'web1','bridge':'br1',"
					     "'vlan':'20'}"));
	CU_ASSERT(orders(&scene, "link=up vlan=20"));
	CU_ASSERT_PTR_NOT_NULL(strstr(scene.change->how->xml, "<link state=\"down\"/>"));
	CU_ASSERT_PTR_NULL(strstr(scene.change->xml, "<link"));
	CU_ASSERT_STRING_EQUAL(ask(&scene, "{'do':'vm-nic-set','name':'web1'}"), "invalid");
	CU_ASSERT_STRING_EQUAL(ask(&scene, "{'do':'vm-nic-set','name':'web1','network':'n',"
					   "'vlan':'10'}"), "invalid");
	CU_ASSERT_STRING_EQUAL(ask(&scene, "{'do':'vm-nic-set','name':'web1','link':'up',"
					   "'mac':'52:54:00:aa:00:02'}"), "no-such");
	CU_ASSERT_STRING_EQUAL(ask(&scene, "{'do':'vm-disk-grow','name':'web1','target':'vdb',"
					   "'size_mib':1}"), "no-such");
	end(&scene);
}

static void test_no_card(void)
{
	struct scene scene = begin(WIRE__VM__PHASE__OFF);
	Wire__Vm vm = *state_vm_named(core_state(scene.core), "web1");

	raise_level(&scene);
	CU_ASSERT_PTR_NULL_FATAL(ask(&scene, "{'do':'vm-nic-remove','name':'web1',"
					     "'mac':'52:54:00:aa:00:01'}"));
	vm.xml = scene.change->xml;
	vm.essence = scene.change->essence;
	control_fixture_load(scene.core, WIRE__TABLE__TABLE_VM, vm.id, &vm.base);
	CU_ASSERT_STRING_EQUAL(ask(&scene, "{'do':'vm-nic-set','name':'web1','link':'up'}"),
			       "invalid");
	CU_ASSERT(said_is(scene.refusal.text, MSG_VM_NIC_NONE, NULL));
	end(&scene);
}

#define MACHINE(clock, devices)                                                                    \
	"<domain type='kvm'><name>web1</name><memory unit='MiB'>64</memory>"                       \
	"<uuid>24a2fa07-4b94-5348-8da7-519dd38d7895</uuid><os><type>hvm</type></os>"               \
	"<clock offset='" clock "'/><devices>" devices "</devices></domain>"
#define DISK(target, bus)                                                                          \
	"<disk type='file' device='disk'><source file='/v/" target "'/><target dev='" target      \
	"' bus='" bus "'/></disk>"
#define CARD(model)                                                                                \
	"<interface type='bridge'><source bridge='br0'/><model type='" model "'/></interface>"

static void test_card_model(void)
{
	static const struct {
		const char *definition, *more, *model;
	} cases[] = {
		{ MACHINE("utc", ""), "", "virtio" },
		{ MACHINE("utc", DISK("sda", "scsi")), "", "virtio" },
		{ MACHINE("localtime", DISK("sda", "sata")), "", "e1000e" },
		{ MACHINE("localtime", DISK("sda", "sata") DISK("vda", "virtio")), "", "e1000e" },
		{ MACHINE("localtime", DISK("vda", "virtio") CARD("e1000")), "", "e1000" },
		{ MACHINE("utc", DISK("sda", "sata") CARD("virtio")), "", "virtio" },
		{ MACHINE("utc", CARD("e1000")), ",'model':'rtl8139'", "rtl8139" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct scene scene = begin_with(WIRE__VM__PHASE__OFF, cases[i].definition, NULL);
		_cleanup_(freep) char *request = mem_printf(
			"{'do':'vm-nic-add','name':'web1','bridge':'br0',"
			"'mac':'52:54:00:00:00:00'%s}",
			cases[i].more);

		CU_ASSERT_PTR_NULL_FATAL(ask(&scene, request));
		CU_ASSERT_STRING_EQUAL(scene.change->essence->nics[0]->model, cases[i].model);
		end(&scene);
	}
}

/* The guide to imports has Windows load its virtio driver by the disk that the command adds. */
static void test_disk_target(void)
{
	static const struct {
		const char *definition, *by_command, *by_spec;
	} cases[] = {
		{ MACHINE("utc", ""), "vda", "vda" },
		{ MACHINE("utc", DISK("vdc", "virtio") DISK("vda", "virtio")), "vdb", "vdd" },
		{ MACHINE("utc", DISK("vdaa", "virtio") DISK("vdz", "virtio")), "vda", "vdab" },
		{ MACHINE("utc", DISK("vda", "virtio") DISK("sdb", "sata")), "vdb", "vdb" },
		{ MACHINE("localtime", DISK("sda", "sata")), "vda", "sdb" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		const char *xml = cases[i].definition;
		struct scene scene = begin_with(WIRE__VM__PHASE__RUN, xml, NULL);
		_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
		char why[DOMAIN_WHY_SIZE], target[HARDWARE_TARGET_SIZE];

		CU_ASSERT_PTR_NULL_FATAL(ask(&scene, "{'do':'vm-disk-add','name':'web1',"
						     "'source':'/v/new','format':'raw'}"));
		CU_ASSERT_STRING_EQUAL(scene.change->how->device, cases[i].by_command);
		CU_ASSERT_FATAL(!domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)));
		choice_target(hardware, &(struct choice){ .follows_disks = true }, target);
		CU_ASSERT_STRING_EQUAL(target, cases[i].by_spec);
		end(&scene);
	}
}

UNIT_MAIN("clusterd/control/command_hardware", { "less and more", test_less_and_more },
	  { "vcpus", test_vcpus }, { "off", test_off }, { "devices", test_devices },
	  { "behind", test_behind }, { "level", test_level }, { "no card", test_no_card },
	  { "card settings", test_card_settings }, { "refused", test_refused },
	  { "card model", test_card_model }, { "disk target", test_disk_target })
