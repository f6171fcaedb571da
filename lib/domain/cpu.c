/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/cpu.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/xml_tree.h"

#define GIVEN "given"

const char *cpu_defined(const xmlNode *domain)
{
	const xmlNode *cpu = dom_child(domain, "cpu");
	const char *mode = dom_attr(cpu, "mode");

	if (!mode || strcmp(mode, "custom") == 0)
		return dom_text(dom_child(cpu, "model"));
	/* Tools write the mode without being asked; features are named only on purpose. */
	return dom_child(cpu, "feature") ? mode : "";
}

/* In front of what is there: the last one is called first. */
static void add_features(xmlNode *cpu, const char *set, const char *policy)
{
	_cleanup_(freep) char *copy = mem_strdup(set);
	char *rest = copy, *name;

	while ((name = strsep(&rest, " "))) {
		xmlNode *feature;

		if (!*name)
			continue;
		feature = dom_add_first(cpu, "feature");
		dom_set_attr(feature, "policy", policy);
		dom_set_attr(feature, "name", name);
	}
}

/* libvirt takes qemu-system-i386 for it, unless another emulator is named. */
static bool is_emulated_i686(const xmlNode *domain)
{
	const char *emulator = dom_text(dom_child(dom_child(domain, "devices"), "emulator"));

	return dom_attr_is(domain, "type", "qemu") &&
	       dom_attr_is(dom_child(dom_child(domain, "os"), "type"), "arch", "i686") &&
	       (!*emulator || strstr(emulator, "i386"));
}

/* That emulator lacks these, and libvirt starts no model that has them. */
static void disable_64_bits(xmlNode *cpu)
{
	xmlNode *next;

	for (xmlNode *at = dom_child(cpu, "feature"); at; at = next) {
		next = dom_next(at, "feature");
		if (dom_attr_is(at, "name", "lm") || dom_attr_is(at, "name", "syscall"))
			dom_drop(at);
	}
	add_features(cpu, "lm syscall", "disable");
}

static void name_model(xmlNode *cpu, const Wire__CpuGiven *given)
{
	xmlNode *model;

	dom_set_attr(cpu, "mode", "custom");
	dom_set_attr(cpu, "match", "exact");
	add_features(cpu, given->disable, "disable");
	add_features(cpu, given->require, "require");
	if (*given->vendor)
		dom_set_text(dom_add_first(cpu, "vendor"), given->vendor);
	model = dom_add_first(cpu, "model");
	dom_set_attr(model, "fallback", "forbid");
	dom_set_text(model, given->model);
}

static void copy_layout(xmlNode *cpu, const xmlNode *defined)
{
	static const char *const names[] = { "topology", "cache", "maxphysaddr", "numa" };

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		const xmlNode *child = dom_child(defined, names[i]);

		/* The node's own caches and addresses go only with the node's own processor. */
		if (child && !dom_attr_is(child, "mode", "passthrough"))
			dom_copy_into(cpu, child);
	}
}

static void name_addresses(xmlNode *cpu, uint32_t bits)
{
	char number[16];
	xmlNode *addresses;

	if (!bits || dom_child(cpu, "maxphysaddr"))
		return;
	snprintf(number, sizeof(number), "%" PRIu32, bits);
	addresses = dom_add_first(cpu, "maxphysaddr");
	dom_set_attr(addresses, "mode", "emulate");
	dom_set_attr(addresses, "bits", number);
}

void cpu_give(xmlNode *domain, xmlNode *mark, const Wire__CpuGiven *given)
{
	xmlNode *defined = dom_child(domain, "cpu");
	xmlNode *cpu = dom_add_after(defined ? defined : mark->parent, "cpu");

	/* libvirt refuses to start what this node cannot give, rather than to leave it out. */
	dom_set_attr(cpu, "check", "partial");
	if (given->host)
		dom_set_attr(cpu, "mode", "host-model");
	copy_layout(cpu, defined);
	name_addresses(cpu, given->address_bits);
	if (!given->host)
		name_model(cpu, given);
	if (!given->host && is_emulated_i686(domain))
		disable_64_bits(cpu);
	dom_set_attr(mark, "cpu", GIVEN);
	if (!defined)
		return;
	dom_copy_into(mark, defined);
	dom_drop(defined);
}

void cpu_take_back(xmlNode *domain, const xmlNode *mark)
{
	const xmlNode *defined = dom_child(mark, "cpu");
	xmlNode *cpu = dom_child(domain, "cpu");

	if (!dom_attr_is(mark, "cpu", GIVEN) || !cpu)
		return;
	if (defined)
		dom_copy_after(cpu, defined);
	dom_drop(cpu);
}
