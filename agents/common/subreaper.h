/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Ends the processes that other programs leave behind. In a process that is the subreaper of its
 * descendants (PR_SET_CHILD_SUBREAPER) they become its children when their parent ends, whatever
 * process group or session they made for themselves.
 */
#ifndef AGENTS_COMMON_SUBREAPER_H
#define AGENTS_COMMON_SUBREAPER_H

/*
 * Kills and reaps all children of this thread, until there are none. Waits without limit for those
 * that hang in the kernel, except for harmless ones of that name (NULL: none).
 */
void subreaper_end(const char *harmless);

#endif
