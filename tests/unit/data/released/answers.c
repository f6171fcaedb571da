/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Writes what the released version answers to clients, when ./make is run again; for
 * tests/unit/clusterd/control/test_view.c. Compiled with the sources and libraries of that version.
 *
 *	answers STORE		a folder with a cluster.db
 *
 * A line of JSON for each set of records: the records, and the answers to all questions. One set is
 * the store's. In the others each field has a value; they differ in the words of enums.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "clusterd/core/core.h"
#include "clusterd/core/state.h"
#include "clusterd/shell/operator_read.h"
#include "clusterd/shell/store.h"
#include "wire/json.h"
#include "wire/message.h"

enum { SETS = 4, DEPTH = 4, EVENTS = 20 };

static const char *const questions[] = { "status",    "nodes",      "vms",      "fences",
					 "volumes",   "validation", "settings", "operations",
					 "incidents", "events",     "cpu",      "reach" };

static void fill(ProtobufCMessage *message, int word, int depth);

static void fill_value(const ProtobufCFieldDescriptor *field, void *value, int word, int depth)
{
	const ProtobufCEnumDescriptor *words = field->descriptor;
	ProtobufCMessage *part;

	switch (field->type) {
	case PROTOBUF_C_TYPE_BOOL:
		*(protobuf_c_boolean *)value = 1;
		break;
	case PROTOBUF_C_TYPE_UINT32:
		*(uint32_t *)value = 1;
		break;
	case PROTOBUF_C_TYPE_UINT64:
		*(uint64_t *)value = 1;
		break;
	case PROTOBUF_C_TYPE_ENUM:
		*(int *)value = words->values[(unsigned)word % words->n_values].value;
		break;
	case PROTOBUF_C_TYPE_STRING:
		*(char **)value = mem_strdup(field->name);
		break;
	case PROTOBUF_C_TYPE_BYTES:
		*(ProtobufCBinaryData *)value =
			(ProtobufCBinaryData){ 1, (uint8_t *)mem_strdup("x") };
		break;
	default:
		part = wire_new(field->descriptor);
		fill(part, word, depth + 1);
		*(ProtobufCMessage **)value = part;
	}
}

static void fill(ProtobufCMessage *message, int word, int depth)
{
	for (unsigned i = 0; depth < DEPTH && i < message->descriptor->n_fields; i++) {
		const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
		char *base = (char *)message;

		/* A report on a guest's progress does not include its name. */
		if (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF ||
		    field->descriptor == &wire__domain_ref__descriptor)
			continue;
		if (field->label != PROTOBUF_C_LABEL_REPEATED) {
			fill_value(field, base + field->offset, word, depth);
			continue;
		}
		*(size_t *)(void *)(base + field->quantifier_offset) = 1;
		*(void **)(void *)(base + field->offset) = mem_array(1, 16);
		fill_value(field, *(void **)(void *)(base + field->offset), word, depth);
	}
}

struct set {
	struct core *core;
	json_t *records;
};

static json_t *hex(const void *data, size_t size)
{
	char *text = mem_array(size + 1, 2);

	for (size_t i = 0; i < size; i++)
		snprintf(text + 2 * i, 3, "%02x", ((const uint8_t *)data)[i]);
	return json_string(text);
}

static int add(void *context, uint32_t table, uint64_t id, const void *data, size_t size)
{
	struct set *set = context;

	json_array_append_new(set->records,
			      json_pack("[i, I, o]", (int)table, (json_int_t)id, hex(data, size)));
	return core_load_record(set->core, table, id, data, size);
}

/* Without requests and late events: these are many, and all alike. */
static int add_recent(void *context, uint32_t table, uint64_t id, const void *data, size_t size)
{
	static unsigned events;

	if (table == WIRE__TABLE__TABLE_REQUEST ||
	    (table == WIRE__TABLE__TABLE_EVENT && events++ >= EVENTS))
		return 0;
	return add(context, table, id, data, size);
}

static json_t *answer(const struct core *core, const char *question)
{
	const struct reading_source source = { .core = core, .node = 1, .wall_ms = 1000000 };
	json_t *request = json_pack("{s:s}", "do", question), *all = json_array(), *data;
	struct reading *reading = NULL;
	struct refusal refusal;
	bool last = false;

	if (reading_new(question, request, &reading, &refusal) < 0)
		abort();
	while (!last) {
		if (reading_page(reading, &source, &data, &last, &refusal) < 0)
			abort();
		if (json_is_array(data))
			json_array_extend(all, data);
		else
			json_array_append(all, data);
		json_decref(data);
	}
	reading_free(reading);
	json_decref(request);
	return all;
}

static void tell(struct set *set)
{
	json_t *answers = json_object();

	for (size_t i = 0; i < ARRAY_SIZE(questions); i++)
		json_object_set_new(answers, questions[i], answer(set->core, questions[i]));
	json_dumpf(json_pack("{s:o, s:o}", "records", set->records, "answers", answers), stdout,
		   JSON_COMPACT | JSON_SORT_KEYS);
	putchar('\n');
	core_free(set->core);
}

static struct set begin(void)
{
	const struct core_config config = {
		.node = 1, .boot_id = 1, .disk_id = 1, .kernel_boot_id = "k", .random = 1
	};

	return (struct set){ core_new(&config), json_array() };
}

/* Messages that are no records, and shown as they are: loads, progress, and answers of nodes. */
static void tell_part(const ProtobufCMessageDescriptor *type)
{
	ProtobufCMessage *message = wire_new(type);
	struct buf packed = { 0 };

	fill(message, 1, 0);
	wire_pack(message, &packed);
	json_dumpf(json_pack("{s:s, s:o, s:o}", "part", type->short_name, "packed",
			     hex(packed.data, packed.len), "json", wire_to_json(message, true)),
		   stdout, JSON_COMPACT | JSON_SORT_KEYS);
	putchar('\n');
}

int main(int argc, char **argv)
{
	struct set set = begin();
	struct store *store;
	char why[600];

	if (argc != 2 || store_open(argv[1], &store, why, sizeof(why)) < 0 ||
	    store_each_record(store, add_recent, &set) < 0)
		return 1;
	tell(&set);
	store_close(store);
	for (int word = 0; word < SETS; word++) {
		set = begin();
		for (uint32_t table = 1; state_table_descriptor(table); table++) {
			ProtobufCMessage *record = wire_new(state_table_descriptor(table));
			struct buf packed = { 0 };

			fill(record, word, 0);
			wire_pack(record, &packed);
			if (add(&set, table, 1, packed.data, packed.len) < 0)
				fprintf(stderr, "%s is refused\n", record->descriptor->name);
		}
		tell(&set);
	}
	tell_part(&wire__load__descriptor);
	tell_part(&wire__guest_load__descriptor);
	tell_part(&wire__progress__descriptor);
	tell_part(&wire__seen__descriptor);
	return 0;
}
