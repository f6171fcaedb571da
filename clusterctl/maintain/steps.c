/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The steps of a turn. Each can be repeated. */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "clusterctl/maintain/flaws.h"
#include "clusterctl/maintain/stranded.h"
#include "clusterctl/maintain/turn.h"
#include "process/clock.h"

enum { OF_NODE = 1, OF_GUESTS = 2 };
/* A validation asks fence devices, which do not like to be asked all the time. */
enum { PAUSES_MAX = 60 };

/* Takes the request over. NULL: there is no answer now. */
static json_t *ask_quietly(struct turn *turn, json_t *request, bool is_list)
{
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	json_t *answer = NULL;

	(is_list ? ctl_ask_list : ctl_ask_object)(turn->ctl, request, &answer, &error);
	return answer;
}

static bool moves_live(const json_t *vm)
{
	return field_is(vm, "state", "running") && field_is(vm, "drain", "live");
}

/* Returns the uuids of the VMs that are to come back; NULL without an answer. */
static json_t *find_own_vms(struct turn *turn)
{
	json_auto_t *vms = ask_quietly(turn, json_pack("{s:s,s:s}", "do", "vms", "node",
						       turn_name(turn)), true);
	json_t *uuids = vms ? json_array() : NULL, *vm;
	size_t i;

	json_array_foreach(vms, i, vm)
		if (field_is(vm, "owner_name", turn_name(turn)) && moves_live(vm))
			json_array_append(uuids, json_object_get(vm, "uuid"));
	return uuids;
}

/* The file has the node's flaws from before its turn, and the keys "vms" and "cpu". */
static char *known_flaws_path(const struct turn *turn)
{
	return mem_printf("%s/maintain.json", turn->conf.state_dir);
}

static json_t *find_own_flaws(struct turn *turn, unsigned parts)
{
	json_t *flaws = json_object();

	if (parts & OF_NODE)
		flaws_of_node(turn->ctl, turn_name(turn), flaws);
	if (parts & OF_GUESTS)
		flaws_of_guests(turn->ctl, turn_name(turn), turn->conf.libvirt_uri, flaws);
	return flaws;
}

static bool keep_known_flaws(struct turn *turn)
{
	json_auto_t *flaws = find_own_flaws(turn, OF_NODE | OF_GUESTS);
	_cleanup_(freep) char *path = known_flaws_path(turn);
	bool is_kept;
	int fd;

	if (json_object_get(flaws, FLAW_UNKNOWN))
		return turn_fail(turn, "%s", field_text(flaws, FLAW_UNKNOWN));
	if (json_object_set_new(flaws, "vms", find_own_vms(turn)) < 0)
		return turn_fail(turn, "cannot get the list of the node's VMs from clusterd");
	if (json_object_set_new(flaws, "cpu", stranded_note(turn)) < 0)
		return false;
	fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	is_kept = (fd >= 0 && json_dumpfd(flaws, fd, JSON_INDENT(1)) == 0 && fsync(fd) == 0) ||
		  turn_fail(turn, "%s cannot be written: %s", path, strerror(errno));
	if (fd >= 0)
		close(fd);
	return is_kept;
}

/* Without the file no flaw is excused, which is the safe side. */
static bool is_well(struct turn *turn, unsigned parts)
{
	_cleanup_(freep) char *path = known_flaws_path(turn);
	json_auto_t *known = json_load_file(path, 0, NULL), *flaws = find_own_flaws(turn, parts);
	const char *key;
	json_t *text;

	flaws_of_cluster(turn->ctl, flaws);
	/* A VM that the reboot has shut down may be waiting for this very node. */
	if (parts & OF_NODE)
		json_object_del(flaws, "problem vms-down");
	json_object_foreach(flaws, key, text)
		if (!json_object_get(known, key))
			return turn_fail(turn, "%s", json_string_value(text));
	return true;
}

static bool gets_well(struct turn *turn, unsigned parts)
{
	uint64_t settle_ms = (uint64_t)field_number(turn->record, "settle_s") * 1000;
	uint64_t since_ms = clock_ms();

	for (unsigned pauses = 2; !is_well(turn, parts); pauses += pauses < PAUSES_MAX ? 2 : 0) {
		/* The links to another node that reboots are down for a good reason. */
		if (field_number(turn->record, "away"))
			since_ms = clock_ms();
		if (clock_ms() >= since_ms + settle_ms)
			return false;
		ctl_say("waits: %s", buf_str(&turn->why));
		for (unsigned i = 0; i < pauses; i++)
			if (!turn_goes_on(turn))
				return false;
	}
	return true;
}

/* Waits for the command's operation. Takes the fields over. */
static bool carry_out(struct turn *turn, const char *body, json_t *fields)
{
	json_auto_t *verdict = turn_command(turn, body, fields);

	while (field_number(verdict, "op") && turn_goes_on(turn)) {
		json_auto_t *operation = ask_quietly(turn, json_pack("{s:s,s:I}", "do", "operation",
			"operation", field_number(verdict, "op")), false);

		if (operation && !field_is(operation, "outcome", "running"))
			return field_is(operation, "outcome", "done") ||
			       turn_fail(turn, "%s", field_text(operation, "text"));
	}
	return verdict && !field_number(verdict, "op");
}

static bool drain_node(struct turn *turn)
{
	return carry_out(turn, "node_drain", json_pack("{s:s,s:b}", "name", turn_name(turn),
						       "shutdown", turn_powers_off(turn)));
}

/* The failback passes over a VM that the patched node cannot take: the sign of a bad patch. */
static bool fetch_vm(struct turn *turn, const char *uuid)
{
	do {
		_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
		json_auto_t *vm = NULL;

		if (!ctl_ask_object(turn->ctl, json_pack("{s:s,s:s}", "do", "vm", "name", uuid),
				    &vm, &error) && strcmp(error.code, "no-such") == 0)
			return true;
		if (!field_true(vm, "current") || field_number(vm, "op"))
			continue;
		return field_is(vm, "owner_name", turn_name(turn)) || !moves_live(vm) ||
		       carry_out(turn, "vm_move", json_pack("{s:s,s:I}", "name",
				 field_text(vm, "name"), "to", field_number(turn->record, "node")));
	} while (turn_goes_on(turn));
	return false;
}

static bool take_vms_back(struct turn *turn)
{
	_cleanup_(freep) char *path = known_flaws_path(turn);
	json_auto_t *known = json_load_file(path, 0, NULL);
	json_t *uuid;
	size_t i;

	if (!carry_out(turn, "node_resume",
		       json_pack("{s:s,s:b}", "name", turn_name(turn), "failback", true)))
		return false;
	json_array_foreach(json_object_get(known, "vms"), i, uuid)
		if (json_is_string(uuid) && !fetch_vm(turn, json_string_value(uuid)))
			return false;
	return true;
}

static const char *step_prepare(struct turn *turn)
{
	return gets_well(turn, 0) && keep_known_flaws(turn) && turn_goes_on(turn) &&
	       turn_run_command(turn, "before") ? "draining" : NULL;
}

static const char *step_drain(struct turn *turn)
{
	return (field_true(turn->record, "witness") || drain_node(turn)) && gets_well(turn, 0)
		       ? "patching" : NULL;
}

static const char *step_patch(struct turn *turn)
{
	if (!turn_patch(turn))
		return NULL;
	return turn_needs_reboot(turn) ? "rebooting" : "checking";
}

static const char *step_reboot(struct turn *turn)
{
	return turn_reboot(turn) ? "checking" : NULL;
}

static bool strands_no_guest(struct turn *turn)
{
	_cleanup_(freep) char *path = known_flaws_path(turn);
	json_auto_t *known = json_load_file(path, 0, NULL);

	return stranded_is_none(turn, json_object_get(known, "cpu"), json_object_get(known, "vms"));
}

static const char *step_check(struct turn *turn)
{
	return gets_well(turn, OF_NODE) && strands_no_guest(turn) ? "returning" : NULL;
}

static const char *step_return(struct turn *turn)
{
	bool stays = field_true(turn->record, "witness") || field_true(turn->record, "was_drained");
	bool are_back = stays || take_vms_back(turn);

	/* Without a reboot, the node may have reported what it has lost only after the check. */
	return strands_no_guest(turn) && are_back && gets_well(turn, OF_GUESTS) &&
	       turn_goes_on(turn) && turn_run_command(turn, "after") ? "done" : NULL;
}

/* Nothing is checked, because a fault of the cluster may be the very reason for the shutdown. */
static const char *step_of_shutdown(struct turn *turn)
{
	if (field_is(turn->record, "step", "preparing"))
		return "draining";
	if (field_is(turn->record, "step", "draining"))
		return field_true(turn->record, "witness") || drain_node(turn) ? "rebooting" : NULL;
	return turn_reboot(turn) ? "done" : NULL;
}

const char *turn_do_step(struct turn *turn)
{
	static const struct {
		const char *word;
		const char *(*run)(struct turn *turn);
	} steps[] = {
		{ "preparing", step_prepare }, { "draining", step_drain },
		{ "patching", step_patch },    { "rebooting", step_reboot },
		{ "checking", step_check },    { "returning", step_return },
	};

	if (turn_powers_off(turn))
		return step_of_shutdown(turn);
	for (size_t i = 0; i < ARRAY_SIZE(steps); i++)
		if (field_is(turn->record, "step", steps[i].word))
			return steps[i].run(turn);
	turn_fail(turn, "this version of clusterctl does not support that maintenance step");
	return NULL;
}
