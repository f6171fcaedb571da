/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that all who ask whether a VM can run on a node get the same answer, and the true cause. */
#include "clusterd/core/placement/judge.h"

#include <stdio.h>
#include <string.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "clusterctl/plan/cluster_model_document.h"
#include "clusterctl/plan/query.h"
#include "clusterd/control/live_migration.h"
#include "clusterd/control/migration_targets.h"
#include "clusterd/control/planner_export.h"
#include "clusterd/control/protection.h"
#include "clusterd/control/vm_faults.h"
#include "clusterd/core/placement/admission.h"
#include "clusterd/core/placement/outlook.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/state/feature.h"
#include "domain/hardware.h"
#include "messages/judge.h"
#include "placement/explain.h"
#include "tests/sim/rng.h"
#include "tests/unit/control_fixture.h"
#include "tests/unit/said.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

enum { NODES = 3, VMS_MAX = 7, FIRST_VM = 100, SEEDS = 400 };

#define BASE "/var/lib/base.qcow2"

#define DISK(type, source) \
	"<disk type='" type "'><driver type='raw' cache='none'/>" source \
	"<target dev='vdb'/></disk>"
#define REENLIGHTENED "<hyperv><reenlightenment state='on'/></hyperv>"

/* What the node that checks a VM's files has reported. */
enum fault { SOUND, DISK_GONE, CD_GONE, OWN_BASE, SHARED_BASE, UNCHECKED_BASE, FAULTS };

struct scene {
	struct scene_vm {
		uint32_t node;		/* 0 ends the list */
		unsigned memory_mib, port;
		const char *apart, *together;
		enum fault fault;
		bool is_off;		/* it has last run on its node */
		bool is_summed;		/* the report had no room for the file's name */
		const char *hyperv;	/* its element */
		const char *disk;	/* a second one */
		unsigned next_mib;	/* a pending edit gives it so much */
		Wire__Vm__Drain drain;
		uint32_t queued_to;
		bool is_flat;		/* it last ran without the base that its record names */
	} vms[VMS_MAX + 1];
	uint32_t dead;			/* that node is proven off, and its VMs are to restart */
	uint32_t lacks_base;
	const char *only_on_n1;		/* the other nodes lack it */
	uint32_t unlisted;		/* that node has more faults than it can report */
	uint32_t drained;
	uint32_t level;			/* 0: the highest */
};

static void load_scene_node(struct core *core, const struct scene *scene, uint32_t id)
{
	Wire__NeededFile notes[VMS_MAX], *list[VMS_MAX + 1], last = WIRE__NEEDED_FILE__INIT;
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	Wire__Node node = WIRE__NODE__INIT;
	char name[8], fence[8], address[16], paths[VMS_MAX][24];
	char *volumes[] = { (char *)"v" }, *lacks[] = { (char *)BASE };
	uint64_t ids[VMS_MAX];

	for (size_t i = 0; scene->vms[i].node && !scene->level; i++) {
		enum fault fault = scene->vms[i].fault;
		bool is_base = fault == OWN_BASE || fault == SHARED_BASE;

		if (scene->vms[i].node != id || fault == SOUND || fault == UNCHECKED_BASE)
			continue;
		ids[i] = FIRST_VM + i;
		snprintf(paths[i], sizeof(paths[i]), "/v/%c.%s", (char)('a' + i),
			 fault == CD_GONE ? "iso" : "qcow2");
		notes[i] = (Wire__NeededFile)WIRE__NEEDED_FILE__INIT;
		notes[i].vms = &ids[i];
		notes[i].n_vms = 1;
		notes[i].path = is_base ? (char *)BASE : paths[i];
		notes[i].path = scene->vms[i].is_summed ? (char *)"/v/*" : notes[i].path;
		notes[i].role = is_base		   ? WIRE__NEEDED_FILE__ROLE__BACKING
				: fault == CD_GONE ? WIRE__NEEDED_FILE__ROLE__MEDIUM
						   : WIRE__NEEDED_FILE__ROLE__DISK;
		notes[i].found = !is_base	     ? WIRE__NEEDED_FILE__FOUND__MISSING
				 : fault == OWN_BASE ? WIRE__NEEDED_FILE__FOUND__OWN
						     : WIRE__NEEDED_FILE__FOUND__THERE;
		list[facts.n_files++] = &notes[i];
	}
	if (scene->unlisted == id)
		list[facts.n_files++] = &last;
	snprintf(name, sizeof(name), "n%u", id % 10);
	snprintf(fence, sizeof(fence), "bmc%u", id % 10);
	snprintf(address, sizeof(address), "10.0.0.%u", id % 10);
	facts.agent_ok = true;
	facts.memory_mib = 8192;
	facts.files = list;
	facts.volumes = volumes;
	facts.n_volumes = 1;
	facts.lacks = lacks;
	facts.n_lacks = scene->lacks_base == id;
	if (scene->only_on_n1 && id != 1)
		lacks[facts.n_lacks++] = (char *)scene->only_on_n1;
	node.drained = scene->drained == id;
	node.id = id;
	node.name = name;
	node.address = address;
	node.state = scene->dead == id ? WIRE__NODE__STATE__OFF : WIRE__NODE__STATE__UP;
	node.facts = &facts;
	control_fixture_load(core, WIRE__TABLE__TABLE_NODE, id, &node.base);
	control_fixture_fence(core, 89 + id, fence, id);
}

static char *definition_of(const struct scene_vm *of, char name)
{
	return mem_printf(
		"<domain type='qemu'><name>%c</name><memory unit='MiB'>%u</memory><vcpu>1</vcpu>"
		"<features>%s</features><devices>%s"
		"<disk type='file' device='disk'><driver type='qcow2' cache='none'/>"
		"<source file='/v/%c.qcow2'/>%s<target dev='vda'/></disk>"
		"<disk type='file' device='cdrom'><source file='/v/%c.iso'/>"
		"<target dev='sdc'/></disk><graphics type='vnc' port='%d'/></devices></domain>",
		name, of->memory_mib ? of->memory_mib : 512, of->hyperv ?: "",
		of->disk ?: "", name,
		of->fault >= OWN_BASE
			? "<backingStore type='file'><source file='" BASE "'/></backingStore>" : "",
		name, of->port ? (int)of->port : -1);
}

static void load_scene_vm(struct core *core, const struct scene *scene, size_t i)
{
	const struct scene_vm *of = &scene->vms[i];
	Wire__Holder holder = WIRE__HOLDER__INIT, *holders = &holder;
	Wire__Operation restart = WIRE__OPERATION__INIT;
	char name[] = { (char)('a' + i), 0 }, why[200], chain[DOMAIN_CHAIN_DIGEST_SIZE];
	_cleanup_(freep) char *xml = definition_of(of, name[0]);
	Wire__Vm__Queued queued = WIRE__VM__QUEUED__INIT;
	Wire__Vm vm = WIRE__VM__INIT;
	Wire__Essence live;

	CU_ASSERT_EQUAL_FATAL(domain_essence_read(xml, strlen(xml), NULL, &vm.essence, why,
						  sizeof(why)), 0);
	if (of->fault >= OWN_BASE) {
		Wire__Disk ran = *vm.essence->disks[1];	/* vda comes after sdc */

		ran.n_chain = !of->is_flat;
		domain_chain_digest((Wire__Disk *[]){ &ran }, 1, chain);
		vm.chain_last = chain;
	}
	if (of->next_mib) {
		live = *vm.essence;
		vm.live = &live;
		vm.essence->memory_mib = of->next_mib;
	}
	queued.to = of->queued_to;
	vm.queued = queued.to ? &queued : NULL;
	vm.drain = of->drain;
	vm.id = FIRST_VM + i;
	vm.name = name;
	vm.xml = xml;
	vm.apart = (char *)(of->apart ? of->apart : "");
	vm.together = (char *)(of->together ? of->together : "");
	vm.ran_on = of->node;
	vm.wanted = of->is_off ? WIRE__VM__WANTED__STOPPED : WIRE__VM__WANTED__RUNNING;
	if (!of->is_off && of->node == scene->dead) {
		vm.op = restart.id = 1000 + i;
		restart.kind = WIRE__OPERATION__KIND__RESTART;
		restart.vm = vm.id;
		control_fixture_load(core, WIRE__TABLE__TABLE_OPERATION, restart.id, &restart.base);
	} else if (!of->is_off) {
		vm.phase = WIRE__VM__PHASE__RUN;
		vm.owner = holder.node = of->node;
		vm.maybe = &holders;
		vm.n_maybe = 1;
	}
	control_fixture_load(core, WIRE__TABLE__TABLE_VM, vm.id, &vm.base);
	wire_free(vm.essence);
}

/* A scene as the daemon has it, and as clusterctl gets it. */
struct stage {
	struct core *core;
	struct view_source source;
	struct outlook outlook;
	struct judge judge;
};

static void stage_set(struct stage *stage, const struct scene *scene)
{
	Wire__Cluster cluster = WIRE__CLUSTER__INIT;
	Wire__Volume volume = WIRE__VOLUME__INIT;
	uint32_t voters[] = { 1, 2, 3 };

	*stage = (struct stage){ .core = control_fixture_core(0, 0) };
	cluster.id = volume.id = 1;
	cluster.voters = voters;
	cluster.n_voters = NODES;
	cluster.feature_level = scene->level ? scene->level : FEATURE_NEEDED_FILES;
	control_fixture_load(stage->core, WIRE__TABLE__TABLE_CLUSTER, 1, &cluster.base);
	volume.name = (char *)"v";
	volume.target = (char *)"/v";
	control_fixture_load(stage->core, WIRE__TABLE__TABLE_VOLUME, 1, &volume.base);
	for (uint32_t id = 1; id <= NODES; id++)
		load_scene_node(stage->core, scene, id);
	for (size_t i = 0; scene->vms[i].node; i++)
		load_scene_vm(stage->core, scene, i);
	stage->source = control_fixture_source(stage->core);
	stage->source.outlook = &stage->outlook;
	stage->source.room = true;
	stage->source.standing.ready &= ~plan_bit(scene->dead);
	stage->source.standing.members &= ~plan_bit(scene->dead);
	stage->source.standing.ring &= ~plan_bit(scene->dead);
	stage->judge = derived_judge(&stage->source);
}

static void stage_free(struct stage *stage)
{
	outlook_free(&stage->outlook);
	core_free(stage->core);
}

static const Wire__Vm *vm_at(const struct stage *stage, size_t i)
{
	return state_vm(stage->source.state, FIRST_VM + i);
}

static struct cluster_model *model_of(const struct stage *stage, const char *but)
{
	const struct view_source *source = &stage->source;
	json_t *nodes = json_array(), *vms = json_array();
	char why[SNAPSHOT_WHY_SIZE] = "";
	struct cluster_model *model;

	for (uint32_t id = 1; id <= NODES; id++)
		json_array_append_new(nodes,
				      planner_export_of_node(source,
							     state_node(source->state, id)));
	for (size_t i = 0; vm_at(stage, i); i++)
		json_array_append_new(vms, planner_export_of_vm(source, vm_at(stage, i)));
	model = cluster_model_read(cluster_model_document(json_array(), nodes, vms, but), why);
	CU_ASSERT_STRING_EQUAL(why, "");
	CU_ASSERT_PTR_NOT_NULL_FATAL(model);
	return model;
}

/* ---- the askers ---- */

static bool why_not_allows(const struct stage *stage, const Wire__Vm *vm, uint32_t node)
{
	_cleanup_(cluster_model_freep) struct cluster_model *model = model_of(stage, vm->name);
	struct assignment *assignment = assignment_new(&model->cluster);
	uint32_t at = (uint32_t)cluster_model_vm(model, vm->name);
	struct explain_node judged[PLAN_NODES];

	if (vm->owner)
		placement_explain_move(assignment, at, judged);
	else
		placement_explain_vm(assignment, at, false, judged);
	assignment_free(assignment);
	return judged[node - 1].verdict >= JUDGE_BREAKS_RULE;
}

static bool page_allows(const struct stage *stage, const Wire__Vm *vm, uint32_t node)
{
	json_auto_t *reach = view_make(&view_reach, &stage->source, vm);

	return field_true(json_array_get(json_object_get(reach, "nodes"),
					 node - 1 - (vm->owner && node > vm->owner)), "ok");
}

static bool headroom_places(const struct stage *stage, const Wire__Vm *vm)
{
	_cleanup_(cluster_model_freep) struct cluster_model *model = model_of(stage, NULL);
	struct plan_query query = { .kind = PLANNING_RESTART, .nodes = plan_bit(vm->owner) };
	bool is_placed = false;

	plan_query_run(model, &query);
	for (size_t i = 0; i < query.plan.steps_n; i++)
		is_placed |= query.plan.steps[i].vm == cluster_model_vm(model, vm->name);
	plan_query_done(&query);
	return is_placed;
}

/* Its node dies, and the leader places the VMs that it had. */
static bool restart_places(struct scene scene, size_t which)
{
	struct placement_request places[VMS_MAX];
	const Wire__Vm *lost[VMS_MAX];
	bool is_placed = false;
	struct stage after;
	size_t n = 0;

	scene.dead = scene.vms[which].node;
	stage_set(&after, &scene);
	for (size_t i = 0; scene.vms[i].node; i++)
		if (scene.vms[i].node == scene.dead && !scene.vms[i].is_off)
			lost[n++] = vm_at(&after, i);
	place_vms(after.source.state, NULL, after.judge.ready, lost, n, NULL, NULL, NULL, places,
		  NULL);
	for (size_t i = 0; i < n; i++)
		is_placed |= places[i].vm == FIRST_VM + which && places[i].node;
	stage_free(&after);
	return is_placed;
}

/* ---- tabled ---- */

/* a runs on n1, and is to go to n2. */
static void test_causes(void)
{
	static const struct {
		struct scene scene;
		enum judge_answer answer;
		const char *why, *unprotected;
		bool restarts;
	} cases[] = {
		{ { { { 1 } } }, JUDGE_YES, "", "", true },
		{ { { { 1, .fault = CD_GONE } } }, JUDGE_YES, "", "", true },
		/* The start finds out whether the file is back. */
		{ { { { 1, .fault = DISK_GONE } } }, JUDGE_NO,
		  "cannot run the VM: its disk image /v/a.qcow2 is missing, according to n1",
		  "its disk image /v/a.qcow2 is missing", true },
		{ { { { 1, .fault = DISK_GONE, .is_summed = true } } }, JUDGE_NO,
		  "its disk image /v/a.qcow2 is missing", "/v/a.qcow2 is missing", true },
		{ { { { 1, .fault = DISK_GONE, .is_summed = true,
			.disk = DISK("file", "<source file='/v/more.raw'/>") } } }, JUDGE_NO,
		  "a disk image of the VM in /v/ is missing", "in /v/ is missing", true },
		{ { { { 1 } }, .unlisted = 1 }, JUDGE_UNKNOWN, "n1 found more problems",
		  "n1 found more problems", true },
		{ { { { 1, .disk = DISK("block", "<source dev='/dev/vg/a'/>") } },
		    .only_on_n1 = "/dev/vg/a" }, JUDGE_NO, "has no /dev/vg/a", "has no /dev/vg/a",
		  false },
		{ { { { 1, .disk = DISK("volume", "<source pool='p' volume='a'/>") } },
		    .only_on_n1 = "p/a" }, JUDGE_NO, "has no p/a", "in a pool of libvirt", false },
		{ { { { 1, .disk = DISK("file", "<source file='/v/more.raw'/><backingStore "
					"type='block'><source dev='/dev/vg/a'/>"
					"</backingStore>") } },
		    .only_on_n1 = "/dev/vg/a" }, JUDGE_NO, "has no /dev/vg/a", "has no /dev/vg/a",
		  true },
		{ { { { 1, .hyperv = "<hyperv mode='passthrough'/>" } } }, JUDGE_NO,
		  "cannot migrate or save", "", true },
		{ { { { 1, .hyperv = REENLIGHTENED } } }, JUDGE_YES, "", "", true },
		{ { { { 1 } }, .drained = 2 }, JUDGE_NO, "takes no VMs", "", true },
		{ { { { 1, .fault = OWN_BASE } } }, JUDGE_NO,
		  "cannot access the VM's backing file " BASE ", which is on the local storage of "
		  "n1",
		  "its backing file " BASE " is not on a volume", false },
		{ { { { 1, .fault = UNCHECKED_BASE } } }, JUDGE_UNKNOWN,
		  "may have different data in the backing file " BASE, "is not on a volume", true },
		{ { { { 1, .fault = SHARED_BASE } }, .lacks_base = 2 }, JUDGE_NO, "has no " BASE,
		  "is not on a volume", true },
		{ { { { 1, .fault = UNCHECKED_BASE, .is_flat = true },
		      { 3, 7000 } }, .lacks_base = 2 }, JUDGE_YES, "", "", true },
		/* Without reports, the source's agent decides. */
		{ { { { 1, .fault = OWN_BASE } }, .level = 2 }, JUDGE_YES, "", "is not on a volume",
		  true },
		{ { { { 1, .fault = OWN_BASE } }, .lacks_base = 2, .level = 2 }, JUDGE_NO,
		  "has no " BASE, "is not on a volume", true },
		{ { { { 1, .port = 5901 }, { 2, .port = 5901 }, { 3, .port = 5902 } } }, JUDGE_NO,
		  "hosts b, which uses the same fixed port (5901)", "", true },
		{ { { { 1, .port = 5901, .apart = "db" }, { 2, .apart = "db" },
		      { 3, .port = 5901 } } },
		  JUDGE_NO, "has b, from which it must be apart (apart=db)",
		  "no other node could run it if its node failed: n2 has b (apart=db); n3 hosts c, "
		  "which uses the same fixed port (5901)", false },
		{ { { { 1, 4000 }, { 2, 5000 }, { 3, 5000 } } }, JUDGE_NO, "MiB free",
		  "the other nodes would not have enough free memory", false },
		{ { { { 1, .together = "x" }, { 1, .together = "x" } } }, JUDGE_YES, "", "", true },
		{ { { { 1, .together = "x" }, { 1, .together = "x", .apart = "db" },
		      { 2, .apart = "db" } } }, JUDGE_NO,
		  "cannot take b, which must stay together with this VM: the node has c",
		  "", true },
		{ { { { 1, 2000, .together = "x" }, { 1, 2000, .together = "x" }, { 2, 5000 } } },
		  JUDGE_NO, "lacks the capacity for this VM, b and the rest", "", true },
		{ { { { 1, .together = "x" }, { 3, .together = "x" } } }, JUDGE_NO,
		  "does not have b (together=x)", "", true },
		{ { { { 1, .together = "x", .port = 5901 },
		      { 3, .together = "x", .port = 5901 } } },
		  JUDGE_NO, "does not have b (together=x)",
		  "together with b (together=x), which uses the same fixed port (5901)", false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		char why[JUDGE_WHY_SIZE];
		struct judgement judged;
		struct stage stage;
		const Wire__Vm *vm;

		stage_set(&stage, &cases[i].scene);
		vm = vm_at(&stage, 0);
		judge_node(&stage.judge, vm, JUDGE_LIVE, state_node(stage.source.state, 2),
			   &judged);
		CU_ASSERT_EQUAL(judged.answer, cases[i].answer);
		CU_ASSERT_PTR_NOT_NULL(strstr(said_words(judged.why), cases[i].why));
		CU_ASSERT_EQUAL(why_not_allows(&stage, vm, 2), cases[i].answer == JUDGE_YES);
		CU_ASSERT_EQUAL(judge_move(&stage.judge, vm, JUDGE_LIVE, 2, why, sizeof(why)),
				cases[i].answer == JUDGE_YES ? 2 : 0);
		CU_ASSERT(cases[i].answer == JUDGE_YES || strstr(said_words(why), cases[i].why));
		CU_ASSERT_EQUAL(protect_judge(&stage.source, vm, why, sizeof(why)),
				*cases[i].unprotected ? NOT_PROTECTED : PROTECTED);
		CU_ASSERT_PTR_NOT_NULL(strstr(said_words(why), cases[i].unprotected));
		CU_ASSERT_EQUAL(restart_places(cases[i].scene, 0), cases[i].restarts);
		stage_free(&stage);
	}
}

/* With n3 off, a rule keeps the VMs from each other's nodes. The next death ends the quorum. */
static void test_one_node_less(void)
{
	static const struct scene scene = { { { 1, .apart = "db" }, { 2, .apart = "db" }, { 1 } },
					    .dead = 3 };
	struct plan_query query = { .kind = PLANNING_RESTART, .nodes = plan_bit(1) };
	struct cluster_model *model;
	char why[JUDGE_WHY_SIZE];
	struct stage stage;

	stage_set(&stage, &scene);
	admission_stands(stage.source.state, NULL, stage.judge.ready, why, sizeof(why));
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(why), " (apart=db); change that"));
	CU_ASSERT_PTR_NULL(strstr(said_words(why), "memory"));
	protect_room(&stage.source, why, sizeof(why));
	CU_ASSERT_STRING_EQUAL(said_words(why),
			       "if n1 failed, the cluster would lose quorum, and no VM would fail "
			       "over: bring n3 back");
	/* A node that is only out of service still votes. */
	stage.source.standing.members |= plan_bit(3);
	protect_room(&stage.source, why, sizeof(why));
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(why), " (apart=db); change that"));
	stage.source.standing.members &= ~plan_bit(3);
	model = model_of(&stage, NULL);
	plan_query_run(model, &query);
	CU_ASSERT_STRING_EQUAL(query.no_failover, "the cluster would lose its quorum");
	CU_ASSERT(query.plan.steps_n == 0 && query.plan.unplaced_n == 2);
	CU_ASSERT_EQUAL(protect_judge(&stage.source, vm_at(&stage, 2), why, sizeof(why)),
			NOT_PROTECTED);
	plan_query_done(&query);
	cluster_model_free(model);
	stage_free(&stage);
}

static void test_problems(void)
{
	static const struct scene scene = { {
		{ 1, .fault = DISK_GONE, .is_off = true }, { 1, .fault = CD_GONE, .together = "x" },
		{ 2, .together = "x", .apart = "db" }, { 2, .apart = "db" },
	} };
	json_auto_t *files = NULL, *rules = NULL, *warnings = json_array();
	_cleanup_(buf_free) struct buf emptied = { 0 };
	struct stage stage;

	stage_set(&stage, &scene);
	files = vm_faults_of_files(&(struct view){ &stage.source });
	rules = vm_faults_of_rules(&(struct view){ &stage.source });
	vm_faults_warn(stage.source.state, vm_at(&stage, 1), warnings);
	CU_ASSERT_EQUAL(json_array_size(files), 1);
	CU_ASSERT_STRING_EQUAL(field_text(json_array_get(files, 0), "name"), "a");
	CU_ASSERT_EQUAL_FATAL(json_array_size(warnings), 1);
	CU_ASSERT(message_is(json_string_value(json_array_get(warnings, 0)), MSG_FILE_NO_MEDIUM));
	judge_say_emptied(stage.source.state, vm_at(&stage, 0), &emptied);
	CU_ASSERT_EQUAL(emptied.len, 0);
	judge_say_emptied(stage.source.state, vm_at(&stage, 1), &emptied);
	CU_ASSERT(message_is(buf_str(&emptied), MSG_JUDGE_EMPTIES));
	CU_ASSERT_EQUAL_FATAL(json_array_size(rules), 2);
	CU_ASSERT(message_is(field_text(json_array_get(rules, 0), "reason"), MSG_JUDGE_CROWDED));
	CU_ASSERT(message_is(field_text(json_array_get(rules, 1), "reason"), MSG_JUDGE_SPLIT));
	stage_free(&stage);
}

static void test_reenlightened(void)
{
	static const struct scene scene = { { { 1, .hyperv = REENLIGHTENED } } };
	_cleanup_(buf_free) struct buf warning = { 0 };
	char why[JUDGE_WHY_SIZE];
	struct stage stage;

	stage_set(&stage, &scene);
	CU_ASSERT(live_obstacle(&stage.source, vm_at(&stage, 0), &warning));
	CU_ASSERT(message_is(buf_str(&warning), MSG_JUDGE_REENLIGHTENED));
	CU_ASSERT_EQUAL(judge_move(&stage.judge, vm_at(&stage, 0), JUDGE_BY_SAVING, 0, why,
				   sizeof(why)), 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(why), "cannot restore"));
	stage_free(&stage);
}

#define FORMAT(format) \
	"<disk type='file'><driver type='" format "' cache='none'/><source file='/v/second'/>" \
	"<target dev='vdb'/></disk>"

static void test_disk_formats(void)
{
	static const struct scene scene = { { { 1, .disk = FORMAT("vmdk") },
					      { 1, .disk = FORMAT("qcow"), .next_mib = 1024 },
					      { 1, .disk = FORMAT("qcow2") } } };
	struct stage stage;

	stage_set(&stage, &scene);
	for (size_t i = 0; i < 3; i++) {
		_cleanup_(buf_free) struct buf warning = { 0 };
		const Wire__Vm *vm = vm_at(&stage, i);
		char why[JUDGE_WHY_SIZE];
		bool moves = i == 2;

		live_obstacle(&stage.source, vm, &warning);
		CU_ASSERT_EQUAL(message_is(buf_str(&warning), MSG_JUDGE_DISK_FORMAT), !moves);
		CU_ASSERT_EQUAL(judge_move(&stage.judge, vm, JUDGE_LIVE, 0, why, sizeof(why)) != 0,
				moves);
		CU_ASSERT_EQUAL(judge_move(&stage.judge, vm, JUDGE_BY_SAVING, 2, why, sizeof(why)),
				moves ? 2 : 0);
		CU_ASSERT(moves || strstr(said_words(why), "--format qcow2, or set drain=stop"));
		CU_ASSERT_PTR_NULL(judge_definition(vm, JUDGE_BY_START));
	}
	stage_free(&stage);
}

/* b has a local disk, and a must stay with it. */
static void test_pair_with_disks(void)
{
	static const struct scene scene = {
		{ { 1, .together = "x" },
		  { 1, .together = "x", .disk = DISK("file", "<source file='/var/b.raw'/>") } },
		.only_on_n1 = "/var/b.raw",
	};
	_cleanup_(buf_free) struct buf said = { 0 };
	char why[JUDGE_WHY_SIZE];
	struct stage stage;

	stage_set(&stage, &scene);
	for (uint32_t to = 0; to <= 2; to += 2) {
		stage.judge.with_disks = false;
		CU_ASSERT_EQUAL(judge_move(&stage.judge, vm_at(&stage, 0), JUDGE_LIVE, to, why,
					   sizeof(why)), 0);
		CU_ASSERT_PTR_NOT_NULL(strstr(said_words(why), "vm migrate b --with-disks"));
		stage.judge.with_disks = true;
		for (size_t i = 0; i < 2; i++)
			CU_ASSERT_EQUAL(judge_move(&stage.judge, vm_at(&stage, i), JUDGE_LIVE, to,
						   why, sizeof(why)), 2);
	}
	judge_say_partners(stage.source.state, vm_at(&stage, 0), state_node(stage.source.state, 2),
			   &said);
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(buf_str(&said)), "migrate b n2 --with-disks"));
	stage_free(&stage);
}

/* ---- random ---- */

static struct scene random_scene(struct rng *rng)
{
	static const char *const words[] = { "x", "y" };
	struct scene scene = { .lacks_base = (uint32_t)rng_below(rng, 2 * NODES) };

	for (size_t i = 0, n = 2 + rng_below(rng, VMS_MAX - 1); i < n; i++) {
		struct scene_vm *vm = &scene.vms[i];
		unsigned rule = (unsigned)rng_below(rng, 6);

		vm->node = 1 + (uint32_t)rng_below(rng, NODES);
		vm->memory_mib = 256U << rng_below(rng, 5);
		vm->apart = rule == 0 ? words[rng_below(rng, 2)] : NULL;
		vm->together = rule == 1 || rule == 2 ? words[rng_below(rng, 2)] : NULL;
		vm->port = rule == 3 ? 5901 : 0;
		vm->fault = rng_below(rng, 3) ? SOUND : (enum fault)rng_below(rng, FAULTS);
		vm->is_off = !rng_below(rng, 8);
	}
	return scene;
}

static bool has_lost_disk(const struct scene *scene, uint32_t node)
{
	for (size_t i = 0; scene->vms[i].node; i++)
		if (scene->vms[i].node == node && scene->vms[i].fault == DISK_GONE)
			return true;
	return false;
}

/* Returns how many nodes the VM may go to. */
static unsigned compare_moves(const struct stage *stage, const Wire__Vm *vm, uint64_t seed)
{
	char why[JUDGE_WHY_SIZE];
	unsigned allowed = 0;

	for (uint32_t node = 1; node <= NODES; node++) {
		bool page = node != vm->owner && page_allows(stage, vm, node);

		if (node == vm->owner)
			continue;
		if (page != why_not_allows(stage, vm, node))
			printf("seed %u: %s to n%u\n", (unsigned)seed, vm->name, node);
		CU_ASSERT_EQUAL(why_not_allows(stage, vm, node), page);
		if (vm->owner)
			CU_ASSERT_EQUAL(judge_move(&stage->judge, vm, JUDGE_LIVE, node, why,
						   sizeof(why)), page ? node : 0);
		allowed += page;
	}
	if (vm->owner)
		CU_ASSERT_EQUAL(judge_move(&stage->judge, vm, JUDGE_LIVE, 0, why, sizeof(why)) != 0,
				allowed != 0);
	return allowed;
}

static void test_all_agree(void)
{
	unsigned stuck = 0, free_to_go = 0, protected = 0, unprotected = 0;

	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct rng rng = { seed };
		struct scene scene = random_scene(&rng);
		struct stage stage;

		stage_set(&stage, &scene);
		for (size_t i = 0; scene.vms[i].node; i++) {
			const Wire__Vm *vm = vm_at(&stage, i);
			char why[JUDGE_WHY_SIZE];
			bool is_protected;

			++*(compare_moves(&stage, vm, seed) ? &free_to_go : &stuck);
			/* No volume vouches for such a base: the VM may restart, but need not. */
			if (!vm->owner || scene.vms[i].fault > OWN_BASE)
				continue;
			is_protected =
				protect_judge(&stage.source, vm, why, sizeof(why)) == PROTECTED;
			++*(is_protected ? &protected : &unprotected);
			if (is_protected != headroom_places(&stage, vm))
				printf("seed %u: %s: %s\n", (unsigned)seed, vm->name,
				       said_words(why));
			CU_ASSERT_EQUAL(headroom_places(&stage, vm), is_protected);
			/* A start that is tried in vain takes room for a moment. */
			if (!has_lost_disk(&scene, vm->owner))
				CU_ASSERT_EQUAL(restart_places(scene, i), is_protected);
		}
		stage_free(&stage);
	}
	CU_ASSERT(stuck > SEEDS / 4 && free_to_go > SEEDS / 4);
	CU_ASSERT(protected > SEEDS / 4 && unprotected > SEEDS / 4);
}

/* Returns how many VMs get a target when n1 is drained. */
static unsigned compare_drains(struct scene scene, bool shutdown, uint64_t seed)
{
	struct plan_query query = { .kind = PLANNING_DRAIN, .nodes = plan_bit(1) };
	struct placement_request places[VMS_MAX];
	struct evicted_vm leaving[VMS_MAX];
	uint32_t planned[VMS_MAX] = { 0 };
	struct cluster_model *model;
	struct stage stage;
	unsigned moved = 0;
	size_t n = 0;

	stage_set(&stage, &scene);
	model = model_of(&stage, NULL);
	cluster_model_for_drain(model, query.nodes, shutdown);
	plan_query_run(model, &query);
	for (size_t i = 0; i < query.plan.steps_n; i++)
		planned[model->cluster.vms[query.plan.steps[i].vm].vm - FIRST_VM] =
			query.plan.steps[i].to;
	plan_query_done(&query);
	cluster_model_free(model);
	stage_free(&stage);
	scene.drained = 1;
	stage_set(&stage, &scene);
	for (size_t i = 0; scene.vms[i].node; i++) {
		const Wire__Vm *vm = vm_at(&stage, i);
		bool stays = vm->drain == WIRE__VM__DRAIN__LEAVE;

		if (vm->owner == 1 && (shutdown || !stays))
			leaving[n++] = (struct evicted_vm){
				vm, stays ? WIRE__VM__DRAIN__STOP : vm->drain
			};
	}
	if (n)
		place_evacuees(stage.source.state, NULL, stage.judge.ready, leaving, n, places,
			       NULL);
	for (size_t i = 0; i < n; i++) {
		if (places[i].node != planned[places[i].vm - FIRST_VM])
			printf("seed %u: VM %u\n", (unsigned)seed, (unsigned)places[i].vm);
		CU_ASSERT_EQUAL(places[i].node, planned[places[i].vm - FIRST_VM]);
		moved += places[i].node != 0;
	}
	stage_free(&stage);
	return moved;
}

static void test_drain_as_planned(void)
{
	unsigned moved = 0;

	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct rng rng = { seed };
		struct scene scene = random_scene(&rng);

		for (struct scene_vm *vm = scene.vms; vm->node; vm++) {
			vm->drain = rng_below(&rng, 2)	 ? WIRE__VM__DRAIN__LIVE
				    : rng_below(&rng, 2) ? WIRE__VM__DRAIN__STOP
							 : WIRE__VM__DRAIN__LEAVE;
			vm->next_mib = rng_below(&rng, 4) ? 0 : 256U << rng_below(&rng, 5);
			if (vm->node != 1 && !vm->is_off && !rng_below(&rng, 4))
				vm->queued_to = vm->node == 2 ? 3 : 2;
		}
		moved += compare_drains(scene, false, seed);
		compare_drains(scene, true, seed);
	}
	CU_ASSERT(moved > SEEDS / 2);
}

UNIT_MAIN("clusterd/control/judge", { "causes", test_causes },
	  { "one node less", test_one_node_less }, { "problems", test_problems },
	  { "disk formats", test_disk_formats },
	  { "reenlightened", test_reenlightened }, { "pair with disks", test_pair_with_disks },
	  { "all agree", test_all_agree }, { "drain as planned", test_drain_as_planned })
