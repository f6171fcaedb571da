/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Takeover: a copy becomes the VM, for a switch or a failover.
 *
 *	1. The standby disks are brought to the point, and linked into VOLUME/NAME/.
 *	2. VOLUME/.clusterd/standby/UUID.taken notes all that the other steps need.
 *	3. The cluster gets the definition: in a new record or the old one; either is away.
 *	4. It gets the settings, and the VM becomes this site's, with a higher term.
 *	5. The VM is started, and the note removed.
 *
 * A repetition reads from the note and the record which step is next. The note lies on the volume,
 * because a store is not trusted. No file that a VM has had is written or removed.
 */
#ifndef CLUSTERCTL_SITE_TAKEOVER_H
#define CLUSTERCTL_SITE_TAKEOVER_H

#include "clusterctl/site/copies.h"

struct takeover_wish {
	const char *point;	/* its whole name; "": only what was begun is finished */
	const char *volume;	/* NULL: as the replica says */
	json_int_t term;	/* the peer's */
	bool is_handed;		/* the peer has given the VM up, and nothing is lost */
	bool starts, is_plan;
	bool is_forced;		/* also if the peer answers that the VM runs */
};

/*
 * *ret_verdict has vm, point, at_ms, files, old_files and not_set; `done_before`, if nothing was
 * left to do; and of the start its `op`, or the `problem` for which it was refused.
 */
bool takeover_run(struct site *site, struct copy *copy, const struct takeover_wish *wish,
		  json_t **ret_verdict, struct ctl_error *ret_error);

/* False: a takeover that is not finished has given files of a point to that VM, which is away. */
bool takeover_has_spared(const struct site *site, const json_t *vm, struct ctl_error *ret_error);

/* Says which old files of such a verdict stay, at the site of that name or, for NULL, here. */
void takeover_say_old_files(const json_t *verdict, const char *site);

#endif
