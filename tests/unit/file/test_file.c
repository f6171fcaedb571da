/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests limits, modes, and what is synced in which order. */
#include "file/file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "base/mem.h"
#include "clusterd/secrets.h"
#include "join/driver/files.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

static char root[FAKE_ROOT_SIZE];
static struct buf synced;
static int sync_error;

int __real_fsync(int fd);
int __wrap_fsync(int fd);

int __wrap_fsync(int fd)
{
	_cleanup_(freep) char *name = mem_printf("/proc/self/fd/%d", fd);
	_cleanup_(freep) char *path = realpath(name, NULL), *here = realpath(".", NULL);

	if (path && here)
		buf_printf(&synced, ".%s ", path + strlen(here));
	errno = sync_error;
	return sync_error ? -1 : __real_fsync(fd);
}

static void enter(void)
{
	fake_root_make(root);
	CU_ASSERT_FATAL(chdir(root) == 0);
}

static void leave(const char *expected_syncs)
{
	CU_ASSERT_STRING_EQUAL(buf_str(&synced), expected_syncs);
	buf_free(&synced);
	CU_ASSERT(chdir("/") == 0);
	fake_root_remove(root);
}

static int read_named(const char *path, size_t max, struct buf *out)
{
	_cleanup_(closep) int fd = file_open_regular(path);

	return fd < 0 ? fd : file_read(fd, max, out);
}

static void test_read(void)
{
	_cleanup_(buf_free) struct buf text = { 0 };

	enter();
	fake_root_put(root, "a", "four");
	CU_ASSERT(read_named("a", 4, &text) == 0);
	CU_ASSERT(read_named("a", 4, &text) == 0);
	CU_ASSERT_STRING_EQUAL(buf_str(&text), "fourfour");
	CU_ASSERT(read_named("a", 3, &text) == -EFBIG);
	CU_ASSERT(symlink("a", "link") == 0 && file_open_regular("link") == -EBADMSG);
	CU_ASSERT(mkfifo("fifo", 0600) == 0 && file_open_regular("fifo") == -EBADMSG);
	CU_ASSERT(file_sync_with("link", O_NOFOLLOW) == -ELOOP && file_sync("link") == 0);
	leave("./a ");
}

static int replace(const char *text)
{
	_cleanup_(closep) int fd = open("draft", O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	return file_replace(fd, "draft", "a", text, strlen(text));
}

static void test_replace(void)
{
	_cleanup_(buf_free) struct buf text = { 0 };

	enter();
	CU_ASSERT(replace("old") == 0);
	sync_error = EIO;
	CU_ASSERT(replace("new") == -EIO);
	sync_error = 0;
	CU_ASSERT(access("draft", F_OK) < 0 && read_named("a", 3, &text) == 0);
	CU_ASSERT_STRING_EQUAL(buf_str(&text), "old");
	leave("./draft . ./draft ");
}

static void test_directories(void)
{
	mode_t before = umask(077);
	struct stat st;

	enter();
	CU_ASSERT(file_make_directories("a/b/c", 2, 0711, FILE_MODE_EXACT) == -ENOENT);
	CU_ASSERT(file_make_directories("a", 1, 0711, FILE_MODE_MASKED) == 0);
	CU_ASSERT(file_make_directories("a/b/c", 3, 0711, FILE_MODE_EXACT) == 0);
	CU_ASSERT(stat("a", &st) == 0 && (st.st_mode & 0777) == 0700);
	CU_ASSERT(stat("a/b", &st) == 0 && (st.st_mode & 0777) == 0711);
	umask(before);
	leave(". ./a ./a/b ");
}

static void test_key(void)
{
	enter();
	CU_ASSERT(secrets_make_key("key") == 0);
	leave("./key . ");
}

static void test_join(void)
{
	enter();
	CU_ASSERT(files_write("a/key", "k", 1, 0400, (uid_t)-1) == 0);
	leave(". ./a/key.clusterctl-new ./a ");
}

UNIT_MAIN("file/file", { "read", test_read }, { "replace", test_replace },
	  { "directories", test_directories }, { "a new key is durable", test_key },
	  { "the directories of a join are durable", test_join })
