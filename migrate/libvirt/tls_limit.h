/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The limit of a migration by TLS to a QEMU that lacks the policy of migrate/tls_policy.h. An older
 * clusterd is known beforehand; a node without libvirt's hook shows only in the arriving guest.
 */
#ifndef MIGRATE_LIBVIRT_TLS_LIMIT_H
#define MIGRATE_LIBVIRT_TLS_LIMIT_H

#include "migrate/libvirt/migrate.h"

/*
 * Whether the migration that is under way may send any amount. It asks the destination's libvirtd;
 * without an answer the limit holds.
 */
bool tls_limit_is_lifted(const struct migration *move);

/*
 * The definition for an older clusterd, which could not read one with the policy; for free(). NULL:
 * the guest goes as it is.
 */
char *tls_limit_definition(virDomainPtr domain, const struct migration *move);

/* Says why the guest does not move, and what to do. */
enum tls_limit_cause { TLS_LIMIT_SIZE, TLS_LIMIT_POSTCOPY };
void tls_limit_say(enum tls_limit_cause cause, bool to_older, enum outcome_code code,
		   struct outcome *ret);

#endif
