/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/metadata.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "domain/canonical.h"
#include "domain/cpu.h"
#include "domain/disk_policy.h"
#include "domain/hardware_read.h"
#include "domain/image_owner.h"
#include "domain/lifecycle.h"
#include "domain/screen.h"
#include "domain/xml_tree.h"
#include "wire/limits.h"

static bool is_mark(const xmlNode *node)
{
	return node->type == XML_ELEMENT_NODE && node->ns && node->ns->href &&
	       strcmp((const char *)node->ns->href, DOMAIN_METADATA_NAMESPACE) == 0 &&
	       strcmp((const char *)node->name, "vm") == 0;
}

static int mark_read_number(const xmlNode *mark, const char *name, uint64_t *ret)
{
	const char *text = dom_attr(mark, name);

	if (!text || text_parse_uint(text, 0, UINT64_MAX, ret) < 0)
		return -EBADMSG;
	return 0;
}

static int read_mark(const xmlNode *mark, struct domain_mark *ret)
{
	if (mark_read_number(mark, "id", &ret->vm) < 0 ||
	    mark_read_number(mark, "generation", &ret->generation) < 0)
		return -EBADMSG;
	return 0;
}

/* ret_found NULL: there is none. Two marks are as good as none: it is unknown which one holds. */
static int find_mark(const xmlNode *domain, xmlNode **ret_found)
{
	xmlNode *found = NULL;

	for (xmlNode *node = dom_element(dom_child(domain, "metadata")); node;
	     node = dom_element_next(node)) {
		if (is_mark(node) && found)
			return -EBADMSG;
		if (is_mark(node))
			found = node;
	}
	*ret_found = found;
	return 0;
}

int domain_metadata(const char *xml, size_t size, struct domain_mark *ret)
{
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	struct domain_mark mark = { 0 };
	const xmlNode *root;
	xmlNode *found;
	int r;

	r = dom_read(xml, size, DOMAIN_HOOK_MAX, &doc, &why);
	if (r < 0)
		return r;
	root = xmlDocGetRootElement(doc);
	r = find_mark(root, &found);
	if (r == 0)
		r = found ? read_mark(found, &mark) : -ENOENT;
	if (r < 0)
		return r;
	/* Too long to be one: leave it out. */
	if (text_copy(mark.uuid, sizeof(mark.uuid), dom_text(dom_child(root, "uuid"))) < 0)
		mark.uuid[0] = 0;
	*ret = mark;
	return 0;
}

int domain_mark_read(const char *element, struct domain_mark *ret)
{
	_cleanup_(freep) char *xml = mem_printf("<domain>%s</domain>", element);
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	struct domain_mark mark = { 0 };
	const xmlNode *found;
	int r = dom_read(xml, strlen(xml), DOMAIN_HOOK_MAX, &doc, &why);

	if (r < 0)
		return r;
	found = dom_child(xmlDocGetRootElement(doc), "vm");
	if (!found || dom_next(found, "vm") || read_mark(found, &mark) < 0)
		return -EBADMSG;
	*ret = mark;
	return 0;
}

/* libvirt prints it behind the descriptions; anywhere will do. */
static xmlNode *metadata_element(xmlNode *domain)
{
	xmlNode *metadata = dom_child(domain, "metadata");
	xmlNode *before = dom_child(domain, "uuid");

	if (metadata)
		return metadata;
	if (!before)
		before = dom_child(domain, "name");
	return before ? dom_add_after(before, "metadata") : dom_add_first(domain, "metadata");
}

static xmlNode *metadata_add_mark(xmlNode *domain, uint64_t vm, uint64_t generation)
{
	xmlNode *mark = dom_add_first(metadata_element(domain), "vm");
	char number[24];

	dom_set_namespace(mark, DOMAIN_METADATA_PREFIX, DOMAIN_METADATA_NAMESPACE);
	snprintf(number, sizeof(number), "%" PRIu64, vm);
	dom_set_attr(mark, "id", number);
	snprintf(number, sizeof(number), "%" PRIu64, generation);
	dom_set_attr(mark, "generation", number);
	return mark;
}

static void set_name(xmlNode *domain, const char *name)
{
	xmlNode *element = dom_child(domain, "name");

	if (!element)
		element = dom_add_first(domain, "name");
	dom_set_text(element, name);
}

/* Read back, a version is what its name stands for (domain/hardware_read.h). */
static void set_machine(xmlNode *domain, const char *machine)
{
	xmlNode *type = dom_child(dom_child(domain, "os"), "type");

	if (type)
		dom_set_attr(type, "machine", machine);
}

/*
 * Every q35 has this watchdog. libvirt from 9.1 on writes it into the definition, by which it gets
 * on record; the libvirt of Debian 12 does not know it, and would refuse the start.
 */
static void drop_implied_watchdog(xmlNode *root)
{
	for (xmlNode *at = dom_child(dom_child(root, "devices"), "watchdog"); at;
	     at = dom_next(at, "watchdog"))
		if (dom_attr_is(at, "model", "itco") &&
		    (!dom_attr(at, "action") || dom_attr_is(at, "action", "reset"))) {
			dom_drop(at);
			return;
		}
}

int domain_for_start(const char *xml, size_t size, uint64_t vm, uint64_t generation,
		     const char *name, const Wire__CpuGiven *cpu, struct buf *out)
{
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	_cleanup_(buf_free) struct buf text = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };
	xmlNode *root, *mark;
	int r;

	r = dom_read(xml, size, WIRE_XML_MAX, &doc, &why);
	if (r < 0)
		return r;
	root = xmlDocGetRootElement(doc);
	canonical_clean(root);
	canonical_settle_firmware(root);
	lifecycle_for_start(root);
	drop_implied_watchdog(root);
	if (generation)
		screen_close_ports(root);
	if (name)
		set_name(root, name);
	mark = metadata_add_mark(root, vm, generation);
	if (cpu && (cpu->host || *cpu->model))
		cpu_give(root, mark, cpu);
	if (cpu && *cpu->machine)
		set_machine(root, cpu->machine);
	disk_policy_io(root);
	dom_write(root, &text);
	if (text.len > WIRE_XML_MAX)
		return -EMSGSIZE;
	buf_append(out, text.data, text.len);
	return 0;
}

char *domain_variables_path(const char *xml, size_t size)
{
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	const char *path;

	if (dom_read(xml, size, DOMAIN_HOOK_MAX, &doc, &why) < 0)
		return NULL;
	path = hardware_read_nvram(xmlDocGetRootElement(doc));
	return path && *path == '/' ? mem_strdup(path) : NULL;
}

bool domain_has_variables(const char *xml, size_t size)
{
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };

	return dom_read(xml, size, DOMAIN_HOOK_MAX, &doc, &why) == 0 &&
	       hardware_read_nvram(xmlDocGetRootElement(doc));
}

bool domain_names_owner(const char *xml, size_t size, const char *target)
{
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };

	return dom_read(xml, size, DOMAIN_HOOK_MAX, &doc, &why) == 0 &&
	       image_owner_is_named(xmlDocGetRootElement(doc), target);
}

int domain_keep_owner(const char *xml, size_t size, const char *const *targets, size_t n,
		      struct buf *out)
{
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	xmlNode *root, *mark;
	int r;

	r = dom_read(xml, size, DOMAIN_HOOK_MAX, &doc, &why);
	if (r < 0)
		return r;
	root = xmlDocGetRootElement(doc);
	r = find_mark(root, &mark);
	if (r < 0 || !mark)
		return r < 0 ? r : -ENOENT;
	image_owner_keep(root, mark, targets, n);
	dom_write(root, out);
	return 0;
}
