/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef WIRE_JSON_TEXT_H
#define WIRE_JSON_TEXT_H

/*
 * JSON as compact text, the same bytes as from Jansson's JSON_COMPACT. That checks each string for
 * UTF-8 once more, and each container for circles, which is much of the cost of a list of VMs.
 */

#include <stddef.h>

#include <jansson.h>

/* Returns the size of the text, without a NUL. If that is beyond size, out has only a part. */
size_t wire_json_text(const json_t *json, char *out, size_t size);

#endif
