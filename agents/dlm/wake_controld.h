/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Wakes dlm_controld, which checks only once a second whether the program that it asked has ended.
 * Until then all nodes wait for the dead node's locks. A new connection makes it check at once, so
 * one is opened when this process has ended.
 */
#ifndef AGENTS_DLM_WAKE_CONTROLD_H
#define AGENTS_DLM_WAKE_CONTROLD_H

enum { DLM_WAKE_MS = 5000 };

/*
 * Leaves a process behind, for no longer than DLM_WAKE_MS. If that fails, nothing but time is lost.
 */
void dlm_wake_at_end(void);

#endif
