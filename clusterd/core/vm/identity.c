/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/identity.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "wire/limits.h"

bool identity_has_mac(const Wire__Essence *essence, const char *mac)
{
	for (size_t i = 0; essence && i < essence->n_nics; i++)
		if (strcasecmp(essence->nics[i]->mac, mac) == 0)
			return true;
	return false;
}

const Wire__Vm *identity_mac_owner(const struct state *state, const char *mac, uint64_t but)
{
	for (size_t i = 0; *mac && i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (vm->id != but &&
		    (identity_has_mac(vm->essence, mac) || identity_has_mac(vm->live, mac) ||
		     (vm->change && identity_has_mac(vm->change->essence, mac))))
			return vm;
	}
	return NULL;
}

/* ---------------------------------------------------------------- tags */

/* With room for as many as one change can add before it takes others away. */
struct tags {
	const char *all[TAGS_MAX + WIRE_STRING_MAX];
	size_t n;
};

static void tags_remove(struct tags *tags, const char *tag)
{
	for (size_t i = 0; i < tags->n; i++)
		if (strcmp(tags->all[i], tag) == 0)
			tags->all[i] = tags->all[--tags->n];
}

/* Splits the list in place. has_signs: each word begins with + or -. */
static bool tags_take(struct tags *tags, char *list, bool has_signs)
{
	char *word;

	if (!*list)
		return true;
	while ((word = strsep(&list, ",")) != NULL) {
		char sign = has_signs && *word ? *word++ : '+';

		if ((sign != '+' && sign != '-') || !text_valid_name(word, TAG_LENGTH_MAX) ||
		    tags->n == ARRAY_SIZE(tags->all))
			return false;
		tags_remove(tags, word);
		if (sign == '+')
			tags->all[tags->n++] = word;
	}
	return true;
}

static int compare_tags(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

bool identity_change_tags(const char *before, const char *change, struct buf *out)
{
	bool has_signs = *change == '+' || *change == '-';
	_cleanup_(freep) char *kept = mem_strdup(has_signs ? before : "");
	_cleanup_(freep) char *changed = mem_strdup(change), *text = NULL;
	struct tags tags = { 0 };

	if (!tags_take(&tags, kept, false) || !tags_take(&tags, changed, has_signs))
		return false;
	qsort(tags.all, tags.n, sizeof(tags.all[0]), compare_tags);
	text = text_join(tags.all, tags.n, ",");
	if (tags.n > TAGS_MAX || strlen(text) > WIRE_STRING_MAX)
		return false;
	buf_append_str(out, text);
	return true;
}
