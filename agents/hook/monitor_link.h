/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The link through which a QEMU creates the socket of its second monitor (arrival_options.h). */
#ifndef AGENTS_HOOK_MONITOR_LINK_H
#define AGENTS_HOOK_MONITOR_LINK_H

#include <stdbool.h>
#include <stddef.h>

/* root precedes all paths. A definition without that monitor needs no link, and passes. */
bool hook_monitor_link_make(const char *root, const char *xml, const char *uuid, char *ret_why,
			    size_t why_size);
void hook_monitor_link_remove(const char *root, const char *uuid);

#endif
