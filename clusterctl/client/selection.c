/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/client/selection.h"

#include <ctype.h>
#include <fnmatch.h>
#include <string.h>
#include <strings.h>

#include "api/json_field.h"
#include "base/buf.h"
#include "base/mem.h"
#include "base/spelling.h"
#include "base/user_input.h"

#define WILDCARDS "*?["

enum { MAC_DIGITS = 12 };

static const char *const states[] = {
	"running", "stopped", "paused",	   "starting", "stopping", "migrating",
	"saving",  "saved",   "restoring", "failed",   "unknown",  "unmanaged",
	"template",
};

bool selection_is(const char *word)
{
	return strpbrk(word, "=," WILDCARDS);
}

/* ---- one value ---- */

static bool matches_name(const json_t *vm, const char *pattern)
{
	return fnmatch(pattern, field_text(vm, "name"), 0) == 0 || field_is(vm, "uuid", pattern);
}

static bool matches_tag(const json_t *vm, const char *pattern)
{
	const json_t *tag;
	size_t i;

	json_array_foreach(json_object_get(vm, "tags"), i, tag)
		if (json_is_string(tag) && fnmatch(pattern, json_string_value(tag), 0) == 0)
			return true;
	return false;
}

static bool any_matches(const json_t *list, const char *field, const char *pattern)
{
	const json_t *item;
	size_t i;

	json_array_foreach(list, i, item)
		if (fnmatch(pattern, field_text(item, field), FNM_CASEFOLD) == 0)
			return true;
	return false;
}

/* Switches and Windows write MAC addresses as 5254.00ab.cdef and 52-54-00-AB-CD-EF. */
static bool matches_mac(const json_t *vm, const char *pattern)
{
	_cleanup_(buf_free) struct buf digits = { 0 }, usual = { 0 };

	for (const char *at = pattern; *at; at++)
		if (!strchr(":-.", *at))
			buf_append_byte(&digits, (uint8_t)*at);
	if (digits.len == MAC_DIGITS && !strpbrk(pattern, WILDCARDS)) {
		for (size_t i = 0; i < MAC_DIGITS; i += 2)
			buf_printf(&usual, "%s%.2s", i ? ":" : "", buf_str(&digits) + i);
		pattern = buf_str(&usual);
	}
	return any_matches(json_object_get(json_object_get(vm, "essence"), "nics"), "mac",
			   pattern) ||
	       any_matches(json_object_get(json_object_get(vm, "live"), "nics"), "mac", pattern);
}

static bool matches_ip(const json_t *vm, const char *pattern)
{
	return any_matches(json_object_get(json_object_get(vm, "guest"), "addresses"), "address",
			   pattern);
}

static bool matches_note(const json_t *vm, const char *text)
{
	return strcasestr(field_text(vm, "notes"), text);
}

const char *selection_state(const json_t *vm)
{
	if (field_true(vm, "unmanaged"))
		return "unmanaged";
	return field_true(vm, "is_template") && field_is(vm, "state", "stopped")
		       ? "template"
		       : field_text(vm, "state");
}

static bool matches_state(const json_t *vm, const char *state)
{
	return strcasecmp(selection_state(vm), state) == 0;
}

bool selection_is_on(const json_t *vm, const char *node)
{
	return field_is(vm, "owner_name", node) || field_is(vm, "from_name", node) ||
	       (*field_text(vm, "owner_name") && field_is(vm, "to_name", node));
}

/* The value as records have it, borrowed; NULL with an error: a typo must not go unnoticed. */
typedef const char *resolve_fn(const json_t *vms, const json_t *nodes, const char *value,
			       struct ctl_error *ret_error);

static const char *resolve_name(const json_t *vms, const json_t *nodes, const char *value,
				struct ctl_error *ret_error)
{
	const json_t *vm;
	size_t i;

	if (strpbrk(value, WILDCARDS))
		return value;
	json_array_foreach(vms, i, vm)
		if (matches_name(vm, value))
			return value;
	*ret_error = ctl_error_no_such(
		value, "there is no VM '%s' in this cluster; see clusterctl vm list", value);
	return NULL;
}

static const char *resolve_state(const json_t *vms, const json_t *nodes, const char *value,
				 struct ctl_error *ret_error)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	for (size_t i = 0; i < ARRAY_SIZE(states); i++)
		if (strcasecmp(states[i], value) == 0)
			return value;
	spelling_explain("state", value, states, ARRAY_SIZE(states), &why);
	*ret_error = ctl_error_make(EXIT_USAGE, "invalid", "%s", buf_str(&why));
	return NULL;
}

static const char *resolve_node(const json_t *vms, const json_t *nodes, const char *value,
				struct ctl_error *ret_error)
{
	const char *found = NULL;
	const json_t *node;
	size_t i, n = 0;

	if (ctl_node_id(nodes, value))
		return value;
	json_array_foreach(nodes, i, node)
		if (input_same_host(field_text(node, "name"), value) && n++ == 0)
			found = field_text(node, "name");
	if (n == 1)
		return found;
	*ret_error = ctl_error_no_such(
		value, "there is no node '%s' in this cluster; see clusterctl node list",
		value);
	return NULL;
}

static const char *resolve_mac(const json_t *vms, const json_t *nodes, const char *value,
			       struct ctl_error *ret_error)
{
	size_t digits = 0;

	for (const char *at = value; *at; at++)
		digits += isxdigit((unsigned char)*at) != 0;
	if (strpbrk(value, WILDCARDS) || digits == MAC_DIGITS)
		return value;
	*ret_error = ctl_error_make(EXIT_USAGE, "invalid",
				    "mac= must be a whole address like 52:54:00:12:34:56, or a "
				    "pattern like '*34:56', not '%s'", value);
	return NULL;
}

/* The first one is meant where no key is given. clusterctl/cli/parse.c knows these keys, too. */
static const struct condition {
	const char *key;
	bool (*matches)(const json_t *vm, const char *value);
	resolve_fn *resolve;
} conditions[] = {
	{ "name", matches_name, resolve_name },
	{ "tag", matches_tag },
	{ "state", matches_state, resolve_state },
	{ "node", selection_is_on, resolve_node },
	{ "mac", matches_mac, resolve_mac },
	{ "ip", matches_ip },
	{ "note", matches_note },
};

/* ---- the whole ---- */

struct selecting {
	const json_t *vms, *nodes;
	const struct condition *condition;	/* NULL: the first word is yet to come */
	bool *failed;				/* by VM: one of the conditions before this one */
	bool *holds;				/* by VM: this one, by a value so far */
};

static void selecting_end_condition(struct selecting *selecting)
{
	for (size_t i = 0; selecting->condition && i < json_array_size(selecting->vms); i++) {
		selecting->failed[i] |= !selecting->holds[i];
		selecting->holds[i] = false;
	}
}

static const struct condition *find_condition(const char *key)
{
	for (size_t i = 0; i < ARRAY_SIZE(conditions); i++)
		if (strcmp(conditions[i].key, key) == 0)
			return &conditions[i];
	return NULL;
}

static bool selecting_take(struct selecting *selecting, char *part, const char *whole,
			   struct ctl_error *ret_error)
{
	const char *key = strchr(part, '=') ? strsep(&part, "=") : NULL, *value = part;
	const json_t *vm;
	size_t i;

	if (key || !selecting->condition) {
		selecting_end_condition(selecting);
		selecting->condition = key ? find_condition(key) : conditions;
	}
	if (!selecting->condition || !*value) {
		*ret_error = ctl_error_make(EXIT_NO_SUCH, "no-such",
					    "'%s' is not a valid VM name or selection; a selection "
					    "must look like web*, web1,web2, tag=test or "
					    "node=n1,state=running%s",
					    whole,
					    strcmp(key ?: "", "notes") == 0
						    ? ", and note=TEXT searches the notes" : "");
		return false;
	}
	if (selecting->condition->resolve)
		value = selecting->condition->resolve(selecting->vms, selecting->nodes, value,
						      ret_error);
	json_array_foreach(selecting->vms, i, vm)
		selecting->holds[i] |= value && selecting->condition->matches(vm, value);
	return value;
}

static json_t *selection_filter(const json_t *vms, const json_t *nodes, const char *word,
				struct ctl_error *ret_error)
{
	_cleanup_(freep) bool *failed = mem_new_array(bool, json_array_size(vms));
	_cleanup_(freep) bool *holds = mem_new_array(bool, json_array_size(vms));
	struct selecting selecting = { vms, nodes, NULL, failed, holds };
	_cleanup_(freep) char *copy = mem_strdup(word);
	json_t *selected, *vm;
	char *rest = copy;
	size_t i;

	while (rest)
		if (!selecting_take(&selecting, strsep(&rest, ","), word, ret_error))
			return NULL;
	selecting_end_condition(&selecting);
	selected = json_array();
	json_array_foreach(vms, i, vm)
		if (!failed[i])
			json_array_append(selected, vm);
	return selected;
}

bool selection_ask(struct ctl *ctl, const char *word, json_t **ret_vms, struct ctl_error *ret_error)
{
	json_t *vms = NULL, *nodes = NULL, *selected = NULL;

	if (ctl_ask_list(ctl, ctl_request("vms"), &vms, ret_error) &&
	    (!word || !strstr(word, "node=") ||
	     ctl_ask_list(ctl, ctl_request("nodes"), &nodes, ret_error)))
		selected = word ? selection_filter(vms, nodes, word, ret_error) : json_incref(vms);
	json_decref(vms);
	json_decref(nodes);
	if (selected)
		*ret_vms = selected;
	return selected;
}

/* ---- their order ---- */

/* left: name -> VM, of those that have no place yet. */
static void append_in_order(json_t *left, const char *name, json_t *names)
{
	json_t *vm = json_incref(json_object_get(left, name)), *before;
	size_t i;

	if (!vm)
		return;
	json_object_del(left, name);
	json_array_foreach(json_object_get(vm, "after"), i, before)
		append_in_order(left, json_string_value(before), names);
	json_array_append_new(names, json_string(field_text(vm, "name")));
	json_decref(vm);
}

json_t *selection_names_in_order(const json_t *vms)
{
	json_t *left = json_object(), *names = json_array(), *vm;
	size_t i;

	json_array_foreach(vms, i, vm)
		json_object_set(left, field_text(vm, "name"), vm);
	json_array_foreach(vms, i, vm)
		append_in_order(left, field_text(vm, "name"), names);
	json_decref(left);
	return names;
}
