/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The operator's view of events and incidents. */
#include "clusterd/control/view/view.h"

#include <stdio.h>

#include "clusterd/control/view/incident_story.h"
#include "clusterd/core/fencing/incident.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/volume/volume.h"

static const struct view_field value_change_fields[] = {
	{ "object", TEXT,
	  "what has the value, such as `volume san1`; `\"\"`: the subject of the event" },
	{ "key", TEXT, "a setting, or a path in a VM's definition" },
	{ "before", TEXT, "the old value; `\"\"`: it was not set, or did not exist" },
	{ "after", TEXT, "the new value; `\"\"`: it is not set, or was removed" },
	{ "hidden", BOOLEAN, "the values are not recorded, because they may be secret" },
	{ 0 },
};
static const struct view_table value_change_table = { "Changed value",
						      &wire__value_change__descriptor,
						      value_change_fields };

static const struct view_field event_fields[] = {
	{ "id", NUMBER, "its number, higher than those of all earlier events" },
	{ "time_ms", NUMBER, "when it happened" },
	{ "severity", WORD, "its severity" },
	{ "subject", TEXT, "what it is about: `vm web1`, `node n2`, `cluster`, …" },
	{ "text", TEXT, "what happened" },
	{ "op", NUMBER, "the id of the operation that it belongs to; 0: none" },
	{ "vm", NUMBER, "the id of the VM that it is about; 0: none, or not recorded" },
	{ "who", TEXT, "the user whose command caused it; `\"\"`: none, or not recorded" },
	{ "changes", OBJECTS, "the values that this command changed", .of = &value_change_table },
	{ 0 },
};
const struct view_table view_event = { "Event", &wire__event__descriptor, event_fields };

/* ---------------------------------------------------------------- incidents */

static json_t *view_incident_over(const struct view *view)
{
	return json_boolean(incident_is_over(view->source->state, view->record));
}

static json_t *view_incident_why(const struct view *view)
{
	const struct state *state = view->source->state;
	const Wire__Incident *incident = view->record;
	const Wire__Node *node = state_node(state, incident->node);
	const Wire__Volume *volume = state_get(state, WIRE__TABLE__TABLE_VOLUME, incident->volume);
	const Wire__VolumeMember *member = volume ? volume_member(volume, incident->node) : NULL;
	char why[JUDGE_WHY_SIZE] = "";

	if (incident->end != WIRE__INCIDENT__END__OPEN || !node)
		return view_text("");
	if (incident->kind == WIRE__INCIDENT__KIND__STORAGE_LOST)
		return view_text(member ? member->reason : "");
	derived_node_why(view->source, node, why, sizeof(why));
	return view_text(why);
}

static json_t *view_incident_budget(const struct view *view)
{
	return view_number(state_setting_number(view->source->state, SET_RESTART_BUDGET_S) * 1000);
}

static json_t *view_incident_awaited(const struct view *view)
{
	return json_boolean(
		incident_awaits(view->source->state, view->whole->record, view->record));
}

static json_t *view_incident_outage(const struct view *view)
{
	const Wire__Incident *incident = view->whole->record;
	const Wire__IncidentVm *row = view->record;

	return view_number(row->ready_ms ? incident->notice_ms + row->ready_ms : 0);
}

/* The forecast for a silent BMC applies unless the first device that was tried gave the proof. */
static bool was_dark(const struct view *view)
{
	const Wire__Incident *incident = view->whole->record;
	const Wire__IncidentVm *row = view->record;

	return row->free_ms && !(incident->n_tries && incident->tries[0]->off &&
				 incident->tries[0]->device[0]);
}

static json_t *view_incident_forecast(const struct view *view)
{
	const Wire__VmForecast *forecast = ((const Wire__IncidentVm *)view->record)->forecast;

	return view_number(!forecast ? 0 : was_dark(view) ? forecast->dark_ms : forecast->ms);
}

static json_t *view_incident_back(const struct view *view)
{
	const Wire__IncidentVm *hit = view->record;
	const Wire__Vm *vm = state_vm(view->source->state, hit->vm);

	return json_integer(vm ? vm->back_s : 0);
}

static json_t *view_incident_partial(const struct view *view)
{
	const Wire__VmForecast *forecast = ((const Wire__IncidentVm *)view->record)->forecast;

	return json_boolean(forecast &&
			    (was_dark(view) ? forecast->dark_partial : forecast->partial));
}

static const struct view_field try_fields[] = {
	{ "device", TEXT, "the fence device; `\"\"`: an administrator's confirmation" },
	{ "asked", BOOLEAN, "the device was only asked whether the node is off" },
	{ "first_ms", NUMBER, "time from the start of the incident to the first attempt" },
	{ "last_ms", NUMBER, "time from the start of the incident to the last attempt" },
	{ "times", NUMBER, "the number of attempts" },
	{ "off", BOOLEAN, "the attempt proved that the node is off" },
	{ "text", TEXT, "the last answer" },
	{ 0 },
};
static const struct view_table try_table = { "Attempt", &wire__incident_try__descriptor,
					     try_fields };

static const struct view_field vm_fields[] = {
	{ "vm", NUMBER, "its id" },
	{ "name", TEXT, "its name" },
	{ "free_ms", NUMBER,
	  "time from the start of the incident until the VM was proven not to run on the node; 0: "
	  "not proven" },
	{ "up_ms", NUMBER,
	  "time from the start of the incident until the VM ran again; 0: not yet" },
	{ "ready_ms", NUMBER, "the same until its `ready` was met; 0: not yet, or not measured" },
	{ "boots", BOOLEAN, "it has started, but its `ready` has not been met since" },
	{ "outage_ms", NUMBER, "time from the failure until it was ready; 0: unknown",
	  view_incident_outage },
	{ "forecast_ms", NUMBER, "the same as it was forecast beforehand; 0: there was no forecast",
	  view_incident_forecast },
	{ "forecast_partial", BOOLEAN, "the forecast was only a lower bound",
	  view_incident_partial },
	{ "back_s", NUMBER, "the VM's present `back`; 0: none", view_incident_back },
	{ "node", NUMBER, "the id of the node where it ran again; 0: none" },
	{ "node_name", NODE_NAME, "its name", .from = "node" },
	{ "awaited", BOOLEAN, "the VM should be running, but is not yet", view_incident_awaited },
	{ "stopped", BOOLEAN, "it was stopped before it ran again" },
	{ 0 },
};
static const struct view_table vm_table = { "VM of an incident", &wire__incident_vm__descriptor,
					    vm_fields };

static const struct view_field yielder_fields[] = {
	{ "vm", NUMBER, "its id" },
	{ "name", TEXT, "its name" },
	{ "for_vm", NUMBER, "the id of the VM that got its room" },
	{ "begun_ms", NUMBER, "time from the start of the incident until its shutdown began" },
	{ "off_ms", NUMBER, "the same until it was off; 0: it was not" },
	{ "forced", BOOLEAN, "it did not shut down in time, and was to be powered off" },
	{ "text", TEXT, "all this, for people", incident_story_yielder },
	{ 0 },
};
static const struct view_table yielder_table = { "VM that gave way",
						 &wire__incident_yielder__descriptor,
						 yielder_fields };

static const struct view_field incident_fields[] = {
	{ "id", NUMBER, "its number" },
	{ "kind", WORD,
	  "a node was lost, ran without its clusterd, or was the only one to lose a volume" },
	{ "node", NUMBER, "the id of the node" },
	{ "name", TEXT, "the node's name at that time" },
	{ "lost_ms", NUMBER, "when the incident started" },
	{ "notice_ms", NUMBER,
	  "how long before `lost_ms` the failure was, as computed from the timeouts; 0: unknown" },
	{ "reason", TEXT, "what caused it" },
	{ "cause", TEXT,
	  "why the node died, as far as that is known; `\"\"`: it is not looked into",
	  incident_story_cause },
	{ "ordered", BOOLEAN, "the cluster had ordered the node's power-off before it was lost" },
	{ "last_words", OBJECT, "what the node's last boot left behind; null: not read",
	  .of = &view_last_words },
	{ "bmc_log", OBJECT, "what the node's BMC has logged; null: not read",
	  .of = &view_bmc_log },
	{ "proven", TEXT, "what proved that the node's VMs no longer ran; `\"\"`: nothing did",
	  incident_story_proven },
	{ "shorter", TEXTS, "the large parts of the longest outage, each with a remedy",
	  incident_story_shorter },
	{ "why", TEXT, "the reason for the node's present state, while the incident is open",
	  view_incident_why },
	{ "over", BOOLEAN,
	  "the node is no longer lost, and all its VMs that should run are running",
	  view_incident_over },
	{ "end", WORD,
	  "how the incident ended for the node; `went-on`: it continued as a new incident" },
	{ "end_ms", NUMBER, "time from the start of the incident to that end; 0: not ended" },
	{ "text", TEXT, "a description of how it ended" },
	{ "tries", OBJECTS, "the attempts to prove that the node is off", .of = &try_table },
	{ "proof", TEXT,
	  "what let VMs start elsewhere without a power-off; `\"\"`: nothing, or not recorded" },
	{ "proof_ms", NUMBER, "time from the start of the incident to that proof; 0: none" },
	{ "vms", OBJECTS, "the VMs that the node may have been running", .of = &vm_table },
	{ "vms_more", NUMBER, "how many more VMs are not listed" },
	{ "yielders", OBJECTS, "the VMs that were shut down to make room for them",
	  .of = &yielder_table },
	{ "yielders_more", NUMBER, "the number of such VMs that are not listed" },
	{ "budget_ms", NUMBER, "the time in which VMs should run again (`restart.budget_s`)",
	  view_incident_budget },
	{ "answer", WORD,
	  "whether an administrator approved powering off the node (`incident approve`)" },
	{ "who", TEXT, "that administrator" },
	{ "on_ms", NUMBER,
	  "time from the start of the incident until the node was powered on again; 0: it was "
	  "not" },
	{ "pulse", TEXT, "the volume on which the node's heartbeat continued; `\"\"`: none" },
	{ "pulse_ms", NUMBER,
	  "time from the start of the incident until that heartbeat stopped; 0: it has not" },
	{ "excused", BOOLEAN, "the incident does not count against the node: fencing was "
	  "suspended, or clusterd was stopped" },
	{ "volume", NUMBER, "the id of the volume that the node lost; 0: none" },
	{ "cut_ms", NUMBER,
	  "time from the start of the incident until the node was cut off from that volume; 0: it "
	  "was not" },
	{ 0 },
};
static const struct view_field incident_internal[] = {
	{ "incarnation", NUMBER, "the node's `incarnation`" },
	{ "clock_ms", NUMBER, "when the incident started, by the cluster's clock" },
	{ 0 },
};
const struct view_table view_incident = { "Incident", &wire__incident__descriptor, incident_fields,
					  incident_internal };
