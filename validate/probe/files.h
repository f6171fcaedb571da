/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef VALIDATE_PROBE_FILES_H
#define VALIDATE_PROBE_FILES_H

/* Files: what small ones of the kernel's and of /etc say. For the probes alone. */

#include <dirent.h>
#include <stdbool.h>
#include <stddef.h>

/* All of a file, without the line end behind it; NULL if it cannot be read. For free(). */
char *file_text(const char *root, const char *path);
/* The text behind "key:" or "key =" in the first such line, without blanks around it. */
char *file_field(const char *text, const char *key);
/* The last part of where a link leads; NULL if it is none. */
char *file_link(const char *root, const char *path);
bool file_exists(const char *root, const char *path);
/* NULL if it is not there. */
DIR *file_dir(const char *root, const char *path);
/* The next name in it that begins so; NULL behind the last one. */
const char *file_next(DIR *dir, const char *prefix);

#endif
