/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef FRONTENDS_SCREEN_GUEST_H
#define FRONTENDS_SCREEN_GUEST_H

/* A guest's screen, from libvirt. Both return a line of api/stream.h. */

#include <jansson.h>

/* A connection to its VNC server, which asks for no password. Only on the guest's own node. */
json_t *screen_open(const char *uri, const char *uuid, int *ret_fd);
/* {"type", "base64"}, from any node. */
json_t *screen_picture(const char *uri, const char *uuid);

#endif
