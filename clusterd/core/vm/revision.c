/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/revision.h"

#include <stdbool.h>
#include <string.h>

#include "base/digest.h"
#include "base/cleanup.h"

static uint64_t revision_add_nodes(uint64_t digest, const uint32_t *nodes, size_t n)
{
	for (size_t i = 0; i < n; i++)
		digest = digest_add_u64(digest, nodes[i]);
	return digest_add_u64(digest, 0);
}

/* Apply compares the result, so another field needs a feature level. */
uint64_t vm_revision(const Wire__Vm *vm)
{
	static const Wire__VmBackup no_backup = WIRE__VM_BACKUP__INIT;
	const Wire__VmBackup *backup = vm->backup ?: &no_backup;
	const char *const texts[] = { vm->xml, vm->tags, vm->notes, vm->cpu, vm->apart, vm->spread,
				      vm->together, vm->near, backup->schedule, backup->keep,
				      backup->skip };
	const uint64_t numbers[] = { vm->id, vm->wanted, vm->priority, vm->drain,
				     vm->stop_timeout_s, backup->store };
	const bool flags[] = { vm->unmanaged, vm->no_ha, vm->is_template, vm->no_balance,
			       vm->is_windows, vm->restart_on_shutdown };
	uint64_t digest = digest_start();

	for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
		digest = digest_add(digest, texts[i], strlen(texts[i]) + 1);
	for (size_t i = 0; i < ARRAY_SIZE(numbers); i++)
		digest = digest_add_u64(digest, numbers[i]);
	for (size_t i = 0; i < ARRAY_SIZE(flags); i++)
		digest = digest_add_u64(digest, flags[i]);
	digest = revision_add_nodes(digest, vm->possible_owners, vm->n_possible_owners);
	digest = revision_add_nodes(digest, vm->preferred_owners, vm->n_preferred_owners);
	for (size_t i = 0; i < vm->n_after; i++)
		digest = digest_add_u64(digest, vm->after[i]);
	if (vm->yields)
		digest = digest_add(digest, "yield", strlen("yield"));
	return digest_finish(digest) ?: 1;
}

const Wire__VmSet *vm_settings_in(const Wire__Command *command)
{
	if (command->also && command->also->n_settings)
		return command->also->settings[0]->set;
	return command->body_case == WIRE__COMMAND__BODY_VM_SET ? command->vm_set : NULL;
}
