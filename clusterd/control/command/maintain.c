/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The time at which a maintenance begins. Apply knows no time zone. */
#include "clusterd/control/command/private.h"

#include <errno.h>

#include "clusterd/core/backup/schedule.h"
#include "clusterd/runtime.h"
#include "messages/maintain.h"

enum { DAY_MS = 24 * 60 * MINUTE_MS };

int command_check_maintain(struct command_builder *builder, Wire__MaintainAsk *ask)
{
	uint64_t now_ms = builder->source->wall_ms, at_ms = 0;
	int32_t offset_s = runtime_utc_offset_s(now_ms);
	struct schedule schedule;

	if (command_need_feature(builder, FEATURE_MAINTAIN))
		return -EINVAL;
	if (!ask->order || !*ask->at)
		return 0;
	if (schedule_parse(ask->at, &schedule) < 0 || schedule.every_minutes)
		return REFUSE(builder, "invalid", MSG_MAINTAIN_TIME_INVALID, ask->at);
	for (uint64_t days = 1; days <= 7 && at_ms <= now_ms; days++)
		at_ms = schedule_last_ms(&schedule, now_ms + days * DAY_MS, offset_s);
	/* Summer time may begin or end until then. */
	ask->order->not_before_ms =
		at_ms + (uint64_t)((offset_s - runtime_utc_offset_s(at_ms)) * INT64_C(1000));
	return 0;
}
