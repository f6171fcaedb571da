/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_TLS_POLICY_H
#define DOMAIN_TLS_POLICY_H

/*
 * The part of a running guest's definition that gives its QEMU a TLS policy of its own
 * (migrate/tls_policy.h says why). It is a variable in QEMU's environment, and never on record.
 *
 * The definitions are texts as libvirt writes them. They are not parsed, because libvirt's hook
 * has no XML library.
 */

#include <stdbool.h>

/* In the folder of QEMU's certificates, which AppArmor and SELinux let it read. */
#define DOMAIN_TLS_POLICY_DIR "/etc/pki/qemu"
#define DOMAIN_TLS_POLICY_FILE DOMAIN_TLS_POLICY_DIR "/clusterd-gnutls.conf"

bool domain_tls_policy_is_in(const char *xml);
/* The definition with the variable, for free(). NULL: the text is no definition. */
char *domain_tls_policy_add(const char *xml);
/* The definition without the variable, for free(). */
char *domain_tls_policy_drop(const char *xml);

#endif
