/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the feed, and the overview that fills it. */
#include <errno.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "clusterd/control/overview.h"
#include "process/clock.h"
#include "tests/unit/control_fixture.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

static uint64_t now_us = 1000000000;

uint64_t clock_us(void)
{
	return now_us += 100;
}

uint64_t clock_ms(void)
{
	return now_us / 1000;
}

/* Applies a page to what a client keeps, by table and id. Returns as feed_read(). */
static int follow(const struct feed *feed, struct feed_cursor *cursor, size_t max, json_t *kept,
		  size_t *changes)
{
	_cleanup_(buf_free) struct buf out = { 0 };
	int r = feed_read(feed, cursor, max, &out);
	json_auto_t *page = json_loads(buf_str(&out), 0, NULL);
	json_t *change;
	char key[40];
	size_t i;

	CU_ASSERT(out.len <= max && (r < 0 || page));
	json_array_foreach(page, i, change) {
		snprintf(key, sizeof(key), "%s %lld", field_text(change, "table"),
			 field_number(change, "id"));
		if (json_is_null(json_object_get(change, "record")))
			json_object_del(kept, key);
		else
			json_object_set(kept, key, json_object_get(change, "record"));
		*changes += field_is(change, "table", "vms");
	}
	return r;
}

/* Returns how many changes of VMs have come. */
static size_t catch_up(const struct feed *feed, struct feed_cursor *cursor, json_t *kept)
{
	size_t changes = 0;

	while (follow(feed, cursor, PAGE_MAX, kept, &changes) >= 0)
		;
	return changes;
}

/* Records come, change and go between any two pages. */
static void test_slow_reader(void)
{
	for (unsigned seed = 1; seed <= 50; seed++) {
		_cleanup_(feed_clear) struct feed feed = { 0 };
		json_auto_t *kept = json_object(), *truth = json_object();
		struct feed_cursor cursor = { 0 };
		unsigned state = seed;
		size_t changes = 0;
		char key[40];

		for (unsigned round = 0; round < seed; round++) {
			json_object_clear(truth);
			for (unsigned id = 1; id < 20; id++) {
				json_auto_t *record = json_pack("[i]", rand_r(&state) % 2);

				if (rand_r(&state) % 5 == 0)
					continue;
				feed_put(&feed, FEED_VMS, id, record);
				snprintf(key, sizeof(key), "vms %u", id);
				json_object_set(truth, key, record);
			}
			feed_sweep(&feed, FEED_VMS, 1 + round);
			follow(&feed, &cursor, 150, kept, &changes);
		}
		catch_up(&feed, &cursor, kept);
		CU_ASSERT(json_equal(kept, truth));
	}
}

static void test_missed_removal(void)
{
	_cleanup_(feed_clear) struct feed feed = { 0 };
	json_auto_t *kept = json_object(), *record = json_object();
	struct feed_cursor cursor = { 0 };
	size_t changes = 0;

	feed_put(&feed, FEED_VMS, 1, record);
	feed_sweep(&feed, FEED_VMS, 1);
	catch_up(&feed, &cursor, kept);
	feed_sweep(&feed, FEED_VMS, 2);
	feed_sweep(&feed, FEED_VMS, 1000000);
	CU_ASSERT_EQUAL(follow(&feed, &cursor, PAGE_MAX, kept, &changes), -ESTALE);
}

/* After a long rest, so that its share of the time holds nothing up on a slow machine. */
static const struct feed *look(struct overview *overview, const struct read_source *source,
			       size_t *ret_turns)
{
	uint64_t number;

	now_us += UINT64_C(3600000000);
	number = overview_ask(overview, source);
	for (*ret_turns = 0; !overview_feed(overview, number); ++*ret_turns)
		overview_work(overview, source);
	return overview_feed(overview, number);
}

static void test_overview(void)
{
	struct core *core = control_fixture_core(300, 100);
	struct read_source source = { .core = core, .node = 1, .wall_ms = 5000 };
	struct overview *overview = overview_new();
	_cleanup_(wire_freep) Wire__Vm *vm =
		wire_dup(&state_vm_named(core_state(core), "web7")->base);
	json_auto_t *kept = json_object();
	struct feed_cursor cursor = { 0 };
	const json_t *down;
	uint64_t in_ms;
	size_t turns;

	CU_ASSERT(!overview_is_due(overview, &in_ms));
	CU_ASSERT_EQUAL(catch_up(look(overview, &source, &turns), &cursor, kept), 300);
	CU_ASSERT(turns >= 10);
	CU_ASSERT(field_is(json_object_get(kept, "problems 1"), "key", "quorum"));
	CU_ASSERT_EQUAL(catch_up(look(overview, &source, &turns), &cursor, kept), 0);

	vm->wanted = WIRE__VM__WANTED__STOPPED;
	control_fixture_load(core, WIRE__TABLE__TABLE_VM, vm->id, &vm->base);
	source.wall_ms = 9000;
	CU_ASSERT_EQUAL(catch_up(look(overview, &source, &turns), &cursor, kept), 1);
	down = json_object_get(kept, "problems 2");
	CU_ASSERT(field_is(down, "key", "vms-down") && field_is(down, "severity", "critical"));
	CU_ASSERT_EQUAL(field_number(down, "count"), 299);
	CU_ASSERT_EQUAL(field_number(down, "since_ms"), 5000);
	CU_ASSERT(field_true(down, "stops_patching"));

	now_us += UINT64_C(3600000000);
	overview_work(overview, &source);
	CU_ASSERT(!overview_is_due(overview, &in_ms));
	overview_free(overview);
	core_free(core);
}

static void test_some_vms(void)
{
	struct core *core = control_fixture_core(6, 100);
	struct api_error refusal;
	size_t pages;
	json_auto_t *vms = control_fixture_read(core, "{'do': 'vms', 'brief': true, 'node': 'n2', "
						"'names': ['web0', 'web3']}", &pages, &refusal);

	CU_ASSERT_EQUAL(json_array_size(vms), 1);
	CU_ASSERT(field_is(json_array_get(vms, 0), "name", "web3"));
	CU_ASSERT(field_is(json_array_get(vms, 0), "protection", "no"));
	CU_ASSERT(!control_fixture_read(core, "{'do': 'vms', 'node': 'n9'}", &pages, &refusal));
	CU_ASSERT(!control_fixture_read(core, "{'do': 'vms', 'names': [1]}", &pages, &refusal));
	core_free(core);
}

UNIT_MAIN("clusterd/control/overview", { "slow reader", test_slow_reader },
	  { "missed removal", test_missed_removal }, { "overview", test_overview },
	  { "some VMs", test_some_vms })
