/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The features that libvirt and QEMU offer a guest on this node. They change only with these two.
 */
#ifndef AGENTS_VM_CAPABILITIES_H
#define AGENTS_VM_CAPABILITIES_H

#include <stdbool.h>
#include <stdint.h>

#include <libvirt/libvirt.h>

#include "wire/schema.pb-c.h"

struct capabilities;

/* NULL: libvirt does not tell. */
struct capabilities *capabilities_read(virConnectPtr conn);
void capabilities_free(struct capabilities *capabilities);

/* Adds them to the node's facts. */
void capabilities_tell(const struct capabilities *capabilities, Wire__NodeFacts *facts);

/*
 * The needs of a running guest on any destination, by its live definition; NULL: that does not say,
 * as when it has its node's own processor. For wire_free().
 */
Wire__Needs *capabilities_needs(virConnectPtr conn, const char *live_xml);

/*
 * For tests: from libvirt's domain capabilities and those of the host, without cpu_features and
 * cpu_basic. NULL: the first are not XML.
 */
struct capabilities *capabilities_parse(const char *domain, const char *host, bool kvm);

#endif
