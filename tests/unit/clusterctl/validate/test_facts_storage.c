/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What is said of volumes and LUNs, from what nodes see of them. */
#include <stdlib.h>
#include <string.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "clusterctl/validate/facts.h"
#include "clusterctl/validate/report.h"
#include "tests/unit/fake_daemon.h"
#include "tests/unit/unit.h"

enum { SAID = 4 };

/* What differs from three nodes that see one volume, data1, by two paths each. */
struct storage {
	const char *volume;		/* in place of VOLUME */
	const char *luns[3];		/* of n1, n2, n3, in place of LUN; "-": it gave no answer */
	const char *counted[3];		/* how the volume has answered them */
	const char *said[SAID];		/* "storage.size warn n1 n2: …"; all others are good */
};

#define VOLUME_OF(more)                                                                            \
	"{'id':7,'name':'data1','driver':'gfs2','state':'online','wwid':'naa.60','nodes':[],"     \
	"'owner_name':'n1','there_on':['n1','n2','n3'],'missing_on':[]" more "}"
#define LUN_OF(wwid, size, more)                                                                   \
	"{'wwid':'" wwid "','size_mib':" size ",'command_s':30,'lost_path_s':60" more "}"
#define UP ",'paths':2,'paths_up':2"
#define DATA1 ",'content':'volume','what':'volume data1','volume':7,'cache':'write back'"
#define LUN LUN_OF("naa.60", "1000", UP DATA1)
#define FREE(size, more) LUN "," LUN_OF("naa.99", size, UP ",'content':'empty','use':''" more)

#define COUNTED(name, value) "{'name':'volume-" name "','of':'7','value':'" value "'}"
#define BEATS(writes, nodes) COUNTED("writes", writes) "," COUNTED("beats", nodes)

/* JSON with ' for ". */
static json_t *parse(const char *text)
{
	_cleanup_(freep) char *copy = mem_strdup(text);
	json_t *json;

	for (char *c = copy; *c; c++)
		*c = *c == '\'' ? '"' : *c;
	json = json_loads(copy, 0, NULL);
	if (!json)
		printf("no JSON: %s\n", copy);
	CU_ASSERT_PTR_NOT_NULL_FATAL(json);
	return json;
}

static json_t *devices_of(const struct storage *scene)
{
	json_t *devices = json_array();

	for (int i = 0; i < 3; i++) {
		const char *luns = scene->luns[i] ? scene->luns[i] : LUN;
		bool answers = strcmp(luns, "-") != 0;
		_cleanup_(freep) char *text =
			mem_printf("{'node_name':'n%d','answered':%s,'luns':[%s],'findings':[%s]}",
				   i + 1, answers ? "true" : "false", answers ? luns : "",
				   scene->counted[i] ? scene->counted[i] : "");

		json_array_append_new(devices, parse(text));
	}
	return devices;
}

/* "CHECK RESULT NODES: DETAIL" */
static void check_said(const struct storage *scene, const json_t *list)
{
	size_t said = 0, i;
	const json_t *check;

	json_array_foreach(list, i, check) {
		_cleanup_(buf_free) struct buf line = { 0 };
		const json_t *node;
		size_t k;

		if (field_is(check, "result", "pass") || field_is(check, "result", "-"))
			continue;
		buf_printf(&line, "%s %s", field_text(check, "check"), field_text(check, "result"));
		json_array_foreach(json_object_get(check, "nodes"), k, node)
			buf_printf(&line, " %s", json_string_value(node));
		buf_printf(&line, ": %s", field_text(check, "detail"));
		if (said == SAID || !scene->said[said] ||
		    strcmp(buf_str(&line), scene->said[said]) != 0) {
			printf("wanted '%s', got '%s'\n",
			       said < SAID && scene->said[said] ? scene->said[said] : "nothing",
			       buf_str(&line));
			CU_FAIL("verdict");
		}
		said++;
	}
	CU_ASSERT_TRUE(said == SAID || !scene->said[said]);
}

static void scenario(const struct storage *scene)
{
	_cleanup_(freep) char *volumes =
		mem_printf("[%s]", scene->volume ? scene->volume : VOLUME_OF(""));
	_cleanup_(facts_sources_free) struct facts_sources sources = {
		.nodes = parse("[{'id':1,'name':'n1','member':true},{'id':2,'name':'n2','member':"
			       "true},{'id':3,'name':'n3','member':true},"
			       "{'id':4,'name':'w','member':true,'witness':true}]"),
		.volumes = parse(volumes),
		.devices = devices_of(scene),
	};
	struct cluster_facts site;
	json_t *validation;

	facts_make(&sources, &site);
	validation = validation_judge(&site, "storage", NULL);
	cluster_facts_free(&site);
	check_said(scene, json_object_get(validation, "checks"));
	json_decref(validation);
}

static void test_verdicts(void)
{
	static const struct storage scenes[] = {
		{ .volume = NULL },
		{ .luns = { NULL, "-" },
		  .said = { "storage.answer warn n2: n2: its disks: no answer in time" } },
		{ .volume = VOLUME_OF(",'state':'offline'"), .luns = { "", "", "" } },

		{ .luns = { NULL, "" }, .said = { "storage.luns fail n2: n2: data1: naa.60 is not "
						  "visible" } },
		{ .luns = { NULL, NULL, LUN_OF("naa.61", "1000", UP DATA1) },
		  .said = { "storage.luns fail n3: n3: data1: on this node the volume is on naa.61 "
			    "instead of naa.60" } },
		/* That one is for two of them. */
		{ .volume = VOLUME_OF(",'nodes':[1,2]"), .luns = { NULL, NULL, "" } },

		{ .luns = { NULL, LUN_OF("naa.60", "1000", UP ",'content':'foreign','what':"
							   "'another cluster'") },
		  .said = { "storage.foreign fail n2: n2: data1: another cluster" } },
		{ .luns = { NULL, LUN_OF("naa.60", "900", UP DATA1) },
		  .said = { "storage.size warn n2: data1: 1000 MiB on n1, n3; data1: 900 MiB on "
			    "n2" } },
		{ .luns = { LUN_OF("naa.60", "1000", ",'paths':2,'paths_up':1" DATA1) },
		  .said = { "storage.paths warn n1: n1: data1: 1 of 2 paths work" } },
		/* A portal to which it has never logged in is a path that is down. */
		{ .volume = VOLUME_OF(",'iscsi':{'portals':['a','b','c']}"),
		  .said = { "storage.paths warn n1 n2 n3: n1, n2, n3: data1: 2 of 3 paths work" } },
		{ .luns = { NULL, NULL, LUN_OF("naa.60", "1000", ",'paths':1,'paths_up':1" DATA1) },
		  .said = { "storage.two-paths warn n3: n3: data1: 1 path" } },
		{ .luns = { NULL, NULL, LUN_OF("naa.60", "1000", ",'paths':1,'paths_up':1,"
							 "'several_cards':true" DATA1) } },
		{ .luns = { LUN_OF("naa.60", "1000", UP DATA1 ",'lost_path_s':5") },
		  .said = { "storage.timers warn n1: data1: 30 s for a command, 5 s for a lost "
			    "path on n1; data1: 30 s for a command, 60 s for a lost path on n2, "
			    "n3" } },
		{ .luns = { NULL, LUN_OF("naa.60", "1000", UP DATA1 ",'cache':'write through'") },
		  .said = { "storage.cache fail n2: data1: write back on n1, n3; data1: write "
			    "through on n2" } },
		{ .luns = { LUN_OF("naa.60", "1000", UP DATA1 ",'no_abort':true") },
		  .said = { "storage.abort warn n1: n1: data1: the array does not support PREEMPT "
			    "AND ABORT" } },

		/* LUNs that could become volumes; disks of one node are its own affair. */
		{ .luns = { FREE("50", ""), FREE("50", "") } },
		{ .luns = { FREE("50", ""), FREE("60", "") },
		  .said = { "storage.size warn n1 n2: naa.99: 50 MiB on n1; naa.99: 60 MiB on "
			    "n2" } },
		{ .luns = { FREE("50", ",'use':'swap'"), FREE("60", ",'use':'swap'") } },

		{ .counted = { BEATS("30", "1 2 3"), BEATS("30", "1 2 3"), BEATS("30", "1 2 3") } },
		{ .counted = { BEATS("30", "1 2"), BEATS("30", "1 2"), BEATS("30", "3") },
		  .said = { "storage.shared fail n1 n2 n3: n1, n2: data1: writes by n3 are not "
			    "visible on this node; n3: data1: writes by n1 are not visible on this "
			    "node; n3: data1: writes by n2 are not visible on this node" } },
		/* One has just begun, and another one looks for none. */
		{ .counted = { BEATS("30", "1 3"), BEATS("9", "2"), BEATS("30", "1 3") } },
		{ .counted = { BEATS("30", ""), BEATS("30", "1 2") } },
		{ .counted = { COUNTED("typical", "400") "," COUNTED("slow", "499999"),
			       COUNTED("typical", "900") "," COUNTED("slow", "512000") },
		  .said = { "storage.slow warn n2: n2: data1: 512 ms at the 99th percentile" } },

		{ .volume = VOLUME_OF(",'missing_on':['n2'],'members':[{'node_name':'n2','reason':"
				      "'no table'}]"),
		  .said = { "storage.volumes fail n2: n2: data1: no table" } },
		{ .volume = VOLUME_OF(",'members':[{'node_name':'n3','reason':'read-only'}]"),
		  .said = { "storage.state warn n3: n3: data1: read-only" } },
		{ .volume = VOLUME_OF(",'full_percent':80") },
		{ .volume = VOLUME_OF(",'full_percent':90"),
		  .said = { "storage.space warn n1: n1: data1: 90 % full" } },
		{ .volume = VOLUME_OF(",'members':[{'node_name':'n2','full':true}]"),
		  .said = { "storage.space fail n2: n2: data1: 100 % full" } },
		{ .volume = "{'id':8,'name':'share','driver':'dir','state':'offline',"
			    "'full_percent':95,'there_on':['n2'],'missing_on':['n1']}",
		  .luns = { "", "", "" },
		  .said = { "storage.volumes fail n1: n1: share: the volume is missing",
			    "storage.space warn n2: n2: share: 95 % full" } },
	};

	for (size_t i = 0; i < ARRAY_SIZE(scenes); i++)
		scenario(&scenes[i]);
}

/* ---------------------------------------------------------------- the command */

#define TWO                                                                                        \
	"[{\"id\":1,\"name\":\"n1\",\"member\":true,\"state\":\"up\"},"                            \
	"{\"id\":2,\"name\":\"n2\",\"member\":true,\"state\":\"up\"}]"
#define SEES(node, luns)                                                                           \
	"{\"node_name\":\"" node "\",\"answered\":true,\"luns\":[" luns "]}"
#define EMPTY "{\"wwid\":\"naa.99\",\"content\":\"empty\",\"size_mib\":16}"
#define FOUND(name, value) "{\"name\":\"" name "\",\"of\":\"\",\"value\":\"" value "\"}"
#define DID(node, turn, result, why)                                                               \
	"{\"node_name\":\"" node "\",\"answered\":true,\"findings\":["                             \
	FOUND("turn", turn) "," FOUND("result", result) "," FOUND("why", why) "]}"
#define BEGIN                                                                                      \
	{ "{\"do\":\"nodes\"}", { OK(TWO) } }, { "{\"do\":\"volumes\"}", { OK("[]") } },           \
	{ "{\"do\":\"devices\"}", { OK("[" SEES("n1", EMPTY) "," SEES("n2", EMPTY) "]") } }
#define THREE                                                                                      \
	"[{\"id\":1,\"name\":\"n1\",\"member\":true},"                                             \
	"{\"id\":2,\"name\":\"n2\",\"member\":true},"                                              \
	"{\"id\":3,\"name\":\"n3\",\"member\":true}]"
/* All look before the first one does anything. */
#define CHECK                                                                                      \
	"{\"do\":\"drill\",\"drill\":{\"wwid\":\"naa.99\",\"what\":\"check\",\"nodes\":[1,2]}}"
#define FREE_FOR_ALL                                                                               \
	{ CHECK, { OK("[" DID("n1", "1", "done", "") "," DID("n2", "1", "done", "") "]") } }
#define DRILL(what, nodes, turn)                                                                   \
	"{\"do\":\"drill\",\"drill\":{\"wwid\":\"naa.99\",\"what\":\"" what "\",\"nodes\":[" nodes \
	"],\"pair\":[1,2],\"turn\":" turn "}}"

static void test_device(void)
{
	static const struct scene scenes[] = {
		{ .line = "validate cpu --device naa.99",
		  .exit = 2,
		  .err = "--device tests storage, and is not part of the 'cpu' checks" },
		{ .line = "validate storage --device naa.99",
		  .script = { { "{\"do\":\"nodes\"}", { OK(TWO) } },
			      { "{\"do\":\"volumes\"}", { OK("[]") } },
			      { "{\"do\":\"devices\"}",
				{ OK("[" SEES("n1", EMPTY) "," SEES("n2", "") "]") } } },
		  .exit = 3,
		  .err = "n1 sees LUN naa.99, but the test needs two nodes" },
		/* It may have a guest that uses the LUN. */
		{ .line = "validate storage --device naa.99",
		  .script = { { "{\"do\":\"nodes\"}", { OK(THREE) } },
			      { "{\"do\":\"volumes\"}", { OK("[]") } },
			      { "{\"do\":\"devices\"}",
				{ OK("[" SEES("n1", EMPTY) "," SEES("n2", EMPTY) ","
				     "{\"node_name\":\"n3\",\"answered\":false}]") } } },
		  .exit = 1,
		  .err = "cannot test naa.99: n3 does not report which LUNs it uses" },
		{ .line = "validate storage --device naa.99",
		  .script = { BEGIN, { CHECK, { OK("[" DID("n1", "1", "done", "") ","
						       DID("n2", "1", "unfit", "qemu has it")
						   "]") } } },
		  .exit = 1,
		  .err = "cannot test naa.99: n2: qemu has it" },
		/* An answer to another turn is none. */
		{ .line = "validate storage --device naa.99",
		  .script = { BEGIN, { CHECK, { OK("[" DID("n1", "9", "done", "") "]") } } },
		  .exit = 1,
		  .err = "cannot test naa.99: n1: the node does not report whether the LUN is" },
		{ .line = "validate storage --device naa.99",
		  .script = { BEGIN, FREE_FOR_ALL,
			      { DRILL("tidy", "1", "2"),
				{ OK("[" DID("n1", "2", "unfit", "xfs is on it") "]") } },
			      { DRILL("leave", "1,2", "3"), { OK("[]") } } },
		  .exit = 1,
		  .err = "cannot test naa.99: n1: xfs is on it" },
		{ .line = "validate storage --device naa.99",
		  .script = { BEGIN, FREE_FOR_ALL,
			      { "{\"do\":\"drill\"}",
				{ OK("[" DID("n1", "2", "failed", "a key") "]") } },
			      AGAIN, { "{\"do\":\"validation\"}", { OK("null") } } },
		  .exit = 1,
		  .out = "naa.99: n1 cannot remove the leftovers of an earlier test: a key" },
		/* What two have found stands, also when two others cannot try it out. */
		{ .line = "validate storage --device naa.99",
		  .script = { { "{\"do\":\"nodes\"}", { OK(THREE) } },
			      { "{\"do\":\"volumes\"}", { OK("[]") } },
			      { "{\"do\":\"devices\"}",
				{ OK("[" SEES("n1", EMPTY) "," SEES("n2", EMPTY) ","
				     SEES("n3", EMPTY) "]") } },
			      { "{\"do\":\"drill\",\"drill\":{\"what\":\"check\"}}",
				{ OK("[" DID("n1", "1", "done", "") "," DID("n2", "1", "done", "")
				     "," DID("n3", "1", "done", "") "]") } },
			      { "{\"do\":\"drill\"}",
				{ OK("[" DID("n1", "2", "failed", "a key") "]") } },
			      AGAIN, { "{\"do\":\"validation\"}", { OK("null") } } },
		  .exit = 1,
		  .out = "n1, n3: naa.99: n1 did not answer in time (tidy)" },
	};

	fake_daemon_play_all(scenes, ARRAY_SIZE(scenes));
}

/* ---------------------------------------------------------------- owners */

#define MEMBER(node, access, since)                                                                \
	"{\"node_name\":\"" node "\",\"access\":\"" access "\",\"since_ms\":" since "}"
#define OWNED(name, next, owner, epoch, n2)                                                        \
	"{\"id\":7,\"name\":\"" name "\",\"driver\":\"gfs2\",\"state\":\"online\","                \
	"\"next\":" next ",\"owner_name\":\"" owner "\",\"epoch\":" epoch ","                      \
	"\"members\":[" MEMBER("n1", "direct", "5") "," n2 "]}"
#define N2 MEMBER("n2", "direct", "6")
#define TOLD(name, value)                                                                          \
	"{\"name\":\"volume-" name "\",\"of\":\"7\",\"value\":\"" value "\"}"
#define TELLS(node, writes, late, epoch)                                                           \
	"{\"node_name\":\"" node "\",\"answered\":true,\"luns\":[],\"findings\":["                 \
	TOLD("writes", writes) "," TOLD("late", late) "," TOLD("owner", epoch) "]}"
#define VOLUMES(owner, epoch, n2)                                                                  \
	{ "{\"do\":\"volumes\"}", { OK("[" OWNED("data1", "0", owner, epoch, n2) "]") } }
/* data2 waits for another owner. */
#define BOTH(owner, epoch)                                                                         \
	{ "{\"do\":\"volumes\"}",                                                                  \
	  { OK("[" OWNED("data1", "0", owner, epoch, N2) ","                                       \
	       OWNED("data2", "2", "n1", "1", N2) "]") } }
#define DEVICES(writes, n1, n2, late)                                                              \
	{ "{\"do\":\"devices\"}",                                                                  \
	  { OK("[" TELLS("n1", writes, "2", n1) "," TELLS("n2", writes, late, n2) "]") } }
/* So it has no heartbeats there, by which it would tell. */
#define SQUASHED "{\"node_name\":\"n2\",\"access\":\"direct\",\"reason\":\"root may not write\"}"
#define SILENT                                                                                     \
	{ "{\"do\":\"devices\"}",                                                                  \
	  { OK("[" TELLS("n1", "10", "0", "1") "," SEES("n2", "") "]") } }
#define GIVE(node)                                                                                 \
	"{\"do\":\"command\",\"command\":{\"volume_set\":{\"name\":\"data1\",\"changes\":["        \
	"{\"key\":\"owner\",\"value\":\"" node "\"}]}}}"
/* For the checks, and anew when its turn comes. */
#define FIND(n2)                                                                                   \
	{ "{\"do\":\"nodes\"}", { OK(TWO) } }, VOLUMES("n1", "1", n2),                             \
	DEVICES("10", "1", "0", "0"), VOLUMES("n1", "1", n2), DEVICES("10", "1", "0", "0")
#define START FIND(N2), { GIVE("n1"), { OK("{}") } }
#define END { "{\"do\":\"validation\"}", { OK("null") } }

static void test_owners(void)
{
	static const struct scene scenes[] = {
		{ .line = "validate system --move-owners",
		  .exit = 2,
		  .err = "--move-owners tests storage, and is not part of the 'system' checks" },
		{ .line = "validate storage --move-owners",
		  .script = { { "{\"do\":\"nodes\"}", { OK(TWO) } },
			      { "{\"do\":\"volumes\"}",
				{ OK("[{\"id\":7,\"name\":\"vms\",\"driver\":\"dir\"}]") } },
			      DEVICES("10", "0", "0", "0"), END },
		  .out = "0 failed\n",
		  .err = "--move-owners moved nothing: no online volume has an owner" },
		{ .line = "validate storage --move-owners",
		  .script = { FIND(MEMBER("n2", "detached", "6")), END },
		  .out = "n1, n2: data1: only one node can reach the volume, but the test needs "
			 "two\n" },
		{ .line = "validate storage --move-owners",
		  .script = { { "{\"do\":\"nodes\"}", { OK(TWO) } }, VOLUMES("n1", "1", SQUASHED),
			      SILENT, VOLUMES("n1", "1", SQUASHED), SILENT, END },
		  .out = "data1: n2 does not report whether it owns the volume: root may not "
			 "write\n" },
		/* A user who may change nothing has begun nothing; the other findings are shown. */
		{ .line = "validate storage --move-owners",
		  .script = { FIND(N2), { GIVE("n1"), { NO("denied", "not for you") } }, END },
		  .out = "n1, n2: data1: not for you\n" },
		/* One of two is no pass for both. */
		{ .line = "validate storage --move-owners",
		  .script = { { "{\"do\":\"nodes\"}", { OK(TWO) } }, BOTH("n1", "1"),
			      DEVICES("10", "1", "0", "0"), BOTH("n1", "1"),
			      DEVICES("10", "1", "0", "0"), { GIVE("n1"), { OK("{}") } },
			      { GIVE("n2"), { OK("{}") } }, BOTH("n2", "2"),
			      DEVICES("12", "0", "2", "0"), { GIVE("n1"), { OK("{}") } },
			      BOTH("n1", "3"), DEVICES("13", "3", "0", "0"),
			      DEVICES("15", "3", "0", "0"), BOTH("n1", "3"), BOTH("n1", "3"),
			      DEVICES("15", "3", "0", "0"), END },
		  .out = "n1, n2: data2: the volume's owner is about to change\n" },
		/* It goes back to whom it has by then, and what was slow before is not told. */
		{ .line = "validate storage --move-owners",
		  .script = { { "{\"do\":\"nodes\"}", { OK(TWO) } }, VOLUMES("n1", "1", N2),
			      DEVICES("10", "1", "0", "0"), VOLUMES("n2", "2", N2),
			      DEVICES("20", "0", "2", "9"), { GIVE("n2"), { OK("{}") } },
			      { GIVE("n1"), { OK("{}") } }, VOLUMES("n1", "3", N2),
			      DEVICES("22", "3", "0", "9"), { GIVE("n2"), { OK("{}") } },
			      VOLUMES("n2", "4", N2), DEVICES("23", "0", "4", "9"),
			      DEVICES("25", "0", "4", "9"), VOLUMES("n2", "4", N2), END },
		  .out = "0 warn, 0 failed\n" },
		/* It is the owner when it says so itself. */
		{ .line = "validate storage --move-owners",
		  .script = { START, { GIVE("n2"), { OK("{}") } }, VOLUMES("n1", "1", N2),
			      VOLUMES("n2", "2", N2), DEVICES("11", "0", "0", "0"),
			      VOLUMES("n2", "2", N2), DEVICES("12", "0", "2", "0"),
			      { GIVE("n1"), { OK("{}") } }, VOLUMES("n1", "3", N2),
			      DEVICES("13", "3", "0", "0"), DEVICES("15", "3", "0", "0"),
			      VOLUMES("n1", "3", N2),
			      END },
		  .out = "0 warn, 0 failed\n" },
		/* n2 had lost it for a moment, and was slow. */
		{ .line = "validate storage --move-owners",
		  .script = { START, { GIVE("n2"), { OK("{}") } }, VOLUMES("n2", "2", N2),
			      DEVICES("12", "0", "2", "0"), { GIVE("n1"), { OK("{}") } },
			      VOLUMES("n1", "3", N2), DEVICES("13", "3", "0", "0"),
			      DEVICES("15", "3", "0", "4"),
			      VOLUMES("n1", "3", MEMBER("n2", "direct", "9")),
			      END },
		  .exit = 1,
		  .out = "n2: data1: the node's access to the volume was interrupted while the "
			 "owner changed" },
		/* The volume goes back to its owner in any case. */
		{ .line = "validate storage --move-owners",
		  .script = { START, { GIVE("n2"), { NO("wrong-state", "n2 is gone") } },
			      { GIVE("n1"), { OK("{}") } }, VOLUMES("n1", "1", N2),
			      DEVICES("13", "1", "0", "0"), DEVICES("15", "1", "0", "0"),
			      VOLUMES("n1", "1", N2),
			      END },
		  .exit = 1,
		  .out = "n2: data1: n2 is gone\n" },
	};

	fake_daemon_play_all(scenes, ARRAY_SIZE(scenes));
}

UNIT_MAIN("clusterctl/validate/facts_storage", { "verdicts", test_verdicts },
	  { "device", test_device }, { "owners", test_owners })
