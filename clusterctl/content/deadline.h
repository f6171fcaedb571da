/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A command that looks through volumes ends with an error if one of them hangs. Otherwise open
 * web pages would soon fill all places for readers with such commands.
 */
#ifndef CLUSTERCTL_CONTENT_DEADLINE_H
#define CLUSTERCTL_CONTENT_DEADLINE_H

#include "clusterctl/client/session.h"

void content_deadline_begin(const struct ctl *ctl);
/* The command must call this before it prints anything. */
void content_deadline_end(void);

#endif
