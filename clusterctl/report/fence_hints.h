/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Hints on what to check when a fence device has failed its test, or a VM did not start, where the
 * reason alone does not tell.
 */
#ifndef CLUSTERCTL_REPORT_FENCE_HINTS_H
#define CLUSTERCTL_REPORT_FENCE_HINTS_H

#include <stdbool.h>

/*
 * One sentence for the commonest reasons why a fence device fails its test; NULL for all others.
 * message: the key of what clusterd says, "" if it has none; said: its text.
 */
const char *fence_hints_on_fencing(const char *message, const char *said);
/* The same of what libvirt says when a guest does not start. */
const char *fence_hints_on_starting(const char *said);
/* Whether libvirt says that it could not connect to the libvirt of another node. */
bool fence_hints_is_unreachable(const char *said);

#endif
