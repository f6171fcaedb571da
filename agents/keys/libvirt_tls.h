/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells this node's libvirt daemon of new certificates. A restart would break its migrations. A
 * daemon that does not run, or does not serve TLS, needs nothing.
 */
#ifndef AGENTS_KEYS_LIBVIRT_TLS_H
#define AGENTS_KEYS_LIBVIRT_TLS_H

#include <jansson.h>

#include "base/buf.h"

/* Whether it can be told. node: this one, as the verb rekey has it. */
int libvirt_tls_check(const json_t *node, struct buf *why);
int libvirt_tls_reload(const json_t *node, struct buf *why);
/* Ends the TLS connections from all other addresses, which were accepted by the old CA. */
int libvirt_tls_drop_strangers(const json_t *node, const json_t *addresses, struct buf *why);

#endif
