/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_SANDBOX_H
#define DOMAIN_SANDBOX_H

/*
 * A sandbox is the definition in which a backup is booted: the guest's own machine, processor and
 * disk controllers, and nothing that reaches the host or a network.
 *
 * The definition of a backup is not trusted. So the sandbox takes over only the elements and
 * attributes of domain/allowed.h that a boot needs, and the caller gives all of its paths, except
 * that of the firmware.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"

/* No VM of a cluster has such a name. One of each is enough: a node boots one backup at a time. */
#define SANDBOX_NAME "_clusterd-verify"
#define SANDBOX_UUID "c1a57e4d-0000-4000-8000-766572696679"

/* A trial locks this directory. The mark and the TPM's directory last until nothing is left. */
#define SANDBOX_DIRECTORY "/run/clusterd-verify"
#define SANDBOX_MARK SANDBOX_DIRECTORY ".used"
#define SANDBOX_TPM_ROOT "/var/lib/libvirt/swtpm"
#define SANDBOX_TPM_HOME SANDBOX_TPM_ROOT "/" SANDBOX_UUID

enum { SANDBOX_SPARE_MIB = 512 }; /* for QEMU itself, and qemu-nbd */

/* Strings are borrowed for the call. */
struct sandbox_disk {
	const char *target; /* vda */
	const char *socket; /* of an NBD server */
};

struct sandbox_files {
	const struct sandbox_disk *disks; /* other disks are left out, other CD drives are empty */
	size_t disks_n;
	const char *nvram;           /* libvirt makes it if it is missing */
	const char *kernel, *initrd; /* used only if the definition has such a file */
};

/* What the caller has to provide before the sandbox starts. */
struct sandbox_needs {
	uint64_t memory_mib;
	char *kernel, *initrd; /* as the definition names them; NULL: none */
	bool has_tpm;
	size_t disks_n; /* that the guest can write */
};
void sandbox_needs_free(struct sandbox_needs *needs);

/* Both give -EINVAL with a sentence. */
int sandbox_read_needs(const char *xml, size_t size, struct sandbox_needs *ret, struct buf *why);
int sandbox_write(const char *xml, size_t size, const struct sandbox_files *files, struct buf *out,
		  struct buf *why);

#endif
