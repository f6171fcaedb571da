/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/helpers.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/program.h"
#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/agent_process.h"
#include "clusterd/log.h"
#include "domain/sandbox.h"
#include "join/pki.h"
#include "process/clock.h"

enum { RESTART_MS = 2000, REMIND_MS = 10000, KEPT_FOR_COMMANDS = 8 };
enum { KEYS_LOOK_MS = 5000, KEYS_AGAIN_MS = 3600 * 1000 };
enum { REMAINS_LOOK_MS = 5000 };

struct helpers {
	const struct runtime *runtime;
	const char *agent_dir, *socket;
	char *clusterctl;
	struct agent_process *sessions[HELPERS_SESSIONS_MAX], *notifier, *systemctl;
	uint64_t numbers[HELPERS_SESSIONS_MAX], opened;
	uint64_t users[HELPERS_SESSIONS_MAX];	/* digests of the scoped ones; else 0 */
	bool wants_notifier, wants_maintainer;
	struct runtime_timer restart, remind;

	struct {
		struct agent_process *agent;
		struct runtime_timer look;
		const char *secret_key; /* NULL: nothing is tended yet */
		uint64_t files, started_ms;
		bool is_rekeying;
	} keys;

	struct {
		struct agent_process *command, *sweeper;
		uint64_t op;	/* the last job whose command was started */
		struct runtime_timer look;
		bool is_tended;
	} rehearsal;
};

struct helpers *helpers_new(const struct runtime *runtime, const char *agent_dir,
			    const char *socket)
{
	struct helpers *helpers = mem_new(struct helpers);

	*helpers = (struct helpers){ runtime, agent_dir, socket, api_clusterctl_path() };
	return helpers;
}

void helpers_free(struct helpers *helpers)
{
	if (!helpers)
		return;
	runtime_timer_stop(helpers->runtime, &helpers->restart);
	for (size_t i = 0; i < HELPERS_SESSIONS_MAX; i++)
		agent_process_leave(helpers->sessions[i]);
	agent_process_leave(helpers->notifier);
	runtime_timer_stop(helpers->runtime, &helpers->remind);
	agent_process_leave(helpers->systemctl);
	runtime_timer_stop(helpers->runtime, &helpers->keys.look);
	agent_process_leave(helpers->keys.agent);
	runtime_timer_stop(helpers->runtime, &helpers->rehearsal.look);
	agent_process_leave(helpers->rehearsal.command);
	agent_process_leave(helpers->rehearsal.sweeper);
	free(helpers->clusterctl);
	free(helpers);
}

static void ignore_frame(void *context, const struct frame_header *header,
			 const ProtobufCMessage *body)
{
}

static void on_session_dead(void *context, const char *how)
{
	struct agent_process **session = context;

	agent_process_free(steal_ptr(*session));
}

/* A kind takes only the places from this one on, so a lower role cannot lock a higher one out. */
static size_t first_place_of(const struct session_order *order)
{
	if (strcmp(order->kind, "read") == 0)
		return HELPERS_SESSIONS_MAX - HELPERS_READERS_MAX;
	if (order->is_scoped)
		return HELPERS_SESSIONS_MAX - HELPERS_READERS_MAX - HELPERS_SCOPED_MAX;
	return strcmp(order->kind, "run") == 0 ? 0 : KEPT_FOR_COMMANDS;
}

int helpers_open_session(struct helpers *helpers, const struct session_order *order, int *ret_fd,
			 uint64_t *ret_number)
{
	static const struct agent_process_ops ops = { ignore_frame, on_session_dead };
	_cleanup_(argv_free) struct argv argv = { 0 };
	bool is_scoped = order->is_scoped && strcmp(order->kind, "read") != 0;
	uint64_t user = is_scoped ? digest_bytes(order->user, strlen(order->user)) | 1 : 0;
	size_t i = first_place_of(order), own = 0;
	size_t end = is_scoped ? i + HELPERS_SCOPED_MAX : HELPERS_SESSIONS_MAX;
	int pair[2], r;

	if (!helpers)
		return -ENOENT;
	for (size_t k = i; user && k < end; k++)
		own += helpers->sessions[k] && helpers->users[k] == user;
	if (own >= HELPERS_OF_ONE_MAX)
		return -EDQUOT;
	while (helpers->sessions[i])
		if (++i == end)
			return -EUSERS;
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0)
		return -errno;
	argv_add_all(&argv, helpers->clusterctl, "--socket", helpers->socket, "__session",
		     order->kind, order->user, order->what, NULL);
	r = agent_process_spawn_on(helpers->runtime, &argv, pair[1], &ops, &helpers->sessions[i],
				   &helpers->sessions[i]);
	close(pair[1]);
	if (r < 0) {
		close(pair[0]);
		return r;
	}
	helpers->users[i] = user;
	*ret_fd = pair[0];
	*ret_number = helpers->numbers[i] = ++helpers->opened * HELPERS_SESSIONS_MAX + i;
	return 0;
}

bool helpers_has_session(const struct helpers *helpers, uint64_t number)
{
	size_t i = number % HELPERS_SESSIONS_MAX;

	return helpers && helpers->sessions[i] && helpers->numbers[i] == number;
}

void helpers_end_session(struct helpers *helpers, uint64_t number)
{
	if (helpers_has_session(helpers, number))
		agent_process_signal(helpers->sessions[number % HELPERS_SESSIONS_MAX], SIGKILL);
}

static void start_notifier(void *context);

static void on_notifier_dead(void *context, const char *how)
{
	struct helpers *helpers = context;

	agent_process_free(steal_ptr(helpers->notifier));
	if (!helpers->wants_notifier)
		return;
	log_warning("notifier down reason=\"%s\"", how);
	runtime_timer_arm(helpers->runtime, &helpers->restart, RESTART_MS, start_notifier, helpers);
}

static void start_notifier(void *context)
{
	static const struct agent_process_ops ops = { ignore_frame, on_notifier_dead };
	_cleanup_(argv_free) struct argv argv = { 0 };
	struct helpers *helpers = context;
	int r;

	runtime_timer_fired(&helpers->restart);
	if (helpers->notifier || !helpers->wants_notifier)
		return;
	argv_addf(&argv, "%s/clusterd-agent-notify", helpers->agent_dir);
	argv_add(&argv, helpers->socket);
	r = agent_process_spawn(helpers->runtime, &argv, &ops, helpers, &helpers->notifier);
	if (r < 0)
		on_notifier_dead(helpers, strerror(-r));
}

void helpers_want_notifier(struct helpers *helpers, bool is_wanted)
{
	if (!helpers || helpers->wants_notifier == is_wanted)
		return;
	helpers->wants_notifier = is_wanted;
	if (is_wanted)
		runtime_timer_arm(helpers->runtime, &helpers->restart, 0, start_notifier, helpers);
	else if (helpers->notifier)
		agent_process_signal(helpers->notifier, SIGTERM);
}

static void start_maintainer(void *context)
{
	static const struct agent_process_ops ops = { ignore_frame, on_session_dead };
	_cleanup_(argv_free) struct argv argv = { 0 };
	struct helpers *helpers = context;

	runtime_timer_fired(&helpers->remind);
	if (!helpers->wants_maintainer)
		return;
	argv_add_all(&argv, "/usr/bin/env", "PATH=/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin",
		     "systemctl", "start", "--no-block", "clusterd-maintain.service", NULL);
	if (!helpers->systemctl && agent_process_spawn(helpers->runtime, &argv, &ops,
						       &helpers->systemctl, &helpers->systemctl))
		log_warning("maintainer not started");
	runtime_timer_arm(helpers->runtime, &helpers->remind, REMIND_MS, start_maintainer, helpers);
}

void helpers_want_maintainer(struct helpers *helpers, bool is_wanted)
{
	if (!helpers || helpers->wants_maintainer == is_wanted)
		return;
	helpers->wants_maintainer = is_wanted;
	runtime_timer_arm(helpers->runtime, &helpers->remind, 0, start_maintainer, helpers);
}

static uint64_t stamp_of(const char *path)
{
	struct stat st;

	if (stat(path, &st) < 0)
		return 0;
	return digest_bytes((const uint64_t[]){ st.st_ino, (uint64_t)st.st_ctim.tv_sec,
						(uint64_t)st.st_ctim.tv_nsec },
			    3 * sizeof(uint64_t));
}

/* 0: there are none. */
static uint64_t stamp_of_certificates(void)
{
	uint64_t stamp = stamp_of(PKI_GATE_CERTIFICATE);

	for (const struct pki *pki = pkis; pki < pkis + PKI_KINDS; pki++)
		stamp += stamp_of(pki->ca) + stamp_of(pki->certificates[0]) +
			 stamp_of(pki->certificates[1]);
	return stamp;
}

static void look_at_keys(void *context)
{
	static const struct agent_process_ops ops = { ignore_frame, on_session_dead };
	_cleanup_(argv_free) struct argv argv = { 0 };
	uint64_t files = stamp_of_certificates();
	struct helpers *helpers = context;

	runtime_timer_fired(&helpers->keys.look);
	runtime_timer_arm(helpers->runtime, &helpers->keys.look, KEYS_LOOK_MS, look_at_keys,
			  helpers);
	if (helpers->keys.agent ||
	    !(helpers->keys.is_rekeying || stamp_of(PKI_REKEY_FILE) ||
	      files != helpers->keys.files ||
	      (files && clock_ms() > helpers->keys.started_ms + KEYS_AGAIN_MS)))
		return;
	helpers->keys.files = files;
	helpers->keys.started_ms = clock_ms();
	argv_addf(&argv, "%s/clusterd-agent-keys", helpers->agent_dir);
	argv_add_all(&argv, helpers->socket, helpers->keys.secret_key, NULL);
	if (agent_process_spawn(helpers->runtime, &argv, &ops, &helpers->keys.agent,
				&helpers->keys.agent))
		log_warning("agent kind=keys not started");
}

void helpers_tend_keys(struct helpers *helpers, const char *secret_key, bool is_rekeying)
{
	if (!helpers || !secret_key ||
	    (helpers->keys.secret_key && helpers->keys.is_rekeying == is_rekeying))
		return;
	helpers->keys.secret_key = secret_key;
	helpers->keys.is_rekeying = is_rekeying;
	runtime_timer_arm(helpers->runtime, &helpers->keys.look, 0, look_at_keys, helpers);
}

static bool has_remains_of_trial(void)
{
	bool is_running;
	int lock;

	if (!stamp_of(SANDBOX_MARK) && !stamp_of(SANDBOX_TPM_HOME))
		return false;
	lock = open(SANDBOX_DIRECTORY, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (lock < 0)
		return errno == ENOENT;
	is_running = flock(lock, LOCK_SH | LOCK_NB) < 0;
	close(lock);
	return !is_running;
}

/* order NULL: the command only removes remains. */
static void start_rehearser(struct helpers *helpers, const Wire__TestBootAsk *order,
			    struct agent_process **ret)
{
	static const struct agent_process_ops ops = { ignore_frame, on_session_dead };
	_cleanup_(argv_free) struct argv argv = { 0 };

	argv_add_all(&argv, helpers->clusterctl, "--socket", helpers->socket, "__rehearse", NULL);
	if (order && order->timeout_s)
		argv_addf(&argv, "--timeout=%us", order->timeout_s);
	if (order)
		argv_add_all(&argv, "--job", order->key, "--", order->name, order->point, NULL);
	if (agent_process_spawn(helpers->runtime, &argv, &ops, ret, ret))
		log_warning("rehearsal not started");
}

static void look_for_remains(void *context)
{
	struct helpers *helpers = context;

	runtime_timer_fired(&helpers->rehearsal.look);
	runtime_timer_arm(helpers->runtime, &helpers->rehearsal.look, REMAINS_LOOK_MS,
			  look_for_remains, helpers);
	if (!helpers->rehearsal.sweeper && has_remains_of_trial())
		start_rehearser(helpers, NULL, &helpers->rehearsal.sweeper);
}

void helpers_tend_rehearsal(struct helpers *helpers, const Wire__Operation *order)
{
	if (!helpers)
		return;
	if (!helpers->rehearsal.is_tended)
		runtime_timer_arm(helpers->runtime, &helpers->rehearsal.look, 0, look_for_remains,
				  helpers);
	helpers->rehearsal.is_tended = true;
	if (order && order->id == helpers->rehearsal.op)
		return;
	/* A command whose job has ended may hang, and what it leaves is removed anyway. */
	if (helpers->rehearsal.command)
		agent_process_signal(helpers->rehearsal.command, SIGKILL);
	if (!order || helpers->rehearsal.command)
		return;
	helpers->rehearsal.op = order->id;
	start_rehearser(helpers, order->job->order, &helpers->rehearsal.command);
}
