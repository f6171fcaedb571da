/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/soak/large_guest.h"

enum { SECTOR = 512 };

#ifdef __x86_64__
extern const uint8_t soak_large_sector[SECTOR] __attribute__((visibility("hidden")));
__asm__(".globl soak_large_sector\n"
	".pushsection .rodata; .code16\n"
	".Llarge: soak_large_sector:\n"
	".set .Ltick, 0x7c00 + 472; .set .Lsays, 0x7c00 + 400; .set .Lgdt, 0x7c00 + 432\n"
	".set .Llow, 0x4000; .set .Lhigh, 0x4004; .set .Lwindow, 0x200000\n"
	"	cli; xor %ax, %ax; mov %ax, %ds; mov %ax, %es; cld\n"
	"	rdtsc; mov %eax, .Lsays + 4\n"
	/* A20 is on, and only the timer interrupts, at 25 Hz. */
	"	mov $2, %al; out %al, $0x92; mov $0xfe, %al; out %al, $0x21\n"
	"	mov $0x34, %al; out %al, $0x43\n"
	"	mov $47727, %ax; out %al, $0x40; mov %ah, %al; out %al, $0x40\n"
	/* The page tables of PAE are at 0x1000 and 0x2000, and 16 interrupt gates at 0x3000. */
	"	mov $0x1000, %di; mov %di, %cx; xor %ax, %ax; rep stosw\n"
	"	mov $16, %cl\n"
	"1:	mov $0x80000 + .Ltick, %eax; stosl; mov $0x8e00, %eax; stosl; loop 1b\n"
	"	movw $0x2001, 0x1000; movb $0x83, 0x2000\n"
	"	lgdtw .Lgdt + 24; lidtw .Lgdt + 32\n"
	"	mov $0x20, %ax; mov %eax, %cr4; mov $0x1000, %ax; mov %eax, %cr3\n"
	"	mov $0x80000011, %eax; mov %eax, %cr0; ljmpw $8, $0x7c00 + 128\n"
	".org .Llarge + 128; .code32\n"
	"	mov $16, %eax; mov %eax, %ds; mov %eax, %es; mov %eax, %ss; mov $0x7000, %esp\n"
	/* The CMOS counts 64 KiB from 16 MiB and from 4 GiB on. Both ends become steps. */
	"	xor %ebx, %ebx; mov $0x35, %al; call .Lcmos; mov $0x34, %al; call .Lcmos\n"
	"	shr $5, %ebx; add $8, %ebx; mov %ebx, .Llow\n"
	"	xor %ebx, %ebx; mov $0x5d, %al; call .Lcmos; mov $0x5c, %al; call .Lcmos\n"
	"	mov $0x5b, %al; call .Lcmos\n"
	"	shr $5, %ebx; add $2048, %ebx; mov %ebx, .Lhigh\n"
	/* EBP is the pass, and EBX the 2 MiB that the window shows. The first ones are our own. */
	"	xor %ebp, %ebp; sti\n"
	".Lpass:	mov $1, %ebx\n"
	".Lpart:	mov %ebx, %eax; shl $21, %eax; mov $0x83, %al; mov %eax, 0x2008\n"
	"	mov %ebx, %eax; shr $11, %eax; mov %eax, 0x200c\n"
	"	mov $.Lwindow, %esi; invlpg (%esi)\n"
	"	mov %ebx, %eax; shl $9, %eax; add %ebp, %eax; lea -1(%eax,%eax), %eax\n"
	".Lpage:	test %ebp, %ebp; jz 1f\n"
	"	mov %esi, %edi; mov $1024, %ecx; repe scasl; je 1f\n"
	"	incl .Lsays + 16\n"
	"1:	add $2, %eax; mov %esi, %edi; mov $1024, %ecx; rep stosl\n"
	"	mov %edi, %esi; cmp $2 * .Lwindow, %esi; jb .Lpage\n"
	"	incl .Lsays + 12; mov $.Lsays, %esi; xor %edx, %edx; mov $5, %cl\n"
	"2:	lodsl; add %eax, %edx; loop 2b\n"
	"	mov %edx, (%esi)\n"
	"	mov $.Lsays, %esi; mov $24, %cl; mov $0x3f8, %dx; rep outsb\n"
	/* The first pass does not rest. */
	"	test %ebp, %ebp; jz 3f\n"
	"	hlt\n"
	"3:	inc %ebx; cmp .Llow, %ebx; jne 4f\n"
	"	mov $2048, %ebx\n"
	"4:	cmp .Lhigh, %ebx; jb .Lpart\n"
	"	inc %ebp; jmp .Lpass\n"
	".org .Llarge + 400; .fill 24\n"
	".org .Llarge + 432; .quad 0, 0x00cf9b000000ffff, 0x00cf93000000ffff\n"
	"	.word 23, .Lgdt, 0, 0, 127, 0x3000, 0\n"
	".org .Llarge + 472; push %eax; mov $0x20, %al; out %al, $0x20; pop %eax; iretl\n"
	/* Shifts the byte AL of the CMOS into EBX. */
	".Lcmos:	out %al, $0x70; in $0x71, %al; shl $8, %ebx; mov %al, %bl; ret\n"
	".org .Llarge + 510; .word 0xaa55\n"
	".code64; .popsection\n");
#else
static const uint8_t soak_large_sector[SECTOR];
#endif

const uint8_t *soak_large_guest_sector(void)
{
	return soak_large_sector;
}
