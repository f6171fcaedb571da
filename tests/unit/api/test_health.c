/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/health.h"
#include "api/json_field.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A cluster in which all is well, of which each case changes something. */
static const char status_well[] =
	"{\"cluster\": {\"name\": \"c\"}, \"standing\": {\"open\": true, \"why_not\": \"\"},"
	" \"quorum\": {\"voters\": [1, 2, 3], \"present\": 3, \"needed\": 2, \"have\": true}}";
static const char nodes_well[] =
	"[{\"name\": \"n1\", \"state\": \"up\", \"facts\": {\"agent_ok\": true}},"
	" {\"name\": \"n2\", \"state\": \"up\", \"facts\": {\"agent_ok\": true}}]";
static const char volumes_well[] =
	"[{\"name\": \"data1\", \"driver\": \"gfs2\", \"state\": \"online\", \"missing_on\": [],"
	"  \"members\": [{\"node_name\": \"n1\", \"access\": \"direct\", \"reason\": \"\"}]},"
	" {\"name\": \"vms\", \"driver\": \"dir\", \"state\": \"offline\", \"missing_on\": []}]";
static const char vms_well[] =
	"[{\"name\": \"web1\", \"state\": \"running\", \"wanted\": \"running\", \"owner\": 1,"
	"  \"owner_name\": \"n1\", \"protected\": {\"ok\": true}}]";

/* The rows of the table in clusterctl-status(8), EXIT STATUS. */
enum row {
	WELL,
	UNMANAGED,
	UNMEANT,
	NODE,
	NO_LIBVIRT,
	UNSTEADY,
	CLOCK,
	UNPROVABLE,
	PASSING,
	RUNS_ON,
	UNPROTECTED,
	PLACE,
	NOT_OFF,
	CHANGED,
	HANGS,
	FORCED,
	OWN_BACKUP,
	REHEARSED,
	WAITS,
	DISARMED,
	RING,
	WEAK,
	ROOM,
	MISSES_FILE,
	BREAKS_RULE,
	LACKS_VOLUME,
	FULL,
	NO_QUORUM,
	DISPUTED,
	DOWN,
	RETRIED,
	UNKNOWN,
	HELD_UP,
	FROZEN,
	NO_VOLUME,
	ROWS
};

static const struct {
	enum status_exit level;
	const char *text;
} rows[] = {
	[WELL] = { STATUS_WELL,
	  "Every VM is in its wanted state: running, migrating, paused or off." },
	[UNMANAGED] = { STATUS_WELL,
	  "A VM has managed=no, whatever its state." },
	[UNMEANT] = { STATUS_WELL,
	  "A VM is not protected because it has ha=no." },
	[NODE] = { STATUS_WARNING,
	  "A node is not up." },
	[NO_LIBVIRT] = { STATUS_WARNING,
	  "A node is up, but cannot run VMs." },
	[UNSTEADY] = { STATUS_WARNING,
	  "A node was cut off from the others repeatedly." },
	[CLOCK] = { STATUS_WARNING,
	  "A node's clock differs from those of other nodes by a minute or more." },
	[UNPROVABLE] = { STATUS_WARNING,
	  "A node's fence device failed its last test, and the node has no other working "
	  "device." },
	[PASSING] = { STATUS_WARNING,
	  "A VM is starting or is queued to start, for the first time or after its node failed." },
	[RUNS_ON] = { STATUS_WARNING,
	  "A VM is probably running, but its state is unknown because clusterd on its node is "
	  "stopped or does not answer." },
	[UNPROTECTED] = { STATUS_WARNING,
	  "A VM is not protected." },
	[PLACE] = { STATUS_WARNING,
	  "A VM is running on a node that its owners or prefer setting does not list." },
	[NOT_OFF] = { STATUS_WARNING,
	  "A VM should be off or paused, but is not." },
	[CHANGED] = { STATUS_WARNING,
	  "A VM was changed outside the cluster." },
	[HANGS] = { STATUS_WARNING,
	  "A VM is running, but its guest is hung." },
	[FORCED] = { STATUS_WARNING,
	  "A new cluster was forced, and some of its nodes have neither joined nor been "
	  "removed." },
	[OWN_BACKUP] = { STATUS_WARNING,
	  "The cluster has a backup store, but the cluster backup is missing, has failed or is "
	  "overdue." },
	[REHEARSED] = { STATUS_WARNING, "A guest did not come up in its last rehearsal." },
	[WAITS] = { STATUS_WARNING,
	  "A VM is waiting for its disks after cluster restore." },
	[DISARMED] = { STATUS_WARNING,
	  "The cluster is disarmed: lost nodes are not fenced." },
	[RING] = { STATUS_WARNING,
	  "clusterd maintains corosync.conf, and not all nodes use the latest version." },
	[WEAK] = { STATUS_WARNING,
	  "In a two-node cluster, neither node could continue alone, or only one node votes." },
	[ROOM] = { STATUS_WARNING,
	  "If a node failed, one of its VMs would not fit on the other nodes." },
	[MISSES_FILE] = { STATUS_WARNING,
	  "A file that a VM needs is missing, even if the VM is off." },
	[BREAKS_RULE] = { STATUS_WARNING,
	  "An apart or together rule is violated." },
	[LACKS_VOLUME] = { STATUS_WARNING,
	  "A node cannot access a volume, or has a problem with it, such as a path that is "
	  "down." },
	[FULL] = { STATUS_WARNING,
	  "A volume is at least 90 % full." },
	[NO_QUORUM] = { STATUS_CRITICAL,
	  "There is no quorum, this node has not joined its cluster yet, or its version is "
	  "incompatible." },
	[DISPUTED] = { STATUS_CRITICAL,
	  "The nodes' copies of the records differ." },
	[DOWN] = { STATUS_CRITICAL,
	  "A VM should be running, but is stopped, saved, failed, or paused by a disk error." },
	[RETRIED] = { STATUS_CRITICAL,
	  "A VM should be running, but has failed to start, even if the start is being retried." },
	[UNKNOWN] = { STATUS_CRITICAL,
	  "A VM should be running, but its state is unknown because its node is lost, or a node "
	  "cannot check whether it runs there." },
	[HELD_UP] = { STATUS_CRITICAL,
	  "A VM should be running, but may be paused because its migration is stuck or waits for "
	  "a node without clusterd." },
	[FROZEN] = { STATUS_CRITICAL,
	  "A guest may still be frozen or paused for a snapshot, a backup or a disk move." },
	[NO_VOLUME] = { STATUS_CRITICAL,
	  "A volume is not accessible from any running node." },
};

struct judge_case {
	const char *name;
	enum row row;
	const char *status, *nodes; /* merged over the good ones; of a list over its first */
	const char *vm;
	enum status_exit level;
	const char *line;
	const char *volume;
};

static json_t *load(const char *text)
{
	json_t *json = json_loads(text, 0, NULL);

	CU_ASSERT_PTR_NOT_NULL_FATAL(json);
	return json;
}

static void merge(json_t *into, const char *changes)
{
	json_t *json;

	if (!changes)
		return;
	json = load(changes);
	json_object_update_recursive(into, json);
	json_decref(json);
}

static bool row_is_tried[ROWS];

static void check(const struct judge_case *c)
{
	json_t *status = load(status_well), *nodes = load(nodes_well), *vms = load(vms_well);
	json_t *volumes = load(volumes_well);
	struct health health = { 0 };

	merge(json_array_get(volumes, 0), c->volume);
	merge(status, c->status);
	merge(json_array_get(nodes, 0), c->nodes);
	merge(json_array_get(vms, 0), c->vm);
	health_judge(status, nodes, vms, volumes, &health);
	CU_ASSERT_EQUAL(rows[c->row].level, c->level);
	row_is_tried[c->row] = true;
	if (health.level != c->level || strcmp(health.line, c->line) != 0) {
		printf("%s: %d %s\n", c->name, (int)health.level, health.line);
		CU_FAIL("judgement");
	}
	health_free(&health);
	json_decref(status);
	json_decref(nodes);
	json_decref(vms);
	json_decref(volumes);
}

static void test_cases(void)
{
	static const struct judge_case cases[] = {
		{ "well", WELL, NULL, NULL, NULL, STATUS_WELL,
		  "OK: 2 nodes up, 1 VM in the wanted state" },
		{ "no quorum", NO_QUORUM, "{\"quorum\": {\"have\": false, \"present\": 1}}", NULL,
		  NULL,
		  STATUS_CRITICAL, "CRITICAL: no quorum: 1 of 3 voters present, 2 needed" },
		{ "held up", HELD_UP,
		  "{\"stuck\": [{\"name\": \"n1\", \"reason\": \"it waits\"}, "
		  "{\"name\": \"a\", \"reason\": \"a stands\", \"critical\": true}]}",
		  NULL, NULL, STATUS_CRITICAL, "CRITICAL: a stands (and 1 more)" },
		{ "not open", NO_QUORUM,
		  "{\"standing\": {\"open\": false, \"why_not\": \"syncing\"}}", NULL,
		  NULL, STATUS_CRITICAL,
		  "CRITICAL: this node cannot act: syncing" },
		{ "in the daemon's words", NO_QUORUM,
		  "{\"standing\": {\"open\": false, \"why_not\": \"no quorum: n1 is alone\"}}",
		  NULL, NULL, STATUS_CRITICAL, "CRITICAL: no quorum: n1 is alone" },
		{ "one of two", NO_QUORUM,
		  "{\"standing\": {\"open\": false, \"why_not\": \"no quorum: n2 is not here\", "
		  "\"why_not_message\": \"two-nodes.no-quorum\"}}",
		  NULL, NULL, STATUS_CRITICAL, "CRITICAL: no quorum: n2 is not here" },
		{ "without a switch", NO_QUORUM,
		  "{\"standing\": {\"open\": false, \"why_not\": \"no quorum: n1 is alone\", "
		  "\"lease\": \"its VMs run on\"}}",
		  NULL, NULL, STATUS_CRITICAL,
		  "CRITICAL: no quorum: n1 is alone; its VMs run on" },
		{ "left out", NO_QUORUM,
		  "{\"standing\": {\"open\": false, \"why_not\": \"left out: too old\"}}",
		  NULL, NULL, STATUS_CRITICAL, "CRITICAL: left out: too old" },
		{ "forced", FORCED,
		  "{\"cluster\": {\"forced\": {\"node\": \"n1\", \"time_ms\": 0, \"who\": "
		  "\"root\", \"restore\": true, \"last\": 7, \"unheard\": [\"n2\", \"n3\"]}}}",
		  NULL, NULL, STATUS_WARNING,
		  "WARNING: a new cluster was forced on n1 at - by root, from a backup, at log "
		  "entry 7: later changes on other nodes are unknown; nodes still missing: n2, n3 "
		  "(bring them back without their old cluster.db, or run clusterctl node remove)" },
		{ "own backup", OWN_BACKUP, "{\"cluster_backup\": {\"warning\": \"it is late\"}}",
		  NULL, NULL, STATUS_WARNING, "WARNING: it is late" },
		{ "rehearsal", REHEARSED,
		  "{\"failed_rehearsals\": [{\"name\": \"web1\", \"reason\": \"it hangs\"}]}",
		  NULL, NULL, STATUS_WARNING, "WARNING: it hangs" },
		{ "waits for disks", WAITS, NULL, NULL,
		  "{\"unmanaged\": true, \"detail_message\": \"cluster-backup.vm-waits\"}",
		  STATUS_WARNING,
		  "WARNING: VM web1 is waiting for its disks: clusterctl vm "
		  "backup restore --all" },
		{ "disarmed", DISARMED,
		  "{\"cluster\": {\"disarm\": {\"who\": \"root\", \"reason\": \"a switch\", "
		  "\"left_ms\": 90400}}}", NULL, NULL, STATUS_WARNING,
		  "WARNING: disarmed by root, for a switch: no node will be fenced for another 1 "
		  "min 30 s (to resume fencing, run clusterctl arm)" },
		{ "corosync.conf", RING,
		  "{\"cluster\": {\"ring\": {\"version\": 9, \"in_force\": 7, \"why\": "
		  "\"n2 is away\"}}}",
		  NULL, NULL, STATUS_WARNING,
		  "WARNING: not all nodes use the latest corosync.conf: n2 is away" },
		{ "two nodes", WEAK, "{\"quorum\": {\"weak\": \"neither goes on\"}}", NULL, NULL,
		  STATUS_WARNING, "WARNING: neither goes on" },
		{ "no room", ROOM, "{\"room\": \"if n1 died, a would have no place\"}", NULL, NULL,
		  STATUS_WARNING, "WARNING: if n1 died, a would have no place" },
		{ "a file", MISSES_FILE,
		  "{\"file_problems\": [{\"name\": \"a\", \"reason\": \"no disk\"}]}", NULL, NULL,
		  STATUS_WARNING, "WARNING: no disk" },
		{ "a rule", BREAKS_RULE,
		  "{\"rule_problems\": [{\"name\": \"a\", \"reason\": \"split\"}]}", NULL, NULL,
		  STATUS_WARNING, "WARNING: split" },
		{ "a path is down", LACKS_VOLUME, NULL, NULL, NULL, STATUS_WARNING,
		  "WARNING: volume data1 on n1: 1 of 2 paths work",
		  "{\"missing_on\": [\"n1\"], \"members\": [{\"node_name\": \"n1\", "
		  "\"reason\": \"1 of 2 paths work\"}]}" },
		{ "not there", LACKS_VOLUME, NULL, NULL, NULL, STATUS_WARNING,
		  "WARNING: volume data1 is missing on n2", "{\"missing_on\": [\"n2\"]}" },
		{ "a store is not mounted", LACKS_VOLUME, NULL, NULL, NULL, STATUS_WARNING,
		  "WARNING: mount it",
		  "{\"there_on\": [\"n1\", \"n2\"], \"unmarked_on\": [\"n2\"], "
		  "\"mark_problem\": \"mount it\"}" },
		{ "no volume where no node is", NODE, NULL, "{\"state\": \"lost\"}", NULL,
		  STATUS_WARNING, "WARNING: node n1 is lost",
		  "{\"members\": [{\"node_name\": \"n1\", \"reason\": \"not here\"}]}" },
		{ "a volume that is wanted offline", WELL, NULL, NULL, NULL, STATUS_WELL,
		  "OK: 2 nodes up, 1 VM in the wanted state",
		  "{\"state\": \"offline\", \"missing_on\": [\"n1\", \"n2\"]}" },
		{ "full", FULL, NULL, NULL, NULL, STATUS_WARNING,
		  "WARNING: volume data1 is at least 95 % full", "{\"full_percent\": 95}" },
		{ "some room", WELL, NULL, NULL, NULL, STATUS_WELL,
		  "OK: 2 nodes up, 1 VM in the wanted state", "{\"full_percent\": 80}" },
		{ "no way to a volume", NO_VOLUME, NULL, NULL, NULL, STATUS_CRITICAL,
		  "CRITICAL: volume data1 is not reachable from any node that is up: no path",
		  "{\"state\": \"failed\", \"reason\": \"no path\"}" },
		{ "copies differ", DISPUTED,
		  "{\"standing\": {\"open\": true, \"disputed\": \"they differ\"}}",
		  NULL, NULL, STATUS_CRITICAL, "CRITICAL: they differ" },
		{ "ring stalled", DISPUTED,
		  "{\"standing\": {\"open\": true, \"stalled\": \"no messages\"}}",
		  NULL, NULL, STATUS_CRITICAL, "CRITICAL: no messages" },
		{ "no cluster", NO_QUORUM, "{\"cluster\": null}", NULL, NULL, STATUS_CRITICAL,
		  "CRITICAL: this node has not found a cluster yet: start clusterd on the nodes of "
		  "an existing cluster, or create one with clusterd --init" },
		{ "node lost", NODE, NULL, "{\"state\": \"lost\", \"why\": \"left the ring\"}",
		  NULL,
		  STATUS_WARNING, "WARNING: node n1 is lost: left the ring" },
		{ "node without libvirt", NO_LIBVIRT, NULL,
		  "{\"facts\": {\"agent_ok\": false}, \"why\": \"no libvirt\"}", NULL,
		  STATUS_WARNING, "WARNING: node n1 cannot run VMs: no libvirt" },
		{ "in quarantine", UNSTEADY, NULL,
		  "{\"quarantine\": {}, \"why\": \"takes no VMs for 2 h more\"}", NULL,
		  STATUS_WARNING, "WARNING: node n1 takes no VMs for 2 h more" },
		{ "in quarantine and drained", UNSTEADY, NULL,
		  "{\"quarantine\": {}, \"drained\": true, \"why\": \"placement=no\"}", NULL,
		  STATUS_WARNING, "WARNING: node n1 is in quarantine, and drained" },
		{ "ends its VMs no more", UNSTEADY, NULL, "{\"self_fences\": 2}", NULL,
		  STATUS_WARNING,
		  "WARNING: node n1 has repeatedly killed its own VMs, so its self-fencing is "
		  "suspended (run clusterctl node resume)" },
		{ "a device without a VM", UNPROVABLE, NULL,
		  "{\"unprovable\": \"no proof for n1\"}", NULL,
		  STATUS_WARNING, "WARNING: no proof for n1" },
		{ "a device that has been told of with the VM", UNPROTECTED, NULL,
		  "{\"unprovable\": \"no proof for n1\"}",
		  "{\"protected\": {\"ok\": false, \"reason\": \"no proof for n1\"}}",
		  STATUS_WARNING, "WARNING: VM web1 is not protected: no proof for n1" },
		{ "node not seen", NODE, NULL,
		  "{\"state_text\": \"not seen\", \"state_text_message\": \"node.unseen\", "
		  "\"why\": \"not seen by this node now\"}", NULL,
		  STATUS_WARNING, "WARNING: node n1 is not seen by this node now" },
		{ "witness", WELL, NULL, "{\"witness\": true, \"facts\": {\"agent_ok\": false}}",
		  NULL,
		  STATUS_WELL, "OK: 2 nodes up, 1 VM in the wanted state" },
		{ "failed", DOWN, NULL, NULL, "{\"state\": \"failed\", \"detail\": \"no disk\"}",
		  STATUS_CRITICAL, "CRITICAL: VM web1 should be running but has failed: no disk "
		  "(gave up; run clusterctl vm start web1 to try again)" },
		{ "unknown", UNKNOWN, NULL, NULL, "{\"state\": \"unknown\"}", STATUS_CRITICAL,
		  "CRITICAL: VM web1 should be running, but its state is unknown" },
		{ "without quorum", UNKNOWN, NULL, NULL,
		  "{\"state\": \"unknown\", \"last_known\": \"running\", \"why\": \"last "
		  "known: running on n1; no quorum\", \"protected\": {\"ok\": false}}",
		  STATUS_CRITICAL, "CRITICAL: VM web1 should be running, but its state is unknown: "
		  "last known: running on n1; no quorum" },
		{ "is being looked for", PASSING, NULL, NULL,
		  "{\"state\": \"unknown\", \"phase\": \"off\", \"op\": 7, \"why\": \"asked\"}",
		  STATUS_WARNING,
		  "WARNING: VM web1 should be running, but its state is unknown: asked" },
		{ "waits for a look", UNKNOWN, NULL, NULL,
		  "{\"state\": \"unknown\", \"phase\": \"off\", \"op\": 7, \"detail\": "
		  "\"waits until n2 (and 1 more) has looked whether it runs there already: it "
		  "was off, and no fence device says that it still is, repair its device or start "
		  "it; or vouch that it runs nowhere: "
		  "clusterctl vm accept --not-running web1\"}",
		  STATUS_CRITICAL,
		  "CRITICAL: VM web1 should be running, but its state is unknown: waits until n2 "
		  "(and 1 more) has looked whether it runs there already: it was off, and no fence "
		  "device says that it still is, repair its device or start it; or vouch that it "
		  "runs nowhere: clusterctl vm accept --not-running web1" },
		{ "unknown, and why", UNKNOWN, NULL, NULL,
		  "{\"state\": \"unknown\", \"detail\": \"old\", \"why\": \"n2 is lost\"}",
		  STATUS_CRITICAL,
		  "CRITICAL: VM web1 should be running, but its state is unknown: n2 is lost" },
		{ "a fault of a disk", DOWN, NULL, NULL,
		  "{\"state\": \"stopped\", \"detail\": \"n1: disk vda (/a) is not there (no "
		  "'/a' (uid:6): No such file)\"}",
		  STATUS_CRITICAL,
		  "CRITICAL: VM web1 should be running but is stopped: n1: disk vda (/a) is not "
		  "there" },
		{ "suspended", DOWN, NULL, NULL,
		  "{\"state\": \"paused\", \"seen_reason\": \"ioerror\"}",
		  STATUS_CRITICAL,
		  "CRITICAL: VM web1 should be running but is paused: a disk had an I/O error" },
		{ "suspended from outside", DOWN, NULL, NULL,
		  "{\"state\": \"paused\", \"seen_reason\": \"user\"}",
		  STATUS_CRITICAL, "CRITICAL: VM web1 should be running but is paused: from "
		  "outside the cluster, by virsh or another tool; run clusterctl vm resume web1" },
		{ "suspended, nobody knows why", DOWN, NULL, NULL,
		  "{\"state\": \"paused\", \"seen_reason\": \"unknown\"}",
		  STATUS_CRITICAL, "CRITICAL: VM web1 should be running but is paused: libvirt "
		  "reports no reason; run clusterctl vm resume web1" },
		{ "just asked for", PASSING, NULL, NULL, "{\"state\": \"stopped\", \"op\": 4}",
		  STATUS_WARNING, "WARNING: VM web1 should be running but is stopped" },
		{ "waits for its turn", PASSING, NULL, NULL,
		  "{\"state\": \"stopped\", \"op\": 4, \"detail\": \"waits\","
		  " \"detail_message\": \"vm.turn-of-nodes\"}",
		  STATUS_WARNING, "WARNING: VM web1 should be running but is stopped: waits" },
		{ "waits for its turn after a failed start", RETRIED, NULL, NULL,
		  "{\"state\": \"stopped\", \"op\": 4, \"tries\": 1, \"detail\": \"waits\","
		  " \"detail_message\": \"vm.turn-of-nodes\"}",
		  STATUS_CRITICAL, "CRITICAL: VM web1 should be running but is stopped: waits" },
		{ "stopped", DOWN, NULL, NULL, "{\"state\": \"stopped\", \"op\": 0}",
		  STATUS_CRITICAL,
		  "CRITICAL: VM web1 should be running but is stopped" },
		{ "tried again", RETRIED, NULL, NULL,
		  "{\"state\": \"stopped\", \"op\": 0, \"detail\": \"no disk\","
		  " \"retry\": {\"try\": 4, \"of\": 6, \"in_ms\": 59001}}",
		  STATUS_CRITICAL,
		  "CRITICAL: VM web1 should be running but is stopped: retrying in 1 min (attempt "
		  "4 of 6): no disk" },
		{ "its last try has no node", RETRIED, NULL, NULL,
		  "{\"state\": \"stopped\", \"op\": 4, \"tries\": 5, \"detail\": \"no node\","
		  " \"detail_message\": \"place.none\","
		  " \"retry\": {\"try\": 6, \"of\": 6, \"in_ms\": 0}}",
		  STATUS_CRITICAL,
		  "CRITICAL: VM web1 should be running but is stopped: the next attempt is waiting "
		  "for a node (clusterctl events shows why the VM failed; clusterctl vm start web1 "
		  "tries all nodes again): no node" },
		/* Between two tries it is as much down as during them. */
		{ "tried now", RETRIED, NULL, NULL, "{\"state\": \"starting\", \"tries\": 2}",
		  STATUS_CRITICAL, "CRITICAL: VM web1 should be running but is starting" },
		{ "tried under the same operation", RETRIED, NULL, NULL,
		  "{\"state\": \"stopped\", \"op\": 4, \"tries\": 1}", STATUS_CRITICAL,
		  "CRITICAL: VM web1 should be running but is stopped" },
		{ "waits for room", DOWN, NULL, NULL,
		  "{\"state\": \"stopped\", \"op\": 4, \"detail\": \"no node has room\"}",
		  STATUS_CRITICAL,
		  "CRITICAL: VM web1 should be running but is stopped: no node has room" },
		{ "saved on its way", PASSING, NULL, NULL, "{\"state\": \"saved\", \"op\": 4}",
		  STATUS_WARNING, "WARNING: VM web1 should be running but is saved" },
		{ "restored after an earlier failure", WELL, NULL, NULL,
		  "{\"state\": \"restoring\", \"op\": 4, \"tries\": 1}", STATUS_WELL,
		  "OK: 2 nodes up, 1 VM in the wanted state" },
		{ "restored by the next node", PASSING, NULL, NULL,
		  "{\"state\": \"restoring\", \"op\": 4, \"tries\": 1, \"detail\": \"n1: no\"}",
		  STATUS_WARNING, "WARNING: VM web1 should be running but is restoring: n1: no" },
		{ "clusterd stopped", RUNS_ON, NULL,
		  "{\"state\": \"left\", \"why\": \"stopped\"}",
		  "{\"state\": \"unknown\", \"why\": \"n1 has left\"}", STATUS_WARNING,
		  "WARNING: node n1 has left: stopped (and 1 more)" },
		{ "clusterd away", RUNS_ON, NULL, "{\"state\": \"daemon-down\"}",
		  "{\"state\": \"unknown\"}", STATUS_WARNING,
		  "WARNING: node n1 is in state daemon-down (and 1 more)" },
		{ "its node is lost", UNKNOWN, NULL, "{\"state\": \"lost\"}",
		  "{\"state\": \"unknown\"}", STATUS_CRITICAL,
		  "CRITICAL: node n1 is lost (and 1 more)" },
		{ "starting", PASSING, NULL, NULL, "{\"state\": \"starting\"}", STATUS_WARNING,
		  "WARNING: VM web1 should be running but is starting" },
		{ "moving", WELL, NULL, NULL, "{\"state\": \"migrating\"}", STATUS_WELL,
		  "OK: 2 nodes up, 1 VM in the wanted state" },
		{ "unprotected", UNPROTECTED, NULL, NULL,
		  "{\"protected\": {\"ok\": false, \"reason\": \"no fence\"}}", STATUS_WARNING,
		  "WARNING: VM web1 is not protected: no fence" },
		{ "ha=no", UNMEANT, NULL, NULL,
		  "{\"protected\": {\"ok\": false, \"applies\": false}}",
		  STATUS_WELL, "OK: 2 nodes up, 1 VM in the wanted state" },
		{ "unprotected without quorum", NO_QUORUM,
		  "{\"quorum\": {\"have\": false, \"present\": 1}}",
		  NULL, "{\"current\": false, \"protected\": {\"ok\": false}}", STATUS_CRITICAL,
		  "CRITICAL: no quorum: 1 of 3 voters present, 2 needed" },
		{ "unmanaged", UNMANAGED, NULL, NULL,
		  "{\"unmanaged\": true, \"state\": \"failed\"}",
		  STATUS_WELL, "OK: 2 nodes up, 1 VM in the wanted state" },
		{ "off as wanted", WELL, NULL, NULL,
		  "{\"wanted\": \"stopped\", \"state\": \"stopped\", \"protected\": {\"ok\": "
		  "false}}",
		  STATUS_WELL, "OK: 2 nodes up, 1 VM in the wanted state" },
		{ "on though off", NOT_OFF, NULL, NULL, "{\"wanted\": \"stopped\"}",
		  STATUS_WARNING,
		  "WARNING: VM web1 should be off but is running" },
		{ "paused as wanted", WELL, NULL, NULL,
		  "{\"wanted\": \"paused\", \"state\": \"paused\"}",
		  STATUS_WELL, "OK: 2 nodes up, 1 VM in the wanted state" },
		{ "parked for a backup", WELL, NULL, NULL,
		  "{\"wanted\": \"paused\", \"state\": \"starting\", \"parked\": true}",
		  STATUS_WELL, "OK: 2 nodes up, 1 VM in the wanted state" },
		{ "not preferred", PLACE, NULL, NULL, "{\"preferred_owners\": [2, 3]}",
		  STATUS_WARNING,
		  "WARNING: VM web1 runs on n1, which is not one of its preferred nodes" },
		{ "preferred", WELL, NULL, NULL, "{\"preferred_owners\": [2, 1]}", STATUS_WELL,
		  "OK: 2 nodes up, 1 VM in the wanted state" },
		{ "not allowed", PLACE, NULL, NULL, "{\"possible_owners\": [2]}", STATUS_WARNING,
		  "WARNING: VM web1 runs on n1, which is not one of its allowed owners" },
		{ "hangs", HANGS, NULL, NULL, "{\"trouble\": {\"state\": \"hung\"}}",
		  STATUS_WARNING, "WARNING: VM web1 has a hung guest" },
		{ "not thawed", FROZEN, NULL, NULL, "{\"freeze\": \"thaw-owed\"}", STATUS_CRITICAL,
		  "CRITICAL: VM web1 is waiting to be thawed: its guest may be unable to write to "
		  "its file systems" },
		{ "a clock", CLOCK,
		  "{\"clock_problems\": [{\"name\": \"n1\", \"reason\": \"late\"}]}", NULL, NULL,
		  STATUS_WARNING, "WARNING: late" },
		{ "changed", CHANGED, NULL, NULL, "{\"changed_outside\": \"memory 1 -> 2\"}",
		  STATUS_WARNING,
		  "WARNING: VM web1 was changed outside of the cluster: memory 1 -> 2" },
		{ "the worst counts", UNKNOWN, NULL, "{\"state\": \"off\", \"reason\": \"\"}",
		  "{\"state\": \"unknown\", \"protected\": {\"ok\": false, \"reason\": \"\"}}",
		  STATUS_CRITICAL, "CRITICAL: node n1 is off (and 1 more)" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		check(&cases[i]);
	for (size_t i = 0; i < ROWS; i++)
		CU_ASSERT_TRUE(row_is_tried[i]);
}

/* The rows of the page are these, no more and no less: a line ".It 1", and one with the text. */
static void test_page(void)
{
	const char *srcdir = getenv("srcdir");
	_cleanup_(freep) char *path =
		mem_printf("%s/doc/clusterctl-status.8.in", srcdir ? srcdir : ".");
	char line[400], expected[400];
	FILE *file = fopen(path, "r");
	size_t n = 0;

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	while (fgets(line, sizeof(line), file) && strcmp(line, ".Sh EXIT STATUS\n") != 0)
		;
	while (fgets(line, sizeof(line), file) && strcmp(line, ".It 3\n") != 0) {
		if (strncmp(line, ".It ", 4) != 0)
			continue;
		CU_ASSERT_FATAL(n < ROWS);
		CU_ASSERT_EQUAL(line[4] - '0', (int)rows[n].level);
		CU_ASSERT_PTR_NOT_NULL_FATAL(fgets(line, sizeof(line), file));
		snprintf(expected, sizeof(expected), "%s\n", rows[n++].text);
		CU_ASSERT_STRING_EQUAL(line, expected);
	}
	CU_ASSERT_EQUAL(n, ROWS);
	fclose(file);
}

/* One line for a reason, however many VMs it hits; a program still gets each VM. */
static void test_causes(void)
{
	json_t *status = load(status_well), *nodes = load(nodes_well), *vms = json_array();
	struct health health = { 0 };
	const json_t *cause;

	for (int i = 1; i <= 8; i++)
		json_array_append_new(
			vms, json_pack("{s:o,s:s,s:s,s:{s:b,s:s}}", "name",
				       json_sprintf("web%d", i), "state",
				       i == 8 ? "failed" : "running", "wanted", "running",
				       "protected", "ok", 0, "reason", "no device"));
	health_judge(status, nodes, vms, NULL, &health);
	CU_ASSERT_STRING_EQUAL(health.line,
			       "CRITICAL: VM web8 should be running but has failed: gave up; run "
			       "clusterctl vm start web8 to try again (and 1 more)");
	CU_ASSERT_EQUAL(json_array_size(health.problems), 8);
	CU_ASSERT_EQUAL_FATAL(json_array_size(health.causes), 2);
	cause = json_array_get(health.causes, 1);
	CU_ASSERT_STRING_EQUAL(json_string_value(json_object_get(cause, "text")),
			       "7 VMs are not protected: no device (web1, web2, web3, web4, web5 "
			       "and 2 more)");
	CU_ASSERT_STRING_EQUAL(json_string_value(json_object_get(cause, "level")), "warning");
	CU_ASSERT_EQUAL(json_array_size(json_object_get(cause, "subjects")), 7);
	health_free(&health);
	json_decref(status);
	json_decref(nodes);
	json_decref(vms);
}

/* The VMs are named once; what is advised can be typed with any of their names. */
static void test_advice_for_many(void)
{
	static const struct {
		const char *state, *detail, *command, *text;
	} cases[] = {
		{ "unknown", "vouch for it", ": clusterctl vm accept --not-running ",
		  "2 VMs should be running, but their state is unknown: vouch for it: clusterctl "
		  "vm accept --not-running NAME (web1, web2)" },
		{ "failed", "no disk", NULL,
		  "2 VMs should be running but have failed: no disk (gave up; run clusterctl vm "
		  "start NAME to try again) (web1, web2)" },
		{ "paused", "", NULL,
		  "2 VMs should be running but are paused: from outside the cluster, by virsh or "
		  "another tool; run clusterctl vm resume NAME (web1, web2)" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		json_t *status = load(status_well), *nodes = load(nodes_well), *vms = json_array();
		struct health health = { 0 };

		for (int n = 1; n <= 2; n++)
			json_array_append_new(
				vms, json_pack("{s:o,s:s,s:s,s:s,s:o}", "name",
					       json_sprintf("web%d", n), "wanted", "running",
					       "state", cases[i].state, "seen_reason", "user",
					       "detail",
					       cases[i].command
							? json_sprintf("%s%sweb%d", cases[i].detail,
								       cases[i].command, n)
							: json_string(cases[i].detail)));
		health_judge(status, nodes, vms, NULL, &health);
		CU_ASSERT_EQUAL(json_array_size(health.causes), 1);
		CU_ASSERT_STRING_EQUAL(field_text(json_array_get(health.causes, 0), "text"),
				       cases[i].text);
		health_free(&health);
		json_decref(status);
		json_decref(nodes);
		json_decref(vms);
	}
}

/* A node or a file comes before the VMs that are down because of it, and room after both. */
static void test_cause_first(void)
{
	static const struct {
		const char *owner, *file_of, *keys;
	} cases[] = {
		{ "n2", "other", "node n2,vms-down,file other,room," },
		{ "n1", "web1", "file web1,vms-down,node n2,room," },
		{ "n1", "other", "vms-down,node n2,file other,room," },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		json_auto_t *status = load(status_well), *nodes = load(nodes_well);
		json_auto_t *vms = json_pack("[{s:s,s:s,s:s,s:s}]", "name", "web1", "wanted",
					     "running", "state", "unknown", "owner_name",
					     cases[i].owner);
		_cleanup_(buf_free) struct buf keys = { 0 };
		struct health health = { 0 };
		const json_t *cause;
		size_t c;

		json_object_set_new(json_array_get(nodes, 1), "state", json_string("lost"));
		json_object_set_new(json_array_get(nodes, 0), "drained", json_boolean(i == 1));
		json_object_set_new(status, "room", json_string("no place"));
		json_object_set_new(status, "file_problems",
				    json_pack("[{s:s,s:s}]", "name", cases[i].file_of, "reason",
					      "gone"));
		health_judge(status, nodes, vms, NULL, &health);
		json_array_foreach(health.causes, c, cause)
			buf_printf(&keys, "%s,", field_text(cause, "key"));
		CU_ASSERT_STRING_EQUAL(buf_str(&keys), cases[i].keys);
		CU_ASSERT_EQUAL(health.level, STATUS_CRITICAL);
		CU_ASSERT_EQUAL(field_true(json_array_get(health.causes, 3), "expected"), i == 1);
		health_free(&health);
	}
}

/* Nonsense from a daemon still gets a judgement, and never that all is well. */
static void test_nonsense(void)
{
	json_t *nothing = json_object(), *number = json_integer(1);
	struct health health = { 0 };

	health_judge(nothing, number, nothing, number, &health);
	CU_ASSERT_EQUAL(health.level, STATUS_CRITICAL);
	health_free(&health);
	health_judge(NULL, NULL, NULL, NULL, &health);
	CU_ASSERT_EQUAL(health.level, STATUS_CRITICAL);
	health_free(&health);
	json_decref(nothing);
	json_decref(number);
}

/* Judges a cluster that has these warnings about keys, and in which one id is acknowledged. */
static void judge_known(const char *one, const char *other, bool is_critical, const char *known,
			struct health *ret)
{
	json_auto_t *status = json_loads(status_well, 0, NULL);

	json_object_set_new(status, "key_problems",
			    json_pack("[{s:s,s:s,s:b}]", "name", "k", "reason", one, "critical",
				      is_critical));
	if (other)
		json_array_append_new(json_object_get(status, "key_problems"),
				      json_pack("{s:s,s:s}", "name", "l", "reason", other));
	json_object_set_new(status, "acknowledged", json_pack("[{s:s}]", "problem", known));
	health_judge(status, NULL, NULL, NULL, ret);
}

static char *id_of_problem(const char *text, bool is_critical)
{
	_cleanup_(health_free) struct health health = { 0 };

	judge_known(text, NULL, is_critical, "", &health);
	return mem_strdup(field_text(json_array_get(health.causes, 0), "id"));
}

static void test_acknowledged(void)
{
	static const char text[] = "n1 is 90 % full (since 2027-01-08 10:00:00), for 4.5 s: wait";
	static const struct {
		const char *text;
		bool is_known;
	} cases[] = {
		{ text, true },
		{ "n1 is 90 % full (since 2027-01-07 23:00:00), for 2 h 5 min: wait", true },
		{ "n1 is 95 % full (since 2027-01-08 10:00:00), for 4.5 s: wait" },
		{ "n2 is 90 % full (since 2027-01-08 10:00:00), for 4.5 s: wait" },
	};
	_cleanup_(freep) char *id = id_of_problem(text, false), *worse = id_of_problem(text, true);
	struct health health = { 0 };

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		judge_known(cases[i].text, NULL, false, id, &health);
		CU_ASSERT_EQUAL(health.level, STATUS_WARNING);
		CU_ASSERT_EQUAL(health_level_unacknowledged(&health),
				cases[i].is_known ? STATUS_WELL : STATUS_WARNING);
		CU_ASSERT_EQUAL(strstr(health.line, "acknowledged") != NULL, cases[i].is_known);
		health_free(&health);
	}
	judge_known(text, "new", false, id, &health);
	CU_ASSERT_STRING_EQUAL(health.line, "WARNING: new (and 1 more)");
	CU_ASSERT_EQUAL(health_level_unacknowledged(&health), STATUS_WARNING);
	health_free(&health);
	CU_ASSERT_STRING_NOT_EQUAL(id, worse);
	judge_known(text, NULL, true, worse, &health);
	CU_ASSERT_EQUAL(health_level_unacknowledged(&health), STATUS_CRITICAL);
	health_free(&health);
}

UNIT_MAIN("api/health", { "cases", test_cases }, { "nonsense", test_nonsense },
	  { "page", test_page }, { "causes", test_causes }, { "cause first", test_cause_first },
	  { "advice for many", test_advice_for_many }, { "acknowledged", test_acknowledged })
