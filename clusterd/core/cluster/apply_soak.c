/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The record of the last soak, which clusterctl runs (clusterctl/soak/run.h). It is made before
 * the first guest, and no other soak replaces it before it is cleaned: so whatever a soak has made
 * can be found, whenever its command dies. The first end counts, and freezes the figures.
 */
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/state/apply_context.h"
#include "messages/soak.h"
#include "wire/soak.h"

#define SOAK(state) WIRE__SOAK__STATE__##state

static void begin_soak(struct apply *apply, Wire__Cluster *cluster, Wire__Soak soak)
{
	Wire__SoakFigures none = WIRE__SOAK_FIGURES__INIT;

	if (!apply_cluster_allows(apply, CLUSTER_ASK_SOAK))
		return;
	soak.state = SOAK(RUNNING);
	soak.cleaned = false;
	soak.who = apply->command->who;
	soak.node = apply->command->node;
	soak.begun_ms = soak.at_ms = apply->command->time_ms;
	soak.figures = &none;
	record_message((ProtobufCMessage **)&cluster->soak, &soak.base);
	apply_commit(apply, cluster);
	apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster", MSG_SOAK_BEGUN, soak.who);
}

/* A fault is a verdict, however the soak ends. */
static void end_soak(struct apply *apply, Wire__Soak *soak, Wire__Soak__State state)
{
	soak->state = soak->figures && soak->figures->faults ? SOAK(FAILED) : state;
	if (soak->state == SOAK(FAILED))
		apply_event(apply, WIRE__EVENT__SEVERITY__ERROR, 0, "cluster", MSG_SOAK_FAILED);
	else
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster", "%s",
			    state == SOAK(PASSED) ? MSG_SOAK_PASSED : MSG_SOAK_STOPPED);
}

static bool advance_soak(struct apply *apply, Wire__Soak *soak, const Wire__SoakStep *step)
{
	const Wire__Soak *given = step->soak;
	bool runs = soak->state == SOAK(RUNNING);

	if (step->what == WIRE__SOAK_STEP__WHAT__REPORT && runs && given->figures) {
		record_message((ProtobufCMessage **)&soak->figures, &given->figures->base);
		soak->at_ms = apply->command->time_ms;
	} else if (step->what == WIRE__SOAK_STEP__WHAT__END && runs && given->state) {
		end_soak(apply, soak, given->state);
	} else if (step->what == WIRE__SOAK_STEP__WHAT__CLEANED && !runs) {
		soak->cleaned = true;
	} else {
		return false;
	}
	return true;
}

void apply_soak_step(struct apply *apply)
{
	const Wire__SoakStep *step = apply->command->soak_step;
	const Wire__Soak *given = step->soak;
	Wire__Cluster *cluster = apply_edit_cluster(apply);

	/* The uuid becomes part of a path. */
	if (!given || strspn(given->uuid, "0123456789abcdef-") != SOAK_UUID_LEN ||
	    given->uuid[SOAK_UUID_LEN] || given->guests > SOAK_WRITERS_MAX)
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_SOAK_INVALID);
	else if (step->what == WIRE__SOAK_STEP__WHAT__BEGIN)
		begin_soak(apply, cluster, *given);
	else if (cluster->soak && strcmp(cluster->soak->uuid, given->uuid) == 0 &&
		 advance_soak(apply, cluster->soak, step))
		apply_commit(apply, cluster);
	else
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_SOAK_STALE);
}
