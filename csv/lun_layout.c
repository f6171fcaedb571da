/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/lun_layout.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <stdbool.h>
#include <string.h>

#include "base/crc32c.h"

/* Each record: its magic, the checksum of the rest, and the rest. */
enum { SLOTS_AT = 3 << 19, CUTS_AT = 2 << 20, CLAIMS_AT = 5 << 19 };
enum { MAGIC_SIZE = 4, CRC_AT = 4, BODY_AT = 8, UUID_LEN = AREA_UUID_SIZE - 1, VERSION = 1 };

static const char header_magic[] = "CSVH", heartbeat_magic[] = "CSVB", claim_magic[] = "CSVQ";
static const char cuts_magic[] = "CSVC", lease_magic[] = "CSVL", slot_magic[] = "CSVW";

static_assert(BODY_AT + UUID_LEN + 4 + 8 + 8 == AREA_LEASE_SIZE, "a lease fills its record");
static_assert(AREA_HEADER + (AREA_NODES + 1) * AREA_BLOCK <= SLOTS_AT, "heartbeats fit");
static_assert(SLOTS_AT + (AREA_NODES + 1) * AREA_BLOCK <= CUTS_AT, "words fit");
static_assert(BODY_AT + 8 + UUID_LEN + AREA_MESSAGE_MAX <= AREA_BLOCK, "a word fits its block");
static_assert(CUTS_AT + (AREA_NODES + 1) * AREA_BLOCK <= CLAIMS_AT, "cuts fit");
static_assert(CLAIMS_AT + AREA_NODES * AREA_CLAIM_COPIES * AREA_BLOCK <= AREA_SIZE / 2,
	      "claims fit");
static_assert(AREA_SIZE / 2 + AREA_NODES * AREA_TABLE_SIZE == AREA_SIZE, "leases fit");

uint64_t lun_area_beat_offset(uint32_t node)
{
	assert(node >= 1 && node <= AREA_NODES);
	return AREA_HEADER + (uint64_t)node * AREA_BLOCK;
}

uint64_t lun_area_slot_offset(uint32_t node)
{
	assert(node >= 1 && node <= AREA_NODES);
	return SLOTS_AT + (uint64_t)node * AREA_BLOCK;
}

uint64_t lun_area_cuts_offset(uint32_t node)
{
	assert(node >= 1 && node <= AREA_NODES);
	return CUTS_AT + (uint64_t)node * AREA_BLOCK;
}

uint64_t lun_area_claim_offset(uint32_t node)
{
	assert(node >= 1 && node <= AREA_NODES);
	return CLAIMS_AT + (uint64_t)(node - 1) * AREA_CLAIM_COPIES * AREA_BLOCK;
}

uint64_t lun_area_table_offset(uint32_t node)
{
	assert(node >= 1 && node <= AREA_NODES);
	return AREA_SIZE / 2 + (uint64_t)(node - 1) * AREA_TABLE_SIZE;
}

/* ---------------------------------------------------------------- pieces */

static uint8_t *put32(uint8_t *to, uint32_t value)
{
	value = htole32(value);
	memcpy(to, &value, sizeof(value));
	return to + sizeof(value);
}

static uint8_t *put64(uint8_t *to, uint64_t value)
{
	value = htole64(value);
	memcpy(to, &value, sizeof(value));
	return to + sizeof(value);
}

static uint32_t get32(const uint8_t *from)
{
	uint32_t value;

	memcpy(&value, from, sizeof(value));
	return le32toh(value);
}

static uint64_t get64(const uint8_t *from)
{
	uint64_t value;

	memcpy(&value, from, sizeof(value));
	return le64toh(value);
}

/* 8-4-4-4-12 hexadecimal digits. */
static bool is_valid_uuid(const char *uuid, size_t len)
{
	if (len != UUID_LEN)
		return false;
	for (size_t i = 0; i < len; i++) {
		bool dash = i == 8 || i == 13 || i == 18 || i == 23;

		if (dash ? uuid[i] != '-' : !uuid[i] || !strchr("0123456789abcdef", uuid[i]))
			return false;
	}
	return true;
}

/* Printable ASCII, because messages show it, padded with zeros. */
static bool is_valid_name(const char name[AREA_NAME_SIZE])
{
	size_t len = strnlen(name, AREA_NAME_SIZE);

	for (size_t i = 0; i < len; i++)
		if (name[i] <= ' ' || name[i] > '~')
			return false;
	return len > 0 && len < AREA_NAME_SIZE;
}

static void record_seal(uint8_t *record, size_t size, const char *magic)
{
	memcpy(record, magic, MAGIC_SIZE);
	put32(record + CRC_AT, crc32c(record + BODY_AT, size - BODY_AT));
}

static int record_open(const uint8_t *record, size_t size, const char *magic)
{
	if (record[0] == 0 && memcmp(record, record + 1, size - 1) == 0)
		return -ENOENT;
	if (memcmp(record, magic, MAGIC_SIZE) != 0)
		return -EMEDIUMTYPE;
	if (get32(record + CRC_AT) != crc32c(record + BODY_AT, size - BODY_AT))
		return -EBADMSG;
	return 0;
}

/* ---------------------------------------------------------------- records */

int lun_area_encode_header(const struct lun_header *header, uint8_t ret[AREA_BLOCK])
{
	uint8_t *to = ret + BODY_AT;

	if (!is_valid_uuid(header->cluster, strnlen(header->cluster, AREA_UUID_SIZE)) ||
	    !is_valid_name(header->name))
		return -EINVAL;
	memset(ret, 0, AREA_BLOCK);
	to = put32(to, VERSION);
	to = put64(to, header->volume);
	memcpy(to, header->cluster, UUID_LEN);
	memcpy(to + UUID_LEN, header->name, strlen(header->name));
	record_seal(ret, AREA_BLOCK, header_magic);
	return 0;
}

int lun_area_decode_header(const uint8_t block[AREA_BLOCK], struct lun_header *ret)
{
	const uint8_t *from = block + BODY_AT;
	struct lun_header header = { 0 };
	int r = record_open(block, AREA_BLOCK, header_magic);

	if (r < 0)
		return r;
	if (get32(from) != VERSION)
		return -EPROTONOSUPPORT;
	header.volume = get64(from + 4);
	memcpy(header.cluster, from + 12, UUID_LEN);
	memcpy(header.name, from + 12 + UUID_LEN, AREA_NAME_SIZE);
	if (!is_valid_uuid(header.cluster, strlen(header.cluster)) || !is_valid_name(header.name))
		return -EBADMSG;
	*ret = header;
	return 0;
}

void lun_area_encode_beat(const struct lun_heartbeat *heartbeat, uint8_t ret[AREA_BLOCK])
{
	uint8_t *to = ret + BODY_AT;

	memset(ret, 0, AREA_BLOCK);
	to = put32(to, heartbeat->node);
	to = put64(to, heartbeat->key);
	to = put64(to, heartbeat->counter);
	to = put64(to, heartbeat->boot);
	put64(to, heartbeat->time_ms);
	record_seal(ret, AREA_BLOCK, heartbeat_magic);
}

int lun_area_decode_beat(const uint8_t block[AREA_BLOCK], struct lun_heartbeat *ret)
{
	const uint8_t *from = block + BODY_AT;
	int r = record_open(block, AREA_BLOCK, heartbeat_magic);

	if (r < 0)
		return r;
	*ret = (struct lun_heartbeat){
		.node = get32(from),
		.key = get64(from + 4),
		.counter = get64(from + 12),
		.boot = get64(from + 20),
		.time_ms = get64(from + 28),
	};
	return 0;
}

int lun_area_encode_slot(const struct mailbox_slot *slot, uint8_t ret[AREA_BLOCK])
{
	uint8_t *to = ret + BODY_AT;

	if (!is_valid_uuid(slot->cluster, strnlen(slot->cluster, AREA_UUID_SIZE)) ||
	    slot->size > AREA_MESSAGE_MAX)
		return -EINVAL;
	memset(ret, 0, AREA_BLOCK);
	to = put32(to, slot->node);
	to = put32(to, slot->size);
	memcpy(to, slot->cluster, UUID_LEN);
	memcpy(to + UUID_LEN, slot->data, slot->size);
	record_seal(ret, AREA_BLOCK, slot_magic);
	return 0;
}

int lun_area_decode_slot(const uint8_t block[AREA_BLOCK], struct mailbox_slot *ret)
{
	const uint8_t *from = block + BODY_AT;
	struct mailbox_slot slot = { 0 };
	int r = record_open(block, AREA_BLOCK, slot_magic);

	if (r < 0)
		return r;
	slot.node = get32(from);
	slot.size = get32(from + 4);
	memcpy(slot.cluster, from + 8, UUID_LEN);
	if (!is_valid_uuid(slot.cluster, strlen(slot.cluster)) || slot.size > AREA_MESSAGE_MAX)
		return -EBADMSG;
	memcpy(slot.data, from + 8 + UUID_LEN, slot.size);
	*ret = slot;
	return 0;
}

void lun_area_encode_cuts(const struct lun_cuts *cuts, uint8_t ret[AREA_BLOCK])
{
	uint8_t *to = ret + BODY_AT;

	memset(ret, 0, AREA_BLOCK);
	for (size_t i = 0; i < AREA_NODES; i++)
		to = put64(to, cuts->keys[i]);
	record_seal(ret, AREA_BLOCK, cuts_magic);
}

int lun_area_decode_cuts(const uint8_t block[AREA_BLOCK], struct lun_cuts *ret)
{
	int r = record_open(block, AREA_BLOCK, cuts_magic);

	for (size_t i = 0; r == 0 && i < AREA_NODES; i++)
		ret->keys[i] = get64(block + BODY_AT + i * 8);
	return r;
}

int lun_area_encode_claim(const struct lun_witness_claim *claim, uint8_t ret[AREA_BLOCK])
{
	if (strnlen(claim->cluster, AREA_UUID_SIZE) != UUID_LEN)
		return -EINVAL;
	memset(ret, 0, AREA_BLOCK);
	memcpy(put64(ret + BODY_AT, claim->epoch), claim->cluster, UUID_LEN);
	record_seal(ret, AREA_BLOCK, claim_magic);
	return 0;
}

int lun_area_decode_claim(const uint8_t block[AREA_BLOCK], struct lun_witness_claim *ret)
{
	int r = record_open(block, AREA_BLOCK, claim_magic);

	if (r < 0)
		return r;
	*ret = (struct lun_witness_claim){ .epoch = get64(block + BODY_AT) };
	memcpy(ret->cluster, block + BODY_AT + sizeof(ret->epoch), UUID_LEN);
	return 0;
}

int lun_area_encode_lease(const struct lun_vm_lease *lease, uint8_t ret[AREA_LEASE_SIZE])
{
	uint8_t *to = ret + BODY_AT;

	if (!is_valid_uuid(lease->vm, strnlen(lease->vm, AREA_UUID_SIZE)))
		return -EINVAL;
	memcpy(to, lease->vm, UUID_LEN);
	to = put32(to + UUID_LEN, lease->node);
	to = put64(to, lease->key);
	put64(to, lease->generation);
	record_seal(ret, AREA_LEASE_SIZE, lease_magic);
	return 0;
}

int lun_area_decode_lease(const uint8_t record[AREA_LEASE_SIZE], struct lun_vm_lease *ret)
{
	const uint8_t *from = record + BODY_AT;
	struct lun_vm_lease lease = { 0 };
	int r = record_open(record, AREA_LEASE_SIZE, lease_magic);

	if (r < 0)
		return r;
	memcpy(lease.vm, from, UUID_LEN);
	if (!is_valid_uuid(lease.vm, strlen(lease.vm)))
		return -EBADMSG;
	lease.node = get32(from + UUID_LEN);
	lease.key = get64(from + UUID_LEN + 4);
	lease.generation = get64(from + UUID_LEN + 12);
	*ret = lease;
	return 0;
}
