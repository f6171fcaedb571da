/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests a volume on a LUN in a whole cluster: which nodes may write to it, and which owns it. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "clusterd/control/derived_state.h"
#include "clusterd/core/core_private.h"
#include "clusterd/core/executor_private.h"
#include "clusterd/core/fencing/incident.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/volume/volume.h"
#include "csv/vm_lease.h"
#include "messages/cluster.h"
#include "messages/quorum.h"
#include "messages/vm.h"
#include "messages/volume.h"
#include "tests/trace/world.h"
#include "tests/unit/said.h"
#include "tests/unit/trace_expect.h"
#include "tests/unit/volume_fixture.h"
#include "tests/unit/unit.h"

#define RIGHT(x) WIRE__VOLUME_MEMBER__RIGHT__##x

static const Wire__Volume *volume(struct world *world, unsigned node)
{
	return state_volume_named(core_state(world_core(world, node)), "data1");
}

static Wire__VolumeMember__Right right_of(struct world *world, unsigned node, unsigned of)
{
	const Wire__VolumeMember *member = volume_member(volume(world, node), of);

	return member ? member->right : RIGHT(NONE);
}

/* As node 1 knows it. */
static Wire__VolumeMember__Access access_of(struct world *world, unsigned node)
{
	return volume_member(volume(world, 1), node)->access;
}

static bool reports(struct world *world, unsigned node, unsigned of)
{
	const Wire__NodeFacts *facts =
		state_node(core_state(world_core(world, node)), of)->facts;

	for (size_t i = 0; i < facts->n_volumes; i++)
		if (strcmp(facts->volumes[i], "data1") == 0)
			return true;
	return false;
}

static void define(Wire__Volume *given)
{
	given->name = (char *)"data1";
	given->driver = (char *)"gfs2";
	given->target = (char *)"/clusterstorage/data1";
	given->wwid = (char *)"naa.60014051234567890abcdef012345678";
}

static const char *add(struct world *world)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VolumeAdd body = WIRE__VOLUME_ADD__INIT;
	Wire__Volume given = WIRE__VOLUME__INIT;

	define(&given);
	body.volume = &given;
	command.body_case = WIRE__COMMAND__BODY_VOLUME_ADD;
	command.volume_add = &body;
	return world_ask(world, 1, &command);
}

static const char *set(struct world *world, const char *key, const char *value)
{
	return volume_fixture_set(world, 1, key, value);
}

/* "" takes CHAP away; NULL leaves the user. secret: sealed, NULL: none. */
static const char *set_chap(struct world *world, const char *user, const char *secret)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VolumeSet body = WIRE__VOLUME_SET__INIT;
	Wire__Param change = WIRE__PARAM__INIT, *changes[] = { &change };

	change.key = (char *)"user";
	change.value = (char *)user;
	body.name = (char *)"data1";
	body.n_changes = user != NULL;
	body.changes = changes;
	body.secret.data = (uint8_t *)secret;
	body.secret.len = secret ? strlen(secret) : 0;
	command.body_case = WIRE__COMMAND__BODY_VOLUME_SET;
	command.volume_set = &body;
	return world_ask(world, 1, &command);
}

/* ---------------------------------------------------------------- stories */

static struct world *begin(void)
{
	struct world *world = world_new(3);

	world_settle(world, 2000);
	CU_ASSERT_STRING_EQUAL(add(world), "");
	world_settle(world, 10000);
	return world;
}

static void test_comes_online(void)
{
	struct world *world = begin();

	CU_ASSERT_EQUAL(volume(world, 2)->state, WIRE__VOLUME__STATE__ONLINE);
	CU_ASSERT_EQUAL(volume(world, 2)->owner, 1);
	for (unsigned n = 1; n <= 3; n++) {
		CU_ASSERT_EQUAL(right_of(world, 2, n), RIGHT(ADMITTED));
		CU_ASSERT_TRUE(reports(world, 2, n));
	}
	CU_ASSERT_PTR_NOT_NULL(strstr(add(world), "there is a volume 'data1' already"));
	world_free(world);
}

static const char *add_by_iscsi(struct world *world, const char *target, const char *user,
				const char *secret)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VolumeAdd body = WIRE__VOLUME_ADD__INIT;
	Wire__Volume given = WIRE__VOLUME__INIT;
	Wire__Iscsi iscsi = WIRE__ISCSI__INIT;
	char *portals[] = { (char *)"10.0.0.1:3260" };

	define(&given);
	given.iscsi = &iscsi;
	iscsi.target = (char *)target;
	iscsi.n_portals = 1;
	iscsi.portals = portals;
	iscsi.user = (char *)user;
	iscsi.secret.data = (uint8_t *)secret;
	iscsi.secret.len = strlen(secret);
	body.volume = &given;
	command.body_case = WIRE__COMMAND__BODY_VOLUME_ADD;
	command.volume_add = &body;
	return world_ask(world, 1, &command);
}

static bool has_secret(struct world *world, const char *secret)
{
	const ProtobufCBinaryData *is = &volume(world, 2)->iscsi->secret;

	return is->len == strlen(secret) && (!is->len || memcmp(is->data, secret, is->len) == 0);
}

/* A user and a password go together; one can be changed without giving the other. */
static void test_chap(void)
{
	struct world *world = world_new(3);

	world_settle(world, 2000);
	CU_ASSERT_PTR_NOT_NULL(strstr(add_by_iscsi(world, "a:b", "", ""), "name of an iSCSI"));
	CU_ASSERT_PTR_NOT_NULL(strstr(add_by_iscsi(world, "iqn.a:b", "me", ""), "a user and a"));
	CU_ASSERT_PTR_NOT_NULL(strstr(add_by_iscsi(world, "iqn.a:b", "", "x"), "a user and a"));
	CU_ASSERT_STRING_EQUAL(add_by_iscsi(world, "iqn.a:b", "me", "sealed"), "");
	world_settle(world, 10000);
	CU_ASSERT_TRUE(has_secret(world, "sealed"));
	CU_ASSERT_STRING_EQUAL(set_chap(world, NULL, "other"), "");
	CU_ASSERT_TRUE(has_secret(world, "other"));
	CU_ASSERT_STRING_EQUAL(set_chap(world, "you", NULL), "");
	CU_ASSERT_TRUE(has_secret(world, "other"));
	CU_ASSERT_STRING_EQUAL(volume(world, 2)->iscsi->user, "you");
	CU_ASSERT_STRING_EQUAL(set_chap(world, "", NULL), "");
	CU_ASSERT_TRUE(has_secret(world, ""));
	CU_ASSERT_PTR_NOT_NULL(strstr(set_chap(world, "me", NULL), "a user and a password"));
	CU_ASSERT_STRING_EQUAL(volume(world, 2)->iscsi->user, "");
	world_free(world);
	world = begin();
	CU_ASSERT_PTR_NOT_NULL(strstr(set_chap(world, NULL, "x"), "is not reached by iSCSI"));
	world_free(world);
}

static void test_owner_moves(void)
{
	struct world *world = begin();

	CU_ASSERT_PTR_NOT_NULL(strstr(set(world, "owner", "n9"), "there is no node 'n9'"));
	CU_ASSERT_STRING_EQUAL(set(world, "owner", "n3"), "");
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(volume(world, 1)->owner, 3);
	CU_ASSERT_EQUAL(volume(world, 1)->next, 0);
	world_free(world);
}

static void test_taken_offline(void)
{
	struct world *world = begin();

	CU_ASSERT_STRING_EQUAL(set(world, "want", "offline"), "");
	world_settle(world, 20000);
	CU_ASSERT_EQUAL(volume(world, 1)->state, WIRE__VOLUME__STATE__OFFLINE);
	for (unsigned n = 1; n <= 3; n++) {
		CU_ASSERT_NOT_EQUAL(right_of(world, 1, n), RIGHT(ADMITTED));
		CU_ASSERT_FALSE(reports(world, 1, n));
	}
	CU_ASSERT_STRING_EQUAL(set(world, "want", "online"), "");
	world_settle(world, 20000);
	CU_ASSERT_EQUAL(volume(world, 1)->state, WIRE__VOLUME__STATE__ONLINE);
	for (unsigned n = 1; n <= 3; n++)
		CU_ASSERT_TRUE(reports(world, 1, n));
	world_free(world);
}

/* It is cut off; what it had is worth nothing when it is back, and it gets a new right. */
static void test_node_dies(void)
{
	struct world *world = begin();
	uint32_t admission = volume_member(volume(world, 2), 1)->admission;

	world_kill_node(world, 1);
	world_settle(world, 30000);
	CU_ASSERT_EQUAL(volume(world, 2)->owner, 2);
	CU_ASSERT_EQUAL(right_of(world, 2, 1), RIGHT(CUT));
	world_start_node(world, 1);
	world_settle(world, 30000);
	CU_ASSERT_EQUAL(right_of(world, 2, 1), RIGHT(ADMITTED));
	CU_ASSERT_NOT_EQUAL(volume_member(volume(world, 2), 1)->admission, admission);
	CU_ASSERT_TRUE(reports(world, 2, 1));
	world_free(world);
}

/*
 * Its fence device is as dead as the network, and its guest runs on there. But that writes to no
 * disk any more, so it is started elsewhere; and it is ended as soon as its node hears of it.
 */
static void test_restarts_by_storage(void)
{
	struct world *world = begin();

	world_fence_fails(world, "no answer");
	CU_ASSERT_STRING_EQUAL(world_add_vm_on(world, "web1", WORLD_LUN "web1.raw", NULL), "");
	CU_ASSERT_STRING_EQUAL(world_add_vm_on(world, "web2", WORLD_LUN "web2.raw",
					       "/clusterstorage/shared/web2.raw"), "");
	world_settle(world, 10000);
	world_move(world, "web1", 3, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 10000);
	world_move(world, "web2", 3, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 10000);
	CU_ASSERT_TRUE(world_has(world, "web1", 3));
	CU_ASSERT_TRUE(world_has(world, "web2", 3));
	world_story(world);
	world_split(world, 1 << 2);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(right_of(world, 1, 3), RIGHT(CUT));
	CU_ASSERT_EQUAL(world_vm(world, "web1")->phase, WIRE__VM__PHASE__RUN);
	CU_ASSERT_NOT_EQUAL(world_vm(world, "web1")->owner, 3);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_NODE_WHY, "node=n3", "why", MSG_VM_CUT_OFF),
			1);
	/* Its other disk can be written to from there, for all that is known. */
	CU_ASSERT_EQUAL(world_vm(world, "web2")->owner, 3);
	world_split(world, 0);
	world_settle(world, 60000);
	TRACE_EXPECT(world, "n1: web1 starts\n"
			    "n3: web1 is evicted\n"
			    "n3: web2 is evicted\n"
			    "n3: web2 starts\n");
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_FENCE_VOLUME_KILLED_VM, "volume=data1"), 1);
	CU_ASSERT_NOT_EQUAL(world_vm(world, "web1")->owner, 3);
	CU_ASSERT_EQUAL(world_vm(world, "web1")->n_maybe, 1);
	CU_ASSERT_EQUAL(world_vm(world, "web2")->phase, WIRE__VM__PHASE__RUN);
	CU_ASSERT_EQUAL(right_of(world, 1, 3), RIGHT(ADMITTED));
	CU_ASSERT_EQUAL(world_events_any(world, 1, MSG_VM_FOUND_ON, MSG_VOLUME_TAKEN_OVER,
					 MSG_VOLUME_TAKEN_OVER_WAITS,
					 MSG_VOLUME_LOCKS_NOT_TAKEN_OVER, MSG_LUN_PATHS_DOWN),
			0);
	world_free(world);
}

/* The node stays lost, and its incident says what has freed its VM. */
static void test_incident_names_the_cut(void)
{
	struct world *world = begin();
	struct view_source source = { .node = 1 };
	char why[JUDGE_WHY_SIZE];

	world_raise_level(world, FEATURE_INCIDENT_PROOF);
	world_fence_fails(world, "no answer");
	CU_ASSERT_STRING_EQUAL(world_add_vm_on(world, "web1", WORLD_LUN "web1.raw", NULL), "");
	volume_fixture_put(world, "web1", 3);
	world_kill_node(world, 3);
	world_settle(world, 60000);
	source.state = core_state(world_core(world, 1));
	core_standing(world_core(world, 1), &source.standing);
	derived_node_why(&source, state_node(source.state, 3), why, sizeof(why));
	CU_ASSERT(said_has(why, SAID(MSG_NODE_UNFENCED_CUT_OFF)));
	CU_ASSERT(said_has(incident_of(source.state, 3)->proof, SAID(MSG_INCIDENT_PROOF_VOLUMES)));
	world_free(world);
}

/* Guests go on elsewhere, and their node gets the volume back when it has booted. */
static void test_withdrawn(void)
{
	struct world *world = begin();
	unsigned node;

	CU_ASSERT_STRING_EQUAL(world_add_vm_on(world, "web1", WORLD_LUN "web1.raw", NULL), "");
	world_settle(world, 10000);
	node = world_runs(world, "web1");
	world_withdraw(world, node);
	world_settle(world, 60000);
	CU_ASSERT_NOT_EQUAL(world_vm(world, "web1")->owner, node);
	CU_ASSERT_EQUAL(world_vm(world, "web1")->phase, WIRE__VM__PHASE__RUN);
	CU_ASSERT_EQUAL(right_of(world, 2, node), RIGHT(CUT));
	world_kill_node(world, node);
	world_start_node(world, node);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(right_of(world, 2, node), RIGHT(ADMITTED));
	world_free(world);
}

/* A log that was restored from an old copy may not know where a VM runs; the LUN does. */
static void test_rival(void)
{
	struct world *world = begin();

	world_rival(world, 3);
	CU_ASSERT_STRING_EQUAL(world_add_vm_on(world, "web1", WORLD_LUN "web1.raw", NULL), "");
	world_settle(world, 120000);
	TRACE_EXPECT(world, "");
	CU_ASSERT_EQUAL(world_vm(world, "web1")->phase, WIRE__VM__PHASE__FAILED);
	CU_ASSERT_PTR_NOT_NULL(strstr(world_vm(world, "web1")->detail,
				      "by its lease on volume data1 it runs on n3"));
	world_rival(world, 0);
	CU_ASSERT_STRING_EQUAL(world_want(world, "web1", WIRE__VM__WANTED__RUNNING), "");
	world_settle(world, 30000);
	CU_ASSERT_EQUAL(world_vm(world, "web1")->phase, WIRE__VM__PHASE__RUN);
	world_free(world);
}

/* Its VM can start elsewhere at once, though it is not there to drop the lease later. */
static void test_leaves_no_lease(void)
{
	struct world *world = begin();

	CU_ASSERT_STRING_EQUAL(world_add_vm_on(world, "web1", WORLD_LUN "web1.raw", NULL), "");
	world_settle(world, 10000);
	if (world_runs(world, "web1") != 3) {
		world_move(world, "web1", 3, WIRE__VM_MOVE__HOW__LIVE);
		world_settle(world, 10000);
	}
	CU_ASSERT_TRUE(world_has(world, "web1", 3));
	CU_ASSERT_STRING_EQUAL(world_want(world, "web1", WIRE__VM__WANTED__STOPPED), "");
	for (int i = 0; i < 1000 && state_vm_named(core_state(world_core(world, 3)),
						   "web1")->n_maybe; i++)
		world_tick(world);
	world_stop_daemon(world, 3);
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(state_node(core_state(world_core(world, 1)), 3)->state,
			WIRE__NODE__STATE__LEFT);
	CU_ASSERT_STRING_EQUAL(world_want(world, "web1", WIRE__VM__WANTED__RUNNING), "");
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(world_vm(world, "web1")->phase, WIRE__VM__PHASE__RUN);
	CU_ASSERT_STRING_EQUAL(world_vm(world, "web1")->detail, "");
	world_free(world);
}

/*
 * The LUN names the cluster before a forced one, whose nodes may write there for all that is known.
 * So running VMs run on, nothing starts, and an administrator has to confirm that the volume is
 * taken over.
 */
static void test_taken_over(void)
{
	struct world *world = begin();

	CU_ASSERT_STRING_EQUAL(world_add_vm_on(world, "web1", WORLD_LUN "web1.raw", NULL), "");
	CU_ASSERT_STRING_EQUAL(world_add_vm_on(world, "web2", WORLD_LUN "web2.raw", NULL), "");
	world_settle(world, 10000);
	if (world_runs(world, "web1") != 1)
		world_move(world, "web1", 1, WIRE__VM_MOVE__HOW__LIVE);
	if (world_runs(world, "web2") != 2)
		world_move(world, "web2", 2, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 10000);
	CU_ASSERT_PTR_NOT_NULL(strstr(set(world, "take_over", "yes"), "is this cluster's already"));
	world_kill_node(world, 2);
	world_kill_node(world, 3);
	world_kill_daemon(world, 1);
	CU_ASSERT_STRING_EQUAL(world_force(world, 1, false), "");
	world_story(world);
	world_start_daemon(world, 1);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(volume(world, 1)->state, WIRE__VOLUME__STATE__PENDING);
	CU_ASSERT_TRUE(world_has(world, "web1", 1));
	TRACE_EXPECT(world, "");
	CU_ASSERT_STRING_EQUAL(set(world, "take_over", "yes"), "");
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(volume(world, 1)->state, WIRE__VOLUME__STATE__ONLINE);
	CU_ASSERT_EQUAL(volume(world, 1)->format, WIRE__VOLUME__FORMAT__NO_FORMAT);
	CU_ASSERT_FALSE(volume_is_of_before(core_state(world_core(world, 1)), volume(world, 1)));
	CU_ASSERT_TRUE(world_has(world, "web1", 1));
	TRACE_EXPECT(world, "n1: web2 starts\n");
	/* A node that comes back gets it like any other. */
	world_new_disk(world, 2);
	world_start_node(world, 2);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(right_of(world, 1, 2), RIGHT(ADMITTED));
	CU_ASSERT_TRUE(reports(world, 1, 2));
	world_free(world);
}

/* n1 goes on alone, and has the volume mounted from before; the others have joined it if joined. */
static struct world *begin_forced(bool joined)
{
	struct world *world = begin();

	world_fence_fails(world, "no answer");
	world_kill_node(world, 2);
	world_kill_node(world, 3);
	world_kill_daemon(world, 1);
	CU_ASSERT_STRING_EQUAL(world_force(world, 1, false), "");
	world_start_daemon(world, 1);
	world_settle(world, 60000);
	if (!joined)
		return world;
	for (unsigned n = 2; n <= 3; n++) {
		world_new_disk(world, n);
		world_start_node(world, n);
	}
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(right_of(world, 1, 2), RIGHT(ADMITTED));
	return world;
}

/* An old mount that waits for its paths does not prove which cluster owns the LUN. */
static void test_taken_over_blindly(void)
{
	struct world *world = begin_forced(false);
	const struct state *state = core_state(world_core(world, 1));

	world_lose_volume(world, 1, true);
	world_settle(world, 10000);
	CU_ASSERT_NOT_EQUAL(volume(world, 1)->state, WIRE__VOLUME__STATE__ONLINE);
	CU_ASSERT_STRING_EQUAL(set(world, "take_over", "yes"), "");
	world_settle(world, 60000);
	CU_ASSERT_NOT_EQUAL(volume(world, 1)->state, WIRE__VOLUME__STATE__ONLINE);
	CU_ASSERT_TRUE(volume_is_of_before(state, volume(world, 1)));
	world_lose_volume(world, 1, false);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(volume(world, 1)->state, WIRE__VOLUME__STATE__ONLINE);
	CU_ASSERT_FALSE(volume_is_of_before(state, volume(world, 1)));
	world_free(world);
}

/* A node gone for good before the owner gets to it holds nothing up: it is cut off afterwards. */
static void test_taken_over_without(void)
{
	struct world *world = begin_forced(true);

	CU_ASSERT_EQUAL(volume(world, 1)->owner, 1);
	world_lose_volume(world, 1, true);
	world_settle(world, 5000);
	CU_ASSERT_STRING_EQUAL(set(world, "take_over", "yes"), "");
	world_kill_node(world, 2);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(right_of(world, 1, 2), RIGHT(CUTTING));
	world_lose_volume(world, 1, false);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(volume(world, 1)->state, WIRE__VOLUME__STATE__ONLINE);
	CU_ASSERT_FALSE(volume_is_of_before(core_state(world_core(world, 1)), volume(world, 1)));
	CU_ASSERT_EQUAL(right_of(world, 1, 2), RIGHT(CUT));
	world_free(world);
}

static const char *remove_volume(struct world *world)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VolumeRemove body = WIRE__VOLUME_REMOVE__INIT;

	body.name = (char *)"data1";
	command.body_case = WIRE__COMMAND__BODY_VOLUME_REMOVE;
	command.volume_remove = &body;
	return world_ask(world, 1, &command);
}

/* The previous cluster may keep it: it can be removed without being taken over. */
static void test_left_to_others(void)
{
	struct world *world = begin_forced(true);

	world_kill_node(world, 2);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(right_of(world, 1, 2), RIGHT(NONE));
	world_start_node(world, 2);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(right_of(world, 1, 2), RIGHT(ADMITTED));
	CU_ASSERT_STRING_EQUAL(set(world, "want", "offline"), "");
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(volume(world, 1)->state, WIRE__VOLUME__STATE__OFFLINE);
	CU_ASSERT_STRING_EQUAL(remove_volume(world), "");
	world_free(world);
}

/* The last incident, if it is one of a volume. */
static const Wire__Incident *storage_incident(struct world *world)
{
	const struct state *state = core_state(world_core(world, 2));
	size_t n = state_count(state, WIRE__TABLE__TABLE_INCIDENT);
	const Wire__Incident *incident =
		n ? state_at(state, WIRE__TABLE__TABLE_INCIDENT, n - 1) : NULL;

	return incident && incident->kind == WIRE__INCIDENT__KIND__STORAGE_LOST ? incident : NULL;
}

/* Its node lives, and has no path to what the others reach: it runs there, soon. */
static void test_stranded(void)
{
	struct world *world = begin();
	const Wire__Incident *incident;

	CU_ASSERT_STRING_EQUAL(world_add_vm_on(world, "web1", WORLD_LUN "web1.raw", NULL), "");
	world_settle(world, 10000);
	world_move(world, "web1", 1, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 10000);
	CU_ASSERT_TRUE(world_has(world, "web1", 1));
	world_story(world);
	/* It may come back: nothing is done, and nothing is on record. */
	world_lose_volume(world, 1, true);
	world_settle(world, 15000);
	world_lose_volume(world, 1, false);
	world_settle(world, 60000);
	CU_ASSERT_PTR_NULL(storage_incident(world));
	world_lose_volume(world, 1, true);
	world_settle(world, 60000);
	incident = storage_incident(world);
	CU_ASSERT_PTR_NOT_NULL_FATAL(incident);
	CU_ASSERT_EQUAL(incident->node, 1);
	CU_ASSERT_EQUAL(incident->end, WIRE__INCIDENT__END__OPEN);
	CU_ASSERT_STRING_EQUAL(incident->reason,
			       "it does not reach volume data1 any more, and others do");
	CU_ASSERT(incident->cut_ms >= 30000 && incident->cut_ms < 40000);
	CU_ASSERT_EQUAL_FATAL(incident->n_vms, 1);
	CU_ASSERT(incident->vms[0]->free_ms >= incident->cut_ms);
	CU_ASSERT(incident->vms[0]->up_ms >= incident->vms[0]->free_ms);
	CU_ASSERT_EQUAL(incident->vms[0]->node, world_vm(world, "web1")->owner);
	CU_ASSERT_EQUAL(right_of(world, 2, 1), RIGHT(CUT));
	CU_ASSERT_NOT_EQUAL(volume(world, 2)->owner, 1);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VOLUME_LOST_BY_NODE), 1);
	CU_ASSERT_NOT_EQUAL(world_vm(world, "web1")->owner, 1);
	CU_ASSERT_EQUAL(world_vm(world, "web1")->phase, WIRE__VM__PHASE__RUN);
	CU_ASSERT_EQUAL(state_node(core_state(world_core(world, 2)), 1)->state,
			WIRE__NODE__STATE__UP);
	world_lose_volume(world, 1, false);
	world_settle(world, 20000);
	CU_ASSERT_EQUAL(right_of(world, 2, 1), RIGHT(ADMITTED));
	CU_ASSERT_EQUAL(storage_incident(world)->end, WIRE__INCIDENT__END__RETURNED);
	CU_ASSERT(incident_is_over(core_state(world_core(world, 2)), storage_incident(world)));
	/* When no node has a path, the array itself is away, and all wait for it. */
	for (unsigned n = 1; n <= 3; n++)
		world_lose_volume(world, n, true);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(state_count(core_state(world_core(world, 2)), WIRE__TABLE__TABLE_INCIDENT),
			1);
	for (unsigned n = 1; n <= 3; n++)
		CU_ASSERT_EQUAL(right_of(world, 2, n), RIGHT(ADMITTED));
	world_free(world);
}

/*
 * By the log it may write there, and the LUN says that it was cut off, as after a volume was taken
 * over: that is no state to stay in. It releases what it had, and gets another key.
 */
static void test_refused(void)
{
	struct world *world = begin();

	world_settle(world, 10000);
	CU_ASSERT_EQUAL(right_of(world, 1, 2), RIGHT(ADMITTED));
	world_refuse(world, 2);
	world_settle(world, 15000);
	CU_ASSERT_EQUAL(access_of(world, 2), WIRE__VOLUME_MEMBER__ACCESS__FENCED);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(right_of(world, 1, 2), RIGHT(ADMITTED));
	CU_ASSERT_EQUAL(access_of(world, 2), WIRE__VOLUME_MEMBER__ACCESS__DIRECT);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VOLUME_REFUSES_ONE), 1);
	/* So does its owner. */
	world_refuse(world, volume(world, 1)->owner);
	world_settle(world, 60000);
	for (unsigned n = 1; n <= 3; n++)
		CU_ASSERT_EQUAL(access_of(world, n), WIRE__VOLUME_MEMBER__ACCESS__DIRECT);
	world_free(world);
}

static unsigned draw(uint64_t *random, unsigned below)
{
	*random = *random * 6364136223846793005u + 1442695040888963407u;
	return (unsigned)(*random >> 33) % below;
}

/* Something happens to a node, at any moment. */
static void disturb(struct world *world, uint64_t *random)
{
	unsigned node = 1 + draw(random, 3);

	switch (draw(random, 8)) {
	case 0:
		if (world_has_power(world, node))
			world_kill_node(world, node);
		break;
	case 1:
	case 2:
		if (!world_has_power(world, node))
			world_start_node(world, node);
		break;
	case 3:
		world_split(world, 1u << (node - 1));
		break;
	case 4:
		world_split(world, 0);
		break;
	case 5:
		world_lose_volume(world, node, true);
		break;
	default:
		world_lose_volume(world, node, false);
		break;
	}
}

/*
 * No fence device answers, and all goes wrong in any order. The world sees to it that never two
 * copies of a VM can write; and when all is well again, each VM runs.
 */
static void test_random_faults(void)
{
	size_t restarts = 0;

	for (uint64_t seed = 1; seed <= 60; seed++) {
		struct world *world = begin();
		uint64_t random = seed;

		world_fence_fails(world, "no answer");
		CU_ASSERT_STRING_EQUAL(world_add_vm_on(world, "web1", WORLD_LUN "1", NULL), "");
		CU_ASSERT_STRING_EQUAL(world_add_vm_on(world, "web2", WORLD_LUN "2", NULL), "");
		for (int i = 0; i < 25; i++) {
			disturb(world, &random);
			if (draw(&random, 2))
				world_settle(world, draw(&random, 30000));
			for (unsigned n = draw(&random, 300); n && world_step(world); n--)
				;
		}
		world_split(world, 0);
		for (unsigned n = 1; n <= 3; n++) {
			world_lose_volume(world, n, false);
			if (!world_has_power(world, n))
				world_start_node(world, n);
		}
		world_settle(world, 120000);
		restarts += world_events(world, 1, MSG_VM_CUT_OFF);
		CU_ASSERT_NOT_EQUAL(world_runs(world, "web1"), 0);
		CU_ASSERT_NOT_EQUAL(world_runs(world, "web2"), 0);
		world_free(world);
	}
	CU_ASSERT(restarts > 10);
}

/* A node whose record says that it no longer writes has no key to write with. */
static void check_words(struct world *world)
{
	for (unsigned n = 1; n <= 3; n++) {
		const Wire__VolumeMember *member = volume_member(volume(world, n), n);
		const struct volume_task *duty =
			idmap_get(&world_core(world, n)->executor->volumes, volume(world, n)->id);

		if (member && member->let_go && duty && duty->order)
			CU_ASSERT_EQUAL(duty->order->key, 0);
	}
}

/* Its report that it has let go may come when it is to have the volume again. */
static void test_changes_its_mind(void)
{
	struct world *world = begin();

	for (int steps = 0; steps < 120; steps += 3) {
		CU_ASSERT_STRING_EQUAL(set(world, "want", "offline"), "");
		for (int i = 0; i < steps; i++)
			world_tick(world);
		CU_ASSERT_STRING_EQUAL(set(world, "want", "online"), "");
		for (int i = 0; i < 300; i++) {
			world_tick(world);
			check_words(world);
		}
		world_settle(world, 20000);
		for (unsigned n = 1; n <= 3; n++)
			CU_ASSERT_TRUE(reports(world, 1, n));
	}
	world_free(world);
}

static unsigned count_warnings(const struct state *state)
{
	unsigned n = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_EVENT); i++) {
		const Wire__Event *event = state_at(state, WIRE__TABLE__TABLE_EVENT, i);

		n += event->severity != WIRE__EVENT__SEVERITY__INFO;
	}
	return n;
}

/* It took leave, and is not suspected for long; but DLM of all others waits until it is cut off. */
static void test_leaves_and_dies(void)
{
	struct world *world = begin();

	world_stop_daemon(world, 3);
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(state_node(core_state(world_core(world, 1)), 3)->state,
			WIRE__NODE__STATE__LEFT);
	CU_ASSERT_EQUAL(right_of(world, 1, 3), RIGHT(ADMITTED));
	world_kill_node(world, 3);
	for (int i = 0; i < 1000 && right_of(world, 1, 3) != RIGHT(CUT); i++)
		world_tick(world);
	CU_ASSERT_EQUAL(right_of(world, 1, 3), RIGHT(CUT));
	CU_ASSERT_EQUAL(state_node(core_state(world_core(world, 1)), 3)->state,
			WIRE__NODE__STATE__LEFT);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VOLUME_CUT_OFF, "node=n3"), 1);
	CU_ASSERT_EQUAL(count_warnings(core_state(world_core(world, 1))), 0);
	world_free(world);
}

static const char *remove_n4(struct world *world)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeRemove body = WIRE__NODE_REMOVE__INIT;

	body.name = (char *)"n4";
	command.body_case = WIRE__COMMAND__BODY_NODE_REMOVE;
	command.node_remove = &body;
	return world_ask(world, 1, &command);
}

static const char *drain_n4(struct world *world)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeSet body = WIRE__NODE_SET__INIT;
	Wire__Param change = WIRE__PARAM__INIT, *changes[] = { &change };

	change.key = (char *)"placement";
	change.value = (char *)"no";
	body.name = (char *)"n4";
	body.n_changes = 1;
	body.changes = changes;
	command.body_case = WIRE__COMMAND__BODY_NODE_SET;
	command.node_set = &body;
	return world_ask(world, 1, &command);
}

static const char *remove_device(struct world *world, const char *name)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceRemove body = WIRE__FENCE_REMOVE__INIT;

	body.name = (char *)name;
	command.body_case = WIRE__COMMAND__BODY_FENCE_REMOVE;
	command.fence_remove = &body;
	return world_ask(world, 1, &command);
}

static void test_node_leaves(void)
{
	struct world *world = world_new(4);

	world_settle(world, 2000);
	CU_ASSERT_STRING_EQUAL(add(world), "");
	world_settle(world, 10000);
	CU_ASSERT_EQUAL(right_of(world, 1, 4), RIGHT(ADMITTED));
	CU_ASSERT_STRING_EQUAL(drain_n4(world), "");
	CU_ASSERT_STRING_EQUAL(remove_device(world, "bmc-n4"), "");
	CU_ASSERT_STRING_EQUAL(remove_n4(world), "n4 is removed in a moment");
	for (int i = 0; i < 100000 && state_node(core_state(world_core(world, 1)), 4); i++)
		world_tick(world);
	CU_ASSERT_PTR_NULL(state_node(core_state(world_core(world, 1)), 4));
	CU_ASSERT_EQUAL(right_of(world, 1, 4), RIGHT(NONE));
	CU_ASSERT_EQUAL(world_events_any(world, 1, MSG_NODE_NOT_REMOVED, MSG_NODE_REMOVAL_CANCELLED,
					 MSG_VOLUME_IMAGE_FORGOTTEN),
			0);
	world_free(world);
}

/* The state of the most advanced node. */
static const struct state *newest(struct world *world)
{
	const struct state *newest = NULL;

	for (unsigned n = 1; n <= 5; n++) {
		const struct core *core = world_core(world, n);

		if (core && (!newest || state_index(core_state(core)) > state_index(newest)))
			newest = core_state(core);
	}
	return newest;
}

/*
 * DLM gives the locks of a node away as soon as any other one calls it cut off. A node that has not
 * read all that Corosync has for it gives no answer (process_group_is_behind()).
 */
static void check_proofs(struct world *world, unsigned *proofs)
{
	const struct state *invariants = newest(world);
	const Wire__Volume *is = invariants ? state_volume_named(invariants, "data1") : NULL;

	for (unsigned n = 1; is && n <= 5; n++) {
		const Wire__VolumeMember *member = volume_member(is, n);
		bool off = state_node(invariants, n)->state == WIRE__NODE__STATE__OFF;

		for (unsigned by = 1; by <= 5; by++) {
			const struct core *core = world_core(world, by);
			struct core_standing standing;

			if (!core || world_is_behind(world, by))
				continue;
			core_standing(core, &standing);
			if (volume_may_write(core_state(core), &standing, n))
				continue;
			++*proofs;
			if (!off && member->right != RIGHT(CUT)) {
				fprintf(stderr, "n%u calls n%u cut off, which is %d\n", by, n,
					(int)member->right);
				CU_FAIL("no proof");
			}
		}
	}
}

/* However far a node lags, it never reports a node as cut off that has been admitted again. */
static void test_proofs(void)
{
	struct world *world = world_new(5);
	unsigned proofs = 0;

	world_settle(world, 2000);
	CU_ASSERT_STRING_EQUAL(add(world), "");
	world_settle(world, 10000);
	for (unsigned turn = 0; turn < 120; turn++) {
		world_split(world, 1u << (4 - 1));
		for (int i = 0; i < 100; i++) {
			world_tick(world);
			check_proofs(world, &proofs);
		}
		world_split(world, 0);
		for (unsigned i = 0; i < 50 + turn; i++) {
			if (i == 40 + turn)
				world_lag(world, 1 + turn % 3, 200);
			world_tick(world);
			check_proofs(world, &proofs);
		}
	}
	CU_ASSERT(proofs > 0);
	world_free(world);
}

/* There is a limit, and the refusal names it. */
static void test_too_many(void)
{
	struct world *world = begin();
	const struct core *core = world_core(world, 1);
	struct state *state = (struct state *)(uintptr_t)core_state(core);
	Wire__Disk disk = WIRE__DISK__INIT, *disks = &disk;
	Wire__Holder holder = WIRE__HOLDER__INIT, *holders = &holder;
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__Vm vm = WIRE__VM__INIT;
	struct update update;
	char why[400] = "";

	disk.source = (char *)WORLD_LUN "a.raw";
	essence.disks = &disks;
	essence.n_disks = 1;
	holder.node = 1;
	vm.essence = &essence;
	vm.maybe = &holders;
	vm.n_maybe = 1;
	update_init(&update);
	for (vm.id = 1000; vm.id <= 1000 + LEASE_CLAIMS_MAX; vm.id++) {
		CU_ASSERT_EQUAL(exec_check_leases(core, &vm, why, sizeof(why)), -EAGAIN);
		CU_ASSERT_TRUE(said_is(why, MSG_VOLUME_LEASE_LATE, "volume=data1"));
		state_put(state, WIRE__TABLE__TABLE_VM, vm.id, &vm.base, &update);
	}
	CU_ASSERT_EQUAL(exec_check_leases(core, &vm, why, sizeof(why)), -EAGAIN);
	CU_ASSERT_TRUE(said_is(why, MSG_VOLUME_LEASE_LIMIT, "count=512 volume=data1"));
	update_reset(&update);
	world_free(world);
}

/* VMs with a disk on the volume, which node 1 holds. */
static void put_vms(struct core *core, uint64_t first, uint64_t last, Wire__Vm__Phase phase,
		    struct update *update)
{
	Wire__Disk disk = WIRE__DISK__INIT, *disks = &disk;
	Wire__Holder holder = WIRE__HOLDER__INIT, *holders = &holder;
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__Vm vm = WIRE__VM__INIT;

	disk.source = (char *)WORLD_LUN "a.raw";
	essence.disks = &disks;
	essence.n_disks = 1;
	holder.node = vm.owner = 1;
	vm.phase = phase;
	vm.essence = &essence;
	vm.maybe = &holders;
	vm.n_maybe = 1;
	for (vm.id = first; vm.id <= last; vm.id++)
		state_put(core->state, WIRE__TABLE__TABLE_VM, vm.id, &vm.base, update);
}

static bool is_in_order(const struct volume_task *duty, uint64_t vm)
{
	for (size_t i = 0; i < duty->order->n_leases; i++)
		if (duty->order->leases[i]->vm == vm)
			return true;
	return false;
}

/* A VM missing from the order loses its lease: never one that runs, or has been promised one. */
static void test_keeps_leases_of_many(void)
{
	struct world *world = begin();
	struct core *core = (struct core *)(uintptr_t)world_core(world, 1);
	struct volume_task *duty = idmap_get(&core->executor->volumes, volume(world, 1)->id);
	Wire__VolumeNews news = WIRE__VOLUME_NEWS__INIT;
	enum { LAST = 2000 + LEASE_CLAIMS_MAX };
	struct update update;
	uint64_t promised;

	CU_ASSERT_PTR_NOT_NULL_FATAL(duty);
	update_init(&update);
	put_vms(core, 2000, LAST - 1, WIRE__VM__PHASE__STARTING, &update);
	put_vms(core, LAST, LAST, WIRE__VM__PHASE__RUN, &update);
	exec_keeps_leases(core, &update);
	CU_ASSERT_EQUAL(duty->order->n_leases, LEASE_CLAIMS_MAX);
	CU_ASSERT(is_in_order(duty, LAST));
	promised = duty->order->leases[LEASE_CLAIMS_MAX - 1]->vm;

	/* A call that failed: the agent knows of no lease. Others come first by their ids. */
	news.volume = volume(world, 1)->id;
	news.order = duty->order->number;
	exec_volume_news(core, &news);
	put_vms(core, 1000, 1000 + LEASE_CLAIMS_MAX, WIRE__VM__PHASE__STARTING, &update);
	exec_keeps_leases(core, &update);
	CU_ASSERT_EQUAL(duty->order->n_leases, LEASE_CLAIMS_MAX);
	CU_ASSERT(is_in_order(duty, LAST));
	CU_ASSERT(is_in_order(duty, promised));
	CU_ASSERT(!is_in_order(duty, 1000));
	update_reset(&update);
	world_free(world);
}

/* A complaint about a working volume is on record for as long as it applies. */
static void test_complaint(void)
{
	struct world *world = volume_fixture_new("gfs2");

	world_complain(world, 2, "a key is not known");
	world_settle(world, 5000);
	CU_ASSERT_STRING_EQUAL(volume_member(volume_fixture_volume(world, 1), 2)->reason,
			       "a key is not known");
	world_complain(world, 2, "a path is missing");
	world_settle(world, 5000);
	CU_ASSERT_STRING_EQUAL(volume_member(volume_fixture_volume(world, 1), 2)->reason,
			       "a path is missing");
	world_complain(world, 2, "");
	world_settle(world, 5000);
	CU_ASSERT_STRING_EQUAL(volume_member(volume_fixture_volume(world, 1), 2)->reason, "");
	world_free(world);
}

UNIT_MAIN("clusterd/core/volume/volume_cluster", { "complaint", test_complaint },
	  { "too-many", test_too_many }, { "keeps-leases-of-many", test_keeps_leases_of_many },
	  { "comes-online", test_comes_online }, { "chap", test_chap },
	  { "owner-moves", test_owner_moves }, { "taken-offline", test_taken_offline },
	  { "node-dies", test_node_dies }, { "restarts-by-storage", test_restarts_by_storage },
	  { "incident-names-the-cut", test_incident_names_the_cut },
	  { "stranded", test_stranded }, { "refused", test_refused }, { "rival", test_rival },
	  { "leaves-no-lease", test_leaves_no_lease }, { "taken-over", test_taken_over },
	  { "taken-over-blindly", test_taken_over_blindly },
	  { "taken-over-without", test_taken_over_without },
	  { "left-to-others", test_left_to_others }, { "withdrawn", test_withdrawn },
	  { "random-faults", test_random_faults },
	  { "leaves-and-dies", test_leaves_and_dies }, { "node-leaves", test_node_leaves },
	  { "changes-its-mind", test_changes_its_mind }, { "proofs", test_proofs })
