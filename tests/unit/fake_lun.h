/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fake_lun: a logical unit in memory, with persistent reservations as SPC-4 5.13 has them, and with
 * the faults that real ones have. Each nexus (an initiator's session) is a way to it of its own.
 * Blocks have 512 bytes, unless its habits say otherwise.
 */
#ifndef TESTS_UNIT_FAKE_LUN_H
#define TESTS_UNIT_FAKE_LUN_H

#include <stdbool.h>
#include <stdint.h>

#include "csv/storage/scsi.h"

enum { FAKE_NEXUSES = 16, FAKE_ATTENTIONS = 8, FAKE_BLOCK = 512 };

struct fake_nexus {
	/* The faults that the next commands of this nexus meet. */
	bool down;		/* no way there */
	uint32_t disturbed;	/* so many do not arrive: an error of the path */
	uint32_t lose;		/* so many are carried out, but not answered */
	uint32_t skip;		/* but not the first of them */
	bool hold;		/* writes are taken, and carried out by fake_lun_settle() */
	bool standby;		/* its controller refuses to read and write, but takes keys */
	bool no_reset;		/* a reset of the unit fails by this way */

	uint64_t writes;	/* that reached the medium */
	/* Its own. */
	uint64_t key;		/* registered; 0: none */
	struct scsi_sense attentions[FAKE_ATTENTIONS];
	uint32_t attentions_n;
};

struct fake_write {
	uint32_t nexus;
	uint64_t offset;
	size_t size;
	uint8_t *data;
	struct fake_write *next;
};

/* The habits in which real arrays differ from the plain one; 0: no difference. */
struct fake_habits {
	uint32_t paths_of_key;	/* so many neighbouring nexuses share one registration */
	uint32_t block;		/* in bytes */
	uint32_t abort_ms;	/* PREEMPT AND ABORT removes the key at once, and answers then */
	uint32_t keys_max;	/* registrations */
};

struct fake_lun {
	struct fake_habits habits;
	bool no_abort;		/* it knows no PREEMPT AND ABORT */
	bool no_list;		/* nor does it tell what it knows */
	bool no_persist;	/* nor APTPL: it says so, and forgets when it restarts */
	bool persists;		/* by the last registration: all of them outlast a restart */
	bool wrong_cut;		/* it says that it cut, and did not */
	bool lets_all_write;	/* whatever is reserved */
	uint64_t size;
	uint32_t resets, commands;
	/* Before each command, with the number of its nexus; may do others meanwhile. */
	void (*before)(void *context, uint32_t nexus);
	void *context;

	struct fake_nexus nexus[FAKE_NEXUSES];
	uint32_t holder;	/* its nexus, when type is not 0 */
	uint8_t type;
	uint32_t generation;
	struct fake_write *held;
	uint8_t *data;
};

struct fake_lun *fake_lun_new(uint64_t size);
void fake_lun_free(struct fake_lun *lun);
DEFINE_CLEANUP(struct fake_lun *, fake_lun_free);

/* The way of that nexus. To be closed before the unit is freed. */
struct scsi *fake_lun_open(struct fake_lun *lun, uint32_t nexus);
/* Queues another sense, to be reported before anything is done. */
void fake_lun_attention(struct fake_lun *lun, uint32_t nexus, uint8_t code, uint8_t qualifier);
/* Carries out what it has taken and was not told to abort; a nexus' next command does so, too. */
void fake_lun_settle(struct fake_lun *lun);
/* Power off and on. */
void fake_lun_restart(struct fake_lun *lun);

#endif
