/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests checking and removing files of saved memory. */
#include "migrate/libvirt/saved_memory.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <libvirt/virterror.h>

#include "tests/unit/unit.h"

static void test_paths(void)
{
	static const struct {
		const char *path;
		bool ok;
	} cases[] = {
		{ "/clusterstorage/.clusterd/state/u.1.sav", true },
		{ "/a/b/.clusterd/state/x", true },
		{ "/.clusterd/state/x", false },
		{ "a/.clusterd/state/x", false },
		{ "/a/.clusterd/state/", false },
		{ "/a/.clusterd/state/x/y", false },
		{ "/a/../b/.clusterd/state/x", false },
		{ "/a/./.clusterd/state/x", false },
		{ "/a/.clusterd/state/.hidden", false },
		{ "/a/.clusterd/x", false },
		{ "/etc/passwd", false },
		{ "", false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		if (saved_memory_path_ok(cases[i].path) != cases[i].ok)
			CU_FAIL(cases[i].path);
	}
}

static void write_file(const char *path, const char *text)
{
	FILE *file = fopen(path, "we");

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	fputs(text, file);
	fclose(file);
}

static void test_look(void)
{
	char dir[] = "/tmp/clusterd-image-XXXXXX", path[64], link[64];
	enum saved_memory_state state;

	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(dir));
	snprintf(path, sizeof(path), "%s/x.sav", dir);
	snprintf(link, sizeof(link), "%s/link", dir);
	CU_ASSERT_EQUAL(saved_memory_look(path, &state), 0);
	CU_ASSERT_EQUAL(state, IMAGE_NONE);
	write_file(path, "LibvirtQemudPart and more");
	CU_ASSERT_EQUAL(saved_memory_look(path, &state), 0);
	CU_ASSERT_EQUAL(state, IMAGE_PARTIAL);
	write_file(path, "LibvirtQemudSav");
	CU_ASSERT_EQUAL(saved_memory_look(path, &state), 0);
	CU_ASSERT_EQUAL(state, IMAGE_PARTIAL);
	write_file(path, "LibvirtQemudSave and more");
	CU_ASSERT_EQUAL(saved_memory_look(path, &state), 0);
	CU_ASSERT_EQUAL(state, IMAGE_COMPLETE);
	/* A name that leads elsewhere is none of ours. */
	CU_ASSERT_EQUAL_FATAL(symlink(path, link), 0);
	CU_ASSERT(saved_memory_look(link, &state) < 0);
	unlink(link);
	unlink(path);
	rmdir(dir);
}

static void test_drop(void)
{
	static const char *const forms[] = { "", ".consumed", ".direct" };
	char dir[] = "/tmp/clusterd-image-XXXXXX", path[100], name[120], other[120];
	struct outcome outcome;

	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(dir));
	snprintf(path, sizeof(path), "%s/.clusterd", dir);
	mkdir(path, 0700);
	snprintf(path, sizeof(path), "%s/.clusterd/state", dir);
	mkdir(path, 0700);
	snprintf(path, sizeof(path), "%s/.clusterd/state/x.sav", dir);
	for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
		snprintf(name, sizeof(name), "%s%s", path, forms[i]);
		write_file(name, "x");
	}
	/* Another image of the same guest stays. */
	snprintf(other, sizeof(other), "%s/.clusterd/state/x.sav2.consumed", dir);
	write_file(other, "x");
	saved_memory_drop(path, &outcome);
	CU_ASSERT_EQUAL(outcome.code, OUTCOME_OK);
	for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
		snprintf(name, sizeof(name), "%s%s", path, forms[i]);
		CU_ASSERT(access(name, F_OK) < 0);
	}
	CU_ASSERT_EQUAL(unlink(other), 0);
	saved_memory_drop(path, &outcome);
	CU_ASSERT_EQUAL(outcome.code, OUTCOME_ABSENT);
	/* A file that cannot be removed is not reported absent. */
	mkdir(path, 0700);
	saved_memory_drop(path, &outcome);
	CU_ASSERT_EQUAL(outcome.code, OUTCOME_FAILED);
	rmdir(path);
	saved_memory_drop("/etc/passwd", &outcome);
	CU_ASSERT_EQUAL(outcome.code, OUTCOME_REFUSED);
	snprintf(path, sizeof(path), "%s/.clusterd/state", dir);
	rmdir(path);
	/* Nor is there anything where there is no directory for it. */
	snprintf(name, sizeof(name), "%s/x.sav", path);
	saved_memory_drop(name, &outcome);
	CU_ASSERT_EQUAL(outcome.code, OUTCOME_ABSENT);
	snprintf(path, sizeof(path), "%s/.clusterd", dir);
	rmdir(path);
	rmdir(dir);
}

static void silent(void *context, virErrorPtr error)
{
}

/* Without libvirt's answer it is unknown whether the guest is here: that is no failure yet. */
static void test_lost_libvirt(void)
{
	char dir[] = "/tmp/clusterd-image-XXXXXX", path[100];
	atomic_bool cancel = false;
	struct outcome outcome;

	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(dir));
	snprintf(path, sizeof(path), "%s/.clusterd/state/x.sav", dir);
	CU_ASSERT_EQUAL_FATAL(virInitialize(), 0);
	virSetErrorFunc(NULL, silent);
	saved_memory_save(NULL, "5c0ffee5-0000-4000-8000-00000000beef", path, NULL, &cancel,
			  &outcome);
	CU_ASSERT_EQUAL(outcome.code, OUTCOME_TIMEOUT);
	snprintf(path, sizeof(path), "%s/.clusterd/state", dir);
	CU_ASSERT_EQUAL(rmdir(path), 0);
	snprintf(path, sizeof(path), "%s/.clusterd", dir);
	CU_ASSERT_EQUAL(rmdir(path), 0);
	CU_ASSERT_EQUAL(rmdir(dir), 0);
}

#define MAY_MISS(xml, version, cmdline)                                                            \
	live_save_may_miss_writes(xml, version, cmdline, sizeof(cmdline))

static void test_missed_writes(void)
{
	static const char emulated[] = "<domain type='qemu' id='1'>";

	CU_ASSERT(MAY_MISS(emulated, 8002009, "qemu\0-m\0size=262144k"));
	CU_ASSERT_FALSE(MAY_MISS(emulated, 9000000, "qemu\0-m\0size=262144k"));
	CU_ASSERT_FALSE(MAY_MISS("<domain type='kvm' id='1'>", 7002000, "qemu\0-m\0size=262144k"));
	CU_ASSERT_FALSE(MAY_MISS(emulated, 7002000, "qemu\0-machine\0q35\0-m\0size=262080K"));
	/* A size without a unit is in MiB. */
	CU_ASSERT(MAY_MISS(emulated, 7002000, "qemu\0-m\0" "257"));
	CU_ASSERT(MAY_MISS(NULL, 0, ""));
}

static bool leaves_time(uint64_t allowed_s, uint64_t spent_s, unsigned written_percent)
{
	const struct live_save save = { .begun_ms = 7000,
					.due_ms = allowed_s ? 7000 + allowed_s * 1000 : 0,
					.written_percent = written_percent };

	return live_save_leaves_time(&save, save.begun_ms + spent_s * 1000);
}

static void test_time_for_fallback(void)
{
	CU_ASSERT(leaves_time(1000, 5, 0));
	CU_ASSERT(leaves_time(1000, 300, 50));
	CU_ASSERT(leaves_time(1000, 490, 100));
	CU_ASSERT(leaves_time(0, 9000, 1));
	CU_ASSERT_FALSE(leaves_time(1000, 300, 40));
	CU_ASSERT_FALSE(leaves_time(1000, 100, 0));
	CU_ASSERT_FALSE(leaves_time(1000, 510, 100));
	CU_ASSERT_FALSE(leaves_time(1000, 1001, 100));
}

UNIT_MAIN("migrate/libvirt/saved_memory", { "paths", test_paths }, { "look", test_look },
	  { "drop", test_drop }, { "lost_libvirt", test_lost_libvirt },
	  { "missed_writes", test_missed_writes }, { "time_for_fallback", test_time_for_fallback })
