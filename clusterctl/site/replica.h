/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Replica: the sending side of a VM, as its record tells it. */
#ifndef CLUSTERCTL_SITE_REPLICA_H
#define CLUSTERCTL_SITE_REPLICA_H

#include "clusterctl/site/site.h"

/* These borrow from the record; NULL: it has none. */
json_t *replicas_of(const json_t *vm);
json_t *replica_to(const json_t *vm, const char *peer);
/* The one that is not to a vault; NULL with an error. */
json_t *replica_to_cluster(const json_t *vm, struct ctl_error *ret_error);

/* As site_ask_vm(); if only a copy of it is here, the error says where to type the command. */
bool replica_ask_vm(struct ctl *ctl, const char *name, json_t **vm, struct ctl_error *ret_error);

/* here, leaving or away. */
bool replica_side_is(const json_t *vm, const char *state);
/* The last part of a point's path. */
const char *replica_point_name(const char *path);

/* The fields of a command replica_ask, to be completed. */
json_t *replica_ask(const char *vm, const char *what);

/*
 * The question whether a cluster could run the VM with that volume and those bridges; NULL with
 * an error.
 */
json_t *replica_check_question(const json_t *vm, const char *volume, const char *bridges,
			       struct ctl_error *ret_error);

/* False with an error: no point would be sent to that peer, or for NULL to any. */
bool replica_can_sync(const json_t *vm, const char *peer, struct ctl_error *ret_error);
/* Waits until the VM has no backup under way. *vm is replaced by its record. */
bool replica_await_job(struct ctl *ctl, const char *name, json_t **vm, struct ctl_error *ret_error);
/* Asks for a point, after the job that is under way. */
bool replica_begin_point(struct ctl *ctl, const char *name, json_t **ret_verdict,
			 struct ctl_error *ret_error);
/* Makes a point, and waits until these peers have it. *vm is the record, and is kept current. */
bool replica_sync(struct ctl *ctl, json_t **vm, const char *peer, struct ctl_error *ret_error);

#endif
