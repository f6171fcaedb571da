/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef AGENTS_VM_DEFINITION_TRIAL_H
#define AGENTS_VM_DEFINITION_TRIAL_H

/*
 * The trial of a definition asks this node's libvirt and QEMU whether they could start it. It
 * starts no guest, runs no hook, and opens no disk, TPM, network or device of the host
 * (domain/trial.h).
 */

#include "base/buf.h"
#include "wire/schema.pb-c.h"

/*
 * OK; UNFIT: libvirt or QEMU objects; ABSENT: it is pinned to what this node lacks; FAILED: libvirt
 * could not be asked. Except for OK, why gets the reason.
 */
Wire__AgentReply__Code trial_run(const Wire__Trial *request, struct buf *why);

#endif
