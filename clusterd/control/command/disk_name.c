/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/command/disk_name.h"

#include <string.h>

#include "base/cleanup.h"
#include "clusterd/core/volume/volume.h"
#include "domain/definition.h"
#include "domain/edit.h"

static json_t *rename_xml(const char *xml, const struct state *state, const struct disk_name *names,
			  size_t n, bool *ret_renamed)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	_cleanup_(buf_free) struct buf out = { 0 };
	char why[DOMAIN_WHY_SIZE];
	bool any = false;

	if (domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)) < 0)
		return NULL;
	for (size_t i = 0; i < n; i++) {
		const char *from = names[i].passing, *to = names[i].lasting;

		ret_renamed[i] = (from[0] == '/' || volume_of_path(state, to)) &&
				 domain_edit_rename_disk(hardware, from, to);
		any |= ret_renamed[i];
	}
	if (!any)
		return NULL;
	domain_edit_write(hardware, &out);
	return json_string(buf_str(&out));
}

static json_t *rename_path(const char *path, const struct disk_name *names, size_t n,
			   bool *ret_renamed)
{
	for (size_t i = 0; i < n; i++) {
		ret_renamed[i] = strcmp(path, names[i].passing) == 0;
		if (ret_renamed[i])
			return json_string(names[i].lasting);
	}
	return NULL;
}

json_t *command_rename(const json_t *request, const struct state *state,
		       const struct disk_name *names, size_t n, bool *ret_renamed)
{
	const char *xml = json_string_value(json_object_get(request, "xml"));
	const char *source = json_string_value(json_object_get(request, "source"));
	json_t *renamed = xml	   ? rename_xml(xml, state, names, n, ret_renamed)
			  : source ? rename_path(source, names, n, ret_renamed)
				   : NULL;
	json_t *copy;

	if (!renamed || json_is_true(json_object_get(request, "keep_names"))) {
		json_decref(renamed);
		return NULL;
	}
	copy = json_copy((json_t *)request);
	json_object_set_new(copy, xml ? "xml" : "source", renamed);
	return copy;
}
