/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The filter between Cockpit's web server and the bridge of a confined user. A browser can ask a
 * bridge for any program, file or connection; only what the cluster's page asks for gets through.
 *
 * Each control message is built anew from the keys that are known here. So neither a new option
 * of Cockpit nor a text that its parser reads differently can reach the bridge.
 */
#ifndef FRONTENDS_SHELL_CHANNELS_H
#define FRONTENDS_SHELL_CHANNELS_H

#include <jansson.h>
#include <stdio.h>

enum { CHANNELS_FRAME_MAX = 16 << 20 };

/* Returns the control message that the bridge gets in place of this one, or NULL for none. */
json_t *channels_filter(const json_t *message);

/*
 * Passes frames on until the input ends. Returns -EBADMSG for a malformed frame, -EMSGSIZE for one
 * above CHANNELS_FRAME_MAX, and -EPIPE if the bridge is gone.
 */
int channels_pass(FILE *from_server, FILE *to_bridge);

#endif
