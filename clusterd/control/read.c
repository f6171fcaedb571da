/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/read_private.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"
#include "base/wwid.h"
#include "clusterd/cluster_query.h"
#include "clusterd/control/migration_targets.h"
#include "clusterd/control/planner_export.h"
#include "clusterd/control/vm_brief.h"
#include "clusterd/control/words.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/state/settings.h"
#include "clusterd/core/vm/start_queue.h"
#include "clusterd/core/volume/volume.h"
#include "clusterd/runtime.h"
#include "domain/metadata.h"
#include "domain/redact.h"
#include "domain/screen.h"
#include "messages/cluster.h"
#include "messages/outside.h"
#include "messages/vm.h"
#include "process/clock.h"
#include "wire/json.h"
#include "wire/json_text.h"
#include "wire/limits.h"
#include "wire/message.h"
#include "wire/utf8.h"

enum { EVENTS_DEFAULT = 100, EVENTS_MAX = 100000, XML_PART = 24 * 1024, SKIP_A_PAGE = 4096 };

enum key {
	KEY_NAME = 1 << 0,
	KEY_OPERATION = 1 << 1,
	KEY_AFTER = 1 << 2,
	KEY_LIMIT = 1 << 3,
	KEY_FOLLOW = 1 << 4,
	KEY_NODE = 1 << 5,
	KEY_DRILL = 1 << 6,
	KEY_BRIEF = 1 << 7,
	KEY_NAMES = 1 << 8,
	KEY_NODE_NAME = 1 << 9,
	KEY_LOG = 1 << 10,
	KEY_WHOLE = 1 << 11,
	KEY_RANGE = 1 << 12,
	KEY_FAILURE = 1 << 13,
	KEY_OFF = 1 << 14,
	KEY_IMAGES = 1 << 15,
	KEY_REMOVED = 1 << 16,
};

void refuse(struct api_error *refusal, const char *code, const char *format, ...)
{
	va_list args;

	refusal->code = code;
	va_start(args, format);
	vsnprintf(refusal->text, sizeof(refusal->text), format, args);
	va_end(args);
}

static int no_such(struct api_error *refusal, const char *what, const char *name, const char *list)
{
	refuse(refusal, "no-such", MSG_CLUSTER_NO_SUCH, what, name, list);
	return -ENOENT;
}

int refuse_vm(struct api_error *refusal, const char *name)
{
	refuse(refusal, "no-such", MSG_VM_NO_SUCH, name);
	return -ENOENT;
}

/* ---------------------------------------------------------------- lists */

static size_t size_of(const json_t *json)
{
	return wire_json_text(json, NULL, 0);
}

static const char *largest_field(json_t *item)
{
	const char *key, *largest = NULL;
	size_t most = 0;
	json_t *value;

	json_object_foreach(item, key, value) {
		size_t size = size_of(value);

		if (size > most) {
			most = size;
			largest = key;
		}
	}
	return largest;
}

static void leave_out(json_t *item, const char *field)
{
	_cleanup_(freep) char *mark = mem_printf("%s_left_out", field);

	if (json_object_del(item, field) == 0)
		json_object_set_new(item, mark, json_true());
}

size_t read_make_fit(const struct read_request *reading, json_t *item)
{
	static const char *const first[] = { "xml", "live", "essence", "facts", "marks",
					     "last_words", "vms" };
	size_t size, turns = ARRAY_SIZE(first) + json_object_size(item);

	words_show(item);
	size = size_of(item);
	for (size_t i = 0; !reading->whole && i < turns && size > PAGE_MAX; i++) {
		leave_out(item, i < ARRAY_SIZE(first) ? first[i] : largest_field(item));
		size = size_of(item);
	}
	return size;
}

/* All tables' records begin with base and id. */
static uint64_t record_id(const void *record)
{
	const ProtobufCFieldDescriptor *id = protobuf_c_message_descriptor_get_field_by_name(
		((const ProtobufCMessage *)record)->descriptor, "id");

	return *(const uint64_t *)(const void *)((const uint8_t *)record + id->offset);
}

static bool is_left_out(const struct read_request *reading, const struct view_source *source,
			const Wire__Vm *vm)
{
	return (reading->names && !json_object_get(reading->names, vm->name)) ||
	       (*reading->node_name &&
		strcmp(derived_name(source->state, vm->owner), reading->node_name) != 0);
}

static bool is_about_other(const struct read_request *reading, const Wire__Event *event)
{
	return *reading->name && (strncmp(event->subject, "vm ", 3) != 0 ||
				  strcmp(event->subject + 3, reading->name) != 0);
}

static json_t *make_item(const struct read_request *reading, const struct view_source *source,
			 const void *record)
{
	const struct verb *verb = reading->verb;

	if (reading->brief)
		return verb->make_brief(source, record);
	return verb->make ? verb->make(source, record) : view_make(verb->view, source, record);
}

static json_t *brief_node(const struct view_source *source, const void *node)
{
	return view_make(&view_node_watched, source, node);
}

/*
 * Records from reading->next on, at most max, as many as fit. Each is found by its id, so
 * that what comes and goes between two pages disturbs nothing.
 */
static json_t *fill_page(struct read_request *reading, const struct view_source *source,
			 uint64_t max, bool *ret_end)
{
	uint32_t table = reading->verb->table;
	size_t at = state_lower(source->state, table, reading->next);
	size_t used = 1;	/* both brackets, and a comma less than there are items */
	size_t count = state_count(source->state, table);
	json_t *list = json_array();

	for (; at < count && json_array_size(list) < max; at++) {
		const void *record = state_at(source->state, table, at);
		json_t *item;

		if (table == WIRE__TABLE__TABLE_VM && is_left_out(reading, source, record))
			continue;
		if (table == WIRE__TABLE__TABLE_EVENT && is_about_other(reading, record))
			continue;
		item = make_item(reading, source, record);
		used += read_make_fit(reading, item) + 1;
		if (used > PAGE_MAX && json_array_size(list) > 0) {
			json_decref(item);
			break;
		}
		json_array_append_new(list, item);
		reading->next = record_id(record) + 1;
		if (reading->end_ms && clock_ms() >= reading->end_ms) {
			at++;
			break;
		}
	}
	*ret_end = at >= count;
	return list;
}

static int page_list(struct read_request *reading, const struct view_source *source,
		     json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	if (*reading->node_name && !state_node_named(source->state, reading->node_name))
		return no_such(ret_refusal, "node", reading->node_name, "node");
	*ret_data = fill_page(reading, source, UINT64_MAX, ret_last);
	return 0;
}

/* Where the newest `limit` events begin, or those behind a given one. */
static void begin_events(struct read_request *reading, const struct state *state)
{
	size_t count = state_count(state, WIRE__TABLE__TABLE_EVENT);

	reading->begun = true;
	if (reading->has_after) {
		reading->next = reading->after + 1;
		return;
	}
	/* If no past events are asked for, only new ones follow. */
	if (count > 0)
		reading->next = state_id_at(state, WIRE__TABLE__TABLE_EVENT, count - 1) + 1;
	for (uint64_t found = 0; found < reading->limit && count-- > 0;) {
		const Wire__Event *event = state_at(state, WIRE__TABLE__TABLE_EVENT, count);

		found += !is_about_other(reading, event);
		reading->next = event->id;
	}
}

static int page_events(struct read_request *reading, const struct view_source *source,
		       json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	bool first = !reading->begun, end = false;
	json_t *list;

	if (first)
		begin_events(reading, source->state);
	list = fill_page(reading, source,
			 reading->follow ? UINT64_MAX : reading->limit, &end);
	if (reading->follow && !first && json_array_size(list) == 0) {
		json_decref(list);
		return -EAGAIN;
	}
	reading->limit -= json_array_size(list) < reading->limit ? json_array_size(list)
								 : reading->limit;
	*ret_data = list;
	*ret_last = !reading->follow && (end || reading->limit == 0);
	return 0;
}

static json_t *setting_range(const struct setting *setting)
{
	json_t *choices = setting->kind == SETTING_BOOL ? json_pack("[s,s]", "yes", "no")
							: json_array();
	bool is_number = setting->kind == SETTING_NUMBER;

	for (const char *const *word = setting->words; word && *word; word++)
		json_array_append_new(choices, json_string(*word));
	return json_pack("{s:o,s:I,s:I}", "choices", choices,
			 "min", is_number ? (json_int_t)setting->min : 0,
			 "max", is_number ? (json_int_t)setting->max : 0);
}

static int page_settings(struct read_request *reading, const struct view_source *source,
			 json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	json_t *list = json_array();
	uint32_t level = feature_level(source->state);

	for (size_t i = 0; i < settings_n; i++) {
		const Wire__Setting *set =
			state_get(source->state, WIRE__TABLE__TABLE_SETTING, i + 1);
		const char *value = state_setting(source->state, (enum setting_id)i);

		if (!setting_is_public(&settings[i], level))
			continue;
		json_array_append_new(list, json_pack("{s:s, s:s, s:s, s:b, s:b, s:s, s:s}",
						      "name", settings[i].name,
						      "value", value ? value : "",
						      "default", settings[i].value,
						      "set", set != NULL,
						      "preset", set && set->is_preset,
						      "unit", settings[i].unit,
						      "help", settings[i].help));
		json_object_update_new(json_array_get(list, json_array_size(list) - 1),
				       setting_range(&settings[i]));
	}
	*ret_data = list;
	*ret_last = true;
	return 0;
}

/* ---------------------------------------------------------------- single things */

static int page_status(struct read_request *reading, const struct view_source *source,
		       json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	struct view_source local = *source;

	local.utc_offset_s = runtime_utc_offset_s(source->wall_ms);
	*ret_data = view_status(&local);
	*ret_last = true;
	return 0;
}

static int page_validation(struct read_request *reading, const struct view_source *source,
			   json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	const Wire__Cluster *cluster = state_cluster(source->state);

	*ret_data = view_make(&view_validation, source, cluster ? cluster->validation : NULL);
	*ret_last = true;
	return 0;
}

static int page_peers(struct read_request *reading, const struct view_source *source,
		      json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	const Wire__Cluster *cluster = state_cluster(source->state);

	*ret_data = json_array();
	for (size_t i = 0; cluster && i < cluster->n_peers; i++)
		json_array_append_new(*ret_data, view_make(&view_peer, source, cluster->peers[i]));
	*ret_last = true;
	return 0;
}

static int page_reach(struct read_request *reading, const struct view_source *source,
		      json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	struct view_source with_room = *source;
	const Wire__Vm *vm;

	if (!reading->name[0])
		return page_list(reading, source, ret_data, ret_last, ret_refusal);
	with_room.room = true;
	vm = state_vm_named(source->state, reading->name);
	if (!vm)
		return refuse_vm(ret_refusal, reading->name);
	*ret_data = json_pack("[o]", view_make(&view_reach, &with_room, vm));
	*ret_last = true;
	return 0;
}

static int page_node(struct read_request *reading, const struct view_source *source,
		     json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	const Wire__Node *node = state_node_named(source->state, reading->name);

	if (!node)
		return no_such(ret_refusal, "node", reading->name, "node");
	*ret_data = view_make(&view_node, source, node);
	read_make_fit(reading, *ret_data);
	*ret_last = true;
	return 0;
}

static int page_vm(struct read_request *reading, const struct view_source *source,
		   json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	const Wire__Vm *vm = state_vm_named(source->state, reading->name);
	_cleanup_(buf_free) struct buf blank = { 0 };

	if (!vm)
		return refuse_vm(ret_refusal, reading->name);
	if (reading->untrusted)
		domain_blank(vm->xml, strlen(vm->xml), &blank);
	*ret_data = view_make(&view_vm, source, vm);
	view_set_text(*ret_data, "xml", reading->untrusted ? buf_str(&blank) : vm->xml);
	if (domain_has_open_screen(vm->xml))
		json_array_append_new(json_object_get(*ret_data, "warnings"),
				      view_text(MSG_SCREEN_OPEN));
	read_make_fit(reading, *ret_data);
	*ret_last = true;
	return 0;
}

/*
 * With the mark: libvirt's hook then knows whose guest it is, however it is started and whether
 * this daemon answers or not. Generation 0 gives no right. The mark is dropped when the XML comes
 * back.
 */
static void marked_xml(const Wire__Vm *vm, const char *xml, struct buf *out)
{
	if (domain_for_start(xml, strlen(xml), vm->id, 0, NULL, NULL, out) < 0)
		buf_append_str(out, xml);
}

/* An edit between two parts would make a mixture, so the digest must stay the same. */
static int page_xml(struct read_request *reading, const struct view_source *source,
		    json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	const Wire__Vm *vm = state_vm_named(source->state, reading->name);
	_cleanup_(buf_free) struct buf xml = { 0 }, blank = { 0 };
	const char *rest, *text;
	uint64_t digest;
	size_t part;
	char hex[20];

	if (!vm)
		return refuse_vm(ret_refusal, reading->name);
	if (reading->untrusted)
		domain_blank(vm->xml, strlen(vm->xml), &blank);
	/* The digest of a text with a secret in it would help to guess that. */
	text = reading->untrusted ? buf_str(&blank) : vm->xml;
	digest = digest_bytes(text, strlen(text));
	marked_xml(vm, text, &xml);
	if ((reading->begun && digest != reading->digest) || reading->next > xml.len) {
		refuse(ret_refusal, "stale", MSG_READ_DEFINITION_CHANGED, vm->name);
		return -ENOENT;
	}
	reading->begun = true;
	reading->digest = digest;
	rest = buf_str(&xml) + reading->next;
	part = wire_text_fit(rest, XML_PART);
	snprintf(hex, sizeof(hex), "0x%016" PRIx64, digest);
	*ret_data = json_pack("{s:s, s:s, s:s%}", "name", vm->name, "digest", hex, "xml", rest,
			      part);
	reading->next += part;
	*ret_last = reading->next >= xml.len;
	return 0;
}

static int page_operation(struct read_request *reading, const struct view_source *source,
			  json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	const Wire__Operation *operation = state_operation(source->state, reading->operation);
	char number[24];

	snprintf(number, sizeof(number), "%" PRIu64, reading->operation);
	if (!operation)
		return no_such(ret_refusal, "operation", number, "operation");
	*ret_data = view_make(&view_operation, source, operation);
	read_make_fit(reading, *ret_data);
	*ret_last = true;
	return 0;
}

static int page_jobs(struct read_request *reading, const struct view_source *source,
		     json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	*ret_data = json_array();
	for (size_t i = 0; i < state_running_count(source->state); i++) {
		const Wire__Operation *op = state_running_at(source->state, i);

		if (op->job)
			json_array_append_new(*ret_data, view_make(&view_operation, source, op));
	}
	*ret_last = true;
	return 0;
}

static int page_progress(struct read_request *reading, const struct view_source *source,
			 json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	const Wire__Vm *vm = state_vm_named(source->state, reading->name);
	const Wire__Progress *progress;

	if (!vm)
		return refuse_vm(ret_refusal, reading->name);
	progress = core_progress(reading->core, vm->id);
	*ret_data = view_make(&view_progress, source,
			      progress ? progress : core_disk_progress(reading->core, vm->id));
	if (json_is_object(*ret_data))
		view_set_text(*ret_data, "name", vm->name);
	*ret_last = true;
	return 0;
}

/* DLM asks, before others get the locks of a node (agents/dlm/main.c). */
static int page_fenced(struct read_request *reading, const struct view_source *source,
		       json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	const char *why = reading->behind ? MSG_READ_CATCHING_UP
					  : volume_may_write(source->state, &source->standing,
							     (uint32_t)reading->node);

	*ret_data = json_pack("{s:b, s:s}", "fenced", why == NULL, "text", why ? why : "");
	*ret_last = true;
	return 0;
}

/* ---------------------------------------------------------------- what nodes say */

static json_t *answer_of(const struct read_request *reading, const struct view_source *source,
			 const Wire__Node *node)
{
	const Wire__Seen *seen = cluster_query_answer(reading->survey, reading->verb->subject,
						      reading->since_ms, (uint32_t)node->id);
	json_t *json = seen ? view_make(&view_answer, source, seen) : json_object();

	view_set_text(json, "node_name", node->name);
	view_set_bool(json, "answered", seen != NULL);
	if (reading->verb->subject)
		json_object_del(json, "luns");
	if (!reading->log)
		json_object_del(json, "log");
	if (reading->verb->subject != WIRE__SURVEY__SUBJECT__HOST_DEVICES)
		json_object_del(json, "host_devices");
	return json;
}

/*
 * A witness has no volumes, an absent node cannot be asked, and a drill or the question for a log
 * or for images is for the nodes that it names.
 */
static bool is_asked(const struct read_request *reading, const struct view_source *source,
		     const Wire__Node *node)
{
	const Wire__Drill *drill = reading->drill;

	if ((node->witness && !reading->verb->subject) ||
	    !(source->standing.members >> (node->id - 1) & 1))
		return false;
	if (reading->log)
		return reading->log->node == node->id;
	if (reading->images)
		return cluster_query_images_ask(reading->images, (uint32_t)node->id);
	for (size_t i = 0; drill && i < drill->n_nodes; i++)
		if (drill->nodes[i] == node->id)
			return true;
	return !drill;
}

static uint64_t ask_nodes(const struct read_request *reading)
{
	if (!reading->survey)
		return 0;
	if (reading->drill)
		return cluster_query_begin_drill(reading->survey, reading->drill);
	if (reading->log)
		return cluster_query_begin_log(reading->survey, reading->log);
	if (reading->images)
		return cluster_query_begin_images(reading->survey, reading->images);
	return reading->untrusted ? cluster_query_join(reading->survey, reading->verb->subject)
				  : cluster_query_begin(reading->survey, reading->verb->subject);
}

/* One node in each page, once all have answered, or had time to. */
static int page_survey(struct read_request *reading, const struct view_source *source,
		       json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	const Wire__Node *node, *next = NULL;
	uint64_t nodes = 0;
	size_t left = 0;

	if (!reading->begun)
		reading->since_ms = ask_nodes(reading);
	if (!reading->since_ms) {
		refuse(ret_refusal, "no-quorum", MSG_READ_NODES_UNASKED,
		       source->standing.why_not ? source->standing.why_not : "try again");
		return -ENOENT;
	}
	reading->begun = true;
	for (size_t i = 0; i < state_count(source->state, WIRE__TABLE__TABLE_NODE); i++) {
		node = state_at(source->state, WIRE__TABLE__TABLE_NODE, i);
		if (!is_asked(reading, source, node))
			continue;
		nodes |= UINT64_C(1) << (node->id - 1);
		left += node->id >= reading->next;
		next = !next && node->id >= reading->next ? node : next;
	}
	if (!reading->next && !cluster_query_is_over(reading->survey, reading->verb->subject,
						     reading->since_ms, nodes))
		return -EAGAIN;
	*ret_data = json_array();
	if (next) {
		json_array_append_new(*ret_data, answer_of(reading, source, next));
		reading->next = next->id + 1;
	}
	*ret_last = left <= 1;
	return 0;
}

/*
 * Also refuses the LUN of a volume that is yet to be made: it is empty, but reserved. A drill's
 * leftovers there may go, as the volume has to wait for it.
 */
static int page_drill(struct read_request *reading, const struct view_source *source,
		      json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	bool leaves = strcmp(reading->drill->what, "leave") == 0;
	size_t n = leaves ? 0 : state_count(source->state, WIRE__TABLE__TABLE_VOLUME);
	const Wire__Volume *volume;

	for (size_t i = 0; i < n; i++) {
		volume = state_at(source->state, WIRE__TABLE__TABLE_VOLUME, i);
		if (!wwid_same(volume->wwid, reading->drill->wwid))
			continue;
		refuse(ret_refusal, "invalid", MSG_READ_LUN_IN_USE, reading->drill->wwid,
		       volume->name);
		return -ENOENT;
	}
	if (!reading->begun && reading->survey &&
	    !cluster_query_may_drill(reading->survey, reading->drill)) {
		refuse(ret_refusal, "busy", MSG_READ_DRILL_BUSY);
		return -ENOENT;
	}
	return page_survey(reading, source, ret_data, ret_last, ret_refusal);
}

/* ---------------------------------------------------------------- requests */

static const struct verb verbs[] = {
	{ "status", 0, 0, page_status },
	{ "nodes", 0, KEY_BRIEF, page_list, WIRE__TABLE__TABLE_NODE, &view_node,
	  .make_brief = brief_node },
	{ "node", KEY_NAME, 0, page_node },
	{ "vms", 0, KEY_BRIEF | KEY_NAMES | KEY_NODE_NAME, page_list, WIRE__TABLE__TABLE_VM,
	  &view_vm, .make_brief = vm_brief_make },
	{ "vm", KEY_NAME, 0, page_vm },
	{ "dumpxml", KEY_NAME, 0, page_xml },
	{ "cpu", 0, 0, page_list, WIRE__TABLE__TABLE_NODE, .make = migration_targets_cpu },
	{ "reach", 0, KEY_NAME, page_reach, WIRE__TABLE__TABLE_VM, &view_reach },
	{ "snapshot-nodes", 0, 0, page_list, WIRE__TABLE__TABLE_NODE,
	  .make = planner_export_of_node },
	{ "snapshot-vms", 0, 0, page_list, WIRE__TABLE__TABLE_VM, .make = planner_export_of_vm },
	{ "fences", 0, 0, page_list, WIRE__TABLE__TABLE_FENCE, &view_fence },
	{ "volumes", 0, 0, page_list, WIRE__TABLE__TABLE_VOLUME, &view_volume },
	{ "peers", 0, 0, page_peers },
	{ "site-vms", 0, 0, page_list, WIRE__TABLE__TABLE_VM, &view_site_vm },
	{ "devices", 0, 0, page_survey, .subject = WIRE__SURVEY__SUBJECT__LUNS },
	{ "hosts", 0, 0, page_survey, .subject = WIRE__SURVEY__SUBJECT__HOST },
	{ "host-devices", 0, 0, page_survey, .subject = WIRE__SURVEY__SUBJECT__HOST_DEVICES },
	{ "links", 0, 0, page_survey, .subject = WIRE__SURVEY__SUBJECT__NETWORK },
	{ "ports", 0, 0, page_survey, .subject = WIRE__SURVEY__SUBJECT__PORTS },
	{ "echo", 0, 0, page_survey, .subject = WIRE__SURVEY__SUBJECT__ECHO },
	{ "speed", 0, 0, page_survey, .subject = WIRE__SURVEY__SUBJECT__SPEED, .changes = true },
	{ "drill", KEY_DRILL, 0, page_drill, .subject = WIRE__SURVEY__SUBJECT__DRILL,
	  .changes = true },
	{ "log", KEY_LOG, 0, page_survey, .subject = WIRE__SURVEY__SUBJECT__LOG,
	  .role = ROLE_ADMINISTRATOR },
	{ "headers", KEY_IMAGES, 0, page_survey, .subject = WIRE__SURVEY__SUBJECT__IMAGES,
	  .role = ROLE_ADMINISTRATOR },
	{ "validation", 0, 0, page_validation },
	{ "settings", 0, 0, page_settings },
	{ "operations", 0, 0, page_list, WIRE__TABLE__TABLE_OPERATION, &view_operation },
	{ "operation", KEY_OPERATION, 0, page_operation },
	{ "jobs", 0, 0, page_jobs },
	{ "rehearsal", 0, KEY_NAME, read_rehearsal },
	{ "incidents", 0, 0, page_list, WIRE__TABLE__TABLE_INCIDENT, &view_incident },
	{ "events", 0, KEY_AFTER | KEY_LIMIT | KEY_FOLLOW | KEY_NAME, page_events,
	  WIRE__TABLE__TABLE_EVENT, &view_event },
	{ "vm-history", KEY_NAME, KEY_REMOVED, read_vm_history },
	{ "progress", KEY_NAME, 0, page_progress },
	{ "fenced", KEY_NODE, 0, page_fenced },
	{ "watch", 0, KEY_FOLLOW },
	{ "problems", 0, 0, read_problems },
	{ "acknowledged", 0, 0, read_acknowledged, .role = ROLE_ADMINISTRATOR },
	{ "balance", 0, KEY_NAME | KEY_NODE_NAME, read_balance },
	{ "survives", 0, KEY_NODE_NAME | KEY_OFF | KEY_FAILURE | KEY_BRIEF, read_survives },
	{ "history", 0, KEY_NAME | KEY_NODE_NAME | KEY_RANGE, read_history },
	{ "usage", 0, 0, read_usage },
	{ "tally", 0, 0, read_tally },
	{ "networks", 0, 0, read_networks },
	{ "switches", 0, 0, read_switches },
	{ "channels", 0, 0, read_channels },
	{ "grants", 0, 0, read_grants },
	{ "keys", 0, 0, read_keys, .role = ROLE_ADMINISTRATOR },
	{ "outbox", 0, 0, read_outbox, .role = ROLE_ADMINISTRATOR },
	{ "notice", KEY_AFTER, 0, read_notice, .role = ROLE_ADMINISTRATOR },
	{ "maintenance", 0, 0, read_maintenance },
	{ "maintenance-turn", 0, 0, read_turn, .role = ROLE_ADMINISTRATOR },
	{ "maintenance-versions", 0, 0, read_versions, .role = ROLE_ADMINISTRATOR },
	{ "rekey", 0, 0, read_rekey, .role = ROLE_ADMINISTRATOR },
};

static const struct verb *verb_named(const char *name)
{
	for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
		if (strcmp(verbs[i].name, name) == 0)
			return &verbs[i];
	return NULL;
}

bool read_request_knows(const char *verb)
{
	return verb_named(verb) != NULL;
}

bool read_request_is_for_all(const char *verb)
{
	const struct verb *known = verb_named(verb);

	return known && !known->changes;
}

enum role read_request_role(const char *verb)
{
	const struct verb *known = verb_named(verb);

	return known->changes ? ROLE_ADMINISTRATOR : known->role ? known->role : ROLE_READER;
}

static bool take_names(struct read_request *reading, const json_t *list)
{
	const json_t *name;
	size_t i;

	reading->names = json_object();
	json_array_foreach(list, i, name)
		if (json_object_set_new(reading->names, json_string_value(name), json_true()) < 0)
			return false;
	return json_is_array(list);
}

/* NULL: the value is no such message. */
static void *message_of(const json_t *value, const ProtobufCMessageDescriptor *type)
{
	ProtobufCMessage *message = NULL;
	char why[REFUSAL_SIZE];

	if (!json_is_object(value) || wire_from_json(value, type, &message, why, sizeof(why)) < 0)
		return NULL;
	return message;
}

static bool take_name(char name[WIRE_NAME_MAX + 1], const json_t *value)
{
	const char *text = json_string_value(value);

	if (!text || !*text || strlen(text) > WIRE_NAME_MAX ||
	    strlen(text) != json_string_length(value))
		return false;
	memcpy(name, text, strlen(text) + 1);
	return true;
}

static bool take_failure(struct read_request *reading, const json_t *value)
{
	size_t len = json_string_length(value);

	if (!len || len > 2 * WIRE_STRING_MAX ||
	    !wire_text_ok(json_string_value(value), len, false))
		return false;
	reading->failure = mem_strdup(json_string_value(value));
	return true;
}

static bool take_number(uint64_t *number, const json_t *value, json_int_t max)
{
	if (!json_is_integer(value) || json_integer_value(value) < 0 ||
	    json_integer_value(value) > max)
		return false;
	*number = (uint64_t)json_integer_value(value);
	return true;
}

static bool take_key(struct read_request *reading, unsigned key, const json_t *value)
{
	switch (key) {
	case KEY_NAME:
		return take_name(reading->name, value);
	case KEY_NODE_NAME:
		return take_name(reading->node_name, value);
	case KEY_NAMES:
		return take_names(reading, value);
	case KEY_FAILURE:
		return take_failure(reading, value);
	case KEY_OFF:
		reading->is_off = json_is_true(value);
		return json_is_boolean(value);
	case KEY_BRIEF:
		reading->brief = json_is_true(value);
		return json_is_boolean(value);
	case KEY_REMOVED:
		reading->removed = json_is_true(value);
		return json_is_boolean(value);
	case KEY_WHOLE:
		reading->whole = json_is_true(value);
		return json_is_boolean(value);
	case KEY_OPERATION:
		return take_number(&reading->operation, value, INT64_MAX);
	case KEY_AFTER:
		reading->has_after = true;
		return take_number(&reading->after, value, INT64_MAX - 1);
	case KEY_LIMIT:
		return take_number(&reading->limit, value, EVENTS_MAX);
	case KEY_RANGE:
		return take_number(&reading->range_s, value, HISTORY_RANGE_MAX_S) &&
		       reading->range_s;
	case KEY_NODE:
		return take_number(&reading->node, value, 64);
	case KEY_FOLLOW:
		reading->has_follow = true;
		reading->follow = json_is_true(value);
		return json_is_boolean(value);
	case KEY_DRILL:
		reading->drill = message_of(value, &wire__drill__descriptor);
		return reading->drill != NULL;
	case KEY_LOG:
		reading->log = message_of(value, &wire__log_ask__descriptor);
		return reading->log != NULL;
	case KEY_IMAGES:
		reading->images = message_of(value, &wire__images_ask__descriptor);
		return reading->images != NULL;
	default:
		return false;
	}
}

static unsigned key_named(const char *name)
{
	static const struct {
		const char *name;
		unsigned key;
	} keys[] = {
		{ "name", KEY_NAME },	{ "operation", KEY_OPERATION }, { "after", KEY_AFTER },
		{ "limit", KEY_LIMIT }, { "follow", KEY_FOLLOW }, { "range_s", KEY_RANGE },
		{ "brief", KEY_BRIEF },	{ "drill", KEY_DRILL }, { "names", KEY_NAMES },
		{ "node", KEY_NODE | KEY_NODE_NAME }, { "log", KEY_LOG }, { "whole", KEY_WHOLE },
		{ "failure", KEY_FAILURE }, { "off", KEY_OFF }, { "images", KEY_IMAGES },
		{ "removed", KEY_REMOVED },
	};

	for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
		if (strcmp(keys[i].name, name) == 0)
			return keys[i].key;
	return 0;
}

static int take_keys(struct read_request *reading, const json_t *request,
		     struct api_error *ret_refusal)
{
	const struct verb *verb = reading->verb;
	unsigned seen = 0;
	const char *name;
	json_t *value;

	json_object_foreach((json_t *)request, name, value) {
		unsigned key = key_named(name) & (verb->required | verb->optional | KEY_WHOLE);

		if (strcmp(name, "id") == 0 || strcmp(name, "do") == 0)
			continue;
		if (!key) {
			refuse(ret_refusal, "bad-request", MSG_REQUEST_KEY_UNKNOWN, verb->name,
			       name);
			return -EINVAL;
		}
		if (!take_key(reading, key, value)) {
			refuse(ret_refusal, "bad-request", MSG_REQUEST_KEY_INVALID, name);
			return -EINVAL;
		}
		seen |= key;
	}
	if (verb->required & ~seen) {
		refuse(ret_refusal, "bad-request", MSG_REQUEST_KEY_MISSING, verb->name,
		       verb->required & KEY_NAME    ? "name"
		       : verb->required & KEY_NODE  ? "node"
		       : verb->required & KEY_DRILL ? "drill"
		       : verb->required & KEY_LOG   ? "log"
		       : verb->required & KEY_IMAGES ? "images"
		       : verb->required & KEY_AFTER ? "after"
						    : "operation");
		return -EINVAL;
	}
	return 0;
}

int read_request_new(const char *verb, const json_t *request, struct read_request **ret,
		     struct api_error *ret_refusal)
{
	struct read_request *reading = mem_new(struct read_request);
	int error;

	reading->verb = verb_named(verb);
	reading->limit = EVENTS_DEFAULT;
	reading->range_s = HISTORY_RANGE_DEFAULT_S;
	error = take_keys(reading, request, ret_refusal);
	if (error) {
		read_request_free(reading);
		return error;
	}
	*ret = reading;
	return 0;
}

bool read_request_takes_parts(const struct read_request *reading)
{
	return reading && reading->whole;
}

void read_request_free(struct read_request *reading)
{
	if (!reading)
		return;
	wire_free(reading->drill);
	wire_free(reading->log);
	wire_free(reading->images);
	history_query_free(reading->history);
	json_decref(reading->names);
	json_decref(reading->rest);
	json_decref(reading->trials);
	free(reading->failure);
	free(reading);
}

struct view_source read_view_source(const struct read_source *source, struct start_queue *turns)
{
	struct view_source view = {
		.state = core_state(source->core), .node = source->node,
		.wall_ms = source->wall_ms, .closed_ms = source->closed_ms,
		.membership = core_membership(source->core), .unseen_ms = source->unseen_ms,
		.busy = core_balance(source->core),
		.turns = turns, .usage = source->usage, .outlook = source->outlook,
		.job_reports = core_job_reports(source->core), .clocks = source->clocks,
	};

	core_standing(source->core, &view.standing);
	return view;
}

int read_request_page(struct read_request *reading, const struct read_source *source,
		      json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	struct start_queue turns = { 0 };
	struct view_source view = read_view_source(source, &turns);
	int error;

	reading->source = source;
	reading->core = source->core;
	reading->survey = source->survey;
	reading->behind = source->behind;
	reading->untrusted = source->untrusted;
	reading->end_ms = source->page_ms ? clock_ms() + source->page_ms : 0;
	error = reading->verb->page(reading, &view, ret_data, ret_last, ret_refusal);
	start_queue_forget(&turns);
	return error;
}
