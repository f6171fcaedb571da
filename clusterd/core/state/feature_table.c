/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/cleanup.h"
#include "clusterd/core/state/feature.h"

/* The next version of the tests (tests/next) is this file, with more in it. */
#ifndef FEATURE_MAX
#define FEATURE_MAX FEATURE_THIRD
#endif
#ifndef FEATURE_MORE_FIELDS
#define FEATURE_MORE_FIELDS
#define FEATURE_MORE_VALUES
#endif

static const struct feature_field fields[] = {
	{ &wire__node__descriptor, 203, FEATURE_GONE },
	{ &wire__command__descriptor, 202, FEATURE_SECOND },		/* ring_begin */
	{ &wire__ring__descriptor, 9, FEATURE_IDLE_ROUNDS },
	{ &wire__fence_add__descriptor, 2, FEATURE_SECOND },
	{ &wire__node_facts__descriptor, 230, FEATURE_SECOND },	/* address_bits */
	{ &wire__node_facts__descriptor, 231, FEATURE_SECOND },	/* host_uuid */
	{ &wire__node_facts__descriptor, 240, FEATURE_SECOND },	/* disk_names */
	{ &wire__node_facts__descriptor, 420, FEATURE_NEEDED_FILES },	/* files */
	{ &wire__needs__descriptor, 230, FEATURE_SECOND },		/* address_bits */
	{ &wire__essence__descriptor, 240, FEATURE_SECOND },		/* loader */
	{ &wire__essence__descriptor, 241, FEATURE_SECOND },		/* nvram_template */
	{ &wire__vm__descriptor, 110 /* ran_on */, FEATURE_RAN_ON },
	{ &wire__vm__descriptor, 71, FEATURE_CALLED_BACK },
	{ &wire__vm__descriptor, 297, FEATURE_CARRY },
	{ &wire__vm__queued__descriptor, 4, FEATURE_CARRY },
	{ &wire__vm_move__descriptor, 8, FEATURE_CARRY },
	{ &wire__progress__descriptor, 11, FEATURE_CARRY },
	{ &wire__progress__descriptor, 370, FEATURE_COPY_METHODS },
	{ &wire__vm__descriptor, 370, FEATURE_COPY_METHODS },
	{ &wire__vm__descriptor, 371, FEATURE_COPY_METHODS },
	{ &wire__vm__queued__descriptor, 370, FEATURE_COPY_METHODS },
	{ &wire__net_address__descriptor, 370, FEATURE_COPY_METHODS },
	{ &wire__command__descriptor, 286, FEATURE_CARRY },
	{ &wire__vm__descriptor, 35, FEATURE_UNFIT_NODES },
	{ &wire__vm__descriptor, 36, FEATURE_UNFIT_NODES },
	{ &wire__vm__descriptor, 37, FEATURE_UNFIT_NODES },
	{ &wire__vm__descriptor, 38, FEATURE_UNFIT_NODES },
	{ &wire__vm__descriptor, 280, FEATURE_TROUBLE },
	{ &wire__vm__descriptor, 281, FEATURE_TROUBLE },
	{ &wire__vm__descriptor, 282, FEATURE_TROUBLE },
	{ &wire__command__descriptor, 280, FEATURE_TROUBLE },
	{ &wire__vm__descriptor, 260, FEATURE_SNAPSHOTS },
	{ &wire__vm__descriptor, 261, FEATURE_SNAPSHOTS },
	{ &wire__vm__descriptor, 262, FEATURE_SNAPSHOTS },
	{ &wire__vm__descriptor, 263, FEATURE_SNAPSHOTS },
	{ &wire__vm_snapshot__descriptor, 450, FEATURE_MERGE_CHECK },
	{ &wire__vm_snapshot__descriptor, 451, FEATURE_MERGE_CHECK },
	{ &wire__backup_point__descriptor, 450, FEATURE_POINTS_NAMED },
	{ &wire__backup_step__descriptor, 450, FEATURE_POINTS_NAMED },
	{ &wire__vm__descriptor, 264, FEATURE_DISK_MOVE },
	{ &wire__vm__descriptor, 300, FEATURE_BACKUPS },
	{ &wire__volume__descriptor, 300, FEATURE_BACKUPS },
	{ &wire__command__descriptor, 300, FEATURE_BACKUPS },
	{ &wire__command__descriptor, 301, FEATURE_BACKUPS },
	{ &wire__cluster__descriptor, 310, FEATURE_PEERS },
	{ &wire__vm__descriptor, 310, FEATURE_PEERS },
	{ &wire__command__descriptor, 310, FEATURE_PEERS },
	{ &wire__command__descriptor, 311, FEATURE_PEERS },
	{ &wire__command__descriptor, 312, FEATURE_PEERS },
	{ &wire__command__descriptor, 313, FEATURE_PEERS },
	{ &wire__peer__descriptor, 410, FEATURE_PEER_ROOM },
	{ &wire__peer_set__descriptor, 410, FEATURE_PEER_ROOM },
	{ &wire__peer_set__descriptor, 411, FEATURE_PEER_ROOM },
	{ &wire__node__descriptor, 320, FEATURE_OUTSIDE },
	{ &wire__volume__descriptor, 320, FEATURE_OUTSIDE },
	{ &wire__setting__descriptor, 320, FEATURE_OUTSIDE },
	{ &wire__setting__descriptor, 321, FEATURE_OUTSIDE },
	{ &wire__setting__descriptor, 322, FEATURE_OUTSIDE },
	{ &wire__setting__descriptor, 323, FEATURE_OUTSIDE },
	{ &wire__command__descriptor, 320, FEATURE_OUTSIDE },
	{ &wire__command__descriptor, 321, FEATURE_OUTSIDE },
	{ &wire__command__descriptor, 322, FEATURE_OUTSIDE },
	{ &wire__command__descriptor, 323, FEATURE_OUTSIDE },
	{ &wire__cluster__descriptor, 370, FEATURE_SOAK },
	{ &wire__command__descriptor, 370, FEATURE_SOAK },
	{ &wire__node_rehearse__descriptor, 370, FEATURE_SOAK },
	{ &wire__setting__descriptor, 330, FEATURE_MAINTAIN },
	{ &wire__setting__descriptor, 331, FEATURE_MAINTAIN },
	{ &wire__command__descriptor, 330, FEATURE_MAINTAIN },
	{ &wire__command__descriptor, 331, FEATURE_MAINTAIN },
	{ &wire__cluster_stop__descriptor, 330, FEATURE_STOP_DEADLINE },
	{ &wire__halt__descriptor, 330, FEATURE_STOP_DEADLINE },
	{ &wire__vm_step__descriptor, 330, FEATURE_STOP_DEADLINE },
	{ &wire__node_facts__descriptor, 330, FEATURE_UPLINKS },
	{ &wire__node_facts__descriptor, 331, FEATURE_UPLINKS },
	{ &wire__vm__descriptor, 330, FEATURE_UPLINKS },
	{ &wire__progress__descriptor, 260, FEATURE_DISK_MOVE },
	{ &wire__command__descriptor, 262, FEATURE_DISK_MOVE },
	{ &wire__command__descriptor, 263, FEATURE_DISK_MOVE },
	{ &wire__command__descriptor, 260, FEATURE_SNAPSHOTS },
	{ &wire__command__descriptor, 261, FEATURE_SNAPSHOTS },
	{ &wire__vm__descriptor, 290, FEATURE_WINDOWS },
	{ &wire__vm__descriptor, 291, FEATURE_WINDOWS },
	{ &wire__vm__descriptor, 250, FEATURE_TAGS },
	{ &wire__vm__descriptor, 251, FEATURE_TAGS },
	{ &wire__vm__descriptor, 252, FEATURE_TAGS },
	{ &wire__vm_edit__descriptor, 250, FEATURE_TAGS },
	{ &wire__vm__descriptor, 270, FEATURE_TEMPLATES },
	{ &wire__vm_add__descriptor, 270, FEATURE_TEMPLATES },
	{ &wire__volume__descriptor, 50, FEATURE_EXISTING },
	{ &wire__volume__descriptor, 52, FEATURE_EXISTING },
	{ &wire__volume_report__descriptor, 50, FEATURE_EXISTING },
	{ &wire__volume__descriptor, 51, FEATURE_PORTALS },
	{ &wire__iscsi__descriptor, 6, FEATURE_PORTALS },
	{ &wire__volume_report__descriptor, 51, FEATURE_PORTALS },
	{ &wire__volume_report__descriptor, 52, FEATURE_PORTALS },
	{ &wire__volume_disk__descriptor, 5, FEATURE_LVM_GROWTH },
	{ &wire__volume_disk__descriptor, 6, FEATURE_LVM_GROWTH },
	{ &wire__volume_disk__descriptor, 7, FEATURE_LVM_GROWTH },
	{ &wire__nic__descriptor, 250, FEATURE_DEVICE_SETTINGS },
	{ &wire__node_facts__descriptor, 250, FEATURE_DEVICE_SETTINGS },
	{ &wire__dom_change__descriptor, 250, FEATURE_DEVICE_SETTINGS },
	{ &wire__dom_change__descriptor, 251, FEATURE_DEVICE_SETTINGS },
	FEATURE_MORE_FIELDS
};
static const struct feature_value values[] = {
	{ &wire__vm_report__cause__descriptor, WIRE__VM_REPORT__CAUSE__UNFIT, FEATURE_UNFIT_NODES },
	{ &wire__volume__format__descriptor, WIRE__VOLUME__FORMAT__EXISTING, FEATURE_EXISTING },
	{ &wire__vm__action__descriptor, WIRE__VM__ACTION__SNAPSHOT, FEATURE_SNAPSHOTS },
	{ &wire__snapshot_step__what__descriptor, WIRE__SNAPSHOT_STEP__WHAT__CHECKED,
	  FEATURE_MERGE_CHECK },
	{ &wire__snapshot_step__what__descriptor, WIRE__SNAPSHOT_STEP__WHAT__REFUSED,
	  FEATURE_MERGE_CHECK },
	{ &wire__operation__kind__descriptor, WIRE__OPERATION__KIND__SNAPSHOT, FEATURE_SNAPSHOTS },
	{ &wire__operation__kind__descriptor, WIRE__OPERATION__KIND__MERGE, FEATURE_SNAPSHOTS },
	{ &wire__operation__kind__descriptor, WIRE__OPERATION__KIND__REVERT, FEATURE_SNAPSHOTS },
	{ &wire__operation__kind__descriptor, WIRE__OPERATION__KIND__DISK_MOVE, FEATURE_DISK_MOVE },
	{ &wire__operation__kind__descriptor, WIRE__OPERATION__KIND__BACKUP, FEATURE_BACKUPS },
	{ &wire__vm_report__what__descriptor, WIRE__VM_REPORT__WHAT__OVERDUE, FEATURE_WINDOWS },
	{ &wire__vm_report__what__descriptor, WIRE__VM_REPORT__WHAT__FORGOTTEN, FEATURE_FORGOTTEN },
	{ &wire__vm_report__what__descriptor, WIRE__VM_REPORT__WHAT__BACKUP_ENDED,
	  FEATURE_BACKUPS },
	{ &wire__dom_change__kind__descriptor, WIRE__DOM_CHANGE__KIND__NIC_SET,
	  FEATURE_DEVICE_SETTINGS },
	{ &wire__dom_change__kind__descriptor, WIRE__DOM_CHANGE__KIND__DISK_SET,
	  FEATURE_DEVICE_SETTINGS },
	{ &wire__dom_change__kind__descriptor, WIRE__DOM_CHANGE__KIND__DISK_GROW,
	  FEATURE_DEVICE_SETTINGS },
	FEATURE_MORE_VALUES
};

/* The features that this version knows. */
const struct feature_table feature_table = {
	.max = FEATURE_MAX,
	.fields = fields,
	.fields_n = ARRAY_SIZE(fields),
	.values = values,
	.values_n = ARRAY_SIZE(values),
};
