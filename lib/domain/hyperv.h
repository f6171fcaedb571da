/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_HYPERV_H
#define DOMAIN_HYPERV_H

/*
 * The interfaces of Hyper-V and the clock for a Windows guest, as elements of a definition.
 *
 * Windows expects the local time in its clock. Without the interfaces that Hyper-V has for its
 * guests, an idle Windows under KVM keeps a processor busy, and a busy host can make it stop with a
 * blue screen.
 */

#include <libxml/tree.h>
#include <stdbool.h>

#include "base/buf.h"

/* <hyperv>, for <features>; "" without KVM, which alone has them. */
const char *hyperv_features(bool kvm);
/* <clock> */
const char *hyperv_clock(bool kvm);

/* Adds either to a definition that says nothing of its own there, and the timers that it lacks. */
void hyperv_suit(xmlNode *domain);
/* Replaces the features with which a guest cannot start or migrate; a line in said for each. */
void hyperv_let_migrate(xmlNode *domain, struct buf *said);

enum hyperv_obstacle {
	HYPERV_MIGRATES,
	HYPERV_PASSTHROUGH,	/* QEMU neither migrates nor saves the guest */
	HYPERV_REENLIGHTENED,	/* once the guest uses it, QEMU takes its memory back nowhere */
};
/* This is cheap for a definition without such a feature. */
enum hyperv_obstacle hyperv_find_obstacle(const char *xml);
/* The same in words, with what to do; NULL: there is none. */
const char *hyperv_migration_obstacle(const char *xml);

#endif
