/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/storage/persistent_reservation.h"

#include <endian.h>
#include <errno.h>
#include <string.h>

#include "base/mem.h"

enum {
	PR_IN = 0x5E,
	PR_OUT = 0x5F,
	MAINTENANCE_IN = 0xA3,
	IN_COMMANDS = 0x0C,
	IN_KEYS = 0,
	IN_HOLDER = 1,
	IN_CAPABILITIES = 2,
	OUT_REGISTER = 0,
	OUT_RESERVE = 1,
	OUT_CLEAR = 3,
	OUT_PREEMPT = 4,
	OUT_PREEMPT_AND_ABORT = 5,
	OUT_REGISTER_AND_IGNORE = 6,
	REGISTRANTS_ONLY = 5, /* the type; the scope, 0, is the unit */
	HEAD_SIZE = 8,
	ROUNDS_MAX = 3,
	/* A unit may wait for the half-sent writes of a dead node before it answers. */
	ABORT_MS = 15000,
};

static void put16(uint8_t *to, uint16_t value)
{
	value = htobe16(value);
	memcpy(to, &value, sizeof(value));
}

static void put64(uint8_t *to, uint64_t value)
{
	value = htobe64(value);
	memcpy(to, &value, sizeof(value));
}

static uint32_t get32(const uint8_t *from)
{
	uint32_t value;

	memcpy(&value, from, sizeof(value));
	return be32toh(value);
}

static uint64_t get64(const uint8_t *from)
{
	uint64_t value;

	memcpy(&value, from, sizeof(value));
	return be64toh(value);
}

/* ---------------------------------------------------------------- in */

static int pr_in(struct scsi *scsi, uint8_t action, uint8_t *ret, uint16_t size)
{
	struct scsi_command command = {
		.cdb = { PR_IN, action },
		.cdb_size = 10,
		.in = ret,
		.in_size = size,
	};

	put16(command.cdb + 7, size);
	memset(ret, 0, size);
	return scsi_run(scsi, &command, NULL);
}

int pr_read_keys(struct scsi *scsi, uint64_t *ret_keys, size_t max, size_t *ret_n,
		 uint32_t *ret_generation)
{
	enum { SIZE = HEAD_SIZE + PR_KEYS_MAX * 8 };
	_cleanup_(freep) uint8_t *data = mem_array(1, SIZE);
	size_t n, told;
	int r = pr_in(scsi, IN_KEYS, data, SIZE);

	if (r < 0)
		return r;
	n = get32(data + 4) / 8;
	told = n < PR_KEYS_MAX ? n : PR_KEYS_MAX;
	/* A key is never 0: the unit sent less than it announced. */
	for (size_t i = 0; i < told; i++)
		if (get64(data + HEAD_SIZE + i * 8) == 0)
			return -EIO;
	for (size_t i = 0; i < told && i < max; i++)
		ret_keys[i] = get64(data + HEAD_SIZE + i * 8);
	*ret_n = n;
	if (ret_generation)
		*ret_generation = get32(data);
	return 0;
}

int pr_read_holder(struct scsi *scsi, struct pr_holder *ret)
{
	uint8_t data[HEAD_SIZE + 16];
	int r = pr_in(scsi, IN_HOLDER, data, sizeof(data));

	if (r < 0)
		return r;
	*ret = (struct pr_holder){ 0 };
	if (get32(data + 4) >= 16) {
		ret->key = get64(data + 8);
		ret->type = data[21] & 0xF;
	}
	return 0;
}

/* SPC-4 6.14.4: PTPL_C, and then PTPL_A. */
int pr_read_lasts(struct scsi *scsi, bool *ret)
{
	uint8_t data[HEAD_SIZE];
	int r = pr_in(scsi, IN_CAPABILITIES, data, sizeof(data));

	if (r == 0 && (data[1] < HEAD_SIZE || !(data[2] & 1)))
		r = -EOPNOTSUPP;
	if (r == 0)
		*ret = data[3] & 1;
	return r;
}

/*
 * Reads the list of all commands: asked for a single one, tgt claims to know it, whatever the
 * action. Each entry has 8 bytes, and a flag for commands with actions.
 */
int pr_read_aborts(struct scsi *scsi, bool *ret)
{
	enum { SIZE = 8192, ONE = 8, HAS_ACTION = 1 };
	_cleanup_(freep) uint8_t *data = mem_array(1, SIZE);
	struct scsi_command command = {
		.cdb = { MAINTENANCE_IN, IN_COMMANDS },
		.cdb_size = 12,
		.in = data,
		.in_size = SIZE,
	};
	bool knows_any = false, aborts = false;
	size_t end;
	int r;

	put16(command.cdb + 8, SIZE);
	memset(data, 0, SIZE);
	r = scsi_run(scsi, &command, NULL);
	if (r < 0)
		return r;
	end = 4 + (size_t)get32(data);
	for (size_t at = 4; at + ONE <= end && at + ONE <= SIZE; at += ONE) {
		if (data[at] != PR_OUT || !(data[at + 5] & HAS_ACTION))
			continue;
		knows_any = true;
		aborts |= data[at + 3] == OUT_PREEMPT_AND_ABORT;
	}
	/* A command missing in this part of the list may be in the rest. */
	if (!knows_any || (!aborts && end > SIZE))
		return -EOPNOTSUPP;
	*ret = aborts;
	return 0;
}

/* ---------------------------------------------------------------- out */

static int pr_out_sensed(struct scsi *scsi, uint8_t action, uint64_t key, uint64_t other,
			 bool persist, struct scsi_sense *ret_sense)
{
	uint8_t list[24] = { 0 };
	const struct scsi_command command = {
		.cdb = { PR_OUT, action, REGISTRANTS_ONLY, 0, 0, 0, 0, 0, sizeof(list) },
		.cdb_size = 10,
		.out = list,
		.out_size = sizeof(list),
		.timeout_ms = action == OUT_PREEMPT_AND_ABORT ? ABORT_MS : 0,
	};

	put64(list, key);
	put64(list + 8, other);
	list[20] = persist; /* APTPL: survives a loss of power */
	return scsi_run(scsi, &command, ret_sense);
}

static int pr_out(struct scsi *scsi, uint8_t action, uint64_t key, uint64_t other, bool persist)
{
	return pr_out_sensed(scsi, action, key, other, persist, NULL);
}

/*
 * Units that cannot persist keys report that in several ways, and some have registered the key
 * nevertheless: LIO without its directory always answers 2/08. Only an answer of the unit, with
 * sense data, counts: after an error of the path, a second try without APTPL would switch
 * persistence off for all nodes.
 */
static int put_key(struct scsi *scsi, uint8_t action, uint64_t present, uint64_t key,
		   bool *ret_lasts)
{
	struct scsi_sense sense = { 0 };
	int r = -EIO;

	for (int i = 0; i < ROUNDS_MAX && r == -EIO; i++) {
		r = pr_out_sensed(scsi, action, present, key, true, &sense);
		if (r == -EIO && !sense.key)
			return r;
	}
	*ret_lasts = r == 0;
	return r == -EOPNOTSUPP || r == -ENOBUFS || r == -EIO
		       ? pr_out(scsi, action, present, key, false) : r;
}

/*
 * A command on a dead path may be carried out much later, after the node was cut off. So the first
 * one names the present key, and changes nothing if that is gone. The second one is only sent if
 * the first was answered.
 */
int pr_register_to_last(struct scsi *scsi, uint64_t key, bool *ret_lasts)
{
	int r = key ? put_key(scsi, OUT_REGISTER, key, key, ret_lasts) : -EBADE;

	return r == -EBADE ? put_key(scsi, OUT_REGISTER_AND_IGNORE, 0, key, ret_lasts) : r;
}

int pr_register(struct scsi *scsi, uint64_t key)
{
	bool lasts;

	return pr_register_to_last(scsi, key, &lasts);
}

int pr_join(struct scsi *scsi, uint64_t key)
{
	bool lasts;
	/* The first command changes nothing, as above. */
	int r = pr_has_key(scsi, key);

	return r == -EBADE ? put_key(scsi, OUT_REGISTER, 0, key, &lasts) : r;
}

int pr_has_key(struct scsi *scsi, uint64_t key)
{
	bool lasts;

	return put_key(scsi, OUT_REGISTER, key, key, &lasts);
}

int pr_leave(struct scsi *scsi, uint64_t key)
{
	int r = pr_out(scsi, OUT_REGISTER, key, 0, false);

	return r == -EBADE ? 0 : r;
}

int pr_reserve(struct scsi *scsi, uint64_t key)
{
	struct pr_holder holder;
	int r = pr_read_holder(scsi, &holder);

	if (r < 0 || holder.type == REGISTRANTS_ONLY)
		return r;
	r = pr_out(scsi, OUT_RESERVE, key, 0, false);
	if (r != -EBADE)
		return r;
	/*
	 * Another node was faster, the reservation has another type, or the key is not registered.
	 */
	r = pr_read_holder(scsi, &holder);
	if (r < 0 || holder.type == REGISTRANTS_ONLY)
		return r;
	return holder.type ? -EEXIST : -EBADE;
}

/* Whether the keys are registered by any path. */
static int find_keys(struct scsi *scsi, uint64_t key, uint64_t other, bool *ret_key,
		     bool *ret_other)
{
	_cleanup_(freep) uint64_t *keys = mem_new_array(uint64_t, PR_KEYS_MAX);
	size_t n;
	int r = pr_read_keys(scsi, keys, PR_KEYS_MAX, &n, NULL);

	if (r < 0)
		return r;
	if (n > PR_KEYS_MAX)
		return -EOVERFLOW;
	*ret_key = *ret_other = false;
	for (size_t i = 0; i < n; i++) {
		*ret_key |= keys[i] == key;
		*ret_other |= keys[i] == other;
	}
	return 0;
}

/* ---------------------------------------------------------------- cutting */

/*
 * Removes the victim's key and aborts its commands. A conflict is no answer yet: the victim's key
 * or our own is gone.
 */
static int pr_preempt_key(struct scsi *scsi, uint64_t key, uint64_t victim, bool *ret_no_abort)
{
	struct scsi_sense sense = { 0 };
	int r = pr_out_sensed(scsi, OUT_PREEMPT_AND_ABORT, key, victim, false, &sense);

	/* The key may be gone while its writes are not, and no later question would show them. */
	if (r == -ETIMEDOUT || r == -ENOTCONN || (r == -EIO && !sense.key))
		return scsi_reset(scsi) < 0 ? -EINPROGRESS : 0;
	if (r == -EOPNOTSUPP) {
		*ret_no_abort = true;
		r = pr_out(scsi, OUT_PREEMPT, key, victim, false);
	}
	return r == -EBADE ? 0 : r;
}

/* 0: cut off. -EAGAIN: not yet, but perhaps soon. */
static int verify_cut(struct scsi *scsi, uint64_t key, uint64_t victim)
{
	struct pr_holder holder;
	bool ours, theirs;
	int r = find_keys(scsi, key, victim, &ours, &theirs);

	if (r < 0)
		return r;
	if (!ours)
		return -EBADE;
	if (theirs)
		return -EAGAIN;
	r = pr_read_holder(scsi, &holder);
	return r < 0 ? r : holder.type == REGISTRANTS_ONLY ? 0 : -EAGAIN;
}

int pr_cut(struct scsi *scsi, uint64_t key, uint64_t victim, bool *ret_no_abort)
{
	bool no_abort = false;
	int r = -EINVAL;

	if (!key || !victim || key == victim)
		return r;
	for (int i = 0; i < ROUNDS_MAX; i++) {
		/* Without a reservation, a node without a key could write. */
		r = pr_reserve(scsi, key);
		if (r == 0)
			r = pr_preempt_key(scsi, key, victim, &no_abort);
		if (r == 0)
			r = verify_cut(scsi, key, victim);
		if (r != -EAGAIN)
			break;
	}
	/*
	 * The reset is also needed if the key was gone before: the node that removed it may have
	 * died before its reset, and a write that the unit has accepted would still be carried out.
	 */
	if (r == 0 && no_abort)
		r = scsi_reset(scsi);
	if (r == 0 && ret_no_abort)
		*ret_no_abort = no_abort;
	return r == -EAGAIN ? -EREMOTEIO : r;
}

int pr_clear(struct scsi *scsi, uint64_t key)
{
	size_t n;
	int r = pr_out(scsi, OUT_CLEAR, key, 0, false);

	if (r != -EBADE)
		return r;
	/* Our key is not registered: all is done if there is no other key. */
	r = pr_read_keys(scsi, NULL, 0, &n, NULL);
	return r < 0 ? r : n == 0 ? 0 : -EBADE;
}
