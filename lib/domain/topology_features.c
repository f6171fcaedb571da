/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/topology_features.h"

#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/xml_tree.h"

/* libvirt's own limit for a definition in a message. */
enum { RUNNING_XML_MAX = 4 << 20 };

static bool has_several_in_socket(const xmlNode *cpu)
{
	static const char *const levels[] = { "dies", "clusters", "cores", "threads" };

	for (size_t i = 0; i < ARRAY_SIZE(levels); i++)
		if (strcmp(dom_of(cpu, "topology", levels[i]) ?: "1", "1") != 0)
			return true;
	return false;
}

/* Under KVM a guest has the vendor of its node, and an emulated guest has that of its model. */
static bool guest_is_intel(const xmlNode *domain, const xmlNode *cpu, bool node_is_intel)
{
	static const char *const others[] = { "qemu64", "athlon", "phenom",
					      "Opteron", "EPYC", "Dhyana" };
	const char *vendor_id = dom_of(cpu, "model", "vendor_id");
	const char *model = dom_text(dom_child(cpu, "model"));

	if (vendor_id)
		return strcmp(vendor_id, "GenuineIntel") == 0;
	if (dom_attr_is(domain, "type", "kvm"))
		return node_is_intel;
	for (size_t i = 0; i < ARRAY_SIZE(others); i++)
		if (strncmp(model, others[i], strlen(others[i])) == 0)
			return false;
	return true;
}

static xmlNode *feature_named(const xmlNode *cpu, const char *name)
{
	xmlNode *feature = dom_child(cpu, "feature");

	while (feature && !dom_attr_is(feature, "name", name))
		feature = dom_next(feature, "feature");
	return feature;
}

/* is_reported: whatever the record says. is_possible: if the record requires it. */
static bool fit_feature(xmlNode *cpu, const char *name, bool is_reported, bool is_possible)
{
	xmlNode *feature = feature_named(cpu, name);
	bool is_required = dom_attr_is(feature, "policy", "require") ||
			   dom_attr_is(feature, "policy", "force");

	if (is_required == (is_reported || (is_required && is_possible)))
		return false;
	if (is_required) {
		dom_drop(feature);
		return true;
	}
	feature = feature ?: dom_add_after(dom_child(cpu, "model"), "feature");
	dom_set_attr(feature, "policy", "require");
	dom_set_attr(feature, "name", name);
	return true;
}

bool topology_features_fit(const xmlNode *domain, xmlNode *cpu, struct topology_target target)
{
	bool reports = target.reports && has_several_in_socket(cpu), has_changed;

	/* libvirt compares only a CPU that has a model. */
	if (!dom_attr_is(cpu, "check", "full") || !*dom_text(dom_child(cpu, "model")))
		return false;
	has_changed = fit_feature(cpu, "ht", reports, target.reports);
	has_changed |= fit_feature(cpu, "cmp_legacy",
				   reports && !guest_is_intel(domain, cpu, target.is_intel),
				   target.offers_legacy);
	return has_changed;
}

static xmlNode *read_root(const char *xml, xmlDoc **ret_doc)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	if (dom_read_any(xml, strlen(xml), RUNNING_XML_MAX, ret_doc, &why) < 0)
		return NULL;
	return xmlDocGetRootElement(*ret_doc);
}

bool topology_features_are_fit(const char *live_xml, struct topology_target target)
{
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	const xmlNode *domain = read_root(live_xml, &doc);

	return !topology_features_fit(domain, dom_child(domain, "cpu"), target);
}

void topology_features_fit_start(struct buf *xml, struct topology_target target)
{
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	xmlNode *domain = read_root(buf_str(xml), &doc);

	if (!topology_features_fit(domain, dom_child(domain, "cpu"), target))
		return;
	buf_reset(xml);
	dom_write(domain, xml);
}

char *topology_features_fit_cookie(const char *saved_xml, const char *cookie,
				   struct topology_target target)
{
	_cleanup_(dom_freep) xmlDoc *domain_doc = NULL, *cookie_doc = NULL;
	_cleanup_(buf_free) struct buf text = { 0 };
	const xmlNode *domain = read_root(saved_xml, &domain_doc);
	xmlNode *root = read_root(cookie, &cookie_doc), *cpu = dom_child(root, "cpu");

	if (!root || !dom_is(root, "cookie") || !dom_child(domain, "cpu"))
		return NULL;
	/* libvirt 9 leaves the CPU out if QEMU has given exactly what the definition asks for. */
	cpu = cpu ?: dom_copy_into(root, dom_child(domain, "cpu"));
	if (!topology_features_fit(domain, cpu, target))
		return NULL;
	dom_write(root, &text);
	return mem_strdup(buf_str(&text));
}
