/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which scoped grants are warned of, by what a node reports about shells. */
#include "clusterctl/validate/scoped_shell.h"

#include <string.h>

#include "clusterctl/validate/facts.h"
#include "tests/unit/unit.h"

/* guard: NULL: the node is of an older version. expected: NULL: the grant is not judged. */
static void check(const char *who, const char *tag, const char *guard, const char *expected)
{
	_cleanup_(findings_free) struct findings found = { 0 };
	json_auto_t *grants = json_pack("[{s:s,s:s},{s:s,s:s}]", "who", who, "tag", tag, "who", who,
					"tag", tag);
	size_t before;

	findings_add(&found, "shell-holder", "user:carol@lab", "carol has one");
	findings_add(&found, "shell-holder", "group:b??ro", "a member has one");
	findings_add(&found, "shell-holder", "members:root", "root is listed");
	if (guard)
		findings_add(&found, "shell-guard", "", "%s", guard);
	before = found.n;
	scoped_shell_add_facts(grants, &found);
	CU_ASSERT_EQUAL_FATAL(found.n - before, expected ? 1 : 0);
	if (expected)
		CU_ASSERT_PTR_NOT_NULL(strstr(findings_value(&found, "scoped-shell"), expected));
}

static void test_grants(void)
{
	check("user:alice", "db", "yes", "yes");
	check("user:caro", "db", "yes", "yes");
	check("group:carol", "db", "yes", "yes");
	check("user:Carol", "db", "yes", "carol has one");
	check("group:büro", "db", "yes", "a member has one");
	check("user:alice", "db", "SSH admits all", "SSH admits all");
	check("user:alice", "db", NULL, "unknown");
	check("user:root", "db", "yes", "root is listed");
	check("user:carol", "", "yes", NULL);
	check("key:ci", "db", NULL, NULL);
}

static void test_absent_node(void)
{
	_cleanup_(facts_sources_free) struct facts_sources sources = {
		.nodes = json_pack("[{s:s,s:b}]", "name", "n1", "member", false),
		.grants = json_pack("[{s:s,s:s}]", "who", "user:alice", "tag", "db"),
	};
	struct cluster_facts site;

	facts_make(&sources, &site);
	CU_ASSERT_PTR_NOT_NULL(
		strstr(findings_value(&site.nodes[0].findings, "scoped-shell") ?: "", "unknown"));
	cluster_facts_free(&site);
}

UNIT_MAIN("clusterctl/validate/scoped_shell", { "grants", test_grants },
	  { "absent node", test_absent_node })
