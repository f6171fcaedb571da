/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_COMMAND_HARDWARE_H
#define CLUSTERD_CONTROL_COMMAND_HARDWARE_H

/*
 * Builds a command from a request about the hardware of a VM. If the VM runs, its guest is changed
 * as well, if it can be; what needs a start waits for the next one. Only for command_*.c.
 */

#include "clusterd/control/command/private.h"
#include "domain/definition.h"
#include "domain/edit.h"

struct hardware_change {
	struct command_builder *builder;
	const Wire__Vm *vm;
	const Wire__Essence *runs;	/* as what it runs; NULL: it is off */
	struct hardware *hardware;	/* its definition, to be changed */
	Wire__VmChange *change;		/* owned by the command */
	struct buf text;		/* what will be so: "has the disk vdb" */
};

/* Takes "name" and "next_start"; keys: all that there may be. */
int hardware_change_begin(struct command_builder *builder, const char *const *keys,
			  struct hardware_change *ret);
void hardware_change_end(struct hardware_change *changing);

/* The VM runs and is changed now. */
bool hardware_change_is_live(const struct hardware_change *changing);
/* The VM runs, and is changed at its next start. */
bool hardware_change_waits(const struct hardware_change *changing);

/* The change to the running guest, for the caller to fill in; NULL: it is not live. */
Wire__DomChange *changing_guest(const struct hardware_change *changing, hardware_kind kind,
				const char *device);
/* The definition becomes what it is to be, as the cluster keeps it, if it takes it. */
int hardware_change_finish(struct hardware_change *changing);
/* The same; and a running guest gets the device as the new definition has it, or loses it. */
int hardware_change_plug(struct hardware_change *changing, hardware_kind kind, const char *device);
int hardware_change_unplug(struct hardware_change *changing, hardware_kind kind,
			   const char *device);

/* Adds to the settings that the device of a running guest gets. */
void hardware_order_setting(Wire__DomChange *how, const char *key, const char *value);

/*
 * Completes the order for a new or changed card from the definition, which it may spoil. keys: the
 * names of the settings that change.
 */
void hardware_order_card(struct hardware_change *changing, Wire__DomChange *how,
			 const json_t *keys);

#endif
