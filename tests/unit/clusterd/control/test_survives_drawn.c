/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Holds clusterctl survives against the real cores: a seed draws a cluster, each failure that it
 * lists is caused in a copy of that cluster, and the fate of every VM must be the forecast.
 * Each remedy is followed in another copy. It must improve its rows, and name those that get worse.
 *
 * SURVIVES_FIRST and SURVIVES_SEEDS choose other seeds. SURVIVES_STORY=FAILURE prints what was
 * drawn, the row, and what followed that failure.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/trace/drawn_remedy.h"
#include "tests/unit/control_fixture.h"
#include "tests/unit/unit.h"

enum { SEEDS = 120, TIGHT_SEEDS = 60 };
enum { UNCERTAIN_PERCENT = 2, OUTCOME_MS = 150000, STRANDED_OUTCOME_MS = 400000 };

static json_t *ask_rows(const struct drawn *drawn, const char *failure)
{
	_cleanup_(buf_free) struct buf text = { 0 };
	struct api_error refusal;
	size_t pages;

	buf_append_str(&text, "{'do':'survives'");
	if (failure)
		buf_printf(&text, ",'failure':'%s'", failure);
	if (drawn->planned)
		buf_printf(&text, ",'node':'n%u','off':%s", drawn->planned,
			   drawn->is_planned_off ? "true" : "false");
	buf_append_str(&text, "}");
	return control_fixture_read((struct core *)world_core(drawn->world, drawn_desk(drawn)),
				    buf_str(&text), &pages, &refusal);
}

static const json_t *fate_in(const json_t *row, const char *vm)
{
	const json_t *fate;
	size_t i;

	json_array_foreach(json_object_get(row, "vms"), i, fate)
		if (field_is(fate, "name", vm))
			return fate;
	return NULL;
}

static bool is_too_early(struct drawn *drawn, const json_t *row, const char *vm,
			 const struct drawn_before *before)
{
	const json_t *outage = json_object_get(fate_in(row, vm), "outage");

	return json_array_size(json_object_get(outage, "unknown")) &&
	       drawn_back_ms(drawn, vm, before) < (uint64_t)field_number(outage, "total_ms");
}

static bool is_saved_for_drain(struct drawn *drawn, const char *name)
{
	for (unsigned node = 1; node <= drawn->nodes_n; node++) {
		const struct core *core = world_core(drawn->world, node);
		const Wire__Vm *vm = core ? state_vm_named(core_state(core), name) : NULL;

		if (vm && vm->yielded && vm->yielded->node)
			return true;
	}
	return false;
}

/* A VM that has lost its volume or its uplink is of no use on that node, though its QEMU runs. */
static const char *untruth(struct drawn *drawn, const json_t *row, const char *vm,
			   const struct drawn_before *before)
{
	const json_t *fate = fate_in(row, vm);
	unsigned node = drawn_runs(drawn, vm);
	bool is_well = node && !drawn_is_struck(drawn, vm, node);

	if (field_lists(json_object_get(row, "yielders"), vm))
		return is_well && !drawn_has_restarted(drawn, vm, before) &&
				       !field_number(row, "uncertain")
			       ? "has not given way, and was to"
			       : NULL;
	/* A drain that is under way may need more room, which is not the failure's doing. */
	if (!fate && is_saved_for_drain(drawn, vm))
		return NULL;
	if (!fate && before->node)
		return is_well && !drawn_has_restarted(drawn, vm, before)
			       ? NULL
			       : "went down, and was not in the row";
	if (is_well && is_too_early(drawn, row, vm, before))
		return "is back before its lower bound";
	if (fate && *field_text(fate, "to"))
		return is_well ? NULL : "is down, and was to come back";
	/* A race decides, and the forecast has taken the worse outcome. */
	if (field_true(fate, "uncertain"))
		return NULL;
	return fate && is_well ? "runs, and was to stay down" : NULL;
}

static bool forecast_holds(struct drawn *drawn, const char *failure, bool tells)
{
	json_auto_t *rows = ask_rows(drawn, failure);
	const json_t *row = json_array_get(rows, 0);
	struct drawn_before before[DRAWN_VMS] = { 0 };
	bool holds = true;

	drawn_do_planned(drawn);
	for (unsigned v = 0; v < drawn->vms_n; v++)
		before[v] = drawn_look(drawn, drawn_vms[v]);
	world_story(drawn->world);
	drawn_cause(drawn, failure);
	world_settle(drawn->world, field_is(row, "kind", "path") && field_number(row, "back")
					   ? STRANDED_OUTCOME_MS
					   : OUTCOME_MS);
	if (drawn_goes_on(drawn) != field_true(row, "goes_on")) {
		printf("seed %" PRIu64 ", %s: the cluster %s\n", drawn->seed, failure,
		       drawn_goes_on(drawn) ? "goes on" : "stops");
		holds = false;
	}
	for (unsigned v = 0; v < drawn->vms_n; v++) {
		const char *wrong = untruth(drawn, row, drawn_vms[v], &before[v]);

		if (wrong)
			printf("seed %" PRIu64 ", %s: %s %s\n", drawn->seed, failure, drawn_vms[v],
			       wrong);
		holds &= !wrong;
	}
	if (tells) {
		json_dumpf(row, stdout, 0);
		printf("\n%s%s", buf_str(&drawn->told), world_story(drawn->world));
		drawn_print_vms(drawn);
	}
	return holds;
}

static const json_t *row_in(const json_t *rows, const char *failure)
{
	const json_t *row;
	size_t i;

	json_array_foreach(rows, i, row)
		if (field_is(row, "failure", failure))
			return row;
	return NULL;
}

/* The level does not count, so a remedy that only switches a warning off improves nothing. */
static bool is_worse(const json_t *row, const json_t *other)
{
	return field_true(row, "goes_on") < field_true(other, "goes_on") ||
	       field_number(row, "lost") > field_number(other, "lost") ||
	       field_number(row, "lost") + field_number(row, "late") >
		       field_number(other, "lost") + field_number(other, "late");
}

/* own: a row that has the remedy. after: NULL if the row is gone. */
static const char *false_promise(const json_t *own, const json_t *before, const json_t *after)
{
	bool is_named = field_lists(json_object_get(own, "worsens"), field_text(before, "failure"));

	if (!after)
		return "is gone";
	if (field_is(before, "remedy", field_text(own, "remedy")))
		return is_worse(before, after) && !is_worse(after, before) ? NULL : "is no better";
	if (is_worse(after, before) != is_named)
		return is_named ? "is named, and no worse" : "is worse, and not named";
	return NULL;
}

static bool remedy_holds(struct drawn *drawn, const char *failure, bool tells)
{
	json_auto_t *rows = ask_rows(drawn, NULL), *after = NULL;
	const json_t *own = row_in(rows, failure), *row;
	const char *refusal = drawn_follow(drawn, json_object_get(own, "remedies"));
	bool holds = !refusal;
	size_t i;

	if (refusal)
		printf("seed %" PRIu64 ", %s: %s fails: %s\n", drawn->seed, failure,
		       field_text(own, "remedy"), refusal);
	after = ask_rows(drawn, NULL);
	json_array_foreach(rows, i, row) {
		const char *name = field_text(row, "failure");
		const char *wrong = refusal ? NULL : false_promise(own, row, row_in(after, name));

		if (!wrong)
			continue;
		printf("seed %" PRIu64 ", %s: after %s, %s %s\n", drawn->seed, failure,
		       field_text(own, "remedy"), name, wrong);
		holds = false;
		if (tells)
			json_dumpf(json_pack("[O,O?]", row, row_in(after, name)), stdout, 0);
	}
	return holds;
}

/* A child process is the copy of the cluster. */
static bool holds_in_copy(bool (*check)(struct drawn *, const char *, bool), struct drawn *drawn,
			  const char *failure, bool tells)
{
	int status;
	pid_t pid;

	fflush(NULL);
	pid = fork();
	if (pid == 0) {
		bool holds = check(drawn, failure, tells);

		fflush(NULL);
		_exit(holds ? 0 : 1);
	}
	if (pid < 0 || waitpid(pid, &status, 0) != pid)
		return false;
	if (!WIFEXITED(status))
		printf("seed %" PRIu64 ", %s: the world has broken\n", drawn->seed, failure);
	return status == 0;
}

static uint64_t number_from(const char *variable, uint64_t otherwise)
{
	const char *text = getenv(variable);

	return text ? strtoull(text, NULL, 10) : otherwise;
}

/* A trial that wrongly rejects a kind of remedy would pass every other check. */
static void check_all_kinds_came(const char *followed)
{
	static const char *const kinds[] = { "fence.self yes", "fence add PDU", "fence add bmc",
					     "fence test",     "on_loss=fence", "data1 witness=yes",
					     "clusterctl join", "node resume",	"owners=all",
					     "link=" };

	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
		if (!strstr(followed, kinds[i]))
			printf("no remedy had %s\n", kinds[i]);
		CU_ASSERT_PTR_NOT_NULL(strstr(followed, kinds[i]));
	}
}

/* Returns in how many forecasts VMs gave way. */
static unsigned check_seeds(uint64_t first, uint64_t n)
{
	_cleanup_(buf_free) struct buf all = { 0 };
	const char *story = getenv("SURVIVES_STORY");
	unsigned pairs = 0, wrong = 0, uncertain = 0, remedies = 0, useless = 0, yielding = 0;

	for (uint64_t seed = first; seed < first + n; seed++) {
		struct drawn drawn;
		json_auto_t *rows = NULL, *followed = json_object();
		const json_t *row;
		size_t i;

		drawn_begin(&drawn, seed);
		rows = ask_rows(&drawn, story);
		json_array_foreach(rows, i, row) {
			const char *failure = field_text(row, "failure");
			const char *remedy = field_text(row, "remedy");

			pairs++;
			yielding += field_number(row, "yielding") > 0;
			uncertain += field_number(row, "uncertain") > 0;
			wrong += !holds_in_copy(forecast_holds, &drawn, failure, story);
			/* VMs that wait for room would spoil a remedy between two of its steps. */
			if (!*remedy || json_object_get(followed, remedy) ||
			    seed >= DRAWN_TIGHT_SEEDS)
				continue;
			json_object_set_new(followed, remedy, json_true());
			buf_append_str(&all, remedy);
			remedies++;
			useless += !holds_in_copy(remedy_holds, &drawn, failure, story);
		}
		drawn_end(&drawn);
	}
	printf("%u of %u forecasts were wrong, and %u uncertain\n", wrong, pairs, uncertain);
	printf("%u of %u remedies were wrong\n", useless, remedies);
	CU_ASSERT_TRUE(pairs >= n && (remedies >= n / 2 || first >= DRAWN_TIGHT_SEEDS));
	CU_ASSERT_TRUE(uncertain <= pairs * UNCERTAIN_PERCENT / 100 + DRAWN_VMS);
	CU_ASSERT_EQUAL(useless, 0);
	CU_ASSERT_EQUAL(wrong, 0);
	if (n >= SEEDS && first < DRAWN_TIGHT_SEEDS)
		check_all_kinds_came(buf_str(&all));
	return yielding;
}

static void test_forecasts_hold(void)
{
	check_seeds(number_from("SURVIVES_FIRST", 1), number_from("SURVIVES_SEEDS", SEEDS));
}

static void test_with_yielding(void)
{
	if (!getenv("SURVIVES_FIRST"))
		CU_ASSERT(check_seeds(DRAWN_TIGHT_SEEDS, TIGHT_SEEDS) >= TIGHT_SEEDS / 2);
}

UNIT_MAIN("clusterd/control/survives_drawn", { "forecasts hold", test_forecasts_hold },
	  { "with yielding", test_with_yielding })
