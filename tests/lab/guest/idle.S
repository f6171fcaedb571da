/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The idle guest: a boot sector that halts between interrupts of the real-time clock. It sends
 * ticks on the serial port as the ticking guest does, and writes to no disk:
 *
 *	NAME BOOT UPTIME_S SEQ 0
 *
 * With CPUID defined, five registers of CPU flags follow, which it reads again for each tick. It
 * then uses a virtio console, which sends one packet for a tick and not one for each byte.
 *
 * lib/idle_guest.py fills in the settings at its end.
 */
#define OUT(port, value) mov $value, %al; out %al, $port
#define RTC_VECTOR (0x70 * 4)

/* Makes %dx the port of that register of the console, which is in PCI slot 8. */
#define CONFIG(at) mov $0x80004000 + at, %eax; mov $0xcf8, %dx; out %eax, %dx; mov $0xfc, %dl
#define LINE 0x8000
/* The transmit queue of legacy virtio, in zeroed memory: each entry names descriptor 0. */
#define QUEUE 0x9000
#define LENGTH (QUEUE + 8)
#define OFFERED (QUEUE + 0x802)
#define USED (QUEUE + 0x1002)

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
#ifdef CPUID
	CONFIG(0x04)
	mov $5, %al		/* ports and DMA */
	out %al, %dx
	CONFIG(0x10)
	in %dx, %eax
	lea 13(%eax), %dx	/* queue select; bit 0 of the BAR is set */
	mov $1, %ax
	out %ax, %dx
	sub $6, %dx		/* queue address */
	mov $QUEUE >> 12, %al
	out %eax, %dx
	add $10, %dx		/* status: the driver is ready */
	mov $7, %al
	out %al, %dx
	sub $2, %dx		/* queue notify */
	mov %dx, %fs
	movw $LINE, QUEUE
#endif

tick:
#ifdef CPUID
	mov OFFERED, %ax
	sub USED, %ax
	jnz sleep		/* QEMU has yet to read the last line */
	mov %ax, LENGTH
#endif
	mov $name, %si
1:	lodsb
	call send
	cmpb $0, (%si)
	jne 1b
	mov %edi, %eax
	call hex
	mov $10, %bl
	mov hz_log2, %cl
	call count
	mov skip_log2, %cl
	call count
	xor %eax, %eax
	call field
#ifdef CPUID
	mov $1, %al
	call flags
	mov $0x80000001, %eax
	call flags
	mov $7, %al
	xor %ecx, %ecx
	cpuid
	xchg %ebx, %eax
	call hex
#endif
	mov $10, %al
	call send
#ifdef CPUID
	incw OFFERED
	mov %fs, %dx
	mov $1, %al
	out %ax, %dx
#endif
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

#ifdef CPUID
flags:	cpuid
	xchg %ecx, %eax
	mov %edx, %ecx
	call hex
	xchg %ecx, %eax
#endif
hex:	mov $16, %ebx
	jmp field

count:	mov %ebp, %eax
	shr %cl, %eax
/* A blank, and %eax in base %ebx. It clears %eax above %al. */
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
send:
#ifdef CPUID
	movzwl LENGTH, %edx
	mov %al, LINE(%edx)
	incw LENGTH
#else
	mov $0x3f8, %dx
	out %al, %dx
#endif
	ret

	.org 368
hz_log2: .byte 0
skip_log2: .byte 0		/* interrupts from one tick to the next */
name:	.skip 64
	.org 510
	.word 0xaa55
