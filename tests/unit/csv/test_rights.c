/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the volume state machine with obedient nodes: its decisions, their order, its invariants.
 */
#include "csv/rights.h"

#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "tests/unit/unit.h"

enum { NODES = 4 };

struct world {
	struct volume_rights_view view;
	struct volume_node nodes[NODES];
	uint64_t random;
};

static void begin(struct world *world)
{
	memset(world, 0, sizeof(*world));
	world->view =
		(struct volume_rights_view){ .cuts = true, .nodes = world->nodes, .nodes_n = 3 };
	for (uint32_t i = 0; i < NODES; i++)
		world->nodes[i] = (struct volume_node){ .id = i + 1, .wanted = true, .here = true };
}

static struct volume_node *node(struct world *world, uint32_t id)
{
	return &world->nodes[id - 1];
}

/* As apply does. */
static void carry_out(struct world *world, const struct volume_decision *d)
{
	struct volume_node *one = d->node ? node(world, d->node) : NULL;

	switch (d->step) {
	case VOLUME_STEP_ADMIT:
		one->right = VOLUME_ADMITTED;
		one->same_life = true;
		one->let_go = false;
		break;
	case VOLUME_STEP_CUT:
		CU_ASSERT_EQUAL(one->right, VOLUME_ADMITTED);
		CU_ASSERT_NOT_EQUAL(one->id, world->view.owner);
		one->right = VOLUME_CUTTING;
		break;
	case VOLUME_STEP_GONE:
		CU_ASSERT(one->let_go || one->dead || (world->view.untaken && one->lost));
		one->right = VOLUME_NONE;
		if (world->view.owner == one->id)
			world->view.owner = 0;
		break;
	case VOLUME_STEP_OWNER:
		CU_ASSERT_EQUAL(one->right, VOLUME_ADMITTED);
		world->view.owner = one->id;
		break;
	case VOLUME_STEP_STATE:
		world->view.state = d->state;
		break;
	case VOLUME_STEP_NOTHING:
		break;
	}
}

/* The nodes that are present act on their part of the record. */
static void obey(struct world *world)
{
	const struct volume_node *owner =
		world->view.owner ? node(world, world->view.owner) : NULL;
	unsigned holding = 0;

	for (size_t i = 0; i < world->view.nodes_n; i++)
		holding += world->nodes[i].right == VOLUME_ADMITTED ||
			   world->nodes[i].right == VOLUME_CUTTING;
	for (size_t i = 0; i < world->view.nodes_n; i++) {
		struct volume_node *one = &world->nodes[i];
		bool online = world->view.want == VOLUME_WANT_ONLINE && one->wanted;

		if (one->right == VOLUME_CUTTING && owner && owner->here)
			one->right = VOLUME_CUT;
		if (!one->here)
			continue;
		if (one->right == VOLUME_ADMITTED && one->same_life && !one->let_go && online) {
			one->access = VOLUME_DIRECT;
		} else if (one->right != VOLUME_CUT || !one->same_life) {
			one->access = VOLUME_ATTACHED;
			one->let_go |= !online && (one->id != world->view.owner || holding == 1);
		}
	}
}

static void say(const struct volume_decision *d, struct buf *out)
{
	static const char *const steps[] = { "", "admit", "cut", "gone", "owner" };
	static const char *const states[] = { "offline", "pending", "online", "maintenance",
					      "failed" };

	if (out->len)
		buf_append_str(out, " ");
	if (d->step == VOLUME_STEP_STATE)
		buf_append_str(out, states[d->state]);
	else
		buf_printf(out, "%s%u", steps[d->step], d->node);
}

/* Until nothing is to be done; what was decided, in words. */
static void expect(struct world *world, const char *expected)
{
	_cleanup_(buf_free) struct buf story = { 0 };

	for (int i = 0; i < 100; i++) {
		struct volume_decision d = volume_decide(&world->view);

		if (d.step != VOLUME_STEP_NOTHING)
			say(&d, &story);
		carry_out(world, &d);
		obey(world);
		if (d.step == VOLUME_STEP_NOTHING &&
		    volume_decide(&world->view).step == VOLUME_STEP_NOTHING)
			break;
	}
	if (strcmp(buf_str(&story), expected) != 0) {
		printf("expected: %s\nwas:      %s\n", expected, buf_str(&story));
		CU_FAIL("another story");
	}
}

/* A LUN that no node reaches can be released by all, though its owner can cut none off there. */
static void test_never_reached(void)
{
	struct volume_decision d;
	struct world world;

	begin(&world);
	world.view.want = VOLUME_WANT_OFFLINE;
	world.view.state = VOLUME_PENDING;
	world.view.owner = 2;
	for (uint32_t id = 1; id <= 3; id++) {
		node(&world, id)->right = id == 3 ? VOLUME_CUTTING : VOLUME_ADMITTED;
		node(&world, id)->same_life = true;
		node(&world, id)->let_go = id != 2;
	}
	node(&world, 2)->access = VOLUME_NO_ACCESS;
	for (uint32_t id = 1; id <= 3; id += 2) {
		d = volume_decide(&world.view);
		CU_ASSERT_EQUAL(d.step, VOLUME_STEP_GONE);
		CU_ASSERT_EQUAL(d.node, id);
		carry_out(&world, &d);
	}
	/* With no node left to cut off it lets go itself. */
	node(&world, 2)->let_go = true;
	node(&world, 2)->access = VOLUME_DETACHED;
	expect(&world, "gone2 offline");
}

/* Two that make the volume at the same time would write over each other. */
static void test_making(void)
{
	struct world world;

	begin(&world);
	world.view.making = true;
	expect(&world, "admit1 owner1 admit2 admit3 online");
	node(&world, 1)->access = VOLUME_NO_ACCESS;
	CU_ASSERT_EQUAL(volume_decide(&world.view).step, VOLUME_STEP_NOTHING);
	node(&world, 1)->here = false;
	CU_ASSERT_EQUAL(volume_decide(&world.view).step, VOLUME_STEP_NOTHING);
	node(&world, 1)->lost = true;
	expect(&world, "owner2 cut1");
	/* Any node can own a volume that is made already. */
	begin(&world);
	expect(&world, "admit1 owner1 admit2 admit3 online");
	node(&world, 1)->access = VOLUME_NO_ACCESS;
	CU_ASSERT_EQUAL(volume_decide(&world.view).step, VOLUME_STEP_OWNER);
}

static void test_life(void)
{
	struct world world;

	begin(&world);
	expect(&world, "admit1 owner1 admit2 admit3 online");
	/* One dies, and is cut off; when it has booted, it is admitted again. */
	node(&world, 2)->here = false;
	node(&world, 2)->lost = true;
	expect(&world, "cut2");
	CU_ASSERT_EQUAL(node(&world, 2)->right, VOLUME_CUT);
	node(&world, 2)->lost = false;
	node(&world, 2)->here = true;
	expect(&world, "");
	node(&world, 2)->same_life = false;
	expect(&world, "admit2");
	/* The owner dies. */
	node(&world, 1)->here = false;
	node(&world, 1)->lost = true;
	expect(&world, "owner2 cut1");
	/* And the volume is taken from all; the owner goes last. */
	world.view.want = VOLUME_WANT_OFFLINE;
	expect(&world, "cut3 gone2 offline");
}

static void test_alone(void)
{
	struct world world;

	begin(&world);
	node(&world, 2)->here = node(&world, 3)->here = false;
	expect(&world, "admit1 owner1 online");
	/* It dies: another node must be admitted first to cut it off. */
	node(&world, 1)->here = false;
	node(&world, 1)->lost = true;
	node(&world, 2)->here = true;
	expect(&world, "admit2 owner2 cut1");
}

/* The node that was to cut it off is gone for good, and no other could do so. */
static void test_no_node_cuts(void)
{
	struct world world;

	begin(&world);
	world.view.nodes_n = 2;
	expect(&world, "admit1 owner1 admit2 online");
	node(&world, 2)->right = VOLUME_CUTTING;
	node(&world, 2)->same_life = false;
	node(&world, 1)->here = false;
	node(&world, 1)->lost = true;
	expect(&world, "admit2 owner2 cut1");
}

/* It does not reuse a right that it has let go: it gets a new one. */
static void test_let_go(void)
{
	struct world world;

	begin(&world);
	expect(&world, "admit1 owner1 admit2 admit3 online");
	node(&world, 2)->let_go = true;
	expect(&world, "admit2");
	node(&world, 1)->let_go = true;
	expect(&world, "owner2 admit1");
}

/* No key of this cluster is registered there: the owner has nothing to cut off. */
static void test_untaken(void)
{
	struct world world;

	begin(&world);
	world.view.untaken = true;
	expect(&world, "admit1 owner1 admit2 admit3 online");
	node(&world, 3)->here = false;
	node(&world, 3)->lost = true;
	expect(&world, "gone3");
	/* When it is being taken over, there may be one. */
	node(&world, 2)->here = false;
	node(&world, 2)->lost = true;
	world.view.making = true;
	expect(&world, "cut2");
}

/* A file server cuts no node off: only one that is dead or has let go is out of it. */
static void test_without_cutting(void)
{
	struct world world;

	begin(&world);
	world.view.cuts = false;
	expect(&world, "admit1 owner1 admit2 admit3 online");
	node(&world, 3)->here = false;
	node(&world, 3)->lost = true;
	expect(&world, "");
	node(&world, 3)->lost = false;
	node(&world, 3)->dead = true;
	expect(&world, "gone3");
	world.view.want = VOLUME_WANT_OFFLINE;
	expect(&world, "gone2 gone1 offline");
}

static uint32_t draw(struct world *world, uint32_t below)
{
	world->random = world->random * UINT64_C(6364136223846793005) + 1442695040888963407;
	return (uint32_t)(world->random >> 33) % below;
}

/* After any events, the nodes that are here and well have it in the end, and one owns it. */
static void test_random_faults(void)
{
	struct world world;

	for (unsigned seed = 0; seed < 2000; seed++) {
		begin(&world);
		world.random = seed;
		for (int i = 0; i < 30; i++) {
			struct volume_node *one = &world.nodes[draw(&world, 3)];
			struct volume_decision d;

			switch (draw(&world, 6)) {
			case 0:
				one->here = false;
				one->lost = true;
				break;
			case 1:
				one->dead = one->lost;
				break;
			case 2:
				one->same_life &= !one->lost && !one->dead;
				one->here = true;
				one->lost = one->dead = false;
				break;
			case 3:
				world.view.want = (enum volume_want)draw(&world, 3);
				break;
			default:
				d = volume_decide(&world.view);
				carry_out(&world, &d);
				obey(&world);
			}
		}
		world.view.want = VOLUME_WANT_ONLINE;
		for (size_t i = 0; i < 3; i++) {
			world.nodes[i].same_life = false;
			world.nodes[i].here = true;
			world.nodes[i].lost = world.nodes[i].dead = false;
		}
		for (int i = 0; i < 100; i++) {
			struct volume_decision d = volume_decide(&world.view);

			carry_out(&world, &d);
			obey(&world);
		}
		CU_ASSERT_EQUAL(world.view.state, VOLUME_ONLINE);
		CU_ASSERT(world.view.owner != 0);
		for (size_t i = 0; i < 3; i++)
			CU_ASSERT_EQUAL(world.nodes[i].access, VOLUME_DIRECT);
	}
}

/* It owned the volume, and has no way to it any more; others have. */
static void test_stranded(void)
{
	struct world world;

	begin(&world);
	expect(&world, "admit1 owner1 admit2 admit3 online");
	node(&world, 1)->access = VOLUME_PAUSED;
	node(&world, 1)->stranded = true;
	expect(&world, "owner2 cut1");
	CU_ASSERT_EQUAL(node(&world, 1)->right, VOLUME_CUT);
	/* Its path is back, and it has let go what it had. */
	node(&world, 1)->stranded = false;
	node(&world, 1)->let_go = true;
	expect(&world, "admit1");
}

UNIT_MAIN("csv/rights", { "never reached", test_never_reached }, { "making", test_making },
	  { "life", test_life }, { "alone", test_alone },
	  { "no-node-cuts", test_no_node_cuts }, { "let-go", test_let_go },
	  { "untaken", test_untaken }, { "stranded", test_stranded },
	  { "without-cutting", test_without_cutting },
	  { "random-faults", test_random_faults })
