/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/way_on.h"

#include <errno.h>
#include <net/if.h>
#include <string.h>
#include <sys/stat.h>

#include <libvirt/virterror.h>

#include "agents/vm/device/drives.h"
#include "agents/vm/image_files.h"
#include "base/mem.h"
#include "domain/definition.h"
#include "domain/hyperv.h"
#include "migrate/libvirt/disk_error.h"
#include "migrate/libvirt/local_disk.h"

/* A start has two parts: its bridges and networks, which nodes report in their facts, come last. */
enum way { WAY_LIVE, WAY_RESTORE, WAY_START, WAY_START_NETS };

static bool way_read_list(const char *xml, struct prerequisites *ret)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	char why[DOMAIN_WHY_SIZE];

	if (!xml || domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)) < 0)
		return false;
	domain_prerequisites(hardware, ret);
	return true;
}

/* ---------------------------------------------------------------- one prerequisite */

/* A file server may hide from root what QEMU's user can open. */
static int way_lacks_path(const char *path)
{
	struct stat st;

	if (stat(path, &st) == 0 || errno == EACCES || errno == EPERM)
		return 0;
	return errno == ENOENT || errno == ENOTDIR ? 1 : -errno;
}

static int way_lacks_network(virConnectPtr conn, const char *name)
{
	virNetworkPtr network = virNetworkLookupByName(conn, name);
	int active;

	if (!network)
		return connection_error_code() == VIR_ERR_NO_NETWORK ? 1 : -EIO;
	active = virNetworkIsActive(network);
	virNetworkFree(network);
	return active < 0 ? -EIO : !active;
}

/* 1: it is missing; 0: it is there; -errno: that cannot be told. */
static int way_lacks(virConnectPtr conn, const struct prerequisite *item)
{
	_cleanup_(freep) char *path = NULL;
	bool unknown = false;

	switch (item->kind) {
	case PREREQUISITE_INTERFACE:
		return if_nametoindex(item->name) == 0 && errno == ENODEV;
	case PREREQUISITE_NETWORK:
		return way_lacks_network(conn, item->name);
	case PREREQUISITE_POOLED:
		path = local_disk_path(conn, item->name, &unknown);
		if (!path)
			return unknown;
		return path[0] == '/' ? way_lacks_path(path) : 0;
	default:
		return way_lacks_path(item->name);
	}
}

/* A pending edit may name a disk that the guest has never opened. */
static bool way_runs_with(virConnectPtr conn, const char *uuid, const char *path)
{
	_cleanup_(domain_prerequisites_free) struct prerequisites list = { 0 };
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	_cleanup_(freep) char *xml = NULL;

	if (connection_domain(conn, uuid, &domain) == 0)
		xml = virDomainGetXMLDesc(domain, 0);
	way_read_list(xml, &list);
	for (size_t i = 0; i < list.n; i++)
		if (strcmp(list.items[i].name, path) == 0)
			return true;
	return false;
}

/* The guest's data are in a file without that name then, whatever has the name now. */
static bool way_holds_deleted(virConnectPtr conn, const char *uuid, const char *path)
{
	_cleanup_(freep) char *deleted = NULL;
	pid_t pid;

	if (qemu_process_find(uuid, &pid) < 0)
		return false;
	deleted = image_files_deleted(pid);
	return image_files_was_deleted(deleted, path) ||
	       (image_files_holds_other(pid, path) && way_runs_with(conn, uuid, path));
}

static bool way_is_clear_of(const struct request *request, virConnectPtr conn,
			    const struct prerequisites *list, const struct prerequisite *item,
			    enum way way, struct outcome *ret)
{
	bool is_gone = drives_image_is_gone(item, request->body);
	bool is_needed = !is_gone && way != WAY_LIVE && !(way == WAY_START && item->optional);
	int lacks = is_needed ? way_lacks(conn, item) : 0;

	if (is_gone && list->has_only_media)
		outcome_set(ret, OUTCOME_UNFIT,
			    "the CD image %.300s is missing, and the VM has no disk to boot from: "
			    "restore the file", item->name);
	else if (item->kind == PREREQUISITE_DISK &&
		 way_holds_deleted(conn, request->guest->uuid, item->name))
		outcome_set(ret, OUTCOME_UNFIT,
			    "disk %s (%.300s) was deleted or replaced, and only the running guest "
			    "still has the data: copy the data out of the guest before you stop "
			    "the VM",
			    item->target, item->name);
	else if (lacks < 0)
		outcome_set(ret, OUTCOME_FAILED,
			    "the VM's %s %.300s cannot be checked (%s): fix that first", item->role,
			    item->name, strerror(-lacks));
	else if (lacks)
		outcome_set(ret, OUTCOME_UNFIT,
			    "the VM's %s %.300s is %s, so the VM could not be %s afterwards: %s",
			    item->role,
			    item->name, item->kind == PREREQUISITE_NETWORK ? "down" : "missing",
			    way >= WAY_START ? "started again" : "restored",
			    item->kind == PREREQUISITE_MEDIUM ? "restore the file, or eject it"
							      : "make it available first");
	else
		return true;
	return false;
}

static bool way_is_about(enum way way, const struct prerequisite *item)
{
	bool is_net = item->kind == PREREQUISITE_NETWORK || strcmp(item->role, "bridge") == 0;

	return way < WAY_START || is_net == (way == WAY_START_NETS);
}

static bool way_has_obstacle(const char *xml, enum hyperv_obstacle obstacle, struct outcome *ret)
{
	if (hyperv_find_obstacle(xml) != obstacle)
		return false;
	outcome_set(ret, OUTCOME_UNFIT, "the VM was not saved, because %s",
		    hyperv_migration_obstacle(xml));
	return true;
}

static bool way_is_clear(const struct request *request, virConnectPtr conn, const char *xml,
			 enum way way, struct outcome *ret)
{
	_cleanup_(domain_prerequisites_free) struct prerequisites list = { 0 };

	if (!way_read_list(xml, &list)) {
		outcome_set(ret, OUTCOME_FAILED, "the VM's definition cannot be read");
		return false;
	}
	if (way == WAY_RESTORE && way_has_obstacle(xml, HYPERV_REENLIGHTENED, ret))
		return false;
	for (size_t i = 0; i < list.n; i++)
		if (way_is_about(way, &list.items[i]) &&
		    !way_is_clear_of(request, conn, &list, &list.items[i], way, ret))
			return false;
	return true;
}

/* ---------------------------------------------------------------- migrations */

bool way_on_may_leave(const struct request *request, virConnectPtr conn, const char *live_xml,
		      bool is_live, struct outcome *ret)
{
	/* A cluster stop is not refused for this: it shuts down a guest that cannot be saved. */
	if (!is_live && way_has_obstacle(live_xml, HYPERV_PASSTHROUGH, ret))
		return false;
	return way_is_clear(request, conn, live_xml, is_live ? WAY_LIVE : WAY_RESTORE, ret);
}

void way_on_judge_failure(const struct request *request, virConnectPtr conn,
			  struct outcome *outcome)
{
	static const char *const signs[] = { "No such file or directory", "No such device",
					     "Permission denied", "Network not found",
					     "is not active" };
	_cleanup_(domain_prerequisites_free) struct prerequisites list = { 0 };
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	_cleanup_(freep) char *xml = NULL;
	bool lacks = false;

	for (size_t i = 0; i < ARRAY_SIZE(signs); i++)
		lacks |= strstr(outcome->text, signs[i]) != NULL;
	if (outcome->code != OUTCOME_FAILED || !lacks ||
	    connection_domain(conn, request->guest->uuid, &domain) < 0)
		return;
	xml = virDomainGetXMLDesc(domain, 0);
	way_read_list(xml, &list);
	/* A missing certificate has the same words, and hinders no restore. */
	for (size_t i = 0; i < list.n; i++) {
		_cleanup_(freep) char *quoted = mem_printf("'%s'", list.items[i].name);

		if (strstr(outcome->text, quoted))
			outcome->code = OUTCOME_UNFIT;
	}
}

/* ---------------------------------------------------------------- the request */

/* libvirt builds QEMU's command line as for a start. Other errors may be due to the trial. */
static bool way_libvirt_accepts(virConnectPtr conn, const char *xml, struct outcome *ret)
{
	_cleanup_(freep) char *line = virConnectDomainXMLToNative(conn, "qemu-argv", xml, 0);
	int code = line ? VIR_ERR_OK : connection_error_code();

	if (code != VIR_ERR_XML_ERROR && code != VIR_ERR_XML_DETAIL &&
	    code != VIR_ERR_CONFIG_UNSUPPORTED)
		return true;
	outcome_set(ret, OUTCOME_UNFIT,
		    "libvirt rejects the edit that is pending for the VM's next start (%.400s): "
		    "correct it with clusterctl vm edit", connection_error());
	return false;
}

static void way_check_start(const struct request *request, virConnectPtr conn, struct outcome *ret)
{
	const Wire__DomainRef *ref = request->body->domain;
	const Wire__DomCheck *check = request->body->check;
	const Wire__DomStart *start = check->start;
	_cleanup_(buf_free) struct buf xml = { 0 };

	if (domain_for_start(start->xml, strlen(start->xml), ref->vm, ref->generation, ref->name,
			     start->cpu, &xml) < 0)
		outcome_set(ret, OUTCOME_UNFIT, "the VM's definition cannot be read");
	else if (way_is_clear(request, conn, buf_str(&xml), WAY_START, ret) &&
		 (!check->is_edited || way_libvirt_accepts(conn, buf_str(&xml), ret)) &&
		 !vm_disks_could_start(request, conn, start, ret->text, sizeof(ret->text)))
		/* A guest that hangs on this node's storage may well start on another node. */
		ret->code = disk_error_is_of_access(ret->text) ? OUTCOME_FAILED : OUTCOME_UNFIT;
	/* The daemon knows whether another node has them. */
	if (ret->code == OUTCOME_OK &&
	    !way_is_clear(request, conn, buf_str(&xml), WAY_START_NETS, ret) &&
	    ret->code == OUTCOME_UNFIT)
		ret->code = OUTCOME_REFUSED;
}

static void way_check_restore(const struct request *request, virConnectPtr conn,
			      struct outcome *ret)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	_cleanup_(freep) char *xml = NULL;

	if (connection_domain(conn, request->guest->uuid, &domain) == 0)
		xml = virDomainGetXMLDesc(domain, 0);
	if (xml)
		way_is_clear(request, conn, xml, WAY_RESTORE, ret);
	else
		outcome_set(ret, OUTCOME_FAILED, "%s", connection_error());
}

void vm_do_check(struct request *request, struct libvirt_connection *link)
{
	struct outcome outcome = { .code = OUTCOME_OK };
	char why[VM_WHY_SIZE];
	virConnectPtr conn;

	if (agent_connect(request->agent, link, &conn, why) < 0)
		outcome_set(&outcome, OUTCOME_FAILED, "%s", why);
	else if (request->body->check->start)
		way_check_start(request, conn, &outcome);
	else
		way_check_restore(request, conn, &outcome);
	request_finish(request, link, request_code(outcome.code),
		       outcome.code == OUTCOME_OK ? "" : outcome.text, NULL);
}
