/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/running.h"

#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/definition.h"
#include "domain/hardware.h"
#include "domain/metadata.h"
#include "domain/arrival_options.h"
#include "domain/xml_tree.h"
#include "wire/message.h"

/* A stored definition may have a mark, too, if it was taken from a running guest. */
static bool running_is_same(const char *live, const char *inactive, const struct domain_mark *mark)
{
	_cleanup_(wire_freep) Wire__Essence *is = NULL, *stored = NULL;
	char why[DOMAIN_WHY_SIZE];
	struct domain_mark other;

	return domain_metadata(inactive, strlen(inactive), &other) == 0 && other.vm == mark->vm &&
	       other.generation == mark->generation &&
	       domain_essence_read(live, strlen(live), NULL, &is, why, sizeof(why)) == 0 &&
	       domain_essence_read(inactive, strlen(inactive), NULL, &stored, why,
				   sizeof(why)) == 0 &&
	       is->digest == stored->digest;
}

/* A running guest has a model for its processor, even if its definition has left that open. */
static char *running_with_defined_cpu(const char *live, const char *inactive)
{
	_cleanup_(dom_freep) xmlDoc *is = NULL, *stored = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	xmlNode *root, *other, *cpu;
	struct buf out = { 0 };

	if (dom_read(live, strlen(live), DOMAIN_HOOK_MAX, &is, &why) < 0 ||
	    dom_read(inactive, strlen(inactive), DOMAIN_HOOK_MAX, &stored, &why) < 0)
		return mem_strdup(live);
	root = xmlDocGetRootElement(is);
	other = xmlDocGetRootElement(stored);
	cpu = dom_child(root, "cpu");
	/* A topology fits only its number of processors. */
	if (!cpu ||
	    strcmp(dom_text(dom_child(root, "vcpu")), dom_text(dom_child(other, "vcpu"))) != 0)
		return mem_strdup(live);
	if (dom_child(other, "cpu"))
		dom_copy_after(cpu, dom_child(other, "cpu"));
	dom_drop(cpu);
	dom_write(root, &out);
	return buf_steal_str(&out);
}

char *domain_running_definition(const char *live, const char *inactive)
{
	struct domain_mark mark;

	if (domain_metadata(live, strlen(live), &mark) < 0) {
		_cleanup_(freep) char *plain = domain_arrival_options_drop(live);

		return running_with_defined_cpu(plain, inactive);
	}
	return domain_arrival_options_drop(running_is_same(live, inactive, &mark) ? inactive
										  : live);
}
