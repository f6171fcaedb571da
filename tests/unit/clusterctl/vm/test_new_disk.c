/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A new disk on file systems that can set room aside, and on one that cannot. */
#include "clusterctl/vm/new_disk.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "clusterctl/cli/subprocess.h"
#include "clusterctl/vm/discard.h"
#include "tests/unit/unit.h"

enum { BYTES = 8 << 20, BLOCK = 512 };

static bool run(const char *command, const char *directory)
{
	_cleanup_(subprocess_free) struct subprocess tool = { 0 };

	argv_add_all(&tool.words, "sh", "-c", command, "sh", directory, NULL);
	return subprocess_run(&tool) == 0;
}

/* Bytes that a disk of 8 MiB takes in that directory. */
static uint64_t taken(const char *directory, bool thin)
{
	_cleanup_(freep) char *path = mem_printf("%s/disk.raw", directory), *why = NULL;
	struct stat st = { 0 };

	CU_ASSERT_EQUAL(new_disk_create(path, "raw", BYTES, thin, &why), 0);
	CU_ASSERT_EQUAL(stat(path, &st), 0);
	CU_ASSERT_EQUAL(st.st_size, BYTES);
	unlink(path);
	return (uint64_t)st.st_blocks * BLOCK;
}

/* Whether the disk gets discard='unmap' when it is copied to vm/ in that directory. */
static bool copy_discards(const char *directory, const char *file, const char *driver,
			  const char *more)
{
	_cleanup_(freep) char *xml =
		mem_printf("<domain type='kvm'><name>vm</name><devices><disk type='file'>"
			   "<driver type='raw' %s/><source file='%s/%s'/><target dev='vda'/>%s"
			   "</disk></devices></domain>", driver, directory, file, more);

	discard_offer_to_copies(directory, "vm", &xml);
	return strstr(xml, "unmap");
}

static void test_discard(void)
{
	char directory[] = "/tmp/newdisk-XXXXXX";

	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(directory));
	CU_ASSERT_FALSE(discard_suits_unreserved(directory));
	CU_ASSERT_TRUE(copy_discards(directory, "vm/a", "", ""));
	CU_ASSERT_FALSE(copy_discards(directory, "vm2/a", "", ""));
	CU_ASSERT_FALSE(copy_discards(directory, "vm/a", "discard='ignore'", ""));
	CU_ASSERT_FALSE(copy_discards(directory, "vm/a", "", "<readonly/>"));
	CU_ASSERT_FALSE(copy_discards(directory, "vm/a", "", "<encryption format='luks'/>"));
	CU_ASSERT_FALSE(copy_discards("/nonexistent", "vm/a", "", ""));
	CU_ASSERT_TRUE(run("test -z \"$(ls -A $1)\" && mkdir $1/vm && touch $1/vm/a", directory));
	CU_ASSERT_FALSE(copy_discards(directory, "vm/a", "", ""));
	/* ramfs makes no holes. */
	if (run("mount -t ramfs none $1", directory)) {
		CU_ASSERT_FALSE(copy_discards(directory, "vm/a", "", ""));
		CU_ASSERT_FALSE(discard_suits_unreserved(directory));
		CU_ASSERT_TRUE(run("umount $1", directory));
	}
	CU_ASSERT_TRUE(run("rm -r $1", directory));
}

static void test_room(void)
{
	char directory[] = "/tmp/newdisk-XXXXXX";

	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(directory));
	if (subprocess_is_there("qemu-img")) {
		CU_ASSERT_TRUE(taken(directory, false) >= BYTES);
		CU_ASSERT_TRUE(taken(directory, true) < BYTES / 2);
	}
	/* ext2 cannot, and what is written there is counted. */
	if (subprocess_is_there("qemu-img") &&
	    run("truncate -s 32M $1/ext2 && /sbin/mkfs.ext2 -q $1/ext2 && mkdir $1/mount && "
		"mount -o loop $1/ext2 $1/mount",
		directory)) {
		_cleanup_(freep) char *mount = mem_printf("%s/mount", directory);

		CU_ASSERT_TRUE(taken(mount, false) < BYTES / 2);
		/* The driver of ext4 makes holes there; that of ext2 does not. */
		CU_ASSERT_EQUAL(discard_suits_unreserved(mount),
				run("echo >$1/f && fallocate -p -l 4096 $1/f", mount));
		CU_ASSERT_TRUE(run("umount $1/mount", directory));
	} else {
		printf("(nothing can be mounted here) ");
	}
	CU_ASSERT_TRUE(run("rm -r $1", directory));
}

/* A new disk, be its size good or not, or a file that is there. */
static void test_meant(void)
{
	static const char *const new[] = { "data1:20G", "data1:1,5G", "data1:20G,thin",
					   "data1:20", "data1:1,500G" };
	static const char *const old[] = { "data1:web1.raw", "/srv/20G", "20G" };

	for (size_t i = 0; i < ARRAY_SIZE(new); i++)
		CU_ASSERT_TRUE(new_disk_is_asked(new[i]));
	for (size_t i = 0; i < ARRAY_SIZE(old); i++)
		CU_ASSERT_FALSE(new_disk_is_asked(old[i]));
}

UNIT_MAIN("clusterctl/vm/new_disk", { "room", test_room }, { "meant", test_meant },
	  { "discard", test_discard })
