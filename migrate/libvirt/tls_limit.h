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
 * The same question in a thread of its own, for a caller that must not wait for a libvirtd that
 * hangs. It is repeated a few times. Until there is an answer, and for NULL, the limit holds.
 */
struct tls_question;
struct tls_question *tls_question_ask(const struct migration *move);
bool tls_question_says_lifted(struct tls_question *question);
/* The thread may outlive this. */
void tls_question_free(struct tls_question *question);

/* Says why the guest does not move, and what to do. */
enum tls_limit_cause { TLS_LIMIT_SIZE, TLS_LIMIT_POSTCOPY };
void tls_limit_say(enum tls_limit_cause cause, bool to_older, enum outcome_code code,
		   struct outcome *ret);

#endif
