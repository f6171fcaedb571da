/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/report/show_outage.h"

#include "api/json_field.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"

char *show_span(json_int_t ms, bool is_partial)
{
	char time[TEXT_QUANTITY_SIZE];

	if (is_partial && !ms)
		return mem_strdup("unknown");
	return mem_printf("%s%s", is_partial ? "at least " : "",
			  text_format_ms(time, (uint64_t)ms));
}

char *show_outage(const json_t *outage)
{
	static const char *const parts[] = { "notice", "proof", "after", "yield",
					     "turn",   "start", "boot" };
	static const char *const words[] = { "detection",    "fencing", "after=", "yielding VMs",
					     "other starts", "start",	"boot" };
	const json_t *unknown = json_object_get(outage, "unknown");
	_cleanup_(freep) char *total =
		show_span(field_number(outage, "total_ms"), json_array_size(unknown));
	_cleanup_(buf_free) struct buf text = { 0 };

	for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
		_cleanup_(freep) char *field = mem_printf("%s_ms", parts[i]);
		json_int_t ms = field_number(outage, field);
		bool is_partial = field_lists(unknown, parts[i]);
		_cleanup_(freep) char *span = show_span(ms, is_partial && !ms);

		if (is_partial || ms)
			buf_printf(&text, "%s%s %s%s", text.len ? ", " : "", words[i], span,
				   is_partial && ms ? " + unknown" : "");
	}
	if (field_true(outage, "boot_is_estimate"))
		buf_append_str(&text, ", estimated by a rehearsal");
	if (!field_number(outage, "boot_ms") && !field_lists(unknown, "boot"))
		buf_append_str(&text, "; no boot is counted");
	return mem_printf("%s (%s%s)", total, json_array_size(unknown) ? "expected: " : "",
			  buf_str(&text));
}
