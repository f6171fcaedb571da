/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/trouble/pauses.h"

void pauses_begin(struct pauses *pauses, uint64_t now_ms)
{
	if (pauses->has_run && !pauses->stopped_ms)
		pauses->stopped_ms = now_ms;
}

void pauses_end(struct pauses *pauses, uint64_t now_ms)
{
	if (pauses->stopped_ms)
		pauses->sum_ms += now_ms - pauses->stopped_ms;
	pauses->stopped_ms = 0;
}

void pauses_seen(struct pauses *pauses, const struct domain_state *seen, uint64_t now_ms)
{
	if (seen->state == DOMAIN_STATE_RUNNING && !domain_state_is_asleep(seen)) {
		pauses->has_run = true;
		pauses_end(pauses, now_ms);
	} else if (seen->state == DOMAIN_STATE_INCOMING || seen->state == DOMAIN_STATE_COMPLETE) {
		pauses->has_arrived = true;
		if (seen->state == DOMAIN_STATE_COMPLETE && !pauses->stopped_ms)
			pauses->stopped_ms = now_ms;
	} else if (pauses->has_run) {
		pauses_begin(pauses, now_ms);
	} else if (!seen->job && !pauses->has_arrived && strcmp(seen->reason, "starting") != 0) {
		/* It was restored, or this agent is new. */
		pauses->is_unmeasured = true;
	}
}

bool pauses_are_long(const struct pauses *pauses)
{
	return pauses->is_unmeasured || pauses->sum_ms >= PAUSES_LONG_MS;
}

struct pauses pauses_take(struct pauses *pauses)
{
	struct pauses taken = *pauses;

	*pauses = (struct pauses){ .has_run = taken.has_run, .stopped_ms = taken.stopped_ms };
	return taken;
}
