/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/survive/forecast.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/core_private.h"
#include "clusterd/core/placement/outlook.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/volume/stranded.h"
#include "wire/limits.h"
#include "wire/message.h"

static void note_total(const struct fate *fate, uint32_t *ret_ms, protobuf_c_boolean *ret_partial)
{
	struct span total = outage_total(&fate->outage);

	*ret_ms = !fate->to ? 0 : total.ms < UINT32_MAX ? (uint32_t)total.ms : UINT32_MAX;
	*ret_partial = fate->to && total.is_partial;
}

static void forecast_vms(const struct core *core, struct failure failure, Wire__Forecast *forecast)
{
	size_t n, most = wire_list_max(&wire__forecast__descriptor, "vms");
	_cleanup_(freep) struct fate *fates = NULL;
	struct projected_usage now;

	projected_make(core->state, &core->loads, core->standing.epoch_nodes, &now);
	n = outlook_find_hit(core->state, &now, &failure, &fates);
	outlook_place(core->state, &now, &failure, fates, n, NULL, NULL);
	projected_free(&now);
	outage_forecast(core->state, &failure, fates, n);
	forecast->n_vms = n < most ? n : most;
	forecast->vms = mem_new_array(Wire__VmForecast *, forecast->n_vms);
	for (size_t i = 0; i < forecast->n_vms; i++) {
		forecast->vms[i] = wire_new(&wire__vm_forecast__descriptor);
		forecast->vms[i]->vm = fates[i].vm->id;
		note_total(&fates[i], &forecast->vms[i]->ms, &forecast->vms[i]->partial);
	}
	if (failure.kind == FAILURE_NODE)
		failure.kind = FAILURE_POWER;
	outage_forecast(core->state, &failure, fates, n);
	for (size_t i = 0; i < forecast->n_vms; i++)
		note_total(&fates[i], &forecast->vms[i]->dark_ms, &forecast->vms[i]->dark_partial);
}

Wire__Forecast *forecast_incident(const struct core *core, const Wire__Node *node,
				  const Wire__Volume *volume)
{
	struct failure failure = { FAILURE_NODE, vm_phase_bit((uint32_t)node->id), volume };
	Wire__Forecast *forecast;

	if (feature_level(core->state) < FEATURE_OUTAGES || node->state != WIRE__NODE__STATE__UP)
		return NULL;
	if (!volume && stranded_is_leaving(node) && node->stranded->op)
		failure.volume =
			state_get(core->state, WIRE__TABLE__TABLE_VOLUME, node->stranded->volume);
	if (failure.volume)
		failure.kind = FAILURE_PATH;
	forecast = wire_new(&wire__forecast__descriptor);
	forecast->notice_ms = failure_times_of(core->state, &failure, (uint32_t)node->id).notice.ms;
	/* A plan for each of many lost nodes would delay their failover. */
	if (!(nodes_up(core->state) & ~core->standing.ring & ~failure.nodes))
		forecast_vms(core, failure, forecast);
	return forecast;
}
