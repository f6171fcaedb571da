/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the file that gives an arriving guest's QEMU its TLS policy. */
#include "agents/hook/tls_file.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "domain/arrival_options.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

static char root[FAKE_ROOT_SIZE], why[400];

static struct stat file_at(const char *path)
{
	struct stat file = { 0 };
	char whole[200];

	snprintf(whole, sizeof(whole), "%s%s", root, path);
	CU_ASSERT_EQUAL(stat(whole, &file), 0);
	return file;
}

static void test_follows_the_host(void)
{
	static const char host[] = "[overrides]\ninsecure-hash = sha1\n";
	mode_t mask = umask(077);
	struct stat first;

	fake_root_make(root);
	fake_root_put(root, "/etc/hostname", "n1");
	CU_ASSERT_TRUE(hook_tls_file_write(root, why, sizeof(why)));
	first = file_at(DOMAIN_TLS_POLICY_FILE);
	CU_ASSERT_EQUAL(first.st_mode & ACCESSPERMS, 0644);
	CU_ASSERT_EQUAL(file_at(DOMAIN_TLS_POLICY_DIR).st_mode & ACCESSPERMS, 0755);

	CU_ASSERT_TRUE(hook_tls_file_write(root, why, sizeof(why)));
	CU_ASSERT_EQUAL(file_at(DOMAIN_TLS_POLICY_FILE).st_ino, first.st_ino);

	fake_root_put(root, "/etc/gnutls/config", host);
	CU_ASSERT_TRUE(hook_tls_file_write(root, why, sizeof(why)));
	CU_ASSERT_EQUAL(file_at(DOMAIN_TLS_POLICY_FILE).st_size,
			first.st_size + (off_t)strlen(host));
	umask(mask);
	fake_root_remove(root);
}

static void test_refuses(void)
{
	fake_root_make(root);
	fake_root_put(root, "/etc/pki", "a file");
	CU_ASSERT_FALSE(hook_tls_file_write(root, why, sizeof(why)));
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "cannot write " DOMAIN_TLS_POLICY_FILE));
	fake_root_put(root, "/etc/gnutls/config/file", "in a folder");
	CU_ASSERT_FALSE(hook_tls_file_write(root, why, sizeof(why)));
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "cannot read"));
	fake_root_remove(root);
}

UNIT_MAIN("agents/hook/tls_file", { "follows the host", test_follows_the_host },
	  { "refuses", test_refuses })
