/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What qemu-img says of images that nobody made for us, and of images that somebody did. */
#include "clusterctl/vm/image_info.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/mem.h"
#include "clusterctl/cli/subprocess.h"
#include "tests/unit/fake_daemon.h"
#include "tests/unit/unit.h"

#define INFO(format, more)                                                                         \
	"{\"virtual-size\":1048576,\"filename\":\"/i/a\",\"format\":\"" format "\"" more "}"
#define DATA(data) ",\"format-specific\":{\"type\":\"x\",\"data\":{" data "}}"
#define EXTENTS(list) DATA("\"create-type\":\"vmfs\",\"extents\":[" list "]")
#define EXTENT(name) "{\"filename\":\"" name "\"}"
#define BACKING(name, full)                                                                        \
	",\"backing-filename\":\"" name "\",\"full-backing-filename\":\"" full "\""

static void test_judged(void)
{
	static const struct {
		const char *json, *why; /* NULL: it is taken */
		const char *backing;
		size_t parts;
	} cases[] = {
		{ INFO("raw", ""), NULL },
		{ INFO("vhdx", ""), NULL },
		{ INFO("vpc", ""), NULL },
		{ INFO("vdi", ""), NULL },
		{ INFO("vmdk", EXTENTS(EXTENT("/i/a"))), NULL },
		{ INFO("vmdk", EXTENTS(EXTENT("/i/a-s1.vmdk") "," EXTENT("/i/a-s2.vmdk"))), NULL,
		  .parts = 2 },
		{ INFO("qcow2", BACKING("base.qcow2", "/i/base.qcow2")), NULL, "/i/base.qcow2" },
		{ INFO("qcow2", DATA("\"data-file\":\"/i/data\"")), NULL, .parts = 1 },
		{ INFO("qcow2", DATA("\"data-file\":\"data\"")), NULL, .parts = 1 },

		/* Files that somebody else wants to read. */
		{ INFO("qcow2", BACKING("/etc/shadow", "/etc/shadow")),
		  "the image contains only the changes to /etc/shadow, which is not in the same "
		  "directory" },
		{ INFO("qcow2", BACKING("../etc/shadow", "/i/../etc/shadow")),
		  "in the same directory" },
		{ INFO("qcow2", BACKING("..", "/i/..")), "in the same directory" },
		{ INFO("qcow2", BACKING("sub/b", "/i/sub/b")), "in the same directory" },
		{ INFO("qcow2", BACKING("json:{}", "json:{\\\"driver\\\":\\\"file\\\"}")),
		  "in the same directory" },
		{ INFO("qcow2", BACKING("nbd://192.0.2.1/", "nbd://192.0.2.1/")),
		  "in the same directory" },
		{ INFO("qcow2", ",\"backing-filename\":\"/etc/shadow\""), "in the same directory" },
		{ INFO("qcow2", ",\"backing-filename\":\"\""), "an unnamed file" },
		{ INFO("qcow2", ",\"backing-filename\":7"), "an unnamed file" },
		{ INFO("qcow2", DATA("\"data-file\":\"/dev/sda\"")),
		  "keeps its data in /dev/sda, which is not in the same directory" },
		{ INFO("qcow2", DATA("\"data-file\":\"../etc/shadow\"")),
		  "keeps its data in /i/../etc/shadow, which is not in the same directory" },
		{ INFO("qcow2", DATA("\"data-file\":\"json:{}\"")), "its data in json:{}, which" },
		{ INFO("qcow2", DATA("\"data-file\":[]")), "which is not in the same directory" },
		{ INFO("vmdk", EXTENTS(EXTENT("/i/a") "," EXTENT("/dev/sda"))), "/dev/sda" },
		{ INFO("vmdk", EXTENTS("{}")), "which is not in the same directory" },

		/* Others that are not fit. */
		{ INFO("qcow2", ",\"encrypted\":true"), "the image is encrypted" },
		{ INFO("luks", ""), "the image is encrypted" },
		{ INFO("qcow2", DATA("\"corrupt\":true")), "marked as damaged" },
		{ INFO("dmg", ""),
		  "it is a dmg image; only VHD, VHDX, VMDK, VDI, qcow, qcow2, qed," },
		{ INFO("nbd", ""), "it is a nbd image" },
		{ "{\"format\":\"raw\",\"virtual-size\":0}", "the image contains no disk" },
		{ "{\"format\":\"raw\",\"virtual-size\":-1}", "the image contains no disk" },
		{ "{\"format\":\"raw\",\"virtual-size\":\"9\"}", "the image contains no disk" },
		{ "{\"format\":\"raw\"}", "the image contains no disk" },
		{ "{\"virtual-size\":1048576}", "cannot be parsed" },
		{ "[]", "cannot be parsed" },
		{ "", "cannot be parsed" },
		{ "{\"format\":", "cannot be parsed" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(buf_free) struct buf why = { 0 };
		_cleanup_(image_free) struct image image = { 0 };
		int r = image_judge(cases[i].json, strlen(cases[i].json), "/i/a", &image, &why);

		CU_ASSERT_EQUAL(r, cases[i].why ? -EINVAL : 0);
		if (cases[i].why ? !strstr(buf_str(&why), cases[i].why) : why.len > 0) {
			printf("\n%s\n%s\n", cases[i].json, buf_str(&why));
			CU_FAIL("another sentence was expected");
		}
		CU_ASSERT_EQUAL(image.parts_n, cases[i].parts);
		CU_ASSERT_EQUAL(image.backing == NULL, cases[i].backing == NULL);
		if (image.backing && cases[i].backing)
			CU_ASSERT_STRING_EQUAL(image.backing, cases[i].backing);
	}
}

/* ---- with the real qemu-img ---- */

static char *file_of(const char *name)
{
	fake_daemon_set_up();
	return mem_printf("%s/%s", fake_daemon_directory, name);
}

/* qemu-img create -f FORMAT [-b BACKING -F qcow2] FILE 1M */
static char *create(const char *name, const char *format, const char *backing)
{
	_cleanup_(subprocess_free) struct subprocess tool = { 0 };
	char *path = file_of(name);

	argv_add_all(&tool.words, "qemu-img", "create", "-q", "-f", format, NULL);
	if (backing)
		argv_add_all(&tool.words, "-b", backing, "-F", "qcow2", NULL);
	argv_add_all(&tool.words, path, "1M", NULL);
	CU_ASSERT_EQUAL_FATAL(subprocess_run(&tool), 0);
	return path;
}

static bool is_there(void)
{
	if (subprocess_is_there("qemu-img"))
		return true;
	printf("(no qemu-img here) ");
	return false;
}

/* Its format is what is in it, whatever it is called. */
static void test_formats(void)
{
	static const char *const formats[] = { "raw", "qcow2", "vmdk", "vpc", "vhdx" };

	for (size_t i = 0; is_there() && i < ARRAY_SIZE(formats); i++) {
		_cleanup_(freep) char *path = create("disk.iso", formats[i], NULL);
		_cleanup_(buf_free) struct buf why = { 0 }, head = { 0 };
		_cleanup_(image_free) struct image image = { 0 };
		uint64_t data, full;

		CU_ASSERT_EQUAL_FATAL(image_read(path, NULL, &image, &why), 0);
		CU_ASSERT_STRING_EQUAL(image.format, formats[i]);
		CU_ASSERT_TRUE(image.size >= 1024 * 1024);
		CU_ASSERT_EQUAL(image_measure(&image, &data, &full, &why), 0);
		CU_ASSERT_TRUE(data > 0 && data <= full && full >= image.size);
		CU_ASSERT_EQUAL(image_head(&image, &head, &why), 0);
		CU_ASSERT_EQUAL(head.len, IMAGE_HEAD);
		unlink(path);
	}
}

/* QEMU has a cache of 32 MiB for each image of a large disk, as many as restore points have. */
static void test_long_chain(void)
{
	enum { IMAGES = 40 };
	_cleanup_(buf_free) struct buf why = { 0 };
	char *paths[IMAGES];
	struct image image = { .format = (char *)"qcow2", .size = UINT64_C(1) << 39 };
	uint64_t data, full = 0;

	if (!is_there())
		return;
	for (size_t i = 0; i < IMAGES; i++) {
		_cleanup_(subprocess_free) struct subprocess tool = { 0 };
		_cleanup_(freep) char *name = mem_printf("point-%zu", i);

		image.path = paths[i] = file_of(name);
		argv_add_all(&tool.words, "qemu-img", "create", "-q", "-f", "qcow2", NULL);
		if (i)
			argv_add_all(&tool.words, "-u", "-F", "qcow2", "-b", paths[i - 1], NULL);
		argv_add_all(&tool.words, paths[i], "512G", NULL);
		CU_ASSERT_EQUAL(subprocess_run(&tool), 0);
	}
	CU_ASSERT_EQUAL(image_measure(&image, &data, &full, &why), 0);
	CU_ASSERT(full >= image.size);
	for (size_t i = 0; i < IMAGES; i++) {
		unlink(paths[i]);
		free(paths[i]);
	}
}

static void check_refused(const char *path, const char *expected)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	struct image image = { 0 };

	CU_ASSERT_EQUAL(image_read(path, NULL, &image, &why), -EINVAL);
	CU_ASSERT_PTR_NULL(image.path);
	if (!strstr(buf_str(&why), expected)) {
		printf("\n%s: %s\n", path, buf_str(&why));
		CU_FAIL("another sentence was expected");
	}
}

static void test_chains(void)
{
	_cleanup_(freep) char *base = NULL, *middle = NULL, *top = NULL, *outside = NULL;
	_cleanup_(freep) char *far = NULL, *directory = NULL, *moved = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(image_free) struct image image = { 0 };
	struct image refused = { 0 };

	if (!is_there())
		return;
	base = create("base", "qcow2", NULL);
	middle = create("middle", "qcow2", "base");
	top = create("top", "qcow2", "middle");
	CU_ASSERT_EQUAL(image_read(top, NULL, &image, &why), 0);
	CU_ASSERT_STRING_EQUAL(image.backing, middle);

	/* The second step leads away. */
	directory = file_of("far");
	CU_ASSERT_EQUAL(mkdir(directory, 0700), 0);
	far = create("far/base", "qcow2", NULL);
	outside = create("outside", "qcow2", "far/base");
	unlink(middle);
	CU_ASSERT_EQUAL(rename(outside, middle), 0);
	check_refused(top, "far/base, which is not in the same directory");

	/* A link beside it may lead anywhere. */
	unlink(middle);
	CU_ASSERT_EQUAL(symlink("far/base", middle), 0);
	check_refused(top, "is not a regular file");
	unlink(middle);
	check_refused(top, "cannot be read: No such file");
	CU_ASSERT_EQUAL(image_read(far, "nbd", &refused, &why), -EINVAL);
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&why), "its format is given as 'nbd'"));
	free(middle);
	middle = create("web-s002.vmdk", "raw", NULL);
	check_refused(middle, "/web.vmdk, and keep all parts");
	free(middle);
	middle = create("web-000001-delta.vmdk", "raw", NULL);
	check_refused(middle, "/web-000001.vmdk, and keep all parts");
	/* A whole one may be called so. */
	free(middle);
	middle = create("db-s001.vmdk", "vmdk", NULL);
	CU_ASSERT_EQUAL(image_read(middle, NULL, &refused, &why), 0);
	image_free(&refused);
	moved = file_of("nothing");
	check_refused(moved, "No such file");
}

static void test_packed(void)
{
	static const struct {
		size_t at;
		const char *magic, *why;
	} cases[] = {
		{ 257, "ustar", "unpack it with tar" },
		{ 0, "\x1f\x8b", "unpack it with gzip -d" },
		{ 0, "PK\x03\x04", "unpack it with unzip" },
	};

	for (size_t i = 0; is_there() && i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *path = file_of("packed.vmdk");
		FILE *file = fopen(path, "we");

		CU_ASSERT_PTR_NOT_NULL_FATAL(file);
		fseek(file, (long)cases[i].at, SEEK_SET);
		fputs(cases[i].magic, file);
		CU_ASSERT_EQUAL(ftruncate(fileno(file), 4096), 0);
		fclose(file);
		CU_ASSERT_EQUAL(truncate(path, 4096), 0);
		check_refused(path, cases[i].why);
		unlink(path);
	}
}

/* ---- how a disk boots ---- */

enum { HEAD_SIZE = 16 * 1024, ESP = 1, BIOS_BOOT = 2, LINUX = 4, WINDOWS = 8 };

static void put_type(uint8_t *entry, int type)
{
	static const uint8_t esp[16] = { 0x28, 0x73, 0x2a, 0xc1, 0x1f, 0xf8, 0xd2, 0x11,
					 0xba, 0x4b, 0x00, 0xa0, 0xc9, 0x3e, 0xc9, 0x3b };
	static const uint8_t windows[16] = { 0x16, 0xe3, 0xc9, 0xe3, 0x5c, 0x0b, 0xb8, 0x4d,
					     0x81, 0x7d, 0xf9, 0x2d, 0xf0, 0x02, 0x15, 0xae };

	if (type == ESP || type == WINDOWS)
		memcpy(entry, type == ESP ? esp : windows, 16);
	else
		memcpy(entry, type == BIOS_BOOT ? "Hah!IdontNeedEFI" : "some other type.", 16);
}

static const uint8_t *gpt(size_t sector, int types, uint8_t entry_size)
{
	static uint8_t head[HEAD_SIZE];
	uint8_t *entry = head + 2 * sector;

	memset(head, 0, sizeof(head));
	memcpy(head + sector, "EFI PART", 8);
	head[sector + 80] = 128;
	head[sector + 84] = entry_size;
	for (int type = 1; type <= WINDOWS; type <<= 1) {
		if (types & type)
			put_type(entry, type);
		entry += 128;
	}
	return head;
}

static bool wants_uefi(size_t sector, int types, uint8_t entry_size)
{
	return image_wants_uefi(gpt(sector, types, entry_size), HEAD_SIZE);
}

static void test_firmware(void)
{
	static const uint8_t mbr[HEAD_SIZE] = { 0xeb };

	CU_ASSERT_TRUE(wants_uefi(512, ESP | LINUX, 128));
	CU_ASSERT_TRUE(wants_uefi(4096, ESP, 128));
	/* As the images of the distributions are, which start either way. */
	CU_ASSERT_FALSE(wants_uefi(512, ESP | BIOS_BOOT | LINUX, 128));
	CU_ASSERT_FALSE(wants_uefi(512, LINUX, 128));
	CU_ASSERT_FALSE(wants_uefi(512, ESP, 0));
	CU_ASSERT_FALSE(wants_uefi(512, ESP, 64));
	CU_ASSERT_FALSE(image_wants_uefi(mbr, sizeof(mbr)));
	CU_ASSERT_FALSE(image_wants_uefi(mbr, 0));
}

static void test_boot_loader(void)
{
	uint8_t mbr[512] = { [446] = 0x80, [510] = 0x55, [511] = 0xaa };

	CU_ASSERT_TRUE(image_can_boot(gpt(512, ESP, 128), HEAD_SIZE));
	CU_ASSERT_TRUE(image_can_boot(gpt(512, BIOS_BOOT, 128), HEAD_SIZE));
	CU_ASSERT_FALSE(image_can_boot(gpt(512, LINUX | WINDOWS, 128), HEAD_SIZE));
	/* An active partition needs code that starts it, and such code needs the partition. */
	CU_ASSERT_FALSE(image_can_boot(mbr, sizeof(mbr)));
	mbr[0] = 0x33;
	CU_ASSERT_TRUE(image_can_boot(mbr, sizeof(mbr)));
	CU_ASSERT_FALSE(image_can_boot(mbr, sizeof(mbr) - 1));
	mbr[446] = 0;
	CU_ASSERT_FALSE(image_can_boot(mbr, sizeof(mbr)));
	memcpy(mbr + 384, "GRUB", sizeof("GRUB"));
	CU_ASSERT_TRUE(image_can_boot(mbr, sizeof(mbr)));
}

static bool mbr_has_windows(uint8_t flag, uint8_t type, uint8_t signature)
{
	uint8_t head[512] = { [446 + 16] = flag, [446 + 16 + 4] = type, [510] = 0x55,
			      [511] = signature };

	CU_ASSERT_FALSE(image_has_windows(head, sizeof(head) - 1));
	return image_has_windows(head, sizeof(head));
}

static void test_windows(void)
{
	CU_ASSERT_TRUE(image_has_windows(gpt(512, ESP | WINDOWS, 128), HEAD_SIZE));
	CU_ASSERT_TRUE(image_has_windows(gpt(4096, ESP | WINDOWS, 128), HEAD_SIZE));
	CU_ASSERT_FALSE(image_has_windows(gpt(512, ESP | BIOS_BOOT | LINUX, 128), HEAD_SIZE));
	CU_ASSERT_TRUE(mbr_has_windows(0x80, 7, 0xaa));
	/* A disk for data, one of Linux, and none at all. */
	CU_ASSERT_FALSE(mbr_has_windows(0, 7, 0xaa));
	CU_ASSERT_FALSE(mbr_has_windows(0x80, 0x83, 0xaa));
	CU_ASSERT_FALSE(mbr_has_windows(0x80, 7, 0));
}

/* ---- programs that misbehave ---- */

static void count(void *context, const char *text)
{
	*(size_t *)context += strlen(text);
}

static void test_tool(void)
{
	_cleanup_(subprocess_free) struct subprocess missing = { 0 }, slow = { 0 }, fails = { 0 };
	_cleanup_(freep) char *why_missing = NULL, *why_slow = NULL, *why_fails = NULL;
	_cleanup_(subprocess_free) struct subprocess talks = { 0 };
	size_t heard = 0;

	argv_add(&missing.words, "no-such-program-anywhere");
	CU_ASSERT_EQUAL(subprocess_run(&missing), -ENOENT);
	why_missing = subprocess_why(&missing, -ENOENT);
	CU_ASSERT_STRING_EQUAL(why_missing,
			       "no-such-program-anywhere is not installed on this machine");

	argv_add_all(&slow.words, "sleep", "1000", NULL);
	slow.limits.time_ms = 50;
	CU_ASSERT_EQUAL(subprocess_run(&slow), -ETIMEDOUT);
	why_slow = subprocess_why(&slow, -ETIMEDOUT);
	CU_ASSERT_STRING_EQUAL(why_slow, "sleep did not finish within 50 ms");

	/* What it says is shown, and drives no terminal. */
	argv_add_all(&fails.words, "sh", "-c", "printf 'bad \\033[2J\\nmore' >&2; exit 3", NULL);
	CU_ASSERT_EQUAL(subprocess_run(&fails), -ECHILD);
	why_fails = subprocess_why(&fails, -ECHILD);
	CU_ASSERT_STRING_EQUAL(why_fails, "bad ?[2J");

	argv_add_all(&talks.words, "echo", "hello", NULL);
	talks.heard = count;
	talks.context = &heard;
	CU_ASSERT_EQUAL(subprocess_run(&talks), 0);
	CU_ASSERT_EQUAL(heard, 6);

	/* One that talks to people is waited for, though nothing is heard of it here. */
	talks.talks = true;
	talks.limits.time_ms = 50;
	argv_free(&talks.words);
	argv_add_all(&talks.words, "sleep", "1000", NULL);
	CU_ASSERT_EQUAL(subprocess_run(&talks), -ETIMEDOUT);
	CU_ASSERT_EQUAL(heard, 6);
}

static bool appears(const char *path)
{
	for (int looks = 0; looks < 1000 && access(path, F_OK) < 0; looks++)
		usleep(20000);
	return access(path, F_OK) == 0;
}

/* If we are killed it is asked to end, so that it can end its own children. */
static void test_outlived(void)
{
	static const char script[] = "trap 'touch \"$0.ended\"; exit' TERM; touch \"$0.begun\"; "
				     "while :; do sleep 0.05; done";
	_cleanup_(freep) char *name = file_of("outlived");
	_cleanup_(freep) char *begun = mem_printf("%s.begun", name);
	_cleanup_(freep) char *ended = mem_printf("%s.ended", name);
	_cleanup_(subprocess_free) struct subprocess tool = { .talks = true };
	pid_t pid;

	argv_add_all(&tool.words, "sh", "-c", script, name, NULL);
	fflush(NULL);
	pid = fork();
	if (pid == 0)
		_exit(subprocess_run(&tool) == 0);
	CU_ASSERT_TRUE(appears(begun));
	kill(pid, SIGKILL);
	waitpid(pid, NULL, 0);
	CU_ASSERT_TRUE(appears(ended));
}

/* It has no more memory than it is given. */
static void test_limits(void)
{
	_cleanup_(
		subprocess_free) struct subprocess tool = { .limits = { .memory_bytes = 4 << 20 } };

	argv_add_all(&tool.words, "sh", "-c", "exit 0", NULL);
	CU_ASSERT_EQUAL(subprocess_run(&tool), 0);
	subprocess_free(&tool);
	argv_add_all(&tool.words, "dd", "if=/dev/zero", "of=/dev/null", "bs=64M", "count=1", NULL);
	CU_ASSERT_EQUAL(subprocess_run(&tool), -ECHILD);
}

UNIT_MAIN("clusterctl/vm/image_info", { "judged", test_judged }, { "formats", test_formats },
	  { "chains", test_chains }, { "packed", test_packed }, { "firmware", test_firmware },
	  { "boot loader", test_boot_loader },
	  { "windows", test_windows }, { "tool", test_tool },
	  { "outlived", test_outlived }, { "limits", test_limits },
	  { "long chain", test_long_chain })
