/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests whether VMs start elsewhere if their server loses its power, and its BMC with it. */
#include "clusterd/control/power_loss.h"
#include "tests/unit/said.h"
#include "tests/unit/control_fixture.h"
#include "tests/unit/unit.h"

#include <string.h>

static void load_fence(struct core *core, uint64_t id, const char *agent, bool tested)
{
	Wire__FenceTarget target = WIRE__FENCE_TARGET__INIT, *targets[] = { &target };
	Wire__Fence fence = WIRE__FENCE__INIT;

	target.node = 1;
	target.tested_ms = tested ? 4000 : 0;
	fence.id = id;
	fence.name = fence.agent = (char *)agent;
	fence.targets = targets;
	fence.n_targets = 1;
	control_fixture_load(core, WIRE__TABLE__TABLE_FENCE, id, &fence.base);
}

static void load_volume(struct core *core, const char *wwid)
{
	Wire__Volume volume = WIRE__VOLUME__INIT;

	volume.id = 80;
	volume.name = (char *)"data1";
	volume.target = (char *)"/clusterstorage/data1";
	volume.wwid = (char *)wwid;
	volume.driver = (char *)(*wwid ? "gfs2" : "dir");
	control_fixture_load(core, WIRE__TABLE__TABLE_VOLUME, volume.id, &volume.base);
}

static void test_proofs(void)
{
	static const struct {
		const char *first, *second;	/* agents of devices for n1 */
		bool second_tested;
		const char *wwid;		/* of the volume */
		size_t voters;
		const char *why;		/* "": it starts elsewhere */
	} cases[] = {
		{ "fence_ipmilan", NULL, false, "", 3, "settings set fence.self yes" },
		{ "fence_ipmilan", NULL, false, "", 2,
		  "waits for somebody who says so; add a power switch outside of the server" },
		{ "fence_ipmilan", "fence_redfish", true, "", 3, "so does fence_ipmilan" },
		{ "fence_ipmilan", "fence_apc", true, "", 3, "" },
		{ "fence_ipmilan", "fence_apc", false, "", 3, "so does fence_ipmilan" },
		{ "fence_apc", NULL, false, "", 3, "" },
		{ "fence_ipmilan", NULL, false, "3600", 3, "" },
		{ "fence_ipmilan", NULL, false, "3600", 2, "so does fence_ipmilan" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct core *core = control_fixture_core(0, 0);
		Wire__Essence essence = WIRE__ESSENCE__INIT;
		Wire__Disk disk = WIRE__DISK__INIT, *disks[] = { &disk };
		Wire__Vm vm = { .owner = 1, .essence = &essence, .together = (char *)"" };
		struct view_source source;
		char why[JUDGE_WHY_SIZE];
		bool covered;

		control_fixture_voters(core, cases[i].voters);
		control_fixture_host(core, 1, WIRE__NODE__STATE__UP, false);
		load_fence(core, 90, cases[i].first, true);
		if (cases[i].second)
			load_fence(core, 91, cases[i].second, cases[i].second_tested);
		load_volume(core, cases[i].wwid);
		disk.source = (char *)"/clusterstorage/data1/web1/vda.raw";
		essence.disks = disks;
		essence.n_disks = 1;
		source = control_fixture_source(core);
		covered = power_loss_is_covered(&source, &vm, why, sizeof(why));
		CU_ASSERT_EQUAL(covered, *cases[i].why == '\0');
		if (!strstr(said_words(why), cases[i].why) || covered != !*why)
			CU_FAIL(said_words(why));
		core_free(core);
	}
}

/* The LUN refuses the VM's writes, but nothing proves that its partner has ended. */
static void test_partner(void)
{
	struct core *core = control_fixture_core(0, 0);
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__Disk disk = WIRE__DISK__INIT, *disks[] = { &disk };
	Wire__Vm vm = { .owner = 1, .essence = &essence, .together = (char *)"t" };
	Wire__Vm partner = WIRE__VM__INIT;
	Wire__Holder holder = WIRE__HOLDER__INIT, *holders[] = { &holder };
	struct view_source source;
	char why[JUDGE_WHY_SIZE];

	control_fixture_voters(core, 3);
	control_fixture_host(core, 1, WIRE__NODE__STATE__UP, false);
	load_fence(core, 90, "fence_ipmilan", true);
	load_volume(core, "3600");
	disk.source = (char *)"/clusterstorage/data1/web1/vda.raw";
	essence.disks = disks;
	essence.n_disks = 1;
	source = control_fixture_source(core);
	CU_ASSERT(power_loss_is_covered(&source, &vm, why, sizeof(why)));
	partner.id = 70;
	partner.name = (char *)"partner";
	partner.together = vm.together;
	holder.node = 1;
	partner.maybe = holders;
	partner.n_maybe = 1;
	control_fixture_load(core, WIRE__TABLE__TABLE_VM, partner.id, &partner.base);
	CU_ASSERT_FALSE(power_loss_is_covered(&source, &vm, why, sizeof(why)));
	core_free(core);
}

UNIT_MAIN("clusterd/control/power_loss", { "proofs", test_proofs }, { "partner", test_partner })
