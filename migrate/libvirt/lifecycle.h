/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Starts, stops, pauses, resumes and resets a guest.
 *
 * Domains are transient and nothing of them stays behind. Each call finds out what is there and
 * does what is missing, so that repeating one is harmless.
 */
#ifndef MIGRATE_LIBVIRT_LIFECYCLE_H
#define MIGRATE_LIBVIRT_LIFECYCLE_H

#include <stdbool.h>
#include <stdint.h>

#include <libvirt/libvirt.h>

#include "migrate/libvirt/result.h"

/*
 * Starts what xml defines. UNFIT: libvirt or QEMU here cannot make anything of that. A guest that
 * this very right has started already is OK; any other one, also of this VM, is left alone and
 * FAILED, for it must not be taken for what was asked for.
 */
void lifecycle_on(virConnectPtr conn, const char *uuid, const char *xml, uint64_t vm,
		  uint64_t generation, bool paused, struct outcome *ret);

/*
 * Wakes a guest that sleeps (ACPI S3); false with the reason in ret. The functions below that need
 * a guest awake do this themselves.
 */
bool lifecycle_wake(virDomainPtr domain, struct outcome *ret);

/*
 * After a cancelled migration libvirt resumes a guest that has panicked, and only then follows its
 * on_crash. This waits for that, and stops the processors of a guest that is kept. A guest that is
 * restarted runs on.
 */
void lifecycle_keep_crashed(virConnectPtr conn, const char *uuid);

/*
 * Whether it can be asked to end: which life of it that would be, by libvirt's id; or -1 with
 * ABSENT, REFUSED (it cannot hear it) or FAILED. From then on it ends when it powers off, whatever
 * its on_poweroff says.
 */
int lifecycle_hears(virConnectPtr conn, const char *uuid, struct outcome *ret);
/* Presses the power button (ACPI); returns at once. */
void lifecycle_button(virConnectPtr conn, const char *uuid, struct outcome *ret);
/*
 * In that life of it asks the agent in the guest, if there is one, else presses the button. Returns
 * when the guest has ended, or after a minute.
 */
void lifecycle_ask_agent(virConnectPtr conn, const char *uuid, int life);

/*
 * Ends the guest and makes sure that no process is left: through libvirt, which lets QEMU write out
 * what it has in hand, or at once by the kernel (5 ms instead of 200), libvirt then tidying up.
 * conn may be NULL when libvirt does not answer.
 */
enum lifecycle_off { POWER_OFF_ORDERLY, POWER_OFF_AT_ONCE };
void lifecycle_off(virConnectPtr conn, const char *uuid, enum lifecycle_off how,
		   uint64_t timeout_ms, struct outcome *ret);

void lifecycle_pause(virConnectPtr conn, const char *uuid, struct outcome *ret);
/* OK: libvirt says that it runs now. */
void lifecycle_resume(virConnectPtr conn, const char *uuid, struct outcome *ret);
/*
 * Lets one go on that a disk has stopped. OK: it runs, and did not stop again within a second; one
 * that stands still for another reason is left alone, and REFUSED.
 */
void lifecycle_retry(virConnectPtr conn, const char *uuid, struct outcome *ret);
void lifecycle_reset(virConnectPtr conn, const char *uuid, struct outcome *ret);
/* By the agent in the guest, if there is one: then it may take a minute. Else by the button. */
void lifecycle_reboot(virConnectPtr conn, const char *uuid, struct outcome *ret);
void lifecycle_reboot_button(virConnectPtr conn, const char *uuid, struct outcome *ret);

#endif
