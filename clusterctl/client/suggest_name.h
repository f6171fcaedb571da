/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Suggests a name for one that does not exist: "Did you mean …?"
 *
 * The table of commands tells what kind of thing a word names, so a suggestion is always of that
 * kind.
 */
#ifndef CLUSTERCTL_CLIENT_SUGGEST_NAME_H
#define CLUSTERCTL_CLIENT_SUGGEST_NAME_H

#include "clusterctl/client/session.h"

/*
 * Suggests on stderr a name that is close to the one that a "no such" error is about, if there is
 * one. Asks the daemon for names.
 */
void suggest_name(struct ctl *ctl, const struct ctl_error *error);

#endif
