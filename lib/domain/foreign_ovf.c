/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Described by OVF: what VMware, VirtualBox and oVirt export. They agree on the names of elements
 * and not on their namespaces, so only the names count here.
 */
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <strings.h>

#include "base/mem.h"
#include "base/text.h"
#include "domain/definition.h"
#include "domain/foreign_vm.h"
#include "domain/xml_tree.h"

enum { MEMORY_MIB_MAX = 64 * 1024 * 1024, VCPUS_MAX = 4096, ADAPTERS_MAX = 36 };

/* CIM_ResourceAllocationSettingData.ResourceType */
enum { PROCESSOR = 3, MEMORY = 4, NETWORK_CARD = 10, DISK = 17, PASSTHROUGH = 32770 };

/* ---------------------------------------------------------------- names without namespaces */

static bool element_is(const xmlNode *node, const char *name)
{
	return node->type == XML_ELEMENT_NODE && strcasecmp((const char *)node->name, name) == 0;
}

/* The element after this one, in the order of the text, below root; NULL after the last. */
static const xmlNode *element_following(const xmlNode *root, const xmlNode *node)
{
	const xmlNode *next = dom_element(node);

	while (!next && node != root) {
		next = dom_element_next(node);
		node = node->parent;
	}
	return next;
}

/* The first of that name behind a node, at any depth. */
static const xmlNode *next_of(const xmlNode *root, const xmlNode *node, const char *name)
{
	do
		node = element_following(root, node);
	while (node && !element_is(node, name));
	return node;
}

static const char *attr_of(const xmlNode *node, const char *name)
{
	for (const xmlAttr *attr = node ? node->properties : NULL; attr; attr = attr->next)
		if (strcasecmp((const char *)attr->name, name) == 0 && attr->children)
			return (const char *)attr->children->content;
	return "";
}

static const xmlNode *ovf_child(const xmlNode *parent, const char *name)
{
	const xmlNode *node = dom_element(parent);

	while (node && !element_is(node, name))
		node = dom_element_next(node);
	return node;
}

/* Marks in the tree say what was used: a whole element, or something within it. */
static char used_whole, used_in_part;

static void mark_used(const xmlNode *node, char *how)
{
	for (xmlNode *at = (xmlNode *)node; at && at->type == XML_ELEMENT_NODE; at = at->parent)
		if (at->_private != &used_whole)
			at->_private = at == node ? how : &used_in_part;
}

/* The parent counts as used only if its reader says so. */
static const char *ovf_child_text(const xmlNode *parent, const char *name)
{
	xmlNode *node = (xmlNode *)ovf_child(parent, name);

	if (node)
		node->_private = &used_whole;
	return dom_text(node);
}

static uint64_t ovf_child_number(const xmlNode *parent, const char *name, uint64_t max)
{
	uint64_t number = 0;

	return text_parse_uint(ovf_child_text(parent, name), 1, max, &number) < 0 ? 0 : number;
}

/* ---------------------------------------------------------------- disks */

/* The <File> of that id, and the <Disk> that an item of the hardware means. */
static const xmlNode *element_with_attr(const xmlNode *root, const char *element, const char *attr,
					const char *value)
{
	const xmlNode *node = root;

	while ((node = next_of(root, node, element)) != NULL)
		if (*value && strcmp(attr_of(node, attr), value) == 0)
			return node;
	return NULL;
}

/* oVirt says what its guests have, as QEMU does. */
static const char *ovf_disk_bus(const xmlNode *disk)
{
	static const struct {
		const char *told, *bus;
	} buses[] = {
		{ "VirtIO", "virtio" }, { "VirtIO_SCSI", "scsi" }, { "SATA", "sata" },
		{ "IDE", "ide" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(buses); i++)
		if (strcasecmp(attr_of(disk, "disk-interface"), buses[i].told) == 0)
			return buses[i].bus;
	return NULL;
}

/* "ovf:/disk/vmdisk1", or what oVirt has: the name of its file. */
static const char *id_of(const xmlNode *item)
{
	const char *resource = ovf_child_text(item, "HostResource"),
		   *slash = strrchr(resource, '/');

	return slash ? slash + 1 : resource;
}

static const xmlNode *disk_of(const xmlNode *root, const xmlNode *item)
{
	const xmlNode *disk = element_with_attr(root, "Disk", "diskId", id_of(item));

	if (!disk)
		disk = element_with_attr(root, "Disk", "fileRef",
					 ovf_child_text(item, "HostResource"));
	return disk ? disk
		    : element_with_attr(root, "Disk", "diskId", ovf_child_text(item, "InstanceId"));
}

static bool is_packed(const xmlNode *file)
{
	const char *how = attr_of(file, "compression");

	return *how && strcasecmp(how, "identity") != 0;
}

static uint64_t chunk_bytes_of(const xmlNode *file)
{
	uint64_t bytes = 0;

	return text_parse_uint(attr_of(file, "chunkSize"), 1, UINT64_MAX, &bytes) < 0 ? 0 : bytes;
}

static int ovf_add_disk(const xmlNode *root, const xmlNode *item, struct foreign_vm *ret,
			struct buf *why)
{
	const char *id = id_of(item), *file;
	const xmlNode *disk = disk_of(root, item), *reference;
	int r;

	mark_used(item, &used_in_part);
	file = disk ? attr_of(disk, "fileRef") : id;
	reference = element_with_attr(root, "File", "id", file);
	if (!reference && disk && !*file) {
		foreign_vm_say(ret, "an empty disk (%s) is left out", id);
		return 0;
	}
	/* Such a file holds only what differs from its parent, and need not say so itself. */
	if (element_with_attr(root, "Disk", "diskId", attr_of(disk, "parentRef"))) {
		buf_printf(why, "its disk %s has snapshots: delete them on the source host, and "
			   "export the VM again",
			   id);
		return -EINVAL;
	}
	r = foreign_vm_add_disk(ret, id, reference ? attr_of(reference, "href") : file,
				ovf_disk_bus(disk), why);
	if (r < 0)
		return r;
	ret->disks[ret->disks_n - 1].packed = is_packed(reference);
	ret->disks[ret->disks_n - 1].chunk_bytes = chunk_bytes_of(reference);
	return 0;
}

/* Returns a disk's place in the boot order of VMware or oVirt, or UINT64_MAX if it has none. */
static uint64_t boot_rank(const xmlNode *root, const xmlNode *item)
{
	const char *id = ovf_child_text(item, "InstanceID");
	uint64_t rank = 0;

	for (const xmlNode *at = root; *id && (at = next_of(root, at, "BootOrderSection")); rank++)
		if (strcmp(attr_of(at, "instanceId"), id) == 0) {
			mark_used(at, &used_whole);
			return rank;
		}
	return strcasecmp(attr_of(disk_of(root, item), "boot"), "true") == 0 ? 0 : UINT64_MAX;
}

static const xmlNode *controller_of(const xmlNode *root, const xmlNode *item)
{
	const char *parent = ovf_child_text(item, "Parent");
	const xmlNode *at = *parent ? next_of(root, root, "Item") : NULL;

	while (at && strcmp(dom_text(ovf_child(at, "InstanceID")), parent) != 0)
		at = next_of(root, at, "Item");
	return at;
}

static bool is_lower(const xmlNode *one, const xmlNode *other, const char *name)
{
	uint64_t its = 0, others = 0;

	return text_parse_uint(ovf_child_text(one, name), 0, UINT32_MAX, &its) == 0 &&
	       text_parse_uint(ovf_child_text(other, name), 0, UINT32_MAX, &others) == 0 &&
	       its < others;
}

/* Firmware orders controllers of one kind by their numbers, and then the disks of each. */
static bool is_before(const xmlNode *root, const xmlNode *one, const xmlNode *other)
{
	const xmlNode *its = controller_of(root, one), *others = controller_of(root, other);

	if (boot_rank(root, one) != boot_rank(root, other))
		return boot_rank(root, one) < boot_rank(root, other);
	if (its && others && its != others)
		return strcmp(ovf_child_text(its, "ResourceType"),
			      ovf_child_text(others, "ResourceType")) == 0 &&
		       is_lower(its, others, "Address");
	return *ovf_child_text(one, "Parent") &&
	       strcmp(ovf_child_text(one, "Parent"), ovf_child_text(other, "Parent")) == 0 &&
	       is_lower(one, other, "AddressOnParent");
}

/* The items that are disks, in the order in which the guest has them. */
struct slots {
	const xmlNode *items[DESCRIBED_DISKS_MAX + 1]; /* with one too many it is refused */
	size_t n;
};

static void add_slot(const xmlNode *root, const xmlNode *item, struct slots *slots)
{
	size_t at = 0;

	if (slots->n == ARRAY_SIZE(slots->items))
		return;
	while (at < slots->n && !is_before(root, item, slots->items[at]))
		at++;
	memmove(&slots->items[at + 1], &slots->items[at], (slots->n - at) * sizeof(item));
	slots->items[at] = item;
	slots->n++;
}

/* ---------------------------------------------------------------- the rest of the hardware */

/* "byte * 2^20", "MegaBytes", "MB", … */
static uint64_t ovf_memory_mib(const xmlNode *item)
{
	const char *unit = ovf_child_text(item, "AllocationUnits");
	uint64_t number = ovf_child_number(item, "VirtualQuantity", UINT64_MAX >> 20);

	if (strstr(unit, "2^30") || strcasestr(unit, "giga") || strcasecmp(unit, "GB") == 0)
		number *= 1024;
	else if (strstr(unit, "2^10") || strcasestr(unit, "kilo") || strcasecmp(unit, "KB") == 0)
		number /= 1024;
	else if (strcasecmp(unit, "byte") == 0 || strcasecmp(unit, "bytes") == 0)
		number /= 1024 * 1024;
	return number > MEMORY_MIB_MAX ? 0 : number;
}

static void add_processors(const xmlNode *item, struct foreign_vm *ret)
{
	uint64_t sockets = ovf_child_number(item, "num_of_sockets", VCPUS_MAX);
	uint64_t cores = ovf_child_number(item, "cpu_per_socket", VCPUS_MAX);

	if (!cores)
		cores = ovf_child_number(item, "CoresPerSocket", VCPUS_MAX);
	ret->cores = (uint32_t)cores;
	ret->vcpus =
		(uint32_t)(sockets && cores ? sockets * cores
					    : ovf_child_number(item, "VirtualQuantity", VCPUS_MAX));
}

/* VirtualBox has them in a list of its own: <Adapter slot="0" enabled="true" MACAddress="…">. */
static const char *mac_of_adapter(const xmlNode *system, size_t nth)
{
	for (uint64_t slot = 0; slot < ADAPTERS_MAX; slot++)
		for (const xmlNode *at = system; (at = next_of(system, at, "Adapter")) != NULL;) {
			uint64_t its = ADAPTERS_MAX;

			if (text_parse_uint(attr_of(at, "slot"), 0, ADAPTERS_MAX, &its) < 0 ||
			    its != slot || strcasecmp(attr_of(at, "enabled"), "true") != 0)
				continue;
			if (nth-- > 0)
				break;
			mark_used(at, &used_whole);
			return attr_of(at, "MACAddress");
		}
	return "";
}

static int add_nic(const xmlNode *system, const xmlNode *item, struct foreign_vm *ret,
		   struct buf *why)
{
	const char *mac = ovf_child_text(item, "Address"),
		   *model = dom_text(ovf_child(item, "ResourceSubType"));
	int r;

	if (!*mac)
		mac = ovf_child_text(item, "MACAddress");
	if (!*mac)
		mac = mac_of_adapter(system, ret->nics_n);
	/* Where oVirt has virtio it says 3. */
	if (strcmp(model, "3") == 0)
		mark_used(ovf_child(item, "ResourceSubType"), &used_whole);
	r = foreign_vm_add_nic(ret, mac, ovf_child_text(item, "Connection"),
			       strcmp(model, "3") == 0 ? "virtio" : NULL, why);
	/* In the words of oVirt and of VMware. */
	if (r == 0)
		ret->nics[ret->nics_n - 1].unplugged =
			strcasecmp(ovf_child_text(item, "Linked"), "false") == 0 ||
			strcasecmp(ovf_child_text(item, "AutomaticAllocation"), "false") == 0;
	return r;
}

static int add_item(const xmlNode *system, const xmlNode *item, struct foreign_vm *ret,
		    struct buf *why)
{
	switch (ovf_child_number(item, "ResourceType", UINT32_MAX)) {
	case PROCESSOR:
		mark_used(item, &used_in_part);
		add_processors(item, ret);
		return 0;
	case MEMORY:
		mark_used(item, &used_in_part);
		ret->memory_mib = ovf_memory_mib(item);
		return 0;
	case NETWORK_CARD:
		mark_used(item, &used_in_part);
		return add_nic(system, item, ret, why);
	case PASSTHROUGH:
		mark_used(item, &used_whole);
		foreign_vm_say(ret, "a PCI device of the source host is left out");
		return 0;
	default:
		return 0;
	}
}

static bool is_item(const xmlNode *node)
{
	return element_is(node, "Item") || element_is(node, "StorageItem") ||
	       element_is(node, "EthernetPortItem");
}

/* The default size; "" if there is only one. */
static const char *configuration_of(const xmlNode *root)
{
	const xmlNode *found = element_with_attr(root, "Configuration", "default", "true");

	if (!found)
		found = element_with_attr(root, "Configuration", "default", "1");
	return attr_of(found ? found : next_of(root, root, "Configuration"), "id");
}

/* Not one of other configurations alone, nor the least or the most that it may be given. */
static bool is_chosen(const xmlNode *item, const char *configuration)
{
	const char *at = attr_of(item, "configuration"), *bound = attr_of(item, "bound");
	size_t len = strlen(configuration);

	if (strcasecmp(bound, "min") == 0 || strcasecmp(bound, "max") == 0)
		return false;
	if (!*at || !len)
		return true;
	for (; *at; at += strspn(at, " ")) {
		size_t n = strcspn(at, " ");

		if (n == len && memcmp(at, configuration, n) == 0)
			return true;
		at += n;
	}
	return false;
}

/* VMware has it as a pair of key and value, VirtualBox and oVirt as elements of their own. */
static void read_firmware(const xmlNode *system, struct foreign_vm *ret)
{
	const xmlNode *config = element_with_attr(system, "Config", "key", "firmware");
	const xmlNode *firmware = next_of(system, system, "Firmware");
	uint64_t bios = ovf_child_number(system, "BiosType", 4);

	mark_used(config, &used_whole);
	mark_used(firmware, &used_whole);
	ret->uefi = strcasecmp(attr_of(config, "value"), "efi") == 0 ||
		    strncasecmp(attr_of(firmware, "type"), "EFI", 3) == 0 || bios >= 3;
	ret->bios = !ret->uefi && (config || bios);
	if (bios)
		ret->machine = bios == 1 ? "pc" : "q35";
}

static int read_items(const xmlNode *root, const xmlNode *system, struct foreign_vm *ret,
		      struct buf *why)
{
	const char *configuration = configuration_of(root);
	struct slots slots = { 0 };
	int r = 0;

	for (const xmlNode *at = system; r == 0 && (at = element_following(system, at)) != NULL;) {
		if (!is_item(at))
			continue;
		if (!is_chosen(at, configuration))
			mark_used(at, &used_whole);
		else if (ovf_child_number(at, "ResourceType", UINT32_MAX) == DISK)
			add_slot(root, at, &slots);
		else
			r = add_item(system, at, ret, why);
	}
	ret->boots_any = slots.n && boot_rank(root, slots.items[0]) == UINT64_MAX;
	for (size_t i = 0; r == 0 && i < slots.n; i++)
		r = ovf_add_disk(root, slots.items[i], ret, why);
	return r;
}

/* These say what an element is called or where it is plugged in, and nothing of the guest. */
static bool is_label(const xmlNode *node)
{
	static const char *const names[] = { "Info", "Caption", "ElementName", "InstanceID",
					     "Parent", "AddressOnParent", "AllocationUnits" };

	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		if (element_is(node, names[i]))
			return true;
	return element_is(node, "Description") && is_item(node->parent);
}

/* Never a value: that of a property may be a password. */
static void put_label(const xmlNode *node, struct buf *names)
{
	const char *label = attr_of(node, "key");

	if (is_item(node))
		label = dom_text(ovf_child(node, "ElementName") ?: ovf_child(node, "Caption"));
	if (*label)
		buf_printf(names, "%.*s", (int)strcspn(label, "\r\n"), label);
	else if (is_item(node))
		buf_printf(names, "an item of type %" PRIu64,
			   ovf_child_number(node, "ResourceType", UINT32_MAX));
	else
		buf_append_str(names, (const char *)node->name);
}

/* The parser bounds the depth. */
static void list_unused(const xmlNode *parent, struct buf *names)
{
	for (const xmlNode *at = dom_element(parent); at; at = dom_element_next(at)) {
		if (at->_private == &used_in_part)
			list_unused(at, names);
		if (at->_private || is_label(at))
			continue;
		buf_append_str(names, names->len ? ", " : "");
		put_label(at, names);
		if (is_item(parent)) {
			buf_append_str(names, " of ");
			put_label(parent, names);
		}
	}
}

static int read_system(const xmlNode *root, const xmlNode *system, struct foreign_vm *ret,
		       struct buf *why)
{
	const char *name = ovf_child_text(system, "Name");
	_cleanup_(buf_free) struct buf unused = { 0 };
	int r = read_items(root, system, ret, why);

	ret->name = mem_strdup(*name ? name : attr_of(system, "id"));
	read_firmware(system, ret);
	if (ret->uefi)
		foreign_vm_tell_variables(ret);
	list_unused(system, &unused);
	foreign_vm_tell_unused(ret, &unused);
	return r;
}

static int read_envelope(const xmlNode *root, struct foreign_vm *ret, struct buf *why)
{
	const char *element = next_of(root, root, "VirtualSystem") ? "VirtualSystem" : "Content";
	const xmlNode *system = next_of(root, root, element);

	if (!element_is(root, "Envelope") || !system) {
		buf_append_str(why, "it is not an OVF description of a VM");
		return -EINVAL;
	}
	if (next_of(root, system, element)) {
		buf_append_str(why, "it describes several VMs: import the disks of each VM "
			       "separately, with --name NAME");
		return -EINVAL;
	}
	return read_system(root, system, ret, why);
}

int foreign_vm_ovf(const char *text, size_t size, struct foreign_vm *ret, struct buf *why)
{
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	struct foreign_vm described = { 0 };
	int r = dom_read_any(text, size, DOMAIN_XML_MAX, &doc, why);

	if (r == 0)
		r = read_envelope(xmlDocGetRootElement(doc), &described, why);
	if (r == 0)
		*ret = described;
	else
		foreign_vm_free(&described);
	return r == 0 ? 0 : -EINVAL;
}
