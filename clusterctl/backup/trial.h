/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Trial: boots a backup on this node, in a sandbox (domain/sandbox.h), and watches the guest.
 *
 * The domain is transient and not the cluster's. libvirt ends it when our connection closes.
 */
#ifndef CLUSTERCTL_BACKUP_TRIAL_H
#define CLUSTERCTL_BACKUP_TRIAL_H

#include <stddef.h>
#include <stdint.h>

#include "backup/point.h"
#include "base/buf.h"

struct trial {
	const char *libvirt_uri;
	const char *definition; /* of the backup */
	const struct backup_point *point;
	bool has_tpm;
	const char *kernel, *initrd; /* files to be copied; NULL: none */
	uint64_t timeout_ms;         /* for the guest agent, from the start on */
	/* Asked twice a second. True, with a sentence: the guest has to end at once. */
	bool (*must_give_way)(void *context, struct buf *why);
	void *context;
};

enum trial_end {
	TRIAL_ANSWERED, /* the guest agent */
	TRIAL_SILENT,   /* the guest still ran when the time was over */
	TRIAL_ENDED,    /* the guest has switched itself off, or crashed */
};

struct trial_result {
	enum trial_end end;
	uint64_t start_ms;       /* until QEMU ran */
	uint64_t took_ms;        /* from then on */
	struct buf screen;       /* at the end; empty: there is none */
	const char *screen_name; /* screen.png or screen.ppm */
};
void trial_result_free(struct trial_result *result);

/*
 * -errno with a sentence if this node is the reason why nothing was found out. Ends the process
 * with EXIT_UNKNOWN if libvirt hangs. -ECANCELED: it has given way. -ENOEXEC: libvirt refuses to
 * start the guest.
 */
int trial_run(const struct trial *trial, struct trial_result *ret, struct buf *why);

/* Removes the guest and the files that a killed trial has left. */
int trial_sweep(const char *libvirt_uri, struct buf *why);

#endif
