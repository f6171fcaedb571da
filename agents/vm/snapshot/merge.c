/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Merges one layer of a snapshot. QEMU's job outlasts a request, the agent and libvirtd; each
 * request looks how far it is, and goes on from there for some seconds.
 *
 * The guest itself changes images when the newest layer is merged. It stands still from before that
 * until the top image is marked, so a start from an unmarked top never misses a write.
 */
#include <string.h>

#include "agents/vm/snapshot/active_image.h"
#include "agents/vm/snapshot/apparmor.h"
#include "agents/vm/snapshot/layer_file.h"
#include "agents/vm/snapshot/work.h"
#include "base/mem.h"
#include "base/text.h"
#include "domain/device/disk_image.h"
#include "file/file.h"
#include "image/merge_space.h"
#include "process/clock.h"

enum {
	CLOSE_MS = 5000,	/* for QEMU to close the image that it has left */
	ROOM_LOOK_MS = 250,
};

struct merge {
	struct snapshot_work *work;
	const Wire__SnapshotLayer *layer;
	struct vm_disk_job *kept;
	uint64_t until_ms;
	uint64_t held_until_ms;		/* the guest is paused so that the job catches up; 0: no */
	bool has_job;
	virDomainBlockJobInfo job;
	struct outcome end;		/* why the job is ended; OK: it is not */
};

/* In this order: a job that has just ended is seen in the definition. */
static bool merge_look(struct merge *merge)
{
	struct snapshot_work *work = merge->work;
	int r = virDomainGetBlockJobInfo(work->domain, merge->layer->target, &merge->job, 0);
	_cleanup_(freep) char *why = r < 0 ? mem_strdup(connection_error()) : NULL;

	merge->has_job = r == 1;
	if (!snapshot_work_look(work))
		return false;
	/* libvirt answers with an error for a disk that the guest has ejected. */
	if (r >= 0 || !snapshot_work_disk(work, merge->layer->target))
		return true;
	outcome_set(&work->outcome, OUTCOME_TIMEOUT, "%s", why);
	return false;
}

/* The image right above that one, "" for the one that the guest writes; NULL: it has no such. */
static const char *image_above(const Wire__Disk *disk, const char *image)
{
	if (disk && strcmp(disk->source, image) == 0)
		return "";
	for (size_t i = 0; disk && i < disk->n_chain; i++)
		if (strcmp(disk->chain[i], image) == 0)
			return i ? disk->chain[i - 1] : disk->source;
	return NULL;
}

/* ---------------------------------------------------------------- the end */

/* libvirt can take a job that was ended for one that was completed; QEMU is asked, too. */
static int await_top_closed(const struct merge *merge)
{
	uint64_t until_ms = clock_ms() + CLOSE_MS;
	int r;

	while ((r = layer_file_is_open(merge->work->request->guest->uuid, merge->layer->top)) > 0 &&
	       clock_ms() < until_ms)
		clock_sleep(DISK_JOB_LOOK_MIN_MS);
	return r;
}

/* QEMU has linked the images anew before it has flushed them. */
static void finish_merge(struct merge *merge, const char *above)
{
	struct snapshot_work *work = merge->work;
	int r = await_top_closed(merge);

	if (r == 0)
		r = file_sync(merge->layer->below);
	if (r == 0)
		r = *above ? file_sync(above)
			   : layer_file_mark(merge->layer->top,
					     work->request->body->domain->generation);
	if (r != 0)
		outcome_set(&work->outcome, OUTCOME_TIMEOUT, "%.300s: %s", merge->layer->top,
			    r > 0 ? "QEMU still has the file open" : strerror(-r));
	else if (snapshot_work_resume(work))
		outcome_set(&work->outcome, OUTCOME_OK, "%s", "");
}

/* The guest is on its top image, or that is marked. */
static void leave_merge(struct merge *merge, const struct outcome *outcome)
{
	if (snapshot_work_resume(merge->work))
		merge->work->outcome = *outcome;
}

/*
 * A libvirtd that dies just after the change of images goes on naming the top one, without a job,
 * unless its status file is repaired. The guest is paused then, or has been resumed here after the
 * mark. False with an outcome.
 */
static bool is_still_on_top(struct merge *merge)
{
	static const struct outcome lost = {
		OUTCOME_REFUSED, "libvirt has lost track of the image that the VM writes to. No "
			"data is lost, but stop and start the VM before you migrate, save or "
			"change it"
	};
	struct snapshot_work *work = merge->work;
	uint64_t generation = work->request->body->domain->generation;
	const char *top = merge->layer->top;
	enum layer_mark mark;
	int r = layer_file_read_mark(top, generation, &mark), on_top;

	if (work->state != VIR_DOMAIN_PAUSED && r == 0 && mark == LAYER_UNMARKED)
		return true;
	on_top = active_image_is(work->domain, top);
	if (on_top == 1)
		return true;
	if (on_top < 0 || active_image_is(work->domain, merge->layer->below) != 1) {
		outcome_set(&work->outcome, OUTCOME_TIMEOUT,
			    "QEMU did not report which image disk %s is using",
			    merge->layer->target);
		return false;
	}
	r = file_sync(merge->layer->below);
	if (r == 0)
		r = layer_file_mark(top, generation);
	if (r < 0)
		outcome_set(&work->outcome, OUTCOME_TIMEOUT, "%.300s: %s", top, strerror(-r));
	else
		leave_merge(merge, &lost);
	return false;
}

/* ---------------------------------------------------------------- the beginning */

/* For the first n layers. The daemon has the snapshot's memory deleted after the check. */
static bool layers_have_room(const Wire__VmSnapshot *snapshot, size_t n, struct outcome *ret_end)
{
	_cleanup_(freep) struct merge_images *images = mem_new_array(struct merge_images, n);
	_cleanup_(buf_free) struct buf why = { 0 };

	for (size_t i = 0; i < n; i++) {
		const Wire__SnapshotLayer *layer = snapshot->layers[i];

		images[i] = (struct merge_images){ layer->top, layer->below, layer->format,
						   layer->device };
	}
	if (merge_space_check(images, n, snapshot->image, &why) == 0)
		return true;
	outcome_set(ret_end, OUTCOME_REFUSED, "%s", buf_str(&why));
	return false;
}

/* The file with the snapshot's memory may not be deleted yet. */
static bool merge_has_room(struct merge *merge)
{
	struct outcome refusal;

	while (!layers_have_room(merge->work->order->snapshot, 1, &refusal)) {
		if (clock_ms() >= merge->until_ms) {
			merge->end = refusal;
			return false;
		}
		clock_sleep(ROOM_LOOK_MS);
	}
	return true;
}

/* QEMU writes to the image below, and to the header of the one above the top. */
static bool merge_may_write(struct merge *merge, const char *above)
{
	const char *uuid = merge->work->request->guest->uuid;
	int r = apparmor_drop_denial("", uuid, merge->layer->below);

	if (r == 0 && *above)
		r = apparmor_drop_denial("", uuid, above);
	if (r < 0)
		outcome_set(&merge->end, OUTCOME_REFUSED,
			    "the VM's rules in /etc/apparmor.d/libvirt cannot be changed: %s",
			    strerror(-r));
	return r == 0;
}

/* Without a base libvirt would merge all layers into the oldest image. */
static void begin_job(struct merge *merge, const char *above)
{
	const Wire__SnapshotLayer *layer = merge->layer;
	bool is_newest = !*above;

	if (!snapshot_work_may_write(merge->work, &merge->end) || !merge_has_room(merge) ||
	    (is_newest && !snapshot_work_may_mirror(merge->work, &merge->end)) ||
	    !merge_may_write(merge, above))
		return;
	merge->kept->was_stopped = snapshot_work_is_stopped_by_disk(merge->work);
	if (virDomainBlockCommit(merge->work->domain, layer->target, layer->below,
				 is_newest ? NULL : layer->top, 0,
				 is_newest ? VIR_DOMAIN_BLOCK_COMMIT_ACTIVE : 0) < 0)
		outcome_set(&merge->end, OUTCOME_REFUSED, "%s", connection_error());
	else
		merge->kept->begun = true;
}

/* ---------------------------------------------------------------- the job */

/* A guest that writes faster than the merge is paused for the rest, if its downtime allows. */
static void watch_pace(struct merge *merge)
{
	struct vm_disk_job *kept = merge->kept;
	bool is_behind = disk_job_is_behind(kept, &merge->job, DISK_JOB_OUTRUN_MS);
	uint64_t now_ms = clock_ms(), done = merge->job.cur;
	uint64_t left = disk_job_left(&merge->job), rate, need_ms;
	uint32_t max_ms = merge->work->order->max_blackout_ms;
	char need[TEXT_QUANTITY_SIZE];

	if (merge->held_until_ms ? now_ms < merge->held_until_ms
				 : !is_behind || done <= kept->least_done)
		return;
	rate = merge->held_until_ms ? 0 : (done - kept->least_done) / (now_ms - kept->least_ms);
	need_ms = rate ? left / rate : max_ms + 1;
	if (!merge->held_until_ms && need_ms <= max_ms &&
	    virDomainSuspend(merge->work->domain) == 0)
		merge->held_until_ms = now_ms + max_ms;
	else
		outcome_set(
			&merge->end, OUTCOME_REFUSED,
			"the guest writes faster than disk %s can be merged, and would have to be "
			"paused for %s or more: raise the VM's downtime setting, or try again when "
			"the VM is idle or stopped",
			merge->layer->target, text_format_ms(need, need_ms));
}

static bool job_is_commit(const struct merge *merge)
{
	return merge->job.type == VIR_DOMAIN_BLOCK_JOB_TYPE_COMMIT ||
	       merge->job.type == VIR_DOMAIN_BLOCK_JOB_TYPE_ACTIVE_COMMIT;
}

/*
 * A libvirtd that died as the job began has no mirror in the definition. The numbers of the job are
 * equal only when it is ready.
 */
static enum disk_mirror job_mirror(const struct merge *merge)
{
	enum disk_mirror mirror =
		domain_disk_mirror(merge->work->live, merge->layer->target, merge->layer->below);

	if (mirror != DISK_MIRROR_NONE || !merge->has_job ||
	    merge->job.type != VIR_DOMAIN_BLOCK_JOB_TYPE_ACTIVE_COMMIT)
		return mirror;
	return merge->job.cur == merge->job.end ? DISK_MIRROR_READY : DISK_MIRROR_COPIES;
}

static bool merge_is_ending(const struct merge *merge)
{
	return merge->end.code != OUTCOME_OK;
}

/* True: the next look is due at once. */
static bool drive_job(struct merge *merge, enum disk_mirror mirror)
{
	struct snapshot_work *work = merge->work;

	merge->kept->begun = true;
	if (mirror == DISK_MIRROR_ENDS)
		return false;
	/* Nothing retries the guest's write during a merge; but one may free a full volume. */
	if (!merge_is_ending(merge) && snapshot_work_is_stopped_by_disk(work) &&
	    !merge->kept->was_stopped)
		outcome_set(&merge->end, OUTCOME_REFUSED,
			    "the guest was paused by a disk error");
	if (merge_is_ending(merge))
		return virDomainBlockJobAbort(work->domain, merge->layer->target, 0) == 0;
	if (mirror == DISK_MIRROR_READY) {
		snapshot_work_pivot(work, merge->layer->target, merge->layer->top,
				    merge->layer->below, &merge->end);
		return true;
	}
	snapshot_work_tell_progress(work, work->order->snapshot->id, &merge->job);
	if (mirror == DISK_MIRROR_COPIES &&
	    (work->state != VIR_DOMAIN_PAUSED || merge->held_until_ms))
		watch_pace(merge);
	return false;
}

/* False: there is an outcome. */
static bool merge_turn(struct merge *merge, uint64_t look_ms)
{
	static const struct outcome goes_on = { OUTCOME_GOES_ON, "" };
	const Wire__Disk *disk = snapshot_work_disk(merge->work, merge->layer->target);
	const char *above_top = image_above(disk, merge->layer->top);
	const char *above_below = image_above(disk, merge->layer->below);
	enum disk_mirror mirror = job_mirror(merge);
	bool is_ours = merge->has_job && job_is_commit(merge) && mirror != DISK_MIRROR_OTHER;
	uint64_t now_ms = clock_ms();

	if (!above_top && above_below) {
		finish_merge(merge, above_below);
		return false;
	}
	if (above_top && !*above_top && !merge->has_job && !is_still_on_top(merge))
		return false;
	if (!disk)
		outcome_set(&merge->end, OUTCOME_REFUSED,
			    "disk %s was detached from the running guest: stop and start the VM to "
			    "reattach it", merge->layer->target);
	else if (!above_below || strcmp(above_below, merge->layer->top) != 0 ||
		 (merge->has_job && !is_ours))
		outcome_set(&merge->end, OUTCOME_REFUSED,
			    "another tool has a job running on disk %s",
			    merge->layer->target);
	else if (!is_ours && merge->kept->begun && !merge_is_ending(merge))
		outcome_set(&merge->end, OUTCOME_REFUSED,
			    "QEMU aborted the merge of disk %s: the volume may be full or failing, "
			    "or another tool cancelled the job", merge->layer->target);
	if (!is_ours && merge_is_ending(merge)) {
		leave_merge(merge, &merge->end);
		return false;
	}
	if (!is_ours) {
		begin_job(merge, above_top);
		return true;
	}
	if (drive_job(merge, mirror))
		return true;
	if (now_ms < merge->until_ms ||
	    (merge->held_until_ms && now_ms < merge->held_until_ms + DISK_JOB_SLICE_MS)) {
		clock_sleep(look_ms);
		return true;
	}
	if (mirror == DISK_MIRROR_ENDS || mirror == DISK_MIRROR_READY)
		merge->work->outcome = goes_on;	/* It may change images at any moment. */
	else
		leave_merge(merge, &goes_on);
	return false;
}

void snapshot_merge(struct snapshot_work *work)
{
	struct merge merge = { .work = work, .layer = work->order->snapshot->layers[0],
			       .kept = snapshot_work_job(work),
			       .until_ms = clock_ms() + DISK_JOB_SLICE_MS };
	uint64_t look_ms = DISK_JOB_LOOK_MIN_MS;

	if (work->order->step == WIRE__DOM_SNAPSHOT__STEP__END_MERGE)
		outcome_set(&merge.end, OUTCOME_CANCELLED, "%s", "");
	while (merge_look(&merge) && merge_turn(&merge, look_ms))
		look_ms += look_ms < DISK_JOB_LOOK_MAX_MS ? DISK_JOB_LOOK_MIN_MS : 0;
}

/* ---------------------------------------------------------------- the check */

/*
 * 1: no merge is under way or has ended unnoticed, so the record may call the snapshot ready.
 * -1: that is not known.
 */
static int layer_is_as_recorded(const struct merge *merge)
{
	const struct snapshot_work *work = merge->work;
	const Wire__Disk *disk = snapshot_work_disk(work, merge->layer->target);
	const char *top = merge->layer->top, *above = image_above(disk, merge->layer->below);
	enum layer_mark mark;
	int r = layer_file_read_mark(top, work->request->body->domain->generation, &mark);

	if (!above || strcmp(above, top) != 0 || (merge->has_job && job_is_commit(merge)) ||
	    (r == 0 && mark != LAYER_UNMARKED))
		return 0;
	/* Only the image that the guest wrote is ever marked. */
	if (strcmp(disk->source, top) != 0)
		return 1;
	/* libvirt may have lost track of the image in an earlier merge. */
	if (r < 0 || (work->order->snapshot->partly_merged && work->state == VIR_DOMAIN_PAUSED))
		return active_image_is(work->domain, top);
	return 1;
}

static void check_layer(struct merge *merge)
{
	const char *above = image_above(snapshot_work_disk(merge->work, merge->layer->target),
					merge->layer->top);

	if (merge->has_job)
		outcome_set(&merge->end, OUTCOME_REFUSED,
			    "another tool has a job running on disk %s",
			    merge->layer->target);
	else if (*above || snapshot_work_may_mirror(merge->work, &merge->end))
		merge_may_write(merge, above);
}

/* Anything unusual is left to the merge, which finds out what has happened. */
void snapshot_check_merge(struct snapshot_work *work)
{
	const Wire__VmSnapshot *snapshot = work->order->snapshot;
	struct merge merge = { .work = work };
	int r;

	for (size_t i = 0; i < snapshot->n_layers; i++) {
		merge.layer = snapshot->layers[i];
		if (!merge_look(&merge))
			return;
		r = layer_is_as_recorded(&merge);
		if (r < 0)
			outcome_set(&work->outcome, OUTCOME_TIMEOUT,
				    "QEMU did not report which image disk %s is using",
				    merge.layer->target);
		else if (r == 0)
			outcome_set(&work->outcome, OUTCOME_OK, "%s", "");
		if (r <= 0)
			return;
		if (!merge_is_ending(&merge))
			check_layer(&merge);
	}
	if (!merge_is_ending(&merge) && snapshot_work_may_write(work, &merge.end))
		layers_have_room(snapshot, snapshot->n_layers, &merge.end);
	work->outcome = merge.end;
}
