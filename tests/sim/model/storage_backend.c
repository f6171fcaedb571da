/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The storage backend of the model disk: it does no work, and fails only on request. */
#include "tests/sim/model/storage_backend.h"

#include <stdlib.h>

#include "base/mem.h"

int storage_backend_load(const struct disk *disk, const struct build *build, struct core *core)
{
	const struct disk_entry *entry;
	int r = 0;

	build->load_promise(core, disk->promised);
	build->load_alone(core, disk->alone, disk->alone_voters);
	build->load_together(core, disk->together, disk->together_voters);
	build->load_applied(core, disk->applied, disk->applied_epoch);
	/* One that cannot be read is counted, and reported at the end. */
	for (uint32_t table = 0; table < DISK_TABLES; table++)
		for (size_t i = 0; i < idmap_count(&disk->records[table]); i++) {
			uint64_t id;
			const struct disk_record *record = idmap_at(&disk->records[table], i, &id);

			build->load_record(core, table, id, record->packed.data,
					   record->packed.len);
		}
	idmap_each (&disk->log, i, entry)
		if (r == 0)
			r = build->load_entry(core, entry->index, entry->epoch, entry->command.data,
					      entry->command.len);
	return r ? r : build->load_done(core);
}

static void model_begin(uint64_t seed)
{
}

static struct storage_backend *model_create(uint32_t node, uint64_t seed)
{
	struct storage_backend *backend = mem_new(struct storage_backend);

	backend->kind = &storage_backend_model;
	backend->node = node;
	return backend;
}

static void model_free(struct storage_backend *backend)
{
	free(backend);
}

static bool model_found(struct storage_backend *backend, uint64_t id,
			const struct persist *persists, size_t n)
{
	return true;
}

static enum storage_backend_found model_open(struct storage_backend *backend,
					     const struct disk *disk, const struct disk *other,
					     bool may_lose)
{
	if (backend->fault == STORAGE_BACKEND_READ) {
		backend->fault = STORAGE_BACKEND_WELL;
		return STORAGE_BACKEND_FAILED;
	}
	return may_lose ? STORAGE_BACKEND_DAMAGED : STORAGE_BACKEND_AS_IT_IS;
}

static enum storage_backend_found model_write(struct storage_backend *backend,
					      const struct disk *disk, size_t n, bool rested)
{
	return backend->fault == STORAGE_BACKEND_WELL || backend->fault == STORAGE_BACKEND_READ
		       ? STORAGE_BACKEND_AS_IT_IS
		       : STORAGE_BACKEND_FAILED;
}

static bool model_end(struct storage_backend *backend, const struct disk *disk, size_t n,
		      enum storage_backend_end how)
{
	return true;
}

static void model_nothing(struct storage_backend *backend)
{
}

static bool model_set_aside(struct storage_backend *backend)
{
	return true;
}

static bool model_flip(struct storage_backend *backend, uint64_t draw)
{
	return true;
}

const struct storage_backend_kind storage_backend_model = {
	.name = "model",
	.begin = model_begin,
	.create = model_create,
	.free = model_free,
	.found = model_found,
	.open = model_open,
	.write = model_write,
	.end = model_end,
	.copy = model_nothing,
	.turn_back = model_nothing,
	.wipe = model_nothing,
	.set_aside = model_set_aside,
	.flip = model_flip,
};
