/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs the test of an array, admission, cuts and the witness over the habits of real arrays. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "csv/driver/block.h"
#include "csv/driver/block_private.h"
#include "csv/driver/block_witness.h"
#include "csv/driver/lun_private.h"
#include "csv/driver/reservation_test.h"
#include "csv/reservation_key.h"
#include "tests/unit/fake_lun.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/said.h"
#include "tests/unit/unit.h"
#include "validate/reservation_test.h"

#define CLUSTER "5c0ffee5-0000-4000-8000-00000000beef"
#define WWID "naa.60002ac0000000000000000100000001"

/* Each node has two adapters, and each of those reaches two controllers. */
enum { SIZE = 32 << 20, PATHS = 4, SLOW_MS = 8000, ENDLESS_MS = 600000 };

struct array {
	const char *name;
	struct fake_habits habits;
	bool has_standby;	/* the first controller, so every other path */
};

static const struct array arrays[] = {
	{ "plain" },
	{ "one key for each adapter", { .paths_of_key = 2 } },
	{ "one key for each node", { .paths_of_key = PATHS } },
	{ "standby paths", .has_standby = true },
	{ "sectors of 4 KiB", { .block = 4096 } },
	{ "a slow abort", { .abort_ms = SLOW_MS } },
	{ "an abort that outlasts its command", { .abort_ms = ENDLESS_MS } },
	{ "few registrations", { .keys_max = 2 * PATHS } },
	{ "all at once", { 2, 4096, SLOW_MS, PATHS }, true },
};

static struct scene {
	char root[FAKE_ROOT_SIZE];
	struct fake_lun *unit;
	uint32_t node;		/* whose turn it is */
	char why[VOLUME_WHY_SIZE];
} scene;

static struct fake_nexus *nexus_of(uint32_t node, uint32_t path)
{
	return &scene.unit->nexus[node * PATHS + path];
}

/* The paths are sda to sdd. */
static int open_path(const char *file, bool to_read, struct lun **ret)
{
	uint32_t path = (uint32_t)(file[strlen(file) - 1] - 'a');

	(void)to_read;
	return lun_open_scsi(fake_lun_open(scene.unit, scene.node * PATHS + path), ret);
}

static const struct lun_place place = { scene.root, scene.root, open_path };

static void put(uint32_t path, const char *attribute, const char *text)
{
	_cleanup_(freep) char *file = mem_printf("sys/block/sd%c/%s", 'a' + path, attribute);

	fake_root_put(scene.root, file, text);
}

static void begin(const struct array *array)
{
	printf("%s; ", array->name);
	fflush(stdout);
	scene = (struct scene){ .unit = fake_lun_new(SIZE) };
	scene.unit->habits = array->habits;
	fake_root_make(scene.root);
	fake_root_put(scene.root, "proc/self/mountinfo", "");
	for (uint32_t path = 0; path < PATHS; path++) {
		_cleanup_(freep) char *number = mem_printf("259:400%u", path);
		bool standby = array->has_standby && path % 2 == 0;

		put(path, "device/wwid", WWID);
		put(path, "device/state", "running");
		put(path, "device/access_state", standby ? "standby" : "active/optimized");
		put(path, "size", "65536");
		put(path, "ro", "0");
		put(path, "dev", number);
		for (uint32_t node = 1; node <= 3; node++)
			nexus_of(node, path)->standby = standby;
	}
}

static void end(void)
{
	fake_lun_free(scene.unit);
	fake_root_remove(scene.root);
}

/* It is that node's turn, until the next call. */
static const struct volume_spec *spec_of(uint32_t node)
{
	static struct volume_spec spec;

	scene.node = node;
	spec = (struct volume_spec){ .place = &place, .id = 7, .name = "data1",
				     .path = "/no/such/volume", .wwid = WWID, .cluster = CLUSTER,
				     .node = node, .mount = true,
				     .key = reservation_key_make(CLUSTER, node, 1) };
	return &spec;
}

static int is_whole(const struct volume_spec *spec, struct lun *lun)
{
	(void)spec;
	(void)lun;
	return 1;
}

static bool stands_on(const struct volume_spec *spec, const char *disk)
{
	(void)spec;
	(void)disk;
	return false;
}

static bool is_admitted(uint32_t node)
{
	struct volume_status status = { 0 };

	CU_ASSERT_EQUAL(block_look(spec_of(node), is_whole, stands_on, &status, scene.why), 0);
	return status.key != 0;
}

static bool can_write(uint32_t node)
{
	return block_prove(spec_of(node), scene.why) == 0;
}

static void make_volume(void)
{
	CU_ASSERT_EQUAL(block_claim(spec_of(1), false, scene.why), 0);
	CU_ASSERT_EQUAL(block_admit(spec_of(1), is_whole, scene.why), 0);
	CU_ASSERT_EQUAL(block_own(spec_of(1), scene.why), 0);
	CU_ASSERT_EQUAL(block_admit(spec_of(2), is_whole, scene.why), 0);
}

/* The array takes a write of the node, and has not carried it out yet. */
static void begin_write(uint32_t node)
{
	for (uint32_t path = 0; path < PATHS; path++)
		nexus_of(node, path)->hold = true;
	CU_ASSERT_FALSE(can_write(node));
	CU_ASSERT_PTR_NOT_NULL(scene.unit->held);
}

static void act(void *context, const char *what, unsigned who, struct reservation_answer ret[2])
{
	(void)context;
	for (scene.node = 1; scene.node <= 2; scene.node++) {
		const struct reservation_test test = { &place, CLUSTER, WWID, scene.node,
						       3 - scene.node, 1 };
		struct reservation_answer *answer = &ret[scene.node - 1];

		if (!(who & scene.node))
			continue;
		*scene.why = '\0';
		answer->result = reservation_script_result_named(reservation_test_word(
			reservation_test_do(&test, what, &answer->no_abort, scene.why)));
		snprintf(answer->why, sizeof(answer->why), "%.*s", SCRIPT_WHY_SIZE - 1, scene.why);
	}
}

static struct reservation_script_end validate(void)
{
	const struct reservation_script script = { .names = { "n1", "n2" }, .act = act };
	struct reservation_script_end verdict;

	reservation_script_run(&script, &verdict);
	return verdict;
}

static void test_approved_and_admitted(void)
{
	for (size_t i = 0; i < ARRAY_SIZE(arrays); i++) {
		uint32_t generation;

		begin(&arrays[i]);
		CU_ASSERT_STRING_EQUAL(validate().why, "");
		make_volume();
		generation = scene.unit->generation;
		CU_ASSERT(is_admitted(1) && is_admitted(2) && !is_admitted(3));
		CU_ASSERT_EQUAL(scene.unit->generation, generation);
		end();
	}
}

static void test_cut(void)
{
	for (size_t i = 0; i < ARRAY_SIZE(arrays); i++) {
		begin(&arrays[i]);
		make_volume();
		begin_write(2);
		CU_ASSERT_EQUAL(block_cut(spec_of(1), reservation_key_make(CLUSTER, 2, 1),
					  scene.why), 0);
		CU_ASSERT_PTR_NULL(scene.unit->held);
		CU_ASSERT_EQUAL(scene.unit->resets, arrays[i].habits.abort_ms == ENDLESS_MS);
		CU_ASSERT(can_write(1) && !can_write(2) && !is_admitted(2));
		CU_ASSERT_EQUAL(block_admit(spec_of(3), is_whole, scene.why), 0);
		end();
	}
}

static enum witness_result race_of(uint32_t node, enum witness_mode mode)
{
	struct witness_race race = { mode, 3 - node, 5, 5 };

	return block_witness_race(spec_of(node), &race, scene.why) < 0 ? WITNESS_FAILED
								       : race.result;
}

static void test_witness(void)
{
	for (size_t i = 0; i < ARRAY_SIZE(arrays); i++) {
		begin(&arrays[i]);
		make_volume();
		begin_write(1);
		CU_ASSERT_EQUAL(race_of(2, WITNESS_MODE_TAKE), WITNESS_WON);
		CU_ASSERT_PTR_NULL(scene.unit->held);
		CU_ASSERT_EQUAL(race_of(1, WITNESS_MODE_FORCE), WITNESS_BEATEN);
		CU_ASSERT(can_write(2) && !can_write(1));
		end();
	}
}

/* The key is gone by then, so the next path alone would take the cut for done. */
static void test_path_fails_during_abort(void)
{
	begin(&(struct array){ "no reset", { .abort_ms = ENDLESS_MS } });
	make_volume();
	begin_write(2);
	nexus_of(1, 0)->no_reset = true;
	CU_ASSERT_EQUAL(block_cut(spec_of(1), reservation_key_make(CLUSTER, 2, 1), scene.why), 0);
	CU_ASSERT_PTR_NULL(scene.unit->held);
	end();
}

static void fail_resets(uint32_t node, bool fail)
{
	for (uint32_t path = 0; path < PATHS; path++)
		nexus_of(node, path)->no_reset = fail;
}

/* The next attempt is another process, and finds the key gone. */
static void test_retry_resets(void)
{
	const uint64_t victim = reservation_key_make(CLUSTER, 2, 1);

	for (int is_race = 0; is_race <= 1; is_race++) {
		begin(&(struct array){ "no reset", { .abort_ms = ENDLESS_MS } });
		make_volume();
		begin_write(2);
		for (int fails = 1; fails >= 0; fails--) {
			fail_resets(1, fails);
			CU_ASSERT_EQUAL(is_race ? race_of(1, WITNESS_MODE_TAKE) != WITNESS_WON
						: block_cut(spec_of(1), victim, scene.why) < 0,
					fails);
		}
		CU_ASSERT_PTR_NULL(scene.unit->held);
		CU_ASSERT_EQUAL(block_cut(spec_of(1), victim, scene.why), 0);
		CU_ASSERT_EQUAL(scene.unit->resets, 1);
		end();
	}
}

static void test_overlapping_cuts(void)
{
	const struct lun_device device = { .wwid = "naa.1" };

	begin(&(struct array){ "plain" });
	CU_ASSERT_FALSE(block_cut_begin(spec_of(1), &device, 2));
	CU_ASSERT_FALSE(block_cut_begin(spec_of(1), &device, 3));
	CU_ASSERT_EQUAL(block_cut_end(spec_of(1), &device, 2, NULL, false, 0), 0);
	CU_ASSERT_EQUAL(block_cut_end(spec_of(1), &device, 3, NULL, false, -EINPROGRESS),
			-EINPROGRESS);
	CU_ASSERT_TRUE(block_cut_begin(spec_of(1), &device, 3));
	CU_ASSERT_FALSE(block_cut_begin(spec_of(1), &device, 2));
	end();
}

/* Without a reservation, or with an older key, such a path could write as well. */
static void test_adapter_without_key(void)
{
	const uint64_t older = reservation_key_make(CLUSTER, 2, 0);

	for (int has_older = 0; has_older <= 1; has_older++) {
		begin(&arrays[1]);
		make_volume();
		nexus_of(2, 2)->key = has_older ? older : 0;
		if (!has_older)
			scene.unit->type = 0;
		CU_ASSERT(can_write(2) && !is_admitted(2));
		CU_ASSERT_EQUAL(block_admit(spec_of(2), is_whole, scene.why), 0);
		CU_ASSERT(is_admitted(2));
		end();
	}
}

static void test_too_few_registrations(void)
{
	struct reservation_script_end verdict;

	begin(&(struct array){ "two nodes", { .keys_max = 2 * PATHS + 1 } });
	make_volume();
	CU_ASSERT_EQUAL(block_admit(spec_of(3), is_whole, scene.why), -ENOBUFS);
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(scene.why), "registration"));
	CU_ASSERT(is_admitted(1) && is_admitted(2) && !is_admitted(3));
	end();

	begin(&(struct array){ "one node", { .keys_max = PATHS + 1 } });
	verdict = validate();
	CU_ASSERT_EQUAL(verdict.result, SCRIPT_FAILED);
	CU_ASSERT_PTR_NOT_NULL(strstr(verdict.why, "limit of registrations"));
	end();
}

UNIT_MAIN("csv/driver/array_habits", { "approved and admitted", test_approved_and_admitted },
	  { "cut", test_cut }, { "witness", test_witness },
	  { "a path fails during an abort", test_path_fails_during_abort },
	  { "the next attempt resets", test_retry_resets },
	  { "cuts of two nodes overlap", test_overlapping_cuts },
	  { "an adapter without the key", test_adapter_without_key },
	  { "too few registrations", test_too_few_registrations })
