/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/event_export.h"

#include <string.h>
#include <time.h>

#include "api/json_field.h"

/* Without this mark, Excel reads a file in the code page of its machine. */
#define BYTE_ORDER_MARK "\xef\xbb\xbf"
#define NOT_RECORDED "(not recorded)"

static const char *value_or_none(const json_t *change, const char *field)
{
	return *field_text(change, field) ? field_text(change, field) : "(none)";
}

void event_say_change(const json_t *change, struct buf *out)
{
	const char *object = field_text(change, "object");

	buf_printf(out, "%s%s%s: ", object, *object ? ", " : "", field_text(change, "key"));
	if (field_true(change, "hidden"))
		buf_append_str(out, "changed " NOT_RECORDED);
	else
		buf_printf(out, "%s -> %s", value_or_none(change, "before"),
			   value_or_none(change, "after"));
}

/*
 * Where the list separator is a semicolon or a tab, a spreadsheet ignores these quotes and begins a
 * cell after each of those. So a formula is defused there and after a line break, too.
 */
static void write_cell(const char *text, struct buf *out)
{
	bool may_begin_cell = true;

	buf_append_str(out, ",\"");
	for (; *text; text++) {
		if (may_begin_cell && strchr("=+-@", *text))
			buf_append_byte(out, '\'');
		if (!strchr(" \"", *text))
			may_begin_cell = strchr(";\t\r\n", *text);
		if (*text == '"')
			buf_append_byte(out, '"');
		buf_append_byte(out, (uint8_t)*text);
	}
	buf_append_byte(out, '"');
}

static void write_row(const json_t *event, const json_t *change, struct buf *out)
{
	time_t seconds = (time_t)(field_number(event, "time_ms") / 1000);
	bool is_hidden = field_true(change, "hidden");
	char time[32] = "";
	struct tm tm;

	if (seconds && gmtime_r(&seconds, &tm) && !strftime(time, sizeof(time), "%FT%TZ", &tm))
		*time = '\0';
	buf_printf(out, "%" JSON_INTEGER_FORMAT ",%s", field_number(event, "id"), time);
	write_cell(field_text(event, "severity"), out);
	write_cell(field_text(event, "subject"), out);
	write_cell(field_text(event, "who"), out);
	write_cell(field_text(event, "text"), out);
	write_cell(field_text(change, "object"), out);
	write_cell(field_text(change, "key"), out);
	write_cell(is_hidden ? NOT_RECORDED : field_text(change, "before"), out);
	write_cell(is_hidden ? NOT_RECORDED : field_text(change, "after"), out);
	buf_append_str(out, "\r\n");
}

void events_write_csv(const json_t *events, struct buf *out)
{
	const json_t *event, *change;
	size_t i, k;

	buf_append_str(out, BYTE_ORDER_MARK);
	buf_append_str(out, "id,time,severity,subject,user,event,object,key,before,after\r\n");
	json_array_foreach(events, i, event) {
		json_array_foreach(json_object_get(event, "changes"), k, change)
			write_row(event, change, out);
		if (k == 0)
			write_row(event, NULL, out);
	}
}
