/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Collects the findings about images (image/parts.h): from this node, and from the others where
 * that is not enough. A file on a volume is the same everywhere, but any other path may lead to a
 * different file on each node.
 */
#ifndef CLUSTERCTL_CONTENT_HEADERS_H
#define CLUSTERCTL_CONTENT_HEADERS_H

#include "clusterctl/client/session.h"

struct content_headers {
	json_t *found;		/* for each path, an array of {"node": its id, "name", "value"} */
	json_t *nodes;		/* the records of all nodes, once they have been asked */
	json_t *silent;		/* the names of the members that did not answer, as keys */
	char *failure;		/* why the nodes could not be asked; NULL: they could */
};
void content_headers_free(struct content_headers *headers);

/* Returns a new array with the findings of this node, which has that id. */
json_t *content_header_read(const char *path, json_int_t node);

/* Adds the findings of all nodes that answer. paths: an object with these keys. */
void content_headers_ask(struct content_headers *headers, struct ctl *ctl, json_t *paths);

/* The first finding with that node, name and value, where 0 and NULL match all; or NULL. */
const json_t *content_finding(const json_t *findings, json_int_t node, const char *name,
			      const char *value);

/* A node that has said nothing about the path, or NULL. only_members: nodes that are away pass. */
const char *content_headers_lack(const struct content_headers *headers, const char *path,
				 bool only_members);

#endif
