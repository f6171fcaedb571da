/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/backup/rehearsal.h"

#include <errno.h>
#include <string.h>

#include "api/json_field.h"
#include "backup/file.h"
#include "domain/metadata.h"
#include "wire/json.h"
#include "wire/message.h"

enum { ASK_MS = 2000, PLAN_MS = CTL_READ_MS };

/* ctl_ask() would wait for a daemon that has gone away, and the guest's time runs meanwhile. */
json_t *rehearsal_ask(const struct ctl *ctl, const char *vm)
{
	json_auto_t *request = json_pack("{s:s,s:s*}", "do", "rehearsal", "name", vm);
	struct client_reply reply = { 0 };
	struct client *client = NULL;
	json_t *answer;

	if (client_open(ctl->socket, &client) == 0)
		client_ask(client, request, vm ? PLAN_MS : ASK_MS, &reply);
	answer = json_incref(json_array_get(reply.records, 0));
	json_decref(reply.records);
	json_decref(reply.error);
	client_free(client);
	return answer;
}

bool rehearsal_is_on_failover_node(const json_t *plan)
{
	return *field_text(plan, "self") &&
	       field_is(plan, "failover_node", field_text(plan, "self"));
}

bool rehearsal_must_give_way(const struct ctl *ctl, uint64_t guest_mib, struct buf *why)
{
	json_auto_t *now = rehearsal_ask(ctl, NULL);
	const char *obstacle = field_text(now, "obstacle");

	if (!*obstacle && json_object_get(now, "spare_mib") &&
	    (uint64_t)field_number(now, "spare_mib") < guest_mib)
		obstacle = "the node's VMs need its memory";
	if (*obstacle)
		buf_printf(why, "the test boot has given way, because %s; repeat it later",
			   obstacle);
	return *obstacle;
}

int rehearsal_give_cpu(const json_t *plan, struct buf *xml, struct buf *why)
{
	const json_t *given = json_object_get(plan, "cpu");
	_cleanup_(wire_freep) ProtobufCMessage *cpu = NULL;
	_cleanup_(buf_free) struct buf with_cpu = { 0 };
	char refusal[256];

	if (!json_is_object(given))
		return 0;
	if (wire_from_json(given, &wire__cpu_given__descriptor, &cpu, refusal, sizeof(refusal)) < 0)
		return backup_fail(why, -EINVAL, "clusterd names a CPU that is not understood: %s",
				   refusal);
	if (domain_for_start(buf_str(xml), xml->len, 0, 0, NULL, (const void *)cpu, &with_cpu) < 0)
		return backup_fail(why, -EINVAL, "its definition cannot be given the node's CPU");
	buf_reset(xml);
	buf_append(xml, with_cpu.data, with_cpu.len);
	return 0;
}

bool rehearsal_needs_network(const json_t *plan)
{
	return strncmp(field_text(plan, "ready"), "tcp:", strlen("tcp:")) == 0;
}

bool rehearsal_report(struct ctl *ctl, const json_t *plan, const struct backup_point *point,
		      const struct rehearsal_result *result, struct ctl_error *ret_error)
{
	const struct trial_result *trial = result->trial;
	uint64_t boot_ms = trial->end == TRIAL_ANSWERED ? trial->took_ms ?: 1 : 0;
	json_t *boot = json_pack("{s:s,s:s,s:s,s:b,s:I,s:I,s:s*}", "result", result->word, "text",
				 result->text, "point", point->name, "on_failover_node",
				 rehearsal_is_on_failover_node(plan), "start_ms",
				 (json_int_t)trial->start_ms, "boot_ms", (json_int_t)boot_ms,
				 "screenshot", result->screenshot);
	json_auto_t *verdict = NULL;

	return ctl_change(ctl, json_pack("{s:s,s:{s:{s:s,s:o?}}}", "do", "command", "command",
					 "test_boot_report", "uuid", point->uuid, "boot", boot),
			  &verdict, ret_error);
}
