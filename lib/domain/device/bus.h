/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The bus of a disk: virtio, SCSI, SATA or IDE.
 *
 * A disk keeps its target when it moves to another bus, because snapshots, backups, replicas and
 * specs know it by that name. So sda may be a virtio disk. libvirt allows that, but derives the
 * disk's address and its name in QEMU from the target's last letters, which sda shares with vda.
 * domain_bus_settle() keeps such disks apart.
 */
#ifndef DOMAIN_DEVICE_BUS_H
#define DOMAIN_DEVICE_BUS_H

#include "domain/edit.h"
#include "domain/xml_tree.h"

/* A first SCSI disk gets this controller, because few guests have a driver for libvirt's choice. */
#define BUS_SCSI_MODEL "virtio-scsi"
#define BUS_SCSI_CONTROLLER "<controller type='scsi' index='0' model='" BUS_SCSI_MODEL "'/>"

/* Returns 0 if the machine can have a disk on that bus, and else -EINVAL with a sentence. */
int domain_bus_check(const struct hardware *hardware, const char *bus, char *ret_why,
		     size_t why_size);
/* Whether a running guest can get and lose disks on that bus. */
bool domain_bus_has_hotplug(const char *bus);

/* The target of the disk that an order of kinds boots; "": there is none. */
const char *domain_bus_first_disk(const struct hardware *hardware);
/* Gives a disk that was just added the controller that it needs, and keeps the boot disk. */
void domain_bus_connect(struct hardware *hardware, const char *target);
/* Moves a disk to another bus. The guest goes on booting from the same disk. */
void domain_bus_set(struct hardware *hardware, const char *target, const char *bus);
/* Separates disks that libvirt would give the same address or name. False: there are none. */
bool domain_bus_settle(struct hardware *hardware);

/* Whether the running guest needs BUS_SCSI_CONTROLLER for that disk of `added`. */
bool domain_bus_lacks_controller(const struct hardware *live, const struct hardware *added,
				 const char *target);

/* For the files of domain/: the bus of a <disk>, and the first controller of a type or NULL. */
const char *bus_of_disk(const xmlNode *disk);
xmlNode *bus_controller(const struct hardware *hardware, const char *type);

#endif
