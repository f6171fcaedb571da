/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The network cards of a spec. */
#include <string.h>

#include "api/json_field.h"
#include "api/vm_spec.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/spec/plan.h"
#include "clusterctl/vm/identity.h"
#include "domain/device/choice.h"
#include "wire/limits.h"

#define NIC WIRE__DOM_CHANGE__KIND__NIC

static bool card_take_source(const struct spec_plan *plan, const json_t *entry,
			     const json_t *present, struct nic_settings *settings,
			     struct ctl_error *ret_error)
{
	const char *kind = *field_text(entry, "network") ? "network" : "bridge";
	const char *source = field_text(entry, kind);
	char why[DOMAIN_WHY_SIZE];

	if (present && !spec_wanted(entry, present, "bridge") &&
	    !spec_wanted(entry, present, "network"))
		return true;
	if (!*field_text(entry, "bridge") == !*field_text(entry, "network"))
		return CTL_BLAME(ret_error, "bridge",
				 "a network card needs either a bridge or a network");
	if (nic_settings_take(settings, kind, source, why, sizeof(why)) < 0)
		return CTL_BLAME(ret_error, kind, "%s", why);
	if (strcmp(kind, "bridge") == 0)
		return import_check_bridge(&plan->import, source, ret_error) ||
		       ctl_error_blame(ret_error, kind);
	return import_has_network(&plan->import, kind, source) ||
	       CTL_BLAME(ret_error, "network", "no node has a libvirt network '%s'", source);
}

/*
 * A spec that was read has the name together with its bridge and VLAN. So these two may stand
 * beside it, if they are the card's present ones or agree with the name.
 */
static bool card_take_net(const struct spec_plan *plan, const json_t *entry, const json_t *present,
			  struct nic_settings *settings, struct ctl_error *ret_error)
{
	const json_t *bridge = spec_wanted(entry, present, "bridge");
	const json_t *vlan = spec_wanted(entry, present, "vlan");

	if (!spec_wanted(entry, present, "net") && !bridge && !vlan &&
	    !spec_wanted(entry, present, "network"))
		return true;
	settings->net = field_text(entry, "net");
	settings->has_vlan = false;
	/* The daemon adds the port again if the new bridge needs one. */
	settings->port = NIC_PORT_NONE;
	if (!import_join_net(&plan->import, settings, ret_error))
		return ctl_error_blame(ret_error, "net");
	if ((json_is_string(bridge) && !field_is(entry, "bridge", settings->source)) ||
	    (vlan && json_integer_value(vlan) != settings->vlan) ||
	    json_is_string(spec_wanted(entry, present, "network")))
		return CTL_BLAME(ret_error, "net", "the bridge or the VLAN of a network card "
				 "contradicts its network %s: leave them out, or set net to null",
				 settings->net);
	return true;
}

static bool card_take_settings(const struct spec_plan *plan, const json_t *entry,
			       const json_t *present, struct nic_settings *settings,
			       struct ctl_error *ret_error)
{
	static const struct {
		const char *field, *key, *unit;
	} numbers[] = { { "vlan", "vlan", "" }, { "rate_kbit", "rate", "kbit" },
			{ "queues", "queues", "" }, { "mtu", "mtu", "" } };
	char why[DOMAIN_WHY_SIZE];

	for (size_t i = 0; i < ARRAY_SIZE(numbers); i++) {
		const json_t *value = spec_wanted(entry, present, numbers[i].field);
		json_int_t number = json_integer_value(value);
		_cleanup_(freep) char *text = mem_printf("%lld%s", number, numbers[i].unit);

		if (value && nic_settings_take(settings, numbers[i].key, number ? text : "none",
					       why, sizeof(why)) < 0)
			return CTL_BLAME(ret_error, numbers[i].field, "%s", why);
	}
	if (spec_wanted(entry, present, "link"))
		settings->link = field_true(entry, "link") ? NIC_LINK_UP : NIC_LINK_DOWN;
	if (*field_text(entry, "net"))
		return card_take_net(plan, entry, present, settings, ret_error);
	return card_take_source(plan, entry, present, settings, ret_error);
}

static bool card_choose_mac(struct spec_plan *plan, const char *given, char ret[DOMAIN_MAC_SIZE],
			    struct ctl_error *ret_error)
{
	if (*given) {
		text_copy(ret, DOMAIN_MAC_SIZE, given);
		return true;
	}
	if (!import_ask_vms(&plan->import, ret_error))
		return false;
	identity_new_mac(plan->import.vms, plan->hardware, plan->import.name, ret);
	return true;
}

static bool card_check_model(const char *model, struct ctl_error *ret_error)
{
	return text_valid_name(model, WIRE_NAME_MAX) ||
	       CTL_BLAME(ret_error, "model", "the model of a network card must be a name like "
			 "virtio, not '%.40s'", model);
}

static bool card_add(struct spec_plan *plan, const json_t *entry, struct nic_settings *settings,
		     char ret_mac[DOMAIN_MAC_SIZE], struct ctl_error *ret_error)
{
	const char *model = field_text(entry, "model");
	const json_t *os = json_object_get(plan->given, "os") ? plan->given : plan->before;

	if (!*model)
		model = choice_nic_model(plan->hardware, &(struct choice){ plan->lacks_virtio },
					 settings);
	if (!card_check_model(model, ret_error) ||
	    !card_choose_mac(plan, field_text(entry, "mac"), ret_mac, ret_error))
		return false;
	nic_settings_default(settings, plan->hardware, model, field_is(os, "os", "windows"));
	domain_edit_add_nic(plan->hardware,
			    &(struct edit_nic){ settings->kind, settings->source, model, ret_mac });
	return true;
}

static bool card_edit_model(struct spec_plan *plan, const char *mac, const char *model,
			    struct ctl_error *ret_error)
{
	if (!card_check_model(model, ret_error))
		return false;
	domain_nic_set_model(plan->hardware, mac, model);
	ctl_warn("%s has no network on the card %s unless its guest has a driver for %s",
		 plan->import.name, mac, model);
	return true;
}

static bool card_edit(struct spec_plan *plan, const json_t *entry, const json_t *present,
		      struct ctl_error *ret_error)
{
	char why[DOMAIN_WHY_SIZE], mac[DOMAIN_MAC_SIZE] = "";
	struct nic_settings settings = { 0 };

	text_copy(mac, sizeof(mac), field_text(present, "mac"));
	if (present && spec_wanted(entry, present, "model") &&
	    !card_edit_model(plan, mac, field_text(entry, "model"), ret_error))
		return false;
	if (!card_take_settings(plan, entry, present, &settings, ret_error) ||
	    (!present && !card_add(plan, entry, &settings, mac, ret_error)))
		return false;
	return domain_nic_change(plan->hardware, mac, &settings, why, sizeof(why)) == 0 ||
	       CTL_REFUSE(ret_error, "invalid", "%s", why);
}

/*
 * An entry with former_mac stands for that card, unless a card has the new address already: the
 * spec has been applied before then. The entry's two addresses change places until the edit's end.
 */
static bool card_find_former(const struct spec_plan *plan, json_t *entry,
			     struct ctl_error *ret_error)
{
	const json_t *cards = json_object_get(plan->before, "nics");
	json_auto_t *mac = json_incref(json_object_get(entry, "mac"));
	const char *former = field_text(entry, "former_mac");
	const json_t *card = *former ? vm_spec_device(cards, "mac", former) : NULL;
	const json_t *holder = vm_spec_device(cards, "mac", field_text(entry, "mac"));

	if (*former && !*field_text(entry, "mac"))
		return CTL_BLAME(ret_error, "mac",
				 "a card with former_mac needs its new address in mac");
	if (card && holder && card != holder)
		return CTL_BLAME(ret_error, "mac", "another card of %s has the address %s: choose "
				 "another one", plan->import.name, field_text(entry, "mac"));
	if (!*former || holder) {
		json_object_del(entry, "former_mac");
		return true;
	}
	if (!card)
		return CTL_BLAME(ret_error, "former_mac", "%s has no network card %s: see "
				 "clusterctl vm nic list %s", plan->import.name, former,
				 plan->import.name);
	json_object_set(entry, "mac", json_object_get(entry, "former_mac"));
	json_object_set(entry, "former_mac", mac);
	return true;
}

static bool card_edit_mac(struct spec_plan *plan, const json_t *entry, struct ctl_error *ret_error)
{
	const char *old = field_text(entry, "mac"), *mac = field_text(entry, "former_mac");

	if (!*mac)
		return true;
	if (domain_edit_find(plan->hardware, NIC, mac, NULL))
		return CTL_BLAME(ret_error, "mac", "spec.nics has the mac %s twice", mac);
	domain_nic_set_mac(plan->hardware, old, mac);
	ctl_warn("the guest of %s sees a new card in place of %s, and may lose network settings "
		 "that are tied to that address", plan->import.name, old);
	return true;
}

bool spec_cards_edit(struct spec_plan *plan, struct ctl_error *ret_error)
{
	const json_t *entries = json_object_get(plan->given, "nics"), *present;
	json_auto_t *matches = NULL;
	json_t *entry;
	size_t i;

	json_array_foreach(entries, i, entry)
		if (!card_find_former(plan, entry, ret_error))
			return spec_blame_entry(ret_error, "nics", i);
	matches = spec_match(plan, "nics", "mac", ret_error);
	if (!matches || !entries)
		return matches;
	json_array_foreach(matches, i, present)
		if (!card_edit(plan, json_array_get(entries, i),
			       json_is_null(present) ? NULL : present, ret_error))
			return spec_blame_entry(ret_error, "nics", i);
	json_array_foreach(json_object_get(plan->before, "nics"), i, present)
		if (!vm_spec_device(matches, "mac", field_text(present, "mac")))
			domain_edit_remove(plan->hardware, NIC, field_text(present, "mac"));
	json_array_foreach(entries, i, entry)
		if (!card_edit_mac(plan, entry, ret_error))
			return spec_blame_entry(ret_error, "nics", i);
	return true;
}
