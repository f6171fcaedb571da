/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The boot sector of servant.c: it loads the rest, and enters protected mode, also after a wake-up. */
#define SECTORS 31
#define VARIABLES 0x100000	/* as the linker is told */

	.code16
	.globl _start, wake_up, on_timer
_start:	xor %ax, %ax
	mov %ax, %ds
	mov %ax, %ss
	mov $0x7c00, %sp
	mov $packet, %si
	mov $0x42, %ah
	int $0x13
	jc _start
	mov $boot, %ebx
	jmp protect
wake_up:
	mov $serve, %ebx
protect:
	cli
	xor %ax, %ax
	mov %ax, %ds
	lgdtl gdt
	mov %cr0, %eax
	or $1, %al
	mov %eax, %cr0
	ljmp $8, $flat

	.code32
flat:	mov $16, %ax
	mov %ax, %ds
	mov %ax, %es
	mov %ax, %ss
	mov $0x70000, %esp
	cld
	call *%ebx

boot:	mov $VARIABLES, %edi
	mov $_end, %ecx
	sub %edi, %ecx
	shr $2, %ecx
	xor %eax, %eax
	rep stosl
	call serve

on_timer:
	iret

	.balign 8
gdt:	.word 23		/* the unused first entry holds the table's own address */
	.long gdt
	.word 0
	.quad 0x00cf9b000000ffff, 0x00cf93000000ffff
packet:	.word 16, SECTORS, 0x7e00, 0
	.quad 1

	.org 510
	.word 0xaa55
	.section .note.GNU-stack, "", @progbits
