/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Signs of use: what shows that a cluster still writes to a volume. Nothing is written here. */
#ifndef CSV_DRIVER_EXISTING_SIGNS_OF_USE_H
#define CSV_DRIVER_EXISTING_SIGNS_OF_USE_H

#include "csv/driver/driver.h"
#include "csv/driver/lun.h"

/* Waits that long for a node to write a heartbeat or a message. ret_node: that node; 0: none. */
int signs_watch_lun(struct lun *lun, uint64_t quiet_ms, uint32_t *ret_node);

/* A registered key with which a heartbeat was written, and that is not in ours; 0: none. */
int signs_find_writer(struct lun *lun, const uint64_t *ours, size_t ours_n, uint64_t *ret);

/* Waits for a heartbeat of another cluster in the directory. -EEXIST with a sentence: one came. */
int signs_watch_directory(const struct volume_spec *spec, char *why);

#endif
