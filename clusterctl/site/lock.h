/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lock: one piece of work on a VM at a time. The locks are files in the VM's directory of a store,
 * and hold between nodes as that of backup/store.h does. Each lasts until its descriptor is closed.
 */
#ifndef CLUSTERCTL_SITE_LOCK_H
#define CLUSTERCTL_SITE_LOCK_H

#include "clusterctl/client/session.h"

/* A process that needs several takes them in this order. */
enum site_lock {
	SITE_LOCK_SWITCH,	/* the VM leaves this site */
	SITE_LOCK_TAKEOVER,	/* it comes here */
	SITE_LOCK_STANDBY,	/* its standby disks are written */
	SITE_LOCK_POINTS,	/* shared: no point is removed */
};

/* The code of the error is "busy" if another process has it. */
bool site_lock_try(const char *vm_path, enum site_lock lock, int *ret_fd,
		   struct ctl_error *ret_error);
/* Whether a process has one of the first three. */
bool site_lock_is_held(const char *vm_path, enum site_lock lock);
/* Waits for the process that has it, and says so. */
bool site_lock_await(struct ctl *ctl, const char *vm_path, enum site_lock lock, int *ret_fd,
		     struct ctl_error *ret_error);

#endif
