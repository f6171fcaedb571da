/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clusterctl volume vms, and the end of volume add --existing: the VMs that lie on a volume. */
#include "clusterctl/cmd/volume_existing.h"

#include <stdio.h>
#include <string.h>

#include "api/json_field.h"
#include "api/volume_kind.h"
#include "base/wwid.h"
#include "clusterctl/client/volume.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/change.h"
#include "clusterctl/vm/found/found_vms.h"
#include "clusterctl/vm/lvm_disk.h"
#include "clusterctl/vm/new_disk.h"

bool volume_existing_is_added(struct ctl *ctl, const char *name, const char *driver,
			      const char *field, const char *where)
{
	struct ctl_error error = { 0 };
	json_t *volume = volume_named(ctl, name, &error);
	bool is = volume && field_is(volume, "driver", driver) &&
		  (field_is(volume, field, where) || wwid_same(field_text(volume, "wwid"), where));

	/* The command ends no maintenance, and does not go on with a volume to be formatted. */
	is = is && (field_is(volume, "format", "existing") ||
		    (field_is(volume, "format", "no-format") &&
		     field_is(volume, "want", "online")));
	if (is)
		ctl_say("%s is already in the cluster's records, and keeps its settings.", name);
	if (!volume)
		ctl_error_free(&error);
	json_decref(volume);
	return is;
}

static bool is_readable_here(const json_t *volume)
{
	if (volume_disk_is_for(volume))
		return field_is(volume, "state", "online") && !field_true(volume, "unlisted");
	return (volume_is_directory(volume) || field_is(volume, "state", "online")) &&
	       new_disk_volume_is_mounted(volume);
}

/* NULL with an error. */
static json_t *volume_find_vms(struct ctl *ctl, const char *name, struct ctl_error *ret_error)
{
	json_t *volume = volume_named(ctl, name, ret_error), *vms = NULL, *found = NULL;
	int r = 0;

	if (volume && !is_readable_here(volume))
		*ret_error = ctl_error_make(EXIT_FAILED, "not-ready",
					    "volume %s is not online on this node: clusterctl "
					    "volume show %s lists the nodes where it is online",
					    name, name);
	else if (volume && ctl_ask_list(ctl, ctl_request("vms"), &vms, ret_error))
		r = found_vms_list(volume, vms, &found);
	if (r < 0)
		*ret_error = ctl_error_make(EXIT_FAILED, "not-ready",
					    "%s: %s; run this%s on a node that has the volume",
					    field_text(volume, "target"), strerror(-r),
					    ctl_as_root());
	json_decref(vms);
	json_decref(volume);
	return found;
}

/* The output is a script for a shell. */
static void print_found(const char *name, const json_t *found)
{
	const json_t *vm, *line;
	size_t i, k;

	json_array_foreach(found, i, vm) {
		const char *obstacle = field_text(vm, "obstacle");

		printf("# %s%s%s\n", field_text(vm, "folder"), *obstacle ? ": " : "", obstacle);
		json_array_foreach(json_object_get(vm, "commands"), k, line)
			printf("%s\n", json_string_value(line));
	}
	fflush(stdout);
	if (json_array_size(found))
		ctl_say("VM definitions are not stored on a volume: specify --memory, --cpus, "
			"--nic and --os for each VM.");
	else
		ctl_say("%s holds no VMs that are missing from the cluster.", name);
}

int cmd_volume_vms(struct ctl *ctl, const struct cli_call *call)
{
	struct ctl_error error = { 0 };
	json_t *found = volume_find_vms(ctl, cli_word(call, 0), &error);

	if (!found)
		return ctl_fail(ctl, &error);
	if (ctl->json)
		return ctl_print_json(found);
	print_found(cli_word(call, 0), found);
	json_decref(found);
	return EXIT_OK;
}

int volume_existing_finish(struct ctl *ctl, const char *name, json_t *verdict, const char *done)
{
	const struct change change = { .name = name, .done = done };
	struct ctl_error error = { 0 };
	json_t *found = ctl->wait ? volume_find_vms(ctl, name, &error) : NULL;
	int exit;

	if (found)
		json_object_set(verdict, "vms", found);
	exit = change_finish(ctl, verdict, &change);
	if (!found)
		ctl_say("clusterctl volume vms %s lists its VMs%s%s", name,
			error.text ? ", but " : "", error.text ? error.text : "");
	else if (!ctl->json)
		print_found(name, found);
	ctl_error_free(&error);
	json_decref(found);
	return exit;
}
