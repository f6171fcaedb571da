/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Files of saved memory that no VM needs any more: put on record, and gone from it. */
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/volume/stale_image.h"
#include "messages/volume.h"
#include "wire/limits.h"
#include "wire/message.h"

static void image_list_remove(Wire__Volume *volume, size_t at)
{
	wire_free(volume->leftovers[at]);
	volume->n_leftovers--;
	memmove(&volume->leftovers[at], &volume->leftovers[at + 1],
		(volume->n_leftovers - at) * sizeof(volume->leftovers[0]));
}

/* ------------------------------------------------------------------ on record */

static void tell_forgotten(struct apply *apply, const char *path, const char *why)
{
	apply_event(apply, WIRE__EVENT__SEVERITY__WARNING, 0, "storage", MSG_VOLUME_IMAGE_FORGOTTEN,
		    why, path);
}

static void forget_oldest_image(struct apply *apply, Wire__Volume *volume)
{
	_cleanup_(freep) char *path = stale_image_path(volume, volume->leftovers[0]->name);

	tell_forgotten(apply, path, MSG_VOLUME_IMAGE_TOO_MANY);
	image_list_remove(volume, 0);
}

static void image_list_add(struct apply *apply, Wire__Volume *volume, const char *name)
{
	Wire__Leftover *leftover = wire_new(&wire__leftover__descriptor);

	if (volume->n_leftovers >= wire_list_max(&wire__volume__descriptor, "leftovers"))
		forget_oldest_image(apply, volume);
	wire_set(&leftover->name, name);
	volume->leftovers =
		mem_resize(volume->leftovers, volume->n_leftovers + 1, sizeof(*volume->leftovers));
	volume->leftovers[volume->n_leftovers++] = leftover;
}

void apply_image_stale(struct apply *apply, const char *image)
{
	const char *name;
	const Wire__Volume *volume = stale_image_volume(apply->state, image, &name);

	if (volume && *name && strlen(name) <= WIRE_NAME_MAX) {
		Wire__Volume *copy = apply_edit_volume(apply, volume->id);

		image_list_add(apply, copy, name);
		apply_put(apply, copy);
	} else if (image[0]) {
		tell_forgotten(apply, image, MSG_VOLUME_IMAGE_NO_VOLUME);
	}
}

void apply_image_unused(struct apply *apply, Wire__Vm *vm)
{
	apply_image_stale(apply, vm->image);
	record_text(&vm->image, "");
}

void apply_stale_images_forget(struct apply *apply, const Wire__Volume *volume)
{
	for (size_t i = 0; i < volume->n_leftovers; i++) {
		_cleanup_(freep) char *path = stale_image_path(volume, volume->leftovers[i]->name);

		tell_forgotten(apply, path, MSG_VOLUME_IMAGE_VOLUME_REMOVED);
	}
}

/* ------------------------------------------------------------------ the nodes' reports */

static void note_absent(Wire__Leftover *leftover, uint32_t node)
{
	leftover->absent |= vm_phase_bit(node);
	leftover->failed &= ~vm_phase_bit(node);
}

static void note_failed(struct apply *apply, const Wire__Volume *volume, Wire__Leftover *leftover)
{
	uint32_t node = apply->command->node;
	_cleanup_(freep) char *path = stale_image_path(volume, leftover->name);

	leftover->failed |= vm_phase_bit(node);
	leftover->absent &= ~vm_phase_bit(node);
	if (leftover->failures++ == 0)
		apply_event(apply, WIRE__EVENT__SEVERITY__WARNING, 0, "storage",
			    MSG_VOLUME_IMAGE_NOT_REMOVED, path, node_name(apply->state, node),
			    apply->command->leftover_report->text);
}

/* True: it is gone. */
static bool note_image_report(struct apply *apply, const Wire__Volume *volume,
			      Wire__Leftover *leftover)
{
	switch (apply->command->leftover_report->what) {
	case WIRE__LEFTOVER_REPORT__WHAT__REMOVED:
		return true;
	case WIRE__LEFTOVER_REPORT__WHAT__ABSENT:
		note_absent(leftover, apply->command->node);
		return stale_image_is_gone(stale_image_nodes(apply->state, volume), leftover);
	default:
		note_failed(apply, volume, leftover);
		return false;
	}
}

/* Where it stands in the list; its end if it is not there. */
static size_t image_list_find(const Wire__Volume *volume, const char *name)
{
	size_t at = 0;

	while (at < volume->n_leftovers && strcmp(volume->leftovers[at]->name, name) != 0)
		at++;
	return at;
}

void apply_leftover_report(struct apply *apply)
{
	const Wire__LeftoverReport *report = apply->command->leftover_report;
	const Wire__Node *node = state_node(apply->state, apply->command->node);
	const Wire__Volume *volume =
		state_get(apply->state, WIRE__TABLE__TABLE_VOLUME, report->volume);
	size_t at = volume ? image_list_find(volume, report->name) : 0;
	Wire__Volume *copy;

	if (!node || node->boot_id != apply->command->boot_id ||
	    node->state != WIRE__NODE__STATE__UP || !volume || at == volume->n_leftovers) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_VOLUME_IMAGE_REPORT_STALE);
		return;
	}
	copy = apply_edit_volume(apply, volume->id);
	if (note_image_report(apply, copy, copy->leftovers[at]))
		image_list_remove(copy, at);
	apply_put(apply, copy);
}
