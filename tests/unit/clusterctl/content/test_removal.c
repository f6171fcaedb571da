/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests whether a file may be deleted while an image of a VM is on another node, with a daemon that
 * follows a script. The lab's case needed_bases has real nodes.
 */
#include "base/mem.h"
#include "tests/unit/fake_daemon.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

#define ASK(verb) "{\"do\":\"" verb "\"}"
#define TOP "/nowhere/top.qcow2"
#define FINDING(of, name, value) "{\"of\":\"" of "\",\"name\":\"" name "\",\"value\":\"" value "\"}"
#define ANSWER(node, findings)                                                                     \
	"{\"node_name\":\"" node "\",\"answered\":true,\"findings\":[" findings "]}"
#define ON_BOTH(n2) OK("[" ANSWER("n1", FINDING(TOP, "is", "missing")) "," n2 "]")
#define READ_BY_N2 ON_BOTH(ANSWER("n2", FINDING(TOP, "is", "qcow2")))

static char *volumes, *base;

static void set_up(void)
{
	if (volumes)
		return;
	fake_daemon_set_up();
	fake_root_put(fake_daemon_directory, "data1/old/base.raw", "precious");
	base = mem_printf("%s/data1/old/base.raw", fake_daemon_directory);
	volumes = mem_printf(OK("[{\"name\":\"data1\",\"driver\":\"dir\","
				"\"target\":\"%s/data1\"}]"), fake_daemon_directory);
}

/* answers: to one question for the header after the other. is_used: before definitions are read. */
static void play(const char *option, const char *const answers[], bool is_used, int exit,
		 const char *err)
{
	_cleanup_(freep) char *line =
		mem_printf("image remove data1:old/base.raw --plan%s", option);
	struct scene scene = {
		.line = line, .exit = exit, .err = err,
		.script = {
			{ ASK("volumes"), { volumes } },
			{ ASK("jobs"), { OK("[]") } },
			{ ASK("vms"), { OK("[{\"name\":\"web\",\"essence\":{\"disks\":[{\"source\":"
					   "\"" TOP "\",\"format\":\"qcow2\"}]}}]") } },
			{ ASK("status"), { OK("{\"current\":true,\"node\":{\"id\":1}}") } },
			{ ASK("nodes"), { OK(NODES) } },
		},
	};
	size_t at = 5;

	for (size_t i = 0; answers[i]; i++)
		scene.script[at++] = (struct exchange){
			"{\"do\":\"headers\",\"images\":{\"paths\":[\"" TOP "\"]}}", { answers[i] }
		};
	if (!is_used)
		scene.script[at] =
			(struct exchange){ ASK("dumpxml"), { OK("{\"xml\":\"<domain/>\"}") } };
	fake_daemon_play(&scene);
}

static void test_read_elsewhere(void)
{
	_cleanup_(freep) char *on_base = NULL;

	set_up();
	on_base = mem_printf(ON_BOTH(ANSWER("n2", FINDING(TOP, "is", "qcow2") ","
					    FINDING(TOP, "part:raw", "%s"))), base);
	play("", (const char *[]){ READ_BY_N2, NULL }, false, 0, "would be deleted");
	play("", (const char *[]){ on_base, NULL }, true, 1, "is still used by web");
	play(" --assume-unused", (const char *[]){ on_base, NULL }, true, 1, "still used by web");
	/* The first answer of n2 is the one to another client's question. */
	play("", (const char *[]){ ON_BOTH(ANSWER("n2", FINDING("/other", "is", "qcow2"))),
				   READ_BY_N2, NULL }, false, 0, "would be deleted");
}

static void test_unknown(void)
{
	static const struct {
		const char *answer, *err;
	} rows[] = {
		{ NO("bad-request", "unknown request"), "the other nodes cannot be asked for it" },
		{ ON_BOTH("{\"node_name\":\"n2\",\"answered\":false}"), "n2 may have it" },
		{ OK("[" ANSWER("n1", FINDING(TOP, "is", "qcow2")) "]"), "n2 may have it" },
		{ ON_BOTH(ANSWER("n2", FINDING(TOP, "is", "missing"))), "no node has found it" },
		{ ON_BOTH(ANSWER("n2", FINDING(TOP, "unread", "I/O error"))), "read: I/O error" },
		{ ON_BOTH(ANSWER("n2", FINDING(TOP, "unclear", "odd"))), "is not understood: odd" },
		{ ON_BOTH(ANSWER("n2", FINDING(TOP, "is", "plain"))), "it has no qcow2 header" },
	};

	set_up();
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		const char *const answers[] = { rows[i].answer, NULL };

		play("", answers, false, 1, rows[i].err);
		play(" --assume-unused", answers, false, 0, "would be deleted");
	}
}

#define DROP(plan)                                                                                 \
	"{\"do\":\"command\"," plan "\"command\":{\"volume_set\":{\"name\":\"fast\",\"changes\":"  \
	"[{\"key\":\"drop\",\"value\":\"old/vda.raw\"}]}}}"
#define ACCEPTED OK("{\"text\":\"\",\"op\":0,\"record\":5}")
#define AT_LEVEL(n)                                                                                \
	OK("{\"current\":true,\"node\":{\"id\":1},\"cluster\":{\"feature_level\":" n "}}")

/* No record names the disk, and only the header of the image on n2 may. */
static void play_drop(const char *answer, bool reads_definition, int exit, const char *err)
{
	struct scene scene = {
		.line = "volume set fast drop=old/vda.raw", .exit = exit, .err = err,
		.script = {
			{ DROP("\"plan\":true,"), { ACCEPTED } },
			{ ASK("status"), { AT_LEVEL("3") } },
			{ ASK("volumes"), { OK("[{\"name\":\"fast\",\"driver\":\"lvm\","
					       "\"target\":\"/nowhere/fast\"}]") } },
			{ ASK("jobs"), { OK("[]") } },
			{ ASK("vms"), { OK("[{\"name\":\"web\",\"essence\":{\"disks\":[{\"source\":"
					   "\"" TOP "\",\"format\":\"qcow2\"}]}}]") } },
			{ ASK("status"), { AT_LEVEL("3") } },
			{ ASK("nodes"), { OK(NODES) } },
			{ "{\"do\":\"headers\",\"images\":{\"paths\":[\"" TOP "\"]}}", { answer } },
		},
	};

	if (reads_definition)
		scene.script[8] =
			(struct exchange){ ASK("dumpxml"), { OK("{\"xml\":\"<domain/>\"}") } };
	if (!exit)
		scene.script[9] = (struct exchange){ DROP(""), { ACCEPTED } };
	fake_daemon_play(&scene);
}

static void test_drop(void)
{
	set_up();
	play_drop(READ_BY_N2, true, 0, "fast is changed");
	play_drop(ON_BOTH(ANSWER("n2", FINDING(TOP, "is", "qcow2") ","
				 FINDING(TOP, "part:raw", "/nowhere/fast/old/vda.raw"))),
		  false, 1, "is still used by web");
	play_drop(ON_BOTH("{\"node_name\":\"n2\",\"answered\":false}"), true, 1,
		  "image remove /nowhere/fast/old/vda.raw --assume-unused");
	fake_daemon_play(&(struct scene){
		.line = "volume set fast drop=old/vda.raw", .err = "fast is changed",
		.script = { { DROP("\"plan\":true,"), { ACCEPTED } },
			    { ASK("status"), { AT_LEVEL("2") } },
			    { DROP(""), { ACCEPTED } } } });
}

UNIT_MAIN("clusterctl/content/removal", { "read elsewhere", test_read_elsewhere },
	  { "unknown", test_unknown }, { "drop", test_drop })
