/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that n1 takes a VM whose disk n2 has written as /dev/sdb only with that same disk. */
#include "clusterd/core/state/feature.h"
#include "clusterd/core/vm/host_resources.h"
#include "tests/unit/clusterd/core/vm/lone_core.h"

#define ITS_DISK "/dev/sdb=/dev/disk/by-id/wwn-one"
#define OTHER_DISK "/dev/sdb=/dev/disk/by-id/wwn-two"
#define PHASE(x) WIRE__VM__PHASE__##x

enum { VM = 100 };

static void load_nodes(struct alone *alone)
{
	Wire__Cluster cluster = WIRE__CLUSTER__INIT;
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	Wire__Node node = WIRE__NODE__INIT;
	char *names[] = { (char *)ITS_DISK };
	uint32_t voters[] = { 1 };

	cluster.id = 1;
	cluster.uuid = (char *)"12345678-9abc-4def-8123-456789abcdef";
	cluster.voters = voters;
	cluster.n_voters = 1;
	cluster.feature_level = FEATURE_DISK_UNSEEN;
	load(alone, WIRE__TABLE__TABLE_CLUSTER, 1, &cluster.base);
	node.id = 1;
	node.name = (char *)"n1";
	load(alone, WIRE__TABLE__TABLE_NODE, 1, &node.base);
	facts.disk_names = names;
	facts.n_disk_names = 1;
	node.id = 2;
	node.name = (char *)"n2";
	node.facts = &facts;
	load(alone, WIRE__TABLE__TABLE_NODE, 2, &node.base);
}

/* A VM that has memory also has an edit that takes the disk away at its next start. */
static void load_vm(struct alone *alone, Wire__Vm__Phase phase, uint32_t owner, uint32_t ran_on)
{
	Wire__Holder one = WIRE__HOLDER__INIT, two = one, *holders[] = { &one, &two };
	Wire__Essence essence = WIRE__ESSENCE__INIT, edited = essence;
	Wire__Disk disk = WIRE__DISK__INIT, *disks[] = { &disk };
	Wire__Vm vm = WIRE__VM__INIT;

	disk.target = (char *)"vda";
	disk.source = (char *)"/dev/sdb";
	essence.disks = disks;
	essence.n_disks = 1;
	one.node = vm.to = 1;
	two.node = vm.from = 2;
	vm.id = VM;
	vm.name = (char *)"web1";
	vm.uuid = (char *)"00000000-0000-4000-8000-000000000001";
	vm.essence = phase == PHASE(STARTING) ? &essence : &edited;
	vm.live = phase == PHASE(STARTING) ? NULL : &essence;
	vm.wanted = WIRE__VM__WANTED__RUNNING;
	vm.phase = phase;
	vm.owner = owner;
	vm.ran_on = ran_on;
	vm.generation = 1;
	vm.maybe = holders;
	vm.n_maybe = (size_t)(phase == PHASE(COPYING)) + (owner != 0);
	load(alone, WIRE__TABLE__TABLE_VM, VM, &vm.base);
}

static struct alone *with_vm(Wire__Vm__Phase phase, uint32_t owner, uint32_t ran_on)
{
	const struct core_config config = {
		.node = 1, .boot_id = 11, .disk_id = 12, .kernel_boot_id = "boot"
	};
	struct alone *alone = mem_new(struct alone);

	alone->now_ms = 1000;
	alone->core = core_new(&config);
	core_load_applied(alone->core, 5, 1);
	load_nodes(alone);
	load_vm(alone, phase, owner, ran_on);
	CU_ASSERT_EQUAL_FATAL(core_load_done(alone->core), 0);
	step(alone, (struct event){ .kind = EVENT_AGENT_UP });
	open_epoch(alone);
	return alone;
}

static bool takes_saved(uint32_t ran_on, const char *name)
{
	struct alone *alone = with_vm(PHASE(SAVED), 0, ran_on);
	const struct state *state = core_state(alone->core);
	const Wire__Vm *vm = state_vm(state, VM);
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	bool takes;

	facts.disk_names = (char **)&name;
	facts.n_disk_names = 1;
	takes = !host_resource_other_disk(state, vm, vm->live, &facts);
	alone_free(alone);
	return takes;
}

static void test_saved(void)
{
	CU_ASSERT(takes_saved(2, ITS_DISK));
	CU_ASSERT(!takes_saved(2, OTHER_DISK));
	CU_ASSERT(!takes_saved(LOCAL_NODE_GONE, OTHER_DISK));
}

static void test_orders(void)
{
	for (int restores = 0; restores < 2; restores++) {
		struct alone *alone = with_vm(restores ? PHASE(RESTORING) : PHASE(STARTING), 1, 2);

		CU_ASSERT_EQUAL(alone->request->watch->n_local, 1);
		take_inventory(alone);
		CU_ASSERT_EQUAL_FATAL(alone->request->n_disk_names, 1);
		CU_ASSERT_STRING_EQUAL(alone->request->disk_names[0], ITS_DISK);
		if (restores)
			CU_ASSERT(alone->request->restore->data->n_disks == 1 &&
				  alone->request->restore->data->elsewhere);
		alone_free(alone);
	}
}

static void test_writer_removed(void)
{
	struct alone *alone = with_vm(PHASE(RESTORING), 1, LOCAL_NODE_GONE);

	take_inventory(alone);
	CU_ASSERT(alone->request->restore->data->elsewhere);
	alone_free(alone);
}

static void tell_opened(struct alone *alone, Wire__DomainNews__State state, const char *disk)
{
	Wire__DomainNews news = WIRE__DOMAIN_NEWS__INIT;
	Wire__DomainRef ref = WIRE__DOMAIN_REF__INIT;
	char *name = (char *)disk;

	ref.uuid = state_vm(core_state(alone->core), VM)->uuid;
	news.domain = &ref;
	news.state = state;
	news.disk_names = &name;
	news.n_disk_names = 1;
	tell(alone, WIRE__AGENT_NEWS__BODY_DOMAIN, &news);
	go_on(alone);
}

static void test_arrival(void)
{
	for (int is_other = 0; is_other < 2; is_other++) {
		struct alone *alone = with_vm(PHASE(COPYING), 2, 2);

		take_inventory(alone);
		tell_opened(alone, WIRE__DOMAIN_NEWS__STATE__COMPLETE,
			    is_other ? OTHER_DISK : ITS_DISK);
		CU_ASSERT_EQUAL(alone->request->body_case == WIRE__AGENT_REQUEST__BODY_KILL,
				is_other);
		CU_ASSERT_EQUAL(state_vm(core_state(alone->core), VM)->owner, is_other ? 2 : 1);
		alone_free(alone);
	}
}

/* After its hand-over the source may boot, and have the disk under another name. */
static void test_source_forgets_disk(void)
{
	struct alone *alone = with_vm(PHASE(COPYING), 0, 2);
	Wire__Node source = WIRE__NODE__INIT;

	take_inventory(alone);
	tell_opened(alone, WIRE__DOMAIN_NEWS__STATE__INCOMING, ITS_DISK);
	source.id = 2;
	source.name = (char *)"n2";
	load(alone, WIRE__TABLE__TABLE_NODE, 2, &source.base);
	tell_opened(alone, WIRE__DOMAIN_NEWS__STATE__COMPLETE, ITS_DISK);
	CU_ASSERT_EQUAL(state_vm(core_state(alone->core), VM)->owner, 1);
	alone_free(alone);
}

UNIT_MAIN("clusterd/core/vm/passing_disks", { "saved", test_saved }, { "orders", test_orders },
	  { "writer removed", test_writer_removed }, { "arrival", test_arrival },
	  { "source forgets disk", test_source_forgets_disk })
