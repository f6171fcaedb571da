/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clusterd takes over a hand-written corosync.conf, in the form that Corosync runs with. */
#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterctl/cli/subprocess.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/change.h"
#include "conf/conf.h"

enum { TELL_MS = 5000 };

/* running: the output of clusterd-agent-ring --json. False: clusterd would write something else. */
static bool take_ring(const json_t *running, const char *cluster, json_t **ret_begin,
		      struct ctl_error *ret_error)
{
	json_t *ring = json_object_get(running, "ring");

	if (!json_is_object(ring)) {
		*ret_error = ctl_error_make(EXIT_FAILED, "failed",
					    "cannot read the running configuration from Corosync");
		return false;
	}
	if (!field_is(running, "cluster", cluster) || field_true(running, "foreign")) {
		*ret_error = ctl_error_make(
			EXIT_FAILED, "wrong-state",
			"the corosync.conf that clusterd would write differs from the active one; "
			"first set these values in the totem section of corosync.conf on all "
			"nodes: cluster_name: %s, transport: knet, crypto_cipher: aes256, "
			"crypto_hash: sha256", cluster);
		return false;
	}
	*ret_begin = json_incref(ring);
	return true;
}

static bool ask_corosync(const char *cluster, json_t **ret_begin, struct ctl_error *ret_error)
{
	_cleanup_(subprocess_free) struct subprocess tool = { .limits.time_ms = TELL_MS };
	_cleanup_(conf_free) struct conf conf = { 0 };
	char why[CONF_WHY_SIZE];
	json_t *running;
	bool ok;
	int r;

	conf_of_node(&conf, why);
	argv_addf(&tool.words, "%s/clusterd-agent-ring", conf.agent_dir);
	argv_add(&tool.words, "--json");
	r = subprocess_run(&tool);
	if (r < 0) {
		_cleanup_(freep) char *said = subprocess_why(&tool, r);

		*ret_error = ctl_error_make(EXIT_FAILED, "failed", "%s", said);
		return false;
	}
	running = json_loads(buf_str(&tool.out), 0, NULL);
	ok = take_ring(running, cluster, ret_begin, ret_error);
	json_decref(running);
	return ok;
}

int cmd_cluster_ring(struct ctl *ctl, const struct cli_call *call)
{
	struct change change = {
		.name = "",
		.done = "clusterd now manages corosync.conf on all nodes; clusterctl status shows "
			"what is still pending",
	};
	json_t *status = NULL, *begin = NULL;
	struct ctl_error error = { 0 };
	bool ok;

	(void)call;
	if (!ctl_ask_object(ctl, ctl_request("status"), &status, &error))
		return ctl_fail(ctl, &error);
	ok = ask_corosync(field_text(json_object_get(status, "cluster"), "name"), &begin, &error);
	json_decref(status);
	return ok ? change_command(ctl, "ring_begin", begin, &change) : ctl_fail(ctl, &error);
}
