/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Restore: what the ways of vm backup restore have in common: a point that is locked for reading,
 * and the new files that are made of it. They are copied as an import (clusterctl/import/import.h)
 * copies, so no file that exists is written to.
 */
#ifndef CLUSTERCTL_BACKUP_RESTORE_H
#define CLUSTERCTL_BACKUP_RESTORE_H

#include "backup/file.h"
#include "clusterctl/backup/find_point.h"
#include "clusterctl/import/import.h"
#include "clusterctl/vm/new_disk.h"

/* A disk of the point, its variables of UEFI, or its seed of cloud-init. */
struct restore_file {
	struct import_copy copy;	/* copy.what is the disk's target */
	char *in_point;			/* a disk's target in the point, or else the file's name */
	const char *volume;		/* the path of the one that it goes to */
	char *path;			/* NULL: it is not restored */
	bool has_landed;
	int clear_fd;			/* has the content of an encrypted file; 0: none has */
};

enum { RESTORE_MARK_SIZE = 10 };

/*
 * A point that is not on this machine yet. The restore makes all its checks with the outline of
 * the point (backup/peer/fetch.h), asks its question, and only then has the images fetched.
 */
struct restore_remote {
	struct backup_point *outline;	/* restore_open() takes it over; NULL: the point is here */
	json_t *facts;			/* more keys for the answer of --plan */
	/* Makes the point that --from names. */
	bool (*fetch)(struct restore_remote *remote, struct ctl *ctl, struct ctl_error *ret_error);
};

struct restore {
	struct import import;		/* has name and xml of the VM that gets the files */
	struct found_point found;
	struct restore_remote *remote;	/* set before restore_open(); may be NULL */
	bool is_outline;		/* the images of the point are still to be fetched */
	char *definition;		/* as the point has it; with --disk it may be NULL */
	char *original;			/* the same, if a peer's was changed before; or NULL */
	const char *own;		/* the one in the record that gets the point; or NULL */
	const json_t *waiting;		/* that record, if the VM waits for its disks; or NULL */
	bool is_of_peer;
	json_t *settings;		/* an object of texts */
	struct restore_file files[IMPORT_COPIES_MAX];
	size_t disks_n, files_n;	/* the disks come first */
	struct restore_file *seed;	/* the last of them; NULL: the VM gets none */
	struct new_disks devices;	/* for those that go to an lvm volume */
	struct buf tpm;			/* its state; empty: the point has none */
	char mark[RESTORE_MARK_SIZE];	/* ends the stem of each file; "": nothing does */
	bool keeps_genid;		/* the guest does not go back in time */
	bool is_damaged;		/* the point was found to be; an older one may be good */
	json_t *damaged;		/* with --damaged: the ranges; else NULL */
	json_t **kept_answer;		/* as for ctl_keep_json(); NULL: it is printed */
};

/* Finds the point of the call, and takes its files, or only the one of --disk. */
bool restore_open(struct restore *restore, struct ctl *ctl, const struct cli_call *call,
		  struct ctl_error *ret_error);
void restore_close(struct restore *restore);

/* NULL: the point has none. The seed counts as a disk here. */
struct restore_file *restore_disk(struct restore *restore, const char *target);
struct restore_file *restore_variables(struct restore *restore);

/* Reads all that the files are made of, and compares it with the sums. An outline is fetched. */
bool restore_check_sums(struct restore *restore, struct ctl_error *ret_error);
/* restore_salvage.c: the same for --damaged, which names the damage instead of refusing it. */
int restore_find_damage(struct restore *restore, const struct backup_progress *progress,
			struct buf *why);
/* After the copy: a store without locks lets a removal change the images meanwhile. */
bool restore_point_is_still_there(const struct restore *restore, struct ctl_error *ret_error);

/*
 * Chooses the path of a file: on --volume, or else on the volume of `beside`, or else on the only
 * one. Its name begins with stem. A disk on an lvm volume is raw, whatever its format was.
 */
bool restore_place(struct restore *restore, struct restore_file *file, const char *beside,
		   const char *stem, struct ctl_error *ret_error);
/* The same for variables of UEFI that the first start makes; for free(). NULL with an error. */
char *restore_place_new_variables(struct restore *restore, struct ctl_error *ret_error);
/* With --cloud-init: places a new seed, and adds it to import.xml. It must be the last file. */
bool restore_add_new_seed(struct restore *restore, struct ctl_error *ret_error);
/* Whether each volume has the space for its files, if no copy follows at once that checks it. */
bool restore_check_space(struct restore *restore, struct ctl_error *ret_error);
/* Checks the sums, makes all files that have a path or none, and lets go of the store. */
bool restore_make_files(struct restore *restore, struct ctl_error *ret_error);
/* Removes the files again if the cluster has refused them, or else says that they stay: false. */
bool restore_give_up(struct restore *restore, int exit);

/* Whether a VM is built on a file that is replaced, or another one uses it; that is said. */
bool restore_old_file_is_needed(const struct restore *restore, const char *path);

/* The directory for the copies of the TPM of import.xml, for the caller to free; NULL: none. */
char *restore_tpm_directory(const struct restore *restore);

/* Sets import.xml to the point's definition for the VM import.name, and places all files. */
bool restore_make_definition(struct restore *restore, struct ctl_error *ret_error);
/* Puts the point's TPM where import.xml looks for it. *ret_copy is the new file, if any. */
bool restore_put_tpm(const struct restore *restore, char **ret_copy, struct ctl_error *ret_error);
void restore_say_lost_tpm(const struct restore *restore);

/* Whether a VM of the daemon's list, or the point's VM, waits for its disks (cluster restore). */
bool restore_vm_waits(const json_t *vm);
bool restore_is_awaited(const struct restore *restore);
/* The disk of a VM that waits, if it is in backup_skip and still exists; else NULL. */
const json_t *restore_surviving_skipped_disk(const json_t *vm, const char *target);
/* Whether an interrupted restore has given a VM that waits the files of that point. */
bool restore_vm_has_point(const json_t *vm, const struct backup_point *point);
/* False: a VM that waits has a point from after the cluster's restore. */
bool restore_old_cluster_has_ended(const json_t *vm, const struct backup_point *point,
				   struct ctl_error *ret_error);

/* The keys that all answers have. */
json_t *restore_answer(const struct restore *restore);
/* The warning for a guest that has gone back in time. */
extern const char restore_old_guest[];

/* Makes import.name and import.xml for a VM that the cluster does not have; places its files. */
bool restore_define_vm(struct restore *restore, struct ctl_error *ret_error);
/*
 * Adds a way on to the refusal of a peer's definition. Nobody can change the definition in a point,
 * and the peer may be dead. Returns false.
 */
bool restore_offer_trust(const struct restore *restore, struct ctl_error *error);

/* The ways of restoring; each returns the exit. */
int restore_as_vm(struct restore *restore);
int restore_in_place(struct restore *restore);
int restore_to_file(struct restore *restore);
int restore_waiting_vm(struct restore *restore);
int restore_all(struct ctl *ctl, const struct cli_call *call);

#endif
