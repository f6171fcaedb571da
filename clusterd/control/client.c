/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One client of the control socket: reads its requests and writes the answers. */
#include "clusterd/control/private.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/control/command/command.h"
#include "clusterd/control/command/disk_name.h"
#include "clusterd/control/forecast_answer.h"
#include "clusterd/control/node_faults.h"
#include "clusterd/control/view/backup.h"
#include "clusterd/control/vm_faults.h"
#include "clusterd/control/words.h"
#include "clusterd/log.h"
#include "clusterd/store/backup.h"
#include "messages/cluster.h"
#include "messages/vm.h"
#include "process/clock.h"
#include "wire/json.h"
#include "wire/limits.h"
#include "wire/json_text.h"
#include "wire/message.h"

/* The others of the loop wait that long, or for one page, or for one thing that is shown. */
enum { TURN_MS = 10, PAGES_A_TURN = 4 };
enum { WHO_SIZE = 200, WORD_SIZE = 40 };
/* The text of JSON is at most twice as long within a string. */
enum { PART_MAX = PAGE_MAX / 2 };

/* ---------------------------------------------------------------- life of a client */

static void listen_for(struct client *client, int events)
{
	if (client->events == events)
		return;
	client->events = events;
	qb_loop_poll_mod(client->operator->runtime->loop, QB_LOOP_HIGH, client->fd, events, client,
			 control_client_on_event);
}

/* A waiting client rarely sends more before its answer; any such data stays in the socket. */
void control_client_listen(struct client *client)
{
	if (client->awaits_names)
		listen_for(client, 0);
	else if (client->unsent)
		listen_for(client, POLLOUT);
	else if (client->state == IDLE)
		listen_for(client, POLLIN);
	else if (client->events != POLLIN)
		listen_for(client, 0);
}

void control_client_set_state(struct client *client, enum client_state state)
{
	client->state = state;
	client->since_ms = clock_ms();
}

void control_client_drop(struct client *client)
{
	if (client->dead)
		return;
	client->dead = true;
	if (client->pool)
		--*steal_ptr(client->pool);
	if (client->state == COPYING)
		store_backup_cancel(client->operator->store);
	disk_users_forget(client->operator->disk_users, client);
	change_trial_free(steal_ptr(client->trial));
	qb_loop_poll_del(client->operator->runtime->loop, client->fd);
	runtime_close_fd(&client->fd);
}

static void forget_change(struct client *client)
{
	change_trial_free(steal_ptr(client->trial));
	wire_free(client->command);
	client->command = NULL;
	json_decref(client->request);
	client->request = NULL;
	json_decref(client->warnings);
	client->warnings = NULL;
}

void control_client_free(struct client *client)
{
	struct control *operator= client->operator;

	operator->clients_n--;
	access_free(&client->access);
	json_decref(client->id);
	read_request_free(client->reading);
	forget_change(client);
	free(client->large.text);
	free(client->unsent);
	runtime_close_fd(&client->unsent_fd);
	free(client);
}

/* ---------------------------------------------------------------- turns */

static bool is_stranger(const struct client *client)
{
	return control_client_role(client) < ROLE_ADMINISTRATOR;
}

/* False: it is a stranger, and they have had their share. It is woken when there is more. */
static bool has_turn(struct client *client)
{
	struct control *operator= client->operator;
	uint64_t now_us = clock_us();

	client->waits_us = 0;
	if (!is_stranger(client) || !rate_limit_wait_us(&operator->turns, now_us))
		return true;
	client->waits_us = now_us;
	listen_for(client, 0);
	control_wait_turn(operator);
	return false;
}

static void end_turn(struct client *client, uint64_t begun_us)
{
	uint64_t now_us = clock_us();

	if (is_stranger(client))
		rate_limit_took(&client->operator->turns, now_us, now_us - begun_us);
}

void control_client_take_turn(struct client *client)
{
	client->waits_us = 0;
	if (client->state == READING)
		control_client_go_on(client);
	else
		control_client_listen(client);
}

/* ---------------------------------------------------------------- records */

static ssize_t send_unsent(struct client *client)
{
	union {
		struct cmsghdr header;
		char space[CMSG_SPACE(sizeof(int))];
	} control = { 0 };
	struct iovec data = { client->unsent, client->unsent_size };
	struct msghdr message = { .msg_iov = &data, .msg_iovlen = 1 };

	if (client->unsent_fd >= 0) {
		control.header.cmsg_level = SOL_SOCKET;
		control.header.cmsg_type = SCM_RIGHTS;
		control.header.cmsg_len = CMSG_LEN(sizeof(int));
		memcpy(CMSG_DATA(&control.header), &client->unsent_fd, sizeof(int));
		message.msg_control = &control;
		message.msg_controllen = sizeof(control.space);
	}
	return sendmsg(client->fd, &message, MSG_DONTWAIT | MSG_NOSIGNAL);
}

static void client_flush(struct client *client)
{
	if (!client->unsent || client->dead)
		return;
	if (send_unsent(client) < 0) {
		if (errno != EAGAIN && errno != EINTR && errno != ENOBUFS)
			control_client_drop(client);
		return;
	}
	free(client->unsent);
	client->unsent = NULL;
	runtime_close_fd(&client->unsent_fd);
	client->since_ms = clock_ms();
}

/* Takes record. False: it is larger than a record may be. */
static bool send_record(struct client *client, json_t *record)
{
	char text[OPERATOR_RECORD_MAX];
	size_t size;

	words_show(record);
	size = wire_json_text(record, text, sizeof(text));
	json_decref(record);
	if (size == 0 || size > sizeof(text))
		return false;
	client->unsent = mem_dup(text, size);
	client->unsent_size = size;
	client->since_ms = clock_ms();
	client_flush(client);
	return true;
}

static json_t *new_record(struct client *client, bool last, bool ok)
{
	json_t *record = json_object();

	json_object_set(record, "id", client->id);
	json_object_set_new(record, "seq", json_integer(client->seq++));
	json_object_set_new(record, "last", json_boolean(last));
	json_object_set_new(record, "ok", json_boolean(ok));
	return record;
}

static void end_request(struct client *client)
{
	read_request_free(client->reading);
	client->reading = NULL;
	free(steal_ptr(client->large.text));
	client->tag = 0;
	forget_change(client);
	control_client_set_state(client, IDLE);
	if (!client->dead)
		control_client_listen(client);
}

static void send_refusal(struct client *client, const struct api_error *refusal, json_t *more)
{
	json_t *record = new_record(client, true, false), *error = more ? more : json_object();
	_cleanup_(freep) char *normalized = mem_strdup(refusal->text);
	json_t *text;

	/* Part of a text from outside may be cut within a character. */
	wire_text_repair(normalized);
	text = json_string(normalized);
	json_object_set_new(error, "code", json_string(refusal->code));
	json_object_set_new(error, "text", text ? text : json_string("refused"));
	json_object_set_new(record, "error", error);
	send_record(client, record);
	end_request(client);
}

void control_client_refuse(struct client *client, const char *code, const char *format, ...)
{
	struct api_error refusal = { .code = code };
	va_list args;

	va_start(args, format);
	vsnprintf(refusal.text, sizeof(refusal.text), format, args);
	va_end(args);
	send_refusal(client, &refusal, NULL);
}

static void send_part(struct client *client)
{
	const char *rest = client->large.text + client->large.sent;
	size_t size = wire_text_fit(rest, PART_MAX);
	bool more = rest[size] != '\0', last = !more && client->large.is_last;
	json_t *record = new_record(client, last, true);

	json_object_set_new(record, "part", json_stringn_nocheck(rest, size));
	json_object_set_new(record, "more", json_boolean(more));
	client->large.sent += size;
	send_record(client, record);
	if (!more)
		free(steal_ptr(client->large.text));
	if (last)
		end_request(client);
}

/* All parts are of one text, so a change between two of them makes no mixture. */
static void begin_parts(struct client *client, const json_t *data, bool last)
{
	size_t size = wire_json_text(data, NULL, 0);

	client->large.text = mem_array(size + 1, 1);
	client->large.sent = 0;
	client->large.is_last = last;
	wire_json_text(data, client->large.text, size);
	send_part(client);
}

void control_client_send(struct client *client, json_t *data, bool last)
{
	json_t *record = new_record(client, last, true);

	json_object_set(record, "data", data);
	if (!send_record(client, record)) {
		client->seq--;
		if (read_request_takes_parts(client->reading))
			begin_parts(client, data, last);
		else
			control_client_refuse(client, "limit", MSG_REQUEST_ANSWER_TOO_LARGE,
					      OPERATOR_RECORD_MAX / 1024);
	} else if (last) {
		end_request(client);
	}
	json_decref(data);
}

/* The same for data that are JSON already, and fit. */
static void send_text(struct client *client, const char *data, bool last)
{
	client->unsent = mem_printf("{\"id\":%" JSON_INTEGER_FORMAT ",\"seq\":%u,\"last\":%s,"
				    "\"ok\":true,\"data\":%s}", json_integer_value(client->id),
				    client->seq++, last ? "true" : "false", data);
	client->unsent_size = strlen(client->unsent);
	client->since_ms = clock_ms();
	client_flush(client);
	if (last)
		end_request(client);
}

/* ---------------------------------------------------------------- questions */

/* False: there is nothing more for now. */
static bool pump_page(struct client *client, const struct read_source *source)
{
	struct api_error refusal;
	json_t *data = NULL;
	bool last = false;
	_cleanup_(buf_free) struct buf text = { 0 };
	int error;

	if (client->large.text) {
		send_part(client);
		return true;
	}
	error = read_request_is_watch(client->reading)
			? read_watch_page(client->reading, source, &text, &last, &refusal)
			: read_request_page(client->reading, source, &data, &last, &refusal);
	client->caught_up = error == -EAGAIN;
	if (client->caught_up)
		return false;
	if (error)
		send_refusal(client, &refusal, NULL);
	else if (data)
		control_client_send(client, data, last);
	else
		send_text(client, buf_str(&text), last);
	return true;
}

static bool takes_pages(const struct client *client)
{
	return client->state == READING && !client->unsent && !client->dead;
}

static void client_send_pages(struct client *client)
{
	uint64_t begun_us = clock_us();
	struct read_source source = control_read_source(client->operator);
	int pages = is_stranger(client) ? 1 : PAGES_A_TURN;

	/* A key may have been removed since the request began. */
	if (!takes_pages(client) || !has_turn(client) ||
	    !control_client_may(client, "read", ROLE_READER))
		return;
	source.untrusted = is_stranger(client);
	source.page_ms = TURN_MS;
	while (pages-- > 0 && takes_pages(client) && pump_page(client, &source))
		if (clock_us() >= begun_us + TURN_MS * 1000)
			break;
	end_turn(client, begun_us);
	control_wake_overview(client->operator);
}

void control_client_go_on(struct client *client)
{
	client_send_pages(client);
	if (client->dead || client->waits_us)
		return;
	control_client_listen(client);
	/* More pages, and the socket takes them: after the others had their turn. */
	if (client->state == READING && !client->unsent && !client->caught_up)
		listen_for(client, POLLOUT);
}

static void begin_reading(struct client *client, const char *verb, const json_t *request)
{
	struct api_error refusal;

	if (!control_client_may(client, verb, read_request_role(verb)))
		return;
	if (read_request_new(verb, request, &client->reading, &refusal) < 0) {
		send_refusal(client, &refusal, NULL);
		return;
	}
	if (!read_request_is_for_all(verb))
		log_info("%s started user=%s", verb, client->peer.name);
	control_client_set_state(client, READING);
	control_client_go_on(client);
}

/* ---------------------------------------------------------------- changes */

/* The folders that the fence agent process searches (agents/fence/call.c). */
static const char *const fence_dirs[] = { "/usr/sbin", "/sbin", NULL };

static void hand_in(struct client *client)
{
	struct control *operator= client->operator;
	_cleanup_(wire_freep) Wire__Command *command = steal_ptr(client->command);
	struct event event = { .kind = EVENT_CLIENT };

	client->tag = operator->next_tag++;
	control_client_set_state(client, WAITING);
	event.client = (struct event_client){ client->tag, command, client->plan };
	operator->runtime->event(operator->runtime->context, &event);
}

static int write_command(struct client *client, const json_t *request, struct buf *warning,
			 Wire__Command **ret, struct api_error *ret_refusal)
{
	struct control *operator= client->operator;
	const struct state *state = core_state(operator->core);
	const Wire__Node *node = state_node(state, operator->node);
	char who[WHO_SIZE], number[16];
	struct command_source source = {
		.state = state,
		.secret_key = operator->config.secret_key,
		.fence_dirs = fence_dirs,
		.node = operator->node,
		.boot_id = operator->config.boot_id,
		.wall_ms = clock_wall_ms(),
		.random = runtime_random(),
		.who = who,
		.warning = warning,
	};

	snprintf(number, sizeof(number), "node %u", operator->node);
	snprintf(who, sizeof(who), "%s via %s", client->peer.name, node ? node->name : number);
	return command_make(json_string_value(json_object_get(request, "do")), request, &source,
			    ret, ret_refusal);
}

static void __attribute__((format(printf, 2, 3)))
client_warn(struct client *client, const char *format, ...)
{
	_cleanup_(freep) char *text = NULL;
	va_list args;

	va_start(args, format);
	text = mem_vprintf(format, args);
	va_end(args);
	if (!client->warnings)
		client->warnings = json_array();
	json_array_append_new(client->warnings, json_string(text));
}

/* The change stays the same: a repeated request is compared with the original one. */
static int rename_disks(struct client *client, const struct disk_users_answer *answer,
			struct api_error *ret_refusal)
{
	_cleanup_(freep) bool *is_renamed = mem_new_array(bool, answer->names_n);
	json_t *renamed = command_rename(client->request, core_state(client->operator->core),
					 answer->names, answer->names_n, is_renamed);
	Wire__Command *command = NULL;
	int error = renamed ? write_command(client, renamed, NULL, &command, ret_refusal) : 0;

	json_decref(renamed);
	if (!command)
		return error;
	command->request = client->command->request;
	command->asked = client->command->asked;
	wire_free(client->command);
	client->command = command;
	for (size_t i = 0; i < answer->names_n; i++) {
		const struct disk_name *name = &answer->names[i];

		if (is_renamed[i])
			client_warn(client,
				    name->passing[0] == '/' ? MSG_VM_DISK_RENAMED
							    : MSG_VM_DISK_FROM_POOL,
				    name->passing, name->lasting);
	}
	return 0;
}

static void on_tried(void *context, const char *refusal, const char *warning)
{
	struct client *client = context;

	if (warning)
		client_warn(client, "%s", warning);
	if (refusal)
		control_client_refuse(client, "invalid", "%s", refusal);
	else
		hand_in(client);
}

static void try_and_hand_in(struct client *client)
{
	struct control *operator= client->operator;

	client->trial = change_trial_begin(operator->trials, core_state(operator->core),
					   client->command, client->request, on_tried, client);
	if (!client->trial)
		hand_in(client);
}

static void on_disks_known(void *context, const struct disk_users_answer *answer)
{
	struct client *client = context;
	struct api_error refusal;

	if (answer->refusal) {
		control_client_refuse(client, "invalid", "%s", answer->refusal);
		return;
	}
	if (answer->doubt)
		client_warn(client, MSG_VM_DISKS_UNCHECKED, answer->doubt);
	if (answer->names_n && rename_disks(client, answer, &refusal) < 0)
		send_refusal(client, &refusal, NULL);
	else
		try_and_hand_in(client);
}

static void begin_change(struct client *client, const json_t *request)
{
	struct control *operator= client->operator;
	_cleanup_(freep) char *warning = NULL, *fault = NULL, *quorum = NULL;
	_cleanup_(buf_free) struct buf of_cards = { 0 };
	const struct access_need need = access_need_of_change(request);
	struct api_error refusal;

	if (!control_client_meets(client, &need))
		return;
	if (write_command(client, request, &of_cards, &client->command, &refusal) < 0) {
		send_refusal(client, &refusal, NULL);
		return;
	}
	if (of_cards.len)
		client_warn(client, "%s", buf_str(&of_cards));
	warning = view_backup_warning_of(core_state(operator->core), client->command);
	if (warning)
		client_warn(client, "%s", warning);
	fault = vm_faults_warning_of(core_state(operator->core), client->command);
	if (fault)
		client_warn(client, "%s", fault);
	quorum = node_faults_warning_of(core_state(operator->core), client->command);
	if (quorum)
		client_warn(client, "%s", quorum);
	client->plan = json_is_true(json_object_get(request, "plan"));
	control_client_set_state(client, WAITING);
	control_client_listen(client);
	if (command_given_definition(client->command).essence)
		client->request = json_incref((json_t *)request);
	if (!disk_users_ask(operator->disk_users, core_state(operator->core), operator->node,
			    client->command, on_disks_known, client))
		try_and_hand_in(client);
}

static json_t *warnings_of(const struct client *client, const Wire__Verdict *verdict)
{
	json_t *warnings = json_array();

	if (*verdict->warning)
		json_array_append_new(warnings, json_string(verdict->warning));
	json_array_extend(warnings, client->warnings);
	return warnings;
}

/* Adds the fields that only a successful answer has. */
static void add_to_answer(const struct client *client, const Wire__Verdict *verdict, json_t *data)
{
	const struct state *state = core_state(client->operator->core);
	json_t *warnings = warnings_of(client, verdict);

	json_object_set_new(data, "text", json_string(verdict->text));
	if (json_array_size(warnings))
		json_object_set(data, "warnings", warnings);
	json_decref(warnings);
	if (verdict->node)
		json_object_set_new(data, "node", json_string(derived_name(state, verdict->node)));
	forecast_answer_add(data, client->plan);
}

static json_t *data_of_verdict(const Wire__Verdict *verdict)
{
	json_t *data = json_object();

	json_object_set_new(data, "op", json_integer((json_int_t)verdict->op));
	json_object_set_new(data, "record", json_integer((json_int_t)verdict->id));
	return data;
}

void control_client_answer(struct client *client, const Wire__Verdict *verdict)
{
	json_t *data = data_of_verdict(verdict);
	struct api_error refusal;
	char word[WORD_SIZE] = "";

	if (verdict->code == WIRE__VERDICT__CODE__OK) {
		add_to_answer(client, verdict, data);
		control_client_send(client, data, true);
		return;
	}
	refuse(&refusal, wire_enum_word(&wire__verdict__code__descriptor, (int)verdict->code, word,
					sizeof(word)), "%s", verdict->text);
	if (!refusal.code)
		refusal.code = "invalid";
	send_refusal(client, &refusal, data);
}

/* ---------------------------------------------------------------- requests */

static bool id_is_fine(const json_t *id)
{
	return json_is_integer(id) && json_integer_value(id) >= 0 &&
	       json_integer_value(id) <= INT64_C(1) << 53;
}

static void client_handle_request(struct client *client, const json_t *request)
{
	const char *verb = json_string_value(json_object_get(request, "do"));
	json_t *id = json_object_get(request, "id");

	json_decref(client->id);
	client->id = id_is_fine(id) ? json_incref(id) : json_null();
	client->seq = 0;
	if (!json_is_object(request))
		control_client_refuse(client, "bad-request", MSG_REQUEST_NO_OBJECT);
	else if (!id_is_fine(id))
		control_client_refuse(client, "bad-request", MSG_REQUEST_BAD_ID);
	else if (!verb || (!read_request_knows(verb) && !command_knows(verb) &&
			   !control_client_knows_own(verb)))
		control_client_refuse(client, "bad-request", MSG_REQUEST_UNKNOWN, verb ? verb : "");
	else if (!client->operator->core)
		control_client_refuse(client, "no-quorum", MSG_REQUEST_NO_CLUSTER_YET);
	else if (read_request_knows(verb))
		begin_reading(client, verb, request);
	else if (control_client_knows_own(verb))
		control_client_serve_own(client, verb, request);
	else
		begin_change(client, request);
}

/* Nothing of it is known, its id included. */
static void refuse_size(struct client *client, size_t size)
{
	json_decref(client->id);
	client->id = json_null();
	client->seq = 0;
	control_client_refuse(client, "limit", MSG_REQUEST_SIZE, (size + 1023) / 1024,
			      OPERATOR_REQUEST_MAX / 1024);
}

static void client_receive(struct client *client)
{
	static char data[OPERATOR_REQUEST_MAX];
	uint64_t begun_us = clock_us();
	ssize_t size = recv(client->fd, data, sizeof(data), MSG_DONTWAIT | MSG_TRUNC);
	json_t *request = NULL;

	if (size < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (size <= 0) {
		control_client_drop(client);
		return;
	}
	if ((size_t)size <= sizeof(data))
		request = json_loadb(data, (size_t)size, JSON_REJECT_DUPLICATES, NULL);
	if (words_forged(request)) {
		json_decref(request);
		request = NULL;
	}
	/* The request may have held a secret. */
	explicit_bzero(data, (size_t)size < sizeof(data) ? (size_t)size : sizeof(data));
	end_turn(client, begun_us);
	if ((size_t)size > sizeof(data))
		refuse_size(client, (size_t)size);
	else
		client_handle_request(client, request);
	json_decref(request);
}

int32_t control_client_on_event(int32_t fd, int32_t revents, void *context)
{
	struct client *client = context;
	uint64_t begun = clock_ms();

	if (client->dead)
		return 0;
	if (revents & (POLLHUP | POLLERR | POLLNVAL)) {
		control_client_drop(client);
		return 0;
	}
	if (revents & POLLOUT)
		client_flush(client);
	if (!client->dead && client->state == IDLE && !client->unsent && revents & POLLIN) {
		if (has_turn(client))
			client_receive(client);
	} else if (!client->dead && !(revents & POLLOUT))
		listen_for(client, 0);
	else if (!client->dead)
		control_client_go_on(client);
	log_stall_end(begun, "operator");
	return 0;
}
