/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which obstacles to a live migration are reported. */
#include "clusterd/control/live_migration.h"

#include <string.h>

#include "clusterd/core/placement/load_reports.h"
#include "tests/unit/said.h"
#include "tests/unit/control_fixture.h"
#include "tests/unit/unit.h"

static void hear(struct loads *loads, const struct state *state, const Wire__Vm *vm,
		 const char *snapshot)
{
	Wire__Load load = WIRE__LOAD__INIT;
	Wire__GuestLoad guest = WIRE__GUEST_LOAD__INIT, *guests[] = { &guest };

	guest.vm = vm->id;
	guest.snapshot = (char *)snapshot;
	load.guests = guests;
	load.n_guests = 1;
	loads_hear(loads, state, vm->owner, &load, 1000);
}

/* Obstacles from the definition and from libvirt; none matters for a VM that is off. */
static void test_obstacles(void)
{
	static const struct {
		const char *device, *nic, *snapshot;
		bool off;
		const char *says;		/* NULL: nothing */
	} cases[] = {
		{ "rng virtio random", "bridge", "", false, NULL },
		{ "filesystem /srv/a a", "bridge", "", false, "<filesystem>), which may not let" },
		{ "filesystem /srv/a a", "bridge", "", true, NULL },
		{ "shmem a", "bridge", "", false, "<shmem>" },
		{ "rng virtio random", "vhostuser", "", false, "(vhost-user)" },
		{ "filesystem /srv/a a", "bridge", "before", false,
		  "its snapshot 'before' on record, and moves no guest live that has one: "
		  "clusterctl vm migrate web0 NODE --quick" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct core *core = control_fixture_core(1, 10);
		struct view_source source = control_fixture_source(core);
		Wire__Vm vm = *state_vm_named(source.state, "web0");
		Wire__Essence essence = WIRE__ESSENCE__INIT;
		Wire__Nic nic = WIRE__NIC__INIT, *nics[] = { &nic };
		char *devices[] = { (char *)cases[i].device };
		_cleanup_(buf_free) struct buf out = { 0 };
		struct loads loads = { 0 };

		nic.kind = (char *)cases[i].nic;
		essence.devices = devices;
		essence.nics = nics;
		essence.n_devices = essence.n_nics = 1;
		vm.essence = &essence;
		vm.phase = cases[i].off ? WIRE__VM__PHASE__OFF : WIRE__VM__PHASE__RUN;
		hear(&loads, source.state, &vm, cases[i].snapshot);
		source.busy.loads = &loads;
		source.busy.now_ms = 1000;
		CU_ASSERT_EQUAL(live_obstacle(&source, &vm, &out), cases[i].says != NULL);
		CU_ASSERT_PTR_NOT_NULL(
			strstr(said_words(buf_str(&out)), cases[i].says ? cases[i].says : ""));
		loads_free(&loads);
		core_free(core);
	}
}

UNIT_MAIN("clusterd/control/live_migration", { "obstacles", test_obstacles })
