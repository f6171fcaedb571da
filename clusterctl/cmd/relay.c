/* SPDX-License-Identifier: GPL-2.0-or-later */
/* relay: the control protocol on stdin and stdout. Each request has a thread and a connection. */
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "api/json_field.h"
#include "api/stream.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/relay/remote.h"
#include "clusterctl/relay/verbs.h"

/* Streams leave room for the others, or their cancel could never be read. */
enum { JOBS_MAX = 8, STREAMS_MAX = 6, REQUEST_MAX = 64 * 1024 };

struct job {
	struct relay *relay;
	json_t *request;	/* NULL: the place is free */
	json_int_t id;
	int cancel;		/* of a stream; else -1 */
	int seq;
};

struct relay {
	const struct ctl *ctl;
	pthread_mutex_t lock, output;
	pthread_cond_t freed;
	struct job jobs[JOBS_MAX];
	size_t jobs_n, streams_n;
};

/* Takes the line, one of api/stream.h. id < 0: unknown. */
static void write_last(struct relay *relay, json_int_t id, int seq, json_t *line)
{
	json_t *record = json_pack("{s:o?,s:i,s:b,s:b}", "id", id < 0 ? NULL : json_integer(id),
				   "seq", seq, "last", true, "ok", !json_object_get(line, "error"));

	json_object_update_new(record, line);
	pthread_mutex_lock(&relay->output);
	stream_write_line(STDOUT_FILENO, record);
	pthread_mutex_unlock(&relay->output);
}

/*
 * Most records of a watch are large and begin alike, and are passed on unread. Returns the line of
 * the last one.
 */
static json_t *pass_record(struct job *job, char *record, size_t size)
{
	char usual[80];
	int len = snprintf(usual, sizeof(usual), "{\"id\":%" JSON_INTEGER_FORMAT
			   ",\"seq\":%d,\"last\":false,", job->id, job->seq);
	bool is_written;

	if (size < (size_t)len || memcmp(record, usual, (size_t)len) != 0) {
		json_auto_t *json = json_loadb(record, size, 0, NULL);

		if (!json_is_object(json))
			return stream_error("no-daemon",
					    "the reply from clusterd is not a JSON object");
		/* A daemon with too many clients says so without an id. */
		json_object_del(json, "id");
		if (!json_is_false(json_object_get(json, "last")))
			return json_incref(json);
	}
	record[size] = '\n';
	pthread_mutex_lock(&job->relay->output);
	is_written = stream_write(STDOUT_FILENO, record, size + 1);
	pthread_mutex_unlock(&job->relay->output);
	job->seq++;
	return is_written ? NULL : stream_data(json_array());
}

static json_t *daemon_is_gone(void)
{
	return stream_error("no-daemon",
			    "the connection to clusterd was lost before its reply was complete; a "
			    "change may have been made");
}

static bool write_data(struct job *job, json_t *data)
{
	json_t *record = json_pack("{s:I,s:i,s:b,s:b,s:O}", "id", job->id, "seq", job->seq++,
				   "last", false, "ok", true, "data", data);
	bool is_written;

	pthread_mutex_lock(&job->relay->output);
	is_written = stream_write_line(STDOUT_FILENO, record);
	pthread_mutex_unlock(&job->relay->output);
	return is_written;
}

/* A line has no limit, so the relay's client gets in one what the daemon sends in parts. */
static json_t *pass_joined(struct job *job, struct client *daemon)
{
	json_auto_t *request = json_copy(job->request);
	int r = client_send(daemon, request);

	if (r == -E2BIG)
		return stream_error("limit", "the request is too large");
	while (r == 0 || r == -EINTR) {
		_cleanup_(client_record_free) struct client_record record = { 0 };

		r = client_next(daemon, -1, &record);
		if (r < 0)
			continue;
		if (record.error)
			return json_pack("{s:O}", "error", record.error);
		if (record.last)
			return stream_data(json_incref(record.data));
		if (!write_data(job, record.data))
			return stream_data(json_array());
	}
	return daemon_is_gone();
}

static json_t *pass_on(struct job *job, struct ctl *ctl)
{
	char record[CLIENT_REPLY_MAX + 1];
	struct ctl_error error = { 0 };
	json_t *line = NULL;
	size_t size;
	int fd;

	if (!ctl_connect(ctl, &error))
		return relay_line_of_error(&error);
	if (job->cancel < 0 && client_may_get_parts(job->request))
		return pass_joined(job, ctl->client);
	fd = client_fd(ctl->client);
	size = json_dumpb(job->request, record, REQUEST_MAX, JSON_COMPACT);
	if (size > REQUEST_MAX || (send(fd, record, size, MSG_NOSIGNAL) < 0 && errno == EMSGSIZE))
		line = stream_error("limit", "the request is too large");
	explicit_bzero(record, sizeof(record));
	while (!line) {
		struct pollfd waits[] = { { fd, POLLIN, 0 }, { job->cancel, POLLIN, 0 } };
		ssize_t n;

		if (poll(waits, ARRAY_SIZE(waits), -1) < 0)
			continue;
		if (waits[1].revents)
			return stream_data(json_array());
		n = recv(fd, record, CLIENT_REPLY_MAX, 0);
		/* A refusal may wait behind it. */
		if (n < 0 && errno == ECONNRESET)
			continue;
		line = n > 0 ? pass_record(job, record, (size_t)n) : daemon_is_gone();
	}
	return line;
}

static void free_place(struct job *job)
{
	struct relay *relay = job->relay;

	pthread_mutex_lock(&relay->lock);
	if (job->cancel >= 0) {
		close(job->cancel);
		relay->streams_n--;
	}
	json_decref(steal_ptr(job->request));
	relay->jobs_n--;
	pthread_cond_signal(&relay->freed);
	pthread_mutex_unlock(&relay->lock);
}

static void *serve(void *context)
{
	struct job *job = context;
	struct ctl ctl = *job->relay->ctl;
	json_t *line = relay_answer_own(&ctl, job->request);

	if (!line)
		line = pass_on(job, &ctl);
	ctl_close(&ctl);
	write_last(job->relay, job->id, job->seq, line);
	free_place(job);
	return NULL;
}

/* id < 0: all. Returns whether there was one. */
static bool cancel_streams(struct relay *relay, json_int_t id)
{
	bool any = false;

	pthread_mutex_lock(&relay->lock);
	for (struct job *job = relay->jobs; job < relay->jobs + JOBS_MAX; job++)
		if (job->request && job->cancel >= 0 && (id < 0 || job->id == id))
			any |= eventfd_write(job->cancel, 1) == 0;
	pthread_mutex_unlock(&relay->lock);
	return any;
}

/* Waits for a free place. Returns a line if the request is refused. */
static json_t *begin_job(struct relay *relay, const json_t *request, json_int_t id)
{
	const json_t *follow = json_object_get(request, "follow");
	bool is_stream = follow ? json_is_true(follow) : field_is(request, "do", "watch");
	struct job *job = relay->jobs;
	pthread_t thread;
	int cancel = -1;

	pthread_mutex_lock(&relay->lock);
	while (relay->jobs_n == JOBS_MAX)
		pthread_cond_wait(&relay->freed, &relay->lock);
	if (is_stream &&
	    (relay->streams_n == STREAMS_MAX || (cancel = eventfd(0, EFD_CLOEXEC)) < 0)) {
		pthread_mutex_unlock(&relay->lock);
		return stream_error("limit",
				    "a relay can follow at most %d streams: cancel one",
				    STREAMS_MAX);
	}
	while (job->request)
		job++;
	*job = (struct job){ relay, json_deep_copy(request), id, cancel, 0 };
	relay->jobs_n++;
	relay->streams_n += is_stream;
	pthread_mutex_unlock(&relay->lock);
	if (pthread_create(&thread, NULL, serve, job) == 0) {
		pthread_detach(thread);
		return NULL;
	}
	free_place(job);
	return stream_error("limit", "the relay cannot start another thread");
}

static json_int_t id_in(const json_t *request, const char *key)
{
	json_int_t id = field_number(request, key);

	return json_is_integer(json_object_get(request, key)) && id <= INT64_C(1) << 53 ? id : -1;
}

static void take_request(struct relay *relay, const char *text, size_t size)
{
	json_auto_t *request =
		size > REQUEST_MAX ? NULL : json_loadb(text, size, JSON_REJECT_DUPLICATES, NULL);
	json_int_t id = id_in(request, "id"), other = id_in(request, "request");
	json_t *line;

	if (size > REQUEST_MAX)
		line = stream_error("limit",
				    "a request must not exceed %d KiB", REQUEST_MAX / 1024);
	else if (id < 0)
		line = stream_error("bad-request",
				    "a request must be a JSON object on one line, like {\"id\": 1, "
				    "\"do\": \"status\"}, with an id from 0 to 2^53");
	else if (!field_is(request, "do", "cancel"))
		line = begin_job(relay, request, id);
	else if (other >= 0 && cancel_streams(relay, other))
		line = stream_data(json_object());
	else
		line = stream_error("no-such",
				    "the field 'request' must be the id of an open stream");
	if (line)
		write_last(relay, id, 0, line);
}

static void read_requests(struct relay *relay)
{
	char text[REQUEST_MAX + 1];
	size_t size = 0;
	int c;

	do {
		c = getchar();
		if (c != '\n' && c != EOF) {
			if (size < sizeof(text) && c != '\r')
				text[size++] = (char)c;
		} else if (size) {
			take_request(relay, text, size);
			explicit_bzero(text, size);
			size = 0;
		}
	} while (c != EOF);
}

static json_t *login_as_reader(void)
{
	const char *given = getenv(CLIENT_LOGIN);
	json_t *login = given ? json_loads(given, 0, NULL) : json_object();

	json_object_set_new(login, "role", json_string(role_word(ROLE_READER)));
	return login;
}

int cmd_relay(struct ctl *ctl, const struct cli_call *call)
{
	/* The last thread may still be leaving its lock when this function returns. */
	static struct relay relay = { .lock = PTHREAD_MUTEX_INITIALIZER,
				      .output = PTHREAD_MUTEX_INITIALIZER,
				      .freed = PTHREAD_COND_INITIALIZER };

	relay.ctl = ctl;
	ctl_disconnect(ctl);
	remote_prepare(ctl->socket, cli_has(call, "read-only") ? login_as_reader() : NULL);
	read_requests(&relay);
	cancel_streams(&relay, -1);
	pthread_mutex_lock(&relay.lock);
	while (relay.jobs_n)
		pthread_cond_wait(&relay.freed, &relay.lock);
	pthread_mutex_unlock(&relay.lock);
	return EXIT_OK;
}
