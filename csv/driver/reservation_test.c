/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/driver/reservation_test.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "csv/driver/block_private.h"
#include "csv/driver/device_users.h"
#include "csv/driver/lun_private.h"
#include "csv/reservation_key.h"
#include "csv/storage/persistent_reservation.h"

/* A free place between the marks of cut keys and the leases. */
enum { FREE_PLACE = 3 << 20 };

struct test_context {
	const struct reservation_test *test;
	const struct lun_device *device;
	uint64_t key;
	struct lun *lun;		/* by the first path that can read */
	const uint64_t *keys;		/* the registered keys */
	size_t keys_n;
	bool *no_abort;
	char *why;
};

static int explain_test(int error, const char *doing, const char *wwid, char *why)
{
	if (error < 0)
		snprintf(why, VOLUME_WHY_SIZE, "%s %s: %s", doing, wwid,
			 error == -EBADE       ? "the array refused the command"
			 : error == -EEXIST    ? "something else has started using the LUN"
			 : error == -ENOSPC    ? "the LUN is too small for a volume, or full"
			 : error == -ENOBUFS   ? "the array has reached its limit of registrations"
			 : error == -EREMOTEIO ? "the array reported success, but the command had "
						 "no effect"
					       : strerror(-error));
	return error;
}

/*
 * Keys of this test, or with of_all_runs of any test, are fine. Others belong to users of the LUN.
 */
static int test_refuse_keys(const struct reservation_test *test, const uint64_t *keys, size_t n,
			    bool of_all_runs, char *why)
{
	for (size_t i = 0; i < n && i < PR_KEYS_MAX; i++) {
		if (reservation_key_is_test(keys[i], test->cluster) &&
		    (of_all_runs || (keys[i] & 0xFFFF) == (test->run & 0xFFFF)))
			continue;
		snprintf(why, VOLUME_WHY_SIZE,
			 "something else has registered the key 0x%016" PRIx64 " on %s, so the LUN "
			 "was left untouched",
			 keys[i], test->wwid);
		return -EEXIST;
	}
	return 0;
}

/* ---------------------------------------------------------------- by each path */

typedef int (*by_path)(struct lun *lun, uint64_t key);

static int join_path(struct lun *lun, uint64_t key)
{
	return pr_join(lun_scsi(lun), key);
}

static int leave_path(struct lun *lun, uint64_t key)
{
	return pr_leave(lun_scsi(lun), key);
}

/* The LUN may have become a volume meanwhile, which has nothing in that place. */
static int write_nothing(struct lun *lun, uint64_t key)
{
	static const uint8_t nothing[AREA_BLOCK];
	uint8_t there[AREA_BLOCK];
	int r = lun_read(lun, FREE_PLACE, there, sizeof(there));

	(void)key;
	if (r == 0 && memcmp(there, nothing, sizeof(there)) != 0)
		r = -EEXIST;
	return r < 0 ? r : lun_write(lun, FREE_PLACE, nothing, sizeof(nothing));
}

/* Does the same by each path; all must agree. */
static int do_by_all(const struct test_context *context, by_path act, const char *doing)
{
	const struct lun_device *device = context->device;
	int all = 0;
	size_t n = 0;

	for (size_t i = 0; i < device->paths_n; i++) {
		_cleanup_(lun_closep) struct lun *lun = NULL;
		int r;

		if (!device->paths[i].up ||
		    (act == write_nothing &&
		     lun_path_is_standby(context->test->place, &device->paths[i])))
			continue;
		r = lun_path_open(context->test->place, device, device->paths[i].name, false, &lun);
		if (r == 0)
			r = act(lun, context->key);
		if (r < 0 && r != -EBADE)
			return explain_test(r, doing, device->paths[i].name, context->why);
		if (n++ && r != all) {
			snprintf(context->why, VOLUME_WHY_SIZE,
				 "%s %s: the array allows this on one of the node's paths, but "
				 "refuses it on another (%s)",
				 doing, device->wwid, device->paths[i].name);
			return -EREMOTEIO;
		}
		all = r;
	}
	return explain_test(all, doing, device->wwid, context->why);
}

/* ---------------------------------------------------------------- steps */

static int do_check(const struct test_context *context)
{
	(void)context;
	return 0;
}

static int do_look(const struct test_context *context)
{
	if (!context->keys_n)
		return 0;
	snprintf(context->why, VOLUME_WHY_SIZE, "the key 0x%016" PRIx64 " is still registered",
		 context->keys[0]);
	return -ENOTEMPTY;
}

static int do_leave(const struct test_context *context)
{
	return do_by_all(context, leave_path, "leaving");
}

/*
 * Removes all keys at once: an array that cannot cut off would keep those of others, and some keep
 * keys of a session that has ended. All keys are of tests, so no volume is made of the LUN
 * meanwhile.
 */
static int do_tidy(const struct test_context *context)
{
	struct scsi *scsi = lun_scsi(context->lun);
	int r = context->keys_n ? pr_register(scsi, context->key) : 0;

	if (r == 0 && context->keys_n)
		r = pr_clear(scsi, context->key);
	return explain_test(r, "removing the keys of an earlier test from",
			    context->device->wwid, context->why);
}

/* The key must be listed, and be on each path, as block_admit() demands. */
static int confirm_key(const struct test_context *context)
{
	const struct volume_spec spec = { .cluster = context->test->cluster, .key = context->key };
	struct registrations found = { 0 };
	int r = block_read_registrations(&spec, lun_scsi(context->lun), &found);

	if (r == 0)
		r = found.mine ? block_check_paths(context->test->place, context->device,
						   context->key, found.mine)
			       : -EBADE;
	return explain_test(r == -EBADE ? -EREMOTEIO : r, "registering a key on",
			    context->device->wwid, context->why);
}

/* If a volume was made of the LUN meanwhile, this node has another key there, which stays. */
static int do_join(const struct test_context *context)
{
	int r = do_by_all(context, join_path, "registering a key on"), now = 0;
	_cleanup_(freep) uint64_t *keys = mem_new_array(uint64_t, PR_KEYS_MAX);
	size_t n = 0;

	if (r == 0)
		return confirm_key(context);
	if (r == -EBADE || r == -EREMOTEIO)
		now = pr_read_keys(lun_scsi(context->lun), keys, PR_KEYS_MAX, &n, NULL);
	if (now == 0)
		now = test_refuse_keys(context->test, keys, n, false, context->why);
	return now < 0 ? now : r;
}

static int do_hold(const struct test_context *context)
{
	return explain_test(pr_reserve(lun_scsi(context->lun), context->key), "reserving",
			    context->device->wwid, context->why);
}

static int do_write(const struct test_context *context)
{
	return do_by_all(context, write_nothing, "writing to");
}

static int do_cut(const struct test_context *context)
{
	uint64_t victim = reservation_key_make_test(context->test->cluster, context->test->other,
						    context->test->run);

	return explain_test(pr_cut(lun_scsi(context->lun), context->key, victim, context->no_abort),
			    "cutting a node off from", context->device->wwid, context->why);
}

enum look {
	AT_ALL,		/* also reads the data while there are keys */
	AT_ALL_RUNS,	/* allows keys of earlier tests */
	AT_THIS_RUN,
	AT_NOTHING,	/* checks nothing */
};

static const struct {
	const char *what;
	int (*act)(const struct test_context *context);
	enum look look;
} steps[] = {
	{ "check", do_check, AT_ALL },	   { "look", do_look, AT_ALL_RUNS },
	{ "tidy", do_tidy, AT_ALL_RUNS },  { "join", do_join, AT_THIS_RUN },
	{ "hold", do_hold, AT_THIS_RUN },  { "write", do_write, AT_THIS_RUN },
	{ "cut", do_cut, AT_THIS_RUN },	   { "leave", do_leave, AT_NOTHING },
};

/* ---------------------------------------------------------------- is it fit? */

static int refuse_content(const struct reservation_test *test, struct lun *lun, char *why)
{
	struct lun_content content;
	int r = lun_identify(lun, test->cluster, 0, &content);

	if (r < 0)
		return explain_test(r, "reading", test->wwid, why);
	if (content.owner == LUN_EMPTY)
		return 0;
	snprintf(why, VOLUME_WHY_SIZE, "%s is not empty and was left untouched: it contains %s",
		 test->wwid, content.what);
	return -EEXIST;
}

static int find_lun(const struct reservation_test *test, struct lun_device *ret,
		    const char **ret_path, char *why)
{
	int r = lun_device_find(test->place->root, test->wwid, ret);

	for (size_t i = 0; r == 0 && !*ret_path && i < ret->paths_n; i++)
		if (ret->paths[i].up && !lun_path_is_standby(test->place, &ret->paths[i]))
			*ret_path = ret->paths[i].name;
	if (r == 0 && *ret_path)
		return 0;
	snprintf(why, VOLUME_WHY_SIZE, r == 0 ? "no path to %s works" : "this node does not see "
		"the LUN %s",
		 test->wwid);
	return r < 0 ? r : -ENOENT;
}

int reservation_test_do(const struct reservation_test *test, const char *what, bool *ret_no_abort,
			char *why)
{
	_cleanup_(freep) uint64_t *keys = mem_new_array(uint64_t, PR_KEYS_MAX);
	_cleanup_(lun_closep) struct lun *lun = NULL;
	struct lun_device device = { .paths_n = 0 };
	struct test_context context = { .test = test,
					.device = &device,
					.keys = keys,
					.key = reservation_key_make_test(test->cluster, test->node,
									 test->run),
					.no_abort = ret_no_abort,
					.why = why };
	const char *path = NULL;
	size_t step = 0;
	int r;

	while (step < ARRAY_SIZE(steps) && strcmp(steps[step].what, what) != 0)
		step++;
	if (step == ARRAY_SIZE(steps))
		return explain_test(-EINVAL, what, test->wwid, why);
	r = find_lun(test, &device, &path, why);
	if (r < 0 || steps[step].look == AT_NOTHING)
		return r < 0 ? r : steps[step].act(&context);
	if (*device.use) {
		snprintf(why, VOLUME_WHY_SIZE,
			 "%s is in use on this node and was left untouched: %s",
			 test->wwid, device.use);
		return -EBUSY;
	}
	r = device_users_check(test->place->root, &device, why);
	if (r < 0)
		return r;
	r = lun_path_open(test->place, &device, path, false, &lun);
	if (r == 0)
		r = pr_read_keys(lun_scsi(lun), keys, PR_KEYS_MAX, &context.keys_n, NULL);
	if (r < 0)
		return explain_test(r, "inspecting", test->wwid, why);
	context.lun = lun;
	context.keys_n = context.keys_n < PR_KEYS_MAX ? context.keys_n : PR_KEYS_MAX;
	r = test_refuse_keys(test, keys, context.keys_n, steps[step].look != AT_THIS_RUN, why);
	/* The content takes a while to read: once is enough, before the first registration. */
	if (r == 0 && (!context.keys_n || steps[step].look == AT_ALL))
		r = refuse_content(test, lun, why);
	return r < 0 ? r : steps[step].act(&context);
}

const char *reservation_test_word(int error)
{
	switch (error) {
	case 0:
		return "done";
	case -EBADE:
		return "refused";
	case -EEXIST:
	case -EBUSY:
	case -ENOENT:
	case -ENOSPC:
	case -EROFS:
	case -EINVAL:
		return "unfit";
	case -ENOTEMPTY:
	case -ENOBUFS:
	case -EOPNOTSUPP:
	case -EREMOTEIO:
		return "failed";
	}
	return "unknown";
}
