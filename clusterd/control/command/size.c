/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How much memory and how many vCPUs operators give to a VM. */
#include "clusterd/control/command/hardware.h"

#include <inttypes.h>

#include "clusterd/control/derived_state.h"
#include "messages/vm.h"

/*
 * Memory or processors: the present amount, and the most without a restart. All 0: it stays as it
 * is.
 */
struct amount {
	uint32_t now, max;
};

static int take_amount(struct command_builder *builder, const char *key, const char *max_key,
		       struct amount *ret)
{
	int error = command_take_number(builder, key, &ret->now);

	if (!error)
		error = command_take_number(builder, max_key, &ret->max);
	if (!error && command_given(builder, key) && !ret->now)
		return REFUSE(builder, "invalid", MSG_VM_SIZE_ZERO, key);
	if (!error && ret->max && (!ret->now || ret->now > ret->max))
		return REFUSE(builder, "invalid", MSG_VM_SIZE_ABOVE_MOST, key, max_key);
	return error;
}

/* No node could ever start it. */
static int check_nodes(const struct hardware_change *changing, const struct amount *memory)
{
	const struct state *state = changing->builder->source->state;
	int64_t most = derived_memory_max(state, changing->vm->essence);
	uint32_t wanted = memory->max ? memory->max : memory->now;

	if (most >= 0 && wanted > most)
		return REFUSE(changing->builder, "no-capacity",
			      changing->vm->essence->page_mib ? MSG_VM_SIZE_NO_NODE_PAGES
							      : MSG_VM_SIZE_NO_NODE,
			      most);
	return 0;
}

static bool is_within(const struct amount *wanted, uint64_t max)
{
	return !wanted->now || (wanted->now <= max && (!wanted->max || wanted->max == max));
}

static uint64_t in_use(uint64_t now, uint64_t max)
{
	return now ? now : max;
}

/* A module more for a guest that has all that it may have, and slots for such. */
static bool can_plug(const struct hardware_change *changing, const struct amount *memory)
{
	return hardware_change_is_live(changing) && !memory->max &&
	       !changing->vm->pending_restart && memory->now > changing->runs->memory_mib &&
	       domain_edit_has_slot(changing->hardware, memory->now - changing->runs->memory_mib);
}

/* vCPUs that it was started with it does not give back while it runs. */
static bool needs_start(const struct hardware_change *changing, const struct amount *memory,
			const struct amount *vcpus, bool module)
{
	const Wire__Essence *runs = changing->runs;

	return (!is_within(memory, runs->memory_mib) && !module) ||
	       !is_within(vcpus, runs->vcpus) ||
	       (vcpus->now && vcpus->now < in_use(runs->vcpus_now, runs->vcpus));
}

static int set_numbers(struct hardware_change *changing, const struct amount *memory,
		       const struct amount *vcpus, bool module)
{
	char why[DOMAIN_WHY_SIZE];
	int r = 0;

	if (module)
		domain_edit_add_memory(changing->hardware,
				       memory->now - changing->runs->memory_mib);
	else if (memory->now)
		r = domain_edit_set_memory(changing->hardware, memory->max, memory->now, why,
					   sizeof(why));
	if (r == 0 && vcpus->now)
		r = domain_edit_set_vcpus(changing->hardware, vcpus->max, vcpus->now, why,
					  sizeof(why));
	return r < 0 ? REFUSE(changing->builder, "invalid", "%s", why) : 0;
}

static void say_memory(struct buf *text, uint64_t now, uint64_t max)
{
	if (now < max)
		buf_printf(text, MSG_VM_SIZE_MEMORY_OF, now, max);
	else
		buf_printf(text, MSG_VM_SIZE_MEMORY, now);
}

static void say_vcpus(struct buf *text, uint64_t now, uint64_t max)
{
	if (now < max)
		buf_printf(text, MSG_VM_SIZE_VCPUS_OF, now, max);
	else if (max == 1)
		buf_append_str(text, MSG_VM_SIZE_VCPU);
	else
		buf_printf(text, MSG_VM_SIZE_VCPUS, now);
}

/* "2048 MiB of memory and 2 of 4 vCPUs" */
static void say_size(struct buf *text, const struct amount *memory, const struct amount *vcpus)
{
	_cleanup_(buf_free) struct buf first = { 0 }, second = { 0 };

	if (memory->now)
		say_memory(&first, memory->now, memory->max);
	if (vcpus->now)
		say_vcpus(&second, vcpus->now, vcpus->max);
	if (memory->now && vcpus->now)
		buf_printf(text, MSG_VM_SIZE_BOTH, buf_str(&first), buf_str(&second));
	else
		buf_append_str(text, buf_str(memory->now ? &first : &second));
}

/* "has 2048 MiB of memory now and 4096 MiB of memory from its next start on" */
static void say_change(struct hardware_change *changing, const struct amount *memory,
		       const struct amount *vcpus)
{
	_cleanup_(buf_free) struct buf now = { 0 }, next = { 0 };
	const Wire__Essence *runs = changing->runs;
	struct amount memory_now = { 0 }, vcpus_now = { 0 };

	say_size(&next, memory, vcpus);
	if (!hardware_change_waits(changing)) {
		buf_printf(&changing->text, MSG_VM_SIZE_IS, buf_str(&next));
		return;
	}
	if (memory->now)
		memory_now =
			(struct amount){ (uint32_t)in_use(runs->memory_now_mib, runs->memory_mib),
					 (uint32_t)runs->memory_mib };
	if (vcpus->now)
		vcpus_now = (struct amount){ (uint32_t)in_use(runs->vcpus_now, runs->vcpus),
					     runs->vcpus };
	say_size(&now, &memory_now, &vcpus_now);
	buf_printf(&changing->text, MSG_VM_SIZE_NEXT, buf_str(&now), buf_str(&next));
}

static void ask_guest(const struct hardware_change *changing, const struct amount *memory,
		      const struct amount *vcpus)
{
	Wire__DomChange *how = changing_guest(changing, WIRE__DOM_CHANGE__KIND__SIZE, "");

	if (!how)
		return;
	how->memory_mib = memory->now;
	how->memory_before_mib = in_use(changing->runs->memory_now_mib, changing->runs->memory_mib);
	how->vcpus = vcpus->now;
}

int command_vm_size(struct command_builder *builder)
{
	static const char *const keys[] = { "name", "memory_mib", "memory_max_mib", "vcpus",
					    "vcpus_max", "next_start", NULL };
	_cleanup_(hardware_change_end) struct hardware_change changing;
	struct amount memory = { 0 }, vcpus = { 0 };
	int error = hardware_change_begin(builder, keys, &changing);
	bool module;

	if (!error)
		error = take_amount(builder, "memory_mib", "memory_max_mib", &memory);
	if (!error)
		error = take_amount(builder, "vcpus", "vcpus_max", &vcpus);
	if (!error && !memory.now && !vcpus.now)
		error = REFUSE(builder, "bad-request", MSG_VM_SIZE_MISSING);
	if (error)
		return error;
	error = check_nodes(&changing, &memory);
	if (error)
		return error;
	module = can_plug(&changing, &memory);
	if (hardware_change_is_live(&changing) && needs_start(&changing, &memory, &vcpus, module)) {
		changing.change->waits = true;
		module = false;
	}
	/* While it runs, what it may have stays what it is. */
	if (!memory.max)
		memory.max = hardware_change_is_live(&changing) &&
					     memory.now <= changing.runs->memory_mib
				     ? (uint32_t)changing.runs->memory_mib
				     : memory.now;
	if (!vcpus.max)
		vcpus.max = hardware_change_is_live(&changing) ? changing.runs->vcpus : vcpus.now;
	error = set_numbers(&changing, &memory, &vcpus, module);
	if (error)
		return error;
	say_change(&changing, &memory, &vcpus);
	ask_guest(&changing, &memory, &vcpus);
	return hardware_change_finish(&changing);
}
