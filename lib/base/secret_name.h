/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef BASE_SECRET_NAME_H
#define BASE_SECRET_NAME_H

/*
 * Names of parameters that hold a secret. With one list for all, the daemon never stores in clear
 * text what clusterctl keeps off a command line.
 */

#include <stdbool.h>
#include <stddef.h>

/* password, snmp_priv_passwd, hexadecimal_kg, api_key …; not password_script, which is a path. */
bool secret_name(const char *name, size_t len);

#endif
