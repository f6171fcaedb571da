/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Changes the hardware of a running guest.
 *
 * The present hardware is compared with the wanted one, so the same may be asked for any number of
 * times, also after the previous caller has died. Taking something away needs the guest: it gives
 * memory to its balloon, and lets a device go, when it likes. It is waited for as long as it gets
 * on with that.
 */
#ifndef MIGRATE_LIBVIRT_HOTPLUG_H
#define MIGRATE_LIBVIRT_HOTPLUG_H

#include <stdatomic.h>

#include <libvirt/libvirt.h>

#include "migrate/libvirt/result.h"
#include "wire/schema.pb-c.h"

/*
 * May take half a minute for a device, and longer for much memory; given_up ends the waiting. If it
 * does not end well the guest is as it was, but for a device that it may still let go.
 */
void hotplug_run(virConnectPtr conn, const char *uuid, const Wire__DomChange *change,
		 const atomic_bool *given_up, struct outcome *ret);

#endif
