/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the checks of iSCSI targets and portals. */
#include <errno.h>
#include <string.h>

#include "csv/iscsi_target.h"
#include "tests/unit/said.h"
#include "tests/unit/unit.h"

#define IQN "iqn.2000-01.test:a"

static const char *const fine[] = { "10.0.0.1:3260", "[fd00::1]:3260", "array1:860" };
static const char *const no_port[] = { "10.0.0.1" }, *const no_address[] = { ":3260" };
static const char *const path[] = { "10.0.0.1:3260", "../../x:3260" };

static void test_check(void)
{
	static const struct {
		struct volume_iscsi way;
		const char *why; /* a part of it; NULL: it can be */
	} cases[] = {
		{ { IQN, fine, 3, 0, "", "" }, NULL },
		{ { IQN, fine, 3, 16383, "me", "s3 cret" }, NULL },
		{ { "eui.02004567A425678D", fine, 1, 0, NULL, NULL }, NULL },
		{ { "array1", fine, 1, 0, "", "" }, "'array1' is not the name of an iSCSI target" },
		{ { "", fine, 1, 0, "", "" }, "is not the name" },
		{ { "iqn.2000-01.test:a/../b", fine, 1, 0, "", "" }, "is not the name" },
		{ { IQN, fine, 0, 0, "", "" }, "needs 1 to 32 portals" },
		{ { IQN, fine, 1, 16384, "", "" }, "a LUN of at most 16383" },
		{ { IQN, no_port, 1, 0, "", "" }, "'10.0.0.1' is no portal: it is ADDRESS:PORT" },
		{ { IQN, no_address, 1, 0, "", "" }, "is no portal" },
		{ { IQN, path, 2, 0, "", "" }, "is no portal" },
		{ { IQN, fine, 1, 0, "a\nnode.startup = x", "" }, "no control characters" },
		{ { IQN, fine, 1, 0, "me", "geheim " }, "no blanks around them" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		char why[256] = "";

		CU_ASSERT_EQUAL(iscsi_target_check(&cases[i].way, why, sizeof(why)),
				cases[i].why ? -EINVAL : 0);
		CU_ASSERT_PTR_NOT_NULL(strstr(said_words(why), cases[i].why ? cases[i].why : ""));
		CU_ASSERT_PTR_NULL(strstr(said_words(why), "geheim"));
	}
}

static void test_portal(void)
{
	char address[ISCSI_ADDRESS_SIZE];
	uint32_t port = 0;

	CU_ASSERT_EQUAL(iscsi_target_parse_portal(fine[1], address, &port), 0);
	CU_ASSERT_STRING_EQUAL(address, "fd00::1");
	CU_ASSERT_EQUAL(port, 3260);
	CU_ASSERT_EQUAL(iscsi_target_parse_portal("fd00::1:3260", address, &port), -EINVAL);
	CU_ASSERT_EQUAL(iscsi_target_parse_portal("10.0.0.1:65536", address, &port), -EINVAL);
}

UNIT_MAIN("csv/iscsi_target", { "check", test_check }, { "portal", test_portal })
