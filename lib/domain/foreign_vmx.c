/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Described by VMware: a .vmx, of lines scsi0:0.fileName = "web1.vmdk". */
#include <errno.h>
#include <string.h>
#include <strings.h>

#include "base/mem.h"
#include "base/text.h"
#include "domain/foreign_vm.h"
#include "domain/key_value.h"

/* The paravirtual controller has 64 disks, and is a unit itself. */
enum { CONTROLLERS = 4, UNITS = 65, MEMORY_MIB_MAX = 64 * 1024 * 1024, VCPUS_MAX = 4096 };

bool foreign_vm_is_vmx(const char *text)
{
	_cleanup_(key_value_free) struct key_value lines = { 0 };

	key_value_read(text, '=', &lines);
	return *key_value_get(&lines, "config.version") ||
	       *key_value_get(&lines, "virtualHW.version") ||
	       (*key_value_get(&lines, "memsize") && *key_value_get(&lines, "displayName"));
}

/* Quotes, line ends and the like stand in it as |22. The caller frees it. */
static char *vmx_unescape(const char *value)
{
	static const char digits[] = "0123456789abcdef";
	char *text = mem_strdup(value), *to = text;

	for (const char *from = text; *from; to++) {
		bool is_escape = from[0] == '|' && from[1] && from[2];
		const char *high = is_escape ? strchr(digits, from[1] | 0x20) : NULL;
		const char *low = high ? strchr(digits, from[2] | 0x20) : NULL;

		*to = low ? (char)((high - digits) << 4 | (low - digits)) : *from;
		from += low ? 3 : 1;
	}
	*to = '\0';
	return text;
}

static bool text_has_suffix(const char *text, const char *with)
{
	size_t n = strlen(text), m = strlen(with);

	return n >= m && strcasecmp(text + n - m, with) == 0;
}

/* 0 if it is not told, or no number. */
static uint64_t vmx_number(const struct key_value *lines, const char *key, uint64_t max)
{
	uint64_t number = 0;

	return text_parse_uint(key_value_get(lines, "%s", key), 1, max, &number) < 0 ? 0 : number;
}

static int vmx_read_disk(const struct key_value *lines, const char *name, struct foreign_vm *ret,
			 struct buf *why)
{
	const char *type = key_value_get(lines, "%s.deviceType", name);
	const char *present = key_value_get(lines, "%s.present", name);
	_cleanup_(freep) char *file = vmx_unescape(key_value_get(lines, "%s.fileName", name));

	/* VMware always writes it; a file written by hand may lack it. */
	if ((*present && !key_value_is_on(present)) ||
	    (!*present && !text_has_suffix(file, ".vmdk")))
		return 0;
	if (strcasestr(type, "cdrom") || text_has_suffix(file, ".iso")) {
		foreign_vm_say(ret, "its drive %s%s%s is left out", name, *file ? " with " : "",
			       file);
		return 0;
	}
	if (!text_has_suffix(file, ".vmdk")) {
		foreign_vm_say(ret, "%s (%s) is left out: it is not a file-backed disk", name,
			       *file ? file : type);
		return 0;
	}
	return foreign_vm_add_disk(ret, name, file, NULL, why);
}

static int vmx_read_disks(const struct key_value *lines, struct foreign_vm *ret, struct buf *why)
{
	static const char *const buses[] = { "scsi", "sata", "nvme", "ide" };
	const char *first = key_value_get(lines, "bios.hddOrder");
	_cleanup_(freep) char *boots = mem_strndup(first, strcspn(first, ","));
	int r = *boots ? vmx_read_disk(lines, boots, ret, why) : 0;

	ret->boots_any = !ret->disks_n;
	for (size_t bus = 0; bus < ARRAY_SIZE(buses); bus++)
		for (unsigned i = 0; r == 0 && i < CONTROLLERS * UNITS; i++) {
			_cleanup_(freep) char *name = mem_printf("%s%u:%u", buses[bus], i / UNITS,
								 i % UNITS);

			if (strcmp(name, boots) != 0)
				r = vmx_read_disk(lines, name, ret, why);
		}
	return r;
}

/* It is plugged in when the guest starts, unless that is denied. */
static bool is_unplugged(const struct key_value *lines, unsigned nic)
{
	const char *connected = key_value_get(lines, "ethernet%u.startConnected", nic);

	return *connected && !key_value_is_on(connected);
}

/* The key for the other kind of address may be left over from an earlier setting. */
static const char *vmx_mac(const struct key_value *lines, unsigned nic)
{
	const char *kind = key_value_get(lines, "ethernet%u.addressType", nic), *mac = "";

	if (strcasecmp(kind, "generated") != 0 && strcasecmp(kind, "vpx") != 0)
		mac = key_value_get(lines, "ethernet%u.address", nic);
	return *mac ? mac : key_value_get(lines, "ethernet%u.generatedAddress", nic);
}

static int read_nics(const struct key_value *lines, struct foreign_vm *ret, struct buf *why)
{
	int r = 0;

	for (unsigned i = 0; r == 0 && i < DESCRIBED_NICS_MAX; i++) {
		const char *network = key_value_get(lines, "ethernet%u.networkName", i);
		_cleanup_(freep) char *name = NULL;

		if (!key_value_is_on(key_value_get(lines, "ethernet%u.present", i)))
			continue;
		if (!*network)
			network = key_value_get(lines, "ethernet%u.connectionType", i);
		name = vmx_unescape(network);
		r = foreign_vm_add_nic(ret, vmx_mac(lines, i), name, NULL, why);
		if (r == 0)
			ret->nics[ret->nics_n - 1].unplugged = is_unplugged(lines, i);
	}
	return r;
}

static void tell_rest(const struct key_value *lines, struct foreign_vm *ret)
{
	_cleanup_(buf_free) struct buf unread = { 0 };
	static const struct {
		const char *key, *what;
	} parts[] = {
		{ "pciPassthru0.present", "a PCI device of the source host" },
		{ "serial0.present", "its serial port" },
		{ "parallel0.present", "its parallel port" },
		{ "sharedFolder0.present", "its Shared Folders configuration" },
		{ "sound.present", "its sound card" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
		if (key_value_is_on(key_value_get(lines, "%s", parts[i].key)))
			foreign_vm_say(ret, "%s is left out", parts[i].what);
	if (key_value_is_on(key_value_get(lines, "vtpm.present")))
		foreign_vm_say(ret,
			       "its TPM and the TPM's contents are left out: if the guest uses "
			       "disk encryption, have the recovery key ready");
	if (strcasecmp(key_value_get(lines, "cleanShutdown"), "false") == 0)
		foreign_vm_say(ret, "the VM was running when this file was written: copy its disks "
			       "only when it is shut down");
	if (key_value_is_on(key_value_get(lines, "uefi.secureBoot.enabled")))
		foreign_vm_say(ret, "secure boot is off");
	if (ret->uefi)
		foreign_vm_tell_variables(ret);
	key_value_unread(lines, &unread);
	foreign_vm_tell_unused(ret, &unread);
}

/*
 * "56 4d 12 34 56 78 9a bc-de f0 …": bytes as they stand in the table of the firmware, where a uuid
 * has the first three of its fields the other way round. The guest sees the same uuid then.
 */
static void vmx_read_uuid(const struct key_value *lines, struct foreign_vm *ret)
{
	static const int order[] = { 6, 4, 2, 0, 11, 9, 16, 14 };
	char bytes[DESCRIBED_UUID_SIZE], turned[DESCRIBED_UUID_SIZE], *to = turned;

	foreign_vm_set_uuid(ret, key_value_get(lines, "uuid.bios"));
	if (!ret->uuid[0])
		return;
	memcpy(bytes, ret->uuid, sizeof(bytes));
	for (size_t i = 0; i < ARRAY_SIZE(order); i++, to += 2)
		memcpy(to, bytes + order[i], 2);
	memcpy(to, bytes + 19, sizeof(bytes) - 19);
	foreign_vm_set_uuid(ret, turned);
}

int foreign_vm_vmx(const char *text, struct foreign_vm *ret, struct buf *why)
{
	_cleanup_(key_value_free) struct key_value lines = { 0 };
	struct foreign_vm described = { 0 };
	int r;

	key_value_read(text, '=', &lines);
	if (*key_value_get(&lines, "checkpoint.vmState"))
		return foreign_vm_is_suspended(why);
	if (strncasecmp(key_value_get(&lines, "guestOS"), "arm-", 4) == 0)
		return foreign_vm_is_not_x86("aarch64", why);
	if (*key_value_get(&lines, "encryption.keySafe")) {
		buf_append_str(why, "the VM is encrypted: remove the encryption on the source host "
			       "first");
		return -EINVAL;
	}
	described.name = vmx_unescape(key_value_get(&lines, "displayName"));
	vmx_read_uuid(&lines, &described);
	described.memory_mib = vmx_number(&lines, "memsize", MEMORY_MIB_MAX);
	described.vcpus = (uint32_t)vmx_number(&lines, "numvcpus", VCPUS_MAX);
	described.cores = (uint32_t)vmx_number(&lines, "cpuid.coresPerSocket", VCPUS_MAX);
	if (!described.vcpus)
		described.vcpus = 1;
	described.uefi = strcasecmp(key_value_get(&lines, "firmware"), "efi") == 0;
	described.bios = !described.uefi;
	r = vmx_read_disks(&lines, &described, why);
	if (r == 0)
		r = read_nics(&lines, &described, why);
	tell_rest(&lines, &described);
	if (r == 0)
		*ret = described;
	else
		foreign_vm_free(&described);
	return r == 0 ? 0 : -EINVAL;
}
