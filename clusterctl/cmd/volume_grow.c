/* SPDX-License-Identifier: GPL-2.0-or-later */
/* volume grow: grows a volume to the size of its LUN, online (clusterd/core/volume/resize.h). */
#include <stdlib.h>
#include <string.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/client/volume.h"
#include "clusterctl/cmd/volume_mount.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/change.h"
#include "process/clock.h"

enum { LOOK_PAUSE_MS = 200, SILENCE_MS = 10000 };

/* Names each node that is waited for or reports something, with its obstacle. */
static char *name_waited_for(const json_t *volume)
{
	char *text = mem_strdup("");
	json_t *member;
	size_t i;

	json_array_foreach (json_object_get(volume, "members"), i, member) {
		const char *reason = field_text(member, "reason");
		char *more;

		if (!field_true(member, "sees_less") && !*reason)
			continue;
		more = mem_printf("%s%s%s: %s", text, *text ? "; " : "",
				  field_text(member, "node_name"),
				  *reason ? reason : "it has not reported the size of the LUN yet");
		free(text);
		text = more;
	}
	return text;
}

static int say_not_yet(struct ctl *ctl, const char *name, const char *why)
{
	struct ctl_error error =
		ctl_error_make(EXIT_UNKNOWN, "timeout",
			       "%s has not grown yet%s%s; the cluster keeps trying: see clusterctl "
			       "volume show %s",
			       name, *why ? ": " : "", why, name);

	return ctl_fail(ctl, &error);
}

/*
 * Waits until a request newer than wish is done. Returns the exit status; with EXIT_OK the volume.
 */
static int volume_await_growth(struct ctl *ctl, const char *name, json_int_t wish, json_t **ret)
{
	_cleanup_(freep) char *said = mem_strdup("");
	uint64_t begun_ms = clock_ms();

	for (;;) {
		struct ctl_error error = { 0 };
		json_t *volume = volume_named(ctl, name, &error);
		_cleanup_(freep) char *why = volume ? name_waited_for(volume) : NULL;

		if (!volume)
			return ctl_fail(ctl, &error);
		if (field_number(volume, "grown") > wish) {
			*ret = volume;
			return EXIT_OK;
		}
		json_decref(volume);
		/* The deadline would interrupt the next query. */
		if (ctl->end_ms && clock_ms() + 2 * LOOK_PAUSE_MS >= ctl->end_ms)
			return say_not_yet(ctl, name, why);
		if (*why && strcmp(why, said) != 0 && clock_ms() >= begun_ms + SILENCE_MS) {
			ctl_say("Waiting for %s", why);
			free(said);
			said = steal_ptr(why);
		}
		clock_sleep(LOOK_PAUSE_MS);
	}
}

static char *what_came_of_it(const json_t *before, const json_t *after)
{
	uint64_t from_mib = (uint64_t)field_number(before, "size_mib");
	uint64_t to_mib = (uint64_t)field_number(after, "size_mib");
	char from[TEXT_QUANTITY_SIZE], to[TEXT_QUANTITY_SIZE];

	text_format_mib(from, from_mib);
	text_format_mib(to, to_mib);
	if (to_mib > from_mib)
		return mem_printf("%%s has grown from %s to %s", from, to);
	return mem_printf("%%s already fills its LUN (%s); enlarge the LUN on the array first",
			  to);
}

int cmd_volume_grow(struct ctl *ctl, const struct cli_call *call)
{
	struct change change = { .name = cli_word(call, 0),
				 .done = "%s will grow once all nodes see the new size of its "
					 "LUN" };
	struct ctl_error error = { 0 };
	json_t *before = volume_named(ctl, change.name, &error), *after = NULL;
	json_t *request, *verdict = NULL;
	_cleanup_(freep) char *done = NULL;
	int exit = EXIT_OK;

	if (!before)
		return ctl_fail(ctl, &error);
	request = json_pack("{s:s,s:{s:o}}", "do", "command", "command", "volume_set",
			    volume_setting(change.name, "size", "lun"));
	if (!ctl_change(ctl, request, &verdict, &error)) {
		json_decref(before);
		return ctl_fail(ctl, &error);
	}
	if (ctl->wait)
		exit = volume_await_growth(ctl, change.name, field_number(before, "grow"), &after);
	if (after)
		change.done = done = what_came_of_it(before, after);
	json_decref(before);
	json_decref(after);
	if (exit == EXIT_OK)
		return change_finish(ctl, verdict, &change);
	json_decref(verdict);
	return exit;
}
