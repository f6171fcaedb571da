/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which of ht and cmp_legacy a guest's recorded CPU gets for the next QEMU. */
#include "domain/topology_features.h"

#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/unit/unit.h"

#define FEATURE(policy, name) "<feature policy='" policy "' name='" name "'/>"
#define HT FEATURE("require", "ht")
#define LEGACY FEATURE("require", "cmp_legacy")
#define CORES "<topology sockets='1' dies='1' cores='2' threads='1'/>"
#define SOCKETS "<topology sockets='2' dies='1' cores='1' threads='1'/>"
#define EPYC "<model>EPYC</model>"
#define NEHALEM "<model>Nehalem</model>"

static const struct topology_target amd_13 = { true, true, false },
				    intel_13 = { true, false, true },
				    amd_12 = { false, true, false }, lacks_12 = { 0 };

static bool has_feature(const char *cookie, const char *policy, const char *name)
{
	_cleanup_(freep) char *element = mem_printf("policy=\"%s\" name=\"%s\"", policy, name);

	return strstr(cookie, element);
}

static void test_fit(void)
{
	static const struct {
		const char *type, *cpu;
		const struct topology_target *target;
		const char *features; /* afterwards; NULL: nothing changes */
	} cases[] = {
		{ "kvm", EPYC CORES, &amd_13, "ht cmp_legacy" },
		{ "kvm", EPYC CORES LEGACY, &amd_13, "ht cmp_legacy" },
		{ "kvm", EPYC CORES FEATURE("disable", "cmp_legacy"), &amd_13, "ht cmp_legacy" },
		{ "kvm", EPYC "<topology cores='1' threads='2'/>", &amd_13, "ht cmp_legacy" },
		{ "kvm", NEHALEM CORES, &intel_13, "ht" },
		{ "kvm", "<model>qemu64</model>" CORES, &intel_13, "ht" },
		{ "kvm", "<model vendor_id='GenuineIntel'>EPYC</model>" CORES, &amd_13, "ht" },
		{ "qemu", NEHALEM CORES, &amd_13, "ht" },
		{ "qemu", "<model>Opteron_G3</model>" CORES, &intel_13, "ht cmp_legacy" },
		{ "kvm", EPYC CORES HT LEGACY, &amd_12, "cmp_legacy" },
		{ "qemu", EPYC CORES HT LEGACY, &lacks_12, "" },
		{ "qemu", EPYC LEGACY, &lacks_12, "" },
		{ "kvm", EPYC CORES HT LEGACY, &amd_13, NULL },
		{ "kvm", EPYC CORES LEGACY, &amd_12, NULL },
		{ "kvm", EPYC CORES FEATURE("disable", "ht"), &lacks_12, NULL },
		{ "kvm", EPYC SOCKETS, &amd_13, NULL },
		{ "kvm", EPYC SOCKETS HT, &amd_13, NULL },
		{ "kvm", CORES, &amd_13, NULL },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *xml = mem_printf(
			"<domain type='%s'><cpu mode='custom' check='full'>%s%s</cpu></domain>",
			cases[i].type, cases[i].cpu, FEATURE("disable", "svm"));
		_cleanup_(freep) char *cookie =
			topology_features_fit_cookie(xml, "<cookie/>", *cases[i].target);
		const char *features = cases[i].features;

		CU_ASSERT_EQUAL(topology_features_are_fit(xml, *cases[i].target), !features);
		CU_ASSERT_EQUAL_FATAL(!cookie, !features);
		if (!cookie)
			continue;
		CU_ASSERT_EQUAL(has_feature(cookie, "require", "ht"), !!strstr(features, "ht"));
		CU_ASSERT_EQUAL(has_feature(cookie, "require", "cmp_legacy"),
				!!strstr(features, "cmp_legacy"));
		CU_ASSERT_FALSE(has_feature(cookie, "disable", "cmp_legacy"));
		CU_ASSERT(has_feature(cookie, "disable", "svm"));
		CU_ASSERT_PTR_NOT_NULL(strstr(cookie, "check=\"full\""));
	}
}

/* The definition then has the CPU that was first asked for, which libvirt does not use. */
static void test_cookie_counts(void)
{
	static const char xml[] = "<domain type='kvm'><cpu mode='host-model'/></domain>";
	_cleanup_(freep) char *cookie = topology_features_fit_cookie(
		xml, "<cookie><cpu check='full'>" EPYC CORES "</cpu><slirpHelper/></cookie>",
		amd_13);

	CU_ASSERT_FATAL(cookie != NULL);
	CU_ASSERT(has_feature(cookie, "require", "ht") && strstr(cookie, "<slirpHelper/>"));
	CU_ASSERT_PTR_NULL(topology_features_fit_cookie(xml, cookie, amd_13));
	CU_ASSERT_PTR_NULL(topology_features_fit_cookie(xml, "<cook", amd_13));
	CU_ASSERT_PTR_NULL(topology_features_fit_cookie("", cookie, lacks_12));
	CU_ASSERT(topology_features_are_fit("<domain/>", amd_13));
}

static void test_start(void)
{
	_cleanup_(buf_free) struct buf xml = { 0 };

	buf_append_str(&xml, "<domain><cpu check='full'>" EPYC CORES HT "</cpu></domain>");
	topology_features_fit_start(&xml, amd_12);
	CU_ASSERT_FALSE(has_feature(buf_str(&xml), "require", "ht"));
	topology_features_fit_start(&xml, amd_13);
	CU_ASSERT(has_feature(buf_str(&xml), "require", "ht"));
}

UNIT_MAIN("domain/topology_features", { "fit", test_fit }, { "cookie_counts", test_cookie_counts },
	  { "start", test_start })
