/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests peers and replicas at one site; the other one is played by tests/trace/peers.h. */
#include "clusterd/core/site/site.h"

#include <string.h>

#include "clusterd/control/view/site.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/backup/schedule.h"
#include "clusterd/core/placement/place.h"
#include "messages/backup.h"
#include "messages/cluster.h"
#include "messages/retention.h"
#include "messages/site.h"
#include "tests/trace/backups.h"
#include "tests/trace/peers.h"
#include "tests/unit/clusterd/core/vm/images_world.h"

#define PEER "berlin"
#define ORDER(x) WIRE__PEER_ORDER__STEP__##x
#define WANTED(x) WIRE__VM__WANTED__##x
#define DONE(answer) CU_ASSERT_STRING_EQUAL(answer, "")
#define WARNS(world, message) CU_ASSERT(said_has(problem(world), SAID(message)))

enum { ALL_NODES = 7 };

static const char *command(struct world *world, const char *body, json_t *fields)
{
	return request(world, "command", json_pack("{s:{s:o}}", "command", body, fields));
}

static const char *set_peer(struct world *world, const char *name, const char *address,
			    const char *key)
{
	return command(world, "peer_set",
		       json_pack("{s:s,s:[s],s:i,s:s}", "name", name, "addresses", address, "port",
				 16523, "key", key));
}

static const char *ask_with(struct world *world, const char *what, json_t *fields)
{
	json_object_set_new(fields, "name", json_string(VM));
	json_object_set_new(fields, "what", json_string(what));
	return command(world, "replica_ask", fields);
}

static const char *ask(struct world *world, const char *what)
{
	return ask_with(world, what, json_object());
}

static const char *add_replica(struct world *world, const char *peer, int every_s)
{
	return ask_with(world, "add", json_pack("{s:s,s:i}", "peer", peer, "every_s", every_s));
}

static const char *take(struct world *world, int term, bool handed)
{
	return ask_with(world, "take",
			json_pack("{s:s,s:i,s:i,s:b,s:{s:s}}", "peer", PEER, "every_s", 60, "term",
				  term, "handed", handed, "point", "point", "theirs"));
}

static const Wire__Replica *replica_of(struct world *world)
{
	return world_vm(world, VM)->site->replicas[0];
}

static const char *hand(struct world *world)
{
	return ask_with(world, "hand",
			json_pack("{s:{s:s}}", "point", "point", replica_of(world)->sent->point));
}

static void pass_s(struct world *world, uint64_t seconds)
{
	for (uint64_t end_ms = world_now(world) + seconds * 1000; world_now(world) < end_ms;)
		world_tick(world);
}

static void peer_says(struct world *world, Wire__SiteVm__There there, uint64_t term)
{
	peers_say(world_vm(world, VM)->uuid, there, term);
	pass_s(world, 12);
}

/* The first line that status has about the sites; "": none. */
static const char *problem(struct world *world)
{
	static char text[2000];
	const struct view_source source = { .state = core_state(world_core(world, 1)),
					    .wall_ms = world_wall_ms(world) };
	json_t *list = json_array(), *reason;

	view_site_list_vm(&source, world_vm(world, VM), list);
	view_site_list_peers(&source, list);
	reason = json_object_get(json_array_get(list, 0), "reason");
	snprintf(text, sizeof(text), "%s", reason ? json_string_value(reason) : "");
	json_decref(list);
	return text;
}

static struct world *world_with_peer(void)
{
	struct world *world;

	peers_reset();
	backups_reset();
	world = world_with_images();
	DONE(command(world, "volume_add",
		     json_pack("{s:{s:s,s:s,s:s,s:b,s:b}}", "volume", "name", BACKUPS_STORE,
			       "driver", "dir", "target", "/srv/store", "declared_shared", true,
			       "for_backups", true)));
	DONE(set_peer(world, PEER, "192.0.2.50", PEERS_KEY));
	pass_s(world, 3);
	return world;
}

static struct world *world_with_replica(void)
{
	struct world *world = world_with_peer();

	images_write();
	DONE(add_replica(world, PEER, 60));
	pass_s(world, 10);
	CU_ASSERT_FATAL(peers_points() == 1);
	return world;
}

/* ------------------------------------------------------------------ points */

static void test_interval(void)
{
	struct world *world = world_with_replica();
	size_t events = state_count(core_state(world_core(world, 1)), WIRE__TABLE__TABLE_EVENT);

	CU_ASSERT_EQUAL(peers_orders(ORDER(LISTEN)), 3);
	for (unsigned i = 0; i < 120; i++) {
		images_write();
		pass_s(world, 5);
		CU_ASSERT(world_wall_ms(world) - replica_of(world)->sent->at_ms <= MINUTE_MS);
	}
	CU_ASSERT(peers_points() > 10 && peers_points() < 16 && peers_newest() > 100);
	CU_ASSERT_EQUAL(state_count(core_state(world_core(world, 1)), WIRE__TABLE__TABLE_EVENT),
			events);
	DONE(problem(world));
	world_free(world);
}

static void test_vm_that_is_off(void)
{
	struct world *world = world_with_replica();
	uint64_t write = images_write();

	want(world, WANTED(STOPPED));
	pass_s(world, 1800);
	CU_ASSERT(peers_points() == 2 && peers_newest() == write);
	DONE(problem(world));
	want(world, WANTED(RUNNING));
	DONE(problem(world));
	pass_s(world, 10);
	CU_ASSERT_EQUAL(peers_points(), 3);
	world_free(world);
}

static void test_cut_line(void)
{
	struct world *world = world_with_replica();
	uint64_t write;

	peers_cut(ALL_NODES);
	pass_s(world, 600);
	CU_ASSERT(backups_points() <= 2 && peers_points() == 1);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_PEER_SILENT), 1);
	WARNS(world, MSG_REPLICA_LATE);

	/* One node with a route is enough. */
	write = images_write();
	peers_cut(ALL_NODES & ~4);
	pass_s(world, 900);
	CU_ASSERT_EQUAL(peers_newest(), write);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_PEER_ANSWERS), 1);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_PEER_SILENT), 1);
	world_free(world);
}

static void test_failing_sends(void)
{
	struct world *world = world_with_replica();

	peers_answer_sends(CODE(FAILED));
	pass_s(world, 1800);
	CU_ASSERT(backups_points() == 2 && replica_of(world)->failures < 70);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_REPLICA_FAILS), 1);
	WARNS(world, MSG_REPLICA_FAILS);

	peers_answer_sends(CODE(TIMEOUT));
	pass_s(world, 300);
	CU_ASSERT_EQUAL(peers_orders(ORDER(SEND)), 1);
	for (unsigned node = 2; node <= 3; node++) {
		world_kill_daemon(world, node);
		pass_s(world, 20);
		CU_ASSERT_EQUAL(peers_orders(ORDER(SEND)), 1);
		world_start_daemon(world, node);
		pass_s(world, 20);
	}
	DONE(ask(world, "pause"));
	CU_ASSERT_EQUAL(peers_orders(ORDER(SEND)), 0);
	WARNS(world, MSG_REPLICA_IS_PAUSED);
	peers_answer_sends(CODE(OK));
	DONE(ask(world, "resume"));
	pass_s(world, 20);
	DONE(problem(world));
	world_free(world);
}

static void test_points_hide_no_failure(void)
{
	struct world *world = world_with_replica();

	backups_answer(WIRE__BACKUP_ORDER__STEP__COPY, CODE(FAILED));
	DONE(request(world, "vm-backup", json_pack("{s:s}", "name", VM)));
	pass_s(world, 70);
	WARNS(world, MSG_REPLICA_NO_POINT);
	backups_answer(WIRE__BACKUP_ORDER__STEP__COPY, CODE(OK));
	pass_s(world, 120);
	DONE(problem(world));
	CU_ASSERT(*world_vm(world, VM)->backup->text && !world_vm(world, VM)->backup->good_ms);
	world_free(world);
}

static void test_each_backup(void)
{
	struct world *world = world_with_peer();

	DONE(add_replica(world, PEER, 0));
	pass_s(world, 600);
	CU_ASSERT_EQUAL(backups_points(), 0);
	DONE(request(world, "vm-backup", json_pack("{s:s}", "name", VM)));
	pass_s(world, 600);
	CU_ASSERT(backups_points() == 1 && peers_points() == 1);
	world_free(world);
}

static void test_backlog(void)
{
	for (uint32_t level = FEATURE_PEERS; level <= FEATURE_POINTS_NAMED; level++) {
		struct world *world = world_with_peer();

		if (level > FEATURE_PEERS)
			world_raise_level(world, level);
		DONE(add_replica(world, PEER, 0));
		peers_lag(3);
		DONE(request(world, "vm-backup", json_pack("{s:s}", "name", VM)));
		pass_s(world, 60);
		CU_ASSERT_EQUAL(peers_points(), 4);
		CU_ASSERT(!replica_is_pending(world_vm(world, VM), replica_of(world)));
		CU_ASSERT_EQUAL(world_events(world, 1, MSG_REPLICA_SKIPPED), 3);
		world_free(world);
	}
}

/* ------------------------------------------------------------------ changes of sides */

static void switch_away(struct world *world)
{
	uint64_t write = images_write();

	REFUSED(ask(world, "leave"), MSG_SITE_NOT_OFF);
	want(world, WANTED(STOPPED));
	DONE(ask(world, "leave"));
	REFUSED(world_want(world, VM, WANTED(RUNNING)), MSG_SITE_IS_LEAVING);
	REFUSED(hand(world), MSG_SITE_NOT_SENT);

	peers_answer_sends(CODE(TIMEOUT));
	DONE(request(world, "vm-backup", json_pack("{s:s,s:b}", "name", VM, "replica", true)));
	pass_s(world, 10);
	REFUSED(hand(world), MSG_SITE_NOT_SENT);
	peers_answer_sends(CODE(OK));
	pass_s(world, 1);
	DONE(hand(world));
	DONE(hand(world));
	CU_ASSERT_EQUAL(peers_newest(), write);
	REFUSED(world_want(world, VM, WANTED(RUNNING)), MSG_SITE_IS_AWAY);
	WARNS(world, MSG_SITE_NOWHERE);
}

static void test_switch(void)
{
	struct world *world = world_with_replica();
	size_t points;

	world_set(world, VM, "backup", "every 5m");
	switch_away(world);
	points = backups_points();
	peer_says(world, SITE_THERE(RUNS), 1);
	pass_s(world, 1200);
	DONE(problem(world));
	CU_ASSERT_EQUAL(backups_points(), points);
	CU_ASSERT_EQUAL(backup_overdue_ms(world_vm(world, VM), world_wall_ms(world)), 0);
	REFUSED(ask(world, "stay"), MSG_REPLICA_CLAIMED);

	/* A greeting from before the way back is no conflict. */
	DONE(take(world, 1, true));
	DONE(take(world, 1, true));
	want(world, WANTED(RUNNING));
	pass_s(world, 30);
	peer_says(world, SITE_THERE(AWAY), 1);
	CU_ASSERT(world_runs(world, VM) && world_vm(world, VM)->site->term == 2);
	CU_ASSERT(backups_points() > points && !world_events(world, 1, MSG_SITE_BOTH));
	DONE(problem(world));

	switch_away(world);
	REFUSED(take(world, 1, true), MSG_SITE_NOT_TAKEN);
	world_free(world);
}

/* The peer gets its request after all, and must then be the one that yields. */
static void test_stay(void)
{
	struct world *world = world_with_replica();

	switch_away(world);
	peers_cut(ALL_NODES);
	DONE(ask(world, "stay"));
	want(world, WANTED(RUNNING));
	WARNS(world, MSG_SITE_UNCONFIRMED);
	peers_cut(0);
	peer_says(world, SITE_THERE(RUNS), 1);
	WARNS(world, MSG_SITE_BOTH);
	want(world, WANTED(STOPPED));
	CU_ASSERT_EQUAL(site_state(world_vm(world, VM)), SITE_STATE(HERE));
	world_free(world);
}

static void test_failover(void)
{
	struct world *world = world_with_peer();

	peers_cut(ALL_NODES);
	REFUSED(take(world, 0, false), MSG_SITE_NOT_TAKEN);
	want(world, WANTED(STOPPED));
	pass_s(world, 30);
	DONE(take(world, 0, false));
	want(world, WANTED(RUNNING));
	CU_ASSERT(world_runs(world, VM));
	WARNS(world, MSG_SITE_UNCONFIRMED);
	REFUSED(ask(world, "remove"), MSG_REPLICA_CLAIMED);

	peers_cut(0);
	peer_says(world, SITE_THERE(RUNS), 0);
	DONE(ask(world, "protect"));
	pass_s(world, 120);
	WARNS(world, MSG_SITE_BOTH);
	CU_ASSERT(world_events(world, 1, MSG_SITE_BOTH) == 1 && !peers_points());
	peer_says(world, SITE_THERE(AWAY), 0);
	pass_s(world, 10);
	CU_ASSERT_EQUAL(peers_points(), 1);
	DONE(problem(world));
	world_free(world);
}

static void test_arrival(void)
{
	struct world *world = world_with_peer();

	want(world, WANTED(STOPPED));
	DONE(command(world, "vm_remove", json_pack("{s:s}", "name", VM)));
	pass_s(world, 10);
	DONE(request(world, "vm-add", json_pack("{s:s,s:b}", "xml", BOTH_DISKS, "away", true)));
	pass_s(world, 10);
	CU_ASSERT(!world_runs(world, VM) && site_word(world_vm(world, VM)) == SITE_THERE(AWAY));
	REFUSED(command(world, "vm_want", json_pack("{s:s,s:s}", "name", VM, "wanted", "running")),
		MSG_SITE_ARRIVING);
	REFUSED(ask_with(world, "stay", json_pack("{s:b}", "force", true)), MSG_SITE_ARRIVING);
	WARNS(world, MSG_SITE_ARRIVING);
	DONE(take(world, 3, false));
	want(world, WANTED(RUNNING));
	CU_ASSERT(world_runs(world, VM) && world_vm(world, VM)->site->term == 4);
	world_free(world);
}

static void test_both_run(void)
{
	for (unsigned is_right = 0; is_right < 2; is_right++) {
		struct world *world = world_with_replica();

		peer_says(world, SITE_THERE(RUNS), 1);
		pass_s(world, 300);
		CU_ASSERT(world_runs(world, VM) && peers_points() == 1);
		CU_ASSERT_EQUAL(world_events(world, 1, MSG_SITE_BOTH), 1);
		WARNS(world, MSG_SITE_BOTH);
		if (is_right)
			DONE(ask(world, "protect"));
		world_guest_dies(world, VM, WIRE__VM_REPORT__CAUSE__CRASHED);
		pass_s(world, 60);
		CU_ASSERT_EQUAL(world_runs(world, VM) != 0, is_right);
		CU_ASSERT_EQUAL(site_state(world_vm(world, VM)) == SITE_STATE(HERE), is_right);
		world_free(world);
	}
}

/* The records are old: the VM has been at the peer since, and has come back. */
static void test_old_records(void)
{
	struct world *world = world_with_replica();

	peer_says(world, SITE_THERE(AWAY), 1);
	pass_s(world, 120);
	CU_ASSERT_EQUAL(peers_points(), 1);
	WARNS(world, MSG_SITE_OUTDATED);
	want(world, WANTED(STOPPED));
	CU_ASSERT(world_vm(world, VM)->site->yielded);
	WARNS(world, MSG_SITE_NOBODYS);
	world_free(world);
}

static void test_no_way_around_force(void)
{
	struct world *world = world_with_replica();

	peers_cut(ALL_NODES);
	pass_s(world, 30);
	REFUSED(ask(world, "remove"), MSG_REPLICA_CLAIMED);
	peers_cut(0);
	pass_s(world, 12);
	switch_away(world);
	REFUSED(ask(world, "remove"), MSG_REPLICA_CLAIMED);
	DONE(ask_with(world, "remove", json_pack("{s:b}", "force", true)));
	REFUSED(ask(world, "stay"), MSG_REPLICA_CLAIMED);
	world_free(world);
}

/* ------------------------------------------------------------------ after a boot */

static void boot_all(struct world *world)
{
	for (unsigned node = 1; node <= 3; node++)
		world_kill_node(world, node);
	for (unsigned node = 1; node <= 3; node++)
		world_start_node(world, node);
}

static bool runs_within(struct world *world, uint64_t seconds)
{
	for (uint64_t end_ms = world_now(world) + seconds * 1000; world_now(world) < end_ms;) {
		world_tick(world);
		if (world_runs(world, VM))
			return true;
	}
	return false;
}

static void test_dead_site_returns(void)
{
	struct world *world = world_with_replica();

	boot_all(world);
	CU_ASSERT(runs_within(world, 30));

	peers_cut(ALL_NODES);
	boot_all(world);
	CU_ASSERT(!runs_within(world, 290));
	CU_ASSERT(runs_within(world, 40));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_PEER_NOT_ASKED), 1);

	/* The failure of one node is no reason to wait. */
	world_kill_node(world, world_runs(world, VM));
	CU_ASSERT(runs_within(world, 60));

	peers_say(world_vm(world, VM)->uuid, SITE_THERE(RUNS), 1);
	boot_all(world);
	CU_ASSERT(!runs_within(world, 100));
	peers_cut(0);
	CU_ASSERT(!runs_within(world, 900));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_SITE_YIELDED), 1);
	CU_ASSERT_EQUAL(world_vm(world, VM)->wanted, WANTED(STOPPED));
	DONE(problem(world));
	world_free(world);
}

static bool has_node_to_restart(struct world *world)
{
	const struct state *state = core_state(world_core(world, 1));
	char room[300];

	return !place_start_blocked(state, UINT64_MAX, world_vm(world, VM), state_node(state, 1),
				    room, sizeof(room));
}

/* Protection, headroom and drains ask this. */
static void test_taken_over_has_no_restart(void)
{
	struct world *world = world_with_replica();

	CU_ASSERT(has_node_to_restart(world));
	peers_say(world_vm(world, VM)->uuid, SITE_THERE(RUNS), 1);
	world_settle(world, 120000);
	CU_ASSERT(world_runs(world, VM) && !has_node_to_restart(world));
	DONE(command(world, "cluster_stop", json_pack("{s:b}", "save", true)));
	world_settle(world, 120000);
	CU_ASSERT(world_runs(world, VM));
	world_free(world);
}

static void test_one_node_survives(void)
{
	struct world *world = world_with_replica();

	peers_cut(ALL_NODES);
	world_kill_node(world, 2);
	world_kill_node(world, 3);
	world_settle(world, 60000);
	world_start_node(world, 2);
	CU_ASSERT(!runs_within(world, 280));
	CU_ASSERT(runs_within(world, 60));
	world_free(world);
}

static const char *set_room(struct world *world, const char *key, json_t *value)
{
	return command(world, "peer_set",
		       json_pack("{s:s,s:[s],s:i,s:s,s:o}", "name", PEER, "addresses", "192.0.2.50",
				 "port", 16523, "key", PEERS_KEY, key, value));
}

static uint64_t room_of_peer(struct world *world)
{
	return site_peer_named(state_cluster(core_state(world_core(world, 1))), PEER)->room_bytes;
}

static void test_room(void)
{
	struct world *world = world_with_peer();

	CU_ASSERT(*set_room(world, "room_bytes", json_integer(1 << 30)));
	CU_ASSERT_EQUAL(room_of_peer(world), 0);
	world_raise_level(world, FEATURE_PEER_ROOM);
	DONE(set_room(world, "room_bytes", json_integer(1 << 30)));
	DONE(set_peer(world, PEER, "192.0.2.51", PEERS_KEY));
	CU_ASSERT_EQUAL(room_of_peer(world), 1 << 30);
	DONE(set_room(world, "no_room_limit", json_true()));
	CU_ASSERT_EQUAL(room_of_peer(world), 0);
	world_free(world);
}

/* ------------------------------------------------------------------ bad input */

static void test_refused(void)
{
	struct world *world = world_with_replica();
	char key[] = PEERS_KEY, name[] = "site0";

	REFUSED(set_peer(world, "a b", "192.0.2.1", key), MSG_PEER_NAME_INVALID);
	REFUSED(set_peer(world, "rome", "-oProxy=x", key), MSG_PEER_ADDRESS_INVALID);
	REFUSED(set_peer(world, "rome", "192.0.2.1", "00"), MSG_PEER_INCOMPLETE);
	REFUSED(set_peer(world, "rome", "192.0.2.1", key), MSG_PEER_KNOWN);
	for (unsigned i = 1; i < SITE_PEERS_MAX; i++) {
		key[0] = name[4] = (char)('0' + i);
		DONE(set_peer(world, name, "192.0.2.1", key));
	}
	key[0] = 'f';
	REFUSED(set_peer(world, PEER, "192.0.2.1", key), MSG_PEER_OTHER_KEY);
	REFUSED(set_peer(world, "rome", "192.0.2.1", key), MSG_PEER_TOO_MANY);
	REFUSED(add_replica(world, "rome", 60), MSG_PEER_NO_SUCH);
	REFUSED(add_replica(world, PEER, 10), MSG_REPLICA_EVERY_INVALID);
	REFUSED(add_replica(world, "site1", 60), MSG_REPLICA_ONE_CLUSTER);
	REFUSED(take(world, 5, false), MSG_SITE_NOT_TAKEN);
	REFUSED(command(world, "peer_set", json_pack("{s:s,s:b}", "name", PEER, "remove", true)),
		MSG_PEER_IN_USE);
	REFUSED(command(world, "volume_remove", json_pack("{s:s}", "name", BACKUPS_STORE)),
		MSG_BACKUP_STORE_IN_USE);
	DONE(ask(world, "remove"));
	CU_ASSERT_PTR_NULL(world_vm(world, VM)->site);
	REFUSED(ask(world, "pause"), MSG_REPLICA_NONE);
	world_free(world);

	peers_reset();
	world = world_new(3);
	REFUSED(set_peer(world, PEER, "192.0.2.1", key), MSG_REQUEST_NEEDS_LEVEL);
	world_free(world);
}

UNIT_MAIN("clusterd/core/site/replicas", { "interval", test_interval },
	  { "VM that is off", test_vm_that_is_off }, { "cut line", test_cut_line },
	  { "failing sends", test_failing_sends }, { "each backup", test_each_backup },
	  { "backlog", test_backlog },
	  { "switch", test_switch }, { "stay", test_stay }, { "failover", test_failover },
	  { "both run", test_both_run }, { "dead site returns", test_dead_site_returns },
	  { "points hide no failure", test_points_hide_no_failure }, { "arrival", test_arrival },
	  { "old records", test_old_records }, { "no way around force", test_no_way_around_force },
	  { "one node survives", test_one_node_survives }, { "room", test_room },
	  { "refused", test_refused },
	  { "taken over", test_taken_over_has_no_restart })
