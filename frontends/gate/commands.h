/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Commands of clusterctl as paths, by what its verb `describe` says of them. */
#ifndef FRONTENDS_GATE_COMMANDS_H
#define FRONTENDS_GATE_COMMANDS_H

#include "frontends/gate/call.h"

/* The data of `describe`, borrowed and never to be changed. NULL has set the error. */
const json_t *gate_commands_describe(struct call *call);

/* A key of a command, or NULL. Its "field" is the daemon's name, which may be an older one. */
const json_t *gate_command_key(const json_t *described, const char *words, const char *key);
/* "vm/start", for the caller to free. */
char *gate_command_path(const json_t *command);
/* A new array of the options that a client may give. */
json_t *gate_command_options(const json_t *command);
/* The command line for the body of the call. NULL has set the error. */
json_t *gate_command_line(struct call *call, const json_t *command);

#endif
