/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/device/original_chain.h"

#include <string.h>

#include "domain/definition.h"
#include "domain/edit_private.h"
#include "domain/image_owner.h"

void domain_spell_original_chain(struct buf *xml, const Wire__Disk *disk, const char *format)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	char why[DOMAIN_WHY_SIZE];
	xmlNode *above;

	if (domain_edit_read(buf_str(xml), xml->len, &hardware, why, sizeof(why)) < 0)
		return;
	above = edit_find_device(hardware, WIRE__DOM_CHANGE__KIND__DISK, disk->target);
	if (!above)
		return;
	if (strcmp(format, "vhdx") == 0)
		format = "vhd";
	edit_drop_node(dom_child(above, "backingStore"));
	for (size_t i = 0; i < disk->n_chain; i++) {
		above = edit_need_child(above, "backingStore");
		dom_set_attr(above, "type", "file");
		dom_set_attr(edit_need_child(above, "format"), "type",
			     i + 1 < disk->n_chain ? "qcow2" : format);
		dom_set_attr(edit_need_child(above, "source"), "file", disk->chain[i]);
	}
	image_owner_label(dom_child(above, "source"));
	/* An empty element ends the chain. */
	edit_need_child(above, "backingStore");
	buf_reset(xml);
	domain_edit_write(hardware, xml);
}
