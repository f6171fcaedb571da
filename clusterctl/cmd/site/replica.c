/* SPDX-License-Identifier: GPL-2.0-or-later */
/* replica sync, pause, resume, remove, stay and protect. */
#include "clusterctl/site/replica.h"

#include "api/json_field.h"
#include "backup/file.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/change.h"
#include "clusterctl/report/snapshot_steps.h"
#include "clusterctl/site/copies.h"
#include "clusterctl/site/copy_volume.h"
#include "clusterctl/site/lock.h"
#include "clusterctl/site/note.h"
#include "clusterctl/site/peer_call.h"
#include "clusterctl/site/takeover.h"
#include "file/file.h"

static int ask_of_call(struct ctl *ctl, const struct cli_call *call, const char *what,
		       const char *done)
{
	const struct change change = { .name = cli_word(call, 0), .done = done };
	_cleanup_(json_decrefp) json_t *vm = NULL;
	struct ctl_error error = { 0 };
	json_t *fields;

	if (!replica_ask_vm(ctl, change.name, &vm, &error))
		return ctl_fail(ctl, &error);
	fields = replica_ask(change.name, what);
	if (cli_has(call, "to"))
		json_object_set_new(fields, "peer", json_string(cli_value(call, "to")));
	if (cli_has(call, "force"))
		json_object_set_new(fields, "force", json_true());
	return change_command(ctl, "replica_ask", fields, &change);
}

int cmd_replica_pause(struct ctl *ctl, const struct cli_call *call)
{
	return ask_of_call(ctl, call, "pause", "replication of %s is paused");
}

int cmd_replica_resume(struct ctl *ctl, const struct cli_call *call)
{
	return ask_of_call(ctl, call, "resume", "replication of %s has resumed");
}

int cmd_replica_protect(struct ctl *ctl, const struct cli_call *call)
{
	return ask_of_call(ctl, call, "protect",
			   "%s belongs to this site. If it is also running at the other site, stop "
			   "it there so that restore points can be sent. Do not run replica "
			   "protect there");
}

/* ---- replica sync ---- */

int cmd_replica_sync(struct ctl *ctl, const struct cli_call *call)
{
	const struct change change = { .name = cli_word(call, 0), .done = "a restore point of %s "
		"is being created" };
	_cleanup_(json_decrefp) json_t *vm = NULL;
	const char *peer = cli_value(call, "to");
	char size[TEXT_QUANTITY_SIZE];
	struct ctl_error error = { 0 };
	json_t *replica, *verdict = NULL;
	size_t i;

	if (!replica_ask_vm(ctl, change.name, &vm, &error) ||
	    !replica_can_sync(vm, peer, &error) ||
	    (cli_has(call, "plan") && !snapshot_steps_point_may_fit(vm, &error)))
		return ctl_fail(ctl, &error);
	if (cli_has(call, "plan") || !ctl->wait)
		return replica_begin_point(ctl, change.name, &verdict, &error)
			       ? change_finish(ctl, verdict, &change)
			       : ctl_fail(ctl, &error);
	if (!replica_sync(ctl, &vm, peer, &error))
		return ctl_fail(ctl, &error);
	json_array_foreach(replicas_of(vm), i, replica) {
		const json_t *sent = json_object_get(replica, "sent");

		if (!field_true(replica, "paused") && (!peer || field_is(replica, "peer", peer)))
			ctl_say("%s has received restore point %s of %s; %s transferred",
				field_text(replica, "peer"),
				replica_point_name(field_text(sent, "point")), change.name,
				text_format_bytes(size,
						  (uint64_t)field_number(sent, "stored_bytes")));
	}
	return ctl->json ? ctl_print_json(json_pack("{s:s,s:O}", "vm", field_text(vm, "name"),
						    "replicas", replicas_of(vm)))
			 : EXIT_OK;
}

/* ---- replica remove ---- */

static bool drop_copy(const struct site *site, const struct copy *copy, struct ctl_error *ret_error)
{
	_cleanup_(json_decrefp) json_t *volumes = copy_volumes(site);
	_cleanup_(closep) int takeover = -1, standby = -1;
	int r;

	if (!site_lock_try(copy->path, SITE_LOCK_TAKEOVER, &takeover, ret_error) ||
	    !site_lock_await(site->ctl, copy->path, SITE_LOCK_STANDBY, &standby, ret_error) ||
	    !copy_volumes_clear(volumes, NULL, copy->uuid, ret_error))
		return false;
	r = note_remove(copy->path, BACKUP_REPLICA_FILE);
	return r == 0 || site_refuse(ret_error, "invalid", "%s: %s", copy->path, strerror(-r));
}

int cmd_replica_remove(struct ctl *ctl, const struct cli_call *call)
{
	_cleanup_(site_close) struct site site = { 0 };
	_cleanup_(copies_free) struct copies copies = { 0 };
	const char *name = cli_word(call, 0);
	bool is_plan = cli_has(call, "plan");
	struct ctl_error error = { 0 };
	const struct copy *copy = NULL;
	const json_t *word;

	if (!site_open(&site, ctl, &error))
		return ctl_fail(ctl, &error);
	word = site_find(site.vms, "name", name) ?: site_find(site.vms, "uuid", name);
	if (!word || (field_is(word, "there", "away") && !cli_has(call, "to") &&
		      !cli_has(call, "force")))
		copy = copies_find(&site, name, &copies, &error);
	if (!copy && word && (!error.text || error.exit == EXIT_NO_SUCH)) {
		ctl_error_free(&error);
		return ask_of_call(ctl, call, "remove",
				   "the replica of %s was removed; its restore points are kept at "
				   "both sites. If the peer is a cluster, it also keeps the "
				   "standby disks until you run clusterctl replica remove there");
	}
	if (!copy || (!is_plan && !drop_copy(&site, copy, &error)))
		return ctl_fail(ctl, &error);
	ctl_say("The standby disks of %s %s removed; they are created again if %s keeps sending "
		"restore points.",
		copy->name, is_plan ? "would be" : "are", copy_sender(copy));
	ctl_say("Its restore points are kept: to delete them, run clusterctl vm backup remove %s "
		"--all", copy->name);
	return ctl->json ? ctl_print_json(json_pack("{s:s,s:s}", "vm", copy->name, "uuid",
						    copy->uuid))
			 : EXIT_OK;
}

/* ---- replica stay ---- */

/* The record may be older than what the other site has done with a point that it was handed. */
static bool peer_lets_it_stay(struct site *site, const json_t *vm, struct ctl_error *ret_error)
{
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	const json_t *replica = replica_to_cluster(vm, &error);
	const json_t *peer = site_find(site->peers, "name", field_text(replica, "peer"));
	_cleanup_(json_decrefp) json_t *answer = NULL;
	const char *name = field_text(vm, "name");

	if (!peer)
		return true;
	if (!peer_call(site->ctl, peer, json_pack("{s:s,s:s,s:s}", "ask", "check", "for", "stay",
						  "uuid", field_text(vm, "uuid")), &answer, &error))
		return site_refuse(ret_error, "wrong-state",
				   "%s may be running at the other site, which could not be "
				   "checked (%s): add --force if you are sure that the VM is not "
				   "running there",
				   name, error.text);
	return !field_true(answer, "claimed") ||
	       site_refuse(ret_error, "wrong-state",
			   "%s has taken over %s, or is about to start it: run clusterctl replica "
			   "switch %s there to bring it back, or use --force to keep the old VM "
			   "here as well",
			   field_text(peer, "name"), name, name);
}

int cmd_replica_stay(struct ctl *ctl, const struct cli_call *call)
{
	_cleanup_(site_close) struct site site = { 0 };
	_cleanup_(json_decrefp) json_t *vm = NULL;
	struct ctl_error error = { 0 };

	if (!site_ask_vm(ctl, cli_word(call, 0), &vm, &error))
		return ctl_fail(ctl, &error);
	if (replica_side_is(vm, "away") &&
	    (!site_open(&site, ctl, &error) || !takeover_has_spared(&site, vm, &error) ||
	     (!cli_has(call, "force") && !peer_lets_it_stay(&site, vm, &error))))
		return ctl_fail(ctl, &error);
	return ask_of_call(ctl, call, "stay",
			   "%s belongs to this site; if it is off, start it with clusterctl vm "
			   "start");
}
