/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/survives/remedy.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/control/survives/remedy_trial.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/fencing/disarm.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/state/settings.h"
#include "clusterd/core/volume/volume.h"
#include "clusterd/core/witness/disk_witness.h"
#include "messages/survive.h"
#include "wire/limits.h"

static const struct view_field step_fields[] = {
	{ "command", TEXTS, "the arguments of `clusterctl`" },
	{ "needs", TEXTS, "those of them in which a person must replace the words in capitals" },
	{ 0 },
};
const struct view_table view_remedy_step = { "Remedy", NULL, step_fields };

/* The search offers one candidate after the other, until one passes its trial. */
struct search {
	struct survives_scene *scene;
	const struct state *state;
	const struct survives_verdict *verdict;
	json_t *steps;			/* of the present candidate */
	struct buf text, advice;	/* the same */
	struct remedy_outcome outcome;
};

/* The words end with NULL. A word that begins with '?' has a placeholder. */
__attribute__((sentinel)) static void add_step(struct search *search, ...)
{
	json_t *command = json_array(), *needs = json_array();
	const char *word;
	va_list words;

	buf_append_str(&search->text, search->text.len ? " && clusterctl" : "clusterctl");
	va_start(words, search);
	while ((word = va_arg(words, const char *))) {
		if (*word == '?')
			json_array_append_new(needs, json_string(++word));
		json_array_append_new(command, json_string(word));
		buf_printf(&search->text, " %s", word);
	}
	va_end(words);
	json_array_append_new(search->steps,
			      json_pack("{s:o,s:o}", "command", command, "needs", needs));
}

/* Whether the steps so far improve the row. If they do not, they are dropped. */
static bool helps(struct search *search)
{
	if (search->text.len && remedy_try(search->scene, &search->verdict->failure, search->steps,
					   buf_str(&search->text), &search->outcome))
		return true;
	json_array_clear(search->steps);
	buf_reset(&search->text);
	buf_reset(&search->advice);
	return false;
}

#define OFFER(search, ...) (add_step(search, __VA_ARGS__, NULL), helps(search))

static const char *name_of(const struct search *search, uint64_t nodes)
{
	return state_node(search->state, plan_lowest(nodes))->name;
}

/* ---------------------------------------------------------------- proofs and votes */

/* is_dark: the device must not lose its power with the node. */
static void add_device(struct search *search, uint64_t node, bool is_dark)
{
	const Wire__Fence *device = node_device(search->state, plan_lowest(node));
	const char *name = name_of(search, node);
	_cleanup_(freep) char *plug = mem_printf("?%s=PLUG", name);
	_cleanup_(freep) char *bmc = mem_printf("bmc-%s", name);

	if (is_dark) {
		add_step(search, "fence", "add", "?PDU", "?AGENT", "?ip=ADDRESS", "--node", plug,
			 NULL);
	} else if (!device) {
		bool is_free = strlen(bmc) <= WIRE_NAME_MAX &&
			       !state_fence_named(search->state, bmc);

		add_step(search, "fence", "add", is_free ? bmc : "?NAME", "?AGENT",
			 "?ip=ADDRESS", "--node", name, NULL);
	} else if (!node_answering_device(search->state, plan_lowest(node))) {
		add_step(search, "fence", "test", device->name, name, NULL);
		if (!search->advice.len)
			buf_append_str(&search->advice, MSG_REMEDY_REPAIR);
	}
}

static void add_witness(struct search *search)
{
	add_step(search, "token", NULL);
	add_step(search, "join", "?ADDRESS", "--token", "?TOKEN", NULL);
	add_step(search, "node", "set", "?NODE", "witness=yes", NULL);
	buf_append_str(&search->advice, MSG_REMEDY_JOIN);
}

/* The second of two nodes votes only if each has a device, so others may need one, too. */
static bool offer_devices(struct search *search, uint64_t node, uint64_t others)
{
	add_device(search, node, search->verdict->failure.kind == FAILURE_POWER);
	for (; others; others &= others - 1)
		if (!node_proving_device(search->state, plan_lowest(others)))
			add_device(search, others & -others, false);
	return helps(search);
}

/* vm: the one that lacks a proof; NULL: the other of two voters does. */
static bool offer_proof(struct search *search, uint64_t node, const Wire__Vm *vm)
{
	const struct state *state = search->state;
	const struct failure *failure = &search->verdict->failure;
	uint64_t clock_ms = search->scene->source.standing.clock_ms;
	struct fence_budget budget = fence_budget(state, clock_ms);
	_cleanup_(freep) char *more = mem_printf("%u", (unsigned)budget.used + 1);
	const Wire__Volume *witness = witness_candidate(state);
	bool is_dark = failure->kind == FAILURE_POWER || failure->kind == FAILURE_DOMAIN;
	bool lacks_lease = !state_setting_number(state, SET_FENCE_SELF);
	bool may_lease = lacks_lease && state_cluster(state)->n_voters >= 3;
	uint64_t others = vm ? 0 : witness_electors(state) & ~node;

	if (disarm_left_ms(state, clock_ms))
		return OFFER(search, "arm");
	if (failure_device(state, failure, plan_lowest(node)) && !fence_budget_left(&budget) &&
	    OFFER(search, "settings", "set", "fence.budget", more))
		return true;
	if (!is_dark && node_device(state, plan_lowest(node)) &&
	    offer_devices(search, node, others))
		return true;
	if (witness && (!vm || volume_could_cut_off(state, vm)) &&
	    OFFER(search, "volume", "set", witness->name, "witness=yes"))
		return true;
	if (is_dark && may_lease && OFFER(search, "settings", "set", "fence.self", "yes"))
		return true;
	if (failure->kind != FAILURE_DOMAIN && offer_devices(search, node, others))
		return true;
	if (!vm || failure->kind == FAILURE_PATH)
		return false;
	if (state_cluster(state)->n_voters < 3)
		add_witness(search);
	if (lacks_lease)
		add_step(search, "settings", "set", "fence.self", "yes", NULL);
	return helps(search);
}

static bool offer_quorum(struct search *search)
{
	const struct survives_scene *scene = search->scene;
	uint64_t electors = witness_electors(search->state), dead = search->verdict->failure.nodes;
	uint64_t absent = derived_voters(&scene->source) & ~scene->nodes;
	uint64_t idle = scene->nodes & ~electors & ~dead;

	if (idle && OFFER(search, "node", "set", name_of(search, idle), "vote=yes"))
		return true;
	if (absent && electors & scene->nodes & ~derived_voters(&scene->source) &&
	    OFFER(search, "node", "set", name_of(search, absent), "vote=no"))
		return true;
	if (__builtin_popcountll(electors) == 2 && __builtin_popcountll(electors & dead) == 1 &&
	    !(electors & ~scene->nodes) && offer_proof(search, electors & dead, NULL))
		return true;
	if (__builtin_popcountll(electors) >= 5 && state_cluster(search->state)->n_voters < 5 &&
	    OFFER(search, "settings", "set", "cluster.voters", "5"))
		return true;
	add_witness(search);
	return helps(search);
}

static bool offer_link(struct search *search)
{
	for (size_t i = 0; i < state_count(search->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(search->state, WIRE__TABLE__TABLE_NODE, i);
		_cleanup_(freep) char *links = NULL;

		if (node->n_ring_links != 1)
			continue;
		links = mem_printf("?link=%s,ADDRESS", node->ring_links[0]);
		add_step(search, "node", "set", node->name, links, NULL);
	}
	return helps(search);
}

/* ---------------------------------------------------------------- VMs */

static bool offer_room(struct search *search)
{
	for (uint64_t left = search->scene->nodes & ~search->verdict->failure.nodes; left;
	     left &= left - 1) {
		const Wire__Node *node = state_node(search->state, plan_lowest(left));

		if (node->drained && !node->witness && !node->leaving[0] &&
		    node->state == WIRE__NODE__STATE__UP)
			return OFFER(search, "node", "resume", node->name);
	}
	return false;
}

static bool offer_migration(struct search *search, const Wire__Vm *vm)
{
	const struct view_source *source = &search->scene->source;
	struct placement_request place;

	place_evacuees(search->state, source->busy.loads,
		       source->standing.ready & search->scene->projected.assignment->nodes,
		       &(struct evicted_vm){ vm, WIRE__VM__DRAIN__QUICK }, 1, &place, NULL);
	return place.node && OFFER(search, "vm", "migrate", vm->name,
				   name_of(search, plan_bit(place.node)), "--quick");
}

/* The first VM that is lost for that cause stands for the others; NULL: there is none. */
static const struct fate *first_lost(const struct survives_verdict *verdict, enum loss_cause cause)
{
	assert(verdict->fates || !verdict->n);
	for (size_t i = 0; i < verdict->n; i++)
		if (verdict->losses[i].cause == cause)
			return &verdict->fates[i];
	return NULL;
}

static bool offer_owners(struct search *search)
{
	const struct survives_verdict *verdict = search->verdict;
	uint64_t left = search->scene->projected.taking &
			search->scene->projected.assignment->nodes & ~verdict->failure.nodes;

	for (size_t i = 0; i < verdict->n; i++) {
		const Wire__Vm *vm = verdict->fates[i].vm;
		uint64_t barred = left;

		while (barred && vm_allows_node(vm, plan_lowest(barred)))
			barred &= barred - 1;
		if (verdict->losses[i].cause >= LOSS_OWN && barred)
			return OFFER(search, "vm", "set", vm->name, "owners=all");
	}
	return false;
}

static bool offer_any(struct search *search)
{
	const struct survives_verdict *verdict = search->verdict;
	const struct fate *unproven = first_lost(verdict, LOSS_PROOF);

	if (verdict->failure.kind == FAILURE_LINK)
		return verdict->note[0] && !verdict->is_unknown && offer_link(search);
	if (!verdict->goes_on)
		return offer_quorum(search);
	if (verdict->bystander)
		return offer_migration(search, verdict->bystander) || offer_room(search);
	if (unproven && offer_proof(search, plan_bit(unproven->from), unproven->vm))
		return true;
	if (first_lost(verdict, LOSS_WAITS)) {
		add_device(search, verdict->failure.nodes, false);
		return OFFER(search, "volume", "set", verdict->failure.volume->name,
			     "on_loss=fence");
	}
	return ((first_lost(verdict, LOSS_ROOM) || first_lost(verdict, LOSS_OWN)) &&
		offer_room(search)) ||
	       offer_owners(search);
}

/* ---------------------------------------------------------------- where no command helps */

static void advise_on_vms(const struct survives_verdict *verdict, struct buf *advice)
{
	const struct fate *own = first_lost(verdict, LOSS_OWN);
	const Wire__Vm *late = NULL;
	uint64_t memory_mib = 0;
	size_t unsaved = 0;

	for (size_t i = 0; i < verdict->n; i++) {
		const Wire__Vm *vm = verdict->fates[i].vm;

		if (verdict->losses[i].cause == LOSS_ROOM && vm->essence)
			memory_mib += vm->essence->memory_mib;
		unsaved += verdict->losses[i].cause == LOSS_VOLUME && !*backup_schedule(vm);
		late = !late && survives_is_late(verdict, i) ? vm : late;
	}
	if (memory_mib)
		buf_printf(advice, MSG_REMEDY_ROOM, memory_mib);
	else if (own)
		buf_printf(advice, MSG_REMEDY_OWN, own->vm->name);
	else if (late)
		buf_printf(advice, MSG_REMEDY_LATE, late->name);
	else if (unsaved)
		buf_printf(advice, MSG_REMEDY_BACKUP, unsaved);
}

static void advise(struct search *search)
{
	const struct survives_verdict *verdict = search->verdict;
	uint64_t absent = derived_voters(&search->scene->source) & ~search->scene->nodes;

	if (verdict->failure.kind == FAILURE_LINK && verdict->note[0] && !verdict->is_unknown)
		buf_append_str(&search->advice, MSG_REMEDY_LINK);
	else if (first_lost(verdict, LOSS_WIRE))
		buf_append_str(&search->advice, MSG_REMEDY_VOLUME_PATH);
	else if (!verdict->goes_on && absent)
		buf_printf(&search->advice, MSG_REMEDY_VOTER, name_of(search, absent));
	else if (!verdict->goes_on && verdict->failure.kind == FAILURE_DOMAIN)
		buf_append_str(&search->advice, MSG_REMEDY_DOMAIN);
	else if (verdict->bystander)
		buf_printf(&search->advice, MSG_REMEDY_OWN, verdict->bystander->name);
	else
		advise_on_vms(verdict, &search->advice);
}

void remedy_set_fields(struct survives_scene *scene, const struct survives_verdict *verdict,
		       json_t *row)
{
	struct search search = { scene, scene->source.state, verdict, json_array() };

	if (!scene->omits_remedies && !offer_any(&search))
		advise(&search);
	view_set_text(row, "remedy", buf_str(&search.text));
	json_object_set_new(row, "remedies", search.steps);
	json_object_set_new(row, "worsens", search.outcome.worsens ?: json_array());
	view_set_bool(row, "tried", search.outcome.is_whole);
	view_set_text(row, "advice", buf_str(&search.advice));
	buf_free(&search.text);
	buf_free(&search.advice);
}
