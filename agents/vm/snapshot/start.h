/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Brings the files of a VM's snapshots in line with its record, before QEMU opens any of them. */
#ifndef AGENTS_VM_SNAPSHOT_START_H
#define AGENTS_VM_SNAPSHOT_START_H

#include <stdbool.h>
#include <stddef.h>

#include <libvirt/libvirt.h>

#include "migrate/libvirt/result.h"
#include "wire/schema.pb-c.h"

/* OK; MERGED with the target of a disk as the text; else a failure with a sentence. */
Wire__AgentReply__Code snapshot_before_start(const Wire__DomStart *start, char *ret_text,
					     size_t size);

/* After a revert also gives the definition to restore with, for free(). False with an outcome. */
bool snapshot_before_restore(virConnectPtr conn, const Wire__DomRestore *restore, char **ret_xml,
			     struct outcome *ret);

#endif
