/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The media in CD drives. A drive whose image is missing runs empty. A note in the metadata of the
 * running guest keeps what the drive held, so that the VM's definition does not lose it:
 *
 *	<clusterd-media:emptied xmlns:clusterd-media="https://clusterd.example/xmlns/media/1">
 *	  <drive target="sda" file="/clusterstorage/iso/setup.iso" format="raw"/>
 *	</clusterd-media:emptied>
 *
 * The note goes wherever the guest goes. A stored definition has one only if a node of version
 * 0.1.0 has adopted such a guest as it ran; its next start or edit puts the medium back.
 */
#ifndef DOMAIN_DEVICE_MEDIUM_H
#define DOMAIN_DEVICE_MEDIUM_H

#include "domain/edit.h"
#include "domain/xml_tree.h"

#define MEDIUM_NAMESPACE "https://clusterd.example/xmlns/media/1"
#define MEDIUM_PREFIX "clusterd-media"

/* Puts a raw image, or a device below /dev, into the drive; "" ejects. False: no such drive. */
bool domain_medium_set(struct hardware *hardware, const char *target, const char *path);
/* Adds an empty drive on a bus that the machine has. False: that bus is full. */
bool domain_medium_add_drive(struct hardware *hardware, char ret_target[HARDWARE_TARGET_SIZE]);

/* Ejects the file in that drive, and notes it. */
void domain_medium_set_aside(struct hardware *hardware, const char *target);
/* Drops the note of that drive. False: it has none. */
bool domain_medium_forget(struct hardware *hardware, const char *target);
/* Drops the notes of drives that are gone, or hold another medium. False: there are none. */
bool domain_medium_forget_stale(struct hardware *hardware);
/* The notes as virDomainSetMetadata() takes them, for free(); NULL: there are none. */
char *domain_medium_notes(const struct hardware *hardware);

/* A running guest's XML with the noted media back in their drives, for free(); NULL: no notes. */
char *domain_medium_put_back(const char *xml);
/* The same for an edit of a stored definition. Only notes that the stored one has, too, count. */
char *domain_medium_put_back_stored(const char *xml, const char *stored);
/* For canonical_clean(). */
void medium_drop_notes(xmlNode *domain);

#endif
