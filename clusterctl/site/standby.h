/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Standby disks show a point of a copy, and lie on the volume where the VM would run. Only what
 * differs is written for the next point, and a takeover links them to their place.
 *
 *	VOLUME/.clusterd/standby/UUID/vda.img
 *	VOLUME/.clusterd/standby/UUID/marker	{"shows": POINT, "toward": POINT}
 *
 * The marker is durable before each write. With "toward" the images are a mix of both points, and
 * that step is repeated first. Images without a marker, or whose point is gone, are made anew. So
 * is one with a second link, for a VM may have it by that name.
 */
#ifndef CLUSTERCTL_SITE_STANDBY_H
#define CLUSTERCTL_SITE_STANDBY_H

#include "backup/point.h"
#include "clusterctl/client/session.h"

/* The directory on the volume with that path, and the image of a disk; for the caller to free. */
char *standby_directory(const char *volume, const char *uuid);
char *standby_image(const char *volume, const char *uuid, const char *target);

/* The name of the point that they show whole, for the caller to free; NULL: none. */
char *standby_point(const char *volume, const char *uuid);

/*
 * Makes them show the point, and leaves `reserve` bytes of the volume free. The caller has
 * SITE_LOCK_STANDBY and SITE_LOCK_POINTS.
 */
bool standby_update(struct ctl *ctl, const char *volume, const struct backup_point *point,
		    uint64_t reserve, struct ctl_error *ret_error);
/* True also if there are none. The caller has SITE_LOCK_STANDBY. */
bool standby_remove(const char *volume, const char *uuid, struct ctl_error *ret_error);

#endif
