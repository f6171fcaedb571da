/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_UNIT_FAKE_ROOT_H
#define TESTS_UNIT_FAKE_ROOT_H

/*
 * A fake root is a directory of its own that looks like a machine's root, as far as a test needs
 * one.
 */

enum { FAKE_ROOT_SIZE = 32 };

void fake_root_make(char ret_root[FAKE_ROOT_SIZE]);
/* A file with that text, or a link, and all directories that lead to it. */
void fake_root_put(const char *root, const char *path, const char *text);
void fake_root_link(const char *root, const char *path, const char *to);
void fake_root_remove(const char *root);

#endif
