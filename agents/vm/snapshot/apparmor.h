/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Whenever libvirt before 12.1 writes a guest's AppArmor rules anew (at a start, a migration, and
 * the end of a merge), it adds a "deny" for writes to each backing image, only to keep the audit
 * log quiet. That rule also beats the permission which libvirt itself appends for a merge.
 */
#ifndef AGENTS_VM_SNAPSHOT_APPARMOR_H
#define AGENTS_VM_SNAPSHOT_APPARMOR_H

/*
 * Takes the "deny" for that image out of the guest's rules, if it has any; root is "" but in tests.
 * This grants nothing: libvirt does that, and loads the rules, when it begins the merge. -errno
 */
int apparmor_drop_denial(const char *root, const char *uuid, const char *image);

#endif
