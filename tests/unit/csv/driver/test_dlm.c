/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests writing and checking DLM's configuration, and its members. */
#include "csv/driver/dlm.h"

#include <errno.h>
#include <string.h>

#include "csv/driver/driver.h"
#include "tests/unit/said.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

static const char program[] = "/usr/libexec/clusterd/clusterd-dlm-fence";

static void test_written(void)
{
	char root[FAKE_ROOT_SIZE], why[VOLUME_WHY_SIZE] = "";

	fake_root_make(root);
	fake_root_put(root, "etc/hostname", "n1\n");
	CU_ASSERT_EQUAL(dlm_configure(root, program, why), 1);
	CU_ASSERT_EQUAL(dlm_configure(root, program, why), 0);
	CU_ASSERT_EQUAL(dlm_configure(root, "/another/program", why), -EEXIST);
	fake_root_remove(root);
}

static void test_judged(void)
{
	static const struct {
		const char *text;
		int result;
		const char *why;
	} cases[] = {
		{ "# nothing\n\n", 1, "" },
		{ "fence_all /usr/libexec/clusterd/clusterd-dlm-fence\n", 0, "" },
		{ "log_debug=1\n  fence_all\t/usr/libexec/clusterd/clusterd-dlm-fence x # ours\n",
		  0, "" },
		{ "fence_all /usr/libexec/clusterd/clusterd-dlm-fence2\n", -EEXIST, "fence2" },
		{ "fence_all dlm_stonith\n", -EEXIST, "'fence_all dlm_stonith'" },
		{ "log_debug=1\n", -EEXIST, "no fence_all" },
		{ "fence_all /usr/libexec/clusterd/clusterd-dlm-fence\nenable_fencing=0\n", -EEXIST,
		  "enable_fencing=0" },
		{ "device ipmi fence_ipmilan\n", -EEXIST, "device ipmi" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		char root[FAKE_ROOT_SIZE], why[VOLUME_WHY_SIZE] = "";

		fake_root_make(root);
		fake_root_put(root, "etc/dlm/dlm.conf", cases[i].text);
		CU_ASSERT_EQUAL(dlm_configure(root, program, why), cases[i].result);
		CU_ASSERT_PTR_NOT_NULL(strstr(said_words(why), cases[i].why));
		fake_root_remove(root);
	}
}

/* Without Corosync there is no name, and the caller gets the reason. */
static void test_cluster(void)
{
	char name[DLM_CLUSTER_MAX + 1] = "untouched", why[VOLUME_WHY_SIZE] = "";
	int r = dlm_cluster(name, why);

	if (r == 0)
		CU_ASSERT_STRING_NOT_EQUAL(name, "untouched")
	else {
		CU_ASSERT_STRING_EQUAL(name, "untouched");
		CU_ASSERT_PTR_NOT_NULL(strstr(said_words(why), "cluster_name"));
	}
}

static void test_merge(void)
{
	CU_ASSERT(dlm_says_merge("monotime=81 stateful_merge_wait=1 \n"));
	CU_ASSERT_FALSE(dlm_says_merge("monotime=81 stateful_merge_wait=0 \n"));
	CU_ASSERT_FALSE(dlm_says_merge(""));
}

#define NODE(id, member, fencing)                                                                  \
	"nodeid " #id "\n    member=" #member "\n    need_fencing=" #fencing "\n    fence_pid=0\n"
#define SELF "our_nodeid 1\n    member_count=2\n    stateful_merge_wait=0\n"

/* As dlm_tool status -v writes it: of two parts the one with fewer nodes gives way. */
static void test_split(void)
{
	static const struct {
		const char *status;
		uint32_t waits_for;
		bool gives_way;
	} cases[] = {
		{ SELF NODE(1, 1, 0) NODE(2, 1, 0), 0, false },
		{ SELF NODE(1, 1, 0) NODE(2, 0, 1), 0, false },
		{ SELF NODE(1, 1, 0) NODE(2, 1, 1), 2, false },
		{ SELF NODE(1, 1, 1) NODE(2, 1, 0), 1, true },
		{ SELF NODE(3, 1, 1) NODE(1, 1, 0) NODE(2, 1, 1), 2, true },
		{ SELF NODE(3, 1, 0) NODE(1, 1, 1) NODE(2, 1, 0), 1, false },
		{ SELF NODE(4, 1, 0) NODE(1, 1, 1) NODE(3, 1, 1) NODE(2, 1, 0), 1, true },
		{ "", 0, false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct dlm_split split = dlm_read_split(cases[i].status);

		CU_ASSERT_EQUAL(split.waits_for, cases[i].waits_for);
		CU_ASSERT_EQUAL(split.gives_way, cases[i].gives_way);
	}
}

/* A node that takes part must not be called fenced. */
static void test_member(void)
{
	static const char status[] = SELF NODE(1, 1, 0) NODE(12, 0, 1) NODE(2, 1, 1);

	CU_ASSERT(dlm_has_member(status, 1));
	CU_ASSERT(dlm_has_member(status, 2));
	CU_ASSERT_FALSE(dlm_has_member(status, 12));
	CU_ASSERT_FALSE(dlm_has_member(status, 3));
	CU_ASSERT_FALSE(dlm_has_member("", 1));
	/* Only of one that is to be fenced Corosync is ended. */
	CU_ASSERT(dlm_has_split_member(status, 2));
	CU_ASSERT_FALSE(dlm_has_split_member(status, 1));
	CU_ASSERT_FALSE(dlm_has_split_member(status, 12));
	CU_ASSERT_FALSE(dlm_has_split_member(status, 3));
}

static void test_for_two(void)
{
#define NODES "nodelist {\n\tnode {\n\t\tnodeid: 1\n\t}\n\tnode {\n\t\tnodeid: 2\n\t}\n"
	CU_ASSERT(dlm_is_for_two(NODES "}\nquorum {\n\ttwo_node: 1\n}\n"));
	CU_ASSERT(dlm_is_for_two("quorum {\n  two_node:1\n}\n" NODES "}\n"));
	CU_ASSERT_FALSE(dlm_is_for_two(NODES "}\n"));
	CU_ASSERT_FALSE(dlm_is_for_two(NODES "}\nquorum {\n\ttwo_node: 0\n}\n"));
	CU_ASSERT_FALSE(dlm_is_for_two(NODES "\tnode {\n\t\tnodeid: 3\n\t}\n}\n"
				       "quorum {\n\ttwo_node: 1\n}\n"));
	CU_ASSERT_FALSE(dlm_is_for_two(NODES "}\n# two_node: 1\n"));
	CU_ASSERT_FALSE(dlm_is_for_two(""));
}

UNIT_MAIN("csv/driver/dlm", { "written", test_written }, { "judged", test_judged },
	  { "cluster", test_cluster }, { "merge", test_merge },
	  { "split", test_split }, { "member", test_member },
	  { "for two", test_for_two })
