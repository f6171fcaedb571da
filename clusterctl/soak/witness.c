/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/soak/witness.h"

#include <string.h>

enum { RECENT = 64 };

bool witness_frame(struct soak_report *window, uint8_t byte)
{
	uint8_t *bytes = (uint8_t *)window;

	memmove(bytes, bytes + 1, sizeof(*window) - 1);
	bytes[sizeof(*window) - 1] = byte;
	return window->key && window->sum == window->key + window->boot + window->found +
						     window->step + window->wrong;
}

static void hear_boot(struct witness *witness, const struct soak_report *report)
{
	if (report->found < witness->last.step)
		witness->lost += witness->last.step - report->found;
	witness->former = witness->last;
	witness->last = (struct soak_report){ .step = report->found };
	witness->recent = 0;
	witness->boots++;
}

void witness_hear(struct witness *witness, const struct soak_report *report, uint64_t now_ms)
{
	uint32_t ahead, behind;

	if (witness->boots > 1 && report->boot == witness->former.boot) {
		witness->ran_twice |= report->step > witness->last.found;
		return;
	}
	if (!witness->boots || report->boot != witness->last.boot)
		hear_boot(witness, report);
	/* After a migration, reports of the source may come late; but none comes from both. */
	if (report->step < witness->last.step) {
		behind = witness->last.step - report->step;
		witness->ran_twice |= behind < RECENT && witness->recent >> behind & 1;
		return;
	}
	ahead = report->step - witness->last.step;
	witness->ran_twice |= !ahead && witness->recent;
	witness->recent = (ahead < RECENT ? witness->recent << ahead : 0) | 1;
	witness->writes += ahead;
	if (report->wrong > witness->last.wrong)
		witness->lost += report->wrong - witness->last.wrong;
	witness->last = *report;
	if (witness->heard_ms && now_ms - witness->heard_ms > witness->silence_ms)
		witness->silence_ms = now_ms - witness->heard_ms;
	witness->heard_ms = now_ms;
}
