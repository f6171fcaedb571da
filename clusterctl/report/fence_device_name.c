/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/report/fence_device_name.h"

#include "api/json_field.h"
#include "base/buf.h"
#include "base/mem.h"

/* The names of all, or of those of a node; the caller frees them. */
static char *fence_device_names(const json_t *fences, const char *node)
{
	struct buf names = { 0 };
	const json_t *fence;
	size_t i;

	json_array_foreach(fences, i, fence)
		if (!node || field_lists(json_object_get(fence, "node_names"), node))
			buf_printf(&names, "%s%s", names.len ? ", " : "",
				   field_text(fence, "name"));
	return buf_steal_str(&names);
}

static json_t *fence_device_find(const json_t *fences, const char *name)
{
	json_t *fence;
	size_t i;

	json_array_foreach(fences, i, fence)
		if (field_is(fence, "name", name))
			return fence;
	return NULL;
}

bool fence_named(struct ctl *ctl, const char *name, json_t **ret, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *all = NULL, *of_node = NULL;
	json_t *fences = NULL, *found;

	if (!ctl_ask_list(ctl, ctl_request("fences"), &fences, ret_error))
		return false;
	all = fence_device_names(fences, NULL);
	of_node = fence_device_names(fences, name);
	found = fence_device_find(fences, name);
	if (!found)
		found = fence_device_find(fences, of_node);
	*ret = json_incref(found);
	json_decref(fences);
	if (*ret)
		return true;
	if (*of_node)
		*ret_error = ctl_error_make(EXIT_USAGE, "invalid",
					    "%s has several fence devices: specify one of %s", name,
					    of_node);
	else
		*ret_error = ctl_error_no_such(name, "there is no fence device '%s'; %s%s", name,
					       *all ? "available devices: "
						    : "add one with clusterctl fence "
					       "add",
					       all);
	return false;
}
