/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds an overlay: an image that is built on another one, and was written after it.
 *
 * A snapshot of a guest that runs gives it a new file to write to, built on the one that it had. If
 * its node dies before the cluster has learnt of that, the record still names the old one, and a
 * guest that starts from there has lost what it wrote since. The new file shows it: it names the
 * old one, and is younger. A file that was merged back is older than the image that it was merged
 * into.
 */
#ifndef IMAGE_OVERLAY_H
#define IMAGE_OVERLAY_H

#include <stdbool.h>

/* Whether the header of a qcow2 image names that one, letter for letter, as the one below it. */
bool overlay_names(const char *image, const char *below);

/*
 * Such a file beside the image, or beside the file that it is a link to, for free(); NULL: there is
 * none. Only qcow2 is looked at.
 */
char *overlay_find(const char *image);

/* Whether the image below was written after the one that is built on it, as a merge does. */
bool overlay_is_outdated(const char *overlay, const char *below);

#endif
