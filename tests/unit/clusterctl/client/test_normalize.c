/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What people type, and what reaches the daemon, which may be an older one. */
#include "tests/unit/fake_daemon.h"
#include "tests/unit/unit.h"

#define CHANGED OK("{\"text\":\"\",\"op\":0,\"record\":1}")
#define COMMAND(body) "{\"do\":\"command\",\"command\":{" body "}}"
#define SET(key, value)                                                                            \
	COMMAND("\"vm_set\":{\"changes\":[{\"key\":\"" key "\",\"value\":\"" value "\"}]}")
#define NODE_SET(key, value)                                                                       \
	COMMAND("\"node_set\":{\"name\":\"n2\",\"changes\":[{\"key\":\"" key                    \
		"\",\"value\":\"" value "\"}]}")
#define SETTING(value) COMMAND("\"setting_set\":{\"value\":\"" value "\"}")
#define ASK_SETTINGS(name, preset, unit)                                                           \
	{                                                                                          \
		"{\"do\":\"settings\"}",                                                           \
		{                                                                                  \
			OK("[{\"name\":\"" name "\",\"value\":\"\",\"default\":\"" preset          \
			   "\",\"unit\":\"" unit "\"}]")                                           \
		}                                                                                  \
	}
#define FQDN_NODES                                                                                 \
	"[{\"id\":1,\"name\":\"n1\",\"address\":\"10.0.0.1\"},"                                    \
	"{\"id\":2,\"name\":\"n2\",\"address\":\"10.0.0.2\"}]"

static void test_values(void)
{
	static const struct scene scenes[] = {
		{ .line = "vm set web1 memory=4GB",
		  .script = { { "{\"do\":\"vm-size\",\"memory_mib\":4096}", { CHANGED } } },
		  .err = "changed" },
		{ .line = "vm set web1 memory=1,5g/16Gi",
		  .script = { { "{\"do\":\"vm-size\",\"memory_mib\":1536,\"memory_max_mib\":16384}",
				{ CHANGED } } },
		  .err = "changed" },
		{ .line = "vm set web1 stop_timeout=5min",
		  .script = { { SET("stop_timeout", "300s"), { CHANGED } } },
		  .err = "changed" },
		{ .line = "vm set web1 ready=delay:1min",
		  .script = { { SET("ready", "delay:60s"), { CHANGED } } },
		  .err = "changed" },
		{ .line = "vm set web1 ha=On",
		  .script = { { SET("ha", "yes"), { CHANGED } } },
		  .err = "changed" },
		/* Its earlier name is that of the record; either is understood. */
		{ .line = "vm set web1 downtime=2000ms",
		  .script = { { SET("max_blackout", "2000ms"), { CHANGED } } },
		  .err = "changed" },
		{ .line = "vm set web1 max_move=1h",
		  .script = { { SET("max_move", "1h"), { CHANGED } } },
		  .err = "changed" },
		{ .line = "node set n2 failure_domain=rack1",
		  .script = { { NODE_SET("domain", "rack1"), { CHANGED } } },
		  .err = "n2" },
		{ .line = "vm set web1 balance=0",
		  .script = { { SET("balance", "no"), { CHANGED } } },
		  .err = "changed" },
		{ .line = "vm set web1 priority=HIGH",
		  .script = { { SET("priority", "high"), { CHANGED } } },
		  .err = "changed" },
		/* It is a word of this key, and no opposite of yes. */
		{ .line = "vm set web1 cpu=off",
		  .script = { { SET("cpu", "off"), { CHANGED } } },
		  .err = "changed" },
		{ .line = "node set n2 address=[fd00::2]",
		  .script = { { NODE_SET("address", "fd00::2"), { CHANGED } } },
		  .err = "n2" },
		{ .line = "node set n2 link=10.0.0.2/24,[fd00::2]",
		  .script = { { NODE_SET("link", "10.0.0.2,fd00::2"), { CHANGED } } },
		  .err = "n2" },
		{ .line = "vm nic remove web1 52-54-00-AB-cd-EF",
		  .script = { { "{\"do\":\"vm-nic-remove\",\"mac\":\"52:54:00:ab:cd:ef\"}",
				{ CHANGED } } },
		  .err = "changed" },
		{ .line = "volume set data1 array_failover=2min",
		  .script = { { COMMAND("\"volume_set\":{\"changes\":[{\"key\":\"array_failover\","
					"\"value\":\"120\"}]}"),
				{ CHANGED } } },
		  .err = "data1" },
	};

	fake_daemon_play_all(scenes, ARRAY_SIZE(scenes));
}

/* How a number is meant is said where a unit might have been taken for another one. */
static void test_settings(void)
{
	static const struct scene scenes[] = {
		{ .line = "settings set vm.stop_timeout_s 5",
		  .script = { ASK_SETTINGS("vm.stop_timeout_s", "180", "s"),
			      { SETTING("5"), { CHANGED } } },
		  .err = "vm.stop_timeout_s is 5 s\n" },
		{ .line = "settings set vm.stop_timeout_s 5min",
		  .script = { ASK_SETTINGS("vm.stop_timeout_s", "180", "s"),
			      { SETTING("300"), { CHANGED } } },
		  .err = "vm.stop_timeout_s is 300 s\n" },
		{ .line = "settings set migration.bandwidth_mib_s 0",
		  .script = { ASK_SETTINGS("migration.bandwidth_mib_s", "0",
					   "MiB/s\",\"help\":\"a rate; 0: no limit"),
			      { SETTING("0"), { CHANGED } } },
		  .err = "migration.bandwidth_mib_s is 0: no limit\n" },
		{ .line = "settings set migration.bandwidth_mib_s 1Gb/s",
		  .script = { ASK_SETTINGS("migration.bandwidth_mib_s", "0", "MiB/s"),
			      { SETTING("1Gb/s"), { NO("invalid", "no") } } },
		  .exit = 1,
		  .err = "'1Gb/s': a lowercase b means bits" },
		{ .line = "settings set balance.high_percent 80%",
		  .script = { ASK_SETTINGS("balance.high_percent", "80", "%"),
			      { SETTING("80"), { CHANGED } } },
		  .err = "balance.high_percent is 80 %\n" },
		{ .line = "settings set validate.nightly on",
		  .script = { ASK_SETTINGS("validate.nightly", "no", ""),
			      { SETTING("yes"), { CHANGED } } },
		  .err = "validate.nightly is yes\n" },
		{ .line = "settings set fence.after true",
		  .script = { ASK_SETTINGS("fence.after", "on", ""),
			      { SETTING("on"), { CHANGED } } },
		  .err = "fence.after is on\n" },
		{ .line = "settings set balance.mode OFF",
		  .script = { ASK_SETTINGS("balance.mode", "recommend", ""),
			      { SETTING("off"), { CHANGED } } },
		  .err = "balance.mode is off\n" },
		{ .line = "settings set migration.connect_uri qemu+tls://%s/system",
		  .script = { ASK_SETTINGS("migration.connect_uri", "qemu+tls://%s/system", ""),
			      { SETTING("qemu+tls://%s/system"), { CHANGED } } },
		  .err = "migration.connect_uri is qemu+tls://%s/system\n" },
		{ .line = "settings set balance.mode default",
		  .script = { ASK_SETTINGS("balance.mode", "recommend", ""),
			      { SETTING("recommend"), { CHANGED } } },
		  .err = "balance.mode is recommend\n" },
		{ .line = "settings set placement.vcpu_ratio 4",
		  .script = { ASK_SETTINGS("placement.vcpu_ratio", "0", ""),
			      { SETTING("4"), { CHANGED } } },
		  .err = "placement.vcpu_ratio is 4\n" },
	};

	fake_daemon_play_all(scenes, ARRAY_SIZE(scenes));
}

static void test_nodes(void)
{
	static const struct exchange ask = { "{\"do\":\"nodes\"}", { OK(FQDN_NODES) } };
	static const char *const names[] = { "N2", "n2.example.com", "10.0.0.2",
					     "qemu+ssh://root@n2/system" };

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		char line[100];
		struct scene scene = { .line = line,
				       .script = { ask,
						   { NODE_SET("domain", "r1"), { CHANGED } } },
				       .err = "n2" };

		snprintf(line, sizeof(line), "node set %s domain=r1", names[i]);
		fake_daemon_play(&scene);
	}
	/* Two that may be meant, or none: as it was typed. */
	fake_daemon_play(
		&(struct scene){ .line = "node show N3",
				 .script = { ask,
					     { "{\"do\":\"node\",\"name\":\"N3\"}",
					       { NO("no-such", "there is no node 'N3'") } },
					     ask },
				 .exit = 3,
				 .err = "no node 'N3'\n" });
	fake_daemon_play(
		&(struct scene){ .line = "vm set web1 owners=n1,N2",
				 .script = { ask, { SET("owners", "n1,n2"), { CHANGED } } },
				 .err = "changed" });
	/* A plug is no node. */
	fake_daemon_play(&(struct scene){
		.line = "fence add f fence_x --node n1=Plug.3,N2 --no-test",
		.script = { { "{\"do\":\"fence-add\",\"targets\":[{\"node\":\"n1\","
			      "\"plug\":\"Plug.3,N2\"}]}",
			      { CHANGED } } },
		.err = "f is added" });
}

/* What cannot be known is asked for. */
static void test_unclear(void)
{
	static const struct scene scenes[] = {
		{ .line = "vm set web1 stop_timeout=5",
		  .script = { { SET("stop_timeout", "5"), { NO("invalid", "no") } } },
		  .exit = 1,
		  .err = "'5': 5 needs a unit: write 5s for seconds, 5m for minutes, 5h" },
		{ .line = "vm set web1 memory=4096",
		  .exit = 1,
		  .err = "'4096': 4096 needs a unit: write 4096K, 4096M or 4096G\n" },
		{ .line = "vm stop web1 --timeout 5",
		  .exit = 2,
		  .err = "'5': 5 needs a unit: write 5s for seconds, 5m for minutes, 5h" },
		{ .line = "node set n2 address=10.0.0.2:16514",
		  .script = { { NODE_SET("address", "10.0.0.2:16514"), { NO("invalid", "no") } } },
		  .exit = 1,
		  .err = "'10.0.0.2:16514': a port is not allowed here: write 10.0.0.2\n" },
	};

	fake_daemon_play_all(scenes, ARRAY_SIZE(scenes));
}

UNIT_MAIN("clusterctl/client/normalize", { "values", test_values }, { "settings", test_settings },
	  { "nodes", test_nodes }, { "unclear", test_unclear })
