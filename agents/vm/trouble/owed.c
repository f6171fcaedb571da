/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/trouble/owed.h"

#include <errno.h>
#include <string.h>

#include <libvirt/virterror.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/metadata.h"
#include "migrate/libvirt/connection.h"

int owed_read(virDomainPtr domain, unsigned *ret_owed)
{
	_cleanup_(freep) char *element =
		virDomainGetMetadata(domain, VIR_DOMAIN_METADATA_ELEMENT, DOMAIN_OWED_NAMESPACE, 0);

	if (!element && connection_error_code() != VIR_ERR_NO_DOMAIN_METADATA)
		return -EIO;
	*ret_owed = (element && strstr(element, " thaw=") ? OWED_THAW : 0) |
		    (element && strstr(element, " clock=") ? OWED_CLOCK : 0);
	return 0;
}

int owed_write(virDomainPtr domain, unsigned owed)
{
	_cleanup_(freep) char *element =
		mem_printf("<owed%s%s/>", owed & OWED_THAW ? " thaw='yes'" : "",
			   owed & OWED_CLOCK ? " clock='yes'" : "");

	if (virDomainSetMetadata(domain, VIR_DOMAIN_METADATA_ELEMENT, owed ? element : NULL, "owed",
				 DOMAIN_OWED_NAMESPACE, VIR_DOMAIN_AFFECT_LIVE) < 0)
		return -EIO;
	return 0;
}
