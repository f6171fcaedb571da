/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Health: judges from the daemon's replies whether all is well with the cluster.
 *
 * A table in clusterctl-status(8), EXIT STATUS, says what is a warning and what is critical; a unit
 * test compares it with this. In short: critical means that something is or may be down; a warning
 * means that one more fault would bring it down, or that the problem passes by itself. For a VM
 * that is down, that is the problem, not its protection. The function is pure.
 */
#ifndef API_HEALTH_H
#define API_HEALTH_H

#include "api/severity.h"

#include <jansson.h>
#include <stdbool.h>

struct health {
	enum status_exit level;
	char *line;       /* "WARNING: n3 is lost: … (and 2 more)" */
	json_t *problems; /* array of {"level", "subject", "text"}, the worst first */
	json_t *causes;   /* {"level", "text", "subjects", "key", "expected", "remedies"} */
};

/*
 * A cause has an "id", which stays the same as long as its key, severity, subjects and text do,
 * apart from times and durations in the text. A warning whose id the status lists as acknowledged
 * has "acknowledged", and comes after all other causes. It counts for the level as before.
 */

/* Judges the replies of status, nodes, vms and volumes. */
void health_judge(const json_t *status, const json_t *nodes, const json_t *vms,
		  const json_t *volumes, struct health *ret);
void health_free(struct health *health);

/*
 * The same in steps, for a caller that must not stay long. status and nodes are borrowed until
 * health_end(), which frees the check. Whether a VM has a problem depends on its record alone.
 */
struct health_check *health_begin(const json_t *status, const json_t *nodes);
bool health_add_vm(struct health_check *health_check, const json_t *vm);
void health_end(struct health_check *health_check, size_t vms_n, const json_t *volumes,
		struct health *ret);

/* Whether a VM that should run and does not will do so without help, as far as is known. */
bool health_vm_is_on_its_way(const json_t *vm);

/* The level that the causes give which nobody has acknowledged. */
enum status_exit health_level_unacknowledged(const struct health *health);

/* Whether a maintenance waits for the end of a problem, as the verb "problems" gives it. */
bool health_stops_patching(const json_t *problem);

/* "ok", "warning", "critical", "unknown". */
const char *health_word(enum status_exit level);

#endif
