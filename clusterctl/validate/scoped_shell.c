/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/validate/scoped_shell.h"

#include <ctype.h>
#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <string.h>

#include "api/json_field.h"
#include "base/argv.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/client/told.h"
#include "clusterctl/validate/facts.h"
#include "wire/grantee.h"

static bool can_log_in(const char *who)
{
	return text_begins_with_any(who, (const char *const[]){ "user:", "group:", NULL });
}

/*
 * A directory may ignore case and add its domain to a name, and a node reports "?" for each byte
 * outside ASCII. In doubt, two names are the same.
 */
static bool may_be_same(const char *reported, const char *who)
{
	size_t len = strcspn(reported, "@");

	if (len != strcspn(who, "@"))
		return false;
	for (size_t i = 0; i < len; i++)
		if (reported[i] != '?' &&
		    tolower((unsigned char)reported[i]) != tolower((unsigned char)who[i]))
			return false;
	return true;
}

/* Returns why a holder that may be `who` has a shell; NULL: there is none. */
static const char *find_holder(const struct findings *findings, const char *who)
{
	for (size_t i = 0; i < findings->n; i++)
		if (strcmp(findings->items[i].name, "shell-holder") == 0 &&
		    may_be_same(findings->items[i].of, who))
			return findings->items[i].value;
	return NULL;
}

static const char *judge_primary_group(const struct findings *findings, const char *name)
{
	const struct passwd *user;
	const struct group *group;
	_cleanup_(freep) char *members = NULL;

	errno = 0;
	user = getpwnam(name);
	group = user ? getgrgid(user->pw_gid) : NULL;
	if (!group && errno && errno != ENOENT)
		return "it is unknown who has a shell, because the directory did not answer";
	members = mem_printf("members:%s", group ? group->gr_name : "");
	return find_holder(findings, members) ?: "yes";
}

/* Returns "yes" if the node confines `who`, and otherwise the reason. */
static const char *judge_confinement(const struct findings *findings, const char *who)
{
	const char *guard = findings_value(findings, "shell-guard");
	const char *holder = find_holder(findings, who), *user = grantee_name(who, "user:");

	if (holder)
		return holder;
	/* The directory is asked only if it has just answered the node in time. */
	if (user && guard && strcmp(guard, "yes") == 0)
		return judge_primary_group(findings, user);
	return guard ?: "it is unknown who has a shell, because the node has not reported that";
}

void scoped_shell_add_facts(const json_t *grants, struct findings *findings)
{
	_cleanup_(argv_free) struct argv judged = { 0 };
	const json_t *grant;
	size_t i;

	json_array_foreach(grants, i, grant) {
		const char *who = field_text(grant, "who");

		if (!*field_text(grant, "tag") || !can_log_in(who) || argv_has(&judged, who))
			continue;
		argv_add(&judged, who);
		findings_add(findings, "scoped-shell", who, "%s", judge_confinement(findings, who));
	}
}

void scoped_shell_warn(struct ctl *ctl, const char *who)
{
	_cleanup_(facts_sources_free) struct facts_sources sources = { 0 };
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	const struct check *check = checks;
	struct check_verdict verdict;
	struct cluster_facts site;

	if (!can_log_in(who))
		return;
	if (!ctl_ask_list(ctl, ctl_request("nodes"), &sources.nodes, &error) ||
	    !ctl_ask_list(ctl, ctl_request("hosts"), &sources.hosts, &error)) {
		ctl_warn("it is unknown whether %s can get a shell on a node: %s", who, error.text);
		return;
	}
	sources.grants = json_pack("[{s:s,s:s}]", "who", who, "tag", "any");
	facts_make(&sources, &site);
	while (strcmp(check->id, "system.scoped-shell") != 0)
		check++;
	check_judge(check, &site, &verdict);
	if (verdict.result > CHECK_PASS)
		ctl_warn("%s may be able to get a shell on a node (%s). %s", who,
			 buf_str(&verdict.detail), check->remedy);
	check_verdict_free(&verdict);
	cluster_facts_free(&site);
}
