/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A node encrypts with the secret key that clusterd.conf names. It also decrypts with those that a
 * rekey has put beside it, whose names have one of these endings and a date: the next key, which
 * other nodes may use already, and the retired ones, which older backups of the records need.
 */
#ifndef FILE_SECRET_KEY_H
#define FILE_SECRET_KEY_H

#include <stdbool.h>

#define SECRET_KEY_NEXT ".next-"
#define SECRET_KEY_RETIRED ".until-"

enum { SECRET_KEY_BYTES = 32 };

/* Tries the files of these other keys until one fits. Returns whether one did. */
bool secret_key_try_others(const char *path, bool (*fits)(const char *other, void *context),
			   void *context);

#endif
