/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "messages/remedies.h"

#include "base/cleanup.h"

enum {
#define MESSAGE(name, number, ...) name = (number),
#include "messages/all.def"
#undef MESSAGE
};

#define FOR(...) ((const uint32_t[]){ __VA_ARGS__, 0 })

/*
 * A client may offer each of these as a button. So a command has no row if it can destroy something
 * (confirm-dead, --force, --format-anyway), belongs to another site, or only silences a warning.
 */
static const struct {
	const char *pattern;
	const uint32_t *messages;
} remedies[] = {
	{ "vm stop {vm}",
	  FOR(VM_REMOVE_NOT_OFF, VM_RENAME_NOT_OFF, VM_TEMPLATE_NOT_OFF, SNAPSHOT_REVERT_RUNS,
	      SITE_NOT_OFF, DISK_MOVE_STALLED, SNAPSHOT_TAKING_STUCK, SNAPSHOT_OTHER_HARDWARE,
	      SNAPSHOT_DISK_ABSENT, SNAPSHOT_DISK_REPLACED, VM_EDIT_PENDING,
	      VM_CHANGED_AT_RESTART) },
	{ "vm start {vm}",
	  FOR(VM_RESET_NOT_RUNNING, CARRY_NOT_RUNNING, SNAPSHOT_HAS_MEMORY, STUCK_WINDOWS,
	      VM_STOP_OVERDUE, CLUSTER_FORCED_MEMORY_VOID, DISK_MOVE_STALLED, SNAPSHOT_TAKING_STUCK,
	      SNAPSHOT_OTHER_HARDWARE, SNAPSHOT_DISK_ABSENT, SNAPSHOT_DISK_REPLACED,
	      VM_EDIT_PENDING, VM_CHANGED_AT_RESTART) },
	{ "vm resume {vm}", FOR(VM_RESET_PAUSED, VM_ASLEEP_ON, VM_IS_ASLEEP, JUDGE_DISK_HAS_MOVED,
				VM_HANG_LEFT_PAUSED) },
	{ "vm cancel {vm}",
	  FOR(VM_MIGRATING, VM_MIGRATING_TO, VM_ABOUT_TO_MIGRATE, DISK_MOVE_BUSY) },
	{ "vm migrate {vm} {node}", FOR(ARBITER_ADVICE, VM_ADVICE, PLACE_MOVE_FIRST) },
	{ "vm migrate {other} {node}", FOR(JUDGE_SPLIT) },
	{ "vm migrate {other}", FOR(JUDGE_CROWDED) },
	{ "vm discard-edit {vm}", FOR(BACKUP_PARTIAL, SNAPSHOT_DISK_REPLACED, TRIAL_FORMER_KEPT) },
	{ "vm edit {vm}", FOR(VM_READY_NO_AGENT, VM_RENAME_VARIABLES, VM_DISK_IN_GROUP,
			      VM_CD_BUS_FULL, PINS_WOULD_SHARE, PINS_SHARED) },
	{ "vm console {vm}", FOR(VM_HANG_LEFT) },
	{ "vm set {vm} template=no", FOR(VM_IS_TEMPLATE, SNAPSHOT_TEMPLATE) },
	{ "vm set {vm} managed=yes", FOR(VM_UNMANAGED, VM_RENAME_UNMANAGED) },
	{ "vm snapshot list {vm}",
	  FOR(CARRY_HAS_SNAPSHOTS, DISK_MOVE_HAS_SNAPSHOTS, SNAPSHOT_BUSY) },
	{ "vm backup now {vm}", FOR(BACKUP_OVERDUE, BACKUP_SPOILT, BACKUP_GIVEN_UP) },
	{ "vm backup cancel {vm}", FOR(BACKUP_UNDER_WAY) },
	{ "vm rehearse {vm}", FOR(TEST_BOOT_PROBLEM) },
	{ "replica resume {vm} --to {peer}", FOR(REPLICA_IS_PAUSED) },
	{ "rule list", FOR(PLACE_APART, PLACE_APART_DOMAIN, PLACE_TOGETHER, PLACE_MUST_BE_APART) },
	{ "node drain {node}", FOR(NODE_DRAIN_FIRST, POWER_TEST_TAKES_VMS, HALF_DISK_HANGS,
				   MAINTAIN_NOT_EMPTY, STUCK_DRAIN) },
	{ "node drain {name}", FOR(HARDWARE_DEGRADED) },
	{ "node resume {node}",
	  FOR(ARBITER_PROBATION, ARBITER_CRASHED_AGAIN, NODE_QUARANTINED, QUARANTINE_BEGUN,
	      SELF_FENCE_PAUSED, HALF_CRASHES, HALF_CRASHES_BEGUN, MAINTAIN_STAYS_DRAINED,
	      STUCK_DRAIN, PLAN_DRAINED) },
	{ "fence add NAME AGENT",
	  FOR(NODE_HINT_NO_DEVICE, DEVICE_CALL_NO_DEVICE, INCIDENT_NO_DEVICE, FENCE_HELD_NO_DEVICE,
	      PROTECT_ONE_GOES_ON, PROTECT_NONE_GOES_ON, POWER_LOSS_SELF_FENCE,
	      POWER_LOSS_ADD_SWITCH, OUTAGE_PROOF_DARK) },
	{ "fence test {device} {node}",
	  FOR(POWER_TEST_UNTESTED, PROTECT_FAILED, PROTECT_UNTESTED, PROTECT_SILENT) },
	{ "fence test {device}", FOR(FENCE_SILENT) },
	{ "fence list", FOR(NODE_HAS_DEVICE) },
	{ "settings set fence.self yes", FOR(POWER_LOSS_SELF_FENCE) },
	{ "token", FOR(PROTECT_ONE_VOTER, PROTECT_ONE_GOES_ON, PROTECT_NONE_GOES_ON) },
	{ "arm", FOR(ARBITER_IN_DISARM, DEVICE_CALL_DISARMED, POWER_TEST_DISARMED,
		     FENCE_HELD_DISARMED, ORDERED_DISARMED) },
	{ "balance resume", FOR(ARBITER_IN_PAUSE) },
	{ "cluster start",
	  FOR(VM_CLUSTER_IS_STOPPED, POWER_TEST_STOPPED, JUDGE_NO_RESTORE_IN_HALT) },
	{ "cluster backup enable", FOR(CLUSTER_BACKUP_MISSING) },
	{ "cluster backup now", FOR(CLUSTER_BACKUP_NONE_YET, CLUSTER_BACKUP_OVERDUE) },
	{ "maintain resume", FOR(MAINTAIN_STOPPED) },
	{ "maintain status", FOR(MAINTAIN_UNDER_WAY) },
	{ "volume add NAME WHERE --for backups", FOR(BACKUP_NO_STORE, CLUSTER_BACKUP_NO_STORE) },
	{ "volume add NAME WHERE", FOR(VOLUME_IMAGE_NO_PLACE, PROTECT_STRAY, PROTECT_STRAYS) },
	{ "volume online {volume}",
	  FOR(VOLUME_NOT_ONLINE, VOLUME_TAKEN_OVER_ALREADY, VOLUME_LOST_ITS_NODE) },
	{ "volume grow {volume}", FOR(STUCK_GROWTH) },
};

const char *remedies_next(const struct message *message, size_t *at)
{
	for (; *at < ARRAY_SIZE(remedies); ++*at)
		for (const uint32_t *number = remedies[*at].messages; *number; number++)
			if (*number == message->number)
				return remedies[(*at)++].pattern;
	return NULL;
}
