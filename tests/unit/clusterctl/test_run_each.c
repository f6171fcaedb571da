/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests selections of VMs, and commands that run for each. */
#include "base/cleanup.h"
#include "tests/unit/fake_daemon.h"
#include "tests/unit/unit.h"

#define VM(name, state, node, more)                                                                \
	"{\"name\":\"" name "\",\"state\":\"" state "\",\"owner_name\":\"" node "\"" more "}"
#define KNOWN_BY                                                                                   \
	",\"notes\":\"For Invoices\",\"essence\":{\"nics\":[{\"mac\":\"52:54:00:ab:cd:ef\"}]},"    \
	"\"guest\":{\"addresses\":[{\"address\":\"192.0.2.17\"},{\"address\":\"2001:db8::a\"}]}"
#define VMS                                                                                        \
	{ "{\"do\":\"vms\"}",                                                                      \
	  { OK("[" VM("web1", "running", "n1", ",\"tags\":[\"prod\",\"web\"],\"after\":[\"db1\"]") \
	       "," VM("web2", "stopped", "", ",\"tags\":[\"test\",\"web\"]")                       \
	       "," VM("db1", "running", "n2", ",\"tags\":[\"prod\"]" KNOWN_BY)                     \
	       "," VM("old", "running", "n1", ",\"unmanaged\":true") "]") } }
#define ASK_NODES { "{\"do\":\"nodes\"}", { OK(NODES) } }
#define WANT(name, answer) { "{\"command\":{\"vm_want\":{\"name\":\"" name "\"}}}", { answer } }
#define BEGUN(op) OK("{\"op\":" op "}")
#define ENDED(op) { "{\"do\":\"operation\",\"operation\":" op "}", { DONE(op) } }

static void test_conditions(void)
{
	static const struct scene scenes[] = {
		{ .line = "vm list tag=web",
		  .script = { VMS },
		  .out = "test,web",
		  .not_out = "db1" },
		{ .line = "vm list tag=web,tag=prod",
		  .script = { VMS },
		  .out = "web1",
		  .not_out = "web2" },
		{ .line = "vm list tag=test,prod",
		  .script = { VMS },
		  .out = "db1",
		  .not_out = "old" },
		{ .line = "vm list w*,state=Stopped",
		  .script = { VMS },
		  .out = "web2",
		  .not_out = "web1" },
		{ .line = "vm list node=N1,state=running",
		  .script = { VMS, ASK_NODES },
		  .out = "web1",
		  .not_out = "old" },
		{ .line = "vm list mac=5254.00AB.cdef",
		  .script = { VMS },
		  .out = "db1",
		  .not_out = "web1" },
		{ .line = "vm list mac=*:ef",
		  .script = { VMS },
		  .out = "db1",
		  .not_out = "web1" },
		{ .line = "vm list ip=2001:DB8::A",
		  .script = { VMS },
		  .out = "db1",
		  .not_out = "web1" },
		{ .line = "vm list note=invoice",
		  .script = { VMS },
		  .out = "db1",
		  .not_out = "web1" },
		{ .line = "vm list ip=192.0.2.1 --json", .script = { VMS }, .out = "[]" },
		{ .line = "vm list tag=none --json", .script = { VMS }, .out = "[]" },
		{ .line = "vm stop tag=none",
		  .script = { VMS },
		  .exit = 3,
		  .err = "matches no VM" },
		{ .line = "vm stop state=runing", .script = { VMS }, .exit = 2, .err = "running" },
		{ .line = "vm stop node=n7",
		  .script = { VMS, ASK_NODES },
		  .exit = 3,
		  .err = "no node 'n7'" },
		{ .line = "vm stop web1,web7",
		  .script = { VMS, VMS },
		  .exit = 3,
		  .err = "no VM 'web7'" },
		/* An empty variable of a script must not select all. */
		{ .line = "vm stop tag=", .script = { VMS }, .exit = 3,
		  .err = "not a valid VM name or selection" },
		{ .line = "vm stop tag=web,state=",
		  .script = { VMS },
		  .exit = 3,
		  .err = "not a valid VM name or selection" },
		/* The name was forgotten. */
		{ .line = "vm set tags=web ha=no",
		  .script = { VMS },
		  .exit = 3,
		  .err = "not a valid VM name or selection" },
		{ .line = "vm console tag=web",
		  .script = { VMS },
		  .exit = 2,
		  .err = "accepts only one VM, but 'tag=web' selects web1, web2" },
	};

	fake_daemon_play_all(scenes, ARRAY_SIZE(scenes));
}

static void test_each(void)
{
	static const struct scene scenes[] = {
		/* All are begun before one is waited for, and db1 before the VM that needs it. */
		{ .line = "vm start tag=prod",
		  .script = { VMS, WANT("db1", BEGUN("7")), WANT("web1", BEGUN("8")), ENDED("7"),
			      ENDED("8") },
		  .err = "it is off\nit is off\n",
		  .not_err = "Failed" },
		{ .line = "vm stop web* --json",
		  .script = { VMS, WANT("web1", NO("busy", "it moves")), WANT("web2", BEGUN("8")),
			      ENDED("8") },
		  .exit = 1,
		  .out = "[\n  {\n    \"name\": \"web1\",\n    \"exit\": 1,\n    \"result\": {\n"
			 "      \"error\"",
		  .err = "Failed: web1\n" },
		{ .line = "vm stop web*,db1",
		  .script = { VMS, WANT("db1", NO("no-quorum", "no majority")) },
		  .exit = 5,
		  .err = "Failed: db1\nNot tried: web1,web2\n" },
		{ .line = "vm stop web*",
		  .script = { VMS, WANT("web1", BEGUN("7")),
			      WANT("web2", NO("unknown-outcome", "no answer")), ENDED("7") },
		  .exit = 6,
		  .err = "Outcome unknown: web2\n" },
		{ .line = "vm set tag=test tags=-test",
		  .script = { VMS,
			      { "{\"command\":{\"vm_set\":{\"name\":\"web2\"}}}",
				{ BEGUN("0") } } },
		  .err = "web2 is changed\n" },
		{ .line = "vm nic add tag=test br0",
		  .script = { VMS,
			      { "{\"do\":\"vm-nic-add\",\"name\":\"web2\",\"bridge\":\"br0\"}",
				{ BEGUN("0") } } },
		  .err = "web2 is changed\n" },
		{ .line = "vm stop tag=test --force --plan",
		  .script = { VMS, WANT("web2", OK("{\"op\":0,\"text\":\"all fit\"}")),
			      { "{\"do\":\"vm\",\"name\":\"web2\"}", { OK(VM1) } } },
		  .err = "web2:\nall fit\nweb2 would be powered off at once" },
		{ .line = "vm stop * --force", .script = { VMS }, .exit = 1, .err = "--yes" },
		{ .line = "vm reset tag=test --yes", .script = { VMS, WANT("web2", BEGUN("0")) },
		  .err = "web2" },
		{ .line = "vm remove tag=web",
		  .script = { VMS },
		  .exit = 1,
		  .err = "selects web1, web2\nNothing was changed: use --yes" },
	};

	fake_daemon_play_all(scenes, ARRAY_SIZE(scenes));
}

UNIT_MAIN("clusterctl/run_each", { "conditions", test_conditions }, { "each", test_each })
