/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/placement/candidates.h"

#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/core/placement/needed_files.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/carry/carry.h"
#include "clusterd/core/vm/cpu_compat.h"
#include "clusterd/core/vm/host_resources.h"
#include "clusterd/core/volume/volume.h"
#include "domain/hardware.h"

/* ------------------------------------------------------------------ nodes */

/* Nodes that are alike in all that a VM can need: what holds for one of them, holds for all. */
struct kind {
	const Wire__Node *one;
	uint64_t nodes;
};

static bool same_names(size_t n, char *const *a, size_t b_n, char *const *b)
{
	if (n != b_n)
		return false;
	for (size_t i = 0; i < n; i++)
		if (strcmp(a[i], b[i]) != 0)
			return false;
	return true;
}

static bool same_cpu(const Wire__NodeFacts *a, const Wire__NodeFacts *b)
{
	return a->kvm == b->kvm && !a->cpu_features[0] == !b->cpu_features[0] &&
	       strcmp(a->cpu_vendor, b->cpu_vendor) == 0 &&
	       strcmp(a->cpu_models, b->cpu_models) == 0;
}

static bool facts_are_alike(const Wire__NodeFacts *a, const Wire__NodeFacts *b)
{
	return same_cpu(a, b) && strcmp(a->machines, b->machines) == 0 &&
	       strcmp(a->emulator, b->emulator) == 0 &&
	       same_names(a->n_bridges, a->bridges, b->n_bridges, b->bridges) &&
	       same_names(a->n_vlan_bridges, a->vlan_bridges, b->n_vlan_bridges, b->vlan_bridges) &&
	       same_names(a->n_networks, a->networks, b->n_networks, b->networks) &&
	       same_names(a->n_volumes, a->volumes, b->n_volumes, b->volumes) &&
	       same_names(a->n_lacks, a->lacks, b->n_lacks, b->lacks);
}

static size_t find_kinds(const struct state *state, uint64_t ready, struct kind *ret)
{
	size_t n = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		char room[CPU_WHY_SIZE];
		size_t k = 0;

		if (place_unfit(ready, node, room, sizeof(room)))
			continue;
		while (k < n && !facts_are_alike(ret[k].one->facts, node->facts))
			k++;
		if (k == n)
			ret[n++] = (struct kind){ .one = node };
		ret[k].nodes |= vm_phase_bit((uint32_t)node->id);
	}
	return n;
}

/* ------------------------------------------------------------------ VMs */

/* VMs that need the same have the same nodes. The last answers, by the digest of what they need. */
enum { ANSWERS = 1024 };

struct question {
	const struct state *state;
	uint64_t ready;
	struct kind kinds[64];
	size_t kinds_n;
	const Wire__Volume **rare;	/* volumes that a node lacks */
	size_t rare_n;
	char **lacks;			/* what is local, and a node lacks: sorted */
	size_t lacks_n;
	struct known {
		bool used;
		uint64_t needs, nodes;
	} answers[ANSWERS];
};

static bool is_rare(const struct question *q, const Wire__Volume *volume)
{
	for (size_t k = 0; k < q->kinds_n; k++) {
		const Wire__NodeFacts *facts = q->kinds[k].one->facts;
		size_t i = 0;

		while (i < facts->n_volumes && strcmp(facts->volumes[i], volume->name) != 0)
			i++;
		if (i == facts->n_volumes)
			return true;
	}
	return false;
}

static void find_rare(struct question *q)
{
	size_t n = state_count(q->state, WIRE__TABLE__TABLE_VOLUME);

	q->rare = mem_new_array(const Wire__Volume *, n);
	for (size_t i = 0; i < n; i++) {
		const Wire__Volume *volume = state_at(q->state, WIRE__TABLE__TABLE_VOLUME, i);

		if (is_rare(q, volume))
			q->rare[q->rare_n++] = volume;
	}
}

static int compare_strings(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

static void find_lacks(struct question *q)
{
	size_t n = 0;

	for (size_t k = 0; k < q->kinds_n; k++)
		n += q->kinds[k].one->facts->n_lacks;
	q->lacks = mem_new_array(char *, n);
	for (size_t k = 0; k < q->kinds_n; k++) {
		const Wire__NodeFacts *facts = q->kinds[k].one->facts;

		for (size_t i = 0; i < facts->n_lacks; i++)
			q->lacks[q->lacks_n++] = facts->lacks[i];
	}
	if (n > 1)
		qsort(q->lacks, n, sizeof(*q->lacks), compare_strings);
}

static uint64_t digest_with_text(uint64_t digest, const char *text)
{
	return digest_add(digest, text, strlen(text) + 1);
}

/* All of it that place_node_lacks() reads, except the allowed nodes. */
static uint64_t needs_of(const struct question *q, const Wire__Vm *vm)
{
	const Wire__Essence *essence = vm->essence;
	uint64_t digest = digest_with_text(digest_start(), vm->cpu);
	const char *name;
	size_t at = 0;

	if (!essence)
		return digest_finish(digest);
	digest = digest_with_text(digest, essence->virt_type);
	digest = digest_with_text(digest, essence->cpu);
	digest = digest_with_text(digest, essence->machine);
	digest = digest_with_text(digest, essence->emulator);
	for (size_t i = 0; i < essence->n_nics; i++) {
		digest = digest_with_text(digest, essence->nics[i]->kind);
		digest = digest_with_text(digest, essence->nics[i]->source);
		digest = essence->nics[i]->vlan ? digest_with_text(digest, "vlan") : digest;
	}
	if (vm->disk_move)
		digest = digest_with_text(digest, vm->disk_move->to);
	for (size_t v = 0; v < q->rare_n; v++)
		if (volume_has_part_of(q->rare[v], essence))
			digest = digest_add_u64(digest, q->rare[v]->id);
	for (size_t v = 0; vm->n_snapshots && v < q->rare_n; v++)
		if (volume_has_layer_of(q->rare[v], vm))
			digest = digest_add_u64(digest, q->rare[v]->id);
	for (size_t d = 0; d < essence->n_disks; d++)
		if (domain_disk_needs_identity(essence->disks[d]))
			digest = digest_add_u64(digest_with_text(digest, essence->disks[d]->source),
						host_resource_wrote(q->state, vm));
	while (q->lacks_n && (name = host_resource_next(essence, &at)))
		if (host_resource_is_in(q->lacks, q->lacks_n, name))
			digest = digest_with_text(digest, name);
	name = q->lacks_n ? host_resource_template(vm) : NULL;
	return digest_finish(name ? digest_with_text(digest, name) : digest);
}

static uint64_t compute_able_nodes(const struct question *q, const Wire__Vm *vm)
{
	Wire__Vm anywhere = *vm;	/* with all that the record has, which is not touched */
	uint64_t nodes = 0;
	char room[CPU_WHY_SIZE];

	anywhere.no_ha = false;
	anywhere.n_possible_owners = 0;
	anywhere.unfit_nodes = 0;
	anywhere.n_carries = 0;
	/* The node that wrote a /dev/sdb may take it, though one that reports the same may not. */
	if (domain_needs_disk_identity(vm->essence)) {
		for (size_t i = 0; i < state_count(q->state, WIRE__TABLE__TABLE_NODE); i++) {
			const Wire__Node *node = state_at(q->state, WIRE__TABLE__TABLE_NODE, i);

			if (!place_node_lacks(q->state, q->ready, &anywhere, node, room,
					      sizeof(room)))
				nodes |= vm_phase_bit((uint32_t)node->id);
		}
		return nodes;
	}
	for (size_t k = 0; k < q->kinds_n; k++)
		if (!place_node_lacks(q->state, q->ready, &anywhere, q->kinds[k].one, room,
				      sizeof(room)))
			nodes |= q->kinds[k].nodes;
	return nodes;
}

static uint64_t able_nodes(struct question *q, const Wire__Vm *vm)
{
	uint64_t needs = needs_of(q, vm);
	struct known *answer = &q->answers[needs % ANSWERS];

	if (!answer->used || answer->needs != needs)
		*answer = (struct known){ true, needs, compute_able_nodes(q, vm) };
	return answer->nodes;
}

/* The nodes that the administrator allows. */
static uint64_t allowed_nodes(const Wire__Vm *vm)
{
	uint64_t nodes = 0;

	if (!vm->no_ha && !vm->n_possible_owners)
		return UINT64_MAX;
	for (uint32_t id = 1; id <= 64; id++)
		if (vm_allows_node(vm, id))
			nodes |= vm_phase_bit(id);
	return nodes;
}

uint64_t candidates_find(const struct state *state, uint64_t ready, uint64_t *ret_nodes)
{
	_cleanup_(freep) struct question *q = mem_new(struct question);
	uint64_t all = 0;

	q->state = state;
	q->ready = ready;
	q->kinds_n = find_kinds(state, ready, q->kinds);
	for (size_t k = 0; k < q->kinds_n; k++)
		all |= q->kinds[k].nodes;
	find_rare(q);
	find_lacks(q);
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		ret_nodes[i] = allowed_nodes(vm) & able_nodes(q, vm) & ~vm->unfit_nodes &
			       ~carry_stale_nodes(vm, vm->essence);
		ret_nodes[i] &= ~needed_files_barred(state, vm, ret_nodes[i]);
	}
	free(q->rare);
	free(q->lacks);
	return all;
}
