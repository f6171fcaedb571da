/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/keys/rekey.h"

const Wire__Rekey *rekey_of(const struct state *state)
{
	const Wire__Setting *record = state_get(state, WIRE__TABLE__TABLE_SETTING, REKEY_RECORD);

	return record ? record->rekey : NULL;
}

bool rekey_is_running(const struct state *state)
{
	const Wire__Rekey *rekey = rekey_of(state);

	return rekey && rekey->step != REKEY_STEP(REFUSED) && rekey->step != REKEY_STEP(DONE);
}

/* It begins a step early, so that a reload that was already ordered has ended. */
bool rekey_holds_corosync(const struct state *state)
{
	return rekey_is_running(state) && rekey_of(state)->step >= REKEY_STEP(USE);
}

bool rekey_may_hide(const struct state *state, uint64_t node)
{
	return rekey_is_running(state) && rekey_of(state)->step >= REKEY_STEP(RESEAL) &&
	       rekey_member(rekey_of(state), node);
}

Wire__Rekey__Member *rekey_member(const Wire__Rekey *rekey, uint64_t node)
{
	for (size_t i = 0; i < rekey->n_members; i++)
		if (rekey->members[i]->node == node && !rekey->members[i]->left_out)
			return rekey->members[i];
	return NULL;
}

bool rekey_gives_up(const Wire__Node *node)
{
	return !node || node->replaced ||
	       (node->state != WIRE__NODE__STATE__UP && (node->gone || *node->leaving));
}

const Wire__Node *rekey_outsider(const struct state *state, const Wire__Rekey *rekey)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (!rekey_gives_up(node) && !rekey_member(rekey, node->id))
			return node;
	}
	return NULL;
}
