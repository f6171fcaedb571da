/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef AGENTS_VM_DEVICE_TPM_STAND_IN_H
#define AGENTS_VM_DEVICE_TPM_STAND_IN_H

/*
 * The stand-in is a process that runs the keepers of TPMs (tpm_keeper.h) while there is no vm
 * agent: guests outlive clusterd, and go on changing their TPMs. An agent starts one with its first
 * keeper. It sleeps until that agent has ended, and ends when the next agent is there, or when no
 * guest with a TPM is left.
 */

#include <stdbool.h>

/* The name under which the agent's program is the stand-in. */
#define TPM_STAND_IN_NAME "clusterd-tpm"
/* Not in the daemon's directory, which may go with the daemon while the guests run on. */
#define TPM_STAND_IN_DIR "/run/clusterd-tpm"

/* This process is the vm agent: earlier stand-ins begin no copy from now on. */
void tpm_stand_in_relieve(void);
/* Starts the agent's stand-in, unless it is there. Does nothing in any other process. */
void tpm_stand_in_start(void);

/* Makes this process the stand-in, and returns when its agent has ended. */
void tpm_stand_in_wait(void);
/* Whether this process is a stand-in, and an agent runs again. */
bool tpm_stand_in_is_relieved(void);

#endif
