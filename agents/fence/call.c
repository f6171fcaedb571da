/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/fence/call.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "agents/fence/quote.h"
#include "process/clock.h"
#include "process/run.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "fence/unsafe_param.h"
#include "wire/limits.h"
#include "wire/message.h"

enum {
	NAME_MAX_LEN = 63,
	TIMEOUT_DEFAULT_MS = 60000,
	STATUS_ON = 0,
	STATUS_OFF = 2,
};

static const char *const directories[] = { "/usr/sbin", "/sbin" };

/* ---------------------------------------------------------------- checks and input */

bool fence_name_ok(const char *name)
{
	size_t len = strlen(name);

	return len > strlen("fence_") && len <= NAME_MAX_LEN && strncmp(name, "fence_", 6) == 0 &&
	       strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_") == len;
}

static char *find_agent(const char *name)
{
	for (size_t i = 0; i < ARRAY_SIZE(directories); i++) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", directories[i], name);

		if (access(path, X_OK) == 0)
			return steal_ptr(path);
	}
	return NULL;
}

static bool key_ok(const char *key)
{
	size_t len =
		strspn(key, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-");

	return len > 0 && key[len] == '\0' && strcmp(key, "action") != 0 &&
	       strcmp(key, "option") != 0 && strcmp(key, "nodename") != 0;
}

static bool value_ok(const char *value)
{
	return !strpbrk(value, "\n\r");
}

static int add_line(struct buf *out, const char *key, const char *value)
{
	if (!value_ok(value))
		return -EINVAL;
	buf_printf(out, "%s=%s\n", key, value);
	return 0;
}

/*
 * Parameters that devices on record have, but that are not passed on. Some agents prefer uuid to
 * the node's plug, so that two nodes would be one machine.
 */
static bool is_left_out(const Wire__FenceCall *call, const char *key)
{
	return fence_param_risk(key) || (call->plug[0] && strcmp(key, "uuid") == 0);
}

/* The secret's lines as they are, each key=value. */
static int add_secret(const Wire__FenceCall *call, struct buf *out)
{
	const char *secret = (const char *)call->secret.data;
	size_t len = call->secret.len;

	while (len > 0) {
		const char *end = memchr(secret, '\n', len);
		size_t n = end ? (size_t)(end - secret) : len;
		const char *equals = memchr(secret, '=', n);
		_cleanup_(freep) char *key = NULL;

		if (n > 0) {
			key = mem_strndup(secret, equals ? (size_t)(equals - secret) : 0);
			if (!key_ok(key) || memchr(secret, '\0', n) || memchr(secret, '\r', n))
				return -EINVAL;
			if (!is_left_out(call, key)) {
				buf_append(out, secret, n);
				buf_append_byte(out, '\n');
			}
		}
		secret += end ? n + 1 : n;
		len -= end ? n + 1 : n;
	}
	return 0;
}

static bool has_param(const Wire__FenceCall *call, const char *key)
{
	for (size_t i = 0; i < call->n_params; i++) {
		if (strcmp(call->params[i]->key, key) == 0)
			return true;
	}
	return false;
}

int fence_input(const Wire__FenceCall *call, const char *action, struct buf *out)
{
	int r = 0;

	for (size_t i = 0; i < call->n_params && r == 0; i++) {
		r = key_ok(call->params[i]->key) ? 0 : -EINVAL;
		if (r == 0 && !is_left_out(call, call->params[i]->key))
			r = add_line(out, call->params[i]->key, call->params[i]->value);
	}
	if (r == 0)
		r = add_secret(call, out);
	if (r == 0)
		r = add_line(out, "action", action);
	/*
	 * After an order many agents sleep 2 to 10 s before they check. That gains nothing: they
	 * then check every second until the order is done, and we check once more.
	 */
	if (r == 0 && !has_param(call, "power_wait"))
		r = add_line(out, "power_wait", "0");
	/* The same thing by its new and its old name; each agent ignores what it does not know. */
	if (r == 0 && call->plug[0])
		r = add_line(out, "plug", call->plug);
	if (r == 0 && call->plug[0])
		r = add_line(out, "port", call->plug);
	if (r == 0 && call->node_name[0])
		r = add_line(out, "nodename", call->node_name);
	return r;
}

static void secret_erase(struct buf *secret)
{
	if (secret->data)
		explicit_bzero(secret->data, secret->cap);
}

/* ---------------------------------------------------------------- steps */

enum said { SAID_NOTHING, SAID_DONE, SAID_OFF, SAID_LATE };

struct fence_standby {
	char *agent;                /* known to switch power */
	struct running *waiting[2]; /* for their input: enough for an order and its check */
	size_t waiting_n;
	bool said_off;
};

struct agent_call {
	struct fence_standby *standby; /* or NULL */
	const Wire__FenceCall *call;
	const int *stop_fds;
	char *path;
	uint32_t spent_ms; /* of the order's time, to find the kind of agent */
	bool was_off; /* already, when the order came */
	bool bare;    /* its status said off by the exit status alone */
	Wire__AgentReply *reply;
	char **params; /* gets those that the metadata name; NULL: not wanted */
	fence_describe_fn *describe; /* in this form */
};

static void timeline_add_mark(struct agent_call *agent_call, const char *what)
{
	Wire__AgentReply *reply = agent_call->reply;
	Wire__Mark *mark = wire_new(&wire__mark__descriptor);

	mark->at_ms = clock_wall_ms();
	wire_set(&mark->what, what);
	reply->marks = mem_resize(reply->marks, reply->n_marks + 1, sizeof(*reply->marks));
	reply->marks[reply->n_marks++] = mark;
}

static int start_step(const struct agent_call *agent_call, size_t output_max, struct running **ret)
{
	_cleanup_(argv_free) struct argv argv = { 0 };
	struct run run = { .argv = &argv,
			   .output_max = output_max,
			   .errors_max = FENCE_OUTPUT_MAX,
			   .stop_fds = { agent_call->stop_fds[0], agent_call->stop_fds[1] } };

	while (agent_call->standby && agent_call->standby->waiting_n) {
		*ret = agent_call->standby->waiting[--agent_call->standby->waiting_n];
		/* An answer from before its input is not about this node. */
		if (!run_has_ended(*ret))
			return 0;
		run_drop(steal_ptr(*ret));
	}
	argv_add(&argv, agent_call->path);
	return run_start(&run, ret);
}

static char *fence_output_quote(const struct agent_call *agent_call,
				const struct run_result *result)
{
	const struct buf *from = result->errors.len ? &result->errors : &result->output;
	const Wire__FenceCall *call = agent_call->call;

	return fence_quote(buf_str(from), from->len, call->secret.data, call->secret.len);
}

static uint32_t timeout_ms(const struct agent_call *agent_call)
{
	return agent_call->call->timeout_ms ? agent_call->call->timeout_ms : TIMEOUT_DEFAULT_MS;
}

/*
 * Most agents say it in so many words (fencing.py, fence_action()), though FenceAgentAPI.md asks
 * for the exit status alone. That status also results from bad arguments, and from an interpreter
 * that cannot read its script; but then the order to switch off fails, too.
 */
static bool says_off(const struct run_result *result)
{
	static const char words[] = "Status: OFF";
	const char *line = buf_str(&result->output);

	while (strncmp(line, words, strlen(words)) != 0 || !strchr("\r\n", line[strlen(words)])) {
		line = strchr(line, '\n');
		if (!line)
			return false;
		line++;
	}
	return true;
}

/* ret_text: why it is not done, or what is missing for a proof that it is off; else untouched. */
static enum said fence_result_judge(const struct agent_call *agent_call,
				    const struct run_result *result, const char *action,
				    char **ret_text)
{
	_cleanup_(freep) char *said = fence_output_quote(agent_call, result);

	if (result->timed_out) {
		*ret_text = mem_printf("no answer within %u ms", timeout_ms(agent_call));
		return SAID_LATE;
	}
	if (result->exited && result->status == STATUS_ON)
		return SAID_DONE;
	if (result->exited && result->status == STATUS_OFF && strcmp(action, "status") == 0) {
		if (!says_off(result))
			*ret_text = mem_printf("exit status 2 without 'Status: OFF' does not prove "
					       "that the power is off%s%s",
					       said[0] ? ": " : "", said);
		return SAID_OFF;
	}
	*ret_text = mem_printf("%s %d%s%s", result->exited ? "exit status" : "killed by signal",
			       result->status, said[0] ? ": " : "", said);
	return SAID_NOTHING;
}

/*
 * If someone powered the server off by hand, they may be working inside it: the cluster never
 * powers on what it did not power off. ClusterLabs' agents check before they act, and report it
 * (fencing.py, fence_action()); with other agents the cluster counts as having powered it off.
 */
static bool says_already_off(const struct run_result *result)
{
	return result->output.len &&
	       memmem(result->output.data, result->output.len, "Already OFF", 11) != NULL;
}

/* Takes running. ret_text is NULL before, and as fence_result_judge() leaves it afterwards. */
static enum said finish_step(struct agent_call *agent_call, struct running *running,
			     const char *action, char **ret_text)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(buf_free) struct buf input = { 0 };
	_cleanup_(freep) char *mark = mem_printf("%s ended", action);
	enum said said;
	int r;

	fence_input(agent_call->call, action, &input);
	r = run_finish(running, input.data, input.len,
		       timeout_ms(agent_call) - agent_call->spent_ms, &result);
	agent_call->spent_ms = 0;
	secret_erase(&input);
	timeline_add_mark(agent_call, mark);
	if (r < 0) {
		*ret_text = mem_printf("cannot send input to the fence agent: %s", strerror(-r));
		return SAID_NOTHING;
	}
	agent_call->was_off |= strcmp(action, "off") == 0 && says_already_off(&result);
	said = fence_result_judge(agent_call, &result, action, ret_text);
	agent_call->bare = said == SAID_OFF && *ret_text;
	return said;
}

/* The agent reports off for unknown machines, too: a proof also needs an order that succeeded. */
static bool wants_order(const struct agent_call *agent_call)
{
	return agent_call->bare || fence_metadata_wants_order(agent_call->call->agent);
}

static void set_reply(struct agent_call *agent_call, Wire__AgentReply__Code code, const char *text)
{
	_cleanup_(freep) char *cut = mem_strndup(text, WIRE_TEXT_MAX);

	cut[wire_text_fit(cut, WIRE_TEXT_MAX)] = '\0';
	agent_call->reply->code = code;
	wire_set(&agent_call->reply->text, cut);
}

/* Both the order and the status failed, most often for the same reason. */
static char *say_both_failed(const char *off_text, const char *status_text)
{
	if (strcmp(off_text, status_text) == 0)
		return mem_printf("the off command and the status command failed (%s)", off_text);
	return mem_printf("the off command failed (%s), and so did the status command (%s)",
			  off_text, status_text);
}

/* ---------------------------------------------------------------- what kind of agent it is */

/* Judges the metadata that the agent wrote, or explains why there are none. */
static enum fence_kind judge_metadata(const struct agent_call *agent_call,
				      const struct run_result *result, char **ret_why)
{
	const char *metadata = buf_str(&result->output);
	_cleanup_(freep) char *text = NULL;

	if (fence_result_judge(agent_call, result, "metadata", &text) == SAID_DONE) {
		if (agent_call->params)
			*agent_call->params = agent_call->describe(metadata, result->output.len);
		return fence_metadata_kind(agent_call->call->agent, metadata, result->output.len,
					   ret_why);
	}
	*ret_why = mem_printf("the metadata command failed (%s), so it is unknown whether %s "
			      "controls power", text,
			      agent_call->call->agent);
	return FENCE_KIND_UNKNOWN;
}

/* Takes running, which has no input yet. */
static enum fence_kind find_kind(struct agent_call *agent_call, struct running *running,
				 char **ret_why)
{
	static const char input[] = "action=metadata\n";
	_cleanup_(run_result_free) struct run_result result = { 0 };
	int r = run_finish(running, input, strlen(input), timeout_ms(agent_call), &result);

	timeline_add_mark(agent_call, "metadata ended");
	if (r < 0) {
		*ret_why = mem_printf("%s: %s", agent_call->call->agent, strerror(-r));
		return FENCE_KIND_UNKNOWN;
	}
	agent_call->spent_ms =
		result.took_ms < timeout_ms(agent_call) ? (uint32_t)result.took_ms : 0;
	return judge_metadata(agent_call, &result, ret_why);
}

/* ---------------------------------------------------------------- orders and questions */

/* The order was given, with or without success; only the status counts now. */
static void judge_off(struct agent_call *agent_call, enum said off, const char *off_text,
		      enum said status, const char *status_text)
{
	bool proves = status == SAID_OFF && (off == SAID_DONE || !wants_order(agent_call));
	_cleanup_(freep) char *text = NULL;

	if (status == SAID_OFF && !proves && agent_call->bare)
		text = say_both_failed(off_text, status_text);
	else if (status == SAID_OFF && !proves)
		text = mem_printf("the off command failed (%s); the status is off, but %s also "
				  "reports off for an unknown machine",
				  off_text, agent_call->call->agent);
	else if (status == SAID_OFF && off == SAID_DONE)
		text = mem_strdup(agent_call->was_off ? "off" : "power cut, verified by status");
	else if (status == SAID_OFF)
		text = mem_printf("the device reports that the power is off; the off command "
				  "failed (%s)",
				  off_text);
	else if (status == SAID_DONE && off == SAID_DONE)
		text = mem_strdup("the device accepted the off command, but reports that the power "
				  "is still on");
	else if (status == SAID_DONE)
		text = mem_printf("the off command failed (%s); the device reports that the power "
				  "is on",
				  off_text);
	else if (off == SAID_DONE)
		text = mem_printf("the device accepted the off command, but then the status "
				  "command failed (%s)",
				  status_text);
	else
		text = say_both_failed(off_text, status_text);
	if (proves)
		set_reply(agent_call, WIRE__AGENT_REPLY__CODE__OFF, text);
	else if (off == SAID_LATE || status == SAID_LATE)
		set_reply(agent_call, WIRE__AGENT_REPLY__CODE__TIMEOUT, text);
	else
		set_reply(agent_call, WIRE__AGENT_REPLY__CODE__FAILED, text);
}

static void set_not_run(struct agent_call *agent_call, int error)
{
	_cleanup_(freep) char *text = mem_printf("%s cannot be run on the node that contacts the "
						 "device: %s",
						 agent_call->call->agent, strerror(error));

	set_reply(agent_call, WIRE__AGENT_REPLY__CODE__FAILED, text);
}

/*
 * Starts the agent, and finds out first whether it switches power: any other kind gets no input. An
 * interpreter takes its time to begin, so both start at once. False: the reply says why not.
 */
static bool start_known(struct agent_call *agent_call, struct running **ret)
{
	_cleanup_(freep) char *why = NULL;
	struct running *metadata = NULL, *running = NULL;
	enum fence_kind kind;
	int r = 0;

	if (!agent_call->standby)
		r = start_step(agent_call, FENCE_KIND_METADATA_MAX, &metadata);
	if (r == 0)
		r = start_step(agent_call, FENCE_OUTPUT_MAX, &running);
	if (r < 0) {
		run_drop(metadata);
		set_not_run(agent_call, -r);
		return false;
	}
	kind = metadata ? find_kind(agent_call, metadata, &why) : FENCE_KIND_POWER;
	if (kind == FENCE_KIND_POWER) {
		*ret = running;
		return true;
	}
	run_drop(running);
	set_reply(agent_call,
		  kind == FENCE_KIND_OTHER ? WIRE__AGENT_REPLY__CODE__REFUSED
					   : WIRE__AGENT_REPLY__CODE__FAILED,
		  why);
	return false;
}

static uint32_t recheck_ms(const struct agent_call *agent_call)
{
	return timeout_ms(agent_call) / 4;
}

/*
 * A machine that was off a moment ago needs no order if it still is. True: answered. The question
 * has a part of the order's time, so a device that has become slow is still told.
 */
static bool is_still_off(struct agent_call *agent_call)
{
	uint32_t part_ms = recheck_ms(agent_call);
	_cleanup_(freep) char *text = NULL;
	uint64_t begun_ms = clock_ms();
	struct running *status;

	if (!agent_call->standby || !agent_call->standby->said_off ||
	    start_step(agent_call, FENCE_OUTPUT_MAX, &status) < 0)
		return false;
	agent_call->spent_ms = timeout_ms(agent_call) - part_ms;
	if (finish_step(agent_call, status, "status", &text) == SAID_OFF &&
	    !wants_order(agent_call)) {
		set_reply(agent_call, WIRE__AGENT_REPLY__CODE__OFF, "off");
		return true;
	}
	agent_call->spent_ms = (uint32_t)MIN(clock_ms() - begun_ms, part_ms);
	return false;
}

static void do_off(struct agent_call *agent_call)
{
	_cleanup_(freep) char *off_text = NULL, *status_text = NULL;
	struct running *off = NULL, *status = NULL;
	enum said off_said, status_said;
	int r;

	if (is_still_off(agent_call) || !start_known(agent_call, &off))
		return;
	/* The status process starts up while the order runs. */
	r = start_step(agent_call, FENCE_OUTPUT_MAX, &status);
	if (r < 0) {
		run_drop(off);
		set_not_run(agent_call, -r);
		return;
	}
	timeline_add_mark(agent_call, "off asked");
	off_said = finish_step(agent_call, off, "off", &off_text);
	status_said = finish_step(agent_call, status, "status", &status_text);
	judge_off(agent_call, off_said, off_text, status_said, status_text);
}

static void do_one(struct agent_call *agent_call, const char *action)
{
	_cleanup_(freep) char *why = NULL, *text = NULL;
	struct running *running = NULL;
	enum said said;

	if (!start_known(agent_call, &running))
		return;
	said = finish_step(agent_call, running, action, &why);
	if (said == SAID_DONE) {
		set_reply(agent_call, WIRE__AGENT_REPLY__CODE__ON, "on");
		return;
	}
	if (said == SAID_OFF && !wants_order(agent_call)) {
		set_reply(agent_call, WIRE__AGENT_REPLY__CODE__OFF, "off");
		return;
	}
	if (said == SAID_OFF && !agent_call->bare)
		why = mem_printf("the status is off, but %s also reports off for an unknown "
				 "machine",
				 agent_call->call->agent);
	text = mem_printf("the %s command failed (%s)", action, why);
	set_reply(agent_call,
		  said == SAID_LATE ? WIRE__AGENT_REPLY__CODE__TIMEOUT
				    : WIRE__AGENT_REPLY__CODE__FAILED,
		  text);
}

static void do_stand_by(struct agent_call *agent_call)
{
	_cleanup_(freep) char *text = NULL;
	struct fence_standby *standby;
	struct running *status;
	uint64_t end_ms;

	if (!start_known(agent_call, &status))
		return;
	standby = mem_new(struct fence_standby);
	standby->agent = mem_strdup(agent_call->call->agent);
	while (standby->waiting_n < ARRAY_SIZE(standby->waiting) &&
	       start_step(agent_call, FENCE_OUTPUT_MAX, &standby->waiting[standby->waiting_n]) == 0)
		standby->waiting_n++;
	agent_call->standby = standby;
	/* A device with plugs may take one session at a time, which another node's order needs. */
	if (agent_call->call->plug[0]) {
		run_drop(status);
		return;
	}
	/* To ask a slower device again would only use up the order's time. */
	end_ms = clock_ms() + recheck_ms(agent_call);
	standby->said_off = finish_step(agent_call, status, "status", &text) == SAID_OFF &&
			    !wants_order(agent_call) && clock_ms() < end_ms;
}

static void fence_action_run(struct agent_call *agent_call)
{
	switch (agent_call->call->action) {
	case WIRE__FENCE_CALL__ACTION__OFF_VERIFIED:
		do_off(agent_call);
		break;
	case WIRE__FENCE_CALL__ACTION__STATUS:
		do_one(agent_call, "status");
		break;
	case WIRE__FENCE_CALL__ACTION__ON:
		do_one(agent_call, "on");
		break;
	default:
		set_reply(agent_call, WIRE__AGENT_REPLY__CODE__REFUSED,
			  "the agent does not support this action");
	}
}

static void find_and_act(struct agent_call *agent_call, void (*act)(struct agent_call *))
{
	_cleanup_(freep) char *text = NULL;

	agent_call->path = find_agent(agent_call->call->agent);
	if (agent_call->path) {
		act(agent_call);
		return;
	}
	text = mem_printf(
		"%s is not installed on the node that contacts the device: install it there "
		"(Debian: apt install fence-agents)",
		agent_call->call->agent);
	set_reply(agent_call, WIRE__AGENT_REPLY__CODE__FAILED, text);
}

enum fence_kind fence_call_kind(const char *agent, uint32_t timeout_ms, fence_describe_fn *describe,
				char **ret_text)
{
	static const int no_fds[] = { -1, -1 };
	_cleanup_(freep) char *params = NULL;
	Wire__FenceCall call = WIRE__FENCE_CALL__INIT;
	struct agent_call agent_call = { .call = &call, .stop_fds = no_fds, .params = &params,
					 .describe = describe };
	enum fence_kind kind = FENCE_KIND_UNKNOWN;
	struct running *running;
	int r;

	call.agent = (char *)agent;
	call.timeout_ms = timeout_ms;
	agent_call.path = fence_name_ok(agent) ? find_agent(agent) : NULL;
	if (!agent_call.path) {
		*ret_text = mem_printf("there is no fence agent %s on this node", agent);
		return FENCE_KIND_UNKNOWN;
	}
	agent_call.reply = wire_new(&wire__agent_reply__descriptor);
	r = start_step(&agent_call, FENCE_KIND_METADATA_MAX, &running);
	if (r < 0)
		*ret_text = mem_printf("%s: %s", agent, strerror(-r));
	else
		kind = find_kind(&agent_call, running, ret_text);
	if (kind == FENCE_KIND_POWER)
		*ret_text = steal_ptr(params);
	wire_free(agent_call.reply);
	free(agent_call.path);
	return kind;
}

static void check_and_act(struct agent_call *agent_call, void (*act)(struct agent_call *))
{
	const Wire__FenceCall *call = agent_call->call;
	_cleanup_(buf_free) struct buf input = { 0 };

	agent_call->reply = wire_new(&wire__agent_reply__descriptor);
	if (!fence_name_ok(call->agent)) {
		set_reply(agent_call, WIRE__AGENT_REPLY__CODE__REFUSED,
			  "the name of the fence agent is not of the form fence_NAME");
		return;
	}
	if (fence_input(call, "status", &input) < 0)
		set_reply(agent_call, WIRE__AGENT_REPLY__CODE__REFUSED,
			  "a parameter of the fence device has an invalid name, or a value with a "
			  "line break: remove the device, and add it again");
	else if (input.len > RUN_INPUT_MAX)
		set_reply(agent_call, WIRE__AGENT_REPLY__CODE__REFUSED,
			  "the parameters of the fence device are longer than 64 KiB: remove the "
			  "device, and add it again");
	else
		find_and_act(agent_call, act);
	secret_erase(&input);
	free(agent_call->path);
}

Wire__AgentReply *fence_call_with(struct fence_standby *standby, const Wire__FenceCall *call,
				  const int stop_fds[2])
{
	struct agent_call agent_call = { .call = call, .stop_fds = stop_fds };

	if (standby && strcmp(standby->agent, call->agent) == 0)
		agent_call.standby = standby;
	check_and_act(&agent_call, fence_action_run);
	return agent_call.reply;
}

Wire__AgentReply *fence_call(const Wire__FenceCall *call, const int stop_fds[2])
{
	return fence_call_with(NULL, call, stop_fds);
}

struct fence_standby *fence_stand_by(const Wire__FenceCall *call, const int stop_fds[2])
{
	struct agent_call agent_call = { .call = call, .stop_fds = stop_fds };

	check_and_act(&agent_call, do_stand_by);
	wire_free(agent_call.reply);
	return agent_call.standby;
}

void fence_standby_free(struct fence_standby *standby)
{
	if (!standby)
		return;
	while (standby->waiting_n)
		run_drop(standby->waiting[--standby->waiting_n]);
	free(standby->agent);
	free(standby);
}
