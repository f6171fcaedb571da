/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/join/local_addresses.h"

#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/report/show.h"
#include "join/corosync_conf.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

const char *local_address_host_name(void)
{
	static char name[HOST_NAME_MAX + 1];

	if (gethostname(name, sizeof(name) - 1) < 0)
		name[0] = '\0';
	name[strcspn(name, ".")] = '\0';
	return name;
}

/* Corosync takes no link-local address. */
static bool is_link_local(const char *address)
{
	return text_in_network(address, "fe80::/10") || text_in_network(address, "169.254.0.0/16");
}

/* Interfaces for guests have the same address on every host. */
static bool is_for_guests(const char *interface)
{
	return strncmp(interface, "virbr", 5) == 0 || strncmp(interface, "docker", 6) == 0;
}

json_t *local_address_list(int family)
{
	json_t *addresses = json_array();
	struct ifaddrs *all = NULL;
	char text[INET6_ADDRSTRLEN];

	if (getifaddrs(&all) < 0)
		return addresses;
	for (const struct ifaddrs *at = all; at; at = at->ifa_next) {
		const struct sockaddr *address = at->ifa_addr;
		const void *ip = NULL;

		if (address && address->sa_family == AF_INET && family != AF_INET6)
			ip = &((const struct sockaddr_in *)(const void *)address)->sin_addr;
		if (address && address->sa_family == AF_INET6 && family != AF_INET)
			ip = &((const struct sockaddr_in6 *)(const void *)address)->sin6_addr;
		if (ip && inet_ntop(address->sa_family, ip, text, sizeof(text)) &&
		    !text_address_flaw(text) && !is_link_local(text) &&
		    !is_for_guests(at->ifa_name))
			json_array_append_new(addresses, json_string(text));
	}
	freeifaddrs(all);
	return addresses;
}

static bool address_is_listed(const json_t *addresses, const char *address)
{
	const json_t *own;
	size_t i;

	json_array_foreach(addresses, i, own)
		if (text_same_address(json_string_value(own), address))
			return true;
	return false;
}

static bool take_given(const struct cli_call *call, json_t *links, struct ctl_error *ret_error)
{
	json_t *own = local_address_list(AF_UNSPEC);
	_cleanup_(freep) char *list = show_texts(own);
	bool good = true;

	for (size_t i = 0; i < call->given_n && good; i++) {
		const char *link = call->given[i].value;

		if (strcmp(call->given[i].option->name, "link") != 0)
			continue;
		good = text_valid_address(link) && address_is_listed(own, link) &&
		       !address_is_listed(links, link) && json_array_size(links) < RING_LINKS_MAX;
		if (good)
			json_array_append_new(links, json_string(link));
		else
			*ret_error = ctl_error_make(
				EXIT_USAGE, "invalid",
				"--link %s: specify one or two different IP addresses of this "
				"machine; available addresses: %s",
				link, *list ? list : "none");
	}
	json_decref(own);
	return good;
}

/* Takes the only address; a choice among several is the administrator's. */
static bool take_only(json_t *links, struct ctl_error *ret_error)
{
	json_t *own = local_address_list(AF_INET);
	_cleanup_(freep) char *list = show_texts(own);
	bool only = json_array_size(own) == 1;

	if (only)
		json_array_append(links, json_array_get(own, 0));
	else
		*ret_error =
			ctl_error_make(EXIT_USAGE, "invalid",
				       "specify the address at which other nodes reach this one: "
				       "use --link with one of %s; repeat the option for a second "
				       "network",
				       *list ? list : "none");
	json_decref(own);
	return only;
}

bool local_address_links(const struct cli_call *call, const char *fallback, json_t **ret,
			 struct ctl_error *ret_error)
{
	json_t *links = json_array();
	bool good = take_given(call, links, ret_error);

	if (good && json_array_size(links) == 0 && fallback)
		json_array_append_new(links, json_string(fallback));
	if (good && json_array_size(links) == 0)
		good = take_only(links, ret_error);
	if (good)
		*ret = links;
	else
		json_decref(links);
	return good;
}

bool local_address_network(const char *network, struct ctl_error *ret_error)
{
	json_t *own = local_address_list(AF_UNSPEC);
	_cleanup_(freep) char *list = show_texts(own);
	bool is_one = text_valid_network(network), has = false;

	for (size_t i = 0; i < json_array_size(own) && is_one; i++)
		has |= text_in_network(json_string_value(json_array_get(own, i)), network);
	if (!has)
		*ret_error = ctl_error_make(
			EXIT_USAGE, "invalid",
			is_one ? "this machine has no address in %s: --migration-network must be a "
				 "network that all nodes are in; this machine has %s"
			       : "'%s' is not a valid network: --migration-network must look like "
				 "10.9.0.0/24; this machine has %s",
			network, *list ? list : "no address");
	json_decref(own);
	return has;
}
