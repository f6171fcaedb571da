/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds how others can switch this machine's power: its own BMC, as it can be asked from within,
 * and the name that a host of virtual machines has for it. This shows which node a fence device
 * controls, without switching one off.
 */
#include "validate/probe/probe.h"

#include <ctype.h>
#include <stdio.h>
#include <unistd.h>

#include "base/argv.h"
#include "base/cleanup.h"
#include "process/run.h"
#include "validate/probe/files.h"

enum {
	TALK_MS = 700,
	OUTPUT_MAX = 100,
};

static bool has_bmc(void)
{
	return access("/dev/ipmi0", F_OK) == 0 || access("/dev/ipmi/0", F_OK) == 0 ||
	       access("/dev/ipmidev/0", F_OK) == 0;
}

bool probe_bmc_address(const char *answer, struct findings *findings)
{
	unsigned revision, a, b, c, d;

	if (sscanf(answer, "%2x %2x %2x %2x %2x", &revision, &a, &b, &c, &d) != 5 || a == 0)
		return false;
	findings_add(findings, "bmc", "", "%u.%u.%u.%u", a, b, c, d);
	return true;
}

/*
 * Get LAN Configuration Parameters, of which the third is the address (IPMI 2.0, 23.2). A BMC that
 * has a card of its own and shares one has two channels with an address. False: it does not answer.
 */
static bool ask_channel(const char *channel, struct findings *findings)
{
	_cleanup_(argv_free) struct argv argv = { 0 };
	const struct run run = { .argv = &argv, .output_max = OUTPUT_MAX };
	_cleanup_(run_result_free) struct run_result result = { 0 };

	argv_add_all(&argv, "/usr/bin/ipmitool", "raw", "0x0c", "0x02", channel, "0x03", "0x00",
		     "0x00", NULL);
	if (run_program(&run, NULL, 0, TALK_MS, &result) < 0 || result.timed_out)
		return false;
	if (result.exited && result.status == 0)
		probe_bmc_address(buf_str(&result.output), findings);
	return true;
}

/* Vendors use different channels; these have been seen. */
static void find_bmc(struct findings *findings)
{
	static const char *const channels[] = { "1", "2", "3", "8" };

	for (size_t i = 0; has_bmc() && i < ARRAY_SIZE(channels); i++)
		if (!ask_channel(channels[i], findings))
			return;
}

void probe_power(const struct probe_place *place, struct findings *findings)
{
	_cleanup_(freep) char *uuid = file_text(place->root, "sys/class/dmi/id/product_uuid");

	for (char *c = uuid; c && *c; c++)
		*c = (char)tolower((unsigned char)*c);
	if (uuid && *uuid)
		findings_add(findings, "machine-uuid", "", "%s", uuid);
	if (!*place->root)
		find_bmc(findings);
}
