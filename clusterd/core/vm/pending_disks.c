/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/pending_disks.h"

#include <string.h>

#include "clusterd/core/vm/host_resources.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "domain/clone.h"
#include "domain/hardware.h"

static bool pending_has_image(const Wire__Essence *essence, const char *source)
{
	for (size_t i = 0; i < essence->n_disks; i++)
		if (!essence->disks[i]->cdrom && strcmp(essence->disks[i]->source, source) == 0)
			return true;
	return false;
}

/* Another tool's snapshot or copy would look so: the definition may name an outdated image. */
static bool pending_may_be_outdated(const Wire__Essence *defined, const Wire__Disk *running)
{
	const Wire__Disk *next = snapshots_disk(defined, running->target);

	for (size_t i = 0; i < running->n_chain; i++)
		if (host_resource_is_written(defined, running->chain[i]))
			return true;
	return next && !next->cdrom && !running->cdrom && !domain_disk_is_seed(next) &&
	       !pending_has_image(defined, running->source);
}

bool pending_disks_void_chain(const Wire__Vm *vm)
{
	char running[DOMAIN_CHAIN_DIGEST_SIZE];

	if (!vm->pending_restart || !vm->live || !vm->essence || !vm->chain_last[0] ||
	    domain_images_equal(vm->essence, vm->live))
		return false;
	for (size_t i = 0; i < vm->live->n_disks; i++)
		if (pending_may_be_outdated(vm->essence, vm->live->disks[i]))
			return false;
	domain_chain_digest(vm->live->disks, vm->live->n_disks, running);
	return strcmp(running, vm->chain_last) == 0;
}

bool pending_disks_kept_images(const Wire__Essence *before, const Wire__Essence *after)
{
	for (size_t i = 0; i < before->n_disks; i++) {
		const Wire__Disk *disk = snapshots_disk(after, before->disks[i]->target);

		if (disk && !disk->cdrom && strcmp(disk->source, before->disks[i]->source) != 0)
			return false;
	}
	return true;
}
