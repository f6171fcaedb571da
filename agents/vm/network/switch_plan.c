/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/network/switch_plan.h"

#include <inttypes.h>
#include <net/if_arp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agents/common/net_links.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "domain/device/uplink_card.h"
#include "domain/device/vlans.h"
#include "wire/limits.h"
#include "wire/message.h"

bool switch_plan_owns(const char *root, const char *interface)
{
	return net_number(root, interface, "netdev_group") == SWITCH_GROUP;
}

/* ---------------------------------------------------------------- cards */

/* The ends that containers get come and go, and each change of the facts is written to the log. */
static bool is_card(const char *root, const char *name, enum net_kind kind)
{
	return net_kind(root, name) == kind && text_valid_name(name, 15) &&
	       net_number(root, name, "type") == ARPHRD_ETHER &&
	       (kind == NET_CARD || strncmp(name, "veth", 4) != 0);
}

static void find_users(const char *root, Wire__NetCard *card)
{
	_cleanup_(argv_free) struct argv uppers = { 0 };

	net_uppers(root, card->name, &uppers);
	for (size_t i = 0; i < uppers.count; i++) {
		char *upper = uppers.items[i];
		size_t length = strlen(upper), ending = strlen(UPLINK_BOND_ENDING);

		if (!switch_plan_owns(root, upper)) {
			wire_set(&card->user, text_valid_name(upper, 15) ? upper : "?");
			continue;
		}
		if (net_kind(root, upper) == NET_BOND && length > ending)
			upper[length - ending] = '\0';
		wire_set(&card->bridge, upper);
	}
}

/* Real cards come first, in case the list is too short for all. */
void switch_plan_cards(const char *root, const struct argv *addressed, Wire__NetCard ***ret_cards,
		       size_t *ret_n)
{
	static const enum net_kind kinds[] = { NET_CARD, NET_VIRTUAL };
	_cleanup_(argv_free) struct argv all = { 0 };

	net_all(root, &all);
	*ret_cards = mem_new_array(Wire__NetCard *, WIRE_LIST_MAX);
	*ret_n = 0;
	for (size_t k = 0; k < ARRAY_SIZE(kinds); k++) {
		for (size_t i = 0; i < all.count && *ret_n < WIRE_LIST_MAX; i++) {
			Wire__NetCard *card;

			if (!is_card(root, all.items[i], kinds[k]))
				continue;
			card = wire_new(&wire__net_card__descriptor);
			wire_set(&card->name, all.items[i]);
			card->has_address = argv_has(addressed, card->name);
			find_users(root, card);
			(*ret_cards)[(*ret_n)++] = card;
		}
	}
}

/* ---------------------------------------------------------------- a switch */

void switch_plan_free(struct switch_plan *plan)
{
	buf_free(&plan->commands);
	buf_free(&plan->problem);
}

static bool is_port_of(const char *root, const char *upper, const char *name)
{
	_cleanup_(argv_free) struct argv lowers = { 0 };

	net_lowers(root, upper, &lowers);
	return argv_has(&lowers, name);
}

static bool is_up(const char *root, const char *name)
{
	char flags[NET_WORD_SIZE];

	return strtoul(net_word(root, name, "flags", flags), NULL, 16) & 1;
}

/* Whether the node has built on the interface, as with a VLAN interface for its own address. */
static bool carries_node(const char *root, const char *name)
{
	_cleanup_(argv_free) struct argv uppers = { 0 };

	net_uppers(root, name, &uppers);
	for (size_t i = 0; i < uppers.count; i++)
		if (!switch_plan_owns(root, uppers.items[i]))
			return true;
	return false;
}

static void leave_up(const char *card, struct buf *commands)
{
	buf_printf(commands, "link set dev %1$s nomaster\nlink set dev %1$s up group default\n",
		   card);
}

/*
 * Lets go of the cards directly below an interface, except those in keep, which may be NULL. A card
 * that stayed up would take an IPv6 address from the network of the guests.
 */
static void release_cards(const char *root, const char *upper, const struct argv *keep,
			  struct buf *commands)
{
	_cleanup_(argv_free) struct argv lowers = { 0 };

	net_lowers(root, upper, &lowers);
	for (size_t i = 0; i < lowers.count; i++) {
		const char *name = lowers.items[i];

		if (!switch_plan_owns(root, name) || net_kind(root, name) == NET_BOND ||
		    (keep && argv_has(keep, name)))
			continue;
		if (carries_node(root, name))
			leave_up(name, commands);
		else
			buf_printf(commands, "link set dev %1$s nomaster\n"
					     "link set dev %1$s down mtu 1500 group default\n",
				   name);
	}
}

static void remove_bond(const char *root, const char *bond, struct buf *commands)
{
	if (!switch_plan_owns(root, bond) || net_kind(root, bond) != NET_BOND)
		return;
	release_cards(root, bond, NULL, commands);
	buf_printf(commands, "link delete dev %s\n", bond);
}

/* A bond with one dead card is better than none, so the other cards are taken all the same. */
static void choose_cards(const Wire__SwitchOrder *order, Wire__NetCard *const *cards, size_t n,
			 struct argv *ret_usable, struct buf *problem)
{
	for (size_t i = 0; i < order->build->n_uplinks; i++) {
		const char *name = order->build->uplinks[i];
		_cleanup_(freep) char *why = NULL;
		size_t at = 0;

		while (at < n && strcmp(cards[at]->name, name) != 0)
			at++;
		why = at < n ? uplink_card_objection(cards[at], order->bridge, order->build->mtu)
			     : mem_strdup("the node has no such card");
		if (why && !problem->len)
			buf_printf(problem, "%s cannot be an uplink: %s", name, why);
		if (!why || (at < n && strcmp(cards[at]->bridge, order->bridge) == 0 &&
			     !cards[at]->has_address))
			argv_add(ret_usable, name);
	}
}

/* The node may have been between ifdown and ifup. Its address is dead while the card is a port. */
static void give_back(const char *bridge, Wire__NetCard *const *cards, size_t n,
		      struct buf *commands)
{
	for (size_t i = 0; i < n; i++)
		if (cards[i]->has_address && strcmp(cards[i]->bridge, bridge) == 0)
			leave_up(cards[i]->name, commands);
}

static const char *bond_mode(const Wire__SwitchBuild *build)
{
	return build->bond == WIRE__SWITCH_BUILD__BOND__LACP ? "802.3ad" : "active-backup";
}

static bool bond_fits(const char *root, const char *bond, const Wire__SwitchBuild *build)
{
	char present[NET_WORD_SIZE];

	return build->n_uplinks > 1 &&
	       strcmp(net_word(root, bond, "bonding/mode", present), bond_mode(build)) == 0;
}

/* True: the bond is a new one. */
static bool plan_bond(const char *root, const char *bond, const Wire__SwitchBuild *build,
		      const struct argv *cards, struct buf *commands)
{
	bool is_lacp = build->bond == WIRE__SWITCH_BUILD__BOND__LACP;
	bool is_new = !bond_fits(root, bond, build);

	if (is_new) {
		remove_bond(root, bond, commands);
		buf_printf(commands, "link add name %s group %d type bond mode %s miimon 100%s\n",
			   bond, SWITCH_GROUP, bond_mode(build),
			   is_lacp ? " lacp_rate fast xmit_hash_policy layer3+4" : "");
	}
	/* A card gets the MTU of its bond, and is refused if it cannot take that. */
	if (!is_new && net_number(root, bond, "mtu") > build->mtu)
		buf_printf(commands, "link set dev %s mtu %" PRIu32 "\n", bond, build->mtu);
	for (size_t i = 0; i < cards->count; i++)
		if ((is_new || !is_port_of(root, bond, cards->items[i])) &&
		    !carries_node(root, cards->items[i]))
			buf_printf(commands, "link set dev %1$s down group %2$d\n"
					     "link set dev %1$s master %3$s\n",
				   cards->items[i], SWITCH_GROUP, bond);
	if (!is_new)
		release_cards(root, bond, cards, commands);
	return is_new;
}

static void plan_uplink(const char *root, const Wire__SwitchOrder *order, const char *bond,
			const struct argv *cards, bool is_new, struct switch_plan *plan)
{
	const char *bridge = order->bridge;
	bool has_bond = order->build->n_uplinks > 1, is_joined;

	snprintf(plan->uplink, sizeof(plan->uplink), "%s", has_bond ? bond : cards->items[0]);
	is_joined = is_port_of(root, bridge, plan->uplink);
	/* Two ways into the same network would be a loop, so the old one goes first. */
	release_cards(root, bridge, has_bond ? NULL : cards, &plan->commands);
	if (has_bond)
		is_joined &= !plan_bond(root, bond, order->build, cards, &plan->commands);
	else
		remove_bond(root, bond, &plan->commands);
	if (!is_joined || is_new)
		buf_printf(&plan->commands,
			   "link set dev %1$s group %2$d mtu %3$" PRIu32 "\n"
			   "link set dev %1$s master %4$s up\n"
			   "link set dev %4$s mtu %3$" PRIu32 "\n",
			   plan->uplink, SWITCH_GROUP, order->build->mtu, bridge);
}

void switch_plan_build(const char *root, const Wire__SwitchOrder *order,
		       Wire__NetCard *const *cards, size_t cards_n, bool is_new,
		       struct switch_plan *ret)
{
	_cleanup_(freep) char *bond = mem_printf("%s" UPLINK_BOND_ENDING, order->bridge);
	_cleanup_(argv_free) struct argv usable = { 0 };
	const char *const names[] = { order->bridge, bond };
	size_t given;

	*ret = (struct switch_plan){ 0 };
	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		if (net_kind(root, names[i]) != NET_MISSING && !switch_plan_owns(root, names[i])) {
			buf_printf(&ret->problem, "the node has another interface named %s",
				   names[i]);
			return;
		}
	}
	if (!bond_fits(root, bond, order->build) && carries_node(root, bond)) {
		buf_printf(&ret->problem, "the node has built an interface of its own on %s", bond);
		return;
	}
	/* Without snooping, IPv6 works in guests even where no router sends multicast queries. */
	if (net_kind(root, order->bridge) == NET_MISSING)
		buf_printf(&ret->commands, "link add name %s group %d type bridge vlan_filtering 1 "
					   "stp_state 0 mcast_snooping 0\n",
			   order->bridge, SWITCH_GROUP);
	choose_cards(order, cards, cards_n, &usable, &ret->problem);
	given = ret->commands.len;
	give_back(order->bridge, cards, cards_n, &ret->commands);
	/* The next run plans the rest, which would set that card down. */
	if (usable.count && ret->commands.len == given)
		plan_uplink(root, order, bond, &usable, is_new, ret);
	if (net_kind(root, order->bridge) == NET_MISSING || (is_new && !is_up(root, order->bridge)))
		buf_printf(&ret->commands, "link set dev %s up\n", order->bridge);
}

/* The bridge itself is in no VLAN, so no guest reaches the node through it. VLAN 1 is untagged. */
void switch_plan_vlans(const Wire__SwitchOrder *order, const char *uplink, struct buf *commands)
{
	buf_printf(commands, "vlan add dev %1$s vid 1 self\nvlan del dev %1$s vid 1 self\n",
		   order->bridge);
	for (size_t vlan = 2; *uplink && vlan <= VLAN_MAX && vlan / 8 < order->trunk.len; vlan++)
		if (order->trunk.data[vlan / 8] >> vlan % 8 & 1)
			buf_printf(commands, "vlan add dev %s vid %zu\n", uplink, vlan);
}

void switch_plan_removal(const char *root, const char *bridge, Wire__NetCard *const *cards,
			 size_t cards_n, struct buf *commands)
{
	_cleanup_(freep) char *bond = mem_printf("%s" UPLINK_BOND_ENDING, bridge);
	_cleanup_(argv_free) struct argv ports = { 0 };
	size_t before = commands->len;

	give_back(bridge, cards, cards_n, commands);
	if (commands->len > before || carries_node(root, bridge) || carries_node(root, bond))
		return;
	net_lowers(root, bridge, &ports);
	for (size_t i = 0; i < ports.count; i++)
		if (!switch_plan_owns(root, ports.items[i]))
			return;
	remove_bond(root, bond, commands);
	release_cards(root, bridge, NULL, commands);
	buf_printf(commands, "link delete dev %s\n", bridge);
}
