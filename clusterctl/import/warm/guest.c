/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/import/warm/guest.h"

#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/vm/identity.h"
#include "clusterctl/vm/staging.h"
#include "domain/definition.h"

#include <string.h>
#include <unistd.h>

enum { DISK_NAME_MAX = 32 };

bool warm_guest_read(struct warm_guest *guest, const struct import *import, const char *kind,
		     const json_t *answer, struct ctl_error *ret_error)
{
	const char *text = field_text(answer, "text");
	_cleanup_(buf_free) struct buf why = { 0 };
	char said[DOMAIN_WHY_SIZE] = "";
	int r;

	guest->answer = answer;
	if (strcmp(kind, "libvirt") == 0)
		r = domain_import_read(text, strlen(text), &guest->foreign, said, sizeof(said));
	else if (strcmp(kind, "proxmox") == 0)
		r = foreign_vm_proxmox(text, &guest->described, &why);
	else
		r = foreign_vm_vmx(text, &guest->described, &why);
	if (r < 0) {
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "%s: %s%s",
					    cli_word(import->call, 0), said, buf_str(&why));
		return false;
	}
	guest->name = import_choose_name(
		import, guest->foreign ? domain_import_name(guest->foreign) : guest->described.name,
		ret_error);
	return guest->name;
}

void warm_guest_free(struct warm_guest *guest)
{
	for (size_t i = 0; i < guest->disks_n; i++) {
		free(guest->disks[i].name);
		free(guest->disks[i].from);
		free(guest->disks[i].file);
	}
	free(guest->name);
	domain_import_free(guest->foreign);
	foreign_vm_free(&guest->described);
}

const char *warm_guest_twin(const struct warm_guest *guest, const json_t *vms)
{
	const char *twin = identity_of_uuid(
		vms, guest->foreign ? domain_import_uuid(guest->foreign) : guest->described.uuid);
	struct import_nic nic;
	size_t at = 0;

	while (!twin && guest->foreign && domain_import_next_nic(guest->foreign, &at, &nic))
		twin = identity_of_mac(vms, nic.mac);
	for (size_t i = 0; !twin && i < guest->described.nics_n; i++)
		twin = identity_of_mac(vms, guest->described.nics[i].mac);
	return twin;
}

/* A copy that is there keeps its format: a new one might have to be made while the guest is off. */
static const char *guest_choose_format(const struct import *import, const char *disk)
{
	static const char *const formats[] = { "raw", "qcow2" };
	_cleanup_(freep) char *work = staging_lasting_path(import->volume, import->name);
	_cleanup_(freep) char *stem = import_name_like(disk);

	for (size_t i = 0; i < ARRAY_SIZE(formats); i++) {
		_cleanup_(freep) char *path = mem_printf("%s/files/%s.%s", work, stem, formats[i]);

		if (access(path, F_OK) != 0)
			continue;
		if (strcmp(formats[i], "raw") == 0 && strcmp(import->disk_format, "qcow2") == 0)
			ctl_say("- the copy of %s was started as a raw image and stays raw: "
				"convert it with clusterctl vm disk track once the VM runs here",
				disk);
		return formats[i];
	}
	return import->disk_format;
}

/* The copy is called as the disk is there, which stays so when other disks come or go. */
static const struct warm_disk *guest_add_disk(struct warm_guest *guest, const char *name,
					      const char *from, const char *format,
					      struct ctl_error *ret_error)
{
	_cleanup_(freep) char *stem = import_name_like(name);
	_cleanup_(freep) char *file = mem_printf("%s.%s", stem, format);
	bool fits = guest->disks_n < ARRAY_SIZE(guest->disks) &&
		    text_valid_name(stem, DISK_NAME_MAX);

	for (size_t i = 0; i < guest->disks_n; i++)
		fits &= strcmp(guest->disks[i].file, file) != 0;
	if (!fits) {
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid",
					    "cannot import disk '%s': a guest can have at most %d "
					    "disks, each with a unique name like vda",
					    name, IMPORT_DISKS_MAX);
		return NULL;
	}
	guest->disks[guest->disks_n] =
		(struct warm_disk){ mem_strdup(name), mem_strdup(from), steal_ptr(file), format };
	return &guest->disks[guest->disks_n++];
}

/* ---- of libvirt ---- */

/* A path there means nothing here, even if it looks like one on a volume. */
static const struct import_target nowhere;

/* A disk that is encrypted or shared can only be raw. */
static const char *guest_domain_format(const struct warm_guest *guest, const struct import *import,
				       const char *target)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	return domain_import_check_copy(guest->foreign, target, "qcow2", &why) == 0
		       ? guest_choose_format(import, target)
		       : "raw";
}

static bool guest_move_disks(struct warm_guest *guest, struct import *import,
			     struct ctl_error *ret_error)
{
	_cleanup_(buf_free) struct buf said = { 0 }, why = { 0 };
	struct import_disk found;
	size_t at = 0;

	while (domain_import_stray_disk(guest->foreign, &nowhere, &at, &found)) {
		const char *format = guest_domain_format(guest, import, found.target);
		const struct warm_disk *disk =
			guest_add_disk(guest, found.target, "", format, ret_error);
		_cleanup_(freep) char *path = NULL;

		if (!disk)
			return false;
		if (domain_import_check_copy(guest->foreign, disk->name, format, &why) < 0) {
			*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "%s", buf_str(&why));
			return false;
		}
		path = import_place(import, disk->file);
		domain_import_suit_copy(guest->foreign, disk->name, format, &said);
		domain_import_move_disk(guest->foreign, disk->name, path, format);
		import->brought = import->brought ?: json_object();
		json_object_set_new(import->brought, path, json_string(format));
	}
	import_say_lines(&said);
	return true;
}

static bool guest_move_variables(struct warm_guest *guest, struct import *import,
				 struct ctl_error *ret_error)
{
	const char *loader = domain_import_loader(guest->foreign);
	json_int_t size = field_number(guest->answer, "nvram_bytes");
	bool is_here = *loader && access(loader, R_OK) == 0;
	bool kept = size > 0 && (is_here || size == IMPORT_VARIABLES_OF_4M);
	_cleanup_(freep) char *path = NULL;

	if (!domain_import_stray_nvram(guest->foreign, &nowhere))
		return true;
	if (kept && !guest_add_disk(guest, "nvram", "", "raw", ret_error))
		return false;
	import_say_firmware(is_here ? "" : loader, kept);
	path = import_place(import, "nvram.raw");
	domain_import_move_nvram(guest->foreign, path, kept && (is_here || !*loader));
	return true;
}

static int guest_import_domain(struct warm_guest *guest, struct import *import)
{
	_cleanup_(buf_free) struct buf xml = { 0 };
	struct ctl_error error = { 0 };

	domain_import_rename(guest->foreign, guest->name);
	if (!import_choose_directory(import, &error) || !guest_move_disks(guest, import, &error) ||
	    !guest_move_variables(guest, import, &error))
		return ctl_fail(import->ctl, &error);
	domain_import_write(guest->foreign, &xml);
	import->original = field_text(guest->answer, "text");
	return import_definition(import, cli_word(import->call, 0), buf_str(&xml));
}

/* ---- of other hypervisors ---- */

static int guest_import_described(struct warm_guest *guest, struct import *import)
{
	const struct foreign_vm *described = &guest->described;
	struct import_told told = { .described = described,
				    .name = guest->name,
				    .is_windows = field_true(guest->answer, "windows") };
	struct ctl_error error = { 0 };

	if (described->disks_n == 0) {
		error = ctl_error_make(EXIT_FAILED, "invalid", "%s has no disk", guest->name);
		return ctl_fail(import->ctl, &error);
	}
	for (size_t i = 0; i < described->disks_n; i++) {
		if (!guest_add_disk(guest, described->disks[i].label, described->disks[i].file,
				    guest_choose_format(import, described->disks[i].label), &error))
			return ctl_fail(import->ctl, &error);
		told.disks[i].path = guest->disks[i].file;
	}
	import_say_lines(&described->said);
	if (!import_find_bridges(import, &told, &error))
		return ctl_fail(import->ctl, &error);
	for (size_t i = 0; i < described->nics_n; i++)
		if (told.bridges[i] && !described->nics[i].pci_slot)
			ctl_say("- its network card %s keeps its MAC address, but not its slot: "
				"the guest may rename the interface, so bind static IP addresses "
				"to the MAC address before the move",
				described->nics[i].mac);
	return import_images(import, &told);
}

int warm_guest_import(struct warm_guest *guest, struct import *import)
{
	import->name = guest->name;
	return guest->foreign ? guest_import_domain(guest, import)
			      : guest_import_described(guest, import);
}
