/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/state/name_index.h"

#include <stdlib.h>
#include <string.h>

#include "base/digest.h"
#include "base/mem.h"

enum { BUCKETS_MIN = 64 };

struct name {
	struct name *next;		/* in the same bucket */
	const char *text;
	uint64_t hash, id;
};

static uint64_t hash_of(const char *text)
{
	return digest_bytes(text, strlen(text));
}

static struct name **bucket_of(const struct name_index *names, uint64_t hash)
{
	return &names->buckets[hash & (names->buckets_n - 1)];
}

static void bucket_insert(struct name_index *names, struct name *name)
{
	struct name **bucket = bucket_of(names, name->hash);

	name->next = *bucket;
	*bucket = name;
}

static void buckets_grow(struct name_index *names)
{
	struct name_index old = *names;

	names->buckets_n = old.buckets_n ? old.buckets_n * 2 : BUCKETS_MIN;
	names->buckets = mem_new_array(struct name *, names->buckets_n);
	for (size_t i = 0; i < old.buckets_n; i++)
		for (struct name *name = old.buckets[i], *next; name; name = next) {
			next = name->next;
			bucket_insert(names, name);
		}
	free(old.buckets);
}

void name_index_add(struct name_index *names, const char *text, uint64_t id)
{
	struct name *name = mem_new(struct name);

	if (names->n == names->buckets_n)
		buckets_grow(names);
	*name = (struct name){ .text = text, .hash = hash_of(text), .id = id };
	bucket_insert(names, name);
	names->n++;
}

void name_index_remove(struct name_index *names, const char *text, uint64_t id)
{
	struct name **at = names->n ? bucket_of(names, hash_of(text)) : NULL;

	for (; at && *at; at = &(*at)->next) {
		struct name *name = *at;

		if (name->id != id || strcmp(name->text, text) != 0)
			continue;
		*at = name->next;
		free(name);
		names->n--;
		return;
	}
}

bool name_index_find(const struct name_index *names, const char *text, uint64_t *ret_id)
{
	uint64_t hash = hash_of(text);
	const struct name *found = NULL, *name = names->n ? *bucket_of(names, hash) : NULL;

	for (; name; name = name->next)
		if (name->hash == hash && (!found || name->id < found->id) &&
		    strcmp(name->text, text) == 0)
			found = name;
	if (found)
		*ret_id = found->id;
	return found != NULL;
}

void name_index_free(struct name_index *names)
{
	for (size_t i = 0; i < names->buckets_n; i++)
		for (struct name *name = names->buckets[i], *next; name; name = next) {
			next = name->next;
			free(name);
		}
	free(names->buckets);
	*names = (struct name_index){ 0 };
}
