/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The servant: a guest without an operating system, which boots from its disk in a fraction of a
 * second and takes orders. It needs the machine type pc, and has three virtio serial ports:
 *
 *   0  ticks, as tick.c sends them, under its UUID; it also keeps such a canary on its boot disk
 *   1  a guest agent that answers pings, freezes, shuts down, and has a clock
 *   2  orders, a line each: NUMBER WORD ARGUMENT...; the answer begins with that number
 *
 * It obeys the power button, and releases each PCI device that it is asked for. A block of its
 * disks holds one number, its stamp, over and over.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { BLOCK = 4096, WORDS = BLOCK / 4, SECTORS = BLOCK / 512, AT_ONCE = 64 };
enum { CANARY_BLOCK = 4, FIRST_BLOCK = 5 };
enum { TICKS, AGENT, ORDERS, PORTS, PORT_RING_SIZE = 128 };
enum { CANARY_MS = 1000, SEND_NAPS = 3000 };
#ifdef ON_EMULATED_NODE
/* Each wake-up costs such a node milliseconds. The timer allows no longer nap. */
enum { TICK_MS = 500, IDLE_MS = 54 };
#else
enum { TICK_MS = 100, IDLE_MS = 20 };
#endif
/* The ports of QEMU's machine, with the power management where SeaBIOS puts it. */
enum { PM_STATUS = 0x600, PM_ENABLE = 0x602, PM_CONTROL = 0x604, PM_TIMER = 0x608 };
enum { PM_BUTTON = 0x100, PM_OFF = 0x2000, PM_SLEEP = 0x2400, PM_HZ = 3579545 };
enum { UNPLUG_ASKED = 0xae04, UNPLUG = 0xae08, UNPLUG_BUS = 0xae10, PANIC = 0x505, RESET = 0xcf9 };
/* The registers of legacy virtio. */
enum { FEATURES = 4, RING_PAGE = 8, RING_SIZE = 12, RING = 14, NOTIFY = 16, STATUS = 18 };
enum { CAPACITY = 20, DISK_ID = 0x10011af4, SERIAL_ID = 0x10031af4, NEXT = 1, WRITABLE = 2 };

struct part {
	uint64_t address;
	uint32_t size;
	uint16_t flags, next;
};

/* Each ring has one request under way at most. */
struct ring {
	_Alignas(BLOCK) uint8_t pages[3 * BLOCK];
	volatile uint16_t *offered, *used;
	uint16_t device, number;
};

struct port {
	struct ring in, out;
	char received[256], line[512];
	size_t length;
};

static struct port ports[PORTS];
static struct ring control_ring, disk_ring;
static uint32_t blocks[AT_ONCE * WORDS];
static uint32_t ballast[1 << 18]; /* gives a migration something to copy */
static char said[16384];
static size_t said_length;
static uint32_t boot_id, boot_slot, ticks, canaries, strange;
static uint32_t uptime_ms, clock_s, clock_ms, timer_then, timer_rest;
static uint32_t freeze_takes_ms, freeze_ends_ms;
static bool is_freezing, is_frozen;

extern char wake_up[], on_timer[];
void serve(void);

#define PORT_ACCESS(type, size)                                                            \
	static void out##size(uint16_t port, type value)                                   \
	{                                                                                  \
		__asm__ volatile("out %0, %1" : : "a"(value), "d"(port) : "memory");       \
	}                                                                                  \
	static type in##size(uint16_t port)                                                \
	{                                                                                  \
		type value;                                                                \
		__asm__ volatile("in %1, %0" : "=a"(value) : "d"(port) : "memory");        \
		return value;                                                              \
	}
PORT_ACCESS(uint8_t, 8)
PORT_ACCESS(uint16_t, 16)
PORT_ACCESS(uint32_t, 32)

static uint32_t *words_at(uintptr_t address)
{
	return (uint32_t *)address;
}

static void fill(uint32_t *words, size_t count, uint32_t value)
{
	for (size_t i = 0; i < count; i++)
		words[i] = value;
}

/* ---------------------------------------------------------------- time and power */

/* The timer of the power management stands still while the guest is paused, and so the clock. */
static void nap(uint32_t ms)
{
	uint32_t now, passed_ms;

	out8(0x43, 0x30);
	out8(0x40, (uint8_t)(ms * 1193));
	out8(0x40, (uint8_t)(ms * 1193 >> 8));
	__asm__ volatile("sti; hlt; cli" : : : "memory");
	now = in32(PM_TIMER);
	timer_rest += (now - timer_then) & 0xffffff;
	timer_then = now;
	passed_ms = timer_rest / (PM_HZ / 1000);
	timer_rest %= PM_HZ / 1000;
	uptime_ms += passed_ms;
	clock_s += (clock_ms + passed_ms) / 1000;
	clock_ms = (clock_ms + passed_ms) % 1000;
}

static void set_up_timer(void)
{
	static const uint8_t controller[] = { 0x20, 0x04, 0x03, 0xfe };
	static uint32_t gates[2 * 0x28];
	struct __attribute__((packed)) {
		uint16_t limit;
		uintptr_t base;
	} table = { sizeof(gates) - 1, (uintptr_t)gates };

	for (size_t i = 0x20; i < 0x28; i++) {
		gates[2 * i] = 8 << 16 | (uint16_t)(uintptr_t)on_timer;
		gates[2 * i + 1] = 0x8e00;
	}
	__asm__ volatile("lidt %0" : : "m"(table));
	/* The local APIC passes the old controller's interrupts on; a wake-up resets that. */
	*words_at(0xfee000f0) = 0x1ff;
	*words_at(0xfee00350) = 0x700;
	out8(0x20, 0x11);
	for (size_t i = 0; i < sizeof(controller); i++)
		out8(0x21, controller[i]);
	timer_then = in32(PM_TIMER);
}

static uint32_t cmos(uint8_t index)
{
	uint8_t digits;

	out8(0x70, index);
	digits = in8(0x71);
	return (digits >> 4) * 10u + (digits & 15);
}

static uint32_t hardware_clock_s(void)
{
	uint32_t seconds, month, year, days;

	do {
		seconds = cmos(0);
		month = cmos(8);
		year = 2000 + cmos(9) - (month < 3);
		days = year * 365 + year / 4 - 15 + (153 * ((month + 9) % 12) + 2) / 5 + cmos(7);
		days = (days - 719469) * 86400 + cmos(4) * 3600 + cmos(2) * 60;
	} while (seconds != cmos(0));
	return days + seconds;
}

static _Noreturn void halt(void)
{
	for (;;)
		__asm__ volatile("hlt");
}

static _Noreturn void power(uint16_t state)
{
	out16(PM_CONTROL, state);
	halt();
}

static _Noreturn void reboot(void)
{
	out8(RESET, 6);
	halt();
}

/* The BIOS finds wake_up in the table FACS, to which the first table of ACPI points. */
static _Noreturn void fall_asleep(void)
{
	uint32_t *pointer = words_at(0xe0000);

	while (pointer[0] != 0x20445352 || pointer[1] != 0x20525450) /* "RSD PTR " */
		pointer += 4;
	words_at(words_at(words_at(pointer[4])[9])[9])[3] = (uint32_t)(uintptr_t)wake_up;
	power(PM_SLEEP);
}

/* ---------------------------------------------------------------- virtio */

static void pci_select(uint32_t slot, uint32_t offset)
{
	out32(0xcf8, 1u << 31 | slot << 11 | offset);
}

/* Returns the device's ports, or 0. No BIOS has set it up after a hot-plug or a wake-up. */
static uint16_t open_device(uint32_t slot, uint32_t id)
{
	uint16_t device = (uint16_t)(0x6000 + slot * 0x100);

	pci_select(slot, 0);
	if (in32(0xcfc) != id)
		return 0;
	pci_select(slot, 0x10);
	if (in32(0xcfc) != (device | 1u)) {
		out32(0xcfc, device);
		pci_select(slot, 4);
		out16(0xcfc, 5);
	}
	out8(device + STATUS, 0);
	out8(device + STATUS, 3);
	return device;
}

static void open_ring(struct ring *ring, uint16_t device, uint16_t number)
{
	size_t size;

	fill((uint32_t *)ring->pages, sizeof(ring->pages) / 4, 0);
	out16(device + RING, number);
	size = in16(device + RING_SIZE);
	ring->device = device;
	ring->number = number;
	ring->offered = (uint16_t *)(ring->pages + 16 * size);
	ring->used = (uint16_t *)(ring->pages + (18 * size + 6 + BLOCK - 1) / BLOCK * BLOCK);
	ring->offered[0] = 1; /* no interrupts */
	out32(device + RING_PAGE, (uint32_t)((uintptr_t)ring->pages / BLOCK));
}

static void set_part(struct ring *ring, uint16_t index, void *data, size_t size, uint16_t flags)
{
	((struct part *)ring->pages)[index] =
		(struct part){ (uintptr_t)data, (uint32_t)size, flags, (uint16_t)(index + 1) };
}

static void offer(struct ring *ring)
{
	__asm__ volatile("" : : : "memory");
	ring->offered[1]++;
	out16(ring->device + NOTIFY, ring->number);
}

static bool is_done(const struct ring *ring)
{
	return ring->used[1] == ring->offered[1];
}

static void carry_out(struct ring *ring)
{
	offer(ring);
	while (!is_done(ring))
		nap(1);
	__asm__ volatile("" : : : "memory");
}

static uint16_t open_disk(uint32_t slot)
{
	uint16_t disk = open_device(slot, DISK_ID);

	/* Without the feature of a write cache, QEMU flushes each write. */
	if (disk) {
		out32(disk + FEATURES, 0);
		open_ring(&disk_ring, disk, 0);
		out8(disk + STATUS, 7);
	}
	return disk;
}

static void close_disk(uint16_t disk)
{
	out8(disk + STATUS, 0);
}

static bool transfer(bool writes, uint32_t block, uint32_t count)
{
	static uint32_t request[4];
	static volatile uint8_t status;

	request[0] = writes;
	request[2] = block * SECTORS;
	status = 1;
	set_part(&disk_ring, 0, request, sizeof(request), NEXT);
	set_part(&disk_ring, 1, blocks, (size_t)count * BLOCK, writes ? NEXT : NEXT | WRITABLE);
	set_part(&disk_ring, 2, (void *)&status, 1, WRITABLE);
	carry_out(&disk_ring);
	return status == 0;
}

static void open_ports(void)
{
	enum { PORT_OPEN = 6, MULTIPORT = 2 };
	static uint32_t message[2];
	uint16_t device = 0;

	for (uint32_t slot = 2; !device; slot = (slot + 1) % 32)
		device = open_device(slot, SERIAL_ID);
	out32(device + FEATURES, MULTIPORT);
	open_ring(&control_ring, device, 3);
	for (uint32_t i = 0; i < PORTS; i++) {
		open_ring(&ports[i].in, device, (uint16_t)(i ? 2 * i + 2 : 0));
		open_ring(&ports[i].out, device, (uint16_t)(i ? 2 * i + 3 : 1));
	}
	out8(device + STATUS, 7);
	for (uint32_t i = 0; i < PORTS; i++) {
		message[0] = i;
		message[1] = 1 << 16 | PORT_OPEN;
		set_part(&control_ring, 0, message, sizeof(message), 0);
		carry_out(&control_ring);
		ports[i].length = 0;
		set_part(&ports[i].in, 0, ports[i].received, sizeof(ports[i].received), WRITABLE);
		offer(&ports[i].in);
	}
}

/* ---------------------------------------------------------------- text */

static void say_digits(const char *text, size_t count)
{
	for (size_t i = 0; i < count && text[i] && said_length < sizeof(said) - 1; i++)
		said[said_length++] = text[i];
}

static void say(const char *text)
{
	say_digits(text, SIZE_MAX);
}

static void say_number(uint32_t number, uint32_t base, int width, const char *behind)
{
	char digits[12] = "";
	int at = 11;

	for (; number || 11 - at < width; number /= base)
		digits[--at] = "0123456789abcdef"[number % base];
	say(digits + at);
	say(behind);
}

/* QEMU never returns a buffer that was waiting for a socket when its other end went away. */
static void send(int port)
{
	said[said_length++] = '\n';
	set_part(&ports[port].out, 0, said, said_length, 0);
	offer(&ports[port].out);
	for (int naps = 0; naps < SEND_NAPS && !is_done(&ports[port].out); naps++)
		nap(1);
	if (!is_done(&ports[port].out))
		open_ports();
	said_length = 0;
}

/* Returns the text behind the word, or NULL. */
static const char *behind(const char *text, const char *word)
{
	for (; *text; text++) {
		size_t same = 0;

		while (word[same] && text[same] == word[same])
			same++;
		if (!word[same])
			return text + same;
	}
	return NULL;
}

static bool is_digit(char c)
{
	return c >= '0' && c <= '9';
}

/* Moves the text to the next digits, and returns how many there are. */
static size_t find_digits(const char **text)
{
	size_t count = 0;

	while (**text && !is_digit(**text))
		++*text;
	while (is_digit((*text)[count]))
		count++;
	return count;
}

static uint32_t take_digits(const char **text, size_t count)
{
	uint32_t number = 0;

	for (; count && is_digit(**text); count--)
		number = number * 10 + (uint32_t)(*(*text)++ - '0');
	return number;
}

static uint32_t take_number(const char **text)
{
	size_t count = find_digits(text);

	return take_digits(text, count);
}

static void listen(int number, void (*obey)(const char *line))
{
	struct port *port = &ports[number];
	size_t newest = (uint16_t)(port->in.offered[1] - 1) % PORT_RING_SIZE;

	if (!is_done(&port->in))
		return;
	__asm__ volatile("" : : : "memory");
	for (size_t i = 0; i < port->in.used[4 + 4 * newest]; i++) {
		if (port->received[i] == '\n') {
			port->line[port->length] = '\0';
			port->length = 0;
			obey(port->line);
		} else if (port->length < sizeof(port->line) - 1) {
			port->line[port->length++] = port->received[i];
		}
	}
	offer(&port->in);
}

/* ---------------------------------------------------------------- the guest agent */

static void obey_as_agent(const char *line)
{
	const char *rest;

	if (behind(line, "guest-shutdown")) {
		if (behind(line, "reboot"))
			reboot();
		power(PM_OFF);
	}
	if (behind(line, "guest-fsfreeze-freeze") && !is_frozen) {
		is_freezing = true;
		freeze_ends_ms = uptime_ms + freeze_takes_ms;
		return;
	}
	say("{\"return\":");
	if ((rest = behind(line, "guest-sync"))) {
		size_t count = find_digits(&rest);

		say_digits(rest, count);
	} else if (behind(line, "guest-ping")) {
		say("{}");
	} else if (behind(line, "guest-fsfreeze-status")) {
		say(is_frozen ? "\"frozen\"" : "\"thawed\"");
	} else if (behind(line, "guest-fsfreeze-thaw")) {
		say(is_frozen ? "1" : "0");
		is_frozen = false;
	} else if (!is_frozen && behind(line, "guest-get-time")) {
		say_number(clock_s, 10, 1, "");
		say_number(clock_ms, 10, 3, "000000");
	} else if (!is_frozen && (rest = behind(line, "guest-set-time"))) {
		bool is_given = find_digits(&rest) > 0;

		clock_s = is_given ? take_digits(&rest, 10) : hardware_clock_s();
		clock_ms = take_digits(&rest, 3);
		say("{}");
	} else {
		said_length = 0;
		say("{\"error\":{\"class\":\"CommandNotFound\",\"desc\":\"it is disabled\"}");
	}
	say("}");
	send(AGENT);
}

static void work_as_agent(void)
{
	if (!is_freezing)
		listen(AGENT, obey_as_agent);
	if (is_freezing && uptime_ms >= freeze_ends_ms) {
		is_freezing = false;
		is_frozen = true;
		say("{\"return\":1}");
		send(AGENT);
	}
}

/* ---------------------------------------------------------------- orders */

/* A block that holds different numbers has the stamp UINT32_MAX. */
static uint32_t stamp_of(const uint32_t *block)
{
	uint32_t differs = 0;

	for (size_t i = 0; i < WORDS; i++)
		differs |= block[i] ^ block[0];
	return differs ? UINT32_MAX : block[0];
}

static uint32_t at_once(uint32_t block, uint32_t end)
{
	return end - block < AT_ONCE ? end - block : AT_ONCE;
}

/* Says STAMP*COUNT for each run of blocks. */
static bool read_disk(uint16_t disk)
{
	uint32_t end = in32(disk + CAPACITY) / SECTORS, stamp = 0, count = 0;

	for (uint32_t block = FIRST_BLOCK; block < end; block += AT_ONCE) {
		if (!transfer(false, block, at_once(block, end)))
			return false;
		for (size_t i = 0; i < at_once(block, end); i++, count++) {
			uint32_t found = stamp_of(blocks + i * WORDS);

			if (found == stamp)
				continue;
			say_number(stamp, 10, 1, "*");
			say_number(count, 10, 1, " ");
			stamp = found;
			count = 0;
		}
	}
	say_number(stamp, 10, 1, "*");
	say_number(count, 10, 1, " ");
	return true;
}

static bool write_disk(const char *arguments)
{
	uint32_t block = take_number(&arguments), end = block + take_number(&arguments);

	fill(blocks, (size_t)AT_ONCE * WORDS, take_number(&arguments));
	for (; block < end; block += AT_ONCE)
		if (!transfer(true, block, at_once(block, end)))
			return false;
	return true;
}

/*
 * state: BOOT CLOCK_S FROZEN       read SLOT        write SLOT BLOCK COUNT STAMP
 * freeze-in MS: each freeze takes so long           eject SLOT       reboot, off, sleep, crash
 */
static void obey_order(const char *line)
{
	bool is_done_well = true;

	say_number(take_number(&line), 10, 1, " ");
	if (behind(line, "state")) {
		say_number(boot_id, 16, 8, " ");
		say_number(clock_s, 10, 1, " ");
		say_number(is_frozen || is_freezing, 10, 1, " ");
	} else if (behind(line, "freeze-in")) {
		freeze_takes_ms = take_number(&line);
	} else if (behind(line, "eject")) {
		out32(UNPLUG, 1u << take_number(&line));
	} else if (behind(line, "read") || behind(line, "write")) {
		bool writes = behind(line, "write");
		uint16_t disk = writes && is_frozen ? 0 : open_disk(take_number(&line));

		is_done_well = disk && (writes ? write_disk(line) : read_disk(disk));
		if (disk)
			close_disk(disk);
	}
	say(is_done_well ? "ok" : "failed");
	send(ORDERS);
	if (behind(line, "reboot"))
		reboot();
	if (behind(line, "off"))
		power(PM_OFF);
	if (behind(line, "sleep"))
		fall_asleep();
	if (behind(line, "crash")) {
		out8(PANIC, 1);
		halt();
	}
}

/* ---------------------------------------------------------------- life */

static void tick(void)
{
	out16(0x510, 2); /* the UUID in QEMU's fw_cfg */
	for (int i = 0; i < 16; i++)
		say_number(in8(0x511), 16, 2, i == 15 ? " " : i % 2 && i > 1 && i < 11 ? "-" : "");
	say_number(boot_id, 16, 8, " ");
	say_number(uptime_ms / 1000, 10, 1, " ");
	say_number(ticks++, 10, 1, " ");
	say_number(strange, 10, 1, "");
	send(TICKS);
}

static void renew_canary(void)
{
	uint16_t disk = is_frozen ? 0 : open_disk(boot_slot);

	if (!disk)
		return;
	if (canaries && transfer(false, CANARY_BLOCK, 1) && stamp_of(blocks) != boot_id + canaries)
		strange++;
	fill(blocks, WORDS, boot_id + canaries + 1);
	canaries += transfer(true, CANARY_BLOCK, 1);
	close_disk(disk);
}

static void begin_life(void)
{
	__asm__ volatile("rdtsc" : "=a"(boot_id) : : "edx");
	boot_id |= 1u << 28;
	clock_s = hardware_clock_s();
	fill(ballast, sizeof(ballast) / 4, boot_id);
	__asm__ volatile("" : : "r"(ballast) : "memory");
	for (uint32_t slot = 2; slot < 32; slot++) {
		uint16_t disk = open_disk(slot);

		if (!disk)
			continue;
		if (transfer(false, 0, 1) && blocks[127] >> 16 == 0xaa55)
			boot_slot = slot;
		close_disk(disk);
	}
}

void serve(void)
{
	uint32_t tick_ms = 0, canary_ms = uptime_ms + CANARY_MS;

	set_up_timer();
	out16(PM_ENABLE, PM_BUTTON);
	out32(UNPLUG_BUS, 0);
	if (!boot_id)
		begin_life();
	else
		out16(PM_STATUS, UINT16_MAX); /* a wake-up looks like the button */
	open_ports();
	for (;; nap(IDLE_MS)) {
		uint32_t asked = in32(UNPLUG_ASKED);

		if (asked)
			out32(UNPLUG, asked & -asked);
		if (in16(PM_STATUS) & PM_BUTTON)
			power(PM_OFF);
		if (uptime_ms >= tick_ms) {
			tick_ms = uptime_ms + TICK_MS;
			tick();
		}
		if (uptime_ms >= canary_ms) {
			canary_ms = uptime_ms + CANARY_MS;
			renew_canary();
		}
		work_as_agent();
		listen(ORDERS, obey_order);
	}
}
