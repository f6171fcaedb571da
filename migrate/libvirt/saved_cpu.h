/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes the CPU in a file of saved memory fit this node (domain/topology_features.h).
 *
 * No call of libvirt changes that CPU. The file begins with a header, the definition, a cookie with
 * the CPU, and spare room. The new cookie is written to unused room, and only then does the header
 * point to it. So the file is whole at each moment.
 */
#ifndef MIGRATE_LIBVIRT_SAVED_CPU_H
#define MIGRATE_LIBVIRT_SAVED_CPU_H

#include "domain/topology_features.h"

/* 0 also if it fits already. -EBADMSG: its format is unknown. -ENOSPC: it has no spare room. */
int saved_cpu_fit(const char *path, struct topology_target target);

#endif
