/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef BASE_SECRET_TEXT_H
#define BASE_SECRET_TEXT_H

/*
 * Removes secrets from text that leaves the cluster, such as the logs of other programs.
 *
 * A secret is recognized by its form or by the words before it: the value of a name from
 * base/secret_name.h, a web address, the user and password in any other URL, a private key, a long
 * random word, cloud-init data, and the arguments and elements that carry free text to a guest.
 * Where the end of a secret is in doubt, the rest of its line goes, and the indented lines below.
 */

#include <stddef.h>

#include "base/buf.h"

#define SECRET_TEXT_MARK "[removed]"

/* Appends the text with that mark in place of each secret, and '?' for each control character. */
void secret_text_remove(const char *text, size_t len, struct buf *out);
/* The same for one value of JSON or XML. Its lines are not indented, so cloud-init data ends it. */
void secret_text_remove_value(const char *text, struct buf *out);

#endif
