/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_STATE_FEATURE_H
#define CLUSTERD_CORE_STATE_FEATURE_H

/*
 * A feature is something that apply does otherwise than an older version of clusterd would. Its
 * value is the cluster's feature level from which on it does: a committed number that only an
 * administrator raises (clusterd/core/cluster/apply_feature.c), once all nodes know the new one.
 * Below it, every version does what the oldest does, so nodes of several versions stay equal, and
 * an older version may still come back. It never falls.
 *
 * To add one: a line in the enum, which is a level of its own, or that of other features which are
 * not released yet; `max` in feature_table.c; there a line for each new field and each new value of
 * an enum of the schema that apply is to read; and `if (apply_has(apply, FEATURE_X))` around what
 * is new. Any part of a command that is above the level is refused, the same on all members,
 * whether a version knows it or not; so a record never holds what one of them does not know. Only a
 * change of voters is taken at every level, by what all versions know of it
 * (clusterd/core/log/voters.h).
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "clusterd/core/state/state.h"

enum feature {
	FEATURE_FIRST = 1,	/* all that the first version could do */
	/* Level 2 is released, and therefore closed. */
	FEATURE_SECOND = 2,
	FEATURE_GONE = 2,	/* a node that is gone for good blocks no additions */
	FEATURE_EMULATED = 2,	/* what KVM emulates anyway keeps no guest from a node */
	FEATURE_RAN_ON = 2,	/* a VM's record says which node wrote its disks last */
	/*
	 * A VM that one node cannot run is tried on all others, and again on one that has changed.
	 */
	FEATURE_UNFIT_NODES = 2,
	/*
	 * VMs that a drain has moved away can also be called back after the node takes VMs again.
	 */
	FEATURE_WAY_BACK = 2,
	FEATURE_CALLED_BACK = 2,	/* also those that are still on their way */
	FEATURE_REMOVAL_WAITS = 2,	/* ring_removal_waits_for() */
	FEATURE_IDLE_ROUNDS = 2,	/* of Corosync's token */
	FEATURE_MESSAGES = 2,	/* records keep messages as numbers and arguments */
	FEATURE_SNAPSHOTS = 2,
	FEATURE_DISK_MOVE = 2,
	FEATURE_BACKUPS = 2,
	FEATURE_PEERS = 2,
	/* Keys of programs, notifications, the address of a page, and free room on record. */
	FEATURE_OUTSIDE = 2,
	FEATURE_SOAK = 2,		/* validate guests */
	FEATURE_MAINTAIN = 2,		/* nodes are patched in turns */
	FEATURE_STOP_DEADLINE = 2,	/* a cluster stop has one */
	FEATURE_UPLINKS = 2,		/* VMs leave a bridge without one */
	FEATURE_CARRY = 2,	/* a VM migrates with its local disks */
	FEATURE_COPY_METHODS = 2,	/* memory moves in other ways than by plain pre-copy */
	FEATURE_TAGS = 2,	/* a VM has tags and notes, and can be renamed */
	FEATURE_TEMPLATES = 2,	/* templates and clones; no VM writes what another is built on */
	FEATURE_TROUBLE = 2,	/* a guest that hangs is found, and dealt with */
	FEATURE_SCOPED_RULES = 2,	/* apart and spread by failure domain, and up to a number */
	FEATURE_KEPT_OUTCOMES = 2,	/* running operations do not displace all finished ones */
	FEATURE_WINDOWS = 2,	/* os=windows: no time limit powers such a VM off */
	FEATURE_FORGOTTEN = 2,	/* a guest that libvirt has forgotten is on record as that */
	FEATURE_TPM = 2,	/* nodes keep a copy of a TPM's state on a volume */
	FEATURE_UNIQUE_MACS = 2,	/* no VM gets the MAC address of another one */
	FEATURE_EXISTING = 2,	/* a volume is added with its content */
	FEATURE_PORTALS = 2,	/* the portals of a volume change */
	FEATURE_LVM_GROWTH = 2,	/* a disk on a volume without files grows */
	FEATURE_DEVICE_SETTINGS = 2,	/* VLANs; devices change while they are in use */
	/* Level 3 is released, and therefore closed. */
	FEATURE_THIRD = 3,
	FEATURE_PEER_ROOM = 3,	/* the points of a peer have a limit of space */
	FEATURE_NEEDED_FILES = 3,	/* nodes report missing files and local backing files */
	FEATURE_MERGE_CHECK = 3,	/* a merge that cannot begin leaves its snapshot ready */
	FEATURE_POINTS_NAMED = 3,	/* events name restore points that are removed or skipped */
	FEATURE_KEEP_LAST = 3,		/* backup_keep also keeps the last three by default */
	FEATURE_BACKUP_ENDS_OFF = 3,	/* the backup of a stopped VM ends when that is off again */
	FEATURE_SPARE_SNAPSHOT = 3,	/* a backup may take one snapshot more than the limit */
	FEATURE_GUEST_STATES = 3,	/* a guest sleeps, crashes, is frozen, or ends in a move */
	FEATURE_GUEST_FAULTS = 3,	/* a node's facts name TPMs that are not copied, and more */
	FEATURE_PENDING_EDITS = 3,	/* a pending edit blocks no start or snapshot, and can go */
	FEATURE_EJECTED_DISKS = 3,	/* a disk that leaves its guest costs no snapshot */
	FEATURE_SAVED_REFUSALS = 3,	/* a saved VM that refuses a change says that it is saved */
	FEATURE_STOPPED_BINDS = 3,	/* how stopped VMs hold up the removal of a node */
	FEATURE_COLD_TRIES = 3,	/* failed restores use up no tries of the cold start after them */
	FEATURE_PAUSED_QUICK = 3,	/* a paused VM returns from a drain by a quick migration */
	FEATURE_DISK_UNSEEN = 3,	/* a /dev/sdb counts only if known to be the writer's */
	FEATURE_SAVED_DISKS = 3,	/* saved memory keeps the disks that it was saved with */
	FEATURE_HALT_ENDS_BACKUP = 3,	/* a backup does not await its merge in a stopped cluster */
	FEATURE_HALT_ADDS_AT_ONCE = 3,	/* nor does the adding of a VM await its start */
	FEATURE_DOWN_ENDS_BACKUP = 3,	/* a backup does not await the merge of a VM that is down */
	FEATURE_TUNING = 3,		/* records have queues, MTUs and pinned CPUs */
	FEATURE_VOLUME_STATE_ONCE = 3,	/* a repeated step to a volume's state is no event */
	FEATURE_JOBS = 3,		/* long commands of clusterctl are operations */
	FEATURE_HISTORY = 3,		/* a daemon that knows this level shares its load history */
	FEATURE_ARBITER = 3,		/* migrations have causes, and optional ones give way */
	FEATURE_WAIT_LIMITS = 3,	/* a VM has its own limits for waiting */
	FEATURE_DROP_FIRST = 3,		/* a migration without a result ends at its destination */
	FEATURE_STUCK_STOP = 3,		/* a forced stop ends a migration that is stuck */
	FEATURE_QUICK_PAUSE = 3,	/* a quick migration tells how long its guest was paused */
	FEATURE_DISK_WITNESS = 3,	/* a LUN lets one of two voters go on alone */
	FEATURE_STRANDED = 3,		/* a node that alone loses NFS can be powered off */
	FEATURE_HARDWARE = 3,		/* nodes report failing hardware */
	FEATURE_OUTAGES = 3,		/* starts and proofs are timed, and forecast */
	FEATURE_STORE_2 = 3,		/* restore points of format 2, and backup_skip */
	FEATURE_REKEY = 3,		/* the cluster's keys can be replaced */
	FEATURE_VM_APPLY = 3,		/* one command changes hardware, settings and power */
	FEATURE_LIVE_CLONES = 3,	/* a running VM is cloned from a snapshot */
	FEATURE_DEVICE_CALLS = 3,	/* unsaved fence devices are tested; power-on */
	FEATURE_UPTIME = 3,		/* a VM keeps the time of its last start */
	FEATURE_WEBHOOKS = 3,		/* webhooks have message keys and a signature */
	FEATURE_BACKUP_POLICIES = 3,	/* the VMs of a tag share a backup schedule */
	/* Level 4 is not released yet: whatever apply learns until then is a line here, = 4. */
	FEATURE_FOURTH = 4,
	FEATURE_LEAVE_ENDS_LEASES = 4,	/* a voter's leave ends the leases that need it */
	FEATURE_MOVE_FAILS_ALONE = 4,	/* a failed move's operation ends without its destination */
	FEATURE_ORIGIN_KEPT = 4,	/* a VM keeps its origin until its failback has arrived */
	FEATURE_VOLUME_MARKS = 4,	/* a directory is known by a mark on it */
	FEATURE_TRIALS = 4,		/* nodes object to definitions; the last that ran is kept */
	FEATURE_HALF_DEAD = 4,		/* a node says that its disk has failed; node fence */
	FEATURE_PARTNER_RETRIES = 4,	/* a given-up VM is tried on the next node of its group */
	FEATURE_CPU_REMEMBERED = 4,	/* a guest still needs CPU features that its node lost */
	FEATURE_INCIDENT_PROOF = 4,	/* an incident names a proof that is no power-off */
	FEATURE_INQUIRY = 4,		/* an incident has last words, and the BMC's event log */
	FEATURE_HARDWARE_PARTS = 4,	/* nodes say which parts of their hardware they watch */
	FEATURE_SLOWDOWN = 4,		/* a busy guest is slowed down so that it can migrate */
	FEATURE_STOP_WINS = 4,		/* a VM that was just told to stay off is not given up */
	FEATURE_TOPOLOGY = 4,		/* ht and cmp_legacy keep no guest from a node */
	FEATURE_CHANNEL_SPEED = 4,	/* nodes say how fast they can send and encrypt memory */
	FEATURE_STARTING_RIVALS = 4,	/* no start beside a rival that was just placed */
	FEATURE_READDRESS = 4,		/* a node's machine returns with other addresses */
	FEATURE_FORCE_ENDS = 4,		/* a forced stop that did nothing forces no later one */
	FEATURE_HALT_ENDS_START = 4,	/* no start waits for the end of a cluster stop */
	FEATURE_OWN_VARIABLES = 4,	/* no edit gives a VM the UEFI variables of another */
	FEATURE_GUEST_PORTS = 4,	/* the free PCIe ports of a running guest are on record */
	FEATURE_NETWORKS = 4,		/* switches and networks, and the cards below addresses */
	FEATURE_GRANTS = 4,		/* roles are granted to users, groups and keys */
	FEATURE_WORK_NAMED = 4,		/* a VM that is busy says with what */
	FEATURE_SNAPSHOT_USES = 4,	/* a snapshot has a description; a clone names its own */
	FEATURE_AUDIT = 4,		/* events have users and values; VMs keep their history */
	FEATURE_ACKNOWLEDGEMENTS = 4,	/* a warning can be acknowledged */
	FEATURE_MERGE_GOES_ON = 4,	/* a merge that a drain has put off goes on after it */
	FEATURE_SAVE_AWAITS_CHANGE = 4,	/* no save or planned stop cuts a hot-plug short */
	FEATURE_MOVES_AWAIT_IMAGES = 4,	/* an escape or a follow waits for work on images */
	FEATURE_NODE_SHUTDOWN = 4,	/* a node is drained and powered off, and is not missed */
	FEATURE_YIELD = 4,		/* a VM gives way to more important ones */
	FEATURE_DISK_BUSES = 4,	/* records have the bus of each disk, so its change is pending */
	FEATURE_TEST_BOOTS = 4,		/* a failover is rehearsed, and the result is on record */
	FEATURE_NO_RESET_BEFORE_STOP = 4, /* a VM whose stop is due is not reset or rebooted */
	FEATURE_KEPT_LOCKS = 4,		/* a cut-off node that keeps GFS2's locks is powered off */
};

/* A part of the schema that is younger than FEATURE_FIRST, and its level. */
struct feature_field {
	const ProtobufCMessageDescriptor *message;
	uint32_t number;
	uint32_t level;
};
struct feature_value {
	const ProtobufCEnumDescriptor *type;
	int value;
	uint32_t level;
};

struct feature_table {
	uint32_t max;			/* the highest level that this program knows */
	const struct feature_field *fields;
	size_t fields_n;
	const struct feature_value *values;
	size_t values_n;
};
extern const struct feature_table feature_table;

/* The level of a state; 0 if it has no cluster. */
uint32_t feature_level(const struct state *state);
/* The highest level that a node's daemon has reported; 0: no report yet. */
uint32_t feature_known_by(const Wire__Node *node);
/* The highest level that all nodes know, by their last reports; 0 without a cluster. */
uint32_t feature_possible(const struct state *state);

/* The lowest level at which all of it is known; UINT32_MAX: part of it is not known here at all. */
uint32_t feature_needed(const ProtobufCMessage *message);
/*
 * Empties what is above the level or not known here, as an older version would have left it. The
 * message must be one that was unpacked (wire/message.h).
 */
void feature_strip(ProtobufCMessage *message, uint32_t level);

#endif
