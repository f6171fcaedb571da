/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clusterd-agent-keys: this node's part of a rekey, and its certificates (README.md). */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "agents/keys/certificates.h"
#include "agents/keys/ring_key.h"
#include "agents/keys/steps.h"
#include "api/daemon_link.h"
#include "api/json_field.h"
#include "base/cleanup.h"
#include "join/driver/files.h"
#include "process/clock.h"
#include "wire/key_search.h"
#include "wire/limits.h"
#include "wire/utf8.h"

enum {
	DAEMON_FD = 3,
	LOOK_MS = 250,
	IDLE_MS = 2000,
	HUNG_S = 120, /* the daemon starts another agent then */
	/* The two ends of a migration read their certificates at different moments. */
	MIGRATION_MS = 30000,
};

struct agent {
	struct daemon_link link;
	struct rekey_work work;
	struct ring_key ring;
	Wire__Rekey__Step step;
	uint64_t step_ms, current_ms; /* when that step was first seen, and a quorum last */
	uint64_t retry_ms;
};

static Wire__Rekey__Step step_named(const char *word)
{
	const ProtobufCEnumDescriptor *steps = &wire__rekey__step__descriptor;

	for (unsigned i = 0; i < steps->n_values; i++)
		if (strcasecmp(steps->values[i].name, word) == 0)
			return (Wire__Rekey__Step)steps->values[i].value;
	return STEP(REFUSED);
}

/* Returns the members as bits. *ret_self stays NULL if this node is none. */
static uint64_t read_members(const json_t *view, const json_t **ret_self)
{
	const json_t *member;
	uint64_t members = 0;
	size_t i;

	json_array_foreach(json_object_get(json_object_get(view, "rekey"), "members"), i, member) {
		json_int_t id = field_number(member, "node");

		if (field_true(member, "left_out") || id < 1 || id > 64)
			continue;
		members |= UINT64_C(1) << (id - 1);
		if (id == field_number(json_object_get(view, "node"), "id"))
			*ret_self = member;
	}
	return members;
}

/* ---------------------------------------------------------------- Corosync's key */

/* The search begins after one turn without a quorum. Two of three turns are the new key's. */
static const char *key_to_try(const struct agent *agent)
{
	uint64_t lost_ms = clock_ms() - agent->current_ms;
	uint64_t turn = clock_wall_ms() / key_search_turn_ms(lost_ms);

	if (field_number(agent->work.stage, "begun") >= STEP(RING) ||
	    (steps_stage_fits(&agent->work) && agent->step >= STEP(RING)))
		return "new";
	return lost_ms > KEY_SEARCH_TURN_MS && turn % KEY_SEARCH_TURNS ? "new" : "old";
}

static void tend_ring(struct agent *agent)
{
	const json_t *view = agent->work.view, *self = NULL;
	uint64_t members = read_members(view, &self);

	if (field_number(agent->work.stage, "begun") < STEP(RESEAL)) {
		ring_key_end(&agent->ring);
		return;
	}
	ring_key_want(&agent->ring, key_to_try(agent), agent->work.stage,
		      (uint32_t)field_number(json_object_get(view, "node"), "id"),
		      steps_stage_fits(&agent->work) && !field_true(view, "outsider") ? members
										      : UINT64_MAX);
}

/* ---------------------------------------------------------------- the steps */

static bool must_wait(const struct agent *agent)
{
	if (clock_ms() < agent->retry_ms)
		return true;
	if (agent->step >= STEP(RING) && steps_stage_fits(&agent->work) && !agent->ring.is_in_force)
		return !agent->ring.why.len;
	return (agent->step == STEP(USE) || agent->step == STEP(DROP)) &&
	       field_true(agent->work.view, "older_migration") &&
	       clock_ms() < agent->step_ms + MIGRATION_MS;
}

static void do_step(struct agent *agent, const json_t *self)
{
	const json_t *record = json_object_get(agent->work.view, "rekey");
	json_auto_t *report = json_pack("{sO sO}", "id", json_object_get(record, "id"), "step",
					json_object_get(record, "step"));
	_cleanup_(buf_free) struct buf why = { 0 };

	agent->work.report = report;
	if (agent->step >= STEP(RING) && agent->ring.why.len)
		buf_append_str(&why, buf_str(&agent->ring.why));
	else if (steps_run(&agent->work, agent->step, &why) < 0 && !why.len)
		buf_append_str(&why, "the step has failed");
	agent->work.report = NULL;
	if (why.len) {
		buf_truncate(&why, wire_text_fit(buf_str(&why), WIRE_STRING_MAX));
		wire_text_line((char *)why.data);
		agent->retry_ms = clock_ms() + IDLE_MS;
		/* A report without its text would count as a success. */
		if (field_is(self, "text", buf_str(&why)) ||
		    json_object_set_new(report, "text", json_string(buf_str(&why))) < 0)
			return;
	}
	daemon_commit(&agent->link, "rekey_report", json_incref(report));
}

static void end_stage(struct rekey_work *work, bool was_left_out)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	/* A later rekey that was refused, or a restore, may have replaced the record. */
	if ((steps_stage_fits(work) ? was_left_out : ring_key_file_is_new(work->stage)) &&
	    steps_catch_up(work, &why) < 0)
		fprintf(stderr, "this node still accepts the old keys: %s\n", buf_str(&why));
	else if (files_remove(PKI_REKEY_FILE) == 0)
		json_decref(steal_ptr(work->stage));
}

/* Returns whether nothing is left to do. */
static bool tend_certificates(struct agent *agent)
{
	const json_t *node = json_object_get(agent->work.view, "node");
	json_auto_t *report = node ? certificates_tend(node) : NULL;

	if (!node || (json_equal(json_object_get(report, "certificates"),
				 json_object_get(node, "certificates")) &&
		      !field_true(report, "renewed")))
		return true;
	return field_true(agent->work.view, "current") &&
	       daemon_commit(&agent->link, "certificate_report", json_incref(report));
}

/* The same. */
static bool look(struct agent *agent)
{
	const json_t *view = agent->work.view, *self = NULL;
	Wire__Rekey__Step step = step_named(field_text(json_object_get(view, "rekey"), "step"));
	bool is_current = field_true(view, "current");

	read_members(view, &self);
	if (is_current && !field_true(view, "running"))
		end_stage(&agent->work, step == STEP(DONE) && !self);
	if (!field_true(view, "running") && !agent->work.stage)
		return tend_certificates(agent);
	if (is_current)
		agent->current_ms = clock_ms();
	if (step != agent->step)
		agent->step_ms = clock_ms();
	agent->step = step;
	tend_ring(agent);
	if (is_current && field_true(view, "running") && self &&
	    step_named(field_text(self, "done")) < step && !must_wait(agent))
		do_step(agent, self);
	return false;
}

int main(int argc, char **argv)
{
	static struct agent agent;
	_cleanup_(buf_free) struct buf why = { 0 };

	if (argc != 3) {
		fputs("usage: clusterd-agent-keys SOCKET SECRET-KEY; clusterd starts it\n", stderr);
		return 2;
	}
	signal(SIGPIPE, SIG_IGN);
	signal(SIGCHLD, SIG_DFL);
	/* The next daemon's agent must not find this one at the same files. */
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	prctl(PR_SET_DUMPABLE, 0);
	agent = (struct agent){ { argv[1] }, { argv[2] }, .current_ms = clock_ms() };
	if (stage_read(&agent.work.stage, &why) < 0) {
		fprintf(stderr, "clusterd-agent-keys: %s\n", buf_str(&why));
		return 1;
	}
	do {
		alarm(HUNG_S);
		json_decref(agent.work.view);
		agent.work.view = daemon_read(&agent.link, "rekey");
		if (agent.work.view && look(&agent))
			break;
	} while (poll(&(struct pollfd){ DAEMON_FD }, 1,
		      field_true(agent.work.view, "running") ? LOOK_MS : IDLE_MS) <= 0);
	return 0;
}
