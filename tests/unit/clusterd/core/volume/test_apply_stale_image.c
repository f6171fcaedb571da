/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests when a file of saved memory becomes a stale image, and when it stops being one. */
#include <stdio.h>
#include <string.h>

#include "tests/unit/apply_fixture.h"
#include "tests/unit/unit.h"
#include "wire/limits.h"

#define SAYS(x) WIRE__VM_REPORT__WHAT__##x
#define PHASE(x) WIRE__VM__PHASE__##x
#define LEFT(x) WIRE__LEFTOVER_REPORT__WHAT__##x
#define NONE WIRE__VM__ACTION__NO_ACTION

static const Wire__Volume *volume_of(const struct fixture *fixture)
{
	return state_volume_named(fixture->state, "one");
}

static int move(struct fixture *fixture)
{
	uint32_t to = fixture_vm(fixture)->owner == 3 ? 2 : 3;

	return fixture_move(fixture, to, WIRE__VM_MOVE__HOW__QUICK, "/v/one/.clusterd/state/a");
}

static int say(struct fixture *fixture, uint32_t node, Wire__VmReport__What what)
{
	return fixture_report_vm(fixture, node, 100 + node, fixture_vm(fixture)->generation, what);
}

/* VM a is being saved by n2, for n3. */
static struct fixture *begin_saving_as(Wire__VmReport__What seen)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(say(fixture, 2, seen), 0);
	CU_ASSERT_EQUAL(fixture_add_volume(fixture, "one", "/v/one"), 0);
	for (uint32_t node = 1; node <= 3; node++)
		fixture_tell_volume(fixture, node, "one");
	CU_ASSERT_EQUAL(move(fixture), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, PHASE(SAVING));
	return fixture;
}

static struct fixture *begin_saving(void)
{
	return begin_saving_as(SAYS(RUNNING));
}

static struct fixture *begin_saved(void)
{
	struct fixture *fixture = begin_saving();

	CU_ASSERT_EQUAL(say(fixture, 2, SAYS(SAVED)), 0);
	return fixture;
}

static void restore(struct fixture *fixture, uint32_t node)
{
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, PHASE(RESTORING), node), 0);
	CU_ASSERT_EQUAL(say(fixture, node, SAYS(RESTORED)), 0);
}

static struct fixture *begin_given_up(void)
{
	struct fixture *fixture = begin_saved();

	CU_ASSERT_EQUAL(fixture_step_vm(fixture, PHASE(FAILED), 0), 0);
	CU_ASSERT_NOT_EQUAL(fixture_vm(fixture)->image[0], '\0');
	return fixture;
}

static int remove_vm(struct fixture *fixture)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmRemove body = WIRE__VM_REMOVE__INIT;

	body.name = (char *)"a";
	command.body_case = WIRE__COMMAND__BODY_VM_REMOVE;
	command.vm_remove = &body;
	return fixture_apply(fixture, 1, 101, &command);
}

static int want(struct fixture *fixture, Wire__Vm__Wanted wanted, bool force, bool cold)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmWant body = WIRE__VM_WANT__INIT;

	body.name = (char *)"a";
	body.wanted = wanted;
	body.force = force;
	body.cold = cold;
	command.body_case = WIRE__COMMAND__BODY_VM_WANT;
	command.vm_want = &body;
	return fixture_apply(fixture, 1, 101, &command);
}

/* ------------------------------------------------------------------ how it becomes one */

static void save_fails(struct fixture *fixture)
{
	CU_ASSERT_EQUAL(say(fixture, 2, SAYS(SAVE_FAILED)), 0);
}

static void ends_while_saved(struct fixture *fixture)
{
	CU_ASSERT_EQUAL(say(fixture, 2, SAYS(ABSENT)), 0);
}

static void source_dies(struct fixture *fixture)
{
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST), 0);
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, fixture_begin_fence(fixture, 2), true), 0);
}

static void runs(struct fixture *fixture)
{
	restore(fixture, 3);
	CU_ASSERT_EQUAL(say(fixture, 3, SAYS(RUNNING)), 0);
}

static void ends_when_consumed(struct fixture *fixture)
{
	restore(fixture, 3);
	CU_ASSERT_EQUAL(say(fixture, 3, SAYS(ABSENT)), 0);
}

static void is_stopped(struct fixture *fixture)
{
	CU_ASSERT_EQUAL(want(fixture, WIRE__VM__WANTED__STOPPED, true, false), 0);
}

static void starts_cold(struct fixture *fixture)
{
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, PHASE(OFF), 0), 0);
}

static void starts_cold_later(struct fixture *fixture)
{
	CU_ASSERT_EQUAL(want(fixture, WIRE__VM__WANTED__RUNNING, false, true), 0);
}

static void is_removed(struct fixture *fixture)
{
	CU_ASSERT_EQUAL(remove_vm(fixture), 0);
}

/* It was restored by hand while it was unmanaged. */
static void is_found(struct fixture *fixture)
{
	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "no"), 0);
	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "yes"), 0);
	CU_ASSERT_EQUAL(say(fixture, 3, SAYS(PRESENT)), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, PHASE(RUN));
}

static void test_becomes_one(void)
{
	static const struct {
		struct fixture *(*begin)(void);
		void (*goes_on)(struct fixture *fixture);
	} ways[] = {
		{ begin_saving, save_fails },        { begin_saving, ends_while_saved },
		{ begin_saving, source_dies },       { begin_saved, runs },
		{ begin_saved, ends_when_consumed }, { begin_saved, is_stopped },
		{ begin_saved, starts_cold },        { begin_given_up, starts_cold_later },
		{ begin_given_up, is_removed },      { begin_given_up, is_found },
	};

	for (size_t i = 0; i < ARRAY_SIZE(ways); i++) {
		struct fixture *fixture = ways[i].begin();
		char path[200], expected[200];

		snprintf(expected, sizeof(expected), "%s", fixture_vm(fixture)->image);
		CU_ASSERT_EQUAL(volume_of(fixture)->n_leftovers, 0);
		ways[i].goes_on(fixture);
		CU_ASSERT(!fixture_vm(fixture) || !fixture_vm(fixture)->image[0]);
		CU_ASSERT_EQUAL_FATAL(volume_of(fixture)->n_leftovers, 1);
		snprintf(path, sizeof(path), "/v/one/.clusterd/state/%s",
			 volume_of(fixture)->leftovers[0]->name);
		CU_ASSERT_STRING_EQUAL(path, expected);
		fixture_free(fixture);
	}
}

/* A version before this one left used images in the records of guests that run or are off. */
static void name_image(struct fixture *fixture)
{
	Wire__Vm *vm = record_copy(&fixture_vm(fixture)->base);
	struct update update;

	record_text(&vm->image, "/v/one/.clusterd/state/a.1.sav");
	update_init(&update);
	state_put(fixture->state, WIRE__TABLE__TABLE_VM, vm->id, &vm->base, &update);
	update_reset(&update);
	record_free(vm);
}

static void test_older_record(void)
{
	struct fixture *fixture = begin_saved();

	runs(fixture);
	name_image(fixture);
	CU_ASSERT_EQUAL(move(fixture), 0);
	CU_ASSERT_EQUAL_FATAL(volume_of(fixture)->n_leftovers, 2);
	CU_ASSERT_STRING_EQUAL(volume_of(fixture)->leftovers[1]->name, "a.1.sav");
	fixture_free(fixture);
	fixture = begin_saving();
	ends_while_saved(fixture);
	name_image(fixture);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, PHASE(STARTING), 3), 0);
	CU_ASSERT_EQUAL_FATAL(volume_of(fixture)->n_leftovers, 2);
	CU_ASSERT_STRING_EQUAL(volume_of(fixture)->leftovers[1]->name, "a.1.sav");
	fixture_free(fixture);
}

/* A restore that failed leaves it what it is: the guest. */
static void test_still_needed(void)
{
	struct fixture *fixture = begin_saved();

	CU_ASSERT_EQUAL(fixture_step_vm(fixture, PHASE(RESTORING), 3), 0);
	CU_ASSERT_EQUAL(say(fixture, 3, SAYS(ABSENT)), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, PHASE(SAVED));
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, PHASE(FAILED), 0), 0);
	CU_ASSERT_EQUAL(want(fixture, WIRE__VM__WANTED__RUNNING, false, false), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, PHASE(SAVED));
	CU_ASSERT_NOT_EQUAL(fixture_vm(fixture)->image[0], '\0');
	CU_ASSERT_EQUAL(volume_of(fixture)->n_leftovers, 0);
	fixture_free(fixture);
}

/*
 * No two saves have one file, whatever their proposers thought, even of a VM that is added again.
 */
static void test_names(void)
{
	struct fixture *fixture = begin_saving();
	char first[100], second[100];

	snprintf(first, sizeof(first), "%s", fixture_vm(fixture)->image);
	save_fails(fixture);
	CU_ASSERT_EQUAL(move(fixture), 0);
	snprintf(second, sizeof(second), "%s", fixture_vm(fixture)->image);
	CU_ASSERT_STRING_NOT_EQUAL(first, second);
	CU_ASSERT_PTR_NOT_NULL(strstr(second, fixture_vm(fixture)->uuid));
	fixture_free(fixture);
}

/* ------------------------------------------------------------------ end of a stale image */

static int report(struct fixture *fixture, uint32_t node, uint64_t boot_id,
		  Wire__LeftoverReport__What what)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__LeftoverReport body = WIRE__LEFTOVER_REPORT__INIT;
	const Wire__Volume *volume = volume_of(fixture);

	body.volume = volume->id;
	body.name = volume->n_leftovers ? volume->leftovers[0]->name : (char *)"none";
	body.what = what;
	body.text = (char *)"permission denied";
	command.body_case = WIRE__COMMAND__BODY_LEFTOVER_REPORT;
	command.leftover_report = &body;
	return fixture_apply(fixture, node, boot_id, &command);
}

static struct fixture *begin_left(void)
{
	struct fixture *fixture = begin_saving();

	save_fails(fixture);
	return fixture;
}

static void test_removed(void)
{
	struct fixture *fixture = begin_left();

	CU_ASSERT_EQUAL(report(fixture, 1, 99, LEFT(REMOVED)), STALE);
	CU_ASSERT_EQUAL(volume_of(fixture)->n_leftovers, 1);
	CU_ASSERT_EQUAL(report(fixture, 1, 101, LEFT(REMOVED)), 0);
	CU_ASSERT_EQUAL(volume_of(fixture)->n_leftovers, 0);
	CU_ASSERT_EQUAL(report(fixture, 1, 101, LEFT(REMOVED)), STALE);
	fixture_free(fixture);
}

/* A file missing on one node is no evidence; missing on all nodes it is. */
static void test_absent(void)
{
	struct fixture *fixture = begin_left();
	char text[300];

	snprintf(text, sizeof(text),
		 "/v/one/.clusterd/state/%s, saved memory that no VM needs any more, could not be "
		 "removed by n2: permission denied; this is tried again",
		 volume_of(fixture)->leftovers[0]->name);
	CU_ASSERT_EQUAL(report(fixture, 1, 101, LEFT(ABSENT)), 0);
	CU_ASSERT_EQUAL(report(fixture, 1, 101, LEFT(ABSENT)), 0);
	CU_ASSERT_EQUAL(report(fixture, 2, 102, LEFT(FAILED)), 0);
	CU_ASSERT(fixture_has_event(fixture, text));
	CU_ASSERT_EQUAL(report(fixture, 3, 103, LEFT(ABSENT)), 0);
	CU_ASSERT_EQUAL(volume_of(fixture)->n_leftovers, 1);
	CU_ASSERT_EQUAL(report(fixture, 2, 102, LEFT(ABSENT)), 0);
	CU_ASSERT_EQUAL(volume_of(fixture)->n_leftovers, 0);
	fixture_free(fixture);
}

/* More of them than there is room for: the oldest is reported, and no request is refused. */
static void test_full(void)
{
	struct fixture *fixture = begin_left();
	size_t max = wire_list_max(&wire__volume__descriptor, "leftovers");
	char second[64], text[400];

	while (volume_of(fixture)->n_leftovers < max) {
		CU_ASSERT_EQUAL_FATAL(move(fixture), 0);
		save_fails(fixture);
	}
	snprintf(second, sizeof(second), "%s", volume_of(fixture)->leftovers[1]->name);
	snprintf(text, sizeof(text),
		 "saved memory that no VM needs any more is not removed, for too many of such "
		 "files wait for that: /v/one/.clusterd/state/%s; remove it by hand",
		 volume_of(fixture)->leftovers[0]->name);
	CU_ASSERT_EQUAL(move(fixture), 0);
	save_fails(fixture);
	CU_ASSERT_EQUAL(volume_of(fixture)->n_leftovers, max);
	CU_ASSERT_STRING_EQUAL(volume_of(fixture)->leftovers[0]->name, second);
	CU_ASSERT(fixture_has_event(fixture, text));
	CU_ASSERT(protobuf_c_message_get_packed_size(&volume_of(fixture)->base) + WIRE_PATH_MAX <
		  WIRE_RECORD_MAX);
	fixture_free(fixture);
}

static void test_volume_removed(void)
{
	struct fixture *fixture = begin_left();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VolumeRemove body = WIRE__VOLUME_REMOVE__INIT;
	char text[400];

	snprintf(text, sizeof(text),
		 "saved memory that no VM needs any more is not removed, for its volume was "
		 "removed: /v/one/.clusterd/state/%s; remove it by hand",
		 volume_of(fixture)->leftovers[0]->name);
	body.name = (char *)"one";
	command.body_case = WIRE__COMMAND__BODY_VOLUME_REMOVE;
	command.volume_remove = &body;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
	CU_ASSERT(fixture_has_event(fixture, text));
	CU_ASSERT_PTR_NULL(volume_of(fixture));
	fixture_free(fixture);
}

/* Adding a volume cannot be used to have files removed. */
static void test_given(void)
{
	struct fixture *fixture = fixture_new();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VolumeAdd add = WIRE__VOLUME_ADD__INIT;
	Wire__Volume volume = WIRE__VOLUME__INIT;
	Wire__Leftover leftover = WIRE__LEFTOVER__INIT, *leftovers = &leftover;

	leftover.name = (char *)"db.sav";
	volume.name = (char *)"one";
	volume.driver = (char *)"dir";
	volume.target = (char *)"/v/one";
	volume.declared_shared = true;
	volume.leftovers = &leftovers;
	volume.n_leftovers = 1;
	add.volume = &volume;
	command.body_case = WIRE__COMMAND__BODY_VOLUME_ADD;
	command.volume_add = &add;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
	CU_ASSERT_EQUAL(volume_of(fixture)->n_leftovers, 0);
	fixture_free(fixture);
}

/* It was paused to be saved. A VM that was paused before stays paused. */
static void test_goes_on(void)
{
	static const Wire__VmReport__What seen[] = { SAYS(RUNNING), SAYS(PAUSED) };

	for (size_t i = 0; i < ARRAY_SIZE(seen); i++) {
		struct fixture *fixture = begin_saving_as(seen[i]);

		CU_ASSERT_EQUAL(say(fixture, 2, SAYS(SAVE_FAILED)), 0);
		CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, WIRE__VM__PHASE__RUN);
		CU_ASSERT_EQUAL(fixture_vm(fixture)->unpause, seen[i] == SAYS(RUNNING));
		fixture_free(fixture);
	}
}

UNIT_MAIN("clusterd/core/volume/apply_stale_image", { "becomes_one", test_becomes_one },
	  { "older_record", test_older_record }, { "still_needed", test_still_needed },
	  { "names", test_names }, { "removed", test_removed }, { "absent", test_absent },
	  { "full", test_full }, { "volume_removed", test_volume_removed }, { "given", test_given },
	  { "goes_on", test_goes_on })
