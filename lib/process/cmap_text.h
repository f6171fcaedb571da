/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PROCESS_CMAP_TEXT_H
#define PROCESS_CMAP_TEXT_H

/* Reads a text from Corosync's map. It is inline so that only its users link libcmap. */

#include <stddef.h>

#include <corosync/cmap.h>

/* As cmap_get_string(), which leaves a freed pointer if its second request to Corosync fails. */
static inline cs_error_t cmap_text_get(cmap_handle_t map, const char *key, char **ret)
{
	cs_error_t r = cmap_get_string(map, key, ret);

	if (r != CS_OK)
		*ret = NULL;
	return r;
}

#endif
