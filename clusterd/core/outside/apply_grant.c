/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Roles are granted and revoked (outside.h). clusterd/control/access.h says what they allow. */
#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/outside/outside.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/vm/identity.h"
#include "messages/access.h"
#include "messages/outside.h"
#include "wire/grantee.h"
#include "wire/json.h"
#include "wire/limits.h"
#include "wire/message.h"

#define REFUSED(code, ...) (apply_refuse(apply, WIRE__VERDICT__CODE__##code, __VA_ARGS__), false)
#define ROLE(x) WIRE__GRANT__ROLE__##x

enum { ROLE_WORD_SIZE = 20 };

static const char *word_of(const Wire__Grant *grant, char ret[ROLE_WORD_SIZE])
{
	return wire_enum_word(&wire__grant__role__descriptor, (int)grant->role, ret,
			      ROLE_WORD_SIZE);
}

/* For free(). */
static char *scope_of(const Wire__Grant *grant)
{
	return *grant->tag ? mem_printf(MSG_ACCESS_FOR_TAG, grant->tag)
			   : mem_strdup(MSG_ACCESS_FOR_ALL);
}

static int compare(const Wire__Grant *a, const Wire__Grant *b)
{
	return strcmp(a->who, b->who) ?: strcmp(a->tag, b->tag);
}

static void store(struct apply *apply, Wire__Grant **list, size_t n)
{
	Wire__Setting record = WIRE__SETTING__INIT;
	Wire__Grants grants = WIRE__GRANTS__INIT;
	_cleanup_(wire_freep) Wire__Setting *copy = NULL;

	grants.grants = list;
	grants.n_grants = n;
	grants.changed = apply->index;
	record.id = OUTSIDE_GRANTS;
	record.grants = &grants;
	/* The list points into the record that is to be replaced. */
	copy = wire_dup(&record.base);
	apply_put(apply, copy);
}

static bool tag_is_valid(const char *tag)
{
	_cleanup_(buf_free) struct buf tags = { 0 };

	return !strchr(tag, ',') && identity_change_tags("", tag, &tags) &&
	       strcmp(buf_str(&tags), tag) == 0;
}

static bool grant_is_valid(struct apply *apply, const Wire__Grant *grant)
{
	const char *key = grantee_name(grant->who, "key:");
	char word[ROLE_WORD_SIZE];

	if (grant->role < ROLE(READER) || grant->role > ROLE(OWNER))
		return REFUSED(INVALID, MSG_ACCESS_ROLE_INVALID);
	if (key && outside_key_place(apply->state, key) < 0)
		return REFUSED(NO_SUCH, MSG_KEY_NO_SUCH, key);
	if (*grant->tag && grant->role != ROLE(OWNER) && grant->role != ROLE(OPERATOR))
		return REFUSED(INVALID, MSG_ACCESS_ROLE_HAS_NO_SCOPE, word_of(grant, word));
	return !*grant->tag || tag_is_valid(grant->tag) ||
	       REFUSED(INVALID, MSG_ACCESS_TAG_INVALID, grant->tag);
}

static void warn_of_unused_tag(struct apply *apply, const char *tag)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);

		if (text_list_has(vm->tags, tag))
			return;
	}
	record_linef(apply->warning, sizeof(apply->warning), MSG_ACCESS_TAG_UNUSED, tag, tag);
}

static void add_grant(struct apply *apply, Wire__Grant grant)
{
	const Wire__Grants *old = outside_grants(apply->state);
	_cleanup_(freep) char *scope = scope_of(&grant);
	char word[ROLE_WORD_SIZE], former[ROLE_WORD_SIZE];
	Wire__Grant *list[WIRE_GRANTS_MAX];
	const Wire__Grant *same = NULL;
	size_t at = 0, n;

	while (at < old->n_grants && compare(old->grants[at], &grant) < 0)
		at++;
	if (at < old->n_grants && compare(old->grants[at], &grant) == 0)
		same = old->grants[at];
	if (!same && old->n_grants >= WIRE_GRANTS_MAX)
		return apply_refuse(apply, WIRE__VERDICT__CODE__LIMIT, MSG_ACCESS_TOO_MANY,
				    WIRE_GRANTS_MAX);
	record_linef(apply->text, sizeof(apply->text), MSG_ACCESS_HAS, grant.who,
		     word_of(&grant, word), scope);
	if (*grant.tag)
		warn_of_unused_tag(apply, grant.tag);
	if (same && same->role == grant.role)
		return;
	if (same)
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster", MSG_ACCESS_CHANGED,
			    apply->command->who, grant.who, scope, word_of(same, former), word);
	else
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster", MSG_ACCESS_GRANTED,
			    apply->command->who, grant.who, word, scope);
	grant.added_ms = apply->command->time_ms;
	grant.by = apply->command->who;
	for (n = 0; n < at; n++)
		list[n] = old->grants[n];
	list[n++] = &grant;
	for (at += same != NULL; at < old->n_grants; at++)
		list[n++] = old->grants[at];
	store(apply, list, n);
}

/* tag is NULL for all grants of who. False: there was none. */
static bool drop_grants(struct apply *apply, const char *who, const char *tag)
{
	const Wire__Grants *old = outside_grants(apply->state);
	Wire__Grant *list[WIRE_GRANTS_MAX];
	size_t n = 0;

	for (size_t i = 0; i < old->n_grants; i++) {
		Wire__Grant *grant = old->grants[i];
		_cleanup_(freep) char *scope = scope_of(grant);
		char word[ROLE_WORD_SIZE];

		if (strcmp(grant->who, who) != 0 || (tag && strcmp(grant->tag, tag) != 0))
			list[n++] = grant;
		else
			apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster",
				    MSG_ACCESS_REVOKED, apply->command->who, word_of(grant, word),
				    who, scope);
	}
	if (n == old->n_grants)
		return false;
	store(apply, list, n);
	return true;
}

void apply_grants_drop_key(struct apply *apply, const char *name)
{
	_cleanup_(freep) char *who = mem_printf("key:%s", name);

	drop_grants(apply, who, NULL);
}

void apply_grant_set(struct apply *apply)
{
	const Wire__GrantSet *set = apply->command->grant_set;

	if (!set->grant || !grantee_is_valid(set->grant->who))
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_ACCESS_WHO_INVALID,
			     set->grant ? set->grant->who : "", GRANTEE_NAME_MAX);
	else if (!set->revoke && grant_is_valid(apply, set->grant))
		add_grant(apply, *set->grant);
	else if (set->revoke &&
		 !drop_grants(apply, set->grant->who, set->all ? NULL : set->grant->tag))
		apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_ACCESS_NO_SUCH,
			     set->grant->who);
}
