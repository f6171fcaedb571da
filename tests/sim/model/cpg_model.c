/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/model/cpg_model.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

struct view {
	uint64_t members;
	bool told; /* not so the one a node starts in */
	struct cpg_model_message **messages;
	size_t n, cap;
	unsigned int users;
};

struct member {
	bool up;
	struct view *view;
	size_t next; /* message to deliver */
	bool gap;    /* it left its last view with one */
	struct cpg_model_message **queue;
	size_t queued, queue_cap;
};

struct cpg_model {
	uint32_t nodes;
	struct rng *rng;
	const struct cpg_model_ops *ops;
	void *context;
	bool gaps;
	struct member members[CPG_MODEL_NODES_MAX];
};

struct cpg_model_message *cpg_model_message_ref(struct cpg_model_message *message)
{
	message->refs++;
	return message;
}

void cpg_model_message_unref(struct cpg_model_message *message)
{
	if (!message || --message->refs > 0)
		return;
	frame_body_free(message->body);
	frame_body_free(message->other);
	buf_free(&message->frame);
	free(message);
}

struct cpg_model *cpg_model_new(uint32_t nodes, struct rng *rng, const struct cpg_model_ops *ops,
				void *context)
{
	struct cpg_model *cpg = mem_new(struct cpg_model);

	assert(nodes >= 1 && nodes <= CPG_MODEL_NODES_MAX);
	cpg->nodes = nodes;
	cpg->rng = rng;
	cpg->ops = ops;
	cpg->context = context;
	return cpg;
}

void cpg_model_allow_gaps(struct cpg_model *cpg)
{
	cpg->gaps = true;
}

bool cpg_model_had_gap(const struct cpg_model *cpg, uint32_t node)
{
	return cpg->members[node - 1].gap;
}

static struct view *view_new(uint64_t members)
{
	struct view *view = mem_new(struct view);

	view->members = members;
	return view;
}

static void view_leave(struct member *member)
{
	struct view *view = member->view;

	member->view = NULL;
	if (!view || --view->users > 0)
		return;
	for (size_t i = 0; i < view->n; i++)
		cpg_model_message_unref(view->messages[i]);
	free(view->messages);
	free(view);
}

static void view_enter(struct member *member, struct view *view)
{
	view->users++;
	view_leave(member);
	member->view = view;
	member->next = 0;
}

static struct member *member_of(struct cpg_model *cpg, uint32_t node)
{
	assert(node >= 1 && node <= cpg->nodes);
	return &cpg->members[node - 1];
}

static void queue_drop(struct member *member)
{
	for (size_t i = 0; i < member->queued; i++)
		cpg_model_message_unref(member->queue[i]);
	member->queued = 0;
}

void cpg_model_free(struct cpg_model *cpg)
{
	if (!cpg)
		return;
	for (uint32_t node = 1; node <= cpg->nodes; node++) {
		struct member *member = member_of(cpg, node);

		queue_drop(member);
		free(member->queue);
		view_leave(member);
	}
	free(cpg);
}

void cpg_model_start(struct cpg_model *cpg, uint32_t node)
{
	struct member *member = member_of(cpg, node);

	assert(!member->up);
	member->up = true;
	view_enter(member, view_new(UINT64_C(1) << (node - 1)));
}

void cpg_model_crash(struct cpg_model *cpg, uint32_t node)
{
	struct member *member = member_of(cpg, node);
	uint32_t sent = rng_below(cpg->rng, (uint32_t)member->queued + 1);

	assert(member->up);
	while (sent-- > 0)
		cpg_model_place(cpg, node, false);
	queue_drop(member);
	member->up = false;
	view_leave(member);
}

bool cpg_model_up(const struct cpg_model *cpg, uint32_t node)
{
	return cpg->members[node - 1].up;
}

uint64_t cpg_model_members(const struct cpg_model *cpg, uint32_t node)
{
	const struct member *member = &cpg->members[node - 1];

	return member->view ? member->view->members : 0;
}

void cpg_model_send(struct cpg_model *cpg, uint32_t node, struct buf *frame)
{
	struct member *member = member_of(cpg, node);
	struct cpg_model_message *message = mem_new(struct cpg_model_message);
	int r;

	assert(member->up);
	message->refs = 1;
	message->sender = node;
	message->frame = *frame;
	*frame = (struct buf){ 0 };
	r = frame_decode(message->frame.data, message->frame.len, &message->header, &message->body);
	assert(r == 0 || r == -EPROTONOSUPPORT);
	if (member->queued == member->queue_cap) {
		member->queue_cap = member->queue_cap ? member->queue_cap * 2 : 16;
		member->queue =
			mem_resize(member->queue, member->queue_cap, sizeof(*member->queue));
	}
	member->queue[member->queued++] = message;
}

size_t cpg_model_queued(const struct cpg_model *cpg, uint32_t node)
{
	return cpg->members[node - 1].queued;
}

bool cpg_model_place(struct cpg_model *cpg, uint32_t node, bool lost)
{
	struct member *member = member_of(cpg, node);
	struct view *view = member->view;
	struct cpg_model_message *message;

	if (!member->up || member->queued == 0)
		return false;
	message = member->queue[0];
	member->queued--;
	memmove(member->queue, member->queue + 1, member->queued * sizeof(*member->queue));
	if (lost) {
		cpg_model_message_unref(message);
		return true;
	}
	if (view->n == view->cap) {
		view->cap = view->cap ? view->cap * 2 : 64;
		view->messages = mem_resize(view->messages, view->cap, sizeof(*view->messages));
	}
	view->messages[view->n++] = message;
	return true;
}

bool cpg_model_deliver(struct cpg_model *cpg, uint32_t node)
{
	struct member *member = member_of(cpg, node);

	if (!member->up || member->next == member->view->n)
		return false;
	cpg->ops->deliver(cpg->context, node, member->view->messages[member->next++]);
	return true;
}

/* ---------------------------------------------------------------- new views */

/* Members that leave a view together deliver at least as far as any one of them has. */
static size_t cut_of(struct cpg_model *cpg, const struct view *view, uint64_t together)
{
	size_t cut = 0;

	for (uint32_t node = 1; node <= cpg->nodes; node++) {
		const struct member *member = member_of(cpg, node);

		if ((together >> (node - 1) & 1) && member->view == view && member->next > cut)
			cut = member->next;
	}
	return cut + rng_below(cpg->rng, (uint32_t)(view->n - cut + 1));
}

static void deliver_until(struct cpg_model *cpg, uint32_t node, const struct view *view, size_t cut)
{
	struct member *member = member_of(cpg, node);

	/* A member may crash while it handles a message. */
	while (member->up && member->view == view && member->next < cut)
		cpg_model_deliver(cpg, node);
}

/* Beyond the cut, the messages of these senders; without gaps, also those between them. */
static void deliver_rest(struct cpg_model *cpg, uint32_t node, const struct view *view,
			 uint64_t senders)
{
	struct member *member = member_of(cpg, node);
	size_t end;

	/* The view is gone if its last member has crashed. */
	if (!member->up || member->view != view)
		return;
	end = view->n;
	while (end > 0 && !(senders >> (view->messages[end - 1]->sender - 1) & 1))
		end--;
	member->gap = false;
	while (member->up && member->view == view && member->next < end) {
		if (!cpg->gaps || senders >> (view->messages[member->next]->sender - 1) & 1) {
			cpg_model_deliver(cpg, node);
		} else {
			member->next++;
			member->gap = true;
		}
	}
}

static uint64_t members_in(struct cpg_model *cpg, const struct view *view, uint64_t nodes)
{
	for (uint32_t node = 1; node <= cpg->nodes; node++)
		if (member_of(cpg, node)->view != view)
			nodes &= ~(UINT64_C(1) << (node - 1));
	return nodes;
}

/* All of a component finish their old views; those of the same one with the same messages. */
static void finish_old(struct cpg_model *cpg, uint64_t members)
{
	uint64_t left = members;

	for (uint32_t node = 1; node <= cpg->nodes; node++) {
		const struct view *view = member_of(cpg, node)->view;
		uint64_t together;
		size_t cut;

		if (!(left >> (node - 1) & 1))
			continue;
		cut = cut_of(cpg, view, members);
		together = members_in(cpg, view, left);
		left &= ~together;
		for (uint32_t other = node; other <= cpg->nodes; other++)
			if (together >> (other - 1) & 1) {
				deliver_until(cpg, other, view, cut);
				deliver_rest(cpg, other, view, together);
			}
	}
}

static bool unchanged(struct cpg_model *cpg, uint64_t members)
{
	const struct view *view = NULL;

	for (uint32_t node = 1; node <= cpg->nodes; node++)
		if (members >> (node - 1) & 1) {
			if (view && member_of(cpg, node)->view != view)
				return false;
			view = member_of(cpg, node)->view;
		}
	return view && view->told && view->members == members;
}

static void form(struct cpg_model *cpg, uint64_t members, uint64_t ghosts, uint64_t ring_too)
{
	struct view *view;

	finish_old(cpg, members);
	view = view_new(members | ghosts);
	view->users = 1;
	view->told = true;
	for (uint32_t node = 1; node <= cpg->nodes; node++)
		if ((members >> (node - 1) & 1) && cpg_model_up(cpg, node))
			view_enter(member_of(cpg, node), view);
	for (uint32_t node = 1; node <= cpg->nodes; node++)
		if ((members >> (node - 1) & 1) && cpg_model_up(cpg, node))
			cpg->ops->view(cpg->context, node, members | ghosts, members | ring_too);
	view_leave(&(struct member){ .view = view });
}

void cpg_model_regroup(struct cpg_model *cpg, const uint32_t *of, bool spare, uint64_t ghosts,
		       uint64_t ring_too)
{
	uint64_t left = 0;

	for (uint32_t node = 1; node <= cpg->nodes; node++)
		if (cpg_model_up(cpg, node))
			left |= UINT64_C(1) << (node - 1);
	for (uint32_t node = 1; node <= cpg->nodes; node++) {
		uint64_t members, together = 0;

		if (!(left >> (node - 1) & 1))
			continue;
		for (uint32_t other = 1; other <= cpg->nodes; other++)
			if (of[other - 1] == of[node - 1])
				together |= UINT64_C(1) << (other - 1);
		members = left & together;
		left &= ~members;
		if (!spare || !unchanged(cpg, members))
			form(cpg, members, ghosts & ~members, ring_too & together);
	}
}
