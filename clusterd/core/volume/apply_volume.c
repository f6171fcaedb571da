/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Commands about volumes: adding and removing them, write rights, owners. */
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/wwid.h"
#include "clusterd/core/backup/apply_backup.h"
#include "clusterd/core/fencing/disarm.h"
#include "clusterd/core/fencing/isolation.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/survive/apply_timing.h"
#include "clusterd/core/volume/lvm_disks.h"
#include "clusterd/core/volume/volume.h"
#include "csv/volume.h"
#include "messages/volume.h"
#include "wire/limits.h"

enum { VOLUMES_MAX = 64 };		/* NodeFacts and Watch list them all: WIRE_LIST_MAX */
_Static_assert((int)VOLUMES_MAX <= (int)WIRE_LIST_MAX, "agents can be told of all volumes");

/* The volume that shares files with that path; NULL: none does. */
static const Wire__Volume *overlapping_volume(struct apply *apply, const char *target)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(apply->state, WIRE__TABLE__TABLE_VOLUME, i);

		if (strcmp(volume->target, target) == 0 || volume_holds(volume->target, target) ||
		    volume_holds(target, volume->target))
			return volume;
	}
	return NULL;
}

/* The one that has the same LUN; NULL: none has. */
static const Wire__Volume *same_lun(struct apply *apply, const char *wwid)
{
	size_t n = wwid[0] ? state_count(apply->state, WIRE__TABLE__TABLE_VOLUME) : 0;

	for (size_t i = 0; i < n; i++) {
		const Wire__Volume *volume = state_at(apply->state, WIRE__TABLE__TABLE_VOLUME, i);

		if (wwid_same(volume->wwid, wwid))
			return volume;
	}
	return NULL;
}

static bool is_disk_of(const Wire__Essence *essence, const char *wwid)
{
	for (size_t i = 0; essence && i < essence->n_disks; i++) {
		const char *slash = strrchr(essence->disks[i]->source, '/');
		_cleanup_(freep) char *name = mem_strdup(slash ? slash + 1 : "");
		char *part = strstr(name, "-part");

		/* A partition of it: wwn-0x6…-part1. */
		if (part)
			*part = '\0';
		if (wwid_same(name, wwid))
			return true;
	}
	return false;
}

/* The VM that has the whole LUN as its disk, /dev/disk/by-id/wwn-0x6…; NULL: none has. */
static const Wire__Vm *vm_with_lun(struct apply *apply, const char *wwid)
{
	size_t n = wwid[0] ? state_count(apply->state, WIRE__TABLE__TABLE_VM) : 0;

	for (size_t i = 0; i < n; i++) {
		const Wire__Vm *vm = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);

		if (is_disk_of(vm->essence, wwid) || is_disk_of(vm->live, wwid))
			return vm;
	}
	return NULL;
}

/* Names of nodes for it that there are; else refused. */
static bool nodes_ok(struct apply *apply, const uint32_t *nodes, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (!apply_node_stays(apply, nodes[i]) || (i && nodes[i] <= nodes[i - 1])) {
			apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VOLUME_BAD_NODES);
			return false;
		}
	return true;
}

/* A user has a password. */
static bool chap_ok(struct apply *apply, const Wire__Iscsi *iscsi)
{
	if (!iscsi || !iscsi->user[0] == !iscsi->secret.len)
		return true;
	apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VOLUME_CHAP);
	return false;
}

/* Only what was a volume of the cluster before can be taken over, and that has a record. */
static bool format_ok(struct apply *apply, const Wire__Volume *given)
{
	if (given->format <= WIRE__VOLUME__FORMAT__WHATEVER_IS_THERE ||
	    given->format == WIRE__VOLUME__FORMAT__EXISTING)
		return true;
	apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VOLUME_NEW_TAKES_OVER);
	return false;
}

static bool may_add(struct apply *apply, const Wire__Volume *given)
{
	enum { WHY_MAX = 255 };		/* as much as the first release had on record */
	const struct volume_iscsi iscsi = volume_iscsi_of(given);
	const struct volume_given check = {
		.name = given->name,
		.driver = given->driver,
		.target = given->target,
		.declared_shared = given->declared_shared,
		.source = given->source,
		.wwid = given->wwid,
		.iscsi = given->iscsi ? &iscsi : NULL,
	};
	const Wire__Volume *other;
	const Wire__Vm *user;
	char why[600];

	if (volume_check(&check, why, sizeof(why)) < 0) {
		apply_refuse_within(apply, why, WHY_MAX);
		return false;
	}
	if (state_volume_named(apply->state, given->name)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__EXISTS, MSG_VOLUME_EXISTS, given->name);
		return false;
	}
	other = overlapping_volume(apply, given->target);
	if (other) {
		apply_refuse(apply, WIRE__VERDICT__CODE__EXISTS, MSG_VOLUME_OVERLAPS, given->target,
			     other->name, other->target);
		return false;
	}
	other = same_lun(apply, given->wwid);
	if (other) {
		apply_refuse(apply, WIRE__VERDICT__CODE__EXISTS, MSG_VOLUME_LUN_TAKEN, other->name,
			     given->wwid);
		return false;
	}
	user = vm_with_lun(apply, given->wwid);
	if (user) {
		apply_refuse(apply, WIRE__VERDICT__CODE__BUSY, MSG_VOLUME_LUN_OF_VM, user->name,
			     given->wwid);
		return false;
	}
	if (state_count(apply->state, WIRE__TABLE__TABLE_VOLUME) >= VOLUMES_MAX) {
		apply_refuse(apply, WIRE__VERDICT__CODE__LIMIT, MSG_VOLUME_LIMIT, VOLUMES_MAX);
		return false;
	}
	return format_ok(apply, given) && chap_ok(apply, given->iscsi) &&
	       nodes_ok(apply, given->nodes, given->n_nodes) &&
	       (!given->mark[0] || apply_mark_is_ok(apply, given, given->mark)) &&
	       apply_store_may_add(apply, given);
}

void apply_volume_add(struct apply *apply)
{
	const Wire__Volume *given = apply->command->volume_add->volume;
	Wire__Volume volume = WIRE__VOLUME__INIT;

	if (!given || !may_add(apply, given))
		return;
	volume.id = apply->id = apply->index;
	volume.name = given->name;
	volume.driver = given->driver;
	volume.target = given->target;
	volume.declared_shared = given->declared_shared;
	volume.for_backups = given->for_backups;
	volume.source = given->source;
	volume.wwid = given->wwid;
	volume.iscsi = given->iscsi;
	volume.format = given->format;
	volume.unlisted =
		given->format == WIRE__VOLUME__FORMAT__EXISTING && lvm_disks_are_all(&volume);
	volume.n_nodes = given->n_nodes;
	volume.nodes = given->nodes;
	volume.array_failover_s = given->array_failover_s;
	volume.mark = given->mark;
	apply_put(apply, &volume);
	if (volume_is_mounted(&volume))
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "storage", MSG_VOLUME_ADDED,
			    volume.name, volume.driver,
			    volume.wwid[0] ? volume.wwid : volume.source, apply->command->who,
			    volume.target);
	else
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "storage", MSG_VOLUME_ADDED_DIR,
			    volume.name, volume.driver, volume.target, apply->command->who);
}

/* Without any right here it may have it mounted from before a new cluster was forced. */
static bool may_have_kept(struct apply *apply, const Wire__Volume *volume,
			  const Wire__VolumeMember *member)
{
	const Wire__Node *node = state_node(apply->state, member->node);

	return node && !member->let_go && volume_is_untaken(apply->state, volume) &&
	       (node->state == WIRE__NODE__STATE__UP ||
		node->state == WIRE__NODE__STATE__DAEMON_DOWN);
}

/*
 * A node that was cut off and where something may still have the volume open: without this record
 * it would get a key for the next volume on that LUN. 0: none.
 */
static uint32_t left_with(struct apply *apply, const Wire__Volume *volume)
{
	for (size_t i = 0; i < volume->n_members; i++) {
		const Wire__VolumeMember *member = volume->members[i];
		const Wire__Node *node = state_node(apply->state, member->node);

		if (member->right == WIRE__VOLUME_MEMBER__RIGHT__CUT && !member->let_go && node &&
		    node->state == WIRE__NODE__STATE__UP &&
		    member->incarnation == node->incarnation)
			return member->node;
	}
	return 0;
}

/* A node that may still write to the volume; 0: none. */
static uint32_t holder_of(struct apply *apply, const Wire__Volume *volume)
{
	for (size_t i = 0; i < volume->n_members; i++)
		if (volume->members[i]->right == WIRE__VOLUME_MEMBER__RIGHT__ADMITTED ||
		    volume->members[i]->right == WIRE__VOLUME_MEMBER__RIGHT__CUTTING ||
		    may_have_kept(apply, volume, volume->members[i]))
			return volume->members[i]->node;
	return 0;
}

static const Wire__Volume *find_named(struct apply *apply, const char *name)
{
	const Wire__Volume *volume = state_volume_named(apply->state, name);

	if (!volume)
		apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_VOLUME_NO_SUCH, name);
	return volume;
}

void apply_volume_remove(struct apply *apply)
{
	const char *name = apply->command->volume_remove->name;
	const Wire__Volume *volume = find_named(apply, name);
	const Wire__Vm *user;
	uint32_t holder;

	if (!volume || !apply_witness_can_spare(apply, volume))
		return;
	user = volume_user(apply->state, volume, true);
	if (user) {
		apply_refuse(apply, WIRE__VERDICT__CODE__BUSY, MSG_VOLUME_IN_USE, name, user->name);
		return;
	}
	holder = holder_of(apply, volume);
	if (holder) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VOLUME_MOUNTED, name,
			     node_name(apply->state, holder), name);
		return;
	}
	holder = left_with(apply, volume);
	if (holder) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VOLUME_MAYBE_OPEN,
			     node_name(apply->state, holder), name);
		return;
	}
	if (!apply_store_release(apply, volume))
		return;
	apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "storage", MSG_VOLUME_REMOVED, name,
		    apply->command->who);
	apply_stale_images_forget(apply, volume);
	apply_incident_volume(apply, volume, true);
	state_del(apply->state, WIRE__TABLE__TABLE_VOLUME, volume->id, apply->update);
}

/* ---------------------------------------------------------------- what is wanted of it */

static bool set_want(struct apply *apply, Wire__Volume *volume, const char *value)
{
	static const char *const words[] = { "online", "offline", "maintenance" };
	const Wire__Vm *user = volume_user(apply->state, volume, false);
	int want = -1;

	for (int i = 0; i < 3; i++)
		if (strcmp(value, words[i]) == 0)
			want = i;
	if (want < 0) {
		apply_refuse_word(apply, "want", value, words, 3);
		return false;
	}
	if (want != WIRE__VOLUME__WANT__WANT_ONLINE && !apply_witness_can_spare(apply, volume))
		return false;
	if (want != WIRE__VOLUME__WANT__WANT_ONLINE && user) {
		apply_refuse(apply, WIRE__VERDICT__CODE__BUSY, MSG_VOLUME_NEEDED_BY_VM, user->name);
		return false;
	}
	if (want == WIRE__VOLUME__WANT__WANT_MAINTENANCE &&
	    volume_is_untaken(apply->state, volume)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VOLUME_NOT_TAKEN_OVER,
			     volume->name, volume->name);
		return false;
	}
	volume->want = (Wire__Volume__Want)want;
	if (want == WIRE__VOLUME__WANT__WANT_ONLINE && volume->refusal[0])
		record_text(&volume->refusal, "");
	return true;
}

static bool set_owner(struct apply *apply, Wire__Volume *volume, const char *value)
{
	const Wire__Node *node = state_node_named(apply->state, value);
	const Wire__VolumeMember *member = node ? volume_member(volume, (uint32_t)node->id) : NULL;

	if (!node) {
		apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_VOLUME_NO_SUCH_NODE, value);
		return false;
	}
	if (!member || member->access != WIRE__VOLUME_MEMBER__ACCESS__DIRECT ||
	    member->right != WIRE__VOLUME_MEMBER__RIGHT__ADMITTED ||
	    node->state != WIRE__NODE__STATE__UP) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VOLUME_OWNER_UNREACHED,
			     value, volume->name);
		return false;
	}
	volume->next = node->id == volume->owner ? 0 : (uint32_t)node->id;
	return true;
}

static bool set_failover(struct apply *apply, Wire__Volume *volume, const char *value)
{
	uint64_t seconds;

	if (text_parse_uint(value, 5, 600, &seconds) < 0) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VOLUME_FAILOVER_SYNTAX,
			     value);
		return false;
	}
	volume->array_failover_s = (uint32_t)seconds;
	return true;
}

/* An administrator confirms that no machine of the previous cluster needs the volume. */
static bool set_take_over(struct apply *apply, Wire__Volume *volume, const char *value)
{
	static const char *const words[] = { "yes" };

	if (strcmp(value, "yes") != 0) {
		apply_refuse_word(apply, "take_over", value, words, 1);
		return false;
	}
	if (!volume_is_untaken(apply->state, volume)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VOLUME_TAKEN_OVER_ALREADY,
			     volume->name, volume->name);
		return false;
	}
	volume->want = WIRE__VOLUME__WANT__WANT_ONLINE;
	volume->state = WIRE__VOLUME__STATE__PENDING;
	volume->format = WIRE__VOLUME__FORMAT__TAKE_OVER;
	return true;
}

/* "" = the array needs no CHAP login. */
static bool set_user(struct apply *apply, Wire__Volume *volume, const char *value)
{
	struct volume_iscsi iscsi = volume_iscsi_of(volume);
	char why[600];

	iscsi.user = value;
	if (!volume->iscsi) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VOLUME_NOT_BY_ISCSI,
			     volume->name);
		return false;
	}
	if (iscsi_target_check(&iscsi, why, sizeof(why)) < 0) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, "%s", why);
		return false;
	}
	record_text(&volume->iscsi->user, value);
	return true;
}

/* The password comes beside the changes, and goes with the user. */
static bool set_secret(struct apply *apply, Wire__Volume *volume, const ProtobufCBinaryData *secret)
{
	Wire__Iscsi *iscsi = volume->iscsi;

	if (secret->len && !iscsi)
		return set_user(apply, volume, "");
	if (iscsi && (secret->len || !iscsi->user[0]))
		record_bytes(&iscsi->secret, secret);
	return chap_ok(apply, iscsi);
}

/* The choice is in the cluster's record, which changes once all settings have been accepted. */
static bool check_witness(struct apply *apply, Wire__Volume *volume, const char *value)
{
	static const char *const words[] = { "yes", "no" };

	if (strcmp(value, "yes") == 0 || strcmp(value, "no") == 0)
		return true;
	apply_refuse_word(apply, "witness", value, words, ARRAY_SIZE(words));
	return false;
}

static const char *last_change(const Wire__VolumeSet *set, const char *key)
{
	for (size_t i = set->n_changes; i-- > 0;)
		if (strcmp(set->changes[i]->key, key) == 0)
			return set->changes[i]->value;
	return NULL;
}

/* Whether all changes also apply to a directory that the cluster does not mount. */
static bool suits_directory(struct apply *apply, const Wire__VolumeSet *set)
{
	for (size_t i = 0; i < set->n_changes; i++)
		if (strcmp(set->changes[i]->key, "witness") != 0 &&
		    strcmp(set->changes[i]->key, "on_loss") != 0 &&
		    (strcmp(set->changes[i]->key, "mark") != 0 ||
		     !apply_has(apply, FEATURE_VOLUME_MARKS)))
			return false;
	return set->n_changes && apply_has(apply, FEATURE_DISK_WITNESS);
}

static bool change_volume_setting(struct apply *apply, Wire__Volume *volume,
				  const Wire__Param *change)
{
	static const struct {
		const char *key;
		bool (*set)(struct apply *apply, Wire__Volume *volume, const char *value);
		enum feature feature; /* 0: none */
	} keys[] = {
		{ "want", set_want },
		{ "owner", set_owner },
		{ "array_failover", set_failover },
		{ "user", set_user },
		{ "size", apply_resize_want },
		{ "take_over", set_take_over },
		{ "disk", apply_disks_add },
		{ "adopt", apply_disks_adopt },
		{ "drop", apply_disks_drop },
		{ "extend", apply_disks_extend, FEATURE_LVM_GROWTH },
		{ "portals", apply_portals_want, FEATURE_PORTALS },
		{ "witness", check_witness, FEATURE_DISK_WITNESS },
		{ "on_loss", apply_stranded_set_policy, FEATURE_STRANDED },
		{ "mark", apply_mark_set, FEATURE_VOLUME_MARKS },
	};
	const char *names[ARRAY_SIZE(keys)];
	size_t n = 0;

	for (size_t i = 0; i < ARRAY_SIZE(keys); i++) {
		if (keys[i].feature && !apply_has(apply, keys[i].feature))
			continue;
		names[n++] = keys[i].key;
		if (strcmp(keys[i].key, change->key) == 0)
			return keys[i].set(apply, volume, change->value);
	}
	apply_refuse_word(apply, "what can be set", change->key, names, n);
	return false;
}

void apply_volume_settle(struct apply *apply, Wire__Volume *volume)
{
	const Wire__Volume *was = state_get(apply->state, WIRE__TABLE__TABLE_VOLUME, volume->id);

	/* Disks that the owner left on the LUN meanwhile can go now. */
	if (was && lvm_disks_are_kept(was) && !lvm_disks_are_kept(volume))
		apply_resize_ask(volume);
	apply_resize_settle(volume);
	apply_portals_settle(apply, volume);
	apply_incident_volume(apply, volume, false);
}

void apply_volume_set(struct apply *apply)
{
	const Wire__VolumeSet *set = apply->command->volume_set;
	const Wire__Volume *record = find_named(apply, set->name);
	const char *witness = last_change(set, "witness");
	bool is_witness = witness && strcmp(witness, "yes") == 0;
	Wire__Volume *volume;

	if (!record)
		return;
	if (!volume_is_mounted(record) && !suits_directory(apply, set)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VOLUME_NOT_MOUNTED_BY_US,
			     record->name);
		return;
	}
	volume = apply_edit_volume(apply, record->id);
	for (size_t i = 0; i < set->n_changes; i++)
		if (!change_volume_setting(apply, volume, set->changes[i]))
			return;
	if (!set_secret(apply, volume, &set->secret) ||
	    (is_witness && !apply_witness_may_be(apply, volume)))
		return;
	if (witness)
		apply_witness_choose(apply, volume->id, is_witness);
	apply->id = volume->id;
	if (set->secret.len)
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "storage",
			    MSG_VOLUME_PASSWORD_CHANGED, volume->name, apply->command->who);
	for (size_t i = 0; i < set->n_changes; i++)
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "storage", MSG_VOLUME_CHANGED,
			    volume->name, set->changes[i]->key, set->changes[i]->value,
			    apply->command->who);
	apply_commit(apply, volume);
}

/* ---------------------------------------------------------------- the leader's steps */

void apply_volume_give(struct apply *apply, Wire__Volume *volume, uint32_t node, const char *why)
{
	bool may_work =
		lvm_disks_are_all(volume) || volume->format != WIRE__VOLUME__FORMAT__NO_FORMAT;

	/*
	 * The old owner counts as working until it reports that it has stopped: it may be about to
	 * begin.
	 */
	if (may_work && volume->owner && volume->owner != node)
		volume_member_make(volume, volume->owner)->works = true;
	volume->owner = node;
	volume->next = 0;
	volume->epoch++;
	if (why[0])
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "storage", MSG_VOLUME_OWNER_WHY,
			    volume->name, node_name(apply->state, node), why);
	else
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "storage", MSG_VOLUME_OWNER,
			    volume->name, node_name(apply->state, node));
}

static const char *step_admit(struct apply *apply, Wire__Volume *volume,
			      Wire__VolumeMember *member, const Wire__Node *node)
{
	if (node->state != WIRE__NODE__STATE__UP)
		return MSG_VOLUME_STEP_NOT_UP;
	if (member->incarnation == node->incarnation && !member->let_go)
		return MSG_VOLUME_STEP_IN_USE;
	/*
	 * Never the key of an old life: 0 would be that of none. Nor that of another volume, which
	 * was on this LUN before and from which the node was cut off.
	 */
	if (!member->admission)
		member->admission = (uint32_t)(volume->id & 0x7FFF);
	member->admission = member->admission % 0xFFFF + 1;
	member->right = WIRE__VOLUME_MEMBER__RIGHT__ADMITTED;
	member->incarnation = node->incarnation;
	member->let_go = member->works = member->keeps = false;
	member->lun_mib = 0;
	return NULL;
}

Wire__Event__Severity apply_volume_severity(const struct apply *apply,
					    const Wire__VolumeMember *member)
{
	const Wire__Node *node = state_node(apply->state, member->node);

	return node && node->state == WIRE__NODE__STATE__LEFT ? WIRE__EVENT__SEVERITY__INFO
							      : WIRE__EVENT__SEVERITY__WARNING;
}

static void tell_cutting(struct apply *apply, const Wire__Volume *volume,
			 const Wire__VolumeMember *member, const char *why)
{
	const char *node = node_name(apply->state, member->node);
	const char *owner = node_name(apply->state, volume->owner);
	Wire__Event__Severity severity = apply_volume_severity(apply, member);

	if (why[0])
		apply_event(apply, severity, 0, "storage", MSG_VOLUME_CUTTING_WHY, volume->name,
			    node, owner, why);
	else
		apply_event(apply, severity, 0, "storage", MSG_VOLUME_CUTTING, volume->name, node,
			    owner);
}

static const char *step_cut(struct apply *apply, Wire__Volume *volume, Wire__VolumeMember *member,
			    const Wire__VolumeStep *s)
{
	const Wire__Node *node = state_node(apply->state, member->node);

	if (member->right != WIRE__VOLUME_MEMBER__RIGHT__ADMITTED || member->node == volume->owner)
		return MSG_VOLUME_STEP_NO_CUT;
	if (disarm_left_ms(apply->state, apply->clock_ms) &&
	    node->state != WIRE__NODE__STATE__LEFT && node->state != WIRE__NODE__STATE__OFF &&
	    !member->let_go)
		return MSG_VOLUME_STEP_DISARMED;
	if (!member->let_go && isolation_left_ms(apply->state, node, apply->clock_ms))
		return MSG_VOLUME_STEP_ISOLATED;
	member->right = WIRE__VOLUME_MEMBER__RIGHT__CUTTING;
	apply_timing_cut_begins(apply, volume);
	if (!member->let_go)
		tell_cutting(apply, volume, member, s->reason);
	if (!member->let_go && node->state == WIRE__NODE__STATE__UP)
		apply_incident_storage(apply, node, volume, s->missing_ms);
	return NULL;
}

static const char *step_gone(struct apply *apply, Wire__Volume *volume, Wire__VolumeMember *member,
			     const Wire__Node *node)
{
	/* The node never had a key there, and may have a first one when it is back. */
	if (volume_is_foreign(apply->state, volume) && node->state != WIRE__NODE__STATE__UP)
		member->incarnation = 0;
	else if (!member->let_go && node->state != WIRE__NODE__STATE__OFF)
		return MSG_VOLUME_STEP_MAY_WRITE;
	member->right = WIRE__VOLUME_MEMBER__RIGHT__NONE;
	if (volume->owner == member->node)
		volume->owner = volume->next = 0;
	return NULL;
}

static const char *step_member(struct apply *apply, Wire__Volume *volume,
			       const Wire__VolumeStep *s)
{
	const Wire__Node *node = state_node(apply->state, s->node);
	Wire__VolumeMember *member;

	if (!node)
		return MSG_VOLUME_STEP_NO_NODE;
	member = volume_member_make(volume, s->node);
	if (member->admission != s->admission)
		return MSG_VOLUME_STEP_NEW_KEY;
	switch (s->what) {
	case WIRE__VOLUME_STEP__WHAT__ADMIT:
		return step_admit(apply, volume, member, node);
	case WIRE__VOLUME_STEP__WHAT__CUT:
		return step_cut(apply, volume, member, s);
	case WIRE__VOLUME_STEP__WHAT__GONE:
		return step_gone(apply, volume, member, node);
	case WIRE__VOLUME_STEP__WHAT__OWNER:
		if (member->right != WIRE__VOLUME_MEMBER__RIGHT__ADMITTED ||
		    node->state != WIRE__NODE__STATE__UP)
			return MSG_VOLUME_STEP_NO_OWNER;
		apply_volume_give(apply, volume, s->node, s->reason);
		return NULL;
	default:
		return MSG_VOLUME_STEP_UNKNOWN;
	}
}

static void step_state(struct apply *apply, Wire__Volume *volume, const Wire__VolumeStep *s)
{
	static const char *const words[] = {
		MSG_VOLUME_IS_OFFLINE,     MSG_VOLUME_IS_PENDING, MSG_VOLUME_IS_ONLINE,
		MSG_VOLUME_IN_MAINTENANCE, MSG_VOLUME_HAS_FAILED,
	};
	Wire__Event__Severity severity = s->state == WIRE__VOLUME__STATE__FAILED
						 ? WIRE__EVENT__SEVERITY__ERROR
						 : WIRE__EVENT__SEVERITY__INFO;
	bool is_repeated = volume->state == s->state && strcmp(volume->reason, s->reason) == 0;

	volume->state = s->state;
	/* A takeover ends otherwise (apply_report.c). */
	if (s->state == WIRE__VOLUME__STATE__ONLINE &&
	    volume->format != WIRE__VOLUME__FORMAT__TAKE_OVER)
		volume->format = WIRE__VOLUME__FORMAT__NO_FORMAT;
	/* One node may have refused an export that another one has opened. */
	if (s->state == WIRE__VOLUME__STATE__ONLINE && volume->refusal[0])
		record_text(&volume->refusal, "");
	/* The owner lists the disks when it fulfils a wish. */
	if (s->state == WIRE__VOLUME__STATE__ONLINE && volume->unlisted)
		apply_resize_ask(volume);
	record_text(&volume->reason, s->reason);
	/* A slow leader proposes the step again and again until it has applied the first one. */
	if (is_repeated && apply_has(apply, FEATURE_VOLUME_STATE_ONCE))
		return;
	if (s->reason[0])
		apply_event(apply, severity, 0, "storage", MSG_VOLUME_STATE_WHY, volume->name,
			    words[s->state], s->reason);
	else
		apply_event(apply, severity, 0, "storage", MSG_VOLUME_STATE, volume->name,
			    words[s->state]);
}

void apply_volume_step(struct apply *apply)
{
	const Wire__VolumeStep *s = apply->command->volume_step;
	const Wire__Volume *record =
		state_get(apply->state, WIRE__TABLE__TABLE_VOLUME, s->volume);
	const char *why = NULL;
	Wire__Volume *volume;

	if (!record || record->epoch != s->epoch) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_VOLUME_STEP_STALE);
		return;
	}
	volume = apply_edit_volume(apply, record->id);
	if (s->what != WIRE__VOLUME_STEP__WHAT__STATE)
		why = step_member(apply, volume, s);
	else if (s->state <= WIRE__VOLUME__STATE__FAILED)
		step_state(apply, volume, s);
	else
		why = MSG_VOLUME_STEP_NO_STATE;
	if (why) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, "%s", why);
		return;
	}
	apply_commit(apply, volume);
}

/* ---------------------------------------------------------------- lives of nodes */

/* Forgets a node's right. Its admissions are still counted, or a key would be given twice. */
static void forget_member(Wire__VolumeMember *member)
{
	member->right = WIRE__VOLUME_MEMBER__RIGHT__NONE;
	member->access = WIRE__VOLUME_MEMBER__ACCESS__DETACHED;
	member->incarnation = member->since_ms = 0;
	member->faults = 0;
	member->let_go = member->works = member->keeps = false;
	record_text(&member->reason, "");
}

void apply_volumes_forget(struct apply *apply, uint32_t node)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *record = state_at(apply->state, WIRE__TABLE__TABLE_VOLUME, i);
		Wire__Volume *volume;

		if (!volume_member(record, node))
			continue;
		volume = apply_edit_volume(apply, record->id);
		forget_member(volume_member_make(volume, node));
		volume->owner = volume->owner == node ? 0 : volume->owner;
		volume->next = volume->next == node ? 0 : volume->next;
		apply_commit(apply, volume);
	}
}

void apply_volumes_boot(struct apply *apply, uint32_t node)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *record = state_at(apply->state, WIRE__TABLE__TABLE_VOLUME, i);
		const Wire__VolumeMember *is = volume_member(record, node);
		Wire__VolumeMember *member;
		Wire__Volume *volume;

		if (!is || is->access == WIRE__VOLUME_MEMBER__ACCESS__DETACHED)
			continue;
		volume = apply_edit_volume(apply, record->id);
		member = volume_member_make(volume, node);
		member->access = WIRE__VOLUME_MEMBER__ACCESS__DETACHED;
		member->since_ms = apply->command->time_ms;
		member->faults = 0;
		record_text(&member->reason, "");
		apply_commit(apply, volume);
	}
}

static bool take_from_list(Wire__Volume *volume, uint32_t node)
{
	size_t n = 0, before = volume->n_nodes;

	for (size_t i = 0; i < before; i++)
		if (volume->nodes[i] != node)
			volume->nodes[n++] = volume->nodes[i];
	volume->n_nodes = n;
	return n < before;
}

/* An empty list means all nodes. Only an administrator may open a volume to all. */
void apply_volumes_leave(struct apply *apply, uint32_t node)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *record = state_at(apply->state, WIRE__TABLE__TABLE_VOLUME, i);
		Wire__Volume *volume = apply_edit_volume(apply, record->id);

		if (!take_from_list(volume, node))
			continue;
		if (!volume->n_nodes) {
			volume->want = WIRE__VOLUME__WANT__WANT_OFFLINE;
			apply_event(apply, WIRE__EVENT__SEVERITY__WARNING, 0, "storage",
				    MSG_VOLUME_LOST_ITS_NODE, volume->name,
				    node_name(apply->state, node), volume->name);
		}
		apply_commit(apply, volume);
	}
}

static void put_in_list(Wire__Volume *volume, uint32_t node)
{
	size_t at = volume->n_nodes++;

	/* There is a free place: one was taken from the list. */
	for (; at > 0 && volume->nodes[at - 1] > node; at--)
		volume->nodes[at] = volume->nodes[at - 1];
	volume->nodes[at] = node;
}

void apply_volumes_inherit(struct apply *apply, uint32_t from, uint32_t to)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *record = state_at(apply->state, WIRE__TABLE__TABLE_VOLUME, i);
		Wire__Volume *volume = apply_edit_volume(apply, record->id);

		if (!take_from_list(volume, from))
			continue;
		put_in_list(volume, to);
		apply_commit(apply, volume);
	}
}

void apply_volumes_live_on(struct apply *apply, const Wire__Node *node)
{
	uint32_t id = (uint32_t)node->id;

	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *record = state_at(apply->state, WIRE__TABLE__TABLE_VOLUME, i);
		const Wire__VolumeMember *member = volume_member(record, id);
		Wire__Volume *volume;

		if (!member || member->incarnation + 1 != node->incarnation)
			continue;
		volume = apply_edit_volume(apply, record->id);
		volume_member_make(volume, id)->incarnation = node->incarnation;
		apply_commit(apply, volume);
	}
}
