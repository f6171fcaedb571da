/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One core alone, the only voter: its own frames are delivered to it, and its disk is never late.
 * The test plays its vm agent.
 */
#ifndef TESTS_UNIT_CLUSTERD_CORE_VM_LONE_CORE_H
#define TESTS_UNIT_CLUSTERD_CORE_VM_LONE_CORE_H

#include <stdio.h>
#include <stdlib.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/core.h"
#include "tests/unit/unit.h"
#include "wire/limits.h"
#include "wire/message.h"

enum { STEPS_MAX = 8000 };

struct alone {
	struct core *core;
	uint64_t now_ms, deadline_ms;
	struct buf frames[STEPS_MAX];
	size_t first, last;
	uint64_t to_persist, persisted;
	Wire__AgentRequest *request; /* the last one */
	uint64_t ask;
	unsigned asks;
	char answer[WIRE_TEXT_MAX + 1]; /* to the last client's command */
};

static inline void step(struct alone *alone, struct event event)
{
	struct update update;

	event.now_ms = event.wall_ms = alone->now_ms;
	update_init(&update);
	core_step(alone->core, &event, &update);
	if (update.persists_n)
		alone->to_persist = update.persist_seq;
	CU_ASSERT_FATAL(alone->last + update.frames_n <= STEPS_MAX);
	for (size_t i = 0; i < update.frames_n; i++) {
		alone->frames[alone->last++] = update.frames[i];
		update.frames[i] = (struct buf){ 0 };
	}
	for (size_t i = 0; i < update.asks_n; i++) {
		wire_free(alone->request);
		alone->request = steal_ptr(update.asks[i].request);
		alone->ask = update.asks[i].id;
		alone->asks++;
	}
	for (size_t i = 0; i < update.answers_n; i++)
		snprintf(alone->answer, sizeof(alone->answer), "%s",
			 update.answers[i].verdict->text);
	alone->deadline_ms = update.deadline_ms;
	update_reset(&update);
}

static inline void deliver(struct alone *alone)
{
	struct buf frame = alone->frames[alone->first++];
	struct frame_header header;
	ProtobufCMessage *body = NULL;

	CU_ASSERT_EQUAL_FATAL(frame_decode(frame.data, frame.len, &header, &body), 0);
	step(alone, (struct event){ .kind = EVENT_FRAME, .frame = { 1, &header, body } });
	frame_body_free(body);
	buf_free(&frame);
}

/* All that is due now. */
static inline void go_on(struct alone *alone)
{
	while (alone->first < alone->last || alone->persisted < alone->to_persist)
		if (alone->first < alone->last)
			deliver(alone);
		else
			step(alone,
			     (struct event){ .kind = EVENT_PERSISTED,
					     .persisted = alone->persisted = alone->to_persist });
}

/* Lets so much time pass, tick by tick; how many asks there were. */
static inline unsigned pass(struct alone *alone, uint64_t ms)
{
	uint64_t end_ms = alone->now_ms + ms;
	unsigned before = alone->asks;

	while (alone->deadline_ms && alone->deadline_ms <= end_ms && alone->last < STEPS_MAX - 10) {
		alone->now_ms =
			alone->deadline_ms > alone->now_ms ? alone->deadline_ms : alone->now_ms + 1;
		step(alone, (struct event){ .kind = EVENT_TICK });
		go_on(alone);
	}
	alone->now_ms = end_ms;
	return alone->asks - before;
}

static inline void load(struct alone *alone, uint32_t table, uint64_t id,
			const ProtobufCMessage *record)
{
	struct buf packed = { 0 };

	wire_pack(record, &packed);
	CU_ASSERT_EQUAL_FATAL(core_load_record(alone->core, table, id, packed.data, packed.len), 0);
	buf_free(&packed);
}

/* The disk content of a node that is alone. */
struct scene {
	size_t vms, large;	    /* the last ones are too large for it */
	Wire__Vm__Phase phase;
	const char *kernel_boot_id; /* that it reported last; "" for none */
};

static inline void load_vms(struct alone *alone, const struct scene *scene)
{
	for (size_t i = 0; i < scene->vms; i++) {
		Wire__Vm vm = WIRE__VM__INIT;
		Wire__Essence essence = WIRE__ESSENCE__INIT;
		Wire__Holder holder = WIRE__HOLDER__INIT, *holders = &holder;
		char name[64], uuid[48];

		snprintf(name, sizeof(name), "a-guest-with-a-name-as-long-as-they-get-%zu", i);
		snprintf(uuid, sizeof(uuid), "00000000-0000-4000-8000-%012zu", i);
		essence.memory_mib = i < scene->vms - scene->large ? 1 : 100000;
		holder.node = 1;
		vm.id = 100 + i;
		vm.name = name;
		vm.uuid = uuid;
		vm.xml = (char *)"<domain/>";
		vm.essence = &essence;
		vm.wanted = WIRE__VM__WANTED__RUNNING;
		vm.phase = scene->phase;
		vm.owner = vm.from = 1;
		vm.generation = 1;
		vm.maybe = &holders;
		vm.n_maybe = 1;
		load(alone, WIRE__TABLE__TABLE_VM, vm.id, &vm.base);
	}
}

static inline void load_cluster(struct alone *alone, const struct scene *scene)
{
	Wire__Cluster cluster = WIRE__CLUSTER__INIT;
	Wire__Node node = WIRE__NODE__INIT;
	uint32_t voters[] = { 1 };

	cluster.id = 1;
	cluster.uuid = (char *)"12345678-9abc-4def-8123-456789abcdef";
	cluster.voters = voters;
	cluster.n_voters = 1;
	load(alone, WIRE__TABLE__TABLE_CLUSTER, 1, &cluster.base);
	node.id = 1;
	node.name = (char *)"n1";
	node.kernel_boot_id = (char *)scene->kernel_boot_id;
	load(alone, WIRE__TABLE__TABLE_NODE, 1, &node.base);
}

static inline struct alone *alone_load(const struct scene *scene)
{
	const struct core_config config = {
		.node = 1, .boot_id = 11, .disk_id = 12, .kernel_boot_id = "boot"
	};
	struct alone *alone = mem_new(struct alone);

	alone->now_ms = 1000;
	alone->core = core_new(&config);
	core_load_applied(alone->core, 5, 1);
	load_cluster(alone, scene);
	load_vms(alone, scene);
	CU_ASSERT_EQUAL_FATAL(core_load_done(alone->core), 0);
	step(alone, (struct event){ .kind = EVENT_AGENT_UP });
	return alone;
}

/* Node 1 alone with so many guests, its agent up; it is in no group yet. */
static inline struct alone *alone_begin(size_t vms, Wire__Vm__Phase phase)
{
	return alone_load(&(struct scene){ .vms = vms, .phase = phase, .kernel_boot_id = "" });
}

static inline void open_epoch(struct alone *alone)
{
	static const uint32_t members[] = { 1 };

	step(alone,
	     (struct event){ .kind = EVENT_VIEW, .view = { members, 1, members, 1, false } });
	go_on(alone);
}

/* The Watch has been asked. */
static inline struct alone *alone_new(size_t vms)
{
	struct alone *alone = alone_begin(vms, WIRE__VM__PHASE__RUN);

	open_epoch(alone);
	return alone;
}

static inline void alone_free(struct alone *alone)
{
	core_free(alone->core);
	while (alone->first < alone->last)
		buf_free(&alone->frames[alone->first++]);
	wire_free(alone->request);
	free(alone);
}

static inline void tell(struct alone *alone, Wire__AgentNews__BodyCase what, void *body)
{
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;

	news.body_case = what;
	news.facts = body;
	step(alone, (struct event){ .kind = EVENT_AGENT_NEWS, .news = &news });
}

/* The agent answers the Watch: libvirt works, and nothing else is here. */
static inline void take_inventory(struct alone *alone)
{
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	Wire__InventoryDone done = WIRE__INVENTORY_DONE__INIT;
	Wire__AgentReply reply = WIRE__AGENT_REPLY__INIT;

	done.watch = alone->ask;
	step(alone, (struct event){ .kind = EVENT_AGENT_REPLY, .reply = { alone->ask, &reply } });
	facts.agent_ok = true;
	facts.memory_mib = 10000;
	news.body_case = WIRE__AGENT_NEWS__BODY_FACTS;
	news.facts = &facts;
	news.whole = true;
	step(alone, (struct event){ .kind = EVENT_AGENT_NEWS, .news = &news });
	news.body_case = WIRE__AGENT_NEWS__BODY_INVENTORY;
	news.inventory = &done;
	step(alone, (struct event){ .kind = EVENT_AGENT_NEWS, .news = &news });
	go_on(alone);
}

#endif
