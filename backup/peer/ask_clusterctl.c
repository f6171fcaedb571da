/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs `clusterctl peer answer PEER` with one question. A cut line does not end it. */
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <sys/eventfd.h>

#include "backup/peer/ask.h"
#include "backup/peer/serve_connection.h"
#include "base/mem.h"
#include "file/file.h"
#include "process/run.h"

enum { BEAT_MS = 500, ERRORS_MAX = 400 };

struct pulse {
	struct peer_visit *visit;
	int stop_fd;
};

/* Only this thread touches the line while the handler runs. */
static void *keep_alive(void *context)
{
	const struct pulse *pulse = context;

	while (poll(&(struct pollfd){ pulse->stop_fd, POLLIN, 0 }, 1, BEAT_MS) <= 0)
		backup_progress_step(&pulse->visit->working, 0);
	return NULL;
}

static int run_handler(struct peer_visit *visit, const char *input, uint64_t timeout_ms,
		       struct run_result *ret)
{
	_cleanup_(closep) int stop_fd = eventfd(0, EFD_CLOEXEC);
	_cleanup_(argv_free) struct argv words = { 0 };
	const struct run run = { .argv = &words, .output_max = PEER_FRAME_MAX,
				 .errors_max = ERRORS_MAX, .keeps_environment = true,
				 .death_signal = SIGKILL };
	struct pulse pulse = { visit, stop_fd };
	pthread_t thread;
	int r = stop_fd < 0 ? -errno : -pthread_create(&thread, NULL, keep_alive, &pulse);

	if (r < 0)
		return r;
	argv_add_all(&words, visit->site->handler, "peer", "answer", visit->partner->name, NULL);
	r = run_program(&run, input, strlen(input), timeout_ms, ret);
	eventfd_write(stop_fd, 1);
	pthread_join(thread, NULL);
	return r;
}

json_t *peer_handler_ask(struct peer_visit *visit, const json_t *question, uint64_t timeout_ms)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(freep) char *input = json_dumps(question, JSON_COMPACT), *text = NULL;
	json_t *answer;
	int r;

	if (!input || strlen(input) > PEER_QUESTION_MAX)
		return peer_refusal("the request is too long");
	r = run_handler(visit, input, timeout_ms, &result);
	if (r < 0) {
		text = mem_printf("%s cannot be run on the peer: %s",
				  visit->site->handler, strerror(-r));
		return peer_refusal(text);
	}
	answer = json_loadb(buf_str(&result.output), result.output.len, 0, NULL);
	if (json_is_boolean(json_object_get(answer, "ok")))
		return answer;
	json_decref(answer);
	text = mem_printf("clusterctl on the peer did not reply%s%s%s",
			  result.timed_out ? " in time" : "", result.errors.len ? ": " : "",
			  buf_str(&result.errors));
	answer = peer_refusal(text);
	json_object_del(answer, "ok");
	return answer;
}
