/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests reading the list of mounts, and finding their users. */
#include "csv/storage/mounts.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/mem.h"
#include "tests/unit/unit.h"

static void test_lines(void)
{
	static const struct {
		const char *line, *path, *type, *source, *super_options;
	} cases[] = {
		{ "36 35 98:0 /mnt1 /mnt2 rw,noatime master:1 - ext3 /dev/root rw,errors=continue",
		  "/mnt2", "ext3", "/dev/root", "rw,errors=continue" },
		{ "36 35 98:0 / /a rw - gfs2 /dev/dm-3 rw", "/a", "gfs2", "/dev/dm-3", "rw" },
		{ "36 35 0:5 / /a rw shared:1 master:2 propagate_from:3 unbindable - nfs4 n:/e rw",
		  "/a", "nfs4", "n:/e", "rw" },
		{ "36 35 0:5 / /my\\040disk\\134\\011 rw - nfs4 n:/my\\040e rw", "/my disk\\\t",
		  "nfs4", "n:/my e", "rw" },
		{ "36 35 0:5 / /a rw - tmpfs  rw", "/a", "tmpfs", "", "rw" },
		{ "36 35 0:5 / /a\\08\\9 rw - tmpfs x rw", "/a\\08\\9", "tmpfs", "x", "rw" },
		{ "" }, { " " }, { "36" }, { "36 35 0:5 / /a rw" }, { "36 35 0:5 / /a rw -" },
		{ "36 35 0:5 / /a rw - nfs4" }, { "36 35 0:5 / /a rw - nfs4 n:/e" },
		{ "36 35 0:5 / /a rw shared:1 nfs4 n:/e rw" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *line = mem_strdup(cases[i].line);
		struct mount_entry entry;

		CU_ASSERT_EQUAL(mount_entry_parse(line, &entry), !!cases[i].path);
		if (!cases[i].path)
			continue;
		CU_ASSERT_STRING_EQUAL(entry.path, cases[i].path);
		CU_ASSERT_STRING_EQUAL(entry.type, cases[i].type);
		CU_ASSERT_STRING_EQUAL(entry.source, cases[i].source);
		CU_ASSERT_STRING_EQUAL(entry.super_options, cases[i].super_options);
	}
}

static void test_options(void)
{
	CU_ASSERT_TRUE(mount_has_option("rw,vers=4.2,hard", "hard"));
	CU_ASSERT_TRUE(mount_has_option("rw,vers=4.2,hard", "vers=4.2"));
	CU_ASSERT_TRUE(mount_has_option("hard", "hard"));
	CU_ASSERT_FALSE(mount_has_option("rw,hardly", "hard"));
	CU_ASSERT_FALSE(mount_has_option("rw,xhard", "hard"));
	CU_ASSERT_FALSE(mount_has_option("", "hard"));
}

static void test_find(void)
{
	_cleanup_(mount_entry_free) struct mount_entry entry = { 0 };

	CU_ASSERT_EQUAL(mounts_find("/proc", &entry), 0);
	CU_ASSERT_STRING_EQUAL(entry.type, "proc");
	CU_ASSERT_EQUAL(mounts_find("/proc/self", &entry), -ENOENT);
}

/* In a namespace of its own, which ends with the process. */
static int find_twin(const char *dir, const char *beside)
{
	struct mount_entry entry, twin;

	if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0 ||
	    mount("none", dir, "tmpfs", 0, NULL) < 0)
		return 77;
	if (mounts_find(dir, &entry) < 0 || mounts_find_twin(&entry, &twin) != -ENOENT)
		return 1;
	if (mount(dir, beside, NULL, MS_BIND, NULL) < 0)
		return 2;
	return mounts_find_twin(&entry, &twin) == 0 && strcmp(twin.path, beside) == 0 ? 0 : 3;
}

static void test_twins(void)
{
	char dir[] = "/tmp/test-mounts-XXXXXX", beside[] = "/tmp/test-mounts-XXXXXX";
	int status = -1;
	pid_t child;

	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(dir));
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(beside));
	child = fork();
	if (child == 0)
		_exit(find_twin(dir, beside));
	CU_ASSERT_EQUAL(waitpid(child, &status, 0), child);
	/* A user who may not mount anything sees none. */
	if (geteuid() == 0 || WEXITSTATUS(status) != 77)
		CU_ASSERT_EQUAL(status, 0);
	rmdir(beside);
	rmdir(dir);
}

static void test_users(void)
{
	char dir[] = "/tmp/test-mounts-XXXXXX", path[64], beside[64], who[MOUNTS_USER_SIZE] = "";
	char pid[32];
	int ready[2];
	pid_t child;
	char byte;

	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(dir));
	CU_ASSERT_EQUAL_FATAL(pipe2(ready, O_CLOEXEC), 0);
	snprintf(path, sizeof(path), "%s/disk", dir);
	/* Another one, whose name begins the same way. */
	snprintf(beside, sizeof(beside), "%.*s", (int)strlen(dir) - 1, dir);
	CU_ASSERT_FALSE(mounts_find_user(dir, who));
	child = fork();
	if (child == 0) {
		if (open(path, O_CREAT | O_RDWR, 0600) < 0 || write(ready[1], "x", 1) != 1)
			_exit(1);
		pause();
	}
	CU_ASSERT_EQUAL(read(ready[0], &byte, 1), 1);
	CU_ASSERT_TRUE(mounts_find_user(dir, who));
	snprintf(pid, sizeof(pid), " (pid %d)", child);
	CU_ASSERT_PTR_NOT_NULL(strstr(who, pid));
	CU_ASSERT_FALSE(mounts_find_user(beside, who));
	kill(child, SIGKILL);
	waitpid(child, NULL, 0);
	CU_ASSERT_FALSE(mounts_find_user(dir, who));
	unlink(path);
	rmdir(dir);
	close(ready[0]);
	close(ready[1]);
}

static void test_around(void)
{
	_cleanup_(mount_entry_free) struct mount_entry proc = { 0 }, top = { 0 };

	CU_ASSERT_EQUAL(mounts_find_around("/proc/no/such/thing", &proc), 0);
	CU_ASSERT_STRING_EQUAL(proc.path, "/proc");
	CU_ASSERT_EQUAL(mounts_find_around("/no-such-thing", &top), 0);
	CU_ASSERT_STRING_EQUAL(top.path, "/");
}

static void test_nfs(void)
{
	static const struct {
		const char *type, *options, *says;	/* NULL: all is well */
	} cases[] = {
		{ "nfs", "rw,vers=3,hard,proto=tcp,local_lock=none,addr=192.0.2.9", "vers=4.1" },
		{ "nfs", "rw,vers=3,soft,proto=tcp,local_lock=none", "'hard'" },
		{ "nfs", "rw,vers=3,hard,nolock,local_lock=all", NULL },
		{ "nfs", "rw,vers=3,hard,local_lock=posix", NULL },
		{ "nfs", "rw,vers=3,hard,local_lock=flock", "vers=4.1" },
		{ "nfs4", "rw,vers=4.2,hard,local_lock=none", NULL },
		{ "nfs4", "rw,vers=4.2,soft,local_lock=none", "'hard'" },
		{ "nfs4", "rw,vers=4.2,softerr,local_lock=none", "'hard'" },
		{ "ext4", "rw,soft", NULL },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct mount_entry entry = { .type = cases[i].type,
					     .super_options = cases[i].options };
		const char *advice = mount_nfs_advice(&entry);

		if (cases[i].says ? !advice || !strstr(advice, cases[i].says) : advice != NULL)
			CU_FAIL(cases[i].options);
	}
}

UNIT_MAIN("storage/mounts", { "around", test_around }, { "nfs", test_nfs },
	  { "lines", test_lines }, { "options", test_options },
	  { "find", test_find }, { "users", test_users }, { "twins", test_twins })
