/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "validate/probe/directory.h"

#include <ctype.h>
#include <string.h>
#include <sys/stat.h>

#include "base/argv.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "conf/shell_groups.h"
#include "validate/probe/files.h"

#define DOMAIN "domain/"

/* ---------------------------------------------------------------- sssd.conf */

static char *trim(char *text)
{
	size_t len;

	text += strspn(text, " \t");
	for (len = strlen(text); len && isspace((unsigned char)text[len - 1]); len--)
		text[len - 1] = '\0';
	return text;
}

/* Each option becomes a finding of its section. inih would cut the long lines of LDAP filters. */
static void read_options(const char *root, const char *path, struct findings *options)
{
	_cleanup_(freep) char *text = file_text(root, path);
	const char *section = "";

	for (char *rest = text, *line; (line = strsep(&rest, "\n"));) {
		char *value = strchr(line = trim(line), '=');

		if (*line == '[') {
			line[strcspn(line, "]")] = '\0';
			section = trim(line + 1);
		} else if (value && *line != '#' && *line != ';') {
			*value++ = '\0';
			findings_add(options, trim(line), section, "%s", trim(value));
		}
	}
}

static bool stat_in(const char *root, const char *path, struct stat *ret)
{
	_cleanup_(freep) char *whole = mem_printf("%s/%s", root, path);

	return stat(whole, ret) == 0;
}

/* Why the running sssd may not follow the file, for free(); NULL: it does. */
static char *doubt_file(const char *root, const char *path)
{
	struct stat file, pid;

	if (!stat_in(root, path, &file))
		return NULL;
	if (file.st_mode & 027)
		return mem_printf("sssd ignores /%s, which is not private: run chmod 600", path);
	if ((stat_in(root, "run/sssd.pid", &pid) || stat_in(root, "run/sssd/sssd.pid", &pid)) &&
	    file.st_mtime > pid.st_mtime)
		return mem_printf("sssd has not read the last change of /%s: restart sssd", path);
	return NULL;
}

/* Returns the first doubt about a file, for free(). */
static char *read_sssd(const char *root, struct findings *options)
{
	char *doubt = doubt_file(root, "etc/sssd/sssd.conf");
	_cleanup_(argv_free) struct argv parts = { 0 };
	DIR *dir = file_dir(root, "etc/sssd/conf.d");

	for (const char *name; (name = file_next(dir, ""));)
		if (strcmp(strrchr(name, '.') ?: "", ".conf") == 0)
			argv_addf(&parts, "etc/sssd/conf.d/%s", name);
	if (dir)
		closedir(dir);
	argv_sort(&parts);
	read_options(root, "etc/sssd/sssd.conf", options);
	for (size_t i = 0; i < parts.count; i++) {
		read_options(root, parts.items[i], options);
		doubt = doubt ?: doubt_file(root, parts.items[i]);
	}
	return doubt;
}

/* The last value counts. Returns "" for an option that is not set. */
static const char *option(const struct findings *options, const char *section, const char *name)
{
	for (size_t i = options->n; i-- > 0;)
		if (strcmp(options->items[i].name, name) == 0 &&
		    strcmp(options->items[i].of, section) == 0)
			return options->items[i].value;
	return "";
}

/* An option of [nss] holds for each domain that does not set it. */
static const char *nss_option(const struct findings *options, const char *section, const char *name)
{
	const char *value = option(options, section, name);

	return *value ? value : option(options, "nss", name);
}

static bool is_enabled(const struct findings *options, const char *section)
{
	_cleanup_(freep) char *listed = mem_strdup(option(options, "sssd", "domains"));
	const char *enabled = option(options, section, "enabled");

	if (*enabled)
		return strcasecmp(enabled, "false") != 0;
	for (char *rest = listed, *name; (name = strsep(&rest, ","));)
		if (strcasecmp(trim(name), section + strlen(DOMAIN)) == 0)
			return true;
	return false;
}

/* ---------------------------------------------------------------- one domain */

#define ALL_LOG_IN "all of its users may log in, because "

/* Another filter, such as (objectClass=user), may admit everybody. */
static bool tests_membership(const struct findings *options, const char *section, const char *name)
{
	const char *filter = option(options, section, name);

	return strcasestr(filter, "memberOf") && !strpbrk(filter, "!*");
}

static const char *judge_logins(const char *root, const struct findings *options,
				const char *section)
{
	_cleanup_(freep) char *account = file_text(root, "etc/pam.d/common-account");
	const char *provider = option(options, section, "access_provider");
	const char *groups = option(options, section, "simple_allow_groups");

	if (!account || !strstr(account, "pam_sss.so"))
		return "sssd cannot refuse its users, because /etc/pam.d/common-account lacks "
		       "pam_sss";
	if (!*provider || strcmp(provider, "permit") == 0)
		return ALL_LOG_IN "no access_provider restricts them";
	if (strcmp(provider, "simple") == 0) {
		if (!*groups && !*option(options, section, "simple_allow_users"))
			return ALL_LOG_IN "simple_allow_groups is empty";
		return strcasestr(groups, "domain users") ? ALL_LOG_IN "Domain Users is allowed"
							  : "yes";
	}
	if (strcmp(provider, "deny") == 0 ||
	    (strcmp(provider, "ad") == 0 && tests_membership(options, section, "ad_access_filter")))
		return "yes";
	if (strcmp(provider, "ldap") == 0) {
		const char *order = option(options, section, "ldap_access_order");

		/* Without a filter, sssd admits nobody. */
		if ((!*order || strstr(order, "filter")) &&
		    (!*option(options, section, "ldap_access_filter") ||
		     tests_membership(options, section, "ldap_access_filter")))
			return "yes";
	}
	return "all of its users may log in, unless rules in the directory refuse them; these "
	       "cannot be checked here";
}

bool directory_is_safe_home(const char *home)
{
	return strcmp(home, "/") == 0 || strcmp(home, "/nonexistent") == 0;
}

static const char *find_shell_flaw(const struct findings *options, const char *section)
{
	if (strcmp(nss_option(options, section, "override_shell"), CONFINING_SHELL) != 0)
		return "get a shell, because override_shell is not " CONFINING_SHELL;
	if (!directory_is_safe_home(nss_option(options, section, "override_homedir")))
		return "may run programs from a home directory, because override_homedir is not /";
	if (strcasecmp(option(options, section, "ignore_group_members"), "true") == 0)
		return "may have a shell: ignore_group_members hides who is in shell-groups";
	return NULL;
}

static void examine_sssd(const char *root, struct findings *findings)
{
	_cleanup_(findings_free) struct findings options = { 0 };
	_cleanup_(argv_free) struct argv seen = { 0 };
	_cleanup_(freep) char *doubt = read_sssd(root, &options);

	for (size_t i = 0; i < options.n; i++) {
		const char *section = options.items[i].of, *name, *flaw;

		if (strncmp(section, DOMAIN, strlen(DOMAIN)) != 0 || argv_has(&seen, section) ||
		    !is_enabled(&options, section))
			continue;
		argv_add(&seen, section);
		name = section + strlen(DOMAIN);
		findings_add(findings, "directory", name, "%s",
			     judge_logins(root, &options, section));
		flaw = find_shell_flaw(&options, section);
		if (flaw)
			findings_add(findings, "shell-guard", "", "the users of %s %s", name, flaw);
	}
	if (doubt) {
		findings_add(findings, "directory", "sssd", "%s", doubt);
		findings_add(findings, "shell-guard", "", "%s", doubt);
	}
}

/* ---------------------------------------------------------------- all sources of users */

void directory_examine(const char *root, struct findings *findings)
{
	_cleanup_(freep) char *text = file_text(root, "etc/nsswitch.conf");
	_cleanup_(freep) char *sources = text ? file_field(text, "passwd") : NULL;

	if (!sources)
		return;
	sources[strcspn(sources, "#")] = '\0';
	for (char *rest = sources, *source; (source = strsep(&rest, " \t"));) {
		/* A word with one of these characters is an action, such as [NOTFOUND=return]. */
		if (!*source || strpbrk(source, "[=]") ||
		    text_words_have("files compat systemd", source))
			continue;
		if (strcmp(source, "sss") == 0) {
			examine_sssd(root, findings);
			continue;
		}
		findings_add(findings, "directory", source,
			     "all of its users may be able to log in; only sssd can be checked");
		findings_add(findings, "shell-guard", "",
			     "the users from %s may have a shell; only sssd can be checked",
			     source);
	}
}
