/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/import/new_vm.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/user_input.h"
#include "clusterctl/client/arguments.h"
#include "clusterctl/content/adoption.h"
#include "clusterctl/import/import.h"
#include "clusterctl/import/windows.h"
#include "clusterctl/vm/definition.h"
#include "clusterctl/vm/found/present_disk.h"
#include "clusterctl/vm/identity.h"
#include "clusterctl/vm/new_disk.h"
#include "domain/definition.h"
#include "domain/device/bus.h"
#include "domain/device/choice.h"
#include "domain/device/platform.h"
#include "domain/import.h"
#include "domain/template.h"
#include "wire/limits.h"

struct new_vm {
	struct import import; /* what the cluster has, and the definition */
	struct new_disks disks;
	char *name;
	struct choice choice;
};

/* ---- what is asked for ---- */

/* Options that a definition states itself. */
static const char *const of_machine[] = { "memory", "cpus", "cdrom", "firmware", "nvram", "bus",
					  "machine" };

static const char *machine_option(const struct cli_call *call)
{
	for (size_t i = 0; i < ARRAY_SIZE(of_machine); i++)
		if (cli_has(call, of_machine[i]))
			return of_machine[i];
	return NULL;
}

bool new_vm_is_asked(const struct cli_call *call)
{
	return cli_has(call, "disk") || cli_has(call, "nic") ||
	       cli_has(call, "cloud-init") || machine_option(call);
}

bool new_vm_is_whole(const struct cli_call *call)
{
	const char *word = cli_word(call, 0);
	size_t len = strlen(word);
	struct stat st;

	if (!new_vm_is_asked(call) || strcmp(word, "-") == 0 ||
	    (len > 4 && strcmp(word + len - 4, ".xml") == 0))
		return false;
	return machine_option(call) || stat(word, &st) < 0 || !S_ISREG(st.st_mode);
}

static bool new_vm_read_disks(struct new_vm *new_vm, struct ctl_error *ret_error)
{
	const struct cli_call *call = new_vm->import.call;

	for (size_t i = 0; i < call->given_n; i++)
		if (strcmp(call->given[i].option->name, "disk") == 0 &&
		    !new_disks_read(&new_vm->disks, new_vm->import.volumes,
				    call->given[i].value, ret_error))
			return false;
	return new_disks_choose_directories(&new_vm->disks, new_vm->import.ctl, ret_error);
}

/* The daemon knows the users of a disk on a volume without files. */
static bool new_vm_may_adopt(const struct new_vm *new_vm, struct ctl_error *ret_error)
{
	_cleanup_(argv_free) struct argv paths = { 0 };

	for (size_t i = 0; i < new_vm->disks.n; i++)
		if (new_vm->disks.disks[i].is_there && !new_vm->disks.disks[i].is_device)
			argv_add(&paths, new_vm->disks.disks[i].path);
	return content_may_adopt(new_vm->import.ctl, new_vm->import.volumes, &paths, ret_error);
}

/* ---- a machine ---- */

/* Where the variables of UEFI will be, for the caller to free; *ret NULL: it boots by BIOS. */
static bool choose_firmware(const struct new_vm *new_vm, char **ret,
			    struct ctl_error *ret_error)
{
	bool able = import_has_uefi(&new_vm->import), has_disk = new_vm->disks.n > 0;
	const char *wanted, *kept = cli_value(new_vm->import.call, "nvram");

	*ret = NULL;
	if (!import_word(&new_vm->import, "firmware", "uefi", "bios", &wanted, ret_error))
		return false;
	if (kept && !present_nvram_check(new_vm->import.volumes, kept, wanted, ret_error))
		return false;
	if (!wanted && (kept || windows_is_asked(new_vm->import.call)))
		wanted = "uefi";
	if (wanted && strcmp(wanted, "uefi") == 0 && !(able && has_disk)) {
		*ret_error = ctl_error_make(
			EXIT_FAILED, "invalid",
			able ? "UEFI variables are stored next to a disk on a volume: give the VM "
			       "such a disk with --disk"
			     : "not every node has UEFI firmware for guests: install it (apt "
			       "install ovmf, then restart libvirtd), or use --firmware bios");
		return false;
	}
	if (kept)
		*ret = mem_strdup(kept);
	else if (able && has_disk && (!wanted || strcmp(wanted, "uefi") == 0))
		*ret = new_disks_free_place(&new_vm->disks, new_vm->import.volumes, "nvram",
					    "raw");
	if (able && has_disk && !*ret && wanted && strcmp(wanted, "uefi") == 0) {
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid",
					    "UEFI keeps its variables in a file, but no volume can "
					    "hold files: add a dir:, nfs: or GFS2 volume, or use "
					    "--firmware bios");
		return false;
	}
	if (able && has_disk && !*ret && !wanted)
		ctl_say("The VM boots with BIOS: UEFI keeps its variables in a file, but no volume "
			"can hold files");
	else if (!able && !wanted && has_disk)
		ctl_say("The VM boots with BIOS, because not every node has UEFI firmware (apt "
			"install ovmf)");
	return true;
}

static bool find_cdrom(const struct new_vm *new_vm, char **ret, struct ctl_error *ret_error)
{
	const char *word = cli_value(new_vm->import.call, "cdrom");

	*ret = NULL;
	if (!word)
		return true;
	*ret = new_disk_resolve(new_vm->import.volumes, word, ret_error);
	if (!*ret || access(*ret, R_OK) == 0)
		return *ret != NULL;
	*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "%s: %s", *ret, strerror(errno));
	return false;
}

static char *make_machine(struct new_vm *new_vm, struct ctl_error *ret_error)
{
	struct vm_template spec = { .name = new_vm->name, .kvm = import_has_kvm(&new_vm->import) };
	_cleanup_(freep) char *nvram = NULL, *cdrom = NULL, *drivers = NULL;
	struct buf xml = { 0 };
	const char *bus = cli_value(new_vm->import.call, "bus");

	if (bus && !text_list_has("sata,scsi,virtio", bus)) {
		*ret_error = ctl_error_input(EXIT_USAGE, bus, "--bus must be sata, scsi or virtio, "
					     "not '%s'", bus);
		return NULL;
	}
	if (!import_read_size(&new_vm->import, "cpus", &spec, ret_error) ||
	    !find_cdrom(new_vm, &cdrom, ret_error) ||
	    !choose_firmware(new_vm, &nvram, ret_error))
		return NULL;
	arguments_warn_vcpus(new_vm->import.nodes, spec.vcpus);
	spec.nvram = nvram;
	spec.cdrom = cdrom;
	spec.virtio = !bus || strcmp(bus, "sata") != 0;
	if (windows_is_asked(new_vm->import.call) &&
	    !windows_suit(&new_vm->import, &spec, &drivers, ret_error))
		return NULL;
	new_vm->choice.lacks_virtio = !spec.virtio;
	new_vm->choice.bus = spec.virtio ? bus : "sata";
	template_write(&spec, &xml);
	return buf_steal_str(&xml);
}

/* ---- what is added to it ---- */

static void add_disks(struct new_vm *new_vm, struct hardware *hardware)
{
	char target[HARDWARE_TARGET_SIZE];

	for (size_t i = 0; i < new_vm->disks.n; i++) {
		const struct new_disk *made = &new_vm->disks.disks[i];
		struct edit_disk disk = { .format = made->format, .target = target };

		choice_target(hardware, &new_vm->choice, target);
		new_disks_place(&new_vm->disks, i, target);
		disk.path = made->path;
		disk.bus = new_vm->choice.bus;
		disk.is_device = made->is_device;
		if (!made->is_there)
			disk.room = made->discards ? HARDWARE_ROOM_THIN : HARDWARE_ROOM_FULL;
		domain_edit_add_disk(hardware, &disk);
		domain_bus_connect(hardware, target);
	}
}

static int read_nic_identity(const char *key, const char *value, struct edit_nic *ret,
			     char ret_why[DOMAIN_WHY_SIZE])
{
	_cleanup_(freep) char *mac = input_normalize(TYPED_MAC, value);
	bool is_mac = strcmp(key, "mac") == 0;

	*(is_mac ? &ret->mac : &ret->model) = value;
	if (is_mac ? nic_is_mac(mac ?: value) : text_valid_name(value, WIRE_NAME_MAX))
		return 0;
	text_copy(ret_why, DOMAIN_WHY_SIZE, is_mac ? "mac= must look like 52:54:00:12:34:56"
						   : "model= must be a name like virtio");
	return -EINVAL;
}

/* "bridge=br0,vlan=10"; splits the word in place. ret_card gets the model and the address. */
static bool read_nic(char *word, struct nic_settings *ret, struct edit_nic *ret_card,
		     char ret_why[DOMAIN_WHY_SIZE])
{
	*ret_why = '\0';
	while (word) {
		char *value = strsep(&word, ",");
		const char *key = strsep(&value, "=");

		if (!value || !*value ||
		    (text_list_has("mac,model", key)
			     ? read_nic_identity(key, value, ret_card, ret_why)
			     : nic_settings_take(ret, key, value, ret_why, DOMAIN_WHY_SIZE)) < 0)
			return false;
	}
	return ret->kind || ret->net;
}

static bool add_nic(struct import *import, struct hardware *hardware, const char *word,
		    const struct choice *choice, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *copy = mem_strdup(word);
	char why[DOMAIN_WHY_SIZE], mac[DOMAIN_MAC_SIZE];
	struct nic_settings settings = { 0 };
	bool has_more = strchr(word, ',');
	_cleanup_(freep) char *typed_mac = NULL;
	struct edit_nic given = { 0 };
	const char *model;

	if (!read_nic(copy, &settings, &given, why)) {
		*ret_error =
			ctl_error_input(EXIT_USAGE, "--nic",
					"--nic must look like bridge=br0 or network=default, not "
					"'%s'%s%s",
					word, has_more && *why ? ": " : "", has_more ? why : "");
		return false;
	}
	if (!import_join_net(import, &settings, ret_error))
		return false;
	/* The metadata knows a card by its address. */
	has_more |= settings.net != NULL;
	if (strcmp(settings.kind, "bridge") == 0 &&
	    !import_check_bridge(import, settings.source, ret_error))
		return false;
	if (has_more && !import_ask_vms(import, ret_error))
		return false;
	typed_mac = given.mac ? input_normalize(TYPED_MAC, given.mac) : NULL;
	if (given.mac)
		text_copy(mac, sizeof(mac), typed_mac ?: given.mac);
	else if (has_more)
		identity_new_mac(import->vms, hardware, import->name, mac);
	model = given.model ?: choice_nic_model(hardware, choice, &settings);
	nic_settings_default(&settings, hardware, model, windows_is_asked(import->call));
	domain_edit_add_nic(hardware, &(struct edit_nic){ settings.kind, settings.source, model,
							  has_more ? mac : NULL, settings.queues });
	if (has_more && domain_nic_change(hardware, mac, &settings, why, sizeof(why)) < 0) {
		*ret_error = ctl_error_input(EXIT_FAILED, "--nic", "--nic %s: %s", word, why);
		return false;
	}
	return true;
}

static bool add_hardware(struct new_vm *new_vm, struct ctl_error *ret_error)
{
	struct import *import = &new_vm->import;
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	const struct cli_call *call = import->call;
	char why[DOMAIN_WHY_SIZE];
	struct buf xml = { 0 };
	const char *machine;

	if (!import_word(import, "machine", "q35", "pc", &machine, ret_error))
		return false;
	if (domain_edit_read(import->xml, strlen(import->xml), &hardware, why, sizeof(why)) < 0 ||
	    (machine && domain_platform_set_machine(hardware, machine, why, sizeof(why)) < 0)) {
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "%s", why);
		return false;
	}
	add_disks(new_vm, hardware);
	for (size_t i = 0; i < call->given_n; i++)
		if (strcmp(call->given[i].option->name, "nic") == 0 &&
		    !add_nic(import, hardware, call->given[i].value, &new_vm->choice, ret_error))
			return false;
	domain_edit_write(hardware, &xml);
	free(import->xml);
	import->xml = buf_steal_str(&xml);
	return true;
}

/* ---- the whole ---- */

static bool new_vm_read_name(struct new_vm *new_vm, const char *xml,
			     struct ctl_error *ret_error)
{
	_cleanup_(domain_import_freep) struct foreign *foreign = NULL;
	char why[DOMAIN_WHY_SIZE];

	if (xml && domain_import_read(xml, strlen(xml), &foreign, why, sizeof(why)) < 0) {
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "%s", why);
		return false;
	}
	new_vm->name =
		mem_strdup(xml ? domain_import_name(foreign) : cli_word(new_vm->import.call, 0));
	new_vm->import.name = new_vm->disks.vm = new_vm->name;
	if (text_valid_name(new_vm->name, WIRE_NAME_MAX))
		return true;
	*ret_error = ctl_error_input(EXIT_FAILED, new_vm->name,
				     "'%s' is not a valid VM name: use 1 to %d letters, digits, "
				     "'.', '_' and '-', starting with a letter or digit",
				     new_vm->name, WIRE_NAME_MAX);
	return false;
}

/* All is looked at before anything is made. */
static bool new_vm_prepare(struct new_vm *new_vm, const char *xml,
			   struct ctl_error *ret_error)
{
	struct import *import = &new_vm->import;

	if (!new_vm_read_name(new_vm, xml, ret_error) ||
	    !new_vm_read_disks(new_vm, ret_error))
		return false;
	import->done = "added";
	import->xml = xml ? mem_strdup(xml) : make_machine(new_vm, ret_error);
	return import->xml && add_hardware(new_vm, ret_error) &&
	       import_attach_seed(import, ret_error) &&
	       import_check_definition(import, ret_error) && import_check_name(import, ret_error) &&
	       new_vm_may_adopt(new_vm, ret_error);
}

static int new_vm_submit(struct new_vm *new_vm)
{
	struct import *import = &new_vm->import;
	const char *made = new_vm->disks.n ? new_vm->disks.disks[0].path : import->seed.path;
	bool added;
	int exit = definition_add(import->ctl, import->call, import->xml, &added);

	if (added || !made || cli_has(import->call, "plan"))
		return exit;
	if (exit == EXIT_UNKNOWN) {
		ctl_say("%s and everything else created for the VM was kept, because the VM may "
			"have been added to the cluster",
			made);
		return exit;
	}
	if (import->seed.path)
		unlink(import->seed.path);
	new_disks_undo(&new_vm->disks);
	return exit;
}

static bool new_vm_make_files(struct new_vm *new_vm, struct ctl_error *ret_error)
{
	if (!new_disks_make(&new_vm->disks, new_vm->import.ctl, ret_error))
		return false;
	if (!new_vm->import.seed.path || import_copy_all(&new_vm->import, ret_error))
		return true;
	new_disks_undo(&new_vm->disks);
	return false;
}

int new_vm_make(struct ctl *ctl, const struct cli_call *call, const char *xml)
{
	struct new_vm new_vm = { 0 };
	const char *option = xml ? machine_option(call) : NULL;
	struct ctl_error error = { 0 };
	int exit;

	if (option) {
		error = ctl_error_make(EXIT_USAGE, "invalid",
				       "--%s does not apply here: the value comes from the "
				       "definition", option);
		return ctl_fail(ctl, &error);
	}
	if (definition_check_settings(call, &error) &&
	    import_begin(&new_vm.import, ctl, call, &error) &&
	    new_vm_prepare(&new_vm, xml, &error) &&
	    (cli_has(call, "plan") || new_vm_make_files(&new_vm, &error)))
		exit = new_vm_submit(&new_vm);
	else
		exit = ctl_fail(ctl, &error);
	new_disks_free(&new_vm.disks);
	import_end(&new_vm.import);
	free(new_vm.name);
	return exit;
}
