/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests messages between nodes through a directory, and through each path to a LUN. */
#include "csv/driver/mailbox.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "csv/driver/lun_private.h"
#include "csv/storage/persistent_reservation.h"
#include "tests/unit/fake_lun.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

#define CLUSTER "5c0ffee5-0000-4000-8000-00000000beef"
#define OTHER "5c0ffee5-0000-4000-8000-00000000bee0"

enum { SIZE = 16 << 20, VOLUME = 7, NODES = 5, KEY = 0xa3 };

static const char wwid[] = "naa.60000000000000000e00000000010001";
static struct fake_lun *unit;

static size_t read_all(struct mailbox *words, struct mailbox_slot ret[NODES])
{
	size_t n = 99;

	CU_ASSERT_EQUAL(mailbox_read(words, NODES, ret, &n), 0);
	return n;
}

static void say_and_hear(const struct lun_place *disks, const struct mailbox_place *place)
{
	static struct mailbox_slot heard[NODES];
	struct mailbox_place of_others = *place;
	struct mailbox *words = NULL;

	CU_ASSERT_EQUAL_FATAL(mailbox_open(disks, place, &words), 0);
	CU_ASSERT_EQUAL(read_all(words, heard), 0);
	CU_ASSERT_EQUAL(mailbox_write(words, 2, "first", 5), 0);
	CU_ASSERT_EQUAL(mailbox_write(words, 2, "me", 2), 0);
	CU_ASSERT_EQUAL(mailbox_write(words, 5, "you", 3), 0);
	CU_ASSERT_EQUAL_FATAL(read_all(words, heard), 2);
	CU_ASSERT_EQUAL(heard[0].node, 2);
	CU_ASSERT_EQUAL(heard[0].size, 2);
	CU_ASSERT_EQUAL(memcmp(heard[0].data, "me", 2), 0);
	CU_ASSERT_EQUAL(heard[1].node, 5);
	CU_ASSERT_EQUAL(mailbox_write(words, 0, "me", 2), -EINVAL);
	CU_ASSERT_EQUAL(mailbox_write(words, 65, "me", 2), -EINVAL);
	mailbox_close(words);

	/* Its nodes have the same numbers. */
	of_others.cluster = OTHER;
	CU_ASSERT_EQUAL_FATAL(mailbox_open(disks, &of_others, &words), 0);
	CU_ASSERT_EQUAL(read_all(words, heard), 0);
	mailbox_close(words);
}

/* The mount hides the open file: all other nodes use the volume. */
static void mounted_later(const struct mailbox_place *place)
{
	_cleanup_(freep) char *where = mem_printf("%s/volume", place->where);
	_cleanup_(freep) char *hidden = mem_printf("%s/hidden", place->where);
	_cleanup_(freep) char *ours = mem_printf("%s/.clusterd", where);
	_cleanup_(freep) char *word = mem_printf("%s/word-2", ours);
	struct mailbox_place there = *place;
	struct mailbox_slot heard[NODES];
	struct mailbox *words = NULL;
	struct stat file;

	there.where = where;
	CU_ASSERT_EQUAL_FATAL(mkdir(where, 0700), 0);
	CU_ASSERT_EQUAL_FATAL(mailbox_open(&lun_path_here, &there, &words), 0);
	CU_ASSERT_EQUAL(mailbox_make_room(words, 2), 0);
	CU_ASSERT_EQUAL(access(ours, F_OK), -1);
	CU_ASSERT_EQUAL(rename(where, hidden), 0);
	CU_ASSERT_EQUAL(mailbox_write(words, 2, "me", 2), -ENOENT);
	CU_ASSERT_EQUAL(mkdir(where, 0700), 0);
	CU_ASSERT_EQUAL(mailbox_write(words, 2, "me", 2), 0);
	CU_ASSERT_EQUAL(access(word, F_OK), 0);

	/* There is room for it before anything is said, and what was said stays. */
	CU_ASSERT_EQUAL(mailbox_make_room(words, 2), 0);
	CU_ASSERT_EQUAL(read_all(words, heard), 1);
	CU_ASSERT_EQUAL(unlink(word), 0);
	CU_ASSERT_EQUAL(mailbox_make_room(words, 2), 0);
	CU_ASSERT_EQUAL_FATAL(stat(word, &file), 0);
	CU_ASSERT_EQUAL(file.st_size, AREA_BLOCK);
	CU_ASSERT_EQUAL(read_all(words, heard), 0);
	mailbox_close(words);
}

static void test_directory(void)
{
	struct mailbox_place place = { CLUSTER, VOLUME, NULL, 0, 0 };
	struct mailbox *words = NULL;
	char root[FAKE_ROOT_SIZE];

	fake_root_make(root);
	place.where = root;
	say_and_hear(&lun_path_here, &place);
	mounted_later(&place);
	place.path = 1;
	CU_ASSERT_EQUAL(mailbox_open(&lun_path_here, &place, &words), -ENOENT);
	place.path = 0;
	fake_root_remove(root);
	CU_ASSERT_EQUAL(mailbox_open(&lun_path_here, &place, &words), -ENOENT);
}

static int open_disk(const char *file, bool to_read, struct lun **ret)
{
	(void)to_read;
	return lun_open_scsi(fake_lun_open(unit, strstr(file, "/dev/sdc") != NULL), ret);
}

static void put(const char *root, const char *disk, const char *attribute, const char *text)
{
	_cleanup_(freep) char *path = mem_printf("sys/block/%s/%s", disk, attribute);

	fake_root_put(root, path, text);
}

/* It writes nothing there. */
static void refuse(const struct lun_place *disks, const struct mailbox_place *place, int error)
{
	uint64_t writes = unit->nexus[0].writes;
	struct mailbox *words = NULL;

	CU_ASSERT_EQUAL_FATAL(mailbox_open(disks, place, &words), 0);
	CU_ASSERT_EQUAL(mailbox_write(words, 2, "me", 2), error);
	CU_ASSERT_EQUAL(unit->nexus[0].writes, writes);
	mailbox_close(words);
}

static void test_lun(void)
{
	static const char *const names[] = { "sdb", "sdc" };
	struct mailbox_place place = { CLUSTER, VOLUME, wwid, 0, KEY };
	const struct lun_header header = { CLUSTER, VOLUME, "data1" };
	uint8_t block[AREA_BLOCK];
	char root[FAKE_ROOT_SIZE];
	struct lun_place disks = { .root = root, .open = open_disk };
	struct mailbox *words = NULL;
	struct lun *lun = NULL;
	static const char other[AREA_BLOCK] = "XFSB";

	fake_root_make(root);
	fake_root_put(root, "proc/self/mountinfo", "");
	CU_ASSERT_EQUAL(mailbox_open(&disks, &place, &words), -ENOENT);
	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		put(root, names[i], "device/wwid", wwid);
		put(root, names[i], "device/state", "running");
		put(root, names[i], "size", "32768");
		put(root, names[i], "ro", "0");
		put(root, names[i], "dev", i ? "259:4001" : "259:4000");
	}
	unit = fake_lun_new(SIZE);

	/* It belongs to no cluster. */
	CU_ASSERT_EQUAL_FATAL(open_disk("/dev/sdb", false, &lun), 0);
	CU_ASSERT_EQUAL(pr_register(lun_scsi(lun), KEY), 0);
	refuse(&disks, &place, -EEXIST);
	CU_ASSERT_EQUAL(lun_format(lun, &header), 0);

	/* It is another one's. */
	place.volume++;
	refuse(&disks, &place, -EEXIST);
	place.volume--;
	/* A file system was made on all of it, which leaves the header where it is. */
	CU_ASSERT_EQUAL(lun_read(lun, 0, block, sizeof(block)), 0);
	CU_ASSERT_EQUAL(lun_write(lun, 0, (const uint8_t *)other, sizeof(block)), 0);
	refuse(&disks, &place, -EEXIST);
	CU_ASSERT_EQUAL(lun_write(lun, 0, block, sizeof(block)), 0);
	/* The others have taken its right away; a node without a key has none either. */
	CU_ASSERT_EQUAL(pr_register(lun_scsi(lun), KEY + 1), 0);
	refuse(&disks, &place, -EBADE);
	CU_ASSERT_EQUAL(pr_register(lun_scsi(lun), 0), 0);
	refuse(&disks, &place, -EBADE);
	place.key = 0;
	refuse(&disks, &place, -EBADE);
	place.key = KEY;
	CU_ASSERT_EQUAL(pr_register(lun_scsi(lun), KEY), 0);
	say_and_hear(&disks, &place);

	/* One path is down, and the other one carries it. */
	unit->nexus[0].down = true;
	place.path = 1;
	CU_ASSERT_EQUAL_FATAL(mailbox_open(&disks, &place, &words), 0);
	CU_ASSERT_EQUAL(mailbox_write(words, 2, "by another path", 15), 0);
	CU_ASSERT_TRUE(unit->nexus[1].writes > 0);
	mailbox_close(words);
	place.path = 2;
	CU_ASSERT_EQUAL(mailbox_open(&disks, &place, &words), -ENOENT);
	place.path = 1;
	put(root, "sdc", "device/state", "transport-offline");
	CU_ASSERT_EQUAL(mailbox_open(&disks, &place, &words), -ENODEV);
	lun_close(lun);
	fake_lun_free(unit);
	fake_root_remove(root);
}

static char opened[100];

static int note_disk(const char *file, bool to_read, struct lun **ret)
{
	snprintf(opened, sizeof(opened), "%s", strrchr(file, '/') + 1);
	return open_disk(file, to_read, ret);
}

/* Whether names go by port or in turns, two of the four are by the other switch. */
static void test_many_paths(void)
{
	static const char *const names[] = { "sdb", "sdc", "sdd", "sde",
					     "sdf", "sdg", "sdh", "sdi" };
	static const char *const used[MAILBOX_PATHS] = { "sdb", "sde", "sdf", "sdi" };
	struct mailbox_place place = { CLUSTER, VOLUME, wwid, 0, KEY };
	char root[FAKE_ROOT_SIZE];
	struct lun_place disks = { .root = root, .open = note_disk };
	struct mailbox *words = NULL;

	fake_root_make(root);
	fake_root_put(root, "proc/self/mountinfo", "");
	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		put(root, names[i], "device/wwid", wwid);
		put(root, names[i], "device/state", "running");
		put(root, names[i], "size", "32768");
	}
	unit = fake_lun_new(SIZE);
	for (; place.path < MAILBOX_PATHS; place.path++) {
		CU_ASSERT_EQUAL_FATAL(mailbox_open(&disks, &place, &words), 0);
		CU_ASSERT_STRING_EQUAL(opened, used[place.path]);
		mailbox_close(words);
	}
	CU_ASSERT_EQUAL(mailbox_open(&disks, &place, &words), -ENOENT);
	fake_lun_free(unit);
	fake_root_remove(root);
}

UNIT_MAIN("csv/driver/mailbox", { "directory", test_directory }, { "lun", test_lun },
	  { "many paths", test_many_paths })
