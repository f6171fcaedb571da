/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The idle guest: a boot sector that halts between interrupts of the real-time clock. It sends
 * ticks on the serial port as the ticking guest does, and writes to no disk:
 *
 *	NAME BOOT UPTIME_S SEQ 0
 *
 * lib/idle_guest.py fills in the settings at its end.
 */
#define OUT(port, value) mov $value, %al; out %al, $port
#define RTC_VECTOR (0x70 * 4)

	.code16
	.globl _start
_start:	cli
	xor %ax, %ax
	mov %ax, %ds
	mov %ax, %ss
	mov $0x7c00, %sp
	rdtsc			/* no two boots take the same number of cycles */
	or $0x10000000, %eax	/* eight digits */
	mov %eax, %edi
	xor %ebp, %ebp		/* interrupts so far */
	movl $alarm, RTC_VECTOR
	OUT(0x43, 0x30)		/* the interval timer fires once more, and then wakes QEMU no more */
	out %al, $0x40
	out %al, $0x40
	OUT(0x21, 0xfb)		/* all interrupts but the clock's are masked */
	OUT(0xa1, 0xfe)
	OUT(0x70, 0x0a)
	mov $0x30, %al
	sub hz_log2, %al
	out %al, $0x71
	OUT(0x70, 0x0b)
	OUT(0x71, 0x42)
	int $0x70

tick:	mov $name, %si
1:	lodsb
	call send
	cmpb $0, (%si)
	jne 1b
	mov %edi, %eax
	mov $16, %ebx
	call field
	mov $10, %bl
	mov hz_log2, %cl
	call count
	mov skip_log2, %cl
	call count
	xor %eax, %eax
	call field
	mov $10, %al
	call send
sleep:	sti
	hlt
	cli
	inc %ebp
	bsf %ebp, %eax
	cmp skip_log2, %al
	jb sleep
	jmp tick

alarm:	OUT(0x70, 0x0c)
	in $0x71, %al
	OUT(0xa0, 0x20)
	out %al, $0x20
	iret

count:	mov %ebp, %eax
	shr %cl, %eax
/* A blank, and %eax in base %ebx. */
field:	push %ax
	mov $32, %al
	call send
	pop %ax
digits:	xor %edx, %edx
	div %ebx
	push %dx
	test %eax, %eax
	jz 1f
	call digits
1:	pop %ax
	add $48, %al
	cmp $57, %al
	jbe send
	add $39, %al
send:	mov $0x3f8, %dx
	out %al, %dx
	ret

	.org 368
hz_log2: .byte 0
skip_log2: .byte 0		/* interrupts from one tick to the next */
name:	.skip 64
	.org 510
	.word 0xaa55
