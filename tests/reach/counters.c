/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the counters of gcc's -fprofile-arcs in a mapped file, because cases kill their daemons.
 * All processes of a program share one file, whose name is the program's build id. This takes the
 * place of libgcov, which would write its counters only at a regular exit.
 *
 * It makes raw system calls, because some tests wrap open() and close().
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

/* counters.ld defines these. */
extern char reach_begin[], reach_end[];
extern const unsigned char reach_note[];

enum { NOTE_HEADER_SIZE = 16, ID_SIZE = 8 };

void __gcov_init(void *info);
void __gcov_exit(void);
void __gcov_merge_add(void *counters, unsigned n);

void __gcov_init(void *info)
{
}

void __gcov_exit(void)
{
}

void __gcov_merge_add(void *counters, unsigned n)
{
}

/* Outside of a recording the folder does not exist, and the counters stay in private memory. */
__attribute__((constructor(101))) static void map_counters(void)
{
	size_t size = (size_t)(reach_end - reach_begin);
	int saved_errno = errno, length;
	char path[64];
	long fd;

	length = snprintf(path, sizeof(path), "/dev/shm/clusterd-reach/");
	for (size_t i = 0; i < ID_SIZE; i++)
		length += snprintf(path + length, 3, "%02x", reach_note[NOTE_HEADER_SIZE + i]);
	fd = syscall(SYS_openat, AT_FDCWD, path, O_RDWR | O_CREAT | O_CLOEXEC, 0666);
	if (fd >= 0) {
		/* The next process may be another user's. */
		syscall(SYS_fchmod, fd, 0666);
		if (size && syscall(SYS_ftruncate, fd, size) == 0)
			syscall(SYS_mmap, reach_begin, size, PROT_READ | PROT_WRITE,
				MAP_SHARED | MAP_FIXED, fd, 0L);
		syscall(SYS_close, fd);
	}
	errno = saved_errno;
}
