/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Writes a guest's memory to a file while the guest runs, and pauses it only for the pages that it
 * has changed meanwhile. The file has the format of an ordinary save.
 *
 * This is libvirt's live snapshot of the memory alone. A disk in the mode "manual" makes libvirt
 * leave the guest paused. But a libvirtd that restarts during the job resumes the guest, and may
 * leave a complete file. So the file is a draft, which nothing may restore unless the call has
 * returned LIVE_SAVE_DONE.
 */
#ifndef MIGRATE_LIBVIRT_LIVE_SAVE_H
#define MIGRATE_LIBVIRT_LIVE_SAVE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include <libvirt/libvirt.h>

enum live_save_result {
	LIVE_SAVE_DONE,	  /* the draft has the guest's last state, and libvirt will not resume it */
	LIVE_SAVE_UNFIT,  /* the guest is as it was, and an ordinary save may work */
	LIVE_SAVE_FAILED, /* the guest may be running, paused or gone */
};

#define LIVE_SAVE_DISTURBED                                                                        \
	"the VM's state changed while its memory was being saved: check it with clusterctl vm "    \
	"show, and try again"

/* The caller removes the draft, and frees *ret_error, which is set with LIVE_SAVE_FAILED. */
enum live_save_result live_save_run(virDomainPtr domain, const char *draft, uint64_t free_bytes,
				    const atomic_bool *cancel, char **ret_error);

/* Whether the guest is paused as a live save pauses it, and not by a user or a disk. */
bool live_save_has_paused(virDomainPtr domain);

#endif
