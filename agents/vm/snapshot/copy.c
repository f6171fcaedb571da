/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Copies a disk to its new image, and puts the guest on that (clusterd/core/vm/disk_move). As in a
 * merge, QEMU's job outlasts a request, and each request goes on from what it finds.
 *
 * The guest is paused before it changes images. It is resumed only on the image that the record
 * names, and never while a job may still change that.
 */
#include <string.h>

#include "agents/vm/image_owner.h"
#include "agents/vm/snapshot/active_image.h"
#include "agents/vm/snapshot/copy_image.h"
#include "agents/vm/snapshot/layer_file.h"
#include "agents/vm/snapshot/stale_label.h"
#include "agents/vm/snapshot/work.h"
#include "base/mem.h"
#include "domain/device/disk_image.h"
#include "process/clock.h"

enum {
	CLOSE_MS = 1000,	/* for QEMU to close the image that the guest is not on */
	STUCK_MS = 600000,	/* so long without a byte, and a volume hangs */
};

struct copy {
	struct snapshot_work *work;
	const Wire__DiskMove *move;
	struct vm_disk_job *kept;
	uint64_t until_ms;
	bool has_job, has_retried;
	unsigned doubts;	/* looks in a row at which job and definition disagreed */
	virDomainBlockJobInfo job;
	struct outcome end;	/* why the job is ended; OK: it is not */
};

/* In this order: a job that has just ended is seen in the definition. */
static bool copy_look(struct copy *copy)
{
	struct snapshot_work *work = copy->work;
	int r = virDomainGetBlockJobInfo(work->domain, copy->move->target, &copy->job, 0);

	copy->has_job = r == 1;
	if (r < 0)
		outcome_set(&work->outcome, OUTCOME_TIMEOUT, "%s", connection_error());
	/* Another tool may have taken the disk out, and then there is no job to ask for. */
	return snapshot_work_look(work) &&
	       (r >= 0 || !snapshot_work_disk(work, copy->move->target));
}

static bool libvirt_names(const struct snapshot_work *work, const char *image)
{
	const Wire__Disk *disk = snapshot_work_disk(work, work->order->move->target);

	for (size_t i = 0; disk && i < disk->n_chain; i++)
		if (strcmp(disk->chain[i], image) == 0)
			return true;
	return disk && strcmp(disk->source, image) == 0;
}

static bool copy_is_ending(const struct copy *copy)
{
	return copy->end.code != OUTCOME_OK;
}

/* ---------------------------------------------------------------- without a job */

/*
 * 1: the guest is on the new image; 0: it is not; -1: unknown. A libvirtd that has died may be
 * wrong either way, and has then left the other image open. QEMU is also asked if the volume of
 * that image fails.
 */
static int guest_is_on_copy(const struct copy *copy)
{
	const struct snapshot_work *work = copy->work;
	const Wire__DiskMove *move = copy->move;
	bool is_named = libvirt_names(work, move->to);
	uint64_t until_ms = clock_ms() + CLOSE_MS;
	int r;

	while ((r = layer_file_is_open(work->request->guest->uuid,
				       is_named ? move->from : move->to)) > 0 &&
	       clock_ms() < until_ms)
		clock_sleep(DISK_JOB_LOOK_MIN_MS);
	if (r == 0)
		return is_named;
	r = active_image_is(work->domain, move->to);
	if (r == 0 && is_named && active_image_is(work->domain, move->from) != 1)
		return -1;
	return r;
}

/* The new file exists. False: see connection_error(). */
static bool order_copy(struct snapshot_work *work, const Wire__DiskMove *move, struct buf *out)
{
	Wire__Disk disk = WIRE__DISK__INIT;
	int r;

	disk.kind = (char *)(move->to_device ? "block" : "file");
	disk.target = move->target;
	disk.source = move->to;
	r = image_owner_enter(work->link, work->domain, &disk, work->request->body);
	/* The copy inherits the labels of the present image. */
	if (r > 0)
		domain_disk_keep_owner(work->live, move->target);
	domain_disk_copy_order(work->live, move, out);
	return r >= 0;
}

static void begin_copy(struct copy *copy)
{
	struct snapshot_work *work = copy->work;
	const Wire__DiskMove *move = copy->move;
	_cleanup_(buf_free) struct buf xml = { 0 };
	virTypedParameter rate = { VIR_DOMAIN_BLOCK_COPY_BANDWIDTH, VIR_TYPED_PARAM_ULLONG,
				   { .ul = move->rate } };
	unsigned flags = VIR_DOMAIN_BLOCK_COPY_REUSE_EXT | VIR_DOMAIN_BLOCK_COPY_TRANSIENT_JOB;
	char why[sizeof(copy->end.text)];
	virDomainBlockInfo info;

	if (!snapshot_work_may_write(work, &copy->end) ||
	    !snapshot_work_may_mirror(work, &copy->end))
		return;
	/* The node's facts are some seconds old, and the move ends by deleting the good image. */
	if (vm_facts_lacks_mark(work->request->agent, move->to)) {
		outcome_set(&copy->end, OUTCOME_REFUSED, VM_LACKS_MARK, move->to);
		return;
	}
	if (copy->kept->is_synchronous)
		flags |= VIR_DOMAIN_BLOCK_COPY_SYNCHRONOUS_WRITES;
	if (move->to_device)
		stale_label_drop(work->request->guest->uuid, move->to);
	if (virDomainGetBlockInfo(work->domain, move->target, &info, 0) == 0) {
		if (copy_image_prepare(move, snapshot_work_disk(work, move->target), info.capacity,
				       domain_disk_image_discards(work->live, move->target), why,
				       sizeof(why)) < 0) {
			outcome_set(&copy->end, OUTCOME_REFUSED, "%s", why);
			return;
		}
		copy->kept->begun = order_copy(work, move, &xml) &&
				    virDomainBlockCopy(work->domain, move->target, buf_str(&xml),
						       &rate, move->rate != 0, flags) == 0;
	}
	if (!copy->kept->begun)
		outcome_set(&copy->end, OUTCOME_REFUSED, "%s", connection_error());
}

/* Another tool may have changed images with the guest running; it stops writing now. */
static void hold_on_copy(struct snapshot_work *work)
{
	if (work->state == VIR_DOMAIN_PAUSED || virDomainSuspend(work->domain) == 0)
		outcome_set(&work->outcome, OUTCOME_OK, "%s", "");
	else
		outcome_set(&work->outcome, OUTCOME_TIMEOUT, "%s", connection_error());
}

/* False: there is an outcome. */
static bool turn_without_job(struct copy *copy)
{
	struct snapshot_work *work = copy->work;
	const Wire__Disk *disk = snapshot_work_disk(work, copy->move->target);
	int on_copy = guest_is_on_copy(copy);

	if (on_copy < 0) {
		outcome_set(&work->outcome, OUTCOME_TIMEOUT,
			    "QEMU did not report which image disk %s is using", copy->move->target);
		return false;
	}
	if (on_copy) {
		hold_on_copy(work);
		return false;
	}
	if (libvirt_names(work, copy->move->to))
		outcome_set(&copy->end, OUTCOME_HOPELESS, "%s", "");
	else if (copy->has_job || !disk || strcmp(disk->source, copy->move->from) != 0)
		outcome_set(&copy->end, OUTCOME_REFUSED,
			    "another tool has a job running on the disk");
	else if (copy->kept->begun && !copy_is_ending(copy))
		outcome_set(&copy->end, OUTCOME_REFUSED,
			    "QEMU aborted the copy: a volume may be full or failing, or another "
			    "tool cancelled the job");
	if (!copy_is_ending(copy)) {
		begin_copy(copy);
		return true;
	}
	if (!snapshot_work_resume(work))
		return false;
	/* A tidy would spare it if libvirt has left it open, and a VM that stops has none. */
	if (!copy->move->to_device && copy->end.code != OUTCOME_HOPELESS)
		layer_file_delete(copy->move->to);
	work->outcome = copy->end;
	return false;
}

/* ---------------------------------------------------------------- the job */

/*
 * A guest that writes faster than the copy goes must wait for both images with each write. QEMU
 * before 8.2 cannot change that in a job, so it begins again.
 */
static void watch_copy(struct copy *copy)
{
	struct vm_disk_job *kept = copy->kept;

	/* QEMU tells no progress while it empties the new image, however long that takes. */
	if (!copy->job.cur || !disk_job_is_behind(kept, &copy->job, DISK_JOB_OUTRUN_MS))
		return;
	if (copy->job.cur > kept->least_done && !kept->is_synchronous) {
		if (virDomainBlockJobAbort(copy->work->domain, copy->move->target, 0) == 0)
			*kept = (struct vm_disk_job){ .op = kept->op, .is_synchronous = true };
	} else if (clock_ms() >= kept->done_ms + STUCK_MS) {
		outcome_set(&copy->end, OUTCOME_REFUSED,
			    "nothing was copied for %d minutes: a volume is not responding",
			    STUCK_MS / 60000);
	}
}

/* Nothing else repeats a write that a disk has refused, and a copy can take hours. */
static void retry_stopped_guest(struct copy *copy)
{
	struct snapshot_work *work = copy->work;

	if (copy->has_retried || !work->order->runs || !snapshot_work_is_stopped_by_disk(work))
		return;
	copy->has_retried = true;
	virDomainResume(work->domain);
}

/* True: the next look is due at once. */
static bool drive_copy(struct copy *copy, enum disk_mirror mirror)
{
	struct snapshot_work *work = copy->work;
	char why[sizeof(copy->end.text)];

	copy->kept->begun = true;
	/* A libvirtd that died as the job began has not noted the new image. */
	if (mirror == DISK_MIRROR_NONE)
		outcome_set(&copy->end, OUTCOME_REFUSED,
			    "libvirtd was restarted just as the copy started; repeat the command");
	if (mirror == DISK_MIRROR_ENDS)
		return false;
	if (copy_is_ending(copy))
		return virDomainBlockJobAbort(work->domain, copy->move->target, 0) == 0;
	if (mirror == DISK_MIRROR_READY) {
		snapshot_work_pivot(work, copy->move->target, copy->move->from, copy->move->to,
				    &copy->end);
		return true;
	}
	if (snapshot_work_tell_progress(work, copy->move->id, &copy->job) &&
	    copy_image_fills_volume(copy->move, why, sizeof(why)))
		outcome_set(&copy->end, OUTCOME_REFUSED, "%s", why);
	retry_stopped_guest(copy);
	watch_copy(copy);
	return false;
}

/* False: there is an outcome. */
static bool copy_turn(struct copy *copy, uint64_t look_ms)
{
	struct snapshot_work *work = copy->work;
	enum disk_mirror mirror =
		domain_disk_mirror(work->live, copy->move->target, copy->move->to);
	bool is_ours = copy->has_job && copy->job.type == VIR_DOMAIN_BLOCK_JOB_TYPE_COPY &&
		       mirror != DISK_MIRROR_OTHER && !libvirt_names(work, copy->move->to);

	/* The job may have ended, or begun, between the two questions of the look. */
	if (is_ours ? mirror == DISK_MIRROR_NONE : mirror != DISK_MIRROR_NONE && !copy->has_job) {
		if (!copy->doubts++)
			return true;
	} else {
		copy->doubts = 0;
	}
	if (!is_ours)
		return turn_without_job(copy);
	if (drive_copy(copy, mirror))
		return true;
	if (clock_ms() < copy->until_ms) {
		clock_sleep(look_ms);
		return true;
	}
	outcome_set(&work->outcome, OUTCOME_GOES_ON, "%s", "");
	return false;
}

void snapshot_copy(struct snapshot_work *work)
{
	struct copy copy = { .work = work, .move = work->order->move,
			     .kept = snapshot_work_job(work),
			     .until_ms = clock_ms() + DISK_JOB_SLICE_MS };
	uint64_t look_ms = DISK_JOB_LOOK_MIN_MS;

	if (work->order->step == WIRE__DOM_SNAPSHOT__STEP__END_COPY)
		outcome_set(&copy.end, OUTCOME_CANCELLED, "%s", "");
	while (copy_look(&copy) && copy_turn(&copy, look_ms))
		look_ms += look_ms < DISK_JOB_LOOK_MAX_MS ? DISK_JOB_LOOK_MIN_MS : 0;
}

void snapshot_resume_on_copy(struct snapshot_work *work)
{
	if (!snapshot_work_look(work) || !snapshot_work_resume(work))
		return;
	outcome_set(&work->outcome,
		    libvirt_names(work, work->order->move->to) ? OUTCOME_OK : OUTCOME_HOPELESS,
		    "%s", "");
}
