/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_HOST_RESOURCES_H
#define CLUSTERD_CORE_VM_HOST_RESOURCES_H

/*
 * Local is what a VM names that a node has by itself, and not from a volume: an image for its CD-
 * ROM, a disk, a kernel to boot, its firmware, a device that the guest gets as its own, the
 * directory of a file that its serial port is written to. A disk that another node wrote last is
 * lacking, too, where there is only another one by its name. Each node looks for all that is named
 * by any VM, and its facts say what of that it lacks: shared things, which all have, cost nothing,
 * and the list changes only when something comes or goes. A resource that a node has not looked for
 * yet keeps no VM from it: then the start tells.
 */

#include <stdbool.h>
#include <stddef.h>

#include "clusterd/core/state/state.h"

/*
 * One name after the other, "/srv/iso/debian.iso", "/dev/sdb", "pci 0000:81:00.0", "usb 1234:5678"
 * or "mdev UUID", "file /var/log/web1.log" of a port, and "POOL/VOLUME" of a disk by libvirt's
 * names; NULL after the last. Begin with *at = 0. Some of them may lie on volumes.
 */
const char *host_resource_next(const Wire__Essence *essence, size_t *at);
/* Likewise the disks that it writes, with optional ones and those that a pending edit removes. */
const char *host_resource_next_written(const Wire__Vm *vm, size_t *at);

/*
 * The template from which the first start makes the firmware's variables; NULL: there is none, or
 * the VM has started before.
 */
const char *host_resource_template(const Wire__Vm *vm);
/* The firmware with which it runs, which it needs where it goes on; NULL: there is none. */
const char *host_resource_running_loader(const Wire__Vm *vm);

/* The backing files on the VM's record, as host_resource_next(). */
const char *host_resource_next_below(const Wire__Vm *vm, size_t *at);
/* The backing and data files outside of volumes that nodes have found; some several times. */
void host_resource_each_reported(const struct state *state,
				 void (*take)(void *context, const char *name), void *context);

/* The path in a node's report stands for files that it had no room to name (needed_files.h). */
bool host_resource_is_summary(const char *path);

/* In the sorted list of a node's facts. */
bool host_resource_is_in(char *const *names, size_t n, const char *name);

/* A device for a disk that all nodes lack does not count: it may be made when the VM starts. */
bool host_resource_is_lacked(const struct state *state, const Wire__NodeFacts *facts,
			     const char *name);
/* NULL, or the first that the node lacks, in words after its name. */
const char *host_resource_missing(const struct state *state, const Wire__Essence *essence,
				  const Wire__NodeFacts *facts, char *room, size_t size);
/* Is that a disk that the VM writes? */
bool host_resource_is_written(const Wire__Essence *essence, const char *name);

/* As Vm.ran_on: that node is removed, and a later node with its id is another one. */
enum { LOCAL_NODE_GONE = 255 };
/* The VM has run with the disks that it has now, or with some of them that lie on no volume. */
bool host_resource_has_run(const Wire__Vm *vm);
/* The node that wrote the VM's disks, as they are named now, last; 0: none, or it is not known. */
uint32_t host_resource_ran_on(const struct state *state, const Wire__Vm *vm);
/* Another one than that node did. */
bool host_resource_ran_elsewhere(const struct state *state, const Wire__Vm *vm, uint32_t node);
/* The VM names something that lies on no volume. */
bool host_resource_is_any(const struct state *state, const Wire__Vm *vm);
/* The VM writes a disk on no volume that this node has, and all other nodes lack. */
bool host_resource_has_only_copy(const struct state *state, const Wire__Vm *vm,
				 const Wire__Node *node);
/* Both definitions write one disk that lies on no volume. */
bool host_resource_keeps_disk(const struct state *state, const Wire__Essence *before,
			      const Wire__Essence *after);

/*
 * The node's lasting name for one like /dev/sdb: "/dev/disk/by-id/wwn-0x6001"; "": that has
 * changed since a VM ran with it there. NULL: it has not reported.
 */
const char *host_resource_disk_name(const Wire__NodeFacts *facts, const char *passing);
/* The node that writes its disks, or did so last; 0: none has. It may be LOCAL_NODE_GONE. */
uint32_t host_resource_wrote(const struct state *state, const Wire__Vm *vm);
/*
 * The first disk that another node wrote by a name like /dev/sdb, which is another disk's on the
 * node with these facts, or may be because one of the two does not say which disk that is; NULL:
 * none.
 */
const char *host_resource_other_disk(const struct state *state, const Wire__Vm *vm,
				     const Wire__Essence *essence, const Wire__NodeFacts *facts);

/*
 * Devices alone, which the guest has from its node, and could not take along. As
 * host_resource_next().
 */
const char *host_resource_next_tie(const Wire__Essence *essence, size_t *at);
/* The first of them; NULL: there is none. */
const char *host_resource_tie(const Wire__Essence *essence);

/*
 * The resources that VMs name outside of volumes, for the list of a Watch: each once, at most so
 * many bytes. The rest is not looked for.
 */
void host_resource_names(const struct state *state, size_t bytes, char ***ret, size_t *ret_n);
/* The places among these names of disks that another node than this one wrote last, ascending. */
void host_resource_elsewhere(const struct state *state, uint32_t node, char *const *names, size_t n,
			     uint32_t **ret, size_t *ret_n);

bool host_resource_is_on_volume(const struct state *state, const char *name);

#endif
