/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Other portals for a volume. Each node that is up tries them first (agents/volume/portal_trial.h),
 * and one failure ends the trial. The change ends no session, since guests may depend on any of
 * them: a portal that goes becomes a former one, which a node leaves when it gives up the LUN.
 */
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/volume/volume.h"
#include "messages/volume.h"
#include "wire/message.h"
#include "wire/utf8.h"

static bool portals_ok(struct apply *apply, const Wire__Volume *volume, char *const *portals,
		       size_t n)
{
	struct volume_iscsi iscsi = volume_iscsi_of(volume);
	char why[600];

	iscsi.portals = (const char *const *)portals;
	iscsi.portals_n = n;
	if (iscsi_target_check(&iscsi, why, sizeof(why)) < 0) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, "%s", why);
		return false;
	}
	for (size_t i = 1; i < n; i++)
		if (iscsi_target_has_portal(iscsi.portals, i, portals[i])) {
			apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VOLUME_PORTAL_TWICE,
				     portals[i]);
			return false;
		}
	return true;
}

/* A wish replaces one that is still under trial. */
bool apply_portals_want(struct apply *apply, Wire__Volume *volume, const char *value)
{
	_cleanup_(freep) char *copy = mem_strdup(value);
	char *portals[ISCSI_PORTALS_MAX + 1], *rest = copy;
	size_t n = 0;

	if (!volume->iscsi) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VOLUME_NOT_BY_ISCSI,
			     volume->name);
		return false;
	}
	while (rest && n < ARRAY_SIZE(portals))
		portals[n++] = strsep(&rest, ",");
	if (!portals_ok(apply, volume, portals, n))
		return false;
	if (!volume->trial)
		volume->trial = wire_new(&wire__portal_trial__descriptor);
	volume->trial->number++;
	volume->trial->passed = 0;
	record_text(&volume->trial->reason, "");
	record_texts(&volume->trial->n_portals, &volume->trial->portals, portals, n);
	return true;
}

static void end_trial(Wire__PortalTrial *trial)
{
	record_texts(&trial->n_portals, &trial->portals, NULL, 0);
	trial->passed = 0;
}

void apply_portals_hear(struct apply *apply, Wire__Volume *volume,
			const Wire__VolumeReport *report)
{
	Wire__PortalTrial *trial = volume->trial;
	_cleanup_(freep) char *why = NULL;

	if (!trial || !trial->n_portals || report->tried != trial->number)
		return;
	if (!report->trial_reason[0]) {
		trial->passed |= vm_phase_bit(apply->command->node);
		return;
	}
	why = volume_keep_reason(report->trial_reason, FEATURE_PORTALS);
	record_textf(&trial->reason, MSG_VOLUME_PORTALS_FAILED,
		     node_name(apply->state, apply->command->node), why);
	end_trial(trial);
	apply_event(apply, WIRE__EVENT__SEVERITY__WARNING, 0, "storage", MSG_VOLUME_PORTALS_KEPT,
		    volume->name, trial->reason);
}

static bool all_have_passed(const struct state *state, const Wire__Volume *volume)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (node->state == WIRE__NODE__STATE__UP && volume_is_for(volume, node) &&
		    !(volume->trial->passed & vm_phase_bit((uint32_t)node->id)))
			return false;
	}
	return volume->trial->passed;
}

/* The latest come first, and the oldest are forgotten when there are too many. */
static void note_former(Wire__Iscsi *iscsi, const Wire__PortalTrial *trial)
{
	char **former = mem_new_array(char *, ISCSI_PORTALS_MAX);
	size_t n = 0;

	for (size_t i = 0; i < iscsi->n_portals + iscsi->n_former && n < ISCSI_PORTALS_MAX; i++) {
		const char *portal = i < iscsi->n_portals ? iscsi->portals[i]
							  : iscsi->former[i - iscsi->n_portals];

		if (!iscsi_target_has_portal((const char *const *)trial->portals, trial->n_portals,
					     portal))
			former[n++] = mem_strdup(portal);
	}
	record_texts(&iscsi->n_former, &iscsi->former, NULL, 0);
	free(iscsi->former);
	iscsi->former = former;
	iscsi->n_former = n;
}

void apply_portals_settle(struct apply *apply, Wire__Volume *volume)
{
	Wire__PortalTrial *trial = volume->trial;
	Wire__Iscsi *iscsi = volume->iscsi;

	if (!trial || !trial->n_portals || !all_have_passed(apply->state, volume))
		return;
	note_former(iscsi, trial);
	record_texts(&iscsi->n_portals, &iscsi->portals, trial->portals, trial->n_portals);
	end_trial(trial);
	apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "storage", MSG_VOLUME_PORTALS_CHANGED,
		    volume->name);
}
