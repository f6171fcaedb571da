/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A plan leads from a VM, or from none, to the spec that its administrator wants. Making it changes
 * nothing.
 *
 * The wanted fields edit a definition, and the new spec is read back from the result. So two ways
 * of saying the same thing are no change, and what a spec does not cover stays as it is written.
 */
#ifndef CLUSTERCTL_SPEC_PLAN_H
#define CLUSTERCTL_SPEC_PLAN_H

#include "clusterctl/import/clone.h"
#include "clusterctl/import/import.h"
#include "clusterctl/spec/read.h"
#include "clusterctl/vm/new_disk.h"
#include "domain/definition.h"

struct spec_plan {
	struct import import;		/* the cluster, the name, the new definition and its seed */
	json_t *given;			/* the partial spec, after vm_spec_check() */
	const json_t *etag;		/* of the document; NULL: it has none */
	bool is_stale;			/* that is not the present one of the VM */
	json_t *record;			/* NULL: the VM is new */
	struct spec_source source;
	struct clone *clone;		/* what a new VM begins as; NULL: an empty machine */
	struct cli_call clone_call;
	json_t *inherited;		/* the record that stands for a clone's settings */

	struct hardware *hardware;	/* the definition, which is being edited */
	json_t *old_essence, *essence;
	json_t *before, *after;		/* whole specs; a new VM has a `before`, too */
	bool lacks_virtio;

	struct new_disks disks;
	const json_t *new_entries[NEWDISKS_MAX]; /* of given, for each of these disks */
	struct image images[NEWDISKS_MAX];	 /* their contents; path NULL: none */
	json_t *growths;		/* the new size in MiB, by target */
	json_t *detached;		/* the files that the VM loses, by target or "seed" */

	json_t *changes;		/* as vm_spec_diff(), with "when" */
	json_t *steps;			/* the key "live" of vm-apply */
	bool changes_definition, restarts;
	bool retries;			/* a VM that has failed is started again */
	bool leaves_behind;		/* a change waits that the essence does not show */
};

/*
 * The document has a "spec", and may have an "etag". The options of vm apply are read from
 * ctl->call. The plan must be zeroed, and freed in any case.
 */
bool spec_plan_make(struct spec_plan *plan, struct ctl *ctl, const char *name,
		    const json_t *document, struct ctl_error *ret_error);
void spec_plan_free(struct spec_plan *plan);

/* Carries the plan out, or with --plan has the cluster check it. Returns a VmApplied, or NULL. */
json_t *spec_plan_run(struct spec_plan *plan, struct ctl_error *ret_error);

/* ---- for the files of this folder ---- */

/* Rewrites the values of a checked spec that people also type in other ways. */
bool spec_spelling_mend(json_t *given, struct ctl_error *ret_error);

/* Returns the given value of a field if it differs from the present one, and else NULL. */
const json_t *spec_wanted(const json_t *given, const json_t *present, const char *name);

/*
 * Pairs the given entries of the list "disks" or "nics" with the present devices, which that key
 * identifies. Returns an array with the device of each entry, or null for a new one.
 */
json_t *spec_match(const struct spec_plan *plan, const char *list, const char *key,
		   struct ctl_error *ret_error);

/* Completes the member that the error blames with its place in "disks" or "nics". Returns false. */
bool spec_blame_entry(struct ctl_error *error, const char *list, size_t position);

/* Returns the path of VOLUME:FILE if that exists, for the caller to free; else NULL. */
char *spec_find_image(const struct spec_plan *plan, const char *word, struct ctl_error *ret_error);

/* The first chooses the volumes of new disks. A new machine needs that, and the second needs it. */
bool spec_disks_choose(struct spec_plan *plan, struct ctl_error *ret_error);
bool spec_disks_edit(struct spec_plan *plan, struct ctl_error *ret_error);
bool spec_cards_edit(struct spec_plan *plan, struct ctl_error *ret_error);

/* Returns the definition of a new VM without disks and cards; NULL with an error. */
char *spec_machine_make(struct spec_plan *plan, struct ctl_error *ret_error);
/* Changes the machine type and the firmware. The buses of disks depend on the first. */
bool spec_machine_edit_board(struct spec_plan *plan, struct ctl_error *ret_error);
bool spec_machine_edit_size(struct spec_plan *plan, struct ctl_error *ret_error);
/* Edits the TPM, the host devices, the CD and the boot order, which may name the new devices. */
bool spec_machine_edit(struct spec_plan *plan, struct ctl_error *ret_error);
/* Removes an unwanted seed, and gives import.seed the configuration of a new one. */
bool spec_seed_edit(struct spec_plan *plan, struct ctl_error *ret_error);

/* Decides when each change takes effect, by which steps, and whether the VM restarts. */
bool spec_live_decide(struct spec_plan *plan, struct ctl_error *ret_error);

#endif
