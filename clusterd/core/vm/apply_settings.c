/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The settings of a VM. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/backup/apply_backup.h"
#include "clusterd/core/cluster/bare.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/survive/apply_timing.h"
#include "clusterd/core/vm/affinity.h"
#include "clusterd/core/vm/apply_template.h"
#include "clusterd/core/vm/cpu_compat.h"
#include "clusterd/core/vm/drain.h"
#include "clusterd/core/vm/identity.h"
#include "clusterd/core/vm/location_check.h"
#include "clusterd/core/vm/yield.h"
#include "messages/load.h"
#include "messages/vm.h"
#include "migrate/slowdown_stall.h"

typedef bool set_fn(struct apply *apply, Wire__Vm *vm, const char *value);

/* Which of the words it is. */
static bool one_of(struct apply *apply, const char *key, const char *value,
		   const char *const *words, size_t n, size_t *ret)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(words[i], value) == 0) {
			*ret = i;
			return true;
		}
	apply_refuse_word(apply, key, value, words, n);
	return false;
}

static bool set_priority(struct apply *apply, Wire__Vm *vm, const char *value)
{
	static const char *const words[] = { "high", "medium", "low" };
	static const Wire__Vm__Priority priorities[] = {
		WIRE__VM__PRIORITY__HIGH, WIRE__VM__PRIORITY__MEDIUM, WIRE__VM__PRIORITY__LOW
	};
	size_t i;

	if (!one_of(apply, "priority", value, words, ARRAY_SIZE(words), &i))
		return false;
	vm->priority = priorities[i];
	return true;
}

static bool set_drain(struct apply *apply, Wire__Vm *vm, const char *value)
{
	size_t i;

	if (!one_of(apply, "drain", value, drain_words, DRAIN_WORDS, &i))
		return false;
	vm->drain = (Wire__Vm__Drain)i;
	return true;
}

static bool yes_no(struct apply *apply, const char *key, const char *value, bool *ret)
{
	static const char *const words[] = { "yes", "no" };

	if (text_parse_bool(value, ret) == 0)
		return true;
	apply_refuse_word(apply, key, value, words, ARRAY_SIZE(words));
	return false;
}

static bool set_ha(struct apply *apply, Wire__Vm *vm, const char *value)
{
	bool yes;

	if (!yes_no(apply, "ha", value, &yes))
		return false;
	if (yes && vm->essence && vm->essence->n_local_state) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VM_HA_LOCAL_STATE, vm->name,
			     vm->essence->local_state[0]);
		return false;
	}
	vm->no_ha = !yes;
	return true;
}

static bool set_managed(struct apply *apply, Wire__Vm *vm, const char *value)
{
	bool yes;

	if (!yes_no(apply, "managed", value, &yes))
		return false;
	if (!apply_vm_allows_first(apply, vm, VM_ASK_UNMANAGE, 0))
		return false;
	vm->unmanaged = !yes;
	return true;
}

static bool set_template(struct apply *apply, Wire__Vm *vm, const char *value)
{
	bool yes;

	if (!yes_no(apply, "template", value, &yes))
		return false;
	vm->is_template = yes;
	return true;
}

static bool set_shutdown(struct apply *apply, Wire__Vm *vm, const char *value)
{
	static const char *const words[] = { "stop", "restart" };
	size_t i;

	if (!one_of(apply, "on_guest_shutdown", value, words, ARRAY_SIZE(words), &i))
		return false;
	vm->restart_on_shutdown = i == 1;
	return true;
}

static bool set_cold(struct apply *apply, Wire__Vm *vm, const char *value)
{
	bool yes;

	if (!yes_no(apply, "cold_start_on_lost_save", value, &yes))
		return false;
	vm->cold_start_on_lost_save = yes;
	return true;
}

static bool set_balance(struct apply *apply, Wire__Vm *vm, const char *value)
{
	bool yes;

	if (!yes_no(apply, "balance", value, &yes))
		return false;
	vm->no_balance = !yes;
	vm->held_on = 0;
	return true;
}

static bool set_yield(struct apply *apply, Wire__Vm *vm, const char *value)
{
	bool yes;

	if (!yes_no(apply, "yield", value, &yes))
		return false;
	vm->yields = yes;
	return true;
}

static bool parse_percent(const char *value, uint64_t least, uint64_t most, uint64_t *ret)
{
	size_t digits = strspn(value, "0123456789");
	_cleanup_(freep) char *number = mem_strndup(value, digits);
	const char *unit = value + digits;

	return (!*unit || strcmp(unit, "%") == 0 || strcmp(unit, " %") == 0) &&
	       text_parse_uint(number, least, most, ret) >= 0;
}

/* 0 is stored for the default. "0%" is refused, because it reads as "must never wait". */
static bool wait_limit(struct apply *apply, const char *key, const char *value, uint32_t *ret)
{
	uint64_t percent = 0;

	if (*value && strcmp(value, "default") != 0 && !parse_percent(value, 1, 100, &percent)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_LOAD_LIMIT_INVALID, key,
			     value);
		return false;
	}
	*ret = (uint32_t)percent;
	return true;
}

static bool set_max_slowdown(struct apply *apply, Wire__Vm *vm, const char *value)
{
	char text[24] = "";
	uint64_t percent;

	if (parse_percent(value, 0, SLOWDOWN_PERCENT_MAX, &percent)) {
		snprintf(text, sizeof(text), "%u%%", (unsigned)percent);
	} else if (*value && strcmp(value, "default") != 0) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VM_SLOWDOWN_INVALID, value);
		return false;
	}
	record_text(&vm->max_slowdown, text);
	return true;
}

static bool set_max_cpu_wait(struct apply *apply, Wire__Vm *vm, const char *value)
{
	return wait_limit(apply, "max_cpu_wait", value, &vm->max_cpu_wait);
}

static bool set_max_memory_wait(struct apply *apply, Wire__Vm *vm, const char *value)
{
	return wait_limit(apply, "max_memory_wait", value, &vm->max_memory_wait);
}

static bool set_protect_network(struct apply *apply, Wire__Vm *vm, const char *value)
{
	bool yes;

	if (!yes_no(apply, "protect_network", value, &yes))
		return false;
	vm->no_protect_network = !yes;
	return true;
}

static bool set_postcopy(struct apply *apply, Wire__Vm *vm, const char *value)
{
	bool yes;

	if (!yes_no(apply, "postcopy_if_needed", value, &yes))
		return false;
	vm->postcopy_if_needed = yes;
	if (yes)
		snprintf(apply->text, sizeof(apply->text), MSG_VM_POSTCOPY_ALLOWED, vm->name);
	return true;
}

static bool set_quick(struct apply *apply, Wire__Vm *vm, const char *value)
{
	bool yes;

	if (!yes_no(apply, "quick_if_needed", value, &yes))
		return false;
	vm->quick_if_needed = yes;
	/* A migration that was requested as live, and still waits to be saved, is dropped. */
	if (!yes && vm->queued && vm->queued->how == WIRE__VM_MOVE__HOW__QUICK &&
	    apply_op_running(apply, vm->op) &&
	    state_operation(apply->state, vm->op)->kind == WIRE__OPERATION__KIND__LIVE)
		apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__FAILED,
				MSG_VM_QUICK_WITHDRAWN);
	return true;
}

static bool set_os(struct apply *apply, Wire__Vm *vm, const char *value)
{
	static const char *const words[] = { "other", "windows" };
	size_t i;

	if (!one_of(apply, "os", value, words, ARRAY_SIZE(words), &i))
		return false;
	if (vm->phase == WIRE__VM__PHASE__STOPPING && vm->is_windows != (i == 1)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VM_OS_WHILE_STOPPING,
			     vm->name);
		return false;
	}
	vm->is_windows = i == 1;
	return true;
}

static bool set_stop_timeout(struct apply *apply, Wire__Vm *vm, const char *value)
{
	uint64_t ms;

	if (text_parse_duration(value, &ms) < 0 || ms > STOP_TIMEOUT_MAX_S * UINT64_C(1000) ||
	    ms % 1000) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VM_STOP_TIMEOUT_INVALID,
			     value);
		return false;
	}
	vm->stop_timeout_s = (uint32_t)(ms / 1000);
	return true;
}

static bool time_up_to(struct apply *apply, const char *key, const char *value, uint64_t unit_ms,
		       uint64_t max, uint32_t *ret)
{
	uint64_t ms;

	if (text_parse_duration(value, &ms) < 0 || ms % unit_ms || ms / unit_ms > max) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VM_TIME_INVALID, key,
			     unit_ms == 1 ? "1500ms or 2s" : "90s or 30m", value);
		return false;
	}
	*ret = (uint32_t)(ms / unit_ms);
	return true;
}

static bool set_max_blackout(struct apply *apply, Wire__Vm *vm, const char *value)
{
	return time_up_to(apply, "max_blackout", value, 1, 600000, &vm->max_blackout_ms);
}

static bool set_max_move(struct apply *apply, Wire__Vm *vm, const char *value)
{
	return time_up_to(apply, "max_move", value, 1000, 86400, &vm->max_move_s);
}

static bool set_max_slowdown_time(struct apply *apply, Wire__Vm *vm, const char *value)
{
	return time_up_to(apply, "max_slowdown_time", value, 1000, 86400, &vm->max_slowdown_s);
}

/* "n1,n2" as node numbers; "" is none. */
static bool node_list(struct apply *apply, const char *value, uint32_t *ret, size_t *ret_n)
{
	char *copy = mem_strdup(value), *rest = copy, *name;
	size_t n = 0;

	while ((name = strsep(&rest, ",")) != NULL) {
		const Wire__Node *node = *name ? state_node_named(apply->state, name) : NULL;

		if (!*name)
			continue;
		if (!node || node->replaced || n == 64) {
			apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_VM_NO_SUCH_NODE,
				     name);
			free(copy);
			return false;
		}
		ret[n++] = (uint32_t)node->id;
	}
	free(copy);
	*ret_n = n;
	return true;
}

static bool set_owners(struct apply *apply, Wire__Vm *vm, const char *value)
{
	uint32_t nodes[64];
	size_t n;

	if (!node_list(apply, value, nodes, &n))
		return false;
	record_nodes(&vm->n_possible_owners, &vm->possible_owners, nodes, n);
	return true;
}

static bool set_prefer(struct apply *apply, Wire__Vm *vm, const char *value)
{
	uint32_t nodes[64];
	size_t n;

	if (!node_list(apply, value, nodes, &n))
		return false;
	record_nodes(&vm->n_preferred_owners, &vm->preferred_owners, nodes, n);
	if (vm->relieved && apply_has(apply, FEATURE_ARBITER))
		vm->relieved->left = 0;
	return true;
}

static bool set_cpu(struct apply *apply, Wire__Vm *vm, const char *value)
{
	if (*value && !cpu_mode_valid(apply->state, value)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VM_CPU_INVALID, value);
		return false;
	}
	record_text(&vm->cpu, value);
	apply_starts_forget(vm);
	return true;
}

static bool set_words(struct apply *apply, Wire__Vm *vm, enum affinity key, const char *value)
{
	bool scoped = affinity_takes_scope(apply->state, key);

	if (!affinity_valid(value, scoped)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID,
			     scoped && affinity_has_scope(value) ? MSG_VM_SCOPE_INVALID
								 : MSG_VM_WORDS_INVALID,
			     affinity_keys[key], AFFINITY_WORDS, AFFINITY_WORD_MAX, value);
		return false;
	}
	record_text(affinity_words(vm, key), value);
	return true;
}

static bool set_apart(struct apply *apply, Wire__Vm *vm, const char *value)
{
	return set_words(apply, vm, AFFINITY_APART, value);
}

static bool set_spread(struct apply *apply, Wire__Vm *vm, const char *value)
{
	return set_words(apply, vm, AFFINITY_SPREAD, value);
}

static bool set_together(struct apply *apply, Wire__Vm *vm, const char *value)
{
	return set_words(apply, vm, AFFINITY_TOGETHER, value);
}

static bool set_near(struct apply *apply, Wire__Vm *vm, const char *value)
{
	return set_words(apply, vm, AFFINITY_NEAR, value);
}

bool apply_vm_tags(struct apply *apply, const char *before, const char *change, struct buf *out)
{
	if (identity_change_tags(before, change, out))
		return true;
	apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VM_TAGS_INVALID, TAGS_MAX,
		     TAG_LENGTH_MAX, change);
	return false;
}

static bool set_tags(struct apply *apply, Wire__Vm *vm, const char *value)
{
	_cleanup_(buf_free) struct buf tags = { 0 };

	if (!apply_vm_tags(apply, vm->tags, value, &tags))
		return false;
	record_text(&vm->tags, buf_str(&tags));
	return true;
}

static bool set_notes(struct apply *apply, Wire__Vm *vm, const char *value)
{
	record_text(&vm->notes, value);
	return true;
}

static const struct {
	const char *key;
	set_fn *set;
	enum feature feature;	/* 0: every version has it */
} sets[] = {
	{ "priority", set_priority },
	{ "yield", set_yield, FEATURE_YIELD },
	{ "ha", set_ha },
	{ "managed", set_managed },
	{ "template", set_template, FEATURE_TEMPLATES },
	{ "balance", set_balance },
	{ "back", apply_timing_set_back, FEATURE_OUTAGES },
	{ "max_cpu_wait", set_max_cpu_wait, FEATURE_WAIT_LIMITS },
	{ "max_memory_wait", set_max_memory_wait, FEATURE_WAIT_LIMITS },
	{ "protect_network", set_protect_network, FEATURE_UPLINKS },
	{ "drain", set_drain },
	{ "owners", set_owners },
	{ "prefer", set_prefer },
	{ "stop_timeout", set_stop_timeout },
	{ "os", set_os, FEATURE_WINDOWS },
	{ "on_guest_shutdown", set_shutdown },
	{ "on_hang", apply_vm_set_on_hang, FEATURE_TROUBLE },
	{ "hang_timeout", apply_vm_set_hang_timeout, FEATURE_TROUBLE },
	{ "cold_start_on_lost_save", set_cold },
	{ "cpu", set_cpu },
	{ "max_blackout", set_max_blackout },
	{ "max_move", set_max_move },
	{ "quick_if_needed", set_quick },
	{ "postcopy_if_needed", set_postcopy, FEATURE_COPY_METHODS },
	{ "max_slowdown", set_max_slowdown, FEATURE_SLOWDOWN },
	{ "max_slowdown_time", set_max_slowdown_time, FEATURE_SLOWDOWN },
	{ "apart", set_apart },
	{ "spread", set_spread },
	{ "together", set_together },
	{ "near", set_near },
	{ "after", apply_vm_set_after },
	{ "ready", apply_vm_set_ready },
	{ "tags", set_tags, FEATURE_TAGS },
	{ "notes", set_notes, FEATURE_TAGS },
	{ "backup", apply_vm_set_backup, FEATURE_BACKUPS },
	{ "backup_to", apply_vm_set_backup_to, FEATURE_BACKUPS },
	{ "backup_keep", apply_vm_set_backup_keep, FEATURE_BACKUPS },
	{ "backup_skip", apply_vm_set_backup_skip, FEATURE_STORE_2 },
};

static bool change_vm_setting(struct apply *apply, Wire__Vm *vm, const Wire__Param *param)
{
	for (size_t i = 0; i < ARRAY_SIZE(sets); i++)
		if (strcmp(sets[i].key, param->key) == 0 && apply_has(apply, sets[i].feature))
			return sets[i].set(apply, vm, param->value);
	apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VM_NO_SUCH_SETTING, param->key);
	return false;
}

/* The cluster does not know what happened to the VM while it was unmanaged. */
static void begin_anew(struct apply *apply, Wire__Vm *vm)
{
	if (bare_vm_waits(state_vm(apply->state, vm->id)))
		record_text(&vm->detail, "");
	location_check_begin(vm, apply->index);
	if (vm->phase == WIRE__VM__PHASE__OFF)
		apply_vm_order_reset(vm);
	if (vm->phase != WIRE__VM__PHASE__SAVED)
		record_message((ProtobufCMessage **)&vm->needs, NULL);
	if (vm->phase != WIRE__VM__PHASE__FAILED || !vm->image[0])
		return;
	/* If it ran, it has written to its disks: older memory would ruin them. */
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_VM_IMAGE_TOO_OLD, vm->image);
	apply_image_unused(apply, vm);
}

/* Pending work is dropped, and not resumed when the VM is managed again. */
static void let_go(struct apply *apply, Wire__Vm *vm)
{
	apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__CANCELLED, MSG_VM_SET_UNMANAGED);
	vm->action = WIRE__VM__ACTION__NO_ACTION;
	vm->unpause = false;
}

/* After all changes: none of them may fail any more. */
static void change_hands(struct apply *apply, Wire__Vm *vm)
{
	if (vm->unmanaged == state_vm(apply->state, vm->id)->unmanaged)
		return;
	if (vm->unmanaged)
		let_go(apply, vm);
	else
		begin_anew(apply, vm);
}

void apply_vm_set(struct apply *apply)
{
	const Wire__VmSet *set = apply->command->vm_set;
	Wire__Vm *vm = apply_vm_open_named(apply, set->name);
	char why[800];

	if (!vm)
		return;
	for (size_t i = 0; i < set->n_changes; i++)
		if (!change_vm_setting(apply, vm, set->changes[i])) {
			record_free(vm);
			return;
		}
	if (!apply_template_fits(apply, vm)) {
		record_free(vm);
		return;
	}
	if (!affinity_possible(apply->state, vm, why, sizeof(why))) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, "%s", why);
		record_free(vm);
		return;
	}
	/* A VM that is unmanaged already takes any other setting, even while it is saved. */
	if (vm->unmanaged &&
	    !apply_vm_allows(apply, state_vm(apply->state, vm->id), VM_ASK_UNMANAGE, WORK_MOVES)) {
		record_free(vm);
		return;
	}
	apply->id = vm->id;
	change_hands(apply, vm);
	apply_yield_advise(apply, vm);
	for (size_t i = 0; i < set->n_changes; i++)
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_VM_SETTING_CHANGED,
			       set->changes[i]->key, set->changes[i]->value, apply->command->who);
	apply_backup_follow_policy(apply, vm);
	apply_vm_close(apply, vm);
}
