/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node's work in each step of a rekey (README.md). Each can be done again after a crash. */
#ifndef AGENTS_KEYS_STEPS_H
#define AGENTS_KEYS_STEPS_H

#include "agents/keys/stage.h"

#include <stdbool.h>
#include "wire/schema.pb-c.h"

#define STEP(x) WIRE__REKEY__STEP__##x

struct rekey_work {
	const char *secret_key; /* its path */
	json_t *view;		/* the daemon's answer to the verb rekey */
	json_t *stage;		/* NULL: there is none */
	json_t *report;		/* a RekeyReport, to which a step adds */
};

int steps_run(struct rekey_work *work, Wire__Rekey__Step step, struct buf *why);
/* Does the rest for a node that the rekey has ended without, and that is back all the same. */
int steps_catch_up(struct rekey_work *work, struct buf *why);

/* Whether the stage is that of the rekey in the view. */
bool steps_stage_fits(const struct rekey_work *work);

#endif
