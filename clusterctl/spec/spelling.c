/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The values of a spec that people type in several ways get the one form that a VM has. */
#include <ctype.h>
#include <string.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "base/user_input.h"
#include "clusterctl/spec/plan.h"
#include "domain/device/nic.h"
#include "wire/utf8.h"

#define BYTE_ORDER_MARK "\xEF\xBB\xBF"
#define LINE_SEPARATOR "\xE2\x80\xA8"

static void spelling_lower(json_t *object, const char *name)
{
	_cleanup_(freep) char *text = mem_strdup(field_text(object, name));

	for (char *at = text; *at; at++)
		*at = (char)tolower((unsigned char)*at);
	if (*text)
		json_string_set(json_object_get(object, name), text);
}

static void spelling_drop_prefix(json_t *object, const char *name, const char *prefix)
{
	const char *text = field_text(object, name);

	if (strncmp(text, prefix, strlen(prefix)) == 0 && text[strlen(prefix)])
		json_object_set_new(object, name, json_string(text + strlen(prefix)));
}

static void spelling_mend_mac(json_t *value)
{
	_cleanup_(freep) char *mac = input_normalize(TYPED_MAC, json_string_value(value) ?: "");

	if (mac)
		json_string_set(value, mac);
}

static bool spelling_mend_address(json_t *card, const char *name, struct ctl_error *ret_error)
{
	spelling_mend_mac(json_object_get(card, name));
	if (*field_text(card, name) && !nic_is_mac(field_text(card, name)))
		return CTL_BLAME(ret_error, name, "a MAC address must look like "
				 "52:54:00:12:34:56, not '%.40s'", field_text(card, name));
	spelling_lower(card, name);
	return true;
}

/* Each block of YAML ends with a newline, which is no part of the note. */
static bool spelling_mend_notes(json_t *given, struct ctl_error *ret_error)
{
	const char *text = field_text(given, "notes");
	_cleanup_(buf_free) struct buf notes = { 0 };

	for (const char *at = text; at[strspn(at, "\r\n")]; at++)
		if (*at == '\n')
			buf_append_str(&notes, LINE_SEPARATOR);
		else if (strncmp(at, "\r\n", 2) != 0)
			buf_append_byte(&notes, (uint8_t)*at);
	if (!wire_text_ok(buf_str(&notes), notes.len, false))
		return CTL_BLAME(ret_error, "spec.notes", "spec.notes contains a tab or another "
				 "control character: replace it with a space");
	if (*text)
		json_object_set_new(given, "notes", json_string(buf_str(&notes)));
	return true;
}

bool spec_spelling_mend(json_t *given, struct ctl_error *ret_error)
{
	json_t *seed = json_object_get(given, "cloud_init"), *item;
	size_t i;

	json_array_foreach(json_object_get(given, "disks"), i, item) {
		spelling_drop_prefix(item, "target", "/dev/");
		spelling_lower(item, "format");
		spelling_lower(item, "bus");
	}
	json_array_foreach(json_object_get(given, "nics"), i, item)
		if (!spelling_mend_address(item, "mac", ret_error) ||
		    !spelling_mend_address(item, "former_mac", ret_error))
			return spec_blame_entry(ret_error, "nics", i);
	json_array_foreach(json_object_get(given, "boot"), i, item)
		spelling_mend_mac(item);
	spelling_lower(given, "machine");
	spelling_drop_prefix(seed, "user_data", BYTE_ORDER_MARK);
	return spelling_mend_notes(given, ret_error);
}
