/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The part of the main loop that opens the store and starts the core. */
#include "config.h"

#include "clusterd/loop_private.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "clusterd/disk_history.h"
#include "clusterd/log.h"
#include "clusterd/store/load.h"

enum { BOOT_ID_SIZE = 64 };

static struct core *new_core(const struct loop *loop, uint32_t node)
{
	char boot_id[BOOT_ID_SIZE] = "";
	const struct core_config config = {
		.node = node,
		.boot_id = loop->boot_id,
		.disk_id = store_disk_id(loop->store),
		.kernel_boot_id = boot_id,
		.tenure = disk_history_of(loop->conf->run_dir, store_disk_id(loop->store)),
		.memory_mib = loop->conf->memory_mib,
		.random = runtime_random(),
		.version = PACKAGE_VERSION,
	};
	int fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);
	ssize_t size = fd < 0 ? -1 : read(fd, boot_id, sizeof(boot_id) - 1);

	if (fd >= 0)
		close(fd);
	boot_id[size < 0 ? 0 : (size_t)size] = '\0';
	boot_id[strcspn(boot_id, "\n")] = '\0';
	return core_new(&config);
}

static void say_removed(void *context, const char *name)
{
	log_warning("store removed=%s/%s reason=\"only the newest %d damaged stores are kept\"",
		    (const char *)context, name, (int)STORE_ASIDE_KEPT);
}

int loop_set_aside(const char *dir, char *why, size_t size)
{
	char name[300];
	int error = store_set_aside(dir, name, sizeof(name));

	if (error)
		snprintf(why, size, "The damaged store in %s cannot be renamed: %s", dir,
			 strerror(-error));
	if (error)
		return error;
	log_error("store damaged, kept as=%s: this node starts with an empty store and gets the "
		  "records from the other nodes; check its disk", name);
	store_thin_out(dir, name, say_removed, (void *)dir);
	return 0;
}

int loop_open_store(const char *dir, struct store **ret, char *ret_why, size_t size)
{
	int error = store_open(dir, ret, ret_why, size);

	if (error != -EBADMSG)
		return error;
	log_error("store damaged reason=\"%s\"", ret_why);
	error = loop_set_aside(dir, ret_why, size);
	return error ? error : store_open(dir, ret, ret_why, size);
}

/* A store whose content does not fit together is as damaged as one that cannot be read. */
static int load_core(struct loop *loop, uint32_t node, char *why, size_t size)
{
	int error;

	loop->core = new_core(loop, node);
	error = store_load(loop->store, loop->core);
	if (error == -EPROTO)
		snprintf(why, size, "The store %s/cluster.db contains data that a newer clusterd "
			 "wrote after the cluster's feature level was raised: reinstall the newer "
			 "version",
			 loop->conf->state_dir);
	else if (error != -EBADMSG)
		snprintf(why, size, "The store cannot be read: %s", strerror(-error));
	if (error != -EBADMSG)
		return error;
	log_error("store damaged reason=\"%s/cluster.db has a bad checksum or inconsistent "
		  "contents\"", loop->conf->state_dir);
	core_free(steal_ptr(loop->core));
	store_close(steal_ptr(loop->store));
	error = loop_set_aside(loop->conf->state_dir, why, size);
	if (!error)
		error = store_open(loop->conf->state_dir, &loop->store, why, size);
	if (error)
		return error;
	loop->core = new_core(loop, node);
	return store_load(loop->store, loop->core);
}

int loop_start_core(struct loop *loop, uint32_t node, char *why, size_t size)
{
	int error = load_core(loop, node, why, size);

	if (!error && store_node(loop->store) != node)
		error = store_set_node(loop->store, node);
	if (!error)
		error = store_start(loop->store);
	if (!error)
		error = qb_loop_poll_add(loop->runtime.loop, QB_LOOP_HIGH, store_fd(loop->store),
					 POLLIN, loop, loop_on_durable);
	if (error)
		return error;
	loop->node = node;
	loop->tell = event_log_new(loop->core);
	control_set_core(loop->operator, loop->core, node);
	control_set_store(loop->operator, loop->store);
	hook_set_core(loop->hook, loop->core);
	agents_start(loop->agents);
	log_info("core node=%u boot=0x%016" PRIx64 " index=%" PRIu64, node, loop->boot_id,
		 state_index(core_state(loop->core)));
	return 0;
}

enum loop_exit loop_exit_of(int error, enum loop_exit other)
{
	return error == -EPROTO ? LOOP_EXIT_CONFIG : other;
}

void loop_on_node_known(void *context, uint32_t node)
{
	struct loop *loop = context;
	char why[LOOP_WHY_SIZE] = "";
	int error;

	if (loop->node == node)
		return;
	if (loop->node != 0) {
		log_error("fatal reason=\"This node's Corosync id is %u, but its store belongs to "
			  "node %u: restore the nodeid in corosync.conf, or move %s/cluster.db "
			  "away to join as another node\"",
			  node, loop->node, loop->conf->state_dir);
		loop_end(loop, LOOP_EXIT_CONFIG);
		return;
	}
	if (node < 1 || node > 64) {
		log_error("fatal reason=\"This node's Corosync id is %u: set nodeid in "
			  "corosync.conf to a number from 1 to 64\"", node);
		loop_end(loop, LOOP_EXIT_CONFIG);
		return;
	}
	error = loop_start_core(loop, node, why, sizeof(why));
	if (error) {
		log_error("fatal reason=\"%s\"", why);
		loop_end(loop, loop_exit_of(error, LOOP_EXIT_STORE));
	}
}
