/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A cluster with the VM of tests/trace/images.h, for the tests of snapshots and of moving disks. */
#ifndef TESTS_UNIT_CLUSTERD_CORE_VM_IMAGES_WORLD_H
#define TESTS_UNIT_CLUSTERD_CORE_VM_IMAGES_WORLD_H

#include "clusterd/control/command/command.h"
#include "clusterd/core/state/feature.h"
#include "tests/trace/images.h"
#include "tests/trace/world.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

#define VM IMAGES_VM
#define DISK(target) DISK_AS(target, target)
#define DISK_AS(file, target)                                                                      \
	"<disk type='file' device='disk'><driver name='qemu' type='raw'/>"                         \
	"<source file='/clusterstorage/shared/" file ".raw'/>"                                     \
	"<target dev='" target "' bus='virtio'/></disk>"
#define DEFINITION(disks)                                                                          \
	"<domain type='qemu'><name>" VM "</name><uuid>00000000-0000-4000-8000-000000000033</uuid>" \
	"<memory unit='MiB'>64</memory><os><type arch='x86_64' machine='pc'>hvm</type></os>"       \
	"<devices>" disks "</devices></domain>"
#define BOTH_DISKS DEFINITION(DISK("vda") DISK("vdb"))
#define CODE(x) WIRE__AGENT_REPLY__CODE__##x
#define STEP(x) WIRE__DOM_SNAPSHOT__STEP__##x
#define REFUSED(answer, message) CU_ASSERT(said_has(answer, SAID(message)))

/* The refusal, or "". Takes the request over. */
static inline const char *request(struct world *world, const char *verb, json_t *json)
{
	static struct api_error refusal;
	static uint64_t serial = UINT64_C(1) << 32; /* the world numbers its own from 1 */
	const struct command_source source = { .state = core_state(world_core(world, 1)), .node = 1,
					       .random = ++serial, .who = "admin" };
	_cleanup_(wire_freep) Wire__Command *command = NULL;
	int r;

	json_object_set_new(json, "do", json_string(verb));
	r = command_make(verb, json, &source, &command, &refusal);
	json_decref(json);
	if (r < 0)
		return refusal.text;
	free(command->who);
	world_ask(world, 1, command);
	command->who = (char *)protobuf_c_empty_string;
	return world_verdict(world)->code == WIRE__VERDICT__CODE__OK ? ""
								     : world_verdict(world)->text;
}

static inline void want(struct world *world, Wire__Vm__Wanted wanted)
{
	world_want(world, VM, wanted);
	world_settle(world, 1000);
}

static inline const Wire__Operation *last_operation(struct world *world)
{
	const struct state *state = core_state(world_core(world, 1));

	return state_at(state, WIRE__TABLE__TABLE_OPERATION,
			state_count(state, WIRE__TABLE__TABLE_OPERATION) - 1);
}

/* It runs on n2. */
static inline struct world *world_with_images(void)
{
	struct world *world = world_new(3);

	images_reset("/clusterstorage/shared/vda.raw", "/clusterstorage/shared/vdb.raw");
	world_raise_level(world, FEATURE_SNAPSHOTS);
	CU_ASSERT_STRING_EQUAL(request(world, "vm-add", json_pack("{s:s,s:[s]}", "xml", BOTH_DISKS,
								  "preferred_owners", "n2")), "");
	world_settle(world, 1000);
	CU_ASSERT_FATAL(world_has(world, VM, 2));
	return world;
}

enum death { NODE, DAEMON, AGENT, GUEST, STOP, DEATHS };

static inline void strike(struct world *world, enum death death)
{
	const Wire__Vm *vm = world_vm(world, VM);

	if (death == NODE)
		world_kill_node(world, 2);
	else if (death == AGENT)
		world_kill_agent(world, 2);
	else if (death == STOP)
		world_want(world, VM, WIRE__VM__WANTED__STOPPED);
	else if (death == GUEST && vm->phase == WIRE__VM__PHASE__RUN)
		world_copy_ends(world, VM, 2, WIRE__VM_REPORT__CAUSE__CRASHED);
	if (death != DAEMON)
		return;
	world_kill_daemon(world, 2);
	world_start_daemon(world, 2);
}

#endif
