/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/cmd/cluster_rekey.h"

#include <stdio.h>
#include <string.h>

#include "api/json_field.h"
#include "base/buf.h"
#include "base/mem.h"
#include "clusterctl/client/confirm.h"
#include "clusterctl/cmd/site/peer.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/change.h"
#include "clusterctl/report/show.h"
#include "join/pki.h"
#include "process/clock.h"

enum { LOOK_MS = 250 };

/* ---------------------------------------------------------------- what a person must do */

#define ADD(steps, ...) json_array_append_new(steps, json_sprintf(__VA_ARGS__))

static void add_peers(struct ctl *ctl, const json_t *peers, json_t *steps)
{
	_cleanup_(ctl_error_free) struct ctl_error ignored = { 0 };
	json_auto_t *own = json_array_size(peers) ? peer_introduction(ctl, NULL, &ignored) : NULL;
	const json_t *peer;
	size_t i;

	json_array_foreach(peers, i, peer) {
		const char *name = field_text(peer, "name"), *cluster = field_text(own, "name");

		if (!own)
			ADD(steps, "Give %s the new token: run clusterctl cluster rekey --status "
			    "as root to see how.", name);
		else if (field_true(peer, "vault"))
			ADD(steps, "Until you run this on %s, it accepts the old keys instead of "
			    "the new ones (use the name that it has for this cluster): "
			    "clusterd-vault setup --forget %s --accept %s=%s && systemctl restart "
			    "clusterd-vault", name, cluster, cluster, field_text(own, "token"));
		else
			ADD(steps, "Until you run this at %s, it accepts the old keys instead of "
			    "the new ones (use the name that it has for this cluster): %s "
			    "--new-token", name, field_text(own, "command"));
	}
}

static bool add_passwords(struct ctl *ctl, json_t *steps, struct ctl_error *ret_error)
{
	static const struct {
		const char *verb, *part, *what;
	} kinds[] = {
		{ "fences", NULL, "Change the password of these fence devices, and enter it with "
				  "clusterctl fence set NAME --ask-secret" },
		{ "volumes", "iscsi", "Change the CHAP password of these volumes on the array, and "
				      "enter it with clusterctl volume set NAME --ask-secret" },
		{ "channels", NULL, "Replace the secret of these notification channels" },
		{ "keys", NULL, "After a break-in, remove or replace these API keys" },
	};

	for (size_t k = 0; k < ARRAY_SIZE(kinds); k++) {
		_cleanup_(buf_free) struct buf names = { 0 };
		json_auto_t *all = NULL;
		const json_t *one;
		size_t i;

		if (!ctl_ask_list(ctl, ctl_request(kinds[k].verb), &all, ret_error))
			return false;
		json_array_foreach(all, i, one)
			if (strcmp(kinds[k].verb, "keys") == 0 ||
			    field_true(kinds[k].part ? json_object_get(one, kinds[k].part) : one,
				       "has_secret"))
				buf_printf(&names, "%s%s", names.len ? ", " : "",
					   field_text(one, "name"));
		if (names.len)
			ADD(steps, "%s: %s.", kinds[k].what, buf_str(&names));
	}
	return true;
}

static void add_other_keys(const json_t *view, const json_t *status, json_t *steps)
{
	const json_t *record = json_object_get(view, "rekey"), *one;
	const json_t *backup = json_object_get(status, "cluster_backup");
	const json_t *keys = json_object_get(view, "backup_keys");
	size_t i;

	json_array_foreach(json_object_get(record, "members"), i, one)
		if (field_true(one, "left_out") && *field_text(one, "offer"))
			ADD(steps, "%s dropped out midway, and may have the new keys: to lock it "
			    "out, run clusterctl cluster rekey again.", field_text(one, "name"));
	if (!field_true(backup, "enabled") && *field_text(backup, "warning"))
		ADD(steps, "The cluster makes no backups of its records and keys until you run "
		    "clusterctl cluster backup enable. If others may know the passphrase, choose "
		    "a new one.");
	if (field_true(keys, "encrypts") && field_true(keys, "exposed"))
		ADD(steps, "The old keys can decrypt new VM backups until you run clusterctl vm "
		    "backup encrypt. If others may know the passphrase, choose a new one.");
	for (int kind = 0; kind < PKI_KINDS; kind++)
		if (!(field_number(record, "own_cas") & 1 << kind))
			ADD(steps, "The cluster has no CA of its own for %s: if you use "
			    "certificates, replace them and their CA yourself.", pkis[kind].name);
	json_array_foreach(json_object_get(status, "expiries"), i, one)
		if (field_is(one, "name", PKI_GATE_NAME))
			ADD(steps, "Replace the key and the certificate of the HTTPS service.");
}

static bool say_steps_left(struct ctl *ctl, const json_t *view, json_t **ret,
			   struct ctl_error *ret_error)
{
	json_auto_t *steps = json_array(), *status = NULL, *peers = NULL;

	if (!ctl_ask_object(ctl, ctl_request("status"), &status, ret_error) ||
	    !ctl_ask_list(ctl, ctl_request("peers"), &peers, ret_error))
		return false;
	add_peers(ctl, peers, steps);
	add_other_keys(view, status, steps);
	if (!add_passwords(ctl, steps, ret_error))
		return false;
	ADD(steps, "If you keep a copy of secret.key for the files of cluster backup FILE, save "
	    "the new one as well.");
	ADD(steps, "Take removed servers off your NFS exports and arrays, and change any SSH keys, "
	    "display passwords and libvirt secrets that they had.");
	ctl_say("The keys were replaced. These steps are yours, unless you have done them since:");
	for (size_t i = 0; i < json_array_size(steps); i++)
		ctl_say("- %s", json_string_value(json_array_get(steps, i)));
	*ret = json_incref(steps);
	return true;
}

/* ---------------------------------------------------------------- following it */

static const char *progress_of(const json_t *view)
{
	static const char *const words[][2] = {
		{ "offer", "checking the nodes" },
		{ "deal", "creating the new keys" },
		{ "trust", "distributing the new keys" },
		{ "use", "switching to the new certificates and secret key" },
		{ "reseal", "encrypting the stored secrets with the new key" },
		{ "ring", "switching Corosync to its new key" },
		{ "drop", "withdrawing the old keys" },
	};

	if (!field_true(view, "current"))
		return "waiting for quorum";
	for (size_t i = 0; !*field_text(view, "problem") && i < ARRAY_SIZE(words); i++)
		if (field_is(json_object_get(view, "rekey"), "step", words[i][0]))
			return words[i][1];
	return field_text(view, "problem");
}

static bool conclude(struct ctl *ctl, const json_t *view, json_t **ret_steps,
		     struct ctl_error *ret_error)
{
	const json_t *record = json_object_get(view, "rekey");

	if (field_is(record, "step", "done"))
		return say_steps_left(ctl, view, ret_steps, ret_error);
	*ret_error = ctl_error_make(EXIT_FAILED, "not-ready", "%s", field_text(record, "text"));
	return false;
}

static bool follow(struct ctl *ctl, json_t **ret_steps, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *said = NULL;

	for (; !ctl->end_ms || clock_until(ctl->end_ms); clock_sleep(LOOK_MS)) {
		json_auto_t *view = NULL;

		if (!ctl_ask_object(ctl, ctl_request("rekey"), &view, ret_error)) {
			ctl_say("%s", ret_error->text);
			ctl_error_free(ret_error);
			break;
		}
		if (field_true(view, "current") && !field_true(view, "running"))
			return conclude(ctl, view, ret_steps, ret_error);
		if (said && strcmp(said, progress_of(view)) == 0)
			continue;
		free(said);
		said = mem_strdup(progress_of(view));
		ctl_say("%s", said);
	}
	*ret_error = ctl_error_make(EXIT_UNKNOWN, "unknown-outcome",
				    "the cluster continues to replace its keys: see clusterctl "
				    "cluster rekey --status");
	return false;
}

static bool begin(struct ctl *ctl, bool is_plan, struct ctl_error *ret_error)
{
	json_auto_t *verdict = NULL;

	return ctl_change(ctl, json_pack("{s:s,s:{s:{}},s:o*}", "do", "command", "command",
					 "rekey_begin", "plan", is_plan ? json_true() : NULL),
			  &verdict, ret_error);
}

bool rekey_run(struct ctl *ctl, json_t **ret_steps, struct ctl_error *ret_error)
{
	json_auto_t *view = NULL;

	return ctl_ask_object(ctl, ctl_request("rekey"), &view, ret_error) &&
	       (field_true(view, "running") || begin(ctl, false, ret_error)) &&
	       follow(ctl, ret_steps, ret_error);
}

/* ---------------------------------------------------------------- the command */

static int answer(struct ctl *ctl, const char *state, const char *text, json_t *steps)
{
	if (!ctl->json && *text)
		ctl_say("%s", text);
	return ctl->json ? ctl_print_json(json_pack("{s:s,s:s,s:o}", "state", state, "text", text,
						    "steps", json_incref(steps) ?: json_array()))
			 : EXIT_OK;
}

static int show_status(struct ctl *ctl, const json_t *view)
{
	const json_t *record = json_object_get(view, "rekey");
	struct ctl_error error = { 0 };
	char time[SHOW_TIME_SIZE];
	json_auto_t *steps = NULL;

	if (!record)
		return answer(ctl, "none", "No replacement of the keys is on record.", NULL);
	ctl_say("The last rekey was requested at %s by %s.",
		show_time(time, field_number(record, "begun_ms")), field_text(record, "who"));
	if (field_true(view, "running"))
		return answer(ctl, "running", progress_of(view), NULL);
	if (!conclude(ctl, view, &steps, &error))
		return ctl_fail(ctl, &error);
	return answer(ctl, "done", "", steps);
}

static bool explain(struct ctl *ctl, struct ctl_error *ret_error)
{
	json_auto_t *nodes = NULL;
	const json_t *node;
	size_t i;

	if (!begin(ctl, true, ret_error) ||
	    !ctl_ask_list(ctl, ctl_request("nodes"), &nodes, ret_error))
		return false;
	ctl_say("This replaces the cluster's CAs, the nodes' certificates, Corosync's key and the "
		"key of the stored secrets. VMs keep running. Afterwards, you must give any second "
		"sites and vaults a new token, and enable the cluster backup again.");
	ctl_say("Disconnect any server that you do not trust first: the old keys give access to "
		"the nodes, and thus to the new keys, until this has finished.");
	json_array_foreach(nodes, i, node)
		if (!field_is(node, "state", "up"))
			ctl_say("%s will be locked out.", field_text(node, "name"));
	/* The daemon closes a connection that is idle for long. */
	ctl_disconnect(ctl);
	return true;
}

int cmd_cluster_rekey(struct ctl *ctl, const struct cli_call *call)
{
	json_auto_t *view = NULL, *steps = NULL;
	struct ctl_error error = { 0 };
	bool is_new;

	if (!ctl_ask_object(ctl, ctl_request("rekey"), &view, &error))
		return ctl_fail(ctl, &error);
	is_new = !field_true(view, "running");
	if (cli_has(call, "status") || (!is_new && cli_has(call, "plan")))
		return show_status(ctl, view);
	if (is_new && !explain(ctl, &error))
		return ctl_fail(ctl, &error);
	if (cli_has(call, "plan"))
		return answer(ctl, "planned", "", NULL);
	if (is_new && !cli_has(call, "yes") &&
	    !(confirm_can_ask("--yes") && confirm_ask("Replace the keys?", NULL)))
		return EXIT_FAILED;
	if ((is_new && !begin(ctl, false, &error)) || (ctl->wait && !follow(ctl, &steps, &error)))
		return ctl_fail(ctl, &error);
	if (ctl->wait)
		return answer(ctl, "done", "", steps);
	return answer(ctl, "running", "The keys are being replaced: see clusterctl cluster rekey "
		      "--status", NULL);
}
