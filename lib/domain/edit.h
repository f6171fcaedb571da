/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_EDIT_H
#define DOMAIN_EDIT_H

/*
 * The hardware in a definition: what of it can be changed piece by piece, also while the guest
 * runs. All else stays as it is written. Whether the cluster takes the result is for domain_read()
 * to say.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "wire/schema.pb-c.h"

struct hardware;

/* Reads any definition, inactive or live. -EINVAL with a sentence: it is none. */
int domain_edit_read(const char *xml, size_t size, struct hardware **ret, char *ret_why,
		     size_t why_size);
void domain_edit_free(struct hardware *hardware);
DEFINE_CLEANUP(struct hardware *, domain_edit_free);
void domain_edit_write(const struct hardware *hardware, struct buf *out);

void domain_edit_set_name(struct hardware *hardware, const char *name);

/* An x86 guest with more vCPUs needs a q35 machine with an IOMMU. */
enum { HARDWARE_PLAIN_VCPUS = 255 };

/*
 * How much it may have, and has at the start: the same, or less to leave room for more while it
 * runs. -EINVAL with a sentence if other parts of the definition contradict that.
 */
int domain_edit_set_memory(struct hardware *hardware, uint64_t max_mib, uint64_t now_mib,
			   char *ret_why, size_t why_size);
int domain_edit_set_vcpus(struct hardware *hardware, uint32_t max, uint32_t now, char *ret_why,
			  size_t why_size);

/*
 * Whether a guest that runs so can get this much memory as one more module, with all that it may
 * have by now; and that, in the definition.
 */
bool domain_edit_has_slot(const struct hardware *hardware, uint64_t mib);
void domain_edit_add_memory(struct hardware *hardware, uint64_t mib);

/* A device is known by a name: a disk by its target, a network card by its address. */
typedef Wire__DomChange__Kind hardware_kind;

/* Its XML, appended to out, which may be NULL; false: there is none. */
bool domain_edit_find(const struct hardware *hardware, hardware_kind kind, const char *name,
		      struct buf *out);
/* Both have it, and it is the same: of one file, or on one bridge. */
bool domain_edit_same(const struct hardware *a, const struct hardware *b, hardware_kind kind,
		      const char *name);
/* Takes it out; nothing if there is none. */
void domain_edit_remove(struct hardware *hardware, hardware_kind kind, const char *name);

enum { HARDWARE_TARGET_SIZE = 8 };
/* Whether a new disk can have that target, such as "vda": the kind of its bus, and which one. */
bool domain_edit_is_target(const char *text);

/* Makes "vda" "vdb", and "vdz" "vdaa". False: it is the last one of its bus, and stays. */
bool domain_edit_next_target(char target[HARDWARE_TARGET_SIZE]);

/* Whether the room that an image may take is set aside for it already. */
enum edit_room { HARDWARE_ROOM_UNKNOWN, HARDWARE_ROOM_FULL, HARDWARE_ROOM_THIN };

struct edit_disk {
	const char *path;		/* of a file, or of a device below /dev */
	const char *format;		/* raw, qcow2 */
	const char *target;		/* not taken */
	const char *bus;		/* NULL: as the target says */
	bool is_device;			/* also where its path does not say so */
	bool readonly;
	enum edit_room room;
};
void domain_edit_add_disk(struct hardware *hardware, const struct edit_disk *disk);
/*
 * Each disk that is at the path or "POOL/VOLUME" `from` is at the path `to`; false: there is none.
 * A disk in a pool that names no format stays there, for libvirt may take the format from the pool.
 */
bool domain_edit_rename_disk(struct hardware *hardware, const char *from, const char *to);

struct edit_nic {
	const char *kind;		/* bridge, network */
	const char *source;		/* its name */
	const char *model;		/* virtio */
	const char *mac;		/* NULL: domain_read() gives it one */
	uint32_t queues;		/* 0: one */
};
void domain_edit_add_nic(struct hardware *hardware, const struct edit_nic *nic);

/*
 * A q35 machine has a port for each device, and libvirt makes no more than a definition needs: then
 * none can be added while it runs. This gives it spare ones, unless its devices have addresses
 * already. Each boot then tops them up (device/ports.h).
 */
void domain_edit_spare_ports(struct hardware *hardware);

#endif
