/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the places and encodings of our records on a LUN. */
#include "csv/lun_layout.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "tests/unit/unit.h"

#define CLUSTER "5c0ffee5-0000-4000-8000-00000000beef"
#define VM "0badcafe-1111-4222-8333-00000000f00d"

static const struct lun_header header = { CLUSTER, 7, "data1" };
static const struct lun_heartbeat beat = { 3, UINT64_C(0xC500000000030001), 9, 11, 13 };
static const struct lun_vm_lease lease = { VM, 3, UINT64_C(0xC500000000030001), 5 };

static void test_places(void)
{
	CU_ASSERT_EQUAL(lun_area_beat_offset(1), (1 << 20) + 4096);
	CU_ASSERT_EQUAL(lun_area_table_offset(1), 4 << 20);
	CU_ASSERT_EQUAL(lun_area_table_offset(AREA_NODES) + AREA_TABLE_SIZE, AREA_SIZE);
	CU_ASSERT_TRUE(lun_area_beat_offset(AREA_NODES) + AREA_BLOCK <= lun_area_slot_offset(1));
	CU_ASSERT_TRUE(lun_area_slot_offset(AREA_NODES) + AREA_BLOCK <= lun_area_cuts_offset(1));
	CU_ASSERT_TRUE(lun_area_cuts_offset(AREA_NODES) + AREA_BLOCK <= lun_area_table_offset(1));
}

static void test_header(void)
{
	uint8_t block[AREA_BLOCK] = { 0 };
	struct lun_header back = { 0 }, wrong = header;

	CU_ASSERT_EQUAL(lun_area_decode_header(block, &back), -ENOENT);
	CU_ASSERT_EQUAL(lun_area_encode_header(&header, block), 0);
	CU_ASSERT_EQUAL(lun_area_decode_header(block, &back), 0);
	CU_ASSERT_STRING_EQUAL(back.cluster, CLUSTER);
	CU_ASSERT_STRING_EQUAL(back.name, "data1");
	CU_ASSERT_EQUAL(back.volume, 7);

	wrong.cluster[4] = 'X';
	CU_ASSERT_EQUAL(lun_area_encode_header(&wrong, block), -EINVAL);
	wrong = header;
	wrong.name[0] = '\n';
	CU_ASSERT_EQUAL(lun_area_encode_header(&wrong, block), -EINVAL);
	memset(wrong.name, 'a', sizeof(wrong.name));
	CU_ASSERT_EQUAL(lun_area_encode_header(&wrong, block), -EINVAL);
	wrong.name[0] = 0;
	CU_ASSERT_EQUAL(lun_area_encode_header(&wrong, block), -EINVAL);
	CU_ASSERT_EQUAL(lun_area_decode_header(block, &back), 0);
}

static void test_heartbeat(void)
{
	uint8_t block[AREA_BLOCK] = { 0 };
	struct lun_heartbeat back = { 0 };

	CU_ASSERT_EQUAL(lun_area_decode_beat(block, &back), -ENOENT);
	lun_area_encode_beat(&beat, block);
	CU_ASSERT_EQUAL(lun_area_decode_beat(block, &back), 0);
	CU_ASSERT_EQUAL(back.node, 3);
	CU_ASSERT_EQUAL(back.key, beat.key);
	CU_ASSERT_EQUAL(back.counter, 9);
	CU_ASSERT_EQUAL(back.boot, 11);
	CU_ASSERT_EQUAL(back.time_ms, 13);
}

static void test_mailbox(void)
{
	struct mailbox_slot word = { CLUSTER, 64, AREA_MESSAGE_MAX, { 0 } }, back;
	uint8_t block[AREA_BLOCK] = { 0 };

	memset(word.data, 0xAB, sizeof(word.data));
	CU_ASSERT_EQUAL(lun_area_decode_slot(block, &back), -ENOENT);
	CU_ASSERT_EQUAL(lun_area_encode_slot(&word, block), 0);
	CU_ASSERT_EQUAL(lun_area_decode_slot(block, &back), 0);
	CU_ASSERT_EQUAL(memcmp(&word, &back, sizeof(word)), 0);
	block[AREA_BLOCK / 2] ^= 1;
	CU_ASSERT_EQUAL(lun_area_decode_slot(block, &back), -EBADMSG);
	word.size++;
	CU_ASSERT_EQUAL(lun_area_encode_slot(&word, block), -EINVAL);
	word.size = 1;
	word.cluster[0] = 'X';
	CU_ASSERT_EQUAL(lun_area_encode_slot(&word, block), -EINVAL);
}

static void test_cuts(void)
{
	struct lun_cuts cuts = { { 1, [AREA_NODES - 1] = 64 } }, back;
	uint8_t block[AREA_BLOCK] = { 0 };

	CU_ASSERT_EQUAL(lun_area_decode_cuts(block, &back), -ENOENT);
	lun_area_encode_cuts(&cuts, block);
	CU_ASSERT_EQUAL(lun_area_decode_cuts(block, &back), 0);
	CU_ASSERT_EQUAL(memcmp(&cuts, &back, sizeof(cuts)), 0);
	block[100] = 1;
	CU_ASSERT_EQUAL(lun_area_decode_cuts(block, &back), -EBADMSG);
}

static void test_lease(void)
{
	uint8_t record[AREA_LEASE_SIZE] = { 0 };
	struct lun_vm_lease back = { 0 }, wrong = lease;

	CU_ASSERT_EQUAL(lun_area_decode_lease(record, &back), -ENOENT);
	CU_ASSERT_EQUAL(lun_area_encode_lease(&lease, record), 0);
	CU_ASSERT_EQUAL(lun_area_decode_lease(record, &back), 0);
	CU_ASSERT_STRING_EQUAL(back.vm, VM);
	CU_ASSERT_EQUAL(back.node, 3);
	CU_ASSERT_EQUAL(back.key, lease.key);
	CU_ASSERT_EQUAL(back.generation, 5);
	wrong.vm[35] = 0;
	CU_ASSERT_EQUAL(lun_area_encode_lease(&wrong, record), -EINVAL);
	wrong.vm[35] = 'F';
	CU_ASSERT_EQUAL(lun_area_encode_lease(&wrong, record), -EINVAL);
}

/* Every bit that changes is seen, and every part that an old record shows through. */
static void test_damage(void)
{
	uint8_t block[AREA_BLOCK], record[AREA_LEASE_SIZE], old[AREA_LEASE_SIZE];
	struct lun_vm_lease back = { .generation = 77 }, other = lease;
	struct lun_heartbeat back_beat;

	lun_area_encode_lease(&lease, record);
	for (size_t bit = 0; bit < AREA_LEASE_SIZE * 8; bit++) {
		int r;

		record[bit / 8] ^= (uint8_t)(1 << bit % 8);
		r = lun_area_decode_lease(record, &back);
		CU_ASSERT_EQUAL(r, bit < 32 ? -EMEDIUMTYPE : -EBADMSG);
		record[bit / 8] ^= (uint8_t)(1 << bit % 8);
	}
	CU_ASSERT_EQUAL(back.generation, 77);

	memset(other.vm, '1', 8);
	other.generation++;
	lun_area_encode_lease(&other, old);
	for (size_t torn = 13; torn < AREA_LEASE_SIZE - 8; torn++) {
		memcpy(old, record, torn);
		CU_ASSERT_EQUAL(lun_area_decode_lease(old, &back), -EBADMSG);
	}

	lun_area_encode_beat(&beat, block);
	block[AREA_BLOCK - 1] = 1;
	CU_ASSERT_EQUAL(lun_area_decode_beat(block, &back_beat), -EBADMSG);
	memset(block, 0xFF, sizeof(block));
	CU_ASSERT_EQUAL(lun_area_decode_beat(block, &back_beat), -EMEDIUMTYPE);
}

/* Data already on LUNs must stay readable. */
static void test_form(void)
{
	static const char form[] = "4353564c8255de91"
				   "30626164636166652d313131312d343232322d383333332d"
				   "303030303030303066303064"
				   "0300000001000300000000c50500000000000000";
	uint8_t record[AREA_LEASE_SIZE];
	char text[2 * AREA_LEASE_SIZE + 1] = "";

	lun_area_encode_lease(&lease, record);
	for (size_t i = 0; i < sizeof(record); i++)
		snprintf(text + 2 * i, 3, "%02x", record[i]);
	CU_ASSERT_STRING_EQUAL(text, form);
}

UNIT_MAIN("csv/lun_layout", { "places", test_places }, { "header", test_header },
	  { "heartbeat", test_heartbeat }, { "mailbox", test_mailbox }, { "cuts", test_cuts },
	  { "lease", test_lease }, { "damage", test_damage }, { "form", test_form })
