/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the header, heartbeats, leases and keys on a LUN. */
#include "csv/driver/lun.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "csv/driver/lun_private.h"
#include "csv/reservation_key.h"
#include "csv/storage/persistent_reservation.h"
#include "tests/unit/fake_lun.h"
#include "tests/unit/unit.h"

#define CLUSTER "5c0ffee5-0000-4000-8000-00000000beef"
#define FOREIGN "5c0ffee5-0000-4000-8000-00000000bee0"
#define VM "0badcafe-1111-4222-8333-00000000f00d"
#define OTHER "0badcafe-1111-4222-8333-00000000f00e"

enum { SIZE = 16 << 20, NODES = 3 };

static const struct lun_header header = { CLUSTER, 7, "data1" };

/* Nodes 1 to 3 are registered; each has its nexus. */
struct scene {
	struct fake_lun *unit;
	struct lun *lun[NODES + 1];
	struct lun_node node[NODES + 1];
};

static struct scene begin(void)
{
	struct scene scene = { .unit = fake_lun_new(SIZE) };

	for (uint32_t i = 1; i <= NODES; i++) {
		scene.node[i] =
			(struct lun_node){ .node = i, .key = reservation_key_make(CLUSTER, i, 1) };
		CU_ASSERT_EQUAL_FATAL(lun_open_scsi(fake_lun_open(scene.unit, i), &scene.lun[i]),
				      0);
		CU_ASSERT_EQUAL(pr_register(lun_scsi(scene.lun[i]), scene.node[i].key), 0);
	}
	CU_ASSERT_EQUAL(pr_reserve(lun_scsi(scene.lun[1]), scene.node[1].key), 0);
	return scene;
}

static void end(struct scene *scene)
{
	for (uint32_t i = 1; i <= NODES; i++)
		lun_close(scene->lun[i]);
	fake_lun_free(scene->unit);
}

static int take(struct scene *scene, uint32_t node, const char *vm, uint32_t from)
{
	struct lun_vm_lease other = { 0 };
	int r = lun_take_lease(scene->lun[node], &scene->node[node], vm, 1, from, &other);

	CU_ASSERT_EQUAL(r == -EBUSY, other.node != 0);
	return r;
}

/* VM, and not OTHER. */
static int drop(struct scene *scene, uint32_t node)
{
	const struct vm_lease_claim other = { .uuid = OTHER };

	return lun_keep_leases(scene->lun[node], &scene->node[node], &other, 1);
}

static uint32_t lease_holder(struct scene *scene, const char *vm)
{
	struct lun_vm_lease lease = { 0 };
	int r = lun_read_lease(scene->lun[1], &scene->node[1], vm, &lease);

	CU_ASSERT_TRUE(r == 0 || r == -ENOENT);
	return lease.node;
}

static int cut(struct scene *scene, uint32_t by, uint32_t victim)
{
	return pr_cut(lun_scsi(scene->lun[by]), scene->node[by].key, scene->node[victim].key, NULL);
}

/* ---------------------------------------------------------------- whose it is */

static void check_content(struct scene *scene, const char *cluster, uint64_t volume,
			  enum lun_owner owner, const char *what)
{
	struct lun_content content = { .owner = 99 };

	CU_ASSERT_EQUAL(lun_identify(scene->lun[1], cluster, volume, &content), 0);
	CU_ASSERT_EQUAL(content.owner, owner);
	CU_ASSERT_STRING_EQUAL(content.what, what);
}

static void test_identify(void)
{
	static const char what[] = "volume data1 of cluster " CLUSTER;
	struct scene scene = begin();

	check_content(&scene, CLUSTER, 7, LUN_EMPTY, "");
	CU_ASSERT_EQUAL(lun_format(scene.lun[1], &header), 0);
	check_content(&scene, CLUSTER, 7, LUN_OURS, what);
	check_content(&scene, CLUSTER, 8, LUN_OTHER_VOLUME, what);
	check_content(&scene, FOREIGN, 7, LUN_OTHER_CLUSTER, what);

	scene.unit->data[AREA_HEADER + 100] ^= 1;
	check_content(&scene, CLUSTER, 7, LUN_IN_USE, "a damaged header of a clustered volume");
	memset(scene.unit->data + AREA_HEADER, 0, AREA_BLOCK);
	check_content(&scene, CLUSTER, 7, LUN_IN_USE, "PMBR partition table");
	memset(scene.unit->data, 0, AREA_BLOCK);
	check_content(&scene, CLUSTER, 7, LUN_EMPTY, "");
	scene.unit->data[5 << 20] = 1;
	check_content(&scene, CLUSTER, 7, LUN_IN_USE, "data of an unknown kind");
	end(&scene);
}

/* A member of a RAID of version 1.0, which is recognised by its end. */
static void put_raid(uint8_t *data)
{
	static const uint8_t magic[] = { 0xFC, 0x4E, 0x2B, 0xA9 };

	memcpy(data + SIZE - 65536, magic, sizeof(magic));
	data[SIZE - 65536 + 8] = 90;
}

/* The magic numbers of an ext4 file system, and of a partition table. */
static void put_ext4(uint8_t *data)
{
	uint8_t *super = data + 1024;

	super[0x4] = 64; /* blocks */
	super[0x38] = 0x53;
	super[0x39] = 0xEF;
	super[0x4C] = 1;
	super[0x5C] = 0x04; /* has a journal */
	super[0x60] = 0x40; /* extents */
	memcpy(super + 0x78, "web\n", 4);
}

static void put_partitions(uint8_t *data)
{
	data[446 + 4] = 0x83;
	data[446 + 9] = 8; /* begins at 1 MiB */
	data[446 + 13] = 16;
	data[510] = 0x55;
	data[511] = 0xAA;
}

static void test_identify_others(void)
{
	struct scene scene = begin();

	put_partitions(scene.unit->data);
	check_content(&scene, CLUSTER, 7, LUN_IN_USE, "dos partition table");
	CU_ASSERT_EQUAL(lun_format(scene.lun[1], &header), 0);
	put_partitions(scene.unit->data);
	check_content(&scene, CLUSTER, 7, LUN_OURS, "volume data1 of cluster " CLUSTER);

	/* A file system was made on the whole LUN, and our header is still there. */
	memset(scene.unit->data, 0, 4096);
	put_ext4(scene.unit->data);
	check_content(&scene, CLUSTER, 7, LUN_IN_USE, "ext4 file system named web");

	/* A signature at the end is seen, and gone after formatting; a guest may have it then. */
	memset(scene.unit->data, 0, SIZE);
	put_raid(scene.unit->data);
	check_content(&scene, CLUSTER, 7, LUN_IN_USE, "linux_raid_member");
	CU_ASSERT_EQUAL(lun_format(scene.lun[1], &header), 0);
	check_content(&scene, CLUSTER, 7, LUN_OURS, "volume data1 of cluster " CLUSTER);
	CU_ASSERT_EQUAL(scene.unit->data[SIZE - 65536], 0);
	put_raid(scene.unit->data);
	check_content(&scene, CLUSTER, 7, LUN_OURS, "volume data1 of cluster " CLUSTER);
	end(&scene);
}

/* By the kernel's way, as to a block device: what is at whole blocks, past the cache. */
static void test_file(void)
{
	char path[] = "csv-lun-XXXXXX";
	struct fake_lun *unit = fake_lun_new(SIZE);
	struct lun_node node = { .node = 1, .key = reservation_key_make(CLUSTER, 1, 1) };
	struct lun_heartbeat heartbeats[AREA_NODES], beat = { .node = 1, .counter = 5 };
	struct lun_content content;
	struct lun_vm_lease lease;
	struct lun *lun;
	int fd = mkostemp(path, O_CLOEXEC);
	size_t n = 0;

	CU_ASSERT_TRUE_FATAL(fd >= 0);
	CU_ASSERT_EQUAL(unlink(path), 0);
	CU_ASSERT_EQUAL(ftruncate(fd, SIZE), 0);
	/* Where the file system can; a tmpfs cannot. */
	fcntl(fd, F_SETFL, O_DIRECT);
	lun = lun_new(fd, SIZE, fake_lun_open(unit, 1));
	CU_ASSERT_EQUAL(lun_format(lun, &header), 0);
	CU_ASSERT_EQUAL(lun_identify(lun, CLUSTER, 7, &content), 0);
	CU_ASSERT_EQUAL(content.owner, LUN_OURS);
	CU_ASSERT_EQUAL(lun_beat(lun, &beat, NULL), 0);
	CU_ASSERT_EQUAL(lun_read_beats(lun, heartbeats, &n), 0);
	CU_ASSERT_EQUAL(n, 1);
	CU_ASSERT_EQUAL(pr_register(lun_scsi(lun), node.key), 0);
	CU_ASSERT_EQUAL(pr_reserve(lun_scsi(lun), node.key), 0);
	CU_ASSERT_EQUAL(lun_take_lease(lun, &node, VM, 3, 0, &lease), 0);
	CU_ASSERT_EQUAL(lun_read_lease(lun, &node, VM, &lease), 0);
	CU_ASSERT_EQUAL(lease.generation, 3);
	CU_ASSERT_EQUAL(unit->nexus[1].writes, 0);
	lun_close(lun);
	fake_lun_free(unit);
}

static void test_small(void)
{
	struct fake_lun *unit = fake_lun_new(AREA_SIZE);
	struct lun_content content;
	struct lun *lun;

	CU_ASSERT_EQUAL_FATAL(lun_open_scsi(fake_lun_open(unit, 1), &lun), 0);
	CU_ASSERT_EQUAL(lun_size(lun), AREA_SIZE);
	CU_ASSERT_EQUAL(lun_identify(lun, CLUSTER, 7, &content), -ENOSPC);
	CU_ASSERT_EQUAL(lun_format(lun, &header), -ENOSPC);
	lun_close(lun);
	fake_lun_free(unit);
}

/* ---------------------------------------------------------------- heartbeats */

static void test_heartbeats(void)
{
	struct scene scene = begin();
	struct lun_heartbeat heartbeats[AREA_NODES], beat = { .node = 3, .counter = 1 };
	uint32_t write_us = UINT32_MAX;
	size_t n = 99;

	CU_ASSERT_EQUAL(lun_read_beats(scene.lun[1], heartbeats, &n), 0);
	CU_ASSERT_EQUAL(n, 0);
	CU_ASSERT_EQUAL(lun_beat(scene.lun[3], &beat, &write_us), 0);
	CU_ASSERT_NOT_EQUAL(write_us, UINT32_MAX);
	beat.node = 2;
	CU_ASSERT_EQUAL(lun_beat(scene.lun[2], &beat, NULL), 0);
	CU_ASSERT_EQUAL(lun_read_beats(scene.lun[1], heartbeats, &n), 0);
	CU_ASSERT_EQUAL_FATAL(n, 2);
	CU_ASSERT_EQUAL(heartbeats[0].node, 2);
	CU_ASSERT_EQUAL(heartbeats[1].node, 3);
	CU_ASSERT_EQUAL(lun_read_beats_to(scene.lun[1], 2, heartbeats, &n), 0);
	CU_ASSERT_EQUAL(n, 1);
	CU_ASSERT_EQUAL(lun_read_beats_to(scene.lun[1], 0, heartbeats, &n), -EINVAL);
	CU_ASSERT_EQUAL(lun_read_beats_to(scene.lun[1], AREA_NODES + 1, heartbeats, &n), -EINVAL);

	CU_ASSERT_EQUAL(cut(&scene, 1, 2), 0);
	CU_ASSERT_EQUAL(lun_beat(scene.lun[2], &beat, &write_us), -EBADE);
	scene.unit->nexus[2].down = true;
	CU_ASSERT_EQUAL(lun_beat(scene.lun[2], &beat, &write_us), -EIO);
	beat.node = 0;
	CU_ASSERT_EQUAL(lun_beat(scene.lun[1], &beat, &write_us), -EINVAL);
	end(&scene);
}

/* ---------------------------------------------------------------- leases */

static void test_lease(void)
{
	struct scene scene = begin();

	CU_ASSERT_EQUAL(lease_holder(&scene, VM), 0);
	CU_ASSERT_EQUAL(take(&scene, 2, VM, 0), 0);
	CU_ASSERT_EQUAL(take(&scene, 2, VM, 0), 0);
	CU_ASSERT_EQUAL(take(&scene, 2, OTHER, 0), 0);
	CU_ASSERT_EQUAL(lease_holder(&scene, VM), 2);
	CU_ASSERT_EQUAL(take(&scene, 3, VM, 0), -EBUSY);
	CU_ASSERT_EQUAL(drop(&scene, 3), 0);
	CU_ASSERT_EQUAL(lease_holder(&scene, VM), 2);
	CU_ASSERT_EQUAL(drop(&scene, 2), 0);
	CU_ASSERT_EQUAL(take(&scene, 3, VM, 0), 0);
	CU_ASSERT_EQUAL(lease_holder(&scene, VM), 3);
	CU_ASSERT_EQUAL(lease_holder(&scene, OTHER), 2);
	CU_ASSERT_EQUAL(take(&scene, 3, "no uuid", 0), -EINVAL);
	end(&scene);
}

static void test_lease_of_a_cut_node(void)
{
	struct scene scene = begin();

	CU_ASSERT_EQUAL(take(&scene, 2, VM, 0), 0);
	CU_ASSERT_EQUAL(cut(&scene, 1, 2), 0);
	CU_ASSERT_EQUAL(take(&scene, 3, VM, 0), 0);
	CU_ASSERT_EQUAL(take(&scene, 2, VM, 0), -EBADE);

	/* It comes back with another key: what it had is gone. */
	scene.node[2].key = reservation_key_make(CLUSTER, 2, 2);
	CU_ASSERT_EQUAL(pr_register(lun_scsi(scene.lun[2]), scene.node[2].key), 0);
	CU_ASSERT_EQUAL(lease_holder(&scene, VM), 3);
	CU_ASSERT_EQUAL(take(&scene, 2, VM, 0), -EBUSY);
	end(&scene);
}

/* While a VM moves, both have it, and a third one gets it from neither. */
static void test_lease_moves(void)
{
	struct scene scene = begin();

	CU_ASSERT_EQUAL(take(&scene, 1, VM, 0), 0);
	CU_ASSERT_EQUAL(take(&scene, 2, VM, 3), -EBUSY);
	CU_ASSERT_EQUAL(take(&scene, 2, VM, 1), 0);
	CU_ASSERT_EQUAL(take(&scene, 3, VM, 1), -EBUSY);
	CU_ASSERT_EQUAL(take(&scene, 3, VM, 2), -EBUSY);
	CU_ASSERT_EQUAL(drop(&scene, 1), 0);
	CU_ASSERT_EQUAL(lease_holder(&scene, VM), 2);
	end(&scene);
}

/* After a restart the unit knows no keys, but the log does. */
static void test_lease_of_a_forgetful_unit(void)
{
	uint64_t admitted[] = { reservation_key_make(CLUSTER, 1, 1),
				reservation_key_make(CLUSTER, 2, 1) };
	struct scene scene = begin();

	CU_ASSERT_EQUAL(take(&scene, 2, VM, 0), 0);
	scene.unit->no_persist = true;
	fake_lun_restart(scene.unit);
	CU_ASSERT_EQUAL(take(&scene, 1, VM, 0), -EAGAIN);
	CU_ASSERT_EQUAL(pr_register(lun_scsi(scene.lun[1]), scene.node[1].key), 0);
	CU_ASSERT_EQUAL(take(&scene, 1, VM, 0), -EAGAIN);
	CU_ASSERT_EQUAL(pr_reserve(lun_scsi(scene.lun[1]), scene.node[1].key), 0);
	scene.node[1].admitted = admitted;
	scene.node[1].admitted_n = 2;
	CU_ASSERT_EQUAL(take(&scene, 1, VM, 0), -EBUSY);
	end(&scene);
}

/* Its node booted, was admitted again, and lost before it reached the LUN again. */
static void test_older_key(void)
{
	struct scene scene = begin();

	CU_ASSERT_EQUAL(take(&scene, 3, VM, 0), 0);
	CU_ASSERT_EQUAL(lun_cut(scene.lun[1], 1, scene.node[1].key,
				reservation_key_make(CLUSTER, 3, 2), NULL),
			0);
	CU_ASSERT_EQUAL(scene.unit->nexus[3].key, 0);
	CU_ASSERT_EQUAL(lease_holder(&scene, VM), 0);
	CU_ASSERT_EQUAL(take(&scene, 2, VM, 0), 0);
	/* A newer one is none of that cut's business, nor is another node's. */
	CU_ASSERT_EQUAL(pr_register(lun_scsi(scene.lun[3]), reservation_key_make(CLUSTER, 3, 3)),
			0);
	CU_ASSERT_EQUAL(lun_cut(scene.lun[1], 1, scene.node[1].key,
				reservation_key_make(CLUSTER, 3, 2), NULL),
			0);
	CU_ASSERT_EQUAL(scene.unit->nexus[3].key, reservation_key_make(CLUSTER, 3, 3));
	CU_ASSERT_EQUAL(scene.unit->nexus[2].key, scene.node[2].key);
	end(&scene);
}

/* A node goes on with the volume as another cluster; the others can no longer write. */
static void test_take_over(void)
{
	static const char *const before[] = { "11111111-9dad-11d1-80b4-00c04fd430c8", CLUSTER };
	const struct lun_header next = { FOREIGN, 7, "data1" };
	uint64_t key = reservation_key_make(FOREIGN, 1, 1);
	struct lun_content content;
	struct scene scene = begin();

	CU_ASSERT_EQUAL(lun_format(scene.lun[1], &header), 0);
	CU_ASSERT_EQUAL(take(&scene, 2, VM, 0), 0);
	CU_ASSERT_EQUAL(pr_register(lun_scsi(scene.lun[1]), key), 0);
	CU_ASSERT_EQUAL(lun_take_over(scene.lun[1], 1, key, before, 2, &next), 0);
	CU_ASSERT_EQUAL(scene.unit->nexus[1].key, key);
	CU_ASSERT_EQUAL(scene.unit->nexus[2].key, 0);
	CU_ASSERT_EQUAL(scene.unit->nexus[3].key, 0);
	CU_ASSERT_EQUAL(lun_identify(scene.lun[1], FOREIGN, 7, &content), 0);
	CU_ASSERT_EQUAL(content.owner, LUN_OURS);
	CU_ASSERT_EQUAL(
		lun_beat(scene.lun[1], &(struct lun_heartbeat){ .node = 1, .key = key }, NULL), 0);
	CU_ASSERT_EQUAL(lun_beat(scene.lun[2], &(struct lun_heartbeat){ .node = 2 }, NULL), -EBADE);
	CU_ASSERT_EQUAL(lun_check_key(scene.lun[2], scene.node[2].key), -EBADE);
	scene.node[1].key = key;
	CU_ASSERT_EQUAL(lease_holder(&scene, VM), 0);
	/* Again it is as it was. */
	CU_ASSERT_EQUAL(lun_take_over(scene.lun[1], 1, key, before, 2, &next), 0);
	/*
	 * A unit that has forgotten all keys and its reservation: no other node writes from then
	 * on.
	 */
	scene.unit->no_persist = true;
	fake_lun_restart(scene.unit);
	CU_ASSERT_EQUAL(pr_register(lun_scsi(scene.lun[1]), key), 0);
	CU_ASSERT_EQUAL(lun_take_over(scene.lun[1], 1, key, before, 2, &next), 0);
	CU_ASSERT_EQUAL(lun_beat(scene.lun[2], &(struct lun_heartbeat){ .node = 2 }, NULL), -EBADE);
	end(&scene);
}

/* A key that is registered after its node was proven to be cut off. */
static void test_late_key(void)
{
	struct scene scene = begin();
	struct lun_node *late = &scene.node[3];

	CU_ASSERT_EQUAL(lun_check_key(scene.lun[3], late->key), 0);
	late->key = reservation_key_make(CLUSTER, 3, 2);
	CU_ASSERT_EQUAL(lun_cut(scene.lun[1], 1, scene.node[1].key, late->key, NULL), 0);
	CU_ASSERT_EQUAL(pr_register(lun_scsi(scene.lun[3]), late->key), 0);
	CU_ASSERT_EQUAL(lun_check_key(scene.lun[3], late->key), -EBADE);

	/* Its next one is good, also after another one has been cut off. */
	late->key = reservation_key_make(CLUSTER, 3, 3);
	CU_ASSERT_EQUAL(lun_cut(scene.lun[1], 1, scene.node[1].key, scene.node[2].key, NULL), 0);
	CU_ASSERT_EQUAL(lun_check_key(scene.lun[3], late->key), 0);
	CU_ASSERT_EQUAL(lun_check_key(scene.lun[3], reservation_key_make(CLUSTER, 3, 2)), -EBADE);
	CU_ASSERT_EQUAL(lun_check_key(scene.lun[3], scene.node[2].key), -EBADE);
	CU_ASSERT_EQUAL(lun_cut(scene.lun[1], 1, scene.node[1].key, 0, NULL), -EINVAL);
	end(&scene);
}

/* A node's last heartbeat shows that it has a mount from another cluster's time. */
static void test_has_written(void)
{
	struct scene scene = begin();

	CU_ASSERT_EQUAL(lun_has_written(scene.lun[2], 2, FOREIGN), -ENOENT);
	CU_ASSERT_EQUAL(lun_beat(scene.lun[2],
				 &(struct lun_heartbeat){ .node = 2, .key = scene.node[2].key },
				 NULL),
			0);
	CU_ASSERT_EQUAL(lun_has_written(scene.lun[2], 2, CLUSTER), 1);
	CU_ASSERT_EQUAL(lun_has_written(scene.lun[2], 2, FOREIGN), 0);
	CU_ASSERT_EQUAL(lun_has_written(scene.lun[2], 3, CLUSTER), -ENOENT);
	/* Torn, it says nothing; where nothing can be read, nothing is known. */
	scene.unit->data[lun_area_beat_offset(2) + 9] ^= 1;
	CU_ASSERT_EQUAL(lun_has_written(scene.lun[2], 2, CLUSTER), -ENOENT);
	scene.unit->nexus[2].down = true;
	CU_ASSERT_EQUAL(lun_has_written(scene.lun[2], 2, CLUSTER), -EIO);
	end(&scene);
}

/* It came late, and its node does not know: the volume owner sees it, and cuts it off again. */
static void test_returned_key(void)
{
	struct scene scene = begin();
	const uint64_t admitted[] = { scene.node[1].key, scene.node[2].key };
	uint64_t found = 1;

	CU_ASSERT_EQUAL(lun_find_returned(scene.lun[1], admitted, 2, &found), 0);
	CU_ASSERT_EQUAL(found, 0);
	CU_ASSERT_EQUAL(lun_cut(scene.lun[1], 1, scene.node[1].key, scene.node[3].key, NULL), 0);
	CU_ASSERT_EQUAL(pr_register(lun_scsi(scene.lun[3]), scene.node[3].key), 0);
	CU_ASSERT_EQUAL(lun_find_returned(scene.lun[1], admitted, 2, &found), 0);
	CU_ASSERT_EQUAL(found, scene.node[3].key);
	CU_ASSERT_EQUAL(lun_cut(scene.lun[1], 1, scene.node[1].key, found, NULL), 0);
	CU_ASSERT_EQUAL(lun_find_returned(scene.lun[1], admitted, 2, &found), 0);
	CU_ASSERT_EQUAL(found, 0);
	/* An older mark does not take the place of a newer one, and both keys are cut off. */
	CU_ASSERT_EQUAL(lun_cut(scene.lun[1], 1, scene.node[1].key,
				reservation_key_make(CLUSTER, 4, 9), NULL),
			0);
	CU_ASSERT_EQUAL(lun_cut(scene.lun[1], 1, scene.node[1].key,
				reservation_key_make(CLUSTER, 4, 8), NULL),
			0);
	CU_ASSERT_EQUAL(lun_check_key(scene.lun[2], reservation_key_make(CLUSTER, 4, 8)), -EBADE);
	CU_ASSERT_EQUAL(lun_check_key(scene.lun[2], reservation_key_make(CLUSTER, 4, 9)), -EBADE);
	CU_ASSERT_EQUAL(lun_check_key(scene.lun[2], reservation_key_make(CLUSTER, 4, 10)), 0);
	end(&scene);
}

static void test_lease_full(void)
{
	char vm[] = "00000000-1111-4222-8333-00000000f00d";
	struct scene scene = begin();

	for (uint32_t i = 0; i < AREA_LEASES; i++) {
		struct lun_vm_lease lease = { .node = 2, .key = scene.node[2].key };

		for (int digit = 0; digit < 4; digit++)
			vm[digit] = "0123456789abcdef"[i >> (4 * digit) & 15];
		memcpy(lease.vm, vm, sizeof(vm));
		lun_area_encode_lease(&lease, scene.unit->data + lun_area_table_offset(2) +
						      (uint64_t)i * AREA_LEASE_SIZE);
	}
	CU_ASSERT_EQUAL(take(&scene, 2, VM, 0), -ENOSPC);
	CU_ASSERT_EQUAL(drop(&scene, 2), 0);
	CU_ASSERT_EQUAL(take(&scene, 2, VM, 0), 0);
	end(&scene);
}

static void settle(void *context, uint32_t nexus)
{
	struct scene *scene = context;

	/* Just when the next key is to be taken away. */
	if (nexus == 2 && scene->unit->held && scene->unit->nexus[2].writes)
		fake_lun_settle(scene->unit);
}

/* By one path a mark is on its way for long; by the other one the next node is cut off. */
static void test_mark_on_its_way(void)
{
	struct scene scene = begin();
	uint64_t first = reservation_key_make(CLUSTER, 9, 1), second = scene.node[3].key;

	scene.unit->nexus[1].hold = true;
	CU_ASSERT_EQUAL(lun_cut(scene.lun[1], 1, scene.node[1].key, first, NULL), -ETIMEDOUT);
	scene.unit->before = settle;
	scene.unit->context = &scene;
	CU_ASSERT_EQUAL(lun_cut(scene.lun[2], 1, scene.node[2].key, second, NULL), 0);
	CU_ASSERT_PTR_NULL(scene.unit->held);
	CU_ASSERT_EQUAL(lun_check_key(scene.lun[2], second), -EBADE);
	scene.unit->before = NULL;
	end(&scene);
}

UNIT_MAIN("csv/driver/lun", { "mark on its way", test_mark_on_its_way },
	  { "identify", test_identify },
	  { "identify others", test_identify_others }, { "file", test_file },
	  { "small", test_small }, { "heartbeats", test_heartbeats }, { "lease", test_lease },
	  { "lease of a cut node", test_lease_of_a_cut_node }, { "lease moves", test_lease_moves },
	  { "lease of a forgetful unit", test_lease_of_a_forgetful_unit },
	  { "lease full", test_lease_full }, { "late key", test_late_key },
	  { "older key", test_older_key },
	  { "take over", test_take_over },
	  { "returned key", test_returned_key },
	  { "has written", test_has_written })
