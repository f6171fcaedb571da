/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Sets how long dm-multipath queues writes to a LUN that has lost all its paths, and which key it
 * registers on new paths. By default multipathd queues nothing, so a file system gets errors when
 * an array is away for a moment (multipath.conf(5), no_path_retry), and registers no key
 * (reservation_key).
 */
#ifndef CSV_DRIVER_MULTIPATH_H
#define CSV_DRIVER_MULTIPATH_H

#include <stdbool.h>
#include <stdint.h>

#include "csv/storage/lun_device.h"

/*
 * From now on, and after each boot, writes are queued for at least that long. name: of the volume.
 * If that is already set, the call only reads a small file. 0 also if the LUN has no map of
 * dm-multipath. -errno and a sentence.
 */
int multipath_keep(const struct lun_device *device, const char *name, uint32_t seconds, char *why);

/*
 * To be called after multipath_keep(): from now on, and after each boot, multipathd registers that
 * key by each new path before it uses it, as long as another path has the key. lasts: the array
 * must keep the key without power. -errno and a sentence.
 */
int multipath_tell_key(const struct lun_device *device, uint64_t key, bool lasts, char *why);
void multipath_forget_key(const struct lun_device *device);

/*
 * Whether multipathd reports no key, although it was told one: some versions forget it when a path
 * comes back and the LUN's keys cannot be read. False if it does not answer.
 */
bool multipath_lacks_key(const struct lun_device *device);

/*
 * Makes multipathd create a map of the LUN's paths, and remember that for all boots: by default it
 * only does so for known LUNs (multipath.conf(5), find_multipaths).
 */
void multipath_make(const struct lun_device *device);

/* All queued and new writes fail at once, until multipath_restore(). */
void multipath_drop(const struct lun_device *device);
void multipath_restore(const struct lun_device *device);

/*
 * The same for the map below that device ("254:1"), also when its paths are gone from this node.
 * multipathd may create its map again, which queues again: so repeat the call.
 */
void multipath_drop_below(const char *number);

/*
 * Whether multipathd's own checker has given up that path (sdb): before multipathd uses such a path
 * again, it registers the key. If only the kernel has failed the path, it does not.
 */
bool multipath_has_given_up(const char *path);

/* Removes the settings of a volume that has left this node. */
void multipath_forget(const char *name);

/* ---------------------------------------------------------------- parts, for tests */

/* The map of dm-multipath below a device: dm-3. False: there is none. */
bool multipath_find_below(const char *root, const char *number, char ret[DEVICE_NAME_SIZE]);

/* The same, by its list of all paths: "sdb:failed:faulty" and so on. */
bool multipath_says_given_up(const char *paths, const char *path);

/* multipathd's name of a LUN, by the kernel's (naa.6…); "": not known. */
void multipath_name(const char *wwid, char ret[VOLUME_WWID_SIZE]);

/* Whether a command succeeded, by the reply; the exit status does not tell. */
bool multipath_says_ok(const char *reply);

/* Whether a reply to getprstatus says that no key is registered. */
bool multipath_says_no_key(const char *reply);

/* polling_interval in the output of `multipathd show config local`; without one its default, 5. */
uint32_t multipath_interval(const char *config);

/* Parts with another root. 1: the file was written; 0: it was right. wwid: multipath's. */
int multipath_write(const char *root, const char *name, const char *wwid, uint32_t seconds,
		    uint32_t interval_s);

/* Whether the volume's file has that time and that LUN. */
bool multipath_says(const char *root, const char *name, const char *wwid, uint32_t seconds);

#endif
