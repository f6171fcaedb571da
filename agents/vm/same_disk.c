/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/same_disk.h"

#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>

#include "base/cleanup.h"
#include "migrate/libvirt/same_disk.h"
#include "migrate/libvirt/storage_pool.h"

DEFINE_CLEANUP(struct same *, same_disk_free);

static void close_link(virConnectPtr *conn)
{
	if (*conn)
		virConnectClose(*conn);
}

static void xml_ignore_error(void *context, virErrorPtr error)
{
}

/* Only disks by libvirt's pools need it. */
static virConnectPtr open_link(const Wire__SameDisk *request)
{
	bool asks = request->disk[0] != '/';

	for (size_t i = 0; i < request->n_others; i++)
		asks |= request->others[i][0] && request->others[i][0] != '/';
	if (!asks)
		return NULL;
	virSetErrorFunc(NULL, xml_ignore_error);
	return virConnectOpenReadOnly(request->libvirt_uri);
}

uint32_t same_disk_find(const Wire__SameDisk *request)
{
	_cleanup_(close_link) virConnectPtr conn = open_link(request);
	_cleanup_(same_disk_freep) struct same *disk = same_disk_look("", conn, request->disk);

	for (size_t i = 0; i < request->n_others; i++) {
		_cleanup_(same_disk_freep) struct same *other =
			same_disk_look("", conn, request->others[i]);

		if (same_disk_is(disk, other))
			return (uint32_t)i + 1;
	}
	return 0;
}

char *same_disk_pool_path(const Wire__SameDisk *request)
{
	_cleanup_(close_link) virConnectPtr conn =
		request->disk[0] != '/' ? open_link(request) : NULL;
	bool unknown;

	return conn ? storage_pool_path(conn, request->disk, &unknown) : NULL;
}
