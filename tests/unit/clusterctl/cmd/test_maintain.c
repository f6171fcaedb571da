/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that a maintenance says what holds it up, and what it leaves when it is cancelled. */
#include "base/cleanup.h"
#include "tests/unit/fake_daemon.h"
#include "tests/unit/unit.h"

#define RUN(state)                                                                                 \
	{ "{\"do\":\"maintenance\"}",                                                              \
	  { OK("{\"current\":true,\"maintenance\":{\"state\":\"" state "\",\"turns\":["            \
	       "{\"step\":\"draining\"},{\"step\":\"waiting\"}]}}") } }

static void test_status(void)
{
	static const struct scene scenes[] = {
		{ .line = "maintain status",
		  .script = { RUN("running"),
			      { "{\"do\":\"problems\"}",
				{ OK("[{\"key\":\"uplink n3\",\"text\":\"no carrier\"},"
				     "{\"key\":\"backup\",\"text\":\"overdue\"}]") } } },
		  .out = "no carrier", .not_out = "overdue" },
		{ .line = "maintain status", .script = { RUN("cancelled") },
		  .out = "cancelled while draining", .not_out = "waiting" },
	};

	fake_daemon_play_all(scenes, ARRAY_SIZE(scenes));
}

static void test_cancel(void)
{
	fake_daemon_play(&(struct scene){
		.line = "maintain cancel",
		.script = { { "{\"do\":\"command\"}", { OK("{}") } },
			    { "{\"do\":\"status\"}",
			      { OK("{\"nodes\":[{\"name\":\"n1\"},"
				   "{\"name\":\"n3\",\"drained\":true}]}") } } },
		.err = "clusterctl node resume n3", .not_err = "n1" });
}

static void test_skip(void)
{
	fake_daemon_play(&(struct scene){
		.line = "maintain resume --skip",
		.script = { { "{\"do\":\"command\"}", { OK("{}") } },
			    { "{\"do\":\"status\"}",
			      { OK("{\"nodes\":[{\"id\":1,\"name\":\"n1\",\"drained\":true},"
				   "{\"id\":3,\"name\":\"n3\",\"drained\":true}],"
				   "\"maintenance\":{\"turns\":[{\"node\":3,\"step\":\"skipped\"},"
				   "{\"node\":1,\"step\":\"draining\"}]}}") } } },
		.err = "n3 stays drained until you run clusterctl node resume n3",
			.not_err = "n1" });
}

static void test_two_kinds_of_work(void)
{
	fake_daemon_play(&(struct scene){ .line = "maintain start --run true --packages", .exit = 2,
					  .err = "--packages and --run cannot be used together" });
}

#define CLUSTER_STATUS(state)                                                                      \
	.line = "status",                                                                          \
	.script = { { "{\"do\":\"status\"}",                                                       \
		      { OK("{\"cluster\":{},\"standing\":{\"open\":true},\"quorum\":{\"have\":"    \
			   "true},\"maintenance\":{\"state\":\"" state "\"}}") } },                \
		    { "{\"do\":\"nodes\"}", { OK(NODES) } },                                       \
		    { "{\"do\":\"vms\"}", { OK("[]") } },                                          \
		    { "{\"do\":\"volumes\"}", { OK("[]") } } }

static void test_cluster_status(void)
{
	static const struct scene scenes[] = {
		{ CLUSTER_STATUS("running"), .out = "patching in progress" },
		{ CLUSTER_STATUS("paused"), .out = "patching paused" },
		{ CLUSTER_STATUS("done"), .out = "OK: ", .not_out = "patching" },
	};

	fake_daemon_play_all(scenes, ARRAY_SIZE(scenes));
}

#define PLAN_BESIDE(soak)                                                                          \
	.line = "maintain start --packages --plan",                                                \
	.script = { { "{\"do\":\"status\"}", { OK("{\"nodes\":" NODES ",\"soak\":" soak "}") } },  \
		    { "{\"do\":\"command\"}", { OK("{}") } },                                      \
		    { "{\"do\":\"vms\"}", { OK("[]") } },                                          \
		    { "{\"do\":\"problems\"}", { OK("[]") } } }

static void test_plan_beside_soak(void)
{
	static const struct scene scenes[] = {
		{ PLAN_BESIDE("{\"state\":\"running\",\"at_ms\":99999999999999}"),
		  .err = "Warning: validate guests is running" },
		/* Its command has died long ago. */
		{ PLAN_BESIDE("{\"state\":\"running\",\"at_ms\":1}"),
		  .err = "on these nodes in turn",
		  .not_err = "validate" },
		{ PLAN_BESIDE("{\"state\":\"passed\"}"), .err = "on these nodes in turn",
		  .not_err = "validate" },
	};

	fake_daemon_play_all(scenes, ARRAY_SIZE(scenes));
}

UNIT_MAIN("clusterctl/cmd/maintain", { "status", test_status }, { "cancel", test_cancel },
	  { "skip", test_skip }, { "two kinds of work", test_two_kinds_of_work },
	  { "cluster status", test_cluster_status }, { "beside a soak", test_plan_beside_soak })
