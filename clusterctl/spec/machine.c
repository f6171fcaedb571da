/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The machine of a spec: its type, size, firmware, TPM, host devices, CD and boot order. */
#include <string.h>

#include "api/json_field.h"
#include "api/vm_spec.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/client/arguments.h"
#include "clusterctl/client/volume.h"
#include "clusterctl/import/windows.h"
#include "clusterctl/spec/plan.h"
#include "clusterctl/vm/cd_image.h"
#include "domain/device/boot_order.h"
#include "domain/device/bus.h"
#include "domain/device/medium.h"
#include "domain/device/passthrough.h"
#include "domain/device/platform.h"
#include "domain/metadata.h"
#include "domain/template.h"

/* ---------------------------------------------------------------- a new machine */

static bool machine_refuse_uefi(const struct spec_plan *plan, struct ctl_error *ret_error)
{
	return CTL_BLAME(ret_error, "spec.firmware", "%s, or set firmware to bios",
			 import_has_uefi(&plan->import)
				 ? "UEFI keeps its variables in a file: add a volume that can "
				   "hold files"
				 : "not every node has UEFI firmware: install the package ovmf "
				   "and restart libvirtd");
}

/* Returns the file for the variables of UEFI, or NULL for BIOS. */
static bool machine_choose_firmware(const struct spec_plan *plan, char **ret,
				    struct ctl_error *ret_error)
{
	bool has_uefi = import_has_uefi(&plan->import);

	if (field_is(plan->given, "firmware", "bios"))
		return true;
	if (has_uefi)
		*ret = new_disks_free_place(&plan->disks, plan->import.volumes, "nvram", "raw");
	if (*ret || !(json_object_get(plan->given, "firmware") ||
		      field_is(plan->given, "os", "windows")))
		return true;
	return machine_refuse_uefi(plan, ret_error);
}

char *spec_machine_make(struct spec_plan *plan, struct ctl_error *ret_error)
{
	const json_t *given = plan->given;
	_cleanup_(freep) char *nvram = NULL, *drivers = NULL;
	struct vm_template machine = {
		.name = plan->import.name,
		.kvm = import_has_kvm(&plan->import),
		.memory_mib = (uint64_t)field_number(given, "memory_mib") ?: FRESH_MEMORY_MIB,
		.vcpus = (uint32_t)field_number(given, "vcpus") ?: FRESH_VCPUS,
		.virtio = true,
	};
	struct buf xml = { 0 };

	if (!machine_choose_firmware(plan, &nvram, ret_error))
		return NULL;
	machine.nvram = nvram;
	if (field_is(given, "os", "windows") &&
	    !windows_suit(&plan->import, &machine, &drivers, ret_error))
		return NULL;
	arguments_warn_vcpus(plan->import.nodes, machine.vcpus);
	plan->lacks_virtio = !machine.virtio;
	template_write(&machine, &xml);
	return buf_steal_str(&xml);
}

/* ---------------------------------------------------------------- type and firmware */

static bool machine_has_guest(const struct spec_plan *plan)
{
	return plan->record || plan->clone;
}

static bool machine_edit_type(struct spec_plan *plan, struct ctl_error *ret_error)
{
	const char *machine = field_text(plan->given, "machine");
	char why[DOMAIN_WHY_SIZE];

	if (!spec_wanted(plan->given, plan->before, "machine"))
		return true;
	if (!text_list_has("q35,pc", machine))
		return CTL_BLAME(ret_error, "spec.machine", "the machine type must be q35, or pc "
				 "for i440FX, not '%.40s'; for a fixed version, use clusterctl vm "
				 "edit", machine);
	if (domain_platform_set_machine(plan->hardware, machine, why, sizeof(why)) < 0)
		return CTL_BLAME(ret_error, "spec.machine", "%s", why);
	if (machine_has_guest(plan))
		ctl_warn("%s may not boot, or may lose its network: on the machine type %s, its "
			 "guest finds its disks and network cards at other addresses, and may give "
			 "them other names", plan->import.name, machine);
	return true;
}

/* The cluster puts the variables beside such a disk, where an earlier UEFI has left its own. */
static bool machine_has_file_on_volume(const struct spec_plan *plan)
{
	const json_t *disk;
	size_t i;

	json_array_foreach(json_object_get(plan->old_essence, "disks"), i, disk)
		if (field_is(disk, "kind", "file") && !field_true(disk, "readonly") &&
		    !field_true(disk, "cdrom") &&
		    volume_of_file(plan->import.volumes, field_text(disk, "source")))
			return true;
	return false;
}

static bool machine_give_uefi(struct spec_plan *plan, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *variables = NULL;
	bool has_place = machine_has_file_on_volume(plan);

	if (!has_place)
		variables = new_disks_free_place(&(struct new_disks){ .vm = plan->import.name },
						 plan->import.volumes, "nvram", "raw");
	if (!import_has_uefi(&plan->import) || !(has_place || variables))
		return machine_refuse_uefi(plan, ret_error);
	domain_platform_set_uefi(plan->hardware, variables);
	return true;
}

static void machine_give_bios(struct spec_plan *plan)
{
	const char *xml = field_text(plan->record, "xml");
	_cleanup_(freep) char *variables = domain_variables_path(xml, strlen(xml));

	domain_platform_set_bios(plan->hardware);
	if (variables)
		ctl_say("the file with the UEFI variables is kept: %s", variables);
}

bool spec_machine_edit_board(struct spec_plan *plan, struct ctl_error *ret_error)
{
	bool is_uefi = field_is(plan->given, "firmware", "uefi");
	bool changes = spec_wanted(plan->given, plan->before, "firmware");

	if (changes && is_uefi && !machine_give_uefi(plan, ret_error))
		return false;
	if (changes && !is_uefi)
		machine_give_bios(plan);
	if (changes)
		ctl_warn("%s will not boot unless its disk has a boot loader for %s: a guest that "
			 "was installed for %s must be converted first", plan->import.name,
			 is_uefi ? "UEFI" : "BIOS", is_uefi ? "BIOS" : "UEFI");
	return machine_edit_type(plan, ret_error);
}

/* ---------------------------------------------------------------- memory and vCPUs */

struct machine_amount {
	uint32_t now, max;		/* 0: it stays as it is */
};

/* A maximum that is not given rises with the amount. */
static bool machine_take_amount(const struct spec_plan *plan, const char *key, const char *max_key,
				struct machine_amount *ret, struct ctl_error *ret_error)
{
	const json_t *given = plan->given, *before = plan->before;
	json_int_t now = field_number(given, key) ?: field_number(before, key);
	json_int_t max = field_number(json_object_get(given, max_key) ? given : before, max_key);
	_cleanup_(freep) char *member = mem_printf("spec.%s", max_key);

	if (field_number(given, max_key) && max < now)
		return CTL_BLAME(ret_error, member, "%s (%lld) must not exceed %s (%lld)", key,
				 now, max_key, max);
	if (spec_wanted(given, before, key) || spec_wanted(given, before, max_key))
		*ret = (struct machine_amount){ (uint32_t)now, (uint32_t)(max > now ? max : now) };
	return true;
}

bool spec_machine_edit_size(struct spec_plan *plan, struct ctl_error *ret_error)
{
	struct machine_amount memory = { 0 }, vcpus = { 0 };
	char why[DOMAIN_WHY_SIZE];
	int r = 0;

	if (!machine_take_amount(plan, "memory_mib", "memory_max_mib", &memory, ret_error) ||
	    !machine_take_amount(plan, "vcpus", "vcpus_max", &vcpus, ret_error))
		return false;
	if (memory.now)
		r = domain_edit_set_memory(plan->hardware, memory.max, memory.now, why,
					   sizeof(why));
	if (r == 0 && vcpus.now)
		r = domain_edit_set_vcpus(plan->hardware, vcpus.max, vcpus.now, why, sizeof(why));
	if (r == 0 && spec_wanted(plan->given, plan->before, "vcpus"))
		arguments_warn_vcpus(plan->import.nodes, vcpus.now);
	return r == 0 || CTL_REFUSE(ret_error, "invalid", "%s", why);
}

/* ---------------------------------------------------------------- the rest */

static bool machine_find_cd(const struct spec_plan *plan, char **ret, struct ctl_error *ret_error)
{
	const char *word = field_text(plan->given, "cd");

	*ret = *word ? spec_find_image(plan, word, ret_error) : mem_strdup("");
	if (!*ret || !**ret)
		return *ret;
	return cd_image_is_fit(plan->import.ctl, *ret, ret_error);
}

/* A new machine always has a drive, because a running guest cannot be given one. */
static bool machine_edit_cd(struct spec_plan *plan, struct ctl_error *ret_error)
{
	const char *target = field_text(spec_essence_drive(plan->old_essence), "target");
	bool is_empty_machine = !machine_has_guest(plan);
	_cleanup_(freep) char *path = NULL;
	char added[HARDWARE_TARGET_SIZE];

	if (!is_empty_machine && !spec_wanted(plan->given, plan->before, "cd"))
		return true;
	if (!machine_find_cd(plan, &path, ret_error))
		return ctl_error_blame(ret_error, "spec.cd");
	if (!*target && !*path && !is_empty_machine)
		return true;
	if (!*target && !domain_medium_add_drive(plan->hardware, added))
		return !*path ||
		       CTL_REFUSE(ret_error, "invalid", "%s has no free slot for a CD drive",
				  plan->import.name);
	domain_medium_set(plan->hardware, *target ? target : added, path);
	domain_medium_forget(plan->hardware, *target ? target : added);
	return true;
}

/* An order of kinds would boot only the first disk. */
static bool boots_from_later_disk(const struct spec_plan *plan)
{
	const json_t *boot = json_object_get(plan->before, "boot"), *disk;
	size_t i;

	json_array_foreach(json_object_get(plan->before, "disks"), i, disk)
		if (field_lists(boot, field_text(disk, "target")) &&
		    (i > 0 || !field_is(disk, "target", domain_bus_first_disk(plan->hardware))))
			return true;
	return false;
}

static bool machine_edit_boot(struct spec_plan *plan, struct ctl_error *ret_error)
{
	const json_t *wanted = spec_wanted(plan->given, plan->before, "boot");
	_cleanup_(freep) char *order = arguments_join(wanted);
	char why[DOMAIN_WHY_SIZE];

	if (wanted && domain_boots_kernel(plan->hardware))
		ctl_warn("the definition of %s names a kernel, so the boot order has no "
			 "effect", plan->import.name);
	if (!wanted || (!(field_lists(wanted, "disk") && boots_from_later_disk(plan)) &&
			domain_boot_order_set_kinds(plan->hardware, order)))
		return true;
	return domain_boot_order_set(plan->hardware, order, why, sizeof(why)) == 0 ||
	       CTL_BLAME(ret_error, "spec.boot", "%s", why);
}

static bool machine_edit_host_devices(struct spec_plan *plan, struct ctl_error *ret_error)
{
	const json_t *wanted = spec_wanted(plan->given, plan->before, "host_devices");
	_cleanup_(freep) char *names = arguments_join(wanted);
	char why[DOMAIN_WHY_SIZE];

	if (wanted && domain_passthrough_set(plan->hardware, names, why, sizeof(why)) < 0)
		return CTL_BLAME(ret_error, "spec.host_devices", "%s", why);
	if (json_array_size(wanted))
		ctl_warn("with host devices, %s cannot migrate, and starts only on a node "
			 "that has them", plan->import.name);
	return true;
}

bool spec_machine_edit(struct spec_plan *plan, struct ctl_error *ret_error)
{
	const json_t *tpm = spec_wanted(plan->given, plan->before, "tpm");

	if (json_is_true(tpm) && !subprocess_is_there("swtpm"))
		return CTL_REFUSE(ret_error, "not-ready",
				  "the TPM emulator is not installed on this node: run apt install "
				  "swtpm swtpm-tools on every node");
	if (json_is_false(tpm) && plan->record)
		ctl_warn("without its TPM, %s cannot unlock disks whose keys are in it, as "
			 "BitLocker's are", plan->import.name);
	if (tpm)
		domain_platform_set_tpm(plan->hardware, json_is_true(tpm));
	return machine_edit_host_devices(plan, ret_error) && machine_edit_cd(plan, ret_error) &&
	       machine_edit_boot(plan, ret_error);
}
