/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/survives/outage_view.h"

#include "base/cleanup.h"
#include "base/text.h"
#include "clusterd/control/protection.h"
#include "clusterd/core/placement/outlook.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/witness/disk_witness.h"
#include "messages/survive.h"
#include "messages/test_boot.h"
#include "messages/yield.h"

enum { LIST_MAX = 20 };

static const char *const part_words[OUTAGE_PARTS] = { "notice", "proof", "after", "yield",
						      "turn",	"start", "boot" };

/* The parts come first, in their order. */
static const struct view_field outage_fields[] = {
	{ "notice_ms", NUMBER, "the time until the cluster notices the failure" },
	{ "proof_ms", NUMBER, "the time until the VM is proven not to write any more" },
	{ "after_ms", NUMBER, "its wait for the VMs of its `after`" },
	{ "yield_ms", NUMBER, "its longest wait for VMs that shut down to give way" },
	{ "turn_ms", NUMBER, "its wait for other starts" },
	{ "start_ms", NUMBER, "the start of QEMU, or the migration after a lost uplink" },
	{ "boot_ms", NUMBER, "the time until its `ready` is met" },
	{ "total_ms", NUMBER, "the sum of these if `unknown` is empty; else a lower bound, which "
			      "counts only timeouts and delays" },
	{ "expected_ms", NUMBER, "the sum of the parts in any case, which counts for `back`" },
	{ "unknown", TEXTS, "the parts that depend on something never measured, such as `proof`" },
	{ "boot_is_estimate", BOOLEAN, "`boot_ms` is that of a rehearsal, and of no real boot" },
	{ 0 },
};
const struct view_table view_outage = { "Outage", NULL, outage_fields };

static const struct view_field vm_outage_fields[] = {
	{ "failure", TEXT, "`node`, or `power` if it takes longer without the node's BMC" },
	{ "times", OBJECT, "the forecast for that failure", .of = &view_outage },
	{ "yielders", TEXT, "the VMs that it would wait for to give way; else `\"\"`" },
	{ "warning", TEXT, "why it would or may miss its `back`, with a remedy; else `\"\"`" },
	{ 0 },
};
const struct view_table view_vm_outage_table = { "Outage of a VM", NULL, vm_outage_fields };

json_t *outage_view_json(const struct outage_times *outage)
{
	json_t *json = json_object(), *unknown = json_array();

	for (size_t i = 0; i < OUTAGE_PARTS; i++) {
		view_set_number(json, outage_fields[i].name, outage->parts[i].ms);
		if (outage->parts[i].is_partial)
			json_array_append_new(unknown, json_string(part_words[i]));
	}
	view_set_number(json, "total_ms", outage_stated(outage).ms);
	view_set_number(json, "expected_ms", outage_total(outage).ms);
	json_object_set_new(json, "unknown", unknown);
	view_set_bool(json, "boot_is_estimate", outage->is_boot_estimated);
	return json;
}

bool outage_view_is_late(const Wire__Vm *vm, const struct outage_times *outage)
{
	return vm->back_s && outage_total(outage).ms > vm->back_s * UINT64_C(1000);
}

/* ---------------------------------------------------------------- back= */

static bool is_proven_by_device(const struct state *state, const Wire__Vm *vm,
				const struct outlook_outage *outage)
{
	return failure_device(state, &(struct failure){ outage->kind }, vm->owner);
}

static void say_part(const struct state *state, const Wire__Vm *vm,
		     const struct outlook_outage *outage, size_t part, struct buf *text)
{
	if (part == OUTAGE_NOTICE)
		buf_append_str(text, MSG_OUTAGE_NOTICE);
	else if (part == OUTAGE_AFTER)
		buf_printf(text, MSG_OUTAGE_AFTER, vm->name);
	else if (part == OUTAGE_YIELD)
		buf_append_str(text, MSG_YIELD_OUTAGE);
	else if (part == OUTAGE_TURN)
		buf_printf(text, MSG_OUTAGE_TURN, vm->name);
	else if (part == OUTAGE_START)
		buf_append_str(text, MSG_OUTAGE_START);
	else if (part == OUTAGE_BOOT)
		buf_printf(text, MSG_OUTAGE_BOOT, vm->ready);
	else if (!is_proven_by_device(state, vm, outage))
		buf_append_str(text, MSG_OUTAGE_PROOF_DARK);
	else if (state_cluster(state)->n_voters == 2 && !witness_in_force(state))
		buf_append_str(text, MSG_OUTAGE_PROOF_DELAY);
	else
		buf_append_str(text, MSG_OUTAGE_PROOF);
}

static void say_late(const struct state *state, const Wire__Vm *vm,
		     const struct outlook_outage *outage, struct buf *text)
{
	const struct span *parts = outage->times.parts;
	struct span total = outage_total(&outage->times);
	_cleanup_(buf_free) struct buf time = { 0 }, part = { 0 };
	char room[TEXT_QUANTITY_SIZE];
	size_t largest = 0;

	for (size_t i = 1; i < OUTAGE_PARTS; i++)
		largest = parts[i].ms > parts[largest].ms ? i : largest;
	buf_printf(&time, total.is_partial ? MSG_OUTAGE_AT_LEAST : "%s",
		   text_format_ms(room, total.ms));
	if (outage->times.is_boot_estimated)
		buf_append_str(&time, MSG_TEST_BOOT_ESTIMATE);
	say_part(state, vm, outage, largest, &part);
	buf_printf(text, MSG_OUTAGE_LATE, vm->name, vm->back_s, node_name(state, vm->owner),
		   outage->kind == FAILURE_POWER ? MSG_OUTAGE_LOST_POWER : MSG_OUTAGE_FAILED,
		   buf_str(&time), text_format_ms(room, parts[largest].ms), buf_str(&part));
}

static void say_unmeasured(const struct state *state, const Wire__Vm *vm,
			   const struct outlook_outage *outage, struct buf *text)
{
	const struct span *parts = outage->times.parts;
	_cleanup_(buf_free) struct buf how = { 0 };

	if (outage_has_nfs_locks(state, vm))
		buf_append_str(&how, MSG_OUTAGE_MEASURE_NFS);
	else if (!vm->ready[0])
		buf_printf(&how, MSG_OUTAGE_MEASURE_BOOT, vm->name);
	else if (parts[OUTAGE_START].is_partial || parts[OUTAGE_BOOT].is_partial)
		buf_append_str(&how, MSG_OUTAGE_MEASURE_START);
	else if (parts[OUTAGE_NOTICE].is_partial)
		buf_append_str(&how, MSG_OUTAGE_MEASURE_NOTICE);
	else if (parts[OUTAGE_PROOF].is_partial && is_proven_by_device(state, vm, outage))
		buf_printf(&how, MSG_OUTAGE_MEASURE_PROOF, node_name(state, vm->owner),
			   node_name(state, vm->owner));
	else if (parts[OUTAGE_PROOF].is_partial)
		buf_append_str(&how, MSG_OUTAGE_MEASURE_CUT);
	else if (outage_total(&outage->times).is_partial)
		buf_append_str(&how, MSG_OUTAGE_MEASURE_OTHERS);
	if (how.len)
		buf_printf(text, MSG_OUTAGE_UNSURE, vm->name, vm->back_s, buf_str(&how));
}

/* NULL: the VM is not protected, which is a problem of its own. The judge renews the outlook. */
static const struct outlook_outage *outage_if_protected(const struct view_source *source,
							const Wire__Vm *vm)
{
	char why[JUDGE_WHY_SIZE];

	if (!source->outlook || protect_judge(source, vm, why, sizeof(why)) != PROTECTED)
		return NULL;
	return outlook_outage_of(source->outlook, vm->id);
}

json_t *outage_view_of_vm(const struct view *view)
{
	const Wire__Vm *vm = view->record;
	const struct outlook_outage *outage = outage_if_protected(view->source, vm);
	_cleanup_(buf_free) struct buf warning = { 0 };
	const char *yielders = NULL;

	if (!outage)
		return json_null();
	if (outage_view_is_late(vm, &outage->times))
		say_late(view->source->state, vm, outage, &warning);
	else if (vm->back_s)
		say_unmeasured(view->source->state, vm, outage, &warning);
	if (outage->times.parts[OUTAGE_YIELD].ms)
		yielders = view->source->outlook->yielders[outage->node - 1];
	return json_pack("{s:s,s:o,s:o,s:o}", "failure",
			 outage->kind == FAILURE_POWER ? "power" : "node", "times",
			 outage_view_json(&outage->times), "yielders", view_text(yielders ?: ""),
			 "warning", view_text(buf_str(&warning)));
}

json_t *outage_view_late_vms(const struct view *view)
{
	const struct state *state = view->source->state;
	json_t *list = json_array();

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);
		_cleanup_(buf_free) struct buf reason = { 0 };
		const struct outlook_outage *outage = NULL;

		if (vm->back_s && json_array_size(list) < LIST_MAX)
			outage = outage_if_protected(view->source, vm);
		if (!outage || !outage_view_is_late(vm, &outage->times))
			continue;
		say_late(state, vm, outage, &reason);
		json_array_append_new(list, json_pack("{s:s,s:o}", "name", vm->name, "reason",
						      view_text(buf_str(&reason))));
	}
	return list;
}
