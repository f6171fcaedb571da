/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The facts of a record are the values in it that a user chooses, as text under the keys that users
 * type. Apply compares them (changes.h), so another fact needs a feature level.
 */
#ifndef CLUSTERD_CORE_AUDIT_FACTS_H
#define CLUSTERD_CORE_AUDIT_FACTS_H

#include "clusterd/core/state/state.h"

struct audit_fact {
	char *object, *key, *value;
	bool is_default;
	bool is_secret;		/* the value serves only to compare */
};

struct audit_facts {
	struct audit_fact *items;
	size_t n;
};

bool audit_table_has_facts(uint32_t table, uint64_t id);
/* Adds the facts of the record with that id, which is NULL if there is none. */
void audit_facts_add(const struct state *state, uint32_t table, uint64_t id, const void *record,
		     struct audit_facts *facts);
void audit_facts_free(struct audit_facts *facts);

#endif
