/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_UNIT_STORE_DIR_H
#define TESTS_UNIT_STORE_DIR_H

/* A folder with a store in it, for tests of what is left there. */

#include <stddef.h>

#include "clusterd/store/store.h"

/* How many files there are in it, without those whose names begin with a dot. */
size_t store_dir_count(const char *dir);
/* Removes them, and folders that are empty; the folder itself stays. One that is none is fine. */
void store_dir_empty(const char *dir);

/* The store in it, which can be opened; the caller closes it. */
struct store *store_dir_open(const char *dir);

#endif
