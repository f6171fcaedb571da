/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the spec of a VM (api/vm_spec.h) from its record, its definition and its images. */
#ifndef CLUSTERCTL_SPEC_READ_H
#define CLUSTERCTL_SPEC_READ_H

#include "clusterctl/client/session.h"
#include "domain/edit.h"

/* A spec is read from these records, all of which are borrowed. */
struct spec_source {
	const json_t *record;		/* of the VM; NULL gives the default settings */
	const json_t *volumes, *nodes;
	/*
	 * This object maps paths to their facts: the bytes of a disk, the cloud_config_spec() of a
	 * seed, or a text that says why it cannot be read. Other files are read, and added.
	 */
	json_t *files;
};

/* Returns the hardware of a definition as records have it; NULL with an error. */
json_t *spec_essence(const struct hardware *hardware, struct ctl_error *ret_error);
/* These return a disk of such hardware, or NULL. The drive is the one that `cd` stands for. */
const json_t *spec_essence_disk(const json_t *essence, const char *target);
const json_t *spec_essence_drive(const json_t *essence);
const json_t *spec_essence_seed(const json_t *essence);

/* Returns the spec of a VM with that definition, and the settings of the record. */
json_t *spec_read(const struct spec_source *source, const struct hardware *hardware,
		  const json_t *essence);

/* Returns {"name", "etag", "spec", "status"} of the record; NULL with an error. */
json_t *spec_read_vm(const struct spec_source *source, struct ctl_error *ret_error);
/* The same for a name. */
json_t *spec_ask_vm(struct ctl *ctl, const char *name, struct ctl_error *ret_error);

#endif
