/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/snapshot/start.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "agents/vm/snapshot/layer_file.h"
#include "base/mem.h"
#include "domain/definition.h"
#include "domain/device/disk_image.h"
#include "domain/device/genid.h"
#include "migrate/libvirt/connection.h"
#include "migrate/libvirt/saved_memory.h"

#define CODE(x) WIRE__AGENT_REPLY__CODE__##x

static bool start_opens(const Wire__DomStart *start, const char *path)
{
	bool opens = false;

	for (size_t d = 0; start && d < start->n_disks; d++) {
		opens |= strcmp(start->disks[d]->source, path) == 0;
		for (size_t c = 0; c < start->disks[d]->n_chain; c++)
			opens |= strcmp(start->disks[d]->chain[c], path) == 0;
	}
	return opens;
}

/*
 * A file that stays takes room, and is no reason to keep a guest from starting. An edit may have
 * named one of them since; start is NULL for a restore, which follows no edit.
 */
static void delete_unused(const Wire__SnapshotFiles *files, const Wire__DomStart *start)
{
	for (size_t i = 0; i < files->n_unused; i++) {
		int r = start_opens(start, files->unused[i]) ? 0
							     : layer_file_delete(files->unused[i]);

		if (r < 0)
			fprintf(stderr, "delete of=%s failed: %s\n", files->unused[i],
				strerror(-r));
	}
}

/* The last image shows that all is done, and the guest may have run since. */
static int make_reverted(const Wire__VmSnapshot *snapshot, const char *xml, char *ret_why,
			 size_t size)
{
	_cleanup_(freep) char *variables = domain_variables_path(xml, strlen(xml));
	int r = 0;

	if (variables && *snapshot->variables && snapshot->n_layers &&
	    access(snapshot->layers[snapshot->n_layers - 1]->top, F_OK) < 0)
		r = errno == ENOENT ? layer_file_copy(snapshot->variables, variables) : -errno;
	if (r < 0)
		snprintf(ret_why, size, "the UEFI variables cannot be copied from %.300s: %s",
			 snapshot->variables, strerror(-r));
	for (size_t i = 0; r == 0 && i < snapshot->n_layers; i++)
		r = layer_file_make(snapshot->layers[i], 0, ret_why, size);
	return r;
}

static Wire__AgentReply__Code check_mark(const Wire__VmSnapshot *snapshot,
					 const Wire__SnapshotLayer *layer, char *ret_text,
					 size_t size)
{
	enum layer_mark mark;
	int r = layer_file_read_mark(layer->top, snapshot->generation, &mark);

	if (r < 0) {
		snprintf(ret_text, size, "%.300s: %s", layer->top, strerror(-r));
		return CODE(FAILED);
	}
	if (mark == LAYER_MARKED_BY_OTHER) {
		snprintf(ret_text, size,
			 "%.300s is marked as merged, but the mark is not from the VM's last run, "
			 "so it is unknown which image is newer: see doc/vm-snapshots.md",
			 layer->top);
		return CODE(REFUSED);
	}
	snprintf(ret_text, size, "%s", layer->target);
	return mark == LAYER_MARKED ? CODE(MERGED) : CODE(OK);
}

/*
 * QEMU links the image above to the one below before it has flushed that. The merged layer still
 * has all its data, so it is put back between them.
 */
static Wire__AgentReply__Code undo_link(const Wire__Disk *disk, const Wire__SnapshotLayer *layer,
					char *ret_text, size_t size)
{
	for (size_t i = 0; i < disk->n_chain; i++)
		if (strcmp(disk->chain[i], layer->top) == 0 &&
		    layer_file_relink(i ? disk->chain[i - 1] : disk->source, layer->top, ret_text,
				      size) < 0)
			return CODE(FAILED);
	return CODE(OK);
}

static Wire__AgentReply__Code check_merging(const Wire__DomStart *start, char *ret_text,
					    size_t size)
{
	const Wire__VmSnapshot *snapshot = start->files->merging;
	Wire__AgentReply__Code code = CODE(OK);

	for (size_t p = 0; code == CODE(OK) && p < snapshot->n_layers * start->n_disks; p++) {
		const Wire__SnapshotLayer *layer = snapshot->layers[p / start->n_disks];
		const Wire__Disk *disk = start->disks[p % start->n_disks];

		if (strcmp(disk->target, layer->target) != 0)
			continue;
		code = strcmp(disk->source, layer->top) == 0
			       ? check_mark(snapshot, layer, ret_text, size)
			       : undo_link(disk, layer, ret_text, size);
	}
	return code;
}

Wire__AgentReply__Code snapshot_before_start(const Wire__DomStart *start, char *ret_text,
					     size_t size)
{
	const Wire__SnapshotFiles *files = start->files;

	delete_unused(files, start);
	if (files->reverted && make_reverted(files->reverted, start->xml, ret_text, size) < 0)
		return CODE(FAILED);
	return files->merging ? check_merging(start, ret_text, size) : CODE(OK);
}

/* The memory names the images of then, which nobody may write any more. */
static char *define_on_tops(const char *xml, const Wire__VmSnapshot *snapshot)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	char why[DOMAIN_WHY_SIZE];
	struct buf out = { 0 };

	if (domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)) < 0)
		return NULL;
	for (size_t i = 0; i < snapshot->n_layers; i++)
		if (!domain_disk_image_set(hardware, snapshot->layers[i]->target,
					   snapshot->layers[i]->top, "qcow2"))
			return NULL;
	domain_edit_write(hardware, &out);
	return buf_steal_str(&out);
}

bool snapshot_before_restore(virConnectPtr conn, const Wire__DomRestore *restore, char **ret_xml,
			     struct outcome *ret)
{
	const Wire__VmSnapshot *snapshot = restore->files->reverted;
	_cleanup_(freep) char *saved = NULL, *xml = NULL;
	char *pinned;
	int r;

	delete_unused(restore->files, NULL);
	if (!snapshot)
		return true;
	saved = virDomainSaveImageGetXMLDesc(conn, snapshot->image,
					     VIR_DOMAIN_SAVE_IMAGE_XML_SECURE);
	xml = saved ? define_on_tops(saved, snapshot) : NULL;
	if (!xml) {
		outcome_set(ret, OUTCOME_FAILED, "the memory of the snapshot %s cannot be used: %s",
			    snapshot->name, saved ? "it was saved with different disks"
						  : connection_error());
		return false;
	}
	ret->code = OUTCOME_FAILED;
	if (make_reverted(snapshot, xml, ret->text, sizeof(ret->text)) < 0)
		return false;
	r = saved_memory_link(snapshot->image, restore->path);
	if (r < 0) {
		outcome_set(ret, OUTCOME_FAILED, "%.300s: %s", snapshot->image, strerror(-r));
		return false;
	}
	pinned = genid_pinned_as(xml, restore->xml);
	*ret_xml = pinned ? pinned : steal_ptr(xml);
	return true;
}
