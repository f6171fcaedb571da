/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The layout of a LUN. Its first 8 MiB belong to the cluster; the content of the volume follows.
 *
 *	0		a protective partition table, so that other systems see a disk in use
 *	1 MiB		header: whose volume it is
 *	  + 4 KiB * n	heartbeat of node n, 1 … 64
 *	1.5 MiB
 *	  + 4 KiB * n	message of node n to the others, while the network does not connect them
 *	2 MiB
 *	  + 4 KiB * n	keys that node n has cut off
 *	2.5 MiB		claim of node 1 to the disk witness, in 4 copies of 4 KiB
 *	  + 16 KiB	claim of node 2, …
 *	4 MiB		leases of node 1: 1024 records of 64 bytes, one for each VM
 *	  + 64 KiB	leases of node 2, …
 *
 * Each block has one writer: its node, or for the header the node that formats. So no write undoes
 * another one, and a unit need not support COMPARE AND WRITE. A lease lies in one sector, which is
 * written whole or not at all.
 *
 * Numbers are little-endian, strings fixed in size. Each record has its checksum. Decoders take any
 * bytes and leave ret alone unless they return 0:
 *
 *	-ENOENT			nothing but zeros
 *	-EMEDIUMTYPE		another kind of record
 *	-EBADMSG		a torn or damaged record
 *	-EPROTONOSUPPORT	a record of a later version
 */
#ifndef CSV_LUN_LAYOUT_H
#define CSV_LUN_LAYOUT_H

#include <stddef.h>
#include <stdint.h>

enum {
	AREA_SIZE = 8 << 20,
	AREA_BLOCK = 4096,
	AREA_NODES = 64,
	AREA_CLAIM_COPIES = 4,
	AREA_LEASES = 1024,		/* VMs of one node on one volume */
	AREA_LEASE_SIZE = 64,
	AREA_TABLE_SIZE = AREA_LEASES * AREA_LEASE_SIZE,
	AREA_UUID_SIZE = 37,
	AREA_NAME_SIZE = 65,
};

struct lun_header {
	char cluster[AREA_UUID_SIZE];	/* uuid, lower case with dashes */
	uint64_t volume;		/* its id there */
	char name[AREA_NAME_SIZE];	/* for people */
};

/* A heartbeat: the node reaches the LUN, and may write. */
struct lun_heartbeat {
	uint32_t node;
	uint64_t key;			/* the node's registered key */
	uint64_t counter;		/* +1 each time */
	uint64_t boot;			/* of the node */
	uint64_t time_ms;		/* its wall clock, for people */
};

/* A message of a node; the area does not interpret it. */
enum { AREA_MESSAGE_MAX = 3000 };
struct mailbox_slot {
	char cluster[AREA_UUID_SIZE];
	uint32_t node;
	uint32_t size;
	uint8_t data[AREA_MESSAGE_MAX];
};

/* The keys that a node has cut off: the last one of node n at n - 1, 0 if there was none. */
struct lun_cuts {
	uint64_t keys[AREA_NODES];
};

/* A node's claim to the disk witness. See witness_race.h. */
struct lun_witness_claim {
	char cluster[AREA_UUID_SIZE];
	uint64_t epoch;
};

/* A node's lease of a VM. See vm_lease.h. */
struct lun_vm_lease {
	char vm[AREA_UUID_SIZE];	/* uuid, lower case with dashes */
	uint32_t node;
	uint64_t key;
	uint64_t generation;		/* of the VM, as in the log */
};

/* Offsets in bytes; node: 1 … AREA_NODES. */
enum { AREA_HEADER = 1 << 20 };
uint64_t lun_area_beat_offset(uint32_t node);
uint64_t lun_area_slot_offset(uint32_t node);
uint64_t lun_area_cuts_offset(uint32_t node);
uint64_t lun_area_claim_offset(uint32_t node);
uint64_t lun_area_table_offset(uint32_t node);

/* -EINVAL: an invalid uuid or name; ret is left alone then. */
int lun_area_encode_header(const struct lun_header *header, uint8_t ret[AREA_BLOCK]);
int lun_area_decode_header(const uint8_t block[AREA_BLOCK], struct lun_header *ret);

void lun_area_encode_beat(const struct lun_heartbeat *heartbeat, uint8_t ret[AREA_BLOCK]);
int lun_area_decode_beat(const uint8_t block[AREA_BLOCK], struct lun_heartbeat *ret);

/* -EINVAL: an invalid uuid, or too much data; ret is left alone then. */
int lun_area_encode_slot(const struct mailbox_slot *slot, uint8_t ret[AREA_BLOCK]);
int lun_area_decode_slot(const uint8_t block[AREA_BLOCK], struct mailbox_slot *ret);

void lun_area_encode_cuts(const struct lun_cuts *cuts, uint8_t ret[AREA_BLOCK]);
int lun_area_decode_cuts(const uint8_t block[AREA_BLOCK], struct lun_cuts *ret);

int lun_area_encode_claim(const struct lun_witness_claim *claim, uint8_t ret[AREA_BLOCK]);
int lun_area_decode_claim(const uint8_t block[AREA_BLOCK], struct lun_witness_claim *ret);

int lun_area_encode_lease(const struct lun_vm_lease *lease, uint8_t ret[AREA_LEASE_SIZE]);
int lun_area_decode_lease(const uint8_t record[AREA_LEASE_SIZE], struct lun_vm_lease *ret);

#endif
