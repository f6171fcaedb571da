/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "frontends/screen/guest.h"

#include <gnutls/gnutls.h>
#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>
#include <string.h>

#include "api/stream.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "domain/screen.h"

enum { PICTURE_MAX = 64 << 20, PART = 1 << 18 };

DEFINE_CLEANUP(virConnectPtr, virConnectClose);
DEFINE_CLEANUP(virDomainPtr, virDomainFree);
DEFINE_CLEANUP(virStreamPtr, virStreamFree);

static void ignore_error(void *context, virErrorPtr error)
{
}

static virConnectPtr connect_quietly(const char *uri)
{
	virSetErrorFunc(NULL, ignore_error);
	return virConnectOpen(uri);
}

static json_t *libvirt_error(void)
{
	return stream_error("not-ready", "libvirt cannot show the VM's screen: %s",
			    virGetLastErrorMessage());
}

json_t *screen_open(const char *uri, const char *uuid, int *ret_fd)
{
	_cleanup_(virConnectClosep) virConnectPtr link = connect_quietly(uri);
	_cleanup_(virDomainFreep) virDomainPtr domain =
		link ? virDomainLookupByUUIDString(link, uuid) : NULL;
	_cleanup_(freep) char *xml = domain ? virDomainGetXMLDesc(domain, 0) : NULL;
	int which, fd;

	if (!xml)
		return libvirt_error();
	which = domain_find_vnc(xml);
	if (which < 0)
		return stream_error("invalid",
				    "the VM has no VNC screen: add <graphics type='vnc'/> to its "
				    "definition, then stop and start it");
	fd = virDomainOpenGraphicsFD(domain, (unsigned)which, VIR_DOMAIN_OPEN_GRAPHICS_SKIPAUTH);
	if (fd < 0)
		return libvirt_error();
	*ret_fd = fd;
	return stream_data(json_object());
}

json_t *screen_picture(const char *uri, const char *uuid)
{
	_cleanup_(virConnectClosep) virConnectPtr link = connect_quietly(uri);
	_cleanup_(virDomainFreep) virDomainPtr domain =
		link ? virDomainLookupByUUIDString(link, uuid) : NULL;
	_cleanup_(virStreamFreep) virStreamPtr stream = domain ? virStreamNew(link, 0) : NULL;
	_cleanup_(freep) char *type = stream ? virDomainScreenshot(domain, stream, 0, 0) : NULL;
	_cleanup_(buf_free) struct buf image = { 0 };
	gnutls_datum_t text;
	json_t *data;
	int n = -1;

	while (type && image.len <= PICTURE_MAX &&
	       (n = virStreamRecv(stream, (char *)buf_reserve(&image, PART), PART)) > 0)
		image.len += (size_t)n;
	if (n > 0)
		return stream_error("limit",
				    "the screenshot is larger than %d MiB", PICTURE_MAX >> 20);
	if (n < 0 || virStreamFinish(stream) < 0 ||
	    gnutls_base64_encode2(&(gnutls_datum_t){ image.data, (unsigned)image.len }, &text) < 0)
		return libvirt_error();
	data = json_pack("{s:s,s:s%}", "type", type, "base64", text.data, (size_t)text.size);
	gnutls_free(text.data);
	return stream_data(data);
}
