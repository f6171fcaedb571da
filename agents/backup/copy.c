/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The step COPY: the frozen images and the files of a snapshot become a draft. */
#include "backup/copy.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "agents/backup/frozen_disk.h"
#include "agents/backup/work.h"
#include "agents/vm/device/tpm_copies.h"
#include "agents/vm/snapshot_overlay.h"
#include "backup/chain.h"
#include "backup/damage.h"
#include "backup/delta.h"
#include "backup/draft.h"
#include "backup/headers.h"
#include "backup/keys.h"
#include "backup/qcow2.h"
#include "backup/remove.h"
#include "backup/store.h"
#include "backup/sums.h"
#include "base/mem.h"
#include "base/text.h"
#include "domain/clone.h"
#include "domain/device/tpm.h"
#include "domain/metadata.h"
#include "domain/xml_tree.h"
#include "file/file.h"
#include "process/clock.h"

enum { SMALL_FILE_MAX = 128 << 20, OTHER_FILES = 4 }; /* ARM has 64 MiB of variables */

struct disk_plan {
	struct frozen_disk frozen;
	uint8_t *changed;
};

struct drafting {
	struct backup_work *work;
	struct backup_point *draft;
	const struct backup_catalogue *catalogue;
	const struct backup_point *last; /* NULL: nothing is built on */
	struct buf why;
};

static void add_file(struct backup_point *draft, const char *name, const struct backup_sum *sum)
{
	draft->files[draft->n_files++] =
		(struct backup_file){ mem_strdup(name), *sum, clock_wall_ms(), false };
}

static int put_file(struct drafting *drafting, const char *name, const struct buf *content)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", drafting->draft->path, name);
	int r = backup_point_put(drafting->draft, name, content, &drafting->why);
	struct backup_sum sum;

	if (r < 0)
		return r;
	r = backup_sum_file(path, &drafting->work->alive, &sum);
	if (r < 0)
		return backup_fail_at(&drafting->why, r, path);
	add_file(drafting->draft, name, &sum);
	return 0;
}

static int get_file(struct drafting *drafting, const char *path, struct buf *content)
{
	int r = backup_file_read(path, SMALL_FILE_MAX, content);

	return r < 0 ? backup_fail(&drafting->why, r, "%s cannot be read: %s", path, strerror(-r))
		     : 0;
}

static int copy_tpm(struct drafting *drafting, const xmlNode *domain)
{
	const xmlNode *backend =
		dom_child(dom_child(dom_child(domain, "devices"), "tpm"), "backend");
	_cleanup_(buf_free) struct buf state = { 0 };
	const char *directory = tpm_directory(domain);
	int r = directory ? tpm_copies_read(directory, &state) : -ENODATA;

	if (r == 0)
		return put_file(drafting, BACKUP_TPM, &state);
	if (r != -ENODATA)
		return backup_fail(&drafting->why, r, "the TPM state in %s cannot be read: %s",
				   directory, r == -EBADMSG ? "it is damaged" : strerror(-r));
	if (backend)
		backup_work_remark(drafting->work,
				   "the TPM state is not in the backup, because no volume has a "
				   "copy of it: keep the guest's recovery keys elsewhere");
	return 0;
}

/* A VM at rest has only its own variables, and none before its first start. */
static int copy_variables(struct drafting *drafting)
{
	const Wire__BackupOrder *order = drafting->work->order;
	_cleanup_(freep) char *own = backup_order_is_at_rest(order)
					     ? domain_variables_path(order->xml, strlen(order->xml))
					     : NULL;
	const char *path = own ? own : order->snapshot->variables;
	_cleanup_(buf_free) struct buf variables = { 0 };
	int r;

	if (!*path)
		return 0;
	if (own && access(own, F_OK) < 0 && errno == ENOENT) {
		if (order->snapshot->generation)
			backup_work_remark(drafting->work,
					   "the UEFI variables are not in the backup, because %s "
					   "does not exist on the node that ran the backup", own);
		return 0;
	}
	r = get_file(drafting, path, &variables);
	return r < 0 ? r : put_file(drafting, BACKUP_NVRAM, &variables);
}

/* The disks are worth a backup without it. */
static int copy_seed(struct drafting *drafting)
{
	const Wire__BackupOrder *order = drafting->work->order;
	_cleanup_(buf_free) struct buf seed = { 0 };
	int r = *order->seed ? backup_file_read(order->seed, SMALL_FILE_MAX, &seed) : -ENODEV;

	if (r == 0)
		return put_file(drafting, BACKUP_SEED, &seed);
	for (size_t i = 0; i < order->n_disks; i++)
		if (domain_disk_is_seed(order->disks[i]))
			backup_work_remark(drafting->work, "the cloud-init seed %s is not in the "
					   "backup: %s", order->disks[i]->source,
					   *order->seed ? strerror(-r)
							: "it is not on a volume of the node that "
							  "ran the backup");
	return 0;
}

/* domain_blank() would also drop what a restored guest needs, its kernel's command line. */
static int copy_small_files(struct drafting *drafting)
{
	const Wire__BackupOrder *order = drafting->work->order;
	const Wire__VmSnapshot *snapshot = order->snapshot;
	_cleanup_(buf_free) struct buf xml = { 0 }, blank = { 0 }, flaw = { 0 };
	_cleanup_(dom_freep) xmlDoc *doc = NULL;
	int r = backup_order_is_at_rest(order) ? 0 : get_file(drafting, snapshot->definition, &xml);
	xmlNode *domain;

	if (r < 0)
		return r;
	buf_append_str(&xml, order->xml);
	if (dom_read(buf_str(&xml), xml.len, SMALL_FILE_MAX, &doc, &flaw) < 0)
		return backup_fail(&drafting->why, -EBADMSG, "%s is not a valid VM definition",
				   snapshot->definition);
	domain = xmlDocGetRootElement(doc);
	for (xmlNode *at = dom_child(dom_child(domain, "devices"), "graphics"); at;
	     at = dom_next(at, "graphics")) {
		dom_drop_attr(at, "passwd");
		dom_drop_attr(at, "passwdValidTo");
	}
	dom_write(domain, &blank);
	r = put_file(drafting, BACKUP_DEFINITION, &blank);
	if (r == 0)
		r = copy_variables(drafting);
	if (r == 0)
		r = copy_seed(drafting);
	return r < 0 ? r : copy_tpm(drafting, domain);
}

/* ---------------------------------------------------------------- disks */

/* The last point's disk, if this one can be built on it. */
static const struct backup_disk *find_parent(struct drafting *drafting,
					     const struct backup_disk *disk)
{
	const struct backup_point *last = drafting->last;
	const struct backup_disk *before = last ? backup_point_disk(last, disk->target) : NULL;
	_cleanup_(backup_chain_free) struct backup_chain chain = { 0 };
	_cleanup_(backup_image_freep) struct backup_image *inner = NULL;
	_cleanup_(buf_free) struct buf flaw = { 0 };

	/* An image smaller than its parent would hide data that a join could uncover. */
	if (!before || before->size > disk->size)
		return NULL;
	if (backup_chain_read(last, disk->target, &chain, &flaw) == 0 &&
	    backup_disk_seems_good(last, disk->target) &&
	    backup_damage_check_tables(last, disk->target, &drafting->work->alive, &flaw) == 0 &&
	    (!backup_point_is_encrypted(last) || backup_chain_open(&chain, &inner, &flaw) == 0))
		return chain.n < BACKUP_CHAIN_MAX ? before : NULL;
	backup_work_remark(drafting->work,
			   "disk %s was copied in full, because it is damaged in restore point %s "
			   "or in an earlier restore point of that chain",
			   disk->target, last->name);
	return NULL;
}

/*
 * The job whose bitmap has the writes since the last point; 0: none has. Only a snapshot removes a
 * bitmap that the cluster distrusts, so without one the cluster must name it.
 */
static uint64_t find_bitmap(const struct drafting *drafting)
{
	const Wire__BackupOrder *order = drafting->work->order;

	if (order->last && order->last->job == drafting->last->job)
		return order->last->bitmap ? order->last->bitmap : order->last->job;
	return backup_order_is_at_rest(order) ? 0 : drafting->last->job;
}

static int add_extent(void *clusters, const struct backup_extent *extent, struct buf *why)
{
	backup_clusters_add(clusters, extent->offset, extent->length);
	return 0;
}

/*
 * An image that was rolled back, by its array for example, has the older bitmap with fewer marks.
 * So the clusters are added in which the last point differs from that of the bitmap's job.
 */
static bool add_changes_since(const struct drafting *drafting, uint64_t job, const char *target,
			      uint8_t *clusters)
{
	const struct backup_progress *alive = &drafting->work->alive;
	_cleanup_(backup_delta_freep) struct backup_delta *delta = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	const struct backup_point *base = NULL;

	for (size_t i = 0; i < drafting->catalogue->n; i++) {
		const struct backup_point *point = drafting->catalogue->points[i];

		if (!point->flaw && point->job == job &&
		    !backup_point_is_foreign(point, drafting->work->order->cluster))
			base = point;
	}
	return base && backup_point_disk(base, target) &&
	       backup_delta_open(drafting->last, base, target, alive, &delta, &why) == 0 &&
	       backup_delta_read(delta, 0, add_extent, clusters, alive, &why) == 0;
}

/* As frozen_disk_changes(). */
static uint8_t *find_changes(const struct drafting *drafting, const struct frozen_disk *frozen,
			     const struct backup_disk *disk, const struct backup_disk *before)
{
	uint64_t job = find_bitmap(drafting);
	_cleanup_(freep) uint8_t *clusters = NULL;

	if (disk->stamp && disk->stamp == before->stamp && disk->size == before->size &&
	    strcmp(disk->format, before->format) == 0)
		return backup_clusters_new(disk->size);
	clusters = job ? frozen_disk_changes(frozen, job, before, &drafting->work->alive) : NULL;
	if (clusters && job != drafting->last->job &&
	    !add_changes_since(drafting, job, disk->target, clusters))
		return NULL;
	return steal_ptr(clusters);
}

/* A start would be refused for a snapshot that the cluster has not heard of. */
static void point_out_overlay(struct backup_work *work, const Wire__SnapshotLayer *layer)
{
	_cleanup_(freep) char *newer = overlay_find(layer->below);

	if (newer)
		backup_work_remark(work,
				   "%s is a newer overlay of disk %s, but was not backed up, "
				   "because it is not in the VM's definition", newer,
				   layer->target);
}

static int plan_disk(struct drafting *drafting, const Wire__SnapshotLayer *layer,
		     struct disk_plan *plan)
{
	struct backup_disk *disk = &drafting->draft->disks[drafting->draft->n_disks++];
	_cleanup_(backup_image_freep) struct backup_image *source = NULL;
	struct backup_work *work = drafting->work;
	const struct backup_disk *before;
	uint64_t bytes = 0;
	int r = frozen_disk_find(work->order, layer, &plan->frozen, &drafting->why);

	if (r == 0)
		r = frozen_disk_open(&plan->frozen, &source, &drafting->why);
	if (r < 0)
		return r;
	disk->target = mem_strdup(layer->target);
	disk->size = plan->frozen.size = source->size;
	disk->format = mem_strdup(plan->frozen.layers[0].format);
	disk->source = mem_strdup(layer->below);
	disk->top = mem_strdup(layer->top);
	if (backup_order_is_at_rest(work->order)) {
		disk->stamp = frozen_disk_stamp(&plan->frozen, work->order->snapshot->generation);
		point_out_overlay(work, layer);
	}
	before = find_parent(drafting, disk);
	disk->parent = mem_strdup(before ? drafting->last->name : "");
	/* The job of another cluster says nothing about the bitmaps of this one. */
	if (before && !backup_point_is_foreign(drafting->last, work->order->cluster))
		plan->changed = find_changes(drafting, &plan->frozen, disk, before);
	disk->kind = !before ? BACKUP_FULL : plan->changed ? BACKUP_TRACKED : BACKUP_COMPARED;
	if (disk->kind < drafting->draft->kind)
		drafting->draft->kind = disk->kind;
	r = backup_copy_measure(&(struct backup_copy){ .source = source, .changed = plan->changed,
						       .progress = &work->alive },
				&bytes, &drafting->why);
	drafting->draft->read_bytes += bytes;
	return r;
}

static void count_read(void *context, uint64_t bytes)
{
	struct backup_board *board = context;

	board->steps++;
	board->done += bytes;
}

static int copy_disk(struct drafting *drafting, const struct backup_disk *disk,
		     const struct disk_plan *plan)
{
	_cleanup_(freep) char *path = backup_point_image_path(drafting->draft, disk->target);
	_cleanup_(freep) char *backing = backup_qcow2_backing(disk->parent, disk->target);
	_cleanup_(backup_image_freep) struct backup_image *source = NULL;
	const struct backup_progress progress = { count_read, drafting->work->board };
	const Wire__BackupOrder *order = drafting->work->order;
	const struct backup_point *draft = drafting->draft;
	const struct backup_encryption *encryption =
		backup_point_is_encrypted(draft) ? &draft->encryption : NULL;
	struct backup_sum sum;
	int r = frozen_disk_check(&plan->frozen, &drafting->why);

	if (r == 0)
		r = frozen_disk_open(&plan->frozen, &source, &drafting->why);
	if (r == 0 && source->size != disk->size)
		r = backup_fail(&drafting->why, -ESTALE,
				"the size of %s has changed", disk->source);
	if (r == 0)
		r = backup_copy_run(&(struct backup_copy){ source, path, backing, plan->changed,
							   order->rate, &progress,
							   order->duty_percent,
							   draft->has_block_sums, encryption },
				    &sum, &drafting->why);
	if (r == 0)
		add_file(drafting->draft, strrchr(path, '/') + 1, &sum);
	return r;
}

static int copy_disks(struct drafting *drafting)
{
	const Wire__VmSnapshot *snapshot = drafting->work->order->snapshot;
	struct disk_plan *plans = mem_new_array(struct disk_plan, snapshot->n_layers);
	uint64_t awake_us = clock_us();
	int r = 0;

	for (size_t i = 0; r == 0 && i < snapshot->n_layers; i++) {
		r = plan_disk(drafting, snapshot->layers[i], &plans[i]);
		backup_copy_rest(drafting->work->order->duty_percent, &awake_us);
	}
	drafting->work->board->total = drafting->draft->read_bytes;
	for (size_t i = 0; r == 0 && i < snapshot->n_layers; i++)
		r = copy_disk(drafting, &drafting->draft->disks[i], &plans[i]);
	for (size_t i = 0; i < snapshot->n_layers; i++) {
		if (r == 0)
			r = frozen_disk_check(&plans[i].frozen, &drafting->why);
		frozen_disk_free(&plans[i].frozen);
		free(plans[i].changed);
	}
	free(plans);
	return r;
}

/* ---------------------------------------------------------------- the draft */

static bool order_is_valid(const struct backup_work *work)
{
	const Wire__VmSnapshot *snapshot = work->order->snapshot;

	if (!work->domain || !text_valid_name(work->domain->name, BACKUP_NAME_MAX) ||
	    !backup_valid_uuid(work->domain->uuid) || !work->order->job || !snapshot ||
	    snapshot->n_layers > BACKUP_DISKS_MAX)
		return false;
	for (size_t i = 0; i < snapshot->n_layers; i++)
		if (!text_valid_name(snapshot->layers[i]->target, BACKUP_NAME_MAX / 2) ||
		    !text_valid_name(snapshot->layers[i]->format, BACKUP_NAME_MAX) ||
		    snapshot->layers[i]->below[0] != '/')
			return false;
	return true;
}

static void describe(const struct backup_work *work, uint64_t sequence, struct backup_point *draft)
{
	const Wire__BackupOrder *order = work->order;

	draft->name = mem_strdup(strrchr(draft->path, '/') + 1);
	draft->vm = mem_strdup(work->domain->name);
	draft->uuid = mem_strdup(work->domain->uuid);
	if (backup_valid_uuid(order->cluster))
		text_copy(draft->cluster, sizeof(draft->cluster), order->cluster);
	draft->job = order->job;
	draft->at_ms = order->snapshot->at_ms;
	draft->sequence = sequence;
	draft->frozen = order->snapshot->frozen;
	draft->for_replica = order->frequent;
	draft->by_hand = order->by_hand && !order->frequent;
	draft->kind = order->snapshot->n_layers ? BACKUP_TRACKED : BACKUP_FULL;
	draft->settings = mem_new_array(struct backup_setting, order->n_settings);
	for (size_t i = 0; i < order->n_settings; i++)
		draft->settings[draft->n_settings++] = (struct backup_setting){
			mem_strdup(order->settings[i]->key), mem_strdup(order->settings[i]->value)
		};
	draft->disks = mem_new_array(struct backup_disk, order->snapshot->n_layers);
	draft->files = mem_new_array(struct backup_file, order->snapshot->n_layers + OTHER_FILES);
}

/* The record is older than the store after a restore of the cluster, or after a cancelled KEEP. */
static void point_out_loss(struct backup_work *work, const struct backup_catalogue *catalogue)
{
	const Wire__BackupPoint *last = work->order->expects_last ? work->order->last : NULL;
	const struct backup_point *newest = backup_catalogue_newest(catalogue);
	const char *slash = last ? strrchr(last->point, '/') : NULL;

	if (!slash || backup_catalogue_find(catalogue, slash + 1) ||
	    (newest && newest->at_ms >= last->at_ms))
		return;
	backup_work_remark(work, "%s %s no longer in %s: if the VM's backup store has not been "
			   "changed since then, find out who deleted %s", slash + 1,
			   catalogue->n ? "is" : "and all earlier restore points are",
			   work->order->path, catalogue->n ? "it" : "them");
}

static int choose_format(struct drafting *drafting)
{
	const Wire__StoreRules *rules = drafting->work->order->rules;

	drafting->draft->has_block_sums = rules;
	if (!rules || !rules->keys || !rules->keys->encrypts)
		return 0;
	return backup_keys_add_wrapped(rules->keys->keys, rules->keys->n_keys,
				       drafting->work->key_file ?: "", &drafting->draft->encryption,
				       &drafting->why);
}

/*
 * The keys are in the cluster's records, so a VM that was restored elsewhere, or a cluster that was
 * restored from older records, may encrypt otherwise although nobody has asked for that.
 */
static void point_out_other_encryption(const struct drafting *drafting)
{
	const struct backup_catalogue *catalogue = drafting->catalogue;
	const struct backup_point *before = backup_catalogue_newest(catalogue);
	const Wire__BackupOrder *order = drafting->work->order;
	bool is_decided = order->rules && order->rules->keys;

	/* Until somebody has turned encryption on or off here, each backup warns. */
	for (size_t i = 0; !is_decided && i < catalogue->n; i++)
		if (backup_point_is_encrypted(catalogue->points[i]))
			before = catalogue->points[i];
	if (!before || !backup_point_is_foreign(before, order->cluster) ||
	    backup_encryption_equal(&before->encryption, &drafting->draft->encryption))
		return;
	if (!backup_point_is_encrypted(drafting->draft))
		backup_work_remark(drafting->work,
				   "this backup is not encrypted, although restore point %s is: "
				   "run clusterctl vm backup encrypt%s", before->name,
				   is_decided ? "" : ", or confirm with its option --off");
	else if (backup_point_is_encrypted(before) || !*before->from)
		backup_work_remark(drafting->work,
				   "this backup is encrypted with the last passphrase in this "
				   "cluster's records, but restore point %s %s: if you do not know "
				   "that passphrase, run clusterctl vm backup encrypt",
				   before->name,
				   backup_point_is_encrypted(before) ? "has another key"
								     : "is not encrypted");
}

/* Each backup looks, so that a header is repaired while its copy is still intact. */
static void mend_headers(struct backup_work *work, const char *vm_path)
{
	_cleanup_(argv_free) struct argv said = { 0 };

	backup_headers_mend(vm_path, BACKUP_MEND_REPAIR | BACKUP_MEND_UPKEEP, &work->alive, &said);
	for (size_t i = 0; i < said.count; i++)
		backup_work_remark(work, "%s", said.items[i]);
}

static int write_draft(struct drafting *drafting)
{
	_cleanup_(backup_catalogue_free) struct backup_catalogue catalogue = { 0 };
	struct backup_work *work = drafting->work;
	const Wire__BackupOrder *order = work->order;
	_cleanup_(freep) char *vm_path = NULL;
	_cleanup_(closep) int lock = -1;
	const struct backup_point *newest;
	int r = choose_format(drafting) ?: backup_store_check_mounted(order->path, &drafting->why);

	if (r == 0)
		r = backup_vm_directory(order->path, work->domain->name, work->domain->uuid,
					&vm_path, &drafting->why);
	if (r == 0)
		r = backup_work_lock(work, vm_path, &lock, &drafting->why);
	if (r < 0)
		return r;
	mend_headers(work, vm_path);
	r = backup_catalogue_read(vm_path, &catalogue, &drafting->why);
	if (r < 0)
		return r;
	backup_drafts_delete(vm_path, order->job - 1, &work->alive);
	r = backup_draft_make(vm_path, order->job, order->snapshot->at_ms, &drafting->draft->path,
			      &drafting->why);
	if (r < 0)
		return r;
	drafting->catalogue = &catalogue;
	point_out_loss(work, &catalogue);
	point_out_other_encryption(drafting);
	newest = backup_catalogue_newest(&catalogue);
	describe(work, backup_catalogue_next_sequence(&catalogue), drafting->draft);
	if (newest && !order->full && strcmp(newest->uuid, work->domain->uuid) == 0 &&
	    backup_encryption_equal(&newest->encryption, &drafting->draft->encryption))
		drafting->last = newest;
	r = copy_small_files(drafting);
	if (r == 0)
		r = copy_disks(drafting);
	if (r == 0)
		r = backup_point_save(drafting->draft, &drafting->why);
	if (r == 0)
		backup_headers_save(drafting->draft, &work->alive);
	return r;
}

/* A good backup tidies up, too; but these files may keep each one from fitting. */
static void free_room(struct backup_work *work)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(freep) char *vm_path = NULL;
	_cleanup_(closep) int lock = -1;

	if (backup_vm_directory(work->order->path, work->domain->name, work->domain->uuid, &vm_path,
				&why) == 0 &&
	    backup_lock(vm_path, BACKUP_LOCK_EXCLUSIVE, &lock, &why) == 0)
		backup_remove_leftovers(vm_path, &work->alive);
}

void backup_work_copy(struct backup_work *work)
{
	_cleanup_(backup_point_freep) struct backup_point *draft = mem_new(struct backup_point);
	struct drafting drafting = { .work = work, .draft = draft };
	int r;

	if (!order_is_valid(work)) {
		backup_work_remark(work, "the request lacks a valid VM, job or snapshot");
	} else if ((r = write_draft(&drafting)) == 0) {
		backup_work_succeed(work, draft);
	} else {
		buf_reset(&work->text);
		backup_work_remark(work, "%s", buf_str(&drafting.why));
		if (draft->path)
			backup_discard(draft->path, &work->alive);
		if (r == -ENOSPC || r == -EDQUOT)
			free_room(work);
	}
	buf_free(&drafting.why);
}
