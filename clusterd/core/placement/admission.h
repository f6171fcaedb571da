/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_PLACEMENT_ADMISSION_H
#define CLUSTERD_CORE_PLACEMENT_ADMISSION_H

/*
 * Admission: if nodes die, their VMs need places on the others. Does what an operator asks for
 * take such places away? It is carried out, looked at by the planner (placement/failover_check.h)
 * and undone; then the same is asked of things as they are. Clients' requests come by here
 * (clusterd/core/requests.c), and nothing that the cluster does by itself: a restart never waits
 * for fear of the next death.
 *
 * It takes some milliseconds in a large cluster, and ends after so many evaluations.
 */

#include "clusterd/core/placement/load_reports.h"
#include "clusterd/core/state/state.h"

/*
 * The command is one that its proposer has prepared. False: by the setting placement.admission it
 * is refused, and why is the sentence; else why is a warning, or "". The state is as before.
 */
bool admission_judge(struct state *state, const struct loads *loads, uint64_t ready,
		     const Wire__Command *command, char *ret_why, size_t size);

/*
 * The answer that the command would get now: where its VM would be and why, the warning, or what is
 * against it. The caller frees it. The state is as before.
 */
Wire__Verdict *admission_predict(struct state *state, const struct loads *loads, uint64_t ready,
				 const Wire__Command *command);

/*
 * The same for the present state: which VM would have no place if which nodes died; "" if all would
 * have one, or if the settings turn the check off. Returns those nodes.
 */
uint64_t admission_stands(const struct state *state, const struct loads *loads, uint64_t ready,
			  char *ret_why, size_t size);

/* Adds to the warning that apply may have given. NULL adds nothing. */
void admission_warn(Wire__Verdict *verdict, const char *warning);

#endif
