/* SPDX-License-Identifier: GPL-2.0-or-later */
//
// Fuzzes data read from a LUN: our records there, leases among whatever a table holds, and the
// sense data of a unit. The first byte chooses the kind; with its highest bit the checksum is made
// right.
//
// Covers: csv/lun_layout.c csv/vm_lease.c csv/storage/scsi.c
#include "tests/fuzz/fuzz.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/crc32c.h"
#include "base/mem.h"
#include "csv/lun_layout.h"
#include "csv/storage/scsi.h"
#include "csv/vm_lease.h"

#define CLUSTER "5c0ffee5-0000-4000-8000-00000000beef"
#define VM "0badcafe-1111-4222-8333-00000000f00d"

enum kind { HEADER, BEAT, CUTS, LEASE, TABLE, SENSE, WORD, KINDS };
enum { SEALED = 0x80, KEY = 5 };

static void check_error(int r)
{
	fuzz_must(r == 0 || r == -ENOENT || r == -EMEDIUMTYPE || r == -EBADMSG ||
			  r == -EPROTONOSUPPORT, "another error than promised");
}

static void try_header(const uint8_t *block)
{
	struct lun_header header = { .volume = 77 }, back = { 0 };
	uint8_t again[AREA_BLOCK];
	int r = lun_area_decode_header(block, &header);

	check_error(r);
	if (r < 0) {
		fuzz_must(header.volume == 77 && !header.name[0], "an output touched on failure");
		return;
	}
	fuzz_sentence(header.name, AREA_NAME_SIZE - 1, "a name");
	fuzz_must(lun_area_encode_header(&header, again) == 0, "decoded but cannot be encoded");
	fuzz_must(lun_area_decode_header(again, &back) == 0, "cannot be decoded again");
	fuzz_must(strcmp(header.cluster, back.cluster) == 0 && header.volume == back.volume &&
			  strcmp(header.name, back.name) == 0, "another header");
}

static void try_beat(const uint8_t *block)
{
	struct lun_heartbeat beat = { .node = 77 }, back = { 0 };
	uint8_t again[AREA_BLOCK];
	int r = lun_area_decode_beat(block, &beat);

	check_error(r);
	if (r < 0) {
		fuzz_must(beat.node == 77, "an output touched on failure");
		return;
	}
	lun_area_encode_beat(&beat, again);
	fuzz_must(lun_area_decode_beat(again, &back) == 0 && beat.node == back.node &&
			  beat.key == back.key && beat.time_ms == back.time_ms,
		  "another beat");
}

static void try_word(const uint8_t *block)
{
	struct mailbox_slot word = { .node = 77 }, back;
	uint8_t again[AREA_BLOCK];
	int r = lun_area_decode_slot(block, &word);

	check_error(r);
	if (r < 0) {
		fuzz_must(word.node == 77, "an output touched on failure");
		return;
	}
	fuzz_must(lun_area_encode_slot(&word, again) == 0, "decoded but cannot be encoded");
	fuzz_must(lun_area_decode_slot(again, &back) == 0 &&
			  memcmp(&word, &back, sizeof(word)) == 0,
		  "another word");
}

static void try_cuts(const uint8_t *block)
{
	struct lun_cuts cuts = { { 77 } }, back;
	uint8_t again[AREA_BLOCK];
	int r = lun_area_decode_cuts(block, &cuts);

	check_error(r);
	if (r < 0) {
		fuzz_must(cuts.keys[0] == 77, "an output touched on failure");
		return;
	}
	lun_area_encode_cuts(&cuts, again);
	fuzz_must(lun_area_decode_cuts(again, &back) == 0 &&
			  memcmp(&cuts, &back, sizeof(cuts)) == 0,
		  "other cuts");
}

static void try_lease(const uint8_t *record)
{
	struct lun_vm_lease lease = { .node = 77 };
	uint8_t again[AREA_LEASE_SIZE];
	int r = lun_area_decode_lease(record, &lease);

	check_error(r);
	if (r < 0) {
		fuzz_must(lease.node == 77, "an output touched on failure");
		return;
	}
	fuzz_must(lun_area_encode_lease(&lease, again) == 0, "decoded but cannot be encoded");
	fuzz_must(memcmp(record, again, sizeof(again)) == 0, "another lease");
}

/* The records of the input one after the other; what is found must be what was asked for. */
static void try_table(const uint8_t *data, size_t size)
{
	static const uint64_t keys[] = { KEY };
	_cleanup_(freep) uint8_t *table = mem_array(1, AREA_TABLE_SIZE);
	struct lun_vm_lease lease = { 0 };
	size_t place = AREA_LEASES;
	int r;

	memcpy(table, data, size < AREA_TABLE_SIZE ? size : AREA_TABLE_SIZE);
	r = vm_lease_find(table, 3, VM, (struct vm_lease_keys){ keys, 1 }, &lease);
	fuzz_must(r == 0 || r == -ENOENT || r == -EBADMSG, "another error than promised");
	if (r == 0)
		fuzz_must(lease.node == 3 && lease.key == KEY && strcmp(lease.vm, VM) == 0,
			  "another lease than was asked for");
	if (r != -ENOENT)
		fuzz_must(vm_lease_place(table, VM, &place) == 0 && place < AREA_LEASES,
			  "found, but nowhere");
	if (vm_lease_free_place(table, KEY, &place) == 0)
		fuzz_must(place < AREA_LEASES, "a place outside of the table");
}

static void try_sense(const uint8_t *data, size_t size)
{
	struct scsi_sense sense;

	scsi_decode_sense(data, size, &sense);
	fuzz_must(sense.key < 16, "no sense key");
	fuzz_must(scsi_judge(2, &sense) <= 0, "an error that is none");
}

/* As every record has it: the checksum of what follows byte 8, at 4. */
static void seal(uint8_t *record, size_t size)
{
	uint32_t crc = crc32c(record + 8, size - 8);

	for (size_t i = 0; i < 4; i++)
		record[4 + i] = (uint8_t)(crc >> (8 * i));
}

const unsigned int fuzz_rounds = 20000;

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t block[AREA_BLOCK] = { 0 };
	enum kind kind;

	if (size == 0)
		return 0;
	kind = (data[0] & ~SEALED) % KINDS;
	memcpy(block, data + 1, size - 1 < AREA_BLOCK ? size - 1 : AREA_BLOCK);
	if (data[0] & SEALED)
		seal(block, kind == LEASE || kind == TABLE ? AREA_LEASE_SIZE : AREA_BLOCK);
	if (kind == HEADER)
		try_header(block);
	else if (kind == BEAT)
		try_beat(block);
	else if (kind == CUTS)
		try_cuts(block);
	else if (kind == LEASE)
		try_lease(block);
	else if (kind == TABLE)
		try_table(block, sizeof(block));
	else if (kind == WORD)
		try_word(block);
	else
		try_sense(data + 1, size - 1);
	return 0;
}

bool fuzz_seed(unsigned int n, struct buf *out)
{
	static const struct lun_header header = { CLUSTER, 7, "data1" };
	static const struct lun_heartbeat beat = { 3, KEY, 9, 11, 13 };
	static const struct lun_vm_lease lease = { VM, 3, KEY, 5 };
	static const struct lun_cuts cuts = { { KEY } };
	static const struct mailbox_slot word = { CLUSTER, 3, 5, { 1, 2, 3, 4, 5 } };
	static const uint8_t sense[18] = { 0x70, 0, 6, 0, 0, 0, 0, 10, 0, 0, 0, 0, 0x2A, 5 };
	uint8_t block[AREA_BLOCK] = { 0 };
	size_t size = 300;

	if (n >= KINDS)
		return false;
	if (n == HEADER)
		lun_area_encode_header(&header, block);
	else if (n == BEAT)
		lun_area_encode_beat(&beat, block);
	else if (n == CUTS)
		lun_area_encode_cuts(&cuts, block);
	else if (n == WORD)
		lun_area_encode_slot(&word, block);
	else if (n == SENSE)
		memcpy(block, sense, size = sizeof(sense));
	else
		lun_area_encode_lease(&lease, block);
	buf_append_byte(out, (uint8_t)(n | SEALED));
	buf_append(out, block, size);
	return true;
}
