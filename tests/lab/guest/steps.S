/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The stepping guest: a boot sector that writes numbered blocks to two disks in turn. It boots in a
 * fraction of a second, so a test can kill it a thousand times.
 *
 * Step N goes to disk N % 2, block N / 2 % BLOCKS, and is reported on the serial port when the BIOS
 * has written it. The BIOS asks for no write cache, so QEMU flushes each write. A boot reads all
 * blocks, and reports the highest step M with the number of blocks that are not as step M left them.
 *
 *	"\n" M " " WRONG "."	a boot
 *	"\n" N "."		a step		numbers have 8 hexadecimal digits
 */
#define BLOCKS 8192
#define FIRST 128		/* the sector of block 0 */
#define AT_ONCE 64
#define BUFFER 0x8000
#define TABLE 0x1000		/* segment with the step of each block, in the order of steps */
#define MASK (2 * BLOCKS - 1)

	.code16
	.globl _start
_start:	xor %ax, %ax
	mov %ax, %ds
	mov %ax, %ss
	mov $0x7c00, %sp
	mov $TABLE, %ax
	mov %ax, %es
	sti

	xor %ebp, %ebp		/* the highest step */
	xor %edi, %edi
	movw $AT_ONCE, count
read:	mov $0x42, %ah
	call disk
	mov $BUFFER, %si
	mov %di, %bx
	shl $2, %bx
1:	mov (%si), %eax
	mov %eax, %es:(%bx)
	cmp %ebp, %eax
	jbe 2f
	mov %eax, %ebp
2:	add $8, %bx
	add $512, %si
	jnc 1b
	xor $1, %di		/* the same blocks of the other disk, then the next ones */
	test $1, %di
	jnz read
	add $2 * AT_ONCE, %di
	cmp $2 * BLOCKS, %di
	jb read

	xor %edi, %edi		/* wrong blocks */
	xor %ecx, %ecx
check:	mov %ebp, %edx
	sub %ecx, %edx
	and $MASK, %edx
	mov %ebp, %eax
	sub %edx, %eax
	jnc 1f
	xor %eax, %eax		/* never written */
1:	mov %cx, %bx
	shl $2, %bx
	cmp %es:(%bx), %eax
	je 2f
	inc %di
2:	inc %cx
	cmp $2 * BLOCKS, %cx
	jb check
	mov $'\n', %al
	mov %ebp, %ebx
	call number
	mov $' ', %al
	mov %edi, %ebx
	call number

	movw $1, count
step:	mov $'.', %al
	call put
	pushal
	mov $0x86, %ah		/* waits CX:DX microseconds */
	xor %cx, %cx
	mov $20000, %dx
	int $0x15
	popal
	inc %ebp
	mov %ebp, BUFFER
	mov %ebp, %edi
	and $MASK, %edi
	mov $0x43, %ah
	call disk
	mov $'\n', %al
	mov %ebp, %ebx
	call number
	jmp step

/* Reads or writes, by AH, at the block of step DI. After an error no step is reported any more. */
disk:	pushal
	xor %al, %al
	mov %di, %dx
	and $1, %dl
	or $0x80, %dl
	shr %di
	add $FIRST, %di
	mov %di, sector
	mov $packet, %si
	int $0x13
1:	jnc 2f
	hlt
	jmp 1b
2:	popal
	ret

/* Sends AL, then EBX. */
number:	call put
	mov $8, %cx
1:	rol $4, %ebx
	mov %bl, %al
	and $15, %al
	add $'0', %al
	cmp $'9', %al
	jbe 2f
	add $'a' - '9' - 1, %al
2:	call put
	loop 1b
	ret

put:	mov $0x3f8, %dx
	out %al, %dx
	ret

packet:	.word 16
count:	.word 0, BUFFER, 0
sector:	.quad 0

	.org 510
	.word 0xaa55
