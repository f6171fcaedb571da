/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests sets of processor features, and the processor common to nodes. */
#include "migrate/cpu_features.h"

#include <stdlib.h>
#include <string.h>

#include "tests/unit/unit.h"

/* Shortened, but each as libvirt 9.0 reports it in its kind. */
static const struct cpu haswell = {
	"Intel", "Haswell-noTSX", "abm aes avx avx2 erms fpu hypervisor sse2 ssse3 vmx xsave",
	"aes avx avx2 erms fpu sse2 ssse3 xsave", "",
};
static const struct cpu skylake = {
	"Intel", "Skylake-Server",
	"abm aes avx avx2 avx512f erms fpu hypervisor sse2 ssse3 vmx xsave",
	"abm aes avx avx2 avx512f erms fpu hle sse2 ssse3 xsave", "",
};
static const struct cpu rome = {
	"AMD", "EPYC-Rome", "aes avx fpu npt sse2 sse4a svm", "aes avx fpu sse2 sse4a svm",
	"",
};

static void same(char *set, const char *expected)
{
	CU_ASSERT_STRING_EQUAL(set, expected);
	free(set);
}

static void test_sets(void)
{
	static const char *const names[] = { "b", "a", "", "ab", "b", "a-b" };

	same(cpu_set(names, ARRAY_SIZE(names)), "a a-b ab b");
	same(cpu_set(names, 0), "");
	same(cpu_set_and("a a-b ab b", "a ab c"), "a ab");
	same(cpu_set_and("a b", ""), "");
	same(cpu_set_or("a ab", "a-b ab b"), "a a-b ab b");
	same(cpu_set_or("", "a"), "a");
	same(cpu_set_minus("a a-b ab b", "a-b b"), "a ab");
	same(cpu_set_minus("a", "a"), "");
	same(cpu_set_minus("", "a"), "");
	CU_ASSERT_EQUAL(cpu_set_size(""), 0);
	CU_ASSERT_EQUAL(cpu_set_size("a b c"), 3);
	CU_ASSERT(cpu_set_has("ab b", "b"));
	CU_ASSERT_FALSE(cpu_set_has("ab b", "a"));
	CU_ASSERT_FALSE(cpu_set_has("", ""));
}

static void is_choice(struct cpu_choice *choice, const char *model, const char *require,
		      const char *disable)
{
	CU_ASSERT_STRING_EQUAL(choice->model, model);
	CU_ASSERT_STRING_EQUAL(choice->require, require);
	CU_ASSERT_STRING_EQUAL(choice->disable, disable);
	cpu_choice_free(choice);
}

/* Two generations: what the older one has, under its name, whichever is given first. */
static void test_common(void)
{
	const struct cpu nodes[] = { skylake, rome, haswell };
	const struct cpu turned[] = { haswell, skylake };
	struct cpu_choice choice;

	CU_ASSERT_FATAL(cpu_common(nodes, 3, "Intel", &choice));
	CU_ASSERT_STRING_EQUAL(choice.vendor, "Intel");
	is_choice(&choice, "Haswell-noTSX", "abm hypervisor", "");
	CU_ASSERT_FATAL(cpu_common(turned, 2, "Intel", &choice));
	is_choice(&choice, "Haswell-noTSX", "abm hypervisor", "");
}

/* Alone of its vendor, or all equal: all that it has, but for guests within a guest. */
static void test_common_alone(void)
{
	const struct cpu nodes[] = { rome, haswell, rome };
	struct cpu_choice choice;

	CU_ASSERT_FATAL(cpu_common(nodes, 3, "AMD", &choice));
	is_choice(&choice, "EPYC-Rome", "", "svm");
	CU_ASSERT_FALSE(cpu_common(nodes, 3, "Hygon", &choice));
	CU_ASSERT_FALSE(cpu_common(nodes, 0, "AMD", &choice));
}

/* A guest with invtsc cannot be moved at all, and Windows may crash on AMD's with Intel's. */
static void test_left_out(void)
{
	struct cpu node = { "Intel", "Skylake", "aes arch-capabilities invtsc rdctl-no sgx sgxlc",
			    "aes", "" };
	struct cpu_choice choice;

	CU_ASSERT_FATAL(cpu_common(&node, 1, "Intel", &choice));
	is_choice(&choice, "Skylake", "arch-capabilities rdctl-no", "");
	node.vendor = "AMD";
	CU_ASSERT_FATAL(cpu_common(&node, 1, "AMD", &choice));
	is_choice(&choice, "Skylake", "", "");
	node.vendor = "Hygon";
	CU_ASSERT_FATAL(cpu_common(&node, 1, "Hygon", &choice));
	is_choice(&choice, "Skylake", "", "");
}

/* Equal processors, of which a newer libvirt has a name that the older one does not know. */
static void test_names(void)
{
	struct cpu nodes[] = { skylake, skylake };
	struct cpu_choice choice;

	nodes[0].model = "Sapphire";
	nodes[1].known = "Skylake-Server kvm64";
	CU_ASSERT_FATAL(cpu_common(nodes, 2, "Intel", &choice));
	CU_ASSERT_STRING_EQUAL(choice.model, "Skylake-Server");
	cpu_choice_free(&choice);
	nodes[1].known = "kvm64";
	CU_ASSERT_FATAL(cpu_common(nodes, 2, "Intel", &choice));
	CU_ASSERT_STRING_EQUAL(choice.model, "Sapphire");
	cpu_choice_free(&choice);
}

static void test_2008r2(void)
{
	struct cpu_choice choice;

	CU_ASSERT_FATAL(cpu_2008r2("Intel", &choice));
	is_choice(&choice, "kvm64", "", "avx misalignsse popcnt sse4.1 sse4.2 ssse3 xsave");
	CU_ASSERT_FATAL(cpu_2008r2("AMD", &choice));
	CU_ASSERT_PTR_NOT_NULL(strstr(choice.disable, "sse4a"));
	cpu_choice_free(&choice);
	CU_ASSERT_FALSE(cpu_2008r2("Hygon", &choice));
}

UNIT_MAIN("migrate/cpu_features", { "sets", test_sets }, { "common", test_common },
	  { "common_alone", test_common_alone }, { "left_out", test_left_out },
	  { "names", test_names }, { "2008r2", test_2008r2 })
