/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_LIFECYCLE_H
#define DOMAIN_LIFECYCLE_H

/*
 * Lifecycle: what libvirt does when a guest reboots, powers off or crashes, as a definition says it
 * in on_reboot, on_poweroff and on_crash. For use inside of domain/ only.
 */

#include <libxml/tree.h>

/*
 * In a definition that is started, a reboot is one. virt-install writes on_reboot='destroy' while
 * it installs a guest, and oVirt always: there another program starts it again. Seen from here,
 * such a reboot is no other end than that of a guest which shut itself down. 'preserve' and
 * 'rename-restart', which QEMU's driver does not take, become what comes closest. The rest is left
 * as it is: see lifecycle_hears() for on_poweroff='restart'.
 */
void lifecycle_for_start(xmlNode *domain);

#endif
