/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the addresses of old homes, and the directory that lasts from pass to pass. */
#include "base/mem.h"
#include "clusterctl/import/warm/progress.h"
#include "clusterctl/import/warm/source.h"
#include "clusterctl/vm/staging.h"
#include "tests/unit/unit.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void test_sources(void)
{
	static const struct {
		const char *address, *kind, *words;
	} cases[] = {
		{ "qemu:///system", "libvirt", "python3 -I -c pass" },
		{ "qemu+ssh://root@old:22/system", "libvirt", " -l root -p 22 -- old " },
		{ "proxmox://pve1.example", "proxmox", "=8 -- pve1.example " },
		{ "esxi://a@b@[2001:db8::1]:2222/", "esxi", " -p 2222 -- 2001:db8::1 " },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(warm_source_free) struct warm_source source = { 0 };
		_cleanup_(buf_free) struct buf why = { 0 }, line = { 0 };
		_cleanup_(argv_free) struct argv words = { 0 };

		CU_ASSERT_EQUAL_FATAL(warm_source_parse(cases[i].address, &source, &why), 0);
		CU_ASSERT_STRING_EQUAL(source.kind, cases[i].kind);
		warm_source_add_python(&source, "pass", &words);
		for (size_t w = 0; w < words.count; w++)
			buf_printf(&line, "%s ", words.items[w]);
		CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&line), cases[i].words));
	}
}

static void test_bad_sources(void)
{
	static const char *const addresses[] = {
		"", "old", "qemu:///session", "qemu+tls://old/system", "qemu+ssh:///system",
		"qemu+ssh://old/system?keyfile=k", "esxi://root:hunter2@old", "esxi://-v",
		"esxi://old:0", "esxi://old:", "esxi://[::1", "esxi://@old", "proxmox://a b",
		"proxmox://old/100",
	};

	for (size_t i = 0; i < ARRAY_SIZE(addresses); i++) {
		_cleanup_(buf_free) struct buf why = { 0 };
		struct warm_source source = { 0 };

		CU_ASSERT_EQUAL(warm_source_parse(addresses[i], &source, &why), -EINVAL);
		CU_ASSERT_PTR_NULL(strstr(buf_str(&why), "hunter2"));
	}
}

static void test_lasting(void)
{
	char volume[] = "/tmp/clusterd-test-warm.XXXXXX";
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(freep) char *work = NULL;
	struct incoming *one = NULL, *other = NULL;
	json_t *progress;

	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(volume));
	work = staging_lasting_path(volume, "web1");
	CU_ASSERT_EQUAL_FATAL(staging_resume(volume, "web1", &one, &why), 0);
	CU_ASSERT_EQUAL(staging_resume(volume, "web1", &other, &why), -EBUSY);
	progress = warm_progress_read(work);
	json_object_set_new(progress, "barred", json_true());
	CU_ASSERT_EQUAL(warm_progress_write(work, progress), 0);
	json_decref(progress);
	staging_close(one);

	CU_ASSERT_EQUAL_FATAL(staging_resume(volume, "web1", &other, &why), 0);
	progress = warm_progress_read(work);
	CU_ASSERT(json_is_true(json_object_get(progress, "barred")));
	json_decref(progress);
	staging_discard(other);
	for (int i = 0; i < 3; i++) {
		*strrchr(work, '/') = '\0';
		CU_ASSERT_EQUAL(rmdir(work), 0);
	}
}

UNIT_MAIN("clusterctl/import/warm", { "sources", test_sources },
	  { "bad sources", test_bad_sources }, { "lasting", test_lasting })
