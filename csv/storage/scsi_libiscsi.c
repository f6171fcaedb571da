/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Sends commands through an iSCSI session of our own (libiscsi). The session does one thing at a
 * time, with our own deadline, as the library counts in seconds. After a missed deadline the
 * session is over: the answer may still arrive, in memory that has another use by then.
 */
#include "csv/storage/scsi.h"

#include <errno.h>
#include <poll.h>
#include <stdbool.h>
#include <string.h>

/* The library has a struct of the same name. */
#define scsi_sense library_sense
#include <iscsi/iscsi.h>
#include <iscsi/scsi-lowlevel.h>
#undef scsi_sense

#include "base/mem.h"
#include "process/clock.h"

enum {
	LOGIN_MS = 5000,
	RESET_MS = 5000,
	IDLE_MS = 100, /* the library asks for a call after so long */
};

struct session {
	struct iscsi_context *iscsi;
	struct scsi_task *task; /* the last command, which the library may still use */
	uint32_t lun;
	bool connected, over;
	bool answered;
	int status;        /* of the answer */
	uint32_t response; /* of a reset */
	struct scsi_targets targets; /* of a discovery */
};

/* 0: answered. */
static int wait_for_answer(struct session *session, uint32_t timeout_ms)
{
	uint64_t end_ms = clock_ms() + timeout_ms, at_ms;

	while (!session->answered) {
		struct pollfd poll_fd = {
			.fd = iscsi_get_fd(session->iscsi),
			.events = (short)iscsi_which_events(session->iscsi),
		};
		int left_ms;

		at_ms = clock_ms();
		if (at_ms >= end_ms)
			return -ETIMEDOUT;
		left_ms = (int)(end_ms - at_ms);
		if (!poll_fd.events && left_ms > IDLE_MS)
			left_ms = IDLE_MS;
		if (poll(&poll_fd, 1, left_ms) < 0 && errno != EINTR)
			return -errno;
		if (iscsi_service(session->iscsi, poll_fd.revents) < 0 && !session->answered)
			return -EIO;
	}
	return 0;
}

static int finish_request(struct session *session, uint32_t timeout_ms)
{
	int r = wait_for_answer(session, timeout_ms);

	if (r < 0)
		session->over = true;
	return r;
}

/* ---------------------------------------------------------------- commands */

static void on_answer(struct iscsi_context *iscsi, int status, void *data, void *private_data)
{
	struct session *session = private_data;

	session->status = status;
	session->answered = true;
}

static void forget_task(struct session *session)
{
	if (session->task)
		scsi_free_scsi_task(session->task);
	session->task = NULL;
}

static struct scsi_task *make_task(const struct scsi_command *command)
{
	struct scsi_command copy = *command;
	size_t size = command->out ? command->out_size : command->in ? command->in_size : 0;
	int direction = command->out  ? SCSI_XFER_WRITE
			: command->in ? SCSI_XFER_READ
				      : SCSI_XFER_NONE;
	struct scsi_task *task = scsi_create_task(copy.cdb_size, copy.cdb, direction, (int)size);

	if (task && command->in && !command->out)
		scsi_task_add_data_in_buffer(task, (int)size, command->in);
	return task;
}

static int judge_answer(struct session *session, struct scsi_sense *ret_sense)
{
	const struct library_sense *sense = &session->task->sense;

	/* A status beyond a byte is the library's: an error of the session. */
	if (session->status < 0 || session->status > UINT8_MAX) {
		session->over = true;
		return -EIO;
	}
	if (session->status == SCSI_STATUS_CHECK_CONDITION)
		*ret_sense = (struct scsi_sense){
			.key = (uint8_t)sense->key,
			.code = (uint8_t)(sense->ascq >> 8),
			.qualifier = (uint8_t)sense->ascq,
		};
	return scsi_judge((uint8_t)session->status, ret_sense);
}

static int run_command(void *context, const struct scsi_command *command,
		       struct scsi_sense *ret_sense)
{
	struct session *session = context;
	struct iscsi_data out = {
		.size = command->out_size,
		.data = (unsigned char *)(uintptr_t)command->out,
	};
	int r;

	if (session->over)
		return -ENOTCONN;
	forget_task(session);
	session->task = make_task(command);
	if (!session->task)
		return -ENOMEM;
	session->answered = false;
	if (iscsi_scsi_command_async(session->iscsi, (int)session->lun, session->task, on_answer,
				     command->out ? &out : NULL, session) < 0) {
		session->over = true;
		return -ENOTCONN;
	}
	r = finish_request(session, command->timeout_ms);
	return r < 0 ? r : judge_answer(session, ret_sense);
}

static void on_reset(struct iscsi_context *iscsi, int status, void *data, void *private_data)
{
	struct session *session = private_data;

	if (status == SCSI_STATUS_GOOD && data)
		session->response = *(const uint32_t *)data;
	on_answer(iscsi, status, data, private_data);
}

static int reset_unit(void *context)
{
	struct session *session = context;
	int r;

	if (session->over)
		return -ENOTCONN;
	session->answered = false;
	session->response = UINT32_MAX;
	if (iscsi_task_mgmt_lun_reset_async(session->iscsi, session->lun, on_reset, session) < 0) {
		session->over = true;
		return -ENOTCONN;
	}
	r = finish_request(session, RESET_MS);
	if (r < 0)
		return r;
	/* RFC 7143 11.6.1: 0 is "function complete". */
	return session->status == SCSI_STATUS_GOOD && session->response == 0 ? 0 : -EIO;
}

static void close_session(void *context)
{
	struct session *session = context;

	iscsi_destroy_context(session->iscsi);
	forget_task(session);
	scsi_targets_free(&session->targets);
	free(session);
}

/* ---------------------------------------------------------------- login */

/* The library calls this when the connection exists, and again when it is gone. */
static void on_connection(struct iscsi_context *iscsi, int status, void *data, void *private_data)
{
	struct session *session = private_data;

	if (session->connected)
		session->over = true;
	session->connected = status == SCSI_STATUS_GOOD;
	if (!session->answered)
		on_answer(iscsi, status, data, private_data);
}

/* Connects and logs in. The library's single call for both leaks memory. */
static int try_portal(struct session *session, const char *address, uint32_t timeout_ms)
{
	int r;

	session->connected = session->answered = false;
	if (iscsi_connect_async(session->iscsi, address, on_connection, session) < 0)
		return -EIO;
	r = finish_request(session, timeout_ms);
	if (r < 0 || session->status != SCSI_STATUS_GOOD)
		return r == -ETIMEDOUT ? r : -EIO;
	session->answered = false;
	if (iscsi_login_async(session->iscsi, on_answer, session) < 0)
		return -EIO;
	r = finish_request(session, timeout_ms);
	return r < 0 && r != -ETIMEDOUT ? -EIO : r;
}

/* The library reports the status of a refused login (RFC 7143 11.13.5) only in its text. */
static int judge_login(struct session *session)
{
	const char *error = iscsi_get_error(session->iscsi);

	if (session->status == SCSI_STATUS_GOOD)
		return 0;
	if (strstr(error, "(513)") || strstr(error, "(514)"))
		return -EACCES;
	if (strstr(error, "(515)"))
		return -ENOENT;
	return -EIO;
}

static int log_in(struct session *session, const struct scsi_portal *portal)
{
	struct iscsi_context *iscsi = session->iscsi;
	uint32_t timeout_ms = portal->timeout_ms ? portal->timeout_ms : LOGIN_MS;
	int r;

	iscsi_set_noautoreconnect(iscsi, 1);
	iscsi_set_session_type(iscsi, portal->target ? ISCSI_SESSION_NORMAL
						     : ISCSI_SESSION_DISCOVERY);
	iscsi_set_header_digest(iscsi, ISCSI_HEADER_DIGEST_NONE_CRC32C);
	if (portal->target && iscsi_set_targetname(iscsi, portal->target) < 0)
		return -EINVAL;
	if (portal->isid)
		iscsi_set_isid_random(iscsi, portal->isid, 0);
	if (portal->user &&
	    iscsi_set_initiator_username_pwd(iscsi, portal->user, portal->password) < 0)
		return -EINVAL;
	r = try_portal(session, portal->address, timeout_ms);
	/* An array may redirect the session to another of its ports. */
	if (r == 0 && session->status == SCSI_STATUS_REDIRECT) {
		_cleanup_(freep) char *address = mem_strdup(iscsi_get_target_address(iscsi));

		session->connected = false;
		iscsi_disconnect(iscsi);
		session->over = false;
		r = try_portal(session, address, timeout_ms);
	}
	return r < 0 ? r : judge_login(session);
}

/* Whether the unit exists. This also consumes its reports after a login. */
static int find_unit(struct scsi *scsi)
{
	const struct scsi_command test_unit_ready = { .cdb_size = 6 };
	int r = scsi_run(scsi, &test_unit_ready, NULL);

	return r == -EBADE ? 0 : r;
}

static int open_session(const struct scsi_portal *portal, struct session **ret)
{
	struct session *session = mem_new(struct session);
	int r;

	session->lun = portal->lun;
	session->iscsi = iscsi_create_context(portal->initiator);
	if (!session->iscsi) {
		free(session);
		return -ENOMEM;
	}
	r = log_in(session, portal);
	if (r < 0) {
		close_session(session);
		return r;
	}
	*ret = session;
	return 0;
}

int scsi_open_iscsi(const struct scsi_portal *portal, struct scsi **ret)
{
	static const struct scsi_transport transport = { run_command, reset_unit, close_session };
	struct session *session;
	struct scsi *scsi;
	int r = open_session(portal, &session);

	if (r < 0)
		return r;
	scsi = scsi_new(&transport, session);
	r = portal->any_unit ? 0 : find_unit(scsi);
	if (r < 0) {
		scsi_close(scsi);
		return r;
	}
	*ret = scsi;
	return 0;
}

/* ---------------------------------------------------------------- discovery */

void scsi_targets_free(struct scsi_targets *targets)
{
	for (size_t i = 0; i < targets->n; i++)
		argv_free(&targets->items[i]);
	free(targets->items);
	*targets = (struct scsi_targets){ 0 };
}

/* The library's list lasts only for this call. Its portals end in the tag of their group. */
static void on_targets(struct iscsi_context *iscsi, int status, void *data, void *private_data)
{
	const struct iscsi_discovery_address *first = status == SCSI_STATUS_GOOD ? data : NULL;
	struct scsi_targets *targets = &((struct session *)private_data)->targets;
	size_t n = 0;

	scsi_targets_free(targets);
	for (auto target = first; target; target = target->next)
		n++;
	targets->items = mem_new_array(struct argv, n);
	for (auto target = first; target; target = target->next) {
		struct argv *words = &targets->items[targets->n++];

		argv_add(words, target->target_name);
		for (auto at = target->portals; at; at = at->next)
			argv_addf(words, "%.*s", (int)strcspn(at->portal, ","), at->portal);
	}
	on_answer(iscsi, status, data, private_data);
}

int scsi_discover_iscsi(const struct scsi_portal *portal, struct scsi_targets *ret)
{
	struct session *session;
	int r = open_session(portal, &session);

	if (r < 0)
		return r;
	session->answered = false;
	r = iscsi_discovery_async(session->iscsi, on_targets, session) < 0
		    ? -EIO
		    : finish_request(session, portal->timeout_ms ?: LOGIN_MS);
	if (r == 0 && session->status != SCSI_STATUS_GOOD)
		r = -EIO;
	if (r == 0) {
		*ret = session->targets;
		session->targets = (struct scsi_targets){ 0 };
	}
	close_session(session);
	return r;
}
