/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/spec/plan.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "api/json_field.h"
#include "api/vm_spec.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/spec/settings.h"
#include "wire/limits.h"

void spec_plan_free(struct spec_plan *plan)
{
	json_t *const owned[] = { plan->given, plan->record, plan->source.files, plan->inherited,
				  plan->old_essence, plan->essence, plan->before, plan->after,
				  plan->growths, plan->detached, plan->changes, plan->steps };

	for (size_t i = 0; i < NEWDISKS_MAX; i++)
		image_free(&plan->images[i]);
	new_disks_free(&plan->disks);
	domain_edit_free(plan->hardware);
	clone_free(plan->clone);
	import_end(&plan->import);
	for (size_t i = 0; i < ARRAY_SIZE(owned); i++)
		json_decref(owned[i]);
}

const json_t *spec_wanted(const json_t *given, const json_t *present, const char *name)
{
	const json_t *value = json_object_get(given, name);

	return json_equal(value, json_object_get(present, name) ?: json_null()) ? NULL : value;
}

char *spec_find_image(const struct spec_plan *plan, const char *word, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *path = new_disk_resolve(plan->import.volumes, word, ret_error);

	if (!path || access(path, F_OK) == 0)
		return steal_ptr(path);
	*ret_error = ctl_error_make(EXIT_NO_SUCH, "no-such", "there is no image '%s' (%s): see "
				    "clusterctl image list", word, strerror(errno));
	return NULL;
}

bool spec_blame_entry(struct ctl_error *error, const char *list, size_t position)
{
	_cleanup_(freep) char *member =
		error->wrong ? mem_printf("spec.%s[%zu].%s", list, position, error->wrong) : NULL;

	return ctl_error_blame(error, member);
}

json_t *spec_match(const struct spec_plan *plan, const char *list, const char *key,
		   struct ctl_error *ret_error)
{
	const json_t *entries = json_object_get(plan->given, list);
	const json_t *present = json_object_get(plan->before, list);
	json_auto_t *unnamed = json_array(), *matches = json_array();
	size_t i, taken = 0;
	json_t *item;

	json_array_foreach(present, i, item)
		if (!vm_spec_device(entries, key, field_text(item, key)))
			json_array_append(unnamed, item);
	json_array_foreach(entries, i, item) {
		const char *name = field_text(item, key);
		json_t *device = *name ? vm_spec_device(present, key, name)
				 : *field_text(item, "file") ? NULL
							     : json_array_get(unnamed, taken++);

		if (*name && vm_spec_device(entries, key, name) != item) {
			*ret_error = ctl_error_make(EXIT_FAILED, "invalid",
						    "spec.%s has the %s %s twice", list, key, name);
			return NULL;
		}
		json_array_append(matches, device ?: json_null());
	}
	/* By position, deleting the first entry of a list would remove the last device. */
	if (!taken || taken >= json_array_size(unnamed))
		return json_incref(matches);
	/* The addresses of a clone's cards are not known yet, so it keeps the first cards. */
	if (plan->clone && strcmp(list, "nics") == 0)
		return json_incref(matches);
	*ret_error = ctl_error_make(EXIT_FAILED, "invalid",
				    "spec.%s leaves out a device of %s, but it is unclear which "
				    "one: give each entry its %s", list, plan->import.name, key);
	return NULL;
}

/* ---------------------------------------------------------------- where it begins */

static bool plan_read_definition(struct spec_plan *plan, const char *xml,
				 struct ctl_error *ret_error)
{
	char why[DOMAIN_WHY_SIZE];

	domain_edit_free(steal_ptr(plan->hardware));
	return domain_edit_read(xml, strlen(xml), &plan->hardware, why, sizeof(why)) == 0 ||
	       CTL_REFUSE(ret_error, "invalid", "%s", why);
}

static bool plan_begin_with(struct spec_plan *plan, const char *xml, struct ctl_error *ret_error)
{
	if (!plan_read_definition(plan, xml, ret_error) ||
	    !(plan->old_essence = spec_essence(plan->hardware, ret_error)))
		return false;
	plan->before = spec_read(&plan->source, plan->hardware, plan->old_essence);
	return true;
}

static bool plan_begin_present(struct spec_plan *plan, struct ctl_error *ret_error)
{
	const char *etag = cli_value(plan->import.call, "if-match"), *name = plan->import.name;
	json_auto_t *vm = NULL;

	if (cli_has(plan->import.call, "create-only"))
		return CTL_REFUSE(ret_error, "exists", "a VM named '%s' already exists", name) ||
		       ctl_error_blame(ret_error, name);
	if (!field_true(plan->record, "current")) {
		*ret_error = ctl_error_make(EXIT_NO_QUORUM, "no-quorum", "this node has no quorum, "
					    "so its record of %s may be outdated", name);
		return false;
	}
	plan->source.record = plan->record;
	vm = spec_read_vm(&plan->source, ret_error);
	if (vm && etag && !field_is(vm, "etag", etag))
		return CTL_REFUSE(ret_error, "stale",
				  "%s has changed since it was read, so nothing was done: read it "
				  "again, and repeat the change",
				  name);
	/* A caller who passes the present ETag has seen the VM since the document was saved. */
	plan->is_stale = !etag && plan->etag &&
			 !json_equal(plan->etag, json_object_get(vm, "etag"));
	return vm && plan_begin_with(plan, field_text(plan->record, "xml"), ret_error) &&
	       spec_disks_choose(plan, ret_error);
}

static bool plan_begin_clone(struct spec_plan *plan, struct ctl_error *ret_error)
{
	static const char *const words[] = { "vm", "clone" };
	static const char *const passed[] = { "linked", "plan" };
	static const char *const not_inherited[] = { "wanted", "tags", "notes", "is_template",
						     "apart", "spread", "together", "near", "after",
						     "snapshots" };
	const json_t *first_disk = json_array_get(json_object_get(plan->given, "disks"), 0);
	const struct cli_call *own = plan->import.call;
	struct cli_call *call = &plan->clone_call;
	struct clone_draft draft;
	size_t used;

	*call = (struct cli_call){ own->cli, cli_find(own->cli, words, ARRAY_SIZE(words), &used),
				   { cli_value(own, "clone-of"), plan->import.name }, 2 };
	cli_give(call, "stopped", NULL);
	for (size_t i = 0; i < ARRAY_SIZE(passed); i++)
		if (cli_has(own, passed[i]))
			cli_give(call, passed[i], NULL);
	if (*field_text(first_disk, "volume"))
		cli_give(call, "volume", field_text(first_disk, "volume"));
	if (!clone_open(plan->import.ctl, call,
			json_is_object(json_object_get(plan->given, "cloud_init")), &plan->clone,
			ret_error))
		return false;
	draft = clone_draft(plan->clone);
	json_object_update(plan->source.files, draft.sizes);
	plan->source.record = plan->inherited = json_deep_copy(draft.source);
	for (size_t i = 0; i < ARRAY_SIZE(not_inherited); i++)
		json_object_del(plan->inherited, not_inherited[i]);
	return plan_begin_with(plan, draft.xml, ret_error) && spec_disks_choose(plan, ret_error);
}

static bool plan_begin_new(struct spec_plan *plan, struct ctl_error *ret_error)
{
	const char *name = plan->import.name;
	_cleanup_(freep) char *xml = NULL;

	if (cli_has(plan->import.call, "if-match"))
		return CTL_REFUSE(ret_error, "stale", "there is no VM '%s' that could have this "
				  "ETag: it may have been removed or renamed", name);
	if (!text_valid_name(name, WIRE_NAME_MAX))
		return CTL_BLAME(ret_error, name, "'%s' is not a valid VM name: use 1 to %d "
				 "letters, digits, '.', '_' and '-', starting with a letter or "
				 "digit", name, WIRE_NAME_MAX);
	if (cli_has(plan->import.call, "clone-of"))
		return plan_begin_clone(plan, ret_error);
	/* A mistyped name in a small change must not create a VM. */
	if (!json_object_get(plan->given, "disks")) {
		*ret_error = ctl_error_no_such(name, "there is no VM '%s'; to create it, give its "
					       "spec a list of disks, which may be empty", name);
		return false;
	}
	return spec_disks_choose(plan, ret_error) && (xml = spec_machine_make(plan, ret_error)) &&
	       plan_begin_with(plan, xml, ret_error);
}

/* ---------------------------------------------------------------- where it ends */

static bool plan_write_definition(struct spec_plan *plan, struct ctl_error *ret_error)
{
	struct import *import = &plan->import;
	struct buf xml = { 0 };
	const char *target;
	json_t *path;

	domain_edit_write(plan->hardware, &xml);
	import->xml = buf_steal_str(&xml);
	if (!import_attach_seed(import, ret_error))
		return false;
	if (import->seed.path)
		json_object_set_new(plan->source.files, import->seed.path,
				    cloud_config_spec(&import->seed.config));
	if (!plan_read_definition(plan, import->xml, ret_error))
		return false;
	/* Disks go last, so that no new seed or CD drive takes one of their targets. */
	json_object_foreach(plan->detached, target, path)
		domain_edit_remove(plan->hardware, WIRE__DOM_CHANGE__KIND__DISK, target);
	domain_edit_write(plan->hardware, &xml);
	free(import->xml);
	import->xml = buf_steal_str(&xml);
	plan->essence = spec_essence(plan->hardware, ret_error);
	return plan->essence;
}

static void plan_compare(struct spec_plan *plan)
{
	json_auto_t *nothing = json_object(), *of_hardware = NULL;
	const char *target;
	json_t *mib, *seed;

	plan->after = spec_read(&plan->source, plan->hardware, plan->essence);
	of_hardware = vm_spec_diff(plan->before, plan->after);
	plan->changes_definition = json_array_size(of_hardware) || plan->import.seed.path;
	json_object_foreach(plan->growths, target, mib)
		json_object_set(vm_spec_device(json_object_get(plan->after, "disks"), "target",
					       target),
				"size_mib", mib);
	if (!plan->record && field_true(plan->given, "template"))
		json_object_set_new(plan->after, "power", json_string("stopped"));
	spec_settings_merge(plan->after, plan->given);
	plan->changes = vm_spec_diff(plan->record ? plan->before : nothing, plan->after);
	/* A new seed may differ only in what is hidden. */
	seed = json_object_get(plan->after, "cloud_init");
	if (plan->import.seed.path && !spec_wanted(plan->after, plan->before, "cloud_init"))
		json_array_append_new(plan->changes,
				      json_pack("{s:s,s:O,s:O}", "field", "cloud_init", "from",
						seed, "to", seed));
}

/* A list that was saved earlier lacks the disks that somebody has added since. */
static bool plan_check_stale(const struct spec_plan *plan, struct ctl_error *ret_error)
{
	_cleanup_(buf_free) struct buf lost = { 0 };
	const char *name = plan->import.name, *target;
	json_t *path;

	if (!plan->is_stale || !json_array_size(plan->changes))
		return true;
	json_object_foreach(plan->detached, target, path)
		buf_printf(&lost, "%s%s", lost.len ? ", " : "",
			   strcmp(target, "seed") == 0 ? "its cloud-init seed" : target);
	if (lost.len && !cli_has(plan->import.call, "overwrite"))
		return CTL_REFUSE(ret_error, "stale",
				  "nothing was done: the document's etag is not the current one of "
				  "%s, and applying it would %s %s. Repeat your change in a new "
				  "output of clusterctl vm spec %s, or add --overwrite",
				  name,
				  cli_has(plan->import.call, "delete-disks") ? "detach and delete"
									     : "detach",
				  buf_str(&lost), name);
	for (size_t i = 0; i < plan->disks.n; i++)
		if (!*field_text(plan->new_entries[i], "image") && !plan->disks.disks[i].is_there)
			ctl_warn("%s is a new, empty disk; to give %s a detached disk "
				 "back, name it in the field file",
				 plan->disks.disks[i].path, name);
	ctl_warn("the document's etag is not the current one of %s, so it may undo later "
		 "changes%s%s", name, lost.len ? "; it detaches " : "", buf_str(&lost));
	return true;
}

bool spec_plan_make(struct spec_plan *plan, struct ctl *ctl, const char *name,
		    const json_t *document, struct ctl_error *ret_error)
{
	const json_t *etag = json_object_get(document, "etag");
	struct import *import = &plan->import;

	if (!import_begin(import, ctl, ctl->call, ret_error))
		return false;
	if (!ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "vm", "name", name), &plan->record,
			    ret_error)) {
		if (ret_error->exit != EXIT_NO_SUCH)
			return false;
		ctl_error_free(ret_error);
	}
	import->name = plan->disks.vm = plan->record ? field_text(plan->record, "name") : name;
	import->done = "written";
	plan->given = json_deep_copy(json_object_get(document, "spec"));
	plan->etag = json_is_null(etag) ? NULL : etag;
	plan->source = (struct spec_source){ NULL, import->volumes, import->nodes, json_object() };
	plan->growths = json_object();
	plan->detached = json_object();
	plan->steps = json_array();
	if (!spec_spelling_mend(plan->given, ret_error) ||
	    !(plan->record ? plan_begin_present : plan_begin_new)(plan, ret_error) ||
	    !spec_machine_edit_board(plan, ret_error) ||
	    !spec_machine_edit_size(plan, ret_error) || !spec_disks_edit(plan, ret_error) ||
	    !spec_cards_edit(plan, ret_error) || !spec_machine_edit(plan, ret_error) ||
	    !spec_seed_edit(plan, ret_error) || !plan_write_definition(plan, ret_error))
		return false;
	plan_compare(plan);
	if (field_true(plan->after, "template") && !field_is(plan->after, "power", "stopped"))
		return CTL_BLAME(ret_error, "spec.power",
				 "a template never runs, so its power must be stopped");
	return plan_check_stale(plan, ret_error) && spec_live_decide(plan, ret_error);
}
