/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Linked into a unit test, this has the released version apply each entry that the test applies, on
 * an equal state. At feature levels 1 to 3 both must answer the same and leave the same records,
 * to the last byte. Differences and, at the end, a line "COMPARED DIFFER" go to the file
 * $TWIN_REPORT.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/apply.h"
#include "clusterd/core/state/feature.h"
#include "tests/twin/released.h"
#include "wire/command.h"
#include "wire/json.h"

enum { TWINS = 8, SHOWN_MAX = 20, RELEASED_LEVEL = FEATURE_THIRD };

/*
 * States of the released version, each with the position and digest of the state here that it
 * equals. The nodes of a test apply the same entries one after the other: few states need a copy.
 */
static struct twin {
	struct released *state;
	uint64_t index, epoch, digest;
} twins[TWINS];

static unsigned next_twin;
static unsigned long compared, differ;

void __real_apply_entry(struct state *state, const Wire__Entry *entry, struct update *update,
			Wire__Verdict **ret_verdict, uint64_t *ret_request);
void __wrap_apply_entry(struct state *state, const Wire__Entry *entry, struct update *update,
			Wire__Verdict **ret_verdict, uint64_t *ret_request);
void __real_apply_command(struct state *state, const Wire__Command *command, uint64_t index,
			  uint64_t epoch, struct update *update, Wire__Verdict **ret_verdict,
			  uint64_t *ret_request);
void __wrap_apply_command(struct state *state, const Wire__Command *command, uint64_t index,
			  uint64_t epoch, struct update *update, Wire__Verdict **ret_verdict,
			  uint64_t *ret_request);

static FILE *report_open(void)
{
	const char *path = getenv("TWIN_REPORT");
	FILE *file = path ? fopen(path, "ae") : NULL;

	if (!file) {
		fprintf(stderr, "twin: TWIN_REPORT: %s\n", path ? strerror(errno) : "not set");
		abort();
	}
	return file;
}

__attribute__((destructor))
static void report_counts(void)
{
	FILE *file = report_open();

	fprintf(file, "%lu %lu\n", compared, differ);
	fclose(file);
}

/* ---------------------------------------------------------------- equal states */

static void twin_drop(struct twin *twin)
{
	released_free(twin->state);
	twin->state = NULL;
}

static void twin_place(struct twin *twin, const struct state *state)
{
	twin->index = state_index(state);
	twin->epoch = state_epoch(state);
	twin->digest = state_digest(state);
}

static void twin_copy(struct twin *twin, const struct state *state)
{
	twin->state = released_new();
	for (uint32_t table = 1; state_table_descriptor(table); table++)
		for (size_t i = 0; i < state_count(state, table); i++) {
			uint64_t id;
			const struct buf *packed = state_packed(state, table, i, &id);

			/*
			 * Records that the released version cannot read are missing, and will be
			 * reported.
			 */
			(void)released_load(twin->state, table, id, packed->data, packed->len);
		}
	released_set_position(twin->state, state_index(state), state_epoch(state));
	twin_place(twin, state);
}

static struct twin *twin_of(const struct state *state)
{
	struct twin *twin;

	for (twin = twins; twin < twins + TWINS; twin++)
		if (twin->state && twin->index == state_index(state) &&
		    twin->epoch == state_epoch(state) && twin->digest == state_digest(state))
			return twin;
	twin = &twins[next_twin++ % TWINS];
	if (twin->state)
		twin_drop(twin);
	twin_copy(twin, state);
	return twin;
}

/* ---------------------------------------------------------------- differences */

static json_t *to_json(const ProtobufCMessageDescriptor *type, struct released_bytes bytes)
{
	_cleanup_(wire_freep) ProtobufCMessage *message =
		bytes.data || !bytes.size ? wire_parse(type, bytes.data, bytes.size) : NULL;

	return message ? wire_to_json(message, true) : json_string("unreadable");
}

static void drop_equal_fields(json_t *a, json_t *b)
{
	const char *key;
	json_t *value;
	void *next;

	json_object_foreach_safe(a, next, key, value)
		if (json_equal(value, json_object_get(b, key))) {
			json_object_del(b, key);
			json_object_del(a, key);
		}
}

static void print_json(FILE *file, const char *whose, const json_t *json)
{
	_cleanup_(freep) char *text = json_dumps(json, JSON_COMPACT | JSON_ENCODE_ANY);

	fprintf(file, "    %-9s %s\n", whose, text);
}

/* Prints only the differing fields of a message that both have. */
static void print_both(FILE *file, const ProtobufCMessageDescriptor *type,
		       struct released_bytes released, struct released_bytes here)
{
	json_t *a = to_json(type, released);
	json_t *b = to_json(type, here);

	if (json_equal(a, b))
		fputs("    the same fields in other bytes\n", file);
	drop_equal_fields(a, b);
	print_json(file, "released:", a);
	print_json(file, "here:", b);
	json_decref(a);
	json_decref(b);
}

static struct released_bytes record_here(const struct state *state, uint32_t table, size_t position,
					 uint64_t *ret_id)
{
	const struct buf *packed = state_packed(state, table, position, ret_id);

	return (struct released_bytes){ packed->data, packed->len };
}

static bool same_bytes(struct released_bytes a, struct released_bytes b)
{
	return a.size == b.size && (a.size == 0 || memcmp(a.data, b.data, a.size) == 0);
}

static void print_table(FILE *file, const struct released *released, const struct state *state,
			uint32_t table)
{
	const ProtobufCMessageDescriptor *type = state_table_descriptor(table);
	size_t i = 0, k = 0;

	while (i < released_count(released, table) || k < state_count(state, table)) {
		uint64_t a_id = UINT64_MAX, b_id = UINT64_MAX;
		struct released_bytes a = { 0 }, b = { 0 };

		if (i < released_count(released, table))
			a = released_at(released, table, i, &a_id);
		if (k < state_count(state, table))
			b = record_here(state, table, k, &b_id);
		i += a_id <= b_id;
		k += b_id <= a_id;
		if (a_id == b_id && same_bytes(a, b))
			continue;
		fprintf(file, "  %s %ju%s\n", type->short_name,
			(uintmax_t)(a_id < b_id ? a_id : b_id),
			a_id < b_id ? ", only released" : b_id < a_id ? ", only here" : "");
		if (a_id == b_id)
			print_both(file, type, a, b);
	}
}

static void print_entry(FILE *file, uint64_t index, const struct released_bytes *command)
{
	_cleanup_(wire_freep) Wire__Command *read =
		wire_parse(&wire__command__descriptor, command->data, command->size);
	json_t *json = read ? wire_to_json(&read->base, false) : json_string("unreadable");
	_cleanup_(freep) char *text = json_dumps(json, JSON_COMPACT | JSON_ENCODE_ANY);

	fprintf(file, "entry %ju, %s: %.2000s\n", (uintmax_t)index,
		read ? wire_command_name(read) : "no command", text);
	json_decref(json);
}

/* ---------------------------------------------------------------- entries */

/* Has the released version apply it, too. state is as this version left it. */
static void compare(struct twin *twin, const struct state *state, uint64_t index,
		    uint64_t epoch, const struct released_bytes *command,
		    const Wire__Verdict *verdict)
{
	_cleanup_(buf_free) struct buf packed = { 0 };
	struct released_bytes released, here;
	bool same;

	released_apply(twin->state, index, epoch, command, &released);
	wire_pack(&verdict->base, &packed);
	here = (struct released_bytes){ packed.data, packed.len };
	same = same_bytes(released, here) && released_digest(twin->state) == state_digest(state);
	compared++;
	if (!same && differ++ < SHOWN_MAX) {
		FILE *file = report_open();

		print_entry(file, index, command);
		if (!same_bytes(released, here)) {
			fputs("  verdict\n", file);
			print_both(file, &wire__verdict__descriptor, released, here);
		}
		for (uint32_t table = 1; state_table_descriptor(table); table++)
			print_table(file, twin->state, state, table);
		fclose(file);
	}
	free(released.data);
	if (same)
		twin_place(twin, state);
	else
		twin_drop(twin);
}

void __wrap_apply_entry(struct state *state, const Wire__Entry *entry, struct update *update,
			Wire__Verdict **ret_verdict, uint64_t *ret_request)
{
	const struct released_bytes command = { entry->command.data, entry->command.len };
	struct twin *twin = feature_level(state) <= RELEASED_LEVEL ? twin_of(state) : NULL;

	__real_apply_entry(state, entry, update, ret_verdict, ret_request);
	if (twin && feature_level(state) <= RELEASED_LEVEL)
		compare(twin, state, entry->index, entry->epoch, &command, *ret_verdict);
}

void __wrap_apply_command(struct state *state, const Wire__Command *command, uint64_t index,
			  uint64_t epoch, struct update *update, Wire__Verdict **ret_verdict,
			  uint64_t *ret_request)
{
	static uint8_t unreadable[] = { 0xff };
	struct twin *twin = feature_level(state) <= RELEASED_LEVEL ? twin_of(state) : NULL;
	struct released_bytes bytes = { unreadable, sizeof(unreadable) };
	_cleanup_(buf_free) struct buf packed = { 0 };

	if (command) {
		wire_pack(&command->base, &packed);
		bytes = (struct released_bytes){ packed.data, packed.len };
	}
	__real_apply_command(state, command, index, epoch, update, ret_verdict, ret_request);
	if (twin && feature_level(state) <= RELEASED_LEVEL)
		compare(twin, state, index, epoch, &bytes, *ret_verdict);
}
