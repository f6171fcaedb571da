/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef FRONTENDS_SCREEN_LINE_H
#define FRONTENDS_SCREEN_LINE_H

/*
 * The line on which a screen crosses from its node to another: TLS, with the certificates that the
 * nodes have for libvirt. The caller sends {"uuid"}, and gets a line of api/stream.h, each as one
 * record of TLS; then VNC follows.
 */

#include <gnutls/gnutls.h>

#include "api/stream.h"

enum { SCREEN_PORT = 16525 };

#define SCREEN_CA "/etc/pki/CA/cacert.pem"

struct screen_line {
	gnutls_certificate_credentials_t credentials;
	gnutls_session_t session;
	struct stream_end end;
};

/* Both return NULL, or a static text that says why not. The line starts as { 0 }. */
const char *screen_line_call(struct screen_line *line, const char *address);
const char *screen_line_accept(struct screen_line *line, int fd);
void screen_line_close(struct screen_line *line);

/* Whether the caller's certificate is one for that address or name. */
bool screen_line_is_from(const struct screen_line *line, const char *host);
bool screen_line_send(struct screen_line *line, const json_t *json);
/* NULL: nothing came in time. */
json_t *screen_line_receive(struct screen_line *line);

#endif
