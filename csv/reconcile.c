/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/reconcile.h"

#include <errno.h>
#include <string.h>

#include "csv/faults.h"
#include "messages/volume.h"

static const char *const names[RECONCILE_COUNT] = {
	[RECONCILE_NOTHING] = "nothing", [RECONCILE_LOOK] = "look",
	[RECONCILE_ATTACH] = "attach",   [RECONCILE_FORMAT] = "format",
	[RECONCILE_ADMIT] = "admit",     [RECONCILE_MOUNT] = "mount",
	[RECONCILE_OWN] = "own",         [RECONCILE_CUT] = "cut",
	[RECONCILE_EVICT] = "evict",     [RECONCILE_UNMOUNT] = "unmount",
	[RECONCILE_DETACH] = "detach",   [RECONCILE_LEASE] = "lease",
	[RECONCILE_GROW] = "grow",       [RECONCILE_SYNC_USAGE] = "tally",
	[RECONCILE_MAKE] = "make",
};

const char *reconcile_name(enum reconcile_target what)
{
	return what < RECONCILE_COUNT ? names[what] : "?";
}

void reconcile_init(struct volume_reconciler *steps, const struct reconcile_kind *kind,
		    bool is_there, uint64_t period_ms)
{
	*steps = (struct volume_reconciler){ .kind = *kind,
					     .period_ms = period_ms,
					     .status.mounted = is_there };
}

/* ---------------------------------------------------------------- what is so */

/* Guests should find the volume here, and this node may write to it. */
static bool volume_is_wanted(const struct volume_reconciler *s)
{
	return s->order.mount && (s->order.key || !s->kind.mounts);
}

static bool is_cut_off(const struct volume_reconciler *s)
{
	return s->cut_off_key && s->cut_off_key == s->order.key;
}

/*
 * True also if that is not known. A directory that the cluster does not mount is released by one
 * step.
 */
static bool is_mounted(const struct volume_reconciler *s)
{
	if (!s->kind.mounts && !volume_is_wanted(s))
		return !s->is_released;
	return !s->is_seen || s->is_unsure || s->status.mounted;
}

/*
 * These steps change nothing on this node: they wait for no other one, and no other one waits for
 * them.
 */
static bool changes_nothing_here(enum reconcile_target what)
{
	return what == RECONCILE_CUT || what == RECONCILE_EVICT || what == RECONCILE_SYNC_USAGE;
}

/* These steps may take long, and VMs want to start meanwhile. */
static bool is_long(enum reconcile_target what)
{
	return what == RECONCILE_GROW || what == RECONCILE_MAKE;
}

/* late: changes that hang. Else: running steps that let no other one begin. */
static unsigned count_blocking(const struct volume_reconciler *s, bool late)
{
	unsigned n = late && s->has_leftover;

	for (size_t i = 0; i < RECONCILE_COUNT; i++) {
		enum reconcile_target what = (enum reconcile_target)i;

		if (!changes_nothing_here(what) && !(late ? what == RECONCILE_LOOK : is_long(what)))
			n += late ? s->records[i].late : s->records[i].running;
	}
	return n;
}

/* A normal unmount could hang. By force, files that are open elsewhere are ignored. */
static bool is_forced(const struct volume_reconciler *s, enum reconcile_target what)
{
	return what == RECONCILE_UNMOUNT && (s->silent_ms || s->records[RECONCILE_LOOK].error);
}

/* ---------------------------------------------------------------- the order */

static bool is_same_place(const struct reconcile_order *a, const struct reconcile_order *b)
{
	return a->login == b->login && a->attach == b->attach && a->mount == b->mount &&
	       a->key == b->key;
}

static bool is_same_role(const struct reconcile_order *a, const struct reconcile_order *b)
{
	return a->own == b->own && a->epoch == b->epoch && a->format == b->format &&
	       a->overwrite == b->overwrite && a->take_over == b->take_over &&
	       a->untaken == b->untaken &&
	       a->evict == b->evict && a->leases == b->leases &&
	       a->grow == b->grow && a->lun_mib == b->lun_mib && a->fill == b->fill &&
	       a->cut_n == b->cut_n &&
	       memcmp(a->cut, b->cut, a->cut_n * sizeof(a->cut[0])) == 0;
}

static bool makes_same(const struct reconcile_order *a, const struct reconcile_order *b)
{
	return a->make_n == b->make_n &&
	       memcmp(a->make, b->make, a->make_n * sizeof(a->make[0])) == 0;
}

/*
 * A failed step may succeed under a different order. A new owner is no reason to try again whether
 * the node reaches the volume: a failure makes another node the owner, so that would go round for
 * ever.
 */
static bool may_do_better(const struct volume_reconciler *s, enum reconcile_target what,
			  const struct reconcile_order *next)
{
	bool is_of_role = what == RECONCILE_FORMAT || what == RECONCILE_OWN ||
			  what == RECONCILE_LEASE || changes_nothing_here(what);

	return !is_same_place(&s->order, next) || (is_of_role && !is_same_role(&s->order, next)) ||
	       (what == RECONCILE_GROW && s->order.grow != next->grow) ||
	       (what == RECONCILE_MAKE && !makes_same(&s->order, next));
}

void reconcile_order(struct volume_reconciler *s, const struct reconcile_order *order,
		     uint64_t now_ms)
{
	for (size_t i = 0; i < RECONCILE_COUNT; i++) {
		struct reconcile_record *record = &s->records[i];

		if (!may_do_better(s, (enum reconcile_target)i, order))
			continue;
		*record = (struct reconcile_record){ .running = record->running,
						     .late = record->late };
	}
	if (!makes_same(&s->order, order))
		s->make_next = 0;
	s->order = *order;
	s->has_order = true;
	s->is_fresh = s->is_told = s->look_counts = false;
	s->look_ms = now_ms;
	if (volume_is_wanted(s))
		s->is_released = false;
}

void reconcile_leftover(struct volume_reconciler *s, bool is_there)
{
	s->has_leftover = is_there;
}

void reconcile_heartbeats(struct volume_reconciler *s, bool are_there)
{
	s->has_beats = are_there;
}

static bool keeps_locks(const struct volume_reconciler *s, uint64_t now_ms)
{
	return s->locks_ms && s->order.evict && now_ms >= s->locks_ms + RECONCILE_LOCKS_MS;
}

void reconcile_locks(struct volume_reconciler *s, bool are_held, uint64_t now_ms)
{
	s->has_kept_locks = s->order.evict && (s->has_kept_locks || keeps_locks(s, now_ms));
	if (!are_held || !s->order.evict)
		s->locks_ms = 0;
	else if (!s->locks_ms)
		s->locks_ms = now_ms ? now_ms : 1;
}

/* ---------------------------------------------------------------- what is next */

static bool id_is_listed(const uint64_t *ids, size_t n, uint64_t id)
{
	for (size_t i = 0; i < n; i++)
		if (ids[i] == id)
			return true;
	return false;
}

static bool is_done(const struct volume_reconciler *s, uint64_t victim)
{
	return id_is_listed(s->done_cut, s->done_cut_n, victim);
}

/* 0: no victim. Without its own registered key a node cannot cut off another one. */
static uint64_t next_victim(const struct volume_reconciler *s)
{
	bool may = s->had_key == s->order.key || (!s->is_seen && s->is_told);

	if (!s->order.key || is_cut_off(s) || !may || !s->kind.has_lun)
		return 0;
	for (size_t i = 0; i < s->order.cut_n; i++)
		if (!is_done(s, s->order.cut[i]))
			return s->order.cut[i];
	return 0;
}

static bool has_to_evict(const struct volume_reconciler *s)
{
	return is_mounted(s) && (s->order.evict || is_cut_off(s));
}

static bool must_sync_usage(const struct volume_reconciler *s)
{
	return s->kind.syncs_usage && s->status.mounted && !s->silent_ms && s->is_fresh &&
	       !has_to_evict(s) && !s->is_dead;
}

/* False with a new key, or a new agent: the LUN may have leases that are not known here. */
bool reconcile_has_leases(const struct volume_reconciler *s)
{
	return s->leases_key == s->order.key && s->has_leases == s->order.leases;
}

/* The next step to the wanted key. NOTHING: it is there, or must not be tried. */
static enum reconcile_target next_for_key(const struct volume_reconciler *s)
{
	/* A node that has it mounted from before keeps that when the volume is taken over. */
	if (!s->status.formatted && !s->was_formatted && s->order.format && s->order.own &&
	    (!is_mounted(s) || s->order.take_over))
		return RECONCILE_FORMAT;
	if (s->status.key == s->order.key)
		return RECONCILE_NOTHING;
	if (s->status.key && is_mounted(s))
		return RECONCILE_UNMOUNT;
	if (s->is_lost && s->had_key == s->order.key && s->lost_order == s->order.number)
		return RECONCILE_NOTHING;
	return RECONCILE_ADMIT;
}

/* A file system larger than its device on this node would withdraw, with its guests. */
static bool sees_less(const struct volume_reconciler *s)
{
	uint64_t mib = s->status.mounted && s->order.lun_mib > s->order.needs_mib
			       ? s->order.lun_mib
			       : s->order.needs_mib;

	return s->order.grow && (s->asked != s->order.grow || s->status.lun_mib < mib);
}

static bool is_to_fill(const struct volume_reconciler *s)
{
	return s->order.fill && s->order.own && s->order.key && s->status.owned &&
	       s->grown != s->order.grow;
}

/* Asking a LUN that does not answer would only hang. */
static bool is_to_grow(const struct volume_reconciler *s)
{
	return s->order.key && volume_is_wanted(s) && !s->silent_ms &&
	       (sees_less(s) || is_to_fill(s) || s->keeps);
}

/* 0: none. */
static uint64_t next_disk(const struct volume_reconciler *s)
{
	size_t n = s->order.make_n;

	if (!s->order.key || !s->order.own || !s->status.owned || !s->status.mounted ||
	    s->silent_ms)
		return 0;
	for (size_t i = 0; i < n; i++) {
		uint64_t disk = s->order.make[(s->make_next + i) % n];

		if (!id_is_listed(s->made, s->made_n, disk))
			return disk;
	}
	return 0;
}

static enum reconcile_target next_down(const struct volume_reconciler *s)
{
	if (is_mounted(s))
		return RECONCILE_UNMOUNT;
	return s->kind.has_lun && s->status.attached && !s->order.attach ? RECONCILE_DETACH
									 : RECONCILE_NOTHING;
}

static enum reconcile_target next_to_mount(const struct volume_reconciler *s)
{
	if (s->kind.has_lun && s->order.untaken)
		return s->order.own && !s->status.owned ? RECONCILE_OWN : RECONCILE_NOTHING;
	return s->kind.has_lun && sees_less(s) ? RECONCILE_GROW : RECONCILE_MOUNT;
}

/* The change that is needed, whether it may begin now or not. */
static enum reconcile_target next_change(const struct volume_reconciler *s)
{
	enum reconcile_target what = RECONCILE_NOTHING;

	if (is_cut_off(s))
		return RECONCILE_NOTHING;
	if (!volume_is_wanted(s) && (is_mounted(s) || !s->order.attach))
		return next_down(s);
	if (s->is_dead)
		return RECONCILE_NOTHING;
	if (s->is_stale && is_mounted(s))
		return RECONCILE_UNMOUNT;
	if (s->kind.has_lun && !s->status.attached)
		return RECONCILE_ATTACH;
	if (s->kind.has_lun && s->order.key)
		what = next_for_key(s);
	if (what != RECONCILE_NOTHING)
		return what;
	if (s->kind.has_lun && s->order.key && s->status.key != s->order.key)
		return RECONCILE_NOTHING;
	if (volume_is_wanted(s) && !s->status.mounted)
		return next_to_mount(s);
	if (!s->kind.has_lun)
		return RECONCILE_NOTHING;
	if (s->order.key && s->order.own && !s->status.owned)
		return RECONCILE_OWN;
	if (s->order.key && volume_is_wanted(s) && !reconcile_has_leases(s))
		return RECONCILE_LEASE;
	/* The missing size may only be visible behind the missing portal. */
	if (is_to_grow(s) && !(s->status.lacks_path && s->records[RECONCILE_GROW].error))
		return RECONCILE_GROW;
	return s->status.lacks_path ? RECONCILE_ATTACH : RECONCILE_NOTHING;
}

/* A failed step waits, and so does a login to a missing portal. */
static uint64_t begin_of(const struct volume_reconciler *s, enum reconcile_target change)
{
	uint64_t again_ms = s->records[change].again_ms;

	return change == RECONCILE_ATTACH && s->status.attached && s->login_ms > again_ms
		       ? s->login_ms
		       : again_ms;
}

/* A change needs a fresh look. Releasing a silent volume does not. */
static bool may_change(const struct volume_reconciler *s, enum reconcile_target what)
{
	if (what == RECONCILE_NOTHING || count_blocking(s, true) ||
	    (s->has_beats && !is_forced(s, what)))
		return false;
	if (s->records[RECONCILE_GROW].running && what != RECONCILE_LEASE)
		return false;
	/* Else GROW could find nothing to remove, and the disk be made after that. */
	if (s->records[RECONCILE_MAKE].running && what != RECONCILE_LEASE &&
	    !(what == RECONCILE_GROW && id_is_listed(s->order.make, s->order.make_n, s->making)))
		return false;
	return s->is_fresh ||
	       (what == RECONCILE_UNMOUNT && s->is_told && s->records[RECONCILE_LOOK].error);
}

static bool may_make(const struct volume_reconciler *s)
{
	return s->is_fresh && !is_cut_off(s) && !s->is_dead && volume_is_wanted(s) &&
	       !count_blocking(s, true) && !s->records[RECONCILE_MAKE].running;
}

static uint64_t min_ms(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

struct reconcile_step reconcile_next(const struct volume_reconciler *s, uint64_t now_ms)
{
	const struct reconcile_record *cut = &s->records[RECONCILE_CUT],
				      *look = &s->records[RECONCILE_LOOK];
	const struct reconcile_record *evict = &s->records[RECONCILE_EVICT];
	const struct reconcile_record *sync_usage = &s->records[RECONCILE_SYNC_USAGE];
	struct reconcile_step step = { .key = s->order.key,
				       .leases = s->order.leases,
				       .grow = s->order.grow,
				       .when_ms = UINT64_MAX };
	enum reconcile_target change = next_change(s);

	if (!s->has_order)
		return step;
	step.victim = next_victim(s);
	if (step.victim && !cut->running && cut->late < RECONCILE_LATE_MAX) {
		step.what = RECONCILE_CUT;
		if (now_ms >= cut->again_ms)
			return step;
		step.when_ms = cut->again_ms;
	}
	step.victim = 0;
	if (has_to_evict(s) && !evict->running && !evict->late) {
		step.what = RECONCILE_EVICT;
		if (now_ms >= evict->again_ms)
			return step;
		step.when_ms = min_ms(step.when_ms, evict->again_ms);
	}
	if (must_sync_usage(s) && !sync_usage->running && !sync_usage->late) {
		step.what = RECONCILE_SYNC_USAGE;
		if (now_ms >= sync_usage->again_ms)
			return step;
		step.when_ms = min_ms(step.when_ms, sync_usage->again_ms);
	}
	step.what = RECONCILE_NOTHING;
	if (count_blocking(s, false))
		return step;
	if (may_change(s, change)) {
		step.what = change;
		if (change == RECONCILE_FORMAT)
			step.force = s->order.overwrite;
		else
			step.force = is_forced(s, change);
		step.fill = change == RECONCILE_GROW && !sees_less(s) && is_to_fill(s);
		if (now_ms >= begin_of(s, change))
			return step;
		step.when_ms = min_ms(step.when_ms, begin_of(s, change));
		step.force = step.fill = false;
	}
	step.disk = next_disk(s);
	if (step.disk && may_make(s)) {
		step.what = RECONCILE_MAKE;
		if (now_ms >= s->records[RECONCILE_MAKE].again_ms)
			return step;
		step.when_ms = min_ms(step.when_ms, s->records[RECONCILE_MAKE].again_ms);
	}
	step.disk = 0;
	step.what = look->late < RECONCILE_LATE_MAX && now_ms >= s->look_ms ? RECONCILE_LOOK
									    : RECONCILE_NOTHING;
	if (look->late < RECONCILE_LATE_MAX)
		step.when_ms = min_ms(step.when_ms, s->look_ms);
	return step;
}

/* ---------------------------------------------------------------- how it went */

void reconcile_begun(struct volume_reconciler *s, const struct reconcile_step *step,
		     uint64_t now_ms)
{
	s->records[step->what].running++;
	if (step->what == RECONCILE_MAKE)
		s->making = step->disk;
	/*
	 * A failed LEASE leaves an unknown set of leases; MOUNT may continue what an earlier one
	 * began.
	 */
	if (step->what == RECONCILE_LEASE || step->what == RECONCILE_MOUNT)
		s->leases_key = 0;
	if (step->what == RECONCILE_LOOK) {
		s->look_counts = true;
		s->look_ms = now_ms + s->period_ms;
	} else if (!changes_nothing_here(step->what)) {
		s->is_fresh = false;
	}
}

static void record_failure(struct volume_reconciler *s, enum reconcile_target what,
			   const struct reconcile_end *end, uint64_t now_ms)
{
	struct reconcile_record *record = &s->records[what];
	uint64_t pause_ms = RECONCILE_PAUSE_MS;

	/* -EAGAIN and -EBUSY are no failures, so the pause does not grow. */
	for (unsigned i = 0; i < record->failures && pause_ms < RECONCILE_PAUSE_MAX_MS; i++)
		pause_ms *= 2;
	record->again_ms = now_ms + min_ms(pause_ms, RECONCILE_PAUSE_MAX_MS);
	/* But a LUN may stay smaller here than elsewhere for days. */
	if ((end->error != -EAGAIN && end->error != -EBUSY) || what == RECONCILE_GROW)
		record->failures++;
	record->error = end->error;
	memcpy(record->why, end->why, sizeof(record->why));
}

static void record_success(struct reconcile_record *record, const struct reconcile_end *end)
{
	record->failures = 0;
	record->again_ms = 0;
	record->error = 0;
	memcpy(record->why, end->why, sizeof(record->why));
}

/* A node without a key was not cut off. */
static void record_cut_off(struct volume_reconciler *s, uint64_t key)
{
	if (!key)
		return;
	s->cut_off_key = key;
	s->is_stale = true;
}

static void check_key(struct volume_reconciler *s)
{
	if (!s->order.key || !s->look_counts)
		return;
	if (s->status.key == s->order.key) {
		s->had_key = s->order.key;
		s->is_lost = false;
	} else if (s->had_key == s->order.key && !s->is_lost) {
		s->is_lost = true;
		s->lost_order = s->order.number;
	}
}

static void set_silent(struct volume_reconciler *s, bool is_silent, uint64_t now_ms)
{
	if (!is_silent)
		s->silent_ms = 0;
	else if (!s->silent_ms)
		s->silent_ms = now_ms ? now_ms : 1;
}

static void take_status(struct volume_reconciler *s, const struct reconcile_step *step,
			const struct reconcile_end *end, uint64_t now_ms)
{
	s->status = end->status;
	s->is_seen = true;
	s->was_formatted |= s->status.formatted;
	s->is_unsure &= !s->look_counts;
	if (!is_mounted(s))
		s->is_stale = false;
	if (s->status.faults & VOLUME_FENCED)
		record_cut_off(s, step->key);
	if (s->status.faults & VOLUME_WITHDRAWN)
		s->is_dead = true;
	set_silent(s, s->status.faults & VOLUME_NO_PATH, now_ms);
	check_key(s);
}

static void look_ended(struct volume_reconciler *s, const struct reconcile_step *step,
		       const struct reconcile_end *end, uint64_t now_ms)
{
	if (end->error) {
		record_failure(s, RECONCILE_LOOK, end, now_ms);
		set_silent(s, end->error == -ETIMEDOUT, now_ms);
	} else {
		record_success(&s->records[RECONCILE_LOOK], end);
		take_status(s, step, end, now_ms);
	}
	s->is_fresh = s->look_counts && !end->error;
	s->is_told |= s->look_counts;
	s->is_settling &= !s->look_counts;
	s->look_ms = s->look_counts ? now_ms + s->period_ms : now_ms;
	s->look_counts = false;
}

/* Keeps only ids that the order still names; there is room for all of them. */
static void add_done(uint64_t id, const uint64_t *ordered, size_t ordered_n, uint64_t *done,
		     size_t *done_n)
{
	uint64_t now[RECONCILE_CUT_MAX];
	size_t n = 0;

	for (size_t i = 0; i < ordered_n; i++)
		if (ordered[i] == id || id_is_listed(done, *done_n, ordered[i]))
			now[n++] = ordered[i];
	memcpy(done, now, n * sizeof(now[0]));
	*done_n = n;
}

static void make_ended(struct volume_reconciler *s, uint64_t disk, bool is_whole)
{
	if (is_whole)
		add_done(disk, s->order.make, s->order.make_n, s->made, &s->made_n);
	for (size_t i = 0; !is_whole && i < s->order.make_n; i++)
		if (s->order.make[i] == disk)
			s->make_next = i + 1;
}

/*
 * On a volume with files, a node that has checked the size of its LUN has done its part, even if
 * that failed. On a volume of disks, a failure may leave disks missing, or ones that should go.
 * Then the node has done its part only if it sees less than others, or knows that a disk is in use.
 */
static void growth_ended(struct volume_reconciler *s, const struct reconcile_step *step, int error)
{
	if (step->fill) {
		if (!error)
			s->grown = step->grow;
	} else if (!s->kind.has_disks || !error || error == -EAGAIN || error == -EBUSY) {
		/* After another error the disk is still in use, as far as is known. */
		s->keeps = s->kind.has_disks && error == -EBUSY;
		s->asked = step->grow;
	}
}

/* is_sure: the step succeeded in time. */
static void change_ended(struct volume_reconciler *s, enum reconcile_target what, bool is_sure)
{
	if (what == RECONCILE_MOUNT) {
		s->is_unsure = !is_sure;
		s->status.mounted |= is_sure;
	} else if (what == RECONCILE_UNMOUNT && is_sure) {
		s->status.mounted = s->is_stale = s->is_unsure = false;
		s->is_seen = true;
		s->is_released = !volume_is_wanted(s);
	}
	s->is_fresh = s->look_counts = false;
	s->is_settling = true;
}

void reconcile_ended(struct volume_reconciler *s, const struct reconcile_step *step, bool was_late,
		     const struct reconcile_end *end, uint64_t now_ms)
{
	struct reconcile_record *record = &s->records[step->what];

	if (was_late)
		record->late--;
	else
		record->running--;
	/* An array that has only forgotten the key also refuses other steps: a look finds out. */
	if (end->error == -EBADE && step->what == RECONCILE_LOOK)
		record_cut_off(s, step->key);
	else if (end->error == -EBADE)
		s->look_ms = now_ms;
	if (step->what == RECONCILE_LOOK) {
		/* The result of a late look is old. */
		if (!was_late)
			look_ended(s, step, end, now_ms);
		else
			s->look_ms = now_ms;
		return;
	}
	/* -EAGAIN: the disk has progressed, so it does not delay the others. */
	if (end->error == -EAGAIN && step->what == RECONCILE_MAKE)
		record->failures = 0;
	if (end->error && !was_late)
		record_failure(s, step->what, end, now_ms);
	else if (end->error)
		memcpy(record->why, end->why, sizeof(record->why));
	if (!end->error)
		record_success(record, end);
	if (!end->error && step->what == RECONCILE_CUT)
		add_done(step->victim, s->order.cut, s->order.cut_n, s->done_cut, &s->done_cut_n);
	if (!end->error && !was_late && step->what == RECONCILE_LEASE) {
		s->has_leases = step->leases;
		s->leases_key = step->key;
	}
	if (step->what == RECONCILE_EVICT)
		record->again_ms = now_ms + s->period_ms;
	if (step->what == RECONCILE_SYNC_USAGE)
		record->again_ms = now_ms + RECONCILE_SYNC_USAGE_MS;
	if (changes_nothing_here(step->what))
		return;
	if (step->what == RECONCILE_ATTACH)
		s->login_ms = now_ms + RECONCILE_PORTALS_MS;
	if (step->what == RECONCILE_GROW && !was_late)
		growth_ended(s, step, end->error);
	if (step->what == RECONCILE_MAKE)
		make_ended(s, step->disk, !end->error && !was_late);
	change_ended(s, step->what, !end->error && !was_late);
	s->look_ms = now_ms;
}

void reconcile_late(struct volume_reconciler *s, const struct reconcile_step *step, uint64_t now_ms)
{
	struct reconcile_record *record = &s->records[step->what];
	const struct reconcile_end end = { .error = -ETIMEDOUT };

	record->running--;
	record->late++;
	record_failure(s, step->what, &end, now_ms);
	if (changes_nothing_here(step->what))
		return;
	set_silent(s, true, now_ms);
	s->is_fresh = false;
	if (step->what == RECONCILE_LOOK) {
		s->is_told |= s->look_counts;
		s->is_settling = false;
		s->look_counts = false;
		s->look_ms = record->again_ms;
	}
}

/* ---------------------------------------------------------------- what is said */

static bool is_hanging(const struct volume_reconciler *s)
{
	return s->records[RECONCILE_LOOK].late || s->has_beats || count_blocking(s, true);
}

/* The state of a mounted volume, as VMs here experience it. */
static enum volume_access access_mounted(const struct volume_reconciler *s, uint64_t now_ms)
{
	uint64_t failover_ms = s->order.failover_ms ? s->order.failover_ms : RECONCILE_FAILOVER_MS;
	int error = s->records[RECONCILE_LOOK].error;
	bool has_failed = error && error != -ETIMEDOUT;

	if (!s->is_seen && !s->status.mounted)
		return VOLUME_NO_ACCESS;
	if (s->is_dead || s->is_unsure || has_failed || (s->status.faults & VOLUME_READ_ONLY))
		return VOLUME_NO_ACCESS;
	if (!s->silent_ms)
		return VOLUME_DIRECT;
	return now_ms - s->silent_ms < failover_ms ? VOLUME_PAUSED : VOLUME_NO_ACCESS;
}

/* Mounted since before this cluster was forced, and not taken over yet. */
static bool is_of_others(const struct volume_reconciler *s)
{
	return s->order.key && is_mounted(s) && !s->is_dead && !s->records[RECONCILE_LOOK].error &&
	       !s->silent_ms && !s->status.formatted && (s->status.faults & VOLUME_FOREIGN);
}

static enum volume_access access_of(const struct volume_reconciler *s, uint64_t now_ms)
{
	const struct reconcile_record *record = &s->records[next_change(s)];
	bool is_to_be = volume_is_wanted(s) || s->order.attach;

	if (is_cut_off(s))
		return VOLUME_IS_FENCED;
	if (is_of_others(s))
		return VOLUME_ATTACHED;
	if (is_mounted(s))
		return access_mounted(s, now_ms);
	/* A hanging call may still write, or mount. */
	if (is_hanging(s) || (is_to_be && s->is_dead))
		return VOLUME_NO_ACCESS;
	/* Another owner would find there what this one has found. */
	if (record == &s->records[RECONCILE_FORMAT] && record->error == -EEXIST)
		return VOLUME_ATTACHED;
	if (is_to_be && (s->records[RECONCILE_LOOK].error || record->failures))
		return VOLUME_NO_ACCESS;
	return s->status.attached ? VOLUME_ATTACHED : VOLUME_DETACHED;
}

/* The next step was refused, and trying again will not change that. */
static bool needs_help(const struct volume_reconciler *s)
{
	const struct reconcile_record *change = &s->records[next_change(s)];

	if (is_cut_off(s) || !change->failures)
		return false;
	return change->error == -EACCES || change->error == -EEXIST || change->error == -EINVAL ||
	       change->error == -ENOENT || change->error == -ENOSPC || change->error == -EOPNOTSUPP;
}

static uint32_t faults_of(const struct volume_reconciler *s)
{
	uint32_t faults = s->status.faults;

	if (is_hanging(s) || s->records[RECONCILE_LOOK].error == -ETIMEDOUT)
		faults |= VOLUME_LATE;
	if (is_cut_off(s))
		faults |= VOLUME_FENCED;
	else
		faults &= ~(uint32_t)VOLUME_FENCED;
	if (needs_help(s))
		faults |= VOLUME_REFUSED;
	return s->is_dead ? faults | VOLUME_WITHDRAWN : faults;
}

static const char *reconcile_reason(const struct volume_reconciler *s)
{
	const struct reconcile_record *change = &s->records[next_change(s)];
	const struct reconcile_record *look = &s->records[RECONCILE_LOOK],
				      *cut = &s->records[RECONCILE_CUT];

	if (is_cut_off(s))
		return MSG_VOLUME_CUT_OFF_HERE;
	if (s->is_dead)
		return MSG_VOLUME_HAS_WITHDRAWN;
	if (look->error == -ETIMEDOUT)
		return MSG_VOLUME_IS_SILENT;
	if (look->error)
		return look->why;
	if (s->has_beats || count_blocking(s, true))
		return MSG_VOLUME_CALL_HANGS;
	if (change->error)
		return change->why;
	if (next_victim(s) && cut->error)
		return cut->why;
	if (next_disk(s) && s->records[RECONCILE_MAKE].error)
		return s->records[RECONCILE_MAKE].why;
	return look->why;
}

/*
 * Two nodes that make a volume, or change its disks, would ruin it: the next owner waits for this
 * one. Enlarging a file system needs no such wait.
 */
static bool still_works(const struct volume_reconciler *s)
{
	unsigned n = s->has_leftover + s->has_beats;

	for (size_t i = 0; i < RECONCILE_COUNT; i++)
		if (i == RECONCILE_FORMAT ||
		    (s->kind.has_disks && is_long((enum reconcile_target)i)))
			n += s->records[i].running + s->records[i].late;
	return s->kind.has_lun && n;
}

bool reconcile_tell(const struct volume_reconciler *s, uint64_t now_ms,
		    struct reconcile_report *ret)
{
	struct reconcile_report news = {
		.order = s->order.number,
		.access = access_of(s, now_ms),
		.faults = faults_of(s),
		.reason = reconcile_reason(s),
		.key = is_cut_off(s) ? 0 : s->status.key,
		.owned = s->order.own && !is_cut_off(s) &&
			 (s->kind.has_lun ? s->status.owned : s->status.mounted),
		.works = still_works(s),
		.busy = s->records[RECONCILE_UNMOUNT].error == -EBUSY,
		.asked = s->asked,
		.keeps = s->keeps,
		.grown = s->grown,
	};
	bool is_current = s->is_told && !s->is_settling, is_urgent;

	for (size_t i = 0; i < s->order.cut_n; i++)
		if (is_done(s, s->order.cut[i]))
			news.cut[news.cut_n++] = s->order.cut[i];
	for (size_t i = 0; i < s->order.make_n; i++)
		if (id_is_listed(s->made, s->made_n, s->order.make[i]))
			news.made[news.made_n++] = s->order.make[i];
	/* A hanging call, for which the next look waits, may itself wait for a cut. */
	is_urgent = news.cut_n && s->order.key && s->had_key == s->order.key;
	/* A power-off depends on the locks, so neither they nor their release wait for a look. */
	if (keeps_locks(s, now_ms) || (s->has_kept_locks && !is_current)) {
		news.access = VOLUME_NO_ACCESS;
		is_urgent = true;
	}
	if (keeps_locks(s, now_ms)) {
		news.faults |= VOLUME_KEEPS_LOCKS;
		/* The reason of a busy mount names the process. */
		news.reason = news.busy ? news.reason : MSG_VOLUME_KEEPS_LOCKS;
	}
	if (!s->has_order || (!is_current && !is_urgent))
		return false;
	news.epoch = news.owned ? s->order.epoch : 0;
	*ret = news;
	return true;
}
