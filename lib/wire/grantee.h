/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef WIRE_GRANTEE_H
#define WIRE_GRANTEE_H

/* A grantee, as in Grant.who, is "user:NAME", "group:NAME" or "key:NAME". */

#include <stdbool.h>
#include <string.h>

enum { GRANTEE_NAME_MAX = 100 };

/* The name of a grantee of that kind, such as "user:"; NULL: it is of another kind. */
static inline const char *grantee_name(const char *who, const char *kind)
{
	return strncmp(who, kind, strlen(kind)) == 0 ? who + strlen(kind) : NULL;
}

/* A directory's names may have blanks, '@' and '\'. The log puts quotation marks around them. */
static inline bool grantee_name_is_valid(const char *name)
{
	size_t length = strlen(name);

	for (size_t i = 0; i < length; i++)
		if ((unsigned char)name[i] < ' ' || strchr(":\"\x7f", name[i]))
			return false;
	return length && length <= GRANTEE_NAME_MAX && name[0] != ' ' && name[length - 1] != ' ';
}

static inline bool grantee_is_valid(const char *who)
{
	const char *name = grantee_name(who, "user:") ?: grantee_name(who, "group:")
							 ?: grantee_name(who, "key:");

	return name && grantee_name_is_valid(name);
}

#endif
