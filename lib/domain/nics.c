/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/nics.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "domain/metadata.h"
#include "domain/xml_tree.h"

size_t domain_cards(const char *xml, size_t size, struct domain_nic **ret)
{
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	const xmlNode *first = NULL;
	size_t n = 0;

	if (dom_read(xml, size, DOMAIN_HOOK_MAX, &doc, &why) == 0)
		first = dom_child(dom_child(xmlDocGetRootElement(doc), "devices"), "interface");
	for (const xmlNode *nic = first; nic; nic = dom_next(nic, "interface"))
		n++;
	*ret = mem_new_array(struct domain_nic, n);
	n = 0;
	for (const xmlNode *nic = first; nic; nic = dom_next(nic, "interface")) {
		const char *name = dom_of(nic, "target", "dev");

		(*ret)[n].direct = dom_attr_is(nic, "type", "direct");
		n += name && text_copy((*ret)[n].interface, DOMAIN_INTERFACE_SIZE, name) == 0;
	}
	return n;
}
