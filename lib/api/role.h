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

/*
 * The rights that a grant can give for some VMs only. An owner may use and keep a VM, and an
 * operator may use and move it.
 */
enum vm_right {
	VM_RIGHT_NONE,
	VM_RIGHT_USE,	/* start, stop, reset and pause it, and open its screen and console */
	VM_RIGHT_MOVE,	/* migrate it */
	VM_RIGHT_KEEP,	/* snapshots, backups, a restore in place, and its CD */
	VM_RIGHTS
};

/* From so many percent on, the rest of a volume is for the guests, and not for owners. */
enum { OWNERS_FULL_PERCENT = 80 };

static inline const char *vm_right_word(enum vm_right right)
{
	static const char *const words[] = { "none", "use", "move", "keep" };

	return words[right];
}

/* VM_RIGHT_NONE for any other word. */
static inline enum vm_right vm_right_named(const char *word)
{
	enum vm_right right = VM_RIGHT_KEEP;

	while (right != VM_RIGHT_NONE && strcmp(word, vm_right_word(right)) != 0)
		right--;
	return right;
}

#endif
