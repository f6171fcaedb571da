/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The probe of logins and shells, on a node that is made of files. */
#include "validate/probe/probe.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "conf/shell_groups.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

#define SKIP_RULE \
	"account [success=1 default=ignore]\tpam_succeed_if.so quiet shell != " CONFINING_SHELL
#define LIST_RULE \
	"account  requisite pam_listfile.so item=group sense=allow file=" SHELL_GROUPS_FILE \
	" onerr=fail"
#define PART "etc/sssd/conf.d/z.conf"
#define DOMAIN "[domain/lab]\n"

/* One file differs from a node that follows the guide. */
struct scene {
	const char *path, *text;
	const char *directory, *guard;	/* parts of the first finding of that name; NULL: none */
	const char *holders;		/* the users among them; NULL: root alone */
};

static void make(char root[FAKE_ROOT_SIZE])
{
	fake_root_make(root);
	fake_root_put(root, "etc/nsswitch.conf", "# passwd: nis\npasswd:   files systemd sss\n");
	fake_root_put(root, "etc/passwd",
		      "root:x:0:0::/root:/bin/bash\nbin:x:2:2::/bin:/usr/sbin/nologin\n"
		      "kept:x:1001:100::/:" CONFINING_SHELL "\n");
	fake_root_put(root, "etc/pam.d/common-account", "account required pam_sss.so\n");
	fake_root_put(root, "etc/pam.d/sshd",
		      "# SSH\n" SKIP_RULE " \n\n" LIST_RULE "\n@include a\n");
	fake_root_put(root, "usr/sbin/sshd", "#!/bin/sh\necho usepam yes\n");
	fake_root_put(root, "etc/sssd/sssd.conf",
		      "[sssd]\ndomains = other, lab\n[nss]\noverride_homedir=/\n" DOMAIN
		      "access_provider = simple\nsimple_allow_groups = dba\n"
		      "; access_provider = permit\noverride_shell = " CONFINING_SHELL "\n"
		      "[domain/unused]\nid_provider = ldap\n");
}

static void check_part(const struct scene *scene, const char *seen, const char *part)
{
	if (seen && part ? strstr(seen, part) != NULL : seen == part)
		return;
	printf("%s with '%s': expected '%s', saw '%s'\n", scene->path, scene->text,
	       part ?: "nothing", seen ?: "nothing");
	CU_FAIL("finding");
}

static void set_mode(const char *root, const char *path, mode_t mode)
{
	_cleanup_(freep) char *whole = mem_printf("%s/%s", root, path);

	chmod(whole, mode);
}

static void play(const struct scene *scene)
{
	_cleanup_(findings_free) struct findings found = { 0 };
	_cleanup_(buf_free) struct buf holders = { 0 };
	_cleanup_(freep) char *sshd = NULL;
	char root[FAKE_ROOT_SIZE];

	make(root);
	fake_root_put(root, scene->path, scene->text);
	sshd = mem_printf("%s/usr/sbin/sshd", root);
	CU_ASSERT_EQUAL(chmod(sshd, 0755), 0);
	set_mode(root, "etc/sssd/sssd.conf", 0600);
	set_mode(root, PART, 0600);
	probe_logins(&(struct probe_place){ .root = root }, &found);
	check_part(scene, findings_value(&found, "directory"), scene->directory);
	check_part(scene, findings_value(&found, "shell-guard"), scene->guard);
	for (size_t i = 0; i < found.n; i++)
		if (strncmp(found.items[i].of, "user:", 5) == 0)
			buf_printf(&holders, "%s ", found.items[i].of + 5);
	CU_ASSERT_STRING_EQUAL(buf_str(&holders), scene->holders ?: "root ");
	fake_root_remove(root);
}

static void test_directories(void)
{
	static const struct scene scenes[] = {
		{ PART, "", "yes", "yes" },
		{ PART ".old", DOMAIN "access_provider = permit\n", "yes", "yes" },
		{ PART, DOMAIN "access_provider = permit\n", "no access_provider", "yes" },
		{ PART, DOMAIN "simple_allow_groups =\n", "is empty", "yes" },
		{ PART, DOMAIN "simple_allow_groups = Domain Users@lab\n", "Domain Users", "yes" },
		{ PART, DOMAIN "access_provider = ad\n", "cannot be checked", "yes" },
		{ PART, DOMAIN "access_provider = ad\nad_access_filter = (a=b)\n",
		  "cannot be checked", "yes" },
		{ PART, DOMAIN "access_provider = ad\nad_access_filter = (memberOf=cn=dba)\n",
		  "yes", "yes" },
		{ PART, DOMAIN "access_provider = ldap\nldap_access_filter = (objectClass=user)\n",
		  "cannot be checked", "yes" },
		{ "etc/sssd/conf.d/open.conf", "", "yes", "not private" },
		{ PART, DOMAIN "access_provider = ldap\n", "yes", "yes" },
		{ PART, DOMAIN "access_provider = ldap\nldap_access_order = expire\n",
		  "cannot be checked", "yes" },
		{ PART, DOMAIN "enabled = false\n", NULL, "yes" },
		{ PART, "[domain/unused]\nenabled = true\n", "yes", "of unused get a shell" },
		{ PART, DOMAIN "override_shell = /bin/sh\n", "yes", "of lab get a shell" },
		{ PART, DOMAIN "override_homedir = /home/%u\n", "yes", "home directory" },
		{ PART, DOMAIN "ignore_group_members = True\n", "yes", "ignore_group_members" },
		{ "etc/pam.d/common-account", "", "lacks pam_sss", "yes" },
		{ "etc/nsswitch.conf", "passwd: files [SUCCESS=return] # sss\n", NULL, "yes" },
		{ "etc/nsswitch.conf", "passwd: files winbind\n", "only sssd", "from winbind" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(scenes); i++)
		play(&scenes[i]);
}

static void test_shells(void)
{
	static const struct scene scenes[] = {
		{ "etc/pam.d/sshd", "@include a\n" SKIP_RULE "\n" LIST_RULE, "yes",
		  "does not begin" },
		{ "etc/pam.d/sshd", SKIP_RULE "\n#" LIST_RULE, "yes", "does not begin" },
		{ "usr/sbin/sshd", "#!/bin/sh\necho usepam no\n", "yes", "does not use" },
		{ "usr/sbin/sshd", "#!/bin/sh\necho usepam yes; echo pamservicename own\n", "yes",
		  "does not use" },
		{ "usr/sbin/sshd", "#!/bin/sh\necho usepam yes; exit 1\n", "yes", "sshd -T fails" },
		{ "etc/passwd", "root:x:0:0::/root:/bin/bash\n+\n", "yes", "users of NIS" },
		{ SHELL_GROUPS_FILE, "no such group\n", "yes", "no such group of" },
		{ "etc/passwd",
		  "ann:x:1000:100::/:/usr/sbin/nologin\nbob:x:1001:100::/home/bob:" CONFINING_SHELL
		  "\ndb:x:110:110::/:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n",
		  "yes", "yes", "ann bob db " },
	};

	for (size_t i = 0; i < ARRAY_SIZE(scenes); i++)
		play(&scenes[i]);
}

UNIT_MAIN("validate/probe/logins", { "directories", test_directories }, { "shells", test_shells })
