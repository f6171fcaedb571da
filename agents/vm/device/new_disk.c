/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/device/new_disk.h"

#include <string.h>

#include "agents/vm/image_owner.h"
#include "base/mem.h"
#include "domain/device/disk_image.h"
#include "migrate/libvirt/hotplug.h"

static void new_disk_label(const Wire__DomChange *change, struct buf *out)
{
	_cleanup_(freep) char *xml =
		mem_printf("<domain><devices>%s</devices></domain>", change->xml);
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	char why[DOMAIN_WHY_SIZE];

	if (domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)) < 0)
		return;
	domain_disk_keep_owner(hardware, change->device);
	domain_edit_find(hardware, change->kind, change->device, out);
}

void new_disk_plug(struct request *request, struct libvirt_connection *link, virConnectPtr conn,
		   const struct chain *chain, struct outcome *ret)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	_cleanup_(buf_free) struct buf labelled = { 0 };
	Wire__DomChange change = *request->body->change;
	int r = 0;

	/* hotplug_run() reports a guest that is gone. */
	if (chain->n == 1 && connection_domain(conn, request->guest->uuid, &domain) == 0)
		r = image_owner_enter(link, domain, chain->disks[0], request->body);
	if (r < 0) {
		outcome_set(ret, OUTCOME_FAILED, "the owner of the image cannot be recorded: %s",
			    connection_error());
		return;
	}
	if (r > 0)
		new_disk_label(&change, &labelled);
	if (labelled.len)
		change.xml = (char *)buf_str(&labelled);
	hotplug_run(conn, request->guest->uuid, &change, &request->answered, ret);
}
