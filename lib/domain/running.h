/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_RUNNING_H
#define DOMAIN_RUNNING_H

/*
 * Running: the definition that would start a running guest again as it is now.
 *
 * For a guest of the cluster, that is libvirt's inactive one. But a guest that libvirt also has a
 * definition of, or had when it started, has that as its inactive one until it stops: it lacks
 * what was plugged in since, and may name other disks altogether.
 */

/* live, inactive: as libvirt gives them. The caller frees it. */
char *domain_running_definition(const char *live, const char *inactive);

#endif
