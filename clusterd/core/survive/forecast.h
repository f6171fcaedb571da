/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_SURVIVE_FORECAST_H
#define CLUSTERD_CORE_SURVIVE_FORECAST_H

/* The forecast that goes on record with an incident, to be compared with its measured times. */

#include "wire/schema.pb-c.h"

struct core;

/*
 * Forecasts the loss of a node, or of its path to a volume unless that is NULL. The caller frees it
 * with wire_free(). NULL: the feature level has none, or the node is not up by the records.
 */
Wire__Forecast *forecast_incident(const struct core *core, const Wire__Node *node,
				  const Wire__Volume *volume);

#endif
