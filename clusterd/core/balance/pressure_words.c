/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Why a VM is migrated and what that should bring, or why none is. */
#include "clusterd/core/balance/pressure_private.h"

#include <stdio.h>

#include "base/text.h"
#include "clusterd/core/state/record.h"
#include "messages/cluster.h"
#include "messages/load.h"

static const char *sign_node(const struct pressure *pressure, const struct sign *sign)
{
	return node_name(pressure->view->state, sign->need.node);
}

static uint64_t sign_vm_id(const struct pressure *pressure, const struct sign *sign)
{
	return sign->need.vm == OFFLOAD_NO_VM ? 0 : pressure_vm(pressure, sign->need.vm)->id;
}

/* windows: how many to average; 0: the last report counts. */
static uint32_t cpu_over(const struct load *load, unsigned windows)
{
	return windows ? load_average(load, LOAD_CPU, windows) : load->last.of[LOAD_CPU];
}

static uint32_t usage_of(const struct node_load *load, uint64_t cpu)
{
	return cpu / load->told->cpus < 1000 ? (uint32_t)(cpu / load->told->cpus) : 1000;
}

/* What the others ask for: on a saturated node, they take what the VM leaves. */
static uint32_t usage_without(const struct pressure *pressure, uint32_t node, uint32_t vm,
			      unsigned windows)
{
	uint64_t cpu = cpu_over(&pressure->nodes[node - 1]->own, windows);

	for (size_t v = 0; v < pressure->layout.cluster.vms_n; v++) {
		const struct vm_load *load;

		if (v == vm || pressure->offload.vms[v].node != node)
			continue;
		load = pressure_vm_load(pressure, pressure_vm(pressure, v));
		cpu += load ? cpu_over(&load->load, windows) : 0;
	}
	return usage_of(pressure->nodes[node - 1], cpu);
}

static unsigned chance_percent(const struct pressure *pressure, uint32_t node, uint32_t without)
{
	int64_t chance = offload_chance(&pressure->offload, node, without);

	return (unsigned)((chance * 100 + FORECAST_CERTAIN / 2) / FORECAST_CERTAIN);
}

static void describe_load(const struct pressure *pressure, const struct sign *sign, uint32_t vm,
			  struct balance_move *ret)
{
	uint32_t node = sign->need.node;
	const struct node_load *load = pressure->nodes[node - 1];
	bool is_severe = sign->need.kind == OFFLOAD_SEVERE;
	unsigned hot = pressure_hot_windows(pressure, node), windows = is_severe ? 0
								       : hot     ? hot
										 : 1;
	char lasted[TEXT_QUANTITY_SIZE];

	ret->cause = WIRE__VM_MOVE__CAUSE__LOAD;
	ret->relief.measure = WIRE__RELIEF__MEASURE__CPU;
	ret->relief.before = usage_of(load, cpu_over(&load->load, windows));
	ret->relief.expected = usage_without(pressure, node, vm, windows);
	text_format_ms(lasted, is_severe ? sign->lasted_ms / 1000 * 1000
					 : (uint64_t)hot * loads_window_ms(pressure->view->state));
	if (is_severe || hot)
		snprintf(ret->why, sizeof(ret->why), MSG_BALANCE_BUSY, sign_node(pressure, sign),
			 ret->relief.before / 10, lasted, ret->relief.expected / 10);
	else
		snprintf(ret->why, sizeof(ret->why), MSG_LOAD_RISK, sign_node(pressure, sign),
			 pressure->offload.high / 10, chance_percent(pressure, node, OFFLOAD_NO_VM),
			 chance_percent(pressure, node, vm));
}

static void say_symptom(const struct pressure *pressure, const struct sign *sign, char *text,
			size_t size)
{
	const struct offload_need *need = &sign->need;
	const struct node_load *load = pressure->nodes[need->node - 1];
	const char *vm = need->vm == OFFLOAD_NO_VM ? NULL : pressure_vm(pressure, need->vm)->name;
	const char *node = sign_node(pressure, sign);
	unsigned windows = need->kind == OFFLOAD_SEVERE ? 0 : LOAD_WINDOWS;
	char lasted[TEXT_QUANTITY_SIZE];

	text_format_ms(lasted, sign->lasted_ms / 1000 * 1000);
	if (sign->figure == LOAD_CPU)
		snprintf(text, size, MSG_LOAD_NODE_BUSY, node,
			 usage_of(load, cpu_over(&load->load, windows)) / 10, lasted);
	else if (!vm)
		snprintf(text, size, MSG_LOAD_NODE_MEMORY, node, need->wait / 10, lasted);
	else if (sign->figure == LOAD_CPU_WAIT)
		snprintf(text, size, MSG_LOAD_VM_CPU, vm, node, need->wait / 10, lasted);
	else if (sign->figure == LOAD_MEMORY_WAIT)
		snprintf(text, size, MSG_LOAD_VM_MEMORY, vm, node, need->wait / 10, lasted);
	else
		snprintf(text, size, MSG_LOAD_VM_DISK, vm, node, need->wait / 10, lasted);
}

static void describe_wait(const struct pressure *pressure, const struct sign *sign,
			  const struct offload_move *move, struct balance_move *ret)
{
	bool of_cpu = sign->figure == LOAD_CPU_WAIT;
	char symptom[280], lasted[TEXT_QUANTITY_SIZE];

	ret->cause = of_cpu ? WIRE__VM_MOVE__CAUSE__WAIT : WIRE__VM_MOVE__CAUSE__MEMORY;
	ret->relief.measure =
		of_cpu ? WIRE__RELIEF__MEASURE__CPU_WAIT : WIRE__RELIEF__MEASURE__MEMORY_WAIT;
	ret->relief.vm = sign_vm_id(pressure, sign);
	ret->relief.before = sign->need.wait;
	ret->relief.expected = move->wait;
	say_symptom(pressure, sign, symptom, sizeof(symptom));
	text_format_ms(lasted, sign->lasted_ms);
	if (move->vm == sign->need.vm && of_cpu)
		snprintf(ret->why, sizeof(ret->why), MSG_BALANCE_WAITED, sign_node(pressure, sign),
			 sign->need.wait / 10, lasted);
	else if (move->vm == sign->need.vm)
		snprintf(ret->why, sizeof(ret->why), "%s", symptom);
	else if (of_cpu)
		snprintf(ret->why, sizeof(ret->why), MSG_LOAD_NEIGHBOUR, symptom);
	else
		snprintf(ret->why, sizeof(ret->why), MSG_LOAD_FREES, symptom,
			 pressure->offload.vms[move->vm].resident_mib);
}

void pressure_describe_move(const struct pressure *pressure, const struct sign *sign,
			    const struct offload_move *move, struct balance_move *ret)
{
	*ret = (struct balance_move){ .vm = pressure_vm(pressure, move->vm)->id,
				      .from = sign->need.node,
				      .to = move->to,
				      .relief = WIRE__RELIEF__INIT };
	if (sign->figure == LOAD_CPU)
		describe_load(pressure, sign, move->vm, ret);
	else
		describe_wait(pressure, sign, move, ret);
}

/* Not every VM that waits keeps its sign, so there may be more. */
static unsigned count_fellow_sufferers(const struct pressure *pressure, const struct sign *sign)
{
	unsigned n = 0;

	for (size_t i = 0; i < pressure->signs_n; i++) {
		const struct sign *other = &pressure->signs[i];

		n += other != sign && other->need.vm != OFFLOAD_NO_VM &&
		     other->need.node == sign->need.node && other->figure == sign->figure;
	}
	return n;
}

static void say_shared_symptom(const struct pressure *pressure, const struct sign *sign,
			       char *text, size_t size)
{
	unsigned others = sign->is_futile && sign->need.vm != OFFLOAD_NO_VM
				  ? count_fellow_sufferers(pressure, sign)
				  : 0;
	char own[280];

	say_symptom(pressure, sign, own, sizeof(own));
	if (others)
		snprintf(text, size, MSG_LOAD_ALSO_OTHERS, own, others);
	else
		snprintf(text, size, "%s", own);
}

void pressure_describe_finding(const struct pressure *pressure, const struct sign *sign,
			       enum offload_outcome outcome, struct balance_finding *ret)
{
	const struct node_load *load = pressure->nodes[sign->need.node - 1];
	char symptom[340], *text = ret->text;
	size_t size = sizeof(ret->text);

	*ret = (struct balance_finding){ .vm = sign_vm_id(pressure, sign),
					 .node = sign->need.node,
					 .is_about_storage = sign->figure == LOAD_IO_WAIT };
	say_shared_symptom(pressure, sign, symptom, sizeof(symptom));
	if (sign->figure == LOAD_IO_WAIT)
		snprintf(text, size, MSG_LOAD_SLOW_STORAGE, symptom);
	else if (sign->is_futile && sign->figure == LOAD_CPU_WAIT)
		snprintf(text, size, MSG_LOAD_OWN_CPU, symptom);
	else if (sign->is_futile)
		snprintf(text, size, MSG_LOAD_OWN_MEMORY, symptom, load->told->free_mib);
	else if (outcome == OFFLOAD_NO_ROOM)
		snprintf(text, size, MSG_LOAD_NO_ROOM, symptom);
	else if (outcome == OFFLOAD_NOT_MOVABLE)
		snprintf(text, size, MSG_LOAD_NOT_MOVABLE, symptom);
	else
		snprintf(text, size, MSG_LOAD_NO_USE, symptom);
}
