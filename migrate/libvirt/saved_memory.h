/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Saves a guest's memory to a file on a shared volume, and restores it (quick migration).
 *
 * An image may be resumed once. A restore renames it to NAME.consumed before the guest runs, and
 * syncs that; what happens then is for the cluster's records to decide, never for this module.
 * libvirt syncs the data but neither the header that declares it complete nor the directory, so
 * both are done here, and no return code is believed: what counts is the header and whether the
 * guest is still there.
 */
#ifndef MIGRATE_LIBVIRT_SAVED_MEMORY_H
#define MIGRATE_LIBVIRT_SAVED_MEMORY_H

#include <stdatomic.h>
#include <stdbool.h>

#include <libvirt/libvirt.h>

#include "domain/topology_features.h"
#include "migrate/libvirt/live_save.h"
#include "migrate/libvirt/result.h"

/*
 * Pauses, saves and ends the guest. OK: the image is complete and durable, no process is left; also
 * when all that was done before. FAILED, CANCELLED: the guest is still here, no image; it runs as
 * before unless libvirtd was lost meanwhile, which may leave it paused. ABSENT: it is gone and
 * there is no complete image. TIMEOUT: what became of it is not known yet; ask again. The path must
 * be VOLUME/.clusterd/state/NAME, and used for no other save. Once *cancel is set, no save is
 * begun; one that libvirt does already goes on. With live, the guest runs during most of the save
 * where that is possible (live_save.h); an ordinary save follows a live one that broke, if that is
 * safe. live may be NULL.
 */
void saved_memory_save(virConnectPtr conn, const char *uuid, const char *path,
		       struct live_save *live, const atomic_bool *cancel, struct outcome *ret);

/*
 * Restores from path, or from path.consumed, with its virtual CPUs stopped. OK: it is here, paused,
 * and the image is path.consumed; also when all that was done before. FAILED: the image is as it
 * was, and the guest not here, or what is here was not restored and has not run. xml: in place
 * of the definition in the image; NULL: that one. target: this node, which the image's CPU is made
 * to fit (saved_cpu.h); NULL: it stays as it is.
 */
void saved_memory_restore(virConnectPtr conn, const char *uuid, const char *path, const char *xml,
			  const struct topology_target *target, struct outcome *ret);

/*
 * For the memory of a snapshot, which libvirt writes by another call; all 0 or -errno. The
 * directory is made; the image is complete and durable; and it gets a second name to be restored
 * from, unless it has had that.
 */
int saved_memory_make_place(const char *path);
int saved_memory_keep(const char *path);
int saved_memory_link(const char *kept, const char *path);

/*
 * Removes the image in all its forms: as it was saved, wholly or in part, and as it is once it was
 * restored. OK: something was removed; ABSENT: there is none. Either is durable.
 */
void saved_memory_drop(const char *path, struct outcome *ret);

enum saved_memory_state { IMAGE_NONE, IMAGE_PARTIAL, IMAGE_COMPLETE };
/* Judges the file by its first bytes; -errno: cannot be told. */
int saved_memory_look(const char *path, enum saved_memory_state *ret);

/* Whether a path is of the form VOLUME/.clusterd/state/NAME, without "." or "..". */
bool saved_memory_path_ok(const char *path);

#endif
