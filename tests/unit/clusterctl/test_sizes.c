/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests answers that come in parts, and the wait for a merge that takes long. */
#include <sys/wait.h>

#include "clusterctl/site/site.h"
#include "tests/unit/fake_daemon.h"
#include "tests/unit/unit.h"

#define PART(last, text, more)                                                                     \
	"\"last\":" last ",\"ok\":true,\"part\":\"" text "\",\"more\":" more "}"
#define ASKS_WHOLE(verb) "{\"do\":\"" verb "\",\"whole\":true}"

static void test_relay_joins(void)
{
	static const struct scene scenes[] = {
		{ .line = "relay", .input = "{\"id\":7,\"do\":\"vms\"}\n",
		  .script = { { ASKS_WHOLE("vms"),
				{ PART("false", "[{\\\"i", "true"),
				  PART("false", "d\\\":5}]", "false"), OK("[6]") } } },
		  .out = "{\"id\":7,\"seq\":0,\"last\":false,\"ok\":true,\"data\":[{\"id\":5}]}\n"
			 "{\"id\":7,\"seq\":1,\"last\":true,\"ok\":true,\"data\":[6]}\n" },
		/* The last release refuses the key. */
		{ .line = "relay", .input = "{\"id\":7,\"do\":\"vms\"}\n",
		  .script = { { ASKS_WHOLE("vms"),
				{ NO("bad-request", "'vms' has no key 'whole': leave it out") } },
			      { "{\"do\":\"vms\"}", { OK("[6]") } } },
		  .out = "{\"id\":7,\"seq\":0,\"last\":true,\"ok\":true,\"data\":[6]}\n" },
		/* Half of a VM is no answer. */
		{ .line = "relay", .input = "{\"id\":7,\"do\":\"vms\"}\n",
		  .script = { { ASKS_WHOLE("vms"), { PART("false", "[{", "true"), OK("[6]") } } },
		  .out = "\"ok\":false", .not_out = "\"data\"" },
	};

	fake_daemon_play_all(scenes, ARRAY_SIZE(scenes));
}

#define MERGES "{\"name\":\"web1\",\"snapshots\":[{\"backup\":4}]}"
#define HAS_MERGED(bytes) { "{\"do\":\"progress\"}", { OK("{\"done\":" bytes "}") } }
#define VM_IS(json) { "{\"do\":\"vm\"}", { OK(json) } }

/* Returns the snapshots that are left. Without any patience, each look must show progress. */
static size_t await_merge(const struct exchange *script)
{
	pid_t daemon = fake_daemon_start_daemon(script);
	struct ctl ctl = { .socket = fake_daemon_socket };
	json_auto_t *vm = json_loads(MERGES, 0, NULL);
	struct ctl_error error = { 0 };
	int status = 0;

	CU_ASSERT(site_await_merge(&ctl, "web1", 0, &vm, &error));
	ctl_close(&ctl);
	CU_ASSERT_EQUAL(waitpid(daemon, &status, 0), daemon);
	CU_ASSERT_EQUAL(WEXITSTATUS(status), FAKE_DAEMON_SCRIPT_END);
	return json_array_size(json_object_get(vm, "snapshots"));
}

static void test_long_merge(void)
{
	static const struct exchange goes_on[] = {
		HAS_MERGED("5"), VM_IS(MERGES), HAS_MERGED("70368744177664"), VM_IS("{}"), { 0 },
	};
	static const struct exchange stalls[] = {
		HAS_MERGED("5"), VM_IS(MERGES), HAS_MERGED("5"), { 0 },
	};

	fake_daemon_set_up();
	CU_ASSERT_EQUAL(await_merge(goes_on), 0);
	CU_ASSERT_EQUAL(await_merge(stalls), 1);
}

UNIT_MAIN("clusterctl/sizes", { "relay joins", test_relay_joins },
	  { "long merge", test_long_merge })
