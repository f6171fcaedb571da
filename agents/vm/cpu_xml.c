/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/cpu_xml.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include <libxml/parser.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "migrate/cpu_features.h"
#include "wire/limits.h"

void cpu_xml_free(struct cpu_model *processor)
{
	free(processor->vendor);
	free(processor->model);
	free(processor->require);
	free(processor->disable);
	*processor = (struct cpu_model){ 0 };
}

static xmlNodePtr cpu_xml_child(xmlNodePtr parent, const char *name)
{
	xmlNodePtr node = parent->children;

	while (node && !xmlStrEqual(node->name, (const xmlChar *)name))
		node = node->next;
	return node;
}

static char *cpu_xml_text(xmlNodePtr node)
{
	xmlChar *text = node ? xmlNodeGetContent(node) : NULL;
	char *copy = mem_strdup(text ? (const char *)text : "");

	xmlFree(text);
	return copy;
}

static bool is_policy(xmlNodePtr feature, const char *const *policies)
{
	xmlChar *policy = xmlGetProp(feature, (const xmlChar *)"policy");
	bool is = false;

	for (; *policies && !is; policies++)
		is = xmlStrEqual(policy, (const xmlChar *)*policies);
	xmlFree(policy);
	return is;
}

/*
 * Features that begin with vmx- describe nested virtualization. There are about a hundred, and vmx
 * alone shows whether it works.
 */
static char *features_of(xmlNodePtr element, const char *const *policies)
{
	char **names = NULL, *set;
	size_t n = 0;

	for (xmlNodePtr node = element->children; node; node = node->next) {
		xmlChar *name;

		if (!xmlStrEqual(node->name, (const xmlChar *)"feature") ||
		    !is_policy(node, policies))
			continue;
		name = xmlGetProp(node, (const xmlChar *)"name");
		if (name && text_valid_name((const char *)name, WIRE_NAME_MAX) &&
		    strncmp((const char *)name, "vmx-", 4) != 0) {
			names = mem_resize(names, n + 1, sizeof(*names));
			names[n++] = mem_strdup((const char *)name);
		}
		xmlFree(name);
	}
	set = cpu_set((const char *const *)names, n);
	while (n > 0)
		free(names[--n]);
	free(names);
	return set;
}

static const char *const there[] = { "require", "force", NULL };
static const char *const not_there[] = { "disable", "forbid", NULL };
static const char *const told[] = { "require", "force", "disable", "forbid", NULL };

void cpu_xml_read(xmlNodePtr element, struct cpu_model *ret)
{
	*ret = (struct cpu_model){
		.vendor = cpu_xml_text(cpu_xml_child(element, "vendor")),
		.model = cpu_xml_text(cpu_xml_child(element, "model")),
		.require = features_of(element, there),
		.disable = features_of(element, not_there),
	};
}

/* Expanded, a model is listed with all its features: those that this node lacks as disabled. */
char *cpu_xml_basic(virConnectPtr conn, const char *virt_type, const char *model)
{
	_cleanup_(freep) char *cpu = mem_printf(
		"<cpu mode='custom' match='exact'><model>%s</model></cpu>", model);
	const char *cpus[] = { cpu };
	_cleanup_(freep) char *xml = virConnectBaselineHypervisorCPU(
		conn, NULL, NULL, NULL, virt_type, cpus, 1,
		VIR_CONNECT_BASELINE_CPU_EXPAND_FEATURES);
	xmlDocPtr doc = xml ? xmlReadMemory(xml, (int)strlen(xml), NULL, NULL,
					    XML_PARSE_NONET | XML_PARSE_NOERROR |
						    XML_PARSE_NOWARNING)
			    : NULL;
	char *basic = doc ? features_of(xmlDocGetRootElement(doc), told) : NULL;

	xmlFreeDoc(doc);
	return basic;
}

char *cpu_xml_features(const struct cpu_model *processor, const char *basic)
{
	_cleanup_(freep) char *all = cpu_set_or(basic, processor->require);

	return cpu_set_minus(all, processor->disable);
}
