/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Definitions of VMs that operators hand in. */
#include "clusterd/control/command/private.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/control/command/clone.h"
#include "clusterd/control/derived_state.h"
#include "clusterd/core/vm/affinity.h"
#include "clusterd/core/vm/identity.h"
#include "clusterd/core/vm/start_order.h"
#include "clusterd/runtime.h"
#include "domain/definition.h"
#include "domain/device/bus.h"
#include "domain/device/medium.h"
#include "domain/edit.h"
#include "domain/hardware.h"
#include "domain/metadata.h"
#include "domain/xml_tree.h"
#include "messages/cluster.h"
#include "messages/vm.h"

int command_take_vm(struct command_builder *builder, const Wire__Vm **ret)
{
	const char *name;
	int error = command_need_text(builder, "name", &name);
	const Wire__Vm *vm = error ? NULL : state_vm_named(builder->source->state, name);

	if (error)
		return error;
	if (!vm) {
		refuse_vm(builder->refusal, name);
		return -EINVAL;
	}
	*ret = vm;
	return 0;
}

int command_check_vm_key(struct command_builder *builder, const char *key, const char *value)
{
	if (strcmp(key, "tags") == 0 || strcmp(key, "notes") == 0)
		return command_need_feature(builder, FEATURE_TAGS);
	if (strcmp(key, "backup") == 0 || strcmp(key, "backup_to") == 0 ||
	    strcmp(key, "backup_keep") == 0)
		return command_need_feature(builder, FEATURE_BACKUPS);
	if (strcmp(key, "backup_skip") == 0)
		return command_need_feature(builder, FEATURE_STORE_2);
	if (strcmp(key, "postcopy_if_needed") == 0)
		return command_need_feature(builder, FEATURE_COPY_METHODS);
	if (strcmp(key, "max_slowdown") == 0 || strcmp(key, "max_slowdown_time") == 0)
		return command_need_feature(builder, FEATURE_SLOWDOWN);
	if (strcmp(key, "protect_network") == 0)
		return command_need_feature(builder, FEATURE_UPLINKS);
	if (strcmp(key, "yield") == 0)
		return command_need_feature(builder, FEATURE_YIELD);
	if (strcmp(key, "back") == 0)
		return command_need_feature(builder, FEATURE_OUTAGES);
	if (strcmp(key, "max_cpu_wait") == 0 || strcmp(key, "max_memory_wait") == 0)
		return command_need_feature(builder, FEATURE_WAIT_LIMITS);
	if (strcmp(key, "os") == 0)
		return command_need_feature(builder, FEATURE_WINDOWS);
	if (strcmp(key, "template") == 0)
		return command_need_feature(builder, FEATURE_TEMPLATES);
	if (strcmp(key, "on_hang") == 0 || strcmp(key, "hang_timeout") == 0)
		return command_need_feature(builder, FEATURE_TROUBLE);
	if ((strcmp(key, "apart") == 0 || strcmp(key, "spread") == 0) && affinity_has_scope(value))
		return command_need_feature(builder, FEATURE_SCOPED_RULES);
	return 0;
}

struct mac_question {
	const struct state *state;
	uint64_t vm;
};

static bool other_has_mac(const void *context, const char *mac)
{
	const struct mac_question *question = context;

	return identity_mac_owner(question->state, mac, question->vm);
}

/* An older node would start the guest outside of its VLAN. */
static int check_vlan_feature(struct command_builder *builder, const Wire__Essence *essence)
{
	for (size_t i = 0; i < essence->n_nics; i++)
		if (essence->nics[i]->vlan)
			return command_need_feature(builder, FEATURE_DEVICE_SETTINGS);
	return 0;
}

/* NULL: the text stays as it is, so that a refusal names its lines. */
static char *with_disks_apart(const char *xml)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	char why[DOMAIN_WHY_SIZE];
	struct buf out = { 0 };

	if (domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)) < 0 ||
	    !domain_bus_settle(hardware))
		return NULL;
	domain_edit_write(hardware, &out);
	return buf_steal_str(&out);
}

/* An empty <genid/> gets kept_genid, or for NULL a new one. */
static int read_definition(struct command_builder *builder, const char *xml, const Wire__Vm *vm,
			   const char *kept_genid, struct domain **ret)
{
	const struct state *state = builder->source->state;
	size_t n = state_count(state, WIRE__TABLE__TABLE_VOLUME);
	_cleanup_(freep) const char **volumes = mem_new_array(const char *, n);
	const struct mac_question question = { state, vm->id };
	struct domain_rules rules = { .uuid = vm->uuid, .volumes = volumes, .volumes_n = n,
				      .refuse_local_state = !vm->no_ha,
				      .mac_is_used = other_has_mac, .context = &question };
	_cleanup_(domain_freep) struct domain *domain = NULL;
	_cleanup_(freep) char *filled = domain_medium_put_back_stored(xml, vm->xml);
	_cleanup_(freep) char *apart = with_disks_apart(filled ?: xml), *settled = NULL;
	_cleanup_(buf_free) struct buf size = { 0 };
	char why[DOMAIN_WHY_SIZE], genid[SHELL_UUID_SIZE];

	xml = apart ?: filled ?: xml;
	runtime_uuid(genid);
	rules.genid = kept_genid ?: genid;
	rules.tpm = feature_level(state) >= FEATURE_TPM ? DOMAIN_TPM_COPIED : DOMAIN_TPM_LOCAL;
	for (size_t i = 0; i < n; i++)
		volumes[i] = ((const Wire__Volume *)state_at(state, WIRE__TABLE__TABLE_VOLUME, i))
				     ->target;
	if (domain_read(xml, strlen(xml), &rules, &domain, why, sizeof(why)) < 0)
		return REFUSE(builder, "invalid", "%s", why);
	if (command_settle_cards(builder, vm, domain, &settled) < 0)
		return -EINVAL;
	if (settled) {
		domain_free(steal_ptr(domain));
		if (domain_read(settled, strlen(settled), &rules, &domain, why, sizeof(why)) < 0)
			return REFUSE(builder, "invalid", "%s", why);
	}
	if (derived_size(state, domain_name(domain), domain_essence(domain), &size) == -ENOSPC)
		return REFUSE(builder, "no-capacity", "%s", buf_str(&size));
	if (check_vlan_feature(builder, domain_essence(domain)) < 0)
		return -EINVAL;
	*ret = steal_ptr(domain);
	return 0;
}

int command_definition(struct command_builder *builder, const char *xml, const Wire__Vm *vm,
		       struct domain **ret)
{
	return read_definition(builder, xml, vm, NULL, ret);
}

static char *canonical_xml(const struct domain *domain)
{
	struct buf xml = { 0 };

	domain_canonical(domain, &xml);
	return buf_steal_str(&xml);
}

static int take_text_setting(struct command_builder *builder, const char *key, char **field)
{
	const char *value = command_text(builder, key);

	if (!value)
		return command_given(builder, key)
			       ? REFUSE(builder, "bad-request", MSG_REQUEST_NO_TEXT, key)
			       : 0;
	wire_set(field, value);
	return command_check_vm_key(builder, key, value);
}

/* VMs after which it starts, by name. */
static int take_after(struct command_builder *builder, Wire__Vm *vm)
{
	const json_t *list = json_object_get(builder->request, "after");

	if (!list)
		return 0;
	if (!json_is_array(list) || json_array_size(list) > ORDER_AFTER_MAX)
		return REFUSE(builder, "bad-request", MSG_REQUEST_NO_VMS, "after", ORDER_AFTER_MAX);
	vm->after = mem_new_array(uint64_t, json_array_size(list));
	for (size_t i = 0; i < json_array_size(list); i++) {
		const char *name = json_string_value(json_array_get(list, i));
		const Wire__Vm *other =
			name ? state_vm_named(builder->source->state, name) : NULL;

		if (!other) {
			refuse_vm(builder->refusal, name ? name : "");
			return -EINVAL;
		}
		vm->after[vm->n_after++] = other->id;
	}
	return 0;
}

static int take_os(struct command_builder *builder, Wire__Vm *vm)
{
	const char *os = NULL;
	int error = command_given(builder, "os") ? command_need_text(builder, "os", &os) : 0;

	if (error || !os || strcmp(os, "other") == 0)
		return error;
	if (strcmp(os, "windows") != 0)
		return REFUSE(builder, "invalid", "os must be windows or other, not '%.40s'", os);
	vm->is_windows = true;
	return command_need_feature(builder, FEATURE_WINDOWS);
}

static int take_away(struct command_builder *builder, Wire__Vm *vm)
{
	bool is_away = false;
	int error = command_take_bool(builder, "away", &is_away);

	if (error || !is_away)
		return error;
	vm->site = wire_new(&wire__vm_site__descriptor);
	vm->site->state = WIRE__VM_SITE__STATE__AWAY;
	return command_need_feature(builder, FEATURE_PEERS);
}

static int take_vm_keys(struct command_builder *builder, Wire__Vm *vm)
{
	bool managed = true, ha = true, is_template = false;
	int error, wanted = WIRE__VM__WANTED__RUNNING, priority = WIRE__VM__PRIORITY__MEDIUM;

	error = command_take_word(builder, "wanted", &wire__vm__wanted__descriptor, &wanted);
	if (!error)
		error = command_take_word(builder, "priority", &wire__vm__priority__descriptor,
					  &priority);
	if (!error)
		error = command_take_bool(builder, "managed", &managed);
	if (!error)
		error = command_take_bool(builder, "ha", &ha);
	if (!error)
		error = command_take_bool(builder, "template", &is_template);
	if (!error && is_template)
		error = command_need_feature(builder, FEATURE_TEMPLATES);
	if (!error)
		error = take_os(builder, vm);
	if (!error)
		error = take_away(builder, vm);
	if (!error)
		error = command_take_number(builder, "stop_timeout_s", &vm->stop_timeout_s);
	if (!error)
		error = command_take_nodes(builder, "possible_owners", &vm->n_possible_owners,
					   &vm->possible_owners);
	if (!error)
		error = command_take_nodes(builder, "preferred_owners", &vm->n_preferred_owners,
					   &vm->preferred_owners);
	for (int i = 0; i < AFFINITIES && !error; i++)
		error = take_text_setting(builder, affinity_keys[i],
					  affinity_words(vm, (enum affinity)i));
	if (!error)
		error = take_after(builder, vm);
	if (!error)
		error = take_text_setting(builder, "ready", &vm->ready);
	if (!error)
		error = take_text_setting(builder, "tags", &vm->tags);
	if (!error)
		error = take_text_setting(builder, "notes", &vm->notes);
	vm->wanted = is_template ? WIRE__VM__WANTED__STOPPED : (Wire__Vm__Wanted)wanted;
	vm->is_template = is_template;
	vm->priority = (Wire__Vm__Priority)priority;
	vm->unmanaged = !managed;
	vm->no_ha = !ha;
	return error;
}

/*
 * With room for devices that are added while the VM runs. domain_read() reports an invalid
 * definition later.
 */
static char *with_ports(const char *xml)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	char why[DOMAIN_WHY_SIZE];
	struct buf out = { 0 };

	if (domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)) < 0)
		return mem_strdup(xml);
	domain_edit_spare_ports(hardware);
	domain_edit_write(hardware, &out);
	return buf_steal_str(&out);
}

struct given_definition command_given_definition(const Wire__Command *command)
{
	const Wire__Vm *added = command->body_case == WIRE__COMMAND__BODY_VM_ADD
					? command->vm_add->vm
					: NULL;

	if (added)
		return (struct given_definition){ added->name, added->xml, added->essence };
	if (command->body_case == WIRE__COMMAND__BODY_VM_EDIT)
		return (struct given_definition){ command->vm_edit->name, command->vm_edit->xml,
						  command->vm_edit->essence };
	if (command->body_case == WIRE__COMMAND__BODY_VM_CHANGE)
		return (struct given_definition){ command->vm_change->name, command->vm_change->xml,
						  command->vm_change->essence };
	return (struct given_definition){ "", "", NULL };
}

int command_vm_add(struct command_builder *builder)
{
	static const char *const keys[] = { "xml", "wanted", "managed", "ha", "priority",
					    "possible_owners", "preferred_owners",
					    "stop_timeout_s", "apart", "spread", "together",
					    "near", "after", "ready", "tags", "notes", "keep_names",
					    "template", "clone_of", "os", "away", "set", "strict",
					    "net", NULL };
	_cleanup_(domain_freep) struct domain *domain = NULL;
	_cleanup_(freep) char *roomy = NULL;
	Wire__VmAdd *add = wire_new(&wire__vm_add__descriptor);
	char uuid[SHELL_UUID_SIZE];
	bool keep_names = false;	/* for the code that renames disks (command/disk_name.h) */
	bool is_strict = false;		/* for the trial (trial/change.h) */
	const char *xml;
	int error;

	builder->command->body_case = WIRE__COMMAND__BODY_VM_ADD;
	builder->command->vm_add = add;
	add->vm = wire_new(&wire__vm__descriptor);
	error = command_only_keys(builder, keys);
	if (!error)
		error = command_take_bool(builder, "keep_names", &keep_names);
	if (!error)
		error = command_take_bool(builder, "strict", &is_strict);
	if (!error)
		error = take_vm_keys(builder, add->vm);
	if (!error)
		error = command_take_network(builder, &builder->network);
	if (!error)
		error = command_take_origin(builder, add);
	runtime_uuid(uuid);
	wire_set(&add->vm->uuid, uuid);
	if (!error)
		error = command_need_text(builder, "xml", &xml);
	if (!error)
		roomy = with_ports(xml);
	if (!error)
		error = command_definition(builder, roomy, add->vm, &domain);
	if (error)
		return error;
	wire_set(&add->vm->name, domain_name(domain));
	wire_set(&add->vm->uuid, domain_uuid(domain));
	add->vm->xml = canonical_xml(domain);
	add->vm->essence = wire_dup(&domain_essence(domain)->base);
	if (command_given(builder, "set"))
		error = command_take_settings(builder, add->vm->name);
	return error ?: command_take_chains(builder, add->vm->essence);
}

/*
 * The digest that apply compares is of the text; the client may name the edit's base by either
 * digest.
 */
static int check_digest(struct command_builder *builder, const Wire__Vm *vm, uint64_t *ret)
{
	uint64_t of_text = digest_bytes(vm->xml, strlen(vm->xml)), told = 0;
	int error = command_take_id(builder, "digest", &told);

	if (error || !told)
		return error;
	if (told != of_text && !(vm->essence && told == vm->essence->digest))
		return REFUSE(builder, "stale", MSG_VM_DEFINITION_STALE, vm->name);
	*ret = of_text;
	return 0;
}

/* Completes it as vm-add has done, so that the same file makes the same definition. */
static int read_as_new(struct command_builder *builder, const char *xml, const Wire__Vm *vm,
		       struct domain **ret)
{
	_cleanup_(freep) char *roomy = with_ports(xml);
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(dom_freep) xmlDoc *present = NULL;
	const xmlNode *genid = NULL;

	if (dom_read(vm->xml, strlen(vm->xml), DOMAIN_HOOK_MAX, &present, &why) == 0)
		genid = dom_child(xmlDocGetRootElement(present), "genid");
	return read_definition(builder, roomy, vm, genid ? dom_text(genid) : NULL, ret);
}

static bool has_source(const Wire__Essence *essence, const char *source)
{
	for (size_t i = 0; i < essence->n_disks; i++)
		if (strcmp(essence->disks[i]->source, source) == 0)
			return true;
	return false;
}

/* Returns the source of a writable disk that the other lacks, or NULL. */
static const char *disk_only_in(const Wire__Essence *one, const Wire__Essence *other)
{
	for (size_t i = 0; i < one->n_disks; i++) {
		const Wire__Disk *disk = one->disks[i];

		if (!disk->readonly && !disk->cdrom && !has_source(other, disk->source))
			return disk->source;
	}
	return NULL;
}

/*
 * A restore, a takeover and a move give disks new paths, and may keep the old files. A text that
 * is kept elsewhere knows nothing of that, and would start the guest with old data.
 */
static int check_disks_stay(struct command_builder *builder, const Wire__Vm *vm,
			    const Wire__Essence *wanted)
{
	const char *lost = vm->essence ? disk_only_in(vm->essence, wanted) : NULL;
	const char *gained = lost ? disk_only_in(wanted, vm->essence) : NULL;

	if (gained)
		return REFUSE(builder, "invalid", MSG_VM_DISK_REPLACED, vm->name, lost, gained);
	return 0;
}

int command_vm_edit(struct command_builder *builder)
{
	static const char *const keys[] = { "name", "xml", "digest", "as_new", "strict",
					    "restored", NULL };
	_cleanup_(domain_freep) struct domain *domain = NULL;
	Wire__VmEdit *edit = wire_new(&wire__vm_edit__descriptor);
	const Wire__Vm *vm = NULL;
	bool as_new = false, is_strict = true;
	bool is_restored = false;	/* for command_settle_cards() */
	const char *xml;
	int error;

	builder->command->body_case = WIRE__COMMAND__BODY_VM_EDIT;
	builder->command->vm_edit = edit;
	error = command_only_keys(builder, keys);
	if (!error)
		error = command_take_vm(builder, &vm);
	if (!error)
		error = check_digest(builder, vm, &edit->digest);
	if (!error)
		error = command_need_text(builder, "xml", &xml);
	if (!error)
		error = command_take_bool(builder, "as_new", &as_new);
	if (!error)
		error = command_take_bool(builder, "strict", &is_strict);
	if (!error)
		error = command_take_bool(builder, "restored", &is_restored);
	if (!error)
		error = as_new ? read_as_new(builder, xml, vm, &domain)
			       : command_definition(builder, xml, vm, &domain);
	if (error)
		return error;
	if (strcmp(domain_uuid(domain), vm->uuid) != 0 ||
	    strcmp(domain_name(domain), vm->name) != 0)
		return REFUSE(builder, "invalid", MSG_VM_NAME_STAYS, vm->name);
	if (as_new && check_disks_stay(builder, vm, domain_essence(domain)) < 0)
		return -EINVAL;
	if (command_check_media(builder, vm, domain_essence(domain)) < 0)
		return -EINVAL;
	wire_set(&edit->name, vm->name);
	edit->xml = canonical_xml(domain);
	edit->essence = wire_dup(&domain_essence(domain)->base);
	command_edit_medium(builder, vm);
	return 0;
}

/* libvirt names the file for the variables after the VM, unless the definition names one. */
static bool variables_follow_name(const Wire__Vm *vm)
{
	_cleanup_(freep) char *path = domain_variables_path(vm->xml, strlen(vm->xml));

	return !path && domain_has_variables(vm->xml, strlen(vm->xml));
}

int command_vm_rename(struct command_builder *builder)
{
	static const char *const keys[] = { "name", "new_name", NULL };
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	_cleanup_(domain_freep) struct domain *domain = NULL;
	_cleanup_(buf_free) struct buf xml = { 0 };
	Wire__VmEdit *edit = wire_new(&wire__vm_edit__descriptor);
	const Wire__Vm *vm = NULL;
	char why[DOMAIN_WHY_SIZE];
	const char *name = NULL;
	int error;

	builder->command->body_case = WIRE__COMMAND__BODY_VM_EDIT;
	builder->command->vm_edit = edit;
	error = command_only_keys(builder, keys);
	if (!error)
		error = command_take_vm(builder, &vm);
	if (!error)
		error = command_need_text(builder, "new_name", &name);
	if (error)
		return error;
	if (!text_valid_name(name, WIRE_NAME_MAX))
		return REFUSE(builder, "invalid", MSG_VM_NAME_INVALID, WIRE_NAME_MAX, name);
	if (variables_follow_name(vm))
		return REFUSE(builder, "invalid", MSG_VM_RENAME_VARIABLES, vm->name, vm->name);
	if (domain_edit_read(vm->xml, strlen(vm->xml), &hardware, why, sizeof(why)) < 0)
		return REFUSE(builder, "invalid", "%s", why);
	domain_edit_set_name(hardware, name);
	domain_edit_write(hardware, &xml);
	error = command_definition(builder, buf_str(&xml), vm, &domain);
	if (error)
		return error;
	wire_set(&edit->name, vm->name);
	wire_set(&edit->new_name, name);
	edit->digest = digest_bytes(vm->xml, strlen(vm->xml));
	edit->xml = canonical_xml(domain);
	edit->essence = wire_dup(&domain_essence(domain)->base);
	return 0;
}
