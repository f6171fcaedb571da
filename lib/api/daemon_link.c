/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/daemon_link.h"

#include <errno.h>

#include "api/json_field.h"
#include "process/clock.h"

enum { ANSWER_MS = 10000, COMPLAIN_MS = 60000 };

static void complain(const json_t *request, const char *why)
{
	static uint64_t next_ms;

	if (clock_ms() < next_ms)
		return;
	next_ms = clock_ms() + COMPLAIN_MS;
	fprintf(stderr, "%s: %s: %s\n", program_invocation_short_name, field_text(request, "do"),
		why);
}

json_t *daemon_ask(struct daemon_link *link, json_t *request)
{
	_cleanup_(client_reply_free) struct client_reply reply = { 0 };
	int r = link->client ? 0 : client_open(link->socket, &link->client);
	json_t *data;

	if (r == 0)
		r = client_ask(link->client, request, ANSWER_MS, &reply);
	if (r < 0) {
		complain(request, strerror(-r));
		client_free(link->client);
		link->client = NULL;
	} else if (reply.error && !field_is(reply.error, "code", "stale")) {
		complain(request, field_text(reply.error, "text"));
	}
	json_decref(request);
	data = json_array_get(reply.records, 0);
	for (size_t i = 1; i < json_array_size(reply.records); i++)
		json_array_extend(data, json_array_get(reply.records, i));
	return json_is_null(data) ? NULL : json_incref(data);
}

json_t *daemon_read(struct daemon_link *link, const char *verb)
{
	return daemon_ask(link, json_pack("{s:s}", "do", verb));
}

bool daemon_commit(struct daemon_link *link, const char *body, json_t *fields)
{
	json_auto_t *verdict = daemon_ask(link, json_pack("{s:s,s:{s:o}}", "do", "command",
							  "command", body, fields));

	return verdict != NULL;
}
