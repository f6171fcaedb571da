/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the sentences with which clusterctl survives begins. */
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterctl/report/show_survival.h"
#include "tests/unit/fake_daemon.h"
#include "tests/unit/unit.h"

static json_t *add(json_t *rows, const char *failure, const char *level, int lost, int back,
		   const char *remedy)
{
	_cleanup_(freep) char *kind = mem_strndup(failure, strcspn(failure, "/"));
	json_t *row = json_pack("{s:s,s:s,s:s,s:b,s:i,s:i,s:i,s:s}", "failure", failure, "kind",
				kind, "level", level, "goes_on", strcmp(level, "critical") != 0,
				"lost", lost, "back", back, "back_ms", 6000 * back, "remedy",
				remedy);

	json_array_append_new(rows, row);
	return row;
}

static bool is_summed_up_as(const json_t *rows, const char *expected)
{
	_cleanup_(buf_free) struct buf text = { 0 };

	show_survival_summary(rows, true, &text);
	if (strcmp(buf_str(&text), expected) == 0)
		return true;
	fputs(buf_str(&text), stderr);
	return false;
}

static void test_first_cluster(void)
{
	json_auto_t *rows = json_array();

	add(rows, "node/n1", "ok", 0, 1, "");
	json_object_set_new(add(rows, "node/n2", "ok", 0, 2, ""), "partial", json_true());
	add(rows, "node/n3", "ok", 0, 0, "");
	add(rows, "power/n1", "warning", 1, 0, "mend power");
	add(rows, "power/n2", "warning", 2, 0, "mend power");
	add(rows, "power/n3", "ok", 0, 0, "");
	add(rows, "link/0", "critical", 0, 0, "mend link");
	add(rows, "fence/bmc-n1", "ok", 0, 0, "");
	add(rows, "fence/bmc-n2", "ok", 0, 0, "");
	add(rows, "path/n1/vms", "warning", 1, 0, "mend path");
	add(rows, "path/n2/vms", "warning", 2, 0, "mend path");
	add(rows, "volume/vms", "ok", 3, 0, "back up");
	CU_ASSERT(is_summed_up_as(
		rows,
		"If a network of Corosync fails (link/0), the cluster loses its quorum and "
		"restarts no VM, but the VMs keep running.\n"
		"    Remedy: mend link\n"
		"If a node loses power (power/n1, power/n2), or if any node loses a volume, up to "
		"2 VMs stay down.\n"
		"    Remedy: mend power\n"
		"    For path/n1/vms:\n"
		"    Remedy: mend path\n"
		"If a volume fails (volume/vms), up to 3 VMs are down until it is back, which no "
		"failover can prevent.\n"
		"If a node crashes (node/n1, node/n2), the VMs come back by themselves; in the "
		"worst case that takes at least 12 s.\n"
		"If any fence device fails, no VM goes down.\n"));
}

static void test_other_consequences(void)
{
	json_auto_t *rows = json_array();

	add(rows, "node/n1", "ok", 1, 1, "");
	json_object_set_new(add(rows, "node/n2", "warning", 0, 2, ""), "late", json_integer(1));
	for (int n = 1; n <= 5; n++) {
		_cleanup_(freep) char *failure = mem_printf("power/%d", n);

		add(rows, failure, "critical", 6, 0, "");
	}
	add(rows, "power/6", "ok", 0, 0, "");
	add(rows, "link/0", "warning", 0, 0, "");
	CU_ASSERT(is_summed_up_as(
		rows,
		"If a node loses power (power/1, power/2, power/3 and 2 more), the cluster loses "
		"its quorum and restarts no VM, and up to 6 VMs go down.\n"
		"If a network of Corosync fails (link/0), the outcome is unknown.\n"
		"If a node crashes (node/n2), 1 VM comes back later than the setting back= "
		"allows.\n"
		"If a node crashes (node/n1), 1 VM that is set to yield, or not to fail over, "
		"stays down, and any others come back.\n"));
}

static void test_nothing_is_hidden(void)
{
	_cleanup_(buf_free) struct buf text = { 0 };
	json_auto_t *rows = json_array();

	add(rows, "power/n1", "warning", 1, 0, "");
	json_object_set_new(add(rows, "power/n2", "warning", 1, 1, ""), "late", json_integer(1));
	show_survival_summary(rows, false, &text);
	CU_ASSERT_STRING_EQUAL(buf_str(&text), "If a node loses power (power/n1, power/n2), 1 VM "
					       "stays down, and others come back late.\n");
}

static void test_slowest_is_named(void)
{
	json_auto_t *rows = json_array();

	add(rows, "node/n1", "ok", 0, 1, "");
	add(rows, "path/n1/a", "ok", 0, 3, "");
	CU_ASSERT(is_summed_up_as(rows, "If a node crashes (node/n1), or if a node loses a volume "
					"(path/n1/a), the VMs come back by themselves; in the "
					"worst case, path/n1/a, that takes 18 s.\n"));
}

static void test_steps_and_costs(void)
{
	json_auto_t *rows = json_array();

	json_object_update_new(add(rows, "domain/a", "warning", 1, 0, "both"),
			       json_pack("{s:[{s:[s]},{s:[s,s]}],s:[s],s:b,s:s}", "remedies",
					 "command", "token", "command", "join", "ADDRESS",
					 "worsens", "link/0", "tried", true, "advice", "go there"));
	json_object_set_new(add(rows, "path/n1/a", "warning", 1, 0, "mend"), "tried", json_false());
	CU_ASSERT(is_summed_up_as(rows, "If a failure domain fails (domain/a), or if a node loses "
					"a volume (path/n1/a), 1 VM stays down.\n"
					"    Remedy: clusterctl token\n"
					"      Then: clusterctl join ADDRESS\n"
					"    This remedy makes link/0 worse.\n"
					"    Advice: go there\n"
					"    For path/n1/a:\n"
					"    Remedy: mend\n"
					"    This remedy was not fully tried in this large "
					"cluster.\n"));
}

#define ROWS                                                                                       \
	OK("[{\"failure\":\"power/n1\",\"kind\":\"power\",\"level\":\"warning\",\"goes_on\":true," \
	   "\"remedy\":\"both\",\"remedies\":[{\"command\":[\"token\"]},{\"command\":[\"arm\"]}]," \
	   "\"worsens\":[\"link/0\"],\"tried\":true,\"assumed\":\"db stays\"}]")
#define SHOWS(words, text)                                                                         \
	{ .line = words, .script = { { "{\"do\":\"survives\"}", { ROWS } } }, .exit = 1,           \
	  .out = text }

static void test_whole_answer(void)
{
	static const struct scene scenes[] = {
		SHOWS("survives", "clusterctl token (the first of 2 steps); makes link/0 worse\n"),
		SHOWS("survives --show power/n1", "step 2: clusterctl arm\n"),
		SHOWS("survives --while drain n2", "It also assumes that db stays.\n"),
		SHOWS("survives", "  - a network disk that is on no volume"),
	};

	fake_daemon_play_all(scenes, ARRAY_SIZE(scenes));
}

UNIT_MAIN("clusterctl/report/show_survival", { "the first cluster", test_first_cluster },
	  { "other consequences", test_other_consequences },
	  { "the slowest is named", test_slowest_is_named },
	  { "steps and costs", test_steps_and_costs },
	  { "the whole answer", test_whole_answer },
	  { "nothing is hidden", test_nothing_is_hidden })
