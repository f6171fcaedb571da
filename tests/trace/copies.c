/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/trace/copies.h"

#include <assert.h>
#include <string.h>

#include "tests/trace/world.h"

static struct copy {
	bool exists;
	unsigned run;	/* 0: it is empty */
} copies[WORLD_NODES + 1];
static unsigned last_run;

void copies_reset(unsigned node)
{
	memset(copies, 0, sizeof(copies));
	last_run = 1;
	copies[node] = (struct copy){ true, last_run };
}

unsigned copies_nodes(void)
{
	unsigned nodes = 0;

	for (unsigned node = 1; node <= WORLD_NODES; node++)
		nodes |= (unsigned)copies[node].exists << (node - 1);
	return nodes;
}

void copies_run(unsigned node)
{
	assert(copies[node].exists && copies[node].run == last_run);
	copies[node].run = ++last_run;
}

void copies_mirror(unsigned from, unsigned to)
{
	assert(copies[to].exists);
	copies[to].run = copies[from].run;
}

static bool has_good_copy(void)
{
	for (unsigned node = 1; node <= WORLD_NODES; node++)
		if (copies[node].exists && copies[node].run == last_run)
			return true;
	return false;
}

void copies_work(unsigned node, const Wire__DomCarry *ask, Wire__AgentReply *reply)
{
	static Wire__CarriedDisk disk = WIRE__CARRIED_DISK__INIT, *disks = &disk;
	static Wire__Carry measured = WIRE__CARRY__INIT;

	switch (ask->work) {
	case WIRE__DOM_CARRY__WORK__MEASURE:
		disk.target = (char *)"vda";
		disk.file = (char *)COPIES_FILE;
		measured.disks = &disks;
		measured.n_disks = 1;
		reply->measured = &measured;
		break;
	case WIRE__DOM_CARRY__WORK__MAKE:
		assert(!copies[node].run);
		copies[node].exists = !ask->carry->plan;
		break;
	case WIRE__DOM_CARRY__WORK__CONFIRM:
		assert(copies[node].exists && copies[node].run == last_run);
		break;
	default:
		if (!ask->carry->keeps_both)
			copies[node] = (struct copy){ 0 };
		assert(has_good_copy());
		break;
	}
}
