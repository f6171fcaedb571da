/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster backup enable, disable, now, list and unpack: the sealed backups in a store. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/backup/passphrase.h"
#include "clusterctl/client/secret_input.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/recovery/find.h"
#include "clusterctl/recovery/keys.h"
#include "clusterctl/recovery/save.h"
#include "clusterctl/report/change.h"
#include "clusterctl/report/show.h"
#include "join/driver/files.h"

static json_t *request_for_seal(const char *seal)
{
	return json_pack("{s:s,s:s}", "do", "cluster-backup", "seal", seal);
}

static int save_and_tell(struct ctl *ctl, bool if_due)
{
	_cleanup_(freep) char *path = NULL;
	struct ctl_error error = { 0 };

	if (!save_cluster(ctl, if_due, &path, &error)) {
		if (path)
			ctl_say("%s was written", path);
		return ctl_fail(ctl, &error);
	}
	if (ctl->json)
		return ctl_print_json(json_pack("{s:s?}", "file", path));
	if (path)
		printf("the cluster's records and keys are backed up to %s\n", path);
	return EXIT_OK;
}

/* The attempt of another user would fail, and make the cluster warn of that. */
static bool is_root(struct ctl_error *ret_error)
{
	if (geteuid() != 0)
		*ret_error = ctl_error_make(EXIT_DENIED, "denied", "only root can read the keys");
	return geteuid() == 0;
}

static int plan_backup(struct ctl *ctl, bool must_be_enabled, const char *what)
{
	_cleanup_(save_state_free) struct save_state state = { 0 };
	struct ctl_error error = { 0 };

	if (!save_state_ask(ctl, &state, &error) ||
	    (must_be_enabled && !save_is_enabled(&state, &error)) ||
	    !save_store_is_here(&state, &error))
		return ctl_fail(ctl, &error);
	if (ctl->json)
		return ctl_print_json(json_pack("{s:n,s:s}", "file", "store",
						field_text(state.store, "name")));
	printf("%s %s\n", what, field_text(state.store, "name"));
	return EXIT_OK;
}

int cmd_cluster_backup_now(struct ctl *ctl, const struct cli_call *call)
{
	struct ctl_error error = { 0 };

	if (!is_root(&error))
		return ctl_fail(ctl, &error);
	if (cli_has(call, "plan"))
		return plan_backup(ctl, !cli_has(call, "due"), "a backup would be written to");
	return save_and_tell(ctl, cli_has(call, "due"));
}

/* ---- enable and disable ---- */

static bool make_seal(const struct cli_call *call, char **ret, struct ctl_error *ret_error)
{
	_cleanup_(secret_wipe) struct buf passphrase = { 0 };

	return passphrase_get_new(call, &passphrase, ret_error) &&
	       keys_make_seal(buf_str(&passphrase), ret, ret_error);
}

int cmd_cluster_backup_enable(struct ctl *ctl, const struct cli_call *call)
{
	_cleanup_(save_state_free) struct save_state state = { 0 };
	_cleanup_(json_decrefp) json_t *verdict = NULL;
	_cleanup_(freep) char *seal = NULL;
	struct ctl_error error = { 0 };

	if (!is_root(&error))
		return ctl_fail(ctl, &error);
	if (cli_has(call, "plan"))
		return plan_backup(ctl, false,
				   "the command would ask for a passphrase and back up the cluster "
				   "to");
	if (!save_state_ask(ctl, &state, &error) || !save_store_is_here(&state, &error))
		return ctl_fail(ctl, &error);
	if (field_true(state.backup, "enabled"))
		ctl_say("The cluster backup is already enabled. Earlier backups keep their "
			"passphrase.");
	/* The daemon closes a connection that is idle for long. */
	ctl_disconnect(ctl);
	if (!make_seal(call, &seal, &error) ||
	    !ctl_change(ctl, request_for_seal(seal), &verdict, &error))
		return ctl_fail(ctl, &error);
	ctl_say("From now on the cluster backs itself up to %s (cluster_backup.schedule). Keep the "
		"passphrase off-site: it cannot be recovered.",
		field_text(state.store, "name"));
	return save_and_tell(ctl, false);
}

int cmd_cluster_backup_disable(struct ctl *ctl, const struct cli_call *call)
{
	const struct change change = { .name = "the cluster's own backup",
				       .done = "%s is disabled; existing backup files are kept" };

	return change_run(ctl, request_for_seal("off"), &change);
}

/* ---- list ---- */

static void row_of_backup(struct table *table, const json_t *row, void *context)
{
	char time[SHOW_TIME_SIZE], size[TEXT_QUANTITY_SIZE];

	table_cell(table, field_text(row, "cluster"));
	table_cell(table, show_time(time, field_number(row, "at_ms")));
	table_cell(table, text_format_bytes(size, (uint64_t)field_number(row, "size")));
	table_cell(table, *field_text(row, "flaw") ? "no" : "yes");
	table_cell(table, field_text(row, "file"));
}

int cmd_cluster_backup_list(struct ctl *ctl, const struct cli_call *call)
{
	static const char *const columns[] = { "CLUSTER", "TIME", "SIZE", "GOOD", "FILE", NULL };
	static const struct show_list list = {
		.columns = columns, .right = 1 << 2, .row = row_of_backup, .undated = true,
		.empty = "No cluster backups were found.",
	};
	_cleanup_(save_state_free) struct save_state state = { 0 };
	_cleanup_(json_decrefp) json_t *rows = NULL;
	const char *from = cli_value(call, "from");
	struct ctl_error error = { 0 };

	if (!from && (!save_state_ask(ctl, &state, &error) || !save_store_is_here(&state, &error)))
		return ctl_fail(ctl, &error);
	if (!archives_list(ctl, from ?: field_text(state.store, "target"), &rows, &error))
		return ctl_fail(ctl, &error);
	return show_records(ctl, &list, rows);
}

/* ---- unpack ---- */

static bool unpack_to(const char *directory, const struct archive_contents *contents,
		      struct ctl_error *ret_error)
{
	_cleanup_(freep) char *path = mem_printf("%s/records.backup", directory);
	const struct buf *records = &contents->records;
	int r = mkdir(directory, 0700) < 0
			? -errno
			: files_write(path, records->data, records->len, 0600, (uid_t)-1);

	if (r == 0)
		return keys_write(json_object_get(contents->facts, "files"), directory, ret_error);
	*ret_error = ctl_error_make(EXIT_FAILED, r == -EEXIST ? "exists" : "failed",
				    "cannot create %s: %s; specify a new directory", directory,
				    strerror(-r));
	return false;
}

int cmd_cluster_backup_unpack(struct ctl *ctl, const struct cli_call *call)
{
	_cleanup_(archive_contents_free) struct archive_contents contents = { 0 };
	_cleanup_(archive_free) struct archive archive = { 0 };
	const char *directory = cli_word(call, 1);
	struct ctl_error error = { 0 };

	if (!archives_read_newest(ctl, cli_word(call, 0), &archive, &error) ||
	    !archives_unseal(ctl, &archive, &contents, &error) ||
	    (directory && !unpack_to(directory, &contents, &error)))
		return ctl_fail(ctl, &error);
	if (ctl->json)
		return ctl_print_json(json_pack("{s:s,s:s?}", "file", archive.path, "directory",
						directory));
	if (directory)
		printf("%s now contains the cluster's records and keys, unencrypted\n", directory);
	else
		printf("the passphrase decrypts this backup\n");
	return EXIT_OK;
}
