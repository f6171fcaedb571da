/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_VIEW_INCIDENT_STORY_H
#define CLUSTERD_CONTROL_VIEW_INCIDENT_STORY_H

/*
 * What an incident means, in sentences: why the node died, what proved it, and what would have made
 * the outage shorter. They are made when they are shown, so each client says the same.
 */

#include "clusterd/control/view/view.h"

extern const struct view_table view_last_words, view_bmc_log;

/* The fields "cause", "proven" and "shorter" of an incident. */
json_t *incident_story_cause(const struct view *view);
json_t *incident_story_proven(const struct view *view);
json_t *incident_story_yielder(const struct view *view);
json_t *incident_story_shorter(const struct view *view);

#endif
