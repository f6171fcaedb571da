/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests tags, unique MAC addresses and new names of VMs. */
#include "clusterd/core/vm/identity.h"

#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "clusterd/core/state/feature.h"
#include "messages/cluster.h"
#include "messages/vm.h"
#include "tests/trace/world.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

#define MAC "52:54:00:aa:00:01"

static void test_tag_changes(void)
{
	static const struct {
		const char *before, *change, *after;	/* NULL: refused */
	} cases[] = {
		{ "", "web,prod", "prod,web" },
		{ "db", "web,web", "web" },
		{ "db,web", "", "" },
		{ "db,web", "+prod,-db,-none", "prod,web" },
		{ "web", "+web", "web" },
		{ "web", "+a,b", NULL },
		{ "web", "a,+b", NULL },
		{ "web", "+", NULL },
		{ "", "a,,b", NULL },
		{ "", "a b", NULL },
		{ "", "abcdefghijklmnopqrstuvwxyz01234", NULL },
		{ "a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p", "+q", NULL },
		{ "a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p", "+q,-a", "b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(buf_free) struct buf after = { 0 };

		CU_ASSERT_EQUAL(identity_change_tags(cases[i].before, cases[i].change, &after),
				cases[i].after != NULL);
		CU_ASSERT_STRING_EQUAL(buf_str(&after), cases[i].after ? cases[i].after : "");
	}
}

/* Few tags, but more bytes than a record has for them. */
static void test_long_tags(void)
{
	_cleanup_(buf_free) struct buf eight = { 0 }, after = { 0 };

	for (int i = 0; i < 8; i++)
		buf_printf(&eight, "%s%030d", i ? "," : "", i);
	CU_ASSERT(identity_change_tags(buf_str(&eight), "+1234567", &after));
	CU_ASSERT_EQUAL(after.len, 255);
	CU_ASSERT_FALSE(identity_change_tags(buf_str(&eight), "+12345678", &after));
}

/* A VM that stays off; mac and variables may be NULL. */
static const char *add(struct world *world, const char *name, const char *mac,
		       const char *variables)
{
	static unsigned serial;
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__Nic nic = WIRE__NIC__INIT, *nics = &nic;
	Wire__VmAdd body = WIRE__VM_ADD__INIT;
	Wire__Vm vm = WIRE__VM__INIT;
	char uuid[40];

	snprintf(uuid, sizeof(uuid), "00000000-0000-0000-0000-%012u", ++serial);
	nic.kind = (char *)"user";
	nic.mac = (char *)mac;
	essence.memory_mib = 512;
	essence.nics = &nics;
	essence.n_nics = mac != NULL;
	essence.state = (char **)&variables;
	essence.n_state = variables != NULL;
	vm.name = (char *)name;
	vm.uuid = uuid;
	vm.xml = (char *)"<domain/>";
	vm.essence = &essence;
	body.vm = &vm;
	command.body_case = WIRE__COMMAND__BODY_VM_ADD;
	command.vm_add = &body;
	return world_ask(world, 1, &command);
}

/* It gets the hardware of `like`. */
static const char *edit(struct world *world, const char *name, const char *like,
			const char *new_name)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmEdit body = WIRE__VM_EDIT__INIT;
	_cleanup_(wire_freep) Wire__Essence *essence =
		wire_dup(&world_vm(world, like)->essence->base);

	body.name = (char *)name;
	body.new_name = (char *)new_name;
	body.xml = (char *)"<domain></domain>";
	body.essence = essence;
	command.body_case = WIRE__COMMAND__BODY_VM_EDIT;
	command.vm_edit = &body;
	return world_ask(world, 1, &command);
}

static const char *give_name(struct world *world, const char *name, const char *new_name)
{
	return edit(world, name, name, new_name);
}

#define REFUSED(world, answer, message)                                                            \
	do {                                                                                       \
		answer;                                                                            \
		CU_ASSERT(said_has(world_verdict(world)->text, SAID(message)));                    \
	} while (0)

static void test_tags(void)
{
	struct world *world = world_new(3);

	add(world, "a", NULL, NULL);
	REFUSED(world, world_set(world, "a", "tags", "web"), MSG_VM_NO_SUCH_SETTING);
	world_raise_level(world, FEATURE_TAGS);
	CU_ASSERT_STRING_EQUAL(world_set(world, "a", "tags", "web,db"), "");
	CU_ASSERT_STRING_EQUAL(world_set(world, "a", "tags", "-db,+prod"), "");
	REFUSED(world, world_set(world, "a", "tags", "a b"), MSG_VM_TAGS_INVALID);
	CU_ASSERT_STRING_EQUAL(world_set(world, "a", "notes", "ask Accounts first"), "");
	world_kill_daemon(world, 1);
	world_start_daemon(world, 1);
	world_settle(world, 5000);
	CU_ASSERT_STRING_EQUAL(world_vm(world, "a")->tags, "prod,web");
	CU_ASSERT_STRING_EQUAL(world_vm(world, "a")->notes, "ask Accounts first");
	world_free(world);
}

static void test_macs(void)
{
	struct world *world = world_new(3);

	add(world, "a", MAC, NULL);
	add(world, "twin", MAC, NULL);
	CU_ASSERT_PTR_NOT_NULL_FATAL(world_vm(world, "twin"));
	world_raise_level(world, FEATURE_UNIQUE_MACS);
	REFUSED(world, add(world, "b", "52:54:00:AA:00:01", NULL), MSG_VM_MAC_IN_USE);
	add(world, "b", "52:54:00:aa:00:02", NULL);
	REFUSED(world, edit(world, "b", "a", ""), MSG_VM_MAC_IN_USE);
	/* Those that shared an address before can still be edited. */
	CU_ASSERT_STRING_EQUAL(edit(world, "twin", "twin", ""), "");
	world_free(world);
}

static void test_rename(void)
{
	struct world *world = world_new(3);
	uint64_t id;

	add(world, "a", MAC, "/v/a_VARS.fd");
	world_add_vm(world, "b", 512);
	world_settle(world, 5000);
	id = world_vm(world, "a")->id;
	REFUSED(world, give_name(world, "a", "c"), MSG_REQUEST_NEEDS_LEVEL);
	world_raise_level(world, FEATURE_TAGS);
	REFUSED(world, give_name(world, "a", "b"), MSG_VM_NAME_TAKEN);
	REFUSED(world, give_name(world, "a", world_vm(world, "b")->uuid), MSG_VM_NAME_TAKEN);
	REFUSED(world, give_name(world, "b", "c"), MSG_VM_RENAME_NOT_OFF);
	CU_ASSERT_STRING_EQUAL(give_name(world, "a", "c"), "");
	CU_ASSERT_PTR_NULL(world_vm(world, "a"));
	CU_ASSERT_EQUAL(world_vm(world, "c")->id, id);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_VM_RENAMED, "from=a", "to=c"), 2);
	REFUSED(world, add(world, "a", NULL, "/v/a_VARS.fd"), MSG_VM_STATE_OF_RENAMED);
	add(world, "a", NULL, "/v/a/a_VARS.fd");
	CU_ASSERT_PTR_NOT_NULL(world_vm(world, "a"));
	world_set(world, "c", "managed", "no");
	REFUSED(world, give_name(world, "c", "d"), MSG_VM_RENAME_UNMANAGED);
	world_free(world);
}

/* Its node is lost, so it may still run there under its name. */
static void test_rename_unknown(void)
{
	struct world *world = world_new(3);

	world_raise_level(world, FEATURE_TAGS);
	world_add_vm(world, "a", 512);
	world_settle(world, 5000);
	world_move(world, "a", 3, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 5000);
	world_fence_fails(world, "no answer");
	world_split(world, 1u << 2);
	world_settle(world, 10000);
	world_want(world, "a", WIRE__VM__WANTED__STOPPED);
	REFUSED(world, give_name(world, "a", "b"), MSG_VM_RENAME_NOT_OFF);
	world_free(world);
}

static void test_former_names(void)
{
	static const char *const names[] = { "a", "b", "a", "c", "d", "e", "f" };
	struct world *world = world_new(3);
	const Wire__Vm *vm;

	world_raise_level(world, FEATURE_TAGS);
	add(world, "a", NULL, NULL);
	for (size_t i = 1; i < ARRAY_SIZE(names); i++)
		CU_ASSERT_STRING_EQUAL(give_name(world, names[i - 1], names[i]), "");
	vm = world_vm(world, "f");
	CU_ASSERT_EQUAL_FATAL(vm->n_former_names, 4);
	CU_ASSERT_STRING_EQUAL(vm->former_names[0], "a");
	CU_ASSERT_STRING_EQUAL(vm->former_names[1], "c");
	CU_ASSERT_STRING_EQUAL(vm->former_names[3], "e");
	world_free(world);
}

UNIT_MAIN("clusterd/core/vm/identity", { "tag changes", test_tag_changes },
	  { "long tags", test_long_tags }, { "tags", test_tags }, { "macs", test_macs },
	  { "rename", test_rename }, { "rename unknown", test_rename_unknown },
	  { "former names", test_former_names })
