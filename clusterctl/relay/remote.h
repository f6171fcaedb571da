/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERCTL_RELAY_REMOTE_H
#define CLUSTERCTL_RELAY_REMOTE_H

/*
 * Commands that are run for somebody else: by the verb "run" of a relay. The daemon judges each of
 * their requests. But a command also acts by itself, as the relay's user, who may be root; so a
 * command is for administrators unless its row in the table of commands names another role.
 */

#include "api/role.h"
#include "clusterctl/client/session.h"

/* In the environment of such a command. */
#define REMOTE_VARIABLE "CLUSTERD_REMOTE"

/* False: it needs a terminal, or a person at the machine. */
bool remote_is_possible(const struct cli_command *command);
enum role remote_role(const struct cli_command *command, bool is_plan);
/* The command that the first words of {"args"} name; NULL: none. */
const struct cli_command *remote_command(const struct cli *cli, const json_t *request);

/* The right for its VM that allows the call in place of a role; VM_RIGHT_NONE: none does. */
enum vm_right remote_right(const struct cli_call *call);

/* For the command's own process, after it has parsed its words. */
bool remote_allows(struct ctl *ctl, const struct cli_call *call, struct ctl_error *ret_error);

/*
 * Carries out {"args", "input"} as this user, and returns a line of api/stream.h. outlasts: it is
 * not ended with this process.
 */
json_t *remote_run(const json_t *request, bool outlasts);
/* Once before that, and before any thread. login: for all connections; NULL: none. Taken. */
void remote_prepare(const char *socket, json_t *login);

/* Turns a line of remote_run() into an error, if it is one. warns: its warnings are repeated. */
bool remote_has_succeeded(const json_t *line, bool warns, struct ctl_error *ret_error);

#endif
