/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/placement/judge.h"

#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/placement/needed_files.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/placement/usage.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/trouble/guest_state.h"
#include "clusterd/core/vm/carry/carry.h"
#include "clusterd/core/vm/migration_network.h"
#include "clusterd/core/vm/objections.h"
#include "clusterd/core/volume/volume.h"
#include "domain/hyperv.h"
#include "messages/cluster.h"
#include "messages/guest.h"
#include "messages/judge.h"
#include "messages/surroundings.h"
#include "messages/way_on.h"

const char *judge_word(enum judge_answer answer)
{
	return answer == JUDGE_YES ? "yes" : answer == JUDGE_NO ? "no" : "unknown";
}

enum judge_way judge_usual_way(const Wire__Vm *vm)
{
	if (vm->phase == WIRE__VM__PHASE__OFF || vm->phase == WIRE__VM__PHASE__FAILED)
		return JUDGE_BY_START;
	return vm->phase == WIRE__VM__PHASE__RUN && vm->drain != WIRE__VM__DRAIN__QUICK
		       ? JUDGE_LIVE
		       : JUDGE_BY_SAVING;
}

static bool is_unknown(const char *why)
{
	return message_is(why, MSG_JUDGE_UNKNOWN) || message_is(why, MSG_JUDGE_NO_QUORUM) ||
	       message_is(why, MSG_JUDGE_UNLISTED);
}

/* why: NULL for yes. */
static bool judge_conclude(const char *why, struct judgement *ret)
{
	if (why != ret->why)
		record_linef(ret->why, sizeof(ret->why), "%s", why ? why : "");
	ret->answer = !why ? JUDGE_YES : is_unknown(why) ? JUDGE_UNKNOWN : JUDGE_NO;
	return !why;
}

/* ------------------------------------------------------------------ one VM */

/* QEMU's drivers for these formats block every migration, also of a disk that is only read. */
static bool has_unmovable_disk(const Wire__Essence *essence)
{
	static const char *const formats[] = { "vmdk", "vdi", "vpc", "vhdx", "qcow", "parallels" };

	for (size_t i = 0; essence && i < essence->n_disks; i++)
		for (size_t k = 0; essence->disks[i]->source[0] && k < ARRAY_SIZE(formats); k++)
			if (strcmp(essence->disks[i]->format, formats[k]) == 0)
				return true;
	return false;
}

/* A live migration that fails leaves the guest running; a restore that fails has lost it. */
const char *judge_definition(const Wire__Vm *vm, enum judge_way way)
{
	if (way == JUDGE_BY_START)
		return NULL;
	if (has_unmovable_disk(vm->pending_restart ? vm->live : vm->essence))
		return MSG_JUDGE_DISK_FORMAT;
	if (vm->pending_restart)
		return NULL;
	switch (hyperv_find_obstacle(vm->xml)) {
	case HYPERV_PASSTHROUGH:
		return MSG_JUDGE_PASSTHROUGH;
	case HYPERV_REENLIGHTENED:
		return way == JUDGE_BY_SAVING ? MSG_JUDGE_NO_RESTORE : NULL;
	default:
		return NULL;
	}
}

static bool would_stay_saved(const struct state *state, enum judge_way way)
{
	return way == JUDGE_BY_SAVING && state_cluster(state) && state_cluster(state)->halt;
}

static const char *way_blocked(const struct judge *judge, const Wire__Vm *vm, enum judge_way way,
			       uint32_t to, char *room, size_t size)
{
	const Wire__Node *owner = state_node(judge->state, vm->owner);
	const char *obstacle, *volume;
	char why[WIRE_TEXT_MAX];

	if (vm->phase != WIRE__VM__PHASE__RUN || !owner || to == vm->owner)
		return NULL;
	obstacle = judge_definition(vm, way);
	if (vm->unmanaged)
		record_linef(room, size, MSG_JUDGE_UNMANAGED);
	else if (obstacle)
		record_linef(room, size, MSG_JUDGE_NO_WAY, obstacle);
	else if (!(judge->ready & plan_bit(vm->owner)) || !owner->facts || !owner->facts->agent_ok)
		record_linef(room, size, MSG_JUDGE_NO_SOURCE, owner->name);
	else if (guest_state_is(vm, GUEST_CRASHED))
		record_linef(room, size, MSG_JUDGE_CRASHED, vm->name);
	else if (guest_state_is(vm, GUEST_UNRESPONSIVE))
		record_linef(room, size, MSG_JUDGE_UNRESPONSIVE, vm->name);
	else if (would_stay_saved(judge->state, way))
		record_linef(room, size, MSG_JUDGE_NO_RESTORE_IN_HALT);
	else if ((volume = volume_unmarked_on_owner(judge->state, vm, NULL)))
		/* QEMU opens a disk again by its path in order to hand it over. */
		record_linef(room, size, MSG_JUDGE_SOURCE_UNMARKED, volume, owner->name);
	else if (way == JUDGE_LIVE &&
		 network_blocked(judge->state, vm->owner, to, why, sizeof(why)))
		record_linef(room, size, MSG_JUDGE_NO_ROUTE, why);
	else
		return NULL;
	return room;
}

bool judge_alone(const struct judge *judge, const Wire__Vm *vm, enum judge_way way,
		 const Wire__Node *node, struct judgement *ret)
{
	const char *why;
	char lost[WIRE_TEXT_MAX];

	if (judge->no_quorum)
		return judge_conclude(MSG_JUDGE_NO_QUORUM, ret);
	why = (way == JUDGE_BY_START ? place_start_blocked : place_blocked)(
		judge->state, judge->ready, vm, node, ret->why, sizeof(ret->why));
	if (!why && way != JUDGE_BY_START)
		why = way_blocked(judge, vm, way, (uint32_t)node->id, ret->why, sizeof(ret->why));
	/* A start would be tried, and would fail. */
	if (!why && !vm->n_maybe &&
	    needed_files_lost(judge->state, vm,
			      way == JUDGE_BY_START ? NEEDED_TO_START : NEEDED_TO_GO_ON, lost,
			      sizeof(lost))) {
		record_linef(ret->why, sizeof(ret->why), MSG_FILE_STOPS, lost);
		why = ret->why;
	}
	if (!why && way == JUDGE_BY_START)
		why = objection_to_start(vm, node, ret->why, sizeof(ret->why));
	return judge_conclude(why, ret);
}

/* ------------------------------------------------------------------ VMs that are together */

/* A VM, and those that must be together with it and would follow it. */
struct party {
	const Wire__Vm **vms;
	size_t n;
};

static void party_free(struct party *party)
{
	free(party->vms);
}

static bool party_has(const struct party *party, const Wire__Vm *vm)
{
	for (size_t i = 0; i < party->n; i++)
		if (party->vms[i]->id == vm->id)
			return true;
	return false;
}

static bool goes_along(const Wire__Vm *vm, const Wire__Vm *other)
{
	return vm->phase == WIRE__VM__PHASE__RUN && other->owner == vm->owner &&
	       other->phase == WIRE__VM__PHASE__RUN && !other->queued;
}

static void party_find(const struct state *state, const Wire__Vm *vm, struct party *ret)
{
	ret->vms = affinity_group(state, vm, goes_along, &ret->n);
}

static void name_one_more(struct buf *names, size_t *n, const char *name)
{
	enum { NAMED = 5 };

	if (++*n <= NAMED + 1)
		buf_printf(names, "%s%s", *n > 1 ? ", " : "", *n > NAMED ? "…" : name);
}

static struct buf *next_clause(struct buf *text)
{
	buf_append_str(text, text->len ? "; " : "");
	return text;
}

void judge_say_partners(const struct state *state, const Wire__Vm *vm, const Wire__Node *to,
			struct buf *out)
{
	_cleanup_(buf_free) struct buf following = { 0 }, waiting = { 0 };
	_cleanup_(party_free) struct party party;
	size_t following_n = 0, waiting_n = 0;

	party_find(state, vm, &party);
	for (size_t i = 1; i < party.n; i++)
		if (carry_would_help(state, party.vms[i], to))
			name_one_more(&waiting, &waiting_n, party.vms[i]->name);
		else
			name_one_more(&following, &following_n, party.vms[i]->name);
	if (following_n)
		buf_printf(next_clause(out), MSG_JUDGE_FOLLOWS, buf_str(&following), to->name);
	if (waiting_n)
		buf_printf(next_clause(out), MSG_JUDGE_BRING, buf_str(&waiting),
			   waiting_n == 1 ? buf_str(&waiting) : "NAME", to->name);
}

void judge_say_emptied(const struct state *state, const Wire__Vm *vm, struct buf *out)
{
	struct needed_notes notes = needed_notes_of(state, vm);

	for (const char *path; (path = needed_notes_next_emptied(&notes));)
		buf_printf(next_clause(out), MSG_JUDGE_EMPTIES, vm->name, path);
}

static uint64_t bound_for(const Wire__Vm *vm)
{
	if (vm->queued)
		return plan_bit(vm->queued->to);
	return vm->n_maybe && vm->to ? plan_bit(vm->to) : vm_holders(vm);
}

/* Where partners are elsewhere already, the VM may only join one of them. */
static bool is_away_from_partners(const struct state *state, const struct party *party,
				  const Wire__Vm *vm, uint32_t node, char *room, size_t size)
{
	char word[AFFINITY_WORD_MAX + 1];
	bool is_away = false;

	for (size_t i = 0; *vm->together && i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *other = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (!*other->together || !other->n_maybe || party_has(party, other) ||
		    !affinity_binds(state, vm, other, word))
			continue;
		if (bound_for(other) & plan_bit(node))
			return false;
		if (!is_away)
			record_linef(room, size, MSG_PLACE_TOGETHER, other->name, word);
		is_away = true;
	}
	return is_away;
}

const char *judge_partner_missing(const struct state *state, const Wire__Vm *vm, uint32_t node,
				  char *room, size_t size)
{
	const struct party alone = { &vm, 1 };

	return is_away_from_partners(state, &alone, vm, node, room, size) ? room : NULL;
}

static bool member_may_go(const struct judge *judge, const struct party *party, const Wire__Vm *vm,
			  enum judge_way way, const Wire__Node *node, struct judgement *ret)
{
	_cleanup_(carry_view_free) struct carry_view view = { 0 };
	uint32_t to = (uint32_t)node->id;

	if (judge->with_disks && carry_would_help(judge->state, vm, node)) {
		vm = carry_view_make(judge->state, vm, &view);
		way = JUDGE_LIVE;
	}
	if (!judge_alone(judge, vm, way, node, ret))
		return false;
	if (place_rival(judge->state, vm, to, ret->why, sizeof(ret->why)) ||
	    is_away_from_partners(judge->state, party, vm, to, ret->why, sizeof(ret->why)))
		return judge_conclude(ret->why, ret);
	return true;
}

static bool party_has_room(const struct judge *judge, const struct party *party,
			   const Wire__Node *node, int64_t *ret_left_mib)
{
	int64_t left[PLAN_RESOURCES], takes[PLAN_RESOURCES];
	bool fits = true;

	node_usage_left(judge->state, judge->loads, node, party->vms[0], left);
	for (size_t i = 0; i < party->n; i++) {
		node_usage_takes(judge->state, judge->loads, party->vms[i], takes);
		for (int r = 0; r < PLAN_HARD; r++) {
			left[r] -= takes[r];
			fits &= takes[r] <= 0 || left[r] >= 0;
		}
	}
	*ret_left_mib = left[PLAN_MEMORY];
	return fits;
}

static bool party_may_go(const struct judge *judge, const struct party *party, enum judge_way way,
			 const Wire__Node *node, struct judgement *ret)
{
	const Wire__Vm *vm = party->vms[0];
	struct judgement other;
	int64_t left_mib;

	if (!member_may_go(judge, party, vm, way, node, ret))
		return false;
	for (size_t i = 1; i < party->n; i++) {
		const Wire__Vm *partner = party->vms[i];

		if (partner->unmanaged) {
			record_linef(ret->why, sizeof(ret->why), MSG_JUDGE_PARTNER_STAYS,
				     partner->name);
			return judge_conclude(ret->why, ret);
		}
		if (member_may_go(judge, party, partner,
				  way == JUDGE_LIVE ? judge_usual_way(partner) : way, node, &other))
			continue;
		record_linef(ret->why, sizeof(ret->why), MSG_JUDGE_PARTNER, partner->name,
			     other.why);
		judge_conclude(ret->why, ret);
		ret->answer = other.answer;
		return false;
	}
	if (!place_has_room(judge->state, judge->loads, vm, node, ret->why, sizeof(ret->why)))
		return judge_conclude(ret->why, ret);
	if (party->n == 1 || party_has_room(judge, party, node, &left_mib))
		return judge_conclude(NULL, ret);
	record_linef(ret->why, sizeof(ret->why), MSG_JUDGE_GROUP_FULL, party->vms[1]->name);
	return judge_conclude(ret->why, ret);
}

bool judge_node(const struct judge *judge, const Wire__Vm *vm, enum judge_way way,
		const Wire__Node *node, struct judgement *ret)
{
	_cleanup_(party_free) struct party party;

	party_find(judge->state, vm, &party);
	return party_may_go(judge, &party, way, node, ret);
}

/* ------------------------------------------------------------------ requests */

/* The lower, the better: its preferred owners in their order, then all others. */
static size_t preference(const Wire__Vm *vm, uint32_t node)
{
	size_t i = 0;

	while (i < vm->n_preferred_owners && vm->preferred_owners[i] != node)
		i++;
	return i;
}

/* A member whose local disks the node lacks; NULL: there is none, or they come along already. */
static const Wire__Vm *member_with_disks(const struct judge *judge, const struct party *party,
					 const Wire__Node *node)
{
	for (size_t i = 0; !judge->with_disks && i < party->n; i++)
		if (carry_would_help(judge->state, party->vms[i], node))
			return party->vms[i];
	return NULL;
}

/* The planner would keep the VM with its partners, which are where it comes from. */
static uint32_t best_for_party(const struct judge *judge, const struct party *party,
			       enum judge_way way, char *ret_why, size_t size)
{
	const Wire__Vm *vm = party->vms[0], *with_disks = NULL;
	_cleanup_(buf_free) struct buf nodes = { 0 };
	int64_t most_mib = 0, left_mib;
	uint32_t best = 0;

	for (size_t i = 0; i < state_count(judge->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(judge->state, WIRE__TABLE__TABLE_NODE, i);
		uint32_t id = (uint32_t)node->id;
		struct judgement judged;

		if (id == vm->owner || !party_may_go(judge, party, way, node, &judged)) {
			buf_printf(&nodes, nodes.len ? MSG_PLACE_NEXT_NODE : MSG_PLACE_NODE,
				   node->name, id == vm->owner ? MSG_PLACE_FROM : judged.why);
			with_disks = with_disks ?: member_with_disks(judge, party, node);
			continue;
		}
		party_has_room(judge, party, node, &left_mib);
		if (!best || preference(vm, id) < preference(vm, best) ||
		    (preference(vm, id) == preference(vm, best) && left_mib > most_mib)) {
			best = id;
			most_mib = left_mib;
		}
	}
	if (!best)
		record_linef(ret_why, size, MSG_PLACE_NONE, vm->name, buf_str(&nodes));
	if (!best && with_disks)
		place_add_carry_hint(judge->state, with_disks, ret_why, size);
	return best;
}

/* The VM's own node, and the nodes that its memory cannot be sent to. */
static uint64_t excluded_targets(const struct state *state, const Wire__Vm *vm, enum judge_way way)
{
	uint64_t nodes = plan_bit(vm->owner);

	for (uint32_t id = 1; way == JUDGE_LIVE && id <= PLAN_NODES; id++)
		if (!network_address(state, id))
			nodes |= plan_bit(id);
	return nodes;
}

uint32_t judge_move(const struct judge *judge, const Wire__Vm *vm, enum judge_way way, uint32_t to,
		    char *ret_why, size_t size)
{
	const struct state *state = judge->state;
	_cleanup_(party_free) struct party party;
	_cleanup_(carry_view_free) struct carry_view view = { 0 };
	const char *obstacle = judge_definition(vm, way);
	const Wire__Vm *with_disks;
	struct judgement judged;

	if (judge->with_disks)
		vm = carry_view_make(state, vm, &view);
	party_find(state, vm, &party);
	if (obstacle) {
		record_linef(ret_why, size, MSG_JUDGE_CANNOT_LEAVE, vm->name, obstacle);
		return 0;
	}
	if (!to && (party.n > 1 || would_stay_saved(state, way) ||
		    volume_unmarked_on_owner(state, vm, NULL)))
		return best_for_party(judge, &party, way, ret_why, size);
	if (!to)
		return place_one(state, judge->loads, judge->ready, vm,
				 excluded_targets(state, vm, way), ret_why, size);
	/* These refusals say what to do, and so do apply's for a route and for managed=no. */
	if (!place_fits(state, judge->loads, judge->ready, vm, to, ret_why, size))
		return 0;
	if (party_may_go(judge, &party, way, state_node(state, to), &judged) ||
	    message_is(judged.why, MSG_JUDGE_NO_ROUTE) || vm->unmanaged)
		return to;
	record_linef(ret_why, size, MSG_PLACE_NOT_THERE, node_name(state, to), vm->name,
		     judged.why);
	with_disks = member_with_disks(judge, &party, state_node(state, to));
	if (with_disks)
		place_add_carry_hint(state, with_disks, ret_why, size);
	return 0;
}
