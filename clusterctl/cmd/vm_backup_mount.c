/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm backup mount and unmount, and __files-* for the web page: the guest's files of a point. */
#include <errno.h>
#include <string.h>

#include "api/json_field.h"
#include "backup/chain.h"
#include "base/text.h"
#include "clusterctl/backup/file_visit.h"
#include "clusterctl/backup/find_point.h"
#include "clusterctl/backup/guest_mount.h"
#include "clusterctl/backup/unlock.h"
#include "clusterctl/cli/subprocess.h"
#include "clusterctl/cmdtable/commands.h"

static int refuse(struct ctl *ctl, enum ctl_exit exit, const char *code, const char *text)
{
	struct ctl_error error = ctl_error_make(exit, code, "%s", text);

	return ctl_fail(ctl, &error);
}

static int mount_point(struct ctl *ctl, const struct guest_mount *mount, struct buf *why)
{
	const struct backup_point *point = mount->point;
	int r = backup_chain_check(point, why);

	if (r < 0)
		return r;
	if (!backup_point_seems_good(point))
		ctl_warn("%s is damaged, or depends on a damaged restore point, so files "
			 "may be corrupt: clusterctl vm backup list shows the other restore points",
			 point->name);
	if (ctl->live)
		ctl_say("Inspecting the disks of %s with libguestfs …", point->name);
	/* The process that keeps the mount would keep the connection, too. */
	ctl_disconnect(ctl);
	return guest_mount_begin(mount, why);
}

/* Returns the exit. */
static int check_guestmount(struct ctl *ctl, const char *filesystem)
{
	/* guestmount takes what follows a colon for options of the mount. */
	if (filesystem && (strncmp(filesystem, "/dev/", 5) != 0 || strchr(filesystem, ':')))
		return refuse(ctl, EXIT_USAGE, "invalid",
			      "--filesystem must be a device like /dev/sda1 or /dev/vg0/home");
	if (!subprocess_is_there("guestmount"))
		return refuse(ctl, EXIT_FAILED, "not-ready",
			      "guestmount is needed to read the guest's file systems, but is not "
			      "installed on this node: run apt install guestmount");
	return EXIT_OK;
}

/* Returns the exit. */
static int find_and_mount(struct ctl *ctl, const struct find_query *query, struct guest_mount mount,
			  struct found_point *ret)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	struct ctl_error error = { 0 };

	if (!find_point(ctl, query, READER_OUTRANKS, ret, &error) ||
	    !unlock_point(ctl, ret->point, &error))
		return ctl_fail(ctl, &error);
	found_point_mend(ctl, ret);
	mount.point = ret->point;
	if (mount_point(ctl, &mount, &why) < 0)
		return refuse(ctl, EXIT_FAILED, "failed", buf_str(&why));
	return EXIT_OK;
}

int cmd_vm_backup_mount(struct ctl *ctl, const struct cli_call *call)
{
	const char *filesystem = cli_value(call, "filesystem");
	_cleanup_(found_point_free) struct found_point found = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(freep) char *directory = NULL;
	struct find_query query = find_query_of(call);
	int exit;

	if (call->words_n < 2)
		return refuse(ctl, EXIT_USAGE, "invalid",
			      "DIR is missing: specify an empty directory for the guest's files");
	if (call->words_n == 2)
		query.point = NULL;
	exit = check_guestmount(ctl, filesystem);
	if (exit != EXIT_OK)
		return exit;
	if (guest_mount_check_directory(cli_word(call, call->words_n - 1), &directory, &why) < 0)
		return refuse(ctl, EXIT_FAILED, "invalid", buf_str(&why));
	exit = find_and_mount(ctl, &query, (struct guest_mount){ NULL, directory, filesystem },
			      &found);
	if (exit != EXIT_OK)
		return exit;
	if (ctl->json)
		return ctl_print_json(json_pack("{s:s,s:o?,s:o?}", "vm", found.name, "point",
						json_string(found.point->name), "directory",
						json_string(directory)));
	ctl_say("%s now shows the files of %s from %s. When you are done, run clusterctl vm backup "
		"unmount %s", directory,
		found.name, found.point->name, directory);
	return EXIT_OK;
}

int cmd_vm_backup_unmount(struct ctl *ctl, const struct cli_call *call)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	int r = guest_mount_end(cli_word(call, 0), &why);

	if (r < 0)
		return refuse(ctl, r == -EPERM ? EXIT_DENIED : EXIT_FAILED,
			      r == -EPERM ? "denied" : r == -EBUSY ? "busy" : "failed",
			      buf_str(&why));
	if (ctl->json)
		return ctl_print_json(json_pack("{s:o?}", "directory",
						json_string(cli_word(call, 0))));
	return EXIT_OK;
}

int cmd_files_open(struct ctl *ctl, const struct cli_call *call)
{
	const char *filesystem = cli_value(call, "filesystem");
	_cleanup_(found_point_free) struct found_point found = { 0 };
	_cleanup_(file_visit_free) struct file_visit visit = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };
	struct find_query query = find_query_of(call);
	int r, exit = check_guestmount(ctl, filesystem);
	bool seems_good;

	if (exit != EXIT_OK)
		return exit;
	r = file_visit_begin(&visit, &why);
	if (r < 0)
		return refuse(ctl, EXIT_FAILED, r == -EBUSY ? "limit" : "failed", buf_str(&why));
	exit = find_and_mount(ctl, &query,
			      (struct guest_mount){ NULL, visit.mount, filesystem, true }, &found);
	if (exit != EXIT_OK)
		return exit;
	seems_good = backup_point_seems_good(found.point);
	/* The mount has the lock now. */
	found_point_release(&found);
	if (file_visit_serve(&visit, &why) < 0)
		return refuse(ctl, EXIT_FAILED, "failed", buf_str(&why));
	return ctl_print_json(json_pack("{s:s,s:b}", "id", visit.id, "damaged", !seems_good));
}

int cmd_files_ask(struct ctl *ctl, const struct cli_call *call)
{
	const char *verb = cli_word(call, 1);
	json_auto_t *line = NULL;
	const json_t *error;
	uint64_t offset;

	if (!text_list_has("list,read,close", verb) ||
	    text_parse_uint(cli_value(call, "offset") ?: "0", 0, INT64_MAX, &offset) < 0)
		return refuse(ctl, EXIT_USAGE, "invalid",
			      "the request must be list, read or close, and --offset a number");
	line = file_visit_ask(cli_word(call, 0),
			      json_pack("{s:s,s:s,s:I}", "do", verb, "path",
					cli_value(call, "path") ?: "", "offset",
					(json_int_t)offset));
	error = json_object_get(line, "error");
	if (error)
		return refuse(ctl, field_is(error, "code", "no-such") ? EXIT_NO_SUCH : EXIT_FAILED,
			      field_text(error, "code"), field_text(error, "text"));
	return ctl_print_json(json_incref(json_object_get(line, "data")));
}
