/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/witness_race.h"

static enum witness_step race_end(struct witness_race *race, enum witness_result result)
{
	race->result = result;
	return race->step = WITNESS_END;
}

enum witness_step witness_race_next(struct witness_race *race, const struct witness_sight *sight)
{
	if (sight->rival_claim && sight->rival_claim >= race->since)
		return race_end(race, WITNESS_BEATEN);
	if (sight->is_marked)
		return race_end(race, WITNESS_CUT_OFF);
	if (race->mode == WITNESS_MODE_LOOK)
		return race_end(race, WITNESS_FREE);
	if (race->step == WITNESS_CLAIM)
		return race_end(race, WITNESS_WON);
	if (race->step == WITNESS_BEGIN && !(sight->may_write && sight->is_listed)) {
		/* A loser that registered again could take the LUN from the winner. */
		if (sight->is_reserved && !sight->is_listed && race->mode == WITNESS_MODE_TAKE)
			return race_end(race, WITNESS_KEYLESS);
		return race->step = WITNESS_REGISTER;
	}
	if (race->step == WITNESS_TAKE || race->mode == WITNESS_MODE_CLAIM)
		return race->step = WITNESS_CLAIM;
	return race->step = WITNESS_TAKE;
}
