/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_CLUSTER_BASELINE_H
#define CLUSTERD_CORE_CLUSTER_BASELINE_H

/*
 * The measure of a node is what it was like when the cluster was validated last: versions, settings
 * and hardware (validate/drift.h). It stands in a table of its own, for it is long, and written
 * once for each validation, while other records of nodes are written all the time.
 *
 * When a validation is kept, all nodes that are up have to say how they are; until then, the
 * measure before holds. It has to be the same daemon that says it: one that began later may speak
 * for another kernel. So a node that was away, or is new, is measured by the next validation.
 *
 * From then on each node looks at itself when its daemon begins and each hour (exec_baseline.c),
 * and reports drift that is not on record. The log says each difference once.
 */

#include "clusterd/core/state/state.h"

/*
 * The node's report, by its facts and what an agent has just seen there (SETUP): for wire_free().
 * as_new: it is the new baseline, too.
 */
Wire__MeasureReport *measure_report(const Wire__Measure *measure, const Wire__NodeFacts *facts,
				    const Wire__Seen *seen, bool as_new);

/* Are these the changes on record? */
bool baseline_has_changes(const Wire__Measure *measure, const Wire__MeasureReport *report);

#endif
