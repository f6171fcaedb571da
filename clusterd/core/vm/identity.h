/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The MAC addresses and the tags by which a VM is told from others. */
#ifndef CLUSTERD_CORE_VM_IDENTITY_H
#define CLUSTERD_CORE_VM_IDENTITY_H

#include "base/buf.h"
#include "clusterd/core/state/state.h"

/* essence may be NULL. */
bool identity_has_mac(const Wire__Essence *essence, const char *mac);
/* A VM other than `but` that has the address, runs with it or is about to get it; NULL: none. */
const Wire__Vm *identity_mac_owner(const struct state *state, const char *mac, uint64_t but);

enum { TAGS_MAX = 16, TAG_LENGTH_MAX = 30 };

/*
 * Appends the tags that a VM has after `tags=change`, sorted and with commas in between: "web,prod"
 * replaces those before, "+web,-test" adds to them and takes from them. False: the change cannot be
 * read, or the result is beyond a limit.
 */
bool identity_change_tags(const char *before, const char *change, struct buf *out);

#endif
