/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/report/fence_test.h"

#include "api/json_field.h"
#include "api/json_message.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/report/fence_hints.h"

/* "139 ms, asked from n2" */
static char *how_asked(const json_t *operation)
{
	json_int_t begun_ms = field_number(operation, "begun_ms");
	json_int_t ended_ms = field_number(operation, "ended_ms");
	char took[TEXT_QUANTITY_SIZE];

	return mem_printf("%s, queried from %s",
			  text_format_ms(took, ended_ms > begun_ms ? (uint64_t)(ended_ms - begun_ms)
								   : 0),
			  field_text(operation, "to_name"));
}

/* A test proves something about the time when it ended, and nothing if the device is gone since. */
static void report_test_passed(const json_t *operation, const char *how, bool looks_back)
{
	const char *device = field_text(operation, "device_name"),
		   *node = field_text(operation, "node_name"),
		   *text = field_text(operation, "text");

	if (!*device)
		ctl_say("A device that has since been removed: %s was %s (%s); at that time, the "
			"device was able to confirm a power-off of %s",
			node, text, how, node);
	else if (looks_back)
		ctl_say("%s: %s was %s (%s); at that time, the device was able to confirm a "
			"power-off of %s", device, node,
			text, how, node);
	else
		ctl_say("%s: %s is %s (%s); after a failure, the device can prove that %s is dead",
			device, node, text, how,
			node);
}

int fence_test_say(struct ctl *ctl, const json_t *operation, bool looks_back, int exit)
{
	const char *device = field_text(operation, "device_name"),
		   *node = field_text(operation, "node_name"),
		   *text = field_text(operation, "text");
	const char *advice = fence_hints_on_fencing(field_message(operation, "text"), text);
	_cleanup_(freep) char *how = how_asked(operation);

	if (exit != EXIT_OK) {
		ctl_say("%s: the test of %s for %s failed (%s): %s; the device %s prove %sthat %s "
			"is dead",
			ctl_cli.program, *device ? device : "a since-removed device",
			node, how, text, looks_back ? "could not" : "cannot",
			looks_back ? "then " : "", node);
		if (advice)
			ctl_say("%s", advice);
		return exit;
	}
	report_test_passed(operation, how, looks_back);
	return EXIT_OK;
}
