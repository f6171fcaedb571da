/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A boot sector that installs itself: from a CD it copies itself to the first disk, and from that disk it only greets. */
#define FIRST_DISK 0x80

	.code16
	.globl _start
_start:	xor %ax, %ax
	mov %ax, %ds
	mov %ax, %es
	mov $booted, %si
	cmp $FIRST_DISK, %dl		/* The BIOS names the drive that it has booted from. */
	je print
	mov $0x0301, %ax		/* This writes one sector to cylinder 0, head 0, sector 1. */
	mov $1, %cx
	mov $FIRST_DISK, %dx
	mov $_start, %bx
	int $0x13
	jc rest
	mov $installed, %si
print:	lodsb
	test %al, %al
	jz rest
	mov $0x0e, %ah
	xor %bx, %bx
	int $0x10
	jmp print
rest:	cli
	hlt
	jmp rest

installed:
	.asciz "The system is installed. Eject the CD, and restart.\r\n"
booted:	.asciz "The installed system is running.\r\n"
	.org 510
	.word 0xaa55
