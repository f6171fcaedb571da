/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/fence/metadata.h"

#include <jansson.h>
#include <stdbool.h>
#include <string.h>

#include <libxml/parser.h>
#include <libxml/tree.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/secret_name.h"
#include "base/text.h"
#include "fence/unsafe_param.h"

enum { NAME_MAX_LEN = 63 };

#define WANTED "clusterd accepts only agents that control power, such as fence_ipmilan"

/* These agents have the metadata of power switches, but switch no power. */
static const struct {
	const char *agent, *what;
} non_power_agents[] = {
	{ "fence_aws_vpc_net", "disconnects a node from the network, but does not power it off" },
	{ "fence_crosslink", "assumes that a node is dead if it does not answer a ping" },
	{ "fence_dummy", "is only for tests, and does not control power" },
	{ "fence_evacuate", "only queries OpenStack, and does not control power" },
	{ "fence_sbd", "only leaves a message, which a hung node does not read" },
	{ "fence_skalar", "reports a machine as off if its host does not respond" },
	{ "fence_zvm", "reports a machine as off if it cannot find that machine" },
	{ "fence_zvmip", "reports a machine as off if it cannot find that machine" },
};

/* Which actions the metadata name. */
struct actions {
	bool on, off, status, reboot;
	bool automatic; /* a node must be let in again */
};

static bool xml_flag_is_set(xmlNode *node, const char *name)
{
	xmlChar *value = xmlGetProp(node, BAD_CAST name);
	bool set = value && strcmp((const char *)value, "0") != 0 &&
		   strcmp((const char *)value, "false") != 0;

	xmlFree(value);
	return set;
}

static void take_action(xmlNode *node, struct actions *actions)
{
	xmlChar *property = xmlGetProp(node, BAD_CAST "name");
	const char *name = property ? (const char *)property : "";

	actions->on |= strcmp(name, "on") == 0;
	actions->off |= strcmp(name, "off") == 0;
	actions->status |= strcmp(name, "status") == 0;
	actions->reboot |= strcmp(name, "reboot") == 0;
	actions->automatic |= strcmp(name, "on") == 0 && (xml_flag_is_set(node, "automatic") ||
							  xml_flag_is_set(node, "on_target"));
	xmlFree(property);
}

static bool is_element(const xmlNode *node, const char *name)
{
	return node->type == XML_ELEMENT_NODE && strcmp((const char *)node->name, name) == 0;
}

/* A name that no parameter can have would be read as something else in a list of lines. */
static void take_param(xmlNode *node, struct buf *params)
{
	xmlChar *name = xmlGetProp(node, BAD_CAST "name");

	if (name && text_valid_name((const char *)name, NAME_MAX_LEN))
		buf_printf(params, "%s\n", (const char *)name);
	xmlFree(name);
}

static xmlDoc *metadata_parse(const char *metadata, size_t size)
{
	return xmlReadMemory(metadata, (int)size, NULL, NULL,
			     XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
}

/* False: it is no metadata. */
static bool read_metadata(const char *metadata, size_t size, struct actions *actions,
			  struct buf *params)
{
	xmlDoc *doc = metadata_parse(metadata, size);
	xmlNode *root = doc ? xmlDocGetRootElement(doc) : NULL;
	bool found = root && is_element(root, "resource-agent");

	for (xmlNode *list = found ? root->children : NULL; list; list = list->next)
		for (xmlNode *node = list->children; node; node = node->next)
			if (is_element(list, "actions") && is_element(node, "action"))
				take_action(node, actions);
			else if (is_element(list, "parameters") && is_element(node, "parameter"))
				take_param(node, params);
	xmlFreeDoc(doc);
	return found;
}

char *fence_metadata_params(const char *metadata, size_t size)
{
	struct actions actions = { 0 };
	struct buf params = { 0 };

	if (size < FENCE_KIND_METADATA_MAX)
		read_metadata(metadata, size, &actions, &params);
	return buf_steal_str(&params);
}

static char *metadata_check_actions(const char *agent, const struct actions *actions)
{
	if (!actions->off || !actions->status)
		return mem_printf("%s cannot both power off a node and confirm that it is "
				  "off: " WANTED,
				  agent);
	if (!actions->on || !actions->reboot || actions->automatic)
		return mem_printf("%s disconnects a node from storage or the network, but does not "
				  "power it off: " WANTED, agent);
	return NULL;
}

enum fence_kind fence_metadata_kind(const char *agent, const char *metadata, size_t size,
				    char **ret_why)
{
	_cleanup_(buf_free) struct buf params = { 0 };
	struct actions actions = { 0 };
	char *why;

	for (size_t i = 0; i < ARRAY_SIZE(non_power_agents); i++)
		if (strcmp(agent, non_power_agents[i].agent) == 0) {
			*ret_why = mem_printf("%s %s: " WANTED, agent, non_power_agents[i].what);
			return FENCE_KIND_OTHER;
		}
	if (size >= FENCE_KIND_METADATA_MAX || !read_metadata(metadata, size, &actions, &params)) {
		*ret_why = mem_printf("the metadata of %s cannot be read, so it is unknown whether "
				      "it controls power", agent);
		return FENCE_KIND_UNKNOWN;
	}
	why = metadata_check_actions(agent, &actions);
	if (!why)
		return FENCE_KIND_POWER;
	*ret_why = why;
	return FENCE_KIND_OTHER;
}

bool fence_metadata_wants_order(const char *agent)
{
	return strcmp(agent, "fence_virt") == 0 || strcmp(agent, "fence_xvm") == 0;
}

/* ---------------------------------------------------------------- the form */

/* Takes the text over. */
static json_t *form_text(xmlChar *text, const char *otherwise)
{
	json_t *json = json_string(text ? (const char *)text : otherwise);

	xmlFree(text);
	return json ?: json_null();
}

static xmlNode *form_child(xmlNode *parent, const char *name)
{
	xmlNode *child = xmlFirstElementChild(parent);

	while (child && !is_element(child, name))
		child = xmlNextElementSibling(child);
	return child;
}

static json_t *form_field(xmlNode *parameter, const char *name)
{
	xmlNode *content = form_child(parameter, "content");
	json_t *choices = json_array();

	for (xmlNode *at = xmlFirstElementChild(content); at; at = xmlNextElementSibling(at))
		json_array_append_new(choices, form_text(xmlGetProp(at, BAD_CAST "value"), ""));
	return json_pack("{s:s,s:o,s:o,s:b,s:b,s:o,s:o}", "name", name, "description",
			 form_text(xmlNodeGetContent(form_child(parameter, "shortdesc")), ""),
			 "type", form_text(xmlGetProp(content, BAD_CAST "type"), "string"),
			 "required", xml_flag_is_set(parameter, "required"), "secret",
			 secret_name(name, strlen(name)), "default",
			 form_text(xmlGetProp(content, BAD_CAST "default"), NULL), "choices",
			 choices);
}

/* The cluster gives the action and the plug, and refuses the parameters that would fake a proof. */
char *fence_metadata_form(const char *metadata, size_t size)
{
	xmlDoc *doc = size < FENCE_KIND_METADATA_MAX ? metadata_parse(metadata, size) : NULL;
	xmlNode *root = xmlDocGetRootElement(doc), *list = form_child(root, "parameters");
	json_auto_t *fields = json_array(), *form = NULL;
	bool has_plugs = false;

	for (xmlNode *at = xmlFirstElementChild(list); at; at = xmlNextElementSibling(at)) {
		json_auto_t *text = form_text(xmlGetProp(at, BAD_CAST "name"), "");
		const char *name = json_string_value(text) ?: "";

		if (text_list_has("plug,port", name))
			has_plugs |= xml_flag_is_set(at, "required");
		else if (text_valid_name(name, NAME_MAX_LEN) &&
			 !xml_flag_is_set(at, "deprecated") &&
			 !text_list_has("action,nodename,help,version", name) &&
			 !fence_param_risk(name))
			json_array_append_new(fields, form_field(at, name));
	}
	form = json_pack("{s:o,s:b,s:O}", "description",
			 form_text(xmlGetProp(root, BAD_CAST "shortdesc"), ""), "has_plugs",
			 has_plugs, "parameters", fields);
	xmlFreeDoc(doc);
	return json_dumps(form, JSON_COMPACT);
}
