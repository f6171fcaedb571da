/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests what apply allows of templates and clones. */
#include "clusterd/core/vm/template.h"

#include <stdio.h>
#include <string.h>

#include "clusterd/core/state/feature.h"
#include "messages/cluster.h"
#include "messages/vm.h"
#include "tests/trace/world.h"
#include "tests/unit/unit.h"

#define BASE "/v/gold/vda.raw"

#define REFUSED(world, answer, message)                                                            \
	do {                                                                                       \
		answer;                                                                            \
		CU_ASSERT(said_has(world_verdict(world)->text, SAID(message)));                    \
	} while (0)

/* A VM that stays off; below and origin may be NULL. */
static void add(struct world *world, const char *name, const char *path, const char *below,
		Wire__VmOrigin *origin)
{
	static unsigned serial;
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__Disk disk = WIRE__DISK__INIT, *disks = &disk;
	Wire__VmAdd body = WIRE__VM_ADD__INIT;
	Wire__Vm vm = WIRE__VM__INIT;
	char uuid[40];

	snprintf(uuid, sizeof(uuid), "00000000-0000-0000-0000-%012u", ++serial);
	disk.target = (char *)"vda";
	disk.source = (char *)path;
	disk.chain = (char **)&below;
	disk.n_chain = below != NULL;
	essence.memory_mib = 512;
	essence.disks = &disks;
	essence.n_disks = 1;
	vm.name = (char *)name;
	vm.uuid = uuid;
	vm.xml = (char *)"<domain/>";
	vm.essence = &essence;
	body.vm = &vm;
	body.origin = origin;
	command.body_case = WIRE__COMMAND__BODY_VM_ADD;
	command.vm_add = &body;
	world_ask(world, 1, &command);
}

static Wire__VmOrigin origin_of(struct world *world, const char *name, bool linked)
{
	Wire__VmOrigin origin = WIRE__VM_ORIGIN__INIT;
	const Wire__Vm *vm = world_vm(world, name);

	origin.vm = vm->id;
	origin.generation = vm->generation;
	origin.digest = vm->essence->digest;
	origin.linked = linked;
	return origin;
}

static void remove_with_disks(struct world *world, const char *name)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmRemove body = WIRE__VM_REMOVE__INIT;

	body.name = (char *)name;
	body.with_disks = true;
	command.body_case = WIRE__COMMAND__BODY_VM_REMOVE;
	command.vm_remove = &body;
	world_ask(world, 1, &command);
}

static void want(struct world *world, const char *name, Wire__Vm__Wanted wanted)
{
	world_want(world, name, wanted);
	world_settle(world, 5000);
}

static void test_level_1(void)
{
	struct world *world = world_new(3);
	Wire__VmOrigin origin;

	add(world, "gold", BASE, NULL, NULL);
	origin = origin_of(world, "gold", false);
	REFUSED(world, world_set(world, "gold", "template", "yes"), MSG_VM_NO_SUCH_SETTING);
	REFUSED(world, add(world, "copy", "/v/copy", NULL, &origin), MSG_REQUEST_NEEDS_LEVEL);
	add(world, "thin", "/v/thin", BASE, NULL);
	remove_with_disks(world, "gold");
	CU_ASSERT_PTR_NULL(world_vm(world, "gold"));
	add(world, "writer", BASE, NULL, NULL);
	CU_ASSERT_PTR_NOT_NULL(world_vm(world, "writer"));
	world_free(world);
}

static void test_never_starts(void)
{
	struct world *world = world_new(3);

	world_raise_level(world, FEATURE_TEMPLATES);
	world_add_vm(world, "gold", 512);
	REFUSED(world, world_set(world, "gold", "template", "yes"), MSG_VM_TEMPLATE_NOT_OFF);
	world_settle(world, 5000);
	REFUSED(world, world_set(world, "gold", "template", "yes"), MSG_VM_TEMPLATE_NOT_OFF);
	want(world, "gold", WIRE__VM__WANTED__STOPPED);
	CU_ASSERT_STRING_EQUAL(world_set(world, "gold", "template", "yes"), "");
	REFUSED(world, world_want(world, "gold", WIRE__VM__WANTED__RUNNING), MSG_VM_IS_TEMPLATE);
	REFUSED(world, world_set(world, "gold", "managed", "no"), MSG_VM_TEMPLATE_UNMANAGED);
	world_kill_node(world, 2);
	world_start_node(world, 2);
	world_settle(world, 10000);
	CU_ASSERT_EQUAL(world_runs(world, "gold"), 0);
	CU_ASSERT_STRING_EQUAL(world_set(world, "gold", "template", "no"), "");
	want(world, "gold", WIRE__VM__WANTED__RUNNING);
	CU_ASSERT_NOT_EQUAL(world_runs(world, "gold"), 0);
	world_free(world);
}

/* The released versions accept this, so a refusal would part the nodes' records. */
static void test_settings_while_found_running(void)
{
	struct world *world = world_new(3);

	world_raise_level(world, FEATURE_TEMPLATES);
	world_add_vm(world, "gold", 512);
	world_settle(world, 5000);
	want(world, "gold", WIRE__VM__WANTED__STOPPED);
	CU_ASSERT_STRING_EQUAL(world_set(world, "gold", "template", "yes"), "");
	world_run_by_hand(world, 2, "gold", true);
	for (int i = 0; i < 10000 && world_vm(world, "gold")->phase == WIRE__VM__PHASE__OFF; i++)
		world_tick(world);
	world_hang_libvirt(world, 2, true);
	CU_ASSERT_STRING_EQUAL(world_set(world, "gold", "priority", "low"), "");
	CU_ASSERT_NOT_EQUAL(world_vm(world, "gold")->phase, WIRE__VM__PHASE__OFF);
	world_free(world);
}

static void test_source_changes(void)
{
	struct world *world = world_new(3);
	Wire__VmOrigin origin;

	world_raise_level(world, FEATURE_TEMPLATES);
	world_add_vm(world, "web", 512);
	world_settle(world, 5000);
	origin = origin_of(world, "web", false);
	REFUSED(world, add(world, "copy", "/v/copy", NULL, &origin), MSG_VM_CLONE_NOT_OFF);
	want(world, "web", WIRE__VM__WANTED__STOPPED);

	origin = origin_of(world, "web", false);
	want(world, "web", WIRE__VM__WANTED__RUNNING);
	want(world, "web", WIRE__VM__WANTED__STOPPED);
	REFUSED(world, add(world, "copy", "/v/copy", NULL, &origin), MSG_VM_CLONE_STALE);

	origin = origin_of(world, "web", false);
	origin.digest++;
	REFUSED(world, add(world, "copy", "/v/copy", NULL, &origin), MSG_VM_CLONE_STALE);

	origin = origin_of(world, "web", false);
	world_set(world, "web", "drain", "stop");
	world_set(world, "web", "on_hang", "reset");
	world_raise_level(world, FEATURE_WAIT_LIMITS);
	world_set(world, "web", "max_cpu_wait", "5%");
	world_set(world, "web", "max_memory_wait", "2%");
	add(world, "copy", "/v/copy", NULL, &origin);
	CU_ASSERT_PTR_NOT_NULL_FATAL(world_vm(world, "copy"));
	CU_ASSERT_EQUAL(world_vm(world, "copy")->drain, WIRE__VM__DRAIN__STOP);
	CU_ASSERT_STRING_EQUAL(world_vm(world, "copy")->on_hang, "reset");
	CU_ASSERT_EQUAL(world_vm(world, "copy")->max_cpu_wait, 5);
	CU_ASSERT_EQUAL(world_vm(world, "copy")->max_memory_wait, 2);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_VM_CLONED, "source=web"), 1);

	world_remove_vm(world, "web");
	REFUSED(world, add(world, "late", "/v/late", NULL, &origin), MSG_VM_CLONE_STALE);
	world_free(world);
}

static void test_may_run_unseen(void)
{
	struct world *world = world_new(3);
	Wire__VmOrigin origin;

	world_raise_level(world, FEATURE_TEMPLATES);
	world_kill_daemon(world, 3);
	for (int i = 0; i < 100000 && state_node(core_state(world_core(world, 1)), 3)->state ==
					      WIRE__NODE__STATE__UP; i++)
		world_tick(world);
	add(world, "gold", BASE, NULL, NULL);
	origin = origin_of(world, "gold", false);
	REFUSED(world, add(world, "copy", "/v/copy", NULL, &origin), MSG_VM_COPY_UNCHECKED);
	REFUSED(world, world_set(world, "gold", "template", "yes"), MSG_VM_COPY_UNCHECKED);
	world_start_daemon(world, 3);
	world_settle(world, 10000);
	CU_ASSERT_STRING_EQUAL(world_set(world, "gold", "template", "yes"), "");
	world_free(world);
}

static void test_linked(void)
{
	struct world *world = world_new(3);
	Wire__VmOrigin origin;

	world_raise_level(world, FEATURE_TEMPLATES);
	add(world, "gold", BASE, NULL, NULL);
	origin = origin_of(world, "gold", true);
	REFUSED(world, add(world, "thin", "/v/thin", BASE, &origin), MSG_VM_CLONE_NO_TEMPLATE);
	world_set(world, "gold", "template", "yes");
	add(world, "thin", "/v/thin", BASE, &origin);
	CU_ASSERT_PTR_NOT_NULL_FATAL(world_vm(world, "thin"));
	CU_ASSERT_FALSE(world_vm(world, "thin")->is_template);
	REFUSED(world, world_set(world, "gold", "template", "no"), MSG_VM_TEMPLATE_IN_USE);
	REFUSED(world, remove_with_disks(world, "gold"), MSG_VM_TEMPLATE_IN_USE);
	CU_ASSERT_STRING_EQUAL(world_set(world, "gold", "notes", "in use"), "");

	/* The image stays guarded without its template. */
	world_remove_vm(world, "gold");
	REFUSED(world, add(world, "writer", BASE, NULL, NULL), MSG_VM_IMAGE_IS_BASE);
	world_remove_vm(world, "thin");
	add(world, "writer", BASE, NULL, NULL);
	CU_ASSERT_PTR_NOT_NULL(world_vm(world, "writer"));
	world_free(world);
}

UNIT_MAIN("clusterd/core/vm/template", { "level 1", test_level_1 },
	  { "never starts", test_never_starts },
	  { "settings while found running", test_settings_while_found_running },
	  { "source changes", test_source_changes },
	  { "may run unseen", test_may_run_unseen }, { "linked", test_linked })
