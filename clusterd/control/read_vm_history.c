/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verb "vm-history": all events of one VM that are kept (clusterd/core/audit/vm_history.h). */
#include "clusterd/control/read_private.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/audit/vm_history.h"
#include "messages/audit.h"
#include "messages/vm.h"
#include "wire/message.h"

struct history_page {
	struct read_request *reading;
	const struct view_source *source;
	json_t *list;
	size_t used;
	bool is_full;
};

/* Events are taken by their ids, so one that changes its place between two pages is not missed. */
static void add_to_page(struct history_page *page, const Wire__Event *event)
{
	json_auto_t *item = NULL;

	if (page->is_full || event->id < page->reading->next)
		return;
	item = view_make(&view_event, page->source, event);
	page->used += read_make_fit(page->reading, item) + 1;
	page->is_full = page->used > PAGE_MAX && json_array_size(page->list);
	if (page->is_full)
		return;
	json_array_append(page->list, item);
	page->reading->next = event->id + 1;
}

/* The admission of a gap has the form of an event, so that each client and each export shows it. */
static void admit_gap(struct history_page *page, uint64_t id, uint64_t time_ms, const char *text)
{
	_cleanup_(freep) char *subject = mem_printf("vm %s", page->reading->name);
	Wire__Event gap = WIRE__EVENT__INIT;

	gap.id = id;
	gap.time_ms = time_ms;
	gap.severity = WIRE__EVENT__SEVERITY__WARNING;
	gap.subject = subject;
	gap.text = (char *)text;
	gap.vm = page->reading->vm;
	add_to_page(page, &gap);
}

static bool is_of_history(const struct history_page *page, const Wire__Event *event)
{
	if (page->reading->vm)
		return vm_history_owner(page->source->state, event) == page->reading->vm;
	return strncmp(event->subject, "vm ", strlen("vm ")) == 0 &&
	       strcmp(event->subject + strlen("vm "), page->reading->name) == 0;
}

typedef bool event_visit_fn(struct history_page *page, const Wire__Event *event);

/* Visits the events from the oldest on, until visit() returns true. Returns whether it has. */
static bool walk_history(struct history_page *page, const Wire__VmHistory *older,
			 event_visit_fn *visit)
{
	const struct state *state = page->source->state;

	for (size_t i = 0; i < older->n_events; i++) {
		_cleanup_(wire_room_free) struct wire_room room = { 0 };
		const Wire__Event *event = wire_read(&room, &wire__event__descriptor,
						     older->events[i].data, older->events[i].len);

		if (event && visit(page, event))
			return true;
	}
	for (size_t i = state_lower(state, WIRE__TABLE__TABLE_EVENT, page->reading->next);
	     i < state_count(state, WIRE__TABLE__TABLE_EVENT); i++) {
		const Wire__Event *event = state_at(state, WIRE__TABLE__TABLE_EVENT, i);

		if (is_of_history(page, event) && visit(page, event))
			return true;
	}
	return false;
}

static bool visit_any(struct history_page *page, const Wire__Event *event)
{
	return true;
}

static bool visit_addition(struct history_page *page, const Wire__Event *event)
{
	return message_is(event->text, MSG_VM_ADDED);
}

static bool visit_to_add(struct history_page *page, const Wire__Event *event)
{
	add_to_page(page, event);
	return page->is_full;
}

static void admit_gaps(struct history_page *page, const Wire__VmHistory *older)
{
	const struct state *state = page->source->state;
	size_t limit = vm_history_limit(state_count(state, WIRE__TABLE__TABLE_VM));
	_cleanup_(freep) char *text = mem_printf(MSG_AUDIT_DROPPED, older->dropped, limit / 1024);

	if (older->dropped)
		admit_gap(page, older->dropped_id, older->dropped_ms, text);
	else if (page->reading->begun)
		return;
	else if (!page->reading->vm)
		admit_gap(page, 0, 0, MSG_AUDIT_REMOVED_LONG_AGO);
	else if (!walk_history(page, older, visit_addition))
		admit_gap(page, 0, 0, MSG_AUDIT_NOT_KEPT);
}

int read_vm_history(struct read_request *reading, const struct view_source *source,
		    json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	struct history_page page = { reading, source, .used = 1 };
	_cleanup_(wire_freep) Wire__VmHistory *older = NULL;

	if (!reading->begun)
		reading->vm = (reading->removed ? vm_history_find_removed
						: vm_history_find)(source->state, reading->name);
	if (reading->removed && !reading->vm) {
		refuse(ret_refusal, "no-such", MSG_AUDIT_NONE_REMOVED, reading->name,
		       VM_HISTORY_REMOVED_MAX);
		return -ENOENT;
	}
	older = vm_history_open(source->state, reading->vm);
	if (!reading->begun && !reading->vm && !walk_history(&page, older, visit_any))
		return refuse_vm(ret_refusal, reading->name);
	page.list = json_array();
	admit_gaps(&page, older);
	reading->begun = true;
	*ret_last = !walk_history(&page, older, visit_to_add);
	*ret_data = page.list;
	return 0;
}
