/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef AGENTS_FENCE_BMC_LOG_H
#define AGENTS_FENCE_BMC_LOG_H

/*
 * Reads the System Event Log of a BMC with ipmitool, at the address and with the account of its
 * fence device. It only reads. The password goes into ipmitool's environment, which only root sees.
 */

#include "base/argv.h"
#include "wire/schema.pb-c.h"

/* Answers a call for EVENT_LOG; free the result with wire_free(). stop_fds: see process/run.h. */
Wire__BmcLog *bmc_log_read(const Wire__FenceCall *call, const int stop_fds[2]);

/* ---- parts, for tests */

/*
 * Makes ipmitool's command up to its verb, and the variable with the password, which the caller
 * frees. Returns why the device cannot be asked, or NULL.
 */
const char *bmc_log_command(const Wire__FenceCall *call, struct argv *argv, char **ret_variable);
/*
 * Takes the entries around the failure from the output of "sel list". The BMC's clock said bmc_s
 * when ours said now_s.
 */
void bmc_log_choose(const char *list, const Wire__Inquiry *inquiry, int64_t bmc_s, int64_t now_s,
		    Wire__BmcLog *log);

#endif
