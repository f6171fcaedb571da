/* SPDX-License-Identifier: GPL-2.0-or-later */
/* HTTPS by libmicrohttpd, with a thread for each connection. */
#ifndef FRONTENDS_GATE_HTTP_H
#define FRONTENDS_GATE_HTTP_H

struct gate_http {
	int listener;
	const char *certificate, *key; /* in PEM */
	const char *socket;            /* of the daemon */
};

/* Serves until the process ends; http must live as long. */
int gate_http_start(struct gate_http *http);

#endif
