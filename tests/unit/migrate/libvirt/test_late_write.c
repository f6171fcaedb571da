/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests detecting writes that outlive their guest. */
#include "migrate/libvirt/late_write.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "migrate/libvirt/qemu_process.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

#define UUID "5c0ffee5-0000-4000-8000-0000000000dd"

static void test_lines(void)
{
	static const char locks[] =
		"1: OFDLCK ADVISORY  READ -1 fe:00:11 201 201\n"
		"2: POSIX  ADVISORY  WRITE 77 fe:00:12 0 EOF\n"
		"3: OFDLCK ADVISORY  READ -1 fe:00:11 100 101\n"
		"4: OFDLCK ADVISORY  READ -1 fe:00:13 100 100\n"
		"4: -> OFDLCK ADVISORY  READ -1 00:09:14 0 EOF\n"
		"5: OFDLCK ADVISORY  READ -1 fe:00:11 101 101\n"
		"6: OFDLCK ADVISORY";
	static const char *const inodes[] = { "fe:00:11", "00:09:14", "fe:00:11" };
	const char *at = locks;
	char inode[LATE_WRITE_INODE_SIZE];

	for (size_t i = 0; i < ARRAY_SIZE(inodes); i++) {
		CU_ASSERT_FATAL(late_write_next(&at, inode));
		CU_ASSERT_STRING_EQUAL(inode, inodes[i]);
	}
	CU_ASSERT(!late_write_next(&at, inode));
	CU_ASSERT_EQUAL(late_write_count(locks, "fe:00:11"), 2);
	CU_ASSERT_EQUAL(late_write_count(locks, "fe:00:1"), 0);
	CU_ASSERT_EQUAL(late_write_count("", "fe:00:11"), 0);
}

/* Opens the image and locks it as QEMU does; the descriptor. */
static int take(const char *path)
{
	struct flock lock = { .l_type = F_RDLCK, .l_whence = SEEK_SET, .l_start = 100, .l_len = 2 };
	int fd = open(path, O_RDWR);

	CU_ASSERT_FATAL(fd >= 0);
	CU_ASSERT_EQUAL_FATAL(fcntl(fd, F_OFD_SETLK, &lock), 0);
	return fd;
}

/*
 * A write that io_uring still has holds the file open, as a second holder of the same descriptor
 * does here: the process that is gone was its guest's.
 */
static void test_left(void)
{
	char root[FAKE_ROOT_SIZE], path[50];
	int fd, status;
	pid_t pid;

	fake_root_make(root);
	fake_root_put(root, "a", "");
	snprintf(path, sizeof(path), "%s/a", root);
	CU_ASSERT(!late_write_is_left(UUID));
	fd = take(path);
	pid = fork();
	CU_ASSERT_FATAL(pid >= 0);
	if (pid == 0)
		for (;;)
			pause();
	late_write_note(UUID, pid);
	CU_ASSERT_EQUAL(kill(pid, SIGKILL), 0);
	CU_ASSERT_EQUAL(waitpid(pid, &status, 0), pid);
	CU_ASSERT(late_write_is_left(UUID));
	CU_ASSERT(late_write_is_left(NULL));
	CU_ASSERT(!late_write_waits_for_memory(UUID));
	CU_ASSERT_EQUAL(late_write_wait(UUID, 30), -ETIMEDOUT);
	/* Its files are closed when it ends: what was known of them stays. */
	late_write_note(UUID, pid);
	CU_ASSERT(late_write_is_left(UUID));
	close(fd);
	CU_ASSERT_EQUAL(late_write_wait(UUID, 1000), 0);
	CU_ASSERT(!late_write_is_left(NULL));
	/* The guest's next run, elsewhere: that is none of the old one's writes. */
	fd = take(path);
	CU_ASSERT(!late_write_is_left(NULL));
	CU_ASSERT(!late_write_is_left(UUID));
	close(fd);
	fake_root_remove(root);
}

/* A process that alone has the image, and so many pages that their release can be seen. */
static pid_t start_large(const char *path)
{
	enum { BYTES = 256 << 20 };
	int ready[2];
	char byte;
	pid_t pid;

	CU_ASSERT_EQUAL_FATAL(pipe(ready), 0);
	pid = fork();
	CU_ASSERT_FATAL(pid >= 0);
	if (pid == 0) {
		char *memory = mmap(NULL, BYTES, PROT_READ | PROT_WRITE,
				    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

		take(path);
		madvise(memory, BYTES, MADV_NOHUGEPAGE);
		memset(memory, 1, BYTES);
		if (nice(10) >= 0 && write(ready[1], "", 1) == 1)
			pause();
		_exit(1);
	}
	close(ready[1]);
	CU_ASSERT_EQUAL_FATAL(read(ready[0], &byte, 1), 1);
	close(ready[0]);
	return pid;
}

/* The kernel closes the files of a killed process only after it has freed its memory. */
static void test_large(void)
{
	char root[FAKE_ROOT_SIZE], path[50];
	bool was_seen = false;

	fake_root_make(root);
	fake_root_put(root, "a", "");
	snprintf(path, sizeof(path), "%s/a", root);
	for (int try = 0; try < 50 && !was_seen; try++) {
		pid_t pid = start_large(path);

		late_write_note(UUID, pid);
		CU_ASSERT(!late_write_waits_for_memory(UUID));
		CU_ASSERT_EQUAL(kill(pid, SIGKILL), 0);
		while (waitpid(pid, NULL, WNOHANG) == 0)
			was_seen |= late_write_waits_for_memory(UUID) && late_write_is_left(UUID) &&
				    strstr(late_write_text(UUID), "has freed its memory");
		CU_ASSERT(!late_write_is_left(UUID));
	}
	CU_ASSERT(was_seen);
	fake_root_remove(root);
}

UNIT_MAIN("migrate/libvirt/late_write", { "lines", test_lines }, { "left", test_left },
	  { "large", test_large })
