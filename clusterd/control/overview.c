/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/overview.h"

#include "api/health.h"
#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/control/rate_limit.h"
#include "clusterd/control/vm_brief.h"
#include "clusterd/control/words.h"
#include "clusterd/core/vm/start_queue.h"
#include "clusterd/runtime.h"
#include "process/clock.h"

enum {
	TURN_US = 3000, TURN_GAP_MS = 3,
	LOOK_GAP_MS = 500,
	OLD_MS = 10000,		/* loads and the clock change what is shown, too */
	UNWANTED_MS = 120000,
	TIME_PARTS = 100, BURST_US = 250000,
	CPU_STEP = 5, PROBLEMS_MAX = 200, SUBJECTS_MAX = 100,
};

enum stage { RESTS, AT_NODES, AT_VMS, AT_VOLUMES };

struct vm_memo {
	uint64_t digest, look;
	int cpu_percent;
	json_t *unwell;		/* vm_brief_for_health(), if it has a problem */
};

struct overview {
	struct feed feed;
	struct idmap vms;		/* struct vm_memo */
	json_t *problems;		/* NULL before the first look */
	uint64_t looks, promised;	/* that are done; that readers wait for */
	uint64_t cause;			/* cause_of() when the last one began */
	uint64_t wanted_ms, begun_ms, told_ms, due_ms;
	struct rate_limit time;
	/* The look in progress. */
	enum stage stage;
	uint64_t next;			/* id */
	json_t *status, *nodes, *volumes;
	struct health_check *check;
};

/* Changes with the records, and with what this node sees of the others. */
static uint64_t cause_of(const struct read_source *source)
{
	struct core_standing is;

	core_standing(source->core, &is);
	return digest_bytes((const uint64_t[]){ is.index, is.epoch, is.open, is.members, is.ring,
						is.ready, is.disputed || is.stalled },
			    7 * sizeof(uint64_t));
}

static json_t *in_words(json_t *json)
{
	words_show(json);
	return json;
}

/* ---------------------------------------------------------------- one look */

static void begin_look(struct overview *overview, struct view_source view)
{
	view.utc_offset_s = runtime_utc_offset_s(view.wall_ms);
	overview->status = in_words(view_status_brief(&view));
	overview->nodes = json_array();
	overview->volumes = json_array();
	overview->begun_ms = clock_ms();
	overview->stage = AT_NODES;
	feed_put(&overview->feed, FEED_STATUS, 1, overview->status);
}

static void look_at_node(struct overview *overview, const struct view_source *view,
			 const Wire__Node *node)
{
	json_t *json = in_words(view_make(&view_node_watched, view, node));

	feed_put(&overview->feed, FEED_NODES, node->id, json);
	json_array_append_new(overview->nodes, json);
}

static void look_at_vm(struct overview *overview, const struct view_source *view,
		       const Wire__Vm *vm, uint64_t record_digest)
{
	struct vm_memo *memo = idmap_get(&overview->vms, vm->id);
	uint64_t digest = record_digest + vm_brief_digest(view, vm);
	int cpu_percent = vm_brief_cpu_percent(view, vm);
	json_auto_t *for_health = NULL, *brief = NULL;

	if (memo && memo->digest == digest && abs(memo->cpu_percent - cpu_percent) < CPU_STEP &&
	    (memo->cpu_percent < 0) == (cpu_percent < 0)) {
		memo->look = overview->looks;
		feed_keep(&overview->feed, FEED_VMS, vm->id);
		if (memo->unwell)
			health_add_vm(overview->check, memo->unwell);
		return;
	}
	if (!memo) {
		memo = mem_new(struct vm_memo);
		idmap_put(&overview->vms, vm->id, memo);
	}
	for_health = vm_brief_for_health(view, vm);
	brief = vm_brief_of(view, vm, for_health);
	feed_put(&overview->feed, FEED_VMS, vm->id, brief);
	json_decref(memo->unwell);
	*memo = (struct vm_memo){ digest, overview->looks, cpu_percent };
	if (health_add_vm(overview->check, for_health))
		memo->unwell = json_incref(for_health);
}

static void look_at_volume(struct overview *overview, const struct view_source *view,
			   const Wire__Volume *volume)
{
	json_t *json = in_words(view_make(&view_volume_watched, view, volume));
	json_t *members = json_array();

	feed_put(&overview->feed, FEED_VOLUMES, volume->id, json);
	/* Only its health depends on these, and only on those with a reason. */
	for (size_t i = 0; i < volume->n_members; i++) {
		const Wire__VolumeMember *member = volume->members[i];
		const struct view whole = { view, volume };

		if (*member->reason || member->access != WIRE__VOLUME_MEMBER__ACCESS__DIRECT)
			json_array_append_new(members,
					      view_part(view_find(&view_volume, "members")->of,
							&whole, member));
	}
	json_object_set_new(json, "members", in_words(members));
	json_array_append_new(overview->volumes, json);
}

static json_t *problem_of(const struct overview *overview, const json_t *cause, uint64_t wall_ms)
{
	json_t *all = json_object_get(cause, "subjects"), *subjects = json_array(), *problem;
	const char *key = field_text(cause, "key");
	json_int_t since_ms = (json_int_t)wall_ms;
	const json_t *before;
	size_t i;

	json_array_foreach(overview->problems, i, before)
		if (field_is(before, "key", key))
			since_ms = field_number(before, "since_ms");
	for (i = 0; i < json_array_size(all) && i < SUBJECTS_MAX; i++)
		json_array_append(subjects, json_array_get(all, i));
	problem = json_pack("{s:s,s:s,s:s,s:o,s:i,s:I,s:b}", "key", key, "severity",
			    field_text(cause, "level"), "text", field_text(cause, "text"),
			    "subjects", subjects, "count", (int)json_array_size(all), "since_ms",
			    since_ms, "expected", field_true(cause, "expected"));
	json_object_set(problem, "remedies", json_object_get(cause, "remedies"));
	json_object_set(problem, "id", json_object_get(cause, "id"));
	json_object_set(problem, "acknowledged", json_object_get(cause, "acknowledged"));
	json_object_set_new(problem, "stops_patching",
			    json_boolean(health_stops_patching(problem)));
	return problem;
}

static void vm_memo_free(void *value)
{
	struct vm_memo *memo = value;

	json_decref(memo->unwell);
	free(memo);
}

static void drop_look(struct overview *overview, struct health *ret)
{
	if (overview->check)
		health_end(steal_ptr(overview->check), 0, overview->volumes, ret);
	json_decref(steal_ptr(overview->status));
	json_decref(steal_ptr(overview->nodes));
	json_decref(steal_ptr(overview->volumes));
	overview->stage = RESTS;
}

static void end_look(struct overview *overview, const struct view_source *view)
{
	_cleanup_(health_free) struct health health = { 0 };
	json_t *problems = json_array();

	drop_look(overview, &health);
	for (size_t i = 0; i < json_array_size(health.causes) && i < PROBLEMS_MAX; i++) {
		json_t *one = problem_of(overview, json_array_get(health.causes, i), view->wall_ms);

		feed_put(&overview->feed, FEED_PROBLEMS, i + 1, one);
		json_array_append_new(problems, one);
	}
	json_decref(overview->problems);
	overview->problems = problems;
	for (size_t i = idmap_count(&overview->vms); i-- > 0;) {
		uint64_t id;
		const struct vm_memo *memo = idmap_at(&overview->vms, i, &id);

		if (memo->look != overview->looks)
			vm_memo_free(idmap_remove(&overview->vms, id));
	}
	for (enum feed_table table = FEED_NODES; table <= FEED_PROBLEMS; table++)
		if (table != FEED_PROGRESS)
			feed_sweep(&overview->feed, table, clock_ms());
	overview->looks++;
}

/* Records are found by their id, so those that come and go between two turns disturb nothing. */
static void look_at_next(struct overview *overview, const struct view_source *view)
{
	uint32_t table = overview->stage == AT_NODES ? WIRE__TABLE__TABLE_NODE
			 : overview->stage == AT_VMS ? WIRE__TABLE__TABLE_VM
						     : WIRE__TABLE__TABLE_VOLUME;
	size_t at = state_lower(view->state, table, overview->next);
	const void *record;

	if (at == state_count(view->state, table)) {
		overview->next = 0;
		if (overview->stage == AT_VOLUMES)
			end_look(overview, view);
		else if (++overview->stage == AT_VMS)
			overview->check = health_begin(overview->status, overview->nodes);
		return;
	}
	record = state_at(view->state, table, at);
	overview->next = state_id_at(view->state, table, at) + 1;
	if (overview->stage == AT_NODES)
		look_at_node(overview, view, record);
	else if (overview->stage == AT_VMS)
		look_at_vm(overview, view, record, state_digest_at(view->state, table, at));
	else
		look_at_volume(overview, view, record);
}

/* ---------------------------------------------------------------- between looks */

static void look_at_progress(struct overview *overview, const struct core *core,
			     const struct view_source *view)
{
	for (size_t i = 0; i < state_running_count(view->state); i++) {
		uint64_t vm = state_running_at(view->state, i)->vm;
		const Wire__Progress *progress = core_progress(core, vm);
		json_auto_t *json = NULL;

		if (!progress && !(progress = core_disk_progress(core, vm)))
			continue;
		json = view_make(&view_progress, view, progress);
		view_set_text(json, "name", state_vm(view->state, vm)->name);
		feed_put(&overview->feed, FEED_PROGRESS, vm, json);
	}
	feed_sweep(&overview->feed, FEED_PROGRESS, clock_ms());
}

static void mark_end(struct overview *overview, const struct view_source *view)
{
	json_auto_t *mark = json_object();

	view_set_number(mark, "index", view->standing.index);
	view_set_number(mark, "time_ms", view->wall_ms);
	view_set_number(mark, "looks", overview->looks);
	feed_put(&overview->feed, FEED_LOOK, 0, mark);
	overview->told_ms = clock_ms();
}

static bool is_worth_a_look(const struct overview *overview, const struct read_source *source)
{
	return !rate_limit_delay_us(&overview->time, TIME_PARTS, BURST_US, clock_us()) &&
	       (overview->cause != cause_of(source) || clock_ms() >= overview->begun_ms + OLD_MS);
}

static void forget_all(struct overview *overview)
{
	_cleanup_(health_free) struct health health = { 0 };

	drop_look(overview, &health);
	feed_clear(&overview->feed);
	idmap_free(&overview->vms, vm_memo_free);
	json_decref(steal_ptr(overview->problems));
	overview->wanted_ms = overview->next = 0;
}

bool overview_work(struct overview *overview, const struct read_source *source)
{
	_cleanup_(start_queue_forget) struct start_queue turns = { 0 };
	const struct view_source view = read_view_source(source, &turns);
	uint64_t begun_us = clock_us(), cpu_us = runtime_cpu_us();
	uint64_t looks = overview->looks, version = overview->feed.version;

	if (overview->stage == RESTS && clock_ms() > overview->wanted_ms + UNWANTED_MS) {
		forget_all(overview);
		return true;
	}
	if (overview->stage == RESTS &&
	    (!overview->problems || overview->looks < overview->promised ||
	     is_worth_a_look(overview, source))) {
		overview->cause = cause_of(source);
		begin_look(overview, view);
	}
	while (overview->stage != RESTS && clock_us() < begun_us + TURN_US)
		look_at_next(overview, &view);
	if (overview->stage == RESTS) {
		look_at_progress(overview, source->core, &view);
		if (looks != overview->looks || version != overview->feed.version ||
		    clock_ms() >= overview->told_ms + OLD_MS)
			mark_end(overview, &view);
	}
	overview->due_ms = clock_ms() + (overview->stage == RESTS ? LOOK_GAP_MS : TURN_GAP_MS);
	rate_limit_add(&overview->time, TIME_PARTS, clock_us(), runtime_cpu_us() - cpu_us);
	return overview->stage == RESTS;
}

/* ---------------------------------------------------------------- readers */

struct overview *overview_new(void)
{
	return mem_new(struct overview);
}

void overview_free(struct overview *overview)
{
	forget_all(overview);
	free(overview);
}

bool overview_is_due(const struct overview *overview, uint64_t *ret_in_ms)
{
	*ret_in_ms = (uint64_t)clock_until(overview->due_ms);
	return overview->wanted_ms != 0;
}

uint64_t overview_ask(struct overview *overview, const struct read_source *source)
{
	bool is_looking = overview->stage != RESTS;
	/* The look in progress may have begun before the last change. */
	uint64_t look = overview->looks + is_looking +
			(is_worth_a_look(overview, source) || (!is_looking && !overview->problems));

	if (look > overview->promised)
		overview->promised = look;
	return look;
}

json_t *overview_problems(struct overview *overview, uint64_t look)
{
	overview->wanted_ms = clock_ms();
	return overview->looks >= look ? overview->problems : NULL;
}

const struct feed *overview_feed(struct overview *overview, uint64_t look)
{
	return overview_problems(overview, look) && overview->stage == RESTS ? &overview->feed
									     : NULL;
}
