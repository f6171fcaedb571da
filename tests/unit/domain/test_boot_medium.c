/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/boot_medium.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/unit/unit.h"

#define DRIVE(kind, file, more)                                                                    \
	"<disk type='file' device='" kind "'><source file='" file "'/>" more "</disk>"
#define CD DRIVE("cdrom", "/v/a.iso", "")
#define DISK DRIVE("disk", "/v/a.raw", "")
#define BOOT(dev) "<boot dev='" dev "'/>"

static void test_only(void)
{
	static const struct {
		const char *os, *devices;
		bool is_only;
	} cases[] = {
		{ "", CD, true },
		{ "", CD DISK, false },
		{ BOOT("cdrom"), CD DISK, true },
		{ BOOT("cdrom") BOOT("hd"), CD DISK, false },
		{ BOOT("cdrom"), CD DRIVE("cdrom", "/v/b.iso", ""), false },
		{ BOOT("cdrom"), CD DRIVE("cdrom", "/v/cloud-init.iso", ""), true },
		{ BOOT("hd") BOOT("cdrom") BOOT("network"), CD "<interface/>", true },
		{ BOOT("network") BOOT("cdrom"), CD "<interface/>", false },
		{ "", DRIVE("cdrom", "/v/a.iso", "<boot order='1'/>") DISK, true },
		{ "", CD DRIVE("disk", "/v/a.raw", "<boot order='1'/>"), false },
		{ "<kernel>/v/k</kernel>", CD, false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *xml =
			mem_printf("<domain><os>%s</os><devices>%s</devices></domain>", cases[i].os,
				   cases[i].devices);

		CU_ASSERT_EQUAL(boot_medium_is_only(xml, "/v/a.iso"), cases[i].is_only);
	}
}

static void test_seed(void)
{
	CU_ASSERT(boot_medium_is_seed("/v/a/cloud-init.iso"));
	CU_ASSERT(boot_medium_is_seed("/v/a/cloud-init-2.iso"));
	CU_ASSERT_FALSE(boot_medium_is_seed("/v/cloud-init-tools.iso"));
	CU_ASSERT_FALSE(boot_medium_is_seed("/v/cloud-init-24.1-tools.iso"));
	CU_ASSERT_FALSE(boot_medium_is_seed("/v/cloud-init-.iso"));
	CU_ASSERT_FALSE(boot_medium_is_seed("/v/cloud-init/a.iso"));
}

static void test_variables(void)
{
	static const char xml[] = "<domain><os firmware='efi'><nvram>/v/a.fd</nvram></os><devices>"
				  "<filesystem><source dir='/v/a'/></filesystem></devices>"
				  "</domain>";

	CU_ASSERT(boot_medium_is_variables(xml, "/v/a.fd"));
	CU_ASSERT_FALSE(boot_medium_is_variables(xml, "/v/a"));
}

UNIT_MAIN("domain/boot_medium", { "only", test_only }, { "seed", test_seed },
	  { "variables", test_variables })
