/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes a snapshot: makes its files, and puts the guest on the new images. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include <libvirt/virterror.h>

#include "agents/vm/snapshot/active_image.h"
#include "agents/vm/snapshot/bitmaps.h"
#include "agents/vm/snapshot/device_bitmap.h"
#include "agents/vm/snapshot/layer_file.h"
#include "agents/vm/snapshot/work.h"
#include "base/mem.h"
#include "domain/device/disk_image.h"
#include "migrate/libvirt/other_backup.h"
#include "migrate/libvirt/saved_memory.h"
#include "process/spare_space.h"

enum { FREEZE_DEFAULT_S = 60, SHORT_JOB_MS = 1000 };

static size_t count_disks_on(const struct snapshot_work *work, bool top)
{
	const Wire__VmSnapshot *snapshot = work->order->snapshot;
	size_t n = 0;

	for (size_t i = 0; i < snapshot->n_layers; i++) {
		const Wire__SnapshotLayer *layer = snapshot->layers[i];
		const Wire__Disk *disk = snapshot_work_disk(work, layer->target);

		n += disk && strcmp(disk->source, top ? layer->top : layer->below) == 0;
	}
	return n;
}

/* A backup by another tool, for example, which holds libvirt's lock for as long as it likes. */
static bool has_foreign_job(const struct snapshot_work *work)
{
	int type = VIR_DOMAIN_JOB_NONE, n = 0, operation = VIR_DOMAIN_JOB_OPERATION_UNKNOWN;
	virTypedParameterPtr params = NULL;

	if (virDomainGetJobStats(work->domain, &type, &params, &n, 0) < 0)
		return false;
	virTypedParamsGetInt(params, n, VIR_DOMAIN_JOB_OPERATION, &operation);
	virTypedParamsFree(params, n);
	return type != VIR_DOMAIN_JOB_NONE && operation != VIR_DOMAIN_JOB_OPERATION_SNAPSHOT;
}

static const char foreign_job[] =
	"another tool has a job running on the VM, such as a backup: try again when it has "
	"finished";

static enum outcome_code refusal_code(const struct snapshot_work *work)
{
	return other_backup_runs(work->domain) ? OUTCOME_OTHER_BACKUP : OUTCOME_REFUSED;
}

/* ---------------------------------------------------------------- the files */

static bool refuse_file(struct snapshot_work *work, const char *path, int r)
{
	if (r < 0)
		outcome_set(&work->outcome, OUTCOME_REFUSED, "%.400s: %s", path, strerror(-r));
	return r < 0;
}

static bool volume_has_room(struct snapshot_work *work, const char *path, uint64_t bytes)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	if (spare_space_check_snapshot(path, bytes, &why) == 0)
		return true;
	outcome_set(&work->outcome, OUTCOME_REFUSED, "%s", buf_str(&why));
	return false;
}

static bool new_file_has_room(struct snapshot_work *work, const char *path, uint64_t bytes)
{
	const char *slash = strrchr(path, '/');
	_cleanup_(freep) char *directory = mem_strndup(path, slash ? (size_t)(slash - path) : 0);

	return volume_has_room(work, directory, bytes);
}

static bool memory_has_room(struct snapshot_work *work)
{
	const char *image = work->order->snapshot->image;

	return !refuse_file(work, image, saved_memory_make_place(image)) &&
	       new_file_has_room(work, image, work->essence->memory_mib << 20);
}

/* The file on top of a device would grow until the VM is stopped, and its volume may be small. */
static bool devices_can_be_merged(struct snapshot_work *work)
{
	for (size_t i = 0; i < work->order->snapshot->n_layers; i++)
		if (work->order->snapshot->layers[i]->device)
			return snapshot_work_may_mirror(work, &work->outcome);
	return true;
}

static bool keep_definition(struct snapshot_work *work)
{
	const Wire__VmSnapshot *snapshot = work->order->snapshot;
	const char *xml = work->order->xml;
	_cleanup_(freep) char *variables = domain_variables_path(xml, strlen(xml));

	if (variables && *snapshot->variables &&
	    refuse_file(work, variables, layer_file_copy(variables, snapshot->variables)))
		return false;
	return !refuse_file(work, snapshot->definition,
			    layer_file_write(snapshot->definition, xml));
}

void snapshot_make(struct snapshot_work *work)
{
	const Wire__VmSnapshot *snapshot = work->order->snapshot;
	char why[sizeof(work->outcome.text)];

	if (!snapshot_work_look(work) || !snapshot_work_may_write(work, &work->outcome))
		return;
	if (count_disks_on(work, false) != snapshot->n_layers) {
		outcome_set(&work->outcome, OUTCOME_REFUSED,
			    "another tool has just changed the VM's disks: try again");
		return;
	}
	if (has_foreign_job(work)) {
		outcome_set(&work->outcome, refusal_code(work), "%s", foreign_job);
		return;
	}
	if (*snapshot->image && work->state == VIR_DOMAIN_PAUSED &&
	    work->reason == VIR_DOMAIN_PAUSED_CRASHED) {
		outcome_set(&work->outcome, OUTCOME_REFUSED,
			    "the guest has crashed, so it could not resume from a memory snapshot: "
			    "omit --memory");
		return;
	}
	if (!devices_can_be_merged(work) || (*snapshot->image && !memory_has_room(work)))
		return;
	for (size_t i = 0; i < snapshot->n_layers; i++) {
		const Wire__SnapshotLayer *layer = snapshot->layers[i];

		if (layer->device ? !new_file_has_room(work, layer->top, 0)
				  : !volume_has_room(work, layer->below, 0))
			return;
		if (layer_file_make(layer, snapshot->backup, why, sizeof(why)) < 0) {
			outcome_set(&work->outcome, OUTCOME_REFUSED, "%s", why);
			return;
		}
	}
	if (keep_definition(work))
		outcome_set(&work->outcome, OUTCOME_OK, "%s", "");
}

/* ---------------------------------------------------------------- freezing */

/* libvirt's own flag for this waits for a guest agent without end, and holds up migrations. */
static struct upkeep_freeze freeze_guest(struct snapshot_work *work, struct buf *remarks)
{
	if (work->state == VIR_DOMAIN_PAUSED)
		buf_append_str(remarks, work->reason == VIR_DOMAIN_PAUSED_CRASHED ?
			"the guest has crashed"
										  :
			       "the VM is paused");
	else if (!work->has_guest_agent)
		buf_append_str(remarks, "the guest agent is not running");
	else
		return upkeep_freeze(work->request->agent, work->request->guest, work->domain,
				     work->order->freeze_s ? work->order->freeze_s
							   : FREEZE_DEFAULT_S,
				     remarks);
	return (struct upkeep_freeze){ 0 };
}

/* ---------------------------------------------------------------- switching */

/* A guest that resets itself in a loop keeps libvirt busy for ever, with one short job for each. */
static bool is_busy(const struct snapshot_work *work, const virDomainControlInfo *control)
{
	return control->state != VIR_DOMAIN_CONTROL_OK &&
	       (control->state == VIR_DOMAIN_CONTROL_ERROR || control->stateTime >= SHORT_JOB_MS ||
		!upkeep_has_just_booted(work->request->agent, work->request->guest));
}

/* A call of an agent that has died may still be under way in libvirtd. */
static bool look_when_idle(struct snapshot_work *work)
{
	virDomainControlInfo control;
	virDomainJobInfo job;

	if (has_foreign_job(work))
		return snapshot_work_look(work);
	if (virDomainGetControlInfo(work->domain, &control, 0) < 0 || is_busy(work, &control) ||
	    virDomainGetJobInfo(work->domain, &job) < 0 || job.type != VIR_DOMAIN_JOB_NONE) {
		outcome_set(&work->outcome, OUTCOME_TIMEOUT, "libvirt is busy with the VM");
		return false;
	}
	return snapshot_work_look(work);
}

/* Below a missing mount, no descriptor has the file's path, so QEMU itself is asked. */
static int top_is_in_use(const struct snapshot_work *work, const Wire__SnapshotLayer *layer)
{
	int r;

	if (access(layer->top, F_OK) == 0 || errno != ENOENT)
		return layer_file_is_open(work->request->guest->uuid, layer->top);
	r = active_image_is(work->domain, layer->top);
	return r < 0 ? -EIO : r;
}

/*
 * A libvirtd that dies in the middle forgets the new images, though QEMU may write to them. So only
 * QEMU can prove that the guest is on the old ones. False with an outcome.
 */
static bool is_on_old_images(struct snapshot_work *work)
{
	const Wire__VmSnapshot *snapshot = work->order->snapshot;
	int r = count_disks_on(work, false) != snapshot->n_layers;

	for (size_t i = 0; r == 0 && i < snapshot->n_layers; i++)
		r = top_is_in_use(work, snapshot->layers[i]);
	if (r < 0)
		outcome_set(&work->outcome, OUTCOME_TIMEOUT, "%s", strerror(-r));
	else if (r > 0)
		outcome_set(&work->outcome, OUTCOME_HOPELESS,
			    "libvirt has lost track of the images that the VM writes to. No data "
			    "is lost, but stop and start the VM before you migrate or change it");
	return r == 0;
}

/*
 * Not LIVE: nothing bounds the file of a guest that writes its memory faster than that is saved.
 * NULL, or libvirt's error for free().
 */
static char *order_snapshot(struct snapshot_work *work, bool *ret_is_refusal)
{
	const Wire__VmSnapshot *snapshot = work->order->snapshot;
	_cleanup_(buf_free) struct buf xml = { 0 };
	virDomainSnapshotPtr made;

	domain_snapshot_order(work->live, snapshot, &xml);
	made = virDomainSnapshotCreateXML(
		work->domain, buf_str(&xml),
		VIR_DOMAIN_SNAPSHOT_CREATE_NO_METADATA | VIR_DOMAIN_SNAPSHOT_CREATE_ATOMIC |
			VIR_DOMAIN_SNAPSHOT_CREATE_REUSE_EXT |
			(*snapshot->image ? 0 : VIR_DOMAIN_SNAPSHOT_CREATE_DISK_ONLY));
	if (made) {
		virDomainSnapshotFree(made);
		return NULL;
	}
	/* The caller looks at QEMU before it believes a refusal. */
	*ret_is_refusal = (!connection_error_is_loss() || connection_error_is_of_driver()) &&
			  connection_error_code() != VIR_ERR_OPERATION_TIMEOUT;
	return mem_strdup(connection_error());
}

static void report_taken(struct snapshot_work *work, const struct buf *remarks)
{
	const Wire__VmSnapshot *snapshot = work->order->snapshot;
	int r = *snapshot->image ? saved_memory_keep(snapshot->image) : 0;

	work->memory = *snapshot->image && r == 0;
	if (r < 0)
		outcome_set(&work->outcome, OUTCOME_OK, "taken without the VM's memory: %s",
			    strerror(-r));
	else if (snapshot->frozen && !work->frozen)
		outcome_set(&work->outcome, OUTCOME_OK,
			    "taken, but the disks are only crash-consistent%s%.400s",
			    remarks->len ? ": " : "", buf_str(remarks));
	else
		outcome_set(&work->outcome, OUTCOME_OK, "%.400s", buf_str(remarks));
}

static bool is_on_new_images(const struct snapshot_work *work)
{
	return count_disks_on(work, true) == work->order->snapshot->n_layers;
}

static void renew_bitmaps(const struct snapshot_work *work)
{
	bitmaps_drop_stale(work->domain, work->order->snapshot, work->order->last_backup);
	device_bitmaps_begin(work->domain, work->order->snapshot);
}

void snapshot_switch(struct snapshot_work *work)
{
	_cleanup_(buf_free) struct buf remarks = { 0 };
	bool freezes = work->order->snapshot->frozen, is_refusal = false, is_ordered = false;
	_cleanup_(freep) char *error = NULL;
	struct upkeep_freeze freeze = { 0 };

	if (!look_when_idle(work))
		return;
	if (has_foreign_job(work)) {
		error = mem_strdup(foreign_job);
		is_refusal = true;
	} else if (!is_on_new_images(work) && is_on_old_images(work)) {
		if (work->order->snapshot->backup)
			renew_bitmaps(work);
		else
			bitmaps_drop_older(work->domain, work->order->snapshot,
					   work->order->last_backup);
		if (freezes)
			freeze = freeze_guest(work, &remarks);
		error = order_snapshot(work, &is_refusal);
		is_ordered = true;
		work->frozen = upkeep_thaw(work->request->agent, work->request->guest, work->domain,
					   freeze, &remarks);
	}
	if (error ? !look_when_idle(work) : is_ordered && !snapshot_work_look(work))
		return;
	if (!snapshot_work_resume(work))
		return;
	if (is_on_new_images(work) && work->order->snapshot->backup)
		device_bitmaps_store(work->domain, work->order->snapshot, work->order->last_backup);
	if (is_on_new_images(work))
		report_taken(work, &remarks);
	else if (is_on_old_images(work))
		outcome_set(&work->outcome, is_refusal ? refusal_code(work) : OUTCOME_TIMEOUT,
			    "%.500s", error ? error : "");
}
