/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/definition.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/digest.h"
#include "base/mem.h"
#include "base/text.h"
#include "domain/canonical.h"
#include "domain/device/choice.h"
#include "domain/device/genid.h"
#include "domain/device/tpm.h"
#include "domain/device/vlans.h"
#include "domain/disk_policy.h"
#include "domain/edit_private.h"
#include "domain/hardware_read.h"
#include "domain/host_devices.h"
#include "domain/refusal.h"
#include "domain/xml_tree.h"
#include "wire/limits.h"
#include "wire/message.h"

enum {
	/* A start adds our mark, and must still fit. */
	CANONICAL_MAX = WIRE_XML_MAX - 512,
	/* The record holds the definition, its essence and perhaps that of the live domain. */
	RECORD_MAX = WIRE_COMMAND_MAX - 4096,
};

struct domain {
	char *name;
	char uuid[DOMAIN_UUID_SIZE];
	Wire__Essence *essence;
	struct buf canonical;
};

/* The shared state of the checks below. Each returns 0, or -EINVAL with a sentence in why. */
struct reading {
	xmlNode *root;
	const struct domain_rules *rules;
	struct domain *domain;
	struct buf why;
};

static int __attribute__((format(printf, 2, 3)))
refuse(struct reading *reading, const char *format, ...)
{
	va_list args;

	buf_reset(&reading->why);
	va_start(args, format);
	buf_vprintf(&reading->why, format, args);
	va_end(args);
	return -EINVAL;
}

/*
 * Where we and libvirt look at one element, there must be one: libvirt reads the devices of
 * a second <devices>, too.
 */
static int check_single(struct reading *reading)
{
	static const char *const names[] = {
		"name", "uuid", "metadata", "memory", "memoryBacking",
		"vcpu", "os",	"devices",  "resource",
	};

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		const xmlNode *first = dom_child(reading->root, names[i]);

		if (first && dom_next(first, names[i]))
			return refuse(reading,
				      "the definition has two <%s> elements: only one is allowed",
				      names[i]);
	}
	return 0;
}

/* ---------------------------------------------------------------- identity */

static int check_name(struct reading *reading)
{
	const char *name = dom_text(dom_child(reading->root, "name"));

	if (!*name)
		return refuse(reading, "the definition has no <name>: add one");
	if (!text_valid_name(name, WIRE_NAME_MAX))
		return refuse(reading,
			      "\"%.80s\" is not a valid VM name: use 1 to %d letters, digits, '.', "
			      "'_' and '-', starting with a letter or digit",
			      name, WIRE_NAME_MAX);
	reading->domain->name = mem_strdup(name);
	return 0;
}

static int hex_digit_value(char c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	if (c >= 'a' && c <= 'f')
		return c - 'a' + 10;
	if (c >= 'A' && c <= 'F')
		return c - 'A' + 10;
	return -1;
}

/* 32 hex digits with dashes anywhere, as libvirt takes them; written the usual way. */
static int parse_uuid(const char *text, char ret[DOMAIN_UUID_SIZE])
{
	static const char form[] = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
	char uuid[DOMAIN_UUID_SIZE];
	size_t n = 0;

	for (; *text; text++) {
		if (*text == '-' && n > 0)
			continue;
		if (form[n] == '-')
			uuid[n++] = '-';
		if (hex_digit_value(*text) < 0 || n == sizeof(form) - 1)
			return -EINVAL;
		uuid[n++] = "0123456789abcdef"[hex_digit_value(*text)];
	}
	if (n != sizeof(form) - 1)
		return -EINVAL;
	uuid[n] = 0;
	memcpy(ret, uuid, sizeof(uuid));
	return 0;
}

static int check_uuid(struct reading *reading)
{
	xmlNode *element = dom_child(reading->root, "uuid");
	const char *text = element ? dom_text(element) : reading->rules->uuid;

	if (!text)
		return refuse(reading,
			      "the definition has no <uuid>: take it from `virsh dumpxml`, or "
			      "create one with uuidgen");
	if (parse_uuid(text, reading->domain->uuid) < 0)
		return refuse(reading, "\"%.60s\" is not a valid UUID: it must have 32 hex digits",
			      text);
	if (!element)
		element = dom_add_after(dom_child(reading->root, "name"), "uuid");
	dom_set_text(element, reading->domain->uuid);
	return 0;
}

/* ---------------------------------------------------------------- machine */

static int check_type(struct reading *reading)
{
	const char *type = dom_attr(reading->root, "type");
	const char *os = dom_text(dom_child(dom_child(reading->root, "os"), "type"));

	if (!type || (strcmp(type, "kvm") != 0 && strcmp(type, "qemu") != 0))
		return refuse(reading,
			      "the domain type is \"%.40s\": only kvm and qemu are supported",
			      type ? type : "");
	if (!*os)
		return refuse(reading, "the domain has no <os><type>: add "
			      "<os><type>hvm</type></os>, because only fully virtualised guests "
			      "are supported");
	if (strcmp(os, "hvm") != 0)
		return refuse(reading,
			      "<os><type> is \"%.40s\": only hvm is supported", os);
	return 0;
}

/* Adds an amount to *mib; the unit is that of where. memory serves to read it. */
static int add_amount(xmlNode *memory, const char *amount, const xmlNode *where, uint64_t *mib)
{
	const char *unit = dom_attr(where, "unit");
	uint64_t more;

	dom_set_text(memory, amount ? amount : "");
	dom_set_attr(memory, "unit", unit ? unit : "KiB");
	if (hardware_read_memory_mib(memory, &more) < 0 || __builtin_add_overflow(*mib, more, mib))
		return -EINVAL;
	return 0;
}

/* As libvirt does: without <memory>, it has that of its NUMA cells and memory modules. */
static int add_memory(struct reading *reading)
{
	xmlNode *root = reading->root, *memory;
	const xmlNode *at = dom_child(dom_child(dom_child(root, "cpu"), "numa"), "cell");
	char number[24];
	uint64_t mib = 0;
	int r = 0;

	if (!at || dom_child(root, "memory"))
		return 0;
	memory = dom_add_after(dom_child(root, "uuid"), "memory");
	for (; at && r == 0; at = dom_next(at, "cell"))
		if (!dom_attr_is(at, "memory", "0"))
			r = add_amount(memory, dom_attr(at, "memory"), at, &mib);
	for (at = dom_child(dom_child(root, "devices"), "memory"); at && r == 0;
	     at = dom_next(at, "memory")) {
		const xmlNode *size = dom_child(dom_child(at, "target"), "size");

		r = add_amount(memory, dom_text(size), size, &mib);
	}
	if (r < 0 || mib == 0)
		return refuse(reading, "the definition has no <memory>, and its NUMA cells and "
			      "memory modules do not add up to a valid size: specify the memory "
			      "size");
	snprintf(number, sizeof(number), "%" PRIu64, mib);
	dom_set_text(memory, number);
	dom_set_attr(memory, "unit", "MiB");
	return 0;
}

static int check_memory(struct reading *reading)
{
	const xmlNode *element = dom_child(reading->root, "memory");
	uint64_t limit = reading->rules->memory_max_mib, mib;
	int r = hardware_read_memory_mib(element, &mib);

	if (r == -ENOENT)
		return refuse(reading, "the definition has no <memory>: specify the memory size");
	if (r < 0)
		return refuse(reading,
			      "<memory> is \"%.40s %.20s\": a whole number above 0 and a unit "
			      "like KiB, MiB or GiB are wanted",
			      dom_text(element),
			      dom_attr(element, "unit") ? dom_attr(element, "unit") : "");
	if (limit && mib > limit)
		return refuse(reading,
			      "the VM needs %" PRIu64 " MiB of memory, but no node has more than "
			      "%" PRIu64 " MiB for guests: reduce its memory",
			      mib, limit);
	return 0;
}

static int check_vcpus(struct reading *reading)
{
	uint32_t limit = reading->rules->vcpus_max, vcpus = 1;

	/* None at all is libvirt's one. */
	if (hardware_read_vcpus(reading->root, &vcpus) == -EINVAL)
		return refuse(reading, "<vcpu> is \"%.40s\": a whole number above 0 is wanted",
			      dom_text(dom_child(reading->root, "vcpu")));
	if (limit && vcpus > limit)
		return refuse(reading,
			      "the VM needs %" PRIu32 " vCPUs, but no node has more than "
			      "%" PRIu32 " CPUs: give it fewer vCPUs",
			      vcpus, limit);
	return 0;
}

/*
 * Nodes have as many of each size as their administrators gave them. A size that is not written
 * down would be whatever the kernel of each has for its default.
 */
static int check_pages(struct reading *reading)
{
	xmlNode *pages = dom_child(dom_child(reading->root, "memoryBacking"), "hugepages");
	uint32_t mib;

	if (hardware_read_page_mib(reading->root, &mib) < 0)
		return refuse(reading,
			      "the VM uses huge pages (<hugepages>) of several sizes, or of an "
			      "unsupported size: use either 2 MiB or 1 GiB pages for all of its "
			      "memory");
	if (pages && !dom_child(pages, "page")) {
		xmlNode *page = dom_add_first(pages, "page");

		dom_set_attr(page, "size", "2048");
		dom_set_attr(page, "unit", "KiB");
	}
	return 0;
}

/* Arguments that bypass libvirt cannot be checked, nor can their needs. */
static int check_foreign(struct reading *reading)
{
	for (const xmlNode *at = dom_element(reading->root); at; at = dom_element_next(at)) {
		const char *name = (const char *)at->name;

		if (at->ns && (strcmp(name, "commandline") == 0 || strcmp(name, "override") == 0))
			return refuse(reading,
				      "the definition has custom QEMU options (<%s:%s>), and the "
				      "cluster cannot know what they require of a node: remove "
				      "them",
				      at->ns->prefix ? (const char *)at->ns->prefix : "qemu", name);
	}
	return 0;
}

/* ---------------------------------------------------------------- devices */

/* First of all, for what comes later compares each with all others. */
static int check_numbers(struct reading *reading)
{
	static const struct {
		const char *element, *list, *name;
	} kinds[] = { { "disk", "disks", "disks" }, { "interface", "nics", "interfaces" } };
	const xmlNode *devices = dom_child(reading->root, "devices");

	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
		size_t max = wire_list_max(&wire__essence__descriptor, kinds[i].list), n = 0;

		for (const xmlNode *at = dom_child(devices, kinds[i].element); at;
		     at = dom_next(at, kinds[i].element))
			n++;
		if (n > max)
			return refuse(reading,
				      "the definition has %zu %s, more than the %zu that a VM may "
				      "have: remove some", n, kinds[i].name, max);
	}
	return 0;
}

static int check_host_devices(struct reading *reading)
{
	const xmlNode *devices = dom_child(reading->root, "devices");

	for (const xmlNode *at = dom_element(devices); at; at = dom_element_next(at)) {
		_cleanup_(buf_free) struct buf what = { 0 }, name = { 0 };

		if (!host_devices_to_host(at, &what) || host_devices_name(at, &name))
			continue;
		if (dom_is(at, "hostdev") && dom_attr_is(at, "type", "usb"))
			return refuse(reading,
				      "the definition identifies a host USB device by its address, "
				      "which changes when it is plugged in elsewhere: identify it "
				      "by <vendor> and <product>");
		return refuse(reading,
				      "the VM uses %s, which would not survive a move to another "
				      "node: remove it",
				      buf_str(&what));
	}
	return 0;
}

static int check_disk(struct reading *reading, const xmlNode *disk)
{
	_cleanup_(buf_free) struct buf source = { 0 };
	const char *target = dom_of(disk, "target", "dev");
	const char *type = dom_attr(disk, "type");

	if (!target || !*target)
		return refuse(reading, "a disk has no <target dev='...'>: add one, such as vda");
	for (const xmlNode *other = dom_next(disk, "disk"); other; other = dom_next(other, "disk"))
		if (dom_attr_is(dom_child(other, "target"), "dev", target))
			return refuse(reading, "two disks have the target %.40s: give each its own",
				      target);
	hardware_read_disk_source(dom_child(disk, "source"), type ? type : "file", &source);
	if (source.len == 0 && !dom_attr_is(disk, "device", "cdrom") &&
	    !dom_attr_is(disk, "device", "floppy"))
		return refuse(reading, "disk %.40s has no supported <source>: specify where its "
			      "data is stored", target);
	return 0;
}

static int check_disks(struct reading *reading)
{
	for (const xmlNode *disk = dom_child(dom_child(reading->root, "devices"), "disk"); disk;
	     disk = dom_next(disk, "disk")) {
		int r = check_disk(reading, disk);

		if (r < 0)
			return r;
	}
	return 0;
}

static int set_policies(struct reading *reading)
{
	if (reading->rules->genid)
		genid_fill(reading->root, reading->rules->genid);
	if (reading->rules->runs)
		disk_policy_keep_cache(reading->root);
	/*
	 * One that is bound to its node may have its variables there already, where libvirt keeps
	 * them: it would begin with none.
	 */
	if (reading->rules->refuse_local_state)
		disk_policy_nvram(reading->root, reading->domain->name, reading->rules);
	if (reading->rules->tpm != DOMAIN_TPM_AS_IT_IS)
		tpm_settle(reading->root, reading->domain->uuid, reading->rules->volumes,
			   reading->rules->tpm == DOMAIN_TPM_LOCAL ? 0 : reading->rules->volumes_n);
	return disk_policy_disks(reading->root, reading->rules, &reading->why);
}

void domain_mac(const char *uuid, uint64_t position, char ret[DOMAIN_MAC_SIZE])
{
	uint64_t digest = digest_add(digest_start(), uuid, strlen(uuid) + 1);

	digest = digest_finish(digest_add_u64(digest, position));
	snprintf(ret, DOMAIN_MAC_SIZE, "52:54:00:%02x:%02x:%02x", (unsigned int)(digest & 0xff),
		 (unsigned int)(digest >> 8 & 0xff), (unsigned int)(digest >> 16 & 0xff));
}

static int add_macs(struct reading *reading)
{
	const struct hardware hardware = { .devices = dom_child(reading->root, "devices") };
	const struct choice choice = { .is_taken = reading->rules->mac_is_used,
				       .context = reading->rules->context };

	for (xmlNode *at = dom_child(hardware.devices, "interface"); at;
	     at = dom_next(at, "interface")) {
		char mac[DOMAIN_MAC_SIZE];

		if (dom_of(at, "mac", "address"))
			continue;
		choice_mac(&hardware, &choice, reading->domain->uuid, 0, mac);
		if (!dom_child(at, "mac"))
			dom_add_first(at, "mac");
		dom_set_attr(dom_child(at, "mac"), "address", mac);
	}
	return 0;
}

static int check_vlans(struct reading *reading)
{
	return vlans_settle(reading->root, reading->rules->runs, &reading->why);
}

/* ---------------------------------------------------------------- the whole */

/* The remedy, by the words of hardware_read.c. */
static const char *normalize_local(const char *state)
{
	if (strncmp(state, "NVRAM", 5) == 0)
		return "put it on a volume (clusterctl vm import --copy-disks does that)";
	if (strncmp(state, "TPM", 3) == 0)
		return "remove the <tpm> (feature level 2 and later support an unencrypted TPM 2.0 "
		       "if the VM has a disk file on a volume)";
	return "put it on a volume";
}

static int check_essence(struct reading *reading)
{
	Wire__Essence *essence = hardware_read_essence(reading->root, reading->rules);
	const char *field;

	reading->domain->essence = essence;
	if (reading->rules->refuse_local_state && essence->n_local_state > 0)
		return refuse(reading,
			      "the VM keeps state on one node (%.200s), which would be missing on "
			      "another: %s, or bind the VM to its node with ha=no",
			      essence->local_state[0], normalize_local(essence->local_state[0]));
	if (wire_check(&essence->base, &field) < 0) {
		refusal_field(&reading->why, field);
		return -EINVAL;
	}
	return 0;
}

static int check_size(struct reading *reading)
{
	struct buf *canonical = &reading->domain->canonical;
	size_t essence = protobuf_c_message_get_packed_size(&reading->domain->essence->base);

	dom_write(reading->root, canonical);
	if (canonical->len > CANONICAL_MAX)
		return refuse(reading,
			      "the definition has %zu bytes, more than the %d that a VM may have: "
			      "remove descriptions, metadata or devices",
			      canonical->len, CANONICAL_MAX);
	if (canonical->len + 2 * essence > RECORD_MAX)
		return refuse(reading,
			      "the definition has too many devices: its record would take %zu "
			      "bytes, and the limit is %d",
			      canonical->len + 2 * essence, RECORD_MAX);
	if (!wire_text_ok(buf_str(canonical), canonical->len, true))
		return refuse(reading, "the definition contains control characters: remove them");
	return 0;
}

/* In this order: what comes later builds on what was found good before. */
static int (*const checks[])(struct reading *reading) = {
	check_single, check_type, check_name, check_uuid, add_memory, check_memory, check_vcpus,
	check_pages, check_foreign, check_numbers, check_host_devices, check_disks, set_policies,
	add_macs, check_vlans, check_essence, check_size,
};

int domain_read(const char *xml, size_t size, const struct domain_rules *rules,
		struct domain **ret, char *ret_why, size_t why_size)
{
	static const struct domain_rules none;
	_cleanup_(domain_freep) struct domain *domain = mem_new(struct domain);
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	struct reading reading = { .rules = rules ? rules : &none, .domain = domain };
	int r;

	r = dom_read(xml, size, DOMAIN_XML_MAX, &doc, &reading.why);
	if (r == 0) {
		reading.root = xmlDocGetRootElement(doc);
		canonical_clean(reading.root);
	}
	for (size_t i = 0; r == 0 && i < ARRAY_SIZE(checks); i++)
		r = checks[i](&reading);
	if (r < 0)
		r = refusal_give(&reading.why, ret_why, why_size);
	else
		*ret = steal_ptr(domain);
	buf_free(&reading.why);
	return r;
}

void domain_free(struct domain *domain)
{
	if (!domain)
		return;
	free(domain->name);
	wire_free(domain->essence);
	buf_free(&domain->canonical);
	free(domain);
}

const char *domain_name(const struct domain *domain)
{
	return domain->name;
}

const char *domain_uuid(const struct domain *domain)
{
	return domain->uuid;
}

const Wire__Essence *domain_essence(const struct domain *domain)
{
	return domain->essence;
}

void domain_canonical(const struct domain *domain, struct buf *out)
{
	buf_append(out, domain->canonical.data, domain->canonical.len);
}
