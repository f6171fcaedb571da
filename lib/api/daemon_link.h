/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The questions of an agent that is a client of the control socket. */
#ifndef API_DAEMON_LINK_H
#define API_DAEMON_LINK_H

#include "api/connection.h"

struct daemon_link {
	const char *socket;
	struct client *client; /* NULL: it connects with the next question */
};

/* The data of the answer, arrays joined; NULL for null and for failures. Takes the request over. */
json_t *daemon_ask(struct daemon_link *link, json_t *request);
json_t *daemon_read(struct daemon_link *link, const char *verb);
/* Whether the command is known to be committed. Takes the fields over. */
bool daemon_commit(struct daemon_link *link, const char *body, json_t *fields);

#endif
