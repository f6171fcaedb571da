/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/affinity.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/placement/usage.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/host_resources.h"
#include "messages/judge.h"
#include "messages/vm.h"
#include "placement/rule_validation.h"

const char *const affinity_keys[AFFINITY_PORT + 1] = {
	[AFFINITY_APART] = "apart",
	[AFFINITY_SPREAD] = "spread",
	[AFFINITY_TOGETHER] = "together",
	[AFFINITY_NEAR] = "near",
	[AFFINITY_DEVICE] = "device",
	[AFFINITY_PORT] = "port",
};

char **affinity_words(Wire__Vm *vm, enum affinity key)
{
	char **const words[AFFINITIES] = { &vm->apart, &vm->spread, &vm->together, &vm->near };

	return words[key];
}

static const char *affinity_list(const Wire__Vm *vm, enum affinity key)
{
	return *affinity_words((Wire__Vm *)vm, key);
}

/* The first word of a list, with its length; *rest is what follows. NULL behind the last. */
static const char *affinity_next_word(const char **rest, size_t *ret_len)
{
	const char *word = *rest;

	if (!*word)
		return NULL;
	*ret_len = strcspn(word, ",");
	*rest = word + *ret_len + (word[*ret_len] == ',');
	return word;
}

static bool affinity_list_has(const char *words, const char *word, size_t len)
{
	const char *other;
	size_t other_len;

	while ((other = affinity_next_word(&words, &other_len)) != NULL)
		if (other_len == len && memcmp(other, word, len) == 0)
			return true;
	return false;
}

bool affinity_takes_scope(const struct state *state, enum affinity key)
{
	return (key == AFFINITY_APART || key == AFFINITY_SPREAD) &&
	       feature_level(state) >= FEATURE_SCOPED_RULES;
}

bool affinity_has_scope(const char *words)
{
	return strpbrk(words, "/:");
}

bool affinity_valid(const char *words, bool scoped)
{
	const char *rest = words, *word;
	size_t n = 0, len;

	while ((word = affinity_next_word(&rest, &len)) != NULL) {
		struct rule_label label = { .name_len = len };
		char name[AFFINITY_WORD_MAX + 1];

		if ((scoped && !rules_read_label(word, len, &label)) ||
		    label.name_len > AFFINITY_WORD_MAX || ++n > AFFINITY_WORDS ||
		    affinity_list_has(rest, word, len))
			return false;
		memcpy(name, word, label.name_len);
		name[label.name_len] = '\0';
		if (!text_valid_name(name, AFFINITY_WORD_MAX))
			return false;
	}
	return !*words || words[strlen(words) - 1] != ',';
}

/* ---------------------------------------------------------------- rules */

struct tie {
	enum affinity key;
	const char *word;
	size_t len;
	uint32_t vm;
};

static int by_word(const struct tie *a, const struct tie *b)
{
	size_t len = a->len < b->len ? a->len : b->len;
	int order = memcmp(a->word, b->word, len);

	if (a->key != b->key)
		return a->key < b->key ? -1 : 1;
	if (order)
		return order;
	return a->len < b->len ? -1 : a->len > b->len;
}

static int compare_ties(const void *a, const void *b)
{
	const struct tie *x = a, *y = b;
	int order = by_word(x, y);

	return order ? order : x->vm < y->vm ? -1 : x->vm > y->vm;
}

struct ties {
	struct tie *all;
	size_t n, room;
	struct fixed_ports **ports;	/* the words of those ties, which no record has */
	size_t ports_n;
};

static void add_tie(struct ties *ties, struct tie tie)
{
	if (ties->n == ties->room) {
		ties->room = ties->room ? 2 * ties->room : 64;
		ties->all = mem_resize(ties->all, ties->room, sizeof(*ties->all));
	}
	ties->all[ties->n++] = tie;
}

static void add_words(struct ties *ties, const Wire__Vm *vm, uint32_t at)
{
	for (int key = 0; key < AFFINITIES; key++) {
		const char *rest = affinity_list(vm, (enum affinity)key), *word;
		size_t len;

		while ((word = affinity_next_word(&rest, &len)) != NULL)
			add_tie(ties, (struct tie){ (enum affinity)key, word, len, at });
	}
}

/* Saved memory comes back with the devices that it had, whatever was edited since. */
static const Wire__Essence *essence_with_devices(const Wire__Vm *vm)
{
	return vm_before_edit(vm) ?: vm->essence;
}

static void add_devices(struct ties *ties, const Wire__Vm *vm, uint32_t at)
{
	const Wire__Essence *essence = essence_with_devices(vm);
	size_t next = 0, first = ties->n;
	const char *name;

	while (essence && (name = host_resource_next_tie(essence, &next))) {
		size_t len = strlen(name);
		bool known = len > AFFINITY_DEVICE_MAX;

		for (size_t i = first; i < ties->n && !known; i++)
			known = strcmp(ties->all[i].word, name) == 0;
		if (!known)
			add_tie(ties, (struct tie){ AFFINITY_DEVICE, name, len, at });
	}
}

void affinity_ports(const Wire__Vm *vm, struct fixed_ports *ret)
{
	fixed_ports_find(vm->xml, vm->essence, vm_before_edit(vm), ret);
}

static void add_ports(struct ties *ties, const Wire__Vm *vm, uint32_t at)
{
	struct fixed_ports found, *kept;

	affinity_ports(vm, &found);
	if (!found.n)
		return;
	kept = mem_dup(&found, sizeof(found));
	ties->ports = mem_resize(ties->ports, ties->ports_n + 1, sizeof(*ties->ports));
	ties->ports[ties->ports_n++] = kept;
	for (size_t i = 0; i < kept->n; i++)
		add_tie(ties,
			(struct tie){ AFFINITY_PORT, kept->names[i], strlen(kept->names[i]), at });
}

/* The words as they would be with this change. */
static void find_words(const struct state *state, const Wire__Vm *changed, struct ties *ret)
{
	size_t vms_n = state_count(state, WIRE__TABLE__TABLE_VM);
	bool is_new = true;

	for (size_t i = 0; i < vms_n; i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);
		bool is_it = vm->id == changed->id;

		is_new &= !is_it;
		add_words(ret, is_it ? changed : vm, (uint32_t)i);
	}
	if (is_new)
		add_words(ret, changed, (uint32_t)vms_n);
}

static void add_rule(struct affinity_rules *rules, const struct tie *ties, size_t n,
		     uint32_t *members)
{
	struct plan_rule *rule = &rules->rules[rules->rules_n];
	struct affinity_rule *name = &rules->names[rules->rules_n++];
	enum affinity key = ties->key;
	struct rule_label label = { 0 };

	if (key == AFFINITY_APART || key == AFFINITY_SPREAD)
		rules_read_label(ties->word, ties->len, &label);
	for (size_t i = 0; i < n; i++)
		members[i] = ties[i].vm;
	*rule = (struct plan_rule){
		.rule = rules->rules_n,
		.apart = key != AFFINITY_TOGETHER && key != AFFINITY_NEAR,
		.must = key != AFFINITY_SPREAD && key != AFFINITY_NEAR,
		.vms = members,
		.vms_n = n,
		.by_domain = label.by_domain,
		.most = label.most,
	};
	name->key = key;
	memcpy(name->word, ties->word, ties->len);
	name->word[ties->len] = '\0';
}

/* Takes the ties over. */
static void make_rules(struct ties *ties, struct affinity_rules *ret)
{
	if (ties->n)
		qsort(ties->all, ties->n, sizeof(*ties->all), compare_ties);
	*ret = (struct affinity_rules){
		.rules = mem_new_array(struct plan_rule, ties->n),
		.members = mem_new_array(uint32_t, ties->n),
		.names = mem_new_array(struct affinity_rule, ties->n),
	};
	for (size_t i = 0, next; i < ties->n; i = next) {
		for (next = i + 1; next < ties->n && by_word(&ties->all[i], &ties->all[next]) == 0;)
			next++;
		if (next - i > 1)
			add_rule(ret, &ties->all[i], next - i, &ret->members[i]);
	}
	free(ties->all);
	while (ties->ports_n)
		free(ties->ports[--ties->ports_n]);
	free(ties->ports);
}

/*
 * A VM that is bound to its node cannot follow the others, nor wait until they come to it: they may
 * run elsewhere since that node was away. So with it they are together where that costs no place.
 */
static void loosen_bound(const struct state *state, struct affinity_rules *rules)
{
	for (size_t r = 0; r < rules->rules_n; r++) {
		struct plan_rule *rule = &rules->rules[r];

		if (rules->names[r].key != AFFINITY_TOGETHER)
			continue;
		for (size_t i = 0; i < rule->vms_n; i++) {
			const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, rule->vms[i]);

			rule->must &= !vm->no_ha;
		}
	}
}

void affinity_learn(const struct state *state, bool devices, struct affinity_rules *ret)
{
	struct ties ties = { 0 };

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		add_words(&ties, vm, (uint32_t)i);
		if (!devices)
			continue;
		add_devices(&ties, vm, (uint32_t)i);
		add_ports(&ties, vm, (uint32_t)i);
	}
	make_rules(&ties, ret);
	loosen_bound(state, ret);
}

void affinity_forget(struct affinity_rules *rules)
{
	free(rules->rules);
	free(rules->members);
	free(rules->names);
	*rules = (struct affinity_rules){ 0 };
}

/* ---------------------------------------------------------------- what they forbid */

static const char *name_at(const struct state *state, const Wire__Vm *changed, uint32_t at)
{
	const Wire__Vm *vm = changed;

	if (at < state_count(state, WIRE__TABLE__TABLE_VM))
		vm = state_at(state, WIRE__TABLE__TABLE_VM, at);
	return vm->name;
}

bool affinity_possible(const struct state *state, const Wire__Vm *changed, char *ret_why,
		       size_t size)
{
	struct affinity_rules rules;
	struct ties ties = { 0 };
	struct rules_conflict conflict;
	struct plan_cluster cluster = { 0 };
	bool is_new = !state_vm(state, changed->id), possible;
	struct plan_vm *vms;

	/* Only by being with others can the VM bring any into conflict. */
	if (!*changed->together)
		return true;
	find_words(state, changed, &ties);
	make_rules(&ties, &rules);
	cluster.vms_n = state_count(state, WIRE__TABLE__TABLE_VM) + is_new;
	vms = mem_new_array(struct plan_vm, cluster.vms_n);
	cluster.vms = vms;
	cluster.rules = rules.rules;
	cluster.rules_n = rules.rules_n;
	possible = !rules_conflict(&cluster, &conflict);
	if (!possible)
		snprintf(ret_why, size, MSG_VM_APART_AND_TOGETHER,
			 name_at(state, changed, conflict.vm),
			 name_at(state, changed, conflict.other), rules.names[conflict.apart].word,
			 rules.names[conflict.together].word);
	free(vms);
	affinity_forget(&rules);
	return possible;
}

/* The other VMs with that word that may be on these nodes; the first of them. */
static uint32_t count_with_word(const struct state *state, const Wire__Vm *vm, const char *word,
				size_t len, uint64_t nodes, size_t *ret_first)
{
	uint32_t n = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *other = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (other->id != vm->id && (node_usage_on(other, vm) & nodes) &&
		    affinity_list_has(other->apart, word, len) && n++ == 0)
			*ret_first = i;
	}
	return n;
}

const Wire__Vm *affinity_against(const struct state *state, const Wire__Vm *vm, uint32_t node,
				 char *ret_word)
{
	const char *rest = vm->apart, *word;
	size_t len, found = SIZE_MAX;

	while ((word = affinity_next_word(&rest, &len)) != NULL) {
		struct rule_label label;
		size_t first = SIZE_MAX;
		uint64_t nodes;

		rules_read_label(word, len, &label);
		nodes = label.by_domain ? node_usage_domain(state, node) : plan_bit(node);
		if (count_with_word(state, vm, word, len, nodes, &first) < label.most ||
		    first >= found)
			continue;
		found = first;
		snprintf(ret_word, AFFINITY_DEVICE_MAX + 1, "%.*s", (int)len, word);
	}
	return found == SIZE_MAX ? NULL : state_at(state, WIRE__TABLE__TABLE_VM, found);
}

/* The first of these ports that the other VM has, too; NULL: there is none. */
static const char *common_port(const struct fixed_ports *own, const Wire__Vm *other)
{
	struct fixed_ports theirs;

	affinity_ports(other, &theirs);
	for (size_t pair = 0; pair < own->n * theirs.n; pair++)
		if (strcmp(own->names[pair % own->n], theirs.names[pair / own->n]) == 0)
			return own->names[pair % own->n];
	return NULL;
}

const Wire__Vm *affinity_port_taken(const struct state *state, const Wire__Vm *vm, uint32_t node,
				    char ret_port[FIXED_PORT_SIZE])
{
	struct fixed_ports own;
	const char *port;

	affinity_ports(vm, &own);
	for (size_t i = 0; own.n && i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *other = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (other->id == vm->id || !(node_usage_on(other, vm) & plan_bit(node)))
			continue;
		if ((port = common_port(&own, other)) != NULL) {
			memcpy(ret_port, port, FIXED_PORT_SIZE);
			return other;
		}
	}
	return NULL;
}

/* As loosen_bound(). */
static bool word_is_loose(const struct state *state, const char *word, size_t len)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (vm->no_ha && affinity_list_has(vm->together, word, len))
			return true;
	}
	return false;
}

bool affinity_binds(const struct state *state, const Wire__Vm *vm, const Wire__Vm *other,
		    char *ret_word)
{
	const char *rest = vm->together, *word;
	size_t len;

	while (vm->id != other->id && (word = affinity_next_word(&rest, &len)) != NULL)
		if (affinity_list_has(other->together, word, len) &&
		    !word_is_loose(state, word, len)) {
			snprintf(ret_word, AFFINITY_WORD_MAX + 1, "%.*s", (int)len, word);
			return true;
		}
	return false;
}

uint64_t affinity_partner_nodes(const struct state *state, const Wire__Vm *vm)
{
	char word[AFFINITY_WORD_MAX + 1];
	uint64_t nodes = 0;

	for (size_t i = 0; *vm->together && i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *other = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (*other->together && (vm_holders(other) & ~nodes) &&
		    affinity_binds(state, vm, other, word))
			nodes |= vm_holders(other);
	}
	return nodes;
}

static bool group_has(const Wire__Vm *const *group, size_t n, const Wire__Vm *vm)
{
	for (size_t i = 0; i < n; i++)
		if (group[i]->id == vm->id)
			return true;
	return false;
}

const Wire__Vm **affinity_group(const struct state *state, const Wire__Vm *vm,
				affinity_counts_fn *counts, size_t *ret_n)
{
	const Wire__Vm **group = mem_new_array(const Wire__Vm *, 1);
	char word[AFFINITY_WORD_MAX + 1];
	size_t n = 0;

	group[n++] = vm;
	for (size_t m = 0; *vm->together && m < n; m++)
		for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
			const Wire__Vm *other = state_at(state, WIRE__TABLE__TABLE_VM, i);

			if (!*other->together || !counts(vm, other) || group_has(group, n, other) ||
			    !affinity_binds(state, group[m], other, word))
				continue;
			group = mem_resize(group, n + 1, sizeof(*group));
			group[n++] = other;
		}
	*ret_n = n;
	return group;
}

static bool have_common_word(const char *own, const char *theirs)
{
	const char *word;
	size_t len;

	while ((word = affinity_next_word(&theirs, &len)) != NULL)
		if (affinity_list_has(own, word, len))
			return true;
	return false;
}

static const char *common_device(const Wire__Essence *own, const Wire__Essence *theirs)
{
	const char *name, *other;

	for (size_t at = 0; own && theirs && (name = host_resource_next_tie(own, &at));)
		for (size_t next = 0; (other = host_resource_next_tie(theirs, &next));)
			if (strcmp(name, other) == 0)
				return name;
	return NULL;
}

const Wire__Vm *affinity_device_taken(const struct state *state, const Wire__Vm *vm, uint32_t node,
				      const char **ret_device)
{
	const Wire__Essence *essence = essence_with_devices(vm);

	if (!essence || !host_resource_tie(essence))
		return NULL;
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *other = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (other->id != vm->id && (node_usage_on(other, vm) & plan_bit(node)) &&
		    (*ret_device = common_device(essence, essence_with_devices(other))) != NULL)
			return other;
	}
	return NULL;
}

bool affinity_has_rival_partner(const struct state *state, const Wire__Vm *vm, char *ret_why,
				size_t size)
{
	const Wire__Essence *essence = essence_with_devices(vm);
	char word[AFFINITY_WORD_MAX + 1];
	struct fixed_ports ports;

	if (!*vm->together)
		return false;
	affinity_ports(vm, &ports);
	if (!ports.n && !(essence && host_resource_tie(essence)))
		return false;
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *other = state_at(state, WIRE__TABLE__TABLE_VM, i);
		const char *port, *device;

		if (other->id == vm->id || other->wanted == WIRE__VM__WANTED__STOPPED ||
		    !have_common_word(vm->together, other->together))
			continue;
		port = common_port(&ports, other);
		device = common_device(essence, essence_with_devices(other));
		if ((!port && !device) || !affinity_binds(state, vm, other, word))
			continue;
		record_linef(ret_why, size,
			     port ? MSG_PROTECT_PARTNER_PORT : MSG_PROTECT_PARTNER_DEVICE,
			     other->name, word, port ? port : device);
		return true;
	}
	return false;
}

/* ---------------------------------------------------------------- words that only look alike */

/* The word of the list that has the same name and another scope; NULL also if it has this one. */
static const char *find_namesake(const char *list, const char *word, size_t len, size_t *ret_len)
{
	size_t name_len = strcspn(word, "/:,");
	const char *rest = list, *other;

	while ((other = affinity_next_word(&rest, ret_len)) != NULL)
		if (strcspn(other, "/:,") == name_len && memcmp(other, word, name_len) == 0)
			return affinity_list_has(list, word, len) ? NULL : other;
	return NULL;
}

static bool warn_of_word(const struct state *state, enum affinity key, const char *word, size_t len,
			 struct buf *out)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *other = state_at(state, WIRE__TABLE__TABLE_VM, i);
		_cleanup_(freep) char *ours = NULL, *theirs = NULL;
		size_t other_len;
		const char *namesake =
			find_namesake(affinity_list(other, key), word, len, &other_len);

		if (!namesake)
			continue;
		ours = mem_strndup(word, len);
		theirs = mem_strndup(namesake, other_len);
		buf_printf(out, MSG_VM_LABEL_NAMESAKE, affinity_keys[key], ours, other->name,
			   theirs);
		return true;
	}
	return false;
}

bool affinity_warn_of_namesake(const struct state *state, const Wire__Vm *vm, struct buf *out)
{
	for (enum affinity key = AFFINITY_APART; key <= AFFINITY_SPREAD; key++) {
		const char *rest = affinity_list(vm, key), *word;
		size_t len;

		while ((word = affinity_next_word(&rest, &len)) != NULL)
			if (strcspn(word, "/:,") < len && warn_of_word(state, key, word, len, out))
				return true;
	}
	return false;
}
