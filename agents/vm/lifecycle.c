/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests that start, end, stop and let run a domain. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "agents/vm/backing_chain.h"
#include "agents/vm/cpu_restart.h"
#include "agents/vm/device/drives.h"
#include "agents/vm/device/new_disk.h"
#include "agents/vm/device/tpm_keeper.h"
#include "agents/vm/device/update.h"
#include "agents/vm/disk_identity.h"
#include "agents/vm/graphics_address.h"
#include "agents/vm/image_files.h"
#include "agents/vm/image_owner.h"
#include "agents/vm/snapshot/start.h"
#include "agents/vm/snapshot_overlay.h"
#include "agents/vm/vm.h"
#include "base/mem.h"
#include "domain/device/original_chain.h"
#include "domain/device/ports.h"
#include "domain/device/tpm.h"
#include "domain/hardware.h"
#include "image/original.h"
#include "migrate/libvirt/arrival.h"
#include "migrate/libvirt/disk_error.h"
#include "migrate/libvirt/hotplug.h"
#include "migrate/libvirt/lifecycle.h"
#include "migrate/libvirt/local_disk.h"
#include "migrate/libvirt/qemu_process.h"
#include "process/clock.h"
#include "wire/limits.h"
#include "wire/message.h"
#include "wire/vm_action.h"

enum {
	CHAIN_MS = 10000,  /* for qemu-img */
	KILL_MS = 10000,   /* for a killed process to be gone */
	RESERVE_MS = 5000, /* of a stop's deadline, for the hard end */
	TIDY_MS = 1000,    /* for libvirt to notice a kill */
	PRESS_MS = 10000,  /* a guest that boots does not hear the first time */
};

static void lifecycle_request_finish(struct request *request, struct libvirt_connection *link,
				     const struct outcome *outcome)
{
	request_finish(request, link, request_code(outcome->code), outcome->text, NULL);
}

static void set_ending(struct request *request, bool ending)
{
	pthread_mutex_lock(&request->agent->lock);
	request->guest->ending = ending;
	pthread_mutex_unlock(&request->agent->lock);
}

static uint64_t time_left(const struct request *request)
{
	uint64_t now_ms = clock_ms();

	return request->job.due_ms > now_ms ? request->job.due_ms - now_ms : 0;
}

/* ---------------------------------------------------------------- start */

/* No guest may have such a disk, or it cannot be checked. */
static void refuse_disk(struct request *request, struct libvirt_connection *link, int error,
			const char *why)
{
	request_finish(request, link, error == -EXDEV ? WIRE__AGENT_REPLY__CODE__REFUSED
						      : WIRE__AGENT_REPLY__CODE__FAILED,
		       why, NULL);
}

static void say_changed(struct request *request, struct libvirt_connection *link, const char *why,
			const struct chain *chain)
{
	request_finish(request, link, WIRE__AGENT_REPLY__CODE__CHAIN_CHANGED, why, chain->digest);
}

/* Makes a disk in a pool of libvirt the file or device that it is on this node. */
static void resolve_disk(virConnectPtr conn, Wire__Disk *disk)
{
	_cleanup_(freep) char *path = NULL;
	bool unknown;

	if (strcmp(disk->kind, "volume") == 0 && domain_disk_has_path(disk))
		path = local_disk_path(conn, disk->source, &unknown);
	/* Without a path libvirt refuses the start, or the pool is one of a network. */
	if (!path || path[0] != '/')
		return;
	wire_set(&disk->source, path);
	wire_set(&disk->kind, strncmp(path, "/dev/", strlen("/dev/")) == 0 ? "block" : "file");
}

/*
 * The disks of the chain have their paths; its digest is of the names that the definition has.
 * 1: it is the expected one; 0: it is not.
 */
static int read_start_chain(const Wire__DomStart *start, virConnectPtr conn, struct chain *ret,
			    char *ret_why, size_t why_size)
{
	_cleanup_(wire_freep) Wire__DomStart *copy = wire_dup(&start->base);
	_cleanup_(freep) Wire__Disk *named = NULL;
	_cleanup_(freep) Wire__Disk **list = NULL;
	int r;

	for (size_t i = 0; i < copy->n_disks; i++)
		resolve_disk(conn, copy->disks[i]);
	r = chain_read(copy->disks, copy->n_disks, CHAIN_MS, ret, ret_why, why_size);
	if (r == 0)
		r = chain_check_state(start->xml, ret_why, why_size);
	if (r < 0)
		return r;
	named = mem_new_array(Wire__Disk, ret->n);
	list = mem_new_array(Wire__Disk *, ret->n);
	for (size_t i = 0; i < ret->n; i++) {
		named[i] = *ret->disks[i];
		named[i].source = start->disks[i]->source;
		list[i] = &named[i];
	}
	domain_chain_digest(list, ret->n, ret->digest);
	if (chain_is_expected(ret->digest, start->chain_accepted, start->last_chain, start->disks,
			      start->n_disks) ||
	    chain_has_only_gained(list, ret->n, start->last_chain))
		return 1;
	snprintf(ret_why, why_size,
		 "the disks' backing files have changed since the VM last ran; starting the VM "
		 "might destroy newer data");
	return 0;
}

/* False: answered, it may not start. */
static bool check_chain(struct request *request, struct libvirt_connection *link,
			virConnectPtr conn, struct chain *ret)
{
	const Wire__DomStart *start = request->body->start;
	char why[WIRE_TEXT_MAX + 1];
	int r = read_start_chain(start, conn, ret, why, sizeof(why));

	if (r < 0)
		refuse_disk(request, link, r, why);
	else if (r == 0)
		say_changed(request, link, why, ret);
	return r > 0;
}

/* A snapshot that the cluster has not heard of has newer data than a disk. */
static bool has_unknown_overlay(const char *name, const Wire__DomStart *start,
				const struct chain *chain, char *ret_why, size_t why_size)
{
	/* A chain that an administrator has accepted is right, whatever else is there. */
	if (strcmp(chain->digest, start->chain_accepted) == 0)
		return false;
	for (size_t i = 0; i < chain->n; i++) {
		const char *path = chain->disks[i]->source;

		if (domain_disk_is_written(start->disks[i]) && path[0] == '/' &&
		    overlay_check(name, start->disks[i], path, ret_why, why_size) < 0)
			return true;
	}
	return false;
}

/* False: answered. */
static bool check_overlays(struct request *request, struct libvirt_connection *link,
			   const struct chain *chain)
{
	char why[WIRE_TEXT_MAX + 1];

	if (!has_unknown_overlay(request->body->domain->name, request->body->start, chain, why,
				 sizeof(why)))
		return true;
	say_changed(request, link, why, chain);
	return false;
}

bool vm_disks_could_start(const struct request *request, virConnectPtr conn,
			  const Wire__DomStart *start, char *ret_why, size_t why_size)
{
	_cleanup_(chain_free) struct chain chain = { 0 };

	return read_start_chain(start, conn, &chain, ret_why, why_size) > 0 &&
	       !has_unknown_overlay(request->body->domain->name, start, &chain, ret_why, why_size);
}

/* False: answered. By another uuid another guest would be started, which may run elsewhere. */
static bool check_guest(struct request *request, struct libvirt_connection *link,
			const struct buf *xml)
{
	struct domain_mark mark;

	if (domain_metadata(buf_str(xml), xml->len, &mark) == 0 &&
	    strcasecmp(mark.uuid, request->guest->uuid) == 0)
		return true;
	request_finish(request, link, WIRE__AGENT_REPLY__CODE__REFUSED,
		       "the definition belongs to another guest: its UUID does not match this VM",
		       NULL);
	return false;
}

static void say_own(virConnectPtr conn, const Wire__Disk *own, char *ret, size_t size)
{
	bool unknown;
	_cleanup_(freep) char *path = local_disk_path(conn, own->source, &unknown);
	char advice[OWN_ADVICE_SIZE];

	local_disk_advise(path ? path : own->source, advice, sizeof(advice));
	snprintf(ret, size,
		 "disk %s (%.300s) is local, and its current data is on the node where the VM last "
		 "ran; run the VM on that node. To use the disk elsewhere, %s", own->target,
		 own->source, advice);
}

bool vm_has_latest_data(const struct request *request, virConnectPtr conn,
			const Wire__DomStart *start, char *ret_why, size_t why_size)
{
	const char *const *shared = (const char *const *)start->shared_paths;
	const Wire__Disk *own = start->elsewhere
					? local_disk_first(conn, start->disks, start->n_disks,
							   shared, start->n_shared_paths)
					: NULL;

	if (own)
		say_own(conn, own, ret_why, why_size);
	return !own && disk_identity_check(DISK_MEMORY_DIR, "", request->body, start->disks,
					   start->n_disks, ret_why, why_size) == 0;
}

/* False: answered. */
static bool check_own(struct request *request, struct libvirt_connection *link, virConnectPtr conn)
{
	char why[WIRE_TEXT_MAX + 1];

	if (vm_has_latest_data(request, conn, request->body->start, why, sizeof(why)))
		return true;
	request_finish(request, link, WIRE__AGENT_REPLY__CODE__FAILED, why, NULL);
	return false;
}

/* False: answered. The same for the files below its disks. */
static bool check_own_below(struct request *request, struct libvirt_connection *link,
			    const struct chain *chain)
{
	const Wire__DomStart *start = request->body->start;
	char why[WIRE_TEXT_MAX + 1];

	if (!start->elsewhere ||
	    !image_files_have_own(chain->disks, chain->n, (const char *const *)start->shared_paths,
				  start->n_shared_paths, false, why, sizeof(why)))
		return true;
	request_finish(request, link, WIRE__AGENT_REPLY__CODE__FAILED, why, NULL);
	return false;
}

/* A worker may still be making files for a QEMU that has died; they are to be deleted, too. */
static void await_snapshot_worker(const struct guest *guest)
{
	enum { WAIT_MS = 10000, LOOK_MS = 10 };
	uint64_t until_ms = clock_ms() + WAIT_MS;

	while (atomic_load(&guest->in_snapshot) && clock_ms() < until_ms)
		clock_sleep(LOOK_MS);
}

/* False: answered. */
static bool check_snapshot_files(struct request *request, struct libvirt_connection *link,
				 virConnectPtr conn)
{
	char text[WIRE_TEXT_MAX + 1];
	Wire__AgentReply__Code code;

	if (!request->body->start->files)
		return true;
	if (!check_own(request, link, conn))
		return false;
	if (request->body->start->files->n_unused)
		await_snapshot_worker(request->guest);
	code = snapshot_before_start(request->body->start, text, sizeof(text));
	if (code != WIRE__AGENT_REPLY__CODE__OK)
		request_finish(request, link, code, text, NULL);
	return code == WIRE__AGENT_REPLY__CODE__OK;
}

static bool guest_has_process(const struct guest *guest)
{
	pid_t pid;

	return qemu_process_find(guest->uuid, &pid) == 0;
}

/*
 * Below a missing mount the node would claim the first copy of the TPM state. Its changes would go
 * to its own disk, and later to a copy on the volume that is not the latest.
 */
static bool has_tpm_volume(struct request *request, const char *xml, char *ret_why, size_t size)
{
	_cleanup_(freep) char *directory = tpm_directory_in(xml);

	if (!directory || !vm_facts_lacks_mark(request->agent, directory))
		return true;
	snprintf(ret_why, size, VM_LACKS_MARK, "the TPM state");
	return false;
}

/* False: answered. */
static bool fetch_tpm(struct request *request, struct libvirt_connection *link, struct buf *xml)
{
	const Wire__DomStart *start = request->body->start;
	const char *uuid = request->guest->uuid;
	char why[WIRE_TEXT_MAX + 1] = "the TPM state exists only on the node where the VM last ran";

	/* A start that was given up, or finds its guest here, must leave the TPM alone. */
	if ((!strstr(buf_str(xml), "<tpm ") && !strstr(buf_str(xml), "<tpm>")) ||
	    atomic_load(&request->answered) || guest_has_process(request->guest))
		return true;
	if (start->copy_tpm)
		tpm_settle_text(xml, uuid, (const char *const *)start->shared_paths,
				start->n_shared_paths);
	if (strstr(buf_str(xml), TPM_NAMESPACE)
		    ? has_tpm_volume(request, buf_str(xml), why, sizeof(why)) &&
			      tpm_keeper_before_start(uuid, buf_str(xml), start->elsewhere, why,
						      sizeof(why)) == 0
		    : !start->copy_tpm || !start->elsewhere)
		return true;
	request_finish(request, link, WIRE__AGENT_REPLY__CODE__FAILED, why, NULL);
	return false;
}

/* The definition for libvirt to start; false: answered. */
static bool make_definition(struct request *request, struct libvirt_connection *link,
			    struct buf *xml)
{
	const Wire__DomainRef *ref = request->body->domain;
	const Wire__DomStart *start = request->body->start;

	if (domain_for_start(start->xml, strlen(start->xml), ref->vm, ref->generation, ref->name,
			     start->cpu, xml) == 0) {
		if (start->topology)
			topology_features_fit_start(xml, cpu_restart_target(start->topology));
		return check_guest(request, link, xml);
	}
	request_finish(request, link, WIRE__AGENT_REPLY__CODE__REFUSED,
		       "the VM's definition cannot be read", NULL);
	return false;
}

/* From here on its images and its variables of UEFI are QEMU's, and libvirt is told so. */
static void give_images(const Wire__DomStart *start, const struct chain *chain,
			struct libvirt_connection *link, struct buf *xml)
{
	const Wire__Disk **disks = mem_new_array(const Wire__Disk *, chain->n + 1);
	const char **targets = mem_new_array(const char *, chain->n + 1);
	size_t n = image_owner_choose(xml, chain->disks, chain->n,
				      (const char *const *)start->shared_paths,
				      start->n_shared_paths, disks);
	_cleanup_(freep) char *path = domain_variables_path(buf_str(xml), xml->len);
	_cleanup_(buf_free) struct buf kept = { 0 };
	Wire__Disk variables = WIRE__DISK__INIT, *as_disk = &variables;

	variables.kind = (char *)"file";
	variables.target = (char *)DOMAIN_VARIABLES_TARGET;
	variables.source = path;
	if (path)
		n += image_owner_choose(xml, &as_disk, 1, (const char *const *)start->shared_paths,
					start->n_shared_paths, disks + n);
	n = image_owner_give(link, disks, n, targets);
	if (n && domain_keep_owner(buf_str(xml), xml->len, targets, n, &kept) == 0) {
		buf_reset(xml);
		buf_append(xml, kept.data, kept.len);
	}
	free(targets);
	free(disks);
}

static void spell_original_chains(const struct chain *chain, struct buf *xml)
{
	for (size_t i = 0; i < chain->n; i++) {
		const Wire__Disk *disk = chain->disks[i];
		_cleanup_(freep) char *format = NULL;
		size_t n = disk->n_chain;

		if (n && original_count_above(disk->source, disk->chain, n) == n - 1)
			format = original_format(n > 1 ? disk->chain[n - 2] : disk->source);
		if (format && (strcmp(format, "vhdx") == 0 ||
			       domain_names_owner(buf_str(xml), xml->len, disk->target)))
			domain_spell_original_chain(xml, disk, format);
	}
}

static void empty_drives(const struct request *request, struct buf *xml)
{
	_cleanup_(freep) char *emptied = drives_without_gone(buf_str(xml), request->body);

	if (!emptied)
		return;
	buf_reset(xml);
	buf_append_str(xml, emptied);
}

/* Only a boot comes this way: a restore and a migration bring their own definition. */
static void add_spare_ports(struct buf *xml)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	_cleanup_(buf_free) struct buf roomy = { 0 };
	char why[DOMAIN_WHY_SIZE];

	if (domain_edit_read(buf_str(xml), xml->len, &hardware, why, sizeof(why)) < 0 ||
	    !domain_ports_top_up(hardware))
		return;
	domain_edit_write(hardware, &roomy);
	if (roomy.len > WIRE_XML_MAX)
		return;
	buf_reset(xml);
	buf_append(xml, roomy.data, roomy.len);
}

static void start_it(struct request *request, virConnectPtr conn, const struct buf *xml,
		     struct outcome *ret)
{
	const Wire__DomainRef *ref = request->body->domain;
	_cleanup_(buf_free) struct buf adapted = { 0 };

	/*
	 * The request was given up while the disks were checked: the daemon no longer expects a
	 * start.
	 */
	if (atomic_load(&request->answered))
		outcome_set(ret, OUTCOME_TIMEOUT, "%s", "");
	else
		lifecycle_on(conn, request->guest->uuid,
			     buf_str(graphics_address_adapt_here(buf_str(xml), xml->len, &adapted)
					     ? &adapted
					     : xml),
			     ref->vm, ref->generation, request->body->start->paused, ret);
	guest_made(request->agent, request->guest);
}

void vm_do_start(struct request *request, struct libvirt_connection *link)
{
	const Wire__DomStart *start = request->body->start;
	_cleanup_(buf_free) struct buf xml = { 0 };
	_cleanup_(chain_free) struct chain chain = { 0 };
	char why[VM_WHY_SIZE], text[WIRE_TEXT_MAX + 1];
	struct outcome outcome;
	virConnectPtr conn;

	if (!make_definition(request, link, &xml))
		return;
	if (agent_connect(request->agent, link, &conn, why) < 0) {
		request_finish(request, link, WIRE__AGENT_REPLY__CODE__FAILED, why, NULL);
		return;
	}
	if (!check_snapshot_files(request, link, conn) ||
	    !check_chain(request, link, conn, &chain) || !check_own(request, link, conn) ||
	    !check_own_below(request, link, &chain) ||
	    !check_overlays(request, link, &chain) || !fetch_tpm(request, link, &xml))
		return;
	spell_original_chains(&chain, &xml);
	give_images(start, &chain, link, &xml);
	empty_drives(request, &xml);
	add_spare_ports(&xml);
	if (guest_making(request->agent, request->guest) < 0) {
		tpm_keeper_after_start(request->guest->uuid, false);
		request_finish(request, link, WIRE__AGENT_REPLY__CODE__FAILED,
			       "libvirt did not report the VM's state", NULL);
		return;
	}
	start_it(request, conn, &xml, &outcome);
	tpm_keeper_after_start(request->guest->uuid, outcome.code == OUTCOME_OK);
	disk_error_explain(start->disks, start->n_disks, "this node", outcome.text, text,
			   sizeof(text));
	if (outcome.code == OUTCOME_OK)
		agent_expect_event(request->agent);
	guest_tell_started(request->agent, request->guest, link);
	request_finish(request, link, request_code(outcome.code), text, chain.digest);
}

/* ---------------------------------------------------------------- stop */

/*
 * The guest is looked at before its end is ordered, else the order would count for its next life.
 */
static void look_first(struct request *request, struct libvirt_connection *link)
{
	if (guest_lock(request->guest, 1000) < 0)
		return;
	guest_look_locked(request->agent, request->guest, link);
	guest_tell_locked(request->agent, request->guest, false);
	guest_unlock(request->guest);
}

/* libvirt may have lost the guest while its process runs on: then its button cannot be pressed. */
static bool is_lost(struct request *request, struct outcome *ret)
{
	if (ret->code != OUTCOME_ABSENT ||
	    guest_wait_absent(request->agent, request->guest, clock_ms() + TIDY_MS))
		return false;
	outcome_set(ret, OUTCOME_REFUSED,
		    "libvirt has lost track of the VM, so it cannot receive a shutdown request");
	return true;
}

/* True: it shut down by itself. */
static bool wait_for_guest(struct request *request, struct libvirt_connection *link,
			   uint64_t until_ms, struct outcome *ret)
{
	char why[VM_WHY_SIZE];
	virConnectPtr conn;

	for (;;) {
		uint64_t now_ms = clock_ms(), next_ms = now_ms + PRESS_MS;

		if (now_ms >= until_ms)
			return false;
		if (agent_connect(request->agent, link, &conn, why) == 0) {
			vm_press(request->agent, request->guest, conn, ret);
			if (is_lost(request, ret))
				return false;
			if (ret->code == OUTCOME_ABSENT)
				return true;
			if (ret->code == OUTCOME_REFUSED)
				return false;
		}
		if (guest_wait_absent(request->agent, request->guest,
				      next_ms < until_ms ? next_ms : until_ms))
			return true;
	}
}

static void end_now(struct request *request, struct libvirt_connection *link,
		    enum lifecycle_off how, struct outcome *ret)
{
	virConnectPtr conn = NULL;
	char why[VM_WHY_SIZE];

	if (agent_connect(request->agent, link, &conn, why) < 0)
		conn = NULL;
	lifecycle_off(conn, request->guest->uuid, how, KILL_MS, ret);
}

/* The outcome of end_now(), with what led to it. */
static void end_after(struct request *request, struct libvirt_connection *link, const char *what)
{
	struct outcome outcome;
	_cleanup_(freep) char *text = NULL;

	end_now(request, link, POWER_OFF_ORDERLY, &outcome);
	text = mem_printf("%s%s%s", what, outcome.text[0] ? "; " : "", outcome.text);
	request_finish(request, link, request_code(outcome.code), text, NULL);
}

/* A guest that is still there afterwards is left alone. */
static void stop_patiently(struct request *request, struct libvirt_connection *link)
{
	struct outcome outcome = { .code = OUTCOME_OK };

	if (wait_for_guest(request, link, clock_ms() + request->body->stop->grace_ms, &outcome))
		end_after(request, link, "shut down");
	else
		request_finish(request, link, WIRE__AGENT_REPLY__CODE__STILL_RUNS,
			       outcome.code == OUTCOME_REFUSED ? outcome.text : "", NULL);
}

void vm_do_stop(struct request *request, struct libvirt_connection *link)
{
	const Wire__DomStop *stop = request->body->stop;
	uint64_t begun_ms = clock_ms(), left_ms = time_left(request);
	uint64_t grace_ms = stop->grace_ms;
	struct outcome outcome = { .code = OUTCOME_OK };
	char text[700];

	look_first(request, link);
	if (stop->patient && !stop->force) {
		stop_patiently(request, link);
		return;
	}
	set_ending(request, true);
	if (stop->force || grace_ms == 0) {
		end_after(request, link, "powered off");
		return;
	}
	if (grace_ms + RESERVE_MS > left_ms)
		grace_ms = left_ms > RESERVE_MS ? left_ms - RESERVE_MS : 0;
	if (wait_for_guest(request, link, begun_ms + grace_ms, &outcome)) {
		snprintf(text, sizeof(text), "shut down in %llu ms",
			 (unsigned long long)(clock_ms() - begun_ms));
		end_after(request, link, text);
	} else if (outcome.code == OUTCOME_REFUSED) {
		snprintf(text, sizeof(text), "powered off: %s", outcome.text);
		end_after(request, link, text);
	} else {
		snprintf(text, sizeof(text), "did not shut down within %llu ms; powered off",
			 (unsigned long long)grace_ms);
		end_after(request, link, text);
	}
}

/*
 * Kills the process first, and answers as soon as it is gone: libvirt may hang. libvirt tidies up
 * by itself when it sees the monitor's end, within some milliseconds; asked to, it sleeps 200.
 */
void vm_do_kill(struct request *request, struct libvirt_connection *link)
{
	struct outcome outcome;
	bool tidy;

	set_ending(request, true);
	lifecycle_off(NULL, request->guest->uuid, POWER_OFF_AT_ONCE, KILL_MS, &outcome);
	if (outcome.code != OUTCOME_OK) {
		lifecycle_request_finish(request, link, &outcome);
		return;
	}
	guest_queue_look(request->agent, request->guest, (struct guest_look){ 0 });
	tidy = guest_wait_absent(request->agent, request->guest, clock_ms() + TIDY_MS);
	if (request->body->kill->on_other_disk)
		disk_identity_forget(DISK_MEMORY_DIR, request->guest->uuid);
	request_finish_told(request, WIRE__AGENT_REPLY__CODE__OK, "",
			    tidy ? NULL : "its process is gone, but libvirt has not noticed yet");
	if (!tidy) {
		end_now(request, link, POWER_OFF_AT_ONCE, &outcome);
		guest_queue_look(request->agent, request->guest, (struct guest_look){ 0 });
	}
}

/* ---------------------------------------------------------------- the rest */

static void do_simply(struct request *request, struct libvirt_connection *link,
		      void (*power)(virConnectPtr conn, const char *uuid, struct outcome *ret))
{
	struct outcome outcome;
	char why[VM_WHY_SIZE];
	virConnectPtr conn;

	if (agent_connect(request->agent, link, &conn, why) < 0)
		outcome_set(&outcome, OUTCOME_FAILED, "%s", why);
	else
		power(conn, request->guest->uuid, &outcome);
	lifecycle_request_finish(request, link, &outcome);
}

void vm_do_drop_arrival(struct request *request, struct libvirt_connection *link)
{
	do_simply(request, link, arrival_drop);
}

void vm_do_pause(struct request *request, struct libvirt_connection *link)
{
	do_simply(request, link, lifecycle_pause);
}

/* The guest is not reported as running before it is clear that it goes on. */
static void run_retry(struct request *request, struct libvirt_connection *link)
{
	struct outcome outcome;
	char why[VM_WHY_SIZE];
	virConnectPtr conn;

	if (agent_connect(request->agent, link, &conn, why) < 0) {
		outcome_set(&outcome, OUTCOME_FAILED, "%s", why);
	} else if (guest_lock(request->guest, VM_LOOK_MS) < 0) {
		outcome_set(&outcome, OUTCOME_FAILED, "libvirt hung when queried about this VM");
	} else {
		lifecycle_retry(conn, request->guest->uuid, &outcome);
		guest_unlock(request->guest);
	}
	lifecycle_request_finish(request, link, &outcome);
}

/* Without the volume, only a guest that has run here can go on: it has its copy already. */
static bool keeps_tpm(struct request *request, const char *xml, char *ret_why, size_t size)
{
	const char *uuid = request->guest->uuid;

	return has_tpm_volume(request, xml, ret_why, size)
		       ? tpm_keeper_before_resume(uuid, xml, ret_why, size) == 0
		       : tpm_keeper_has_claim(uuid);
}

/* The guest may have come with the state of its TPM, which this node keeps from now on. */
static void resume_with_tpm(virConnectPtr conn, struct request *request, struct outcome *ret)
{
	const char *uuid = request->guest->uuid;
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	_cleanup_(freep) char *xml = NULL;
	int r = connection_domain(conn, uuid, &domain);
	char why[WIRE_TEXT_MAX + 1];

	if (r == 0)
		xml = virDomainGetXMLDesc(domain, 0);
	if (!xml && r != -ENOENT) {
		outcome_set(ret, OUTCOME_FAILED, "%s", connection_error());
	} else if (xml && !keeps_tpm(request, xml, why, sizeof(why))) {
		fprintf(stderr, "agent kind=vm not-resumed uuid=%s reason=\"%s\"\n", uuid, why);
		outcome_set(ret, OUTCOME_FAILED, "%.600s", why);
	} else {
		lifecycle_resume(conn, uuid, ret);
	}
}

void vm_do_resume(struct request *request, struct libvirt_connection *link)
{
	struct outcome outcome;
	char why[VM_WHY_SIZE];
	virConnectPtr conn;

	if (request->body->resume->retry) {
		run_retry(request, link);
		return;
	}
	if (agent_connect(request->agent, link, &conn, why) < 0)
		outcome_set(&outcome, OUTCOME_FAILED, "%s", why);
	else
		resume_with_tpm(conn, request, &outcome);
	lifecycle_request_finish(request, link, &outcome);
}

static void guest_change(virConnectPtr conn, struct request *request, struct outcome *ret)
{
	const Wire__DomChange *change = request->body->change;
	bool is_update = change->kind == WIRE__DOM_CHANGE__KIND__NIC_SET ||
			 change->kind == WIRE__DOM_CHANGE__KIND__DISK_SET ||
			 change->kind == WIRE__DOM_CHANGE__KIND__DISK_GROW;

	if (!is_update)
		hotplug_run(conn, request->guest->uuid, change, &request->answered, ret);
	if (is_update || (ret->code == OUTCOME_OK && change->n_settings))
		device_update(conn, request->guest->uuid, change, ret);
	else
		return;
	/* A new card outside of its VLAN would get on record as one that has none. */
	if (!is_update && ret->code == OUTCOME_FAILED) {
		Wire__DomChange removal = *change;
		struct outcome unheard;

		removal.xml = (char *)"";
		hotplug_run(conn, request->guest->uuid, &removal, &request->answered, &unheard);
	}
}

static void change_once(virConnectPtr conn, struct request *request,
			struct libvirt_connection *link, const struct chain *chain,
			struct outcome *ret)
{
	if (vm_action_discards_edit(request->body->change))
		outcome_set(ret, OUTCOME_OK, "%s", "");
	else if (chain->n == 0)
		guest_change(conn, request, ret);
	else if (!chain->disks[0]->cdrom ||
		 !drives_change(conn, request->body, chain->disks[0], ret))
		new_disk_plug(request, link, conn, chain, ret);
}

/*
 * A libvirtd that is lost may have made the change, or a part of it. A repeat is harmless, so the
 * next libvirtd is asked again.
 */
static void change_until_known(struct request *request, struct libvirt_connection *link,
			       const struct chain *chain, struct outcome *ret)
{
	enum { RETURN_MS = 30000, LOOK_MS = 200 };
	uint64_t end_ms = 0;
	char why[VM_WHY_SIZE];
	virConnectPtr conn;

	do {
		if (agent_connect(request->agent, link, &conn, why) == 0) {
			change_once(conn, request, link, chain, ret);
			if (ret->code != OUTCOME_FAILED || virConnectIsAlive(conn) == 1)
				return;
			end_ms = end_ms ? end_ms : clock_ms() + RETURN_MS;
		} else if (!end_ms) {
			outcome_set(ret, OUTCOME_FAILED, "%s", why);
			return;
		}
		clock_sleep(LOOK_MS);
	} while (clock_ms() < end_ms && !atomic_load(&request->answered));
	outcome_set(ret, OUTCOME_FAILED,
		    "the connection to libvirtd was lost, but the change may have been applied: "
		    "when libvirtd is running again, check clusterctl vm show before you retry");
}

void vm_do_change(struct request *request, struct libvirt_connection *link)
{
	const Wire__DomChange *change = request->body->change;
	_cleanup_(chain_free) struct chain chain = { 0 };
	char text[WIRE_TEXT_MAX + 1];
	struct outcome outcome;
	int r = 0;

	if (change->kind == WIRE__DOM_CHANGE__KIND__DISK && *change->xml)
		r = chain_read_device(change->xml, CHAIN_MS, &chain, text, sizeof(text));
	if (r >= 0 && chain.n && domain_disk_is_written(chain.disks[0]) &&
	    chain.disks[0]->source[0] == '/')
		r = overlay_check(NULL, chain.disks[0], chain.disks[0]->source, text, sizeof(text));
	if (r < 0) {
		guest_tell_live(request->agent, request->guest, link);
		refuse_disk(request, link, r, text);
		return;
	}
	atomic_fetch_add(&request->guest->changes, 1);
	change_until_known(request, link, &chain, &outcome);
	atomic_fetch_sub(&request->guest->changes, 1);
	/* The live definition is reported before the answer: the daemon wants both by then. */
	guest_tell_live(request->agent, request->guest, link);
	lifecycle_request_finish(request, link, &outcome);
}

static void guest_reboot(struct request *request, struct libvirt_connection *link)
{
	bool by_agent = vm_press_begin(request->agent, request->guest);
	char why[VM_WHY_SIZE];
	virConnectPtr conn;

	if (agent_connect(request->agent, link, &conn, why) == 0)
		upkeep_before_shutdown(request->guest, conn);
	do_simply(request, link, by_agent ? lifecycle_reboot : lifecycle_reboot_button);
	if (by_agent)
		vm_press_end(request->agent, request->guest);
}

void vm_do_action(struct request *request, struct libvirt_connection *link)
{
	switch (request->body->action->action) {
	case WIRE__VM__ACTION__RESET:
		heartbeat_doubt(request->agent, request->guest);
		do_simply(request, link, lifecycle_reset);
		break;
	case WIRE__VM__ACTION__REBOOT:
		guest_reboot(request, link);
		break;
	case WIRE__VM__ACTION__PLAN:
		vm_do_plan(request, link);
		break;
	default:
		request_finish(request, link, WIRE__AGENT_REPLY__CODE__REFUSED,
			       "the agent does not support this action", NULL);
	}
}

void vm_do_xml(struct request *request, struct libvirt_connection *link)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	Wire__AgentReply reply = WIRE__AGENT_REPLY__INIT;
	_cleanup_(freep) char *xml = NULL;
	char why[VM_WHY_SIZE];
	virConnectPtr conn;
	int r = agent_connect(request->agent, link, &conn, why);

	if (r == 0)
		r = connection_domain(conn, request->guest->uuid, &domain);
	if (r == 0)
		xml = virDomainGetXMLDesc(domain, 0);
	if (!xml) {
		request_finish(request, link,
			       r == -ENOENT ? WIRE__AGENT_REPLY__CODE__ABSENT
					    : WIRE__AGENT_REPLY__CODE__FAILED,
			       r == -ENOTCONN ? why : connection_error(), NULL);
		return;
	}
	if (strlen(xml) > WIRE_XML_MAX || !wire_text_ok(xml, strlen(xml), true)) {
		request_finish(request, link, WIRE__AGENT_REPLY__CODE__FAILED,
			       "the VM's live definition exceeds clusterd's limit of 48 KiB: view "
			       "it with virsh dumpxml on the node where the VM is running", NULL);
		return;
	}
	reply.xml = xml;
	request_answer(request, &reply);
}
