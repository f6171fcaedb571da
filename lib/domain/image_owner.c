/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/image_owner.h"

#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/device/disk_image.h"
#include "domain/edit_private.h"
#include "domain/hardware_read.h"
#include "domain/metadata.h"
#include "domain/xml_tree.h"

#define LABEL "seclabel"

static bool is_variables(const char *target)
{
	return strcmp(target, DOMAIN_VARIABLES_TARGET) == 0;
}

static xmlNode *variables_of(const xmlNode *domain)
{
	return dom_child(dom_child(domain, "os"), "nvram");
}

/* Only a <source> takes a label, so the short form, <nvram>PATH</nvram>, is spelled out. */
static void variables_spell_out(xmlNode *domain)
{
	xmlNode *nvram = variables_of(domain);
	_cleanup_(freep) char *path = mem_strdup(hardware_read_nvram(domain));

	if (!path || !*path || dom_child(nvram, "source"))
		return;
	while (nvram->children)
		dom_drop(nvram->children);
	dom_set_attr(nvram, "type", "file");
	dom_set_attr(dom_add_first(nvram, "source"), "file", path);
}

static void variables_shorten(xmlNode *domain)
{
	xmlNode *nvram = variables_of(domain), *source = dom_child(nvram, "source");
	_cleanup_(freep) char *path = mem_strdup(dom_attr(source, "file"));

	if (!path || dom_element(source))
		return;
	dom_drop(source);
	dom_drop_attr(nvram, "type");
	dom_set_text(nvram, path);
}

static xmlNode *disk_source_by_target(const xmlNode *domain, const char *target)
{
	if (is_variables(target))
		return dom_child(variables_of(domain), "source");
	for (xmlNode *disk = dom_child(dom_child(domain, "devices"), "disk"); disk;
	     disk = dom_next(disk, "disk"))
		if (dom_attr_is(dom_child(disk, "target"), "dev", target))
			return dom_child(disk, "source");
	return NULL;
}

/* The label of a disk's source or of the domain for file ownership, not for SELinux or AppArmor. */
static xmlNode *label_of(const xmlNode *element)
{
	for (xmlNode *label = dom_child(element, LABEL); label; label = dom_next(label, LABEL))
		if (dom_attr_is(label, "model", "dac"))
			return label;
	return NULL;
}

bool image_owner_is_named(const xmlNode *domain, const char *target)
{
	const xmlNode *of_all = label_of(domain);

	return label_of(disk_source_by_target(domain, target)) ||
	       (dom_child(of_all, "label") && !dom_attr_is(of_all, "type", "dynamic")) ||
	       dom_child(of_all, "baselabel") || dom_attr_is(of_all, "relabel", "no") ||
	       dom_attr_is(of_all, "type", "none");
}

void image_owner_label(xmlNode *source)
{
	xmlNode *label;

	if (!source || label_of(source))
		return;
	label = dom_add_first(source, LABEL);
	dom_set_attr(label, "model", "dac");
	dom_set_attr(label, "relabel", "no");
}

void image_owner_keep(xmlNode *domain, xmlNode *mark, const char *const *targets, size_t n)
{
	_cleanup_(buf_free) struct buf kept = { 0 };

	for (size_t i = 0; i < n; i++) {
		xmlNode *source;

		if (image_owner_is_named(domain, targets[i]))
			continue;
		if (is_variables(targets[i]))
			variables_spell_out(domain);
		source = disk_source_by_target(domain, targets[i]);
		if (!source)
			continue;
		image_owner_label(source);
		buf_printf(&kept, "%s%s", kept.len ? " " : "", targets[i]);
	}
	if (kept.len)
		dom_set_attr(mark, "owner", buf_str(&kept));
}

void image_owner_take_back(xmlNode *domain, const xmlNode *mark)
{
	const char *kept = dom_attr(mark, "owner");
	_cleanup_(freep) char *copy = kept ? mem_strdup(kept) : NULL;
	char *rest = copy, *target;

	while ((target = strsep(&rest, " "))) {
		xmlNode *label = label_of(disk_source_by_target(domain, target));

		if (label && dom_attr_is(label, "relabel", "no"))
			dom_drop(label);
		if (is_variables(target))
			variables_shorten(domain);
	}
}

static xmlNode *later_list_of(const xmlNode *domain)
{
	for (xmlNode *at = dom_element(dom_child(domain, "metadata")); at;
	     at = dom_element_next(at))
		if (at->ns && xmlStrEqual(at->ns->href, BAD_CAST DISK_OWNER_NAMESPACE))
			return at;
	return NULL;
}

void image_owner_take_back_later(xmlNode *domain)
{
	xmlNode *list;

	while ((list = later_list_of(domain))) {
		image_owner_take_back(domain, list);
		dom_drop(list);
	}
}

char *domain_disk_owner_list(const struct hardware *live, const char *target)
{
	const char *before = dom_attr(later_list_of(live->root), "owner");
	_cleanup_(freep) char *copy = mem_strdup(before ? before : "");
	_cleanup_(buf_free) struct buf targets = { 0 };
	char *rest = copy, *word;

	while ((word = strsep(&rest, " ")))
		if (*word && strcmp(word, target) != 0)
			buf_printf(&targets, "%s ", word);
	return mem_printf("<images owner='%s%s'/>", buf_str(&targets), target);
}

void domain_disk_keep_owner(struct hardware *hardware, const char *target)
{
	image_owner_label(disk_source_by_target(hardware->root, target));
}
