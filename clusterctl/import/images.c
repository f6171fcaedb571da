/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm import of disk images: they come without a machine, so one is made around them.
 *
 * It cannot be seen from outside whether the guest has virtio drivers. virt-v2v looks inside and
 * installs them; without it the guest gets disks and a network card that every system knows.
 */
#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/cli/subprocess.h"
#include "clusterctl/client/arguments.h"
#include "clusterctl/client/job.h"
#include "clusterctl/import/admission.h"
#include "clusterctl/import/import.h"
#include "clusterctl/import/overlays.h"
#include "clusterctl/import/virt_v2v.h"
#include "clusterctl/import/windows.h"
#include "clusterctl/vm/discard.h"
#include "clusterctl/vm/identity.h"
#include "domain/definition.h"
#include "domain/device/boot_order.h"
#include "domain/foreign_vm.h"
#include "domain/template.h"
#include "image/qemu_img.h"
#include "wire/limits.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* ---- what is asked for ---- */

static bool guest_read_size(const struct import *import, const struct import_told *told,
			    struct vm_template *spec, struct ctl_error *ret_error)
{
	if (told) {
		spec->memory_mib = told->described->memory_mib;
		spec->vcpus = told->described->vcpus;
		spec->cores = cli_has(import->call, "vcpus") ? 0 : told->described->cores;
	}
	if (!import_read_size(import, "vcpus", spec, ret_error))
		return false;
	arguments_warn_vcpus(import->nodes, spec->vcpus);
	return true;
}

static bool guest_read_name(struct import *import, const struct import_told *told,
			    struct ctl_error *ret_error)
{
	import->name = told ? told->name : cli_value(import->call, "name");
	if (import->name)
		return import_name_fits(import->name, ret_error);
	/* If the file's name was mistyped, do not ask for a name of the VM. */
	if (access(cli_word(import->call, 0), F_OK) < 0)
		*ret_error = ctl_error_input(EXIT_FAILED, cli_word(import->call, 0), "%s: %s",
					     cli_word(import->call, 0), strerror(errno));
	else
		*ret_error = ctl_error_input(EXIT_USAGE, "--name",
					     "disk images do not contain a VM name: specify one "
					     "with --name NAME");
	return false;
}

/* ---- images ---- */

/* Each on the bus for which the guest has drivers, if that is known and is none of VMware. */
static bool read_told(struct import *import, const struct import_told *told,
		      struct vm_template *spec, const char *format, struct ctl_error *ret_error)
{
	const struct foreign_vm *described = told->described;
	bool is_q35 = !described->machine || strcmp(described->machine, "q35") == 0;

	for (size_t i = 0; i < described->disks_n; i++) {
		const struct import_files *disk = &told->disks[i];
		const char *bus = described->disks[i].bus;
		char target[FRESH_TARGET_SIZE];
		bool ok = true;

		if (!cli_has(import->call, "bus"))
			spec->buses[i] = bus && strcmp(bus, "ide") == 0 && is_q35 ? "sata" : bus;
		template_target(spec, i, target);
		if (import->bring)
			import_add_brought(import, target, disk->path);
		else if (described->disks[i].packed && !disk->size)
			ok = import_add_unpacked(import, target, disk->path, format, ret_error);
		else
			ok = import_add_part(import, target, disk, format, ret_error);
		if (!ok)
			return false;
	}
	spec->disks_n = described->disks_n;
	spec->boots_any = described->boots_any;
	/* A guest with virtio for its disks can use the other virtio devices. */
	spec->virtio |= spec->buses[0] && (strcmp(spec->buses[0], "virtio") == 0 ||
					   strcmp(spec->buses[0], "scsi") == 0);
	return true;
}

static bool read_images(struct import *import, struct vm_template *spec, const char *format,
			struct ctl_error *ret_error)
{
	const char *path;
	size_t n = 0;

	for (; (path = cli_word(import->call, n)) != NULL; n++) {
		char target[FRESH_TARGET_SIZE];

		if (n == FRESH_DISKS_MAX) {
			*ret_error = ctl_error_make(EXIT_FAILED, "limit",
						    "a VM can be created from at most %d images",
						    FRESH_DISKS_MAX);
			return false;
		}
		template_target(spec, n, target);
		if (!import_add_unpacked(import, target, path, format, ret_error))
			return false;
	}
	spec->disks_n = n;
	return true;
}

/* A BIOS tries only one disk, so the first with a boot loader has to lead the boot order. */
static bool find_boot_disk(const struct import *import, struct vm_template *spec,
			   struct buf *ret_head, struct ctl_error *ret_error)
{
	for (size_t i = 0; i < (spec->boots_any ? spec->disks_n : 1); i++) {
		_cleanup_(buf_free) struct buf head = { 0 }, why = { 0 };

		if (image_head(&import->copies[i].image, &head, &why) < 0)
			return CTL_REFUSE(ret_error, "invalid", "%s: %s",
					  import->copies[i].image.path, buf_str(&why));
		if (i > 0 && !image_can_boot(head.data, head.len))
			continue;
		spec->boot_disk = i;
		buf_reset(ret_head);
		buf_append(ret_head, head.data, head.len);
		if (image_can_boot(head.data, head.len))
			break;
	}
	if (spec->boot_disk)
		ctl_say("The VM boots from %s, which is its first disk with a boot loader",
			import->copies[spec->boot_disk].what);
	return true;
}

/* What is on the disk that it boots from. firmware: the one asked for; NULL: as it needs. */
static bool look_at_disk(const struct import *import, struct vm_template *spec,
			 const char *firmware, struct v2v_guest *ret, struct ctl_error *ret_error)
{
	_cleanup_(buf_free) struct buf head = { 0 };

	if (!find_boot_disk(import, spec, &head, ret_error))
		return false;
	ret->windows = image_has_windows(head.data, head.len);
	ret->uefi = firmware ? strcmp(firmware, "uefi") == 0
			     : image_wants_uefi(head.data, head.len);
	if (!firmware)
		ctl_say("The VM boots with %s, to match its %s disk; use --firmware %s to "
			"override this",
			ret->uefi ? "UEFI" : "BIOS", spec->boot_disk ? "boot" : "first",
			ret->uefi ? "bios" : "uefi");
	return true;
}

/* The machine around the disks as they will be or, for virt-v2v, as they are now. */
static char *write_machine(struct import *import, struct vm_template *spec, bool as_they_are)
{
	struct template_disk disks[FRESH_DISKS_MAX];
	char *paths[FRESH_DISKS_MAX];
	struct buf xml = { 0 };

	for (size_t i = 0; i < spec->disks_n; i++) {
		const struct import_copy *copy = &import->copies[i];

		const char *path = copy->overlay ? copy->overlay : copy->image.path;
		const char *format = copy->overlay ? "qcow2" : copy->image.format;

		paths[i] = as_they_are ? mem_strdup(path) : import_place(import, copy->file);
		disks[i] = (struct template_disk){ paths[i], as_they_are ? format : copy->format };
	}
	spec->disks = disks;
	spec->discard = !as_they_are && discard_suits_sparse(import->volume);
	template_write(spec, &xml);
	spec->disks = NULL;
	for (size_t i = 0; i < spec->disks_n; i++)
		free(paths[i]);
	return buf_steal_str(&xml);
}

/* ---- virt-v2v ---- */

struct guest {
	struct import import; /* first, so that convert() finds the rest */
	struct vm_template spec;
	struct template_nic nics[DESCRIBED_NICS_MAX];
	char macs[DESCRIBED_NICS_MAX][DOMAIN_MAC_SIZE]; /* new ones, of cards in a VLAN */
};

static bool guest_write_file(const char *path, const char *text, struct ctl_error *ret_error)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	bool ok = fd >= 0 && write(fd, text, strlen(text)) == (ssize_t)strlen(text);

	if (!ok)
		*ret_error =
			ctl_error_make(EXIT_FAILED, "invalid", "%s: %s", path, strerror(errno));
	if (fd >= 0)
		close(fd);
	return ok;
}

/* virt-v2v keeps the order of the disks, but gives them other targets and its own boot order. */
static bool lead_boot_order(struct import *import, const char *target, struct ctl_error *ret_error)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	_cleanup_(freep) char *order = mem_printf("%s,disk", target);
	char why[DOMAIN_WHY_SIZE];
	struct buf xml = { 0 };

	if (domain_edit_read(import->xml, strlen(import->xml), &hardware, why, sizeof(why)) < 0 ||
	    domain_boot_order_set(hardware, order, why, sizeof(why)) < 0)
		return CTL_REFUSE(ret_error, "invalid", "cannot use the definition that %s "
				  "created: %s", virt_v2v, why);
	domain_edit_write(hardware, &xml);
	free(import->xml);
	import->xml = buf_steal_str(&xml);
	return true;
}

/* The definition that it wrote knows which devices the guest has drivers for now. */
static bool take_definition(struct import *import, const char *directory,
			    struct ctl_error *ret_error)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s.xml", directory, import->name);
	_cleanup_(domain_import_freep) struct foreign *foreign = NULL;
	_cleanup_(buf_free) struct buf xml = { 0 }, said = { 0 }, text = { 0 };
	_cleanup_(json_decrefp) json_t *files = json_object();
	const char *bridge = import_asked_bridge(import);
	const struct vm_template *spec = &((struct guest *)import)->spec;
	const struct import_target nowhere = { 0 };
	char why[DOMAIN_WHY_SIZE] = "it cannot be read";
	_cleanup_(freep) char *boot_target = NULL;
	struct import_disk disk;
	size_t at = 0;

	if (arguments_read_text(path, DOMAIN_XML_MAX, &xml) < 0 ||
	    domain_import_read(buf_str(&xml), xml.len, &foreign, why, sizeof(why)) < 0) {
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid",
					    "cannot use the definition that %s created: %s",
					    virt_v2v, why);
		return false;
	}
	if (spec->uuid)
		domain_import_set_uuid(foreign, spec->uuid);
	if (bridge)
		domain_import_set_bridge(foreign, bridge);
	for (size_t i = 0; i < spec->nics_n; i++) {
		if (spec->nics[i].unplugged)
			domain_import_unplug_nic(foreign, i);
		domain_import_set_vlan(foreign, spec->nics[i].mac, spec->nics[i].vlan);
		domain_import_tune_nic(foreign, i, spec->nics[i].queues, spec->nics[i].mtu);
	}
	for (size_t i = 0; domain_import_stray_disk(foreign, &nowhere, &at, &disk); i++) {
		_cleanup_(freep) char *target = mem_strdup(disk.target);
		_cleanup_(freep) char *format = mem_strdup(disk.format);
		const char *slash = strrchr(disk.path, '/');
		_cleanup_(freep) char *place = import_place(import, slash ? slash + 1 : "");

		domain_import_move_disk(foreign, target, place, format);
		json_object_set_new(files, place, json_string(*format ? format : "raw"));
		if (spec->boots_any && i == spec->boot_disk)
			boot_target = steal_ptr(target);
	}
	if (domain_import_stray_nvram(foreign, &nowhere)) {
		_cleanup_(freep) char *place = import_place(import, "nvram.raw");

		domain_import_move_nvram(foreign, place, false);
		json_object_set_new(files, place, json_string("raw"));
	}
	domain_import_adapt(foreign, &import->home, &said);
	if (!spec->kvm)
		domain_import_emulate(foreign);
	if (spec->windows)
		domain_import_suit_windows(foreign);
	domain_import_write(foreign, &text);
	free(import->xml);
	import->xml = buf_steal_str(&text);
	if (boot_target && !lead_boot_order(import, boot_target, ret_error))
		return false;
	discard_offer_to_copies(import->volume, import_directory(import), &import->xml);
	/* The original is the program's own work, so there is nothing to compare it with. */
	return admission_run(import, &(struct admission){ ADMISSION_IMPORT, "", .files = files },
			     ret_error);
}

/*
 * virt-v2v has but a path and a format for each image. Where those do not say it all, it gets an
 * image without data of its own that does.
 */
static bool lay_over(struct import *import, const char *directory, struct ctl_error *ret_error)
{
	for (size_t i = 0; i < import->copies_n; i++) {
		struct import_copy *copy = &import->copies[i];
		_cleanup_(subprocess_free) struct subprocess tool = { 0 };
		_cleanup_(freep) char *why = NULL;
		int r;

		if (!copy->image.spelled)
			continue;
		copy->overlay = mem_printf("%s/%s.source", directory, copy->file);
		qemu_img_create_overlay(&tool.words, QEMU_IMG_SEARCHED, copy->overlay,
					copy->image.spelled, copy->image.format);
		r = subprocess_run(&tool);
		if (r == 0)
			continue;
		why = subprocess_why(&tool, r);
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "cannot import %s: %s",
					    copy->image.path, why);
		return false;
	}
	return true;
}

static void remove_overlays(const struct import *import)
{
	for (size_t i = 0; i < import->copies_n; i++)
		if (import->copies[i].overlay)
			unlink(import->copies[i].overlay);
}

/*
 * virt-v2v reads the images, puts drivers into the guest, and writes disks and a definition. Its
 * output is for people, and goes to stderr as it is.
 */
static bool convert_guest(struct import *import, const char *directory, struct ctl_error *ret_error)
{
	struct guest *guest = (struct guest *)import;
	_cleanup_(freep) char *source = mem_printf("%s/source.xml", directory);
	_cleanup_(freep) char *machine = NULL;
	_cleanup_(subprocess_free) struct subprocess tool = {
		.talks = true, .directory = import->copies[0].image.directory
	};
	_cleanup_(freep) char *why = NULL;
	int r;

	if (!lay_over(import, directory, ret_error))
		return false;
	machine = write_machine(import, &guest->spec, true);
	if (!guest_write_file(source, machine, ret_error))
		return false;
	argv_add_all(&tool.words, virt_v2v, "-i", "libvirtxml", source, "-o", "local", "-os",
		     directory, "-of", import->copies[0].format, "-on", import->name, NULL);
	job_step(0, "converting the guest with virt-v2v");
	r = subprocess_run(&tool);
	unlink(source);
	remove_overlays(import);
	if (r == 0)
		return take_definition(import, directory, ret_error);
	why = subprocess_why(&tool, r);
	*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "cannot import %s: %s%s",
				    import->name, why,
				    r == -EINTR ? "" : "; use --bus sata to import the guest "
						       "without conversion");
	return false;
}

/* ---- the whole ---- */

/* Whether virt-v2v can have it, and what becomes of it if not. */
static bool is_converted(const struct v2v_guest *guest)
{
	_cleanup_(buf_free) struct buf lacking = { 0 };
	bool able = !v2v_lacks(guest, &lacking);

	if (able)
		ctl_say("%s installs virtio drivers in the guest; use --bus sata to leave the "
			"guest unchanged",
			virt_v2v);
	else
		ctl_say("The VM's disks use SATA, which every operating system can boot from. "
			"Virtio is faster, and %s could install the drivers, but this node lacks: "
			"%s%s",
			virt_v2v, buf_str(&lacking),
			guest->windows ? "" : ". Most Linux guests already have the drivers: use "
					      "--bus virtio");
	return able;
}

/* Keeps the identity that another hypervisor states, unless another VM has it. */
static bool take_identity(struct guest *guest, const struct import_told *told,
			  struct ctl_error *ret_error)
{
	struct import *import = &guest->import;

	if (!told)
		return true;
	if ((*told->described->uuid || guest->spec.nics_n) &&
	    !import_ask_vms(import, ret_error))
		return false;
	for (size_t i = 0; i < guest->spec.nics_n; i++) {
		struct template_nic *nic = &guest->nics[i];

		if (identity_keeps_mac(import->vms, nic->mac) && *nic->mac)
			continue;
		if (nic->vlan)
			identity_new_mac(import->vms, NULL, import->name, guest->macs[i]);
		nic->mac = guest->macs[i];
	}
	if (!*told->described->uuid)
		ctl_say("- its machine UUID is unknown, so it gets a new one: Windows and other "
			"licensed software may have to be activated again");
	else if (identity_keeps_uuid(import->vms, told->described->uuid))
		guest->spec.uuid = told->described->uuid;
	return true;
}

static void say_no_nic(const struct import *import)
{
	_cleanup_(freep) char *bridges = import_bridges(import);

	if (*bridges)
		ctl_say("The VM gets no network card: add one with --network BRIDGE; available "
			"bridges: %s",
			bridges);
	else
		ctl_say("The VM gets no network card: no node has a bridge for guests. %s; then "
			"run clusterctl vm nic add %s bridge=BRIDGE",
			import_bridge_page, import->name);
}

/* Adds the cards with the addresses by which the network knows the guest. */
static void add_nics(struct guest *guest, const struct import_told *told)
{
	size_t n = 0;

	for (size_t i = 0; told && i < told->described->nics_n; i++)
		if (told->bridges[i])
			guest->nics[n++] = (struct template_nic){
				told->bridges[i], told->described->nics[i].mac,
				told->described->nics[i].model, told->described->nics[i].unplugged,
				guest->import.bring ? told->described->nics[i].pci_slot : 0,
				told->vlans[i], told->described->nics[i].queues,
				told->described->nics[i].mtu
			};
	guest->spec.nics = guest->nics;
	guest->spec.nics_n = n;
	guest->spec.bridge = n ? NULL : import_asked_bridge(&guest->import);
	if (!n && !guest->spec.bridge)
		say_no_nic(&guest->import);
}

/* How the guest boots, if that is stated. */
static const char *firmware_of(const struct import_told *told, const char *asked)
{
	if (asked || !told)
		return asked;
	return told->described->uefi ? "uefi" : told->described->bios ? "bios" : NULL;
}

static bool guest_prepare(struct guest *guest, const struct import_told *told,
			  struct ctl_error *ret_error)
{
	struct import *import = &guest->import;
	const char *format, *firmware, *bus;
	_cleanup_(freep) char *nvram = NULL;
	struct v2v_guest found;

	if (!guest_read_name(import, told, ret_error) ||
	    !guest_read_size(import, told, &guest->spec, ret_error) ||
	    !import_word(import, "format", "raw", "qcow2", &format, ret_error) ||
	    !import_word(import, "firmware", "uefi", "bios", &firmware, ret_error) ||
	    !import_word(import, "bus", "sata", "virtio", &bus, ret_error) ||
	    !import_check_bridge(import, cli_value(import->call, "network"), ret_error) ||
	    !import_choose_volume(import, cli_value(import->call, "volume"), ret_error) ||
	    !import_choose_directory(import, ret_error))
		return false;
	format = format ? format : import->disk_format;
	guest->spec.name = import->name;
	guest->spec.kvm = import_has_kvm(import);
	guest->spec.machine = told ? told->described->machine : NULL;
	guest->spec.virtio = bus && strcmp(bus, "virtio") == 0;
	if (!(told ? read_told(import, told, &guest->spec, format, ret_error)
		   : read_images(import, &guest->spec, format, ret_error)))
		return false;
	if (cli_has(import->call, "overlay") && !import_overlays_plan(import, ret_error))
		return false;
	firmware = firmware_of(told, firmware);
	if (told && import->bring)
		found = (struct v2v_guest){ .windows = told->is_windows,
					    .uefi = firmware && strcmp(firmware, "uefi") == 0 };
	else if (!look_at_disk(import, &guest->spec, firmware, &found, ret_error))
		return false;
	add_nics(guest, told);
	if (!take_identity(guest, told, ret_error))
		return false;
	guest->spec.genid = windows_is_asked(import->call);
	guest->spec.windows = found.windows || guest->spec.genid;
	nvram = found.uefi ? import_place(import, "nvram.raw") : NULL;
	guest->spec.nvram = nvram;
	import->xml = write_machine(import, &guest->spec, false);
	/* virt-v2v asks the disk itself how it boots. */
	guest->spec.nvram = NULL;
	if (bus || guest->spec.buses[0])
		return true;
	if (import->bring || import->has_overlays)
		ctl_say("The VM's disks use SATA, which every operating system can boot from; "
			"--bus virtio is faster if the guest has the drivers");
	else if (is_converted(&found))
		import->convert = convert_guest;
	return true;
}

int import_images(struct import *import, const struct import_told *told)
{
	struct guest guest = { .import = *import };
	struct ctl_error error = { 0 };
	int exit = guest_prepare(&guest, told, &error) ? import_carry_out(&guest.import)
						       : ctl_fail(import->ctl, &error);

	/* The caller ends the import, so it gets back what the import owns. */
	*import = guest.import;
	return exit;
}
