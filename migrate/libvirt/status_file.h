/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A status file of libvirt, to read or to repair. A path without `from` begins at its root. */
#ifndef MIGRATE_LIBVIRT_STATUS_FILE_H
#define MIGRATE_LIBVIRT_STATUS_FILE_H

#include <stdbool.h>

#include <libxml/xpath.h>

#include "base/cleanup.h"

#define STATUS_DIR "/run/libvirt/qemu"

DEFINE_CLEANUP(xmlXPathObject *, xmlXPathFreeObject);

struct status_file {
	const char *path;
	xmlDoc *doc;
	xmlXPathContext *context;
	char *uuid;
};

/* -EBADMSG: the file is missing, or is not XML. It must be closed in that case, too. */
int status_file_open(const char *path, struct status_file *ret);
void status_file_close(struct status_file *status);

xmlXPathObject *status_file_query(const struct status_file *status, xmlNode *from,
				  const char *path);
bool status_file_holds(const struct status_file *status, xmlNode *from, const char *condition);
/* For free(); "": there is none. */
char *status_file_text(const struct status_file *status, xmlNode *from, const char *path);
/* NULL: there is none, or more than one. */
xmlNode *status_file_node(const struct status_file *status, xmlNode *from, const char *path);
/* NULL is no error. */
void status_file_drop(xmlNode *node);
int status_file_replace(const struct status_file *status);
void status_file_log(const struct status_file *status, const char *what, const char *why);

#endif
