/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A volume's record on the way to the size of its LUN (resize.h). */
#include <string.h>

#include "base/cleanup.h"
#include "base/text.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/volume/resize.h"
#include "csv/volume.h"
#include "messages/volume.h"

static bool has_lun(const Wire__Volume *volume)
{
	const struct volume_kind *kind = volume_kind(volume->driver);

	return kind && kind->has_lun;
}

void apply_resize_ask(Wire__Volume *volume)
{
	volume->grow++;
	for (size_t i = 0; i < volume->n_members; i++)
		volume->members[i]->lun_mib = 0;
}

bool apply_resize_is_possible(struct apply *apply, const Wire__Volume *volume)
{
	if (volume->state == WIRE__VOLUME__STATE__ONLINE &&
	    volume->want == WIRE__VOLUME__WANT__WANT_ONLINE)
		return true;
	apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VOLUME_NOT_ONLINE, volume->name,
		     volume->name);
	return false;
}

bool apply_resize_wish(struct apply *apply, Wire__Volume *volume)
{
	if (!apply_resize_is_possible(apply, volume))
		return false;
	apply_resize_ask(volume);
	return true;
}

bool apply_resize_want(struct apply *apply, Wire__Volume *volume, const char *value)
{
	static const char *const words[] = { "lun" };

	if (strcmp(value, words[0]) != 0) {
		apply_refuse_word(apply, "size", value, words, 1);
		return false;
	}
	if (!has_lun(volume)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VOLUME_SIZE_OF_SERVER,
			     volume->name, volume->source);
		return false;
	}
	return apply_resize_wish(apply, volume);
}

/* All nodes have reported the LUN's size, and they disagree. */
static void tell_who_sees_less(struct apply *apply, const Wire__Volume *volume)
{
	char there[TEXT_QUANTITY_SIZE], here[TEXT_QUANTITY_SIZE];
	const Wire__VolumeMember *less = NULL;

	for (size_t i = 0; i < volume->n_members; i++) {
		const Wire__VolumeMember *member = volume->members[i];

		if (!resize_waits_for(volume, member))
			continue;
		if (!member->lun_mib)
			return;
		if (!less)
			less = member;
	}
	if (less)
		apply_event(apply, WIRE__EVENT__SEVERITY__WARNING, 0, "storage",
			    MSG_VOLUME_LUN_SIZES_DIFFER, volume->name,
			    node_name(apply->state, less->node),
			    text_format_mib(here, less->lun_mib),
			    text_format_mib(there, resize_goal(volume)));
}

void apply_resize_hear(struct apply *apply, Wire__Volume *volume, Wire__VolumeMember *member,
		       const Wire__VolumeReport *report)
{
	if (!report->lun_mib || report->asked != volume->grow)
		return;
	member->keeps = report->keeps;
	if (report->lun_mib == member->lun_mib)
		return;
	member->lun_mib = report->lun_mib;
	tell_who_sees_less(apply, volume);
}

void apply_resize_settle(Wire__Volume *volume)
{
	uint64_t goal = resize_goal(volume);

	for (size_t i = 0; i < volume->n_members; i++)
		if (resize_waits_for(volume, volume->members[i]))
			return;
	if (resize_is_wanted(volume))
		volume->lun_mib = goal;
}

/* The owner says so. */
void apply_resize_note(struct apply *apply, Wire__Volume *volume, const Wire__VolumeReport *report)
{
	char from[TEXT_QUANTITY_SIZE], to[TEXT_QUANTITY_SIZE];

	text_format_mib(from, volume->size_mib);
	text_format_mib(to, report->size_mib);
	if (has_lun(volume) && volume->size_mib && report->size_mib > volume->size_mib)
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "storage", MSG_VOLUME_GROWN,
			    volume->name, from, to);
	if (!resize_is_wanted(volume) || report->grown != volume->grow)
		return;
	volume->grown = volume->grow;
	if (volume->unlisted) {
		apply_disks_take_found(apply, volume, report);
		return;
	}
	if (apply_disks_settle(apply, volume))
		return;
	apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "storage", MSG_VOLUME_FILLS_LUN,
		    volume->name, to);
}
