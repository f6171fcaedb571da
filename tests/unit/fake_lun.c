/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/unit/fake_lun.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <string.h>
#include <sys/mman.h>

#include "base/mem.h"

enum { GOOD = 0, CHECK = 0x02, CONFLICT = 0x18 };

struct way {
	struct fake_lun *lun;
	uint32_t nexus;
};

static uint64_t get(const uint8_t *from, size_t size)
{
	uint64_t value = 0;

	for (size_t i = 0; i < size; i++)
		value = value << 8 | from[i];
	return value;
}

static void put(uint8_t *to, size_t size, uint64_t value)
{
	for (size_t i = size; i > 0; i--, value >>= 8)
		to[i - 1] = (uint8_t)value;
}

/* Shared memory: changes by a forked process are visible to all. */
static void *share(size_t size)
{
	void *room = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	assert(room != MAP_FAILED);
	return room;
}

struct fake_lun *fake_lun_new(uint64_t size)
{
	struct fake_lun *lun = share(sizeof(*lun));

	lun->size = size;
	lun->data = share(size);
	return lun;
}

static void drop_held(struct fake_lun *lun, uint64_t nexuses)
{
	struct fake_write **at = &lun->held;

	while (*at) {
		struct fake_write *write = *at;

		if (!(nexuses >> write->nexus & 1)) {
			at = &write->next;
			continue;
		}
		*at = write->next;
		free(write->data);
		free(write);
	}
}

void fake_lun_free(struct fake_lun *lun)
{
	drop_held(lun, UINT64_MAX);
	munmap(lun->data, lun->size);
	munmap(lun, sizeof(*lun));
}

void fake_lun_attention(struct fake_lun *lun, uint32_t nexus, uint8_t code, uint8_t qualifier)
{
	struct fake_nexus *to = &lun->nexus[nexus];

	if (to->attentions_n < FAKE_ATTENTIONS)
		to->attentions[to->attentions_n++] = (struct scsi_sense){ 6, code, qualifier };
}

static int refuse(struct scsi_sense *ret, uint8_t code)
{
	*ret = (struct scsi_sense){ 5, code, 0 };
	return CHECK;
}

/* ---------------------------------------------------------------- reservations */

/* The nexus that keeps the registration of this one. */
static uint32_t registrant(const struct fake_lun *lun, uint32_t nexus)
{
	return nexus - nexus % (lun->habits.paths_of_key ?: 1);
}

static bool is_full(const struct fake_lun *lun)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < FAKE_NEXUSES; i++)
		n += lun->nexus[i].key != 0;
	return lun->habits.keys_max && n >= lun->habits.keys_max;
}

static void release(struct fake_lun *lun)
{
	lun->type = 0;
	lun->holder = 0;
}

static int register_key(struct fake_lun *lun, uint32_t nexus, uint64_t key)
{
	if (!key && lun->type && lun->holder == nexus) {
		release(lun);
		for (uint32_t i = 0; i < FAKE_NEXUSES; i++)
			if (i != nexus && lun->nexus[i].key)
				fake_lun_attention(lun, i, 0x2A, 0x04);
	}
	lun->nexus[nexus].key = key;
	lun->generation++;
	return GOOD;
}

static int reserve(struct fake_lun *lun, uint32_t nexus, uint8_t type)
{
	if (lun->type && (lun->holder != nexus || lun->type != type))
		return CONFLICT;
	lun->type = type;
	lun->holder = nexus;
	return GOOD;
}

static int clear(struct fake_lun *lun, uint32_t nexus)
{
	for (uint32_t i = 0; i < FAKE_NEXUSES; i++) {
		if (i != nexus && lun->nexus[i].key)
			fake_lun_attention(lun, i, 0x2A, 0x03);
		lun->nexus[i].key = 0;
	}
	release(lun);
	lun->generation++;
	return GOOD;
}

/* SPC-4 5.13.11.2: all that have the key lose it; if one of them was the holder, we are. */
static int preempt(struct fake_lun *lun, uint32_t nexus, uint64_t victim, uint8_t type, bool aborts)
{
	uint64_t victims = 0;

	for (uint32_t i = 0; i < FAKE_NEXUSES; i++)
		if (victim && lun->nexus[i].key == victim)
			victims |= UINT64_C(1) << i;
	if (!victims)
		return CONFLICT;
	if (lun->wrong_cut)
		return GOOD;
	for (uint32_t i = 0; i < FAKE_NEXUSES; i++) {
		if (!(victims >> i & 1) || i == nexus)
			continue;
		lun->nexus[i].key = 0;
		fake_lun_attention(lun, i, 0x2A, 0x05);
	}
	if (lun->type && victims >> lun->holder & 1) {
		lun->type = type;
		lun->holder = nexus;
	}
	if (aborts)
		drop_held(lun, victims);
	lun->generation++;
	return GOOD;
}

static int pr_out(struct fake_lun *lun, uint32_t nexus, const struct scsi_command *command,
		  struct scsi_sense *ret)
{
	const uint8_t *list = command->out;
	uint8_t action = command->cdb[1] & 0x1F, type = command->cdb[2] & 0xF;
	uint64_t key = get(list, 8), other = get(list + 8, 8), own = lun->nexus[nexus].key;

	assert(command->out_size == 24 && get(command->cdb + 5, 4) == 24);
	if (action == 0 && own != key)
		return CONFLICT;
	if (action == 0 || action == 6) {
		if (list[20] & 1 && lun->no_persist)
			return refuse(ret, 0x26);
		if (other && !own && is_full(lun))
			return refuse(ret, 0x55);
		lun->persists = list[20] & 1;
		return register_key(lun, nexus, other);
	}
	if (action == 5 && lun->no_abort)
		return refuse(ret, 0x24);
	if (!own || own != key)
		return CONFLICT;
	if (action == 5 && lun->habits.abort_ms > command->timeout_ms)
		return preempt(lun, nexus, other, type, false) == GOOD ? -ETIMEDOUT : CONFLICT;
	switch (action) {
	case 1:
		return reserve(lun, nexus, type);
	case 3:
		return clear(lun, nexus);
	case 4:
	case 5:
		return preempt(lun, nexus, other, type, action == 5);
	}
	return refuse(ret, 0x24);
}

static int pr_in(struct fake_lun *lun, const struct scsi_command *command, struct scsi_sense *ret)
{
	uint8_t data[8 + FAKE_NEXUSES * 8] = { 0 };
	size_t size = 8;

	put(data, 4, lun->generation);
	switch (command->cdb[1] & 0x1F) {
	case 0:
		for (uint32_t i = 0; i < FAKE_NEXUSES; i++)
			if (lun->nexus[i].key) {
				put(data + size, 8, lun->nexus[i].key);
				size += 8;
			}
		break;
	case 1:
		if (lun->type) {
			put(data + 8, 8, lun->nexus[lun->holder].key);
			data[21] = lun->type;
			size += 16;
		}
		break;
	case 2:
		put(data, 4, 8 << 16 | (lun->no_persist ? 0 : 1 << 8) | (lun->persists ? 1 : 0));
		memcpy(command->in, data, command->in_size < 8 ? command->in_size : 8);
		return GOOD;
	default:
		return refuse(ret, 0x24);
	}
	put(data + 4, 4, size - 8);
	memcpy(command->in, data, size < command->in_size ? size : command->in_size);
	return GOOD;
}

/* SPC-4 6.34: READ(16), which has no actions, and what there is of PERSISTENT RESERVE OUT. */
static int tell_commands(const struct fake_lun *lun, const struct scsi_command *command)
{
	uint8_t data[4 + 8 * 8] = { 0 };
	size_t size = 4;

	data[size] = 0x88;
	size += 8;
	for (uint8_t action = 0; action <= 6; action++) {
		if (action == 5 && lun->no_abort)
			continue;
		data[size] = 0x5F;
		data[size + 3] = action;
		data[size + 5] = 1;
		size += 8;
	}
	put(data, 4, size - 4);
	memcpy(command->in, data, size < command->in_size ? size : command->in_size);
	return GOOD;
}

/* ---------------------------------------------------------------- the medium */

static uint32_t block_size(const struct fake_lun *lun)
{
	return lun->habits.block ?: FAKE_BLOCK;
}

static void carry_out(struct fake_lun *lun, const struct fake_write *write)
{
	memcpy(lun->data + write->offset, write->data, write->size);
	lun->nexus[write->nexus].writes++;
}

static void settle(struct fake_lun *lun, uint64_t nexuses)
{
	for (struct fake_write *write = lun->held; write; write = write->next)
		if (nexuses >> write->nexus & 1)
			carry_out(lun, write);
	drop_held(lun, nexuses);
}

void fake_lun_settle(struct fake_lun *lun)
{
	settle(lun, UINT64_MAX);
}

static int write_blocks(struct fake_lun *lun, uint32_t nexus, const struct scsi_command *command,
			uint64_t offset)
{
	struct fake_write write = { nexus, offset, command->out_size,
				    (uint8_t *)(uintptr_t)command->out, NULL };

	if (lun->type && !lun->nexus[nexus].key && !lun->lets_all_write)
		return CONFLICT;
	if (!lun->nexus[nexus].hold) {
		carry_out(lun, &write);
		return GOOD;
	}
	write.data = mem_dup(command->out, command->out_size);
	write.next = lun->held;
	lun->held = mem_dup(&write, sizeof(write));
	return -ETIMEDOUT;
}

static int transfer(struct fake_lun *lun, uint32_t nexus, const struct scsi_command *command,
		    struct scsi_sense *ret)
{
	uint64_t offset = get(command->cdb + 2, 8) * block_size(lun);
	uint64_t size = get(command->cdb + 10, 4) * block_size(lun);

	assert(size == (command->out ? command->out_size : command->in_size));
	if (offset + size > lun->size)
		return refuse(ret, 0x21);
	if (lun->nexus[nexus].standby) {
		*ret = (struct scsi_sense){ 2, 0x04, 0x0B };
		return CHECK;
	}
	if (command->out)
		return write_blocks(lun, registrant(lun, nexus), command, offset);
	memcpy(command->in, lun->data + offset, size);
	return GOOD;
}

static int read_capacity(struct fake_lun *lun, const struct scsi_command *command)
{
	uint8_t data[32] = { 0 };

	put(data, 8, lun->size / block_size(lun) - 1);
	put(data + 8, 4, block_size(lun));
	memcpy(command->in, data,
	       sizeof(data) < command->in_size ? sizeof(data) : command->in_size);
	return GOOD;
}

/* ---------------------------------------------------------------- as a transport */

static int carry(struct fake_lun *lun, uint32_t nexus, const struct scsi_command *command,
		 struct scsi_sense *ret)
{
	switch (command->cdb[0]) {
	case 0x00:
		return GOOD;
	case 0x5E:
		return pr_in(lun, command, ret);
	case 0x5F:
		return pr_out(lun, registrant(lun, nexus), command, ret);
	case 0x88:
	case 0x8A:
		return transfer(lun, nexus, command, ret);
	case 0x9E:
		return read_capacity(lun, command);
	case 0xA3:
		return lun->no_list ? refuse(ret, 0x20) : tell_commands(lun, command);
	}
	return refuse(ret, 0x20);
}

static int run(void *context, const struct scsi_command *command, struct scsi_sense *ret)
{
	struct way *way = context;
	struct fake_lun *lun = way->lun;
	struct fake_nexus *nexus = &lun->nexus[way->nexus];
	int status;

	if (lun->before)
		lun->before(lun->context, way->nexus);
	lun->commands++;
	if (nexus->down)
		return -EIO;
	if (nexus->disturbed) {
		nexus->disturbed--;
		return -EIO;
	}
	/* An initiator ends what it has given up, before it sends something else. */
	settle(lun, UINT64_C(1) << way->nexus);
	if (nexus->attentions_n) {
		*ret = nexus->attentions[0];
		memmove(nexus->attentions, nexus->attentions + 1,
			--nexus->attentions_n * sizeof(nexus->attentions[0]));
		return scsi_judge(CHECK, ret);
	}
	status = carry(lun, way->nexus, command, ret);
	if (nexus->skip) {
		nexus->skip--;
	} else if (nexus->lose) {
		nexus->lose--;
		return -ETIMEDOUT;
	}
	return status < 0 ? status : scsi_judge((uint8_t)status, ret);
}

static int reset(void *context)
{
	struct way *way = context;
	struct fake_lun *lun = way->lun;

	if (lun->nexus[way->nexus].down || lun->nexus[way->nexus].no_reset)
		return -EIO;
	drop_held(lun, UINT64_MAX);
	for (uint32_t i = 0; i < FAKE_NEXUSES; i++)
		fake_lun_attention(lun, i, 0x29, 0x03);
	lun->resets++;
	return 0;
}

struct scsi *fake_lun_open(struct fake_lun *lun, uint32_t nexus)
{
	static const struct scsi_transport transport = { run, reset, free };
	const struct way way = { lun, nexus };

	assert(nexus < FAKE_NEXUSES);
	return scsi_new(&transport, mem_dup(&way, sizeof(way)));
}

void fake_lun_restart(struct fake_lun *lun)
{
	drop_held(lun, UINT64_MAX);
	for (uint32_t i = 0; i < FAKE_NEXUSES; i++) {
		if (lun->no_persist)
			lun->nexus[i].key = 0;
		fake_lun_attention(lun, i, 0x29, 0x01);
	}
	if (lun->no_persist) {
		release(lun);
		lun->generation = 0;
	}
}
