/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Seed: the image from which cloud-init sets a guest up at its first start, an ISO 9660 file system
 * with the label cidata. It lies in the VM's directory on a volume, so every node has it. It may
 * hold secrets: only its owner reads it, and no record has its content.
 *
 * ISO 9660 leaves the first 32 KiB of an image unused. A seed has its cloud_config_spec() there,
 * which thus follows the VM into backups and replicas.
 */
#ifndef CLUSTERCTL_VM_CLONE_SEED_H
#define CLUSTERCTL_VM_CLONE_SEED_H

#include "clusterctl/client/session.h"
#include "clusterctl/vm/clone/cloud_config.h"

/* boot_medium_is_seed() knows a seed by this name. */
#define SEED_STEM "cloud-init"
#define SEED_END "iso"
enum { SEED_NOTE_SIZE = 32 * 1024 };

struct seed {
	struct cloud_config config;
	char *path;	/* where it will be, once seed_attach() was called */
	json_t *files;
};

/* Reads each --cloud-init of the call. */
bool seed_read(struct seed *seed, const struct cli_call *call, struct ctl_error *ret_error);
bool seed_is_asked(const struct seed *seed);
void seed_free(struct seed *seed);

/* Replaces *xml by a definition that has the seed at that path, and no earlier one. */
bool seed_attach(struct seed *seed, const char *vm, const char *path, char **xml,
		 struct ctl_error *ret_error);

/* Makes the image in a directory of staging.h. */
bool seed_write(const struct seed *seed, const char *directory, struct ctl_error *ret_error);

/* Reads what a seed was made from, or -errno. A seed without a note counts as two files. */
int seed_read_spec(const char *path, json_t **ret);
/* Whether this node can make a seed. */
bool seed_has_tool(struct ctl_error *ret_error);

#endif
