/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/diagnosis/gather.h"

#include <limits.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/base32.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/cli/subprocess.h"
#include "process/clock.h"
#include "process/gzip.h"
#include "process/node_log.h"
#include "wire/limits.h"

enum { LOCAL_READ_MS = 60000, BUSY_PAUSE_MS = 50 };

enum outcome { GOT, LOG_FAILED, NODE_FAILED };

static enum outcome node_failed(struct node_log *log, const char *why)
{
	buf_append_str(&log->why, why);
	return NODE_FAILED;
}

/* A node reads for one client at a time, and the others get that answer, too; they ask again. */
static enum outcome ask_part(struct gathering *gathering, json_t *ask, struct node_log *log,
			     json_t **ret_part)
{
	while (clock_ms() < gathering->end_ms && !subprocess_interrupted()) {
		struct ctl_error error = { 0 };
		json_auto_t *answers = NULL;
		const json_t *answer;
		json_t *part;

		if (!ctl_ask_list(gathering->ctl, json_pack("{s:s,s:O}", "do", "log", "log", ask),
				  &answers, &error)) {
			buf_append_str(&log->why, error.text);
			ctl_error_free(&error);
			return NODE_FAILED;
		}
		answer = json_array_get(answers, 0);
		part = json_object_get(answer, "log");
		if (!field_true(answer, "answered"))
			return node_failed(log, "clusterd on that node did not respond");
		if (json_is_object(part) &&
		    field_number(part, "turn") != field_number(ask, "turn")) {
			clock_sleep(BUSY_PAUSE_MS);
			continue;
		}
		if (*field_text(answer, "why")) {
			buf_append_str(&log->why, field_text(answer, "why"));
			return LOG_FAILED;
		}
		*ret_part = json_incref(part);
		return GOT;
	}
	return node_failed(log, "the time limit for fetching logs was reached");
}

/* False: the part is damaged, or brings nothing that the text lacks. */
static bool prepend_part(const json_t *part, struct buf *text)
{
	const char *coded = field_text(part, "gzip");
	size_t len = strlen(coded) / 8 * 5;
	_cleanup_(freep) uint8_t *packed = mem_new_array(uint8_t, len + 1);
	_cleanup_(buf_free) struct buf joined = { 0 };

	if (base32_read(coded, len, packed) < 0 ||
	    gzip_unpack(packed, len, NODE_LOG_BYTES_MAX - text->len, &joined) < 0 || !joined.len)
		return false;
	buf_append(&joined, buf_str(text), text->len);
	buf_reset(text);
	buf_append(text, joined.data, joined.len);
	return true;
}

/* The newest part comes first, so a log that changes or a node that dies costs only old lines. */
static enum outcome fetch_log(struct gathering *gathering, json_int_t node, const char *source,
			      struct node_log *log)
{
	json_int_t crc = 0;

	for (;;) {
		json_auto_t *part = NULL, *ask = json_pack(
			"{s:I,s:s,s:I,s:I,s:I,s:I}", "node", node, "source", source, "since_ms",
			(json_int_t)gathering->window.since_ms, "until_ms",
			(json_int_t)gathering->window.until_ms, "skip", (json_int_t)log->text.len,
			"turn", (json_int_t)((clock_us() ^ (uint64_t)getpid() << 12) & INT_MAX));
		enum outcome outcome = ask_part(gathering, ask, log, &part);

		if (outcome != GOT && !log->text.len)
			return outcome;
		if (outcome != GOT || (log->text.len && field_number(part, "crc") != crc))
			break;
		crc = field_number(part, "crc");
		log->is_truncated = field_true(part, "truncated");
		if (field_number(part, "size") && !prepend_part(part, &log->text))
			break;
		if ((json_int_t)log->text.len >= field_number(part, "size"))
			return GOT;
	}
	log->is_truncated = true;
	return GOT;
}

static enum outcome read_own_log(const struct gathering *gathering, const char *source,
				 struct node_log *log)
{
	const struct node_log_query query = { source, gathering->window.since_ms,
					      gathering->window.until_ms, LOCAL_READ_MS };

	return node_log_read(&query, log) ? GOT : LOG_FAILED;
}

/* node: its id; 0: this machine, without the daemon. */
static void gather_node(struct gathering *gathering, json_int_t node, const char *folder)
{
	for (size_t i = 0; node_log_sources[i] && !subprocess_interrupted(); i++) {
		const char *source = node_log_sources[i];
		_cleanup_(freep) char *name = mem_printf("%s/%s.log", folder, source);
		_cleanup_(node_log_free) struct node_log log = { 0 };
		enum outcome outcome = node ? fetch_log(gathering, node, source, &log)
					    : read_own_log(gathering, source, &log);

		if (outcome == NODE_FAILED) {
			_cleanup_(freep) char *rest = mem_printf("the rest of %s", folder);

			gather_note_missing(gathering, i ? rest : folder, buf_str(&log.why));
			return;
		}
		if (outcome == LOG_FAILED) {
			wire_text_repair((char *)log.why.data);
			gather_note_missing(gathering, name, buf_str(&log.why));
			continue;
		}
		archive_add(gathering->archive, name, buf_str(&log.text), log.text.len);
		if (log.is_truncated)
			json_array_append_new(gathering->truncated, json_string(name));
	}
}

/* Why the daemon cannot fetch the logs of a node; NULL: it can. */
static const char *obstacle_of(const struct gathering *gathering, const json_t *node)
{
	const json_t *self = json_object_get(gathering->status, "node");

	if (field_is(json_object_get(node, "facts"), "daemon_version", "0.1.0"))
		return "that node runs clusterd 0.1.0, which cannot send logs; use journalctl "
		       "there";
	if (field_is(self, "version", "0.1.0"))
		return "this node still runs clusterd 0.1.0, which cannot fetch logs";
	if (!field_true(gathering->status, "current"))
		return "there is no quorum; also run clusterctl report as root on that node";
	if (!field_true(node, "member"))
		return "the node is down or unreachable; also run clusterctl report as root on "
		       "that node";
	return NULL;
}

static void gather_this_machine(struct gathering *gathering, const char *name)
{
	_cleanup_(freep) char *folder = NULL;
	char host[HOST_NAME_MAX + 1] = "";

	if (!*name)
		name = gethostname(host, sizeof(host)) == 0 && text_valid_name(host, WIRE_NAME_MAX)
			       ? host : "localhost";
	folder = mem_printf("nodes/%s", name);
	if (geteuid() == 0)
		gather_node(gathering, 0, folder);
	else
		gather_note_missing(gathering, folder, "only root can read logs without clusterd");
}

void gather_logs(struct gathering *gathering)
{
	const char *self = field_text(json_object_get(gathering->status, "node"), "name");
	bool is_self_done = geteuid() == 0 || !gathering->nodes;
	const json_t *node;
	size_t i;

	if (is_self_done)
		gather_this_machine(gathering, self);
	if (!gathering->nodes)
		gather_note_missing(gathering, "the other nodes", "only clusterd can reach them; "
				    "run clusterctl report on another node, too");
	json_array_foreach(gathering->nodes, i, node) {
		_cleanup_(freep) char *folder = mem_printf("nodes/%s", field_text(node, "name"));
		const char *obstacle = obstacle_of(gathering, node);

		if (is_self_done && field_is(node, "name", self))
			continue;
		if (obstacle)
			gather_note_missing(gathering, folder, obstacle);
		else
			gather_node(gathering, field_number(node, "id"), folder);
	}
}

bool gather_one_log(struct ctl *ctl, const json_t *node, const char *source, uint64_t since_ms,
		    struct node_log *log)
{
	struct gathering gathering = { ctl, .end_ms = clock_ms() + LOCAL_READ_MS,
				       .window = { .since_ms = since_ms,
						   .until_ms = clock_wall_ms() } };

	if (field_true(node, "member"))
		return fetch_log(&gathering, field_number(node, "id"), source, log) == GOT;
	buf_append_str(&log->why, "the node is down or unreachable");
	return false;
}
