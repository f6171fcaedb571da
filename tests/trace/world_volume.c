/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The volume of a world: the images of guests that are there, and who finds them. */
#include "tests/trace/world_private.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

static char *find(struct world *world, const char *path)
{
	for (size_t i = 0; i < WORLD_IMAGES; i++)
		if (strcmp(world->images[i], path) == 0)
			return world->images[i];
	return NULL;
}

void world_image_put(void *context, const char *path)
{
	struct world *world = context;
	char *image = find(world, path);

	if (!image)
		image = find(world, "");
	assert(image && strlen(path) < sizeof(world->images[0]));
	snprintf(image, sizeof(world->images[0]), "%s", path);
}

bool world_image_has(void *world, const char *path)
{
	return find(world, path);
}

bool world_image_drop(void *world, const char *path)
{
	char *image = find(world, path);

	if (image)
		*image = '\0';
	return image;
}

size_t world_images(const struct world *world)
{
	size_t n = 0;

	for (size_t i = 0; i < WORLD_IMAGES; i++)
		n += world->images[i][0] != '\0';
	return n;
}

void world_lose_volume(struct world *world, unsigned node, bool yes)
{
	host_lose_volume(world->machines[node].host, yes);
}

void world_refuse(struct world *world, unsigned node)
{
	host_refuse(world->machines[node].host);
}

void world_withdraw(struct world *world, unsigned node)
{
	host_withdraw(world->machines[node].host);
}

void world_keep_locks(struct world *world, unsigned node, bool yes)
{
	host_keep_locks(world->machines[node].host, yes);
}

void world_pulse(struct world *world, uint64_t nodes)
{
	world->pulse = nodes;
	for (unsigned n = 1; n <= world->nodes; n++)
		host_pulse(world->machines[n].host, nodes);
}

void world_rival(struct world *world, unsigned rival)
{
	for (unsigned n = 1; n <= world->nodes; n++)
		host_rival(world->machines[n].host, rival);
}

void world_see_lun(struct world *world, unsigned node, uint64_t mib)
{
	host_see_lun(world->machines[node].host, mib);
}

void world_complain(struct world *world, unsigned node, const char *text)
{
	host_complain(world->machines[node].host, text);
}

void world_work_slowly(struct world *world, unsigned node, bool yes)
{
	host_work_slowly(world->machines[node].host, yes);
}

void world_keep_disks(struct world *world, unsigned node, bool yes)
{
	host_keep_disks(world->machines[node].host, yes);
}

void world_fail_portals(struct world *world, unsigned node, const char *why)
{
	host_fail_portals(world->machines[node].host, why);
}

void world_see_use(struct world *world, unsigned node, const char *why)
{
	host_see_use(world->machines[node].host, why);
}

void world_make_slowly(struct world *world, uint64_t mib)
{
	for (unsigned n = 1; n <= world->nodes; n++)
		host_make_slowly(world->machines[n].host, mib);
}

uint64_t world_volume_mib(void *context, uint64_t grow_to_mib)
{
	struct world *world = context;

	if (grow_to_mib)
		world->volume_mib = grow_to_mib;
	return world->volume_mib ? world->volume_mib : HOST_LUN_MIB;
}

const char *world_lun_cluster(void *context, const char *next)
{
	struct world *world = context;

	if (next)
		snprintf(world->lun_cluster, sizeof(world->lun_cluster), "%s", next);
	return world->lun_cluster;
}

void world_fail_drops(struct world *world, unsigned node, const char *why)
{
	host_fail(world->machines[node].host, HOST_DROP, why);
}

void world_unready(struct world *world, const char *vm)
{
	for (unsigned n = 1; n <= world->nodes; n++)
		host_unready(world->machines[n].host, vm);
}

void world_save_slowly(struct world *world, bool yes)
{
	for (unsigned n = 1; n <= world->nodes; n++)
		host_save_slowly(world->machines[n].host, yes);
}

void world_copy_slowly(struct world *world, bool yes)
{
	for (unsigned n = 1; n <= world->nodes; n++)
		host_copy_slowly(world->machines[n].host, yes);
}

void world_foretell(struct world *world, const char *name, uint64_t eta_ms)
{
	const Wire__Vm *vm = world_vm(world, name);
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__Progress progress = WIRE__PROGRESS__INIT;
	Wire__DomainRef ref = WIRE__DOMAIN_REF__INIT;

	ref.vm = vm->id;
	ref.generation = vm->generation;
	ref.uuid = vm->uuid;
	progress.domain = &ref;
	progress.rate = 1;
	progress.eta_ms = eta_ms;
	news.body_case = WIRE__AGENT_NEWS__BODY_PROGRESS;
	news.progress = &progress;
	world_news(world, vm->from, &news);
}

void world_save_ends(struct world *world, const char *vm)
{
	unsigned node = world_runs(world, vm);

	assert(node);
	host_save_ends(world->machines[node].host, world_vm(world, vm)->id);
}

bool world_is_saving(struct world *world, const char *vm)
{
	unsigned node = world_runs(world, vm);

	return node && host_is_saving(world->machines[node].host, world_vm(world, vm)->id);
}
