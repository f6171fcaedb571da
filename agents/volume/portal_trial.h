/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A trial of other portals on this node (PortalTrial). It runs beside the volume's steps, in a
 * process of its own, and changes nothing.
 */
#ifndef AGENTS_VOLUME_PORTAL_TRIAL_H
#define AGENTS_VOLUME_PORTAL_TRIAL_H

#include "agents/volume/step_process.h"
#include "wire/schema.pb-c.h"

struct portal_trial {
	struct volume_call *call;	/* NULL: none runs */
	uint32_t begun, ended;		/* numbers of trials */
	char why[VOLUME_WHY_SIZE];	/* why the one that has ended failed; "" = it passed */
};

/* Begins the wanted trial, which may be NULL, and collects its result. To be called often. */
void portal_trial_run(struct portal_trial *trial, const Wire__PortalTrial *wanted,
		      const struct volume_spec *spec, uint64_t now_ms);

#endif
