/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A subscription that the lab's VM agent makes while /etc/lab/no-events exists gets no lifecycle
 * events. A race in libvirtd has that effect, but is too rare for a test.
 */
#include <unistd.h>

#include <libvirt/libvirt.h>

int __real_virConnectDomainEventRegisterAny(virConnectPtr conn, virDomainPtr domain, int id,
					    virConnectDomainEventGenericCallback call,
					    void *context, virFreeCallback release);
int __wrap_virConnectDomainEventRegisterAny(virConnectPtr conn, virDomainPtr domain, int id,
					    virConnectDomainEventGenericCallback call,
					    void *context, virFreeCallback release);

int __wrap_virConnectDomainEventRegisterAny(virConnectPtr conn, virDomainPtr domain, int id,
					    virConnectDomainEventGenericCallback call,
					    void *context, virFreeCallback release)
{
	/* The lab's guests never hibernate. */
	if (id == VIR_DOMAIN_EVENT_ID_LIFECYCLE && access("/etc/lab/no-events", F_OK) == 0)
		id = VIR_DOMAIN_EVENT_ID_PMSUSPEND_DISK;
	return __real_virConnectDomainEventRegisterAny(conn, domain, id, call, context, release);
}
