/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/volume/portal_trial.h"

#include <stdio.h>
#include <string.h>

#include "csv/driver/lun_path.h"
#include "csv/storage/iscsi_probe.h"
#include "messages/volume.h"

enum { TRIAL_MS = 120000 };

/* The spec has the portals under trial in place of the former ones. */
static int try_portals(const struct volume_spec *spec, char *why)
{
	return iscsi_probe_portals(spec->place->root, &spec->iscsi, spec->iscsi.former,
				   spec->iscsi.former_n, spec->wwid, why);
}

static void trial_begin(struct portal_trial *trial, const Wire__PortalTrial *wanted,
			struct volume_spec spec, uint64_t now_ms)
{
	static const struct volume_driver prober = { .attach = try_portals };
	static const struct reconcile_step step = { .what = RECONCILE_ATTACH };
	int r;

	spec.iscsi.former = (const char *const *)wanted->portals;
	spec.iscsi.former_n = wanted->n_portals;
	trial->begun = wanted->number;
	r = volume_call_start(&prober, &spec, &step, TRIAL_MS, now_ms, &trial->call);
	if (r == 0)
		return;
	trial->ended = trial->begun;
	snprintf(trial->why, sizeof(trial->why), MSG_VOLUME_NO_PROCESS, strerror(-r));
}

void portal_trial_run(struct portal_trial *trial, const Wire__PortalTrial *wanted,
		      const struct volume_spec *spec, uint64_t now_ms)
{
	struct reconcile_end end;
	uint64_t when_ms;

	if (trial->call &&
	    volume_call_check(trial->call, now_ms, &when_ms, &end) == VOLUME_CALL_ENDED) {
		volume_call_free(trial->call);
		trial->call = NULL;
		trial->ended = trial->begun;
		snprintf(trial->why, sizeof(trial->why), "%s", end.error ? end.why : "");
	}
	if (!trial->call && wanted && wanted->n_portals && wanted->number != trial->begun)
		trial_begin(trial, wanted, *spec, now_ms);
}
