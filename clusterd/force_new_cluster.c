/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/force_new_cluster.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/location_check.h"
#include "clusterd/runtime.h"
#include "clusterd/secrets.h"
#include "clusterd/store/load.h"
#include "file/secret_key.h"
#include "process/clock.h"

enum { TIME_SIZE = 40, WHY_SIZE = 600 };

struct forcing {
	struct store *store;
	struct core *core;
	struct force_end end;
	uint32_t node;
	bool restore;
	const struct bare_server *bare;
};

/* ---------------------------------------------------------------- reading */

/* Its boot ids belong to no real daemon or kernel: this core never takes a step. */
static struct core *new_core(const struct store *store, uint32_t node)
{
	const struct core_config config = {
		.node = node,
		.boot_id = runtime_random(),
		.disk_id = store_disk_id(store),
		.kernel_boot_id = "",
		.random = runtime_random(),
	};

	return core_new(&config);
}

static int read_store(struct forcing *forcing, char *ret_why, size_t size)
{
	int error = store_load(forcing->store, forcing->core);

	if (error == -EBADMSG)
		snprintf(ret_why, size, "The store has a bad checksum or inconsistent contents: "
			 "continue from another node, or from a backup");
	else if (error == -EPROTO)
		snprintf(ret_why, size, "The store contains data that a newer clusterd wrote after "
			 "the cluster's feature level was raised: install that version first");
	else if (error)
		snprintf(ret_why, size, "The store cannot be read: %s", strerror(-error));
	if (error)
		return error;
	error = core_force_load(forcing->core, &forcing->end, ret_why, size);
	return error == -ENOENT || error == -ENODEV ? -ENODATA : error;
}

int force_new_cluster_new(struct store *store, bool restore, struct forcing **ret, char *ret_why,
			  size_t size)
{
	uint32_t node = store_node(store);
	struct forcing *forcing;
	int error;

	if (!node) {
		snprintf(ret_why, size, "There is no cluster to recover: the store does not belong "
			 "to any node yet, because its clusterd has never run with Corosync");
		return -ENODATA;
	}
	forcing = mem_new(struct forcing);
	forcing->store = store;
	forcing->node = node;
	forcing->restore = restore;
	forcing->core = new_core(store, node);
	error = read_store(forcing, ret_why, size);
	if (error) {
		force_new_cluster_free(forcing);
		return error;
	}
	*ret = forcing;
	return 0;
}

void force_new_cluster_each_node(struct store *store,
				 void (*each)(void *context, const Wire__Node *node), void *context)
{
	struct core *core = store_node(store) ? new_core(store, store_node(store)) : NULL;
	const struct state *state;
	struct force_end end;
	char why[WHY_SIZE];

	if (core && store_load(store, core) == 0) {
		/* Without the node that the store was of there may be others all the same. */
		core_force_load(core, &end, why, sizeof(why));
		state = core_state(core);
		for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++)
			each(context, state_at(state, WIRE__TABLE__TABLE_NODE, i));
	}
	core_free(core);
}

void force_new_cluster_free(struct forcing *forcing)
{
	if (!forcing)
		return;
	core_free(forcing->core);
	free(forcing);
}

const char *force_new_cluster_name(const struct forcing *forcing)
{
	return state_cluster(core_state(forcing->core))->name;
}

/* ---------------------------------------------------------------- telling */

static const char *format_time(char out[TIME_SIZE], uint64_t wall_ms)
{
	time_t seconds = (time_t)(wall_ms / 1000);
	struct tm tm;

	if (!localtime_r(&seconds, &tm) || !strftime(out, TIME_SIZE, "%Y-%m-%d %H:%M:%S %z", &tm))
		snprintf(out, TIME_SIZE, "-");
	return out;
}

static void say_time(const struct forcing *forcing, uint64_t wall_ms, FILE *out)
{
	uint64_t last_ms = forcing->end.wall_ms;
	char text[TIME_SIZE], age[TEXT_QUANTITY_SIZE];

	fprintf(out, "  last entry     %" PRIu64, forcing->end.index);
	if (last_ms)
		fprintf(out, ", written %s", format_time(text, last_ms));
	if (last_ms && wall_ms >= last_ms)
		fprintf(out, ", %s ago",
			text_format_ms(age, (wall_ms - last_ms) / 1000 * 1000));
	fprintf(out, "\n");
}

static void append_to_name_list(struct buf *list, const char *name)
{
	buf_printf(list, "%s%s", list->len ? ", " : "", name);
}

static void say_list(const char *what, const struct buf *list, FILE *out)
{
	fprintf(out, "  %-14s %s\n", what, list->len ? buf_str((struct buf *)list) : "none");
}

static void say_voters(const struct forcing *forcing, FILE *out)
{
	const struct state *state = core_state(forcing->core);
	const Wire__Cluster *cluster = state_cluster(state);
	_cleanup_(buf_free) struct buf all = { 0 };

	for (size_t i = 0; i < cluster->n_voters; i++)
		if (cluster->voters[i] != forcing->node)
			append_to_name_list(&all, node_name(state, cluster->voters[i]));
	say_list("other voters", &all, out);
}

static void say_nodes(const struct forcing *forcing, FILE *out)
{
	const struct state *state = core_state(forcing->core);
	_cleanup_(buf_free) struct buf up = { 0 }, rest = { 0 };

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		append_to_name_list(node->state == WIRE__NODE__STATE__UP ? &up : &rest, node->name);
	}
	say_list("were up", &up, out);
	say_list("were not up", &rest, out);
}

static const char *say_vm(const struct state *state, const Wire__Vm *vm, char *text, size_t size)
{
	if (vm->phase == WIRE__VM__PHASE__SAVED)
		snprintf(text, size, "its saved memory will be discarded");
	else if (vm->n_maybe)
		snprintf(text, size, "was on %s%s", node_name(state, vm->maybe[0]->node),
			 vm->n_maybe > 1 ? ", or on another node" : "");
	else if (location_check_sought(vm))
		snprintf(text, size, "unknown: not all nodes have checked whether they run it");
	else
		snprintf(text, size, "was not running");
	return text;
}

static void say_vms(const struct forcing *forcing, FILE *out)
{
	const struct state *state = core_state(forcing->core);
	char text[200];
	size_t n = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (vm->unmanaged || vm->wanted == WIRE__VM__WANTED__STOPPED)
			continue;
		if (n++ == 0)
			fprintf(out, "  VMs that should run:\n");
		fprintf(out, "    %-20s %s\n", vm->name, say_vm(state, vm, text, sizeof(text)));
	}
	if (n == 0)
		fprintf(out, "  VMs that should run: none\n");
}

bool force_new_cluster_tell_again(const struct forcing *forcing, FILE *out)
{
	const struct state *state = core_state(forcing->core);
	const Wire__Cluster *cluster = state_cluster(state);
	const Wire__Forced *forced = cluster->forced;
	char time[TIME_SIZE];

	if (!forced)
		return false;
	fprintf(out,
		"Cluster %s has already been recovered, on %s by %s at %s%s.\n"
		"Its uuid changed from %s to %s.\n"
		"Recovering it again would create yet another cluster. Every node that has joined "
		"since would\n"
		"have to join again, without its cluster.db. All nodes would be checked again for "
		"VMs that do not\n"
		"run here. Changes on other nodes that this node has not seen would be lost. "
		"Another recovery does\n"
		"not help if the cluster is only waiting for VMs or nodes:\n"
		"clusterctl status shows what it is waiting for, and what to do.\n\n",
		cluster->name, node_name(state, forced->node), forced->who,
		format_time(time, forced->time_ms), forced->restore ? ", from a backup" : "",
		forced->before, cluster->uuid);
	return true;
}

/* Does the key open the secret of this device? One without a secret needs none. */
static bool is_opened(const struct secrets *seal, const Wire__Fence *fence)
{
	uint8_t *clear = NULL;
	size_t size = 0;

	if (!fence->secret.len)
		return true;
	if (!seal || secrets_open(seal, fence->name, fence->secret.data, fence->secret.len, &clear,
				  &size) < 0)
		return false;
	secrets_wipe(clear, size);
	return true;
}

static bool is_any(const char *path, void *context)
{
	return true;
}

void force_new_cluster_tell_key(const struct forcing *forcing, const char *path, FILE *out)
{
	const struct state *state = core_state(forcing->core);
	_cleanup_(secrets_freep) struct secrets *seal = NULL;
	_cleanup_(buf_free) struct buf names = { 0 };
	char why[WHY_SIZE];

	snprintf(why, sizeof(why), "The key file %s belongs to another cluster, or was recreated: "
		 "replace it with the correct one", path);
	secrets_load(path, &seal, why, sizeof(why));
	if (secret_key_try_others(path, is_any, NULL))
		fputs("If these records are from before the last cluster rekey had finished, run\n"
		      "clusterctl cluster rekey again afterwards.\n\n", out);
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_FENCE); i++) {
		const Wire__Fence *fence = state_at(state, WIRE__TABLE__TABLE_FENCE, i);

		if (!is_opened(seal, fence))
			append_to_name_list(&names, fence->name);
	}
	if (names.len)
		fprintf(out, "%s.\n"
			"Without the key, these fence devices have no password and cannot fence a "
			"node: %s\n\n", why, buf_str(&names));
}

void force_new_cluster_tell(const struct forcing *forcing, uint64_t wall_ms, const char *command,
			    FILE *out)
{
	const struct state *state = core_state(forcing->core);
	const Wire__Cluster *cluster = state_cluster(state);

	force_new_cluster_tell_again(forcing, out);
	fprintf(out, "Cluster %s, as recorded by %s%s:\n", cluster->name,
		node_name(state, forcing->node), forcing->restore ? " in this backup" : "");
	fprintf(out, "  uuid           %s\n", cluster->uuid);
	say_time(forcing, wall_ms, out);
	say_voters(forcing, out);
	say_nodes(forcing, out);
	say_vms(forcing, out);
	fprintf(out,
		"A new cluster of the same name would continue from this state, with %s as its "
		"only voter.\n\n"
		"You would lose all changes after the last entry, saved VM memory, operations in "
		"progress, and the\n"
		"known state of nodes and devices. Running VMs keep running, and are taken over "
		"where they are found.\n"
		"Any other VM waits until each node above has either joined and checked for that "
		"VM, or been\n"
		"reported off by its fence device. To start a VM sooner, confirm that it is not "
		"running anywhere\n"
		"(clusterctl vm accept --not-running).\n\n"
		"Only do this if you cannot bring back a majority of the voters. First make sure "
		"that all other\n"
		"nodes are off, or that clusterd is stopped on them and will not start. "
		"Afterwards, on each node\n"
		"that comes back, move cluster.db away before clusterd starts.\n\n"
		"Nothing was changed. To proceed, run:\n"
		"  %s --yes %s\n",
		node_name(state, forcing->node), command, cluster->name);
}

/* ---------------------------------------------------------------- doing it */

void force_new_cluster_set_bare(struct forcing *forcing, const struct bare_server *server)
{
	forcing->bare = server;
}

int force_new_cluster_write(struct forcing *forcing, const char *who, char *ret_why, size_t size)
{
	char uuid[SHELL_UUID_SIZE];
	const struct force_order order = {
		.cluster = uuid,
		.who = who,
		.wall_ms = clock_wall_ms(),
		.random = runtime_random(),
		.restore = forcing->restore,
		.bare = forcing->bare,
	};
	struct update update;
	int error;

	runtime_uuid(uuid);
	update_init(&update);
	error = core_force(forcing->core, &order, &update, ret_why, size);
	if (!error) {
		error = store_write_now(forcing->store, update.persists, update.persists_n);
		if (error)
			snprintf(ret_why, size,
				 "The store could not be written and is unchanged: %s",
				 strerror(-error));
	}
	update_reset(&update);
	return error;
}
