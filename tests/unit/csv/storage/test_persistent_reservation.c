/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests registering, reserving and cutting off on a fake LUN. */
#include "csv/storage/persistent_reservation.h"

#include <errno.h>
#include <string.h>

#include "tests/unit/fake_lun.h"
#include "tests/unit/unit.h"

enum { A = 1, B = 2, C = 3, SIZE = 1 << 20 };
#define KEY(nexus) (UINT64_C(0xC5000000000000A0) + (nexus))

/* Nodes A and B are registered, C is a stranger. */
struct scene {
	struct fake_lun *lun;
	struct scsi *way[4];
};

static struct scene begin(void)
{
	struct scene scene = { .lun = fake_lun_new(SIZE) };

	for (uint32_t i = A; i <= C; i++)
		scene.way[i] = fake_lun_open(scene.lun, i);
	CU_ASSERT_EQUAL(pr_register(scene.way[A], KEY(A)), 0);
	CU_ASSERT_EQUAL(pr_register(scene.way[B], KEY(B)), 0);
	CU_ASSERT_EQUAL(pr_reserve(scene.way[A], KEY(A)), 0);
	return scene;
}

static void end(struct scene *scene)
{
	for (uint32_t i = A; i <= C; i++)
		scsi_close(scene->way[i]);
	fake_lun_free(scene->lun);
}

static int try_write(struct scsi *scsi)
{
	static const uint8_t block[FAKE_BLOCK] = "written";
	const struct scsi_command command = {
		.cdb = { 0x8A, [9] = 1, [13] = 1 },
		.cdb_size = 16,
		.out = block,
		.out_size = sizeof(block),
	};

	return scsi_run(scsi, &command, NULL);
}

/* "AB": whose keys are registered, in order of nexus. */
static void check_keys(struct scsi *scsi, const char *who)
{
	uint64_t keys[FAKE_NEXUSES];
	size_t n = 0;

	CU_ASSERT_EQUAL(pr_read_keys(scsi, keys, FAKE_NEXUSES, &n, NULL), 0);
	CU_ASSERT_EQUAL_FATAL(n, strlen(who));
	for (size_t i = 0; i < n; i++)
		CU_ASSERT_EQUAL(keys[i], KEY((uint32_t)(who[i] - 'A' + 1)));
}

static void check_holder(struct scsi *scsi, uint64_t key, uint8_t type)
{
	struct pr_holder holder = { 1, 1 };

	CU_ASSERT_EQUAL(pr_read_holder(scsi, &holder), 0);
	CU_ASSERT_EQUAL(holder.key, key);
	CU_ASSERT_EQUAL(holder.type, type);
}

/* ---------------------------------------------------------------- tests */

static void test_register(void)
{
	struct scene scene = begin();
	uint32_t before = 0, after = 0;
	uint64_t one;
	size_t n = 0;

	check_keys(scene.way[C], "AB");
	CU_ASSERT_EQUAL(pr_read_keys(scene.way[C], &one, 1, &n, &before), 0);
	CU_ASSERT_EQUAL(n, 2);
	CU_ASSERT_EQUAL(one, KEY(A));
	CU_ASSERT_EQUAL(try_write(scene.way[C]), -EBADE);
	CU_ASSERT_EQUAL(pr_register(scene.way[C], KEY(B)), 0);
	CU_ASSERT_EQUAL(pr_register(scene.way[C], KEY(C)), 0);
	CU_ASSERT_EQUAL(pr_read_keys(scene.way[C], NULL, 0, &n, &after), 0);
	CU_ASSERT_TRUE(after > before);
	CU_ASSERT_EQUAL(try_write(scene.way[C]), 0);
	CU_ASSERT_EQUAL(pr_register(scene.way[C], 0), 0);
	CU_ASSERT_EQUAL(pr_register(scene.way[C], 0), 0);
	check_keys(scene.way[A], "AB");
	CU_ASSERT_EQUAL(try_write(scene.way[C]), -EBADE);
	end(&scene);
}

/*
 * A command that hung on its way changes nothing when it arrives, since no caller checks any more.
 */
static void test_register_late(void)
{
	struct scene scene = begin();

	scene.lun->nexus[C].lose = 1;
	CU_ASSERT_EQUAL(pr_register(scene.way[C], KEY(C)), -ETIMEDOUT);
	check_keys(scene.way[A], "AB");
	CU_ASSERT_EQUAL(pr_register(scene.way[C], KEY(C)), 0);
	check_keys(scene.way[A], "ABC");
	/* Nor does one of a path that had the key; asked for again, it still has it. */
	scene.lun->nexus[C].lose = 1;
	CU_ASSERT_EQUAL(pr_register(scene.way[C], KEY(C)), -ETIMEDOUT);
	check_keys(scene.way[A], "ABC");
	end(&scene);
}

/* Nor does a joining node replace a key that another has given this path. */
static void test_join(void)
{
	struct scene scene = begin();

	scene.lun->nexus[C].lose = 1;
	CU_ASSERT_EQUAL(pr_join(scene.way[C], KEY(C)), -ETIMEDOUT);
	check_keys(scene.way[A], "AB");
	for (int i = 0; i < 2; i++)
		CU_ASSERT_EQUAL(pr_join(scene.way[C], KEY(C)), 0);
	check_keys(scene.way[A], "ABC");
	CU_ASSERT_EQUAL(pr_join(scene.way[B], KEY(C)), -EBADE);
	check_keys(scene.way[A], "ABC");
	end(&scene);
}

static void test_forgetful_unit(void)
{
	struct scene scene = begin();
	uint32_t generation;
	size_t n;

	scene.lun->no_persist = true;
	CU_ASSERT_EQUAL(pr_register(scene.way[C], KEY(C)), 0);
	fake_lun_restart(scene.lun);
	check_keys(scene.way[A], "");
	check_holder(scene.way[A], 0, 0);
	CU_ASSERT_EQUAL(pr_register(scene.way[A], KEY(A)), 0);
	CU_ASSERT_EQUAL(pr_read_keys(scene.way[A], NULL, 0, &n, &generation), 0);
	CU_ASSERT_EQUAL(generation, 1);
	CU_ASSERT_EQUAL(pr_reserve(scene.way[A], KEY(A)), 0);
	CU_ASSERT_EQUAL(try_write(scene.way[B]), -EBADE);
	end(&scene);
}

/* The last registration decides for all whether the unit keeps them without power. */
static void test_path_error(void)
{
	struct scene scene = begin();
	bool lasts = false;

	CU_ASSERT_EQUAL(pr_read_lasts(scene.way[A], &lasts), 0);
	CU_ASSERT_TRUE(lasts);
	scene.lun->nexus[C].disturbed = 1;
	CU_ASSERT_EQUAL(pr_register(scene.way[C], KEY(C)), -EIO);
	CU_ASSERT_EQUAL(pr_register_to_last(scene.way[C], KEY(C), &lasts), 0);
	CU_ASSERT_TRUE(lasts);
	CU_ASSERT_EQUAL(pr_read_lasts(scene.way[A], &lasts), 0);
	CU_ASSERT_TRUE(lasts);
	/* One that cannot says so itself. */
	scene.lun->no_persist = true;
	CU_ASSERT_EQUAL(pr_register_to_last(scene.way[C], KEY(C), &lasts), 0);
	CU_ASSERT_FALSE(lasts);
	CU_ASSERT_EQUAL(pr_read_lasts(scene.way[A], &lasts), -EOPNOTSUPP);
	end(&scene);
}

static void test_reserve(void)
{
	struct scene scene = begin();

	CU_ASSERT_EQUAL(pr_reserve(scene.way[B], KEY(B)), 0);
	check_holder(scene.way[C], KEY(A), 5);
	CU_ASSERT_EQUAL(pr_clear(scene.way[A], KEY(A)), 0);
	check_holder(scene.way[C], 0, 0);
	CU_ASSERT_EQUAL(pr_reserve(scene.way[C], KEY(C)), -EBADE);

	CU_ASSERT_EQUAL(pr_register(scene.way[B], KEY(B)), 0);
	CU_ASSERT_EQUAL(pr_register(scene.way[A], KEY(A)), 0);
	scene.lun->type = 3;
	scene.lun->holder = B;
	CU_ASSERT_EQUAL(pr_reserve(scene.way[A], KEY(A)), -EEXIST);
	end(&scene);
}

static void test_cut(void)
{
	struct scene scene = begin();
	bool no_abort = true;

	scene.lun->nexus[B].hold = true;
	CU_ASSERT_EQUAL(try_write(scene.way[B]), -ETIMEDOUT);
	CU_ASSERT_EQUAL(pr_cut(scene.way[A], KEY(A), KEY(B), &no_abort), 0);
	CU_ASSERT_FALSE(no_abort);
	fake_lun_settle(scene.lun);
	CU_ASSERT_EQUAL(scene.lun->nexus[B].writes, 0);
	CU_ASSERT_EQUAL(try_write(scene.way[B]), -EBADE);
	check_keys(scene.way[C], "A");

	/* Gone is gone; and a node that is cut off cannot cut. */
	CU_ASSERT_EQUAL(pr_cut(scene.way[A], KEY(A), KEY(B), NULL), 0);
	CU_ASSERT_EQUAL(pr_cut(scene.way[B], KEY(B), KEY(A), NULL), -EBADE);
	CU_ASSERT_EQUAL(pr_cut(scene.way[A], KEY(A), KEY(A), NULL), -EINVAL);
	CU_ASSERT_EQUAL(pr_cut(scene.way[A], KEY(A), 0, NULL), -EINVAL);
	CU_ASSERT_EQUAL(scene.lun->resets, 0);
	end(&scene);
}

static void test_cut_holder(void)
{
	struct scene scene = begin();

	CU_ASSERT_EQUAL(pr_cut(scene.way[B], KEY(B), KEY(A), NULL), 0);
	check_holder(scene.way[C], KEY(B), 5);
	CU_ASSERT_EQUAL(try_write(scene.way[A]), -EBADE);
	end(&scene);
}

/* Without a reservation, a node without a key could write. */
static void test_cut_unreserved(void)
{
	struct scene scene = begin();

	scene.lun->type = 0;
	CU_ASSERT_EQUAL(pr_cut(scene.way[A], KEY(A), KEY(B), NULL), 0);
	CU_ASSERT_EQUAL(try_write(scene.way[B]), -EBADE);
	end(&scene);
}

static void test_cut_without_abort(void)
{
	struct scene scene = begin();
	bool no_abort = false;

	scene.lun->no_abort = true;
	scene.lun->nexus[B].hold = true;
	CU_ASSERT_EQUAL(try_write(scene.way[B]), -ETIMEDOUT);
	CU_ASSERT_EQUAL(pr_cut(scene.way[A], KEY(A), KEY(B), &no_abort), 0);
	CU_ASSERT_TRUE(no_abort);
	fake_lun_settle(scene.lun);
	CU_ASSERT_EQUAL(scene.lun->nexus[B].writes, 0);
	CU_ASSERT_EQUAL(try_write(scene.way[B]), -EBADE);
	CU_ASSERT_EQUAL(try_write(scene.way[A]), 0);
	end(&scene);
}

/* Reads the capability that the unit reports, without a cut-off. */
static void test_read_aborts(void)
{
	struct scene scene = begin();
	bool aborts = false;

	CU_ASSERT_EQUAL(pr_read_aborts(scene.way[C], &aborts), 0);
	CU_ASSERT_TRUE(aborts);
	scene.lun->no_abort = true;
	CU_ASSERT_EQUAL(pr_read_aborts(scene.way[C], &aborts), 0);
	CU_ASSERT_FALSE(aborts);
	scene.lun->no_list = true;
	CU_ASSERT_EQUAL(pr_read_aborts(scene.way[C], &aborts), -EOPNOTSUPP);
	end(&scene);
}

/* Each command of a cut may be carried out and not answered: asked again, it is proven. */
static void test_cut_lost_answers(void)
{
	for (uint32_t lost = 0; lost < 12; lost++) {
		struct scene scene = begin();
		int r;

		scene.lun->no_abort = lost % 2;
		scene.lun->nexus[B].hold = true;
		CU_ASSERT_EQUAL(try_write(scene.way[B]), -ETIMEDOUT);
		scene.lun->nexus[A].skip = lost / 2;
		scene.lun->nexus[A].lose = 1;
		r = pr_cut(scene.way[A], KEY(A), KEY(B), NULL);
		CU_ASSERT_TRUE(r == 0 || r == -ETIMEDOUT);
		scene.lun->nexus[A].skip = scene.lun->nexus[A].lose = 0;
		if (r < 0)
			CU_ASSERT_EQUAL(pr_cut(scene.way[A], KEY(A), KEY(B), NULL), 0);
		fake_lun_settle(scene.lun);
		CU_ASSERT_EQUAL(scene.lun->nexus[B].writes, 0);
		CU_ASSERT_EQUAL(try_write(scene.way[B]), -EBADE);
		end(&scene);
	}
}

static void test_cut_not_believed(void)
{
	struct scene scene = begin();

	scene.lun->wrong_cut = true;
	CU_ASSERT_EQUAL(pr_cut(scene.way[A], KEY(A), KEY(B), NULL), -EREMOTEIO);
	scene.lun->wrong_cut = false;
	scene.lun->nexus[A].down = true;
	CU_ASSERT_EQUAL(pr_cut(scene.way[A], KEY(A), KEY(B), NULL), -EIO);
	end(&scene);
}

/* B may do anything between two commands of A: one of them wins. */
struct duel {
	struct scene *scene;
	uint32_t left;
	int result;
};

static void strike(void *context, uint32_t nexus)
{
	struct duel *duel = context;

	if (nexus != A || duel->left-- != 0)
		return;
	duel->scene->lun->before = NULL;
	duel->result = pr_cut(duel->scene->way[B], KEY(B), KEY(A), NULL);
}

static void test_cut_race(void)
{
	for (uint32_t at = 0; at < 8; at++) {
		struct scene scene = begin();
		struct duel duel = { &scene, at / 2, -ECANCELED };
		int r;

		scene.lun->no_abort = at % 2;
		scene.lun->context = &duel;
		scene.lun->before = strike;
		r = pr_cut(scene.way[A], KEY(A), KEY(B), NULL);
		CU_ASSERT_TRUE((r == 0 && duel.result == -EBADE) ||
			       (r == -EBADE && duel.result == 0));
		CU_ASSERT_EQUAL(try_write(scene.way[A]), r);
		CU_ASSERT_EQUAL(try_write(scene.way[B]), duel.result);
		end(&scene);
	}
}

static void test_clear(void)
{
	struct scene scene = begin();

	CU_ASSERT_EQUAL(pr_clear(scene.way[C], KEY(C)), -EBADE);
	CU_ASSERT_EQUAL(pr_clear(scene.way[A], KEY(A)), 0);
	CU_ASSERT_EQUAL(pr_clear(scene.way[A], KEY(A)), 0);
	check_keys(scene.way[C], "");
	CU_ASSERT_EQUAL(try_write(scene.way[C]), 0);
	end(&scene);
}

UNIT_MAIN("storage/persistent_reservation", { "register", test_register },
	  { "register late", test_register_late }, { "join", test_join },
	  { "forgetful unit", test_forgetful_unit }, { "path error", test_path_error },
	  { "reserve", test_reserve }, { "cut", test_cut }, { "cut holder", test_cut_holder },
	  { "cut unreserved", test_cut_unreserved },
	  { "cut without abort", test_cut_without_abort }, { "read aborts", test_read_aborts },
	  { "cut lost answers", test_cut_lost_answers },
	  { "cut not believed", test_cut_not_believed }, { "cut race", test_cut_race },
	  { "clear", test_clear })
