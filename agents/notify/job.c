/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/notify/job.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agents/notify/deliver.h"
#include "api/daemon_link.h"
#include "api/json_field.h"
#include "wire/utf8.h"

enum { DELIVERY_MS = 30000, JOB_S = 60 /* also if its program cannot be killed */ };

static const char *job_work(const char *socket, const json_t *channel, const json_t *message)
{
	struct daemon_link link = { socket };
	json_t *answer = NULL;

	if (field_true(channel, "has_secret")) {
		answer = daemon_ask(&link, json_pack("{s:s,s:s}", "do", "channel-secret", "name",
						     field_text(channel, "name")));
		client_free(link.client);
		if (!answer)
			return "the channel's secret cannot be retrieved: see journalctl -u "
			       "clusterd";
	}
	return deliver(&(struct delivery){ channel, field_text(answer, "secret"), message,
					   CLUSTERD_CONF_DIR "/notify.d", DELIVERY_MS }) ?: "";
}

void job_start(struct job *job, const char *socket, const json_t *channel, const json_t *message)
{
	int ends[2] = { -1, -1 };
	pid_t pid = pipe2(ends, O_CLOEXEC | O_NONBLOCK) < 0 ? -1 : fork();

	if (pid == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		alarm(JOB_S);
		_exit(dprintf(ends[1], "%s", job_work(socket, channel, message)) < 0);
	}
	*job = (struct job){ true, pid < 0 ? 0 : pid, ends[0] };
	if (pid < 0) {
		snprintf(job->problem, sizeof(job->problem),
			 "cannot start a process: %s", strerror(errno));
		close(ends[0]);
	}
	close(ends[1]);
}

bool job_has_ended(struct job *job)
{
	int status = -1;

	if (!job->busy || (job->pid && waitpid(job->pid, &status, WNOHANG) == 0))
		return false;
	job->busy = false;
	if (!job->pid)
		return true;
	if (status || read(job->result_fd, job->problem, sizeof(job->problem) - 1) < 0)
		snprintf(job->problem, sizeof(job->problem), "the delivery was aborted");
	close(job->result_fd);
	wire_text_line(job->problem);
	return true;
}

void job_cancel(struct job *job)
{
	if (job->busy && job->pid) {
		kill(job->pid, SIGKILL);
		waitpid(job->pid, NULL, 0);
		close(job->result_fd);
	}
	job->busy = false;
}
