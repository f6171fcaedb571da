/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/site/peer_call.h"

#include <errno.h>

#include "api/json_field.h"
#include "backup/peer/ask.h"
#include "base/mem.h"
#include "clusterctl/site/site.h"
#include "conf/conf.h"
#include "process/clock.h"

enum { QUESTION_MS = 120000 };

bool peer_call_identity(struct peer_identity *ret, struct ctl_error *ret_error)
{
	_cleanup_(conf_free) struct conf conf = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };
	char ignored[CONF_WHY_SIZE];

	conf_of_node(&conf, ignored);
	return peer_identity_load(conf.secret_key, ret, &why) == 0 ||
	       site_refuse(ret_error, "denied",
			   "only root on a node can contact a peer on behalf of the cluster: %s",
			   buf_str(&why));
}

char *peer_call_own_key(struct ctl_error *ret_error)
{
	_cleanup_(peer_identity_wipe) struct peer_identity identity = { 0 };

	return peer_call_identity(&identity, ret_error) ? mem_strdup(identity.key) : NULL;
}

struct peer_place peer_call_place(const json_t *peer, unsigned turn,
				  const char *addresses[PEER_ADDRESSES_MAX])
{
	const json_t *list = json_object_get(peer, "addresses");
	size_t n = json_array_size(list);

	n = n < PEER_ADDRESSES_MAX ? n : PEER_ADDRESSES_MAX;
	for (size_t i = 0; i < n; i++)
		addresses[i] = json_string_value(json_array_get(list, (i + turn) % n)) ?: "";
	return (struct peer_place){ addresses, n, (uint16_t)field_number(peer, "port"),
				    field_text(peer, "key"), field_text(peer, "new_key") };
}

static bool call_peer(struct ctl *ctl, const json_t *peer, const json_t *question, bool acts,
		      unsigned turn, json_t **ret_answer, struct ctl_error *ret_error)
{
	_cleanup_(peer_identity_wipe) struct peer_identity identity = { 0 };
	const char *addresses[PEER_ADDRESSES_MAX], *name = field_text(peer, "name");
	const struct peer_place place = peer_call_place(peer, turn, addresses);
	/* The line has a deadline of its own for a peer that shows no life. */
	uint64_t timeout_ms = ctl->end_ms ? (uint64_t)clock_until(ctl->end_ms) + 1
			      : acts	  ? UINT64_MAX
					  : QUESTION_MS;
	_cleanup_(json_decrefp) json_t *answer = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	int r;

	if (!peer_call_identity(&identity, ret_error))
		return false;
	/* The daemon closes a connection that is idle for long. */
	ctl_disconnect(ctl);
	r = (acts ? peer_ask : peer_ask_any)(&identity, &place, question, timeout_ms, &answer,
					     &why);
	if (r == 0 && field_true(answer, "ok")) {
		*ret_answer = steal_ptr(answer);
		return true;
	}
	if (r == 0)
		buf_append_str(&why, field_text(answer, "text"));
	if (r == -EREMOTE || (r == 0 && !field_true(answer, "unknown")))
		return site_refuse(ret_error, "not-ready", "%s refuses: %s", name, buf_str(&why));
	return site_refuse(ret_error, "unknown-outcome", "%s does not answer: %s", name,
			   buf_str(&why));
}

bool peer_call_patiently(struct ctl *ctl, const json_t *peer, json_t *question,
			 uint64_t patience_ms, json_t **ret_answer, struct ctl_error *ret_error)
{
	_cleanup_(json_decrefp) json_t *own = question;
	const uint64_t end_ms = clock_ms() + patience_ms;

	while (!call_peer(ctl, peer, own, false, 0, ret_answer, ret_error)) {
		if (ret_error->exit != EXIT_UNKNOWN || clock_ms() >= end_ms)
			return false;
		ctl_error_free(ret_error);
		if (!site_pause(ctl, ret_error))
			return false;
	}
	return true;
}

bool peer_call(struct ctl *ctl, const json_t *peer, json_t *question, json_t **ret_answer,
	       struct ctl_error *ret_error)
{
	return peer_call_patiently(ctl, peer, question, 0, ret_answer, ret_error);
}

bool peer_call_to_act(struct ctl *ctl, const json_t *peer, json_t *question, unsigned turn,
		      json_t **ret_answer, struct ctl_error *ret_error)
{
	_cleanup_(json_decrefp) json_t *own = question;

	return call_peer(ctl, peer, own, true, turn, ret_answer, ret_error);
}

bool peer_call_about(struct ctl *ctl, const json_t *peer, const char *uuid, json_t **ret_word,
		     struct ctl_error *ret_error)
{
	_cleanup_(json_decrefp) json_t *answer = NULL;

	if (!peer_call(ctl, peer, json_pack("{s:s}", "ask", "vms"), &answer, ret_error))
		return false;
	*ret_word = json_incref(site_find(json_object_get(answer, "vms"), "uuid", uuid))
			    ?: json_object();
	return true;
}

void peer_call_failed_harmlessly(struct ctl_error *error)
{
	if (error->exit != EXIT_UNKNOWN)
		return;
	error->exit = EXIT_FAILED;
	error->code = "not-ready";
}
