/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERCTL_SOAK_PLAN_H
#define CLUSTERCTL_SOAK_PLAN_H

/* Plan: what a soak would do, from its command line and the cluster. It changes nothing. */

#include "clusterctl/client/session.h"

struct soak_plan {
	uint64_t for_ms, move_every_ms, cut_every_ms, max_pause_ms;
	json_t *volume;
	json_t *nodes;	/* those that take part */
	json_t *cuts;	/* [{"id", "name", "device"}] */
	json_t *self;	/* this node */
	char *iso;	/* NULL: none */
	uint64_t large_mib;	/* 0: there is no large guest */
	bool kvm;
	bool has_maintenance;	/* one is not over */
};

bool soak_plan_make(struct ctl *ctl, struct soak_plan *plan, struct ctl_error *ret_error);
void soak_plan_free(struct soak_plan *plan);
json_int_t soak_plan_pairs(const struct soak_plan *plan);
/* The guests that have a disk and report: the writers, and after them the large one. */
size_t soak_plan_reporters(const struct soak_plan *plan);
/* {"text": [sentences], …} */
json_t *soak_plan_describe(const struct soak_plan *plan);

/*
 * Whether only guests of that soak run on the node. Its libvirt is asked, which also knows VMs that
 * the cluster does not.
 */
bool soak_node_is_free(struct ctl *ctl, const char *node, const char *uuid,
		       struct ctl_error *ret_error);

#endif
