/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/vm_brief.h"

#include "api/health.h"
#include "api/json_field.h"
#include "api/sentences.h"
#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/control/power_loss.h"
#include "clusterd/control/protection.h"
#include "clusterd/control/view/guest.h"
#include "clusterd/control/view/refused.h"
#include "clusterd/control/words.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/trouble/guest_facts.h"
#include "clusterd/core/volume/volume.h"

enum { ADDRESSES_MAX = 4 };

static const Wire__Essence *hardware_of(const Wire__Vm *vm)
{
	static const Wire__Essence nothing = WIRE__ESSENCE__INIT;

	if (vm->live && !derived_vm_at_rest(vm))
		return vm->live;
	return vm->essence ? vm->essence : &nothing;
}

unsigned vm_brief_vcpus(const Wire__Vm *vm)
{
	return hardware_of(vm)->vcpus_now ? hardware_of(vm)->vcpus_now : hardware_of(vm)->vcpus;
}

int vm_brief_cpu_percent(const struct view_source *source, const Wire__Vm *vm)
{
	const struct vm_load *load = derived_vm_load(source, vm);
	unsigned vcpus = vm_brief_vcpus(vm), percent;

	if (!load || !load->told || !vcpus)
		return -1;
	percent = load->told->cpu / vcpus / 10;
	return percent < 100 ? (int)percent : 100;
}

/* Otherwise each upgrade of clusterd would count as the death of its guests. */
static bool guest_runs(const struct view_source *source, const Wire__Vm *vm)
{
	const Wire__Node *owner = state_node(source->state, vm->owner);
	const char *state = derived_vm_state(source, vm);

	if (derived_vm_is_stranded(source, vm))
		return false;
	if (strcmp(state, "unknown") == 0)
		return derived_knows(source) && owner && vm->phase == WIRE__VM__PHASE__RUN &&
		       (source->standing.ring >> (vm->owner - 1) & 1);
	return strcmp(state, "running") == 0 || strcmp(state, "migrating") == 0 ||
	       strcmp(state, "saving") == 0 || strcmp(state, "restoring") == 0;
}

static const struct view_field watched_fields[] = {
	{ "id" }, { "name" }, { "state" }, { "last_known" }, { "wanted" }, { "owner_name" },
	{ "from_name" }, { "to_name" }, { "op" }, { "tags" }, { "is_template" }, { "unmanaged" },
	{ "seen_reason" }, { "tries" }, { "pending_restart" }, { "doubt" }, { "refused" },
	{ "notes" },
	{ "detail", TEXT, "the detail that `clusterctl vm list` shows for it", view_added },
	{ "detail_is_edit", BOOLEAN, "`detail` says only that an edit waits", view_added },
	{ "on_its_way", BOOLEAN,
	  "it is being started, stopped or restored, and has met no obstacle", view_added },
	{ "memory_mib", NUMBER, "its current memory", view_added },
	{ "vcpus", NUMBER, "its current number of vCPUs", view_added },
	{ "cpu_percent", NUMBER, "its vCPU usage; -1: unknown. `watch` reports it in steps of 5",
	  view_added },
	{ "protection", TEXT, "`yes`, `no`, or `exempt` if it needs no protection", view_added },
	{ "power_loss", BOOLEAN, "it is protected even if its node's BMC loses power", view_added },
	{ "backup_ms", NUMBER,
	  "when its last good backup was created; 0: it has none", view_added },
	{ "runs", BOOLEAN,
	  "its guest is running or migrating, even if clusterd is down on its node",
	  view_added },
	{ "started_ms", NUMBER, "when it last started; 0: it is off, or that is unknown",
	  view_added },
	{ "os", TEXT, "the operating system that its guest reports", view_added },
	{ "addresses", TEXTS, "the first four addresses that its guest reports", view_added },
	{ "more_addresses", TEXTS, "the other addresses that its guest reports", view_added },
	{ "macs", TEXTS, "the MAC addresses of its cards", view_added },
	{ "volumes", TEXTS, "the volumes of its disks, without those of CDs", view_added },
	{ "networks", TEXTS, "the bridges and networks of its cards, as `br0` or `br0/VLAN`",
	  view_added },
	{ "backup_policy", TEXT, "the tag of its backup policy; `\"\"`: none", view_added },
	{ "backup_schedule", TEXT, "its `backup`, or its policy's; `\"\"`: not set", view_added },
	{ "backup_keep", TEXT, "its `backup_keep`, or its policy's; `\"\"`: not set", view_added },
	{ "backup_store", TEXT, "its `backup_to`, or its policy's; `\"\"`: not set", view_added },
	{ 0 },
};
const struct view_table view_vm_watched = { "Brief VM", &wire__vm__descriptor, watched_fields,
					    .like = &view_vm };

json_t *vm_brief_for_health(const struct view_source *source, const Wire__Vm *vm)
{
	static const struct view_field fields[] = {
		{ "name" }, { "state" }, { "why" }, { "detail" }, { "last_known" }, { "current" },
		{ "phase" }, { "op" }, { "owner" }, { "owner_name" }, { "seen_reason" },
		{ "trouble" }, { "tries" }, { "retry" }, { "protected" }, { "wanted" },
		{ "unmanaged" }, { "possible_owners" }, { "preferred_owners" },
		{ "pending_restart" }, { "pending" }, { "changed_outside" }, { "image" },
		{ "freeze" }, { "parked" }, { "yields" }, { "yielded" },
		{ 0 },
	};
	static const struct view_table table = { .fields = fields, .like = &view_vm };
	json_t *json = view_make(&table, source, vm);

	words_show(json);
	return json;
}

static const Wire__GuestFacts *brief_guest(const struct view_source *source, const Wire__Vm *vm)
{
	static const Wire__GuestFacts nothing = WIRE__GUEST_FACTS__INIT;

	if (derived_vm_at_rest(vm))
		return &nothing;
	return guest_facts_of(source->busy.loads, vm) ?: &nothing;
}

static void brief_list_once(json_t *list, const char *text)
{
	if (*text && !field_lists(list, text))
		json_array_append_new(list, json_string(text));
}

/* These fields spare the tree and the tables of the web page a request for each VM. */
static void brief_add_lists(const struct view_source *source, const Wire__Vm *vm, json_t *json)
{
	json_t *addresses = json_array(), *volumes = json_array(), *networks = json_array();
	json_t *more = json_array(), *macs = json_array();
	const Wire__GuestFacts *guest = brief_guest(source, vm);
	const Wire__Essence *has = hardware_of(vm);

	for (size_t i = 0; i < guest->n_addresses; i++)
		brief_list_once(i < ADDRESSES_MAX ? addresses : more, guest->addresses[i]->address);
	for (size_t i = 0; vm->essence && i < vm->essence->n_nics; i++)
		brief_list_once(macs, vm->essence->nics[i]->mac);
	for (size_t i = 0; i < has->n_disks; i++) {
		const Wire__Volume *volume = volume_of_path(source->state, has->disks[i]->source);

		if (volume && !has->disks[i]->cdrom)
			brief_list_once(volumes, volume->name);
	}
	for (size_t i = 0; i < has->n_nics; i++) {
		const Wire__Nic *nic = has->nics[i];
		_cleanup_(freep) char *tagged = mem_printf("%s/%u", nic->source, nic->vlan);

		brief_list_once(networks, nic->vlan ? tagged : nic->source);
		brief_list_once(macs, nic->mac);
	}
	json_object_set_new(json, "addresses", addresses);
	json_object_set_new(json, "more_addresses", more);
	json_object_set_new(json, "macs", macs);
	json_object_set_new(json, "volumes", volumes);
	json_object_set_new(json, "networks", networks);
}

static void brief_add_policy(const struct view_source *source, const Wire__Vm *vm, json_t *json)
{
	const Wire__Volume *store =
		state_get(source->state, WIRE__TABLE__TABLE_VOLUME, backup_store_id(vm));

	view_set_text(json, "backup_policy", backup_policy(vm) ? backup_policy(vm)->tag : "");
	view_set_text(json, "backup_schedule", backup_schedule(vm));
	view_set_text(json, "backup_keep", backup_keep(vm));
	view_set_text(json, "backup_store", store ? store->name : "");
}

static bool detail_is_edit(const Wire__Vm *vm, const json_t *for_health)
{
	json_auto_t *unedited = NULL;
	_cleanup_(freep) char *other = NULL;

	if (!vm->pending_restart)
		return false;
	unedited = json_copy((json_t *)for_health);
	view_set_bool(unedited, "pending_restart", false);
	other = show_vm_detail(unedited, vm->name);
	return !*other;
}

json_t *vm_brief_of(const struct view_source *source, const Wire__Vm *vm, const json_t *for_health)
{
	const json_t *protected = json_object_get(for_health, "protected");
	_cleanup_(freep) char *detail = show_vm_detail(for_health, vm->name);
	json_t *json = view_make(&view_vm_watched, source, vm);
	bool has_backup = vm->backup && vm->backup->last && !*vm->backup->spoilt;
	const Wire__Essence *has = hardware_of(vm);

	view_set_text(json, "detail", detail);
	json_object_set_new(json, "detail_remedies", show_vm_remedies(for_health));
	view_set_bool(json, "detail_is_edit", detail_is_edit(vm, for_health));
	view_set_bool(json, "on_its_way", health_vm_is_on_its_way(for_health));
	view_set_number(json, "memory_mib",
			has->memory_now_mib ? has->memory_now_mib : has->memory_mib);
	view_set_number(json, "vcpus", vm_brief_vcpus(vm));
	json_object_set_new(json, "cpu_percent", json_integer(vm_brief_cpu_percent(source, vm)));
	view_set_text(json, "protection", field_true(protected, "ok")	     ? "yes"
					  : field_true(protected, "applies") ? "no"
									     : "exempt");
	view_set_bool(json, "power_loss", field_true(protected, "power_loss"));
	view_set_number(json, "backup_ms", has_backup ? vm->backup->last->at_ms : 0);
	view_set_bool(json, "runs", guest_runs(source, vm));
	view_set_number(json, "started_ms", derived_vm_at_rest(vm) ? 0 : vm->booted_ms);
	view_set_text(json, "os", brief_guest(source, vm)->os);
	brief_add_policy(source, vm, json);
	brief_add_lists(source, vm, json);
	return json;
}

json_t *vm_brief_make(const struct view_source *source, const void *vm)
{
	json_auto_t *for_health = vm_brief_for_health(source, vm);

	return vm_brief_of(source, vm, for_health);
}

static uint64_t add_text(uint64_t digest, const char *text)
{
	return digest_add(digest, text, strlen(text) + 1);
}

uint64_t vm_brief_digest(const struct view_source *source, const Wire__Vm *vm)
{
	uint64_t digest = add_text(digest_start(), derived_vm_state(source, vm));
	const Wire__GuestFacts *guest = brief_guest(source, vm);
	struct derived_retry retry;
	char text[JUDGE_WHY_SIZE];
	enum protection protection = protect_judge(source, vm, text, sizeof(text));

	digest = add_text(digest, guest->os);
	for (size_t i = 0; i < guest->n_addresses; i++)
		digest = add_text(digest, guest->addresses[i]->address);
	digest = add_text(digest, derived_vm_last_known(source, vm));
	digest = add_text(digest, derived_name(source->state, vm->owner));
	digest = digest_add_u64(digest, 2U * source->standing.open + guest_runs(source, vm));
	digest = digest_add_u64(digest, view_vm_refused_stamp(source, vm));
	digest = digest_add_u64(digest, protection);
	digest = add_text(digest, text);
	if (protection == PROTECTED && power_loss_is_covered(source, vm, text, sizeof(text)))
		digest = digest_add_u64(digest, 1);
	derived_vm_why(source, vm, text, sizeof(text));
	digest = add_text(digest, text);
	derived_vm_detail(source, vm, text, sizeof(text));
	digest = add_text(digest, text);
	if (derived_vm_doubt(source, vm, text, sizeof(text)))
		digest = add_text(digest, text);
	if (view_guest_hangs(source, vm, text, sizeof(text)))
		digest = add_text(digest, text);
	if (derived_vm_retry(source, vm, &retry))
		digest = digest_add_u64(digest, retry.in_ms / 1000);
	return digest_finish(digest);
}
