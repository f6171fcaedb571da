/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Notes the live migration of a guest away from this node, for the next vm agent.
 *
 * libvirt finishes a migration without the agent that began it. The copy at the destination may run
 * only if the source reports that the guest stood still to its end, and the next agent has heard
 * none of that. The note tells it where libvirt writes about that migration (final_status.h),
 * and whether the last agent already knew the result.
 *
 * A note cannot speak for another migration's copy, because each migration replaces it before
 * anything is copied. It does not outlive a boot. A note that is missing or damaged says nothing,
 * which costs the guest its memory and never its disks.
 */
#ifndef MIGRATE_LIBVIRT_DEPARTURE_H
#define MIGRATE_LIBVIRT_DEPARTURE_H

#include <stdbool.h>

#include "migrate/libvirt/final_status.h"

/* The directory of the notes; tests change it. */
extern const char *departure_notes;

/* A migration of the guest with that id of libvirt begins. A mark without a log leaves no note. */
void departure_begin(const char *uuid, int libvirt_id, const struct final_status *mark);
/* The guest has handed over, and is gone. */
void departure_confirm(const char *uuid);
/* The guest is here with that id of libvirt; a note of an earlier life is removed. */
void departure_seen(const char *uuid, int libvirt_id);
void departure_forget(const char *uuid);
/*
 * Continues the process of each note. An agent may have died while a hand-over had it stopped, and
 * libvirt's answers about that guest would then hang.
 */
void departure_thaw_all(void);

/* Has its last migration ended it here, or will libvirt end it, whatever happens? */
bool departure_is_confirmed(const char *uuid);

#endif
