/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/fence/bmc_log.h"

#include <ctype.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "agents/common/excerpt.h"
#include "agents/fence/quote.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "fence/ipmi_agent.h"
#include "fence/unsafe_param.h"
#include "process/clock.h"
#include "process/run.h"
#include "wire/message.h"

enum {
	AROUND_S = 60,
	ENTRIES_MAX = 16,
	OTHERS_MAX = 3,
	LIST_MAX = 64 * 1024,
	NOT_FOUND = 127,
	/* The answer to Get SEL Info (IPMI 2.0, 31.2). */
	INFO_SIZE = 14, INFO_FREE = 3, INFO_FLAGS = 13, INFO_OVERFLOW = 0x80, ENTRY_SIZE = 16,
};

/* ---------------------------------------------------------------- the command */

/* As fencing.py reads a value: a wrong password could lock the account that fencing needs. */
static char *value_as_read(const char *value, size_t len)
{
	while (len && isspace((unsigned char)value[len - 1]))
		len--;
	if (len >= 2 && value[0] == '"' && value[len - 1] == '"')
		return mem_strndup(value + 1, len - 2);
	return mem_strndup(value, len);
}

/* The secret's lines come after the parameters, and the last one counts. NULL: it is not set. */
static char *param_of(const Wire__FenceCall *call, const char *name)
{
	char *secret = mem_strndup(call->secret.len ? (char *)call->secret.data : "",
				   call->secret.len);
	char *found = NULL, *rest = secret, *line;
	size_t size = strlen(secret);

	for (size_t i = 0; i < call->n_params; i++)
		if (fence_param_same(call->params[i]->key, name)) {
			free(found);
			found = value_as_read(call->params[i]->value,
					      strlen(call->params[i]->value));
		}
	while ((line = strsep(&rest, "\n")))
		if (fence_param_same(strsep(&line, "="), name) && line) {
			free(found);
			found = value_as_read(line, strlen(line));
		}
	explicit_bzero(secret, size);
	free(secret);
	return found;
}

static bool is_yes(const char *value)
{
	return value && (strcmp(value, "1") == 0 || strcasecmp(value, "yes") == 0 ||
			 strcasecmp(value, "on") == 0 || strcasecmp(value, "true") == 0);
}

const char *bmc_log_command(const Wire__FenceCall *call, struct argv *argv, char **ret_variable)
{
	static const char *const options[][2] = {
		{ "ipport", "-p" }, { "username", "-U" }, { "auth", "-A" },
		{ "cipher", "-C" }, { "privlvl", "-L" },  { "target", "-t" },
	};
	_cleanup_(freep) char *ip = param_of(call, "ip"), *plus = param_of(call, "lanplus");
	_cleanup_(freep) char *script = param_of(call, "password_script");
	_cleanup_(freep) char *key = param_of(call, "hexadecimal_kg");
	_cleanup_(freep) char *by_plug = param_of(call, "port_as_ip");
	_cleanup_(freep) char *password = NULL;

	if (script)
		return "the device gets its password from a script";
	if (key)
		return "ipmitool would show the device's hexadecimal_kg in its arguments";
	if (!ip && !call->plug[0])
		return "the device has no address";
	argv_add_all(argv, "/usr/bin/env", "TZ=UTC", "ipmitool", "-I",
		     is_yes(plus) || ipmi_agent_has_lanplus(call->agent) ? "lanplus" : "lan", "-H",
		     !ip || (is_yes(by_plug) && call->plug[0]) ? call->plug : ip, "-E", NULL);
	for (size_t i = 0; i < ARRAY_SIZE(options); i++) {
		_cleanup_(freep) char *value = param_of(call, options[i][0]);

		if (value && *value)
			argv_add_all(argv, options[i][1], value, NULL);
	}
	password = param_of(call, "password");
	*ret_variable = mem_printf("IPMI_PASSWORD=%s", password ?: "");
	if (password)
		explicit_bzero(password, strlen(password));
	return NULL;
}

/* ---------------------------------------------------------------- the entries */

/*
 * An entry begins "1a | 07/13/12 | 11:01:21 UTC |", with four digits for the year before ipmitool
 * 1.8.19. A clock that was never set counts from the BMC's start: "1 |  Pre-Init  |0000031066|".
 */
static bool time_of(const char *line, int64_t *ret_s)
{
	static const char *const forms[] = { "| %m/%d/%y | %T", "| %m/%d/%Y | %T" };
	static const char unset[] = "|  Pre-Init  |";
	const char *at = strchrnul(line, '|');

	if (strncmp(at, unset, strlen(unset)) == 0) {
		*ret_s = (int64_t)(strtoull(at + strlen(unset), NULL, 10) & UINT32_MAX);
		return true;
	}
	for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
		struct tm tm = { 0 };

		if (strptime(at, forms[i], &tm)) {
			*ret_s = timegm(&tm);
			return true;
		}
	}
	return false;
}

void bmc_log_choose(const char *list, const Wire__Inquiry *inquiry, int64_t bmc_s, int64_t now_s,
		    Wire__BmcLog *log)
{
	int64_t from_s = (int64_t)(inquiry->failed_ms / 1000) - AROUND_S + bmc_s - now_s;
	int64_t to_s = (int64_t)(inquiry->lost_ms / 1000) + AROUND_S + bmc_s - now_s, at_s;
	_cleanup_(wire_freep) Wire__Excerpt *newest = wire_new(&wire__excerpt__descriptor);
	_cleanup_(freep) char *copy = mem_strdup(list);
	char *rest = copy, *line;
	bool is_around = false;

	log->clock_error_s = (uint64_t)llabs(bmc_s - now_s);
	while ((line = strsep(&rest, "\n"))) {
		if (!strchr(line, '|'))
			continue;
		line += strspn(line, " ");
		/* An entry without a time, such as a panic's text, has the one before it. */
		if (time_of(line, &at_s))
			is_around = at_s >= from_s && at_s <= to_s;
		/* The first entries tell of the failure, and later ones of the boot. */
		if (is_around && log->entries->n_lines < ENTRIES_MAX)
			excerpt_add(log->entries, line, ENTRIES_MAX);
		excerpt_add(newest, line, OTHERS_MAX);
	}
	log->others = !log->entries->n_lines && newest->n_lines;
	for (size_t i = 0; log->others && i < newest->n_lines; i++)
		excerpt_add(log->entries, newest->lines[i], OTHERS_MAX);
}

/* ---------------------------------------------------------------- the calls */

struct session {
	const Wire__FenceCall *call;
	struct run run;
	uint64_t end_ms;
	Wire__BmcLog *log;
};

/* The output of one verb, which the caller frees. NULL: the log says why there is none. */
static char *ask(const struct session *session, const char *verb)
{
	const Wire__FenceCall *call = session->call;
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };
	_cleanup_(freep) char *words = mem_strdup(verb), *said = NULL, *why = NULL;
	uint64_t now_ms = clock_ms();
	struct run run = session->run;
	int r;

	for (char *const *item = argv_items(run.argv); *item; item++)
		argv_add(&argv, *item);
	for (char *rest = words; rest;)
		argv_add(&argv, strsep(&rest, " "));
	run.argv = &argv;
	r = run_program(&run, NULL, 0, session->end_ms > now_ms ? session->end_ms - now_ms : 1,
			&result);
	if (r == 0 && result.exited && result.status == 0)
		return buf_steal_str(&result.output);
	said = fence_quote(buf_str(&result.errors), result.errors.len, call->secret.data,
			   call->secret.len);
	if (r < 0)
		why = mem_printf("ipmitool cannot be run: %s", strerror(-r));
	else if (result.timed_out)
		why = mem_printf("no answer within %u s", call->timeout_ms / 1000);
	else if (result.exited && result.status == NOT_FOUND)
		why = mem_strdup("ipmitool is not installed");
	else
		why = mem_printf("ipmitool failed: %s", said);
	excerpt_set(&session->log->entries->why, why);
	return NULL;
}

static bool ask_bytes(const struct session *session, const char *verb, uint8_t *bytes, size_t n)
{
	_cleanup_(freep) char *answer = ask(session, verb);
	char *at = answer, *end;

	for (size_t i = 0; answer && i < n; i++, at = end) {
		bytes[i] = (uint8_t)strtoul(at, &end, 16);
		if (end == at) {
			excerpt_set(&session->log->entries->why, "the BMC's answer is too short");
			return false;
		}
	}
	return answer != NULL;
}

/*
 * "sel elist" would add the names of the sensors. But it reads all of their records first, and
 * erases and fills their repository if that is empty.
 */
static void read_log(const struct session *session)
{
	uint8_t info[INFO_SIZE], time[4];
	_cleanup_(freep) char *list = NULL;
	int64_t now_s;

	if (!ask_bytes(session, "raw 0x0a 0x40", info, sizeof(info)) ||
	    !ask_bytes(session, "raw 0x0a 0x48", time, sizeof(time)))
		return;
	now_s = (int64_t)(clock_wall_ms() / 1000);
	session->log->full = (info[INFO_FLAGS] & INFO_OVERFLOW) ||
			     (info[INFO_FREE] | info[INFO_FREE + 1] << 8) < ENTRY_SIZE;
	list = ask(session, "sel list last 200");
	if (list)
		bmc_log_choose(list, session->call->inquiry,
			       time[0] | time[1] << 8 | time[2] << 16 | (int64_t)time[3] << 24,
			       now_s, session->log);
}

Wire__BmcLog *bmc_log_read(const Wire__FenceCall *call, const int stop_fds[2])
{
	_cleanup_(argv_free) struct argv argv = { 0 };
	struct session session = {
		.call = call,
		/* Only at SIGINT does ipmitool close its session, which a fence call may need. */
		.run = { .argv = &argv, .output_max = LIST_MAX, .errors_max = FENCE_OUTPUT_MAX,
			 .stop_fds = { stop_fds[0], stop_fds[1] }, .death_signal = SIGKILL,
			 .stop_signal = SIGINT },
		.end_ms = clock_ms() + call->timeout_ms,
		.log = wire_new(&wire__bmc_log__descriptor),
	};
	const char *why = bmc_log_command(call, &argv, &session.run.variable);

	session.log->entries = wire_new(&wire__excerpt__descriptor);
	if (why) {
		excerpt_set(&session.log->entries->why, why);
		return session.log;
	}
	read_log(&session);
	explicit_bzero(session.run.variable, strlen(session.run.variable));
	free(session.run.variable);
	return session.log;
}
