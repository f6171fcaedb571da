/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "frontends/metrics/exposition.h"

#include "api/json_field.h"
#include "base/cleanup.h"

void exposition_family(struct exposition *out, const char *name, const char *help)
{
	const char *end = strrchr(name, '_');

	out->name = name;
	out->type = end && strcmp(end, "_total") == 0 ? "counter" : "gauge";
	out->help = help;
}

static void write_number(struct buf *text, json_int_t value, enum exposition_unit unit)
{
	json_int_t divisor = unit == FROM_MS ? 1000 : unit == FROM_US ? 1000000 : 1;

	buf_printf(text, "%lld", unit == FROM_MIB ? value * 1024 * 1024 : value / divisor);
	if (value % divisor > 0)
		buf_append_byte(text, '.');
	while ((value %= divisor) > 0) {
		divisor /= 10;
		buf_append_byte(text, (uint8_t)('0' + value / divisor));
	}
}

static void write_sample(struct exposition *out, const char *suffix, const char *const *labels,
			 json_int_t value, enum exposition_unit unit)
{
	if (out->help)
		buf_printf(&out->text, "# HELP clusterd_%s %s\n# TYPE clusterd_%s %s\n", out->name,
			   out->help, out->name, out->type);
	out->help = NULL;
	buf_printf(&out->text, "clusterd_%s%s", out->name, suffix);
	for (size_t i = 0; labels && labels[i]; i += 2) {
		buf_printf(&out->text, "%s%s=\"", i ? "\"," : "{", labels[i]);
		for (const char *at = labels[i + 1]; *at; at++) {
			if (strchr("\\\"\n", *at))
				buf_append_byte(&out->text, '\\');
			buf_append_byte(&out->text, *at == '\n' ? 'n' : (uint8_t)*at);
		}
	}
	buf_append_str(&out->text, labels ? "\"} " : " ");
	write_number(&out->text, value, unit);
	buf_append_byte(&out->text, '\n');
}

void exposition_sample(struct exposition *out, const char *const *labels, json_int_t value,
		       enum exposition_unit unit)
{
	write_sample(out, "", labels, value, unit);
}

void exposition_histogram(struct exposition *out, const char *name, const char *help,
			  const json_t *histogram)
{
	const json_t *counts = json_object_get(histogram, "counts"), *limit;
	size_t i;

	exposition_family(out, name, help);
	out->type = "histogram";
	json_array_foreach(json_object_get(histogram, "limits_ms"), i, limit) {
		_cleanup_(buf_free) struct buf seconds = { 0 };

		write_number(&seconds, json_integer_value(limit), FROM_MS);
		write_sample(out, "_bucket", LABELS("le", buf_str(&seconds)),
			     json_integer_value(json_array_get(counts, i)), AS_IS);
	}
	write_sample(out, "_bucket", LABELS("le", "+Inf"), field_number(histogram, "count"), AS_IS);
	write_sample(out, "_sum", NULL, field_number(histogram, "sum_ms"), FROM_MS);
	write_sample(out, "_count", NULL, field_number(histogram, "count"), AS_IS);
}
