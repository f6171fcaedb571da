/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef API_PROGRAM_H
#define API_PROGRAM_H

/* Where clusterctl is; for a program in a build tree, that of the tree. The caller frees it. */
char *api_clusterctl_path(void);

#endif
