/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Leases on a LUN. A node writes into its own table only, and looks at those of the nodes whose
 * keys are registered. The order makes it safe: own record, then keys, then the others' records.
 */
#include <errno.h>
#include <string.h>

#include "base/mem.h"
#include "csv/driver/lun_private.h"
#include "csv/reservation_key.h"
#include "csv/storage/persistent_reservation.h"
#include "csv/vm_lease.h"

static uint64_t bit_of(uint32_t node)
{
	return node >= 1 && node <= AREA_NODES ? UINT64_C(1) << (node - 1) : 0;
}

/* The registered and the admitted keys, for the caller to free. */
static int read_keys(struct lun *lun, const struct lun_node *who, uint64_t **ret, size_t *ret_n)
{
	_cleanup_(freep) uint64_t *keys = mem_new_array(uint64_t, PR_KEYS_MAX + who->admitted_n);
	struct pr_holder holder;
	bool registered = false;
	size_t n;
	int r = pr_read_keys(lun_scsi(lun), keys, PR_KEYS_MAX, &n, NULL);

	if (r == 0)
		r = pr_read_holder(lun_scsi(lun), &holder);
	if (r < 0)
		return r;
	if (n > PR_KEYS_MAX)
		return -EOVERFLOW;
	if (!holder.type)
		return -EAGAIN;
	for (size_t i = 0; i < n; i++)
		registered |= keys[i] == who->key;
	if (!registered)
		return -EBADE;
	if (who->admitted_n)
		memcpy(keys + n, who->admitted, who->admitted_n * sizeof(*keys));
	*ret = steal_ptr(keys);
	*ret_n = n + who->admitted_n;
	return 0;
}

/* The nodes of these keys. */
static uint64_t nodes_of_keys(struct vm_lease_keys keys)
{
	uint64_t nodes = 0;

	for (size_t i = 0; i < keys.n; i++)
		nodes |= bit_of(reservation_key_node(keys.keys[i]));
	return nodes;
}

/*
 * The first valid lease of the VM; with mine, the first one that forbids mine. -ENOENT: none. The
 * keys are read first: a node that registers later also looks later.
 */
static int find_lease(struct lun *lun, const struct lun_node *who, const char *vm,
		      const struct lun_vm_lease *mine, uint32_t from, struct lun_vm_lease *ret)
{
	_cleanup_(freep) uint8_t *table = mem_array(1, AREA_TABLE_SIZE);
	_cleanup_(freep) uint64_t *read = NULL;
	struct vm_lease_keys keys;
	uint64_t nodes;
	int r = read_keys(lun, who, &read, &keys.n);

	if (r < 0)
		return r;
	keys.keys = read;
	nodes = nodes_of_keys(keys);
	r = -ENOENT;
	for (uint32_t node = 1; node <= AREA_NODES && r == -ENOENT; node++) {
		if (!(nodes & bit_of(node)))
			continue;
		r = lun_read(lun, lun_area_table_offset(node), table, AREA_TABLE_SIZE);
		if (r == 0)
			r = mine ? vm_lease_find_rival(table, node, mine, from, keys, ret)
				 : vm_lease_find(table, node, vm, keys, ret);
	}
	return r;
}

int lun_read_lease(struct lun *lun, const struct lun_node *who, const char *vm,
		   struct lun_vm_lease *ret)
{
	return find_lease(lun, who, vm, NULL, 0, ret);
}

/* ---------------------------------------------------------------- the node's own table */

/* Writes one record with its whole block. */
static int write_record(struct lun *lun, uint32_t node, const uint8_t *table, size_t place,
			const uint8_t record[AREA_LEASE_SIZE])
{
	size_t at = place * AREA_LEASE_SIZE, start = at / AREA_BLOCK * AREA_BLOCK;
	uint8_t block[AREA_BLOCK];

	memcpy(block, table + start, sizeof(block));
	memcpy(block + at - start, record, AREA_LEASE_SIZE);
	return lun_write(lun, lun_area_table_offset(node) + start, block, sizeof(block));
}

/* Looks for leases of other nodes before and after it writes the record. */
static int take_lease(struct lun *lun, const struct lun_node *who, const struct lun_vm_lease *mine,
		      uint32_t from, struct lun_vm_lease *ret_other)
{
	_cleanup_(freep) uint8_t *table = mem_array(1, AREA_TABLE_SIZE);
	uint8_t record[AREA_LEASE_SIZE];
	size_t place;
	int undone, r = lun_area_encode_lease(mine, record);

	if (r == 0)
		r = find_lease(lun, who, mine->vm, mine, from, ret_other);
	if (r != -ENOENT)
		return r == 0 ? -EBUSY : r;
	r = lun_read(lun, lun_area_table_offset(who->node), table, AREA_TABLE_SIZE);
	if (r == 0 && vm_lease_place(table, mine->vm, &place) < 0)
		r = vm_lease_free_place(table, mine->key, &place);
	if (r == 0)
		r = write_record(lun, who->node, table, place, record);
	if (r < 0)
		return r;
	r = find_lease(lun, who, mine->vm, mine, from, ret_other);
	if (r == -ENOENT)
		return 0;
	/* The old record is restored: a node that had the lease keeps it. */
	undone = write_record(lun, who->node, table, place, table + place * AREA_LEASE_SIZE);
	return undone < 0 ? undone : r == 0 ? -EBUSY : r;
}

int lun_take_lease(struct lun *lun, const struct lun_node *who, const char *vm, uint64_t generation,
		   uint32_t from, struct lun_vm_lease *ret_other)
{
	struct lun_vm_lease mine = { .node = who->node, .key = who->key, .generation = generation };
	struct lun_vm_lease other = { 0 };
	uint64_t table;
	int r;

	if (!bit_of(who->node) || reservation_key_node(who->key) != who->node ||
	    strlen(vm) >= sizeof(mine.vm))
		return -EINVAL;
	memcpy(mine.vm, vm, strlen(vm));
	table = lun_area_table_offset(who->node);
	r = lun_lock(lun, table, AREA_TABLE_SIZE, true);
	if (r < 0)
		return r;
	r = take_lease(lun, who, &mine, from, &other);
	lun_lock(lun, table, AREA_TABLE_SIZE, false);
	if (r == -EBUSY)
		*ret_other = other;
	return r;
}

static bool is_claimed(const uint8_t record[AREA_LEASE_SIZE], const struct vm_lease_claim *claims,
		       size_t n)
{
	struct lun_vm_lease lease;

	for (size_t i = 0; lun_area_decode_lease(record, &lease) == 0 && i < n; i++)
		if (strcmp(claims[i].uuid, lease.vm) == 0)
			return true;
	return false;
}

/* Also drops damaged records, and those with an old key. */
static int drop_others(struct lun *lun, uint32_t node, const struct vm_lease_claim *claims,
		       size_t n)
{
	_cleanup_(freep) uint8_t *table = mem_array(1, AREA_TABLE_SIZE);
	static const uint8_t nothing[AREA_LEASE_SIZE];
	int r = lun_read(lun, lun_area_table_offset(node), table, AREA_TABLE_SIZE);

	for (size_t i = 0; r == 0 && i < AREA_LEASES; i++) {
		uint8_t *record = table + i * AREA_LEASE_SIZE;

		if (memcmp(record, nothing, AREA_LEASE_SIZE) == 0 || is_claimed(record, claims, n))
			continue;
		r = write_record(lun, node, table, i, nothing);
		memset(record, 0, AREA_LEASE_SIZE);
	}
	return r;
}

int lun_keep_leases(struct lun *lun, const struct lun_node *who,
		    const struct vm_lease_claim *claims, size_t n)
{
	uint64_t table;
	int r;

	if (!bit_of(who->node))
		return -EINVAL;
	table = lun_area_table_offset(who->node);
	r = lun_lock(lun, table, AREA_TABLE_SIZE, true);
	if (r < 0)
		return r;
	r = drop_others(lun, who->node, claims, n);
	lun_lock(lun, table, AREA_TABLE_SIZE, false);
	return r;
}
