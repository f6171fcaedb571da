/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the report on the LUNs that a node sees: a real target, and one that hangs beside it. */
#include "agents/volume/scan_luns.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "csv/reservation_key.h"
#include "csv/storage/persistent_reservation.h"
#include "tests/unit/tgtd.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

#define OURS "5c0ffee5-0000-4000-8000-00000000beef"
#define THEIRS "0badcafe-0000-4000-8000-00000000f00d"
#define A "iqn.2026-01.test.clusterd:a"

enum { SIZE = 32 << 20, LONG_MS = 60000, SHORT_MS = 1000 };

static struct tgtd arrays[2]; /* sda, sdb */

static int open_disk(const char *path, struct lun **ret)
{
	struct scsi *scsi = NULL;
	int r = tgtd_open(&arrays[strcmp(strrchr(path, '/'), "/sdb") == 0], A, 0, &scsi);

	return r < 0 ? r : lun_open_scsi(scsi, ret);
}

static void put(const char *root, const char *disk, const char *attribute, const char *value)
{
	char path[100];

	snprintf(path, sizeof(path), "sys/block/%s/%s", disk, attribute);
	fake_root_put(root, path, value);
}

static void put_disk(const char *root, const char *disk, const char *wwid, const char *state)
{
	put(root, disk, "device/wwid", wwid);
	put(root, disk, "device/state", state);
	put(root, disk, "device/type", "0\n");
	put(root, disk, "device/vendor", "IET     \n");
	put(root, disk, "device/model", "VIRTUAL-DISK    \n");
	put(root, disk, "size", "65536\n");
	put(root, disk, "queue/write_cache", "write back\n");
	put(root, disk, "device/timeout", "30\n");
}

static Wire__Seen *look(const char *root, uint64_t timeout_ms)
{
	const struct scan_place place = { root, open_disk };
	Wire__Seen *seen = seen_look(&place, OURS, timeout_ms);

	CU_ASSERT_PTR_NOT_NULL_FATAL(seen);
	return seen;
}

static void check_one(const char *root, Wire__SeenLun__Content content, const char *what,
		      uint64_t volume)
{
	Wire__Seen *seen = look(root, LONG_MS);

	CU_ASSERT_EQUAL_FATAL(seen->n_luns, 1);
	CU_ASSERT_EQUAL(seen->luns[0]->content, content);
	CU_ASSERT_PTR_NOT_NULL(strstr(seen->luns[0]->what, what));
	if (!strstr(seen->luns[0]->what, what))
		printf("wanted %s, got %s\n", what, seen->luns[0]->what);
	CU_ASSERT_FALSE(seen->luns[0]->no_reservations);
	CU_ASSERT_TRUE(seen->luns[0]->no_abort);
	CU_ASSERT_EQUAL(seen->luns[0]->volume, volume);
	CU_ASSERT_STRING_EQUAL(seen->luns[0]->cache, "write back");
	CU_ASSERT_EQUAL(seen->luns[0]->command_s, 30);
	CU_ASSERT_EQUAL(seen->luns[0]->lost_path_s, 120);
	CU_ASSERT_TRUE(seen->luns[0]->several_cards);
	wire_free(seen);
}

static void format(const char *cluster)
{
	struct lun_header header = { .volume = 7, .name = "data1" };
	_cleanup_(lun_closep) struct lun *lun = NULL;

	snprintf(header.cluster, sizeof(header.cluster), "%s", cluster);
	CU_ASSERT_EQUAL_FATAL(open_disk("/sda", &lun), 0);
	CU_ASSERT_EQUAL(lun_format(lun, &header), 0);
}

static void test_content(void)
{
	_cleanup_(lun_closep) struct lun *lun = NULL;
	char root[FAKE_ROOT_SIZE];

	if (!tgtd_installed())
		return;
	tgtd_start(&arrays[0], SIZE, NULL, NULL);
	fake_root_make(root);
	/* As the kernel has a LUN by iSCSI: below its target, and that below the session. */
	fake_root_put(root, "sys/devices/session3/iscsi_session/session3/recovery_tmo", "120\n");
	fake_root_put(root, "sys/class/iscsi_connection/connection3:0/persistent_address",
		      "127.0.0.1\n");
	fake_root_put(root, "sys/class/net/lo/lower_eth0/x", "");
	fake_root_put(root, "sys/class/net/lo/lower_eth1/x", "");
	fake_root_put(root, "sys/devices/session3/target/lun/type", "0\n");
	fake_root_link(root, "sys/block/sda/device", "../../devices/session3/target/lun");
	put_disk(root, "sda", "naa.5000000000000001\n", "running\n");
	put(root, "sr0", "device/wwid", "naa.5000000000000009\n");
	put(root, "sr0", "device/type", "5\n");
	put(root, "sr0", "size", "2097151\n");
	check_one(root, WIRE__SEEN_LUN__CONTENT__EMPTY, "", 0);
	format(OURS);
	check_one(root, WIRE__SEEN_LUN__CONTENT__VOLUME, "volume data1", 7);
	format(THEIRS);
	check_one(root, WIRE__SEEN_LUN__CONTENT__FOREIGN, "volume data1 of cluster " THEIRS, 0);
	/* It is empty now, but a key is still registered. */
	CU_ASSERT_EQUAL_FATAL(open_disk("/sda", &lun), 0);
	format(OURS);
	CU_ASSERT_EQUAL(pr_register(lun_scsi(lun), reservation_key_make(THEIRS, 1, 1)), 0);
	check_one(root, WIRE__SEEN_LUN__CONTENT__FOREIGN, "has registered the key 0x", 7);
	fake_root_remove(root);
	tgtd_end(&arrays[0]);
}

static void test_hangs(void)
{
	char root[FAKE_ROOT_SIZE];
	Wire__Seen *seen;

	if (!tgtd_installed())
		return;
	tgtd_start(&arrays[0], SIZE, NULL, NULL);
	tgtd_start(&arrays[1], SIZE, NULL, NULL);
	fake_root_make(root);
	put_disk(root, "sda", "naa.5000000000000001\n", "running\n");
	put_disk(root, "sdb", "naa.5000000000000002\n", "running\n");
	put_disk(root, "sdc", "naa.5000000000000003\n", "transport-offline\n");
	tgtd_stall(&arrays[0], true);
	/* The other one has all the time that it needs on a machine that is busy. */
	for (uint64_t ms = SHORT_MS;; ms *= 2) {
		seen = look(root, ms);
		CU_ASSERT_EQUAL_FATAL(seen->n_luns, 3);
		if (seen->luns[1]->content == WIRE__SEEN_LUN__CONTENT__EMPTY || ms > LONG_MS)
			break;
		wire_free(seen);
	}
	CU_ASSERT_EQUAL(seen->luns[1]->content, WIRE__SEEN_LUN__CONTENT__EMPTY);
	CU_ASSERT_STRING_EQUAL(seen->luns[1]->model, "VIRTUAL-DISK");
	CU_ASSERT_EQUAL(seen->luns[1]->size_mib, 32);
	CU_ASSERT_EQUAL(seen->luns[0]->content, WIRE__SEEN_LUN__CONTENT__SILENT);
	CU_ASSERT_STRING_NOT_EQUAL(seen->luns[0]->what, "");
	CU_ASSERT_STRING_EQUAL(seen->luns[2]->what, "it has no working path");
	wire_free(seen);
	tgtd_stall(&arrays[0], false);
	fake_root_remove(root);
	tgtd_end(&arrays[0]);
	tgtd_end(&arrays[1]);
}

UNIT_MAIN("agents/volume/scan_luns", { "content", test_content }, { "hangs", test_hangs })
