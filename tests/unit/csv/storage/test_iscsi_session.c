/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests iSCSI login and logout, with a fake iscsiadm. */
#include "csv/storage/iscsi_session.h"

#include <arpa/inet.h>
#include <errno.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/digest.h"
#include "base/mem.h"
#include "tests/unit/said.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

/*
 * An iscsiadm that writes down how it was called, makes records, and ends a login as the file
 * ADDRESS:PORT in the tree says.
 */
static const char script[] =
	"#!/bin/sh\n"
	"root=${0%/*} db=etc/iscsi\n"
	"[ ! -e $root/var/lib/iscsi ] || db=var/lib/iscsi\n"
	"echo \"$*\" >>$root/calls\n"
	"case \"$*\" in\n"
	"*'-o new') dir=$root/$db/nodes/$4; mkdir -p $dir\n"
	"	printf '# BEGIN RECORD\\nnode.startup = automatic\\nother = 1\\n# END RECORD\\n' "
	">$dir/${6%:*},${6##*:};;\n"
	"*--login | *--logout) if [ -e $root/$6 ]; then exit $(cat $root/$6); fi;;\n"
	"esac\n";

static const char target[] = "iqn.2000-01.test:a";
static const char *const portals[] = { "10.0.0.1:3260", "10.0.1.1:3260" };
static const struct volume_iscsi way = {
	.target = target, .portals = portals, .portals_n = 2, .user = "me", .password = "s3 cret"
};

struct stage {
	char root[FAKE_ROOT_SIZE], program[FAKE_ROOT_SIZE + 16];
	struct iscsi_place place;
};

static void stage_make(struct stage *stage)
{
	fake_root_make(stage->root);
	snprintf(stage->program, sizeof(stage->program), "%s/iscsiadm", stage->root);
	fake_root_put(stage->root, "iscsiadm", script);
	fake_root_put(stage->root, "etc/iscsi/iscsid.conf", "");
	CU_ASSERT_EQUAL_FATAL(chmod(stage->program, 0700), 0);
	stage->place = (struct iscsi_place){ stage->root, stage->program };
}

static char *text_of(const struct stage *stage, const char *name)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", stage->root, name);
	char text[4096] = "";
	FILE *file = fopen(path, "re");

	if (file) {
		text[fread(text, 1, sizeof(text) - 1, file)] = '\0';
		fclose(file);
	}
	return mem_strdup(text);
}

static void put_session(const struct stage *stage, int id, const char *address, const char *state)
{
	char path[100];

	snprintf(path, sizeof(path), "sys/class/iscsi_session/session%d/targetname", id);
	fake_root_put(stage->root, path, "iqn.2000-01.test:a\n");
	snprintf(path, sizeof(path), "sys/class/iscsi_session/session%d/state", id);
	fake_root_put(stage->root, path, state);
	snprintf(path, sizeof(path), "sys/class/iscsi_session/session%d/recovery_tmo", id);
	fake_root_put(stage->root, path, "5\n");
	snprintf(path, sizeof(path), "sys/class/iscsi_connection/connection%d:0/persistent_address",
		 id);
	fake_root_put(stage->root, path, address);
	snprintf(path, sizeof(path), "sys/class/iscsi_connection/connection%d:0/persistent_port",
		 id);
	fake_root_put(stage->root, path, "3260\n");
}

static void test_login(void)
{
	struct stage stage;
	char why[VOLUME_WHY_SIZE] = "x", record[100];
	struct stat st;

	stage_make(&stage);
	CU_ASSERT_EQUAL(iscsi_login(&stage.place, &way, 60, why), 0);
	CU_ASSERT_STRING_EQUAL(why, "");
	{
		_cleanup_(freep) char *calls = text_of(&stage, "calls");
		_cleanup_(freep) char *text =
			text_of(&stage, "etc/iscsi/nodes/iqn.2000-01.test:a/10.0.1.1,3260");

		CU_ASSERT_PTR_NOT_NULL(strstr(calls, "-m node -T iqn.2000-01.test:a -p "
						     "10.0.1.1:3260 --login\n"));
		CU_ASSERT_PTR_NULL(strstr(calls, "cret"));
		CU_ASSERT_PTR_NOT_NULL(strstr(text, "\nnode.startup = manual\n"));
		CU_ASSERT_PTR_NULL(strstr(text, "automatic"));
		CU_ASSERT_PTR_NOT_NULL(strstr(text, "\nother = 1\n"));
		CU_ASSERT_PTR_NOT_NULL(strstr(text, "replacement_timeout = 60\n"));
		CU_ASSERT_PTR_NOT_NULL(strstr(text, "auth.password = s3 cret\n"));
	}
	snprintf(record, sizeof(record), "%s/etc/iscsi/nodes/%s/10.0.0.1,3260", stage.root, target);
	CU_ASSERT_EQUAL_FATAL(stat(record, &st), 0);
	CU_ASSERT_EQUAL(st.st_mode & 0777, 0600);
	fake_root_remove(stage.root);
}

static time_t later_s;

uint64_t __wrap_clock_wall_ms(void);
uint64_t __wrap_clock_wall_ms(void)
{
	return (uint64_t)(time(NULL) + later_s) * 1000;
}

/* A killed iscsiadm has left its lock. The clock may have been set back since. */
static void test_stale_lock(void)
{
	static const time_t ages_s[] = { -3600, 0, 3600 };
	char why[VOLUME_WHY_SIZE];
	struct stage stage;

	stage_make(&stage);
	for (size_t i = 0; i < 3 * ARRAY_SIZE(ages_s); i++) {
		_cleanup_(freep) char *lock = NULL;

		later_s = ages_s[i / 3];
		fake_root_put(stage.root, "run/lock/iscsi/lock.write", "held");
		CU_ASSERT_EQUAL(i % 3 == 0   ? iscsi_login(&stage.place, &way, 60, why)
				: i % 3 == 1 ? iscsi_rescan(&stage.place, &way, why)
					     : iscsi_logout(&stage.place, &way, why), 0);
		lock = text_of(&stage, "run/lock/iscsi/lock.write");
		CU_ASSERT_STRING_EQUAL(lock, later_s ? "" : "held");
	}
	fake_root_remove(stage.root);
}

/* Since Debian 13 the records are elsewhere, and those in the old place no longer count. */
static void test_moved_records(void)
{
	struct stage stage;
	char why[VOLUME_WHY_SIZE] = "x";

	stage_make(&stage);
	fake_root_put(stage.root, "var/lib/iscsi/nodes/other", "");
	fake_root_put(stage.root, "etc/iscsi/nodes/iqn.2000-01.test:a/10.0.1.1,3260", "old = 1\n");
	fake_root_put(stage.root, "etc/iscsi/.clusterd.abcdef", "password");
	CU_ASSERT_EQUAL(iscsi_login(&stage.place, &way, 60, why), 0);
	CU_ASSERT_STRING_EQUAL(why, "");
	{
		_cleanup_(freep) char *text =
			text_of(&stage, "var/lib/iscsi/nodes/iqn.2000-01.test:a/10.0.1.1,3260");
		_cleanup_(freep) char *old =
			text_of(&stage, "etc/iscsi/nodes/iqn.2000-01.test:a/10.0.1.1,3260");
		_cleanup_(freep) char *left = text_of(&stage, "etc/iscsi/.clusterd.abcdef");

		CU_ASSERT_PTR_NOT_NULL(strstr(text, "auth.password = s3 cret\n"));
		CU_ASSERT_STRING_EQUAL(old, "old = 1\n");
		CU_ASSERT_STRING_EQUAL(left, "");
	}
	fake_root_remove(stage.root);
}

/* A closed port, and a listening one. */
static void test_answers(void)
{
	struct sockaddr_in at = { .sin_family = AF_INET,
				  .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t size = sizeof(at);
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	char portal[40], why[VOLUME_WHY_SIZE] = "";

	CU_ASSERT_EQUAL_FATAL(bind(fd, (struct sockaddr *)&at, sizeof(at)), 0);
	CU_ASSERT_EQUAL_FATAL(getsockname(fd, (struct sockaddr *)&at, &size), 0);
	snprintf(portal, sizeof(portal), "127.0.0.1:%u", ntohs(at.sin_port));
	CU_ASSERT_FALSE(iscsi_answers(portal, why));
	CU_ASSERT_PTR_NOT_NULL(
		strstr(said_words(why), "the portal cannot be reached: Connection refused"));
	CU_ASSERT_EQUAL_FATAL(listen(fd, 1), 0);
	CU_ASSERT_TRUE(iscsi_answers(portal, why));
	close(fd);
}

/* A login that needs a password and has none is not tried without. */
static void test_no_password(void)
{
	struct volume_iscsi without = way;
	char why[VOLUME_WHY_SIZE];
	struct stage stage;

	without.password = "";
	without.no_password = "the key file is not there";
	stage_make(&stage);
	CU_ASSERT_EQUAL(iscsi_login(&stage.place, &without, 60, why), -EACCES);
	CU_ASSERT_STRING_EQUAL(why, "the key file is not there");
	{
		_cleanup_(freep) char *calls = text_of(&stage, "calls");

		CU_ASSERT_STRING_EQUAL(calls, "");
	}
	fake_root_remove(stage.root);
}

static void test_exits(void)
{
	static const struct {
		const char *one, *other;
		int error;
		const char *why;
	} cases[] = {
		{ "15", "0", 0, "" },
		{ "8", "0", 0, "10.0.0.1:3260: the portal does not answer" },
		{ "4", "4", -EAGAIN, "cannot be reached" },
		{ "24", "24", -EACCES, "CHAP" },
		{ "19", "19", -ENOENT, "refuses the login" },
		{ "20", "20", -EAGAIN, "systemctl start iscsid" },
		{ "3", "3", -EIO, "status 3" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		char why[VOLUME_WHY_SIZE];
		struct stage stage;

		stage_make(&stage);
		fake_root_put(stage.root, portals[0], cases[i].one);
		fake_root_put(stage.root, portals[1], cases[i].other);
		CU_ASSERT_EQUAL(iscsi_login(&stage.place, &way, 60, why), cases[i].error);
		CU_ASSERT_PTR_NOT_NULL(strstr(said_words(why), cases[i].why));
		fake_root_remove(stage.root);
	}
}

/* By what is lost iscsid logs in again itself; only what is missing is our affair. */
static void test_again(void)
{
	_cleanup_(freep) struct iscsi_session *sessions = NULL;
	char why[VOLUME_WHY_SIZE];
	struct stage stage;
	size_t n = 0;

	stage_make(&stage);
	put_session(&stage, 2, "10.0.0.1\n", "FAILED\n");
	put_session(&stage, 10, "10.0.9.1\n", "LOGGED_IN\n");
	CU_ASSERT_EQUAL(iscsi_login(&stage.place, &way, 60, why), 0);
	iscsi_keep_trying(&stage.place, &way, 60);
	iscsi_keep_trying(&stage.place, &way, 30);
	{
		_cleanup_(freep) char *calls = text_of(&stage, "calls");
		_cleanup_(freep) char *wait =
			text_of(&stage, "sys/class/iscsi_session/session2/recovery_tmo");

		CU_ASSERT_PTR_NULL(strstr(calls, "10.0.0.1"));
		CU_ASSERT_PTR_NOT_NULL(strstr(calls, "10.0.1.1:3260 --login"));
		CU_ASSERT_STRING_EQUAL(wait, "60");
	}
	CU_ASSERT_EQUAL(iscsi_list(&stage.place, &sessions, &n), 0);
	CU_ASSERT_EQUAL_FATAL(n, 2);
	CU_ASSERT(!sessions[0].up && sessions[1].up);
	CU_ASSERT_EQUAL(sessions[1].id, 10);
	fake_root_remove(stage.root);
}

/* An iscsiadm killed while it wrote a record has left the password in another file. */
static void test_leaves_no_password(void)
{
	char why[VOLUME_WHY_SIZE], path[80], left[FAKE_ROOT_SIZE + 80];
	struct stage stage;

	for (int turn = 0; turn < 4; turn++) {
		bool again = turn & 1;

		stage_make(&stage);
		if (turn < 2)
			snprintf(path, sizeof(path), "etc/iscsi/.clusterd-%016" PRIx64 ".abcdef",
				 digest_bytes(way.target, strlen(way.target)));
		else
			snprintf(path, sizeof(path), "etc/iscsi/.clusterd.abcdef");
		snprintf(left, sizeof(left), "%s/%s", stage.root, path);
		fake_root_put(stage.root, path, "node.session.auth.password = geheim\n");
		CU_ASSERT_EQUAL(again ? iscsi_login(&stage.place, &way, 60, why)
				      : iscsi_logout(&stage.place, &way, why), 0);
		CU_ASSERT_EQUAL(access(left, F_OK), -1);
		fake_root_remove(stage.root);
	}
}

static void test_logout(void)
{
	char why[VOLUME_WHY_SIZE];
	struct stage stage;

	stage_make(&stage);
	fake_root_put(stage.root, portals[0], "21");
	CU_ASSERT_EQUAL(iscsi_logout(&stage.place, &way, why), 0);
	fake_root_put(stage.root, portals[0], "10");
	CU_ASSERT_EQUAL(iscsi_logout(&stage.place, &way, why), -EIO);
	fake_root_remove(stage.root);
}

static void test_refused(void)
{
	static const char *const odd[] = { "10.0.0.1" }, *const fine[] = { "[fd00::1]:3260" };
	const struct volume_iscsi cases[] = {
		{ .target = "../../x", .portals = fine, .portals_n = 1 },
		{ .target = "iqn.2000-01.test:a/b", .portals = fine, .portals_n = 1 },
		{ .target = target, .portals = odd, .portals_n = 1 },
		{ .target = target, .portals = fine, .portals_n = 0 },
		{ .target = target,
		  .portals = fine,
		  .portals_n = 1,
		  .user = "a\nnode.startup = x" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		char why[VOLUME_WHY_SIZE] = "";
		struct stage stage;
		_cleanup_(freep) char *calls = NULL;

		stage_make(&stage);
		CU_ASSERT_EQUAL(iscsi_login(&stage.place, &cases[i], 60, why), -EINVAL);
		CU_ASSERT_STRING_NOT_EQUAL(why, "");
		calls = text_of(&stage, "calls");
		CU_ASSERT_STRING_EQUAL(calls, "");
		fake_root_remove(stage.root);
	}
}

static void test_record(void)
{
	_cleanup_(buf_free) struct buf text = { 0 }, again = { 0 };
	struct volume_iscsi open = way;

	iscsi_write_record("# BEGIN RECORD\n# END RECORD\n", &way, 60, &text);
	open.user = "";
	iscsi_write_record(buf_str(&text), &open, 30, &again);
	CU_ASSERT_PTR_NULL(strstr(buf_str(&again), "cret"));
	CU_ASSERT_PTR_NULL(strstr(buf_str(&again), "= 60\n"));
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&again), "authmethod = None\n# END RECORD\n"));
}

static void test_wwid(void)
{
	static const char disk[] = "sys/devices/host3/session2/target3:0:0/3:0:0:1";
	char wwid[VOLUME_WWID_SIZE], path[100];
	struct volume_iscsi lun = way;
	struct stage stage;

	stage_make(&stage);
	put_session(&stage, 2, "10.0.0.1\n", "LOGGED_IN\n");
	snprintf(path, sizeof(path), "%s/wwid", disk);
	fake_root_put(stage.root, path, "naa.5000000000000001\n");
	fake_root_link(stage.root, "sys/block/sdb/device",
		       "../../devices/host3/session2/target3:0:0/3:0:0:1");
	lun.lun = 1;
	CU_ASSERT_EQUAL_FATAL(iscsi_wwid(&stage.place, &lun, wwid), 0);
	CU_ASSERT_STRING_EQUAL(wwid, "naa.5000000000000001");
	lun.lun = 2;
	CU_ASSERT_EQUAL(iscsi_wwid(&stage.place, &lun, wwid), -ENOENT);
	fake_root_remove(stage.root);
}

UNIT_MAIN("storage/iscsi_session", { "login", test_login },
	  { "moved records", test_moved_records }, { "exit codes", test_exits },
	  { "no password", test_no_password }, { "stale lock", test_stale_lock },
	  { "answers", test_answers }, { "login again", test_again },
	  { "logout", test_logout }, { "leaves no password", test_leaves_no_password },
	  { "refused", test_refused }, { "record", test_record },
	  { "WWID", test_wwid })
