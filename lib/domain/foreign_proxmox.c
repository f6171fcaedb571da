/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Described by Proxmox VE: /etc/pve/qemu-server/100.conf, of lines scsi0: STORAGE:NAME,size=32G. */
#include <errno.h>
#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "domain/definition.h"
#include "domain/device/nic.h"
#include "domain/foreign_vm.h"
#include "domain/key_value.h"

enum { UNITS = 31, MEMORY_MIB_MAX = 64 * 1024 * 1024, VCPUS_MAX = 4096, SOCKETS_MAX = 64 };

static const char *const disk_buses[] = { "virtio", "scsi", "sata", "ide" };

/* STORAGE:NAME, which the "scsi0: Adaptec: reset" of a kernel's log is not. */
static bool names_volume(const struct key_value *lines, const char *value)
{
	_cleanup_(freep) char *first = key_value_part(lines, value, NULL);
	_cleanup_(freep) char *told = key_value_part(lines, value, "file");
	const char *volume = *told ? told : first, *colon = strchr(volume, ':');

	return colon && colon > volume && colon[1] && !strpbrk(volume, " \t");
}

bool foreign_vm_is_proxmox(const char *text)
{
	static const char *const usual[] = { "ostype", "scsihw", "smbios1", "bootdisk", "net0",
					     "scsi0", "virtio0", "sata0", "ide0", "vmgenid" };
	_cleanup_(key_value_free) struct key_value lines = { 0 };
	size_t n = 0;

	key_value_read(text, ':', &lines);
	for (size_t bus = 0; bus < ARRAY_SIZE(disk_buses); bus++)
		for (unsigned i = 0; i < UNITS; i++)
			if (names_volume(&lines, key_value_get(&lines, "%s%u", disk_buses[bus], i)))
				return true;
	for (size_t i = 0; i < ARRAY_SIZE(usual); i++)
		n += *key_value_get(&lines, "%s", usual[i]) != '\0';
	return n >= 2 || (n && *key_value_get(&lines, "memory"));
}

static uint32_t proxmox_number(const struct key_value *lines, const char *key, uint64_t max)
{
	uint64_t number = 1;

	return text_parse_uint(key_value_get(lines, "%s", key), 1, max, &number) < 0
		       ? 1
		       : (uint32_t)number;
}

/* A guest has drivers for what it ran with, and QEMU is the same there. */
static const char *proxmox_disk_bus(const struct key_value *lines, const char *name)
{
	const char *controller = key_value_get(lines, "scsihw");

	if (strncmp(name, "virtio", 6) == 0)
		return "virtio";
	if (strncmp(name, "scsi", 4) == 0)
		return strncmp(controller, "virtio", 6) == 0 ? "scsi" : "sata";
	return strncmp(name, "ide", 3) == 0 ? "ide" : "sata";
}

static int proxmox_read_disk(const struct key_value *lines, const char *name,
			     struct foreign_vm *ret, struct buf *why)
{
	const char *value = key_value_get(lines, "%s", name);
	_cleanup_(freep) char *file = key_value_part(lines, value, NULL);
	_cleanup_(freep) char *media = key_value_part(lines, value, "media");
	_cleanup_(freep) char *told = key_value_part(lines, value, "file");

	/* The image itself tells these. */
	free(key_value_part(lines, value, "size"));
	free(key_value_part(lines, value, "format"));
	if (!*value || (strcmp(file, "none") == 0 && !*media))
		return 0;
	if (strcmp(media, "cdrom") == 0) {
		foreign_vm_say(ret, "its drive %s with %s is left out%s", name, file,
			       strstr(file, "cloudinit") ? ": what cloud-init has already "
							   "configured is kept" : "");
		return 0;
	}
	if (strncmp(name, "scsi", 4) == 0 && strcmp(proxmox_disk_bus(lines, name), "scsi") != 0)
		foreign_vm_say(ret, "its SCSI controller (scsihw) for %s is left out", name);
	return foreign_vm_add_disk(ret, name, *told ? told : file, proxmox_disk_bus(lines, name),
				   why);
}

/* boot: order=scsi0;net0, or bootdisk: scsi0 as it was before. The caller frees it. */
static char *boot_disk(const struct key_value *lines, struct foreign_vm *ret)
{
	_cleanup_(freep) char *order = key_value_part(lines, key_value_get(lines, "boot"), "order");

	for (const char *at = order; *at; at += *at == ';') {
		size_t n = strcspn(at, ";");
		_cleanup_(freep) char *name = mem_strndup(at, n);
		_cleanup_(freep) char *media =
			key_value_part(lines, key_value_get(lines, "%s", name), "media");

		if (strncmp(name, "net", 3) != 0 && strcmp(media, "cdrom") != 0)
			return steal_ptr(name);
		if (strncmp(name, "net", 3) == 0)
			foreign_vm_say(ret,
				       "it will not try to boot from its network card %s first",
				       name);
		at += n;
	}
	return mem_strdup(key_value_get(lines, "bootdisk"));
}

static int proxmox_read_disks(const struct key_value *lines, struct foreign_vm *ret,
			      struct buf *why)
{
	_cleanup_(freep) char *boots = boot_disk(lines, ret);
	int r = *boots ? proxmox_read_disk(lines, boots, ret, why) : 0;

	for (size_t bus = 0; bus < ARRAY_SIZE(disk_buses); bus++)
		for (unsigned i = 0; r == 0 && i < UNITS; i++) {
			_cleanup_(freep) char *name = mem_printf("%s%u", disk_buses[bus], i);

			if (strcmp(name, boots) != 0)
				r = proxmox_read_disk(lines, name, ret, why);
		}
	return r;
}

/* Those that QEMU has under the same name; the others there are kinds of e1000. */
static const char *model_of(const char *name)
{
	static const char *const models[] = { "virtio", "e1000e", "rtl8139", "vmxnet3", "ne2k_pci",
					      "pcnet",	"i82551", "i82557b", "i82559er" };

	for (size_t m = 0; m < ARRAY_SIZE(models); m++)
		if (strcmp(name, models[m]) == 0)
			return models[m];
	return "e1000";
}

/* mtu=1 stands for the MTU of the source host's bridge, which is not known here. */
static void read_nic_tuning(const struct key_value *lines, const char *value,
			    struct foreign_vm *ret)
{
	static const char *const keys[] = { "queues", "mtu" };
	struct foreign_vm_nic *nic = &ret->nics[ret->nics_n - 1];
	struct nic_settings settings = { 0 };
	char why[DOMAIN_WHY_SIZE];

	for (size_t i = 0; i < ARRAY_SIZE(keys); i++) {
		_cleanup_(freep) char *text = key_value_part(lines, value, keys[i]);

		if (*text && strcmp(text, "0") != 0 &&
		    nic_settings_take(&settings, keys[i], text, why, sizeof(why)) < 0)
			foreign_vm_say(ret,
				       "%s=%.20s of its network card on %s is left out: set a "
				       "value with clusterctl vm nic set",
				       keys[i], text, nic->network);
	}
	nic->queues = settings.queues;
	nic->mtu = settings.mtu;
}

/*
 * virtio=BC:24:11:2E:C5:B1,bridge=vmbr0,tag=10; by other tools also virtio,macaddr=BC:24:...
 * and model=virtio,macaddr=BC:24:...
 */
static int read_nic(const struct key_value *lines, const char *value, struct foreign_vm *ret,
		    struct buf *why)
{
	_cleanup_(freep) char *first = key_value_part(lines, value, NULL);
	_cleanup_(freep) char *bridge = key_value_part(lines, value, "bridge");
	_cleanup_(freep) char *tag = key_value_part(lines, value, "tag");
	_cleanup_(freep) char *down = key_value_part(lines, value, "link_down");
	_cleanup_(freep) char *told = key_value_part(lines, value, "model");
	_cleanup_(freep) char *mac = key_value_part(lines, value, "macaddr");
	_cleanup_(freep) char *trunks = key_value_part(lines, value, "trunks");
	_cleanup_(freep) char *model = mem_strndup(first, strcspn(first, "="));
	int r;

	if (!*mac && !*told && strchr(first, '=')) {
		free(mac);
		mac = mem_strdup(strchr(first, '=') + 1);
	}
	r = foreign_vm_add_nic(ret, mac, bridge, model_of(*told ? told : model), why);
	if (r == 0)
		ret->nics[ret->nics_n - 1].unplugged = key_value_is_on(down);
	if (r == 0 && *tag)
		ret->nics[ret->nics_n - 1].vlan = steal_ptr(tag);
	if (r == 0 && strcmp(*told ? told : model, "virtio") == 0)
		read_nic_tuning(lines, value, ret);
	if (r == 0 && *trunks)
		foreign_vm_say(ret,
			       "its network card on %s gets all VLANs of the bridge, not only %s",
			       bridge, trunks);
	return r;
}

static int read_nics(const struct key_value *lines, struct foreign_vm *ret, struct buf *why)
{
	/* net0 is ens18 in a machine pc. Later cards, and those of a q35, are behind bridges. */
	enum { FIRST_SLOT = 18, ON_FIRST_BUS = 6 };
	int r = 0;

	for (unsigned i = 0; r == 0 && i < UNITS; i++) {
		if (!*key_value_get(lines, "net%u", i))
			continue;
		r = read_nic(lines, key_value_get(lines, "net%u", i), ret, why);
		if (r == 0 && i < ON_FIRST_BUS && strcmp(ret->machine, "pc") == 0)
			ret->nics[ret->nics_n - 1].pci_slot = FIRST_SLOT + i;
	}
	return r;
}

static void tell_rest(const struct key_value *lines, struct foreign_vm *ret)
{
	_cleanup_(buf_free) struct buf unread = { 0 };
	static const struct {
		const char *key, *what;
	} parts[] = {
		{ "hostpci0", "a PCI device of the source host (hostpci0)" },
		{ "usb0", "a USB device of the source host (usb0)" },
		{ "args", "its list of custom QEMU options (args)" },
		{ "hookscript", "its hook script" },
		{ "affinity", "its CPU pinning" },
		{ "virtiofs0", "a directory shared with the source host (virtiofs0)" },
		{ "parent", "the list of its snapshots" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
		if (*key_value_get(lines, "%s", parts[i].key))
			foreign_vm_say(ret, "%s is left out", parts[i].what);
	if (*key_value_get(lines, "tpmstate0"))
		foreign_vm_say(ret,
			       "its TPM and the TPM's contents are left out: if the guest uses "
			       "disk encryption, have the recovery key ready");
	if (*key_value_get(lines, "efidisk0"))
		foreign_vm_tell_variables(ret);
	if (strstr(key_value_get(lines, "efidisk0"), "pre-enrolled-keys=1"))
		foreign_vm_say(ret, "secure boot is off");
	key_value_unread(lines, &unread);
	foreign_vm_tell_unused(ret, &unread);
}

static void proxmox_read_uuid(const struct key_value *lines, struct foreign_vm *ret)
{
	_cleanup_(freep) char *uuid =
		key_value_part(lines, key_value_get(lines, "smbios1"), "uuid");

	foreign_vm_set_uuid(ret, uuid);
}

/* The main part of a value may stand first, without its name. The caller frees it. */
static char *main_part(const struct key_value *lines, const char *key, const char *name)
{
	const char *value = key_value_get(lines, "%s", key);

	return key_value_part(lines, value, memchr(value, '=', strcspn(value, ",")) ? name : NULL);
}

int foreign_vm_proxmox(const char *text, struct foreign_vm *ret, struct buf *why)
{
	_cleanup_(key_value_free) struct key_value lines = { 0 };
	struct foreign_vm described = { 0 };
	_cleanup_(freep) char *memory = NULL, *machine = NULL;
	const char *arch;
	int r;

	key_value_read(text, ':', &lines);
	if (strcmp(key_value_get(&lines, "lock"), "suspended") == 0)
		return foreign_vm_is_suspended(why);
	arch = key_value_get(&lines, "arch");
	if (*arch && strcmp(arch, "x86_64") != 0)
		return foreign_vm_is_not_x86(arch, why);
	memory = main_part(&lines, "memory", "current");
	machine = main_part(&lines, "machine", "type");
	if (text_parse_uint(memory, 1, MEMORY_MIB_MAX, &described.memory_mib) < 0)
		described.memory_mib = 512;	/* which is what it has there if it is not told */
	described.name = mem_strdup(key_value_get(&lines, "name"));
	proxmox_read_uuid(&lines, &described);
	described.cores = proxmox_number(&lines, "cores", VCPUS_MAX);
	described.vcpus = described.cores * proxmox_number(&lines, "sockets", SOCKETS_MAX);
	described.uefi = strcmp(key_value_get(&lines, "bios"), "ovmf") == 0;
	described.bios = !described.uefi;
	described.machine = strstr(machine, "q35") ? "q35" : "pc";
	r = proxmox_read_disks(&lines, &described, why);
	if (r == 0)
		r = read_nics(&lines, &described, why);
	if (*text == '#')
		foreign_vm_say(&described, "its notes are left out");
	tell_rest(&lines, &described);
	if (r == 0)
		*ret = described;
	else
		foreign_vm_free(&described);
	return r == 0 ? 0 : -EINVAL;
}
