/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes and releases the VM leases of this node on the LUN of a block volume. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "csv/driver/block.h"
#include "messages/volume.h"

/* A damaged record counts as another node's lease. */
static int lease_take(struct lun *lun, const struct lun_node *who,
		      const struct vm_lease_claim *claim, struct vm_lease_holders *rivals)
{
	struct lun_vm_lease other = { .node = 0 };
	int r = lun_take_lease(lun, who, claim->uuid, claim->generation, claim->from, &other);

	/* The array itself may also be busy. */
	if (r != -EBADMSG && !(r == -EBUSY && other.node))
		return r == -EBUSY ? -EAGAIN : r;
	if (rivals->n == LEASE_RIVALS_MAX)
		return -E2BIG;
	rivals->all[rivals->n++] = (struct vm_lease_holder){ .vm = claim->vm, .node = other.node };
	return 0;
}

int block_lease(const struct volume_spec *spec, struct vm_lease_holders *ret, char *why)
{
	const struct lun_node who = { .node = spec->node, .key = spec->key,
				      .admitted = spec->keys, .admitted_n = spec->keys_n };
	_cleanup_(lun_closep) struct lun *lun = NULL;
	int r = block_open(spec, &lun, why);

	ret->n = 0;
	if (r < 0)
		return r;
	/* Other nodes may wait for leases that this one no longer needs. */
	r = lun_keep_leases(lun, &who, spec->leases, spec->leases_n);
	for (size_t i = 0; r == 0 && i < spec->leases_n; i++)
		if (!spec->leases[i].held)
			r = lease_take(lun, &who, &spec->leases[i], ret);
	if (r < 0) {
		/* The leases after a failure were not tried. */
		ret->n = 0;
		snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_LEASES_FAILED, spec->name, strerror(-r));
		return r;
	}
	if (!ret->n)
		return 0;
	snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_LEASE_HELD, ret->all[0].node);
	return -EBUSY;
}
