/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests ipmitool's command for a BMC's event log, and the choice of its entries. */
#include <stdlib.h>
#include <string.h>

#include "agents/fence/bmc_log.h"
#include "base/cleanup.h"
#include "tests/unit/unit.h"
#include "wire/limits.h"
#include "wire/message.h"

/* 2027-01-08 22:10:00 UTC */
enum : int64_t { FAILED_S = 1799446200, NOW_S = FAILED_S + 40 };

static Wire__BmcLog *choose(const char *list, int64_t bmc_s)
{
	Wire__BmcLog *log = wire_new(&wire__bmc_log__descriptor);
	Wire__Inquiry inquiry = WIRE__INQUIRY__INIT;

	inquiry.failed_ms = FAILED_S * 1000;
	inquiry.lost_ms = inquiry.failed_ms + 7000;
	log->entries = wire_new(&wire__excerpt__descriptor);
	bmc_log_choose(list, &inquiry, bmc_s, NOW_S, log);
	CU_ASSERT_EQUAL(wire_check(&log->base, NULL), 0);
	return log;
}

static void test_entries(void)
{
	static const char list[] =
		"   1 |  Pre-Init  |0000000031| Power Supply #0x62 | Presence detected | Asserted\n"
		"   2 | 01/08/27 | 19:09:58 UTC | Memory #0x53 | Uncorrectable ECC | Asserted\n"
		"  1a | 01/08/2027 | 22:09:59 | OS Critical Stop #0x46 | Run-time critical stop\n"
		"  1b | Linux kernel panic: \033[2J\xff\n"
		"  1c | 01/08/27 | 22:11:30 UTC | System Event #0x83 | OEM System boot event\n";
	static const struct {
		int64_t bmc_s;
		size_t n;
		const char *first;
		bool others;
	} cases[] = {
		{ NOW_S, 2, "1a |", false },
		{ NOW_S - 3 * 3600, 1, "2 |", false },
		/* The BMC has started with the failure, and its clock is not set. */
		{ 45, 1, "1 |", false },
		{ NOW_S + 86400, 3, "1a |", true },
	};
	_cleanup_(wire_freep) Wire__BmcLog *empty = choose("", NOW_S), *right = choose(list, NOW_S);

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(wire_freep) Wire__BmcLog *log = choose(list, cases[i].bmc_s);

		CU_ASSERT_EQUAL_FATAL(log->entries->n_lines, cases[i].n);
		CU_ASSERT_NSTRING_EQUAL(log->entries->lines[0], cases[i].first,
					strlen(cases[i].first));
		CU_ASSERT_EQUAL(log->others, cases[i].others);
		CU_ASSERT_EQUAL(log->clock_error_s, (uint64_t)llabs(cases[i].bmc_s - NOW_S));
	}
	CU_ASSERT(!empty->entries->n_lines && !empty->others);
	CU_ASSERT_STRING_EQUAL(right->entries->lines[1], "1b | Linux kernel panic: ?[2J?");
}

static void check_command(const char *agent, const char *secret, const char *command,
			  const char *variable)
{
	Wire__Param ip = WIRE__PARAM__INIT, *params[] = { &ip };
	Wire__FenceCall call = WIRE__FENCE_CALL__INIT;
	_cleanup_(argv_free) struct argv argv = { 0 };
	_cleanup_(freep) char *made = NULL, *text = NULL;
	const char *why;

	ip.key = (char *)"ipaddr";
	ip.value = (char *)"192.0.2.3";
	call.agent = (char *)agent;
	call.params = params;
	call.n_params = 1;
	call.secret = (ProtobufCBinaryData){ strlen(secret), (uint8_t *)secret };
	why = bmc_log_command(&call, &argv, &made);
	CU_ASSERT_EQUAL_FATAL(!why, command != NULL);
	if (!command)
		return;
	text = argv_text(&argv);
	CU_ASSERT_STRING_EQUAL(strstr(text, "ipmitool"), command);
	CU_ASSERT_STRING_EQUAL(made, variable);
}

static void test_command(void)
{
	check_command("fence_ipmilan", "login=admin\npasswd=a=b c\n",
		      "ipmitool -I lan -H 192.0.2.3 -E -U admin", "IPMI_PASSWORD=a=b c");
	check_command("fence_idrac", "lanplus=Yes\npassword=\"quoted\" ",
		      "ipmitool -I lanplus -H 192.0.2.3 -E", "IPMI_PASSWORD=quoted");
	check_command("fence_ilo5", "", "ipmitool -I lanplus -H 192.0.2.3 -E", "IPMI_PASSWORD=");
	check_command("fence_ipmilan", "hexadecimal_kg=00ff", NULL, NULL);
	check_command("fence_ipmilan", "passwd_script=/root/tell", NULL, NULL);
}

UNIT_MAIN("agents/fence/bmc_log", { "entries", test_entries }, { "command", test_command })
