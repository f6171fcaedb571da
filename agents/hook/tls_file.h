/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The file with the TLS policy of a QEMU that receives a guest (migrate/tls_policy.h). */
#ifndef AGENTS_HOOK_TLS_FILE_H
#define AGENTS_HOOK_TLS_FILE_H

#include <stdbool.h>
#include <stddef.h>

/*
 * Makes the file follow the host's present policy. root precedes all paths, and is "" except in
 * tests. False with a sentence.
 */
bool hook_tls_file_write(const char *root, char *ret_why, size_t why_size);

#endif
