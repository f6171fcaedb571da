/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The operator's view of a volume. */
#include "clusterd/control/view/view.h"

#include <string.h>

#include "clusterd/control/usage_counters.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/volume/lvm_disks.h"
#include "clusterd/core/volume/mark.h"
#include "clusterd/core/volume/resize.h"
#include "clusterd/core/volume/volume.h"
#include "clusterd/core/witness/disk_witness.h"
#include "csv/faults.h"
#include "csv/volume.h"
#include "messages/surroundings.h"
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
	  "`direct`: VMs can use the volume on this node, `attached`: the node has the device but "
	  "must not write, `detached`: the node does not have the device, `paused`: the device "
	  "does not respond and writes wait, `no-access`, `fenced`: the node is cut off, or "
	  "`unknown`",
	  view_member_access_word },
	{ "reason", TEXT, "why, and what to do", view_member_reason },
	{ "since_ms", NUMBER, "when `access` last changed" },
	{ "refused", BOOLEAN,
	  "the volume is blocked on this node until an administrator acts on `reason`",
	  view_member_refused },
	{ "full", BOOLEAN, "the node found the volume full", view_member_full },
	{ "right", WORD, "whether the cluster lets the node write" },
	{ "lun_mib", NUMBER, "the size of the LUN as the node sees it; 0: unknown" },
	{ "sees_less", BOOLEAN, "the node still sees the LUN as smaller than it is",
	  view_member_sees_less },
	{ 0 },
};
static const struct view_field member_internal[] = {
	{ "admission", NUMBER, "how many times the node was granted write access" },
	{ "incarnation", NUMBER, "the node's `incarnation` when it was last granted write access" },
	{ "faults", NUMBER, "the volume's faults on this node, as a bitmask" },
	{ "let_go", BOOLEAN, "the node has released the volume" },
	{ "works", BOOLEAN, "the node was the volume owner, and may have unfinished work" },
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
	{ "former", TEXTS, "former portals, through which nodes may still be logged in" },
	{ "lun", NUMBER, "the number of the LUN" },
	{ "user", TEXT, "the CHAP user; `\"\"`: none" },
	{ "has_secret", BOOLEAN, "a CHAP password is set", view_iscsi_has_secret },
	{ 0 },
};
static const struct view_table iscsi_table = { "iSCSI", &wire__iscsi__descriptor, iscsi_fields };

static const struct view_field trial_fields[] = {
	{ "number", NUMBER, "increases with each request to change the portals" },
	{ "portals", TEXTS, "the portals that the nodes are testing; empty: the test is over" },
	{ "reason", TEXT, "why the portals were not changed; else `\"\"`" },
	{ 0 },
};
static const struct view_field trial_internal[] = {
	{ "passed", NUMBER, "the nodes that reach the LUN through the new portals, as a bitmask" },
	{ 0 },
};
static const struct view_table trial_table = { "Portal test", &wire__portal_trial__descriptor,
					       trial_fields, trial_internal };

static const struct view_field disk_fields[] = {
	{ "id", NUMBER, "its number, which is never reused on this volume" },
	{ "name", TEXT, "`VM/FILE`, its path relative to `target`" },
	{ "size_mib", NUMBER, "its size" },
	{ "state", WORD, "whether it is waiting to be created, created, available on all nodes, or "
	  "being deleted" },
	{ "extends", NUMBER, "the id of the disk that this one extends; 0: none" },
	{ "total_mib", NUMBER, "the size of that disk afterwards" },
	{ 0 },
};
static const struct view_field disk_internal[] = {
	{ "stretched", BOOLEAN, "an attempt was made to grow it, so it may be larger on the LUN" },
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

enum presence { THERE, MISSING, UNMARKED };

static bool view_node_reports(const Wire__Node *node, const Wire__Volume *volume,
			      enum presence presence)
{
	const Wire__NodeFacts *facts = node->facts;
	char *const *names = presence == UNMARKED ? facts->unmarked_volumes : facts->volumes;
	size_t n = presence == UNMARKED ? facts->n_unmarked_volumes : facts->n_volumes;

	for (size_t i = 0; i < n; i++)
		if (strcmp(names[i], volume->name) == 0)
			return presence != MISSING;
	return presence == MISSING;
}

/* The nodes that run VMs and can look, by their last reports. */
static json_t *view_volume_nodes(const struct view *view, enum presence presence)
{
	const struct state *state = view->source->state;
	const Wire__Volume *volume = view->record;
	json_t *names = json_array();

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (volume_is_for(volume, node) && node->state == WIRE__NODE__STATE__UP &&
		    node->facts && node->facts->agent_ok &&
		    view_node_reports(node, volume, presence))
			json_array_append_new(names, view_text(node->name));
	}
	return names;
}

static json_t *view_volume_there(const struct view *view)
{
	return view_volume_nodes(view, THERE);
}

static json_t *view_volume_missing(const struct view *view)
{
	return view_volume_nodes(view, MISSING);
}

static json_t *view_volume_unmarked(const struct view *view)
{
	return view_volume_nodes(view, UNMARKED);
}

static bool is_level_for_marks(const struct view *view)
{
	return feature_level(view->source->state) >= FEATURE_VOLUME_MARKS;
}

static json_t *view_volume_mark_state(const struct view *view)
{
	if (mark_is_awaited(view->record))
		return view_text(is_level_for_marks(view) ? "unproven" : "needs-upgrade");
	return view_text(mark_is_for(view->record) ? "marked" : "");
}

static json_t *view_volume_mark_problem(const struct view *view)
{
	_cleanup_(json_decrefp) json_t *unmarked = view_volume_unmarked(view);
	_cleanup_(json_decrefp) json_t *there = view_volume_there(view);
	_cleanup_(buf_free) struct buf nodes = { 0 }, text = { 0 };
	const Wire__Volume *volume = view->record;
	const json_t *node;
	size_t i;

	json_array_foreach(unmarked, i, node)
		buf_printf(&nodes, "%s%s", i ? ", " : "", json_string_value(node));
	if (mark_is_awaited(volume) && !is_level_for_marks(view))
		buf_printf(&text, MSG_MARK_NEEDS_LEVEL, volume->name, volume->target);
	else if (mark_is_awaited(volume))
		buf_printf(&text, MSG_MARK_UNPROVEN, volume->name, volume->target, volume->name);
	else if (nodes.len && volume->for_backups)
		buf_printf(&text, MSG_STORE_UNMOUNTED, volume->name, volume->target,
			   buf_str(&nodes));
	else if (nodes.len && json_array_size(there))
		buf_printf(&text, MSG_MARK_MISSING_HERE, volume->name, buf_str(&nodes),
			   volume->target);
	else if (nodes.len)
		buf_printf(&text, MSG_MARK_MISSING_EVERYWHERE, volume->name, volume->target,
			   volume->name);
	return view_text(buf_str(&text));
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

/* A driver of a later version has none of the properties, and is no directory. */
static const struct volume_kind *view_volume_kind(const struct view *view)
{
	static const struct volume_kind unknown = { .mounted = true };

	return volume_kind(((const Wire__Volume *)view->record)->driver) ?: &unknown;
}

static json_t *view_volume_is_directory(const struct view *view)
{
	return json_boolean(!view_volume_kind(view)->mounted);
}

static json_t *view_volume_has_lun(const struct view *view)
{
	return json_boolean(view_volume_kind(view)->has_lun);
}

static json_t *view_volume_has_devices(const struct view *view)
{
	return json_boolean(view_volume_kind(view)->has_disks);
}

/* A directory has no owner that reports on it, so this node's own look counts. */
static json_t *view_volume_size(const struct view *view)
{
	const Wire__Volume *volume = view->record;
	const Wire__Room *room = usage_counters_room(view->source->usage, volume->name);

	return view_number(room && !view_volume_kind(view)->mounted ? room->size_mib
								    : volume->size_mib);
}

static json_t *view_volume_free(const struct view *view)
{
	const Wire__Volume *volume = view->record;
	const Wire__Room *room = usage_counters_room(view->source->usage, volume->name);

	if (volume->free_mib)
		return view_number(volume->free_mib - 1);
	if (!room || view_volume_kind(view)->mounted)
		return NULL;
	return view_number(room->free_mib - room->free_mib % (room->size_mib / 100 + 1));
}

static json_t *view_volume_witness(const struct view *view)
{
	const struct state *state = view->source->state;
	const Wire__Volume *volume = view->record, *chosen = witness_chosen(state);
	const Wire__Volume *in_force = witness_in_force(state);
	const Wire__Volume *candidate = witness_candidate(state);

	if (in_force && in_force->id == volume->id)
		return view_text(chosen == in_force ? "in-force" : "ending");
	if (chosen && chosen->id == volume->id)
		return view_text(state_cluster(state)->n_voters > 2 ? "unneeded" : "suspended");
	if (candidate && candidate->id == volume->id &&
	    feature_level(state) >= FEATURE_DISK_WITNESS)
		return view_text("recommended");
	return view_text("");
}

static const struct view_field volume_fields[] = {
	{ "id", NUMBER, "its number" },
	{ "name", TEXT, "its name" },
	{ "state", WORD, "its state; `pending`: it is being prepared" },
	{ "reason", TEXT, "why it is in that state, and what to do" },
	{ "want", WORD, "the state that an administrator requested" },
	{ "driver", TEXT, "`dir`, `nfs`, `gfs2` or `lvm`" },
	{ "is_directory", BOOLEAN, "the cluster does not mount it, so its `state` says nothing",
	  view_volume_is_directory },
	{ "has_lun", BOOLEAN, "it is on a LUN", view_volume_has_lun },
	{ "has_devices", BOOLEAN, "its disks are block devices, and it holds no files",
	  view_volume_has_devices },
	{ "target", TEXT, "its directory, the same on every node" },
	{ "source", TEXT, "for `nfs`: `SERVER:/EXPORT`" },
	{ "wwid", TEXT, "the wwid of its LUN, `naa.…`" },
	{ "iscsi", OBJECT,
	  "how nodes reach its LUN over iSCSI; `null`: the cluster does not manage the connection",
	  .of = &iscsi_table },
	{ "trial", OBJECT,
	  "the last request to change the portals; `null`: none", .of = &trial_table },
	{ "refusal", TEXT, "why `volume add --existing` does not open it; else `\"\"`" },
	{ "unlisted", BOOLEAN,
	  "`disks` does not yet list the disks that an existing volume came with" },
	{ "for_backups", BOOLEAN, "it is a backup store, and holds no VMs" },
	{ "witness", TEXT,
	  "its role as the disk witness: `in-force`, `suspended`, `ending`, `unneeded` with three "
	  "voters, `recommended` if two nodes have none; else `\"\"`",
	  view_volume_witness },
	{ "fence_on_loss", BOOLEAN, "a node that alone loses it is powered off (`on_loss`)" },
	{ "disk_format", TEXT, "the default for its new and imported disks: `qcow2` or `raw`",
	  view_volume_disk_format },
	{ "declared_shared", BOOLEAN, "an administrator has declared the directory to be shared" },
	{ "nodes", NUMBERS, "ids of the nodes that have it; empty: all" },
	{ "there_on", TEXTS, "names of the nodes that can run VMs and report its directory",
	  view_volume_there },
	{ "missing_on", TEXTS, "names of the nodes that can run VMs but do not report its "
	  "directory; briefly normal for a new volume",
	  view_volume_missing },
	{ "unmarked_on", TEXTS, "the nodes that have the directory, but not its mark",
	  view_volume_unmarked },
	{ "mark", TEXT, "for `dir`: the end of the name of its file `.clusterd-volume-MARK`" },
	{ "mark_state", TEXT,
	  "`marked`, `unproven`: too few nodes see each other's files, `needs-upgrade`: the "
	  "feature level is below 4; `\"\"`: it takes no mark",
	  view_volume_mark_state },
	{ "mark_problem", TEXT, "what is wrong with its mark, and what to do; else `\"\"`",
	  view_volume_mark_problem },
	{ "members", OBJECTS, "how each node reaches it", .of = &member_table },
	{ "owner", NUMBER, "the id of its owner; 0: none" },
	{ "owner_name", NODE_NAME, "that node's name", .from = "owner" },
	{ "next", NUMBER, "the id of the node that becomes its owner next; 0: none" },
	{ "epoch", NUMBER, "increases with each change of owner" },
	{ "size_mib", NUMBER, "its size; 0: unknown", view_volume_size },
	{ "free_mib", NUMBER,
	  "its free space, accurate to a hundredth of its size; missing if unknown",
	  view_volume_free },
	{ "full_percent", NUMBER, "the level of the last warning that it is nearly full; 0: none" },
	{ "disks", OBJECTS, "for `lvm`, its disks", .of = &disk_table },
	{ "grow", NUMBER, "the number of requests to grow it to the size of its LUN" },
	{ "grown", NUMBER, "the number of the last such request that succeeded" },
	{ "array_failover_s", NUMBER, "how long its array may be unavailable; 0: the default" },
	{ "waits_for", TEXT, "the volume that a forced cluster must take over first; else `\"\"`",
	  view_volume_waits_for },
	{ 0 },
};
static const struct view_field volume_internal[] = {
	{ "format", WORD, "what its first owner may do to the LUN" },
	{ "lun_mib", NUMBER,
	  "the minimum LUN size that a node must see to use the volume; 0: it never grew" },
	{ "taken", NUMBER, "the log entry with which a forced cluster took it over" },
	{ "last_disk", NUMBER, "the highest disk id used so far" },
	{ 0 },
};
const struct view_table view_volume = { "Volume", &wire__volume__descriptor, volume_fields,
					volume_internal };

static const struct view_field watched_fields[] = {
	{ "id" }, { "name" }, { "state" }, { "reason" }, { "driver" }, { "target" },
	{ "for_backups" }, { "size_mib" }, { "free_mib" }, { "full_percent" }, { "missing_on" },
	{ "there_on" }, { "unmarked_on" }, { "mark_state" }, { "mark_problem" },
	{ "is_directory" }, { "has_lun" }, { "has_devices" }, { 0 },
};
const struct view_table view_volume_watched = { "Brief volume", &wire__volume__descriptor,
						watched_fields, .like = &view_volume };
