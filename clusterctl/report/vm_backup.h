/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The backups of a VM in vm list and vm show. */
#ifndef CLUSTERCTL_REPORT_VM_BACKUP_H
#define CLUSTERCTL_REPORT_VM_BACKUP_H

#include <jansson.h>

#include "clusterctl/cli/table.h"

/* Whether the VM has a schedule, or was ever backed up. */
bool vm_backup_is_used(const json_t *vm);
/* The age of its last good point. */
void vm_backup_cell(struct table *table, const json_t *vm);
void vm_backup_lines(struct table *table, const json_t *vm);

#endif
