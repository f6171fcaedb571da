/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/plan/cluster_model_live.h"

#include <string.h>

#include "clusterctl/plan/cluster_model_document.h"

json_t *cluster_model_live_document(struct ctl *ctl, const char *but, struct ctl_error *ret_error)
{
	json_t *nodes = NULL, *vms = NULL, *settings = NULL;

	if (!ctl_ask_list(ctl, ctl_request("settings"), &settings, ret_error) ||
	    !ctl_ask_list(ctl, ctl_request("snapshot-nodes"), &nodes, ret_error) ||
	    !ctl_ask_list(ctl, ctl_request("snapshot-vms"), &vms, ret_error)) {
		json_decref(settings);
		json_decref(nodes);
		return NULL;
	}
	return cluster_model_document(settings, nodes, vms, but);
}

struct cluster_model *cluster_model_live_or_file(struct ctl *ctl, const char *file, const char *but,
						 struct ctl_error *ret_error)
{
	struct cluster_model *snapshot = NULL;
	char why[SNAPSHOT_WHY_SIZE];
	const char *by = ctl->call ? cli_value(ctl->call, "by") : NULL;
	json_t *document;

	if (by && strcmp(by, "node") != 0 && strcmp(by, "domain") != 0) {
		*ret_error = ctl_error_make(EXIT_USAGE, "invalid",
					    "--by must be node or domain, not '%s'", by);
		return NULL;
	}
	if (file) {
		snapshot = cluster_model_load(file, why);
	} else {
		document = cluster_model_live_document(ctl, but, ret_error);
		if (!document)
			return NULL;
		snapshot = cluster_model_read(document, why);
	}
	if (!snapshot)
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "%s: %s",
					    file ? file : "the daemon's reply", why);
	else if (by)
		snapshot->cluster.fails_by_domain = strcmp(by, "domain") == 0;
	return snapshot;
}
