/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef API_ROLE_H
#define API_ROLE_H

/* The roles of clients of the control socket. Each role includes those before it. */

#include <string.h>

/* The numbers are those of ApiKey.Role. */
enum role { ROLE_NONE, ROLE_READER, ROLE_OPERATOR, ROLE_ADMINISTRATOR };

static inline const char *role_word(enum role role)
{
	static const char *const words[] = { "none", "reader", "operator", "administrator" };

	return words[role];
}

/* ROLE_NONE for any other word. */
static inline enum role role_named(const char *word)
{
	enum role role = ROLE_ADMINISTRATOR;

	while (role != ROLE_NONE && strcmp(word, role_word(role)) != 0)
		role--;
	return role;
}

#endif
