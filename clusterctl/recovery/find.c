/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/recovery/find.h"

#include <errno.h>
#include <string.h>

#include "api/json_field.h"
#include "backup/cluster/folder.h"
#include "backup/file.h"
#include "base/mem.h"
#include "clusterctl/backup/find_vms.h"
#include "clusterctl/backup/passphrase.h"
#include "clusterctl/backup/store_watch.h"
#include "clusterctl/client/secret_input.h"
#include "clusterctl/report/show.h"
#include "file/file.h"

static bool names_a_file(const char *from)
{
	const char *dot = strrchr(from, '.');

	return dot && strcmp(dot, CLUSTER_FOLDER_ENDING) == 0;
}

static int list_paths(const char *from, struct argv *paths, struct buf *why)
{
	_cleanup_(argv_free) struct argv folders = { 0 };
	int r;

	if (names_a_file(from)) {
		argv_add(paths, from);
		return 0;
	}
	r = cluster_folder_list(from, paths, why);
	if (r == 0 && !paths->count)
		r = cluster_folders_list(from, &folders, why);
	for (size_t i = 0; r == 0 && i < folders.count; i++)
		r = cluster_folder_list(folders.items[i], paths, why);
	return r;
}

static json_t *row_of_archive(const char *path)
{
	_cleanup_(archive_free) struct archive archive = { 0 };
	_cleanup_(freep) char *folder = file_path_above(path);
	_cleanup_(buf_free) struct buf why = { 0 };
	const struct archive_head *head = &archive.head;

	if (archive_check(path, &archive, &why) == 0)
		cluster_folder_check_name(&archive, &why);
	return json_pack("{s:s,s:s,s:s,s:s,s:s,s:I,s:I,s:I,s:s}", "file", path, "directory", folder,
			 "cluster", head->cluster, "uuid", head->uuid, "node", head->node, "at_ms",
			 (json_int_t)head->at_ms, "index", (json_int_t)head->index, "size",
			 (json_int_t)archive.size, "flaw", buf_str(&why));
}

static char *directory_of(const char *from)
{
	return names_a_file(from) ? file_path_above(from) : mem_strdup(from);
}

bool archives_list(const struct ctl *ctl, const char *from, json_t **ret,
		   struct ctl_error *ret_error)
{
	_cleanup_(store_watch_endp) struct store_watch *watch = NULL;
	_cleanup_(freep) char *directory = directory_of(from);
	_cleanup_(argv_free) struct argv paths = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };
	int r;

	if (!store_answers(directory, ret_error))
		return false;
	watch = store_watch_begin(ctl, directory);
	r = list_paths(from, &paths, &why);
	if (r < 0) {
		*ret_error = store_error(r, &why);
		return false;
	}
	*ret = json_array();
	for (size_t i = 0; i < paths.count; i++)
		json_array_append_new(*ret, row_of_archive(paths.items[i]));
	return true;
}

/* A restored cluster has a directory of its own, and so has one that was restored on trial. */
static bool are_of_one_cluster(const json_t *rows, struct ctl_error *ret_error)
{
	_cleanup_(buf_free) struct buf choices = { 0 };
	char time[SHOW_TIME_SIZE];
	const json_t *row;
	size_t i, n = 0;

	json_array_foreach(rows, i, row) {
		const char *folder = field_text(row, "directory");

		if (!field_is(json_array_get(rows, i + 1), "directory", folder))
			buf_printf(&choices, "%s%s (until %s)", n++ ? ", " : "", folder,
				   show_time(time, field_number(row, "at_ms")));
	}
	if (n > 1)
		*ret_error = ctl_error_make(EXIT_USAGE, "invalid",
					    "there are backups of %zu clusters; specify the "
					    "directory of one of them: %s", n,
					    buf_str(&choices));
	return n == 1;
}

static void name_newest_good(const json_t *rows, struct buf *why)
{
	for (size_t i = json_array_size(rows); i-- > 0;) {
		const json_t *row = json_array_get(rows, i);

		if (!*field_text(row, "flaw")) {
			buf_printf(why, "; use the newest intact backup instead: %s",
				   field_text(row, "file"));
			return;
		}
	}
}

bool archives_read_newest(const struct ctl *ctl, const char *from, struct archive *ret,
			  struct ctl_error *ret_error)
{
	_cleanup_(store_watch_endp) struct store_watch *watch = NULL;
	_cleanup_(json_decrefp) json_t *rows = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	const json_t *newest;
	int r;

	if (!archives_list(ctl, from, &rows, ret_error))
		return false;
	if (!json_array_size(rows)) {
		*ret_error = ctl_error_make(EXIT_NO_SUCH, "no-such",
					    "%s contains no cluster backup (expected in a "
					    "directory cluster-NAME-UUID): check that the right "
					    "backup store is mounted there", from);
		return false;
	}
	if (!are_of_one_cluster(rows, ret_error))
		return false;
	newest = json_array_get(rows, json_array_size(rows) - 1);
	watch = store_watch_begin(ctl, field_text(newest, "directory"));
	r = archive_read(field_text(newest, "file"), ret, &why);
	if (r == 0 && !names_a_file(from))
		r = cluster_folder_check_name(ret, &why);
	if (r == 0)
		return true;
	name_newest_good(rows, &why);
	*ret_error = store_error(r, &why);
	return false;
}

bool archives_unseal(const struct ctl *ctl, const struct archive *archive,
		     struct archive_contents *ret, struct ctl_error *ret_error)
{
	_cleanup_(secret_wipe) struct buf passphrase = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };
	char time[SHOW_TIME_SIZE];
	int r;

	ctl_say("%s: cluster %s as it was at %s", archive->path, archive->head.cluster,
		show_time(time, (json_int_t)archive->head.at_ms));
	if (!passphrase_get(ctl->call, &passphrase, ret_error))
		return false;
	r = archive_open(archive, buf_str(&passphrase), ret, &why);
	if (r < 0)
		*ret_error = store_error(r == -EKEYREJECTED ? -EACCES : r, &why);
	return r == 0;
}
