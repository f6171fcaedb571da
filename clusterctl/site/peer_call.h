/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Peer call: a question to another site, with this cluster's key. peer answer replies. */
#ifndef CLUSTERCTL_SITE_PEER_CALL_H
#define CLUSTERCTL_SITE_PEER_CALL_H

#include "backup/peer/connect.h"
#include "clusterctl/client/session.h"

bool peer_call_identity(struct peer_identity *ret, struct ctl_error *ret_error);
/* peer: as the daemon lists it. The addresses begin with the one whose turn it is. */
struct peer_place peer_call_place(const json_t *peer, unsigned turn,
				  const char *addresses[PEER_ADDRESSES_MAX]);

/* The hash of this cluster's public key, for the caller to free; NULL with an error. */
char *peer_call_own_key(struct ctl_error *ret_error);

/*
 * peer: as the daemon lists it. Takes the question over. The exit of the error is EXIT_UNKNOWN if
 * there was no answer, and EXIT_FAILED for a refusal.
 */
bool peer_call(struct ctl *ctl, const json_t *peer, json_t *question, json_t **ret_answer,
	       struct ctl_error *ret_error);
/* The same, again and again for that long while there is no answer. */
bool peer_call_patiently(struct ctl *ctl, const json_t *peer, json_t *question,
			 uint64_t patience_ms, json_t **ret_answer, struct ctl_error *ret_error);

/*
 * The same for a question that changes something, and may take hours. It goes to one node, and
 * each turn prefers another.
 */
bool peer_call_to_act(struct ctl *ctl, const json_t *peer, json_t *question, unsigned turn,
		      json_t **ret_answer, struct ctl_error *ret_error);
/* Makes a plain failure of a missing answer, where that leaves nothing open. */
void peer_call_failed_harmlessly(struct ctl_error *error);

/* The peer's word on a VM, with `there` and `term`; an empty object if it does not have the VM. */
bool peer_call_about(struct ctl *ctl, const json_t *peer, const char *uuid, json_t **ret_word,
		     struct ctl_error *ret_error);

#endif
