/* SPDX-License-Identifier: GPL-2.0-or-later */
/* These helpers are shared by the phase handlers in exec_vm.c and exec_migration.c. */
#ifndef CLUSTERD_CORE_VM_EXEC_PHASE_H
#define CLUSTERD_CORE_VM_EXEC_PHASE_H

#include <string.h>

#include "clusterd/core/executor_private.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/trouble/guest_state.h"

#define STATE(x) WIRE__DOMAIN_NEWS__STATE__##x
#define SAYS(x) WIRE__VM_REPORT__WHAT__##x
#define CAUSE(x) WIRE__VM_REPORT__CAUSE__##x

static inline bool domain_is(const struct vm_context *context, Wire__DomainNews__State state)
{
	return context->local->state == state;
}

static inline bool has_reason(const struct vm_context *context, const char *reason)
{
	return context->local->reason && strcmp(context->local->reason, reason) == 0;
}

/* Below that level only a resume leads to a reset. */
static inline bool stays_crashed(const struct vm_context *context)
{
	return has_reason(context, GUEST_CRASHED) &&
	       feature_level(context->core->state) >= FEATURE_GUEST_STATES;
}

static inline bool is_self(const struct vm_context *context, uint32_t node)
{
	return context->core->node == node;
}

static inline const char *result_text(const struct vm_context *context,
				      const struct exec_done *done)
{
	if (done && done->text && *done->text)
		return done->text;
	return context->local->text ? context->local->text : "";
}

bool exec_is_absent(const struct vm_context *context);
/* Paused by a move of ours that ended, not by the guest, an I/O error or a person. */
bool exec_is_paused_by_move(const struct vm_context *context);
/* A copy that has no part in the phase: away with it, and say so. */
void exec_remove_copy(struct vm_context *context);
/* False: the VM has to wait for its leases, or their failure has been reported. */
bool exec_has_leases(struct vm_context *context);

/* Brings local->destination up to date, at the source of a migration that can be cancelled. */
void exec_destination_check(struct vm_context *context);

void exec_phase_copying(struct vm_context *context);
void exec_phase_go(struct vm_context *context);
void exec_phase_resuming(struct vm_context *context);
void exec_phase_aborting(struct vm_context *context);
void exec_phase_saving(struct vm_context *context);
void exec_phase_restoring(struct vm_context *context);

#endif
