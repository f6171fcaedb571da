/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests recognising fence parameters that could fake a proof. */
#include "base/cleanup.h"
#include "fence/unsafe_param.h"
#include "tests/unit/unit.h"

static void test_unsafe(void)
{
	static const struct {
		const char *name;
		bool lies;
	} cases[] = {
		{ "missing_as_off", true },  { "missing-as-off", true }, { "Missing_As_Off", true },
		{ "network-fencing", true }, { "network_fencing", true },
		{ "missing_as", false },     { "missing_as_off2", false }, { "ip", false },
		{ "", false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		if ((fence_param_risk(cases[i].name) != NULL) != cases[i].lies)
			CU_FAIL(cases[i].name);
}

static void test_names(void)
{
	CU_ASSERT(fence_param_same("ip", "ipaddr"));
	CU_ASSERT(fence_param_same("password", "passwd"));
	CU_ASSERT(fence_param_same("use-sudo", "sudo"));
	CU_ASSERT(fence_param_same("lanplus", "lanplus"));
	CU_ASSERT(!fence_param_same("ip", "ipport"));
	CU_ASSERT(!fence_param_same("login", "password"));
}

UNIT_MAIN("fence/unsafe_param", { "unsafe", test_unsafe }, { "names", test_names })
