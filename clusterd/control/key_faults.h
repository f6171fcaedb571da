/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Key faults in the status are keys and certificates that expire, and a rekey that is stuck. */
#ifndef CLUSTERD_CONTROL_KEY_FAULTS_H
#define CLUSTERD_CONTROL_KEY_FAULTS_H

#include "clusterd/control/view/view.h"

extern const struct view_table view_expiry;

/* The earliest expiry of each kind of certificate, and of the API keys. */
json_t *key_faults_expiries(const struct view *view);
/* Objects with `name` and `reason`. */
json_t *key_faults_list(const struct view *view);

/* Why the running rekey does not go on, for the caller to free; NULL: nothing is known. */
char *key_faults_of_rekey(const struct view_source *source);

#endif
