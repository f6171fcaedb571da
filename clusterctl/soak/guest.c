/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/soak/guest.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterctl/soak/large_guest.h"
#include "file/file.h"
#include "validate/ports.h"

enum { SECTOR = 512, KEY_AT = 400 };

#ifdef __x86_64__
extern const uint8_t soak_boot_sector[SECTOR] __attribute__((visibility("hidden")));
__asm__(".globl soak_boot_sector\n"
	".pushsection .rodata; .code16\n"
	".Lstart: soak_boot_sector:\n"
	".set .Lbuffer, 0x8000; .set .Lpacket, 0x7c00 + 384; .set .Lreport, 0x7c00 + 400\n"
	"	xor %ax, %ax; mov %ax, %ds; mov %ax, %es; mov %ax, %ss; mov $0x7c00, %sp; cld\n"
	"	rdtsc; mov %eax, .Lreport + 4\n"
	/* The timer ticks at 50 Hz. */
	"	mov $0x34, %al; out %al, $0x43\n"
	"	mov $23864, %ax; out %al, $0x40; mov %ah, %al; out %al, $0x40; sti\n"
	/* EBP becomes the highest step that is whole. */
	"	xor %ebp, %ebp; mov $511, %bx\n"
	"1:	mov $0x42, %ah; call .Ldisk\n"
	"	mov .Lbuffer, %eax; cmp %ebp, %eax; jbe 2f\n"
	"	call .Lcompare; jne 2f\n"
	"	mov .Lbuffer, %ebp\n"
	"2:	dec %bx; jns 1b\n"
	"	mov %ebp, .Lreport + 8\n"
	/* A step. The report comes between the check and the write, which ends the evidence. */
	".Lstep:	mov %ebp, .Lreport + 12\n"
	"	inc %ebp; mov %bp, %bx; mov $0x42, %ah; call .Ldisk\n"
	"	mov %ebp, %eax; sub $512, %eax; jnc 1f\n"
	"	xor %eax, %eax\n"
	"1:	call .Lcompare; je 2f\n"
	"	incl .Lreport + 16\n"
	"2:	mov $.Lreport, %si; xor %edx, %edx; mov $5, %cx\n"
	"3:	lodsl; add %eax, %edx; loop 3b\n"
	"	mov %edx, (%si)\n"
	"	mov $.Lreport, %si; mov $24, %cx; mov $0x3f8, %dx; rep outsb\n"
	"	hlt\n"
	"	mov %ebp, %eax; mov $.Lbuffer, %di; mov $128, %cx\n"
	"4:	stosl; imul .Lreport, %eax; loop 4b\n"
	"	mov $0x43, %ah; call .Ldisk\n"
	"	jmp .Lstep\n"
	/* Sets ZF if the buffer holds step EAX. */
	".Lcompare: mov $.Lbuffer, %di; mov $128, %cx\n"
	"1:	scasl; jne 2f\n"
	"	imul .Lreport, %eax; dec %cx; jnz 1b\n"
	"2:	ret\n"
	/* Reads or writes, by AH, the block of step BX, until that succeeds. */
	".Ldisk:	pushal; and $511, %bx; inc %bx; shl $3, %bx\n"
	"	mov $.Lpacket, %si; movw $1, 2(%si); mov %bx, 8(%si)\n"
	"	xor %al, %al; mov $0x80, %dl; int $0x13\n"
	"	popal; jnc 1f\n"
	"	hlt; jmp .Ldisk\n"
	"1:	ret\n"
	".org .Lstart + 384; .word 16, 1, .Lbuffer, 0\n"
	".org .Lstart + 510; .word 0xaa55\n"
	".code64; .popsection\n");
#else
static const uint8_t soak_boot_sector[SECTOR];
#endif

bool soak_guest_exists(void)
{
	return soak_boot_sector[SECTOR - 1] != 0;
}

int soak_guest_write_disk(const char *path, bool is_device, bool is_large, uint32_t key)
{
	_cleanup_(freep) uint8_t *disk = mem_array(SOAK_DISK_BYTES, 1);
	_cleanup_(closep) int fd =
		open(path, O_WRONLY | O_CLOEXEC | (is_device ? 0 : O_CREAT | O_EXCL), 0600);

	if (fd < 0)
		return -errno;
	memcpy(disk, is_large ? soak_large_guest_sector() : soak_boot_sector, SECTOR);
	memcpy(disk + KEY_AT, &key, sizeof(key));
	return file_write_synced(fd, disk, SOAK_DISK_BYTES);
}

void soak_guest_define(const struct soak_machine *machine, struct buf *xml)
{
	bool writes = machine->address;
	int mib = (int)machine->large_mib ?: writes ? SOAK_WRITER_MIB : SOAK_ISO_MIB;

	buf_printf(xml, "<domain type='%s'><name>%s</name><uuid>%s</uuid>"
		   "<memory unit='MiB'>%d</memory>"
		   "<os><type arch='x86_64' machine='pc'>hvm</type></os>"
		   "<features><acpi/></features><devices>"
		   "<controller type='usb' model='none'/><memballoon model='none'/>"
		   "<disk type='%s' device='%s'><driver name='qemu' type='raw' cache='none'/>"
		   "<boot order='1'/><source %s='",
		   machine->kvm ? "kvm" : "qemu", machine->name, machine->uuid, mib,
		   machine->is_device ? "block" : "file",
		   writes ? "disk" : "cdrom", machine->is_device ? "dev" : "file");
	for (const char *at = machine->disk; *at; at++)
		buf_printf(xml, strchr("<&'", *at) ? "&#%d;" : "%c", *at);
	if (writes)
		buf_printf(xml, "'/><target dev='vda' bus='virtio'/></disk>"
			   "<serial type='tcp'><source mode='connect' host='%s' service='%u' "
			   "tls='no'><reconnect enabled='yes' timeout='1'/></source></serial>"
			   "<video><model type='none'/></video>",
			   machine->address, ports[PORT_SOAK].first);
	else
		buf_append_str(xml, "'/><target dev='hda' bus='ide'/><readonly/></disk>"
			       "<serial type='pty'/><video><model type='vga'/></video>"
			       "<graphics type='vnc'><listen type='none'/></graphics>");
	buf_append_str(xml, "</devices></domain>");
}
