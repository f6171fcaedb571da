/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reports of nodes about volumes: their access, removed keys, how much room there is. */
#include <inttypes.h>

#include "clusterd/core/fencing/proof.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/survive/apply_timing.h"
#include "clusterd/core/volume/lvm_disks.h"
#include "clusterd/core/volume/volume.h"
#include "messages/volume.h"
#include "wire/utf8.h"

/* Returns the node whose key it was, bit n-1; 0: none, or known already. */
static uint64_t note_cut(struct apply *apply, Wire__Volume *volume, uint64_t key)
{
	for (size_t i = 0; i < volume->n_members; i++) {
		Wire__VolumeMember *member = volume->members[i];

		if (member->right != WIRE__VOLUME_MEMBER__RIGHT__CUTTING ||
		    volume_member_key(apply->state, member) != key)
			continue;
		member->right = WIRE__VOLUME_MEMBER__RIGHT__CUT;
		apply_timing_cut_ends(apply, volume);
		if (!member->let_go)
			apply_event(apply, apply_volume_severity(apply, member), 0, "storage",
				    MSG_VOLUME_CUT_OFF, volume->name,
				    node_name(apply->state, member->node));
		return vm_phase_bit(member->node);
	}
	return 0;
}

/*
 * The owner has seen that the LUN names this cluster, lets only nodes with a key write, and has no
 * other keys. A mount somewhere would prove nothing of that.
 */
static void note_taken(struct apply *apply, Wire__Volume *volume, const Wire__VolumeReport *report)
{
	const Wire__Volume *other;

	if (!volume_ends_take_over(volume, report->faults))
		return;
	other = volume_waits_for(apply->state, volume);
	volume->format = WIRE__VOLUME__FORMAT__NO_FORMAT;
	volume->taken = apply->index;
	if (other)
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "storage",
			    MSG_VOLUME_TAKEN_OVER_WAITS, volume->name, other->name);
	else
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "storage", MSG_VOLUME_TAKEN_OVER,
			    volume->name);
}

/* Events warn of each of these once, and again after there was room. */
static void note_room(struct apply *apply, Wire__Volume *volume, const Wire__VolumeReport *report)
{
	static const uint32_t levels[] = { 95, 90, 80 };
	uint64_t used = report->size_mib > report->free_mib ? report->size_mib - report->free_mib
							     : 0;
	uint32_t level = 0;

	for (size_t i = 0; i < ARRAY_SIZE(levels) && !level; i++)
		if (used * 100 >= report->size_mib * levels[i])
			level = levels[i];
	if (level > volume->full_percent)
		apply_event(apply,
			    level > 80 ? WIRE__EVENT__SEVERITY__ERROR
				       : WIRE__EVENT__SEVERITY__WARNING,
			    0, "storage", MSG_VOLUME_FULL, volume->name, level, report->free_mib,
			    report->size_mib);
	volume->full_percent = level;
	volume->size_mib = report->size_mib;
	if (apply_has(apply, FEATURE_OUTSIDE))
		volume->free_mib = report->size_mib - used + 1;
}

static void hear_owner(struct apply *apply, Wire__Volume *volume, const Wire__VolumeReport *report)
{
	note_taken(apply, volume, report);
	if (report->size_mib) {
		apply_resize_note(apply, volume, report);
		note_room(apply, volume, report);
	}
	apply_disks_note(apply, volume, report);
}

/*
 * A node that went on trying would take the LUN or export on the day when the cluster that uses it
 * is switched off.
 */
static void note_refusal(Wire__Volume *volume, const Wire__VolumeReport *report)
{
	if (volume_is_new_refusal(volume, report->access, report->faults, report->reason))
		record_text(&volume->refusal, report->reason);
}

static void tell_access(struct apply *apply, const Wire__Volume *volume,
			const Wire__VolumeMember *member)
{
	static const char *const words[] = {
		MSG_VOLUME_DETACHED, MSG_VOLUME_ATTACHED,  MSG_VOLUME_REACHED,
		MSG_VOLUME_PAUSED,   MSG_VOLUME_UNREACHED, MSG_VOLUME_REFUSES_NODE,
	};
	const char *node = node_name(apply->state, member->node), *access = words[member->access];
	bool bad = member->access >= WIRE__VOLUME_MEMBER__ACCESS__PAUSED;
	Wire__Event__Severity severity = bad              ? WIRE__EVENT__SEVERITY__ERROR
					 : member->faults ? WIRE__EVENT__SEVERITY__WARNING
							  : WIRE__EVENT__SEVERITY__INFO;

	if (member->reason[0])
		apply_event(apply, severity, 0, "storage", MSG_VOLUME_ACCESS_WHY, volume->name,
			    node, access, member->reason);
	else
		apply_event(apply, severity, 0, "storage", MSG_VOLUME_ACCESS, volume->name, node,
			    access);
}

/* Unless the successor is gone by now. */
static void hand_over(struct apply *apply, Wire__Volume *volume)
{
	const Wire__VolumeMember *next = volume_member(volume, volume->next);
	const Wire__Node *node = state_node(apply->state, volume->next);

	if (next && next->right == WIRE__VOLUME_MEMBER__RIGHT__ADMITTED && node &&
	    node->state == WIRE__NODE__STATE__UP)
		apply_volume_give(apply, volume, volume->next, MSG_VOLUME_AS_ASKED);
	else
		volume->next = 0;
}

static void hear_member(struct apply *apply, Wire__Volume *volume,
			const Wire__VolumeReport *report)
{
	Wire__VolumeMember *member = volume_member_make(volume, apply->command->node);
	bool news = member->access != report->access || member->faults != report->faults;

	member->let_go |= report->let_go;
	if (member->access != report->access)
		member->since_ms = apply->command->time_ms;
	member->access = report->access;
	member->faults = report->faults;
	record_textf(&member->reason, "%.*s", (int)wire_text_fit(report->reason, VOLUME_REASON_MAX),
		     report->reason);
	if (news)
		tell_access(apply, volume, member);
	/* A report from before it knew of this epoch may be from before it was the owner. */
	if (volume->owner != member->node && !report->works && report->known == volume->epoch)
		member->works = false;
	apply_resize_hear(apply, volume, member, report);
	/* The owner coordinates nothing any more: the next one does. */
	if (volume->next && volume->owner == member->node && report->epoch == 0)
		hand_over(apply, volume);
}

void apply_volume_report(struct apply *apply)
{
	const Wire__VolumeReport *report = apply->command->volume_report;
	const Wire__Volume *record =
		state_get(apply->state, WIRE__TABLE__TABLE_VOLUME, report->volume);
	const Wire__Node *node = state_node(apply->state, apply->command->node);
	const Wire__VolumeMember *member =
		record ? volume_member(record, apply->command->node) : NULL;
	Wire__Volume *volume;
	uint64_t cut = 0;

	if (!record || !node || node->boot_id != apply->command->boot_id ||
	    node->state != WIRE__NODE__STATE__UP ||
	    (member ? member->admission : 0) != report->admission ||
	    report->access > WIRE__VOLUME_MEMBER__ACCESS__FENCED) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_VOLUME_REPORT_STALE);
		return;
	}
	volume = apply_edit_volume(apply, record->id);
	/*
	 * A removed key counts whichever node removed it, even one that is not the volume owner
	 * yet.
	 */
	for (size_t i = 0; i < report->n_cut; i++)
		cut |= note_cut(apply, volume, report->cut[i]);
	if (volume->owner == apply->command->node && report->epoch == volume->epoch)
		hear_owner(apply, volume, report);
	hear_member(apply, volume, report);
	note_refusal(volume, report);
	apply_portals_hear(apply, volume, report);
	apply_commit(apply, volume);
	for (uint32_t id = 1; cut; id++, cut >>= 1)
		if (cut & 1)
			apply_proof(apply, &(struct proof){ PROOF_VOLUMES, id });
}
