/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/host_resources.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/wwid.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "csv/volume.h"
#include "domain/hardware.h"
#include "messages/vm.h"
#include "wire/limits.h"

/* ------------------------------------------------------------------ of one VM */

static const char *of_disk(const Wire__Disk *disk)
{
	return domain_disk_has_path(disk) && !disk->optional ? disk->source : NULL;
}

static bool is_device(const Wire__Nic *nic)
{
	return strcmp(nic->kind, "hostdev") == 0;
}

static bool has_prefix(const char *text, const char *with)
{
	return strncmp(text, with, strlen(with)) == 0;
}

/* The file behind a port of a guest, which libvirt makes, but for its directory. */
static const char *file_of(const char *name)
{
	return has_prefix(name, "file /") ? name + strlen("file ") : NULL;
}

/*
 * The resource in a line of domain/hardware_devices.c, which ends in a digest if it was too long.
 */
static const char *of_device(const char *line)
{
	static const char *const kinds[] = { "hostdev ", "kernel ",  "initrd ",
					     "dtb ",	 "serial ", "parallel " };

	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
		const char *name = line + strlen(kinds[i]);

		if (!has_prefix(line, kinds[i]) || strstr(line, " ~"))
			continue;
		if (has_prefix(line, "serial ") || has_prefix(line, "parallel "))
			return file_of(name) ? name : NULL;
		return has_prefix(name, "optional ") ? NULL : name;
	}
	return NULL;
}

const char *host_resource_next(const Wire__Essence *essence, size_t *at)
{
	size_t nics = essence->n_disks, devices = nics + essence->n_nics;
	const char *name = NULL;

	for (; !name && *at <= devices + essence->n_devices; ++*at)
		if (*at == devices + essence->n_devices)
			name = essence->loader[0] ? essence->loader : NULL;
		else if (*at < nics)
			name = of_disk(essence->disks[*at]);
		else if (*at >= devices)
			name = of_device(essence->devices[*at - devices]);
		else if (is_device(essence->nics[*at - nics]))
			name = essence->nics[*at - nics]->source;
	return name;
}

const char *host_resource_next_written(const Wire__Vm *vm, size_t *at)
{
	const Wire__Essence *live = vm_before_edit(vm);
	size_t defined = vm->essence ? vm->essence->n_disks : 0;

	while (*at < defined + (live ? live->n_disks : 0)) {
		size_t i = (*at)++;
		const Wire__Disk *disk =
			i < defined ? vm->essence->disks[i] : live->disks[i - defined];

		if (domain_disk_is_written(disk) && domain_disk_has_path(disk))
			return disk->source;
	}
	return NULL;
}

const char *host_resource_template(const Wire__Vm *vm)
{
	const char *template = vm->essence ? vm->essence->nvram_template : "";

	return *template && !vm->chain_last[0] ? template : NULL;
}

const char *host_resource_running_loader(const Wire__Vm *vm)
{
	return vm->live && vm->live->loader[0] ? vm->live->loader : NULL;
}

static int compare_resource_names(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

bool host_resource_is_in(char *const *names, size_t n, const char *name)
{
	return n && bsearch(&name, names, n, sizeof(*names), compare_resource_names);
}

/*
 * A disk that is a device may be there only while its VM runs: a hook of libvirt's activates the
 * volume, or logs in to it; or makes the directory for a log. If no node has it, that is taken to
 * be so, and the start finds out.
 */
static bool is_made_for_start(const struct state *state, const char *name)
{
	if (!has_prefix(name, "/dev/") && !file_of(name))
		return false;
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (!node->witness && node->facts &&
		    !host_resource_is_in(node->facts->lacks, node->facts->n_lacks, name))
			return false;
	}
	return true;
}

bool host_resource_is_lacked(const struct state *state, const Wire__NodeFacts *facts,
			     const char *name)
{
	return host_resource_is_in(facts->lacks, facts->n_lacks, name) &&
	       !is_made_for_start(state, name);
}

bool host_resource_is_written(const Wire__Essence *essence, const char *name)
{
	for (size_t i = 0; i < essence->n_disks; i++)
		if (domain_disk_is_written(essence->disks[i]) &&
		    strcmp(essence->disks[i]->source, name) == 0)
			return true;
	return false;
}

const char *host_resource_missing(const struct state *state, const Wire__Essence *essence,
				  const Wire__NodeFacts *facts, char *room, size_t size)
{
	const char *name;
	size_t at = 0;

	while (facts->n_lacks && (name = host_resource_next(essence, &at))) {
		if (!host_resource_is_lacked(state, facts, name))
			continue;
		if (file_of(name))
			snprintf(room, size, MSG_VM_NODE_LACKS_DIRECTORY, file_of(name));
		else
			snprintf(room, size,
				 has_prefix(name, "pci ") ? MSG_VM_NODE_LACKS_PCI
							  : MSG_VM_NODE_LACKS,
				 name);
		record_line(room, size);
		return room;
	}
	return NULL;
}

static bool is_tie(const char *name)
{
	return has_prefix(name, "pci ") || has_prefix(name, "usb ") || has_prefix(name, "mdev ");
}

const char *host_resource_next_tie(const Wire__Essence *essence, size_t *at)
{
	const char *name;

	/* Disks are paths. */
	if (*at < essence->n_disks)
		*at = essence->n_disks;
	do
		name = host_resource_next(essence, at);
	while (name && !is_tie(name));
	return name;
}

const char *host_resource_tie(const Wire__Essence *essence)
{
	size_t at = 0;

	return host_resource_next_tie(essence, &at);
}

/* ------------------------------------------------------------------ last writer of a disk */

/* A start that failed counts as the last node, too; but where its restart began it has run. */
static uint32_t node_before(const struct state *state, const Wire__Vm *vm)
{
	const Wire__Operation *op = vm->op ? state_operation(state, vm->op) : NULL;

	return op && op->kind == WIRE__OPERATION__KIND__RESTART && op->node ? op->node
									    : vm->last_node;
}

bool host_resource_has_run(const Wire__Vm *vm)
{
	return vm->ran_on || vm->chain_last[0];
}

uint32_t host_resource_ran_on(const struct state *state, const Wire__Vm *vm)
{
	uint32_t node = vm->ran_on ? vm->ran_on : node_before(state, vm);

	/* It has not run since its disks have these names, or that node is no more. */
	return host_resource_has_run(vm) && node && state_node(state, node) ? node : 0;
}

bool host_resource_ran_elsewhere(const struct state *state, const Wire__Vm *vm, uint32_t node)
{
	uint32_t last = host_resource_ran_on(state, vm);

	return last && last != node;
}

const char *host_resource_disk_name(const Wire__NodeFacts *facts, const char *passing)
{
	size_t len = strlen(passing);

	for (size_t i = 0; facts && i < facts->n_disk_names; i++)
		if (strncmp(facts->disk_names[i], passing, len) == 0 &&
		    facts->disk_names[i][len] == '=')
			return facts->disk_names[i] + len + 1;
	return NULL;
}

uint32_t host_resource_wrote(const struct state *state, const Wire__Vm *vm)
{
	bool is_off = vm->phase == WIRE__VM__PHASE__OFF || vm->phase == WIRE__VM__PHASE__FAILED;

	if (feature_level(state) < FEATURE_DISK_UNSEEN)
		return is_off ? host_resource_ran_on(state, vm) : vm->owner;
	/* A saved VM has no owner. */
	if (!is_off && vm->owner)
		return vm->owner;
	return host_resource_has_run(vm) ? host_resource_ran_on(state, vm) ?: LOCAL_NODE_GONE : 0;
}

const char *host_resource_other_disk(const struct state *state, const Wire__Vm *vm,
				     const Wire__Essence *essence, const Wire__NodeFacts *facts)
{
	uint32_t wrote = host_resource_wrote(state, vm);
	const Wire__Node *node = wrote ? state_node(state, wrote) : NULL;
	const Wire__NodeFacts *writer = node ? node->facts : NULL;

	for (size_t i = 0; wrote && writer != facts && i < essence->n_disks; i++) {
		const char *source = essence->disks[i]->source, *there, *here;

		if (!domain_disk_needs_identity(essence->disks[i]))
			continue;
		there = host_resource_disk_name(writer, source);
		here = host_resource_disk_name(facts, source);
		/* After a boot, either node may not have found or identified its disks yet. */
		if (there && here ? !wwid_same_path(there, here)
				  : feature_level(state) >= FEATURE_DISK_UNSEEN)
			return source;
	}
	return NULL;
}

/* ------------------------------------------------------------------ of all of them */

bool host_resource_is_on_volume(const struct state *state, const char *name)
{
	const char *path = file_of(name) ? file_of(name) : name;

	for (size_t v = 0; v < state_count(state, WIRE__TABLE__TABLE_VOLUME); v++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, v);

		if (volume_holds(volume->target, path))
			return true;
	}
	return false;
}

bool host_resource_is_any(const struct state *state, const Wire__Vm *vm)
{
	const char *name;
	size_t at = 0;

	while (vm->essence && (name = host_resource_next(vm->essence, &at)))
		if (!host_resource_is_on_volume(state, name))
			return true;
	for (at = 0; (name = host_resource_next_written(vm, &at));)
		if (!host_resource_is_on_volume(state, name))
			return true;
	return false;
}

static bool node_has_resource(const Wire__Node *node, const char *name)
{
	return !node->witness && node->facts &&
	       !host_resource_is_in(node->facts->lacks, node->facts->n_lacks, name);
}

/* A node that is away has not looked for the disks of VMs that were added since. */
static bool node_has_looked(const struct state *state, const Wire__Vm *vm, const Wire__Node *node)
{
	return node->state == WIRE__NODE__STATE__UP || host_resource_ran_on(state, vm) == node->id;
}

static bool other_node_has_resource(const struct state *state, const Wire__Vm *vm,
				    const Wire__Node *node, const char *name)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *other = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (other->id != node->id && !other->leaving[0] &&
		    node_has_looked(state, vm, other) && node_has_resource(other, name))
			return true;
	}
	return false;
}

static bool is_only_on(const struct state *state, const Wire__Vm *vm, const Wire__Node *node,
		       const char *name)
{
	return !host_resource_is_on_volume(state, name) && node_has_resource(node, name) &&
	       !other_node_has_resource(state, vm, node, name);
}

static bool is_part_of_disk(const Wire__NeededFile *file)
{
	return (file->role == WIRE__NEEDED_FILE__ROLE__BACKING ||
		file->role == WIRE__NEEDED_FILE__ROLE__DATA) &&
	       !host_resource_is_summary(file->path);
}

/* The record knows the backing files of a VM that has run; nodes report those of the others. */
static bool has_only_base(const struct state *state, const Wire__Vm *vm, const Wire__Node *node)
{
	const char *name;

	for (size_t at = 0; (name = host_resource_next_below(vm, &at));)
		if (is_only_on(state, vm, node, name))
			return true;
	for (size_t i = 0; node->facts && i < node->facts->n_files; i++) {
		const Wire__NeededFile *file = node->facts->files[i];

		for (size_t v = 0; v < file->n_vms; v++)
			if (file->vms[v] == vm->id && is_part_of_disk(file) &&
			    is_only_on(state, vm, node, file->path))
				return true;
	}
	return false;
}

bool host_resource_has_only_copy(const struct state *state, const Wire__Vm *vm,
				 const Wire__Node *node)
{
	const char *name;

	if (!node_has_looked(state, vm, node))
		return false;
	for (size_t at = 0; (name = host_resource_next_written(vm, &at));)
		if (is_only_on(state, vm, node, name))
			return true;
	return has_only_base(state, vm, node);
}

bool host_resource_keeps_disk(const struct state *state, const Wire__Essence *before,
			      const Wire__Essence *after)
{
	for (size_t i = 0; i < before->n_disks; i++) {
		const Wire__Disk *disk = before->disks[i];

		if (domain_disk_is_written(disk) && domain_disk_has_path(disk) &&
		    !host_resource_is_on_volume(state, disk->source) &&
		    host_resource_is_written(after, disk->source))
			return true;
	}
	return false;
}

struct names_found {
	const struct state *state;
	const char **names;
	size_t n, cap;
};

/* name: NULL is fine. */
static void add_resource_name(struct names_found *found, const char *name)
{
	if (!name || host_resource_is_on_volume(found->state, name))
		return;
	if (found->n == found->cap) {
		found->cap = found->cap ? 2 * found->cap : 16;
		found->names = mem_resize(found->names, found->cap, sizeof(*found->names));
	}
	found->names[found->n++] = name;
}

const char *host_resource_next_below(const Wire__Vm *vm, size_t *at)
{
	const Wire__Essence *essence = vm->essence;
	size_t place = 0;

	for (size_t d = 0; essence && d < essence->n_disks; d++)
		for (size_t i = 0; i < essence->disks[d]->n_chain; i++)
			if (essence->disks[d]->chain[i][0] == '/' && place++ == *at) {
				++*at;
				return essence->disks[d]->chain[i];
			}
	return NULL;
}

bool host_resource_is_summary(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash && strcmp(slash + 1, "*") == 0;
}

void host_resource_each_reported(const struct state *state,
				 void (*take)(void *context, const char *name), void *context)
{
	for (size_t n = 0; n < state_count(state, WIRE__TABLE__TABLE_NODE); n++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, n);

		for (size_t i = 0; node->facts && i < node->facts->n_files; i++) {
			const Wire__NeededFile *file = node->facts->files[i];

			if (is_part_of_disk(file) && !host_resource_is_on_volume(state, file->path))
				take(context, file->path);
		}
	}
}

static void add_reported_name(void *found, const char *name)
{
	add_resource_name(found, name);
}

/* Sorted; some of them several times. */
static size_t collect_resource_names(const struct state *state, const char ***ret)
{
	struct names_found found = { .state = state };

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);
		const char *name;
		size_t at = 0;

		if (vm->unmanaged)
			continue;
		while (vm->essence && (name = host_resource_next(vm->essence, &at)))
			add_resource_name(&found, name);
		for (at = 0; (name = host_resource_next_written(vm, &at));)
			add_resource_name(&found, name);
		add_resource_name(&found, host_resource_template(vm));
		add_resource_name(&found, host_resource_running_loader(vm));
		for (at = 0; (name = host_resource_next_below(vm, &at));)
			add_resource_name(&found, name);
	}
	host_resource_each_reported(state, add_reported_name, &found);
	if (found.n > 1)
		qsort(found.names, found.n, sizeof(*found.names), compare_resource_names);
	*ret = found.names;
	return found.n;
}

static int compare_back(const void *a, const void *b)
{
	return compare_resource_names(b, a);
}

struct names_room {
	size_t names, bytes;
};

/* From the end: devices of guests come after paths, and are few. */
static void take_names(const char **names, size_t n, bool of_ports, struct names_room *room,
		       char ***at)
{
	enum { FIELD_BYTES = 4 };	/* tag and length */

	for (size_t i = n; i-- > 0 && room->names;) {
		size_t size = strlen(names[i]) + FIELD_BYTES;

		if ((file_of(names[i]) != NULL) != of_ports ||
		    (i + 1 < n && strcmp(names[i], names[i + 1]) == 0))
			continue;
		if (size > room->bytes)
			return;
		*(*at)++ = mem_strdup(names[i]);
		room->names--;
		room->bytes -= size;
	}
}

/* Each guest may have a log of its own: these come last, if there is no room for all. */
void host_resource_names(const struct state *state, size_t bytes, char ***ret, size_t *ret_n)
{
	struct names_room room = { wire_list_max(&wire__watch__descriptor, "local"), bytes };
	const char **names;
	size_t n = collect_resource_names(state, &names);
	char **at = *ret = mem_new_array(char *, room.names);

	take_names(names, n, false, &room, &at);
	take_names(names, n, true, &room, &at);
	*ret_n = (size_t)(at - *ret);
	if (*ret_n > 1)
		qsort(*ret, *ret_n, sizeof(**ret), compare_back);
	free(names);
}

void host_resource_elsewhere(const struct state *state, uint32_t node, char *const *names, size_t n,
			     uint32_t **ret, size_t *ret_n)
{
	bool *marks = mem_new_array(bool, n);

	for (size_t i = 0; n && i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);
		bool counts = !vm->unmanaged && host_resource_ran_elsewhere(state, vm, node);
		const char *name;

		for (size_t d = 0; counts && (name = host_resource_next_written(vm, &d));) {
			char *const *at = bsearch(&name, names, n, sizeof(*names), compare_back);

			if (at)
				marks[at - names] = true;
		}
	}
	*ret = mem_new_array(uint32_t, n);
	*ret_n = 0;
	for (size_t i = 0; i < n; i++)
		if (marks[i])
			(*ret)[(*ret_n)++] = (uint32_t)i;
	free(marks);
}
