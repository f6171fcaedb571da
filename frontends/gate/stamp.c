/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "frontends/gate/stamp.h"

#include <libxml/parser.h>
#include <string.h>

#include "api/key.h"
#include "base/cleanup.h"
#include "base/mem.h"

#define NAMESPACE "https://clusterd.example/xmlns/source/1"

DEFINE_CLEANUP(xmlDoc *, xmlFreeDoc);

bool gate_stamp_matches(const char *definition, const char *text)
{
	char sum[API_KEY_SUM_SIZE];

	api_key_sum(text, sum);
	return strstr(definition, sum);
}

static xmlNode *child(xmlNode *parent, const char *name, const char *namespace)
{
	for (xmlNode *at = xmlFirstElementChild(parent); at; at = xmlNextElementSibling(at))
		if (xmlStrEqual(at->name, BAD_CAST name) &&
		    xmlStrEqual(at->ns ? at->ns->href : NULL, BAD_CAST namespace))
			return at;
	return NULL;
}

static xmlNode *need_stamp(xmlNode *domain)
{
	xmlNode *metadata = child(domain, "metadata", NULL)
				    ?: xmlNewChild(domain, NULL, BAD_CAST "metadata", NULL);
	xmlNode *stamp = child(metadata, "text", NAMESPACE);

	if (!stamp) {
		stamp = xmlNewChild(metadata, NULL, BAD_CAST "text", NULL);
		xmlSetNs(stamp, xmlNewNs(stamp, BAD_CAST NAMESPACE, BAD_CAST "source"));
	}
	return stamp;
}

char *gate_stamp_add(const char *text, const char *name)
{
	_cleanup_(xmlFreeDocp) xmlDoc *document =
		xmlReadMemory(text, (int)strlen(text), NULL, "UTF-8",
			      XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
	xmlNode *domain = xmlDocGetRootElement(document), *named = child(domain, "name", NULL);
	char sum[API_KEY_SUM_SIZE], *stamped;
	xmlChar *written;
	int len;

	if (!named || !named->children || !xmlStrEqual(named->children->content, BAD_CAST name))
		return NULL;
	api_key_sum(text, sum);
	xmlSetProp(need_stamp(domain), BAD_CAST "sha256", BAD_CAST sum);
	xmlDocDumpMemoryEnc(document, &written, &len, "UTF-8");
	stamped = mem_strdup((const char *)written);
	xmlFree(written);
	return stamped;
}
