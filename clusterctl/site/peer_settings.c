/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/site/peer_settings.h"

#include <string.h>

#include "api/json_field.h"
#include "base/buf.h"
#include "base/mem.h"
#include "clusterctl/site/site.h"

/* The keys whose values tie VMs to each other, or select them together. */
static const char *const labelled[] = { "tags", "apart", "spread", "together", "near" };

/* A VM that has changed sides with the peer is one that the peer has had a say in already. */
static bool is_local(const struct peer_settings_scene *scene, const json_t *vm)
{
	const json_t *site = json_object_get(vm, "site");

	return !field_number(site, "term") ||
	       !site_find(json_object_get(site, "replicas"), "peer", scene->peer);
}

/* A field is a text with commas, or an array of texts. The caller frees the result. */
static char *list_of(const json_t *record, const char *key)
{
	const json_t *value = json_object_get(record, key), *item;
	struct buf list = { 0 };
	size_t i;

	buf_append_str(&list, field_text(record, key));
	json_array_foreach(value, i, item)
		buf_printf(&list, "%s%s", i ? "," : "", json_string_value(item) ?: "");
	return buf_steal_str(&list);
}

/* "db/domain" and "db:2" have the label db, and vm set takes "+db" for a tag. */
static size_t label_of(const char *item, const char **ret)
{
	*ret = item + strspn(item, " +-");
	return strcspn(*ret, ",/: ");
}

static bool list_has_label(const char *list, const char *item)
{
	const char *label, *other;
	const size_t len = label_of(item, &label);

	for (; *list; list += strcspn(list, ","), list += *list == ',')
		if (label_of(list, &other) == len && strncasecmp(label, other, len) == 0)
			return true;
	return false;
}

static bool is_label_of_local_vm(const struct peer_settings_scene *scene, const char *key,
				 const char *item)
{
	const bool is_tag = strcmp(key, "tags") == 0;
	const json_t *vm;
	size_t i;

	json_array_foreach(scene->vms, i, vm)
		for (size_t k = 0; is_local(scene, vm) && k < ARRAY_SIZE(labelled); k++) {
			_cleanup_(freep) char *list = list_of(vm, labelled[k]);

			if (is_tag == (strcmp(labelled[k], "tags") == 0) &&
			    list_has_label(list, item))
				return true;
		}
	return false;
}

static bool is_name_of_local_vm(const struct peer_settings_scene *scene, const char *key,
				const char *item)
{
	const json_t *vm = site_find(scene->vms, "name", item);

	return !vm || is_local(scene, vm);
}

/* The list of the point, without what is barred, and with all that the own record has. */
static void choose_list(json_t *settings, const struct peer_settings_scene *scene, const char *key,
			const char *own,
			bool (*is_barred)(const struct peer_settings_scene *scene, const char *key,
					  const char *item),
			struct buf *left)
{
	_cleanup_(freep) char *sent = mem_strdup(field_text(settings, key));
	_cleanup_(buf_free) struct buf list = { 0 }, barred = { 0 };
	char *rest = sent, *item;

	buf_append_str(&list, own);
	while ((item = strsep(&rest, ", "))) {
		struct buf *to = is_barred(scene, key, item) ? &barred : &list;

		if (*item && !list_has_label(own, item))
			buf_printf(to, "%s%s", to->len ? "," : "", item);
	}
	if (barred.len)
		buf_printf(left, " %s=%s", key, buf_str(&barred));
	json_object_set_new(settings, key, json_string(buf_str(&list)));
}

/* A VM stops those of a lower priority when it finds no room. */
static void choose_priority(json_t *settings, const struct peer_settings_scene *scene)
{
	const char *sent = *field_text(settings, "priority") ? field_text(settings, "priority")
							     : "medium";
	const char *given = strcmp(sent, "low") == 0 ? "low" : "medium";
	const json_t *vm;
	size_t i;

	json_array_foreach(scene->vms, i, vm)
		if (is_local(scene, vm) && !field_true(vm, "is_template") &&
		    field_is(vm, "priority", "low"))
			given = "low";
	if (*field_text(scene->own, "priority"))
		given = field_text(scene->own, "priority");
	if (strcmp(sent, given) != 0)
		ctl_say("- its priority is %s instead of %s, because %s; you can change it with "
			"clusterctl vm set", given,
			sent, scene->own ? "this cluster's own record of the VM takes precedence"
					 : "a peer's VM must not cause this cluster's VMs to be "
					   "stopped");
	json_object_set_new(settings, "priority",
			    json_string(strcmp(given, "medium") == 0 ? "" : given));
}

static void leave_out(json_t *settings, const char *const *keys, size_t n, const char *why)
{
	_cleanup_(buf_free) struct buf left = { 0 };

	for (size_t i = 0; i < n; i++) {
		if (*field_text(settings, keys[i]))
			buf_printf(&left, " %s=%s", keys[i], field_text(settings, keys[i]));
		json_object_del(settings, keys[i]);
	}
	if (left.len)
		ctl_say("- these settings %s:%s", why, buf_str(&left));
}

json_t *peer_settings_choose(const json_t *settings, const struct peer_settings_scene *scene)
{
	static const char *const of_site[] = { "owners", "prefer", "backup_to" };
	static const char *const of_original[] = { "notes", "after" };
	_cleanup_(buf_free) struct buf left = { 0 };
	_cleanup_(freep) char *own_after = NULL;
	json_t *chosen = json_copy((json_t *)settings);

	leave_out(chosen, of_site, ARRAY_SIZE(of_site),
		  "are left out, because they refer to nodes or a volume of the other site");
	choose_priority(chosen, scene);
	if (scene->is_test) {
		leave_out(chosen, of_original, ARRAY_SIZE(of_original),
			  "are left out of a test VM");
		return chosen;
	}
	for (size_t i = 0; i < ARRAY_SIZE(labelled); i++) {
		_cleanup_(freep) char *own = list_of(scene->own, labelled[i]);

		choose_list(chosen, scene, labelled[i], own, is_label_of_local_vm, &left);
	}
	own_after = list_of(scene->own, "after");
	choose_list(chosen, scene, "after", own_after, is_name_of_local_vm, &left);
	if (left.len)
		ctl_say("- these settings are left out, because they would tie the VM to VMs that "
			"did not come from the other site:%s", buf_str(&left));
	return chosen;
}
