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
#include <stddef.h>
#include <stdint.h>

#include <libvirt/libvirt.h>

enum live_save_result {
	LIVE_SAVE_DONE,	  /* the draft has the guest's last state, and libvirt will not resume it */
	LIVE_SAVE_UNFIT,  /* the guest is as it was, and an ordinary save may work */
	LIVE_SAVE_FAILED, /* the guest may be running, paused or gone */
};

/* One live save. The caller sets the first five members, and zeroes the rest. */
struct live_save {
	bool (*has_panicked)(void *context); /* libvirt shows that only some time after its job */
	void (*before_end)(void *context);   /* the image is durable, and the guest is ended next */
	bool (*falls_back)(void *context);   /* an ordinary save is next; false forbids it */
	void *context;
	uint64_t due_ms;		     /* by clock_ms(); 0: there is no deadline */

	uint64_t begun_ms;
	unsigned written_percent; /* of the first pass over the memory */
	bool has_suspended; /* the guest was running until the save paused it */
	bool has_broken;    /* the draft has failed, but not for lack of space or by an abort */
};

#define LIVE_SAVE_DISTURBED                                                                        \
	"the VM's state changed while its memory was being saved: check it with clusterctl vm "    \
	"show, and try again"

/* The caller removes the draft, and frees *ret_error, which is set with LIVE_SAVE_FAILED. */
enum live_save_result live_save_run(struct live_save *save, virDomainPtr domain, const char *draft,
				    uint64_t free_bytes, const atomic_bool *cancel,
				    char **ret_error);

/* Whether the guest is paused as the job leaves it: it has neither been resumed nor crashed. */
bool live_save_is_undisturbed(const struct live_save *save, virDomainPtr domain);

/* Whether the save has paused the guest, and not a panic, a disk or another tool. */
bool live_save_has_paused(const struct live_save *save, virDomainPtr domain);

/* Whether a whole save would still end in time, at the speed of this attempt. */
bool live_save_leaves_time(const struct live_save *save, uint64_t now_ms);

/*
 * After a failure, when its files are gone for good: prepares the guest for an ordinary save. False
 * if that would be unsafe, or if too little free space or time is left.
 */
bool live_save_recover(const struct live_save *save, virDomainPtr domain, uint64_t free_bytes);

/*
 * Whether a live copy may lack writes of the guest. xml may be NULL, and qemu_version 0, if they
 * are unknown. cmdline is that of its QEMU, with a zero byte after the len bytes.
 */
bool live_save_may_miss_writes(const char *xml, unsigned long qemu_version, const char *cmdline,
			       size_t len);

#endif
