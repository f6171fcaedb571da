/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The backing files below a guest's disks, as they are now.
 *
 * A disk whose chain has changed since the guest last ran has been snapshotted, merged or rebased,
 * and the definition on record may name an image that is no longer the newest: starting from it
 * would destroy data. Raw images have no chain and are not even opened, whatever a guest wrote into
 * their first bytes; only the header of a qcow2 image is read, and only for those that have a
 * backing file qemu-img is asked.
 */
#ifndef AGENTS_VM_BACKING_CHAIN_H
#define AGENTS_VM_BACKING_CHAIN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "domain/hardware.h"
#include "wire/schema.pb-c.h"

/* The disks with the chains that are there now. */
struct chain {
	Wire__Disk **disks;
	size_t n;
	char digest[DOMAIN_CHAIN_DIGEST_SIZE];
};
void chain_free(struct chain *chain);

/*
 * -errno with a sentence when a disk cannot be read; -EXDEV: no guest may have it, see below. Free
 * with chain_free(); ret is untouched on failure.
 */
int chain_read(Wire__Disk *const *disks, size_t n, uint64_t timeout_ms, struct chain *ret,
	       char *ret_why, size_t why_size);

/*
 * Whether a guest that runs may get that device, as libvirt is told of it: -errno with a sentence
 * as above. Devices other than disks are allowed.
 */
int chain_read_device(const char *xml, uint64_t timeout_ms, struct chain *ret, char *ret_why,
		      size_t why_size);

/*
 * Whether the disks are those of the last run and some new ones, which an edit has added for the
 * next start. Older versions refuse that start, and forget which disks the last run had.
 */
bool chain_has_only_gained(Wire__Disk *const *disks, size_t n, const char *last);

/*
 * Whether the present chain is the expected one: that which an administrator accepted, else that of
 * the last run, else that of the definition. Where nothing is known anything is fine.
 */
bool chain_is_expected(const char *now, const char *accepted, const char *last,
		       Wire__Disk *const *declared, size_t n);

/* The same for the other files that a guest writes, its firmware variables for example. */
int chain_check_state(const char *xml, char *ret_why, size_t why_size);

/*
 * Whether what a guest writes to by that path lies on the volume whose path it is, if that is one
 * below the directory. A link may lead elsewhere, where a node that was cut off from the volume
 * goes on writing, and its guest is started elsewhere all the same. -EXDEV and a sentence: it does
 * not. Where no node is cut off, links may lead anywhere.
 */
int chain_check_place(const char *path, const char *directory, char *ret_why, size_t why_size);

/* The meaning of a qcow2 header. */
enum chain_header { CHAIN_NONE, CHAIN_BELOW, CHAIN_NOT_QCOW2 };
enum { CHAIN_HEADER_SIZE = 104 };
enum chain_header chain_judge_header(const uint8_t *data, size_t size);

/* The files below the first one in qemu-img's output; -EBADMSG. */
int chain_parse(const char *json, size_t size, Wire__Disk *into);

/*
 * A qcow2 image may keep its data in another file. A node that was cut off from the volume of the
 * one could go on writing to the other, and its guest is started elsewhere all the same: so both
 * have to be on one file system, if the image is below that directory. -EXDEV and a sentence: they
 * are not.
 */
int chain_check_data(const char *json, size_t size, const Wire__Disk *disk, const char *directory,
		     char *ret_why, size_t why_size);

#endif
