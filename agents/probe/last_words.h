/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef AGENTS_PROBE_LAST_WORDS_H
#define AGENTS_PROBE_LAST_WORDS_H

/*
 * The last words of an earlier boot of this node: the kernel's from pstore, the end of the journal,
 * and the line among them that says most about its death. Secrets are removed, as for a report.
 */

#include "wire/schema.pb-c.h"

/* Free the result with wire_free(). root is "", except in tests. */
Wire__LastWords *last_words_read(const char *root, const Wire__Inquiry *inquiry);

#endif
