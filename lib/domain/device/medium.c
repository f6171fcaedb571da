/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/device/medium.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "domain/definition.h"
#include "domain/edit_private.h"
#include "domain/hardware_read.h"

#define DISK WIRE__DOM_CHANGE__KIND__DISK

static xmlNode *medium_find_drive(const struct hardware *hardware, const char *target)
{
	xmlNode *disk = target ? edit_find_device(hardware, DISK, target) : NULL;

	return dom_attr_is(disk, "device", "cdrom") ? disk : NULL;
}

static void medium_load(xmlNode *drive, const char *path, const char *format, const char *policy)
{
	bool is_device = strncmp(path, "/dev/", strlen("/dev/")) == 0;
	xmlNode *driver = dom_child(drive, "driver"), *source;

	edit_drop_node(dom_child(drive, "source"));
	edit_drop_node(dom_child(drive, "backingStore"));
	edit_drop_node(dom_child(drive, "auth"));
	if (dom_child(drive, "target"))
		dom_drop_attr(dom_child(drive, "target"), "tray");
	dom_set_attr(drive, "type", is_device ? "block" : "file");
	if (!driver) {
		driver = dom_add_first(drive, "driver");
		dom_set_attr(driver, "name", "qemu");
	}
	dom_set_attr(driver, "type", format);
	if (!*path)
		return;
	source = dom_add_after(driver, "source");
	dom_set_attr(source, is_device ? "dev" : "file", path);
	if (policy)
		dom_set_attr(source, "startupPolicy", policy);
}

bool domain_medium_set(struct hardware *hardware, const char *target, const char *path)
{
	xmlNode *drive = medium_find_drive(hardware, target);

	if (drive)
		medium_load(drive, path, "raw", NULL);
	return drive;
}

bool domain_medium_add_drive(struct hardware *hardware, char ret_target[HARDWARE_TARGET_SIZE])
{
	const char *machine = dom_of(dom_child(hardware->root, "os"), "type", "machine");
	char family[COLLECT_FAMILY_SIZE], target[HARDWARE_TARGET_SIZE] = "sda";
	bool has_ide =
		strcmp(hardware_read_machine_family(machine ? machine : "", family), "pc") == 0;
	xmlNode *drive;

	target[0] = has_ide ? 'h' : 's';
	while (edit_find_device(hardware, DISK, target))
		if (!domain_edit_next_target(target))
			return false;
	domain_edit_add_disk(hardware, &(struct edit_disk){ .path = "", .format = "raw",
							    .target = target, .readonly = true });
	drive = edit_find_device(hardware, DISK, target);
	dom_set_attr(drive, "device", "cdrom");
	dom_set_attr(dom_child(drive, "target"), "bus", has_ide ? "ide" : "sata");
	dom_drop_attr(dom_child(drive, "driver"), "cache");
	medium_load(drive, "", "raw", NULL);
	snprintf(ret_target, HARDWARE_TARGET_SIZE, "%s", target);
	return true;
}

/* ---------------------------------------------------------------- notes */

static xmlNode *medium_notes_of(const xmlNode *domain)
{
	for (xmlNode *at = dom_element(dom_child(domain, "metadata")); at;
	     at = dom_element_next(at))
		if (at->ns && xmlStrEqual(at->ns->href, BAD_CAST MEDIUM_NAMESPACE))
			return at;
	return NULL;
}

void medium_drop_notes(xmlNode *domain)
{
	xmlNode *notes, *metadata = dom_child(domain, "metadata");

	if (!medium_notes_of(domain))
		return;
	while ((notes = medium_notes_of(domain)))
		dom_drop(notes);
	if (!dom_element(metadata))
		dom_drop(metadata);
}

bool domain_medium_forget(struct hardware *hardware, const char *target)
{
	for (xmlNode *note = dom_element(medium_notes_of(hardware->root)); note;
	     note = dom_element_next(note))
		if (dom_attr_is(note, "target", target)) {
			dom_drop(note);
			return true;
		}
	return false;
}

static void medium_copy_attr(xmlNode *note, const char *name, const char *value)
{
	if (value)
		dom_set_attr(note, name, value);
}

void domain_medium_set_aside(struct hardware *hardware, const char *target)
{
	xmlNode *drive = medium_find_drive(hardware, target), *note;
	xmlNode *notes = medium_notes_of(hardware->root);

	if (!dom_of(drive, "source", "file"))
		return;
	domain_medium_forget(hardware, target);
	if (!notes) {
		notes = dom_add_first(edit_need_child(hardware->root, "metadata"), "emptied");
		dom_set_namespace(notes, MEDIUM_PREFIX, MEDIUM_NAMESPACE);
	}
	note = dom_add_first(notes, "drive");
	dom_set_attr(note, "target", target);
	medium_copy_attr(note, "file", dom_of(drive, "source", "file"));
	medium_copy_attr(note, "format", dom_of(drive, "driver", "type"));
	medium_copy_attr(note, "policy", dom_of(drive, "source", "startupPolicy"));
	medium_load(drive, "", "raw", NULL);
}

/* The drive that a note is about: it is empty, or not emptied yet. NULL: the note is stale. */
static xmlNode *medium_noted_drive(const struct hardware *hardware, const xmlNode *note)
{
	xmlNode *drive = medium_find_drive(hardware, dom_attr(note, "target"));
	_cleanup_(buf_free) struct buf held = { 0 };

	if (!drive || !dom_attr(note, "file"))
		return NULL;
	hardware_read_disk_source(dom_child(drive, "source"), dom_attr(drive, "type") ?: "file",
				  &held);
	return !held.len || dom_attr_is(note, "file", buf_str(&held)) ? drive : NULL;
}

bool domain_medium_forget_stale(struct hardware *hardware)
{
	bool any = false;
	xmlNode *next;

	for (xmlNode *note = dom_element(medium_notes_of(hardware->root)); note; note = next) {
		next = dom_element_next(note);
		if (medium_noted_drive(hardware, note))
			continue;
		dom_drop(note);
		any = true;
	}
	return any;
}

char *domain_medium_notes(const struct hardware *hardware)
{
	static const char *const names[] = { "target", "file", "format", "policy" };
	static const char frame[] = "<emptied/>";
	const xmlNode *note = dom_element(medium_notes_of(hardware->root));
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	struct buf out = { 0 };
	int r;

	if (!note)
		return NULL;
	r = dom_read_any(frame, strlen(frame), sizeof(frame), &doc, &why);
	assert(r == 0);
	for (; note; note = dom_element_next(note)) {
		xmlNode *copy = dom_add_first(xmlDocGetRootElement(doc), "drive");

		for (size_t i = 0; i < ARRAY_SIZE(names); i++)
			medium_copy_attr(copy, names[i], dom_attr(note, names[i]));
	}
	dom_write(xmlDocGetRootElement(doc), &out);
	return buf_steal_str(&out);
}

/* NULL: it has no notes. */
static struct hardware *medium_read_noted(const char *xml)
{
	struct hardware *hardware = NULL;
	char why[DOMAIN_WHY_SIZE];

	if (strstr(xml, MEDIUM_NAMESPACE))
		domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why));
	return hardware;
}

static bool medium_has_note(const struct hardware *hardware, const char *target)
{
	for (const xmlNode *note = dom_element(medium_notes_of(hardware->root)); target && note;
	     note = dom_element_next(note))
		if (dom_attr_is(note, "target", target))
			return true;
	return false;
}

char *domain_medium_put_back(const char *xml)
{
	return domain_medium_put_back_stored(xml, xml);
}

char *domain_medium_put_back_stored(const char *xml, const char *stored)
{
	_cleanup_(domain_edit_freep) struct hardware *noted = medium_read_noted(stored);
	_cleanup_(domain_edit_freep) struct hardware *hardware =
		noted ? medium_read_noted(xml) : NULL;
	struct buf out = { 0 };

	if (!hardware)
		return NULL;
	for (const xmlNode *note = dom_element(medium_notes_of(noted->root)); note;
	     note = dom_element_next(note)) {
		xmlNode *drive = medium_noted_drive(hardware, note);

		if (drive && medium_has_note(hardware, dom_attr(note, "target")))
			medium_load(drive, dom_attr(note, "file"),
				    dom_attr(note, "format") ?: "raw", dom_attr(note, "policy"));
	}
	medium_drop_notes(hardware->root);
	domain_edit_write(hardware, &out);
	return buf_steal_str(&out);
}
