/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/health.h"

#include "api/json_field.h"
#include "api/json_message.h"
#include "api/problem_id.h"
#include "api/sentences.h"
#include "api/volume_kind.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "messages/released.h"

#include <stdarg.h>

enum { SUBJECTS_NAMED = 5, FULL_PERCENT = 90, KEY_SIZE = 100 };

/* What is wrong with one or more VMs for one reason. The strings are its own. */
struct cause {
	enum status_exit level;
	char *one, *many, *why; /* "is not protected", "are not protected", "no fence device" */
	json_t *subjects;
	char *key;
	bool is_expected;
	json_t *nodes;		/* an object with the names of the nodes that its VMs are on */
	bool is_listed;
	json_t *remedies;	/* NULL: it has none */
};

struct health_check {
	json_t *critical, *warning;     /* problems */
	struct cause *causes;
	size_t causes_n;
	const json_t *status, *nodes;
	char key[KEY_SIZE];		/* of what is being judged, … */
	bool is_expected;		/* … and whether an administrator has brought that about */
	json_t *remedies;		/* of the next problem; NULL: it has none */
};

const char *health_word(enum status_exit level)
{
	static const char *const words[] = { "ok", "warning", "critical", "unknown" };

	return words[level];
}

static bool cluster_has(const struct health_check *health_check, const char *field)
{
	return json_is_object(
		json_object_get(json_object_get(health_check->status, "cluster"), field));
}

/* Names the problems that are found from here on. name: of a node or the like, or "". */
static void about(struct health_check *health_check, const char *kind, const char *name)
{
	snprintf(health_check->key, KEY_SIZE, "%s%s%s", kind, *name ? " " : "", name);
	health_check->is_expected = cluster_has(health_check, "halt");
	json_decref(steal_ptr(health_check->remedies));
}

/* Returns a text of the daemon, and keeps its remedies for the next problem. */
static const char *quote(struct health_check *health_check, const json_t *record, const char *field)
{
	json_decref(health_check->remedies);
	health_check->remedies = json_incref(field_remedies(record, field));
	return field_text(record, field);
}

static void add_problem(struct health_check *health_check, enum status_exit level,
			const char *subject, const char *text)
{
	json_array_append_new(level == STATUS_CRITICAL ? health_check->critical
						       : health_check->warning,
			      json_pack("{s:s,s:s,s:s}", "level", health_word(level), "subject",
					subject, "text", text));
}

static struct cause *add_cause(struct health_check *health_check, enum status_exit level,
			       const char *one, const char *many, const char *why)
{
	struct cause *cause;

	health_check->causes = mem_resize(health_check->causes, health_check->causes_n + 1,
					  sizeof(*health_check->causes));
	cause = &health_check->causes[health_check->causes_n++];
	*cause = (struct cause){ level, mem_strdup(one), mem_strdup(many), mem_strdup(why),
				 json_array(), mem_strdup(health_check->key),
				 health_check->is_expected, json_object(),
				 .remedies = steal_ptr(health_check->remedies) };
	return cause;
}

/* A problem of anything but a VM is a cause of its own. */
static void __attribute__((format(printf, 4, 5)))
health_found(struct health_check *health_check, enum status_exit level, const char *subject,
	     const char *format, ...)
{
	struct cause *cause;
	va_list args;
	char *text;

	va_start(args, format);
	text = mem_vprintf(format, args);
	va_end(args);
	add_problem(health_check, level, subject, text);
	cause = add_cause(health_check, level, text, "", "");
	json_array_append_new(cause->subjects, json_string(subject));
	free(text);
}

static struct cause *cause_of_vms(struct health_check *health_check, enum status_exit level,
				  const char *many, const char *why)
{
	for (size_t i = 0; i < health_check->causes_n; i++) {
		struct cause *cause = &health_check->causes[i];

		if (cause->level == level && strcmp(cause->many, many) == 0 &&
		    strcmp(cause->why, why) == 0)
			return cause;
	}
	return NULL;
}

/*
 * one and many: what follows "VM web1 " and "3 VMs ". VMs with the same text share a cause.
 * own_why: the reason for this VM alone, with its name in it.
 */
static void found_vm_alone(struct health_check *health_check, enum status_exit level,
			   const json_t *vm, const char *one, const char *many, const char *why,
			   const char *own_why)
{
	const char *name = field_text(vm, "name");
	_cleanup_(freep) char *text =
		mem_printf("VM %s %s%s%s", name, one, *own_why ? ": " : "", own_why);
	struct cause *cause = cause_of_vms(health_check, level, many, why);

	if (!cause)
		cause = add_cause(health_check, level, text, many, why);
	else if (!json_equal(cause->remedies, health_check->remedies))
		json_decref(steal_ptr(cause->remedies));
	add_problem(health_check, level, name, text);
	json_array_append_new(cause->subjects, json_string(name));
	json_object_set_new(cause->nodes, field_text(vm, "owner_name"), json_true());
}

static void found_vm(struct health_check *health_check, enum status_exit level, const json_t *vm,
		     const char *one, const char *many, const char *why)
{
	found_vm_alone(health_check, level, vm, one, many, why, why);
}

/* No quorum, or left out. A clusterd of the first release gives the words alone. */
static bool says_enough(const json_t *standing)
{
	const char *key = field_text(standing, "why_not_message");

	if (*key)
		return strcmp(key, "quorum.none") == 0 || strcmp(key, "quorum.one") == 0 ||
		       strcmp(key, "quorum.few") == 0 || strcmp(key, "quorum.left-out") == 0 ||
		       strcmp(key, "two-nodes.no-quorum") == 0;
	return released_lacks_quorum(field_text(standing, "why_not"));
}

static void judge_quorum(struct health_check *health_check, const json_t *status)
{
	const json_t *standing = json_object_get(status, "standing");
	const json_t *quorum = json_object_get(status, "quorum");
	const char *why = field_text(standing, "why_not"), *lease = field_text(standing, "lease");

	if (!json_is_object(json_object_get(status, "cluster")))
		health_found(
		    health_check, STATUS_CRITICAL, "cluster",
		    "this node has not found a cluster yet: start clusterd on the nodes of an "
		    "existing cluster, or create one with clusterd --init");
	else if (*field_text(standing, "outside"))
		health_found(health_check, STATUS_CRITICAL, "cluster", "%s",
			     field_text(standing, "outside"));
	else if (says_enough(standing))
		health_found(health_check, STATUS_CRITICAL, "cluster", "%s%s%s", why,
			     *lease ? "; " : "", lease);
	else if (field_true(quorum, "have") && !field_true(standing, "open") && *why)
		health_found(health_check, STATUS_CRITICAL, "cluster", "this node cannot act: %s",
			     why);
	else if (!field_true(quorum, "have") || !field_true(standing, "open"))
		health_found(health_check, STATUS_CRITICAL, "cluster",
			     "no quorum: %" JSON_INTEGER_FORMAT
			     " of %zu voters present, %" JSON_INTEGER_FORMAT " needed%s%s",
			     field_number(quorum, "present"),
			     json_array_size(json_object_get(quorum, "voters")),
			     field_number(quorum, "needed"), *why ? "; " : "", why);
	else if (*field_text(standing, "stalled"))
		health_found(health_check, STATUS_CRITICAL, "cluster", "%s",
			     field_text(standing, "stalled"));
	else if (*field_text(standing, "disputed"))
		health_found(health_check, STATUS_CRITICAL, "cluster", "%s",
			     field_text(standing, "disputed"));
}

/* All may be well now, but the next fault would end the quorum. */
static void judge_voters(struct health_check *health_check, const json_t *status)
{
	const char *weak = quote(health_check, json_object_get(status, "quorum"), "weak");

	if (*weak)
		health_found(health_check, STATUS_WARNING, "cluster", "%s", weak);
}

/* The cluster is meant to do without the room of a drained node for a while. */
static bool any_node_is_drained(const struct health_check *health_check)
{
	const json_t *node;
	size_t i;

	json_array_foreach(health_check->nodes, i, node)
		if (field_true(node, "drained"))
			return true;
	return false;
}

static void judge_room(struct health_check *health_check, const json_t *status)
{
	const char *room = quote(health_check, status, "room");

	health_check->is_expected |= *room && any_node_is_drained(health_check);
	if (*room)
		health_found(health_check, STATUS_WARNING, "cluster", "%s", room);
}

static void judge_maintenance(struct health_check *health_check, const json_t *status)
{
	const char *problem =
		quote(health_check, json_object_get(status, "maintenance"), "problem");

	if (*problem)
		health_found(health_check, STATUS_WARNING, "cluster", "%s", problem);
}

static void judge_list_as(struct health_check *health_check, enum status_exit level,
			  const char *field, const char *kind)
{
	const json_t *item;
	size_t i;

	json_array_foreach(json_object_get(health_check->status, field), i, item) {
		about(health_check, kind, field_text(item, "name"));
		health_found(health_check, field_true(item, "critical") ? STATUS_CRITICAL : level,
			     field_text(item, "name"), "%s", quote(health_check, item, "reason"));
	}
}

static void judge_list(struct health_check *health_check, const char *field, const char *kind)
{
	judge_list_as(health_check, STATUS_WARNING, field, kind);
}

static void judge_cluster_backup(struct health_check *health_check, const json_t *status)
{
	const char *warning =
		quote(health_check, json_object_get(status, "cluster_backup"), "warning");

	if (*warning)
		health_found(health_check, STATUS_WARNING, "cluster", "%s", warning);
}

/* Warns until each earlier node has joined the forced cluster or was removed. */
static void judge_forced(struct health_check *health_check, const json_t *status)
{
	const json_t *forced = json_object_get(json_object_get(status, "cluster"), "forced");
	const json_t *unheard = json_object_get(forced, "unheard"), *name;
	_cleanup_(buf_free) struct buf names = { 0 };
	char time[SHOW_TIME_SIZE];
	size_t i;

	if (!json_is_object(forced))
		return;
	json_array_foreach(unheard, i, name)
		buf_printf(&names, "%s%s", i ? ", " : "", json_string_value(name));
	health_found(
		health_check, STATUS_WARNING, "cluster",
		"a new cluster was forced on %s at %s by %s%s, at log entry "
		"%" JSON_INTEGER_FORMAT ": later changes on other nodes are unknown; nodes still "
		"missing: %s (bring them back without their old cluster.db, or run clusterctl node "
		"remove)",
		field_text(forced, "node"), show_time(time, field_number(forced, "time_ms")),
		field_text(forced, "who"), field_true(forced, "restore") ? ", from a backup" : "",
		field_number(forced, "last"), buf_str(&names));
}

static void judge_node(struct health_check *health_check, const json_t *node)
{
	/* A brief record has agent_ok itself. */
	const json_t *facts = json_object_get(node, "agent_ok") ? node
								: json_object_get(node, "facts");
	const char *name = field_text(node, "name"), *why = field_text(node, "why");
	const char *text = field_text(node, "state_text");

	about(health_check, "node", name);
	health_check->is_expected |= field_true(node, "drained");
	quote(health_check, node, "why");
	if (show_node_is_unseen(node))
		health_found(health_check, STATUS_WARNING, name, "node %s is %s", name, why);
	else if (field_is(node, "state", "left") && !field_true(node, "shut_down"))
		health_found(health_check, STATUS_WARNING, name, "node %s has left%s%s", name,
			     *why ? ": " : "", why);
	else if (field_is(node, "state", "daemon-down"))
		health_found(health_check, STATUS_WARNING, name,
			     "node %s is in state daemon-down%s%s", name, *why ? ": " : "", why);
	else if (!field_is(node, "state", "up"))
		health_found(health_check, STATUS_WARNING, name, "node %s is %s%s%s", name,
			     *text ? text : field_text(node, "state"), *why ? ": " : "", why);
	else if (json_is_object(facts) && !field_true(facts, "agent_ok") &&
		 !field_true(node, "witness"))
		health_found(health_check, STATUS_WARNING, name, "node %s cannot run VMs: %s", name,
			     why);
	else if (field_true(node, "disk_hangs"))
		health_found(health_check, STATUS_WARNING, name, "node %s: %s", name, why);
	else if (json_is_object(json_object_get(node, "quarantine")))
		health_found(health_check, STATUS_WARNING, name, "node %s %s", name,
			     field_true(node, "drained") ? "is in quarantine, and drained" : why);
	else if (field_number(node, "self_fences") > 1)
		health_found(
			health_check, STATUS_WARNING, name,
			"node %s has repeatedly killed its own VMs, so its self-fencing is "
			"suspended (run clusterctl node resume)",
			name);
}

/* Warns of a node that cannot be proven dead, unless another problem has that reason already. */
static void judge_device(struct health_check *health_check, const json_t *status,
			 const json_t *node)
{
	const char *why = field_text(node, "unprovable");

	if (!*why || !field_is(node, "state", "up") ||
	    field_message_mentions(json_object_get(status, "quorum"), "weak", why))
		return;
	for (size_t i = 0; i < health_check->causes_n; i++)
		if (strcmp(health_check->causes[i].why, why) == 0 ||
		    strcmp(health_check->causes[i].one, why) == 0)
			return;
	about(health_check, "fencing", field_text(node, "name"));
	health_found(health_check, STATUS_WARNING, field_text(node, "name"), "%s",
		     quote(health_check, node, "unprovable"));
}

static bool state_is_one_of(const char *state, const char *const *states)
{
	for (; *states; states++)
		if (strcmp(state, *states) == 0)
			return true;
	return false;
}

static bool node_is_silent(const struct health_check *health_check, const char *name)
{
	const json_t *node;
	size_t i;

	json_array_foreach(health_check->nodes, i, node)
		if (field_is(node, "name", name))
			return field_is(node, "state", "left") ||
			       field_is(node, "state", "daemon-down");
	return false;
}

/* The nodes have yet to report whether the VM runs already, and it has no owner on record. */
static bool is_asked_for(const json_t *vm)
{
	return field_is(vm, "state", "unknown") && field_is(vm, "phase", "off");
}

static bool waits_for_turn(const json_t *vm)
{
	return text_begins_with_any(field_message(vm, "detail"),
				    (const char *const[]){ "vm.turn-of-", "yield.awaited", NULL });
}

/*
 * A VM that has just been asked for, or whose node has just died, is stopped or starting while its
 * operation is under way, and that passes. One whose start has failed, or that waits for more than
 * its turn, is down.
 */
bool health_vm_is_on_its_way(const json_t *vm)
{
	bool has_op = field_number(vm, "op"), has_failed = field_number(vm, "tries");

	if (field_is(vm, "state", "stopping") || field_is(vm, "state", "restoring") ||
	    (field_is(vm, "state", "saved") && has_op))
		return true;
	if (field_is(vm, "state", "starting") || waits_for_turn(vm))
		return !has_failed;
	return (field_is(vm, "state", "stopped") || is_asked_for(vm)) && has_op && !has_failed &&
	       !*field_text(vm, "detail");
}

/* The severity of a VM that should run and is not seen running. */
static enum status_exit level_of_down(const struct health_check *health_check, const json_t *vm)
{
	if (field_is(vm, "state", "unknown") &&
	    node_is_silent(health_check, field_text(vm, "owner_name")))
		return STATUS_WARNING;
	return health_vm_is_on_its_way(vm) ? STATUS_WARNING : STATUS_CRITICAL;
}

/* One node could not restore its memory, and the next one tries. */
static bool restore_has_failed(const json_t *vm)
{
	return field_is(vm, "state", "restoring") && field_number(vm, "tries") &&
	       *field_text(vm, "detail");
}

/* The text follows "VM web1 ", or "3 VMs " if are_many. The caller frees it. */
static char *describe_mismatch(const char *wanted, const char *state, bool are_many)
{
	if (strcmp(state, "failed") == 0)
		return mem_printf("should be %s but %s failed", wanted, are_many ? "have" : "has");
	if (strcmp(state, "unknown") == 0)
		return mem_printf("should be %s, but %s state is unknown", wanted,
				  are_many ? "their" : "its");
	return mem_printf("should be %s but %s %s", wanted, are_many ? "are" : "is", state);
}

static bool waits_by_choice(const json_t *vm)
{
	return field_true(vm, "yielded") ||
	       (field_true(vm, "yields") && !field_number(vm, "tries") &&
		field_is(vm, "state", "stopped") &&
		text_list_has("place.none,yield.awaits-retry", field_message(vm, "detail")));
}

/* A VM that is wanted running, by what it is doing. Returns whether it runs or moves. */
static bool judge_wanted_vm(struct health_check *health_check, const json_t *vm)
{
	static const char *const alive[] = { "running", "migrating", "saving", "restoring", NULL };
	const char *state = *field_text(vm, "state") ? field_text(vm, "state") : "unknown";
	_cleanup_(freep) char *why = show_vm_detail(vm, "NAME");
	_cleanup_(freep) char *own_why = show_vm_detail(vm, field_text(vm, "name"));
	_cleanup_(freep) char *one = describe_mismatch("running", state, false);
	_cleanup_(freep) char *many = describe_mismatch("running", state, true);

	if (state_is_one_of(state, alive) && !restore_has_failed(vm))
		return true;
	if (waits_by_choice(vm)) {
		about(health_check, "vms-yielding", "");
		health_check->is_expected |= any_node_is_drained(health_check);
		found_vm(health_check, STATUS_WARNING, vm, "has given way, or waits for room",
			 "have given way, or wait for room", "yield=yes");
		return false;
	}
	about(health_check, "vms-down", "");
	health_check->remedies = show_vm_remedies(vm);
	found_vm_alone(health_check, level_of_down(health_check, vm), vm, one, many, why, own_why);
	return false;
}

static void judge_place(struct health_check *health_check, const json_t *vm)
{
	const char *which = show_vm_misplaced(vm);

	if (which) {
		const char *node = field_text(vm, "owner_name");
		_cleanup_(freep) char *one = mem_printf("runs on %s, which is %s", node, which);
		_cleanup_(freep) char *many = mem_printf("run on %s, which is %s", node, which);

		about(health_check, "vms-misplaced", "");
		found_vm(health_check, STATUS_WARNING, vm, one, many, "");
	}
}

static void judge_protection(struct health_check *health_check, const json_t *vm)
{
	const json_t *protected = json_object_get(vm, "protected");

	/* The administrator has chosen that for the VM. */
	if (strcmp(field_message(protected, "reason"), "yield.unprotected") == 0)
		return;
	about(health_check, "vms-unprotected", "");
	health_check->is_expected |= cluster_has(health_check, "disarm");
	if (text_begins_with_any(field_message(protected, "reason"),
				 (const char *const[]){ "protect.no-place-", NULL }))
		health_check->is_expected |= any_node_is_drained(health_check);
	if (!field_true(protected, "ok") && !json_is_false(json_object_get(protected, "applies")))
		found_vm(health_check, STATUS_WARNING, vm, "is not protected", "are not protected",
			 quote(health_check, protected, "reason"));
}

static void judge_unwanted_vm(struct health_check *health_check, const json_t *vm,
			      const char *wanted)
{
	const char *state = field_text(vm, "state");
	_cleanup_(freep) char *one = describe_mismatch(wanted, state, false);
	_cleanup_(freep) char *many = describe_mismatch(wanted, state, true);

	about(health_check, "vms-unwanted", "");
	found_vm(health_check, STATUS_WARNING, vm, one, many, field_text(vm, "why"));
}

static void judge_halt(struct health_check *health_check, const json_t *status)
{
	const json_t *halt = json_object_get(json_object_get(status, "cluster"), "halt");
	char time[SHOW_TIME_SIZE];

	health_check->remedies = remedies_of_pattern("cluster start", "");
	if (json_is_object(halt))
		health_found(
			health_check, STATUS_WARNING, "cluster",
			"all VMs were stopped by %s at %s; they start again when you run "
			"clusterctl cluster start or reboot the nodes",
			field_text(halt, "who"), show_time(time, field_number(halt, "since_ms")));
}

static void judge_disarm(struct health_check *health_check, const json_t *status)
{
	const json_t *disarm = json_object_get(json_object_get(status, "cluster"), "disarm");
	const char *reason = field_text(disarm, "reason");
	char left[TEXT_QUANTITY_SIZE];

	health_check->is_expected = true;
	health_check->remedies = remedies_of_pattern("arm", "");
	if (json_is_object(disarm))
		health_found(health_check, STATUS_WARNING, "cluster",
			     "disarmed by %s%s%s: no node will be fenced for another %s (to resume "
			     "fencing, run clusterctl arm)",
			     field_text(disarm, "who"), *reason ? ", for " : "", reason,
			     text_format_ms(left, (uint64_t)field_number(disarm, "left_ms") / 1000 *
							  1000));
}

/* Without quorum: one line for all of them, whatever each of them did last. */
static void judge_ring(struct health_check *health_check, const json_t *status)
{
	const json_t *ring = json_object_get(json_object_get(status, "cluster"), "ring");

	if (*field_text(ring, "why"))
		health_found(health_check, STATUS_WARNING, "cluster",
			     "not all nodes use the latest corosync.conf: %s",
			     field_text(ring, "why"));
}

static void judge_unsure_vm(struct health_check *health_check, const json_t *vm)
{
	about(health_check, "vms-down", "");
	if (field_is(vm, "wanted", "running"))
		found_vm_alone(health_check, STATUS_CRITICAL, vm,
			       "should be running, but its state is unknown",
			       "should be running, but their state is unknown",
			       "clusterctl vm list shows the last known state",
			       field_text(vm, "why"));
}

/* The detail has the advice, unless it has something more pressing to say. */
static void judge_freeze(struct health_check *health_check, const json_t *vm)
{
	bool is_owed = field_is(vm, "freeze", "thaw-owed");
	const char *message = field_message(vm, "detail");

	if (!is_owed && !field_is(vm, "freeze", "frozen"))
		return;
	about(health_check, "vms-frozen", "");
	/* The cluster's own freeze has outlasted its moment, and the guest cannot write. */
	found_vm_alone(health_check, is_owed ? STATUS_CRITICAL : STATUS_WARNING, vm,
		       is_owed ? "is waiting to be thawed" : "is frozen",
		       is_owed ? "are waiting for their file systems to be thawed" : "are frozen",
		       "see clusterctl vm list for details",
		       strcmp(message, is_owed ? "vm.thaw-owed" : "vm.frozen") == 0
			       ? field_text(vm, "detail")
			       : "its guest may be unable to write to its file systems");
}

static void judge_vm(struct health_check *health_check, const json_t *vm)
{
	static const char *const off[] = { "stopped", "stopping", "failed", NULL };
	const char *state = field_text(vm, "state");

	about(health_check, "vms-unrestored", "");
	if (strcmp(field_message(vm, "detail"), "cluster-backup.vm-waits") == 0)
		found_vm(health_check, STATUS_WARNING, vm, "is waiting for its disks",
			 "are waiting for their disks", "clusterctl vm backup restore --all");
	if (field_true(vm, "unmanaged"))
		return;
	if (*field_text(vm, "last_known")) {
		judge_unsure_vm(health_check, vm);
		return;
	}
	if (field_is(vm, "wanted", "running")) {
		bool is_alive = judge_wanted_vm(health_check, vm);

		judge_place(health_check, vm);
		/* For a VM that is down, or without quorum, protection is a secondary problem. */
		if (is_alive && !json_is_false(json_object_get(vm, "current")))
			judge_protection(health_check, vm);
	} else if (field_is(vm, "wanted", "stopped")) {
		if (!state_is_one_of(state, off))
			judge_unwanted_vm(health_check, vm, "off");
	} else if (strcmp(state, "paused") != 0 && !field_true(vm, "parked")) {
		judge_unwanted_vm(health_check, vm, "paused");
	}
	about(health_check, "vms-hung", "");
	if (field_is(json_object_get(vm, "trouble"), "state", "hung") &&
	    field_is(vm, "state", "running"))
		found_vm(health_check, STATUS_WARNING, vm, "has a hung guest",
			 "have hung guests", "");
	judge_freeze(health_check, vm);
	about(health_check, "vms-changed", "");
	if (*field_text(vm, "changed_outside"))
		found_vm(health_check, STATUS_WARNING, vm, "was changed outside of the cluster",
			 "were changed outside of the cluster", field_text(vm, "changed_outside"));
}

/* ---- volumes ---- */

static bool node_is_up(const struct health_check *health_check, const char *name)
{
	const json_t *node;
	size_t i;

	json_array_foreach(health_check->nodes, i, node)
		if (field_is(node, "name", name))
			return field_is(node, "state", "up");
	return false;
}

static bool name_is_listed(const json_t *names, const char *name)
{
	const json_t *one;
	size_t i;

	json_array_foreach(names, i, one)
		if (json_is_string(one) && strcmp(json_string_value(one), name) == 0)
			return true;
	return false;
}

/* The volume's problems on nodes that are up; the other nodes are reported already. */
static void judge_volume_access(struct health_check *health_check, const json_t *volume)
{
	const json_t *missing = json_object_get(volume, "missing_on"), *member, *node;
	const char *name = field_text(volume, "name");
	json_t *told = json_array(), *unmarked = json_object_get(volume, "unmarked_on");
	bool is_nowhere = json_array_size(unmarked) &&
			  !json_array_size(json_object_get(volume, "there_on"));
	size_t i;

	if (json_array_size(unmarked))
		health_found(health_check, is_nowhere ? STATUS_CRITICAL : STATUS_WARNING, name,
			     "%s", field_text(volume, "mark_problem"));
	json_array_extend(told, unmarked);
	json_array_foreach(json_object_get(volume, "members"), i, member) {
		const char *where = field_text(member, "node_name");
		const char *reason = field_text(member, "reason");

		if (!*reason || !node_is_up(health_check, where))
			continue;
		json_array_append_new(told, json_string(where));
		health_found(health_check, STATUS_WARNING, name, "volume %s on %s: %s", name, where,
			     reason);
	}
	json_array_foreach(missing, i, node)
		if (json_is_string(node) && !name_is_listed(told, json_string_value(node)))
			health_found(health_check, STATUS_WARNING, name,
				     "volume %s is missing on %s", name, json_string_value(node));
	json_decref(told);
}

static void judge_volume(struct health_check *health_check, const json_t *volume)
{
	const char *name = field_text(volume, "name"), *reason = field_text(volume, "reason");
	json_int_t full = field_number(volume, "full_percent");
	bool is_dir = volume_is_directory(volume);

	/* The administrator wants it so. */
	if (!is_dir && (field_is(volume, "state", "offline") ||
			field_is(volume, "state", "maintenance")))
		return;
	about(health_check, "volume", name);
	if (field_is(volume, "state", "failed"))
		health_found(health_check, STATUS_CRITICAL, name,
			     "volume %s is not reachable from any node that is up%s%s", name,
			     *reason ? ": " : "", reason);
	else
		judge_volume_access(health_check, volume);
	/* Such a volume works as it always has, so its key is none that stops patching. */
	about(health_check, "volume-unproven", name);
	if (field_is(volume, "mark_state", "unproven"))
		health_found(health_check, STATUS_WARNING, name, "%s",
			     field_text(volume, "mark_problem"));
	about(health_check, "volume-full", name);
	if (full >= FULL_PERCENT)
		health_found(health_check, STATUS_WARNING, name,
			     "volume %s is at least %" JSON_INTEGER_FORMAT " %% full", name, full);
}

/* ---- the result ---- */

static char *some_names(const json_t *names)
{
	struct buf out = { 0 };
	size_t n = json_array_size(names);

	for (size_t i = 0; i < n && i < SUBJECTS_NAMED; i++)
		buf_printf(&out, "%s%s", i ? ", " : "",
			   json_string_value(json_array_get(names, i)));
	if (n > SUBJECTS_NAMED)
		buf_printf(&out, " and %zu more", n - SUBJECTS_NAMED);
	return buf_steal_str(&out);
}

static json_t *json_of_cause(const struct cause *cause)
{
	size_t n = json_array_size(cause->subjects);
	_cleanup_(freep) char *names = some_names(cause->subjects), *text = NULL;

	if (n > 1)
		text = mem_printf("%zu VMs %s%s%s (%s)", n, cause->many, *cause->why ? ": " : "",
				  cause->why, names);
	return json_pack("{s:s,s:s,s:O,s:s,s:b,s:O*}", "level", health_word(cause->level), "text",
			 text ? text : cause->one, "subjects", cause->subjects, "key", cause->key,
			 "expected", cause->is_expected, "remedies", cause->remedies);
}

/* Problems that others follow from have the lower rank: the cluster, nodes, storage, files. */
enum { RANK_OF_CLUSTER, RANK_OF_NODE, RANK_OF_VOLUME, RANK_OF_FILE, RANK_OF_REST, RANKS };

static int rank_of(const struct cause *cause)
{
	static const char *const kinds[RANK_OF_REST][5] = {
		{ "quorum", "forced", "halt", "disarmed" },
		{ "node " },
		{ "volume", "uplink ", "network " },
		{ "file " },
	};
	int rank = 0;

	while (rank < RANK_OF_REST && !text_begins_with_any(cause->key, kinds[rank]))
		rank++;
	return rank;
}

static bool text_has_name(const char *text, const char *name)
{
	size_t len = strlen(name);

	for (const char *at = text; len && (at = strstr(at, name)); at++)
		if ((at == text || strchr(" /(", at[-1])) && strchr(" /),;:", at[len]))
			return true;
	return false;
}

/* VMs are down because of a node, volume or file if they are on it, or their reason names it. */
static bool follows_from(const struct cause *effect, const struct cause *cause)
{
	const char *name = json_string_value(json_array_get(cause->subjects, 0));
	int rank = rank_of(cause);

	if (!*effect->many || rank == RANK_OF_CLUSTER || rank == RANK_OF_REST)
		return false;
	if (rank == RANK_OF_FILE)
		return name_is_listed(effect->subjects, name);
	return (rank == RANK_OF_NODE && json_object_get(effect->nodes, name)) ||
	       text_has_name(effect->why, name);
}

static void list_cause(struct cause *cause, json_t *list)
{
	if (!cause->is_listed)
		json_array_append_new(list, json_of_cause(cause));
	cause->is_listed = true;
}

/*
 * The worst come first, and among equals those that others follow from. But a critical problem
 * comes after its own cause, though that is only a warning, unless a lack of quorum explains all.
 */
static void order_causes(struct health_check *health_check, json_t *list)
{
	struct cause *causes = health_check->causes;
	size_t n = health_check->causes_n;
	bool is_explained = false;

	for (int turn = 0; turn < 2 * RANKS; turn++)
		for (size_t i = 0; i < n; i++) {
			if ((causes[i].level == STATUS_CRITICAL) != (turn < RANKS) ||
			    rank_of(&causes[i]) != turn % RANKS)
				continue;
			for (size_t k = 0; turn < RANKS && !is_explained && k < n; k++)
				if (!causes[k].is_listed && !*causes[k].many &&
				    follows_from(&causes[i], &causes[k]))
					list_cause(&causes[k], list);
			list_cause(&causes[i], list);
			is_explained |= turn == RANK_OF_CLUSTER;
		}
}

/* Gives each cause its id, and returns them with the acknowledged ones last. Takes them over. */
static json_t *set_acknowledged_apart(const json_t *status, json_t *causes)
{
	json_t *open = json_array(), *known = json_array(), *cause;
	size_t i;

	json_array_foreach(causes, i, cause) {
		json_t *acknowledgement;

		json_object_set_new(cause, "id", problem_id_of(cause));
		acknowledgement = field_find(json_object_get(status, "acknowledged"), "problem",
					     field_text(cause, "id"));
		if (!field_is(cause, "level", "warning"))
			acknowledgement = NULL;
		json_object_set(cause, "acknowledged", acknowledgement);
		json_array_append(acknowledgement ? known : open, cause);
	}
	json_array_extend(open, known);
	json_decref(known);
	json_decref(causes);
	return open;
}

static json_t *take_causes(struct health_check *health_check)
{
	json_t *list = json_array();

	order_causes(health_check, list);
	for (size_t i = 0; i < health_check->causes_n; i++) {
		struct cause *cause = &health_check->causes[i];

		free(cause->one);
		free(cause->many);
		free(cause->why);
		free(cause->key);
		json_decref(cause->subjects);
		json_decref(cause->nodes);
		json_decref(cause->remedies);
	}
	free(health_check->causes);
	return set_acknowledged_apart(health_check->status, list);
}

static char *first_line(const struct health *health, size_t nodes, size_t vms)
{
	static const char *const heads[] = { "OK", "WARNING", "CRITICAL", "UNKNOWN" };
	const json_t *first = json_array_get(health->causes, 0);
	const char *known = json_object_get(first, "acknowledged") ? "acknowledged: " : "";
	size_t n = json_array_size(health->causes);

	if (n == 0)
		return mem_printf("OK: %zu node%s up, %zu VM%s in the wanted state", nodes,
				  nodes == 1 ? "" : "s", vms, vms == 1 ? "" : "s");
	if (n == 1)
		return mem_printf("%s: %s%s", heads[health->level], known,
				  field_text(first, "text"));
	return mem_printf("%s: %s%s (and %zu more)", heads[health->level], known,
			  field_text(first, "text"), n - 1);
}

struct health_check *health_begin(const json_t *status, const json_t *nodes)
{
	static const struct {
		const char *kind;
		void (*judge)(struct health_check *health_check, const json_t *status);
	} parts[] = {
		{ "quorum", judge_quorum },   { "forced", judge_forced }, { "halt", judge_halt },
		{ "disarmed", judge_disarm }, { "corosync", judge_ring },
		{ "voters", judge_voters },   { "room", judge_room },
		{ "maintenance", judge_maintenance },
	};
	struct health_check *health_check = mem_new(struct health_check);
	const json_t *node;
	size_t i;

	*health_check = (struct health_check){ json_array(), json_array(), NULL, 0, status, nodes };
	for (i = 0; i < ARRAY_SIZE(parts); i++) {
		about(health_check, parts[i].kind, "");
		parts[i].judge(health_check, status);
	}
	judge_list(health_check, "site_problems", "site");
	judge_list(health_check, "stalled_disks", "vms-stalled");
	judge_list(health_check, "overdue_backups", "backup");
	judge_list(health_check, "channel_problems", "channel");
	judge_list(health_check, "uplink_problems", "uplink");
	judge_list(health_check, "switch_problems", "switch");
	judge_list(health_check, "network_problems", "network");
	judge_list(health_check, "hardware_problems", "hardware");
	judge_list(health_check, "clock_problems", "clock");
	judge_list_as(health_check, STATUS_CRITICAL, "lost_volumes", "volume-lost");
	judge_list(health_check, "file_problems", "file");
	judge_list(health_check, "rule_problems", "rule");
	judge_list(health_check, "tuning_problems", "tuning");
	judge_list(health_check, "unfinished_networks", "network-change");
	judge_list(health_check, "late_vms", "back");
	judge_list(health_check, "failed_rehearsals", "rehearsal");
	judge_list(health_check, "key_problems", "key");
	judge_list(health_check, "stuck", "stuck");
	about(health_check, "cluster-backup", "");
	judge_cluster_backup(health_check, status);
	json_array_foreach(nodes, i, node)
		judge_node(health_check, node);
	return health_check;
}

static size_t problems_found(const struct health_check *health_check)
{
	return json_array_size(health_check->critical) + json_array_size(health_check->warning);
}

bool health_add_vm(struct health_check *health_check, const json_t *vm)
{
	size_t before = problems_found(health_check);

	judge_vm(health_check, vm);
	return problems_found(health_check) > before;
}

void health_end(struct health_check *health_check, size_t vms_n, const json_t *volumes,
		struct health *ret)
{
	const json_t *item;
	size_t i;

	json_array_foreach(volumes, i, item)
		judge_volume(health_check, item);
	json_array_foreach(health_check->nodes, i, item)
		judge_device(health_check, health_check->status, item);
	ret->level = json_array_size(health_check->critical)  ? STATUS_CRITICAL
		     : json_array_size(health_check->warning) ? STATUS_WARNING
							      : STATUS_WELL;
	ret->problems = health_check->critical;
	json_array_extend(ret->problems, health_check->warning);
	json_decref(health_check->warning);
	ret->causes = take_causes(health_check);
	ret->line = first_line(ret, json_array_size(health_check->nodes), vms_n);
	json_decref(health_check->remedies);
	free(health_check);
}

void health_judge(const json_t *status, const json_t *nodes, const json_t *vms,
		  const json_t *volumes, struct health *ret)
{
	struct health_check *health_check = health_begin(status, nodes);
	const json_t *vm;
	size_t i;

	json_array_foreach(vms, i, vm)
		health_add_vm(health_check, vm);
	health_end(health_check, json_array_size(vms), volumes, ret);
}

void health_free(struct health *health)
{
	free(health->line);
	json_decref(health->problems);
	json_decref(health->causes);
	*health = (struct health){ 0 };
}

enum status_exit health_level_unacknowledged(const struct health *health)
{
	return json_object_get(json_array_get(health->causes, 0), "acknowledged") ? STATUS_WELL
										  : health->level;
}

bool health_stops_patching(const json_t *problem)
{
	static const char *const keys[] = { "halt", "disarmed", "forced", "corosync", "volume ",
					    "uplink ", "vms-down", "vms-hung", NULL };

	if (strncmp(field_text(problem, "key"), "node ", strlen("node ")) == 0)
		return !field_true(problem, "expected");
	return field_is(problem, "severity", "critical") ||
	       text_begins_with_any(field_text(problem, "key"), keys);
}
