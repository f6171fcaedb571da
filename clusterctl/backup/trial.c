/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/backup/trial.h"

#include <errno.h>
#include <libvirt/libvirt-qemu.h>
#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"
#include "clusterctl/backup/trial_files.h"
#include "clusterctl/cli/exit_status.h"
#include "clusterctl/cli/subprocess.h"
#include "clusterctl/client/job.h"
#include "clusterctl/vm/libvirt_host.h"
#include "domain/sandbox.h"
#include "process/clock.h"

enum {
	LOOK_MS = 500,
	PING_S = 2,                    /* a trial cannot give way meanwhile */
	STEP_S = 600,                  /* after which a call of libvirt is taken to hang */
	SCREEN_MAX = 32 * 1024 * 1024, /* the guest chooses the size of its screen */
	SCREEN_CHUNK = 64 * 1024,
};

void trial_result_free(struct trial_result *result)
{
	buf_free(&result->screen);
}

static void give_up(int signal)
{
	static const char text[] = "clusterctl: libvirt on this node is not responding\n";

	(void)!write(STDERR_FILENO, text, sizeof(text) - 1);
	job_advise("libvirt on the node is not responding");
	job_end(EXIT_UNKNOWN);
	_exit(EXIT_UNKNOWN);
}

static int libvirt_failed(const char *what, struct buf *why)
{
	buf_printf(why, "%s: %s", what, virGetLastErrorMessage());
	return -EIO;
}

/* libvirt names the user of QEMU as the label "+UID:+GID". */
static uid_t user_of_qemu(virConnectPtr connection)
{
	_cleanup_(freep) char *capabilities = virConnectGetCapabilities(connection);
	const char *dac = capabilities ? strstr(capabilities, "<model>dac</model>") : NULL;
	const char *label = dac ? strstr(dac, "'>+") : NULL;

	return label ? (uid_t)strtoul(label + strlen("'>+"), NULL, 10) : 0;
}

/*
 * A libvirt that restarts forgets to end the sandbox, so this takes a new connection. False: the
 * guest may still run.
 */
static bool end_sandbox(const char *uri)
{
	virConnectPtr connection = virConnectOpen(uri);
	virDomainPtr domain = connection ? virDomainLookupByUUIDString(connection, SANDBOX_UUID)
					 : NULL;
	bool is_gone = (domain && virDomainDestroy(domain) == 0) ||
		       virGetLastErrorCode() == VIR_ERR_NO_DOMAIN;

	if (domain)
		virDomainFree(domain);
	if (connection)
		virConnectClose(connection);
	return is_gone;
}

/* This node's own file may be a link, as /vmlinuz is. */
static int copy_linked(const char *from, const char *to, struct buf *why)
{
	_cleanup_(freep) char *real = realpath(from, NULL);

	return trial_files_copy(real ?: from, to, why);
}

static int copy_files(const struct trial *trial, struct buf *why)
{
	int r = backup_point_file(trial->point, BACKUP_NVRAM)
			? trial_files_take(trial->point, BACKUP_NVRAM, TRIAL_NVRAM, why)
			: 0;

	if (!r && trial->kernel)
		r = copy_linked(trial->kernel, TRIAL_KERNEL, why);
	if (!r && trial->initrd)
		r = copy_linked(trial->initrd, TRIAL_INITRD, why);
	if (!r && trial->has_tpm && backup_point_file(trial->point, BACKUP_TPM))
		r = trial_files_copy_tpm(trial->point, why);
	return r;
}

static int prepare(const struct trial *trial, struct trial_files *files, uid_t user,
		   struct buf *ret_xml, struct buf *why)
{
	_cleanup_(freep) struct sandbox_disk *disks =
		mem_new_array(struct sandbox_disk, trial->point->n_disks);
	const struct sandbox_files given = { disks, trial->point->n_disks, TRIAL_NVRAM,
					     TRIAL_KERNEL, TRIAL_INITRD };
	int r = trial_files_check_room(why) ?: copy_files(trial, why);

	for (size_t i = 0; !r && i < trial->point->n_disks; i++) {
		alarm(STEP_S);
		disks[i].target = trial->point->disks[i].target;
		r = trial_files_serve(files, trial->point, i, user, &disks[i].socket, why);
	}
	return r ?: sandbox_write(trial->definition, strlen(trial->definition), &given, ret_xml,
				  why);
}

static void take_screen(virDomainPtr domain, struct trial_result *result)
{
	virStreamPtr stream = virStreamNew(virDomainGetConnect(domain), 0);
	_cleanup_(freep) char *type = stream ? virDomainScreenshot(domain, stream, 0, 0) : NULL;
	struct buf *screen = &result->screen;
	int n = -1;

	while (type && screen->len <= SCREEN_MAX &&
	       (n = virStreamRecv(stream, (char *)buf_reserve(screen, SCREEN_CHUNK),
				  SCREEN_CHUNK)) > 0)
		screen->len += (size_t)n;
	if (type && (n != 0 || virStreamFinish(stream) < 0)) {
		virStreamAbort(stream);
		buf_free(screen);
	}
	result->screen_name = type && strcmp(type, "image/png") == 0 ? "screen.png" : "screen.ppm";
	if (stream)
		virStreamFree(stream);
}

static bool agent_answers(virDomainPtr domain)
{
	_cleanup_(freep) char *answer =
		virDomainQemuAgentCommand(domain, "{\"execute\":\"guest-ping\"}", PING_S, 0);

	return answer != NULL;
}

/* 1: the guest runs; 0: it has ended. */
static int look_at_guest(virDomainPtr domain, struct buf *why)
{
	int state = 0, reason = 0;

	if (virDomainGetState(domain, &state, &reason, 0) < 0)
		return virGetLastErrorCode() == VIR_ERR_NO_DOMAIN
			       ? 0
			       : libvirt_failed("cannot get the guest's state from libvirt", why);
	if (state == VIR_DOMAIN_PAUSED && reason == VIR_DOMAIN_PAUSED_IOERROR) {
		buf_append_str(why, "the backup store could not be read, or the overlay could not "
			       "be written");
		return -EIO;
	}
	return state != VIR_DOMAIN_SHUTOFF && state != VIR_DOMAIN_CRASHED;
}

static int watch(virDomainPtr domain, const struct trial *trial, struct trial_result *result,
		 struct buf *why)
{
	const uint64_t begin_ms = clock_ms();

	for (;; clock_sleep(LOOK_MS)) {
		bool answers;
		int runs;

		alarm(STEP_S);
		if (trial->must_give_way(trial->context, why))
			return -ECANCELED;
		answers = agent_answers(domain);
		runs = answers ? 1 : trial_files_check_room(why) ?: look_at_guest(domain, why);
		if (runs < 0)
			return runs;
		if (subprocess_interrupted()) {
			buf_append_str(why, "the command was interrupted");
			return -EINTR;
		}
		result->took_ms = clock_ms() - begin_ms;
		result->end = answers ? TRIAL_ANSWERED : runs ? TRIAL_SILENT : TRIAL_ENDED;
		if (result->end == TRIAL_ENDED)
			return 0;
		if (answers || result->took_ms >= trial->timeout_ms) {
			take_screen(domain, result);
			return 0;
		}
	}
}

static int boot(const struct trial *trial, struct trial_files *files, virConnectPtr connection,
		struct trial_result *result, struct buf *why)
{
	_cleanup_(buf_free) struct buf xml = { 0 };
	virDomainPtr domain;
	uint64_t begin_ms;
	int r = prepare(trial, files, user_of_qemu(connection), &xml, why);

	if (r < 0)
		return r;
	if (trial->must_give_way(trial->context, why))
		return -ECANCELED;
	begin_ms = clock_ms();
	domain = virDomainCreateXML(connection, buf_str(&xml), VIR_DOMAIN_START_AUTODESTROY);
	if (!domain) {
		libvirt_failed("libvirt cannot start the guest on this node", why);
		return -ENOEXEC;
	}
	result->start_ms = clock_ms() - begin_ms;
	r = watch(domain, trial, result, why);
	virDomainFree(domain);
	return r;
}

static int run_with_host(const struct trial *trial, struct trial_result *result, struct buf *why)
{
	_cleanup_(trial_files_closep) struct trial_files *files = NULL;
	_cleanup_(host_closep) struct host *host = NULL;
	int r = host_open(trial->libvirt_uri, &host, why) ?: trial_files_open(&files, why);

	if (r < 0)
		return r;
	end_sandbox(trial->libvirt_uri);
	r = boot(trial, files, host_connection(host), result, why);
	if (end_sandbox(trial->libvirt_uri))
		trial_files_note_guest_gone(files);
	return r;
}

static void ignore_error(void *context, virErrorPtr error)
{
}

int trial_sweep(const char *libvirt_uri, struct buf *why)
{
	_cleanup_(trial_files_closep) struct trial_files *files = NULL;
	int r = trial_files_open(&files, why);

	if (r < 0)
		return r;
	virSetErrorFunc(NULL, ignore_error);
	signal(SIGALRM, give_up);
	alarm(STEP_S);
	if (!end_sandbox(libvirt_uri))
		return libvirt_failed("the test guest cannot be removed yet", why);
	trial_files_note_guest_gone(files);
	return 0;
}

int trial_run(const struct trial *trial, struct trial_result *ret, struct buf *why)
{
	struct trial_result result = { 0 };
	int r;

	signal(SIGALRM, give_up);
	alarm(STEP_S);
	subprocess_hold_signals();
	r = run_with_host(trial, &result, why);
	subprocess_let_signals();
	alarm(0);
	/* Everything is cleaned up, and whoever has interrupted this wants no further trial. */
	if (r == -EINTR) {
		job_step(0, "booting the guest"); /* ends a cancelled job with a message */
		raise(SIGTERM);
	}
	if (r == 0)
		*ret = result;
	return r;
}
