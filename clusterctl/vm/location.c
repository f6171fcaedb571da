/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/location.h"

#include "api/json_field.h"
#include "base/mem.h"

char *vm_location_uri(const char *pattern, const char *address)
{
	const char *hole = strchr(pattern, '%');
	bool is_ipv6;

	if (!hole || hole[1] != 's' || strchr(hole + 1, '%') || !*address)
		return NULL;
	is_ipv6 = strchr(address, ':') && address[0] != '[' &&
		  (hole == pattern || hole[-1] != '[');
	return mem_printf("%.*s%s%s%s%s", (int)(hole - pattern), pattern, is_ipv6 ? "[" : "",
			  address, is_ipv6 ? "]" : "", hole + 2);
}

void vm_location_free(struct vm_location *place)
{
	free(place->uuid);
	free(place->state);
	free(place->wanted);
	free(place->node);
	free(place->why);
	free(place->uri);
	*place = (struct vm_location){ 0 };
}

bool vm_location_is_alive(const struct vm_location *place)
{
	static const char *const alive[] = { "running", "paused", "migrating", "stopping",
					     "starting" };

	for (size_t i = 0; place->uri && i < ARRAY_SIZE(alive); i++)
		if (strcmp(place->state, alive[i]) == 0)
			return true;
	return false;
}

static const char *record_field(const json_t *records, const char *name, const char *field)
{
	const json_t *record;
	size_t i;

	json_array_foreach(records, i, record)
		if (field_is(record, "name", name))
			return field_text(record, field);
	return "";
}

/* The address of another node's libvirt, from the setting and the node's record. */
static char *remote_uri(struct ctl *ctl, const char *node, struct ctl_error *ret_error)
{
	json_t *settings = NULL, *nodes = NULL;
	const char *pattern, *address;
	char *uri;

	if (!ctl_ask_list(ctl, ctl_request("settings"), &settings, ret_error))
		return NULL;
	if (!ctl_ask_list(ctl, ctl_request("nodes"), &nodes, ret_error)) {
		json_decref(settings);
		return NULL;
	}
	pattern = record_field(settings, "migration.connect_uri", "value");
	address = record_field(nodes, node, "address");
	uri = vm_location_uri(pattern, address);
	if (!uri)
		*ret_error =
			ctl_error_make(EXIT_FAILED, "invalid",
				       "cannot build the libvirt URI for %s: its address is '%s', "
				       "and the setting migration.connect_uri is '%s'",
				       node, address, pattern);
	json_decref(settings);
	json_decref(nodes);
	return uri;
}

char *vm_location_node_uri(struct ctl *ctl, const char *node, const char *libvirt_uri,
			   struct ctl_error *ret_error)
{
	json_t *status = NULL;
	bool local;

	if (!ctl_ask_object(ctl, ctl_request("status"), &status, ret_error))
		return NULL;
	local = field_is(json_object_get(status, "node"), "name", node);
	json_decref(status);
	return local ? mem_strdup(libvirt_uri) : remote_uri(ctl, node, ret_error);
}

bool vm_location_find(struct ctl *ctl, const char *name, const char *libvirt_uri,
		      struct vm_location *ret, struct ctl_error *ret_error)
{
	_cleanup_(vm_location_free) struct vm_location place = { 0 };
	json_t *vm = NULL;

	if (!ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "vm", "name", name), &vm, ret_error))
		return false;
	place.uuid = mem_strdup(field_text(vm, "uuid"));
	/* Without quorum this is the last known state; libvirt there shows whether it holds. */
	place.state = mem_strdup(*field_text(vm, "last_known") ? field_text(vm, "last_known")
							       : field_text(vm, "state"));
	place.wanted = mem_strdup(field_text(vm, "wanted"));
	place.node = mem_strdup(field_text(vm, "owner_name"));
	place.why = mem_strdup(field_text(vm, "why"));
	place.generation = field_number(vm, "generation");
	json_decref(vm);
	if (*place.node)
		place.uri = vm_location_node_uri(ctl, place.node, libvirt_uri, ret_error);
	if (*place.node && !place.uri)
		return false;
	*ret = place;
	place = (struct vm_location){ 0 };
	return true;
}
