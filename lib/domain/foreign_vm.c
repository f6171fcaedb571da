/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/foreign_vm.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/user_input.h"

void foreign_vm_free(struct foreign_vm *described)
{
	free(described->name);
	for (size_t i = 0; i < described->disks_n; i++) {
		free(described->disks[i].label);
		free(described->disks[i].file);
	}
	for (size_t i = 0; i < described->nics_n; i++) {
		free(described->nics[i].mac);
		free(described->nics[i].network);
		free(described->nics[i].vlan);
	}
	buf_free(&described->said);
	*described = (struct foreign_vm){ 0 };
}

int foreign_vm_add_disk(struct foreign_vm *described, const char *label, const char *file,
			const char *bus, struct buf *why)
{
	if (described->disks_n == DESCRIBED_DISKS_MAX) {
		buf_printf(why, "it has more than %d disks", DESCRIBED_DISKS_MAX);
		return -E2BIG;
	}
	described->disks[described->disks_n++] = (struct foreign_vm_disk){
		.label = mem_strdup(label), .file = mem_strdup(file), .bus = bus
	};
	return 0;
}

/* "" if it is none that a guest can have. */
static char *clean_mac(const char *mac)
{
	char *normalized = input_normalize(TYPED_MAC, mac),
	     *clean = normalized ? normalized : mem_strdup(mac);
	size_t i;

	for (i = 0; clean[i]; i++)
		if (i % 3 == 2 ? clean[i] != ':' : !strchr("0123456789abcdefABCDEF", clean[i]))
			break;
	/* One for groups is no card's. */
	if (i != 17 || clean[17] || strchr("13579bdfBDF", clean[1]))
		clean[0] = '\0';
	return clean;
}

int foreign_vm_add_nic(struct foreign_vm *described, const char *mac, const char *network,
		       const char *model, struct buf *why)
{
	if (described->nics_n == DESCRIBED_NICS_MAX) {
		buf_printf(why, "it has more than %d network cards", DESCRIBED_NICS_MAX);
		return -E2BIG;
	}
	described->nics[described->nics_n++] = (struct foreign_vm_nic){
		.mac = clean_mac(mac), .network = mem_strdup(network), .model = model
	};
	return 0;
}

void foreign_vm_say(struct foreign_vm *described, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	buf_vprintf(&described->said, format, args);
	va_end(args);
	buf_append_byte(&described->said, '\n');
}

void foreign_vm_tell_unused(struct foreign_vm *described, const struct buf *names)
{
	if (names->len)
		foreign_vm_say(described, "these parts of its description are not used: %s",
			       buf_str(names));
}

void foreign_vm_set_uuid(struct foreign_vm *described, const char *text)
{
	enum { DIGITS = 32 };
	char *to = described->uuid;
	size_t n = 0;

	for (; *text && n <= DIGITS; text++) {
		if (!isxdigit((unsigned char)*text))
			continue;
		if (n == 8 || n == 12 || n == 16 || n == 20)
			*to++ = '-';
		if (n++ < DIGITS)
			*to++ = (char)tolower((unsigned char)*text);
	}
	*to = '\0';
	if (n != DIGITS || strspn(described->uuid, "0-") == strlen(described->uuid))
		described->uuid[0] = '\0';
}

int foreign_vm_is_suspended(struct buf *why)
{
	buf_append_str(why, "the VM is suspended: resume it on the source host and shut it down, "
		       "or its unwritten data will be lost");
	return -EINVAL;
}

int foreign_vm_is_not_x86(const char *processor, struct buf *why)
{
	buf_printf(why, "the VM's CPU architecture is %s: only x86_64 can be imported", processor);
	return -EINVAL;
}

void foreign_vm_tell_variables(struct foreign_vm *described)
{
	foreign_vm_say(described,
		       "its UEFI variables are not imported: if it does not find its operating "
		       "system, select the boot loader once in the firmware menu");
}
