/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/peer/serve_connection.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "backup/point.h"
#include "base/mem.h"
#include "process/clock.h"

/* Transfers may hang in the store, and must leave seats for questions. */
enum { VISITS_MAX = 48, STORE_VISITS_MAX = 32, MINUTE_MS = 60 * 1000 };

static const struct {
	const char *ask;
	uint64_t timeout_ms;
} passed_on[] = {
	{ "vms", MINUTE_MS },
	{ "check", 10 * MINUTE_MS },
	{ "take", 48 * 60 * MINUTE_MS },
};

void peer_visit_log(const struct peer_visit *visit, const char *event, const char *text)
{
	_cleanup_(freep) char *clean = backup_text_harmless(text);

	fprintf(stderr, "peer name=%s %s: %s\n", visit->partner->name, event, clean);
}

static void on_moved(void *context, uint64_t bytes)
{
	((struct peer_seat *)context)->moved_ms = clock_ms();
}

static void on_working(void *context, uint64_t bytes)
{
	struct peer_visit *visit = context;

	on_moved(visit->seat, 0);
	peer_line_alive(visit->line);
}

static size_t count_visits(const struct peer_visit *visit, bool only_store)
{
	size_t n = 0;

	for (size_t i = 0; i < PEER_SEATS; i++)
		n += visit->seats[i].holder == visit->seat->holder &&
		     (!only_store || visit->seats[i].uses_store);
	return n;
}

static bool welcome(struct peer_visit *visit)
{
	const struct peer_site *site = visit->site;
	_cleanup_(json_decrefp) json_t *answer = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	unsigned stranger = PEER_SEAT_STRANGER, i = 0;

	while (i < site->n_partners && !peer_key_matches(visit->line->key, site->partners[i].key,
							 site->partners[i].new_key))
		i++;
	if (i == site->n_partners) {
		answer = peer_refusal(site->handler ? "the peer does not know this cluster: run "
						      "clusterctl peer token here, then run the "
						      "printed command on the peer"
						    : "the vault does not accept this cluster: run "
						      "clusterd-vault setup --accept there or, "
						      "after a rekey, see clusterctl cluster rekey "
						      "--status");
		json_object_set_new(answer, "stranger", json_true());
	} else if (!atomic_compare_exchange_strong(&visit->seat->holder, &stranger,
						   PEER_SEAT_PARTNER + i)) {
		return false;
	} else if (count_visits(visit, false) > VISITS_MAX) {
		answer = peer_refusal("the peer has too many connections from this cluster");
	} else {
		visit->partner = &site->partners[i];
		answer = json_pack("{sb si}", "ok", true, "protocol", PEER_PROTOCOL);
	}
	return peer_line_say(visit->line, answer, &why) == 0 && visit->partner;
}

static int use_store(struct peer_visit *visit, struct buf *why)
{
	visit->seat->uses_store = true;
	if (count_visits(visit, true) > STORE_VISITS_MAX)
		return backup_fail(why, -EBUSY,
				   "the peer is already handling %d transfers from this cluster",
				   STORE_VISITS_MAX);
	return 0;
}

static int answer_question(struct peer_visit *visit, json_t *question, struct buf *why)
{
	const char *ask = json_string_value(json_object_get(question, "ask")) ?: "";
	_cleanup_(json_decrefp) json_t *answer = NULL;

	if (strcmp(ask, "offer") == 0)
		return use_store(visit, why) ?: peer_receive_point(visit, question, why);
	if (strcmp(ask, "records") == 0)
		return use_store(visit, why) ?: peer_receive_records(visit, question, why);
	if (visit->site->may_restore && strcmp(ask, "points") == 0)
		return use_store(visit, why) ?: peer_give_list(visit, question, why);
	if (visit->site->may_restore && strcmp(ask, "fetch") == 0)
		return use_store(visit, why) ?: peer_give_point(visit, question, why);
	if (!visit->site->handler && strcmp(ask, "vms") == 0)
		answer = json_pack("{sb s[]}", "ok", true, "vms");
	for (size_t i = 0; visit->site->handler && i < ARRAY_SIZE(passed_on); i++)
		if (strcmp(ask, passed_on[i].ask) == 0)
			answer = peer_handler_ask(visit, question, passed_on[i].timeout_ms);
	if (!answer)
		return backup_fail(why, -EOPNOTSUPP, "%s",
				   visit->site->handler ? "the peer does not support this request"
							: "the peer is a vault, and only accepts "
							  "backups");
	/* No refusal may follow: the handler has acted, whatever becomes of its answer. */
	peer_line_say(visit->line, answer, why);
	return 0;
}

void peer_visit_serve(const struct peer_site *site, struct peer_seat *seats, struct peer_seat *seat,
		      int fd)
{
	struct peer_visit visit = { site, NULL, seats, seat, NULL, { on_working, &visit } };
	const struct backup_progress moved = { on_moved, seat };
	_cleanup_(json_decrefp) json_t *question = NULL, *refusal = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };

	if (peer_line_open(fd, site->identity, true, clock_ms() + PEER_HANDSHAKE_MS, &visit.line,
			   &why) < 0)
		return;
	visit.line->moved = &moved;
	if (welcome(&visit)) {
		visit.line->end_ms = clock_ms() + PEER_PATIENCE_MS;
		peer_line_hear(visit.line, &question, &why);
		visit.line->end_ms = 0;
	}
	if (question && answer_question(&visit, question, &why) < 0) {
		peer_visit_log(&visit, "failed", buf_str(&why));
		refusal = peer_refusal(buf_str(&why));
		peer_line_say(visit.line, refusal, &why);
	}
	peer_line_linger(visit.line);
	peer_line_free(visit.line);
}
