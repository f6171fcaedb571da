/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The operator's view of a volume. */
#include "clusterd/control/view/view.h"

#include <string.h>

#include "clusterd/control/usage_counters.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/volume/lvm_disks.h"
#include "clusterd/core/volume/resize.h"
#include "clusterd/core/volume/volume.h"
#include "csv/faults.h"
#include "messages/volume.h"
#include "wire/json.h"

enum { WORD_SIZE = 40 };

/* ---------------------------------------------------------------- a node's way to it */

/*
 * The last reported access of a node that is not up no longer holds. NULL: it does, or the daemon
 * alone is down, and the node has not booted since.
 */
static const char *view_member_access(const struct view *view, const char **ret_reason)
{
	const Wire__VolumeMember *member = view->record;
	const Wire__Node *node = state_node(view->source->state, member->node);

	if (node && (node->state == WIRE__NODE__STATE__UP ||
		     (node->state == WIRE__NODE__STATE__DAEMON_DOWN &&
		      member->right == WIRE__VOLUME_MEMBER__RIGHT__ADMITTED)))
		return NULL;
	if (member->right == WIRE__VOLUME_MEMBER__RIGHT__CUT) {
		*ret_reason = MSG_VOLUME_NODE_CUT_OFF;
		return "fenced";
	}
	if (node && node->state == WIRE__NODE__STATE__OFF) {
		*ret_reason = MSG_VOLUME_NODE_OFF;
		return "detached";
	}
	*ret_reason = MSG_VOLUME_NODE_NOT_UP;
	return "unknown";
}

static json_t *view_member_access_word(const struct view *view)
{
	const Wire__VolumeMember *member = view->record;
	const char *reason, *access = view_member_access(view, &reason);
	char word[WORD_SIZE];

	if (!access)
		access = wire_enum_word(&wire__volume_member__access__descriptor,
					(int)member->access, word, sizeof(word));
	return view_text(access);
}

static json_t *view_member_reason(const struct view *view)
{
	const Wire__VolumeMember *member = view->record;
	const char *reason = member->reason;

	view_member_access(view, &reason);
	return view_text(reason);
}

static json_t *view_member_refused(const struct view *view)
{
	const Wire__VolumeMember *member = view->record;

	return json_boolean(member->faults & VOLUME_REFUSED);
}

static json_t *view_member_full(const struct view *view)
{
	const Wire__VolumeMember *member = view->record;

	return json_boolean(member->faults & VOLUME_FULL);
}

static json_t *view_member_sees_less(const struct view *view)
{
	return json_boolean(resize_waits_for(view->whole->record, view->record));
}

static const struct view_field member_fields[] = {
	{ "node", NUMBER, "the id of the node" },
	{ "node_name", NODE_NAME, "its name", .from = "node" },
	{ "access", TEXT,
	  "`direct`: VMs can use the volume there, `attached`: the node has the device and may not "
	  "write, `detached`: it has not even that, `paused`: the device does not answer and "
	  "writes "
	  "wait, `no-access`, `fenced`: it is cut off, or `unknown`",
	  view_member_access_word },
	{ "reason", TEXT, "why, and what to do", view_member_reason },
	{ "since_ms", NUMBER, "when that access began" },
	{ "refused", BOOLEAN, "nothing goes on there until an administrator follows `reason`",
	  view_member_refused },
	{ "full", BOOLEAN, "the node found the volume full", view_member_full },
	{ "right", WORD, "whether the cluster lets the node write" },
	{ "lun_mib", NUMBER, "how large the LUN is there; 0: unknown" },
	{ "sees_less", BOOLEAN, "the node still sees the LUN smaller than it is",
	  view_member_sees_less },
	{ 0 },
};
static const struct view_field member_internal[] = {
	{ "admission", NUMBER, "counts how often the node got the right to write" },
	{ "incarnation", NUMBER, "the life of the node that last got it" },
	{ "faults", NUMBER, "what is wrong there, as bits" },
	{ "let_go", BOOLEAN, "the node has released the volume" },
	{ "works", BOOLEAN, "it was the owner, and may not have finished an owner's work" },
	{ "keeps", BOOLEAN, "it still has to release a disk that is to be deleted" },
	{ 0 },
};
static const struct view_table member_table = { "Volume on a node",
						&wire__volume_member__descriptor, member_fields,
						member_internal };

/* ---------------------------------------------------------------- its other parts */

static json_t *view_iscsi_has_secret(const struct view *view)
{
	const Wire__Iscsi *iscsi = view->record;

	return json_boolean(iscsi->secret.len > 0);
}

static const struct view_field iscsi_fields[] = {
	{ "target", TEXT, "the name of the target, `iqn.…`" },
	{ "portals", TEXTS, "`ADDRESS:PORT` of each path" },
	{ "former", TEXTS, "portals of before, by which nodes may be logged in still" },
	{ "lun", NUMBER, "the number of the LUN" },
	{ "user", TEXT, "the user for CHAP; `\"\"`: none" },
	{ "has_secret", BOOLEAN, "there is a password for CHAP", view_iscsi_has_secret },
	{ 0 },
};
static const struct view_table iscsi_table = { "iSCSI", &wire__iscsi__descriptor, iscsi_fields };

static const struct view_field trial_fields[] = {
	{ "number", NUMBER, "grows with each wish for other portals" },
	{ "portals", TEXTS, "the portals that the nodes try; empty: the trial is over" },
	{ "reason", TEXT, "why the portals stay as they were; else `\"\"`" },
	{ 0 },
};
static const struct view_field trial_internal[] = {
	{ "passed", NUMBER, "the nodes that reach the LUN by them, as bits" },
	{ 0 },
};
static const struct view_table trial_table = { "Trial of portals", &wire__portal_trial__descriptor,
					       trial_fields, trial_internal };

static const struct view_field disk_fields[] = {
	{ "id", NUMBER, "its number, which no other disk of the volume ever gets" },
	{ "name", TEXT, "`VM/FILE`, its name below `target`" },
	{ "size_mib", NUMBER, "its size" },
	{ "state", WORD, "it is to be made, made, there for all nodes, or being deleted" },
	{ "extends", NUMBER, "the id of the disk that grows by this one; 0: none" },
	{ "total_mib", NUMBER, "the size of that disk afterwards" },
	{ 0 },
};
static const struct view_field disk_internal[] = {
	{ "stretched", BOOLEAN, "it was to grow, and may be larger on the LUN" },
	{ 0 },
};
static const struct view_table disk_table = { "LVM disk", &wire__volume_disk__descriptor,
					      disk_fields, disk_internal };

/* The other volume that a forced cluster has to take over before this one. */
static json_t *view_volume_waits_for(const struct view *view)
{
	const struct state *state = view->source->state;
	const Wire__Volume *volume = view->record, *other = NULL;

	if (volume->state == WIRE__VOLUME__STATE__PENDING && !volume_is_untaken(state, volume))
		other = volume_waits_for(state, volume);
	return view_text(other ? other->name : "");
}

static bool view_node_reports(const Wire__Node *node, const Wire__Volume *volume)
{
	for (size_t i = 0; i < node->facts->n_volumes; i++)
		if (strcmp(node->facts->volumes[i], volume->name) == 0)
			return true;
	return false;
}

/* The nodes that run VMs and can look, by their last reports. */
static json_t *view_volume_nodes(const struct view *view, bool there)
{
	const struct state *state = view->source->state;
	const Wire__Volume *volume = view->record;
	json_t *names = json_array();

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (volume_is_for(volume, node) && node->state == WIRE__NODE__STATE__UP &&
		    node->facts && node->facts->agent_ok &&
		    view_node_reports(node, volume) == there)
			json_array_append_new(names, view_text(node->name));
	}
	return names;
}

static json_t *view_volume_there(const struct view *view)
{
	return view_volume_nodes(view, true);
}

static json_t *view_volume_missing(const struct view *view)
{
	return view_volume_nodes(view, false);
}

/* ---------------------------------------------------------------- volume */

/* Only qcow2 notes the changes since a backup. Without a store, scripts go on finding vda.raw. */
static json_t *view_volume_disk_format(const struct view *view)
{
	const struct state *state = view->source->state;
	const char *format = state_setting(state, SET_VM_DISK_FORMAT);

	if (strcmp(format, "auto") == 0)
		format = backup_store_by_id(state, 0) ? "qcow2" : "raw";
	return view_text(lvm_disks_are_all(view->record) ? "raw" : format);
}

/* A directory has no owner that reports on it, so this node's own look counts. */
static json_t *view_volume_size(const struct view *view)
{
	const Wire__Volume *volume = view->record;
	const Wire__Room *room = usage_counters_room(view->source->usage, volume->name);

	return view_number(room && strcmp(volume->driver, "dir") == 0 ? room->size_mib
								      : volume->size_mib);
}

static json_t *view_volume_free(const struct view *view)
{
	const Wire__Volume *volume = view->record;
	const Wire__Room *room = usage_counters_room(view->source->usage, volume->name);

	if (volume->free_mib)
		return view_number(volume->free_mib - 1);
	if (!room || strcmp(volume->driver, "dir") != 0)
		return NULL;
	return view_number(room->free_mib - room->free_mib % (room->size_mib / 100 + 1));
}

static const struct view_field volume_fields[] = {
	{ "id", NUMBER, "its number" },
	{ "name", TEXT, "its name" },
	{ "state", WORD, "its state; `pending`: it is being prepared" },
	{ "reason", TEXT, "why it is in that state, and what to do" },
	{ "want", WORD, "the state that an administrator wants" },
	{ "driver", TEXT, "`dir`, `nfs`, `gfs2` or `lvm`" },
	{ "target", TEXT, "its directory, the same on every node" },
	{ "source", TEXT, "for `nfs`: `SERVER:/EXPORT`" },
	{ "wwid", TEXT, "the wwid of its LUN, `naa.…`" },
	{ "iscsi", OBJECT, "how nodes reach its LUN by iSCSI; `null`: they do so by themselves",
	  .of = &iscsi_table },
	{ "trial", OBJECT, "the last wish for other portals; `null`: none", .of = &trial_table },
	{ "refusal", TEXT, "why `volume add --existing` does not open it; else `\"\"`" },
	{ "unlisted", BOOLEAN, "`disks` still lacks those that an existing volume came with" },
	{ "for_backups", BOOLEAN, "it is a store of backups, and holds no VMs" },
	{ "disk_format", TEXT, "the default for its new and imported disks: `qcow2` or `raw`",
	  view_volume_disk_format },
	{ "declared_shared", BOOLEAN, "an administrator says that a directory is shared" },
	{ "nodes", NUMBERS, "ids of the nodes that have it; empty: all" },
	{ "there_on", TEXTS, "names of the nodes that can run VMs and report its directory",
	  view_volume_there },
	{ "missing_on", TEXTS, "names of those that do not, which a new volume has for a moment",
	  view_volume_missing },
	{ "members", OBJECTS, "how each node reaches it", .of = &member_table },
	{ "owner", NUMBER, "the id of its owner; 0: none" },
	{ "owner_name", NODE_NAME, "that node's name", .from = "owner" },
	{ "next", NUMBER, "the id of the node that becomes its owner next; 0: none" },
	{ "epoch", NUMBER, "grows with each owner" },
	{ "size_mib", NUMBER, "its size; 0: unknown", view_volume_size },
	{ "free_mib", NUMBER, "its free room, to a hundredth of its size; missing if unknown",
	  view_volume_free },
	{ "full_percent", NUMBER, "the level of the last warning that it is nearly full; 0: none" },
	{ "disks", OBJECTS, "for `lvm`, its disks", .of = &disk_table },
	{ "grow", NUMBER, "how often it was to grow to the size of its LUN" },
	{ "grown", NUMBER, "the last of these times that succeeded" },
	{ "array_failover_s", NUMBER, "how long its array may be away; 0: the default" },
	{ "waits_for", TEXT, "the volume that a forced cluster must take over first; else `\"\"`",
	  view_volume_waits_for },
	{ 0 },
};
static const struct view_field volume_internal[] = {
	{ "format", WORD, "what its first owner may do to the LUN" },
	{ "lun_mib", NUMBER, "how large a node must see the LUN to use it; 0: it never grew" },
	{ "taken", NUMBER, "the log entry with which a forced cluster took it over" },
	{ "last_disk", NUMBER, "the highest id that one of its disks has had" },
	{ 0 },
};
const struct view_table view_volume = { "Volume", &wire__volume__descriptor, volume_fields,
					volume_internal };

static const struct view_field watched_fields[] = {
	{ "id" }, { "name" }, { "state" }, { "reason" }, { "driver" }, { "target" },
	{ "for_backups" }, { "size_mib" }, { "free_mib" }, { "full_percent" }, { "missing_on" },
	{ 0 },
};
const struct view_table view_volume_watched = { "Brief volume", &wire__volume__descriptor,
						watched_fields, .like = &view_volume };
