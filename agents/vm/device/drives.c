/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/device/drives.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "base/mem.h"
#include "domain/device/genid.h"
#include "domain/device/medium.h"
#include "domain/hardware.h"
#include "migrate/libvirt/connection.h"
#include "wire/message.h"

#define DISK WIRE__DOM_CHANGE__KIND__DISK

bool drives_image_is_gone(const struct prerequisite *item, const Wire__AgentRequest *request)
{
	bool may_be_empty = item->optional;
	struct stat st;

	if (item->kind != PREREQUISITE_MEDIUM)
		return false;
	for (size_t i = 0; !may_be_empty && i < request->n_media_volumes; i++) {
		const char *volume = request->media_volumes[i];

		may_be_empty = domain_path_on_volume(item->name, &volume, 1, NULL) &&
			       stat(volume, &st) == 0;
	}
	return may_be_empty && stat(item->name, &st) < 0 && (errno == ENOENT || errno == ENOTDIR);
}

/* NULL: xml is NULL, or no definition. */
static struct hardware *drives_read(const char *xml)
{
	struct hardware *hardware = NULL;
	char why[DOMAIN_WHY_SIZE];

	if (xml)
		domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why));
	return hardware;
}

static struct hardware *drives_read_live(virDomainPtr domain)
{
	_cleanup_(freep) char *xml = virDomainGetXMLDesc(domain, 0);

	return drives_read(xml);
}

/* ---------------------------------------------------------------- before QEMU starts */

char *drives_without_gone(const char *xml, const Wire__AgentRequest *request)
{
	_cleanup_(domain_prerequisites_free) struct prerequisites list = { 0 };
	_cleanup_(domain_edit_freep) struct hardware *hardware =
		xml && strstr(xml, "cdrom") ? drives_read(xml) : NULL;
	struct buf out = { 0 };
	bool any = false;

	if (hardware)
		domain_prerequisites(hardware, &list);
	for (size_t i = 0; i < list.n; i++) {
		if (!drives_image_is_gone(&list.items[i], request))
			continue;
		domain_medium_set_aside(hardware, list.items[i].target);
		any = true;
	}
	if (!any)
		return NULL;
	domain_edit_write(hardware, &out);
	return buf_steal_str(&out);
}

static char *drives_saved_xml(virConnectPtr conn, const char *path)
{
	const unsigned flags = VIR_DOMAIN_SAVE_IMAGE_XML_SECURE;
	_cleanup_(freep) char *consumed = mem_printf("%s.consumed", path);
	struct stat st;

	if (stat(path, &st) == 0)
		return virDomainSaveImageGetXMLDesc(conn, path, flags);
	if (stat(consumed, &st) == 0)
		return virDomainSaveImageGetXMLDesc(conn, consumed, flags);
	return NULL;
}

void drives_before_restore(virConnectPtr conn, const Wire__AgentRequest *request, char **xml)
{
	_cleanup_(freep) char *saved = *xml ? NULL : drives_saved_xml(conn, request->restore->path);
	_cleanup_(freep) char *emptied = drives_without_gone(*xml ? *xml : saved, request);

	if (!emptied)
		return;
	free(*xml);
	*xml = genid_pinned(emptied) ?: steal_ptr(emptied);
}

/* ---------------------------------------------------------------- while it runs */

static bool drives_store_notes(virDomainPtr domain, const struct hardware *live)
{
	_cleanup_(freep) char *notes = domain_medium_notes(live);

	return virDomainSetMetadata(domain, VIR_DOMAIN_METADATA_ELEMENT, notes, MEDIUM_PREFIX,
				    MEDIUM_NAMESPACE, VIR_DOMAIN_AFFECT_LIVE) == 0;
}

/* libvirt wants the whole drive, and refuses it if more than the medium differs. */
static bool drives_store_drive(virDomainPtr domain, const struct hardware *live, const char *target,
			       bool force)
{
	unsigned flags = VIR_DOMAIN_AFFECT_LIVE | (force ? VIR_DOMAIN_DEVICE_MODIFY_FORCE : 0);
	_cleanup_(buf_free) struct buf xml = { 0 };

	domain_edit_find(live, DISK, target, &xml);
	return virDomainUpdateDeviceFlags(domain, buf_str(&xml), flags) == 0;
}

bool drives_eject_gone(virConnectPtr conn, const Wire__AgentRequest *request, struct outcome *ret)
{
	_cleanup_(domain_prerequisites_free) struct prerequisites list = { 0 };
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	_cleanup_(domain_edit_freep) struct hardware *live = NULL;

	/* If the guest is gone or cannot be asked, the move itself finds that out. */
	if (connection_domain(conn, request->domain->uuid, &domain) == 0)
		live = drives_read_live(domain);
	if (live)
		domain_prerequisites(live, &list);
	for (size_t i = 0; i < list.n; i++) {
		const struct prerequisite *item = &list.items[i];

		if (!drives_image_is_gone(item, request))
			continue;
		domain_medium_set_aside(live, item->target);
		/* The note comes first: without it the empty drive would get on record. */
		if (drives_store_notes(domain, live) &&
		    drives_store_drive(domain, live, item->target, true))
			continue;
		outcome_set(ret, OUTCOME_REFUSED,
			    "the CD image %.200s is missing, and cannot be ejected from drive %s: "
			    "%s",
			    item->name, item->target, connection_error());
		return false;
	}
	return true;
}

char *drives_xml_as_defined(virDomainPtr domain, unsigned flags)
{
	_cleanup_(freep) char *xml = virDomainGetXMLDesc(domain, flags);

	return xml ? domain_medium_put_back(xml) ?: steal_ptr(xml) : NULL;
}

static const Wire__Disk *drives_find(const Wire__Essence *essence, const char *target)
{
	for (size_t i = 0; i < essence->n_disks; i++)
		if (essence->disks[i]->cdrom && strcmp(essence->disks[i]->target, target) == 0)
			return essence->disks[i];
	return NULL;
}

void drives_tell_emptied(virDomainPtr domain, const char *xml, Wire__DomainNews *news)
{
	_cleanup_(domain_edit_freep) struct hardware *live = NULL;
	_cleanup_(wire_freep) Wire__Essence *is = NULL;
	char why[DOMAIN_WHY_SIZE];

	if (!strstr(xml, MEDIUM_NAMESPACE) ||
	    domain_essence_read(xml, strlen(xml), NULL, &is, why, sizeof(why)) < 0)
		return;
	news->emptied = mem_new_array(Wire__Disk *, is->n_disks);
	for (size_t i = 0; i < is->n_disks; i++) {
		const Wire__Disk *defined = drives_find(news->live, is->disks[i]->target);

		if (defined && *defined->source && !*is->disks[i]->source)
			news->emptied[news->n_emptied++] = wire_dup(&defined->base);
	}
	/* Another tool has inserted a medium: when it ejects that, the old one must not return. */
	live = drives_read(xml);
	if (live && domain_medium_forget_stale(live))
		drives_store_notes(domain, live);
}

static bool drives_is_forced(const Wire__DomChange *change)
{
	for (size_t i = 0; i < change->n_settings; i++)
		if (strcmp(change->settings[i]->key, "force") == 0)
			return true;
	return false;
}

bool drives_change(virConnectPtr conn, const Wire__AgentRequest *request, const Wire__Disk *wanted,
		   struct outcome *ret)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	_cleanup_(domain_edit_freep) struct hardware *live = NULL;

	if (connection_domain(conn, request->domain->uuid, &domain) == 0)
		live = drives_read_live(domain);
	if (!live || !domain_medium_set(live, wanted->target, wanted->source))
		return false;
	outcome_set(ret, OUTCOME_OK, "%s", "");
	if (drives_store_drive(domain, live, wanted->target, drives_is_forced(request->change)) &&
	    (!domain_medium_forget(live, wanted->target) || drives_store_notes(domain, live)))
		return true;
	if (strstr(connection_error(), "tray"))
		outcome_set(ret, OUTCOME_FAILED,
			    "the guest has locked the tray of drive %s: unmount the CD in the "
			    "guest, or use clusterctl vm cd %s %s with --force", wanted->target,
			    *wanted->source ? "insert" : "eject", request->domain->name);
	else
		outcome_set(ret, OUTCOME_FAILED, "the medium in drive %s cannot be changed: %s",
			    wanted->target, connection_error());
	return true;
}
