/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How a live migration from here would go: from the guest's memory and how fast the link was. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "agents/vm/cpu_restart.h"
#include "agents/vm/host_memory.h"
#include "agents/vm/qemu_version.h"
#include "agents/vm/vm.h"
#include "base/buf.h"
#include "base/mem.h"
#include "base/text.h"
#include "migrate/libvirt/connection.h"
#include "migrate/libvirt/dirty_rate.h"
#include "migrate/libvirt/other_backup.h"
#include "migrate/libvirt/qemu_process.h"
#include "migrate/libvirt/tls_limit.h"
#include "migrate/tls_policy.h"
#include "process/clock.h"
#include "wire/limits.h"

enum {
	GUESS_MIB_S = 110, /* of a link of which nothing is known: 1 GbE */
	HOLES_MIB_S = 4096, /* of a disk without data, as measured with QEMU 7.2 */
	LONG_MS = 10000, /* a copy that takes so long is worth a look ahead of 1 s */
	VERY_LONG_MS = 50000, /* and one of 5 s */
	BUSY_LONG_MS = 2000, /* the same for a busy guest, whose first try may be in vain */
	GLANCE_MS = 40,
	BUSY_PERCENT = 25, /* of one CPU */
};

/* ---------------------------------------------------------------- in words */

/* "196 MiB to copy at 95 MiB/s, of which the guest changes 57 MiB in a second" */
static void say_figures(const struct forecast_input *input, char *ret_text, size_t size)
{
	char memory[TEXT_QUANTITY_SIZE], speed[TEXT_QUANTITY_SIZE], dirtied[TEXT_QUANTITY_SIZE];
	int used = snprintf(ret_text, size, "%s to copy at %s/s",
			    text_format_bytes(memory, input->memory),
			    text_format_bytes(speed, input->bandwidth));

	if (input->dirtied_n && used > 0 && (size_t)used < size)
		snprintf(ret_text + used, size - (size_t)used,
			 ", of which the guest changes %s per second",
			 text_format_bytes(dirtied, input->dirtied[0].bytes));
}

/* Holes of a file are not sent, but QEMU walks them, and counts them against each disk's limit. */
static uint64_t disks_take_ms(const Wire__DomMigrate *ask, uint64_t bandwidth, uint64_t *ret_used)
{
	uint64_t walk_mib_s = ask->bandwidth_mib_s && ask->bandwidth_mib_s < HOLES_MIB_S
				      ? ask->bandwidth_mib_s
				      : HOLES_MIB_S;
	uint64_t used = 0, largest = 0, send_ms, walk_ms;

	for (size_t i = 0; i < ask->carry->n_disks; i++) {
		const Wire__CarriedDisk *disk = ask->carry->disks[i];

		used += disk->used;
		largest = disk->size > largest ? disk->size : largest;
	}
	send_ms = used / (bandwidth / 1000 + 1);
	walk_ms = (largest >> 20) * 1000 / walk_mib_s;
	*ret_used = used;
	return send_ms > walk_ms ? send_ms : walk_ms;
}

/* The part of the migration before the memory. */
static void say_disks(const Wire__DomMigrate *ask, uint64_t bandwidth, struct buf *text)
{
	char bytes[TEXT_QUANTITY_SIZE], copy[TEXT_QUANTITY_SIZE];
	uint64_t used, copy_ms = disks_take_ms(ask, bandwidth, &used);

	buf_printf(text,
		   "about %s for %zu local disk%s (%s; the destination has enough free space); "
		   "then, for the memory, ", text_format_ms(copy, copy_ms), ask->carry->n_disks,
		   ask->carry->n_disks == 1 ? "" : "s", text_format_bytes(bytes, used));
}

static uint64_t whole_ms(const struct forecast *forecast)
{
	return forecast->copy_ms + forecast_standstill_ms(forecast);
}

/* One sentence for people: how it will go, or what is against it and what to do. */
static void estimate_describe(const char *name, const struct forecast_input *input,
			      const struct forecast *forecast, struct copy_method method,
			      char *ret_text, size_t size)
{
	char figures[200], copy[TEXT_QUANTITY_SIZE], pause[TEXT_QUANTITY_SIZE];
	char limit[TEXT_QUANTITY_SIZE], how[COPY_METHOD_NAME_SIZE];

	say_figures(input, figures, sizeof(figures));
	text_format_ms(copy, forecast->copy_ms);
	text_format_ms(pause, forecast->pause_ms);
	switch (forecast->verdict) {
	case FORECAST_GOOD:
	case FORECAST_LONGER_PAUSE:
		snprintf(ret_text, size,
			 "about %s using %s, with a pause of %s at the end: %s",
			 text_format_ms(copy, whole_ms(forecast)),
			 copy_method_name(how, method),
			 text_format_ms(pause, forecast_standstill_ms(forecast)), figures);
		break;
	case FORECAST_PAUSE_TOO_LONG:
		snprintf(ret_text, size,
			 "the migration needs a pause of %s, more than downtime= allows (%s): %s; "
			 "raise the limit (clusterctl vm set %s downtime=%" PRIu64 "s), or save "
			 "and restore the VM (vm migrate --quick)",
			 pause, text_format_ms(limit, input->blackout_ms),
			 figures, name, forecast->pause_ms / 1000 + 1);
		break;
	case FORECAST_TAKES_TOO_LONG:
		snprintf(ret_text, size,
			 "the migration takes about %s, more than migration_timeout allows (%s): "
			 "%s; raise the limit (clusterctl vm set %s "
			 "migration_timeout=%" PRIu64 "m)", copy,
			 text_format_ms(limit, input->total_ms), figures, name,
			 forecast->copy_ms / 60000 + 2);
		break;
	}
}

/* Whole pages would need too long a pause: what is tried about that. */
static void say_ways_out(const struct copy_means *means, const struct forecast *ahead,
			 struct buf *text)
{
	struct copy_method method = { .cache = copy_method_cache(means, ahead->working_set) };
	char how[COPY_METHOD_NAME_SIZE];

	if (method.cache)
		buf_printf(text, "using %s, if the guest changes only a small part of each page; "
			   "otherwise ",
			   copy_method_name(how, method));
}

/* Post-copy sends each page once. */
static void say_postcopy(const struct forecast_input *input, struct buf *text)
{
	uint64_t copy_ms = input->memory / (input->bandwidth / 1000 + 1);
	char copy[TEXT_QUANTITY_SIZE];

	if (!input->total_ms || copy_ms <= input->total_ms)
		buf_printf(text,
			   "about %s using post-copy: during that time the guest is slow, and if "
			   "either node or their connection fails, the VM loses its memory and "
			   "restarts. Without post-copy, ", text_format_ms(copy, copy_ms));
}

static void say_slowdown(const struct slowdown_forecast *slowed, struct buf *text)
{
	char copy[TEXT_QUANTITY_SIZE], time[TEXT_QUANTITY_SIZE], stall[TEXT_QUANTITY_SIZE];
	char pause[TEXT_QUANTITY_SIZE];

	buf_printf(text,
		   "about %s, with the guest slowed down by %u %% or more for about %s, in stalls "
		   "of %s, and a pause of %s at the end. Without the slowdown, ",
		   text_format_ms(copy, whole_ms(&slowed->course)), slowed->percent,
		   text_format_ms(time, slowed->ms),
		   text_format_ms(stall, slowdown_stall_ms(slowed->percent)),
		   text_format_ms(pause, forecast_standstill_ms(&slowed->course)));
}

static void say_forbidden_slowdown(const struct forecast_input *input, const struct forecast *ahead,
				   struct buf *text)
{
	struct slowdown_limit any = { SLOWDOWN_PERCENT_MAX, 86400 * 1000 };
	struct slowdown_forecast slowed;
	char time[TEXT_QUANTITY_SIZE];

	if (slowdown_foresee(input, ahead, any, &slowed))
		buf_printf(text,
			   "; a slowdown of %u %% for about %s would also do, but is not allowed "
			   "(see max_slowdown in clusterctl-vm(8), which needs feature level 4)",
			   slowed.percent, text_format_ms(time, slowed.ms));
}

/* ---------------------------------------------------------------- the outlook */

/* A guest may have been started before its node's QEMU was upgraded. */
static bool is_fit_for_multifd(const char *uuid)
{
	pid_t pid;

	return qemu_process_find(uuid, &pid) == 0 &&
	       qemu_version_of(pid) >= QEMU_VERSION(COPY_METHOD_MULTIFD_QEMU, 0, 0);
}

struct copy_means vm_copy_means(const Wire__DomMigrate *ask, const char *uuid)
{
	/* Other migrations and guests need memory, too. */
	uint64_t spare = host_memory_available("") / 2 / (ask->at_once ? ask->at_once : 1);

	return (struct copy_means){
		.channels = ask->channels,
		.link_mbit = ask->link_mbit && is_fit_for_multifd(uuid) ? ask->link_mbit : 0,
		.limit_mib_s = ask->bandwidth_mib_s,
		.cache_max = ask->cache_mib < spare >> 20 ? ask->cache_mib << 20 : spare,
		.channel_mbit = ask->channel_mbit,
	};
}

static struct forecast_input input_of(const Wire__DomMigrate *ask, virDomainPtr domain)
{
	uint64_t speed = ask->speed;
	uint64_t limit = (uint64_t)ask->bandwidth_mib_s << 20;

	return (struct forecast_input){
		.memory = dirty_rate_memory(domain),
		.bandwidth = limit && (limit < speed || !speed) ? limit : speed,
		.pause_ms = ask->max_downtime_ms,
		.blackout_ms = ask->max_blackout_ms,
		.total_ms = ask->max_total_ms,
		.switch_ms = ask->switch_ms,
	};
}

/* For a link over which nothing was moved yet. */
static uint64_t guess_speed(const Wire__DomMigrate *ask)
{
	return ask->expected_speed ?: (uint64_t)GUESS_MIB_S << 20;
}

/* It is refused at once if its first pass alone would reach that limit. */
static bool fits_tls_limit(const Wire__DomMigrate *ask, uint64_t memory, struct outcome *ret)
{
	uint64_t disks = 0;

	/* libvirt counts the holes of a disk as sent. */
	for (size_t i = 0; ask->carry && i < ask->carry->n_disks; i++)
		disks += ask->carry->disks[i]->size;
	if (!ask->tls || !ask->to_older || !tls_policy_limit_is_near(memory + disks, 0, 0))
		return true;
	tls_limit_say(TLS_LIMIT_SIZE, true, OUTCOME_HOPELESS, ret);
	return false;
}

/*
 * A sample of one second mostly shows that the move will go well. It does not show how much
 * downtime the guest needs: a small part of its memory may be all that it ever changes.
 */
static void estimate_measure(virDomainPtr domain, bool closely, const atomic_bool *cancel,
			     struct forecast_input *input, struct forecast *ret)
{
	dirty_rate_sample(domain, 1, cancel, input);
	forecast(input, ret);
	if (ret->verdict == FORECAST_GOOD ||
	    (!closely && ret->verdict != FORECAST_LONGER_PAUSE))
		return;
	dirty_rate_sample(domain, 4, cancel, input);
	forecast(input, ret);
}

/* A move with local disks has no second try, so it is looked at as closely as for a plan. */
static void choose_slowdown_with_disks(struct request *request, virDomainPtr domain,
				       struct forecast_input input, struct migration *move)
{
	struct slowdown_forecast slowed;
	struct forecast ahead;

	input.bandwidth = input.bandwidth ?: guess_speed(request->body->migrate);
	estimate_measure(domain, true, &request->guest->cancel, &input, &ahead);
	if (ahead.verdict == FORECAST_PAUSE_TOO_LONG &&
	    slowdown_foresee(&input, &ahead, move->slow_limit, &slowed))
		move->slow_from = slowed.percent;
}

static bool is_busy(const char *uuid)
{
	const uint64_t busy_ns = UINT64_C(1000000) * GLANCE_MS * BUSY_PERCENT / 100;
	struct qemu_process_vcpus before, after;
	pid_t pid;

	if (qemu_process_find(uuid, &pid) < 0 || qemu_process_vcpus_read(pid, &before) < 0)
		return false;
	clock_sleep(GLANCE_MS);
	return qemu_process_vcpus_read(pid, &after) == 0 &&
	       after.total_ns + after.waited_ns >= before.total_ns + before.waited_ns + busy_ns;
}

/*
 * Whether only a slowdown helps a guest whose pause is forecast as too long. One sample overrates a
 * guest that keeps changing the same few pages, unless even these are too many.
 */
static bool needs_slowdown(struct request *request, virDomainPtr domain,
			   const struct copy_means *means, struct forecast_input *input,
			   struct forecast *ahead)
{
	uint64_t first = input->dirtied[0].bytes;
	uint64_t first_ms = input->blackout_ms > 1000 ? input->blackout_ms : 1000;

	if (ahead->verdict != FORECAST_PAUSE_TOO_LONG || !input->dirtied_n)
		return false;
	if (input->dirtied_n == 1 &&
	    (first <= input->bandwidth / 1000 * first_ms || copy_method_cache(means, first))) {
		dirty_rate_sample(domain, 4, &request->guest->cancel, input);
		if (input->dirtied_n == 1)
			return false;
		forecast(input, ahead);
	}
	return ahead->verdict == FORECAST_PAUSE_TOO_LONG &&
	       !copy_method_cache(means, ahead->working_set);
}

bool vm_look_ahead(struct request *request, virConnectPtr conn, struct forecast *ret_ahead,
		   struct migration *move, struct outcome *ret)
{
	const Wire__DomMigrate *ask = request->body->migrate;
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	struct forecast_input input;
	struct copy_means means = vm_copy_means(ask, request->guest->uuid);
	struct slowdown_forecast slowed;
	struct forecast ahead = { 0 };
	uint64_t copy_ms;
	bool sure, slows;

	if (connection_domain(conn, request->guest->uuid, &domain) < 0)
		return true;
	input = input_of(ask, domain);
	if (!fits_tls_limit(ask, input.memory, ret))
		return false;
	move->method = copy_method_choose(&means, input.memory, &ahead);
	if (ask->carry && move->slow_limit.percent)
		choose_slowdown_with_disks(request, domain, input, move);
	if (!input.bandwidth || move->slow_from)
		return true;
	/* The link's present speed is certain only if it is limited. */
	sure = input.bandwidth == (uint64_t)ask->bandwidth_mib_s << 20;
	copy_ms = input.memory / (input.bandwidth / 1000 + 1);
	/* A short move shows the dirty rate by itself: a sample must cost little of its time. */
	if (copy_ms < LONG_MS &&
	    !(move->slow_limit.percent && copy_ms >= BUSY_LONG_MS && is_busy(request->guest->uuid)))
		forecast(&input, &ahead);
	else
		estimate_measure(domain, sure || copy_ms >= VERY_LONG_MS, &request->guest->cancel,
				 &input, &ahead);
	slows = move->slow_limit.percent && needs_slowdown(request, domain, &means, &input, &ahead);
	move->method = copy_method_choose(&means, input.memory, &ahead);
	/* The forecast is one of whole pages. */
	if (move->method.cache)
		return true;
	if (slows && slowdown_foresee(&input, &ahead, move->slow_limit, &slowed)) {
		move->slow_from = slowed.percent;
		ahead = slowed.course;
	}
	/* A short copy is tried all the same, because that costs little and a sample can err. */
	if (ahead.verdict == FORECAST_PAUSE_TOO_LONG && input.dirtied_n && copy_ms < LONG_MS) {
		move->slow_from = slows ? slowdown_needed(&input, move->slow_limit) : 0;
		return true;
	}
	*ret_ahead = ahead;
	if (ahead.verdict == FORECAST_GOOD || ahead.verdict == FORECAST_LONGER_PAUSE || !sure)
		return true;
	ret->code = OUTCOME_HOPELESS;
	estimate_describe(request->body->domain->name, &input, &ahead, move->method, ret->text,
			  sizeof(ret->text));
	return false;
}

void vm_choose_slowdown(struct request *request, virConnectPtr conn, uint64_t speed,
			struct migration *move)
{
	const Wire__DomMigrate *ask = request->body->migrate;
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	struct copy_means means = vm_copy_means(ask, request->guest->uuid);
	struct forecast_input input = { 0 };

	if (connection_domain(conn, request->guest->uuid, &domain) == 0) {
		input = input_of(ask, domain);
		input.bandwidth = speed ?: input.bandwidth;
		dirty_rate_sample(domain, 1, &request->guest->cancel, &input);
	}
	move->method = copy_method_choose(&means, input.memory, &(struct forecast){ 0 });
	move->slow_from = slowdown_needed(&input, move->slow_limit);
}

static void say_plan(struct request *request, virDomainPtr domain, struct buf *text)
{
	const Wire__DomMigrate *ask = request->body->action->migrate;
	struct forecast_input input = input_of(ask, domain);
	struct copy_means means = vm_copy_means(ask, request->guest->uuid);
	bool guessed = !input.bandwidth, is_hopeless, is_limited = ask->tls && ask->to_older;
	bool may_postcopy = ask->may_postcopy && !is_limited, slows;
	char course[WIRE_TEXT_MAX + 1];
	struct slowdown_limit limit = { ask->max_slowdown, ask->max_slowdown_ms };
	struct slowdown_forecast slowed;
	struct forecast ahead;

	if (guessed)
		input.bandwidth = guess_speed(ask);
	estimate_measure(domain, true, &request->answered, &input, &ahead);
	is_hopeless = ahead.verdict != FORECAST_GOOD && ahead.verdict != FORECAST_LONGER_PAUSE;
	if (ask->carry)
		say_disks(ask, input.bandwidth, text);
	if (ahead.verdict == FORECAST_PAUSE_TOO_LONG)
		say_ways_out(&means, &ahead, text);
	slows = ahead.verdict == FORECAST_PAUSE_TOO_LONG &&
		slowdown_foresee(&input, &ahead, limit, &slowed);
	if (slows)
		say_slowdown(&slowed, text);
	if (may_postcopy && is_hopeless)
		say_postcopy(&input, text);
	estimate_describe(request->body->domain->name, &input, &ahead,
			  copy_method_choose(&means, input.memory, &ahead), course, sizeof(course));
	buf_printf(text, "%s", course);
	if (!slows && !may_postcopy && ahead.verdict == FORECAST_PAUSE_TOO_LONG)
		say_forbidden_slowdown(&input, &ahead, text);
	if (may_postcopy && !is_hopeless)
		buf_printf(text, "; if that does not converge, post-copy will be used, during "
			   "which a failure of either node restarts the VM");
	if (is_limited)
		buf_printf(text, "; if it is too large, the migration will be cancelled before it "
			   "has sent %d GiB, because the destination's clusterd is older than "
			   "0.2.0",
			   TLS_POLICY_LIMIT_GIB);
	if (cpu_restart_is_needed(domain, ask->topology))
		buf_printf(text, "; libvirtd on the VM's node is restarted first, because the "
			   "destination's QEMU reports the CPU differently (the restart waits "
			   "for the node's other jobs, and its guests run on meanwhile)");
	if (!input.dirtied_n)
		buf_printf(text, "; the rate at which the guest changes its memory could not be "
			   "measured");
	if (!input.switch_ms && !is_hopeless)
		buf_printf(text, "; the pause is a guess, because no recent live migration has "
			   "measured a switchover");
	if (guessed)
		buf_printf(text,
			   "; the link speed is a guess until a migration between these nodes "
			   "measures it");
}

void vm_do_plan(struct request *request, struct libvirt_connection *link)
{
	const Wire__DomMigrate *ask = request->body->action->migrate;
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	_cleanup_(buf_free) struct buf text = { 0 };
	char why[VM_WHY_SIZE];
	struct outcome outcome;
	virConnectPtr conn;

	if (!ask) {
		request_finish(request, link, WIRE__AGENT_REPLY__CODE__REFUSED,
			       "the request does not specify how to migrate the VM", NULL);
		return;
	}
	if (agent_connect(request->agent, link, &conn, why) < 0 ||
	    connection_domain(conn, request->guest->uuid, &domain) < 0) {
		request_finish(request, link, WIRE__AGENT_REPLY__CODE__FAILED,
			       "libvirt did not report the VM's state", NULL);
		return;
	}
	if (!vm_may_leave(request, conn,
			  &(struct migration_method){ true, ask->shared_paths, ask->n_shared_paths,
						      ask->carry != NULL },
			  &outcome) ||
	    !fits_tls_limit(ask, dirty_rate_memory(domain), &outcome) ||
	    (cpu_restart_is_needed(domain, ask->topology) &&
	     !cpu_restart_is_possible(conn, ask->topology, &outcome)) ||
	    !other_backup_spares(conn, request->guest->uuid, false, &outcome)) {
		request_finish(request, link, WIRE__AGENT_REPLY__CODE__REFUSED, outcome.text, NULL);
		return;
	}
	say_plan(request, domain, &text);
	request_finish(request, link, WIRE__AGENT_REPLY__CODE__OK, buf_str(&text), NULL);
}
