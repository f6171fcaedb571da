/* SPDX-License-Identifier: GPL-2.0-or-later */
/* __disk-new and __media: the verbs of a relay that need root's rights on volumes. */
#include <fts.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/text.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/vm/new_disk.h"
#include "wire/limits.h"

enum { DEPTH_MAX = 3, MEDIA_MAX = 1000, MEDIA_S = 30 };

int cmd_disk_new(struct ctl *ctl, const struct cli_call *call)
{
	json_auto_t *volumes = NULL;
	_cleanup_(new_disks_free) struct new_disks disks = { .vm = cli_word(call, 0) };
	struct ctl_error error = { 0 };

	if (!text_valid_name(disks.vm, WIRE_NAME_MAX) || !new_disk_is_asked(cli_word(call, 1))) {
		error = ctl_error_make(EXIT_USAGE, "invalid",
				       "'name' must be a valid VM name, and 'disk' must look like "
				       "data1:20G");
		return ctl_fail(ctl, &error);
	}
	if (!ctl_ask_list(ctl, ctl_request("volumes"), &volumes, &error) ||
	    !new_disks_read(&disks, volumes, cli_word(call, 1), &error))
		return ctl_fail(ctl, &error);
	new_disks_place(&disks, 0, "disk");
	if (!new_disks_make(&disks, ctl, &error))
		return ctl_fail(ctl, &error);
	return ctl_print_json(json_pack("{s:s,s:s}", "path", disks.disks[0].path, "format",
					disks.disks[0].format));
}

static void add_media(const json_t *volume, json_t *media)
{
	char *const top[] = { (char *)field_text(volume, "target"), NULL };
	FTS *tree = fts_open(top, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_XDEV | FTS_NOCHDIR, NULL);
	FTSENT *at;

	while (tree && json_array_size(media) < MEDIA_MAX && (at = fts_read(tree))) {
		const char *ending = strrchr(at->fts_name, '.');

		if (at->fts_level == DEPTH_MAX || (at->fts_level && at->fts_name[0] == '.'))
			fts_set(tree, at, FTS_SKIP);
		if (at->fts_info == FTS_F && ending && strcasecmp(ending, ".iso") == 0)
			json_array_append_new(media, json_pack("{s:s,s:s,s:I}", "volume",
							       field_text(volume, "name"), "path",
							       at->fts_path, "bytes",
							       (json_int_t)at->fts_statp->st_size));
	}
	if (tree)
		fts_close(tree);
}

int cmd_media(struct ctl *ctl, const struct cli_call *call)
{
	json_auto_t *volumes = NULL;
	struct ctl_error error = { 0 };
	json_t *media, *volume;
	size_t i;

	if (!ctl_ask_list(ctl, ctl_request("volumes"), &volumes, &error))
		return ctl_fail(ctl, &error);
	media = json_array();
	/* A volume may hang. */
	alarm(MEDIA_S);
	json_array_foreach(volumes, i, volume)
		if (!field_true(volume, "for_backups"))
			add_media(volume, media);
	alarm(0);
	return ctl_print_json(media);
}
