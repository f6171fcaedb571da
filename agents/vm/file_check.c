/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/file_check.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "agents/vm/image_files.h"
#include "agents/vm/vm.h"
#include "base/mem.h"
#include "csv/volume.h"
#include "migrate/libvirt/local_disk.h"
#include "process/clock.h"
#include "wire/limits.h"
#include "wire/message.h"

#define FOUND(x) WIRE__NEEDED_FILE__FOUND__##x
#define ROLE(x) WIRE__NEEDED_FILE__ROLE__##x

enum {
	STUCK_MS = 30000,	/* a check that takes longer hangs on some mount */
	EVERY_MS = 10000,
	AFTER_FAULT_MS = 2000,	/* a file that is back is to hold up no move for long */
	FIELD_BYTES = 4,	/* tag and length */
};

/* ---------------------------------------------------------------- one check */

struct file_check {
	const Wire__Watch *watch;
	char *(*deleted_of)(void *context, uint64_t vm);
	void *context;
	Wire__NeededFile **notes;
	size_t notes_n;
};

static const char *volume_root(const Wire__Watch *watch, const char *path)
{
	for (size_t i = 0; i < watch->n_shared_paths; i++)
		if (volume_holds(watch->shared_paths[i], path))
			return watch->shared_paths[i];
	return NULL;
}

/* Any other error, and a volume that is gone as a whole, say nothing about the file. */
static bool file_is_missing(const Wire__Watch *watch, const char *path)
{
	const char *root = volume_root(watch, path);
	struct stat st;

	return stat(path, &st) < 0 && (errno == ENOENT || errno == ENOTDIR) &&
	       (!root || stat(root, &st) == 0);
}

static Wire__NeededFile__Found look_for_file(const struct file_check *check, const char *path,
					     bool written, const char *deleted)
{
	const Wire__Watch *watch = check->watch;

	if (file_is_missing(watch, path))
		return FOUND(MISSING);
	if (deleted && image_files_was_deleted(deleted, path))
		return FOUND(REPLACED);
	return written && local_disk_is(path, (const char *const *)watch->shared_paths,
					watch->n_shared_paths)
		       ? FOUND(OWN)
		       : FOUND(THERE);
}

static void note_vm(Wire__NeededFile *note, uint64_t vm)
{
	size_t at = note->n_vms;

	while (at > 0 && note->vms[at - 1] > vm)
		at--;
	if (at > 0 && note->vms[at - 1] == vm)
		return;
	note->vms = mem_resize(note->vms, note->n_vms + 1, sizeof(*note->vms));
	memmove(note->vms + at + 1, note->vms + at, (note->n_vms++ - at) * sizeof(*note->vms));
	note->vms[at] = vm;
}

/* Many clones may be built on one file: they share its note. */
static void note_file(struct file_check *check, const Wire__NeededFile *asked, const char *path,
		      Wire__NeededFile__Role role, Wire__NeededFile__Found found)
{
	Wire__NeededFile *note = NULL;

	for (size_t i = 0; !note && i < check->notes_n; i++)
		if (check->notes[i]->role == role && check->notes[i]->found == found &&
		    check->notes[i]->use == asked->use && strcmp(check->notes[i]->path, path) == 0)
			note = check->notes[i];
	if (!note) {
		note = wire_new(&wire__needed_file__descriptor);
		wire_set(&note->path, path);
		note->role = role;
		note->found = found;
		note->use = asked->use;
		check->notes = mem_resize(check->notes, check->notes_n + 1, sizeof(*check->notes));
		check->notes[check->notes_n++] = note;
	}
	for (size_t i = 0; i < asked->n_vms; i++)
		note_vm(note, asked->vms[i]);
}

/* A merge deletes a backing file just after the image has stopped naming it. */
static bool is_still_below(const char *image, const char *path)
{
	_cleanup_(image_files_free) struct image_files below = { 0 };

	image_files_below(image, &below);
	for (size_t i = 0; i < below.n; i++)
		if (strcmp(below.files[i].path, path) == 0)
			return true;
	return false;
}

static void check_below(struct file_check *check, const Wire__NeededFile *asked, bool written,
			const char *deleted)
{
	const char *root = volume_root(check->watch, asked->path);
	_cleanup_(image_files_free) struct image_files below = { 0 };

	image_files_below(asked->path, &below);
	for (size_t i = 0; i < below.n; i++) {
		const char *path = below.files[i].path;
		Wire__NeededFile__Found found = look_for_file(check, path, written, deleted);

		if (found == FOUND(THERE) ? !root || root != volume_root(check->watch, path)
					  : is_still_below(asked->path, path))
			note_file(check, asked, path, below.files[i].role, found);
	}
}

static void check_file(struct file_check *check, const Wire__NeededFile *asked)
{
	bool is_open =
		asked->role == ROLE(DISK) && asked->use != WIRE__NEEDED_FILE__USE__NEXT_START;
	_cleanup_(freep) char *deleted =
		is_open ? check->deleted_of(check->context, asked->vms[0]) : NULL;
	Wire__NeededFile__Found found = look_for_file(check, asked->path, asked->written, deleted);

	/* NodeFacts.lacks has the own disks that are on no volume. */
	if (found != FOUND(THERE) &&
	    (found != FOUND(OWN) || volume_root(check->watch, asked->path)))
		note_file(check, asked, asked->path, asked->role, found);
	if (asked->qcow2 && found != FOUND(REPLACED))
		check_below(check, asked, asked->written && found != FOUND(OWN), deleted);
}

/* ---------------------------------------------------------------- the report */

enum rank { RANK_FAULT, RANK_MEDIUM, RANK_REST };

struct report_room {
	size_t notes, bytes;
};

static enum rank rank_of(const Wire__NeededFile *note)
{
	return note->found == FOUND(THERE)  ? RANK_REST
	       : note->role == ROLE(MEDIUM) ? RANK_MEDIUM
					    : RANK_FAULT;
}

static bool room_takes(struct report_room *room, const Wire__NeededFile *note)
{
	size_t size = protobuf_c_message_get_packed_size(&note->base) + FIELD_BYTES;

	if (!room->notes || size > room->bytes || wire_check(&note->base, NULL) != 0)
		return false;
	room->notes--;
	room->bytes -= size;
	return true;
}

/* Moves the notes of that rank to the report, as far as they fit. Returns whether all did. */
static bool report_rank(struct file_check *check, enum rank rank, struct report_room *room,
			Wire__NodeFacts *facts)
{
	bool all = true;

	for (size_t i = 0; i < check->notes_n; i++) {
		if (!check->notes[i] || rank_of(check->notes[i]) != rank)
			continue;
		if (room_takes(room, check->notes[i]))
			facts->files[facts->n_files++] = steal_ptr(check->notes[i]);
		else
			all = false;
	}
	return all;
}

static bool faults_fit(const struct file_check *check, struct report_room room)
{
	for (size_t i = 0; i < check->notes_n; i++)
		if (rank_of(check->notes[i]) != RANK_REST && !room_takes(&room, check->notes[i]))
			return false;
	return true;
}

static void notes_free(struct file_check *check)
{
	for (size_t i = 0; i < check->notes_n; i++)
		wire_free(check->notes[i]);
	free(check->notes);
}

/* A quarter of the report names files, and the rest has the VMs of the other faults by volume. */
static void report_in_short(struct file_check *check, struct report_room *room,
			    Wire__NodeFacts *facts)
{
	enum { LAST_BYTES = 16 };
	struct report_room named = { room->notes / 4, room->bytes / 4 };
	struct file_check sums = { check->watch };

	room->notes -= named.notes + 1;
	room->bytes -= named.bytes + LAST_BYTES;
	report_rank(check, RANK_FAULT, &named, facts);
	report_rank(check, RANK_MEDIUM, &named, facts);
	for (size_t i = 0; i < check->notes_n; i++) {
		const Wire__NeededFile *note = check->notes[i];
		_cleanup_(freep) char *place = NULL;

		if (!note || rank_of(note) == RANK_REST)
			continue;
		place = mem_printf("%s/*", volume_root(check->watch, note->path) ?: "");
		note_file(&sums, note, place, note->role, note->found);
	}
	if (!report_rank(&sums, RANK_FAULT, room, facts)) {
		Wire__NeededFile *last = wire_new(&wire__needed_file__descriptor);

		last->found = FOUND(MISSING);
		facts->files[facts->n_files++] = last;
	}
	report_rank(&sums, RANK_MEDIUM, room, facts);
	notes_free(&sums);
}

void file_check_run(const Wire__Watch *watch, char *(*deleted_of)(void *context, uint64_t vm),
		    void *context, Wire__NodeFacts *facts)
{
	struct report_room room = { FILE_CHECK_MAX, FILE_CHECK_BYTES };
	struct file_check check = { watch, deleted_of, context };

	for (size_t i = 0; i < watch->n_files; i++)
		if (watch->files[i]->n_vms && watch->files[i]->path[0] == '/')
			check_file(&check, watch->files[i]);
	facts->files = mem_new_array(Wire__NeededFile *, FILE_CHECK_MAX);
	if (faults_fit(&check, room)) {
		report_rank(&check, RANK_FAULT, &room, facts);
		report_rank(&check, RANK_MEDIUM, &room, facts);
	} else {
		report_in_short(&check, &room, facts);
	}
	report_rank(&check, RANK_REST, &room, facts);
	notes_free(&check);
}

/* ---------------------------------------------------------------- the agent's checks */

struct files_job {
	struct job job;
	struct agent *agent;
	Wire__Watch *wanted;
	struct guest_process {
		uint64_t vm;
		pid_t pid;
	} *processes;
	size_t processes_n;
	bool is_given_up;	/* under agent->lock */
};

static void note_guest_process(void *context, const char *uuid, pid_t pid)
{
	struct files_job *job = context;
	struct guest *guest = guest_find(job->agent, uuid);

	if (!guest)
		return;
	job->processes = mem_resize(job->processes, job->processes_n + 1, sizeof(*job->processes));
	pthread_mutex_lock(&job->agent->lock);
	job->processes[job->processes_n++] = (struct guest_process){ guest->vm, pid };
	pthread_mutex_unlock(&job->agent->lock);
}

static char *deleted_of_guest(void *context, uint64_t vm)
{
	const struct files_job *job = context;

	for (size_t i = 0; i < job->processes_n; i++)
		if (job->processes[i].vm == vm)
			return image_files_deleted(job->processes[i].pid);
	return NULL;
}

static bool has_fault(const Wire__NodeFacts *found)
{
	return found->n_files && (found->files[0]->found == FOUND(MISSING) ||
				  found->files[0]->found == FOUND(REPLACED));
}

static void files_job_run(struct job *any, struct libvirt_connection *link)
{
	struct files_job *job = (struct files_job *)any;
	struct vm_files *files = &job->agent->files;
	Wire__NodeFacts *found = wire_new(&wire__node_facts__descriptor), *old;
	uint64_t begun_ms = clock_ms(), pause_ms;
	bool news;

	if (job->wanted->n_files)
		qemu_process_each(note_guest_process, job);
	file_check_run(job->wanted, deleted_of_guest, job, found);
	/* On slow storage, checks take a tenth of the time at most. */
	pause_ms = has_fault(found) ? AFTER_FAULT_MS : EVERY_MS;
	if (pause_ms < 10 * (clock_ms() - begun_ms))
		pause_ms = 10 * (clock_ms() - begun_ms);
	pthread_mutex_lock(&job->agent->lock);
	if (job->is_given_up && !wire_equal(&files->wanted->base, &job->wanted->base)) {
		pthread_mutex_unlock(&job->agent->lock);
		wire_free(found);
		return;
	}
	old = files->found;
	news = old ? !wire_equal(&old->base, &found->base) : found->n_files > 0;
	files->found = found;
	if (wire_equal(&files->wanted->base, &job->wanted->base))
		files->due_ms = clock_ms() + (pause_ms < 6 * EVERY_MS ? pause_ms : 6 * EVERY_MS);
	pthread_mutex_unlock(&job->agent->lock);
	wire_free(old);
	if (news)
		vm_facts_queue(job->agent, false);
}

/* A Watch leaves out the files of a volume that is away, so the check of another one may end. */
static void files_job_late(struct job *any)
{
	struct files_job *job = (struct files_job *)any;
	struct vm_files *files = &job->agent->files;

	pthread_mutex_lock(&job->agent->lock);
	if (!files->has_given_up) {
		files->has_given_up = job->is_given_up = true;
		files->checking = false;
		if (wire_equal(&files->wanted->base, &job->wanted->base))
			files->due_ms = UINT64_MAX;
	}
	pthread_mutex_unlock(&job->agent->lock);
}

static void files_job_free(struct job *any)
{
	struct files_job *job = (struct files_job *)any;
	struct vm_files *files = &job->agent->files;

	pthread_mutex_lock(&job->agent->lock);
	if (job->is_given_up)
		files->has_given_up = false;
	else
		files->checking = false;
	if (files->due_ms == UINT64_MAX && !files->has_given_up)
		files->due_ms = 0;
	pthread_mutex_unlock(&job->agent->lock);
	wire_free(job->wanted);
	free(job->processes);
	free(job);
}

/* Where a mount hangs, at most two threads do, and what was found before holds meanwhile. */
void vm_files_check(struct agent *agent)
{
	struct vm_files *files = &agent->files;
	Wire__Watch *wanted = NULL;
	struct files_job *job;

	pthread_mutex_lock(&agent->lock);
	if (files->wanted && !files->checking && clock_ms() >= files->due_ms) {
		wanted = wire_dup(&files->wanted->base);
		files->checking = true;
	}
	pthread_mutex_unlock(&agent->lock);
	if (!wanted)
		return;
	job = mem_new(struct files_job);
	*job = (struct files_job){
		.job = { .due_ms = clock_ms() + STUCK_MS,
			 .run = files_job_run,
			 .late = files_job_late,
			 .free = files_job_free },
		.agent = agent,
		.wanted = wanted,
	};
	if (pool_submit(agent->pool, POOL_LONG, &job->job) < 0)
		files_job_free(&job->job);
}

void vm_files_watch(struct agent *agent, const Wire__Watch *watch)
{
	Wire__Watch only = WIRE__WATCH__INIT, *old = NULL;
	struct vm_files *files = &agent->files;

	only.files = watch->files;
	only.n_files = watch->n_files;
	only.shared_paths = watch->shared_paths;
	only.n_shared_paths = watch->n_shared_paths;
	pthread_mutex_lock(&agent->lock);
	if (files->wanted ? !wire_equal(&files->wanted->base, &only.base) : only.n_files > 0) {
		old = files->wanted;
		files->wanted = wire_dup(&only.base);
		files->due_ms = 0;
	}
	pthread_mutex_unlock(&agent->lock);
	wire_free(old);
	vm_files_check(agent);
}

void vm_files_gather(struct agent *agent, Wire__NodeFacts *facts)
{
	const Wire__NodeFacts *found;

	pthread_mutex_lock(&agent->lock);
	found = agent->files.found;
	if (found && found->n_files) {
		facts->files = mem_new_array(Wire__NeededFile *, found->n_files);
		for (size_t i = 0; i < found->n_files; i++)
			facts->files[facts->n_files++] = wire_dup(&found->files[i]->base);
	}
	pthread_mutex_unlock(&agent->lock);
}
