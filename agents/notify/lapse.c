/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/notify/lapse.h"

#include "api/json_field.h"

json_t *lapse_find(json_t *missing, const json_t *ids, const json_t *problems, uint64_t now_ms)
{
	json_auto_t *before = json_copy(missing);
	json_t *lapsed = json_array(), *id;
	size_t i;

	json_object_clear(missing);
	json_array_foreach(ids, i, id) {
		const char *text = json_string_value(id) ?: "";
		uint64_t since_ms = (uint64_t)field_number(before, text) ?: now_ms;

		if (field_find(problems, "id", text))
			continue;
		json_object_set_new(missing, text, json_integer((json_int_t)since_ms));
		if (now_ms - since_ms >= LAPSE_MS)
			json_array_append(lapsed, id);
	}
	return lapsed;
}
