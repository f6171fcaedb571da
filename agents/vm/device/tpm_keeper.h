/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef AGENTS_VM_DEVICE_TPM_KEEPER_H
#define AGENTS_VM_DEVICE_TPM_KEEPER_H

/*
 * A keeper copies the state of one guest's TPM to its volume after each change (tpm_copies.h). Each
 * has a thread, so that a volume that hangs holds up no other guest. A link in /run names its copy
 * for the next agent, but not beyond a boot, which the node's state may not have survived whole.
 *
 * The functions do nothing for a definition that names no directory (domain/device/tpm.h). Those
 * with ret_why may block, and fail with a sentence there; the guest must not run then.
 */

#include <stdbool.h>
#include <stddef.h>

/* Takes up the guests of the agent before this one. */
void tpm_keeper_take_up(void);

/* Before a cold start. ran_elsewhere: a state that this node has is not the latest. */
int tpm_keeper_before_start(const char *uuid, const char *xml, bool ran_elsewhere, char *ret_why,
			    size_t why_size);
/* A new TPM is copied now, or removed if its guest has not started. */
void tpm_keeper_after_start(const char *uuid, bool started);
/* Before a guest goes on that may have brought its state along. */
int tpm_keeper_before_resume(const char *uuid, const char *xml, char *ret_why, size_t why_size);
/* Whether this node has claimed a copy for the guest's present QEMU. */
bool tpm_keeper_has_claim(const char *uuid);

/* Waits, for 5 s at most, until the last change is on the volume. */
void tpm_keeper_settle(const char *uuid);

/* Tells of each guest whose last change has waited longer than that. Never blocks. */
void tpm_keeper_each_behind(void (*tell)(void *context, const char *uuid, const char *cause),
			    void *context);

/* All the work of the stand-in (tpm_stand_in.h); the process is to end afterwards. */
void tpm_keeper_stand_in(void);

#endif
