/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A note is a small JSON object in a file, which tells the next process how far one has come. */
#ifndef CLUSTERCTL_SITE_NOTE_H
#define CLUSTERCTL_SITE_NOTE_H

#include <jansson.h>

/* NULL: there is none that can be read. */
json_t *note_read(const char *directory, const char *name);
/* Replaces it at one stroke, durably. Takes the object over. */
int note_write(const char *directory, const char *name, json_t *note);
/* Durably; 0 also if there is none. */
int note_remove(const char *directory, const char *name);

#endif
