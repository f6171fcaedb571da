/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Puts the marks of directory volumes on record (mark.h). */
#include <string.h>

#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/volume/mark.h"
#include "messages/volume.h"

/* The mark becomes part of a file name on every node. */
static bool is_well_formed(const char *mark)
{
	return strlen(mark) == MARK_DIGITS && strspn(mark, "0123456789abcdef") == MARK_DIGITS;
}

bool apply_mark_is_ok(struct apply *apply, const Wire__Volume *volume, const char *mark)
{
	if (!mark_is_for(volume))
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_MARK_NOT_FOR, volume->name);
	else if (!is_well_formed(mark))
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_MARK_SYNTAX, volume->name);
	else
		return true;
	return false;
}

bool apply_mark_set(struct apply *apply, Wire__Volume *volume, const char *value)
{
	if (!apply_mark_is_ok(apply, volume, value))
		return false;
	record_text(&volume->mark, value);
	return true;
}

static void take_proven(struct apply *apply, const Wire__Volume *record, const char *reported)
{
	const char *mark = strchr(reported, '=');
	char proof[MARK_SIZE];
	Wire__Volume *volume;

	if (!mark_is_awaited(record) || !mark || !is_well_formed(mark + 1) ||
	    strncmp(mark_proof_name(apply->state, record, proof), reported, MARK_DIGITS) != 0)
		return;
	volume = apply_edit_volume(apply, record->id);
	record_text(&volume->mark, mark + 1);
	apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "storage", MSG_MARK_PROVEN, volume->name,
		    volume->target, node_name(apply->state, apply->command->node));
	apply_commit(apply, volume);
}

/* A report below the feature level has no such marks. */
void apply_marks_hear(struct apply *apply, const Wire__NodeFacts *facts)
{
	for (size_t m = 0; m < facts->n_proven_marks; m++)
		for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VOLUME); i++)
			take_proven(apply, state_at(apply->state, WIRE__TABLE__TABLE_VOLUME, i),
				    facts->proven_marks[m]);
}
