/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERCTL_SOAK_WITNESS_H
#define CLUSTERCTL_SOAK_WITNESS_H

/*
 * Witness: judges the reports of one writing guest (guest.h). It remembers what the storage has
 * acknowledged, which a guest that has lost its power cannot know. Pure.
 */

#include <stdbool.h>
#include <stdint.h>

/* As the guest sends it after each write. Any one may be missed. */
struct soak_report {
	uint32_t key;	/* of the guest; only its disk and the command have it */
	uint32_t boot;	/* differs with each boot */
	uint32_t found;	/* the highest step on the disk at that boot */
	uint32_t step;	/* the last one that is written */
	uint32_t wrong;	/* blocks that were not as written, since that boot */
	uint32_t sum;	/* of the others */
};

struct witness {
	struct soak_report last, former;	/* the highest of this boot, and the one before */
	uint64_t recent;			/* bit N: last.step - N was reported */
	uint64_t boots, writes, lost;
	bool ran_twice;
	uint64_t heard_ms, silence_ms;		/* the longest; its reader clears it */
};

/* Shifts a byte into the window; true if that then holds a whole report. */
bool witness_frame(struct soak_report *window, uint8_t byte);
void witness_hear(struct witness *witness, const struct soak_report *report, uint64_t now_ms);

#endif
