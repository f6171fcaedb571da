/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/backup/verify.h"

#include <errno.h>
#include <glob.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "api/json_field.h"
#include "backup/keys.h"
#include "backup/sums.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/backup/find_vms.h"
#include "clusterctl/backup/rehearsal.h"
#include "clusterctl/backup/trial.h"
#include "clusterctl/client/job.h"
#include "clusterctl/vm/definition.h"
#include "conf/conf.h"
#include "domain/definition.h"
#include "domain/sandbox.h"
#include "file/file.h"
#include "process/clock.h"

enum { AGENT_MS = 5 * 60 * 1000 };

struct verdict {
	const char *how; /* as backup/point.h has it */
	bool ok;
	bool lacks_disks; /* the test guest has fewer than the VM */
	struct buf text;
	struct buf of_screen; /* a clause that goes behind the text */
	char *screenshot;
	struct trial_result trial;
};

static void verdict_free(struct verdict *verdict)
{
	buf_free(&verdict->text);
	buf_free(&verdict->of_screen);
	trial_result_free(&verdict->trial);
	free(verdict->screenshot);
}

static bool was_booted(const struct backup_point *point)
{
	return point->verified.at_ms && strcmp(point->verified.how, BACKUP_BY_SUMS) != 0;
}

/* The point that was booted may be removed within hours, so the VM's directory keeps the date. */
static char *booted_path(const struct backup_point *point)
{
	_cleanup_(freep) char *vm_path = file_path_above(point->path);

	return mem_printf("%s/.booted", vm_path);
}

static void note_boot(const struct backup_point *point)
{
	_cleanup_(freep) char *path = booted_path(point);
	_cleanup_(freep) char *date = mem_printf("%" PRIu64, clock_wall_ms());

	backup_file_write(path, date, strlen(date));
}

uint64_t verify_last_boot_ms(const struct backup_catalogue *all)
{
	enum { DATE_MAX = 32 };
	_cleanup_(freep) char *path = all->n ? booted_path(all->points[0]) : NULL;
	_cleanup_(buf_free) struct buf date = { 0 };
	uint64_t at_ms;

	if (path && backup_file_read(path, DATE_MAX, &date) == 0 &&
	    text_parse_uint(buf_str(&date), 1, UINT64_MAX, &at_ms) == 0)
		return at_ms;
	/* By the order of the points: one date of a wrong clock must not outweigh later ones. */
	for (size_t i = all->n; i-- > 0;)
		if (was_booted(all->points[i]))
			return all->points[i]->verified.at_ms;
	return 0;
}

/* ---------------------------------------------------------------- what this node allows */

static uint64_t available_mib(void)
{
	FILE *file = fopen("/proc/meminfo", "re");
	uint64_t kib = 0;
	char line[128];

	while (file && fgets(line, sizeof(line), file))
		sscanf(line, "MemAvailable: %" SCNu64, &kib);
	if (file)
		fclose(file);
	return kib / 1024;
}

/* The node's VMs may not have touched all of their memory yet. Without a daemon it has none. */
static uint64_t unpromised_mib(struct ctl *ctl)
{
	json_t *status = NULL, *nodes = NULL;
	struct ctl_error error = { 0 };
	uint64_t mib = UINT64_MAX;

	if (ctl_ask_object(ctl, ctl_request("status"), &status, &error) &&
	    ctl_ask_list(ctl, ctl_request("nodes"), &nodes, &error)) {
		const json_t *node =
			field_with_id(nodes, field_number(json_object_get(status, "node"), "id"));
		json_int_t all = field_number(json_object_get(node, "facts"), "memory_mib");
		json_int_t used = field_number(node, "memory_used_mib");

		if (all)
			mib = all > used ? (uint64_t)(all - used) : 0;
	}
	ctl_error_free(&error);
	json_decref(status);
	json_decref(nodes);
	return mib;
}

static int check_memory(struct ctl *ctl, uint64_t guest_mib, struct buf *why)
{
	uint64_t available = available_mib(), unpromised = unpromised_mib(ctl);
	uint64_t free_mib = available < unpromised ? available : unpromised;
	char wanted[TEXT_QUANTITY_SIZE], left[TEXT_QUANTITY_SIZE];

	if (free_mib >= guest_mib + SANDBOX_SPARE_MIB)
		return 0;
	return backup_fail(why, -ENOMEM,
			   "the test boot needs %s of memory, but this node has only %s to spare; "
			   "use another node, or --sums to verify only the checksums",
			   text_format_mib(wanted, guest_mib + SANDBOX_SPARE_MIB),
			   text_format_mib(left, free_mib));
}

static bool is_same(const char *a, const char *b)
{
	return strcmp(a ?: "", b ?: "") == 0;
}

/* A store could name any file of this node as a kernel, so the cluster has to name it, too. */
static int check_kernel(struct ctl *ctl, const struct backup_point *point,
			const struct sandbox_needs *needs, struct buf *why)
{
	_cleanup_(sandbox_needs_free) struct sandbox_needs now = { 0 };
	_cleanup_(buf_free) struct buf ignored = { 0 };
	_cleanup_(freep) char *xml = NULL;
	struct ctl_error error = { 0 };

	if (!needs->kernel)
		return 0;
	if (definition_get(ctl, point->vm, &xml, &error))
		sandbox_read_needs(xml, strlen(xml), &now, &ignored);
	ctl_error_free(&error);
	if (now.kernel && is_same(now.kernel, needs->kernel) && is_same(now.initrd, needs->initrd))
		return 0;
	return backup_fail(why, -EPERM, "its kernel %s is not in the backup, and the cluster has "
			   "no VM %s with the same kernel and initrd; use --sums to verify only "
			   "the checksums", needs->kernel,
			   point->vm);
}

/* ---------------------------------------------------------------- booting */

struct test_guest {
	const struct ctl *ctl;
	uint64_t memory_mib;
};

static bool must_give_way(void *context, struct buf *why)
{
	const struct test_guest *guest = context;

	return rehearsal_must_give_way(guest->ctl, guest->memory_mib, why);
}

static int run_trial(struct ctl *ctl, const struct backup_point *point, const char *xml,
		     const struct sandbox_needs *needs, struct trial_result *ret, struct buf *why)
{
	_cleanup_(conf_free) struct conf conf = { 0 };
	struct test_guest guest = { ctl, needs->memory_mib };
	char conf_why[CONF_WHY_SIZE];

	conf_of_node(&conf, conf_why);
	return trial_run(&(struct trial){ .libvirt_uri = conf.libvirt_uri, .definition = xml,
					  .point = point, .has_tpm = needs->has_tpm,
					  .kernel = needs->kernel, .initrd = needs->initrd,
					  .timeout_ms = ctl->timeout_ms ?: AGENT_MS,
					  .must_give_way = must_give_way, .context = &guest },
			 ret, why);
}

/* Only an agent freezes a guest. A later point says nothing: the agent may have come since. */
static bool had_agent(const struct backup_point *point, const struct backup_catalogue *all)
{
	const struct backup_point *before = NULL;

	for (size_t i = 0; i < all->n && all->points[i]->sequence < point->sequence; i++)
		if (all->points[i]->frozen || !all->points[i]->for_replica)
			before = all->points[i];
	return point->frozen || (before && before->frozen);
}

/* The store of an encrypted point must not show the guest's screen, so this node keeps that. */
static char *screen_path(const struct backup_point *point, const char *name)
{
	_cleanup_(conf_free) struct conf conf = { 0 };
	char why[CONF_WHY_SIZE];

	if (!backup_point_is_encrypted(point))
		return mem_printf("%s/%s", point->path, name);
	conf_of_node(&conf, why);
	return mem_printf("%s/%s-%s-%s", conf.state_dir, point->uuid, point->name, name);
}

/* The node keeps one picture of each VM, because no expiry of a point reaches it there. */
static void remove_earlier_screens(const struct backup_point *point, const char *path)
{
	_cleanup_(freep) char *directory = file_path_above(path);
	_cleanup_(freep) char *pattern = mem_printf("%s/%s*-screen.p??", directory, point->uuid);
	_cleanup_(globfree) glob_t found = { 0 };

	glob(pattern, 0, NULL, &found);
	for (size_t i = 0; i < found.gl_pathc; i++)
		if (strcmp(found.gl_pathv[i], path) != 0)
			unlink(found.gl_pathv[i]);
}

static void keep_screen(const struct backup_point *point, const struct trial_result *result,
			struct verdict *verdict)
{
	_cleanup_(freep) char *path = screen_path(point, result->screen_name);
	const struct buf *screen = &result->screen;
	int r = screen->len ? backup_file_write(path, screen->data, screen->len) : -ENODATA;

	if (r < 0) {
		buf_printf(&verdict->of_screen, "; the screenshot could not be saved: %s",
			   strerror(-r));
		return;
	}
	if (backup_point_is_encrypted(point))
		remove_earlier_screens(point, path);
	buf_printf(&verdict->of_screen, "; a screenshot is in %s%s", path,
		   backup_point_is_encrypted(point) ? " on the node that ran the test" : "");
	verdict->screenshot = steal_ptr(path);
}

static void judge(const struct backup_point *point, bool has_agent,
		  const struct trial_result *result, struct verdict *verdict)
{
	char took[TEXT_QUANTITY_SIZE];

	text_format_ms(took, result->took_ms);
	verdict->ok = result->end == TRIAL_ANSWERED;
	verdict->how = result->end == TRIAL_SILENT && !has_agent ? BACKUP_BY_SCREEN
								 : BACKUP_BY_BOOT;
	if (result->end == TRIAL_ANSWERED)
		buf_printf(&verdict->text, "the guest agent responded after %s", took);
	else if (result->end == TRIAL_ENDED)
		buf_printf(&verdict->text, "the guest stopped after %s: it has powered itself off, "
			   "or its QEMU was ended", took);
	else if (has_agent)
		buf_printf(&verdict->text, "the guest agent did not respond within %s", took);
	else
		buf_printf(&verdict->text,
			   "the guest was still running after %s, but has no guest agent to "
			   "confirm that it booted",
			   took);
}

/* plan: NULL if the boot is no rehearsal. */
static int boot(struct ctl *ctl, const struct backup_point *point, const json_t *plan,
		bool has_agent, struct verdict *verdict, struct buf *why)
{
	_cleanup_(sandbox_needs_free) struct sandbox_needs needs = { 0 };
	_cleanup_(buf_free) struct buf xml = { 0 };
	struct trial_result *result = &verdict->trial;
	int r = backup_point_get(point, BACKUP_DEFINITION, DOMAIN_XML_MAX, &xml, why);

	if (ctl->live)
		ctl_say("Booting the guest without a network …");
	job_step(0, "booting the guest");
	r = r ?: sandbox_read_needs(buf_str(&xml), xml.len, &needs, why);
	r = r ?: check_kernel(ctl, point, &needs, why);
	r = r ?: check_memory(ctl, needs.memory_mib, why);
	r = r ?: rehearsal_give_cpu(plan, &xml, why);
	r = r ?: run_trial(ctl, point, buf_str(&xml), &needs, result, why);
	if (r < 0)
		return r;
	verdict->lacks_disks = needs.disks_n > point->n_disks;
	judge(point, has_agent || field_is(plan, "ready", "agent"), result, verdict);
	if (result->end == TRIAL_SILENT ||
	    (result->end == TRIAL_ANSWERED && rehearsal_needs_network(plan)))
		keep_screen(point, result, verdict);
	return 0;
}

/* ---------------------------------------------------------------- the rehearsal */

/* An older point, or a copy in another directory, says little of the VM as it is today. */
static json_t *plan_of_rehearsal(struct ctl *ctl, const char *vm, const struct backup_point *point,
				 const struct backup_catalogue *all, enum verify_scope scope)
{
	const struct backup_point *newest = backup_catalogue_newest(all);

	if (scope == VERIFY_BOOT || (scope == VERIFY_ALL && !cli_has(ctl->call, "from") && newest &&
				     newest->sequence == point->sequence))
		return rehearsal_ask(ctl, vm);
	return NULL;
}

static const char *word_of(const struct verdict *verdict)
{
	return verdict->ok ? "passed"
	       : strcmp(verdict->how, BACKUP_BY_SCREEN) == 0 ? "unknown" : "failed";
}

/* A backup is good if its guest boots. A failover also needs the service that ready= names. */
static bool report(struct ctl *ctl, const json_t *plan, const struct backup_point *point,
		   const struct verdict *verdict, const char **ret_word, struct buf *text,
		   struct ctl_error *ret_error)
{
	bool is_unjudged = verdict->ok && rehearsal_needs_network(plan);

	buf_append_str(text, buf_str(&verdict->text));
	if (is_unjudged)
		buf_printf(text, ", but ready=%s cannot be checked without a network",
			   field_text(plan, "ready"));
	if (!verdict->ok && verdict->lacks_disks) {
		buf_append_str(text, ", but it may need a disk that is not in its backup");
		is_unjudged = true;
	}
	*ret_word = is_unjudged ? "unknown" : word_of(verdict);
	return rehearsal_report(ctl, plan, point,
				&(struct rehearsal_result){ *ret_word, buf_str(text),
							    verdict->screenshot, &verdict->trial },
				ret_error);
}

/* What libvirt refuses to start there, it would refuse after a failover. */
static void report_refusal(struct ctl *ctl, const json_t *plan, const struct backup_point *point,
			   const char *why)
{
	const struct trial_result none = { .end = TRIAL_ENDED };
	const char *word = rehearsal_is_on_failover_node(plan) ? "failed" : "unknown";
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };

	if (!rehearsal_report(ctl, plan, point,
			      &(struct rehearsal_result){ word, why, NULL, &none }, &error))
		ctl_say("Cannot record this result as a rehearsal: %s", error.text);
}

/* ---------------------------------------------------------------- all of it */

static void record(const struct backup_point *point, const struct verdict *verdict)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	/* Good sums say less than a boot has said. */
	if (verdict->ok && strcmp(verdict->how, BACKUP_BY_SUMS) == 0 && was_booted(point))
		return;
	if (strcmp(verdict->how, BACKUP_BY_SUMS) != 0)
		note_boot(point);
	if (backup_point_record(point, verdict->how, verdict->ok, buf_str(&verdict->text),
				clock_wall_ms(), &why) < 0)
		ctl_say("Cannot save this result in the restore point: %s", buf_str(&why));
}

/* 1: the guest is still to be booted. */
static int check_sums(struct ctl *ctl, const struct backup_point *point, enum verify_scope scope,
		      struct verdict *verdict, struct buf *why)
{
	int r;

	if (scope == VERIFY_BOOT)
		return 1;
	/* The sums may take hours, and the storage has more urgent work. */
	if (scope == VERIFY_ALL && rehearsal_must_give_way(ctl, 0, why))
		return -ECANCELED;
	if (ctl->live)
		ctl_say("Verifying the checksums of restore point %s of %s …",
			point->name, point->vm);
	job_step(backup_sums_bytes(point), "verifying checksums");
	r = backup_sums_check(point, &(struct backup_progress){ job_advance }, why);
	if (r == -EBADMSG) {
		buf_append_str(&verdict->text, buf_str(why));
		return 0;
	}
	if (r < 0 || scope == VERIFY_ALL)
		return r ?: 1;
	buf_append_str(&verdict->text, "all files match their checksums");
	verdict->ok = true;
	return 0;
}

static json_t *row_of(const char *word, const struct buf *text, const struct verdict *verdict)
{
	return json_pack("{s:s,s:o?,s:o?}", "result", word, "text", json_string(buf_str(text)),
			 "screenshot",
			 verdict->screenshot ? json_string(verdict->screenshot) : NULL);
}

bool verify_point(struct ctl *ctl, const char *vm, const struct backup_point *point,
		  const struct backup_catalogue *all, enum verify_scope scope, json_t **ret,
		  struct ctl_error *ret_error)
{
	_cleanup_(verdict_free) struct verdict verdict = { .how = BACKUP_BY_SUMS };
	_cleanup_(buf_free) struct buf why = { 0 }, seen = { 0 };
	_cleanup_(ctl_error_free) struct ctl_error unrecorded = { 0 };
	json_auto_t *plan = NULL;
	const char *word = NULL;
	int r = check_sums(ctl, point, scope, &verdict, &why);
	bool boots = r == 1;

	if (boots) {
		plan = plan_of_rehearsal(ctl, vm, point, all, scope);
		r = boot(ctl, point, plan, had_agent(point, all), &verdict, &why);
	}
	if (r == -ENOEXEC && field_true(plan, "can_record"))
		report_refusal(ctl, plan, point, buf_str(&why));
	if (r < 0) {
		*ret_error = ctl_error_make(r == -ECANCELED ? EXIT_UNKNOWN : EXIT_FAILED,
					    "not-ready", "restore point %s of %s cannot be %s: %s",
					    point->name, point->vm,
					    boots || r == -ECANCELED ? "booted" : "read",
					    buf_str(&why));
		return false;
	}
	job_no_return();
	if (scope == VERIFY_BOOT) {
		if (!report(ctl, plan, point, &verdict, &word, &seen, ret_error))
			return false;
		*ret = row_of(word, &seen, &verdict);
		return true;
	}
	/* The cluster may have removed the VM, or never had it. */
	if (field_true(plan, "can_record") &&
	    !report(ctl, plan, point, &verdict, &word, &seen, &unrecorded) &&
	    unrecorded.exit != EXIT_NO_SUCH)
		ctl_say("Cannot record this result as a rehearsal: %s", unrecorded.text);
	buf_append_str(&verdict.text, buf_str(&verdict.of_screen));
	record(point, &verdict);
	if (!verdict.ok && strcmp(verdict.how, BACKUP_BY_SCREEN) != 0)
		store_tell_bad_point(ctl, point, all, buf_str(&verdict.text));
	*ret = row_of(word_of(&verdict), &verdict.text, &verdict);
	return true;
}
