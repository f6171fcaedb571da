/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/cmd/volume_witness.h"

#include <stdio.h>
#include <unistd.h>

#include "api/json_field.h"
#include "clusterctl/client/confirm.h"
#include "clusterctl/client/volume.h"
#include "process/clock.h"

enum { LOOK_PAUSE_MS = 100, AGREE_MS = 20000 };

bool volume_witness_await(struct ctl *ctl, const char *name, bool is_wanted,
			  struct ctl_error *ret_error)
{
	uint64_t end_ms = clock_ms() + AGREE_MS;

	if (ctl->end_ms && ctl->end_ms < end_ms)
		end_ms = ctl->end_ms;
	do {
		json_t *volume = volume_named(ctl, name, ret_error);
		bool is_pending = field_is(volume, "witness", is_wanted ? "suspended" : "ending");

		if (!volume)
			return false;
		json_decref(volume);
		if (!is_pending)
			return true;
		clock_sleep(LOOK_PAUSE_MS);
	} while (clock_ms() + LOOK_PAUSE_MS < end_ms);
	*ret_error = ctl_error_make(EXIT_UNKNOWN, "timeout",
				    "the change is recorded, but takes effect only when both nodes "
				    "are up%s: see clusterctl volume show %s",
				    is_wanted ? " and can write to the volume" : "", name);
	return false;
}

bool volume_witness_offer(struct ctl *ctl, const char *name)
{
	struct ctl_error error = { 0 };
	json_t *volume = volume_named(ctl, name, &error);
	bool is_recommended = field_is(volume, "witness", "recommended");

	json_decref(volume);
	ctl_error_free(&error);
	if (!is_recommended || ctl->json)
		return false;
	ctl_say("With %s as their disk witness, two nodes survive a server that loses power "
		"together with its BMC. Fence devices are still recommended.", name);
	if (isatty(STDIN_FILENO) && isatty(STDERR_FILENO) &&
	    confirm_offer("Make it the disk witness?"))
		return true;
	ctl_say("To make it the disk witness, run clusterctl volume set %s witness=yes", name);
	return false;
}
