/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "frontends/gate/upload.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <strings.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/text.h"
#include "frontends/gate/daemon.h"
#include "frontends/gate/resource.h"
#include "frontends/gate/routes.h"
#include "process/clock.h"
#include "process/run.h"

enum { TIDY_UP_MS = 30000 };

struct upload {
	struct running *child;
	int pipe; /* to the child; -1 once it takes no more */
	int stall_ms;
	uint64_t size, passed;
	uint64_t in_step, deadline_ms; /* the bytes that have come since the deadline was set */
};

static int read_size(struct call *call, uint64_t *ret)
{
	if (!call_header(call, "transfer-encoding") &&
	    text_parse_uint(call_header(call, "content-length") ?: "", 0, INT64_MAX, ret) == 0)
		return 0;
	call->status = 411;
	return call_fail(call, "bad-request", "an upload needs a Content-Length, so that the free "
			 "space can be checked first: send a file, and not chunks");
}

/* The framing of a form would become part of the image. */
static int refuse_form(struct call *call)
{
	static const char form[] = "multipart/";

	if (strncasecmp(call_header(call, "content-type") ?: "", form, sizeof(form) - 1) != 0)
		return 0;
	call->status = 415;
	return call_fail(call, "bad-request", "the body of an upload must be the file itself, and "
			 "not a form: use curl -X POST -T FILE");
}

/* HTTP can refuse before the body or after it. The plan spares the client a useless transfer. */
static bool plan_passes(struct call *call, struct resource_line *line)
{
	json_array_append_new(line->options, json_string("--plan"));
	json_decref(gate_line_run(call, line));
	json_array_remove(line->options, json_array_size(line->options) - 1);
	return !call->error;
}

void gate_upload_begin(struct call *call, struct running *child, uint64_t size, int stall_ms)
{
	call->upload = mem_new(struct upload);
	*call->upload = (struct upload){ .child = child, .pipe = run_take_input(child),
					 .stall_ms = stall_ms, .size = size,
					 .deadline_ms = clock_ms() + GATE_UPLOAD_STEP_MS };
	fcntl(call->upload->pipe, F_SETFL, O_NONBLOCK);
}

void gate_serve_upload(struct call *call)
{
	_cleanup_(gate_line_free) struct resource_line line = { 0 };
	struct running *child = NULL;
	uint64_t size = 0;
	json_auto_t *args = NULL;

	if (refuse_form(call) < 0 || read_size(call, &size) < 0 || gate_line_make(call, &line) < 0)
		return;
	json_array_append_new(line.options, json_sprintf("--size=%lld", (json_int_t)size));
	json_array_append_new(line.words, json_string("-"));
	if (!plan_passes(call, &line))
		return;
	json_array_append_new(line.options, json_string("--json"));
	args = gate_line_args(&line);
	if (gate_start(call, GATE_UPLOAD, args, &child) == 0)
		gate_upload_begin(call, child, size, GATE_UPLOAD_STALL_S * 1000);
}

static void close_pipe(struct upload *upload)
{
	if (upload->pipe >= 0)
		close(upload->pipe);
	upload->pipe = -1;
}

static int pass_on(struct upload *upload, const char *part, size_t len)
{
	struct pollfd writable = { .fd = upload->pipe, .events = POLLOUT };

	while (len) {
		ssize_t n = write(upload->pipe, part, len);

		if (n >= 0) {
			part += n;
			len -= (size_t)n;
			upload->passed += (size_t)n;
		} else if (errno != EAGAIN && errno != EINTR) {
			return -errno;
		} else if (poll(&writable, 1, upload->stall_ms) == 0) {
			return -ETIMEDOUT;
		}
	}
	return 0;
}

void gate_upload_feed(struct call *call, const char *part, size_t len)
{
	struct upload *upload = call->upload;
	uint64_t begun_ms = clock_ms();
	int r;

	/* A failed upload gets no more time, so that the rest of a large file holds no place. */
	if (upload->pipe < 0)
		return;
	r = pass_on(upload, part, len);
	if (r == -ETIMEDOUT)
		call_fail(call, "timeout", "the upload failed, because volume %s took no data for "
			  "%d s: check the volume", call->name, upload->stall_ms / 1000);
	if (r < 0)
		close_pipe(upload);
	upload->deadline_ms += clock_ms() - begun_ms;
	upload->in_step += len;
	if (upload->in_step >= GATE_UPLOAD_STEP) {
		upload->in_step = 0;
		upload->deadline_ms = clock_ms() + GATE_UPLOAD_STEP_MS;
	}
}

uint64_t gate_upload_deadline(const struct call *call)
{
	return call->upload->deadline_ms;
}

void gate_upload_end(struct call *call)
{
	_cleanup_(freep) struct upload *upload = steal_ptr(call->upload);
	_cleanup_(run_result_free) struct run_result result = { 0 };
	int wait_ms = upload->passed == upload->size ? upload->stall_ms : TIDY_UP_MS;
	json_auto_t *printed = NULL;

	close_pipe(upload);
	run_finish(upload->child, "", 0, (uint64_t)wait_ms, &result);
	if (result.timed_out)
		call_fail(call, "unknown-outcome", "the upload was stopped, because the file was "
			  "not stored and unpacked within %d s after its last byte: check volume "
			  "%s, and see /v1/images for the file. Unpack a large file before you "
			  "send it, or use clusterctl image upload",
			  wait_ms / 1000, call->name);
	else if (!result.exited)
		call_fail(call, "unknown-outcome",
			  "clusterctl was killed during the upload: see /v1/images for the file");
	printed = json_loads(buf_str(&result.output), 0, NULL);
	gate_resource_answer(call, gate_resource_result(call, result.status, printed,
							buf_str(&result.errors)));
	call_finish(call);
}
