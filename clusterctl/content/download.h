/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Downloads a file by HTTP or HTTPS. curl does that, with the node's certificates. */
#ifndef CLUSTERCTL_CONTENT_DOWNLOAD_H
#define CLUSTERCTL_CONTENT_DOWNLOAD_H

#include "clusterctl/content/receive.h"

bool download_check_url(const char *url, struct ctl_error *ret_error);
/* Returns the last part of the URL's path, which the caller frees. */
char *download_file_name(const char *url);
/* As reception_run(). */
json_t *download_run(struct reception *reception, const char *url, struct ctl_error *ret_error);

#endif
