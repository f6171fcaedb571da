/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The headers of an image are the few blocks without which none of it can be read: the header and
 * L1 table of qcow2 and, for an encrypted disk, those of the inner image and its LUKS key slot. A
 * file beside an image of format 2 has a copy of them (README.md). None of this needs a key.
 */
#ifndef BACKUP_HEADERS_H
#define BACKUP_HEADERS_H

#include "backup/file.h"
#include "backup/point.h"

#define BACKUP_HEADERS_ENDING ".headers"

/*
 * Writes the missing copies for the images of a point or draft whose record is saved.
 * An image is worth having without a copy, so nothing fails: backup_headers_mend() tries again.
 */
void backup_headers_save(const struct backup_point *point, const struct backup_progress *progress);

/* The ways to deal with a damaged header. */
enum {
	/*
	 * The copy is written to the image, if the store allows that. The image counts as damaged
	 * until the check of its sums, which follows, has passed.
	 */
	BACKUP_MEND_REPAIR = 1 << 0,
	/* If it is not, this process reads the copy instead (bypass.h). */
	BACKUP_MEND_BYPASS = 1 << 1,
	/* Missing copies are written. */
	BACKUP_MEND_UPKEEP = 1 << 2,
};

/*
 * Compares the headers of all images of a VM with their copies, and adds a sentence to `said` for
 * each image that differs. The caller has the lock. The records of points may change.
 */
void backup_headers_mend(const char *vm_path, unsigned int how,
			 const struct backup_progress *progress, struct argv *said);

#endif
