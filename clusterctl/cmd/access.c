/* SPDX-License-Identifier: GPL-2.0-or-later */
/* access list, grant, revoke and check: who has which role. */
#include <grp.h>
#include <pwd.h>

#include "api/json_field.h"
#include "api/role.h"
#include "base/buf.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/client/selection.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/change.h"
#include "clusterctl/report/show.h"
#include "clusterctl/validate/scoped_shell.h"
#include "wire/grantee.h"

/* For free(). */
static char *scope_of(const json_t *grant)
{
	return *field_text(grant, "tag") ? mem_printf("tag=%s", field_text(grant, "tag"))
					 : mem_strdup("all");
}

static void row_of_grant(struct table *table, const json_t *grant, void *context)
{
	_cleanup_(freep) char *scope = scope_of(grant);
	char time[SHOW_TIME_SIZE];

	table_cell(table, field_text(grant, "who"));
	table_cell(table, field_text(grant, "role"));
	table_cell(table, scope);
	table_cell(table, show_time(time, field_number(grant, "added_ms")));
	table_cell(table, field_text(grant, "by"));
}

int cmd_access_list(struct ctl *ctl, const struct cli_call *call)
{
	static const char *const columns[] = { "WHO", "ROLE", "VMS", "SINCE", "GRANTED BY", NULL };
	static const struct show_list list = {
		.verb = "grants", .columns = columns, .row = row_of_grant, .undated = true,
		.empty = "There are no grants: add one with clusterctl access grant.",
	};

	return show_list(ctl, &list);
}

/* ---------------------------------------------------------------- grant and revoke */

/* The tag of --vms, or "" for all VMs. An empty tag must not widen a grant to all of them. */
static const char *take_tag(const struct cli_call *call, struct ctl_error *ret_error)
{
	const char *vms = cli_value(call, "vms") ?: "all", *tag = grantee_name(vms, "tag=");

	if (tag && *tag)
		return tag;
	if (strcmp(vms, "all") == 0)
		return "";
	*ret_error = ctl_error_input(EXIT_USAGE, "--vms", "--vms must be tag=TAG or all, not '%s': "
				     "a grant follows a tag, and names no single VM", vms);
	return NULL;
}

static bool role_is_known(const char *role, struct ctl_error *ret_error)
{
	if (role_named(role) || strcmp(role, "owner") == 0)
		return true;
	*ret_error = ctl_error_input(EXIT_USAGE, role, "the role must be reader, owner, operator "
				     "or administrator, not '%s'", role);
	return false;
}

/* A grant may be older than its user, so a name that is unknown here is no error. */
static void warn_of_unknown_name(const char *who)
{
	const char *user = grantee_name(who, "user:"), *group = grantee_name(who, "group:");

	if (grantee_is_valid(who) && ((user && !getpwnam(user)) || (group && !getgrnam(group))))
		ctl_warn("this node knows no %s '%s', so the grant has no effect here yet. Check "
			 "the name with getent %s", user ? "user" : "group", user ?: group,
			 user ? "passwd" : "group");
}

int cmd_access_grant(struct ctl *ctl, const struct cli_call *call)
{
	const struct change change = { .name = cli_word(call, 0), .done = "%s has the role" };
	struct ctl_error error = { 0 };
	const char *tag = take_tag(call, &error);

	if (!tag || !role_is_known(cli_word(call, 1), &error))
		return ctl_fail(ctl, &error);
	warn_of_unknown_name(change.name);
	if (*tag && grantee_is_valid(change.name))
		scoped_shell_warn(ctl, change.name);
	return change_command(ctl, "grant_set",
			      json_pack("{s:{s:s,s:s,s:s}}", "grant", "who", change.name, "role",
					cli_word(call, 1), "tag", tag), &change);
}

int cmd_access_revoke(struct ctl *ctl, const struct cli_call *call)
{
	const struct change change = { .name = cli_word(call, 0),
				       .done = cli_has(call, "vms") ? "that grant of %s is revoked"
								    : "%s has no grant any more" };
	struct ctl_error error = { 0 };
	const char *tag = take_tag(call, &error);

	if (!tag)
		return ctl_fail(ctl, &error);
	return change_command(ctl, "grant_set",
			      json_pack("{s:{s:s,s:s},s:b,s:b}", "grant", "who", change.name, "tag",
					tag, "revoke", true, "all", !cli_has(call, "vms")),
			      &change);
}

/* ---------------------------------------------------------------- check */

/* The daemon asks no directory, so the request has the ids that a login would get here. */
static bool add_user(json_t *request, const char *name, struct ctl_error *ret_error)
{
	const struct passwd *user = getpwnam(name);
	_cleanup_(freep) gid_t *gids = NULL;
	json_t *list;
	gid_t own;
	int n = 1;

	if (!user) {
		*ret_error = ctl_error_make(EXIT_NO_SUCH, "no-such", "this node knows no user "
					    "'%s': name a user as getent passwd does, or a key as "
					    "key:NAME", name);
		return false;
	}
	json_object_set_new(request, "uid", json_integer(user->pw_uid));
	own = user->pw_gid;
	do
		gids = mem_resize(gids, (size_t)n, sizeof(*gids));
	while (getgrouplist(name, own, gids, &n) < 0);
	list = json_array();
	for (int i = 0; i < n; i++)
		json_array_append_new(list, json_integer(gids[i]));
	json_object_set_new(request, "gids", list);
	return true;
}

/* The request is about a user who has no grant of their own, and is in no other group. */
static bool add_group(json_t *request, const char *name, struct ctl_error *ret_error)
{
	const struct group *group = getgrnam(name);

	if (!group) {
		*ret_error = ctl_error_make(EXIT_NO_SUCH, "no-such", "this node knows no group "
					    "'%s': name a group as getent group does", name);
		return false;
	}
	json_object_set_new(request, "uid", json_integer(UINT32_MAX - 1));
	json_object_set_new(request, "gids", json_pack("[I]", (json_int_t)group->gr_gid));
	return true;
}

static void say_grant(struct buf *text, const json_t *grant)
{
	_cleanup_(freep) char *scope = scope_of(grant);

	buf_printf(text, "%s %s for %s%s", field_text(grant, "who"), field_text(grant, "role"),
		   scope, *field_text(grant, "tag") ? "" : " VMs");
}

static void show_own_role(struct table *table, const json_t *own)
{
	const char *role = field_text(own, "role"), *from = field_text(own, "from");

	if (strcmp(from, "key") == 0 && strcmp(role, "none") == 0)
		show_line(table, "Without grants", "none, because the key has ended");
	else if (strcmp(role, "none") == 0)
		show_line(table, "Without grants", "none");
	else if (strcmp(from, "read_access") == 0)
		show_line(table, "Without grants", "reader, because read_access is all");
	else if (text_list_has("key,root", from))
		show_linef(table, "Without grants", "%s, as %s", role,
			   strcmp(from, "key") == 0 ? "the key's own role" : "root");
	else
		show_linef(table, "Without grants", "%s, as a member of the group %s", role, from);
}

static void show_right(struct table *table, const json_t *access, enum vm_right right)
{
	static const char *const labels[] = {
		[VM_RIGHT_USE] = "Start, stop, screen",
		[VM_RIGHT_MOVE] = "Migrate",
		[VM_RIGHT_KEEP] = "Snapshot, backup, CD",
	};
	const json_t *by = json_object_get(json_object_get(access, "rights"), vm_right_word(right));
	_cleanup_(buf_free) struct buf text = { 0 };
	const json_t *position;
	size_t i;

	buf_append_str(&text, by ? "yes, by " : "no");
	json_array_foreach(by, i, position) {
		buf_append_str(&text, i ? "; and by the grant " : "the grant ");
		say_grant(&text, json_array_get(json_object_get(access, "grants"),
						(size_t)json_integer_value(position)));
	}
	if (by && !json_array_size(by))
		buf_printf(&text, "the role %s", field_text(access, "role"));
	show_line(table, labels[right], buf_str(&text));
}

int cmd_access_check(struct ctl *ctl, const struct cli_call *call)
{
	_cleanup_(table_freep) struct table *table = table_new_plain(2);
	const char *who = cli_word(call, 0), *vm = cli_word(call, 1);
	const char *key = who ? grantee_name(who, "key:") : NULL;
	const char *group = who ? grantee_name(who, "group:") : NULL;
	const char *user = who && !key && !group ? grantee_name(who, "user:") ?: who : NULL;
	json_auto_t *request = json_pack("{s:s,s:s*,s:s*}", "do", "access", "key", key, "name", vm);
	struct ctl_error error = { 0 };
	json_auto_t *access = NULL;
	const json_t *grant;
	size_t i;

	if (vm && selection_is(vm)) {
		error = ctl_error_input(EXIT_USAGE, vm, "access check takes the name of one VM");
		return ctl_fail(ctl, &error);
	}
	if ((group && !add_group(request, group, &error)) ||
	    (user && !add_user(request, user, &error)) ||
	    !ctl_ask_object(ctl, json_incref(request), &access, &error))
		return ctl_fail(ctl, &error);
	if (ctl->json)
		return ctl_print_json(json_incref(access));
	show_line(table, "Role for the cluster", field_text(access, "role"));
	show_own_role(table, json_object_get(access, "own"));
	json_array_foreach(json_object_get(access, "grants"), i, grant) {
		_cleanup_(buf_free) struct buf text = { 0 };

		say_grant(&text, grant);
		show_line(table, "Grant", buf_str(&text));
	}
	for (enum vm_right right = VM_RIGHT_USE; vm && right < VM_RIGHTS; right++)
		show_right(table, access, right);
	if (vm)
		show_line(table, "Change or remove",
			  field_is(access, "role", "administrator") ? "yes" : "no");
	table_write(table, stdout, ctl->colour);
	return EXIT_OK;
}
