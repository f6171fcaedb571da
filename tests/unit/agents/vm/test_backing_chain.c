/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the checks of a guest disk's backing files. */
#include "agents/vm/backing_chain.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "process/run.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

static void test_header(void)
{
	uint8_t data[CHAIN_HEADER_SIZE] = "QFI\xfb\0\0\0\3";

	CU_ASSERT_EQUAL(chain_judge_header(data, sizeof(data)), CHAIN_NONE);
	CU_ASSERT_EQUAL(chain_judge_header(data, 71), CHAIN_NOT_QCOW2);
	data[15] = 1; /* the backing file's name is there */
	CU_ASSERT_EQUAL(chain_judge_header(data, sizeof(data)), CHAIN_BELOW);
	data[15] = 0;
	data[8] = 1;
	CU_ASSERT_EQUAL(chain_judge_header(data, sizeof(data)), CHAIN_BELOW);
	data[8] = 0;
	data[79] = 1 << 2; /* data in another file */
	CU_ASSERT_EQUAL(chain_judge_header(data, sizeof(data)), CHAIN_BELOW);
	data[7] = 2; /* version 2 has no features */
	CU_ASSERT_EQUAL(chain_judge_header(data, sizeof(data)), CHAIN_NONE);
	data[0] = 'X';
	CU_ASSERT_EQUAL(chain_judge_header(data, sizeof(data)), CHAIN_NOT_QCOW2);
}

static void test_parse(void)
{
	static const struct {
		const char *json;
		int r;
		size_t n;
	} cases[] = {
		{ "[{\"filename\":\"/a\"}]", 0, 0 },
		{ "[{\"filename\":\"/a\"},{\"filename\":\"/b\"},{\"filename\":\"/c\"}]", 0, 2 },
		{ "[]", -EBADMSG, 0 },
		{ "{}", -EBADMSG, 0 },
		{ "[{\"filename\":\"/a\"},{}]", -EBADMSG, 0 },
		{ "[{\"filename\":\"/a\"},{\"filename\":7}]", -EBADMSG, 0 },
		{ "not at all", -EBADMSG, 0 },
		{ "", -EBADMSG, 0 },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(wire_freep) Wire__Disk *disk = wire_new(&wire__disk__descriptor);

		CU_ASSERT_EQUAL(chain_parse(cases[i].json, strlen(cases[i].json), disk),
				cases[i].r);
		CU_ASSERT_EQUAL(disk->n_chain, cases[i].n);
		CU_ASSERT(cases[i].n == 0 || strcmp(disk->chain[0], "/b") == 0);
	}
}

static Wire__Disk *new_disk(const char *below)
{
	Wire__Disk *disk = wire_new(&wire__disk__descriptor);

	wire_set(&disk->target, "vda");
	wire_set(&disk->source, "/a");
	wire_set(&disk->format, "qcow2");
	wire_set(&disk->kind, "file");
	if (below) {
		disk->chain = mem_new_array(char *, 1);
		disk->chain[disk->n_chain++] = mem_strdup(below);
	}
	return disk;
}

static void test_expected(void)
{
	_cleanup_(wire_freep) Wire__Disk *plain = new_disk(NULL), *declared = new_disk("/b");
	char b[DOMAIN_CHAIN_DIGEST_SIZE];

	domain_chain_digest(&declared, 1, b);
	/* Nothing is known. */
	CU_ASSERT_TRUE(chain_is_expected(b, "", "", &plain, 1));
	CU_ASSERT_TRUE(chain_is_expected(b, "", "", NULL, 0));
	/* The chain of the last run takes precedence over the declared one. */
	CU_ASSERT_TRUE(chain_is_expected(b, "", b, &plain, 1));
	CU_ASSERT_FALSE(chain_is_expected("other", "", b, &plain, 1));
	CU_ASSERT_FALSE(chain_is_expected(b, "", "other", &declared, 1));
	/* An accepted chain takes precedence over both. */
	CU_ASSERT_TRUE(chain_is_expected("new", "new", b, &declared, 1));
	CU_ASSERT_TRUE(chain_is_expected(b, "new", b, &declared, 1));
	CU_ASSERT_FALSE(chain_is_expected("other", "new", b, &declared, 1));
	CU_ASSERT_FALSE(chain_is_expected("other", "new", "", &plain, 1));
	/* The declared chain. */
	CU_ASSERT_TRUE(chain_is_expected(b, "", "", &declared, 1));
	CU_ASSERT_FALSE(chain_is_expected("other", "", "", &declared, 1));
}

/* A raw image is not even opened; what is missing is named. */
static void test_read(void)
{
	_cleanup_(wire_freep) Wire__Disk *disk = new_disk("/stale");
	struct chain now = { 0 };
	char why[300] = "", path[] = "/tmp/clusterd-chain-XXXXXX";
	uint8_t header[CHAIN_HEADER_SIZE] = "QFI\xfb\0\0\0\3";
	int fd = mkstemp(path);

	CU_ASSERT_FATAL(fd >= 0);
	CU_ASSERT_EQUAL(write(fd, header, sizeof(header)), sizeof(header));
	close(fd);
	wire_set(&disk->source, path);
	CU_ASSERT_EQUAL_FATAL(chain_read(&disk, 1, 1000, &now, why, sizeof(why)), 0);
	CU_ASSERT_EQUAL(now.n, 1);
	CU_ASSERT_STRING_EQUAL(now.disks[0]->source, path);
	/* The chain on record differs from the real one. */
	CU_ASSERT_EQUAL(now.disks[0]->n_chain, 0);
	chain_free(&now);
	wire_set(&disk->source, "/nowhere/to/be/found");
	CU_ASSERT_EQUAL(chain_read(&disk, 1, 1000, &now, why, sizeof(why)), -ENOENT);
	CU_ASSERT_PTR_NOT_NULL(
		strstr(why, "disk vda (/nowhere/to/be/found) does not exist on this node: "));
	wire_set(&disk->format, "raw");
	CU_ASSERT_EQUAL(chain_read(&disk, 1, 1000, &now, why, sizeof(why)), 0);
	chain_free(&now);
	unlink(path);
}

/* QEMU loads all bitmaps, and each of these takes 512 MiB of address space. */
static void test_huge(void)
{
	_cleanup_(wire_freep) Wire__Disk *disk = new_disk(NULL);
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv words = { 0 };
	_cleanup_(chain_free) struct chain now = { 0 };
	char why[1000] = "", path[] = "/tmp/clusterd-chain-XXXXXX";
	_cleanup_(freep) char *below = NULL;

	close(mkstemp(path));
	below = mem_printf("%s.below", path);
	argv_add_all(&words, "sh", "-ec",
		     "qemu-img create -q -f qcow2 $1 256T; qemu-img bitmap --add $1 one; "
		     "qemu-img bitmap --add $1 two; qemu-img create -q -f qcow2 -F qcow2 -b $1 $0",
		     path, below, NULL);
	CU_ASSERT_EQUAL(run_program(&(struct run){ .argv = &words }, NULL, 0, RUN_FOREVER, &result),
			0);
	CU_ASSERT(result.exited && result.status == 0);
	wire_set(&disk->source, path);
	CU_ASSERT_EQUAL(chain_read(&disk, 1, 10000, &now, why, sizeof(why)), 0);
	CU_ASSERT(now.n == 1 && now.disks[0]->n_chain == 1);
	unlink(below);
	unlink(path);
}

/* A guest that runs gets no disk that it could not be started with. */
static void test_device(void)
{
	static const struct {
		const char *xml;
		int error;
	} cases[] = {
		{ "<disk type='file' device='disk'><driver name='qemu' type='qcow2'/>"
		  "<source file='/nowhere/to/be/found'/><target dev='vdb' bus='virtio'/></disk>",
		  -ENOENT },
		{ "<disk type='file' device='disk'><driver name='qemu' type='raw'/>"
		  "<source file='/nowhere/to/be/found'/><target dev='vdb' bus='virtio'/></disk>",
		  0 },
		{ "<interface type='bridge'><source bridge='br0'/></interface>", 0 },
		{ "<disk", -EINVAL },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(chain_free) struct chain chain = { 0 };
		char why[600] = "";

		CU_ASSERT_EQUAL(chain_read_device(cases[i].xml, 1000, &chain, why, sizeof(why)),
				cases[i].error);
		CU_ASSERT_EQUAL(!*why, !cases[i].error);
		if (cases[i].error == -ENOENT)
			CU_ASSERT_PTR_NOT_NULL(strstr(why, "disk vdb (/nowhere/to/be/found)"));
	}
}

static void test_gained(void)
{
	Wire__Disk a = WIRE__DISK__INIT, b = WIRE__DISK__INIT, c = WIRE__DISK__INIT;
	Wire__Disk *all[] = { &a, &b, &c }, *ran[] = { &a, &c };
	char last[DOMAIN_CHAIN_DIGEST_SIZE];

	a.target = a.source = (char *)"vda";
	b.target = b.source = (char *)"vdb";
	c.target = c.source = (char *)"vdc";
	domain_chain_digest(ran, 2, last);
	CU_ASSERT(chain_has_only_gained(all, 3, last));
	CU_ASSERT_FALSE(chain_has_only_gained(all, 2, last));
	CU_ASSERT(chain_has_only_gained((Wire__Disk *[]){ ran[0], all[1], all[1], all[1], all[1],
							  ran[1] }, 6, last));
	/* The new disk is what the last run has left behind by a snapshot. */
	c.chain = &b.source;
	c.n_chain = 1;
	CU_ASSERT_FALSE(chain_has_only_gained(all, 3, last));
	domain_chain_digest(ran, 2, last);
	CU_ASSERT_FALSE(chain_has_only_gained(all, 3, last));
}

static int check_data(const char *directory, const char *data, char why[600])
{
	_cleanup_(wire_freep) Wire__Disk *disk = new_disk(NULL);
	_cleanup_(freep) char *image = mem_printf("%s/a.qcow2", directory);
	_cleanup_(freep) char *json = mem_printf(
		"[{\"filename\":\"%s\",\"format-specific\":{\"type\":\"qcow2\",\"data\":{%s%s%s"
		"\"compat\":\"1.1\"}}}]", image, data ? "\"data-file\":\"" : "", data ? data : "",
		data ? "\"," : "");

	wire_set(&disk->source, image);
	return chain_check_data(json, strlen(json), disk, "/tmp", why, 600);
}

/* A node that is cut off from an image must not go on writing to its data. */
static void test_data_file(void)
{
	char directory[] = "/tmp/clusterd-chain-XXXXXX", why[600] = "";
	_cleanup_(freep) char *image = NULL, *data = NULL;

	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(directory));
	image = mem_printf("%s/a.qcow2", directory);
	data = mem_printf("%s/a.raw", directory);
	fclose(fopen(image, "w"));
	fclose(fopen(data, "w"));
	CU_ASSERT_EQUAL(check_data(directory, NULL, why), 0);
	CU_ASSERT_EQUAL(check_data(directory, "a.raw", why), 0);
	CU_ASSERT_EQUAL(check_data(directory, data, why), 0);
	CU_ASSERT_EQUAL(check_data(directory, "missing.raw", why), -EXDEV);
	CU_ASSERT_EQUAL(check_data(directory, "/proc/version", why), -EXDEV);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "/proc/version"));
	/* Storage from which no node is cut off is not checked. */
	CU_ASSERT_EQUAL(check_data("/srv", "/proc/version", why), 0);
	unlink(image);
	unlink(data);
	rmdir(directory);
}

/* The image, or its directory, may be a link to somewhere else; here in memory, as for disks. */
static void test_place(void)
{
	char directory[] = "/dev/shm/clusterd-chain-XXXXXX", why[600] = "";
	_cleanup_(freep) char *volume = NULL, *image = NULL, *link = NULL;
	_cleanup_(freep) char *up = NULL, *by_up = NULL;

	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(directory));
	volume = mem_printf("%s/data1", directory);
	image = mem_printf("%s/vda.raw", volume);
	link = mem_printf("%s/vdb.raw", volume);
	up = mem_printf("%s/web2", volume);
	by_up = mem_printf("%s/version", up);
	CU_ASSERT_EQUAL(mkdir(volume, 0700), 0);
	fclose(fopen(image, "w"));
	CU_ASSERT_EQUAL(symlink("/proc", up), 0);
	CU_ASSERT_EQUAL(chain_check_place(image, directory, why, sizeof(why)), 0);
	CU_ASSERT_EQUAL(chain_check_place(link, directory, why, sizeof(why)), 0);
	CU_ASSERT_EQUAL(symlink(image, link), 0);
	CU_ASSERT_EQUAL(chain_check_place(link, directory, why, sizeof(why)), 0);
	CU_ASSERT_EQUAL(unlink(link), 0);
	CU_ASSERT_EQUAL(symlink("/dev/null", link), 0);
	CU_ASSERT_EQUAL(chain_check_place(link, directory, why, sizeof(why)), -EXDEV);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "vdb.raw resolves to a location outside"));
	CU_ASSERT_EQUAL(chain_check_place(by_up, directory, why, sizeof(why)), -EXDEV);
	/* Storage from which no node is cut off is not checked. */
	CU_ASSERT_EQUAL(chain_check_place(link, "/srv", why, sizeof(why)), 0);
	/* Neither in memory nor GFS2. */
	CU_ASSERT_EQUAL(chain_check_place("/proc/self/exe", "/proc", why, sizeof(why)), 0);
	unlink(up);
	unlink(link);
	unlink(image);
	rmdir(volume);
	rmdir(directory);
}

UNIT_MAIN("agents/vm/backing_chain", { "header", test_header }, { "parse", test_parse },
	  { "expected", test_expected }, { "read", test_read }, { "device", test_device },
	  { "data file", test_data_file }, { "place", test_place },
	  { "gained", test_gained }, { "huge", test_huge })
