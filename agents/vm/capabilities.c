/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/capabilities.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <libxml/parser.h>
#include <libxml/xpath.h>

#include "agents/vm/cpu_xml.h"
#include "agents/vm/vm.h"
#include "base/mem.h"
#include "base/text.h"
#include "migrate/cpu_features.h"
#include "wire/limits.h"
#include "wire/message.h"

struct capabilities {
	struct cpu_model cpu;
	char *features, *basic; /* of it; "" = not known */
	char *models, *known, *machines;
	char *emulator, *host_uuid;
	uint32_t max_vcpus, address_bits;
	bool kvm, uefi;
};

/* ---------------------------------------------------------------- XML */

static xmlDocPtr capabilities_parse_xml(const char *xml)
{
	return xmlReadMemory(xml, (int)strlen(xml), NULL, NULL,
			     XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
}

/* Calls once for each node that is found. */
static void xpath_for_each(xmlDocPtr doc, const char *path,
			   void (*call)(xmlNodePtr node, void *context), void *context)
{
	xmlXPathContextPtr xpath = doc ? xmlXPathNewContext(doc) : NULL;
	xmlXPathObjectPtr found =
		xpath ? xmlXPathEvalExpression((const xmlChar *)path, xpath) : NULL;

	for (int i = 0; found && found->nodesetval && i < found->nodesetval->nodeNr; i++)
		call(found->nodesetval->nodeTab[i], context);
	xmlXPathFreeObject(found);
	xmlXPathFreeContext(xpath);
}

static void node_copy_text(xmlNodePtr node, void *context)
{
	char **text = context;
	xmlChar *content = xmlNodeGetContent(node);

	free(*text);
	*text = mem_strdup(content ? (const char *)content : "");
	xmlFree(content);
}

static void take_max(xmlNodePtr node, void *context)
{
	_cleanup_(freep) char *text = NULL;
	uint32_t *most = context;
	uint64_t number;

	node_copy_text(node, &text);
	if (text_parse_uint(text, 0, UINT32_MAX, &number) == 0 && number > *most)
		*most = (uint32_t)number;
}

struct names {
	char **names;
	size_t n;
};

static void take_name(xmlNodePtr node, void *context)
{
	struct names *names = context;
	char *name = NULL;

	node_copy_text(node, &name);
	if (!text_valid_name(name, WIRE_NAME_MAX)) {
		free(name);
		return;
	}
	names->names = mem_resize(names->names, names->n + 1, sizeof(char *));
	names->names[names->n++] = name;
}

/* A set that is too long to report is left out as a whole. */
static char *names_at(xmlDocPtr doc, const char *path)
{
	struct names names = { 0 };
	char *set;

	xpath_for_each(doc, path, take_name, &names);
	set = cpu_set((const char *const *)names.names, names.n);
	while (names.n > 0)
		free(names.names[--names.n]);
	free(names.names);
	if (strlen(set) > WIRE_SET_MAX)
		*set = '\0';
	return set;
}

static void take_presence(xmlNodePtr node, void *context)
{
	*(bool *)context = true;
}

static void take_cpu(xmlNodePtr node, void *context)
{
	cpu_xml_free(context);
	cpu_xml_read(node, context);
}

/* ---------------------------------------------------------------- of the node */

static char *models_of(xmlDocPtr doc, const char *vendor)
{
	_cleanup_(freep) char *path = mem_printf(
		"/domainCapabilities/cpu/mode[@name='custom']/model[@usable='yes' and "
		"(not(@vendor) or @vendor='unknown' or @vendor='%s')]", vendor);

	return names_at(doc, path);
}

struct capabilities *capabilities_parse(const char *domain, const char *host, bool kvm)
{
	struct capabilities *capabilities;
	xmlDocPtr doc = capabilities_parse_xml(domain);

	if (!doc)
		return NULL;
	capabilities = mem_new(struct capabilities);
	*capabilities = (struct capabilities){
		.cpu = { mem_strdup(""), mem_strdup(""), mem_strdup(""), mem_strdup("") },
		.features = mem_strdup(""),
		.basic = mem_strdup(""),
		.emulator = mem_strdup(""),
		.host_uuid = mem_strdup(""),
		.kvm = kvm,
	};
	xpath_for_each(doc, "/domainCapabilities/cpu/mode[@name='host-model']", take_cpu,
		       &capabilities->cpu);
	xpath_for_each(doc, "/domainCapabilities/path", node_copy_text, &capabilities->emulator);
	xpath_for_each(doc, "/domainCapabilities/os/enum[@name='firmware']/value[text()='efi']",
		       take_presence, &capabilities->uefi);
	capabilities->models = models_of(doc, capabilities->cpu.vendor);
	capabilities->known = names_at(
		doc, "/domainCapabilities/cpu/mode[@name='custom']/model/text()");
	xmlFreeDoc(doc);
	doc = capabilities_parse_xml(host);
	xpath_for_each(doc, "/capabilities/guest/arch//machine/@maxCpus", take_max,
		       &capabilities->max_vcpus);
	xpath_for_each(doc, "/capabilities/host/uuid", node_copy_text, &capabilities->host_uuid);
	/* libvirt from 8.7 on, which can also give them. An emulated processor has its own. */
	if (kvm)
		xpath_for_each(doc, "/capabilities/host/cpu/maxphysaddr/@bits", take_max,
			       &capabilities->address_bits);
	capabilities->machines = names_at(
		doc, "/capabilities/guest/arch//machine/text() | "
		     "/capabilities/guest/arch//machine/@canonical");
	xmlFreeDoc(doc);
	return capabilities;
}

void capabilities_free(struct capabilities *capabilities)
{
	if (!capabilities)
		return;
	cpu_xml_free(&capabilities->cpu);
	free(capabilities->features);
	free(capabilities->basic);
	free(capabilities->models);
	free(capabilities->known);
	free(capabilities->machines);
	free(capabilities->emulator);
	free(capabilities->host_uuid);
	free(capabilities);
}

static void read_features(struct capabilities *capabilities, virConnectPtr conn)
{
	char *basic = *capabilities->cpu.model
			      ? cpu_xml_basic(conn, capabilities->kvm ? "kvm" : "qemu",
					      capabilities->cpu.model)
			      : NULL;

	if (!basic)
		return;
	free(capabilities->basic);
	free(capabilities->features);
	capabilities->basic = basic;
	capabilities->features = cpu_xml_features(&capabilities->cpu, basic);
}

/* The features that this QEMU can really give to a guest here, with KVM if there is any. */
struct capabilities *capabilities_read(virConnectPtr conn)
{
	static const char *const types[] = { "kvm", "qemu" };
	_cleanup_(freep) char *host = virConnectGetCapabilities(conn);
	struct capabilities *capabilities = NULL;

	for (size_t i = 0; i < ARRAY_SIZE(types) && !capabilities; i++) {
		_cleanup_(freep) char *xml =
			virConnectGetDomainCapabilities(conn, NULL, NULL, NULL, types[i], 0);

		if (xml)
			capabilities = capabilities_parse(xml, host ? host : "", i == 0);
	}
	if (capabilities)
		read_features(capabilities, conn);
	return capabilities;
}

void capabilities_tell(const struct capabilities *capabilities, Wire__NodeFacts *facts)
{
	bool fits = strlen(capabilities->features) <= WIRE_SET_MAX &&
		    strlen(capabilities->basic) <= WIRE_SET_MAX;

	vm_set_text(&facts->cpu_vendor, capabilities->cpu.vendor);
	vm_set_text(&facts->cpu_model, capabilities->cpu.model);
	vm_set_text(&facts->emulator, capabilities->emulator);
	vm_set_text(&facts->host_uuid, capabilities->host_uuid);
	wire_set(&facts->cpu_features, fits ? capabilities->features : "");
	wire_set(&facts->cpu_basic, fits ? capabilities->basic : "");
	wire_set(&facts->cpu_models, capabilities->models);
	wire_set(&facts->cpu_known, capabilities->known);
	wire_set(&facts->machines, capabilities->machines);
	facts->kvm = capabilities->kvm;
	facts->uefi = capabilities->uefi;
	facts->max_vcpus = capabilities->max_vcpus;
	facts->address_bits = capabilities->address_bits;
}

/* ---------------------------------------------------------------- of a guest */

Wire__Needs *capabilities_needs(virConnectPtr conn, const char *live_xml)
{
	xmlDocPtr doc = capabilities_parse_xml(live_xml);
	struct cpu_model cpu = { 0 };
	_cleanup_(freep) char *virt_type = NULL, *machine = NULL, *basic = NULL, *all = NULL,
			 *features = NULL;
	uint32_t address_bits = 0;
	bool has_rate = false;
	Wire__Needs *needs = NULL;

	xpath_for_each(doc, "/domain/@type", node_copy_text, &virt_type);
	xpath_for_each(doc, "/domain/os/type/@machine", node_copy_text, &machine);
	xpath_for_each(doc, "/domain/cpu", take_cpu, &cpu);
	xpath_for_each(doc, "/domain/clock/timer[@name='tsc']/@frequency", take_presence,
		       &has_rate);
	xpath_for_each(doc, "/domain/cpu/maxphysaddr/@bits", take_max, &address_bits);
	xmlFreeDoc(doc);
	if (virt_type && machine && cpu.model && *cpu.model)
		basic = cpu_xml_basic(conn, virt_type, cpu.model);
	if (basic) {
		all = cpu_xml_features(&cpu, basic);
		/* A clock that was given its rate counts at that everywhere. */
		features = cpu_set_minus(all, has_rate ? CPU_TIE : "");
		needs = wire_new(&wire__needs__descriptor);
		vm_set_text(&needs->cpu_vendor, cpu.vendor);
		vm_set_text(&needs->cpu_model, cpu.model);
		vm_set_text(&needs->machine, machine);
		needs->address_bits = address_bits;
		wire_set(&needs->cpu_features, strlen(features) <= WIRE_SET_MAX ? features : "");
	}
	cpu_xml_free(&cpu);
	return needs;
}
