/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/status_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <libxml/parser.h>

#include "base/mem.h"

int status_file_open(const char *path, struct status_file *ret)
{
	xmlDoc *doc =
		xmlReadFile(path, NULL, XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);

	*ret = (struct status_file){ path, doc, doc ? xmlXPathNewContext(doc) : NULL };
	if (!ret->context)
		return -EBADMSG;
	ret->uuid = status_file_text(ret, NULL, "/domstatus/domain/uuid");
	return 0;
}

void status_file_close(struct status_file *status)
{
	free(status->uuid);
	xmlXPathFreeContext(status->context);
	xmlFreeDoc(status->doc);
}

xmlXPathObject *status_file_query(const struct status_file *status, xmlNode *from, const char *path)
{
	return xmlXPathNodeEval(from ?: xmlDocGetRootElement(status->doc), BAD_CAST path,
				status->context);
}

bool status_file_holds(const struct status_file *status, xmlNode *from, const char *condition)
{
	_cleanup_(xmlXPathFreeObjectp) xmlXPathObject *found =
		status_file_query(status, from, condition);

	return found && xmlXPathCastToBoolean(found);
}

char *status_file_text(const struct status_file *status, xmlNode *from, const char *path)
{
	_cleanup_(freep) char *string = mem_printf("string(%s)", path);
	_cleanup_(xmlXPathFreeObjectp) xmlXPathObject *found =
		status_file_query(status, from, string);

	return mem_strdup(found && found->stringval ? (char *)found->stringval : "");
}

xmlNode *status_file_node(const struct status_file *status, xmlNode *from, const char *path)
{
	_cleanup_(xmlXPathFreeObjectp) xmlXPathObject *found =
		status_file_query(status, from, path);

	return found && xmlXPathNodeSetGetLength(found->nodesetval) == 1
		       ? found->nodesetval->nodeTab[0]
		       : NULL;
}

void status_file_drop(xmlNode *node)
{
	xmlUnlinkNode(node);
	xmlFreeNode(node);
}

/* The directory is in memory, so the rename needs no sync. */
int status_file_replace(const struct status_file *status)
{
	_cleanup_(freep) char *fresh = mem_printf("%s.repaired", status->path);
	int fd = open(fresh, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
	int size = 0, r = 0;
	xmlChar *text = NULL;

	if (fd < 0)
		return -errno;
	xmlDocDumpMemoryEnc(status->doc, &text, &size, "UTF-8");
	if (!text || write(fd, text, (size_t)size) != size)
		r = -EIO;
	xmlFree(text);
	close(fd);
	if (r == 0 && rename(fresh, status->path) < 0)
		r = -errno;
	if (r < 0)
		unlink(fresh);
	return r;
}

void status_file_log(const struct status_file *status, const char *what, const char *why)
{
	fprintf(stderr, "libvirt-repair %s file=%s reason=\"%s\"\n", what, status->path, why);
}
