/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares two records of VMs by all keys of vm set, so that a new key needs no further list. */
#ifndef CLUSTERCTL_VM_SETTINGS_COMPARE_H
#define CLUSTERCTL_VM_SETTINGS_COMPARE_H

#include "base/buf.h"
#include "clusterctl/client/session.h"

/* The field of a record that shows the key, borrowed; NULL: the record has none. */
const json_t *settings_field(const json_t *vm, const struct cli_key *key);
/* Whether --set of the call gives that key. */
bool settings_call_sets(const struct cli_call *call, const char *key);

/*
 * Appends " KEY=VALUE" of `before` for each setting that `after` has otherwise, unless the call,
 * which may be NULL, has set it. Only the key is given where the record does not show the value as
 * it is typed.
 */
void settings_compare(const json_t *before, const json_t *after, const struct cli_call *call,
		      struct buf *out);

/* Says that the copy of that name has neither the backup policy nor the replicas of `source`. */
void settings_say_protection(const json_t *source, const char *name);

#endif
