/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/device/nic.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/mem.h"
#include "base/text.h"
#include "domain/device/nic_tuning.h"
#include "domain/device/vlans.h"
#include "domain/edit_private.h"
#include "domain/hardware_read.h"

#define NIC WIRE__DOM_CHANGE__KIND__NIC

enum {
	RATE_MIN_KBIT = 8,		/* libvirt counts in 1000 bytes a second */
	RATE_MAX_KBIT = 25000000,	/* libvirt's burst is a second's worth, in 32 bits */
	QUEUES_MAX = 64,
	QUEUES_DEFAULT_MAX = 4,		/* each costs a thread on the node, and guest memory */
	MTU_MIN = 576,			/* every IPv4 host must accept this much */
	MTU_MAX = 65520,		/* a tap has 16 bits for the frame with its header */
};

const char *const nic_keys[] = { "net", "bridge", "network", "vlan", "link", "rate", "queues",
				 "mtu", NULL };

static const struct {
	const char *name;
	uint64_t kbit;
} rate_units[] = { { "Gbit", 1000000 }, { "Mbit", 1000 }, { "kbit", 1 } };

/* ---------------------------------------------------------------- what people write */

static bool nic_means_none(const char *value)
{
	return !*value || strcasecmp(value, "none") == 0 || strcmp(value, "0") == 0;
}

/* "Mbit", "Mbit/s", "Mbps", "Mb/s". Bytes are refused: "MB/s" may be meant either way. */
static bool is_rate_unit(const char *text, const char *unit)
{
	return strncasecmp(text, unit, 1) == 0 &&
	       (strcasecmp(text + 1, "bit") == 0 || strcasecmp(text + 1, "bit/s") == 0 ||
		strcmp(text + 1, "bps") == 0 || strcmp(text + 1, "b/s") == 0);
}

/* "2.5Gbit" */
static bool parse_rate(const char *text, uint64_t *ret_kbit)
{
	uint64_t number = 0, divisor = 1;
	bool fraction = false;
	size_t digits = 0;

	for (; (*text >= '0' && *text <= '9') || (*text == '.' && !fraction); text++) {
		if (*text == '.') {
			fraction = true;
			continue;
		}
		if (++digits > 10)
			return false;
		number = number * 10 + (uint64_t)(*text - '0');
		divisor *= fraction ? 10 : 1;
	}
	text += *text == ' ';
	for (size_t i = 0; i < ARRAY_SIZE(rate_units); i++)
		if (is_rate_unit(text, rate_units[i].name)) {
			*ret_kbit = number * rate_units[i].kbit / divisor;
			return *ret_kbit >= RATE_MIN_KBIT && *ret_kbit <= RATE_MAX_KBIT;
		}
	return false;
}

const char *nic_rate_text(char out[NIC_RATE_SIZE], uint64_t rate_kbit)
{
	size_t i = 0;

	while (rate_kbit % rate_units[i].kbit)
		i++;
	if (rate_kbit)
		snprintf(out, NIC_RATE_SIZE, "%" PRIu64 "%s", rate_kbit / rate_units[i].kbit,
			 rate_units[i].name);
	else
		snprintf(out, NIC_RATE_SIZE, "none");
	return out;
}

static int nic_take_source(struct nic_settings *settings, const char *kind, const char *value,
			   char *ret_why, size_t why_size)
{
	if (settings->kind)
		return edit_refuse(ret_why, why_size,
				   "a network card connects to either a bridge or a network: "
				   "specify only one");
	if (!*value)
		return edit_refuse(ret_why, why_size, "%s needs a name, such as %s", kind,
				   *kind == 'b' ? "br0" : "default");
	if (strchr(value, ',') && strchr(value, '='))
		return edit_refuse(ret_why, why_size, "'%.60s' is no name of a %s: separate the "
				   "settings of a card with blanks", value, kind);
	settings->kind = kind;
	settings->source = value;
	return 0;
}

static int nic_take_vlan(struct nic_settings *settings, const char *value, char *ret_why,
			 size_t why_size)
{
	uint64_t vlan = 0;

	if (!nic_means_none(value) && text_parse_uint(value, 1, VLAN_MAX, &vlan) < 0)
		return edit_refuse(ret_why, why_size,
				   "vlan must be a single number from 1 to %d, or none, not "
				   "'%.40s'",
				   VLAN_MAX, value);
	settings->has_vlan = true;
	settings->vlan = (uint32_t)vlan;
	return 0;
}

static int nic_take_link(struct nic_settings *settings, const char *value, char *ret_why,
			 size_t why_size)
{
	if (strcasecmp(value, "up") == 0 || strcasecmp(value, "on") == 0)
		settings->link = NIC_LINK_UP;
	else if (strcasecmp(value, "down") == 0 || strcasecmp(value, "off") == 0)
		settings->link = NIC_LINK_DOWN;
	else
		return edit_refuse(ret_why, why_size,
				   "link must be up or down, not '%.40s'", value);
	return 0;
}

static int nic_take_rate(struct nic_settings *settings, const char *value, char *ret_why,
			 size_t why_size)
{
	uint64_t kbit = 0;

	if (!nic_means_none(value) && !parse_rate(value, &kbit))
		return edit_refuse(ret_why, why_size,
				   "rate must be 8kbit to 25Gbit per second (such as 100Mbit) or "
				   "none, not '%.40s'",
				   value);
	settings->has_rate = true;
	settings->rate_kbit = kbit - kbit % RATE_MIN_KBIT;
	return 0;
}

static int nic_take_queues(struct nic_settings *settings, const char *value, char *ret_why,
			   size_t why_size)
{
	uint64_t queues;

	if (text_parse_uint(value, 1, QUEUES_MAX, &queues) < 0)
		return edit_refuse(ret_why, why_size,
				   "queues must be a number from 1 to %d, not '%.40s'", QUEUES_MAX,
				   value);
	settings->has_queues = true;
	settings->queues = queues > 1 ? (uint32_t)queues : 0;
	return 0;
}

static int nic_take_mtu(struct nic_settings *settings, const char *value, char *ret_why,
			size_t why_size)
{
	uint64_t mtu = 0;

	if (!nic_means_none(value) && text_parse_uint(value, MTU_MIN, MTU_MAX, &mtu) < 0)
		return edit_refuse(ret_why, why_size,
				   "mtu must be a number from %d to %d (such as 9000) or none, not "
				   "'%.40s'",
				   MTU_MIN, MTU_MAX, value);
	settings->has_mtu = true;
	settings->mtu = (uint32_t)mtu;
	return 0;
}

int nic_settings_take(struct nic_settings *settings, const char *key, const char *value,
		      char *ret_why, size_t why_size)
{
	if (strcmp(key, "net") == 0) {
		settings->net = value;
		return 0;
	}
	if (strcmp(key, "bridge") == 0)
		return nic_take_source(settings, "bridge", value, ret_why, why_size);
	if (strcmp(key, "network") == 0)
		return nic_take_source(settings, "network", value, ret_why, why_size);
	if (strcmp(key, "vlan") == 0)
		return nic_take_vlan(settings, value, ret_why, why_size);
	if (strcmp(key, "link") == 0)
		return nic_take_link(settings, value, ret_why, why_size);
	if (strcmp(key, "rate") == 0)
		return nic_take_rate(settings, value, ret_why, why_size);
	if (strcmp(key, "queues") == 0)
		return nic_take_queues(settings, value, ret_why, why_size);
	if (strcmp(key, "mtu") == 0)
		return nic_take_mtu(settings, value, ret_why, why_size);
	return edit_refuse(ret_why, why_size,
			   "a network card has no setting '%.40s'; the settings are net, bridge, "
			   "network, vlan, link, rate, queues and mtu",
			   key);
}

bool nic_settings_join(struct nic_settings *settings, const char *bridge, uint32_t vlan)
{
	if (settings->kind || settings->has_vlan)
		return false;
	settings->kind = "bridge";
	settings->source = bridge;
	settings->has_vlan = true;
	settings->vlan = vlan;
	return true;
}

/* ---------------------------------------------------------------- in a definition */

/*
 * A libvirt network may hand out devices that have no queues. Windows keeps one queue, because no
 * test runs its driver.
 */
void nic_settings_default(struct nic_settings *settings, const struct hardware *hardware,
			  const char *model, bool is_windows)
{
	uint32_t vcpus = 1;

	hardware_read_vcpus(hardware->root, &vcpus);
	if (settings->has_queues || vcpus < 2 || is_windows || strcmp(model, "virtio") != 0 ||
	    strcmp(settings->kind, "bridge") != 0)
		return;
	settings->has_queues = true;
	settings->queues = vcpus < QUEUES_DEFAULT_MAX ? vcpus : QUEUES_DEFAULT_MAX;
}

/* The lower limit of the two directions. */
static uint64_t nic_rate_kbit(const xmlNode *interface)
{
	static const char *const directions[] = { "inbound", "outbound" };
	uint64_t least = 0, average;

	for (size_t i = 0; i < ARRAY_SIZE(directions); i++) {
		const char *text =
			dom_of(dom_child(interface, "bandwidth"), directions[i], "average");

		if (text && text_parse_uint(text, 1, UINT32_MAX, &average) == 0 &&
		    (!least || average < least))
			least = average;
	}
	return least * RATE_MIN_KBIT;
}

bool domain_nic_read(const struct hardware *hardware, const char *mac, struct nic_settings *ret)
{
	const xmlNode *interface = edit_find_device(hardware, NIC, mac);
	const char *kind = dom_attr(interface, "type");

	if (!interface)
		return false;
	/* A running card on a network that forwards to a bridge is shown as if it were on that. */
	if (dom_of(interface, "source", "network"))
		kind = "network";
	*ret = (struct nic_settings){
		.kind = kind,
		.source = kind ? dom_of(interface, "source", kind) : NULL,
		.has_vlan = true,
		.has_rate = true,
		.vlan = vlans_of_card(hardware->root, mac),
		.rate_kbit = nic_rate_kbit(interface),
		.queues = nic_tuning_queues(interface),
		.mtu = nic_tuning_mtu(interface),
		.link = dom_attr_is(dom_child(interface, "link"), "state", "down") ? NIC_LINK_DOWN
										   : NIC_LINK_UP,
	};
	return true;
}

static void nic_set_rate(xmlNode *interface, uint64_t rate_kbit)
{
	xmlNode *bandwidth;

	edit_drop_node(dom_child(interface, "bandwidth"));
	if (!rate_kbit)
		return;
	bandwidth = edit_need_child(interface, "bandwidth");
	edit_set_number(edit_need_child(bandwidth, "inbound"), "average",
			rate_kbit / RATE_MIN_KBIT);
	edit_set_number(edit_need_child(bandwidth, "outbound"), "average",
			rate_kbit / RATE_MIN_KBIT);
}

static void nic_set_source(xmlNode *interface, const char *kind, const char *name)
{
	xmlNode *old = edit_need_child(interface, "source");

	dom_set_attr(dom_add_after(old, "source"), kind, name);
	dom_drop(old);
	dom_set_attr(interface, "type", kind);
}

int domain_nic_change(struct hardware *hardware, const char *mac,
		      const struct nic_settings *settings, char *ret_why, size_t why_size)
{
	xmlNode *interface = edit_find_device(hardware, NIC, mac);
	xmlNode *port = dom_child(interface, "virtualport");
	/* libvirt's own <vlan> would be lost, or lead into another network. */
	bool sets_port = settings->port && !dom_child(interface, "vlan") &&
			 (!port || dom_attr_is(port, "type", "openvswitch"));

	if (settings->kind && ((!dom_attr_is(interface, "type", "bridge") &&
				!dom_attr_is(interface, "type", "network")) ||
			       (port && !sets_port)))
		return edit_refuse(ret_why, why_size,
				   "the network card %s is not on a Linux bridge or a libvirt "
				   "network: remove it, and add a new one",
				   mac);
	if ((settings->vlan || (settings->net && *settings->net)) && dom_child(interface, "vlan"))
		return edit_refuse(ret_why, why_size,
				   "the network card %s has a libvirt <vlan> element: change or "
				   "remove that with clusterctl vm edit",
				   mac);
	if ((settings->has_queues || settings->has_mtu) &&
	    nic_tuning_check(interface, settings, ret_why, why_size) < 0)
		return -EINVAL;
	nic_tuning_set(interface, settings);
	if (settings->kind)
		nic_set_source(interface, settings->kind, settings->source);
	if (settings->has_rate)
		nic_set_rate(interface, settings->rate_kbit);
	if (settings->link == NIC_LINK_DOWN)
		dom_set_attr(edit_need_child(interface, "link"), "state", "down");
	if (settings->link == NIC_LINK_UP)
		edit_drop_node(dom_child(interface, "link"));
	if (settings->has_vlan)
		vlans_set(hardware->root, mac, settings->vlan);
	if (settings->net)
		nets_set(hardware->root, mac, *settings->net ? settings->net : NULL);
	if (sets_port && settings->port == NIC_PORT_NONE)
		edit_drop_node(port);
	else if (settings->port == NIC_PORT_OVS && !port)
		dom_set_attr(edit_need_child(interface, "virtualport"), "type", "openvswitch");
	return 0;
}

const char *domain_nic_tap(const struct hardware *hardware, const char *mac)
{
	return dom_of(edit_find_device(hardware, NIC, mac), "target", "dev");
}

const char *domain_nic_vlans(const struct hardware *hardware)
{
	return vlans_text(hardware->root);
}

const char *domain_nic_nets(const struct hardware *hardware)
{
	return nets_text(hardware->root);
}

void domain_nic_set_model(struct hardware *hardware, const char *mac, const char *model)
{
	xmlNode *interface = edit_find_device(hardware, NIC, mac);

	dom_set_attr(edit_need_child(interface, "model"), "type", model);
	if (strncmp(model, "virtio", strlen("virtio")) == 0)
		return;
	edit_drop_node(dom_child(interface, "driver"));
	edit_drop_node(dom_child(interface, "mtu"));
}

void domain_nic_set_mac(struct hardware *hardware, const char *mac, const char *new_mac)
{
	vlans_set_mac(edit_find_device(hardware, NIC, mac), new_mac);
}

bool nic_is_mac(const char *text)
{
	static const char form[] = "xx:xx:xx:xx:xx:xx";

	for (size_t i = 0; i < sizeof(form) - 1; i++)
		if (form[i] == 'x' ? !text[i] || !strchr("0123456789abcdefABCDEF", text[i])
				   : text[i] != ':')
			return false;
	return !text[sizeof(form) - 1];
}
