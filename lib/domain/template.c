/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The QEMU command line of such a VM was compared with the one that qemu-server of Proxmox VE 9
 * makes. Both have paravirtual spinlocks, free page reporting, direct I/O, a tablet, VGA, and no
 * suspend to memory. They differ as follows:
 *
 * | Proxmox VE                 | here                                                          |
 * |----------------------------|---------------------------------------------------------------|
 * | a fixed CPU model, enforce | The cluster chooses the model, and libvirt checks the result. |
 * | i440fx                     | q35 has PCI Express, which UEFI and passed devices expect.    |
 * | virtio-scsi, and an I/O    | virtio-blk has the shorter path. One I/O thread keeps all     |
 * | thread only on request     | disks away from QEMU's main loop, which also runs migrations. |
 * | aio=io_uring               | QEMU's threads work on every storage; disks whose space is    |
 * |                            | reserved get io='native' (edit.c).                            |
 * | detect-zeroes=unmap        | It scans each write. A guest gives space back by discard.     |
 * | rx_queue_size=1024         | Nothing was measured that would justify the larger ring.      |
 * | hpet=off for Linux         | Linux uses kvm-clock and the timer of its APIC in any case.   |
 * | vmgenid for all guests     | Only Windows gets one, whose domain controllers depend on it. |
 * | no suspend to disk         | A guest that hibernates powers off, which harms no migration. |
 * | -no-shutdown, boot menu    | libvirt follows the guest's end, and a menu delays failovers. |
 * | cores in one socket        | Only Windows limits its sockets. Single cores can be added    |
 * |                            | while the guest runs.                                         |
 * | hv_reset                   | QEMU does not recommend that way of rebooting to Windows.     |
 * | hv_evmcs for Windows 11    | It serves only Hyper-V inside the guest, and only on Intel.   |
 */
#include "domain/template.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "domain/device/choice.h"
#include "domain/device/vlans.h"
#include "domain/edit.h"
#include "domain/hyperv.h"

enum { LETTERS = 26 };

static const char *template_disk_bus(const struct vm_template *spec, size_t disk)
{
	return spec->buses[disk] ? spec->buses[disk] : spec->virtio ? "virtio" : "sata";
}

/* The first letter of its name: "sda", also of SATA. */
static char letter_of(const struct vm_template *spec, size_t disk)
{
	const char *bus = template_disk_bus(spec, disk);

	return strcmp(bus, "virtio") == 0 ? 'v' : strcmp(bus, "ide") == 0 ? 'h' : 's';
}

void template_target(const struct vm_template *spec, size_t disk, char ret[FRESH_TARGET_SIZE])
{
	int before = 0;

	assert(disk < FRESH_DISKS_MAX);
	for (size_t i = 0; i < disk; i++)
		before += letter_of(spec, i) == letter_of(spec, disk);
	/* sdz is followed by sdaa. */
	if (before < LETTERS)
		snprintf(ret, FRESH_TARGET_SIZE, "%cd%c", letter_of(spec, disk), 'a' + before);
	else
		snprintf(ret, FRESH_TARGET_SIZE, "%cd%c%c", letter_of(spec, disk),
			 'a' + before / LETTERS - 1, 'a' + before % LETTERS);
}

/* As the value of an attribute, or as a text. */
static void xml_put_escaped(struct buf *out, const char *before, const char *text,
			    const char *after)
{
	buf_append_str(out, before);
	for (; *text; text++) {
		if (*text == '&')
			buf_append_str(out, "&amp;");
		else if (*text == '<')
			buf_append_str(out, "&lt;");
		else if (*text == '\'')
			buf_append_str(out, "&apos;");
		else
			buf_append_byte(out, (uint8_t)*text);
	}
	buf_append_str(out, after);
}

static void put_vlans(const struct vm_template *spec, struct buf *out)
{
	_cleanup_(buf_free) struct buf cards = { 0 };

	for (size_t i = 0; i < spec->nics_n; i++)
		if (spec->nics[i].vlan)
			buf_printf(&cards, "%s%s=%" PRIu32, cards.len ? " " : "", spec->nics[i].mac,
				   spec->nics[i].vlan);
	if (cards.len)
		xml_put_escaped(out,
				"  <metadata>\n    <" VLANS_PREFIX ":vlans xmlns:" VLANS_PREFIX
				"='" VLANS_NAMESPACE "' cards='",
				buf_str(&cards), "'/>\n  </metadata>\n");
}

static void put_machine(const struct vm_template *spec, struct buf *out)
{
	buf_printf(out, "<domain type='%s'>\n", spec->kvm ? "kvm" : "qemu");
	xml_put_escaped(out, "  <name>", spec->name, "</name>\n");
	if (spec->uuid && *spec->uuid)
		xml_put_escaped(out, "  <uuid>", spec->uuid, "</uuid>\n");
	put_vlans(spec, out);
	if (spec->genid)
		buf_append_str(out, "  <genid/>\n");
	/* virt-v2v reads it, too, and takes every unit for this one. */
	buf_printf(out, "  <memory unit='KiB'>%" PRIu64 "</memory>\n", spec->memory_mib * 1024);
	buf_printf(out, "  <vcpu>%" PRIu32 "</vcpu>\n", spec->vcpus);
	buf_append_str(out, "  <iothreads>1</iothreads>\n");
	buf_printf(out, "  <os%s>\n", spec->nvram ? " firmware='efi'" : "");
	buf_printf(out, "    <type arch='x86_64' machine='%s'>hvm</type>\n",
		   spec->machine ? spec->machine : "q35");
	/* Without secure boot everything starts that did where it comes from. */
	if (spec->nvram) {
		buf_append_str(out, "    <firmware>\n");
		if (spec->secure)
			buf_append_str(out,
				       "      <feature enabled='yes' name='enrolled-keys'/>\n");
		buf_printf(out, "      <feature enabled='%s' name='secure-boot'/>\n",
			   spec->secure ? "yes" : "no");
		buf_append_str(out, "    </firmware>\n");
		xml_put_escaped(out, "    <nvram>", spec->nvram, "</nvram>\n");
	}
	/* By kind, for disks that are added later. */
	if (spec->disks_n == 0)
		buf_append_str(out, "    <boot dev='hd'/>\n"
				    "    <boot dev='cdrom'/>\n"
				    "    <boot dev='network'/>\n");
	buf_append_str(out, "  </os>\n"
			    "  <features>\n"
			    "    <acpi/>\n"
			    "    <apic/>\n");
	if (spec->windows)
		buf_append_str(out, hyperv_features(spec->kvm));
	else if (spec->kvm) /* A vCPU then sleeps, instead of spinning for one that is preempted. */
		buf_append_str(out, "    <pvspinlock state='on'/>\n");
	if (spec->secure)
		buf_append_str(out, "    <smm state='on'/>\n");
	if (spec->vcpus > HARDWARE_PLAIN_VCPUS)
		buf_append_str(out, "    <ioapic driver='qemu'/>\n");
	buf_append_str(out, "  </features>\n");
	/* A Windows for desktops uses no more than two processors, with all their cores. */
	if (spec->cores > 1 && spec->vcpus % spec->cores == 0)
		buf_printf(out,
			   "  <cpu>\n"
			   "    <topology sockets='%" PRIu32 "' cores='%" PRIu32 "' threads='1'/>\n"
			   "  </cpu>\n",
			   spec->vcpus / spec->cores, spec->cores);
	if (spec->windows)
		buf_append_str(out, hyperv_clock(spec->kvm));
	/* A guest that sleeps serves nobody, and cannot be moved. */
	buf_append_str(out, "  <pm>\n"
			    "    <suspend-to-mem enabled='no'/>\n"
			    "  </pm>\n");
}

static void put_disk(const struct vm_template *spec, size_t disk, struct buf *out)
{
	char target[FRESH_TARGET_SIZE];

	template_target(spec, disk, target);
	buf_append_str(out, "    <disk type='file' device='disk'>\n");
	buf_printf(out, "      <driver name='qemu' type='%s' cache='none'%s%s/>\n",
		   spec->disks[disk].format, spec->discard ? " discard='unmap'" : "",
		   letter_of(spec, disk) == 'v' ? " iothread='1'" : "");
	xml_put_escaped(out, "      <source file='", spec->disks[disk].path, "'/>\n");
	buf_printf(out, "      <target dev='%s' bus='%s'/>\n", target,
		   template_disk_bus(spec, disk));
	if (disk == spec->boot_disk || spec->boots_any)
		buf_printf(out, "      <boot order='%zu'/>\n",
			   disk == spec->boot_disk ? 1 : disk + 1 + (disk < spec->boot_disk));
	buf_append_str(out, "    </disk>\n");
}

/* image NULL: the drive is empty. */
static void put_drive(const char *image, const char *target, struct buf *out)
{
	buf_append_str(out, "    <disk type='file' device='cdrom'>\n"
			    "      <driver name='qemu' type='raw'/>\n");
	if (image)
		xml_put_escaped(out, "      <source file='", image, "'/>\n");
	buf_printf(out,
		   "      <target dev='%s' bus='sata'/>\n"
		   "      <readonly/>\n"
		   "    </disk>\n",
		   target);
}

/* A Windows always has a drive: disks that are added later join it on SATA. */
static void put_drives(const struct vm_template *spec, struct buf *out)
{
	if (spec->cdrom || (spec->windows && spec->disks_n == 0))
		put_drive(spec->cdrom, "sda", out);
	if (spec->drivers)
		put_drive(spec->drivers, "sdb", out);
}

/* Devices for a guest that knows virtio, or may learn it: its agent, and good random numbers. */
static void put_helpers(const struct vm_template *spec, struct buf *out)
{
	if (spec->virtio || spec->genid)
		buf_append_str(out, "    <channel type='unix'>\n"
				    "      <target type='virtio' name='org.qemu.guest_agent.0'/>\n"
				    "    </channel>\n");
	if (spec->virtio)
		buf_append_str(out, "    <rng model='virtio'>\n"
				    "      <backend model='random'>/dev/urandom</backend>\n"
				    "    </rng>\n");
	if (spec->secure)
		buf_append_str(out, "    <tpm model='tpm-crb'>\n"
				    "      <backend type='emulator' version='2.0' "
				    "persistent_state='yes'/>\n"
				    "    </tpm>\n");
}

static void put_nic(const struct vm_template *spec, const struct template_nic *nic,
		    struct buf *out)
{
	const char *usual = choice_nic_model(NULL, &(struct choice){ !spec->virtio }, NULL);

	buf_append_str(out, "    <interface type='bridge'>\n");
	if (nic->mac && *nic->mac)
		xml_put_escaped(out, "      <mac address='", nic->mac, "'/>\n");
	xml_put_escaped(out, "      <source bridge='", nic->bridge, "'/>\n");
	buf_printf(out, "      <model type='%s'/>\n", nic->model ? nic->model : usual);
	if (nic->queues)
		buf_printf(out, "      <driver queues='%u'/>\n", (unsigned)nic->queues);
	if (nic->mtu)
		buf_printf(out, "      <mtu size='%u'/>\n", (unsigned)nic->mtu);
	if (nic->unplugged)
		buf_append_str(out, "      <link state='down'/>\n");
	if (nic->pci_slot)
		buf_printf(out, "      <address type='pci' bus='0' slot='%u'/>\n", nic->pci_slot);
	buf_append_str(out, "    </interface>\n");
}

static void put_network(const struct vm_template *spec, struct buf *out)
{
	if (spec->bridge)
		put_nic(spec, &(struct template_nic){ .bridge = spec->bridge }, out);
	for (size_t i = 0; i < spec->nics_n; i++)
		put_nic(spec, &spec->nics[i], out);
}

/* Else libvirt takes one that few guests have a driver for. */
static void put_controllers(const struct vm_template *spec, struct buf *out)
{
	for (size_t i = 0; i < spec->disks_n; i++)
		if (strcmp(template_disk_bus(spec, i), "scsi") == 0) {
			buf_append_str(out, "    <controller type='scsi' model='virtio-scsi'>\n"
					    "      <driver iothread='1'/>\n"
					    "    </controller>\n");
			return;
		}
}

void template_write(const struct vm_template *spec, struct buf *out)
{
	put_machine(spec, out);
	buf_append_str(out, "  <devices>\n");
	for (size_t i = 0; i < spec->disks_n; i++)
		put_disk(spec, i, out);
	put_drives(spec, out);
	put_controllers(spec, out);
	put_network(spec, out);
	put_helpers(spec, out);
	if (spec->vcpus > HARDWARE_PLAIN_VCPUS)
		buf_append_str(out, "    <iommu model='intel'>\n"
				    "      <driver intremap='on' eim='on'/>\n"
				    "    </iommu>\n");
	/* Memory that the guest has freed returns to the node, and is not migrated or saved. */
	buf_append_str(out, "    <memballoon model='virtio' freePageReporting='on'/>\n");
	/* A serial console for vm console; a screen, and a pointer that finds its place on it. */
	buf_append_str(out, "    <serial type='pty'/>\n"
			    "    <input type='tablet' bus='usb'/>\n"
			    "    <graphics type='vnc' autoport='yes'/>\n"
			    "    <video>\n"
			    "      <model type='vga'/>\n"
			    "    </video>\n"
			    "  </devices>\n"
			    "</domain>\n");
}
