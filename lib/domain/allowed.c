/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/allowed.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/definition.h"
#include "domain/device/disk_image.h"
#include "domain/device/medium.h"
#include "domain/device/tpm.h"
#include "domain/metadata.h"
#include "domain/part.h"
#include "domain/volume_path.h"
#include "domain/xml_tree.h"

enum { MULTICAST_FIRST = 224 };

struct filter {
	const struct allowed_terms *terms;
	struct buf *refused;
};

/* The first word of a list, and its length; the list moves on. */
static size_t list_next(const char **list, const char *end, char separator, const char **ret)
{
	const char *stop = memchr(*list, separator, (size_t)(end - *list));
	size_t n = (size_t)((stop ? stop : end) - *list);

	*ret = *list;
	*list = stop ? stop + 1 : end;
	return n;
}

static bool list_has(const char *list, const char *end, char separator, const char *word)
{
	while (word && list < end) {
		const char *at;
		size_t n = list_next(&list, end, separator, &at);

		if (strncmp(at, word, n) == 0 && !word[n])
			return true;
	}
	return false;
}

static bool is_among(const char *words, const char *word)
{
	return list_has(words, words + strlen(words), ' ', word);
}

/* ---------------------------------------------------------------- files and addresses */

bool allowed_is_packaged(const char *path)
{
	return strncmp(path, "/usr/share/", strlen("/usr/share/")) == 0 && !strstr(path, "..");
}

static bool may_use(const struct filter *filter, enum allowed_use use, const char *path)
{
	return filter->terms->may_use(filter->terms->context, use, path);
}

/* Other packages have links to their settings below /usr/share. */
static bool is_firmware(const char *path)
{
	static const char directories[] = "OVMF ovmf AAVMF edk2 edk2-ovmf qemu qemu-efi "
					  "qemu-efi-aarch64 seabios vgabios ipxe";
	_cleanup_(freep) char *directory = NULL;

	if (!allowed_is_packaged(path))
		return false;
	path += strlen("/usr/share/");
	directory = mem_strndup(path, strcspn(path, "/"));
	return is_among(directories, directory);
}

static bool may_load(const struct filter *filter, const char *path)
{
	return !path || !*path || is_firmware(path) || may_use(filter, ALLOWED_READING, path);
}

/* An IP address in the usual form; not one for loopback, for the local link or for a group. */
static bool is_remote_address(const char *text)
{
	size_t dots = 0;

	if (*text == '0' || strncasecmp(text, "fe", 2) == 0 || strncasecmp(text, "ff", 2) == 0)
		return false;
	if (strchr(text, ':'))
		return strcspn(text, ":") == 4 && !text[strspn(text, "0123456789abcdefABCDEF:")];
	for (const char *at = text; *at; at++)
		if (*at == '.') {
			/* A leading zero makes the number octal. */
			if (at[1] == '0' && at[2] && at[2] != '.')
				return false;
			dots++;
		}
	return dots == 3 && !text[strspn(text, "0123456789.")] && strncmp(text, "127.", 4) != 0 &&
	       strncmp(text, "169.254.", 8) != 0 && strtoul(text, NULL, 10) < MULTICAST_FIRST;
}

/* A resolver also takes 127.1, 0x7f000001 and any name with localhost for the node itself. */
static bool is_remote_host(const char *name)
{
	if (!name || !*name || strcasestr(name, "localhost"))
		return false;
	if (strchr(name, ':') ||
	    (strchr("0123456789", *name) && !name[strspn(name, "0123456789abcdefABCDEFxX.")]))
		return is_remote_address(name);
	return true;
}

static bool server_is_allowed(const struct filter *filter, const xmlNode *source)
{
	static const char protocols[] = "nbd rbd iscsi gluster nfs http https ftp ftps";

	if (!is_among(protocols, dom_attr(source, "protocol")))
		return false;
	/* These would send a secret of the node as it is to the server. */
	if (is_among("http https ftp ftps", dom_attr(source, "protocol")) &&
	    (dom_child(source, "auth") || dom_child(source->parent, "auth")))
		return false;
	for (const xmlNode *at = dom_child(source, "host"); at; at = dom_next(at, "host"))
		if (dom_attr(at, "socket") || !is_remote_host(dom_attr(at, "name")))
			return false;
	return may_use(filter, ALLOWED_SERVER, "");
}

/* holder: a disk, a backing store, a data store or the variables. */
static bool storage_is_allowed(const struct filter *filter, const xmlNode *holder,
			       enum allowed_use use)
{
	static const char *const paths[] = { "file", "dev" };
	const char *type = dom_attr(holder, "type");

	for (const xmlNode *at = dom_child(holder, "source"); at; at = dom_next(at, "source")) {
		if (type && !is_among("file block", type) &&
		    (strcmp(type, "network") != 0 || !server_is_allowed(filter, at)))
			return false;
		for (size_t i = 0; i < ARRAY_SIZE(paths); i++) {
			const char *path = dom_attr(at, paths[i]);

			if (path && *path && !may_use(filter, use, path))
				return false;
		}
	}
	return true;
}

/* ---------------------------------------------------------------- checks of single elements */

static bool is_drive(const xmlNode *disk)
{
	return dom_attr_is(disk, "device", "cdrom") || dom_attr_is(disk, "device", "floppy");
}

static enum allowed_use use_of_disk(const xmlNode *disk)
{
	return dom_attr_is(disk, "device", "cdrom") || dom_child(disk, "readonly") ? ALLOWED_READING
										   : ALLOWED_DISK;
}

static bool check_disk(const struct filter *filter, const xmlNode *disk)
{
	return storage_is_allowed(filter, disk, use_of_disk(disk));
}

static bool check_backing(const struct filter *filter, const xmlNode *store)
{
	return storage_is_allowed(filter, store, ALLOWED_BACKING);
}

static bool check_data_store(const struct filter *filter, const xmlNode *store)
{
	const xmlNode *image = store->parent->parent;

	if (dom_is(image, "backingStore"))
		return check_backing(filter, store);
	return storage_is_allowed(filter, store, use_of_disk(image) == ALLOWED_READING
							 ? ALLOWED_READING : ALLOWED_DATA);
}

/* A copy of a disk on the network is a file, which needs no login. */
static bool check_login(const struct filter *filter, const xmlNode *auth)
{
	const xmlNode *source = dom_child(auth->parent, "source") ?: auth->parent;

	return dom_attr(source, "protocol");
}

static bool check_variables(const struct filter *filter, const xmlNode *nvram)
{
	return storage_is_allowed(filter, nvram, ALLOWED_VARIABLES) &&
	       (!*dom_text(nvram) || may_use(filter, ALLOWED_VARIABLES, dom_text(nvram)));
}

static bool check_firmware(const struct filter *filter, const xmlNode *node)
{
	return may_load(filter, dom_text(node));
}

/* QEMU takes a colon for the start of another path. */
static bool check_table(const struct filter *filter, const xmlNode *table)
{
	return !strchr(dom_text(table), ':') && check_firmware(filter, table);
}

/* QEMU refuses the others without a kernel. A multiboot kernel takes a list for its initrd. */
static bool check_kernel(const struct filter *filter, const xmlNode *node)
{
	const xmlNode *kernel = dom_child(node->parent, "kernel");

	if (dom_is(node, "initrd") && strchr(dom_text(node), ','))
		return false;
	return kernel && may_use(filter, ALLOWED_KERNEL, dom_text(kernel)) &&
	       (node == kernel || dom_is(node, "cmdline") ||
		may_use(filter, ALLOWED_INITRD, dom_text(node)));
}

/* QEMU reads two commas as one that belongs to the value. */
static bool has_single_comma(const char *text)
{
	for (; (text = strchr(text, ',')) != NULL; text += 2)
		if (text[1] != ',')
			return true;
	return false;
}

/* libvirt does not quote the entries of fw_cfg, so QEMU would take ",file=" for an option. */
static bool check_entry(const struct filter *filter, const xmlNode *entry)
{
	return !dom_attr(entry, "file") &&
	       (!dom_is(entry->parent, "sysinfo") ||
		(!has_single_comma(dom_attr(entry, "name") ?: "") &&
		 !has_single_comma(dom_text(entry))));
}

static bool check_random(const struct filter *filter, const xmlNode *rng)
{
	for (const xmlNode *at = dom_child(rng, "backend"); at; at = dom_next(at, "backend"))
		if (!is_among("random builtin", dom_attr(at, "model")) || dom_element(at) ||
		    (*dom_text(at) && !is_among("/dev/urandom /dev/random", dom_text(at))))
			return false;
	return true;
}

/* The user network of QEMU also leads to the ports that a node has only for itself. */
static bool check_card(const struct filter *filter, const xmlNode *card)
{
	return !dom_attr_is(card, "type", "user") || may_use(filter, ALLOWED_USER_NETWORK, "");
}

/* libvirt does not quote addresses and ports, so QEMU would take the rest for more options. */
static bool has_comma(const xmlNode *node, const char *attribute)
{
	return strchr(dom_attr(node, attribute) ?: "", ',');
}

/* QEMU takes the name of a keymap for that of a file. */
static bool check_screen(const struct filter *filter, const xmlNode *graphics)
{
	return !strchr(dom_attr(graphics, "keymap") ?: "", '/') && !has_comma(graphics, "listen");
}

static bool check_listener(const struct filter *filter, const xmlNode *listen)
{
	return !has_comma(listen, "address");
}

static bool check_tpm(const struct filter *filter, const xmlNode *tpm)
{
	return dom_attr_is(dom_child(tpm, "backend"), "type", "emulator");
}

/* The node sends the datagrams, so they must not go to itself or to another node. */
static bool check_port_end(const struct filter *filter, const xmlNode *port, const xmlNode *source)
{
	const char *host = dom_attr(source, "host"), *service = dom_attr(source, "service");

	if (has_comma(source, "host") || has_comma(source, "service") ||
	    has_comma(source, "channel"))
		return false;
	if (!dom_attr_is(port, "type", "udp"))
		return !dom_attr_is(port, "type", "unix") || !dom_attr(source, "path");
	if (dom_attr_is(source, "mode", "bind"))
		return !service || !*service || strcmp(service, "0") == 0;
	return host && is_remote_address(host) && may_use(filter, ALLOWED_DATAGRAMS, host);
}

/* libvirt makes the socket of a channel itself, and names it after the target. */
static bool check_port(const struct filter *filter, const xmlNode *port)
{
	const char *type = dom_attr(port, "type") ?: "pty";
	bool has_end = strcmp(type, "udp") != 0;

	if (!is_among("pty null vc udp spicevmc spiceport qemu-vdagent", type) &&
	    (strcmp(type, "unix") != 0 || !dom_is(port, "channel")))
		return false;
	for (const xmlNode *at = dom_element(port); at; at = dom_element_next(at)) {
		if ((dom_is(at, "source") && !check_port_end(filter, port, at)) ||
		    (dom_is(at, "target") && strchr(dom_attr(at, "name") ?: "", '/')))
			return false;
		has_end |= dom_is(at, "source") && !dom_attr_is(at, "mode", "bind");
	}
	return has_end;
}

/* ---------------------------------------------------------------- what stays of a refused one */

static void drop_all(xmlNode *parent, const char *name)
{
	xmlNode *child;

	while ((child = dom_child(parent, name)))
		dom_drop(child);
}

static const char *empty_drive(xmlNode *disk)
{
	if (!is_drive(disk))
		return NULL;
	drop_all(disk, "source");
	drop_all(disk, "backingStore");
	dom_set_attr(disk, "type", "file");
	return "the drive is empty";
}

/* The guest numbers its ports, so each one stays. */
static const char *disconnect_port(xmlNode *port)
{
	if (!is_among("serial parallel console", (const char *)port->name) ||
	    strchr(dom_of(port, "target", "name") ?: "", '/'))
		return NULL;
	drop_all(port, "source");
	drop_all(port, "protocol");
	dom_set_attr(port, "type", "pty");
	return "the port is not connected";
}

static const char *use_own_firmware(xmlNode *loader)
{
	if (!dom_attr_is(loader, "type", "pflash"))
		return NULL;
	dom_set_attr(loader->parent, "firmware", "efi");
	dom_drop_attr(loader, "type");
	dom_drop_attr(loader, "readonly");
	dom_set_text(loader, "");
	return "the VM uses each node's own UEFI firmware";
}

/* ---------------------------------------------------------------- the list */

enum {
	TEXT = 1,	/* it has a text */
	BOOT = 2,	/* the sandbox of a backup needs it */
};

#define PORTS "serial parallel console channel redirdev smartcard"
#define DEVICES                                                                                    \
	"disk controller interface input sound video hub rng tpm memory watchdog memballoon "     \
	"panic iommu " PORTS
#define VIRTIO "iommu ats packed page_per_vq"
#define STORES "disk backingStore dataStore nvram"

/*
 * An element needs a row with its name and that of its parent, and so does that parent. Attributes:
 *
 *	name		with any value
 *	name=a|b	with one of these
 *	!name=a|b	the same, and another value refuses the whole element
 *	<name		with the path of firmware, or of a file that the guest may read
 */
static const struct rule {
	const char *parents, *names, *attributes;
	unsigned flags;
	bool (*check)(const struct filter *filter, const xmlNode *node);
	/* Changes a refused element so that it can stay, and says how; NULL: it cannot. */
	const char *(*instead)(xmlNode *node);
} rules[] = {
	{ "domain", "name uuid genid title description iothreads", "", TEXT },
	{ "domain", "on_reboot on_poweroff on_crash on_lockfailure", "", TEXT },
	{ "domain", "metadata", "" },
	{ "domain", "os", "firmware", BOOT },
	{ "domain", "features devices", "", BOOT },
	{ "domain", "pm perf vcpus iothreadids memoryBacking memtune cputune blkiotune", "" },
	{ "pm", "suspend-to-mem suspend-to-disk", "enabled" },
	{ "perf", "event", "name enabled" },

	{ "domain", "memory maxMemory currentMemory", "unit dumpCore slots", TEXT },
	{ "memoryBacking", "hugepages nosharepages locked discard", "" },
	{ "memoryBacking", "source access allocation", "type mode threads" },
	{ "hugepages", "page", "size unit nodeset" },
	{ "memtune", "hard_limit soft_limit min_guarantee swap_hard_limit", "unit", TEXT },
	{ "domain", "launchSecurity", "type kernelHashes authorKey vcek" },
	{ "launchSecurity", "cbitpos reducedPhysBits policy dhCert session guestVisibleWorkarounds "
			    "idBlock idAuth hostData", "", TEXT },

	{ "domain", "vcpu", "current placement=static", TEXT | BOOT },
	{ "vcpus", "vcpu", "id enabled hotpluggable order" },
	{ "iothreadids", "iothread", "id thread_pool_min thread_pool_max" },
	{ "iothread", "poll", "max grow shrink" },
	{ "domain", "defaultiothread", "thread_pool_min thread_pool_max" },
	{ "cputune", "shares period quota global_period global_quota emulator_period "
		     "emulator_quota iothread_period iothread_quota", "", TEXT },
	{ "blkiotune", "weight", "", TEXT },
	{ "domain", "cpu", "mode match check migratable", BOOT },
	{ "cpu", "model vendor", "fallback vendor_id", TEXT | BOOT },
	{ "cpu", "topology", "sockets dies clusters cores threads", BOOT },
	{ "cpu", "feature", "policy name", BOOT },
	{ "cpu", "maxphysaddr", "level mode bits limit", BOOT },
	{ "cpu", "numa cache", "level mode bits limit" },
	{ "numa", "cell interconnects", "id cpus memory unit memAccess discard" },
	{ "cell", "distances cache", "level associativity policy" },
	{ "distances cache", "sibling size line", "id value unit" },
	{ "interconnects", "latency bandwidth", "initiator target cache type value unit" },

	{ "os", "type", "arch machine", TEXT | BOOT },
	{ "os", "boot firmware", "dev", BOOT },
	{ "firmware", "feature", "enabled name", BOOT },
	/* Variables in qcow2 could name a backing file, and get the format of the firmware. */
	{ "os", "loader", "readonly secure type stateless format=raw", TEXT, check_firmware,
	  use_own_firmware },
	{ "os", "nvram", "type <template format=raw templateFormat=raw", TEXT, check_variables },
	{ "os", "kernel initrd dtb cmdline", "", TEXT, check_kernel },
	{ "os", "bootmenu bios acpi", "enable timeout useserial rebootTimeout" },
	{ "os", "smbios", "!mode=emulate|sysinfo" },
	{ "acpi", "table", "type", TEXT, check_table },
	{ "domain", "sysinfo", "type" },
	{ "sysinfo", "bios system baseBoard chassis oemStrings", "" },
	{ "sysinfo bios system baseBoard chassis oemStrings", "entry", "name", TEXT, check_entry },

	{ "features", "acpi apic pae smm gic ioapic vmport hyperv", "state eoi version driver mode",
	  BOOT },
	{ "features", "hap viridian kvm pvspinlock pmu vmcoreinfo msrs tcg ps2", "state unknown" },
	{ "hyperv", "relaxed vapic spinlocks vpindex runtime synic stimer reset vendor_id "
		    "frequencies reenlightenment tlbflush ipi evmcs avic emsr_bitmap xmm_input",
	  "state retries value", BOOT },
	{ "stimer tlbflush", "direct extended", "state", BOOT },
	{ "kvm", "hidden hint-dedicated poll-control pv-ipi dirty-ring", "state size" },
	{ "smm tcg", "tseg tb-cache", "unit", TEXT },
	{ "domain", "clock", "offset timezone adjustment basis start", BOOT },
	{ "clock", "timer", "name present tickpolicy track mode", BOOT },
	{ "timer", "catchup", "threshold slew limit" },

	{ DEVICES, "address", "type domain bus slot function multifunction controller target unit "
			      "port iobase irq base", BOOT },
	{ "disk interface redirdev", "boot", "order", BOOT },
	{ DEVICES, "alias acpi", "name index" },

	{ "devices", "disk", "type device model snapshot", 0, check_disk, empty_drive },
	{ "disk backingStore", "backingStore", "type", 0, check_backing },
	{ "source", "dataStore", "type", 0, check_data_store },
	{ "backingStore dataStore", "format", "type" },
	{ STORES, "source", "file dev startupPolicy protocol name tls tlsHostname query" },
	{ "source", "host", "name port transport=tcp|rdma" },
	{ "source", "snapshot readahead timeout ssl reconnect initiator cookies slices",
	  "name size seconds verify delay" },
	{ "initiator", "iqn", "name" },
	{ "cookies", "cookie", "name", TEXT },
	{ "slices", "slice", "type offset size" },
	{ "disk source", "auth", "username", 0, check_login },
	{ "disk source", "encryption", "format engine" },
	{ "auth encryption", "secret cipher ivgen", "type uuid usage name size mode hash" },
	{ "disk", "driver", "name=qemu type cache error_policy rerror_policy io ioeventfd "
			    "event_idx copy_on_read discard discard_no_unref detect_zeroes "
			    "iothread queues queue_size " VIRTIO },
	{ "driver", "metadata_cache iothreads", "" },
	{ "metadata_cache", "max_size", "unit", TEXT },
	{ "iothreads iothread", "iothread queue", "id" },
	{ "disk", "target", "dev bus removable rotation_rate", BOOT },
	{ "disk", "serial wwn vendor product", "", TEXT | BOOT },
	{ "disk", "blockio", "logical_block_size physical_block_size discard_granularity", BOOT },
	{ "disk", "geometry", "cyls heads secs trans", BOOT },
	{ "disk", "readonly shareable transient iotune", "shareBacking" },
	{ "iotune", "total_bytes_sec read_bytes_sec write_bytes_sec total_iops_sec read_iops_sec "
		    "write_iops_sec total_bytes_sec_max read_bytes_sec_max write_bytes_sec_max "
		    "total_iops_sec_max read_iops_sec_max write_iops_sec_max size_iops_sec "
		    "total_bytes_sec_max_length read_bytes_sec_max_length "
		    "write_bytes_sec_max_length total_iops_sec_max_length read_iops_sec_max_length "
		    "write_iops_sec_max_length group_name", "", TEXT },

	{ "devices", "controller", "type index model ports vectors", BOOT },
	{ "controller", "target", "chassis chassisNr port busNr index hotplug", BOOT },
	{ "controller", "master", "startport", BOOT },
	{ "controller", "model", "name" },
	{ "controller", "pcihole64", "unit", TEXT },
	{ "controller", "driver", "queues cmd_per_lun max_sectors ioeventfd iothread " VIRTIO },

	/* The other kinds take a device or a socket of the node. */
	{ "devices", "interface", "!type=bridge|network|user trustGuestRxFilters", 0, check_card },
	{ "interface", "ip", "address family prefix" },
	{ "interface", "source", "bridge network portgroup macTableManager" },
	/* With <target>, libvirt would take over the node's tap of that name. */
	{ "interface", "mac model link mtu port", "address type check state size isolated" },
	{ "interface", "rom", "enabled bar <file" },
	{ "interface", "driver", "name queues rx_queue_size tx_queue_size txmode ioeventfd "
				 "event_idx rss rss_hash_report " VIRTIO },
	{ "driver", "host guest", "csum gso tso4 tso6 ecn ufo mrg_rxbuf" },
	{ "interface", "bandwidth tune coalesce vlan filterref", "trunk filter" },
	{ "bandwidth", "inbound outbound", "average peak floor burst" },
	{ "tune", "sndbuf", "", TEXT },
	{ "coalesce rx", "rx frames", "max" },
	{ "vlan", "tag", "id nativeMode" },
	{ "filterref", "parameter", "name value" },
	{ "interface", "virtualport", "!type=openvswitch" },
	{ "virtualport", "parameters", "interfaceid profileid" },

	{ "devices", PORTS, "type bus !mode=passthrough", 0, check_port, disconnect_port },
	{ PORTS, "source", "mode host service channel" },
	{ PORTS, "target protocol", "type port name" },
	{ "target", "model", "name" },
	{ "devices", "redirfilter hub", "type" },
	{ "redirfilter", "usbdev", "allow class vendor product version" },

	{ "devices", "graphics", "!type=vnc|spice port tlsPort autoport websocket listen keymap "
				 "sharePolicy powerControl passwd passwdValidTo connected "
				 "defaultMode", 0, check_screen },
	{ "graphics", "listen", "!type=address|socket|none address", 0, check_listener },
	{ "graphics", "gl", "!enable=no" },
	{ "graphics", "channel image jpeg zlib playback streaming filetransfer",
	  "name mode compression enable" },
	{ "graphics source", "clipboard mouse", "copypaste mode" },
	{ "devices", "video", "" },
	{ "video", "model", "type ram vram vram64 vgamem heads primary blob" },
	{ "model", "acceleration resolution", "accel2d accel3d x y" },
	{ "devices", "input", "!type=tablet|mouse|keyboard bus model" },
	{ "devices", "sound", "model multichannel streams" },
	{ "sound graphics", "codec audio", "type id" },
	{ "devices", "audio", "!type=none|spice id timerPeriod" },

	{ "devices", "rng", "model", 0, check_random },
	{ "rng", "backend", "model", TEXT },
	{ "rng", "rate", "bytes period" },
	{ "devices", "tpm", "model", 0, check_tpm },
	{ "tpm", "backend", "!type=emulator version persistent_state" },
	{ "backend", "encryption active_pcr_banks", "secret" },
	{ "active_pcr_banks", "sha1 sha256 sha384 sha512", "" },
	{ "devices", "memory", "!model=dimm|virtio-mem access discard" },
	{ "memory", "target source", "dynamicMemslots" },
	{ "target source", "size node block requested current pagesize", "unit", TEXT },
	{ "devices", "watchdog memballoon panic iommu",
	  "model action autodeflate freePageReporting" },
	{ "memballoon", "stats", "period" },
	{ "video input rng memballoon iommu", "driver",
	  "name=qemu vgaconf intremap caching_mode eim iotlb aw_bits dma_translation " VIRTIO },
};

/* libvirt overlooks the namespace of many an element, so one that has any is never on the list. */
static const struct rule *rule_of(const xmlNode *node)
{
	for (size_t i = 0; !node->ns && i < ARRAY_SIZE(rules); i++)
		if (is_among(rules[i].parents, (const char *)node->parent->name) &&
		    is_among(rules[i].names, (const char *)node->name))
			return &rules[i];
	return NULL;
}

enum verdict { ATTRIBUTE_STAYS, ATTRIBUTE_IS_FILE, ATTRIBUTE_GOES, ELEMENT_GOES };

static enum verdict judge_attribute(const char *list, const xmlAttr *attribute)
{
	const char *name = (const char *)attribute->name, *end = list + strlen(list), *at;
	const size_t len = strlen(name);

	while (!attribute->ns && list < end) {
		size_t n = list_next(&list, end, ' ', &at);
		const char mark = *at, *word = at + (mark == '!' || mark == '<'), *stop = at + n;

		if (strncmp(word, name, len) != 0 || (word + len != stop && word[len] != '='))
			continue;
		if (word + len == stop)
			return mark == '<' ? ATTRIBUTE_IS_FILE : ATTRIBUTE_STAYS;
		if (list_has(word + len + 1, stop, '|', dom_attr(attribute->parent, name)))
			return ATTRIBUTE_STAYS;
		return mark == '!' ? ELEMENT_GOES : ATTRIBUTE_GOES;
	}
	return ATTRIBUTE_GOES;
}

/* ---------------------------------------------------------------- filtering */

static bool element_is_allowed(const struct filter *filter, const struct rule *rule,
			       const xmlNode *node)
{
	bool has_text = false;

	for (const xmlAttr *at = node->properties; at; at = at->next)
		if (judge_attribute(rule->attributes, at) == ELEMENT_GOES)
			return false;
	for (const xmlNode *at = node->children; at; at = at->next)
		has_text |= at->type != XML_ELEMENT_NODE;
	/*
	 * libvirt joins all texts within an element, and a check sees only the first. Variables
	 * with a type have a <source> in place of the text.
	 */
	if ((rule->flags & TEXT) && dom_element(node) &&
	    (has_text || !dom_is(node, "nvram") || !dom_attr(node, "type")))
		return false;
	return !rule->check || rule->check(filter, node);
}

static void filter_attributes(const struct filter *filter, const char *list, xmlNode *node)
{
	xmlAttr *next;

	for (xmlAttr *at = node->properties; at; at = next) {
		enum verdict verdict = judge_attribute(list, at);

		next = at->next;
		if (verdict == ATTRIBUTE_STAYS ||
		    (verdict == ATTRIBUTE_IS_FILE &&
		     may_load(filter, dom_attr(node, (const char *)at->name))))
			continue;
		part_describe_attribute(at, filter->refused);
		buf_append_byte(filter->refused, '\n');
		xmlRemoveProp(at);
	}
}

/*
 * libvirt reads no metadata, but the cluster writes the state of a TPM where its own mark says. It
 * sets that mark again itself. The notes of a run also name files, and no definition has any.
 */
static void filter_metadata(const struct filter *filter, xmlNode *metadata)
{
	static const char of_a_run[] = MEDIUM_NAMESPACE " " DISK_OWNER_NAMESPACE " "
		DOMAIN_METADATA_NAMESPACE " " DOMAIN_OWED_NAMESPACE;
	_cleanup_(freep) char *own =
		mem_printf("/.clusterd/tpm/%s", dom_text(dom_child(metadata->parent, "uuid")));
	xmlNode *next;

	for (xmlNode *at = dom_element(metadata); at; at = next) {
		const char *directory = dom_attr(at, "dir") ?: "", *end = strstr(directory, own);
		const char *space = at->ns && at->ns->href ? (const char *)at->ns->href : "";

		next = dom_element_next(at);
		if (is_among(of_a_run, space) ||
		    (strcmp(space, TPM_NAMESPACE) == 0 &&
		     (!end || strcmp(end, own) != 0 ||
		      !domain_path_on_volume(directory, filter->terms->volumes,
					     filter->terms->volumes_n, NULL))))
			dom_drop(at);
	}
}

/* Without this attribute the guest could write to the node's firmware. */
static void protect_firmware(const struct filter *filter, xmlNode *loader)
{
	if (!*dom_text(loader) || !dom_attr_is(loader, "type", "pflash"))
		return;
	if (dom_attr_is(loader, "readonly", "no"))
		buf_printf(filter->refused, "write access to the firmware %s\n", dom_text(loader));
	dom_set_attr(loader, "readonly", "yes");
}

/* Returns whether the element stays. */
static bool refuse_element(const struct filter *filter, const struct rule *rule, xmlNode *node)
{
	const char *rest;

	part_describe(node, filter->refused);
	rest = rule && rule->instead ? rule->instead(node) : NULL;
	if (rest && !element_is_allowed(filter, rule, node))
		rest = NULL;
	if (rest)
		buf_printf(filter->refused, ": %s", rest);
	buf_append_byte(filter->refused, '\n');
	return rest;
}

/* The parser bounds the depth. */
static void filter_children(const struct filter *filter, xmlNode *parent)
{
	xmlNode *next;

	for (xmlNode *at = dom_element(parent); at; at = next) {
		const struct rule *rule = rule_of(at);

		next = dom_element_next(at);
		if ((!rule || !element_is_allowed(filter, rule, at)) &&
		    !refuse_element(filter, rule, at)) {
			dom_drop(at);
			continue;
		}
		assert(rule);
		filter_attributes(filter, rule->attributes, at);
		if (dom_is(at, "loader"))
			protect_firmware(filter, at);
		if (dom_is(at, "metadata"))
			filter_metadata(filter, at);
		else
			filter_children(filter, at);
	}
}

void allowed_filter_tree(xmlNode *domain, const struct allowed_terms *terms, struct buf *refused)
{
	const struct filter filter = { terms, refused };

	filter_attributes(&filter, "type", domain);
	filter_children(&filter, domain);
	dom_tidy(domain);
}

int allowed_filter(const char *xml, const struct allowed_terms *terms, struct buf *out,
		   struct buf *refused)
{
	_cleanup_(dom_freep) xmlDoc *doc = NULL;

	if (dom_read(xml, strlen(xml), DOMAIN_XML_MAX, &doc, refused) < 0)
		return -EINVAL;
	allowed_filter_tree(xmlDocGetRootElement(doc), terms, refused);
	dom_write(xmlDocGetRootElement(doc), out);
	return 0;
}

void allowed_copy_for_boot(xmlNode *to, const xmlNode *from)
{
	for (const xmlNode *node = dom_element(from); node; node = dom_element_next(node)) {
		const struct rule *rule = rule_of(node);
		xmlNode *last = xmlLastElementChild(to), *copy;
		const char *name = (const char *)node->name;

		if (!rule || !(rule->flags & BOOT))
			continue;
		copy = last ? dom_add_after(last, name) : dom_add_first(to, name);
		for (const xmlAttr *at = node->properties; at; at = at->next)
			if (judge_attribute(rule->attributes, at) == ATTRIBUTE_STAYS)
				dom_set_attr(copy, (const char *)at->name,
					     dom_attr(node, (const char *)at->name));
		if (rule->flags & TEXT)
			dom_set_text(copy, dom_text(node));
		else
			allowed_copy_for_boot(copy, node);
	}
}
