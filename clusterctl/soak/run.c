/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/soak/run.h"

#include <errno.h>
#include <signal.h>
#include <sys/stat.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "clusterctl/cli/subprocess.h"
#include "clusterctl/report/show.h"
#include "clusterctl/soak/cleanup.h"
#include "clusterctl/soak/guest.h"
#include "clusterctl/soak/record.h"
#include "clusterctl/vm/clone/random_uuid.h"
#include "clusterctl/vm/lvm_disk.h"
#include "process/clock.h"
#include "validate/ports.h"

enum { REPORT_TRIES = 30, PORT_TRIES = 20, AGAIN_MS = 1000 };

/* ---- the guests ---- */

static json_int_t node_at(const struct soak *soak, size_t position)
{
	const json_t *nodes = soak->plan->nodes;

	return field_number(json_array_get(nodes, position % json_array_size(nodes)), "id");
}

static bool make_disk(struct soak *soak, const char *name, const char *path,
		      struct ctl_error *ret_error)
{
	const json_t *volume = soak->plan->volume;
	_cleanup_(freep) char *folder = mem_strndup(path, (size_t)(strrchr(path, '/') - path));
	bool is_device = volume_disk_is_for(volume);
	bool is_large = soak->guests[soak->guests_n].is_large;
	int r;

	if (is_device && !volume_disk_make(soak->ctl, field_text(volume, "name"), name,
					   SOAK_DISK_BYTES, ret_error))
		return false;
	/* QEMU's user passes through it, whatever our umask is. */
	if (!is_device && !soak->guests_n && (mkdir(folder, 0755) < 0 || chmod(folder, 0755) < 0))
		r = -errno;
	else
		r = soak_guest_write_disk(path, is_device, is_large,
					  soak_listener_key(soak->listener, soak->guests_n));
	return r == 0 ||
	       SOAK_REFUSE(ret_error, "failed", "cannot create %s: %s", path, strerror(-r));
}

/* It gives way to every other VM, and only the soak moves it. */
static bool start_guest(struct soak *soak, const struct soak_machine *machine,
			struct ctl_error *ret_error)
{
	const char *node = show_node(node_at(soak, soak->guests_n), soak->plan->nodes);
	_cleanup_(buf_free) struct buf xml = { 0 };
	json_auto_t *verdict = NULL;

	soak_guest_define(machine, &xml);
	return ctl_change(soak->ctl,
			  json_pack("{s:s,s:s,s:s,s:s,s:s,s:s}", "do", "vm-add", "xml",
				    buf_str(&xml), "wanted", "stopped", "priority", "low", "tags",
				    "soak-test", "notes",
				    "a test guest; clusterctl validate guests stop removes it"),
			  &verdict, ret_error) &&
	       soak_command(soak->ctl, "vm_set",
			    json_pack("{s:s,s:[{s:s,s:s},{s:s,s:s}]}", "name", machine->name,
				      "changes", "key", "balance", "value", "no", "key", "prefer",
				      "value", node), NULL, ret_error) &&
	       soak_command(soak->ctl, "vm_want",
			    json_pack("{s:s,s:s}", "name", machine->name, "wanted", "running"),
			    NULL, ret_error);
}

static bool add_guest(struct soak *soak, struct ctl_error *ret_error)
{
	const struct soak_plan *plan = soak->plan;
	struct soak_guest *guest = &soak->guests[soak->guests_n];
	uint8_t number = (uint8_t)(soak->guests_n + 1);
	_cleanup_(freep) char *name = mem_printf(SOAK_DISK, soak->uuid, number);
	_cleanup_(freep) char *path = mem_printf("%s/%s", field_text(plan->volume, "target"), name);
	struct soak_machine machine = { guest->name, guest->uuid, plan->iso, .kvm = plan->kvm };

	snprintf(guest->name, sizeof(guest->name), "%.*s-%u", (int)strcspn(name, "/"), name,
		 number);
	memcpy(guest->uuid, soak->uuid, SOAK_STEM_LEN);
	snprintf(guest->uuid + SOAK_STEM_LEN, sizeof(guest->uuid) - SOAK_STEM_LEN, "%02x", number);
	guest->writes = number <= soak_plan_reporters(plan);
	guest->is_large = plan->large_mib && number == soak_plan_reporters(plan);
	machine.large_mib = guest->is_large ? plan->large_mib : 0;
	if (guest->writes) {
		machine.disk = path;
		machine.is_device = volume_disk_is_for(plan->volume);
		machine.address = field_text(plan->self, "address");
	}
	if ((guest->writes && !make_disk(soak, name, path, ret_error)) ||
	    !start_guest(soak, &machine, ret_error))
		return false;
	guest->node = node_at(soak, soak->guests_n++);
	return true;
}

/* A soak that was just stopped keeps the port until its next report is refused. */
static int open_listener(struct soak *soak, const char *address, size_t writers)
{
	int r = soak_listener_open(address, writers, &soak->listener);

	for (unsigned try = 1; r == -EADDRINUSE && try < PORT_TRIES; try++) {
		clock_sleep(AGAIN_MS);
		r = soak_listener_open(address, writers, &soak->listener);
	}
	return r;
}

static bool add_guests(struct soak *soak, struct ctl_error *ret_error)
{
	const char *address = field_text(soak->plan->self, "address");
	size_t writers = soak_plan_reporters(soak->plan);
	int r = open_listener(soak, address, writers);

	if (r < 0)
		return SOAK_REFUSE(ret_error, "failed",
				   "cannot open TCP port %u on %s, which the guests report to: %s",
				   ports[PORT_SOAK].first, address,
				   strerror(-r));
	while (soak->guests_n < writers + !!soak->plan->iso && soak_goes_on(soak))
		if (!add_guest(soak, ret_error))
			return false;
	return true;
}

/* ---- the schedule ---- */

/* Each node sends a guest to the next one, then to the next but one, …: so each keeps one. */
static void move_in_turn(struct soak *soak, size_t turn)
{
	size_t n = json_array_size(soak->plan->nodes);

	if (n > 1)
		soak_move(soak, node_at(soak, turn), node_at(soak, turn + 1 + turn / n % (n - 1)));
}

/* More days would not change the verdict. */
static bool has_lost_data(struct soak *soak)
{
	SOAK_EACH(soak, guest)
		if (guest->heard.lost || guest->heard.ran_twice)
			return true;
	return false;
}

static void disturb_guests(struct soak *soak, uint64_t end_ms)
{
	const struct soak_plan *plan = soak->plan;
	uint64_t move_ms = 0, cut_ms = 0;
	size_t turn = 0, i;
	const json_t *cut;

	while (soak_goes_on(soak) && !has_lost_data(soak)) {
		bool is_first_round = turn < (size_t)soak_plan_pairs(plan);

		if (cut_ms && clock_ms() >= end_ms)
			break;
		if (!is_first_round && clock_ms() >= cut_ms) {
			json_array_foreach(plan->cuts, i, cut)
				soak_cut(soak, cut);
			cut_ms = clock_ms() + plan->cut_every_ms;
		} else if (is_first_round || clock_ms() >= move_ms) {
			move_ms = clock_ms() + plan->move_every_ms;
			move_in_turn(soak, turn++);
		}
	}
	json_array_foreach(plan->cuts, i, cut)
		if (!soak->is_over && !has_lost_data(soak) &&
		    !(soak->cut_nodes >> (field_number(cut, "id") - 1) & 1))
			soak_fault(soak, "%s was not tested: all its power cuts were skipped",
				   field_text(cut, "name"));
}

/* Waits until each guest has written so much more; the large one gets its own number. */
static bool await_writes(struct soak *soak, uint64_t more, uint64_t more_large)
{
	uint64_t goals[ARRAY_SIZE(soak->guests)] = { 0 };

	SOAK_EACH(soak, guest)
		goals[guest - soak->guests] = guest->heard.writes +
					      (guest->is_large ? more_large : more);
	SOAK_EACH(soak, guest)
		soak_await_guest(soak, guest, goals[guest - soak->guests]);
	return !soak->is_over;
}

static bool await_first_writes(struct soak *soak)
{
	ctl_say("Waiting for the guests: up to %d min to start, and the same again for their first "
		"write",
		SOAK_SILENCE_MS / 60000);
	if (soak->plan->kvm)
		ctl_say("If the nodes are VMs themselves and nothing is written, try --emulated");
	return soak_locate(soak) && await_writes(soak, 1, 1);
}

/* Returns the state in which it ends. */
static const char *exercise(struct soak *soak)
{
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	uint64_t end_ms = clock_ms() + soak->plan->for_ms;
	bool is_whole = false;

	if (!add_guests(soak, &error)) {
		soak_fault(soak, "%s", error.text);
	} else if (await_first_writes(soak)) {
		ctl_say("The guests are writing; clusterctl validate guests status shows the "
			"statistics");
		disturb_guests(soak, end_ms);
		/* They read back all that they wrote while they were disturbed. */
		is_whole = await_writes(soak, SOAK_BLOCKS, soak_large_steps(soak)) &&
			   soak_locate(soak);
	}
	for (unsigned try = 1; !soak_report(soak) && try < REPORT_TRIES; try++)
		clock_sleep(AGAIN_MS);
	return soak->faults ? "failed" : is_whole ? "passed" : "stopped";
}

/* ---- all of it ---- */

static json_t *make_order(const struct soak *soak)
{
	const struct soak_plan *plan = soak->plan;
	json_t *ids = json_array(), *cut;
	size_t i;

	json_array_foreach(plan->cuts, i, cut)
		json_array_append(ids, json_object_get(cut, "id"));
	return json_pack("{s:s,s:s,s:i,s:I,s:o,s:I}", "uuid", soak->uuid, "volume",
			 field_text(plan->volume, "name"), "guests",
			 (int)soak_plan_reporters(plan), "pairs", soak_plan_pairs(plan), "cut",
			 ids, "for_ms", (json_int_t)plan->for_ms);
}

/* The figures of days are shown even if the cluster has not taken them. */
static int conclude(struct soak *soak, json_t *order, const char *state)
{
	_cleanup_(ctl_error_free) struct ctl_error unread = { 0 };
	struct ctl_error error = { 0 };
	bool is_clean = soak_clean(soak->ctl, order, state, &error);
	json_auto_t *record = soak_record_read(soak->ctl, &unread);
	json_t *shown = field_is(record, "uuid", soak->uuid) ? record : order;
	int exit;

	if (shown == order || field_is(record, "state", "running") || soak->faults) {
		json_object_set_new(shown, "state", json_string(state));
		json_object_set_new(shown, "cleaned", json_boolean(is_clean));
		json_object_set_new(shown, "figures", soak_figures(soak));
	}
	exit = soak_record_show(soak->ctl, shown);
	return is_clean ? exit : ctl_fail(soak->ctl, &error);
}

int soak_run(struct ctl *ctl, const struct soak_plan *plan)
{
	json_auto_t *findings = json_array(), *order = NULL;
	struct soak soak = { .ctl = ctl, .plan = plan, .findings = findings };
	struct ctl_error error = { 0 };
	const char *state;
	int janitor, exit;

	if (!random_uuid(soak.uuid, &error))
		return ctl_fail(ctl, &error);
	order = make_order(&soak);
	signal(SIGPIPE, SIG_IGN);
	janitor = soak_janitor_start(ctl, order);
	if (janitor < 0)
		error = ctl_error_make(EXIT_FAILED, "failed",
				       "cannot start the cleanup process: %s", strerror(-janitor));
	if (janitor < 0 || !soak_record_step(ctl, soak.uuid, "begin", json_copy(order), &error)) {
		if (janitor >= 0 && error.exit != EXIT_UNKNOWN)
			soak_janitor_dismiss(janitor);
		return ctl_fail(ctl, &error);
	}
	subprocess_hold_signals();
	json_object_set_new(order, "begun_ms", json_integer((json_int_t)clock_wall_ms()));
	state = exercise(&soak);
	json_object_set_new(order, "at_ms", json_integer((json_int_t)clock_wall_ms()));
	soak_listener_close(steal_ptr(soak.listener));
	/* A second Ctrl-C leaves the rest to the janitor. */
	subprocess_let_signals();
	ctl_say("Removing the test guests");
	exit = conclude(&soak, order, state);
	soak_janitor_dismiss(janitor);
	free(soak.pauses_ms);
	return exit;
}
