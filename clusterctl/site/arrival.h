/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Arrival: a restore (clusterctl/backup/restore.h) that makes a VM of a peer's point. The peer is
 * not trusted, so the VM gets no disk or medium but those that the point has, and nothing of a
 * node. A VM that comes back gets such parts from its old record.
 */
#ifndef CLUSTERCTL_SITE_ARRIVAL_H
#define CLUSTERCTL_SITE_ARRIVAL_H

#include "clusterctl/backup/restore.h"
#include "clusterctl/site/copies.h"

struct arrival_wish {
	const char *point, *volume;	/* their names */
	const char *as;			/* the name of a second VM; NULL: it is the VM itself */
	const char *bridge;		/* for all of its cards; NULL: those of the replica */
	const json_t *own;		/* the record of the VM, which is away; NULL: none */
	bool is_unplugged;
	bool avoids_own_network;	/* `bridge` must be none that the VM itself would use */
	bool keeps_genid;
	bool is_plan;
};

struct arrival {
	struct argv words;	/* of vm backup restore */
	struct cli_call call;
	struct restore restore;	/* import.xml is the definition, and the files have their paths */
};

/* Writes nothing. The caller has SITE_LOCK_POINTS, and closes it in any case. */
bool arrival_open(struct arrival *arrival, struct ctl *ctl, const struct copy *copy,
		  const struct arrival_wish *wish, struct ctl_error *ret_error);
void arrival_close(struct arrival *arrival);

/* The point's settings that hold in this cluster, as changes for vm_set. own: as in the wish. */
json_t *arrival_settings(const struct arrival *arrival, const struct copy *copy, const json_t *own);
/* The request that adds the VM, stopped. */
json_t *arrival_request(const struct arrival *arrival);
/* Whether a node could start the VM, by the verdict on a plan that adds or edits it. */
bool arrival_could_start(struct ctl *ctl, const json_t *verdict, struct ctl_error *ret_error);
/* Puts the TPM's state into that directory, which it frees; NULL: the VM has no place for one. */
bool arrival_put_tpm(const struct arrival *arrival, char *directory, struct ctl_error *ret_error);

#endif
