/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A definition that is being edited, for the files of domain/ that edit it. */
#ifndef DOMAIN_EDIT_PRIVATE_H
#define DOMAIN_EDIT_PRIVATE_H

#include "domain/edit.h"
#include "domain/xml_tree.h"

struct hardware {
	xmlDoc *doc;
	xmlNode *root, *devices;
};

/* NULL: there is none. */
xmlNode *edit_find_device(const struct hardware *hardware, hardware_kind kind, const char *name);
/* The child of that name, which is added if there is none. */
xmlNode *edit_need_child(xmlNode *parent, const char *name);
/* Sets an attribute; the text if attribute is NULL. */
void edit_set_number(xmlNode *node, const char *attribute, uint64_t number);
/* Adds a device behind the others of its kind, so that these keep their places. */
xmlNode *edit_insert_device(struct hardware *hardware, const char *element);
/* Whether all virtio disks use the only I/O thread, as in the VMs that the cluster makes. */
bool edit_disks_share_iothread(const struct hardware *hardware);
/* node may be NULL. */
void edit_drop_node(xmlNode *node);
/* Writes the sentence, and returns -EINVAL. */
int edit_refuse(char *ret_why, size_t why_size, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

#endif
