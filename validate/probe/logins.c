/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The probe of logins finds out who can log in to this node, and who gets a shell. It does not know
 * the grants. It reports each user and group that has a shell as a "shell-holder", and as
 * "shell-guard" whether all others are confined (doc/directory.md). No lookup lists the users whose
 * primary group is a given one, so the holder "members:GROUP" stands for those.
 */
#include "validate/probe/probe.h"

#include <grp.h>
#include <pthread.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "conf/shell_groups.h"
#include "process/clock.h"
#include "process/run.h"
#include "validate/probe/directory.h"
#include "validate/probe/files.h"

enum { HOLDERS_MAX = 250, GROUPS_MAX = 1024, FIRST_PERSON = 1000, FIRST_RESERVED = 60000 };
enum { LOOKUP_MS = 3000, SSHD_OUTPUT_MAX = 64 * 1024 };

/* ---------------------------------------------------------------- SSH */

static const char *const pam_rules[] = {
	"account [success=1 default=ignore] pam_succeed_if.so quiet shell != " CONFINING_SHELL,
	"account requisite pam_listfile.so item=group sense=allow file=" SHELL_GROUPS_FILE
	" onerr=fail",
};

static void squeeze_blanks(char *line)
{
	char *to = line;

	for (const char *from = line + strspn(line, " \t"); *from; from++)
		if (!strchr(" \t", *from))
			*to++ = *from;
		else if (from[1] && !strchr(" \t", from[1]))
			*to++ = ' ';
	*to = '\0';
}

/* The two rules must come first, because an earlier rule could skip them. */
static bool has_pam_rules(const char *root)
{
	_cleanup_(freep) char *text = file_text(root, "etc/pam.d/sshd");
	size_t found = 0;

	for (char *rest = text, *line; (line = strsep(&rest, "\n"));) {
		squeeze_blanks(line);
		if (!*line || *line == '#')
			continue;
		if (strcmp(line, pam_rules[found]) != 0)
			return false;
		if (++found == ARRAY_SIZE(pam_rules))
			return true;
	}
	return false;
}

static const char *find_ssh_flaw(const char *root)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };
	const struct run run = { .argv = &argv, .output_max = SSHD_OUTPUT_MAX };
	_cleanup_(freep) char *uses_pam = NULL, *service = NULL;

	if (!file_exists(root, "usr/sbin/sshd"))
		return NULL;
	if (!has_pam_rules(root))
		return "SSH does not refuse confined users, because /etc/pam.d/sshd does not begin "
		       "with the two rules for that";
	argv_addf(&argv, "%s/usr/sbin/sshd", root);
	argv_add(&argv, "-T");
	if (run_program(&run, NULL, 0, LOOKUP_MS, &result) < 0 || !result.exited || result.status)
		return "it is unknown whether SSH refuses confined users, because sshd -T fails";
	uses_pam = file_field(buf_str(&result.output), "usepam");
	service = file_field(buf_str(&result.output), "pamservicename");
	if (strcmp(uses_pam ?: "", "yes") != 0 || strcmp(service ?: "sshd", "sshd") != 0)
		return "SSH does not refuse confined users, because it does not use "
		       "/etc/pam.d/sshd";
	return NULL;
}

/* ---------------------------------------------------------------- accounts with a shell */

/* The thread owns this until it ends. If it hangs in the directory, the process ends before it. */
struct search {
	char *root;
	struct findings holders;
	char *flaw;	/* why users beyond the holders may have a shell, or NULL */
};

static void add_holder(struct search *search, const char *kind, const char *name, const char *why)
{
	_cleanup_(freep) char *who = mem_printf("%s:%s", kind, name);

	for (size_t i = 0; i < search->holders.n; i++)
		if (strcmp(search->holders.items[i].of, who) == 0)
			return;
	if (search->holders.n < HOLDERS_MAX)
		findings_add(&search->holders, "shell-holder", who, "%s", why);
	else if (!search->flaw)
		search->flaw = mem_printf("it is unknown who has a shell, because more than %d "
					  "users and groups do", HOLDERS_MAX);
}

static void add_user(struct search *search, const char *name, gid_t gid, const char *why)
{
	gid_t gids[GROUPS_MAX];
	int n = GROUPS_MAX;

	add_holder(search, "user", name, why);
	if (getgrouplist(name, gid, gids, &n) < 0) {
		if (!search->flaw)
			search->flaw = mem_printf("%s has a shell, and more than %d groups", name,
						  GROUPS_MAX);
		return;
	}
	for (int i = 0; i < n; i++) {
		const struct group *group = getgrgid(gids[i]);

		if (group)
			add_holder(search, "group", group->gr_name, why);
	}
}

/* A person's account with nologin still counts, because SSH forwards ports for it. */
static bool is_service(const struct passwd *user)
{
	bool is_reserved = user->pw_uid >= FIRST_RESERVED && user->pw_uid <= UINT16_MAX;

	return (user->pw_uid < FIRST_PERSON || is_reserved) &&
	       text_words_have("nologin false sync", basename(user->pw_shell));
}

static void add_local_users(struct search *search)
{
	_cleanup_(freep) char *path = mem_printf("%s/etc/passwd", search->root);
	FILE *file = fopen(path, "re");

	for (const struct passwd *user; file && (user = fgetpwent(file));) {
		/* Such a line takes in users of NIS, and may lack all other fields. */
		bool is_compat = strchr("+-", user->pw_name[0]) || !user->pw_shell || !user->pw_dir;
		bool is_confined = !is_compat && strcmp(user->pw_shell, CONFINING_SHELL) == 0;
		_cleanup_(freep) char *why = NULL;

		if (is_compat && !search->flaw)
			search->flaw = mem_strdup("users of NIS may have a shell; only sssd can be "
						  "checked");
		if (is_compat)
			continue;
		if (is_confined ? directory_is_safe_home(user->pw_dir) : is_service(user))
			continue;
		why = is_confined ? mem_printf("%s may run programs from the home directory %s",
					       user->pw_name, user->pw_dir)
				  : mem_printf("%s is a local user with the shell %s",
					       user->pw_name, user->pw_shell);
		add_user(search, user->pw_name, user->pw_gid, why);
	}
	if (file)
		fclose(file);
	else
		search->flaw = mem_strdup("it is unknown who has a shell, because /etc/passwd "
					  "cannot be read");
}

static void add_exempt_group(struct search *search, const char *name)
{
	_cleanup_(freep) char *listed = mem_printf("%s is listed in " SHELL_GROUPS_FILE, name);
	_cleanup_(argv_free) struct argv members = { 0 };
	const struct group *group = getgrnam(name);

	add_holder(search, "group", name, listed);
	add_holder(search, "members", name, listed);
	if (!group && !search->flaw)
		search->flaw = mem_printf("it is unknown who has a shell, because the group %s of "
					  SHELL_GROUPS_FILE " is not found", name);
	/* The next lookup overwrites the group. */
	for (size_t i = 0; group && group->gr_mem[i]; i++)
		argv_add(&members, group->gr_mem[i]);
	for (size_t i = 0; i < members.count; i++) {
		const struct passwd *user = getpwnam(members.items[i]);
		_cleanup_(freep) char *why =
			mem_printf("%s has a shell as a member of %s", members.items[i], name);

		if (user)
			add_user(search, members.items[i], user->pw_gid, why);
	}
}

static void *search_holders(void *context)
{
	_cleanup_(argv_free) struct argv exempt = { 0 };
	struct search *search = context;
	const char *flaw;

	add_local_users(search);
	shell_groups_read(search->root, &exempt);
	for (size_t i = 0; i < exempt.count; i++)
		add_exempt_group(search, exempt.items[i]);
	if (!search->flaw && (flaw = find_ssh_flaw(search->root)))
		search->flaw = mem_strdup(flaw);
	return NULL;
}

void probe_logins(const struct probe_place *place, struct findings *findings)
{
	struct search *search = mem_new(struct search);
	struct timespec until = clock_deadline(LOOKUP_MS);
	pthread_t thread;

	directory_examine(place->root, findings);
	search->root = mem_strdup(place->root);
	if (pthread_create(&thread, NULL, search_holders, search) != 0) {
		free(search->root);
		free(search);
		return;
	}
	if (pthread_clockjoin_np(thread, NULL, CLOCK_MONOTONIC, &until) != 0) {
		findings_add(findings, "shell-guard", "", "it is unknown who has a shell, because "
			     "the directory or sshd did not answer within %d s", LOOKUP_MS / 1000);
		return;
	}
	for (size_t i = 0; i < search->holders.n; i++)
		findings_add(findings, "shell-holder", search->holders.items[i].of, "%s",
			     search->holders.items[i].value);
	/* This finding is the last, so an answer that was cut short never says "yes". */
	findings_add(findings, "shell-guard", "", "%s", search->flaw ?: "yes");
	findings_free(&search->holders);
	free(search->flaw);
	free(search->root);
	free(search);
}
