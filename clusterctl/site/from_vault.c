/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/site/from_vault.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "api/json_field.h"
#include "backup/peer/fetch.h"
#include "backup/remove.h"
#include "backup/store.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/backup/store_watch.h"
#include "clusterctl/client/job.h"
#include "clusterctl/report/show.h"
#include "clusterctl/site/peer_call.h"
#include "clusterctl/site/site.h"
#include "clusterctl/vm/lvm_disk.h"
#include "clusterctl/vm/new_disk.h"
#include "file/file.h"

struct fetching {
	struct restore_remote remote; /* first, so that fetch() finds the rest */
	struct peer_identity identity;
	const char *addresses[PEER_ADDRESSES_MAX];
	struct peer_place place;
	struct peer_fetch_wait wait;
	json_t *peers, *rows;
	json_t *row; /* of the chosen point */
	char *directory, *path;
	char *outline; /* the temporary directory of its small files */
	int lock;
};

static void fetching_free(struct fetching *fetching)
{
	peer_identity_wipe(&fetching->identity);
	json_decref(fetching->peers);
	json_decref(fetching->rows);
	if (fetching->remote.outline)
		backup_point_free(fetching->remote.outline);
	if (fetching->outline && backup_is_directory(fetching->outline))
		backup_discard(fetching->outline, NULL);
	free(fetching->outline);
	free(fetching->directory);
	free(fetching->path);
	closep(&fetching->lock);
}

static void say_waiting(void)
{
	ctl_say("Waiting: the vault is removing a restore point of this VM");
}

static bool ask_vault(struct ctl *ctl, const struct cli_call *call, struct fetching *fetching,
		      struct ctl_error *ret_error)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	const char *name = cli_value(call, "vault");
	const json_t *peer;

	if (cli_has(call, "from")) {
		*ret_error = ctl_error_make(EXIT_USAGE, "invalid", "use either --from or --vault");
		return false;
	}
	if (!ctl_ask_list(ctl, ctl_request("peers"), &fetching->peers, ret_error) ||
	    !peer_call_identity(&fetching->identity, ret_error))
		return false;
	peer = site_find(fetching->peers, "name", name);
	if (!field_true(peer, "vault"))
		return site_refuse(ret_error, "no-such",
				   "there is no vault '%s': see clusterctl peer list", name);
	/* The daemon closes a connection that is idle for long. */
	ctl_disconnect(ctl);
	fetching->place = peer_call_place(peer, 0, fetching->addresses);
	fetching->wait = (struct peer_fetch_wait){ ctl->end_ms, say_waiting };
	return peer_fetch_list(&fetching->identity, &fetching->place, cli_word(call, 0),
			       &fetching->rows, &why) == 0 ||
	       site_refuse(ret_error, "not-ready", "%s: %s", name, buf_str(&why));
}

/* ---------------------------------------------------------------- list */

static void row_of_point(struct table *table, const json_t *row, void *context)
{
	char time[SHOW_TIME_SIZE], size[TEXT_QUANTITY_SIZE];

	table_cell(table, field_text(row, "vm"));
	table_cell(table, field_text(row, "point"));
	table_cell(table, show_time(time, field_number(row, "arrived_ms")));
	table_cell(table, text_format_bytes(size, (uint64_t)field_number(row, "stored_bytes")));
	table_cell(table, field_text(row, "uuid"));
	if (field_true(row, "damaged"))
		table_cell_toned(table, TABLE_BAD, "damaged");
	else
		table_cell(table, field_true(row, "encrypted") ? "encrypted" : "");
}

int from_vault_list(struct ctl *ctl, const struct cli_call *call)
{
	static const char *const columns[] = { "VM",   "POINT",	 "ARRIVED", "SIZE",
					       "UUID", "DETAIL", NULL };
	static const struct show_list list = {
		.columns = columns, .right = 1 << 3, .row = row_of_point, .undated = true,
		.empty = "No backups were found.",
	};
	_cleanup_(fetching_free) struct fetching fetching = { .lock = -1 };
	struct ctl_error error = { 0 };

	if (!ask_vault(ctl, call, &fetching, &error))
		return ctl_fail(ctl, &error);
	return show_records(ctl, &list, fetching.rows);
}

/* ---------------------------------------------------------------- restore */

static bool choose_row(const struct cli_call *call, struct fetching *fetching,
		       struct ctl_error *ret_error)
{
	const char *typed = cli_word(call, 1) ?: "";
	bool is_whole = site_find(fetching->rows, "point", typed), is_unclear = false;
	json_t *row;
	size_t i;

	json_array_foreach(fetching->rows, i, row) {
		if (strncmp(field_text(row, "point"), typed, strlen(typed) + is_whole) != 0)
			continue;
		is_unclear |= fetching->row &&
			      (*typed || !field_is(row, "uuid", field_text(fetching->row, "uuid")));
		fetching->row = row;
	}
	return (fetching->row && !is_unclear) ||
	       site_refuse(ret_error, is_unclear ? "invalid" : "no-such",
			   "%s in the vault: take the UUID and the restore point from clusterctl "
			   "vm backup list --vault %s",
			   is_unclear ? "several backups match" : "there is no such backup",
			   cli_value(call, "vault"));
}

/* A volume of VMs must also have room for the restored disks, or its guests would be paused. */
static bool can_take(const char *directory, const char *hidden, uint64_t bytes)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", directory, hidden);
	_cleanup_(ctl_error_free) struct ctl_error ignored = { 0 };
	struct statvfs room;

	return store_answers(directory, &ignored) && access(directory, W_OK) == 0 &&
	       (backup_is_directory(path) ||
		(statvfs(directory, &room) == 0 &&
		 (uint64_t)room.f_bavail * room.f_frsize > bytes));
}

static bool choose_directory(struct ctl *ctl, struct fetching *fetching,
			     struct ctl_error *ret_error)
{
	_cleanup_(freep) char *hidden =
		mem_printf(".from-vault-%s", field_text(fetching->row, "uuid"));
	uint64_t bytes = (uint64_t)field_number(fetching->row, "fetch_bytes");
	_cleanup_(json_decrefp) json_t *volumes = NULL;
	char size[TEXT_QUANTITY_SIZE];
	const json_t *volume;
	size_t i;

	if (!ctl_ask_list(ctl, ctl_request("volumes"), &volumes, ret_error))
		return false;
	ctl_disconnect(ctl);
	for (unsigned copies = 1; copies <= 2; copies++)
		json_array_foreach(volumes, i, volume) {
			const char *target = field_text(volume, "target");

			if (field_true(volume, "for_backups") != (copies == 1) ||
			    volume_disk_is_for(volume) ||
			    !can_take(target, hidden, copies * bytes) ||
			    !new_disk_volume_is_mounted(volume))
				continue;
			fetching->directory = mem_printf("%s/%s", target, hidden);
			fetching->path = mem_printf("%s/%s", fetching->directory,
						    field_text(fetching->row, "point"));
			return true;
		}
	return site_refuse(ret_error, "limit",
			   "a temporary copy of the backup needs %s in a backup store, or twice as "
			   "much on a volume with a file system: free up space, or add a volume",
			   text_format_bytes(size, bytes));
}

/* -ENOSPC: that directory cannot take the files, for whatever reason. */
static int fetch_outline_to(struct fetching *fetching, const char *above, struct buf *why)
{
	_cleanup_(freep) char *path = mem_printf("%s/.clusterctl-vault-XXXXXX", above);
	const json_t *row = fetching->row;
	int r;

	if (!mkdtemp(path))
		return backup_fail(why, -ENOSPC, "%s cannot be created: %s", path, strerror(errno));
	r = peer_fetch_outline(&fetching->identity, &fetching->place, field_text(row, "uuid"),
			       field_text(row, "point"), path, &fetching->wait,
			       &fetching->remote.outline, why);
	if (r < 0)
		backup_discard(path, NULL);
	else
		fetching->outline = steal_ptr(path);
	return r == -EDQUOT ? -ENOSPC : r;
}

/* The volume comes second, so that a plan or a refused restore normally leaves it untouched. */
static bool fetch_outline(struct fetching *fetching, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *volume = file_path_above(fetching->directory);
	_cleanup_(buf_free) struct buf why = { 0 };
	int r = fetch_outline_to(fetching, getenv("TMPDIR") ?: "/tmp", &why);

	if (r == -ENOSPC) {
		buf_reset(&why);
		r = fetch_outline_to(fetching, volume, &why);
	}
	return r == 0 || site_refuse(ret_error, "not-ready", "%s cannot be fetched: %s",
				     field_text(fetching->row, "point"), buf_str(&why));
}

static bool fetch(struct restore_remote *remote, struct ctl *ctl, struct ctl_error *ret_error)
{
	struct fetching *fetching = (struct fetching *)remote;
	_cleanup_(freep) char *incoming = mem_printf("%s/.fetching", fetching->directory);
	_cleanup_(store_watch_endp) struct store_watch *watch __attribute__((unused)) = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	int r = file_make_directories(incoming, 2, 0700, FILE_MODE_MASKED);
	const json_t *row = fetching->row;

	if (r < 0)
		backup_fail_at(&why, r, fetching->directory);
	watch = store_watch_begin(ctl, fetching->directory);
	r = r ?: backup_lock(incoming, BACKUP_LOCK_EXCLUSIVE, &fetching->lock, &why);
	job_step(0, "fetching the backup from the vault");
	if (r == 0 && !backup_is_directory(fetching->path))
		r = peer_fetch_point(&fetching->identity, &fetching->place, field_text(row, "uuid"),
				     field_text(row, "point"), fetching->directory, &fetching->wait,
				     NULL, &why);
	return r == 0 || site_refuse(ret_error, "not-ready", "%s cannot be fetched: %s",
				     field_text(row, "point"), buf_str(&why));
}

int from_vault_restore(struct ctl *ctl, const struct cli_call *call,
		       int (*restore)(struct ctl *ctl, const struct cli_call *call,
				      struct restore_remote *remote))
{
	_cleanup_(fetching_free) struct fetching fetching = { .remote.fetch = fetch, .lock = -1 };
	bool is_plan = cli_has(call, "plan"), is_here;
	struct ctl_error error = { 0 };
	struct cli_call local = *call;
	char time[SHOW_TIME_SIZE];
	int exit;

	if (!ask_vault(ctl, call, &fetching, &error) || !choose_row(call, &fetching, &error) ||
	    !choose_directory(ctl, &fetching, &error))
		return ctl_fail(ctl, &error);
	is_here = backup_is_directory(fetching.path);
	ctl_say("%s reached the vault at %s, and %s fetched to %s",
		field_text(fetching.row, "point"),
		show_time(time, field_number(fetching.row, "arrived_ms")),
		is_here ? "was already" : is_plan ? "would be" : "is to be", fetching.directory);
	/* fetch() only locks a copy that an earlier attempt has left. */
	if (is_here ? !is_plan && !fetch(&fetching.remote, ctl, &error)
		    : !fetch_outline(&fetching, &error))
		return ctl_fail(ctl, &error);
	fetching.remote.facts = fetching.row;
	/* The VM may have had another name at the time of that point. */
	local.words[0] = field_text(fetching.row, "uuid");
	cli_give(&local, "from", fetching.path);
	exit = restore(ctl, &local, &fetching.remote);
	if (fetching.lock < 0)
		return exit;
	if (exit == EXIT_OK) {
		closep(&fetching.lock);
		backup_discard(fetching.directory, NULL);
	} else {
		ctl_say("%s is kept for the next attempt: delete it if you give up.",
			fetching.directory);
	}
	return exit;
}
