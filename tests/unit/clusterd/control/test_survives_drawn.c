/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Holds clusterctl survives against the real cores: a seed draws a cluster, each failure that it
 * lists is caused in a copy of that cluster, and the fate of every VM must be the forecast.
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
#include "tests/trace/drawn_cluster.h"
#include "tests/unit/control_fixture.h"
#include "tests/unit/unit.h"

enum { SEEDS = 120, OUTCOME_MS = 150000, STRANDED_OUTCOME_MS = 400000 };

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

/* A VM that has lost its volume or its uplink is of no use on that node, though its QEMU runs. */
static const char *untruth(struct drawn *drawn, const json_t *row, const char *vm,
			   const struct drawn_before *before)
{
	const json_t *fate = fate_in(row, vm);
	unsigned node = drawn_runs(drawn, vm);
	bool is_well = node && !drawn_is_struck(drawn, vm, node);

	if (!fate && before->node)
		return is_well && !drawn_has_restarted(drawn, vm, before)
			       ? NULL
			       : "went down, and was not in the row";
	if (fate && *field_text(fate, "to"))
		return is_well ? NULL : "is down, and was to come back";
	/* Its migration races with the failure, and the forecast takes the worse outcome. */
	if (before->is_on_its_way && (!field_true(row, "goes_on") || drawn->without_volume ||
				      drawn->without_uplink))
		return NULL;
	/* A device that has failed its test is still tried, and nobody knows whether it acts. */
	if (before->has_dead_device && field_is(row, "kind", "link") && node == before->node)
		return NULL;
	return fate && is_well ? "runs, and was to stay down" : NULL;
}

static bool forecast_holds(struct drawn *drawn, const char *failure, bool tells)
{
	json_auto_t *rows = ask_rows(drawn, failure);
	const json_t *row = json_array_get(rows, 0);
	struct drawn_before before[DRAWN_VMS] = { 0 };
	bool holds = true;

	/* The planned drain has not emptied its node, so the forecast cannot be checked. */
	if (!drawn_do_planned(drawn))
		return true;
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

/* A child process is the copy of the cluster. */
static bool holds_in_copy(struct drawn *drawn, const char *failure, bool tells)
{
	int status;
	pid_t pid;

	fflush(NULL);
	pid = fork();
	if (pid == 0) {
		bool holds = forecast_holds(drawn, failure, tells);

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

static void test_forecasts_hold(void)
{
	uint64_t first = number_from("SURVIVES_FIRST", 1), n = number_from("SURVIVES_SEEDS", SEEDS);
	const char *story = getenv("SURVIVES_STORY");
	unsigned pairs = 0, wrong = 0;

	for (uint64_t seed = first; seed < first + n; seed++) {
		struct drawn drawn;
		json_auto_t *rows = NULL;
		const json_t *row;
		size_t i;

		drawn_begin(&drawn, seed);
		rows = ask_rows(&drawn, story);
		json_array_foreach(rows, i, row) {
			pairs++;
			wrong += !holds_in_copy(&drawn, field_text(row, "failure"), story);
		}
		drawn_end(&drawn);
	}
	printf("%u of %u forecasts were wrong\n", wrong, pairs);
	CU_ASSERT_TRUE(pairs >= n);
	CU_ASSERT_EQUAL(wrong, 0);
}

UNIT_MAIN("clusterd/control/survives_drawn", { "forecasts hold", test_forecasts_hold })
