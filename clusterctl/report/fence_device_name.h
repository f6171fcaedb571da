/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the fence device that the user means, by its name or by that of its node. */
#ifndef CLUSTERCTL_REPORT_FENCE_DEVICE_NAME_H
#define CLUSTERCTL_REPORT_FENCE_DEVICE_NAME_H

#include "clusterctl/client/session.h"

/*
 * The device of that name, or else the only one that there is of a node of that name; the caller
 * frees it. False with an error that says which there are.
 */
bool fence_named(struct ctl *ctl, const char *name, json_t **ret, struct ctl_error *ret_error);

#endif
