/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MIGRATE_SLOWDOWN_H
#define MIGRATE_SLOWDOWN_H

/*
 * Slowing a guest down until it changes its memory more slowly than that is copied, by QEMU's
 * auto-converge. QEMU lets each vCPU run for 10 ms, and then sleep for the slowdown's share of the
 * time. It begins after two passes in which the guest has changed more than half of what was sent,
 * adds a step after every two more of those, and stops when the migration ends in any way.
 */

#include <stdbool.h>
#include <stdint.h>

#include "migrate/migration_forecast.h"
#include "migrate/slowdown_stall.h"

enum { SLOWDOWN_STEP_PERCENT = 10 };

/* percent 0: the guest is never slowed down. */
struct slowdown_limit {
	uint32_t percent;
	uint32_t ms;
};

/* With what to begin, in per cent: from 1 to the limit. */
uint32_t slowdown_needed(const struct forecast_input *input, struct slowdown_limit limit);

struct slowdown_forecast {
	struct forecast course;		/* of the whole migration */
	uint32_t percent;
	uint64_t ms;			/* for which the guest is slow */
};
/* plain: the forecast at full speed, whose pause is too long. False: the limit is not enough. */
bool slowdown_foresee(const struct forecast_input *input, const struct forecast *plain,
		      struct slowdown_limit limit, struct slowdown_forecast *ret);

/* While the migration is under way. */
struct slowdown {
	uint32_t percent;		/* 0: not yet */
	uint64_t since_ms;
	unsigned passes;		/* that have begun at this percentage */
};
/* At each look at QEMU's figures. */
void slowdown_note(struct slowdown *slowdown, uint64_t now_ms, uint32_t percent, bool is_new_pass);
uint64_t slowdown_lasted_ms(const struct slowdown *slowdown, uint64_t now_ms);
/* Whether the limit has had its time to show in what is left after a pass. */
bool slowdown_is_exhausted(const struct slowdown *slowdown, struct slowdown_limit limit);

#endif
