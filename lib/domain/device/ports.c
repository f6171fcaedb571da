/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/device/ports.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "domain/definition.h"
#include "domain/device/bus.h"
#include "domain/device/platform.h"
#include "domain/edit_private.h"
#include "wire/message.h"

enum {
	FUNCTIONS = 8,
	FIRST_SLOT = 0x10,	/* libvirt fills the root bus from below, and stays far from here */
	CHIPSET_SLOT = 0x1f,
	BUSES = 256,
	/* QEMU 6.1 reserves I/O space for each port, and SeaBIOS halts when that runs out. */
	PORTS_OF_6_1 = 14,
};

static unsigned long port_number(const xmlNode *node, const char *name)
{
	return strtoul(dom_attr(node, name) ?: "0", NULL, 0);
}

/* NULL: libvirt chooses the address, or the device is not on PCI. */
static const xmlNode *pci_address_of(const xmlNode *device)
{
	const xmlNode *address = dom_child(device, "address");

	return dom_attr_is(address, "type", "pci") &&
			       (port_number(address, "bus") || port_number(address, "slot"))
		       ? address
		       : NULL;
}

static bool is_pci_controller(const xmlNode *device, const char *models)
{
	return dom_is(device, "controller") && dom_attr_is(device, "type", "pci") &&
	       (!models || text_list_has(models, dom_attr(device, "model") ?: ""));
}

static bool is_port(const xmlNode *device)
{
	return is_pci_controller(device, "pcie-root-port,pcie-switch-downstream-port");
}

static bool allows_hotplug(const xmlNode *port)
{
	return !dom_attr_is(dom_child(port, "target"), "hotplug", "off");
}

static bool is_free_port(const xmlNode *port)
{
	if (!is_port(port) || !allows_hotplug(port))
		return false;
	for (const xmlNode *at = dom_element(port->parent); at; at = dom_element_next(at))
		if (dom_attr(port, "index") && pci_address_of(at) &&
		    port_number(pci_address_of(at), "bus") == port_number(port, "index"))
			return false;
	return true;
}

static bool is_bridge(const xmlNode *device)
{
	return is_pci_controller(device, "pci-bridge,pcie-to-pci-bridge");
}

static unsigned count_devices(const struct hardware *hardware, bool (*counts)(const xmlNode *))
{
	unsigned n = 0;

	for (const xmlNode *at = dom_element(hardware->devices); at; at = dom_element_next(at))
		n += counts(at);
	return n;
}

static bool ports_apply_to(const struct hardware *hardware)
{
	return domain_platform_is(hardware, "q35");
}

/* ---------------------------------------------------------------- at a boot */

/* A doubtful device counts, too: the error then is a port more. */
static bool awaits_port(const xmlNode *device)
{
	const char *name = (const char *)device->name;

	if (pci_address_of(device) || dom_attr_is(device, "model", "none"))
		return false;
	if (dom_is(device, "disk"))
		return strcmp(bus_of_disk(device), "virtio") == 0;
	if (dom_is(device, "controller"))
		return text_list_has("usb,scsi,virtio-serial", dom_attr(device, "type") ?: "") ||
		       is_pci_controller(device, "pcie-to-pci-bridge,pcie-switch-upstream-port");
	return dom_attr_is(device, "bus", "virtio") ||
	       text_list_has("interface,hostdev,filesystem,rng,memballoon,vsock,sound,shmem", name);
}

/* libvirt adds these devices by itself. */
static unsigned count_implied(const struct hardware *hardware)
{
	return !bus_controller(hardware, "usb") + !dom_child(hardware->devices, "memballoon") +
	       (dom_child(hardware->devices, "channel") &&
		!bus_controller(hardware, "virtio-serial"));
}

static bool is_closed_port(const xmlNode *device)
{
	return is_port(device) && !allows_hotplug(device);
}

/* An expander limits the numbers of other buses, and this bridge will lie behind any new port. */
static bool bars_new_ports(const xmlNode *device)
{
	return is_pci_controller(device, "pcie-expander-bus") ||
	       (is_pci_controller(device, "dmi-to-pci-bridge") && !pci_address_of(device));
}

/* Controllers without an index get the lowest free ones, and an address implies its bus. */
static unsigned long next_bus(const struct hardware *hardware)
{
	unsigned long n = 1, next = 1;

	for (const xmlNode *at = dom_element(hardware->devices); at; at = dom_element_next(at)) {
		unsigned long bus = port_number(pci_address_of(at), "bus");

		if (is_pci_controller(at, NULL) && port_number(at, "index") > bus)
			bus = port_number(at, "index");
		n += is_pci_controller(at, NULL) && !is_pci_controller(at, "pcie-root");
		next = bus >= next ? bus + 1 : next;
	}
	return n > next ? n : next;
}

/* A place on the root bus is a slot and a function as one number; 0: the device has none. */
static unsigned long place_of(const xmlNode *device)
{
	const xmlNode *address = pci_address_of(device);

	return address && !port_number(address, "bus")
		       ? port_number(address, "slot") * FUNCTIONS + port_number(address, "function")
		       : 0;
}

static bool place_is_usable(const struct hardware *hardware, unsigned long place)
{
	unsigned long slot = place / FUNCTIONS;
	bool has_first_function = place % FUNCTIONS == 0;

	/* libvirt prefers these slots for the USB and the sound of the chipset. */
	if (slot == 0x1a || slot == 0x1b || slot == 0x1d)
		return false;
	for (const xmlNode *at = dom_element(hardware->devices); at; at = dom_element_next(at)) {
		if (place_of(at) / FUNCTIONS != slot)
			continue;
		if (!is_pci_controller(at, NULL) ||
		    dom_attr_is(pci_address_of(at), "multifunction", "off"))
			return false;
		has_first_function |= place_of(at) % FUNCTIONS == 0;
	}
	return has_first_function;
}

/* 0: the root bus has no place behind its last controller. */
static unsigned long next_place(const struct hardware *hardware)
{
	unsigned long place = (unsigned long)FIRST_SLOT * FUNCTIONS;

	for (const xmlNode *at = dom_element(hardware->devices); at; at = dom_element_next(at))
		if (is_pci_controller(at, NULL) && place_of(at) >= place)
			place = place_of(at) + 1;
	for (; place / FUNCTIONS < CHIPSET_SLOT; place++)
		if (place_is_usable(hardware, place))
			return place;
	return 0;
}

static void set_pci_address(xmlNode *device, unsigned long bus, unsigned long place)
{
	xmlNode *address = edit_need_child(device, "address");

	dom_set_attr(address, "type", "pci");
	edit_set_number(address, "bus", bus);
	edit_set_number(address, "slot", place / FUNCTIONS);
	edit_set_number(address, "function", place % FUNCTIONS);
}

static bool add_port(struct hardware *hardware)
{
	unsigned long bus = next_bus(hardware), place = next_place(hardware);
	const xmlNode *type = dom_child(dom_child(hardware->root, "os"), "type");
	xmlNode *port;

	if (!place || bus >= BUSES ||
	    (dom_attr_is(type, "machine", "pc-q35-6.1") && bus > PORTS_OF_6_1))
		return false;
	port = edit_insert_device(hardware, "controller");
	dom_set_attr(port, "type", "pci");
	edit_set_number(port, "index", bus);
	dom_set_attr(port, "model", "pcie-root-port");
	set_pci_address(port, 0, place);
	return true;
}

bool domain_ports_top_up(struct hardware *hardware)
{
	unsigned wanted = PORTS_SPARE + count_devices(hardware, awaits_port) +
			  count_implied(hardware);
	unsigned closed = count_devices(hardware, is_closed_port);
	unsigned before = count_devices(hardware, is_free_port), n = before;

	/* An administrator who has closed all ports wants no hot-plugging. */
	if (!ports_apply_to(hardware) || count_devices(hardware, bars_new_ports) ||
	    (closed && closed == count_devices(hardware, is_port)))
		return false;
	while (n < wanted && add_port(hardware))
		n++;
	return n > before;
}

/* ---------------------------------------------------------------- while the guest runs */

Wire__GuestPorts *domain_ports_read(const char *xml)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	char why[DOMAIN_WHY_SIZE];
	Wire__GuestPorts *ports;

	if (!strstr(xml, "pcie-root") ||
	    domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)) < 0 ||
	    !ports_apply_to(hardware))
		return NULL;
	ports = wire_new(&wire__guest_ports__descriptor);
	ports->free = count_devices(hardware, is_free_port);
	ports->has_scsi = bus_controller(hardware, "scsi") != NULL;
	ports->has_bridge = count_devices(hardware, is_bridge) > 0;
	return ports;
}

static bool is_conventional_card(const xmlNode *card)
{
	return dom_attr(card, "type") && !dom_attr_is(card, "type", "hostdev") &&
	       !text_list_has("virtio,virtio-non-transitional,e1000e,igb,usb-net",
			      dom_of(card, "model", "type") ?: "rtl8139");
}

static bool has_own_port(const Wire__GuestPorts *ports, const xmlNode *device)
{
	if (dom_is(device, "disk"))
		return strcmp(bus_of_disk(device), "virtio") == 0;
	return !(ports->has_bridge && is_conventional_card(device)) &&
	       !dom_attr_is(dom_child(device, "model"), "type", "usb-net");
}

bool domain_ports_take(Wire__GuestPorts *ports, const struct hardware *hardware, hardware_kind kind,
		       const char *name)
{
	const xmlNode *device = edit_find_device(hardware, kind, name);
	bool is_first_scsi = device && dom_is(device, "disk") && !ports->has_scsi &&
			     strcmp(bus_of_disk(device), "scsi") == 0;

	if (!device || !(is_first_scsi || has_own_port(ports, device)))
		return true;
	if (!ports->free)
		return false;
	ports->free--;
	ports->has_scsi |= is_first_scsi;
	return true;
}

void domain_ports_release(Wire__GuestPorts *ports, const struct hardware *hardware,
			  hardware_kind kind, const char *name)
{
	const xmlNode *device = edit_find_device(hardware, kind, name);

	ports->free += device && has_own_port(ports, device);
}

void domain_ports_place_card(struct hardware *added, const char *mac, const struct hardware *live)
{
	xmlNode *card = edit_find_device(added, WIRE__DOM_CHANGE__KIND__NIC, mac);
	const xmlNode *port = dom_element(live->devices);

	if (!card || dom_child(card, "address") || !is_conventional_card(card) ||
	    count_devices(live, is_bridge))
		return;
	while (port && !is_free_port(port))
		port = dom_element_next(port);
	if (port)
		set_pci_address(card, port_number(port, "index"), 0);
}
