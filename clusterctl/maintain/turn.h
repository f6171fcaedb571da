/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERCTL_MAINTAIN_TURN_H
#define CLUSTERCTL_MAINTAIN_TURN_H

/*
 * This node's turn in a maintenance (clusterd/core/maintain/maintenance.h). The process may die at
 * any moment, and the next one repeats the step that is on record.
 */

#include "base/buf.h"
#include "clusterctl/client/session.h"
#include "conf/conf.h"

struct turn {
	struct ctl *ctl;
	struct conf conf;
	json_t *record;		/* the answer to maintenance-turn; {}: there is no work */
	struct buf why;		/* the step has failed */
};

#define turn_name(turn) field_text((turn)->record, "name")
#define turn_order(turn) json_object_get((turn)->record, "order")
#define turn_powers_off(turn) field_true(turn_order(turn), "power_off")

/* Does steps until there is none. */
void turn_work(struct ctl *ctl);

/* Sets why, and returns false. */
bool turn_fail(struct turn *turn, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Waits a moment; false: the step is not this process's any more. */
bool turn_goes_on(struct turn *turn);
/*
 * Commits a command, and waits for a daemon and a quorum if need be. Takes the fields over. Returns
 * the verdict, or NULL with why.
 */
json_t *turn_command(struct turn *turn, const char *body, json_t *fields);
/* The same for a MaintainStep, whose key may be NULL. */
bool turn_report(struct turn *turn, const char *what, const char *key, const char *value);

/* steps.c: does the step, and returns the next one; NULL with why. */
const char *turn_do_step(struct turn *turn);

/* patch.c: a command of the order, by its key; nothing if there is none. */
bool turn_run_command(struct turn *turn, const char *key);
/* Upgrades the packages, or runs the order's own command. */
bool turn_patch(struct turn *turn);
bool turn_needs_reboot(const struct turn *turn);
/* Reboots, or powers off. True: it has booted since. Else it returns only if that does not come. */
bool turn_reboot(struct turn *turn);

#endif
