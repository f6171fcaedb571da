/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how an incident gets last words and the log of a BMC, and what is said of them. */
#include <string.h>

#include "agents/common/excerpt.h"
#include "api/json_field.h"
#include "base/cleanup.h"
#include "clusterd/control/view/view.h"
#include "clusterd/core/fencing/incident.h"
#include "clusterd/core/fencing/inquiry.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "messages/cause.h"
#include "messages/survive.h"
#include "tests/trace/world_private.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

#define PANIC "Kernel panic - not syncing: Fatal machine check"

static const struct state *state_of(struct world *world)
{
	return core_state(world_core(world, 1));
}

static const Wire__Incident *last(struct world *world)
{
	return incident_of(state_of(world), 3);
}

/* VM a runs on n3. */
static struct world *begin(void)
{
	struct world *world = world_new(3);

	world_raise_level(world, FEATURE_INQUIRY);
	world_add_vm(world, "a", 512);
	world_settle(world, 5000);
	if (world_runs(world, "a") != 3)
		world_move(world, "a", 3, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 5000);
	return world;
}

static Wire__LastWords *no_words(void)
{
	Wire__LastWords *words = wire_new(&wire__last_words__descriptor);

	words->pstore = wire_new(&wire__excerpt__descriptor);
	words->journal = wire_new(&wire__excerpt__descriptor);
	return words;
}

static void die_and_return(struct world *world)
{
	world_kill_node(world, 3);
	world_settle(world, 60000);
	world_start_node(world, 3);
	world_settle(world, 60000);
}

static json_t *view_of(struct world *world, const Wire__Incident *incident)
{
	return view_make(&view_incident, &(struct view_source){ .state = state_of(world) },
			 incident);
}

static bool cause_is(struct world *world, const Wire__Incident *incident, const char *message)
{
	json_auto_t *json = view_of(world, incident);

	return message_is(field_text(json, "cause"), message);
}

static const Wire__LastWords *words_of(struct world *world, uint64_t id)
{
	const Wire__Incident *incident =
		state_get(state_of(world), WIRE__TABLE__TABLE_INCIDENT, id);

	return incident->last_words;
}

static void test_words(void)
{
	_cleanup_(wire_freep) Wire__LastWords *words = no_words();
	struct world *world = begin();
	uint64_t first;

	words->panicked = true;
	words->sign = WIRE__LAST_WORDS__SIGN__MACHINE_CHECK;
	wire_set(&words->quote, PANIC);
	excerpt_add(words->pstore, PANIC, 1);
	world->last_words = words;
	world_kill_node(world, 3);
	world_settle(world, 60000);
	CU_ASSERT_STRING_EQUAL(last(world)->boot, state_node(state_of(world), 3)->kernel_boot_id);
	CU_ASSERT(cause_is(world, last(world), MSG_CAUSE_AWAITED));
	world_start_node(world, 3);
	world_settle(world, 60000);
	CU_ASSERT(cause_is(world, last(world), MSG_CAUSE_PANIC_HARDWARE));
	CU_ASSERT_EQUAL(world->inquiries, 1);
	first = last(world)->id;
	for (int i = 0; i < INQUIRY_TEXTS_KEPT; i++) {
		CU_ASSERT_EQUAL(words_of(world, first)->pstore->n_lines, 1);
		die_and_return(world);
	}
	CU_ASSERT(words_of(world, first)->dropped && !words_of(world, first)->pstore->n_lines);
	CU_ASSERT_STRING_EQUAL(words_of(world, first)->quote, PANIC);
	world_free(world);
}

static void test_lower_level(void)
{
	struct world *world = world_new(3);

	world_raise_level(world, FEATURE_INQUIRY - 1);
	die_and_return(world);
	CU_ASSERT(!last(world)->boot[0] && !last(world)->last_words && !world->inquiries);
	CU_ASSERT_EQUAL(state_node(state_of(world), 3)->booted_ms, 0);
	world_free(world);
}

static void test_failing_probe(void)
{
	struct world *world = begin();

	world->inquiry_fails = true;
	die_and_return(world);
	CU_ASSERT_EQUAL(world->inquiries, 3);
	CU_ASSERT(cause_is(world, last(world), MSG_CAUSE_UNKEPT));
	world_free(world);
}

/* Each line changes one fact of a node that was found off and has left nothing. */
static void test_silence(void)
{
	struct world *world = begin();
	_cleanup_(wire_freep) Wire__Incident *incident = NULL;

	die_and_return(world);
	incident = wire_dup(&last(world)->base);
	CU_ASSERT_FATAL(incident->n_tries == 1 && incident->last_words);
	incident->tries[0]->asked = true;
	CU_ASSERT(cause_is(world, incident, MSG_CAUSE_POWER));
	incident->end = WIRE__INCIDENT__END__BOOTED;
	CU_ASSERT(cause_is(world, incident, MSG_CAUSE_POWER_OR_RESET));
	incident->tries[0]->asked = false;
	CU_ASSERT(cause_is(world, incident, MSG_CAUSE_FENCED));
	incident->tries[0]->asked = true;
	wire_set(&incident->last_words->journal->why, "no journal");
	CU_ASSERT(cause_is(world, incident, MSG_CAUSE_UNKEPT));
	wire_set(&incident->last_words->journal->why, "");
	wire_set(&incident->last_words->pstore->why, "no pstore");
	CU_ASSERT(cause_is(world, incident, MSG_CAUSE_UNKEPT));
	incident->last_words->journal_end_ms = incident->lost_ms + 1;
	CU_ASSERT(cause_is(world, incident, MSG_CAUSE_RAN_ON));
	incident->ordered = true;
	CU_ASSERT(cause_is(world, incident, MSG_CAUSE_ORDERED));
	incident->end = WIRE__INCIDENT__END__RETURNED;
	CU_ASSERT(cause_is(world, incident, MSG_CAUSE_CUT_OFF));
	world_free(world);
}

static bool advises(struct world *world, const Wire__Incident *incident, size_t at,
		    const char *message)
{
	json_auto_t *json = view_of(world, incident);
	const char *text = json_string_value(json_array_get(json_object_get(json, "shorter"), at));
	struct message part;

	if (!text)
		return !message;
	return message && message_read(text, &part) && message_find(part.begin + 1, &part) &&
	       message_is(part.begin, message);
}

static void test_shorter(void)
{
	struct world *world = begin();
	_cleanup_(wire_freep) Wire__Incident *incident = NULL;
	Wire__IncidentVm *vm;

	die_and_return(world);
	incident = wire_dup(&last(world)->base);
	CU_ASSERT_FATAL(incident->n_vms == 1 && incident->n_tries == 1);
	vm = incident->vms[0];
	incident->notice_ms = 7000;
	incident->tries[0]->first_ms = 1;
	vm->free_ms = 300, vm->up_ms = 900, vm->ready_ms = 30000;
	CU_ASSERT(advises(world, incident, 0, MSG_SHORTER_BOOT));
	CU_ASSERT(advises(world, incident, 1, MSG_OUTAGE_NOTICE));
	CU_ASSERT(advises(world, incident, 2, NULL));
	vm->free_ms = 90000, vm->up_ms = vm->ready_ms = 91000;
	CU_ASSERT(advises(world, incident, 0, MSG_OUTAGE_PROOF));
	incident->tries[0]->times = 3;
	CU_ASSERT(advises(world, incident, 0, MSG_SHORTER_RETRIED));
	incident->tries[0]->off = false;
	CU_ASSERT(advises(world, incident, 0, MSG_OUTAGE_PROOF_DARK));
	incident->tries[0]->first_ms = 89000;
	CU_ASSERT(advises(world, incident, 0, MSG_SHORTER_HELD));
	vm->up_ms = vm->ready_ms = 500000;
	CU_ASSERT(advises(world, incident, 0, MSG_SHORTER_START));
	world_free(world);
}

/* ------------------------------------------------------------------ the BMC */

static void add_bmc(struct world *world)
{
	Wire__FenceTarget target = WIRE__FENCE_TARGET__INIT, *targets = &target;
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceAdd add = WIRE__FENCE_ADD__INIT;
	Wire__Fence fence = WIRE__FENCE__INIT;

	target.node = 3;
	fence.name = (char *)"ipmi-n3";
	fence.agent = (char *)"fence_ipmilan";
	fence.targets = &targets;
	fence.n_targets = 1;
	add.fence = &fence;
	command.body_case = WIRE__COMMAND__BODY_FENCE_ADD;
	command.fence_add = &add;
	world_ask(world, 1, &command);
}

static void answer_log(struct world *world, const char *line, const char *why)
{
	_cleanup_(wire_freep) Wire__AgentReply *reply = wire_new(&wire__agent_reply__descriptor);
	uint64_t ask = world->log_ask[1];
	Wire__BmcLog *log;

	CU_ASSERT_FATAL(ask != 0);
	reply->found = wire_new(&wire__inquiry_report__descriptor);
	log = reply->found->bmc_log = wire_new(&wire__bmc_log__descriptor);
	log->entries = wire_new(&wire__excerpt__descriptor);
	wire_set(&log->entries->why, why);
	if (line)
		excerpt_add(log->entries, line, 1);
	world->log_ask[1] = 0;
	world_reply(world, 1, ask, reply);
	world_settle(world, 60000);
}

static void test_dark_bmc(void)
{
	struct world *world = begin();

	add_bmc(world);
	world_fence_fails(world, "no answer");
	world_kill_node(world, 3);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(world->log_ask[1] | world->log_ask[2], 0);
	world_fence_fails(world, NULL);
	world_settle(world, 120000);
	CU_ASSERT_EQUAL(world->log_ask[2], 0);
	answer_log(world, NULL, "no answer");
	CU_ASSERT(last(world)->bmc_log->again);
	CU_ASSERT_EQUAL(world->log_ask[1], 0);
	world_start_node(world, 3);
	world_settle(world, 60000);
	answer_log(world, "AC lost", "");
	CU_ASSERT_STRING_EQUAL(last(world)->bmc_log->device, "ipmi-n3");
	CU_ASSERT(!last(world)->bmc_log->again && last(world)->bmc_log->entries->n_lines == 1);
	CU_ASSERT_EQUAL(world->log_ask[1], 0);
	world_free(world);
}

static void test_fencing_goes_first(void)
{
	struct world *world = begin();
	uint64_t hanging;

	add_bmc(world);
	die_and_return(world);
	hanging = world->log_ask[1];
	CU_ASSERT_NOT_EQUAL(hanging, 0);
	world_move(world, "a", 3, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 5000);
	world_fence_fails(world, "no answer");
	world_kill_node(world, 3);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(world->log_ask[1], 0);
	world_fence_fails(world, NULL);
	world_settle(world, 120000);
	CU_ASSERT(world_runs(world, "a") && world_runs(world, "a") != 3);
	CU_ASSERT(world->log_ask[1] && world->log_ask[1] != hanging);
	world_free(world);
}

UNIT_MAIN("clusterd/core/fencing/inquiry", { "last words", test_words },
	  { "a lower feature level", test_lower_level },
	  { "a probe that fails", test_failing_probe }, { "silence", test_silence },
	  { "what would have been shorter", test_shorter }, { "a dark BMC", test_dark_bmc },
	  { "fencing goes first", test_fencing_goes_first })
