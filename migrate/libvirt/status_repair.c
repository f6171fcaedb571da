/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/status_repair.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <libxml/parser.h>
#include <libxml/xpath.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/metadata.h"
#include "migrate/libvirt/qemu_process.h"
#include "process/clock.h"

/* A child that libvirtd has forked for a guest ends when it finds its parent gone. */
enum { CHILD_MS = 2000, LOOK_MS = 20 };

DEFINE_CLEANUP(DIR *, closedir);
DEFINE_CLEANUP(xmlDoc *, xmlFreeDoc);
DEFINE_CLEANUP(xmlXPathContext *, xmlXPathFreeContext);
DEFINE_CLEANUP(xmlXPathObject *, xmlXPathFreeObject);

struct status {
	const char *path;
	xmlDoc *doc;
	xmlXPathContext *context;
	char *uuid;
};

static xmlXPathObject *query(const struct status *status, xmlNode *from, const char *path)
{
	return xmlXPathNodeEval(from ?: xmlDocGetRootElement(status->doc), BAD_CAST path,
				status->context);
}

static bool holds(const struct status *status, xmlNode *from, const char *condition)
{
	_cleanup_(xmlXPathFreeObjectp) xmlXPathObject *found = query(status, from, condition);

	return found && xmlXPathCastToBoolean(found);
}

/* For free(); "": there is none. */
static char *text_of(const struct status *status, xmlNode *from, const char *path)
{
	_cleanup_(freep) char *string = mem_printf("string(%s)", path);
	_cleanup_(xmlXPathFreeObjectp) xmlXPathObject *found = query(status, from, string);

	return mem_strdup(found && found->stringval ? (char *)found->stringval : "");
}

/* The first one; NULL: there is none. */
static xmlNode *node_of(const struct status *status, const char *path, int *ret_count)
{
	_cleanup_(xmlXPathFreeObjectp) xmlXPathObject *found = query(status, NULL, path);

	*ret_count = found ? xmlXPathNodeSetGetLength(found->nodesetval) : 0;
	return *ret_count ? found->nodesetval->nodeTab[0] : NULL;
}

static void log_repair(const struct status *status, const char *what, const char *why)
{
	fprintf(stderr, "libvirt-repair %s file=%s reason=\"%s\"\n", what, status->path, why);
}

/* libvirt's daemon, and the process of a guest, lock their pid files for as long as they live. */
static bool is_locked(const char *pid_file)
{
	struct flock lock = { .l_type = F_WRLCK };
	int fd = open(pid_file, O_RDONLY | O_CLOEXEC), r;

	if (fd < 0)
		return errno != ENOENT;
	r = fcntl(fd, F_GETLK, &lock);
	close(fd);
	return r < 0 || lock.l_type != F_UNLCK;
}

/* ---------------------------------------------------------------- no process */

static int remove_unstarted(const struct status *status)
{
	_cleanup_(freep) char *pid_file = mem_printf(
		"%.*s.pid", (int)(strlen(status->path) - strlen(".xml")), status->path);
	uint64_t until_ms = clock_ms() + CHILD_MS;
	pid_t pid;

	while (is_locked(pid_file) || qemu_process_find(status->uuid, &pid) != -ESRCH) {
		if (clock_ms() >= until_ms) {
			log_repair(status, "left-alone", "the guest may have a process");
			return 0;
		}
		clock_sleep(LOOK_MS);
	}
	if (unlink(status->path) < 0)
		return -errno;
	log_repair(status, "removed", "libvirtd died before it had started the guest's process");
	return 0;
}

/* ---------------------------------------------------------------- a mirror without a type */

static void drop_node(xmlNode *node)
{
	xmlUnlinkNode(node);
	xmlFreeNode(node);
}

/*
 * After a job that has failed or was cancelled, the guest is on the image that the file names, and
 * a mirror that stayed would only block the disk. After any other end it must do just that: the
 * guest may have changed images, which the vm agent finds out from QEMU.
 */
static bool repair_mirror(const struct status *status, xmlNode *mirror)
{
	_cleanup_(freep) char *target = text_of(status, mirror, "../target/@dev"), *type = NULL;
	_cleanup_(freep) char *path = mem_printf("blockjobs/blockjob[disk/@dst='%s']", target);
	int jobs = 0;
	xmlNode *job = strchr(target, '\'') ? NULL : node_of(status, path, &jobs);

	if (jobs != 1 || !holds(status, job, "@type='copy' or @type='active-commit'"))
		return false;
	if (holds(status, job, "(@state='aborting' and @newstate='cancelled') or "
			       "((@state='running' or @state='ready') and @newstate='failed')")) {
		drop_node(mirror);
		drop_node(job);
		return true;
	}
	type = text_of(status, job, "@type");
	return xmlSetProp(mirror, BAD_CAST "job", BAD_CAST type);
}

/* The directory is in memory, so the rename needs no sync. */
static int replace_file(const struct status *status)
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

static int repair_mirrors(const struct status *status)
{
	static const char untyped[] = "domain/devices/disk/mirror[@job='']";
	_cleanup_(freep) char *noted = text_of(status, NULL, "@pid");
	xmlNode *mirror;
	int count, r;
	pid_t pid;

	if (!holds(status, NULL, untyped))
		return 0;
	/* libvirt would kill what has that pid now, and take its owner from each image. */
	if (qemu_process_find(status->uuid, &pid) < 0 || pid != strtol(noted, NULL, 10)) {
		log_repair(status, "left-alone", "its process is not the guest's any more");
		return 0;
	}
	while ((mirror = node_of(status, untyped, &count)))
		if (!repair_mirror(status, mirror)) {
			log_repair(status, "left-alone", "the job of a disk's mirror is not known");
			return 0;
		}
	r = replace_file(status);
	if (r == 0)
		log_repair(status, "repaired", "libvirtd died at the end of a merge or a copy");
	return r;
}

/* ---------------------------------------------------------------- all files */

static int repair_file(const char *path)
{
	_cleanup_(xmlFreeDocp) xmlDoc *doc =
		xmlReadFile(path, NULL, XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
	_cleanup_(xmlXPathFreeContextp) xmlXPathContext *context =
		doc ? xmlXPathNewContext(doc) : NULL;
	struct status status = { path, doc, context };
	_cleanup_(freep) char *uuid = NULL;

	if (!context)
		return -EBADMSG;
	status.uuid = uuid = text_of(&status, NULL, "/domstatus/domain/uuid");
	if (strlen(uuid) != DOMAIN_UUID_SIZE - 1 ||
	    !holds(&status, NULL,
		   "domain/metadata/*[namespace-uri()='" DOMAIN_METADATA_NAMESPACE "']"))
		return 0;
	if (holds(&status, NULL, "@pid='0' and @state='paused' and @reason='starting up'"))
		return remove_unstarted(&status);
	return repair_mirrors(&status);
}

int status_repair(const char *dir)
{
	_cleanup_(freep) char *daemon = mem_printf("%s/driver.pid", dir);
	_cleanup_(closedirp) DIR *files = opendir(dir);
	const struct dirent *entry;
	int error = 0;

	if (!files)
		return errno == ENOENT ? 0 : -errno;
	if (is_locked(daemon))
		return -EBUSY;
	while ((entry = readdir(files))) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", dir, entry->d_name);
		const char *end = strrchr(entry->d_name, '.');
		int r = end && strcmp(end, ".xml") == 0 ? repair_file(path) : 0;

		if (r < 0)
			log_repair(&(struct status){ path }, "left-alone", strerror(-r));
		error = error ?: r;
	}
	return error;
}
