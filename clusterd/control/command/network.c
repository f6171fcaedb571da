/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Settles the networks of the cards in each definition that enters the cluster. */
#include <string.h>
#include <strings.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "clusterd/control/command/private.h"
#include "clusterd/core/network/cards.h"
#include "clusterd/core/network/network.h"
#include "clusterd/core/state/record.h"
#include "domain/definition.h"
#include "domain/device/nic.h"
#include "domain/tuning.h"
#include "messages/network.h"

int command_take_network(struct command_builder *builder, const Wire__Network **ret)
{
	const Wire__Network *network;
	const char *name = NULL;

	if (!command_given(builder, "net"))
		return 0;
	if (command_need_feature(builder, FEATURE_NETWORKS) < 0 ||
	    command_need_text(builder, "net", &name) < 0)
		return -EINVAL;
	network = network_named(builder->source->state, name);
	if (!network)
		return REFUSE(builder, "no-such", MSG_NETWORK_NO_SUCH, name);
	*ret = network;
	return 0;
}

/* Such a definition may be older than the names of its cards, and than a move of their networks. */
static bool definition_is_old(const struct command_builder *builder)
{
	return builder->command->body_case == WIRE__COMMAND__BODY_SNAPSHOT_ASK ||
	       field_true(builder->request, "restored");
}

static const Wire__Network *network_meant(const struct command_builder *builder,
					  const Wire__Vm *vm, const Wire__Nic *nic)
{
	const struct state *state = builder->source->state;
	const Wire__Nic *known = card_in(vm->essence, nic);
	const Wire__Nic *present = tuning_card(vm->essence, nic->mac);

	if (builder->network)
		return builder->network;
	if (nic->own_tag)
		return NULL;
	if (builder->placed && strcasecmp(builder->placed, nic->mac) == 0)
		return network_of_card(state, nic);
	/* A card on a bridge that is no switch may have been kept apart on purpose. */
	if (definition_is_old(builder) && present && *present->net &&
	    (*nic->net ? strcmp(nic->kind, "bridge") == 0 : switch_of_card(state, nic) != NULL))
		known = present;
	/* A card that is older than its network has the name only on record. */
	return card_network(state, known && !*nic->net ? known : nic);
}

/* An edit of something else must not ask for a restart, nor part a card from saved memory. */
static bool card_stays(const struct command_builder *builder, const Wire__Vm *vm,
		       const Wire__Nic *nic)
{
	if (builder->command->body_case == WIRE__COMMAND__BODY_SNAPSHOT_ASK)
		return builder->has_memory;
	return (vm->n_maybe || *vm->image) && card_in(vm->essence, nic);
}

static int card_settle(struct command_builder *builder, const Wire__Vm *vm, const Wire__Nic *nic,
		       struct hardware *hardware, struct buf *warning)
{
	const struct state *state = builder->source->state;
	const Wire__Network *network = network_meant(builder, vm, nic);
	struct nic_settings wanted = { .net = network ? network->name : "" };
	bool is_behind = network && network != network_of_card(state, nic);
	bool moves = is_behind && !card_stays(builder, vm, nic);
	const char *bridge =
		moves ? switch_with_id(state, network->switch_id)->bridge : nic->source;
	const uint32_t vlan = moves ? network->vlan : nic->vlan;
	_cleanup_(freep) char *vlan_text = vlan ? mem_printf("%u", vlan) : mem_strdup("none");
	enum bridge_kind kind = moves || strcmp(nic->kind, "bridge") == 0
					? bridge_kind(state, bridge)
					: BRIDGE_UNKNOWN;
	char why[DOMAIN_WHY_SIZE];

	if (is_behind && builder->has_memory && network_of_card(state, nic))
		return REFUSE(builder, "invalid", MSG_NETWORK_CARD_IN_OTHER, nic->mac,
			      network->name, network_of_card(state, nic)->name);
	if (kind == BRIDGE_OF_OVS && vlan)
		return REFUSE(builder, "invalid", MSG_NETWORK_OVS_VLAN, vlan_text, bridge);
	if (kind)
		wanted.port = kind == BRIDGE_OF_OVS ? NIC_PORT_OVS : NIC_PORT_NONE;
	if (moves)
		nic_settings_join(&wanted, bridge, vlan);
	if (domain_nic_change(hardware, nic->mac, &wanted, why, sizeof(why)) < 0)
		return REFUSE(builder, "invalid", "%s", why);
	if (moves && !builder->network) {
		buf_append_str(warning, warning->len ? "; " : "");
		buf_printf(warning, MSG_NETWORK_CARD_FOLLOWS, nic->mac, network->name, bridge,
			   vlan_text);
	} else if (is_behind && builder->has_memory) {
		buf_append_str(warning, warning->len ? "; " : "");
		buf_printf(warning, MSG_NETWORK_CARD_STAYS, nic->mac, network->name, network->name);
	}
	return 0;
}

int command_settle_cards(struct command_builder *builder, const Wire__Vm *vm,
			 const struct domain *domain, char **ret_xml)
{
	_cleanup_(buf_free) struct buf given = { 0 }, settled = { 0 }, unheard = { 0 };
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	struct buf *warning = builder->source->warning ?: &unheard;
	const Wire__Essence *essence = domain_essence(domain);
	char why[DOMAIN_WHY_SIZE];

	/* Some requests read their definition twice. */
	buf_reset(warning);
	domain_canonical(domain, &given);
	if (domain_edit_read(buf_str(&given), given.len, &hardware, why, sizeof(why)) < 0)
		return REFUSE(builder, "invalid", "%s", why);
	for (size_t i = 0; i < essence->n_nics; i++)
		if (card_settle(builder, vm, essence->nics[i], hardware, warning) < 0)
			return -EINVAL;
	domain_edit_write(hardware, &settled);
	*ret_xml = strcmp(buf_str(&settled), buf_str(&given)) ? buf_steal_str(&settled) : NULL;
	return 0;
}
