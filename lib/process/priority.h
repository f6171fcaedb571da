/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rank of a process when a node is short of processors, disk time or memory. */
#ifndef PROCESS_PRIORITY_H
#define PROCESS_PRIORITY_H

/*
 * This process and its children give way to guests and to the daemon, but never starve. Without
 * it they inherit the daemon's protection, and the kernel would end a guest in their place.
 */
void priority_give_way(void);

#endif
