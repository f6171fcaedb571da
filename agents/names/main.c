/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clusterd-agent-names: answers questions about users and groups (clusterd/control/directory.h).
 *
 * A question is "user:NAME", "group:NAME" or "uid:NUMBER". Each gets a line with the question, a
 * tab, and the id or the name. The answer is empty if the system knows no such user or group. After
 * an error, the line has only the question.
 */
#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>

#include "wire/grantee.h"

static void answer(const char *question)
{
	const char *user = grantee_name(question, "user:"), *uid = grantee_name(question, "uid:");
	const char *group = grantee_name(question, "group:");
	const struct passwd *person;
	const struct group *members;

	errno = 0;
	person = user ? getpwnam(user) : uid ? getpwuid((uid_t)strtoul(uid, NULL, 10)) : NULL;
	members = group ? getgrnam(group) : NULL;
	if (person && uid && grantee_name_is_valid(person->pw_name))
		printf("%s\t%s\n", question, person->pw_name);
	else if (person && user)
		printf("%s\t%u\n", question, person->pw_uid);
	else if (members)
		printf("%s\t%u\n", question, members->gr_gid);
	else if (person || errno == 0 || errno == ENOENT || errno == ESRCH)
		printf("%s\t\n", question);
	else
		printf("%s\n", question);
}

/* No function here has a buffer, so tools/check-hardening would find no sign of the protector. */
#if __has_attribute(stack_protect)
__attribute__((stack_protect))
#endif
int main(int argc, char **argv)
{
	/* The next question may hang until the daemon kills this process. */
	for (int i = 1; i < argc && fflush(stdout) == 0; i++)
		answer(argv[i]);
	return fflush(stdout) == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
