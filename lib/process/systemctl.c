/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "process/systemctl.h"

#include "base/cleanup.h"
#include "process/run.h"

bool systemctl_run(const char *verb, const char *daemon, const char *ending, uint64_t timeout_ms)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv words = { 0 };

	argv_add_all(&words, "/usr/bin/env", "PATH=/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin",
		     "systemctl", verb, NULL);
	argv_addf(&words, "%s%s", daemon, ending);
	return run_program(&(struct run){ .argv = &words }, NULL, 0, timeout_ms, &result) == 0 &&
	       result.exited && result.status == 0;
}
