/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The identity of a GFS2 behind our area: its lock table and its UUID. */
#ifndef CSV_DRIVER_EXISTING_GFS2_IDENTITY_H
#define CSV_DRIVER_EXISTING_GFS2_IDENTITY_H

#include "csv/driver/lun.h"

/* Whether the LUN has one: 1, 0 or -errno. */
int gfs2_identity_is_there(struct lun *lun);

/*
 * Gives a file system that is mounted nowhere that table, CLUSTER:NAME, and a new UUID. Both lie in
 * one sector, which is written whole or not at all.
 */
int gfs2_identity_renew(struct lun *lun, const char *table);

#endif
