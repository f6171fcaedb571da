/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/network/switches.h"

#include <linux/rtnetlink.h>
#include <net/if.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "agents/common/addresses.h"
#include "agents/common/net_links.h"
#include "agents/vm/network/iproute.h"
#include "agents/vm/network/switch_plan.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/file.h"
#include "wire/limits.h"
#include "wire/message.h"

enum { WHY_SIZE = 200 };

static pthread_mutex_t orders_lock = PTHREAD_MUTEX_INITIALIZER;
static Wire__Watch *orders; /* only its switches; NULL: none has come */

/* Two gatherings can be under way, and only one may build. */
static pthread_mutex_t build_lock = PTHREAD_MUTEX_INITIALIZER;
static Wire__Watch *done; /* the orders of the last run */

void switches_watch(const Wire__Watch *watch)
{
	Wire__Watch part = WIRE__WATCH__INIT;

	part.switches = watch->switches;
	part.n_switches = watch->n_switches;
	pthread_mutex_lock(&orders_lock);
	wire_free(orders);
	orders = wire_dup(&part.base);
	pthread_mutex_unlock(&orders_lock);
}

/* sysfs does not have it. 0: not known. */
static uint32_t ask_max_mtu(const char *name)
{
	struct {
		struct nlmsghdr header;
		struct ifinfomsg link;
	} request = { { sizeof(request), RTM_GETLINK, NLM_F_REQUEST },
		      { .ifi_index = (int)if_nametoindex(name) } };
	_cleanup_(closep) int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
	uint8_t reply[8192];
	size_t at = NLMSG_SPACE(sizeof(struct ifinfomsg));
	struct nlmsghdr header;
	struct rtattr attribute;
	uint32_t mtu = 0;
	ssize_t size;

	if (fd < 0 || send(fd, &request, sizeof(request), 0) < 0 ||
	    (size = recv(fd, reply, sizeof(reply), MSG_DONTWAIT)) < (ssize_t)at)
		return 0;
	memcpy(&header, reply, sizeof(header));
	while (header.nlmsg_type == RTM_NEWLINK && at + RTA_LENGTH(sizeof(mtu)) <= (size_t)size) {
		memcpy(&attribute, reply + at, sizeof(attribute));
		if (attribute.rta_type == IFLA_MAX_MTU)
			memcpy(&mtu, reply + at + RTA_LENGTH(0), sizeof(mtu));
		if (mtu || attribute.rta_len < sizeof(attribute))
			break;
		at += RTA_ALIGN(attribute.rta_len);
	}
	return mtu;
}

/* False: it is not known which cards have addresses, so none may be taken. */
static bool list_cards(Wire__NodeFacts *facts)
{
	_cleanup_(argv_free) struct argv addressed = { 0 };

	if (addresses_interfaces(&addressed) < 0)
		return false;
	for (size_t i = 0; i < facts->n_cards; i++)
		wire_free(facts->cards[i]);
	free(facts->cards);
	switch_plan_cards("", &addressed, &facts->cards, &facts->n_cards);
	for (size_t i = 0; i < facts->n_cards; i++)
		facts->cards[i]->max_mtu = ask_max_mtu(facts->cards[i]->name);
	return true;
}

/* True: something was changed. */
static bool remove_leftovers(const Wire__Watch *watch, const Wire__NodeFacts *facts)
{
	_cleanup_(argv_free) struct argv all = { 0 }, wanted = { 0 };
	_cleanup_(buf_free) struct buf commands = { 0 };
	char why[WHY_SIZE];

	for (size_t i = 0; i < watch->n_switches; i++)
		argv_add(&wanted, watch->switches[i]->bridge);
	net_all("", &all);
	for (size_t i = 0; i < all.count; i++)
		if (!argv_has(&wanted, all.items[i]) && switch_plan_owns("", all.items[i]) &&
		    net_kind("", all.items[i]) == NET_BRIDGE && text_valid_name(all.items[i], 15))
			switch_plan_removal("", all.items[i], facts->cards, facts->n_cards,
					    &commands);
	return commands.len && iproute_run("ip", &commands, why, sizeof(why));
}

/* The order that the last run has carried out whole for that switch; NULL: none. */
static const Wire__SwitchOrder *last_order(const Wire__SwitchOrder *order)
{
	for (size_t i = 0; done && i < done->n_switches; i++)
		if (done->switches[i]->switch_id == order->switch_id &&
		    done->switches[i]->stamp == order->stamp)
			return done->switches[i];
	return NULL;
}

static bool has_same_trunk(const Wire__SwitchOrder *a, const Wire__SwitchOrder *b)
{
	return a->trunk.len == b->trunk.len &&
	       (!a->trunk.len || memcmp(a->trunk.data, b->trunk.data, a->trunk.len) == 0);
}

/* True: interfaces were changed. An order that has failed loses its stamp. */
static bool build_switch(Wire__SwitchOrder *order, Wire__NodeFacts *facts)
{
	_cleanup_(switch_plan_free) struct switch_plan plan = { 0 };
	Wire__SwitchState *state = wire_new(&wire__switch_state__descriptor);
	const Wire__SwitchOrder *last = last_order(order);
	_cleanup_(buf_free) struct buf vlans = { 0 };
	char why[WHY_SIZE], unused[WHY_SIZE];
	bool is_done;

	facts->switches[facts->n_switches++] = state;
	state->switch_id = order->switch_id;
	state->stamp = order->stamp;
	switch_plan_build("", order, facts->cards, facts->n_cards, !last, &plan);
	if (plan.commands.len || (last && !has_same_trunk(last, order)))
		switch_plan_vlans(order, plan.uplink, &vlans);
	is_done = iproute_run("ip", &plan.commands, why, sizeof(why));
	if (!iproute_run("bridge", &vlans, is_done ? why : unused, sizeof(why)) || !is_done)
		buf_printf(&plan.problem, "%sits interfaces could not be set up%s: %s",
			   plan.problem.len ? "; " : "",
			   strstr(why, "not supported") || strstr(why, "Unknown device type")
				   ? ", perhaps because the kernel lacks bonds or VLAN filtering"
				   : "", why);
	if (plan.problem.len) {
		_cleanup_(freep) char *problem = buf_steal_str(&plan.problem);

		problem[wire_text_fit(problem, WIRE_STRING_MAX)] = '\0';
		wire_text_repair(problem);
		wire_set(&state->problem, problem);
		order->stamp = 0;
	}
	return plan.commands.len;
}

bool switches_build(Wire__NodeFacts *facts)
{
	_cleanup_(wire_freep) Wire__Watch *watch = NULL;
	bool has_cards;

	pthread_mutex_lock(&build_lock);
	pthread_mutex_lock(&orders_lock);
	watch = orders ? wire_dup(&orders->base) : NULL;
	pthread_mutex_unlock(&orders_lock);
	has_cards = list_cards(facts);
	if (has_cards && watch) {
		facts->switches = mem_new_array(Wire__SwitchState *, watch->n_switches);
		if (remove_leftovers(watch, facts))
			has_cards = list_cards(facts);
		for (size_t i = 0; has_cards && i < watch->n_switches; i++)
			if (watch->switches[i]->build && build_switch(watch->switches[i], facts))
				has_cards = list_cards(facts);
		wire_free(done);
		done = has_cards ? wire_dup(&watch->base) : NULL;
	}
	pthread_mutex_unlock(&build_lock);
	return watch;
}
