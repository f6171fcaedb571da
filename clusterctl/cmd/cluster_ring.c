/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clusterd takes over a hand-written corosync.conf, in the form that Corosync runs with. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterctl/cli/subprocess.h"
#include "clusterctl/client/json_field.h"
#include "clusterctl/commands/commands.h"
#include "clusterctl/report/change.h"
#include "conf/conf.h"

enum { TELL_MS = 5000, WORD_SIZE = 100 };

/* "1 n1 10.0.0.1 -": an id, a name, and an address for each of two links. */
static void ring_parse_node(const char *line, json_t *nodes)
{
	char name[WORD_SIZE], links[2][WORD_SIZE];
	json_t *addresses;
	unsigned id;

	if (sscanf(line, "%u %99s %99s %99s", &id, name, links[0], links[1]) != 4)
		return;
	addresses = json_array();
	for (size_t i = 0; i < ARRAY_SIZE(links); i++)
		if (strcmp(links[i], "-") != 0)
			json_array_append_new(addresses, json_string(links[i]));
	json_array_append_new(nodes, json_pack("{s:i,s:o}", "id", (int)id, "links", addresses));
}

/* Parses the output of clusterd-agent-ring --tell. False: clusterd would write something else. */
static bool take_ring(const char *said, const char *cluster, json_t **ret_begin,
		      struct ctl_error *ret_error)
{
	_cleanup_(freep) char *wanted =
		mem_printf("cluster %s, encrypted as by clusterd\n", cluster);
	const char *last = strstr(said, "\ncluster ");
	unsigned token, coefficient;
	json_t *nodes;

	if (!last || sscanf(said, "token %u ms, coefficient %u ms", &token, &coefficient) != 2) {
		*ret_error = ctl_error_make(EXIT_FAILED, "failed",
					    "Corosync does not say what it works with");
		return false;
	}
	if (strcmp(last + 1, wanted) != 0) {
		*ret_error = ctl_error_make(
			EXIT_FAILED, "wrong-state",
			"clusterd would write another corosync.conf than the one that is in force; "
			"first have this in its section totem, on all nodes: cluster_name: %s, "
			"transport: knet, crypto_cipher: aes256, crypto_hash: sha256", cluster);
		return false;
	}
	nodes = json_array();
	for (const char *line = strchr(said, '\n'); line && line < last;
	     line = strchr(line + 1, '\n'))
		ring_parse_node(line + 1, nodes);
	*ret_begin = json_pack("{s:i,s:i,s:o}", "token_ms", (int)token, "coefficient_ms",
			       (int)coefficient, "nodes", nodes);
	return true;
}

static bool ask_corosync(const char *cluster, json_t **ret_begin, struct ctl_error *ret_error)
{
	_cleanup_(subprocess_free) struct subprocess tool = { .limits.time_ms = TELL_MS };
	_cleanup_(conf_free) struct conf conf = { 0 };
	char why[CONF_WHY_SIZE];
	int r;

	conf_of_node(&conf, why);
	argv_addf(&tool.words, "%s/clusterd-agent-ring", conf.agent_dir);
	argv_add(&tool.words, "--tell");
	r = subprocess_run(&tool);
	if (r < 0) {
		_cleanup_(freep) char *said = subprocess_why(&tool, r);

		*ret_error = ctl_error_make(EXIT_FAILED, "failed", "%s", said);
		return false;
	}
	return take_ring(buf_str(&tool.out), cluster, ret_begin, ret_error);
}

int cmd_cluster_ring(struct ctl *ctl, const struct cli_call *call)
{
	struct change change = {
		.name = "",
		.done = "clusterd writes corosync.conf on all nodes from now on; clusterctl status "
			"says what that waits for",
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
