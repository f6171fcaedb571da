/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Has the agent read its hardware below /run/lab/hardware, and often, if that folder exists. */
#include <unistd.h>

#include "agents/vm/hardware/watch.h"

#define PLANTED "/run/lab/hardware"

void __real_hardware_watch_start(const struct hardware_source *source);
void __wrap_hardware_watch_start(const struct hardware_source *source);

void __wrap_hardware_watch_start(const struct hardware_source *source)
{
	const struct hardware_source planted = { PLANTED, source->run_dir, 500 };

	__real_hardware_watch_start(access(PLANTED, F_OK) == 0 ? &planted : source);
}
