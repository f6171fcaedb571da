/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/usage_counters.h"

#include <stdlib.h>
#include <string.h>

#include "base/digest.h"
#include "base/mem.h"
#include "wire/json.h"
#include "wire/message.h"

enum { OLD_MS = 35000 };	/* three polls of the agent */

struct heard {
	void *message;
	uint64_t at_ms;
};

static void heard_free(void *value)
{
	struct heard *heard = value;

	if (heard)
		wire_free(heard->message);
	free(heard);
}

static void hear(struct idmap *map, uint64_t id, const ProtobufCMessage *message, uint64_t now_ms)
{
	struct heard *heard = mem_new(struct heard);

	*heard = (struct heard){ wire_dup(message), now_ms };
	heard_free(idmap_put(map, id, heard));
}

static uint64_t id_of(const char *volume)
{
	return digest_bytes(volume, strlen(volume));
}

void usage_counters_hear(struct usage_counters *usage, const Wire__Usage *told, uint64_t now_ms)
{
	for (size_t i = 0; i < told->n_counters; i++)
		hear(&usage->counters, told->counters[i]->vm, &told->counters[i]->base, now_ms);
	for (size_t i = 0; i < told->n_rooms; i++)
		if (told->rooms[i]->size_mib)
			hear(&usage->rooms, id_of(told->rooms[i]->name), &told->rooms[i]->base,
			     now_ms);
}

static void expire(struct idmap *map, uint64_t now_ms)
{
	for (size_t i = idmap_count(map); i-- > 0;) {
		uint64_t id;
		const struct heard *heard = idmap_at(map, i, &id);

		if (now_ms > heard->at_ms + OLD_MS)
			heard_free(idmap_remove(map, id));
	}
}

void usage_counters_expire(struct usage_counters *usage, uint64_t now_ms)
{
	expire(&usage->counters, now_ms);
	expire(&usage->rooms, now_ms);
}

void usage_counters_free(struct usage_counters *usage)
{
	idmap_free(&usage->counters, heard_free);
	idmap_free(&usage->rooms, heard_free);
}

const Wire__Room *usage_counters_room(const struct usage_counters *usage, const char *volume)
{
	const struct heard *heard = usage ? idmap_get(&usage->rooms, id_of(volume)) : NULL;

	return heard ? heard->message : NULL;
}

json_t *usage_counters_show(const struct usage_counters *usage, const struct state *state,
			    uint32_t node)
{
	json_t *list = json_array();

	for (size_t i = 0; i < idmap_count(&usage->counters); i++) {
		uint64_t id;
		const struct heard *heard = idmap_at(&usage->counters, i, &id);
		const Wire__Vm *vm = state_vm(state, id);
		json_t *one;

		if (id && (!vm || vm->owner != node))
			continue;
		one = wire_to_json(heard->message, true);
		json_object_set_new(one, "vm", json_string(vm ? vm->name : ""));
		json_array_append_new(list, one);
	}
	return list;
}
