/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/backup/verify.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "api/json_field.h"
#include "backup/keys.h"
#include "backup/sums.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/backup/find_vms.h"
#include "clusterctl/backup/trial.h"
#include "clusterctl/client/job.h"
#include "clusterctl/vm/definition.h"
#include "conf/conf.h"
#include "domain/definition.h"
#include "domain/sandbox.h"
#include "file/file.h"
#include "process/clock.h"

enum {
	AGENT_MS = 5 * 60 * 1000,
	SPARE_MIB = 512, /* for QEMU itself, and qemu-nbd */
};

struct verdict {
	const char *how; /* as backup/point.h has it */
	bool ok;
	struct buf text;
	char *screenshot;
};

static void verdict_free(struct verdict *verdict)
{
	buf_free(&verdict->text);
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

	if (free_mib >= guest_mib + SPARE_MIB)
		return 0;
	return backup_fail(why, -ENOMEM,
			   "the test boot needs %s of memory, but this node has only %s to spare; "
			   "use another node, or --sums to verify only the checksums",
			   text_format_mib(wanted, guest_mib + SPARE_MIB),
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

static int run_trial(struct ctl *ctl, const struct backup_point *point, const char *xml,
		     const struct sandbox_needs *needs, struct trial_result *ret, struct buf *why)
{
	_cleanup_(conf_free) struct conf conf = { 0 };
	char conf_why[CONF_WHY_SIZE];

	conf_of_node(&conf, conf_why);
	return trial_run(&(struct trial){ .libvirt_uri = conf.libvirt_uri, .definition = xml,
					  .point = point, .has_tpm = needs->has_tpm,
					  .kernel = needs->kernel, .initrd = needs->initrd,
					  .timeout_ms = ctl->timeout_ms ?: AGENT_MS },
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
	return mem_printf("%s/%s-%s", conf.state_dir, point->uuid, name);
}

static void keep_screen(const struct backup_point *point, const struct trial_result *result,
			struct verdict *verdict)
{
	_cleanup_(freep) char *path = screen_path(point, result->screen_name);
	const struct buf *screen = &result->screen;
	int r = screen->len ? backup_file_write(path, screen->data, screen->len) : -ENODATA;

	if (r < 0) {
		buf_printf(&verdict->text, "; the screenshot could not be saved: %s", strerror(-r));
		return;
	}
	buf_printf(&verdict->text, "; a screenshot is in %s%s", path,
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
		buf_printf(&verdict->text, "the guest stopped after %s", took);
	else if (has_agent)
		buf_printf(&verdict->text, "the guest agent did not respond within %s", took);
	else
		buf_printf(&verdict->text,
			   "the guest was still running after %s, but has no guest agent to "
			   "confirm that it booted",
			   took);
	if (result->end == TRIAL_SILENT)
		keep_screen(point, result, verdict);
}

static int boot(struct ctl *ctl, const struct backup_point *point, bool has_agent,
		struct verdict *verdict, struct buf *why)
{
	_cleanup_(sandbox_needs_free) struct sandbox_needs needs = { 0 };
	_cleanup_(trial_result_free) struct trial_result result = { 0 };
	_cleanup_(buf_free) struct buf xml = { 0 };
	int r = backup_point_get(point, BACKUP_DEFINITION, DOMAIN_XML_MAX, &xml, why);

	r = r ?: sandbox_read_needs(buf_str(&xml), xml.len, &needs, why);
	r = r ?: check_kernel(ctl, point, &needs, why);
	r = r ?: check_memory(ctl, needs.memory_mib, why);
	r = r ?: run_trial(ctl, point, buf_str(&xml), &needs, &result, why);
	if (r == 0)
		judge(point, has_agent, &result, verdict);
	return r;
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

bool verify_point(struct ctl *ctl, const struct backup_point *point,
		  const struct backup_catalogue *all, bool only_sums, json_t **ret,
		  struct ctl_error *ret_error)
{
	_cleanup_(verdict_free) struct verdict verdict = { .how = BACKUP_BY_SUMS };
	_cleanup_(buf_free) struct buf why = { 0 };
	const char *undone = "read";
	int r;

	if (ctl->live)
		ctl_say("Verifying the checksums of restore point %s of %s …",
			point->name, point->vm);
	job_step(backup_sums_bytes(point), "verifying checksums");
	r = backup_sums_check(point, &(struct backup_progress){ job_advance }, &why);
	if (r == -EBADMSG) {
		buf_append_str(&verdict.text, buf_str(&why));
		r = 0;
	} else if (r == 0 && only_sums) {
		buf_append_str(&verdict.text, "all files match their checksums");
		verdict.ok = true;
	} else if (r == 0) {
		if (ctl->live)
			ctl_say("Booting the guest without a network …");
		undone = "booted";
		job_step(0, "booting the guest");
		r = boot(ctl, point, had_agent(point, all), &verdict, &why);
	}
	if (r < 0) {
		*ret_error = ctl_error_make(EXIT_FAILED, "not-ready",
					    "restore point %s of %s cannot be %s: %s",
					    point->name, point->vm, undone, buf_str(&why));
		return false;
	}
	job_no_return();
	record(point, &verdict);
	if (!verdict.ok && strcmp(verdict.how, BACKUP_BY_SCREEN) != 0)
		store_tell_bad_point(ctl, point, all, buf_str(&verdict.text));
	*ret = json_pack("{s:s,s:o?,s:o?}", "result",
			 verdict.ok ? "passed"
			 : strcmp(verdict.how, BACKUP_BY_SCREEN) == 0 ? "unknown" : "failed",
			 "text", json_string(buf_str(&verdict.text)), "screenshot",
			 verdict.screenshot ? json_string(verdict.screenshot) : NULL);
	return true;
}
