/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which proofs of death are available for a node: n1, which bmc1 can fence. */
#include "clusterd/core/fencing/proof.h"

#include <string.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "tests/unit/control_fixture.h"
#include "tests/unit/unit.h"

static void load_node(struct core *core, uint32_t lease_ms, uint64_t unreset_ms)
{
	Wire__SelfFence lease = WIRE__SELF_FENCE__INIT;
	Wire__Node node = WIRE__NODE__INIT;

	lease.lease_ms = lease_ms;
	node.id = 1;
	node.name = (char *)"n1";
	node.state = WIRE__NODE__STATE__UP;
	node.unreset_ms = unreset_ms;
	node.self_fence = lease_ms ? &lease : NULL;
	control_fixture_load(core, WIRE__TABLE__TABLE_NODE, 1, &node.base);
}

static void load_volume(struct core *core, const char *wwid, Wire__Volume__State state)
{
	Wire__Volume volume = WIRE__VOLUME__INIT;

	volume.id = 80;
	volume.name = (char *)"data1";
	volume.wwid = (char *)wwid;
	volume.state = state;
	control_fixture_load(core, WIRE__TABLE__TABLE_VOLUME, volume.id, &volume.base);
}

static void test_sources(void)
{
	static const struct {
		uint32_t node;
		size_t voters;
		uint32_t lease_ms;
		uint64_t unreset_ms;
		const char *wwid;
		Wire__Volume__State state;
		const char *sources;
		bool needs_no_device;
	} cases[] = {
		{ 1, 3, 0, 0, "", WIRE__VOLUME__STATE__ONLINE, "bmc1 (bmc1)", false },
		{ 2, 3, 0, 0, "", WIRE__VOLUME__STATE__ONLINE, "", false },
		{ 1, 3, 9000, 0, "", WIRE__VOLUME__STATE__ONLINE,
		  "bmc1 (bmc1), its own watchdog (self)", true },
		/* Its watchdog was to reset it, and did not. */
		{ 1, 3, 9000, 5, "", WIRE__VOLUME__STATE__ONLINE, "bmc1 (bmc1)", false },
		{ 2, 3, 0, 0, "naa.6", WIRE__VOLUME__STATE__ONLINE,
		  "reservations of volume data1 (array)", false },
		{ 2, 3, 0, 0, "naa.6", WIRE__VOLUME__STATE__OFFLINE, "", false },
		/* One of two voters is no majority, and can have no node cut off. */
		{ 2, 2, 0, 0, "naa.6", WIRE__VOLUME__STATE__ONLINE, "", false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct core *core = control_fixture_core(0, 0);
		const struct state *state = control_fixture_source(core).state;
		_cleanup_(buf_free) struct buf found = { 0 };
		struct proof_source source = { 0 };
		const Wire__Node *node;

		control_fixture_voters(core, cases[i].voters);
		load_node(core, cases[i].lease_ms, cases[i].unreset_ms);
		load_volume(core, cases[i].wwid, cases[i].state);
		node = state_node(state, cases[i].node);
		while (proof_next(state, node, &source))
			buf_printf(&found, "%s%s%s (%s)", found.len ? ", " : "", source.label,
				   source.name, source.shared);
		CU_ASSERT_STRING_EQUAL(buf_str(&found), cases[i].sources);
		CU_ASSERT_EQUAL(proof_needs_no_device(state, node), cases[i].needs_no_device);
		core_free(core);
	}
}

UNIT_MAIN("clusterd/core/fencing/proof", { "sources", test_sources })
