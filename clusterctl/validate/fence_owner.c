/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/validate/fence_owner.h"

#include <netdb.h>
#include <string.h>
#include <strings.h>

#include "api/json_field.h"
#include "base/cleanup.h"

enum { UUID_LEN = 36 };

/* The default ports of agents for IPMI and Redfish. */
static const char *const usual_ports[] = { "", "623", "443" };

/* A list of keys and values, or an object. */
static const char *param_of(const json_t *params, const char *key)
{
	const json_t *param;
	size_t i;

	json_array_foreach(params, i, param)
		if (field_is(param, "key", key))
			return field_text(param, "value");
	return field_text(params, key);
}

static const char *first_nonempty(const char *one, const char *other)
{
	return *one ? one : other;
}

struct fence_place fence_place_of(const json_t *params, const char *plug)
{
	return (struct fence_place){
		.address = first_nonempty(param_of(params, "ip"), param_of(params, "ipaddr")),
		.port = param_of(params, "ipport"),
		.plug = first_nonempty(
			plug, first_nonempty(param_of(params, "plug"), param_of(params, "port"))),
	};
}

/* Another port may be forwarded to another machine. */
static bool has_usual_port(const struct fence_place *place)
{
	for (size_t i = 0; i < ARRAY_SIZE(usual_ports); i++)
		if (strcmp(place->port, usual_ports[i]) == 0)
			return true;
	return false;
}

bool fence_owner_may_be_known(const struct fence_place *place)
{
	return (*place->address && has_usual_port(place)) || strlen(place->plug) == UUID_LEN;
}

static bool addrinfo_contains(const struct addrinfo *list, const char *address)
{
	char numeric[NI_MAXHOST];

	for (const struct addrinfo *at = list; at; at = at->ai_next)
		if (getnameinfo(at->ai_addr, at->ai_addrlen, numeric, sizeof(numeric), NULL, 0,
				NI_NUMERICHOST) == 0 &&
		    strcmp(numeric, address) == 0)
			return true;
	return false;
}

/* Whether the node has reported these as its own. addresses: of its BMC; uuid: of the machine. */
static bool has_told(const json_t *host, const struct addrinfo *addresses, const char *uuid)
{
	const json_t *finding;
	size_t i;

	json_array_foreach(json_object_get(host, "findings"), i, finding)
		if ((field_is(finding, "name", "bmc") &&
		     addrinfo_contains(addresses, field_text(finding, "value"))) ||
		    (field_is(finding, "name", "machine-uuid") && *uuid &&
		     strcasecmp(field_text(finding, "value"), uuid) == 0))
			return true;
	return false;
}

/* Some makers give all their machines one uuid, or one default address. */
static const json_t *who_has_told(const json_t *hosts, const struct addrinfo *addresses,
				  const char *uuid, const char *node)
{
	const json_t *host, *found = NULL;
	size_t i;

	json_array_foreach(hosts, i, host)
		if (has_told(host, addresses, uuid) &&
		    (!found || field_is(host, "node_name", node)))
			found = host;
	return found;
}

const char *fence_owner(const json_t *hosts, const struct fence_place *place, const char *node)
{
	const struct addrinfo wanted = { .ai_family = AF_INET, .ai_socktype = SOCK_DGRAM };
	struct addrinfo *addresses = NULL;
	const json_t *found;

	if (*place->address && has_usual_port(place) &&
	    getaddrinfo(place->address, NULL, &wanted, &addresses))
		addresses = NULL;
	found = who_has_told(hosts, addresses, place->plug, node);
	if (addresses)
		freeaddrinfo(addresses);
	return found ? field_text(found, "node_name") : NULL;
}
