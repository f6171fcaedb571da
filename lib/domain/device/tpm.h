/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_DEVICE_TPM_H
#define DOMAIN_DEVICE_TPM_H

/*
 * Where the nodes keep copies of an emulated TPM's state (agents/vm/device/tpm_copies.h). libvirt
 * has no element for that, so it is in the metadata, which travels with the guest:
 *
 *     <clusterd-tpm:copies xmlns:clusterd-tpm='…' dir='VOLUME/.clusterd/tpm/UUID'/>
 *
 * A directory with another uuid is never kept, so that no clone gets the TPM of its source.
 */

#include "domain/xml_tree.h"

#define TPM_NAMESPACE "https://clusterd.example/xmlns/tpm/1"

/* The directory; NULL: the definition names none, or has no TPM 2.0 whose state can be copied. */
const char *tpm_directory(const xmlNode *domain);
/* The same of a text, for the caller to free. */
char *tpm_directory_in(const char *xml);

/*
 * Names the directory: as before if that is on one of the volumes, else on the volume of the
 * variables of UEFI or of the first disk that is a file. Names none if there is no such volume.
 */
void tpm_settle(xmlNode *domain, const char *uuid, const char *const *volumes, size_t volumes_n);
/* The same for the text of a definition that names none; it stays as it is if it gets none. */
void tpm_settle_text(struct buf *xml, const char *uuid, const char *const *volumes,
		     size_t volumes_n);
/* Takes the directory out of the text of a definition. */
void tpm_unsettle_text(struct buf *xml);

#endif
