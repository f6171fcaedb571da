/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The key clone_of of vm-add: the source of a clone, and the backing files of a linked one. */
#ifndef CLUSTERD_CONTROL_COMMAND_CLONE_H
#define CLUSTERD_CONTROL_COMMAND_CLONE_H

#include "clusterd/control/command/private.h"

/* Sets add->origin, and the settings that the request leaves to the source. */
int command_take_origin(struct command_builder *builder, Wire__VmAdd *add);
int command_take_chains(struct command_builder *builder, Wire__Essence *essence);

#endif
