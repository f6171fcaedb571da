/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Site: what this cluster knows of peers, and of the sides that its VMs are on. */
#ifndef CLUSTERCTL_SITE_SITE_H
#define CLUSTERCTL_SITE_SITE_H

#include "clusterctl/client/session.h"

/* The daemon's lists; vms is that of the verb site-vms. */
struct site {
	struct ctl *ctl;
	json_t *peers, *volumes, *vms;
};

/* The caller closes it in any case. */
bool site_open(struct site *site, struct ctl *ctl, struct ctl_error *ret_error);
void site_close(struct site *site);
/* Asks for vms again. False also without quorum, for the list may be old then. */
bool site_refresh(struct site *site, struct ctl_error *ret_error);

/* The first record whose key has that text, borrowed; NULL: there is none. */
json_t *site_find(const json_t *records, const char *key, const char *text);
/* NULL with an error. */
json_t *site_get_peer(const struct site *site, const char *name, struct ctl_error *ret_error);
/* The directory of that store; NULL with an error: it is none, or cannot be used on this node. */
const char *site_store(const struct site *site, const char *name, struct ctl_error *ret_error);

/* The whole record of a VM, by its name or uuid. It replaces *vm. */
bool site_ask_vm(struct ctl *ctl, const char *name, json_t **vm, struct ctl_error *ret_error);
/*
 * Waits for the backups of a VM to have their snapshots merged, or to make no progress for
 * stall_ms. It keeps *vm current. False only with an error.
 */
bool site_await_merge(struct ctl *ctl, const char *name, uint64_t stall_ms, json_t **vm,
		      struct ctl_error *ret_error);
/* The cluster is within its tries, or between two of them. */
bool site_vm_fails_to_start(const json_t *vm);
/* A command of the daemon, without its answer. Takes the fields over. */
bool site_command(struct ctl *ctl, const char *body, json_t *fields, struct ctl_error *ret_error);
/* Waits for the operation of a verdict, if it has one. False also if that has failed. */
bool site_await(struct ctl *ctl, const json_t *verdict, struct ctl_error *ret_error);
/* Stops a VM, and waits until it is off. */
bool site_stop_vm(struct ctl *ctl, const char *name, bool force, struct ctl_error *ret_error);

/* Sleeps between two looks. False with an error: --timeout has run out. */
bool site_pause(struct ctl *ctl, struct ctl_error *ret_error);

/* Sets *ret_error, and returns false. The code tells the exit. */
bool site_refuse(struct ctl_error *ret_error, const char *code, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

#endif
