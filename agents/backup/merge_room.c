/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/backup/merge_room.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "agents/vm/snapshot/layer_file.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "process/clock.h"

enum {
	LOOK_MS = 1000,
	LOOKS = 30, /* until the merge begins, the guest writes as much as in the last ones */
	SPARE_PERCENT = 5, /* of the volume, as the merge wants it */
	FLOOR_MAX = 1 << 30,
	DEVICE_MARGIN = 4, /* no spare room covers what the guest writes during that merge */
};

struct top {
	bool is_known;
	dev_t volume;
	struct layer_room below;
	uint64_t grows;	      /* the image below, by a merge that begins soon */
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

static void look_at_top(const Wire__SnapshotLayer *layer, struct top *top)
{
	struct layer_room room;
	struct stat st;
	uint64_t before;

	top->is_known = layer_file_room(layer->top, &room) == 0 && stat(layer->top, &st) == 0 &&
			layer_file_room(image_on_volume(layer), &top->below) == 0;
	if (!top->is_known)
		return;
	top->volume = st.st_dev;
	before = top->looks ? top->used[top->looks < LOOKS ? 0 : top->looks % LOOKS] : room.used;
	top->used[top->looks++ % LOOKS] = room.used;
	top->writes = room.used - least(before, room.used);
	top->grows = room.used + top->writes;
	if (layer->device) {
		top->grows = 0;
		top->writes *= DEVICE_MARGIN;
	} else if (strcmp(layer->format, "raw") == 0) {
		top->grows = least(top->grows,
				   top->below.length - least(top->below.used, top->below.length));
	}
}

/* The bytes that must be free on the volume of that one. */
static uint64_t room_needed(const struct top *tops, size_t n, const struct top *one)
{
	uint64_t grows = 0, writes = 0, percent = one->below.total / 100;

	for (size_t i = 0; i < n; i++)
		if (tops[i].is_known && tops[i].volume == one->volume) {
			grows += tops[i].grows;
			writes += tops[i].writes;
		}
	return grows + least(grows, percent * SPARE_PERCENT) + writes + least(percent, FLOOR_MAX);
}

void merge_room_watch(struct backup_work *work)
{
	const Wire__VmSnapshot *snapshot = work->order->snapshot;
	_cleanup_(freep) struct top *tops = mem_new_array(struct top, snapshot->n_layers);
	char left[TEXT_QUANTITY_SIZE], need[TEXT_QUANTITY_SIZE];

	for (;; clock_sleep(LOOK_MS)) {
		for (size_t i = 0; i < snapshot->n_layers; i++)
			look_at_top(snapshot->layers[i], &tops[i]);
		for (size_t i = 0; i < snapshot->n_layers; i++) {
			uint64_t needed = room_needed(tops, snapshot->n_layers, &tops[i]);

			if (!tops[i].is_known || tops[i].below.free > needed)
				continue;
			snprintf(work->board->room_text, sizeof(work->board->room_text),
				 "the volume of %.500s has %s left, and merging what the guest "
				 "writes during the backup needs %s: free some space there",
				 image_on_volume(snapshot->layers[i]),
				 text_format_bytes(left, tops[i].below.free),
				 text_format_bytes(need, needed));
			return;
		}
	}
}
