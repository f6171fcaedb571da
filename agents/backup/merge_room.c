/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/backup/merge_room.h"

#include <stdio.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "image/merge_space.h"
#include "process/clock.h"

enum {
	LOOK_MS = 1000,
	LOOKS = 30, /* until the merge begins, the guest writes as much as in the last ones */
	FLOOR_MAX = 1 << 30,
	DEVICE_MARGIN = 4, /* no spare room covers what the guest writes during that merge */
};

struct top {
	bool is_known;
	uint64_t reusable;    /* of the image below; 0 until space is short */
	struct merge_space space;
	uint64_t merged;      /* by a merge that begins soon */
	uint64_t writes;      /* the guest, until then */
	uint64_t used[LOOKS]; /* a ring */
	size_t looks;
};

static uint64_t least(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* A device has all its room, so only the volume of its top can run out. */
static const char *image_on_volume(const Wire__SnapshotLayer *layer)
{
	return layer->device ? layer->top : layer->below;
}

static struct merge_images images_of(const Wire__SnapshotLayer *layer)
{
	return (struct merge_images){ layer->top, layer->below, layer->format, layer->device };
}

static void look_at_top(const Wire__SnapshotLayer *layer, struct top *top)
{
	const struct merge_images images = images_of(layer);
	uint64_t used, before;

	top->is_known = merge_space_measure(&images, &top->space) == 0;
	if (!top->is_known)
		return;
	used = top->space.top_used;
	before = top->looks ? top->used[top->looks < LOOKS ? 0 : top->looks % LOOKS] : used;
	top->used[top->looks++ % LOOKS] = used;
	top->writes = used - least(before, used);
	top->merged = used + top->writes;
	if (layer->device)
		top->writes *= DEVICE_MARGIN;
}

/* The bytes that must be free on the volume of that one. */
static uint64_t room_needed(const struct top *tops, size_t n, const struct top *one)
{
	uint64_t grows = 0, writes = 0, total = one->space.total;

	for (size_t i = 0; i < n; i++)
		if (tops[i].is_known && tops[i].space.volume == one->space.volume) {
			grows += merge_space_growth(&tops[i].space, tops[i].merged,
						    tops[i].reusable);
			writes += tops[i].writes;
		}
	return merge_space_needed(grows, total) + writes + least(total / 100, FLOOR_MAX);
}

/* Once is enough, because the images below are frozen. */
static void look_below(const Wire__VmSnapshot *snapshot, struct top *tops)
{
	for (size_t i = 0; i < snapshot->n_layers; i++) {
		const struct merge_images images = images_of(snapshot->layers[i]);

		tops[i].reusable = merge_space_reusable(&images);
	}
}

void merge_room_watch(struct backup_work *work)
{
	const Wire__VmSnapshot *snapshot = work->order->snapshot;
	_cleanup_(freep) struct top *tops = mem_new_array(struct top, snapshot->n_layers);
	char left[TEXT_QUANTITY_SIZE], need[TEXT_QUANTITY_SIZE];
	bool has_looked_below = false;

	for (;; clock_sleep(LOOK_MS)) {
		for (size_t i = 0; i < snapshot->n_layers; i++)
			look_at_top(snapshot->layers[i], &tops[i]);
		for (size_t i = 0; i < snapshot->n_layers; i++) {
			uint64_t needed = room_needed(tops, snapshot->n_layers, &tops[i]);

			if (tops[i].is_known && tops[i].space.free <= needed && !has_looked_below) {
				look_below(snapshot, tops);
				has_looked_below = true;
				needed = room_needed(tops, snapshot->n_layers, &tops[i]);
			}
			if (!tops[i].is_known || tops[i].space.free > needed)
				continue;
			snprintf(work->board->room_text, sizeof(work->board->room_text),
				 "the volume of %.500s has %s free, but merging the guest's writes "
				 "after the backup needs %s: free up space there",
				 image_on_volume(snapshot->layers[i]),
				 text_format_bytes(left, tops[i].space.free),
				 text_format_bytes(need, needed));
			return;
		}
	}
}
