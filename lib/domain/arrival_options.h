/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_ARRIVAL_OPTIONS_H
#define DOMAIN_ARRIVAL_OPTIONS_H

/*
 * The options that a QEMU gets when its guest arrives by a live migration. They are in the running
 * definition alone: never on record, and never passed on to the next QEMU.
 *
 * - A variable gives it a TLS policy of its own (migrate/tls_policy.h says why).
 * - A post-copy adds a second monitor (migrate/libvirt/postcopy_stream.h says why).
 *
 * The definitions are texts as libvirt writes them. They are not parsed, because libvirt's hook
 * has no XML library.
 */

#include <stdbool.h>

/* In the folder of QEMU's certificates, which AppArmor and SELinux let it read. */
#define DOMAIN_TLS_POLICY_DIR "/etc/pki/qemu"
#define DOMAIN_TLS_POLICY_FILE DOMAIN_TLS_POLICY_DIR "/clusterd-gnutls.conf"

/*
 * Formats that take the guest's UUID. A confined QEMU can create sockets only in a folder whose
 * name libvirt chooses after the definition is final, so the hook creates a link to that folder.
 */
#define DOMAIN_MONITOR_LINK "/run/libvirt/clusterd-%.36s"
#define DOMAIN_MONITOR_SOCKET DOMAIN_MONITOR_LINK "/postcopy.sock"

bool domain_tls_policy_is_in(const char *xml);
bool domain_monitor_is_in(const char *xml);
/* The definition with that option, for free(). NULL: the text is no definition. */
char *domain_tls_policy_add(const char *xml);
char *domain_monitor_add(const char *xml);
/* The definition without either, for free(). */
char *domain_arrival_options_drop(const char *xml);

#endif
