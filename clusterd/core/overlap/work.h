/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_OVERLAP_WORK_H
#define CLUSTERD_CORE_OVERLAP_WORK_H

/*
 * The one answer to "may this run beside that?", for a VM and for the cluster.
 *
 *	records --> the work that is under way, as a set      vm_work.def, cluster_work.def
 *	                     |
 *	request --> its row: a cell for each kind of work     vm_rules.def, cluster_rules.def
 *	                     |
 *	            allowed, takes over, waits or refused
 *
 * A row that leaves a kind of work out, or names one twice, does not compile. Checks of a request's
 * own subject, such as a free MAC address or a VM that is off, stay with the request.
 *
 * The argument `ignored` is work that the caller knows not to count this time, such as the merge of
 * the very snapshot that is to be removed.
 */

#include <stdbool.h>
#include <stdint.h>

#include "clusterd/core/state/state.h"

enum work_verdict { WORK_ALLOWED, WORK_TAKES_OVER, WORK_WAITS, WORK_REFUSED };

#define WORK_KIND(name, word, text) WORK_INDEX_##name,
enum {
#include "clusterd/core/overlap/vm_work.def"
	VM_WORKS_N
};
#undef WORK_KIND
#define WORK_KIND(name, word, text) WORK_##name = 1 << WORK_INDEX_##name,
enum vm_work {
#include "clusterd/core/overlap/vm_work.def"
	/* The VM is between two nodes, or in a file. */
	WORK_MOVES = WORK_SAVING | WORK_SAVED | WORK_MIGRATING,
	/* Its disks may be on other images than its record names. */
	WORK_IMAGES = WORK_DISK_MOVE | WORK_SNAPSHOT | WORK_IMAGE_JOB | WORK_PARKED,
	WORK_BACKUPS = WORK_BACKUP | WORK_BACKUP_SNAPSHOT | WORK_BACKUP_READS,
};
#undef WORK_KIND

#define WORK_KIND(name, word, text) CLUSTER_INDEX_##name,
enum {
#include "clusterd/core/overlap/cluster_work.def"
	CLUSTER_WORKS_N
};
#undef WORK_KIND
#define WORK_KIND(name, word, text) CLUSTER_##name = 1 << CLUSTER_INDEX_##name,
enum cluster_work {
#include "clusterd/core/overlap/cluster_work.def"
};
#undef WORK_KIND

#define ROW(name, word, text, cells) VM_ASK_##name,
enum vm_ask {
#include "clusterd/core/overlap/vm_rules.def"
	VM_ASKS_N
};
#undef ROW
#define ROW(name, word, text, cells) CLUSTER_ASK_##name,
enum cluster_ask {
#include "clusterd/core/overlap/cluster_rules.def"
	CLUSTER_ASKS_N
};
#undef ROW

uint32_t vm_work_of(const struct state *state, const Wire__Vm *vm);

/* The work for which the request must wait or is refused; 0: it can be carried out now. */
uint32_t vm_work_against(const struct state *state, const Wire__Vm *vm, enum vm_ask ask,
			 uint32_t ignored);
uint32_t cluster_work_against(const struct state *state, uint64_t clock_ms, enum cluster_ask ask,
			      uint32_t ignored);

/* These refuse a command that is being applied. One that only has to wait is accepted. */
struct apply;
bool apply_vm_allows(struct apply *apply, const Wire__Vm *vm, enum vm_ask ask, uint32_t ignored);
bool apply_cluster_allows(struct apply *apply, enum cluster_ask ask);
/* These ask only the cells above the row's OWN_CHECKS; the whole row must follow those checks. */
bool apply_vm_allows_first(struct apply *apply, const Wire__Vm *vm, enum vm_ask ask,
			   uint32_t ignored);
bool apply_cluster_allows_first(struct apply *apply, enum cluster_ask ask);

/* The tables as data, for clients and the manual. */
struct work_name {
	const char *word; /* in JSON */
	const char *text; /* in the manual */
};
struct work_table {
	const struct work_name *kinds, *asks;
	unsigned kinds_n, asks_n;
	enum work_verdict (*cell)(unsigned ask, unsigned kind);
};
extern const struct work_table vm_work_table, cluster_work_table;

#endif
