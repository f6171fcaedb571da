/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Shared by the files behind block.h: the paths to a LUN (block.c), its owner, and the rights to
 * write to it (block_reserve.c).
 */
#ifndef CSV_DRIVER_BLOCK_PRIVATE_H
#define CSV_DRIVER_BLOCK_PRIVATE_H

#include "csv/driver/block.h"
#include "csv/driver/lun_path.h"
#include "csv/storage/scsi.h"

/* ---- the way ---- */

bool block_by_iscsi(const struct volume_spec *spec);

/* A former portal by which this node is logged in; NULL: none. */
const char *block_former_portal(const struct volume_spec *spec);

/* Sessions keep trying for as long as the array may be away. */
void block_keep_trying(const struct volume_spec *spec);

/* Returns the error, with "DOING DISK: …" in why. */
int block_explain(int error, const char *doing, const char *disk, char *why);

const struct lun_place *block_place(const struct volume_spec *spec);

/* The same as block_find(), but paths that do not answer count as down (lun_path.h). */
int block_reach(const struct volume_spec *spec, struct lun_device *ret, char *why);

/*
 * Whether the volume must not be mounted yet, because multipathd has made no device of the LUN's
 * paths. A volume that is mounted by one path cannot use others later.
 */
bool block_lacks_map(const struct volume_spec *spec, const struct lun_device *device);

/* Opens one of the device's paths, as lun_path_open(). */
int block_open_path(const struct volume_spec *spec, const struct lun_device *device, size_t path,
		    struct lun **ret);

/* Opens any path that answers. */
int block_open_any(const struct volume_spec *spec, const struct lun_device *device,
		   struct lun **ret, char *why);

/* ---- whose it is: 1, 0 or -errno ---- */

/* Whether the LUN has this volume of our cluster. */
int block_is_ours(const struct volume_spec *spec, struct lun *lun);

/* Whether the LUN still has this volume of a cluster from which ours was forced. */
int block_is_of_before(const struct volume_spec *spec, struct lun *lun);

/*
 * Whether this node uses the LUN without a key for it: since before the volume was taken over, or
 * for an earlier volume. Such a use must not write with a new key. True until the opposite is
 * known.
 */
int block_is_left_over(const struct volume_spec *spec, const struct lun_device *device,
		       struct lun *lun);

/* ---- write rights ---- */

struct registrations {
	size_t mine;			/* one for each path, or on some arrays for each adapter */
	size_t former;			/* other keys of this node */
	uint64_t foreign;		/* of another cluster; 0 = none */
	size_t before;			/* of clusters that ours was forced from */
	size_t earlier;			/* the same, on a LUN for a new volume */
	size_t others;			/* of other nodes */
};
int block_read_registrations(const struct volume_spec *spec, struct scsi *scsi,
			     struct registrations *ret);
bool block_is_key_of_before(const struct volume_spec *spec, uint64_t key);

/* -EEXIST, with the key of the other cluster. */
int block_refuse_foreign(const struct volume_spec *spec, uint64_t key, const char *wwid, char *why);

/* -EAGAIN: the log has given this node no key. */
int block_need_key(const struct volume_spec *spec, char *why);

/*
 * dm-multipath uses a path as soon as it comes up, and a write without a key ends a file system. So
 * multipathd gets this node's key, and registers it by each path before it uses that. If it
 * refuses, why says so, and block_attach() tries again.
 */
int block_tell_paths(const struct volume_spec *spec, const struct lun_device *device, bool lasts,
		     char *why);

/* Whether multipathd has accepted the node's present key, and uses it. True if it does not tell. */
bool block_has_told(const struct volume_spec *spec, const struct lun_device *device);
void block_forget_told(const struct volume_spec *spec);

/* Registers the key by each path that is up; 0 removes it. */
struct registered {
	size_t n;			/* paths */
	bool lasts;			/* the array keeps the key without power */
};
int block_register_all(const struct volume_spec *spec, const struct lun_device *device,
		       uint64_t key, struct registered *ret, char *why);

/*
 * The same for paths that have not answered in time (lun_path.h), for some seconds; is counts them.
 * -EAGAIN: a path has not answered at all, and dm-multipath may still use it.
 */
int block_register_silent(const struct volume_spec *spec, const struct lun_device *device,
			  uint64_t key, struct registered *is, char *why);

/*
 * Registers the key on a LUN that is ours, or about to be. A slow node, or its whole cluster, may
 * have been cut off before it registers: then its key must not stay, as others rely on its absence.
 */
int block_register(const struct volume_spec *spec, const struct lun_device *device, struct lun *lun,
		   struct registered *ret, char *why);

/*
 * Whether each path that is up has the key, of which the array lists so many. -EBADE: one has not.
 * The test of an array asks this as a volume does.
 */
int block_check_paths(const struct lun_place *place, const struct lun_device *device, uint64_t key,
		      size_t listed);

/*
 * These enclose the removal of another node's key. An attempt that has failed, or was killed, may
 * have left the key gone and its writes under way. So the next one that succeeds resets the LUN; a
 * file in run_dir tells it. Each victim has its own file, because cuts of two nodes may overlap.
 * result: of this attempt, which block_cut_end() returns.
 */
bool block_cut_begin(const struct volume_spec *spec, const struct lun_device *device,
		     uint32_t node);
int block_cut_end(const struct volume_spec *spec, const struct lun_device *device, uint32_t node,
		  struct lun *lun, bool follows_failure, int result);

/* Writes a heartbeat by each path that is up. -EBADE: one of them may not write. */
int block_beat_all(const struct volume_spec *spec, const struct lun_device *device,
		   uint32_t *ret_write_us);

#endif
