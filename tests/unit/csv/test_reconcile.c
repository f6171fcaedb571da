/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the steps by which a node brings a volume to the ordered state. */
#include "csv/reconcile.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "csv/faults.h"
#include "tests/unit/unit.h"

enum { PERIOD_MS = 2000, HANGING_MAX = 16 };

static const struct reconcile_kind lun = { .has_lun = true, .mounts = true };
static const struct reconcile_kind disks = { .has_lun = true, .mounts = true, .has_disks = true };
static const struct reconcile_kind nfs = { .mounts = true };
static const struct reconcile_kind directory = { 0 };

/* A node with a volume, on which steps do what they are named after. */
struct world {
	struct volume_reconciler steps;
	uint64_t now_ms;
	struct volume_status status;
	int errors[RECONCILE_COUNT];
	bool hangs[RECONCILE_COUNT];
	struct reconcile_step hanging[HANGING_MAX];
	size_t hanging_n;
	bool was_forced;
	char trace[1000];
};

static void begin(struct world *world, const struct reconcile_kind *kind)
{
	*world = (struct world){ .now_ms = 1000 };
	reconcile_init(&world->steps, kind, false, PERIOD_MS);
}

static void change(struct volume_status *status, const struct reconcile_step *step)
{
	switch (step->what) {
	case RECONCILE_ATTACH:
		status->attached = true;
		break;
	case RECONCILE_FORMAT:
		status->formatted = true;
		break;
	case RECONCILE_ADMIT:
		status->key = step->key;
		break;
	case RECONCILE_MOUNT:
		status->mounted = true;
		break;
	case RECONCILE_OWN:
		status->owned = true;
		break;
	case RECONCILE_UNMOUNT:
		status->mounted = status->owned = false;
		break;
	case RECONCILE_DETACH:
		status->attached = false;
		status->key = 0;
		break;
	default:
		break;
	}
}

static void end_step(struct world *world, const struct reconcile_step *step, bool was_late)
{
	struct reconcile_end end = { .error = world->errors[step->what] };

	if (end.error)
		snprintf(end.why, sizeof(end.why), "%s failed", reconcile_name(step->what));
	else
		change(&world->status, step);
	end.status = world->status;
	reconcile_ended(&world->steps, step, was_late, &end, world->now_ms);
}

/* Does what can be done now; the trace has the names. */
static void turn(struct world *world)
{
	struct reconcile_step step;

	while ((step = reconcile_next(&world->steps, world->now_ms)).what != RECONCILE_NOTHING) {
		size_t n = strlen(world->trace);

		snprintf(world->trace + n, sizeof(world->trace) - n, "%s%s", n ? " " : "",
			 reconcile_name(step.what));
		world->was_forced = step.force;
		reconcile_begun(&world->steps, &step, world->now_ms);
		if (!world->hangs[step.what]) {
			end_step(world, &step, false);
			continue;
		}
		CU_ASSERT_FATAL(world->hanging_n < HANGING_MAX);
		reconcile_late(&world->steps, &step, world->now_ms);
		world->hanging[world->hanging_n++] = step;
	}
}

static void let_hanging_end(struct world *world)
{
	while (world->hanging_n)
		end_step(world, &world->hanging[--world->hanging_n], true);
}

static void pass(struct world *world, uint64_t ms)
{
	uint64_t end_ms = world->now_ms + ms;

	for (; world->now_ms < end_ms; world->now_ms += 100)
		turn(world);
}

static void expect(struct world *world, const char *trace)
{
	turn(world);
	CU_ASSERT_STRING_EQUAL(world->trace, trace);
	world->trace[0] = '\0';
}

static struct reconcile_report news(const struct world *world)
{
	struct reconcile_report ret = { .access = VOLUME_DETACHED, .reason = "" };

	CU_ASSERT_TRUE(reconcile_tell(&world->steps, world->now_ms, &ret));
	return ret;
}

static void order(struct world *world, const struct reconcile_order *to)
{
	reconcile_order(&world->steps, to, world->now_ms);
}

static const struct reconcile_order all = {
	.number = 1, .attach = true, .mount = true, .own = true, .key = 0xa1, .epoch = 5
};

static void go_up(struct world *world, const struct reconcile_kind *kind)
{
	begin(world, kind);
	order(world, &all);
	turn(world);
	world->trace[0] = '\0';
	CU_ASSERT_EQUAL(news(world).access, VOLUME_DIRECT);
}

/* ---------------------------------------------------------------- the way up and down */

static void test_orders(void)
{
	static const struct {
		const struct reconcile_kind *kind;
		struct volume_status status;
		struct reconcile_order order;
		const char *trace;
		enum volume_access access;
	} cases[] = {
		{ &lun, { 0 }, { .number = 1, .attach = true, .mount = true, .own = true,
				 .key = 0xa1 },
		  "look attach look admit look mount look own look lease look", VOLUME_DIRECT },
		{ &lun, { 0 }, { .attach = true, .mount = true, .key = 0xa1 },
		  "look attach look admit look mount look lease look", VOLUME_DIRECT },
		{ &lun, { 0 }, { .attach = true, .key = 0xa1 }, "look attach look admit look",
		  VOLUME_ATTACHED },
		/* Only its owner makes a volume, if it was told to and there is none. */
		{ &lun, { 0 }, { .attach = true, .mount = true, .own = true, .key = 0xa1,
				 .format = true },
		  "look attach look format look admit look mount look own look lease look",
		  VOLUME_DIRECT },
		{ &lun, { 0 }, { .attach = true, .key = 0xa1, .format = true },
		  "look attach look admit look", VOLUME_ATTACHED },
		{ &lun, { 0 }, { .attach = true, .own = true, .format = true }, "look attach look",
		  VOLUME_ATTACHED },
		{ &lun, { .formatted = true }, { .attach = true, .own = true, .key = 0xa1,
						 .format = true, .overwrite = true },
		  "look attach look admit look own look", VOLUME_ATTACHED },
		{ &lun, { .attached = true, .mounted = true, .key = 0xa1 },
		  { .attach = true, .mount = true, .own = true, .key = 0xa1, .format = true },
		  "look own look lease look", VOLUME_DIRECT },
		/* Without a key nothing is written, whatever else is wanted. */
		{ &lun, { 0 }, { .attach = true, .mount = true, .own = true }, "look attach look",
		  VOLUME_ATTACHED },
		{ &lun, { .attached = true, .key = 0xa1, .mounted = true, .owned = true },
		  { .attach = true, .mount = true, .own = true }, "look unmount look",
		  VOLUME_ATTACHED },
		{ &lun, { .attached = true, .key = 0xa1, .mounted = true }, { 0 },
		  "look unmount look detach look", VOLUME_DETACHED },
		/* A restarted agent finds what is there. */
		{ &lun, { .attached = true, .key = 0xa1, .mounted = true, .owned = true },
		  { .attach = true, .mount = true, .own = true, .key = 0xa1 }, "look lease look",
		  VOLUME_DIRECT },
		{ &lun, { .attached = true, .key = 0, .mounted = true },
		  { .attach = true, .mount = true, .key = 0xa1 }, "look admit look lease look",
		  VOLUME_DIRECT },
		/* A mount made with an old key may still have writes under way. */
		{ &lun, { .attached = true, .key = 0xa0, .mounted = true },
		  { .attach = true, .mount = true, .key = 0xa1 },
		  "look unmount look admit look mount look lease look", VOLUME_DIRECT },
		{ &nfs, { 0 }, { .attach = true, .mount = true, .own = true, .key = 0xa1 },
		  "look mount look", VOLUME_DIRECT },
		{ &nfs, { .mounted = true }, { .attach = true, .mount = true },
		  "look unmount look", VOLUME_DETACHED },
		{ &directory, { .attached = true, .mounted = true }, { .mount = true }, "look",
		  VOLUME_DIRECT },
		{ &directory, { .attached = true, .mounted = true }, { 0 }, "look unmount look",
		  VOLUME_ATTACHED },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct world world;

		begin(&world, cases[i].kind);
		world.status = cases[i].status;
		order(&world, &cases[i].order);
		expect(&world, cases[i].trace);
		CU_ASSERT_EQUAL(news(&world).access, cases[i].access);
	}
}

/* News are about an order when a look that began after it came has ended, and not before. */
static void test_news_of_order(void)
{
	struct reconcile_step look = { .what = RECONCILE_LOOK };
	struct reconcile_report ret;
	struct world world;

	go_up(&world, &lun);
	world.now_ms += PERIOD_MS;
	look = reconcile_next(&world.steps, world.now_ms);
	CU_ASSERT_EQUAL(look.what, RECONCILE_LOOK);
	reconcile_begun(&world.steps, &look, world.now_ms);
	order(&world, &(struct reconcile_order){ .number = 2, .attach = true });
	end_step(&world, &look, false);
	CU_ASSERT_FALSE(reconcile_tell(&world.steps, world.now_ms, &ret));
	expect(&world, "look unmount look");
	CU_ASSERT_EQUAL(news(&world).order, 2);
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_ATTACHED);
}

/* The result of a change is reported once it was seen. */
static void test_news_of_change(void)
{
	static const enum reconcile_target steps[] = { RECONCILE_LOOK, RECONCILE_MOUNT,
						       RECONCILE_LOOK };
	struct reconcile_report said;
	struct world world;

	begin(&world, &nfs);
	order(&world, &all);
	for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
		struct reconcile_step step = reconcile_next(&world.steps, world.now_ms);

		CU_ASSERT_EQUAL(step.what, steps[i]);
		reconcile_begun(&world.steps, &step, world.now_ms);
		end_step(&world, &step, false);
		CU_ASSERT_EQUAL(reconcile_tell(&world.steps, world.now_ms, &said),
				steps[i] == RECONCILE_LOOK);
	}
	CU_ASSERT_EQUAL(said.access, VOLUME_DIRECT);
}

/* ---------------------------------------------------------------- rights */

static void test_cut_off(void)
{
	struct reconcile_order next = all;
	struct world world;

	go_up(&world, &lun);
	world.errors[RECONCILE_LOOK] = -EBADE;
	world.now_ms += PERIOD_MS;
	turn(&world);
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_IS_FENCED);
	CU_ASSERT_EQUAL(news(&world).key, 0);
	CU_ASSERT_FALSE(news(&world).owned);

	/* Nothing is tried, also when it looks well again, or the same is ordered again. */
	world.errors[RECONCILE_LOOK] = 0;
	world.status.key = 0;
	next.number = 2;
	order(&world, &next);
	pass(&world, 60000);
	CU_ASSERT_PTR_NULL(strstr(world.trace, "admit"));
	CU_ASSERT_PTR_NULL(strstr(world.trace, "mount"));
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_IS_FENCED);

	/* Another key: but nothing of the old life may write with it. */
	world.trace[0] = '\0';
	next.number = 3;
	next.key = 0xa2;
	order(&world, &next);
	expect(&world, "look unmount look admit look mount look own look lease look");
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_DIRECT);
}

/* A check without a key does not revalidate a key that was cut off before. */
static void test_cut_off_stays(void)
{
	struct reconcile_order next = all;
	struct world world;

	go_up(&world, &lun);
	world.status.faults = VOLUME_FENCED;
	world.now_ms += PERIOD_MS;
	turn(&world);
	order(&world, &(struct reconcile_order){ .number = 2, .attach = true });
	turn(&world);
	next.number = 3;
	world.status.faults = 0;
	world.trace[0] = '\0';
	order(&world, &next);
	expect(&world, "look");
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_IS_FENCED);
}

/* Guests were ended, and the volume is let go. */
static void test_cut_off_lets_go(void)
{
	struct world world;

	go_up(&world, &lun);
	world.status.faults = VOLUME_FENCED;
	world.now_ms += PERIOD_MS;
	turn(&world);
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_IS_FENCED);
	order(&world, &(struct reconcile_order){ .number = 2, .attach = true });
	world.errors[RECONCILE_UNMOUNT] = -EBUSY;
	turn(&world);
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_DIRECT);
	CU_ASSERT_TRUE(news(&world).busy);
	world.errors[RECONCILE_UNMOUNT] = 0;
	pass(&world, 5000);
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_ATTACHED);
	CU_ASSERT_FALSE(news(&world).busy);
}

/* Mounted from before a new cluster was forced: guests go on while it is taken over. */
static void test_take_over(void)
{
	struct reconcile_order next = all;
	struct world world;

	begin(&world, &lun);
	world.status = (struct volume_status){ .attached = true,
					       .mounted = true,
					       .faults = VOLUME_FOREIGN };
	world.errors[RECONCILE_ADMIT] = -EAGAIN;
	order(&world, &next);
	turn(&world);
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_ATTACHED);
	CU_ASSERT_EQUAL(news(&world).key, 0);
	next.number = 2;
	next.format = next.take_over = true;
	world.status.faults = 0;
	order(&world, &next);
	world.errors[RECONCILE_ADMIT] = 0;
	world.now_ms += RECONCILE_PAUSE_MS;
	world.trace[0] = '\0';
	expect(&world, "look format look admit look own look lease look");
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_DIRECT);
	CU_ASSERT_EQUAL(news(&world).key, next.key);
}

/* It is owned at once, and mounted when the log says that it is taken over: DLM asks the log. */
static void test_untaken(void)
{
	struct reconcile_order next = all;
	struct world world;

	begin(&world, &lun);
	next.format = next.take_over = next.untaken = true;
	order(&world, &next);
	expect(&world, "look attach look format look admit look own look");
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_ATTACHED);
	CU_ASSERT_TRUE(news(&world).owned);
	next.number = 2;
	next.format = next.take_over = next.untaken = false;
	world.trace[0] = '\0';
	order(&world, &next);
	expect(&world, "look mount look lease look");
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_DIRECT);
	/* A node that does not own it waits. */
	begin(&world, &lun);
	world.status.formatted = true;
	next.own = false;
	next.untaken = true;
	order(&world, &next);
	expect(&world, "look attach look admit look");
}

/* They are taken once for each set of VMs, and again with another key. */
static void test_leases(void)
{
	struct reconcile_order next = all;
	struct world world;

	go_up(&world, &lun);
	next.number = 2;
	next.leases = 77;
	order(&world, &next);
	world.errors[RECONCILE_LEASE] = -EBUSY;
	expect(&world, "look lease look");
	CU_ASSERT_FALSE(reconcile_has_leases(&world.steps));
	world.errors[RECONCILE_LEASE] = 0;
	world.now_ms += RECONCILE_PAUSE_MS;
	expect(&world, "lease look");
	CU_ASSERT_TRUE(reconcile_has_leases(&world.steps));
	next.number = 3;
	order(&world, &next);
	expect(&world, "look");
	next.number = 4;
	next.key = 0xa2;
	order(&world, &next);
	CU_ASSERT_FALSE(reconcile_has_leases(&world.steps));
	turn(&world);
	CU_ASSERT_TRUE(reconcile_has_leases(&world.steps));
}

/* Taking them also completes the setup: an aborted mount may have left that undone. */
static void test_leases_after_mount(void)
{
	struct reconcile_order next = all;
	struct world world;

	next.leases = 77;
	begin(&world, &lun);
	order(&world, &next);
	turn(&world);
	order(&world, &(struct reconcile_order){ .number = 2, .attach = true, .key = all.key });
	turn(&world);
	CU_ASSERT_FALSE(world.status.mounted);
	world.trace[0] = '\0';
	next.number = 3;
	order(&world, &next);
	expect(&world, "look mount look own look lease look");
}

/* Guests still running there are ended repeatedly, whatever else hangs, and nothing else waits. */
static void test_evict(void)
{
	struct reconcile_order next = all;
	struct world world;

	go_up(&world, &lun);
	world.status.faults = VOLUME_FENCED;
	world.now_ms += PERIOD_MS;
	expect(&world, "look evict");
	world.hangs[RECONCILE_LOOK] = true;
	world.now_ms += PERIOD_MS;
	expect(&world, "evict look");
	world.now_ms += PERIOD_MS;
	expect(&world, "evict look");
	world.hangs[RECONCILE_LOOK] = false;
	let_hanging_end(&world);
	/* The log knows it first. */
	go_up(&world, &lun);
	next = (struct reconcile_order){ .number = 2, .attach = true, .evict = true };
	world.errors[RECONCILE_UNMOUNT] = -EBUSY;
	order(&world, &next);
	expect(&world, "evict look unmount look");
	world.errors[RECONCILE_UNMOUNT] = 0;
	world.now_ms += PERIOD_MS;
	expect(&world, "evict unmount look");
	world.now_ms += PERIOD_MS;
	expect(&world, "look");
}

/* It waits for other nodes, perhaps for ever, and nothing else waits for it. */
static void test_tally(void)
{
	static const struct reconcile_kind kind = { .has_lun = true,
						    .mounts = true,
						    .syncs_usage = true };
	struct reconcile_order next = all;
	struct world world;

	go_up(&world, &kind);
	pass(&world, RECONCILE_SYNC_USAGE_MS + PERIOD_MS);
	CU_ASSERT_PTR_NOT_NULL(strstr(world.trace, "tally"));
	world.trace[0] = '\0';
	pass(&world, RECONCILE_SYNC_USAGE_MS / 2);
	CU_ASSERT_PTR_NULL(strstr(world.trace, "tally"));

	world.hangs[RECONCILE_SYNC_USAGE] = true;
	pass(&world, RECONCILE_SYNC_USAGE_MS);
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_DIRECT);
	CU_ASSERT_EQUAL(news(&world).faults, 0);
	next = (struct reconcile_order){ .number = 2, .attach = true };
	world.trace[0] = '\0';
	order(&world, &next);
	expect(&world, "look unmount look");
}

/* It is unknown which node removed the key: only a newer order shows that it is still ours. */
static void test_lost_key(void)
{
	struct reconcile_order next = all;
	struct world world;

	go_up(&world, &lun);
	world.status.key = 0;
	pass(&world, 30000);
	CU_ASSERT_PTR_NULL(strstr(world.trace, "admit"));
	CU_ASSERT_EQUAL(news(&world).key, 0);
	world.trace[0] = '\0';
	next.number = 2;
	order(&world, &next);
	expect(&world, "look admit look");
	CU_ASSERT_EQUAL(news(&world).key, 0xa1);
}

/* One that was there once is not made again because it is not seen for a moment. */
static void test_formatted_once(void)
{
	struct reconcile_order next = { .number = 2,
					.attach = true,
					.own = true,
					.key = 0xa1,
					.format = true,
					.overwrite = true };
	struct world world;

	begin(&world, &lun);
	world.status.formatted = true;
	order(&world, &next);
	turn(&world);
	world.status.formatted = false;
	pass(&world, 10000);
	CU_ASSERT_PTR_NULL(strstr(world.trace, "format"));
}

static void test_withdrawn(void)
{
	struct reconcile_order next = all;
	struct world world;

	go_up(&world, &lun);
	world.status.faults = VOLUME_WITHDRAWN;
	pass(&world, PERIOD_MS + 100);
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_NO_ACCESS);
	world.status.faults = 0;
	world.status.mounted = false;
	next.number = 2;
	next.key = 0xa2;
	order(&world, &next);
	pass(&world, 30000);
	CU_ASSERT_PTR_NULL(strstr(world.trace, "mount"));
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_NO_ACCESS);
	CU_ASSERT_TRUE(news(&world).faults & VOLUME_WITHDRAWN);
}

/* ---------------------------------------------------------------- what fails and hangs */

static void test_pauses(void)
{
	uint64_t last_ms = 0, pauses[8];
	size_t n = 0;
	struct world world;

	begin(&world, &nfs);
	world.errors[RECONCILE_MOUNT] = -EIO;
	order(&world, &all);
	for (; n < ARRAY_SIZE(pauses); world.now_ms += 100) {
		world.trace[0] = '\0';
		turn(&world);
		if (!strstr(world.trace, "mount"))
			continue;
		pauses[n++] = world.now_ms - last_ms;
		last_ms = world.now_ms;
	}
	for (size_t i = 1; i < n; i++)
		CU_ASSERT(pauses[i] >= RECONCILE_PAUSE_MS && pauses[i] <= RECONCILE_PAUSE_MAX_MS);
	CU_ASSERT_EQUAL(pauses[1], RECONCILE_PAUSE_MS);
	CU_ASSERT_EQUAL(pauses[n - 1], RECONCILE_PAUSE_MAX_MS);
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_NO_ACCESS);
	CU_ASSERT_STRING_EQUAL(news(&world).reason, "mount failed");
	/* A new order is tried at once. */
	world.errors[RECONCILE_MOUNT] = 0;
	order(&world, &(struct reconcile_order){ .number = 2, .mount = true, .key = 0xa2 });
	turn(&world);
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_DIRECT);
}

/* Another owner changes nothing about a node that is refused: else each would be the next one. */
static void test_refused(void)
{
	struct reconcile_order next = all;
	struct world world;

	begin(&world, &lun);
	world.errors[RECONCILE_ATTACH] = -EACCES;
	order(&world, &all);
	turn(&world);
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_NO_ACCESS);
	CU_ASSERT_TRUE(news(&world).faults & VOLUME_REFUSED);
	next.number++;
	next.epoch++;
	next.own = false;
	world.trace[0] = '\0';
	order(&world, &next);
	expect(&world, "look");
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_NO_ACCESS);
	CU_ASSERT_STRING_EQUAL(news(&world).reason, "attach failed");
	/* Another password is tried at once. */
	next.login++;
	order(&world, &next);
	expect(&world, "look attach look");
	/* The owner reports a LUN that is not empty, and stays its owner. */
	begin(&world, &lun);
	world.errors[RECONCILE_FORMAT] = -EEXIST;
	next = all;
	next.format = true;
	order(&world, &next);
	turn(&world);
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_ATTACHED);
	CU_ASSERT_TRUE(news(&world).faults & VOLUME_REFUSED);
	CU_ASSERT_STRING_EQUAL(news(&world).reason, "format failed");
}

/* A portal that was down is tried again, now and then, and nothing else waits for it. */
static void test_lacks_way(void)
{
	struct world world;

	begin(&world, &lun);
	world.status.formatted = world.status.lacks_path = true;
	order(&world, &all);
	expect(&world, "look attach look admit look mount look own look lease look");
	pass(&world, RECONCILE_PORTALS_MS - PERIOD_MS);
	CU_ASSERT_PTR_NULL(strstr(world.trace, "attach"));
	pass(&world, 2 * PERIOD_MS);
	CU_ASSERT_PTR_NOT_NULL(strstr(world.trace, "attach look"));
	world.status.lacks_path = false;
	pass(&world, PERIOD_MS);
	world.trace[0] = '\0';
	pass(&world, 2 * RECONCILE_PORTALS_MS);
	CU_ASSERT_PTR_NULL(strstr(world.trace, "attach"));
}

static void test_mount_hangs(void)
{
	struct world world;

	begin(&world, &lun);
	world.hangs[RECONCILE_MOUNT] = true;
	order(&world, &all);
	pass(&world, 60000);
	CU_ASSERT_EQUAL(world.hanging_n, 1);
	CU_ASSERT_PTR_NULL(strstr(world.trace, "own"));
	/* It may still come to be mounted. */
	order(&world, &(struct reconcile_order){ .number = 2 });
	pass(&world, 60000);
	CU_ASSERT_PTR_NULL(strstr(world.trace, "detach"));
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_NO_ACCESS);
	CU_ASSERT_TRUE(news(&world).faults & VOLUME_LATE);
	world.trace[0] = '\0';
	let_hanging_end(&world);
	expect(&world, "look unmount look detach look");
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_DETACHED);
}

static void test_leftover(void)
{
	struct world world;

	begin(&world, &lun);
	order(&world, &all);
	reconcile_leftover(&world.steps, true);
	expect(&world, "look");
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_NO_ACCESS);
	reconcile_leftover(&world.steps, false);
	expect(&world, "attach look admit look mount look own look lease look");
}

/* A file system that waits for a node to be cut off must not keep us from cutting it off. */
static void test_silence(void)
{
	struct reconcile_order next = all;
	struct world world;

	go_up(&world, &lun);
	world.hangs[RECONCILE_LOOK] = true;
	world.now_ms += PERIOD_MS;
	turn(&world);
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_PAUSED);
	next.number = 2;
	next.cut[0] = 0xb1;
	next.cut_n = 1;
	world.trace[0] = '\0';
	order(&world, &next);
	turn(&world);
	CU_ASSERT_EQUAL(strncmp(world.trace, "cut", 3), 0);
	CU_ASSERT_EQUAL(news(&world).cut_n, 1);
	CU_ASSERT_EQUAL(news(&world).cut[0], 0xb1);

	pass(&world, RECONCILE_FAILOVER_MS + 1000);
	CU_ASSERT_EQUAL(world.hanging_n, RECONCILE_LATE_MAX);
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_NO_ACCESS);
	world.hangs[RECONCILE_LOOK] = false;
	let_hanging_end(&world);
	turn(&world);
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_DIRECT);
	CU_ASSERT_EQUAL(news(&world).faults, 0);
}

/* A volume that does not answer is released by force; a hanging check could still write. */
static void test_silent_goes(void)
{
	struct world world;

	go_up(&world, &nfs);
	world.hangs[RECONCILE_LOOK] = true;
	world.now_ms += PERIOD_MS;
	turn(&world);
	world.trace[0] = '\0';
	order(&world, &(struct reconcile_order){ .number = 2 });
	pass(&world, 10000);
	CU_ASSERT_PTR_NOT_NULL(strstr(world.trace, "unmount"));
	CU_ASSERT_FALSE(world.status.mounted);
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_NO_ACCESS);
	world.hangs[RECONCILE_LOOK] = false;
	let_hanging_end(&world);
	turn(&world);
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_DETACHED);
}

/* A write of clusterd-beat hangs there, too: only the unmount by force can end it. */
static void test_heartbeat_hangs(void)
{
	struct world world;

	go_up(&world, &nfs);
	reconcile_heartbeats(&world.steps, true);
	order(&world, &(struct reconcile_order){ .number = 2 });
	pass(&world, 10000);
	CU_ASSERT_PTR_NULL(strstr(world.trace, "unmount"));
	world.hangs[RECONCILE_LOOK] = true;
	pass(&world, 10000);
	CU_ASSERT_PTR_NOT_NULL(strstr(world.trace, "unmount"));
	CU_ASSERT_FALSE(world.status.mounted);
	world.hangs[RECONCILE_LOOK] = false;
	let_hanging_end(&world);
	turn(&world);
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_NO_ACCESS);
	reconcile_heartbeats(&world.steps, false);
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_DETACHED);
}

/* The report must come also if so many looks hang that none begins under the new order. */
static void test_keeps_locks(void)
{
	for (int looks_hang = 0; looks_hang < 2; looks_hang++) {
		struct reconcile_report report = { 0 };
		struct world world;

		go_up(&world, &lun);
		world.hangs[RECONCILE_UNMOUNT] = true;
		world.hangs[RECONCILE_LOOK] = looks_hang;
		reconcile_locks(&world.steps, true, world.now_ms);
		pass(&world, RECONCILE_LOCKS_MS);
		order(&world, &(struct reconcile_order){ .number = 2, .evict = true });
		reconcile_locks(&world.steps, true, world.now_ms);
		pass(&world, RECONCILE_LOCKS_MS - 100);
		reconcile_locks(&world.steps, true, world.now_ms);
		CU_ASSERT_EQUAL(reconcile_tell(&world.steps, world.now_ms, &report), !looks_hang);
		CU_ASSERT_FALSE(report.faults & VOLUME_KEEPS_LOCKS);
		pass(&world, 100);
		CU_ASSERT_TRUE(news(&world).faults & VOLUME_KEEPS_LOCKS);
		CU_ASSERT_EQUAL(news(&world).access, VOLUME_NO_ACCESS);
		reconcile_locks(&world.steps, false, world.now_ms);
		CU_ASSERT_FALSE(news(&world).faults & VOLUME_KEEPS_LOCKS);
	}
}

/* A node that has seen nothing yet goes by the list of mounts. */
static void test_silent_from_the_start(void)
{
	for (int is_there = 0; is_there < 2; is_there++) {
		struct world world;

		begin(&world, &lun);
		reconcile_init(&world.steps, &lun, is_there, PERIOD_MS);
		world.hangs[RECONCILE_LOOK] = true;
		order(&world, &all);
		turn(&world);
		CU_ASSERT_EQUAL(news(&world).access, is_there ? VOLUME_PAUSED : VOLUME_NO_ACCESS);
		order(&world, &(struct reconcile_order){ .number = 2 });
		pass(&world, 5000);
		CU_ASSERT_EQUAL(news(&world).access, VOLUME_NO_ACCESS);
	}
}

static void test_cut(void)
{
	struct reconcile_order next = all;
	struct world world;

	begin(&world, &lun);
	next.cut[0] = 0xb1;
	next.cut[1] = 0xc1;
	next.cut_n = 2;
	world.errors[RECONCILE_CUT] = -EIO;
	order(&world, &next);
	/* Not before our own key is there. */
	turn(&world);
	CU_ASSERT_EQUAL(strncmp(world.trace, "look attach look admit look cut", 31), 0);
	CU_ASSERT_EQUAL(news(&world).cut_n, 0);
	CU_ASSERT_STRING_EQUAL(news(&world).reason, "cut failed");
	world.errors[RECONCILE_CUT] = 0;
	world.trace[0] = '\0';
	pass(&world, RECONCILE_PAUSE_MS + 100);
	CU_ASSERT_PTR_NOT_NULL(strstr(world.trace, "cut cut"));
	CU_ASSERT_EQUAL(news(&world).cut_n, 2);
	/* Finished cut-offs stay finished, in whatever order they are named. */
	next.number = 2;
	next.cut[0] = 0xc1;
	next.cut[1] = 0xd1;
	next.cut[2] = 0xb1;
	next.cut_n = 3;
	world.trace[0] = '\0';
	order(&world, &next);
	expect(&world, "cut look");
	CU_ASSERT_EQUAL(news(&world).cut_n, 3);
	/* Another node was faster. */
	next.number = 3;
	next.cut[0] = 0xe1;
	world.errors[RECONCILE_CUT] = -EBADE;
	order(&world, &next);
	turn(&world);
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_DIRECT);
	world.status.faults = VOLUME_FENCED;
	world.now_ms += RECONCILE_PAUSE_MS;
	turn(&world);
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_IS_FENCED);
}

/* An array that was off may have forgotten the key. No guest ends for that. */
static void test_forgotten(void)
{
	struct reconcile_order next = all;
	struct world world;

	go_up(&world, &lun);
	next.number = 2;
	next.leases = 77;
	world.errors[RECONCILE_LEASE] = -EBADE;
	world.status.key = 0;
	order(&world, &next);
	pass(&world, 10000);
	CU_ASSERT_PTR_NULL(strstr(world.trace, "evict"));
	CU_ASSERT_EQUAL(news(&world).key, 0);
	CU_ASSERT_NOT_EQUAL(news(&world).access, VOLUME_IS_FENCED);
	next.number = 3;
	world.errors[RECONCILE_LEASE] = 0;
	order(&world, &next);
	turn(&world);
	CU_ASSERT_EQUAL(news(&world).key, 0xa1);
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_DIRECT);
}

/* It waits until another node is cut off. The cut-off must be reported while the mount goes on. */
static void test_cut_during_mount(void)
{
	const struct reconcile_order first = {
		.number = 1, .attach = true, .mount = true, .key = 0xa1, .epoch = 5
	};
	const struct reconcile_order second = { .number = 2,
						.attach = true,
						.mount = true,
						.own = true,
						.key = 0xa1,
						.epoch = 6,
						.cut = { 0xb1 },
						.cut_n = 1 };
	struct reconcile_step mount;
	struct reconcile_report said;
	struct world world;

	begin(&world, &lun);
	order(&world, &first);
	while ((mount = reconcile_next(&world.steps, world.now_ms)).what != RECONCILE_MOUNT) {
		reconcile_begun(&world.steps, &mount, world.now_ms);
		end_step(&world, &mount, false);
	}
	reconcile_begun(&world.steps, &mount, world.now_ms);
	order(&world, &second);
	CU_ASSERT_FALSE(reconcile_tell(&world.steps, world.now_ms, &said));
	expect(&world, "cut");
	said = news(&world);
	CU_ASSERT_EQUAL(said.order, 2);
	CU_ASSERT_EQUAL(said.cut_n, 1);
	CU_ASSERT_EQUAL(said.access, VOLUME_ATTACHED);
	CU_ASSERT_FALSE(said.owned);
	end_step(&world, &mount, false);
	expect(&world, "look own look lease look");
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_DIRECT);
}

/* ---------------------------------------------------------------- growing */

static struct reconcile_order wish(uint64_t number, uint64_t lun_mib, bool fill)
{
	struct reconcile_order next = all;

	next.number = number;
	next.grow = 1;
	next.lun_mib = lun_mib;
	next.fill = fill;
	return next;
}

/* It asks the LUN; when all have, its owner makes the file system as large. Once each. */
static void test_grow(void)
{
	struct reconcile_order next = wish(2, 0, false);
	struct world world;

	go_up(&world, &lun);
	CU_ASSERT_EQUAL(news(&world).asked, 0);
	order(&world, &next);
	expect(&world, "look grow look");
	CU_ASSERT_EQUAL(news(&world).asked, 1);
	CU_ASSERT_EQUAL(news(&world).grown, 0);
	next = wish(3, 8192, true);
	world.status.lun_mib = 8192;
	order(&world, &next);
	expect(&world, "look grow look");
	CU_ASSERT_EQUAL(news(&world).grown, 1);
	pass(&world, 3 * PERIOD_MS);
	CU_ASSERT_PTR_NULL(strstr(world.trace, "grow"));
	/* A node that does not own it grows nothing. */
	go_up(&world, &lun);
	world.status.lun_mib = 8192;
	next.own = false;
	order(&world, &next);
	pass(&world, 3 * PERIOD_MS);
	CU_ASSERT_EQUAL(news(&world).asked, 1);
	CU_ASSERT_EQUAL(news(&world).grown, 0);
}

/* It looks again and again, ever more rarely; guests notice nothing. */
static void test_sees_less(void)
{
	struct reconcile_order next = wish(2, 8192, false);
	unsigned tries = 0;
	struct world world;

	go_up(&world, &lun);
	world.status.lun_mib = 4096;
	world.errors[RECONCILE_GROW] = -EAGAIN;
	order(&world, &next);
	turn(&world);
	CU_ASSERT_EQUAL(news(&world).asked, 1);
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_DIRECT);
	CU_ASSERT_EQUAL(news(&world).faults, 0);
	CU_ASSERT_STRING_EQUAL(news(&world).reason, "grow failed");
	world.trace[0] = '\0';
	pass(&world, 120000);
	for (const char *at = world.trace; (at = strstr(at, "grow")); at++)
		tries++;
	CU_ASSERT(tries >= 4 && tries <= 8);
	world.errors[RECONCILE_GROW] = 0;
	world.status.lun_mib = 8192;
	world.trace[0] = '\0';
	pass(&world, RECONCILE_PAUSE_MAX_MS);
	CU_ASSERT_STRING_EQUAL(news(&world).reason, "");
}

/* A file system that is larger than its device here is not mounted. */
static void test_too_small_to_mount(void)
{
	struct reconcile_order next = wish(1, 0, false);
	struct world world;

	begin(&world, &lun);
	next.needs_mib = 8192;
	world.status.lun_mib = 4096;
	world.errors[RECONCILE_GROW] = -EAGAIN;
	order(&world, &next);
	pass(&world, 60000);
	CU_ASSERT_PTR_NULL(strstr(world.trace, "mount"));
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_NO_ACCESS);
	CU_ASSERT_STRING_EQUAL(news(&world).reason, "grow failed");
	world.errors[RECONCILE_GROW] = 0;
	world.status.lun_mib = 8192;
	pass(&world, RECONCILE_PAUSE_MAX_MS + 1000);
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_DIRECT);
}

/* Growing takes long: checks go on, guests can start, others are cut off; but it is not let go. */
static void test_looks_while_it_grows(void)
{
	struct reconcile_order next = wish(2, 8192, true);
	struct reconcile_step grow;
	struct world world;

	go_up(&world, &lun);
	world.steps.asked = 1;
	world.status.lun_mib = 8192;
	order(&world, &next);
	while ((grow = reconcile_next(&world.steps, world.now_ms)).what != RECONCILE_GROW) {
		reconcile_begun(&world.steps, &grow, world.now_ms);
		end_step(&world, &grow, false);
	}
	CU_ASSERT_TRUE(grow.fill);
	reconcile_begun(&world.steps, &grow, world.now_ms);
	pass(&world, 3 * PERIOD_MS);
	CU_ASSERT_PTR_NOT_NULL(strstr(world.trace, "look look"));
	world.trace[0] = '\0';
	next.number = 3;
	next.leases = 77;
	order(&world, &next);
	expect(&world, "look lease look");
	next = (struct reconcile_order){
		.number = 4, .attach = true, .own = true, .key = 0xa1, .cut = { 0xb1 }, .cut_n = 1
	};
	order(&world, &next);
	expect(&world, "cut look");
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_DIRECT);
	end_step(&world, &grow, false);
	expect(&world, "look unmount look own look");
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_ATTACHED);
}

/* A node that has yet to release a disk reports that, and retries; other errors say nothing. */
static void test_disks_in_use(void)
{
	struct reconcile_order next = wish(2, 0, false);
	struct world world;

	go_up(&world, &disks);
	world.errors[RECONCILE_GROW] = -ETIMEDOUT;
	order(&world, &next);
	turn(&world);
	CU_ASSERT_EQUAL(news(&world).asked, 0);
	CU_ASSERT_STRING_EQUAL(news(&world).reason, "grow failed");
	world.errors[RECONCILE_GROW] = -EBUSY;
	pass(&world, RECONCILE_PAUSE_MAX_MS);
	CU_ASSERT_EQUAL(news(&world).asked, 1);
	CU_ASSERT_TRUE(news(&world).keeps);
	CU_ASSERT_STRING_EQUAL(news(&world).reason, "grow failed");
	world.errors[RECONCILE_GROW] = -EIO;
	pass(&world, RECONCILE_PAUSE_MAX_MS);
	CU_ASSERT_TRUE(news(&world).keeps);
	world.errors[RECONCILE_GROW] = 0;
	pass(&world, RECONCILE_PAUSE_MAX_MS);
	CU_ASSERT_EQUAL(news(&world).asked, 1);
	CU_ASSERT_FALSE(news(&world).keeps);
}

/* Another one is its owner by the order, and has to wait until this one has finished. */
static void test_still_works(void)
{
	struct reconcile_order next = wish(2, 8192, true);
	struct reconcile_step grow;
	struct world world;

	go_up(&world, &disks);
	world.steps.asked = 1;
	world.status.lun_mib = 8192;
	order(&world, &next);
	while ((grow = reconcile_next(&world.steps, world.now_ms)).what != RECONCILE_GROW) {
		reconcile_begun(&world.steps, &grow, world.now_ms);
		end_step(&world, &grow, false);
	}
	reconcile_begun(&world.steps, &grow, world.now_ms);
	next.number = 3;
	next.own = next.fill = false;
	order(&world, &next);
	pass(&world, 3 * PERIOD_MS);
	CU_ASSERT_FALSE(news(&world).owned);
	CU_ASSERT_TRUE(news(&world).works);
	reconcile_late(&world.steps, &grow, world.now_ms);
	pass(&world, 3 * PERIOD_MS);
	CU_ASSERT_TRUE(news(&world).works);
	end_step(&world, &grow, true);
	pass(&world, 3 * PERIOD_MS);
	CU_ASSERT_FALSE(news(&world).works);
}

/* A step that fails for a while is retried, and runs when another node is the owner already. */
static void test_still_makes(void)
{
	static const struct reconcile_kind *const kinds[] = { &lun, &disks };
	struct reconcile_order next = all;

	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
		struct reconcile_step make;
		struct world world;

		begin(&world, kinds[i]);
		next.number = 1;
		next.own = next.format = true;
		world.status.attached = true;
		world.errors[RECONCILE_FORMAT] = -ENOENT;
		order(&world, &next);
		turn(&world);
		CU_ASSERT_TRUE(news(&world).faults & VOLUME_REFUSED);
		CU_ASSERT_FALSE(news(&world).works);
		world.now_ms += RECONCILE_PAUSE_MAX_MS;
		while ((make = reconcile_next(&world.steps, world.now_ms)).what == RECONCILE_LOOK) {
			reconcile_begun(&world.steps, &make, world.now_ms);
			end_step(&world, &make, false);
		}
		CU_ASSERT_EQUAL_FATAL(make.what, RECONCILE_FORMAT);
		reconcile_begun(&world.steps, &make, world.now_ms);
		CU_ASSERT_TRUE(news(&world).works);
		next.number = 2;
		next.own = next.format = false;
		order(&world, &next);
		reconcile_late(&world.steps, &make, world.now_ms);
		pass(&world, 3 * PERIOD_MS);
		CU_ASSERT_TRUE(news(&world).works);
		end_step(&world, &make, true);
		pass(&world, 3 * PERIOD_MS);
		CU_ASSERT_FALSE(news(&world).works);
	}
}

/* ---------------------------------------------------------------- disks that are made */

static struct reconcile_order with_disks(uint64_t number, const uint64_t *ids, size_t n)
{
	struct reconcile_order next = all;

	next.number = number;
	next.make_n = n;
	memcpy(next.make, ids, n * sizeof(*ids));
	return next;
}

/* The next one that would begin now; 0: none. */
static uint64_t next_made(struct world *world)
{
	struct reconcile_step step = reconcile_next(&world->steps, world->now_ms);

	while (step.what == RECONCILE_LOOK) {
		reconcile_begun(&world->steps, &step, world->now_ms);
		end_step(world, &step, false);
		step = reconcile_next(&world->steps, world->now_ms);
	}
	return step.what == RECONCILE_MAKE ? step.disk : 0;
}

static void end_make(struct world *world, uint64_t disk, int error)
{
	struct reconcile_step step = reconcile_next(&world->steps, world->now_ms);

	CU_ASSERT_EQUAL_FATAL(step.what, RECONCILE_MAKE);
	CU_ASSERT_EQUAL(step.disk, disk);
	reconcile_begun(&world->steps, &step, world->now_ms);
	world->errors[RECONCILE_MAKE] = error;
	end_step(world, &step, false);
	world->now_ms += RECONCILE_PAUSE_MS;
}

/*
 * One after the other; a disk that is not done after its turn, or cannot be made, waits for the
 * rest.
 */
static void test_makes(void)
{
	struct reconcile_order next = with_disks(2, (uint64_t[]){ 7, 8, 9 }, 3);
	struct world world;

	go_up(&world, &disks);
	order(&world, &next);
	CU_ASSERT_EQUAL(next_made(&world), 7);
	end_make(&world, 7, -EEXIST);
	CU_ASSERT_EQUAL(next_made(&world), 8);
	CU_ASSERT_STRING_EQUAL(news(&world).reason, "make failed");
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_DIRECT);
	end_make(&world, 8, -EAGAIN);
	CU_ASSERT_EQUAL(next_made(&world), 9);
	end_make(&world, 9, 0);
	CU_ASSERT_EQUAL(next_made(&world), 7);
	CU_ASSERT_EQUAL_FATAL(news(&world).made_n, 1);
	CU_ASSERT_EQUAL(news(&world).made[0], 9);
	/* A new one need not wait for the rest of the round, and what is done is not done again. */
	next = with_disks(3, (uint64_t[]){ 5, 7, 8, 9 }, 4);
	order(&world, &next);
	CU_ASSERT_EQUAL(next_made(&world), 5);
	end_make(&world, 5, 0);
	CU_ASSERT_EQUAL(next_made(&world), 7);
	end_make(&world, 7, 0);
	CU_ASSERT_EQUAL(next_made(&world), 8);
	end_make(&world, 8, 0);
	CU_ASSERT_EQUAL(next_made(&world), 0);
	CU_ASSERT_EQUAL(news(&world).made_n, 4);
	CU_ASSERT_STRING_EQUAL(news(&world).reason, "");
	/* Only its owner makes any. */
	next = with_disks(4, (uint64_t[]){ 10 }, 1);
	next.own = false;
	order(&world, &next);
	CU_ASSERT_EQUAL(next_made(&world), 0);
	CU_ASSERT_EQUAL(news(&world).made_n, 0);
}

/* Nothing but the way down waits for it, and the next owner. */
static void test_while_it_makes(void)
{
	struct reconcile_order next = with_disks(2, (uint64_t[]){ 7 }, 1);
	struct reconcile_step make;
	struct world world;

	go_up(&world, &disks);
	world.status.lun_mib = 8192;
	order(&world, &next);
	CU_ASSERT_EQUAL(next_made(&world), 7);
	make = reconcile_next(&world.steps, world.now_ms);
	reconcile_begun(&world.steps, &make, world.now_ms);
	next.grow = 1;
	next.number = 3;
	next.leases = 77;
	order(&world, &next);
	expect(&world, "look lease look grow look");
	CU_ASSERT_EQUAL(news(&world).asked, 1);
	next.fill = true;
	next.number = 4;
	order(&world, &next);
	expect(&world, "look grow look");
	CU_ASSERT_EQUAL(news(&world).grown, 1);
	/* It is to be removed, which comes after it. */
	next.make_n = 0;
	next.grow = 2;
	next.number = 5;
	order(&world, &next);
	pass(&world, 3 * PERIOD_MS);
	CU_ASSERT_PTR_NULL(strstr(world.trace, "grow"));
	world.trace[0] = '\0';
	next = (struct reconcile_order){ .number = 6 };
	order(&world, &next);
	expect(&world, "look");
	CU_ASSERT_TRUE(news(&world).works);
	CU_ASSERT_EQUAL(news(&world).access, VOLUME_DIRECT);
	end_step(&world, &make, false);
	expect(&world, "look unmount look detach look");
	CU_ASSERT_FALSE(news(&world).works);
}

/* ---------------------------------------------------------------- whatever happens */

static uint32_t any(uint32_t *seed, uint32_t n)
{
	*seed = *seed * 1664525 + 1013904223;
	return (*seed >> 8) % n;
}

static void order_something(struct world *world, uint32_t *seed, uint64_t number)
{
	struct reconcile_order next = {
		.number = number,
		.attach = any(seed, 4),
		.mount = any(seed, 4),
		.own = any(seed, 2),
		.key = any(seed, 3) ? 0xa0 + any(seed, 3) : 0,
		.cut[0] = 0xb0 + any(seed, 4),
		.cut_n = any(seed, 2),
		.grow = any(seed, 3),
		.fill = any(seed, 2),
		.make[0] = 7 + any(seed, 2),
		.make_n = any(seed, 2),
	};

	order(world, &next);
}

static void disturb(struct world *world, uint32_t *seed)
{
	static const int errors[] = { 0, 0, 0, 0, -EIO, -EBUSY, -EAGAIN, -EBADE };
	uint32_t what = 1 + any(seed, RECONCILE_COUNT - 1);

	world->errors[what] = errors[any(seed, ARRAY_SIZE(errors))];
	world->hangs[what] = any(seed, 8) == 0;
	if (any(seed, 4) == 0)
		let_hanging_end(world);
	if (any(seed, 16) == 0)
		world->status.key = 0;
}

static bool is_legal(const struct world *world, const struct reconcile_step *step)
{
	const struct reconcile_order *given = &world->steps.order;
	bool writes = step->what == RECONCILE_FORMAT || step->what == RECONCILE_ADMIT ||
		      step->what == RECONCILE_MOUNT || step->what == RECONCILE_OWN ||
		      step->what == RECONCILE_CUT || step->what == RECONCILE_GROW ||
		      step->what == RECONCILE_MAKE;

	return !writes || (given->key && given->key != world->steps.cut_off_key);
}

/* Never a write without a right to it; never "let go" while something could still write. */
static void test_any(void)
{
	unsigned illegal = 0, lies = 0, let_go = 0, up = 0;

	for (uint32_t seed = 1; seed <= 2000; seed++) {
		uint32_t dice = seed;
		struct world world;

		begin(&world, &lun);
		for (uint64_t i = 1; i < 60; i++) {
			struct reconcile_report said;
			struct reconcile_step next;

			if (any(&dice, 6) == 0 || i == 1)
				order_something(&world, &dice, i);
			disturb(&world, &dice);
			next = reconcile_next(&world.steps, world.now_ms);
			illegal += !is_legal(&world, &next);
			turn(&world);
			world.trace[0] = '\0';
			world.now_ms += 500 * any(&dice, 20);
			if (!reconcile_tell(&world.steps, world.now_ms, &said))
				continue;
			up += said.access == VOLUME_DIRECT;
			if (said.access != VOLUME_ATTACHED && said.access != VOLUME_DETACHED)
				continue;
			let_go++;
			for (size_t k = 0; k < world.hanging_n; k++)
				lies += world.hanging[k].what != RECONCILE_CUT &&
					world.hanging[k].what != RECONCILE_EVICT;
			lies += world.status.mounted;
		}
	}
	CU_ASSERT_EQUAL(illegal, 0);
	CU_ASSERT_EQUAL(lies, 0);
	CU_ASSERT(let_go > 1000 && up > 1000);
}

UNIT_MAIN("csv/reconcile", { "orders", test_orders }, { "news_of_order", test_news_of_order },
	  { "news_of_change", test_news_of_change },
	  { "cut_off", test_cut_off }, { "cut_off_stays", test_cut_off_stays },
	  { "cut_off_lets_go", test_cut_off_lets_go }, { "evict", test_evict },
	  { "tally", test_tally }, { "keeps_locks", test_keeps_locks },
	  { "leases", test_leases },
	  { "leases_after_mount", test_leases_after_mount }, { "take_over", test_take_over },
	  { "untaken", test_untaken },
	  { "forgotten", test_forgotten },
	  { "lost_key", test_lost_key }, { "formatted_once", test_formatted_once },
	  { "withdrawn", test_withdrawn }, { "pauses", test_pauses },
	  { "refused", test_refused }, { "lacks_way", test_lacks_way },
	  { "mount_hangs", test_mount_hangs },
	  { "leftover", test_leftover },
	  { "silence", test_silence }, { "heartbeat_hangs", test_heartbeat_hangs },
	  { "silent_goes", test_silent_goes },
	  { "silent_from_the_start", test_silent_from_the_start }, { "cut", test_cut },
	  { "cut_during_mount", test_cut_during_mount }, { "grow", test_grow },
	  { "sees_less", test_sees_less }, { "too_small_to_mount", test_too_small_to_mount },
	  { "looks_while_it_grows", test_looks_while_it_grows },
	  { "disks_in_use", test_disks_in_use }, { "still_works", test_still_works },
	  { "still_makes", test_still_makes },
	  { "makes", test_makes }, { "while_it_makes", test_while_it_makes },
	  { "any", test_any })
