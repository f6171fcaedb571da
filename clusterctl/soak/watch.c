/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The behaviour of a soak's guests, as faults and figures (run.h). */
#include <inttypes.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "clusterctl/cli/subprocess.h"
#include "clusterctl/cli/table.h"
#include "clusterctl/report/show.h"
#include "clusterctl/soak/large_guest.h"
#include "clusterctl/soak/record.h"
#include "clusterctl/soak/run.h"
#include "process/clock.h"
#include "validate/ports.h"
#include "wire/limits.h"

enum { LOOK_MS = 100, REPORT_MS = 10000, SAY_MS = 600000, FINDINGS_MAX = 16, FINDING_BYTES = 250 };

void soak_fault(struct soak *soak, const char *format, ...)
{
	_cleanup_(freep) char *text = NULL, *finding = NULL;
	va_list args;

	va_start(args, format);
	text = mem_vprintf(format, args);
	va_end(args);
	/* After validate guests stop, the guests vanish for a good reason. */
	if (soak_report(soak) && soak->is_over)
		return;
	ctl_say("Fault: %s", text);
	finding = table_clean(text);
	if (strlen(finding) > FINDING_BYTES)
		memcpy(finding + wire_text_fit(finding, FINDING_BYTES - 3), "...", sizeof("..."));
	wire_text_repair(finding);
	if (soak->faults++ < FINDINGS_MAX)
		json_array_append_new(soak->findings, json_string(finding));
	soak_report(soak);
}

void soak_note_pause(struct soak *soak, uint64_t ms)
{
	size_t at = soak->pauses_n++;

	soak->pauses_ms = mem_resize(soak->pauses_ms, soak->pauses_n, sizeof(ms));
	for (; at && soak->pauses_ms[at - 1] > ms; at--)
		soak->pauses_ms[at] = soak->pauses_ms[at - 1];
	soak->pauses_ms[at] = ms;
}

static uint64_t pause_percentile(const struct soak *soak, size_t percent)
{
	return soak->pauses_n ? soak->pauses_ms[(soak->pauses_n * percent - 1) / 100] : 0;
}

#define FIGURE(name, value) json_object_set_new(figures, name, json_integer((json_int_t)(value)))

json_t *soak_figures(const struct soak *soak)
{
	json_t *figures = json_pack("{s:O}", "findings", soak->findings);
	uint64_t writes = 0, lost = 0;
	int pairs = 0;

	for (size_t i = 0; i < SOAK_WRITERS_MAX; i++) {
		writes += soak->guests[i].is_large ? 0 : soak->guests[i].heard.writes;
		lost += soak->guests[i].is_large ? 0 : soak->guests[i].heard.lost;
		pairs += __builtin_popcountll(soak->paired[i]);
	}
	FIGURE("writes", writes);
	FIGURE("lost_writes", lost);
	FIGURE("moves", soak->moves);
	FIGURE("pairs", pairs);
	FIGURE("cuts", soak->cuts);
	FIGURE("pause_median_ms", pause_percentile(soak, 50));
	FIGURE("pause_p99_ms", pause_percentile(soak, 99));
	FIGURE("pause_max_ms", pause_percentile(soak, 100));
	FIGURE("failover_max_ms", soak->failover_max_ms);
	FIGURE("stall_max_ms", soak->stall_max_ms);
	FIGURE("faults", soak->faults);
	return figures;
}

bool soak_report(struct soak *soak)
{
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	bool is_kept = soak_record_step(soak->ctl, soak->uuid, "report",
					json_pack("{s:o}", "figures", soak_figures(soak)), &error);
	bool was_ended = !is_kept && strcmp(error.code, "stale") == 0;

	soak->report_ms = clock_ms() + REPORT_MS;
	soak->is_over |= was_ended;
	return is_kept || was_ended;
}

uint64_t soak_large_steps(const struct soak *soak)
{
	return soak->plan->large_mib / SOAK_LARGE_STEP_MIB;
}

static void judge_guest(struct soak *soak, struct soak_guest *guest)
{
	const char *node = show_node(guest->node, soak->plan->nodes);
	const struct witness before = guest->heard;
	struct witness now = soak_listener_take(soak->listener, (size_t)(guest - soak->guests));
	uint64_t *longest_ms = guest->phase == SOAK_CALM ? &soak->stall_max_ms : &guest->pause_ms;

	/* The large guest loses its steps at each boot, and rightly so. */
	if (guest->is_large)
		now.lost = before.lost ?: now.last.wrong;
	guest->heard = now;
	if (now.silence_ms > *longest_ms)
		*longest_ms = now.silence_ms;
	if (now.lost && !before.lost && guest->is_large)
		soak_fault(soak, "%s found a corrupted page in its memory, on %s or after leaving "
			   "that node", guest->name, node);
	else if (now.lost && !before.lost)
		soak_fault(soak, "%s lost writes that volume %s had acknowledged; detected at "
			   "write %u, on %s or after leaving that node", guest->name,
			   field_text(soak->plan->volume, "name"), now.last.step, node);
	if (now.ran_twice && !before.ran_twice)
		soak_fault(soak, "two instances of %s ran at the same time", guest->name);
	if (guest->phase != SOAK_CUT && before.boots && now.boots > before.boots)
		soak_fault(soak, "%s rebooted, although the soak test did not cut the power of %s",
			   guest->name, node);
	/* A cluster file system stands still while a node is missing. */
	else if (!soak->is_cutting && now.silence_ms > soak->plan->max_pause_ms)
		soak_fault(soak, "%s paused for %" PRIu64 " ms %s %s, longer than --max-pause",
			   guest->name, now.silence_ms,
			   guest->phase == SOAK_MOVING ? "while migrating from" : "on", node);
}

bool soak_goes_on(struct soak *soak)
{
	if (soak->is_over)
		return false;
	clock_sleep(LOOK_MS);
	SOAK_EACH(soak, guest)
		if (guest->writes)
			judge_guest(soak, guest);
	if (clock_ms() >= soak->report_ms)
		soak_report(soak);
	if (soak->moves && clock_ms() >= soak->say_ms) {
		if (soak->say_ms)
			ctl_say("Moves: %" PRIu64 ", power cuts: %" PRIu64 ", faults: %" PRIu64,
				soak->moves, soak->cuts, soak->faults);
		soak->say_ms = clock_ms() + SAY_MS;
	}
	soak->is_over |= subprocess_interrupted();
	return !soak->is_over;
}

bool soak_await_guest(struct soak *soak, struct soak_guest *guest, uint64_t writes)
{
	uint64_t since_ms = clock_ms();

	while (guest->writes && guest->heard.writes < writes && soak_goes_on(soak)) {
		if (guest->heard.heard_ms > since_ms)
			since_ms = guest->heard.heard_ms;
		if (clock_ms() < since_ms + SOAK_SILENCE_MS)
			continue;
		soak_fault(soak, "%s is not reporting: either it hangs, or its node cannot reach "
			   "TCP port %u on %s", guest->name, ports[PORT_SOAK].first,
			   field_text(soak->plan->self, "name"));
		soak->is_over = true;
	}
	return !soak->is_over;
}

/* False: it does not run now. */
static bool locate_guest(struct soak *soak, struct soak_guest *guest, bool is_late)
{
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	json_auto_t *vm = NULL;

	ctl_ask_object(soak->ctl, json_pack("{s:s,s:s}", "do", "vm", "name", guest->uuid), &vm,
		       &error);
	if (field_is(vm, "state", "running") && !field_number(vm, "op")) {
		if (!guest->writes && guest->phase != SOAK_CUT && guest->start_ms &&
		    guest->start_ms != field_number(vm, "start_ms"))
			soak_fault(soak, "%s had to be restarted", guest->name);
		guest->node = field_number(vm, "owner");
		guest->start_ms = field_number(vm, "start_ms");
		return true;
	}
	if (is_late || error.exit == EXIT_NO_SUCH || field_is(vm, "state", "failed") ||
	    field_is(vm, "wanted", "stopped")) {
		soak_fault(soak, "%s is not running: %s", guest->name, !vm ? error.text :
			   field_text(vm, *field_text(vm, "detail") ? "detail" : "state"));
		soak->is_over = true;
	}
	return false;
}

bool soak_locate(struct soak *soak)
{
	uint64_t end_ms = clock_ms() + SOAK_SILENCE_MS;

	SOAK_EACH(soak, guest)
		while (!soak->is_over && !locate_guest(soak, guest, clock_ms() >= end_ms))
			soak_goes_on(soak);
	return !soak->is_over;
}
