/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * touch_pages FILE reads one byte of each page of the file. An emulated CPU copies whole pages so
 * slowly that its guest would hardly ever wait for one that the host has paged out.
 */
#include <err.h>
#include <fcntl.h>
#include <stddef.h>
#include <sys/mman.h>
#include <sys/stat.h>

enum { PAGE_BYTES = 4096 };

int main(int argc, char **argv)
{
	const volatile char *data;
	struct stat st;
	int fd;

	if (argc != 2)
		errx(2, "usage: touch_pages FILE");
	fd = open(argv[1], O_RDONLY | O_CLOEXEC);
	if (fd < 0 || fstat(fd, &st) < 0)
		err(1, "cannot open %s", argv[1]);
	data = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_SHARED, fd, 0);
	if (data == MAP_FAILED)
		err(1, "cannot map %s", argv[1]);
	/* For each new process QEMU would translate more code, which cannot be paged out. */
	for (;;)
		for (off_t at = 0; at < st.st_size; at += PAGE_BYTES)
			(void)data[at];
}
