/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_STATE_SETTINGS_H
#define CLUSTERD_CORE_STATE_SETTINGS_H

/*
 * The settings of a cluster: one table of what can be set, with default and limits. Values
 * live in the replicated state; this says what they mean.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* New settings go to the end: the position is the record's id, less 1. */
enum setting_id {
	SET_MIGRATION_CONNECT_URI,
	SET_MIGRATION_DATA_URI,
	SET_MIGRATION_TLS,
	SET_MIGRATION_BANDWIDTH_MIB_S,
	SET_MIGRATION_MAX_DOWNTIME_MS,
	SET_MIGRATION_STALL_MS,
	SET_MIGRATION_GUARD_MS,
	SET_VM_STOP_TIMEOUT_S,
	SET_VM_START_TIMEOUT_S,
	SET_VM_SAVE_TIMEOUT_S,
	SET_VM_STARTS_PER_NODE,
	SET_RESTART_TRIES_HERE,
	SET_RESTART_TRIES_TOTAL,
	SET_RESTART_SETTLE_S,
	SET_FENCE_TIMEOUT_S,
	SET_FENCE_BUDGET,
	SET_FENCE_BUDGET_WINDOW_S,
	SET_NODE_FREEZE_S,
	SET_NODE_JOIN_GRACE_S,
	SET_DAEMON_GRACE_MS,
	SET_CLUSTER_VOTERS,
	SET_VOTERS_REPLACE_S,
	SET_FENCE_DELAY_S,
	SET_MIGRATION_MAX_BLACKOUT_MS,
	SET_MIGRATION_MAX_TOTAL_S,
	SET_MIGRATION_PARALLEL,
	SET_MIGRATION_NETWORK,
	SET_PLACEMENT_OVERHEAD_MIB,
	SET_PLACEMENT_OVERHEAD_PERCENT,
	SET_BALANCE_MODE,
	SET_BALANCE_HIGH_PERCENT,
	SET_BALANCE_LOW_PERCENT,
	SET_BALANCE_WAIT_PERCENT,
	SET_BALANCE_WINDOW_S,
	SET_BALANCE_MOVES_PER_HOUR,
	SET_PLACEMENT_ADMISSION,
	SET_PLACEMENT_LOSSES,
	SET_RESTART_READY_TIMEOUT_S,
	SET_VOLUME_STARTS,
	SET_PLACEMENT_VCPU_RATIO,
	SET_RESTART_BUDGET_S,
	SET_FENCE_AFTER,
	SET_FENCE_SELF,
	SET_FENCE_ISOLATION_S,
	SET_NODE_ISOLATIONS,
	SET_VALIDATE_NIGHTLY,
	SETTINGS
};

enum setting_kind { SETTING_NUMBER, SETTING_BOOL, SETTING_URI, SETTING_WORD, SETTING_NETWORK };

struct setting {
	const char *name;
	enum setting_kind kind;
	const char *value;		/* the default */
	uint64_t min, max;		/* of a number */
	const char *unit;
	const char *help;
	uint32_t level;			/* feature level from which on it is there; 0 = always */
	const char *const *words;	/* of a word, NULL after the last */
};

extern const struct setting settings[];
extern const size_t settings_n;

/* NULL if there is no such setting. Its id in the table of records is its position + 1. */
const struct setting *setting_named(const char *name, uint64_t *ret_id);
/* The value as a number: a bool is 0 or 1, and what is neither is 0. */
uint64_t setting_number(const char *value);
/* Is the setting there at a feature level? Below, it has its default, and cannot be set. */
bool setting_is_there(const struct setting *setting, uint32_t level);
/* The setting of that level that a misspelt or partial name probably means; NULL: none. */
const struct setting *setting_near(const char *name, uint32_t level);
/* 0, or -EINVAL and a sentence. */
int setting_check(const struct setting *setting, const char *value, char *ret_why, size_t size);

#endif
