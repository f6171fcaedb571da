/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which parts of a text are removed as secrets, and which stay. */
#include "base/secret_text.h"

#include <string.h>

#include "base/cleanup.h"
#include "tests/unit/unit.h"

static void expect(const char *text, const char *expected)
{
	_cleanup_(buf_free) struct buf out = { 0 };

	secret_text_remove(text, strlen(text), &out);
	if (strcmp(buf_str(&out), expected) != 0)
		CU_FAIL(buf_str(&out));
}

static void test_removed(void)
{
	static const char *const cases[][2] = {
		{ "ip=a password=two words\nnext", "ip=a password=[removed]\nnext" },
		{ "node.auth.password_in = x y", "node.auth.password_in = [removed]" },
		{ "\tkey: abc", "\tkey: [removed]" },
		{ "<graphics passwd='a b' port='1'/>", "<graphics passwd='[removed]' port='1'/>" },
		{ "{\"password\":\"a\\\"b\",\"n\":1}", "{\"password\":\"[removed]\",\"n\":1}" },
		{ "said=\"{\\\"password\\\":\\\"a\\\"}\"", "said=\"{\\\"password\\\":[removed]" },
		{ "password='it's mine' n=1", "password=[removed]" },
		{ "fence_x --password abc", "fence_x --password [removed]" },
		{ "token=12345678", "token=[removed]" },
		{ "to 'https://h/T1/abc?x=1' failed", "to 'https://[removed]' failed" },
		{ "iscsi://u%p@w@h/iqn/1 failed", "iscsi://[removed]@h/iqn/1 failed" },
		{ "Authorization: Basic abc", "Authorization:[removed]" },
		{ "qemu: -fw_cfg name=a,string=b\n  more\nnext", "qemu: -fw_cfg [removed]\nnext" },
		{ "got #cloud-config\n  a\n\n  b\nnext", "got #cloud-config[removed]\nnext" },
		{ "a -----BEGIN PRIVATE KEY-----\nb c\nd -----END PRIVATE KEY-----\nnext",
		  "a [removed]\nnext" },
		{ "clusterd_0123456789abcdef0123456789abcdef0123456789abcdef is refused",
		  "clusterd_[removed] is refused" },
		{ "got AAAAB3Nza/C1yc2EAAAADAQAB+AAABAQDx7Kq9ZpLm0w==", "got [removed]==" },
		{ "a\033[2Jb", "a?[2Jb" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		expect(cases[i][0], cases[i][1]);
}

static void test_kept(void)
{
	static const char *const cases[] = {
		"",
		"[TOTEM ] Token has not been received in 2250 ms\n\ttoken: 3000\n",
		"ring token_ms=1000 nodes=3",
		"cannot read /etc/clusterd/secret.key: No such file or directory",
		"type clusterctl fence set bmc --ask-secret to change it",
		"qemu+tls://10.0.0.2/system does not answer",
		"LUN 36001405a1b2c3d4e5f60718293a4b5c6 vm 0b8f7c1e-6d0a-4c59-9a55-3f1f0e2d7b11",
		"/clusterstorage/Volume1/Exchange2019/disks/system/vda.qcow2 is full",
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		expect(cases[i], cases[i]);
}

static void test_value(void)
{
	_cleanup_(buf_free) struct buf out = { 0 };

	secret_text_remove_value("a\n#cloud-config\nruncmd: [b]\n", &out);
	CU_ASSERT_STRING_EQUAL(buf_str(&out), "a\n#cloud-config[removed]");
}

UNIT_MAIN("base/secret_text", { "removed", test_removed }, { "kept", test_kept },
	  { "value", test_value })
