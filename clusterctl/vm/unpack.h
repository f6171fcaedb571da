/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Takes the wrapping (file_type.h) off an untrusted image. A small file can stand for any amount of
 * data, so the result has limits, which doc/images.md states. Zeros become holes.
 */
#ifndef CLUSTERCTL_VM_UNPACK_H
#define CLUSTERCTL_VM_UNPACK_H

#include "clusterctl/client/session.h"
#include "clusterctl/vm/file_type.h"

struct unpacking {
	const json_t *volume;	/* the volume that gets the result */
	const char *name;	/* the name of the image in messages */
	const char *from, *to;	/* absolute paths; a failure may leave a part of the second */
	const char *format;	/* what a disk format becomes: raw or qcow2 */
	const struct file_wrapping *wrapping;
};

/* The caller holds the signals (subprocess.h), so that Ctrl-C and a cancel end up as an error. */
bool unpack_run(const struct unpacking *unpacking, struct ctl_error *ret_error);

#endif
