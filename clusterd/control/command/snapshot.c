/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Snapshots that operators take, remove, and revert to. */
#include "clusterd/control/command/private.h"

#include <string.h>

#include "base/mem.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/snapshot/new_files.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "clusterd/core/volume/stale_image.h"
#include "clusterd/runtime.h"
#include "domain/clone.h"
#include "domain/device/disk_image.h"
#include "domain/hardware.h"
#include "messages/snapshot.h"
#include "messages/snapshot_use.h"
#include "wire/limits.h"

#define ASK(x) WIRE__SNAPSHOT_ASK__WHAT__##x

static int begin_ask(struct command_builder *builder, const char *const *keys,
		     Wire__SnapshotAsk__What what, const Wire__Vm **ret_vm)
{
	Wire__SnapshotAsk *ask = wire_new(&wire__snapshot_ask__descriptor);
	const char *name = NULL;
	int error;

	builder->command->body_case = WIRE__COMMAND__BODY_SNAPSHOT_ASK;
	builder->command->snapshot_ask = ask;
	error = command_only_keys(builder, keys);
	if (!error)
		error = command_take_vm(builder, ret_vm);
	if (!error)
		error = command_need_feature(builder, FEATURE_SNAPSHOTS);
	if (!error)
		error = command_need_text(builder, "snapshot", &name);
	if (error)
		return error;
	if (strlen(name) > WIRE_NAME_MAX)
		return REFUSE(builder, "invalid", MSG_SNAPSHOT_NAME_INVALID, WIRE_NAME_MAX, name);
	ask->what = what;
	ask->digest = snapshots_digest(*ret_vm);
	ask->snapshot = wire_new(&wire__vm_snapshot__descriptor);
	wire_set(&ask->name, (*ret_vm)->name);
	wire_set(&ask->snapshot->name, name);
	return 0;
}

/* ---------------------------------------------------------------- take */

static int take_description(struct command_builder *builder, Wire__VmSnapshot *snapshot)
{
	enum { DESCRIPTION_MAX = 255 };
	const char *text = "";
	int error = command_given(builder, "description")
			    ? command_need_text(builder, "description", &text)
			    : 0;

	if (error || !*text)
		return error;
	if (strlen(text) > DESCRIPTION_MAX || !wire_text_ok(text, strlen(text), false))
		return REFUSE(builder, "invalid", MSG_SNAPSHOT_DESCRIPTION_INVALID,
			      DESCRIPTION_MAX);
	wire_set(&snapshot->description, text);
	return command_need_feature(builder, FEATURE_SNAPSHOT_USES);
}

int command_snapshot_add(struct command_builder *builder)
{
	static const char *const keys[] = { "name", "snapshot", "memory", "freeze", "description",
					    NULL };
	_cleanup_(freep) char *unfit = NULL, *image = NULL;
	bool memory = false, freeze = true;
	const Wire__Vm *vm = NULL;
	Wire__VmSnapshot *snapshot;
	char why[WHY_SIZE];
	int error = begin_ask(builder, keys, ASK(TAKE), &vm);

	snapshot = builder->command->snapshot_ask->snapshot;
	if (!error)
		error = command_take_bool(builder, "memory", &memory);
	if (!error)
		error = command_take_bool(builder, "freeze", &freeze);
	if (!error)
		error = take_description(builder, snapshot);
	if (error)
		return error;
	unfit = new_files_plan(builder->source->state, vm, false, builder->source->random,
			       snapshot);
	if (unfit)
		return REFUSE(builder, "invalid", "%s", unfit);
	image = memory ? stale_image_place(builder->source->state, vm, why, sizeof(why)) : NULL;
	if (memory && !image)
		return REFUSE(builder, "not-ready", "%s", why);
	snapshot->frozen = freeze;
	wire_set(&snapshot->image, image ? image : "");
	return 0;
}

int command_snapshot_remove(struct command_builder *builder)
{
	static const char *const keys[] = { "name", "snapshot", "forget", NULL };
	const Wire__Vm *vm = NULL;
	bool forget = false;
	int error = command_take_bool(builder, "forget", &forget);

	return error ? error : begin_ask(builder, keys, forget ? ASK(FORGET) : ASK(REMOVE), &vm);
}

/* ---------------------------------------------------------------- revert */

/* The definition of then, under today's name, with a new generation ID and on the new images. */
static int define_reverted(struct command_builder *builder, const Wire__Vm *vm, const char *old,
			   Wire__SnapshotAsk *ask)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	_cleanup_(buf_free) struct buf xml = { 0 }, canonical = { 0 };
	_cleanup_(domain_freep) struct domain *domain = NULL;
	char why[DOMAIN_WHY_SIZE], genid[DOMAIN_UUID_SIZE];
	int error;

	if (domain_edit_read(old, strlen(old), &hardware, why, sizeof(why)) < 0)
		return REFUSE(builder, "invalid", "%s", why);
	domain_edit_set_name(hardware, vm->name);
	runtime_uuid(genid);
	domain_clone_renew_genid(hardware, genid);
	for (size_t i = 0; i < ask->snapshot->n_layers; i++)
		if (!domain_disk_image_set(hardware, ask->snapshot->layers[i]->target,
					   ask->snapshot->layers[i]->top, "qcow2"))
			return REFUSE(builder, "invalid", MSG_SNAPSHOT_MISMATCH, vm->name);
	domain_edit_write(hardware, &xml);
	error = command_definition(builder, buf_str(&xml), vm, &domain);
	if (error)
		return error;
	if (strcmp(domain_uuid(domain), vm->uuid) != 0)
		return REFUSE(builder, "invalid", MSG_SNAPSHOT_MISMATCH, vm->name);
	domain_canonical(domain, &canonical);
	wire_set(&ask->xml, buf_str(&canonical));
	ask->essence = wire_dup(&domain_essence(domain)->base);
	return 0;
}

static void chain_reverted(const Wire__Vm *vm, const Wire__SnapshotLayer *layer,
			   Wire__Essence *essence)
{
	const Wire__Disk *now = snapshots_disk(vm->essence, layer->target);
	_cleanup_(wire_freep) Wire__Disk *then = now ? wire_dup(&now->base) : NULL;
	Wire__Disk *disk = snapshots_disk(essence, layer->target);

	if (!then || !disk)
		return;
	snapshots_disk_cut(then, layer);
	snapshots_disk_push(then, layer->top);
	record_texts(&disk->n_chain, &disk->chain, then->chain, then->n_chain);
}

int command_snapshot_revert(struct command_builder *builder)
{
	static const char *const keys[] = { "name", "snapshot", "xml", "start", "cold", "check",
					    NULL };
	const Wire__VmSnapshot *snapshot;
	bool start = false, cold = false, check = false;
	const Wire__Vm *vm = NULL;
	const char *xml = NULL;
	int error = begin_ask(builder, keys, ASK(REVERT), &vm);
	Wire__SnapshotAsk *ask = builder->command->snapshot_ask;

	if (!error)
		error = command_take_bool(builder, "start", &start);
	if (!error)
		error = command_take_bool(builder, "cold", &cold);
	if (!error)
		error = command_take_bool(builder, "check", &check);
	if (!error)
		error = command_need_text(builder, "xml", &xml);
	if (error)
		return error;
	snapshot = snapshots_named(vm, ask->snapshot->name);
	if (!snapshot)
		return REFUSE(builder, "no-such", MSG_SNAPSHOT_NO_SUCH, vm->name,
			      ask->snapshot->name, vm->name);
	ask->start = start;
	ask->cold = cold;
	ask->check = check;
	wire_free(ask->snapshot);
	ask->snapshot = wire_dup(&snapshot->base);
	wire_free(steal_ptr(ask->snapshot->needs));
	for (size_t i = 0; i < snapshot->n_layers; i++)
		new_files_name(snapshot->layers[i], builder->source->random, "qcow2",
			       &ask->snapshot->layers[i]->top);
	builder->has_memory = *snapshot->image && !cold;
	error = define_reverted(builder, vm, xml, ask);
	for (size_t i = 0; !error && i < snapshot->n_layers; i++)
		chain_reverted(vm, ask->snapshot->layers[i], ask->essence);
	return error;
}
