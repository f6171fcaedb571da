/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the directories of VMs in stores from what people type. A name means the cluster's VM if
 * that has points, and else each VM that had the name in one of its points.
 */
#ifndef CLUSTERCTL_BACKUP_FIND_VMS_H
#define CLUSTERCTL_BACKUP_FIND_VMS_H

#include "backup/store.h"
#include "clusterctl/client/session.h"

struct find_query {
	const char *name;	/* or uuid; NULL: every VM */
	const char *point;	/* its name, or the beginning of that; NULL: the newest */
	/* A store, a VM's directory or a point; NULL: the stores of the cluster. */
	const char *from;
	/* The daemon's lists. NULL: the daemon is asked, but not if `from` is given. */
	const json_t *vms, *volumes;
	const char *store;	/* only this one of the cluster's; NULL: all */
	bool with_unfinished;	/* also directories that have only parts of points */
	bool is_uuid;		/* the name is one, so the points of other VMs are not read */
};

/* NAME, POINT and --from of a command. */
struct find_query find_query_of(const struct cli_call *call);

/* The directory of one VM in one store. */
struct stored_vm {
	char *path;
	char *store;		/* the name of the volume, or the path */
	char *uuid;
	char *name;		/* in the cluster, or else in its newest point */
	bool is_in_cluster;
	struct backup_catalogue catalogue; /* read without the lock */
};

struct stored_vms {
	struct stored_vm *items;
	size_t n;
	char *only;		/* the point that `from` is; NULL: it is none */
	bool has_emptied;	/* these are of other VMs: the cluster's has an empty one */
	/* Why a store or directory was not read; without a text: all were. */
	struct ctl_error trouble;
};

/*
 * False also if a name was given, and nothing is found. Trouble after the first is said at once.
 * The caller frees *ret in any case.
 */
bool find_vms(struct ctl *ctl, const struct find_query *query, struct stored_vms *ret,
	      struct ctl_error *ret_error);
void stored_vms_free(struct stored_vms *vms);

/* Whether all directories are of one VM, and there is one. */
bool stored_vms_are_one(const struct stored_vms *vms, struct ctl_error *ret_error);

/* Moves the trouble to *ret_error. False: there is none. */
bool stored_vms_take_trouble(struct stored_vms *vms, struct ctl_error *ret_error);

/* An error of a function of backup/, with its sentence. */
struct ctl_error store_error(int error, const struct buf *why);
/* Sends the request, and frees it. A store is of use without a daemon, so it may fail. */
void store_tell_cluster(struct ctl *ctl, json_t *request);
/* Warns the cluster. all: the VM's points when that one was chosen; NULL: they are read now. */
void store_tell_bad_point(struct ctl *ctl, const struct backup_point *point,
			  const struct backup_catalogue *all, const char *why);

#endif
