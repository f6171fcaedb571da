/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/device/nic_tuning.h"

#include <string.h>
#include <strings.h>

#include "base/text.h"
#include "domain/edit_private.h"

static const char *nic_model(const xmlNode *interface)
{
	return dom_of(interface, "model", "type") ?: "rtl8139";
}

/* This includes virtio-transitional and virtio-non-transitional. */
static bool nic_is_virtio(const xmlNode *interface)
{
	return strncasecmp(nic_model(interface), "virtio", strlen("virtio")) == 0;
}

static uint32_t nic_number(const char *text, uint64_t least)
{
	uint64_t number;

	return text && text_parse_uint(text, least, UINT32_MAX, &number) == 0 ? (uint32_t)number
									      : 0;
}

/* libvirt drops queues='1', and the queues of other models. */
uint32_t nic_tuning_queues(const xmlNode *interface)
{
	return nic_is_virtio(interface) ? nic_number(dom_of(interface, "driver", "queues"), 2) : 0;
}

uint32_t nic_tuning_mtu(const xmlNode *interface)
{
	return nic_number(dom_of(interface, "mtu", "size"), 1);
}

int nic_tuning_check(const xmlNode *interface, const struct nic_settings *settings, char *ret_why,
		     size_t why_size)
{
	static const struct {
		const char *type;
		bool has_mtu;
	} with_queues[] = {
		{ "bridge", true },    { "network", true }, { "ethernet", true },
		{ "vhostuser", true }, { "direct", false }, { "vdpa", false },
	};
	const char *key = settings->mtu ? "mtu" : "queues";

	if (!settings->mtu && !settings->queues)
		return 0;
	if (!nic_is_virtio(interface))
		return edit_refuse(ret_why, why_size,
				   "%s= requires a virtio network card, but the model is %.40s: "
				   "use a virtio card%s",
				   key, nic_model(interface),
				   settings->mtu ? ", or set the MTU inside the guest" : "");
	for (size_t i = 0; i < ARRAY_SIZE(with_queues); i++)
		if (dom_attr_is(interface, "type", with_queues[i].type) &&
		    (!settings->mtu || with_queues[i].has_mtu))
			return 0;
	return edit_refuse(ret_why, why_size,
			   "libvirt does not support %s= for a network card of type '%.40s': use a "
			   "card on a bridge",
			   key, dom_attr(interface, "type") ?: "");
}

void nic_tuning_set(xmlNode *interface, const struct nic_settings *settings)
{
	xmlNode *driver = dom_child(interface, "driver");

	if (settings->has_queues && settings->queues) {
		edit_set_number(edit_need_child(interface, "driver"), "queues", settings->queues);
	} else if (settings->has_queues && driver) {
		dom_drop_attr(driver, "queues");
		if (!driver->properties && !dom_element(driver))
			dom_drop(driver);
	}
	if (settings->has_mtu && settings->mtu)
		edit_set_number(edit_need_child(interface, "mtu"), "size", settings->mtu);
	else if (settings->has_mtu)
		edit_drop_node(dom_child(interface, "mtu"));
}
