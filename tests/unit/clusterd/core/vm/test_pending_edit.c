/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests what a VM can do while an edit waits for its next start, and changes of CDs. */
#include "base/mem.h"
#include "clusterd/core/vm/host_resources.h"
#include "clusterd/core/vm/snapshot/running_hardware.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "clusterd/core/volume/volume.h"
#include "domain/device/medium.h"
#include "domain/hardware.h"
#include "domain/metadata.h"
#include "messages/cluster.h"
#include "messages/snapshot.h"
#include "messages/vm.h"
#include "messages/way_on.h"
#include "tests/trace/host.h"
#include "tests/unit/clusterd/core/vm/images_world.h"

#define WEB(mib, devices) WEB_WITH(mib, "", devices)
#define WEB_WITH(mib, more, devices)                                                               \
	"<domain type='qemu'><name>web</name><uuid>00000000-0000-4000-8000-000000000049</uuid>"    \
	"<memory unit='MiB'>" #mib "</memory><os><type arch='x86_64' machine='pc'>hvm</type></os>" \
	more "<devices>" devices "</devices></domain>"
#define DRIVE(file, target)                                                                        \
	"<disk type='file' device='cdrom'><driver name='qemu' type='raw'/>"                        \
	"<source file='/clusterstorage/shared/" file "'/>"                                        \
	"<target dev='" target "' bus='ide'/></disk>"

/* The agent on n2 says that the guest runs so. */
static void runs_as(struct world *world, const char *xml)
{
	_cleanup_(wire_freep) Wire__Essence *live = NULL;
	Wire__DomainNews domain = WIRE__DOMAIN_NEWS__INIT;
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__DomainRef ref = WIRE__DOMAIN_REF__INIT;
	char why[DOMAIN_WHY_SIZE];

	CU_ASSERT_FATAL(domain_essence_read(xml, strlen(xml), NULL, &live, why, sizeof(why)) == 0);
	ref.vm = world_vm(world, "web")->id;
	ref.uuid = world_vm(world, "web")->uuid;
	domain.domain = &ref;
	domain.state = WIRE__DOMAIN_NEWS__STATE__RUNNING;
	domain.live = live;
	domain.live_xml = (char *)xml;
	news.body_case = WIRE__AGENT_NEWS__BODY_DOMAIN;
	news.domain = &domain;
	world_news(world, 2, &news);
	world_settle(world, 1000);
}

static struct world *world_with_web(const char *xml, uint32_t level)
{
	struct world *world = world_new(3);
	_cleanup_(freep) char *kept = NULL;

	world_raise_level(world, level);
	CU_ASSERT_STRING_EQUAL(request(world, "vm-add", json_pack("{s:s,s:[s]}", "xml", xml,
								  "preferred_owners", "n2")), "");
	world_settle(world, 1000);
	CU_ASSERT_FATAL(world_has(world, "web", 2));
	kept = mem_strdup(world_vm(world, "web")->xml);
	runs_as(world, kept);
	return world;
}

static const char *edit(struct world *world, const char *vm, const char *xml)
{
	return request(world, "vm-edit", json_pack("{s:s,s:s}", "name", vm, "xml", xml));
}

/* The chain that the start after the death of n2 is held to. */
static const char *chain_after_failover(struct world *world)
{
	world_kill_node(world, 2);
	world_settle(world, 60000);
	CU_ASSERT_FATAL(world_runs(world, "web"));
	return world_last_start(world, world_runs(world, "web"))->start->last_chain;
}

/* The record is as level 2 leaves it: its chain is that of the running disks. */
static void test_restart(void)
{
	static const struct {
		const char *edited, *runs;
		bool is_guarded;
	} cases[] = {
		{ WEB(64, DISK("vda") DISK("vdb") DISK("vdc") DISK("vdd")),
		  WEB(64, DISK("vda") DISK("vdb") DISK("vdd")) },
		{ WEB(64, DISK("vda") DISK("vdd")), WEB(64, DISK("vda") DISK("vdb") DISK("vdd")) },
		{ WEB(64, DISK("vda") DISK("vdc")), WEB(64, DISK("vda")) },
		/* Another tool has copied vda, and the definition names the old image. */
		{ WEB(64, DISK("vda")), WEB(64, DISK_AS("copy", "vda") DISK("vdb")), true },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct world *world = world_with_web(WEB(64, DISK("vda") DISK("vdb")), 2);

		CU_ASSERT_STRING_EQUAL(edit(world, "web", cases[i].edited), "");
		runs_as(world, cases[i].runs);
		CU_ASSERT(*world_vm(world, "web")->chain_last);
		CU_ASSERT_EQUAL(*chain_after_failover(world) != 0, cases[i].is_guarded);
		world_free(world);
	}
}

static const char *take(struct world *world, bool memory)
{
	const char *answer = request(world, "vm-snapshot-add",
				     json_pack("{s:s,s:s,s:b}", "name", VM, "snapshot", "one",
					       "memory", memory));

	if (!*answer)
		world_settle(world, 1000);
	return answer;
}

static void snapshot_lacks_vdb(const char *edited)
{
	struct world *world = world_with_images();
	_cleanup_(freep) char *xml = NULL;
	const Wire__Vm *vm;

	CU_ASSERT_STRING_EQUAL(edit(world, VM, edited), "");
	REFUSED(take(world, false), MSG_SNAPSHOT_OTHER_HARDWARE);
	world_raise_level(world, FEATURE_PENDING_EDITS);
	REFUSED(take(world, true), MSG_SNAPSHOT_MEMORY_DISK_GOES);
	CU_ASSERT_STRING_EQUAL(take(world, false), "");
	vm = world_vm(world, VM);
	CU_ASSERT_FATAL(vm->n_snapshots == 1 && vm->pending_restart);
	CU_ASSERT(said_has(vm->snapshots[0]->text, SAID(MSG_SNAPSHOT_LACKS_DISK)));
	xml = running_hardware_definition(vm, vm->snapshots[0], BOTH_DISKS);
	CU_ASSERT(strstr(xml, "vda.raw") && !strstr(xml, "vdb") && !strstr(xml, "vdc"));
	world_free(world);
}

static void test_snapshot(void)
{
	snapshot_lacks_vdb(DEFINITION(DISK("vda") DISK("vdc")));
	snapshot_lacks_vdb(DEFINITION(DISK("vda") DISK_AS("new", "vdb")));
}

static const char *discard(struct world *world)
{
	return request(world, "vm-discard-edit", json_pack("{s:s}", "name", "web"));
}

static void test_discard(void)
{
	struct world *world = world_with_web(WEB(64, DISK("vda")), 2);

	CU_ASSERT_STRING_EQUAL(edit(world, "web", WEB(96, DISK_AS("new", "vda"))), "");
	REFUSED(discard(world), MSG_REQUEST_NEEDS_LEVEL);
	world_raise_level(world, FEATURE_PENDING_EDITS);
	/* The agent of this world reports no running definition, so there is none to adopt. */
	CU_ASSERT_STRING_EQUAL(discard(world), "");
	world_settle(world, 1000);
	CU_ASSERT(said_has(last_operation(world)->text, SAID(MSG_VM_DISCARD_FAILED)));
	CU_ASSERT(world_vm(world, "web")->pending_restart);
	CU_ASSERT_EQUAL(world_vm(world, "web")->essence->memory_mib, 96);
	world_free(world);
}

static const char *medium_of(struct world *world, const char *target)
{
	world_settle(world, 1000);
	return snapshots_disk(world_vm(world, "web")->essence, target)->source;
}

static void test_media(void)
{
	struct world *world =
		world_with_web(WEB(64, DISK("vda") DRIVE("web/cloud-init.iso", "hda")), 2);

	REFUSED(request(world, "vm-cd-eject", json_pack("{s:s}", "name", "web")),
		MSG_VM_CD_WHICH_DRIVE);
	REFUSED(request(world, "vm-cd-eject",
			json_pack("{s:s,s:s}", "name", "web", "target", "vda")),
		MSG_VM_CD_NO_DRIVE);
	REFUSED(request(world, "vm-cd-insert",
			json_pack("{s:s,s:s}", "name", "web", "source",
				  snapshots_disk(world_vm(world, "web")->essence, "vda")->source)),
		MSG_VM_CD_IS_DISK);
	CU_ASSERT_STRING_EQUAL(request(world, "vm-cd-insert",
				       json_pack("{s:s,s:s}", "name", "web", "source",
						 "/clusterstorage/shared/a.iso")), "");
	CU_ASSERT(said_has(world_verdict(world)->text, SAID(MSG_VM_CD_NEW_DRIVE)));
	CU_ASSERT_STRING_EQUAL(medium_of(world, "hdb"), "/clusterstorage/shared/a.iso");
	CU_ASSERT_PTR_NOT_NULL(strstr(medium_of(world, "hda"), "cloud-init.iso"));
	CU_ASSERT(world_vm(world, "web")->pending_restart);
	world_free(world);
}

static void test_edit_of_medium(void)
{
	struct world *world = world_with_web(WEB(64, DISK("vda") DRIVE("a.iso", "hda")), 2);

	REFUSED(edit(world, "web", WEB(64, DISK("vda") DRIVE("vda.raw", "hda"))),
		MSG_VM_CD_IS_DISK);
	CU_ASSERT_STRING_EQUAL(edit(world, "web", WEB(64, DISK("vda") DRIVE("b.iso", "hda"))), "");
	CU_ASSERT_STRING_EQUAL(medium_of(world, "hda"), "/clusterstorage/shared/b.iso");
	CU_ASSERT_EQUAL(last_operation(world)->kind, WIRE__OPERATION__KIND__CHANGE);
	CU_ASSERT_FALSE(world_vm(world, "web")->pending_restart);
	CU_ASSERT_STRING_EQUAL(edit(world, "web", WEB(96, DISK("vda") DRIVE("c.iso", "hda"))), "");
	CU_ASSERT(world_vm(world, "web")->pending_restart);
	world_free(world);
}

#define NVRAM "/clusterstorage/shared/nvram.raw"
#define UEFI(devices)                                                                              \
	"<domain type='qemu'><name>web</name><uuid>00000000-0000-4000-8000-000000000049</uuid>"    \
	"<memory unit='MiB'>64</memory><os firmware='efi'><type arch='x86_64' machine='q35'>hvm"   \
	"</type><nvram>" NVRAM "</nvram></os><devices>" devices "</devices></domain>"

static void check_nvram_is_on_volume(struct world *world)
{
	const Wire__Essence *essence = world_vm(world, "web")->essence;

	CU_ASSERT_EQUAL(essence->n_local_state, 0);
	CU_ASSERT_FATAL(essence->n_state == 1);
	CU_ASSERT_STRING_EQUAL(essence->state[0], NVRAM);
}

static void test_adopted_nvram(void)
{
	struct world *world = world_with_web(UEFI(DISK("vda")), 2);

	runs_as(world, UEFI(DISK("vda") DISK("vdb")));
	CU_ASSERT_EQUAL(world_vm(world, "web")->essence->n_disks, 2);
	check_nvram_is_on_volume(world);
	world_free(world);
}

/* The record is as an adoption by the last release has left it. */
static void test_unsorted_nvram(void)
{
	struct world *world = world_new(3);
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmLive live = WIRE__VM_LIVE__INIT;
	char why[DOMAIN_WHY_SIZE];

	CU_ASSERT_STRING_EQUAL(request(world, "vm-add",
				       json_pack("{s:s,s:[s]}", "xml", UEFI(DISK("vda")),
						 "preferred_owners", "n2")), "");
	world_settle(world, 1000);
	live.vm = world_vm(world, "web")->id;
	live.generation = world_vm(world, "web")->generation;
	live.xml = mem_strdup(world_vm(world, "web")->xml);
	live.adopt = true;
	CU_ASSERT_FATAL(domain_essence_read(live.xml, strlen(live.xml), NULL, &live.live, why,
					    sizeof(why)) == 0);
	feature_strip(&live.live->base, FEATURE_FIRST);
	command.body_case = WIRE__COMMAND__BODY_VM_LIVE;
	command.vm_live = &live;
	CU_ASSERT_STRING_EQUAL(world_ask(world, 2, &command), "");
	world_settle(world, 1000);
	CU_ASSERT_EQUAL(world_vm(world, "web")->essence->n_local_state, 1);

	runs_as(world, live.xml);
	check_nvram_is_on_volume(world);
	wire_free(live.live);
	free(live.xml);
	world_free(world);
}

#define NOTES(file)                                                                                \
	"<metadata><m:emptied xmlns:m='" MEDIUM_NAMESPACE "'><drive target='hda' file='" file \
	"'/></m:emptied><o:owed xmlns:o='" DOMAIN_OWED_NAMESPACE "' thaw='yes'/></metadata>"
#define EMPTIED(mib, file)                                                                         \
	WEB_WITH(mib, NOTES(file), DISK("vda") "<disk type='file' device='cdrom'>"                 \
					       "<target dev='hda' bus='ide'/></disk>")
#define A_ISO "/clusterstorage/shared/a.iso"

/* The last release takes a guest's notes and its empty drive for a change by another tool. */
static struct world *world_with_adopted_notes(void)
{
	struct world *world = world_with_web(WEB(64, DISK("vda") DRIVE("a.iso", "hda")), 2);

	runs_as(world, EMPTIED(64, A_ISO));
	CU_ASSERT_STRING_EQUAL(medium_of(world, "hda"), "");
	return world;
}

static void test_adopted_notes(void)
{
	struct world *world = world_with_adopted_notes();
	_cleanup_(buf_free) struct buf started = { 0 };
	const char *xml;

	chain_after_failover(world);
	xml = world_last_start(world, world_runs(world, "web"))->start->xml;
	CU_ASSERT_EQUAL(domain_for_start(xml, strlen(xml), 1, 1, NULL, NULL, &started), 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&started), "<source file=\"" A_ISO));
	CU_ASSERT_PTR_NULL(strstr(buf_str(&started), "thaw"));
	world_free(world);

	/* The note of an edit gives it no other file. */
	world = world_with_adopted_notes();
	CU_ASSERT_STRING_EQUAL(edit(world, "web", EMPTIED(96, "/other.iso")), "");
	CU_ASSERT_STRING_EQUAL(medium_of(world, "hda"), A_ISO);
	CU_ASSERT_PTR_NULL(strstr(world_vm(world, "web")->xml, "metadata"));
	world_free(world);

	world = world_with_adopted_notes();
	CU_ASSERT_STRING_EQUAL(request(world, "vm-cd-eject",
				       json_pack("{s:s,s:b}", "name", "web", "next_start", 1)), "");
	CU_ASSERT_PTR_NULL(strstr(world_vm(world, "web")->xml, "a.iso"));
	world_free(world);
}

/* The default is for each 64 GiB; a limit that was set is for the whole guest. */
static void test_save_limit(void)
{
	static const struct {
		const char *runs;
		uint32_t hours;
		const char *set;
	} cases[] = { { WEB(65536, ""), 1 }, { WEB(1048576, ""), 16 },
		      { WEB(1048576, ""), 2, "7200" } };

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct world *world = world_with_web(WEB(64, ""), 2);
		Wire__ClusterStop stop = WIRE__CLUSTER_STOP__INIT;
		Wire__Command command = WIRE__COMMAND__INIT;

		if (cases[i].set)
			world_set_cluster(world, "vm.save_timeout_s", cases[i].set);
		runs_as(world, cases[i].runs);
		stop.save = true;
		command.body_case = WIRE__COMMAND__BODY_CLUSTER_STOP;
		command.cluster_stop = &stop;
		world_ask(world, 1, &command);
		world_settle(world, 1000);
		CU_ASSERT_FATAL(world_last_save(world, 2) != NULL);
		CU_ASSERT_EQUAL(world_last_save(world, 2)->deadline_ms, cases[i].hours * 3600000);
		world_free(world);
	}
}

#define LOCAL_DISK                                                                                 \
	"<disk type='file' device='disk'><driver name='qemu' type='raw'/>"                         \
	"<source file='/srv/data.raw'/><target dev='vdb' bus='virtio'/></disk>"

/* No node restores the memory, which was saved with a disk that an edit has removed. */
static void test_saved_disks(void)
{
	struct world *world = world_with_web(WEB(64, DISK("vda") LOCAL_DISK), FEATURE_SAVED_DISKS);
	json_t *other = json_pack("{s:s,s:s}", "xml", DEFINITION(LOCAL_DISK), "wanted", "stopped");
	Wire__Volume volume = WIRE__VOLUME__INIT;
	_cleanup_(freep) uint32_t *elsewhere = NULL;
	char *name = (char *)"/srv/data.raw";
	const struct state *state;
	size_t n;

	CU_ASSERT_STRING_EQUAL(edit(world, "web", WEB(64, DISK("vda"))), "");
	for (unsigned node = 1; node <= 3; node++)
		world_fail_restores(world, node, "no memory");
	world_move(world, "web", 3, WIRE__VM_MOVE__HOW__QUICK);
	world_settle(world, 60000);
	CU_ASSERT_FATAL(world_vm(world, "web")->phase == WIRE__VM__PHASE__FAILED);
	CU_ASSERT_STRING_EQUAL(edit(world, "web", WEB(128, DISK("vdc"))), "");
	CU_ASSERT(said_has(world_verdict(world)->text, SAID(MSG_VM_CHANGED_AT_COLD_START)));

	state = core_state(world_core(world, 1));
	host_resource_elsewhere(state, 3, &name, 1, &elsewhere, &n);
	CU_ASSERT_EQUAL(n, 1);
	volume.target = (char *)"/srv";
	CU_ASSERT_PTR_NOT_NULL(volume_user(state, &volume, true));
	REFUSED(request(world, "vm-add", json_incref(other)), MSG_VM_DISK_IN_USE);

	world_set(world, "web", "prefer", "n1");
	CU_ASSERT_STRING_EQUAL(request(world, "command",
				       json_pack("{s:{s:{s:s,s:s,s:b}}}", "command", "vm_want",
						 "name", "web", "wanted", "running", "cold", 1)),
			       "");
	world_settle(world, 1000);
	CU_ASSERT_FATAL(world_runs(world, "web") == 1);
	CU_ASSERT(!world_last_start(world, 1)->start->elsewhere);
	CU_ASSERT_STRING_EQUAL(request(world, "vm-add", other), "");
	world_free(world);
}

UNIT_MAIN("clusterd/core/vm/pending_edit", { "restart", test_restart },
	  { "snapshot", test_snapshot }, { "media", test_media },
	  { "edit of a medium", test_edit_of_medium }, { "save limit", test_save_limit },
	  { "adopted NVRAM", test_adopted_nvram }, { "unsorted NVRAM", test_unsorted_nvram },
	  { "adopted notes", test_adopted_notes }, { "discard", test_discard },
	  { "saved disks", test_saved_disks })
