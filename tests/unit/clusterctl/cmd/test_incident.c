/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What an administrator says about lost nodes, and what he is told of them. */
#include "tests/unit/fake_daemon.h"
#include "tests/unit/unit.h"

#define ASKS_NODE                                                                                  \
	{                                                                                          \
		"{\"do\":\"node\",\"name\":\"n3\"}", {                                             \
			OK("{\"id\":3,\"name\":\"n3\",\"state\":\"lost\",\"incarnation\":7}")      \
		}                                                                                  \
	}
#define DEAD                                                                                       \
	"{\"do\":\"command\",\"command\":{\"node_dead\":{\"name\":\"n3\",\"incarnation\":7}}}"

static void test_confirm(void)
{
	static const struct scene scenes[] = {
		{ .line = "node confirm-dead n3 --yes n3-is-off",
		  .script = { ASKS_NODE, { DEAD, { OK("{\"text\":\"n3 is taken for off; these VMs "
						      "start elsewhere: web1\"}") } } },
		  .err = "these VMs start elsewhere: web1" },
		/* A habit is not enough. */
		{ .line = "node confirm-dead n3 --yes n2-is-off",
		  .exit = 2,
		  .err = "--yes must be followed by 'n3-is-off', not 'n2-is-off'" },
		/* Nobody is there who could be asked. */
		{ .line = "node confirm-dead n3",
		  .script = { ASKS_NODE, { DEAD, { OK("{\"text\":\"it would be …\"}") } } },
		  .input = "n3\n",
		  .exit = 1,
		  .err = "Nothing was changed: use --yes n3-is-off to confirm without a prompt" },
		/* One of two that is left cannot foretell, and this is what gives it a quorum. */
		{ .line = "node confirm-dead n3",
		  .script = { ASKS_NODE, { DEAD, { NO("no-quorum", "n3 is not here") } } },
		  .exit = 1,
		  .err = "will continue alone and start the VMs of n3. With a disk witness, it "
			 "must first win that witness\nNothing" },
		{ .line = "node confirm-dead n3 --yes n3-is-off",
		  .script = { ASKS_NODE, { DEAD, { NO("wrong-state", "n3 is a member") } } },
		  .exit = 1,
		  .err = "n3 is a member" },
	};

	fake_daemon_play_all(scenes, ARRAY_SIZE(scenes));
}

static void test_disarm(void)
{
	static const struct scene scenes[] = {
		{ .line = "disarm --for 30m --reason switch",
		  .script = { { "{\"do\":\"command\",\"command\":{\"cluster_disarm\":{\"for_s\":"
				"1800,\"reason\":\"switch\"}}}",
				{ OK("{\"text\":\"nobody is fenced for 30 min\"}") } },
			      { "{\"do\":\"nodes\"}", { OK("[]") } },
			      { "{\"do\":\"nodes\"}", { OK("[]") } } },
		  .err = "nobody is fenced for 30 min\n" },
		{ .line = "disarm",
		  .exit = 2,
		  .err = "--for requires a duration like 30m, at most 24h: after that time" },
		{ .line = "disarm --for 25h",
		  .exit = 2,
		  .err = "--for requires a duration like 30m, at most 24h, not '25h'" },
		{ .line = "arm",
		  .script = { { "{\"do\":\"command\",\"command\":{\"cluster_arm\":{}}}",
				{ OK("{}") } } },
		  .err = "the cluster is armed\n" },
	};

	fake_daemon_play_all(scenes, ARRAY_SIZE(scenes));
}

#define OVER                                                                                       \
	"{\"id\":1,\"name\":\"n2\",\"end\":\"off\",\"end_ms\":9400,\"over\":true,"                 \
	"\"budget_ms\":60000,\"reason\":\"it left the totem ring\",\"text\":\"off by bmc-n2\","    \
	"\"tries\":[{\"device\":\"bmc-n2\",\"first_ms\":100,\"last_ms\":9400,\"times\":3,"         \
	"\"off\":true,\"text\":\"off\"}],"                                                         \
	"\"vms\":[{\"vm\":5,\"name\":\"web1\",\"free_ms\":9400,\"up_ms\":11000,"                   \
	"\"node_name\":\"n1\"},{\"vm\":6,\"name\":\"db\",\"free_ms\":9400,\"up_ms\":75000,"        \
	"\"node_name\":\"n3\"}]}"
#define OPEN                                                                                       \
	"{\"id\":2,\"name\":\"n3\",\"end\":\"open\",\"over\":false,\"budget_ms\":60000,"           \
	"\"reason\":\"it left the totem ring\",\"why\":\"not fenced yet\",\"answer\":\"denied\","  \
	"\"who\":\"root via n1\",\"vms\":[{\"vm\":5,\"name\":\"web2\",\"free_ms\":0,"              \
	"\"up_ms\":0}]}"
#define DOWN                                                                                       \
	"{\"id\":3,\"name\":\"n2\",\"kind\":\"daemon-down\",\"end\":\"open\",\"over\":false,"      \
	"\"budget_ms\":60000,\"reason\":\"corosync answers, clusterd does not\","                \
	"\"vms\":[{\"vm\":5,\"name\":\"web1\"}]}"
#define STORAGE                                                                                    \
	"{\"id\":4,\"name\":\"n2\",\"kind\":\"storage-lost\",\"end\":\"returned\",\"over\":true,"  \
	"\"end_ms\":95000,\"cut_ms\":30100,\"budget_ms\":60000,\"reason\":\"it does not reach "   \
	"volume data1 any more, and others do\",\"vms\":[{\"vm\":5,\"name\":\"web1\","            \
	"\"free_ms\":32000,\"up_ms\":34000,\"node_name\":\"n1\"}]}"
#define DIED                                                                                       \
	"{\"id\":5,\"name\":\"n2\",\"end\":\"off\",\"cause\":\"it panicked\",\"proven\":\"off\"," \
	"\"shorter\":[\"a remedy\"],\"bmc_log\":{\"text\":\"a log\",\"entries\":{\"lines\":"       \
	"[\"AC lost\"]}},\"last_words\":{\"pstore\":{\"why\":\"no backend\"},\"journal\":"         \
	"{\"lines\":[\"a\\u001b[2Jb\"]}}}"
#define ASKS(incidents)                                                                            \
	{                                                                                          \
		"{\"do\":\"incidents\"}", {                                                        \
			OK(incidents)                                                              \
		}                                                                                  \
	}

#define STATUS                                                                                     \
	{                                                                                          \
		"{\"do\":\"status\"}", {                                                           \
			OK("{\"current\":true}")                                                   \
		}                                                                                  \
	}

static void test_incidents(void)
{
	static const struct scene scenes[] = {
		{ .line = "incident list",
		  .script = { ASKS("[]"), STATUS },
		  .err = "There are no incidents.\n" },
		{ .line = "incident show",
		  .script = { ASKS("[]") },
		  .exit = 3,
		  .err = "there are no incidents" },
		{ .line = "incident list",
		  .script = { ASKS("[" OVER "," OPEN "]"), STATUS },
		  .out = "waits" },
		/* What is not over comes first. */
		{ .line = "incident list --json",
		  .script = { ASKS("[" OPEN "," OVER "]") },
		  .out = "\"name\": \"n3\"" },
		{ .line = "incident show 1",
		  .script = { ASKS("[" OVER "," OPEN "]") },
		  .out = "power-off attempt through bmc-n2, 3 times, last at +9 s (proof): off\n" },
		{ .line = "incident show 1",
		  .script = { ASKS("[" OVER "," OPEN "]") },
		  .out = "running on n1 at +11.0 s (budget 1 min); cleared to start at +9.4 s\n" },
		{ .line = "incident show 1",
		  .script = { ASKS("[" OVER "," OPEN "]") },
		  .out = "running on n3 at +75.0 s (LATE, budget 1 min)" },
		{ .line = "incident show",
		  .script = { ASKS("[" OVER "," OPEN "]") },
		  .out = "denied by root via n1" },
		/* Nobody was lost. */
		{ .line = "incident list",
		  .script = { ASKS("[" DOWN "]"), STATUS },
		  .out = "daemon-down    1  -         corosync answers, clusterd does not\n" },
		{ .line = "incident show 3",
		  .script = { ASKS("[" DOWN "]") },
		  .out = "no action is taken: the node's VMs keep running" },
		{ .line = "incident show 3",
		  .script = { ASKS("[" DOWN "]") },
		  .out = "web1  still running on that node, as far as is known" },
		{ .line = "incident show 4",
		  .script = { ASKS("[" STORAGE "]") },
		  .out = "+30.1 s  the node is cut off from the volume, so that its VMs can run "
			 "elsewhere\n"
			 "+95.0 s  the node can reach the volume again\n" },
		{ .line = "incident show 4",
		  .script = { ASKS("[" STORAGE "]") },
		  .out = "web1  running on n1 at +34.0 s (budget 1 min)" },
		{ .line = "incident show",
		  .script = { ASKS("[" DIED "]") },
		  .out = "cause    it panicked\nproof    off\n" },
		{ .line = "incident show",
		  .script = { ASKS("[" DIED "]") },
		  .out = "shorter:\n  a remedy\n\nBMC: a log\n  AC lost\n\nThe kernel's last "
			 "words: no backend\n\nThe end of the journal:\n  a [2Jb\n" },
		{ .line = "incident show 7",
		  .script = { ASKS("[" OVER "]") },
		  .exit = 3,
		  .err = "there is no incident 7" },
		{ .line = "incident approve n3", .exit = 2,
		  .err = "'n3' is not an incident number" },
		{ .line = "incident approve 2",
		  .script = { { "{\"do\":\"command\",\"command\":{\"incident_answer\":{"
				"\"incident\":2,\"approve\":true}}}",
				{ OK("{\"text\":\"n3 is powered off\"}") } } },
		  .err = "n3 is powered off\n" },
		{ .line = "incident deny 2",
		  .script = { { "{\"do\":\"command\",\"command\":{\"incident_answer\":{"
				"\"incident\":2,\"approve\":false}}}",
				{ OK("{}") } } },
		  .err = "your decision on incident 2 was recorded\n" },
	};

	fake_daemon_play_all(scenes, ARRAY_SIZE(scenes));
}

UNIT_MAIN("clusterctl/cmd/incident", { "node confirm-dead", test_confirm },
	  { "disarm and arm", test_disarm }, { "incident", test_incidents })
