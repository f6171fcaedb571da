/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Commands go as text where libvirt adds nothing to them: its own calls share one time limit for
 * each guest, and that is none by default.
 */
#include "agents/vm/trouble/guest_agent.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include <jansson.h>
#include <libvirt/libvirt-qemu.h>

#include "agents/vm/trouble/guest_answers.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "migrate/libvirt/connection.h"
#include "process/clock.h"

enum {
	QUESTION_S = 5,
	THAW_S = 60,	   /* the guest's hooks run after a thaw, too */
	REFUSAL_MS = 4000, /* an error that comes sooner is no timeout */
	CLOCK_TRIES = 3,   /* a slow guest sets a time that is past by then */
	CLOCK_LAG_MS = 700,
};

/* The result, or NULL after an error. An answer that cannot be read is a JSON null. */
static json_t *run_command(virDomainPtr domain, const char *name, unsigned timeout_s)
{
	_cleanup_(freep) char *command = mem_printf("{\"execute\":\"%s\"}", name);
	_cleanup_(freep) char *answer =
		virDomainQemuAgentCommand(domain, command, (int)timeout_s, 0);
	json_auto_t *whole =
		answer && strlen(answer) <= GUEST_ANSWER_MAX ? json_loads(answer, 0, NULL) : NULL;
	json_t *result = json_object_get(whole, "return");

	if (!answer)
		return NULL;
	return result ? json_incref(result) : json_null();
}

static int count_of_command(virDomainPtr domain, const char *name, unsigned timeout_s)
{
	json_auto_t *result = run_command(domain, name, timeout_s);
	json_int_t count = json_integer_value(result);

	if (!result)
		return -EIO;
	return count < 0 || count > INT_MAX ? 0 : (int)count;
}

enum guest_agent_status guest_agent_status(virDomainPtr domain)
{
	uint64_t begun_ms = clock_ms();
	json_auto_t *result = run_command(domain, "guest-fsfreeze-status", QUESTION_S);
	const char *status = json_string_value(result);

	if (status)
		return strcmp(status, "thawed") == 0 ? GUEST_AGENT_THAWED : GUEST_AGENT_FROZEN;
	if (clock_ms() >= begun_ms + REFUSAL_MS ||
	    count_of_command(domain, "guest-ping", QUESTION_S) < 0)
		return GUEST_AGENT_SILENT;
	/* The first error may have been that of a guest agent which was just starting. */
	return count_of_command(domain, "guest-fsfreeze-status", QUESTION_S) < 0 &&
			       count_of_command(domain, "guest-ping", QUESTION_S) >= 0
		       ? GUEST_AGENT_REFUSES
		       : GUEST_AGENT_SILENT;
}

int guest_agent_freeze(virDomainPtr domain, unsigned timeout_s)
{
	return count_of_command(domain, "guest-fsfreeze-freeze", timeout_s);
}

int guest_agent_thaw(virDomainPtr domain)
{
	return count_of_command(domain, "guest-fsfreeze-thaw", THAW_S);
}

bool guest_agent_thaw_confirmed(virDomainPtr domain)
{
	enum guest_agent_status status = guest_agent_status(domain);

	if (status == GUEST_AGENT_THAWED || status == GUEST_AGENT_SILENT)
		return status == GUEST_AGENT_THAWED;
	/* A guest agent that refuses the thaw and the status has refused the freeze, too. */
	return guest_agent_thaw(domain) >= 0 ||
	       (status == GUEST_AGENT_REFUSES && guest_agent_status(domain) == GUEST_AGENT_REFUSES);
}

/* The guest read its clock after the question, so a slow answer never makes it look behind. */
static bool clock_is_right(virDomainPtr domain, bool *ret_is_known)
{
	uint64_t asked_ms = clock_wall_ms();
	json_auto_t *result = run_command(domain, "guest-get-time", QUESTION_S);
	uint64_t answered_ms = clock_wall_ms();
	json_int_t guest_ms = json_integer_value(result) / 1000000;

	*ret_is_known = json_is_integer(result);
	return *ret_is_known && answered_ms < asked_ms + REFUSAL_MS &&
	       guest_ms + CLOCK_LAG_MS >= (json_int_t)asked_ms;
}

bool guest_agent_clock_is_behind(virDomainPtr domain)
{
	bool is_known;

	return !clock_is_right(domain, &is_known) && is_known;
}

/* libvirt's own call also drops the ticks that QEMU would make up for. */
static int set_time(virDomainPtr domain, char *ret_why, size_t size)
{
	uint64_t now_ms;
	int r;

	virDomainAgentSetResponseTimeout(domain, QUESTION_S, 0);
	now_ms = clock_wall_ms();
	r = virDomainSetTime(domain, (long long)(now_ms / 1000),
			     (unsigned)(now_ms % 1000) * 1000000, 0);
	snprintf(ret_why, size, "%s", r < 0 ? connection_error() : "the guest's clock is still "
		"behind");
	virDomainAgentSetResponseTimeout(domain, VIR_DOMAIN_AGENT_RESPONSE_TIMEOUT_BLOCK, 0);
	return r < 0 ? -EIO : 0;
}

/* The clock decides, not the call: that fails in a guest without hwclock, after it has set it. */
int guest_agent_set_clock(virDomainPtr domain, char *ret_why, size_t size)
{
	bool is_known;

	if (clock_is_right(domain, &is_known))
		return 0;
	for (int i = 0; i < CLOCK_TRIES; i++) {
		int r = set_time(domain, ret_why, size);

		if (clock_is_right(domain, &is_known))
			return 0;
		if (r < 0 || !is_known)
			return r;
	}
	return -EIO;
}
