/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/snapshot/device_bitmap.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libvirt/libvirt-qemu.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include "agents/vm/snapshot/active_image.h"
#include "agents/vm/snapshot/bitmaps.h"
#include "agents/vm/snapshot/layer_file.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/device/changes_file.h"
#include "migrate/libvirt/connection.h"

#define CARRIER_NODE "clusterd-changes"
enum { CARRIER_FDSET = 1 << 30 };	/* libvirt counts its own from 0 */
enum { GRANULARITY = 64 * 1024, SEND_BYTES = 1 << 20, WHY_SIZE = 600 };

/* Takes the arguments. fd: goes along, unless it is -1. ret_why may be NULL. */
static bool monitor_run(virDomainPtr domain, const char *verb, json_t *arguments, int fd,
			char *ret_why)
{
	json_auto_t *command = json_pack("{s:s,s:o}", "execute", verb, "arguments", arguments);
	_cleanup_(freep) char *text = json_dumps(command, 0), *said = NULL;
	json_auto_t *answer = NULL;
	int r = fd < 0 ? virDomainQemuMonitorCommand(domain, text, &said, 0)
		       : virDomainQemuMonitorCommandWithFiles(domain, text, 1, &fd, NULL, NULL,
							      &said, 0);

	answer = r == 0 ? json_loads(said, 0, NULL) : NULL;
	if (json_object_get(answer, "return"))
		return true;
	if (ret_why)
		snprintf(ret_why, WHY_SIZE, "%s: %.500s", verb, said ? said : connection_error());
	return false;
}

static bool member_is(const json_t *object, const char *key, const char *text)
{
	const char *value = json_string_value(json_object_get(object, key));

	return value && strcmp(value, text) == 0;
}

/*
 * The lowest node, since newer versions of libvirt put no "raw" above it. NULL also if there are
 * two, of which each could miss the other's writes.
 */
static json_t *device_node(virDomainPtr domain, const Wire__SnapshotLayer *layer)
{
	json_auto_t *nodes = layer->device ? active_image_nodes(domain) : NULL;
	json_t *node, *found = NULL;
	size_t i;

	json_array_foreach(nodes, i, node) {
		if (!member_is(node, "drv", "host_device") ||
		    !member_is(node, "file", layer->below))
			continue;
		if (found)
			return NULL;
		found = node;
	}
	return json_incref(found);
}

static bool node_records(const json_t *node, const char *name)
{
	const json_t *bitmap;
	size_t i;

	json_array_foreach(json_object_get(node, "dirty-bitmaps"), i, bitmap)
		if (member_is(bitmap, "name", name))
			return json_is_true(json_object_get(bitmap, "recording"));
	return false;
}

void device_bitmaps_begin(virDomainPtr domain, const Wire__VmSnapshot *snapshot)
{
	_cleanup_(freep) char *name = mem_printf(BITMAP_PREFIX "%" PRIu64, snapshot->backup);
	char why[WHY_SIZE];

	for (size_t i = 0; i < snapshot->n_layers; i++) {
		json_auto_t *node = device_node(domain, snapshot->layers[i]);

		if (node && !monitor_run(domain, "block-dirty-bitmap-add",
					 json_pack("{s:O,s:s,s:i}", "node",
						   json_object_get(node, "node-name"), "name", name,
						   "granularity", GRANULARITY),
					 -1, why))
			fprintf(stderr, "track of=%s failed: %s\n", snapshot->layers[i]->below,
				why);
	}
}

/* ---------------------------------------------------------------- the carrier */

/*
 * QEMU gets a copy of the empty image in memory: that needs no rule of AppArmor, and its guest
 * waits for no volume. A descriptor, or -errno.
 */
static int carrier_load(const char *path)
{
	int from = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW), r;
	int fd = from < 0 ? -1 : memfd_create(CARRIER_NODE, MFD_CLOEXEC);
	ssize_t n = -1;

	while (fd >= 0 && (n = sendfile(fd, from, NULL, SEND_BYTES)) > 0)
		;
	r = n < 0 ? -errno : fd;
	if (from >= 0)
		close(from);
	if (r < 0 && fd >= 0)
		close(fd);
	return r;
}

static bool carrier_attach(virDomainPtr domain, int fd, char *ret_why)
{
	_cleanup_(freep) char *path = mem_printf("/dev/fdset/%d", CARRIER_FDSET);

	return monitor_run(domain, "add-fd", json_pack("{s:i}", "fdset-id", CARRIER_FDSET), fd,
			   ret_why) &&
	       monitor_run(domain, "blockdev-add",
			   json_pack("{s:s,s:s,s:n,s:{s:s,s:s,s:s}}", "driver", "qcow2",
				     "node-name", CARRIER_NODE, "backing", "file", "driver", "file",
				     "filename", path, "locking", "off"),
			   -1, ret_why);
}

/* At one stroke: an empty bitmap of that name would say that nothing was written. */
static bool carrier_fill(virDomainPtr domain, const json_t *node, const char *name, char *ret_why)
{
	json_t *add = json_pack("{s:s,s:{s:s,s:s,s:i,s:b}}", "type", "block-dirty-bitmap-add",
				"data", "node", CARRIER_NODE, "name", name, "granularity",
				GRANULARITY, "persistent", true);
	json_t *merge = json_pack("{s:s,s:{s:s,s:s,s:[{s:O,s:s}]}}", "type",
				  "block-dirty-bitmap-merge", "data", "node", CARRIER_NODE,
				  "target", name, "bitmaps", "node",
				  json_object_get(node, "node-name"), "name", name);

	return monitor_run(domain, "transaction", json_pack("{s:[o,o]}", "actions", add, merge), -1,
			   ret_why);
}

/* QEMU writes the bitmap when it closes the image. */
static bool carrier_detach(virDomainPtr domain, char *ret_why)
{
	bool ok = monitor_run(domain, "blockdev-del", json_pack("{s:s}", "node-name", CARRIER_NODE),
			      -1, ret_why);

	monitor_run(domain, "remove-fd", json_pack("{s:i}", "fdset-id", CARRIER_FDSET), -1, NULL);
	return ok;
}

static bool carrier_fetch(virDomainPtr domain, int fd, const json_t *node, const char *name,
			  char *ret_why)
{
	bool ok;

	/* An agent that has died may have left its own. */
	carrier_detach(domain, NULL);
	ok = carrier_attach(domain, fd, ret_why) && carrier_fill(domain, node, name, ret_why);
	return carrier_detach(domain, ok ? ret_why : NULL) && ok;
}

/* ---------------------------------------------------------------- the file */

static bool file_check(int r, const char *path, char *ret_why)
{
	if (r < 0)
		snprintf(ret_why, WHY_SIZE, "%.400s: %s", path, strerror(-r));
	return r >= 0;
}

/* At each moment the file has all of the bitmap, or none. */
static bool bitmap_store(virDomainPtr domain, const json_t *node, const char *name,
			 const char *top, char *ret_why)
{
	const json_t *size = json_object_get(json_object_get(node, "image"), "virtual-size");
	_cleanup_(freep) char *path = mem_printf("%s" CHANGES_FILE_ENDING, top), *filled = NULL;
	bool ok;
	int fd;

	unlink(path);
	if (layer_file_make_empty(path, "qcow2", (uint64_t)json_number_value(size), 0, false, top,
				  ret_why, WHY_SIZE) < 0)
		return false;
	fd = carrier_load(path);
	if (!file_check(fd, path, ret_why))
		return false;
	filled = mem_printf("/proc/self/fd/%d", fd);
	ok = carrier_fetch(domain, fd, node, name, ret_why) &&
	     file_check(layer_file_copy(filled, path), path, ret_why);
	close(fd);
	return ok;
}

void device_bitmaps_store(virDomainPtr domain, const Wire__VmSnapshot *snapshot, uint64_t job)
{
	_cleanup_(freep) char *name = mem_printf(BITMAP_PREFIX "%" PRIu64, job);
	char why[WHY_SIZE];

	for (size_t i = 0; i < snapshot->n_layers; i++) {
		const Wire__SnapshotLayer *layer = snapshot->layers[i];
		json_auto_t *node = device_node(domain, layer);

		if (node_records(node, name) && !bitmap_store(domain, node, name, layer->top, why))
			fprintf(stderr, "track of=%s failed: %s\n", layer->below, why);
	}
}
