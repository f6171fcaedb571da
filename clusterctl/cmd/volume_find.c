/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * volume find: lists what a server offers to this node, and who uses it already. The program
 * clusterd-find-storage talks to the server (agents/find/find.h), and is ended at a deadline.
 */
#include <signal.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/wwid.h"
#include "clusterctl/client/secret_input.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/show.h"
#include "conf/conf.h"
#include "process/run.h"

enum { ISCSI_PORT = 3260, NFS_PORT = 2049, ISCSI_S = 60, NFS_S = 20 };
enum { RESULTS_MAX = 4 << 20, COMMANDS_SHOWN = 5 };

struct storage_search {
	char *host; /* without brackets */
	uint64_t port; /* 0: none was given */
	const char *cluster;
	struct buf secret;
	json_t *luns, *exports, *problems, *absent;
};

/* ---------------------------------------------------------------- the question */

static bool read_server(const char *given, struct storage_search *found)
{
	const char *colon = strrchr(given, ':'), *end = given + strlen(given);

	if (*given == '[') {
		end = strchr(++given, ']');
		colon = end && end[1] ? end + 1 : NULL;
	} else if (colon == strchr(given, ':') && colon) {
		end = colon;
	} else {
		colon = NULL;
	}
	found->host = mem_strndup(given, end ? (size_t)(end - given) : 0);
	return text_valid_address(found->host) &&
	       (!colon || (*colon == ':' && !text_parse_uint(colon + 1, 1, 65535, &found->port)));
}

static bool refuse_input(struct ctl_error *ret_error, const char *wrong, const char *text)
{
	*ret_error = ctl_error_input(EXIT_USAGE, wrong, "%s", text);
	return false;
}

static bool read_question(const struct cli_call *call, struct storage_search *found,
			  struct ctl_error *ret_error)
{
	static const char key[] = "password=";
	const char *only = cli_value(call, "only") ?: "", *user = cli_value(call, "user") ?: "";
	bool has_secret = cli_has(call, "ask-secret") || cli_has(call, "secret-stdin");
	size_t len;

	if (!read_server(cli_word(call, 0), found))
		return refuse_input(ret_error, cli_word(call, 0), "the server must be a host name "
				    "or an IP address, like nas1, 192.0.2.5 or 192.0.2.5:3260");
	if (*only && strcmp(only, "iscsi") != 0 && strcmp(only, "nfs") != 0)
		return refuse_input(ret_error, "--only", "--only must be iscsi or nfs");
	if (strcmp(only, "nfs") == 0 && (found->port || *user))
		return refuse_input(ret_error, "--only", "a port and --user apply only to iSCSI");
	if (!*user != !has_secret)
		return refuse_input(ret_error, "--user", "CHAP needs both --user and a password, "
				    "from --ask-secret or --secret-stdin");
	if (!secret_get(call, user, &found->secret, ret_error))
		return false;
	len = strcspn(buf_str(&found->secret), "\n");
	return !has_secret ||
	       (strncmp(buf_str(&found->secret), key, strlen(key)) == 0 && len > strlen(key) &&
		len + 1 >= found->secret.len) ||
	       refuse_input(ret_error, "--secret-stdin", "the secret must be one line, "
			    "password=...");
}

/* ---------------------------------------------------------------- the search */

static void take_results(struct storage_search *found, const char *title, const char *output)
{
	for (size_t len; *output; output += len + !!output[len]) {
		json_auto_t *result = json_loadb(output, len = strcspn(output, "\n"), 0, NULL);

		json_array_append(found->luns, json_object_get(result, "lun"));
		json_array_append(found->exports, json_object_get(result, "export"));
		if (*field_text(result, "problem"))
			json_array_append_new(found->problems, json_sprintf("%s: %s", title,
					      field_text(result, "problem")));
		if (*field_text(result, "absent"))
			json_array_append_new(found->absent, json_sprintf("%s: %s", title,
					      field_text(result, "absent")));
	}
}

static void search_server(const struct cli_call *call, struct storage_search *found,
			  bool is_iscsi)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };
	const struct run run = { .argv = &argv, .output_max = RESULTS_MAX,
				 .death_signal = SIGKILL };
	const char *title = is_iscsi ? "iSCSI" : "NFS", *password = "";
	unsigned limit_s = is_iscsi ? ISCSI_S : NFS_S;
	char why[CONF_WHY_SIZE];
	struct conf conf;
	int r;

	conf_of_node(&conf, why);
	argv_addf(&argv, "%s/clusterd-find-storage", conf.agent_dir);
	conf_free(&conf);
	argv_add_all(&argv, is_iscsi ? "iscsi" : "nfs", found->host, NULL);
	argv_addf(&argv, "%u", (unsigned)found->port ?: is_iscsi ? ISCSI_PORT : NFS_PORT);
	argv_add(&argv, found->cluster);
	if (is_iscsi && found->secret.len) {
		argv_add(&argv, cli_value(call, "user"));
		password = buf_str(&found->secret) + strlen("password=");
	}
	r = run_program(&run, password, strcspn(password, "\n"), limit_s * UINT64_C(1000), &result);
	take_results(found, title, buf_str(&result.output));
	if (r < 0)
		json_array_append_new(found->problems, json_sprintf("%s: %s cannot be run: %s",
				      title, argv.items[0], strerror(-r)));
	else if (result.timed_out)
		json_array_append_new(found->problems, json_sprintf("%s: the search was ended "
				      "after %u s, so the list may be incomplete", title, limit_s));
	else if (!result.exited || result.status)
		json_array_append_new(found->problems, json_sprintf("%s: the search has failed "
				      "with %s %d", title, result.exited ? "status" : "signal",
				      result.status));
}

/* ---------------------------------------------------------------- who uses it */

/* A disk is the LUN, or a partition of it. */
static bool has_lun(const json_t *hardware, const char *wwid)
{
	const json_t *disk;
	size_t i;

	json_array_foreach(json_object_get(hardware, "disks"), i, disk) {
		const char *name = strrchr(field_text(disk, "source"), '/') ?: "/";
		_cleanup_(freep) char *whole = mem_strdup(name + 1);
		char *part = strstr(whole, "-part");

		if (part)
			*part = '\0';
		if (*whole && wwid_same(whole, wwid))
			return true;
	}
	return false;
}

/* A guest may own a LUN that it has not written to yet. */
static const char *vm_with_lun(const json_t *vms, const char *wwid)
{
	const json_t *vm;
	size_t i;

	json_array_foreach(vms, i, vm)
		if (has_lun(json_object_get(vm, "essence"), wwid) ||
		    has_lun(json_object_get(vm, "live"), wwid))
			return field_text(vm, "name");
	return NULL;
}

static json_t *use_of_lun(const json_t *found, const json_t *volumes, const json_t *vms,
			  const json_t *nodes)
{
	const char *wwid = field_text(found, "wwid");
	const json_t *item, *lun;
	size_t i, k;

	json_array_foreach(volumes, i, item)
		if (wwid_same(field_text(item, "wwid"), wwid))
			return json_sprintf("volume %s", field_text(item, "name"));
	json_array_foreach(volumes, i, item)
		if (field_is(found, "content", "volume") &&
		    field_number(found, "volume") == field_number(item, "id"))
			return json_sprintf("a copy of volume %s, or that volume with another WWID",
					    field_text(item, "name"));
	if (vm_with_lun(vms, wwid))
		return json_sprintf("a disk of VM %s", vm_with_lun(vms, wwid));
	json_array_foreach(nodes, i, item)
		json_array_foreach(json_object_get(item, "luns"), k, lun)
			if (wwid_same(field_text(lun, "wwid"), wwid) && *field_text(lun, "use"))
				return json_sprintf("%s on %s", field_text(lun, "use"),
						    field_text(item, "node_name"));
	return json_string("");
}

/* The value of --iscsi. */
static json_t *target_of_lun(const json_t *lun)
{
	_cleanup_(buf_free) struct buf text = { 0 };
	const json_t *portal;
	size_t i;

	buf_append_str(&text, field_text(lun, "target"));
	json_array_foreach(json_object_get(lun, "portals"), i, portal)
		buf_printf(&text, "%c%s", i ? ',' : '@', json_string_value(portal));
	return json_string(buf_str(&text));
}

static bool complete_luns(struct ctl *ctl, struct storage_search *found, const json_t *volumes,
			  struct ctl_error *ret_error)
{
	json_auto_t *nodes = NULL, *all = NULL, *vms = NULL;
	json_t *item;
	size_t i;

	if (!json_array_size(found->luns))
		return true;
	if (!ctl_ask_list(ctl, ctl_request("devices"), &nodes, ret_error) ||
	    !ctl_ask_list(ctl, ctl_request("nodes"), &all, ret_error) ||
	    !ctl_ask_list(ctl, ctl_request("vms"), &vms, ret_error))
		return false;
	json_array_foreach(all, i, item) {
		const json_t *answer = field_find(nodes, "node_name", field_text(item, "name"));

		if ((answer || !field_true(item, "witness")) &&
		    (!field_true(answer, "answered") || *field_text(answer, "why") ||
		     field_number(answer, "left_out")))
			json_array_append_new(found->problems, json_sprintf("it is not known which "
					      "LUNs %s uses", field_text(item, "name")));
	}
	json_array_foreach(found->luns, i, item) {
		json_object_set_new(item, "iscsi", target_of_lun(item));
		json_object_set_new(item, "use", use_of_lun(item, volumes, vms, nodes));
	}
	return true;
}

static void complete_exports(struct storage_search *found, const json_t *volumes)
{
	json_t *export;
	size_t i;

	json_array_foreach(found->exports, i, export) {
		_cleanup_(freep) char *source =
			mem_printf(strchr(found->host, ':') ? "[%s]:%s" : "%s:%s", found->host,
				   field_text(export, "path"));
		const json_t *volume = field_find(volumes, "source", source);

		json_object_set_new(export, "source", json_string(source));
		json_object_set_new(export, "use",
				    volume ? json_sprintf("volume %s", field_text(volume, "name"))
					   : json_string(""));
	}
}

/* ---------------------------------------------------------------- output */

static void row_of_found_lun(struct table *table, const json_t *lun, void *context)
{
	char size[TEXT_QUANTITY_SIZE];

	table_cell(table, field_text(lun, "target"));
	table_cellf(table, "%lld", field_number(lun, "lun"));
	table_cell(table, field_text(lun, "wwid"));
	table_cell(table, text_format_mib(size, (uint64_t)field_number(lun, "size_mib")));
	if (*field_text(lun, "use"))
		table_cell(table, field_text(lun, "use"));
	else if (field_is(lun, "content", "silent"))
		table_cellf(table, "unknown: %s", field_text(lun, "what"));
	else
		table_cellf(table, "%s%s%s",
			    field_is(lun, "content", "empty") ? "empty" : field_text(lun, "what"),
			    field_is(lun, "content", "volume") ? ", removed" : "",
			    field_true(lun, "no_reservations")
				    ? "; no persistent reservations: it cannot be a volume" : "");
}

static void row_of_export(struct table *table, const json_t *export, void *context)
{
	char size[TEXT_QUANTITY_SIZE];

	table_cell(table, field_text(export, "source"));
	table_cell(table, text_format_mib(size, (uint64_t)field_number(export, "size_mib")));
	table_cell(table, text_format_mib(size, (uint64_t)field_number(export, "free_mib")));
	table_cell(table, field_true(export, "writable") ? "yes" : "no");
	table_cell(table, field_text(export, "use"));
}

/* The names are the server's, so they are quoted for a shell. */
static void say_command(const struct argv *words, size_t *shown)
{
	_cleanup_(freep) char *line = argv_text(words);

	if (!*shown)
		ctl_say("To add a volume:");
	if ((*shown)++ < COMMANDS_SHOWN)
		ctl_say("  clusterctl volume add NAME %s", line);
}

static void say_commands(const struct cli_call *call, const struct storage_search *found)
{
	const json_t *item;
	size_t i, shown = 0;

	json_array_foreach(found->luns, i, item) {
		_cleanup_(argv_free) struct argv words = { 0 };
		bool is_empty = field_is(item, "content", "empty");

		if (*field_text(item, "use") || !*field_text(item, "wwid") ||
		    field_true(item, "no_reservations") ||
		    (!is_empty && !field_is(item, "content", "volume")))
			continue;
		argv_add_all(&words, "--iscsi", field_text(item, "iscsi"), "--lun", NULL);
		argv_addf(&words, "%lld", field_number(item, "lun"));
		argv_add_all(&words, "--device", field_text(item, "wwid"),
			     is_empty ? "--format" : "--existing", NULL);
		if (found->secret.len)
			argv_add_all(&words, "--user", cli_value(call, "user"), "--ask-secret",
				     NULL);
		say_command(&words, &shown);
	}
	shown = shown < COMMANDS_SHOWN ? shown : COMMANDS_SHOWN - 1;
	json_array_foreach(found->exports, i, item) {
		_cleanup_(argv_free) struct argv words = { 0 };

		argv_addf(&words, "nfs:%s", field_text(item, "source"));
		if (!*field_text(item, "use") && field_true(item, "writable"))
			say_command(&words, &shown);
	}
}

static void warn_of_portals(const struct storage_search *found)
{
	json_auto_t *all = json_array();
	_cleanup_(freep) char *text = NULL;
	json_t *lun, *portal;
	size_t i, k;

	json_array_foreach(found->luns, i, lun)
		json_array_foreach(json_object_get(lun, "unreachable"), k, portal)
			if (!field_lists(all, json_string_value(portal)))
				json_array_append(all, portal);
	text = show_texts(all);
	if (*text)
		ctl_warn("these portals do not answer this node, and are left out: %s", text);
}

static void print_found(struct ctl *ctl, const struct storage_search *found)
{
	static const char *const of_luns[] = { "TARGET", "LUN", "DEVICE", "SIZE", "HOLDS", NULL };
	static const char *const of_exports[] = { "EXPORT",   "SIZE",    "FREE",
						  "WRITABLE", "USED BY", NULL };
	const json_t *problem;
	size_t i;

	if (json_array_size(found->luns))
		show_records(ctl, &(struct show_list){ .columns = of_luns, .right = 1 << 1 | 1 << 3,
						       .row = row_of_found_lun }, found->luns);
	if (json_array_size(found->luns) && json_array_size(found->exports))
		putchar('\n');
	if (json_array_size(found->exports))
		show_records(ctl, &(struct show_list){ .columns = of_exports,
						       .right = 1 << 1 | 1 << 2,
						       .row = row_of_export }, found->exports);
	fflush(stdout);
	json_array_foreach(found->problems, i, problem)
		ctl_warn("%s", json_string_value(problem));
	warn_of_portals(found);
	say_commands(ctl->call, found);
}

static bool refuse_nothing_found(const struct storage_search *found,
				 struct ctl_error *ret_error)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	const json_t *text;
	size_t i;

	json_array_extend(found->problems, found->absent);
	json_array_foreach(found->problems, i, text)
		buf_printf(&why, ". %s", json_string_value(text));
	return CTL_REFUSE(ret_error, "failed", "no storage was found on %s%s", found->host,
			  buf_str(&why));
}

static bool find_storage(struct ctl *ctl, struct storage_search *found,
			 struct ctl_error *ret_error)
{
	const char *only = cli_value(ctl->call, "only") ?: "";
	json_auto_t *status = NULL, *volumes = NULL;

	if (!read_question(ctl->call, found, ret_error))
		return false;
	if (geteuid() != 0)
		return CTL_REFUSE(ret_error, "denied", "a server admits only root of a node: run "
				  "this command as root");
	if (!ctl_ask_object(ctl, ctl_request("status"), &status, ret_error))
		return false;
	found->cluster = field_text(json_object_get(status, "cluster"), "uuid");
	if (strcmp(only, "nfs") != 0)
		search_server(ctl->call, found, true);
	if (strcmp(only, "iscsi") != 0 && !found->port)
		search_server(ctl->call, found, false);
	if (!json_array_size(found->luns) && !json_array_size(found->exports))
		return refuse_nothing_found(found, ret_error);
	if (!ctl_ask_list(ctl, ctl_request("volumes"), &volumes, ret_error))
		return false;
	complete_exports(found, volumes);
	return complete_luns(ctl, found, volumes, ret_error);
}

int cmd_volume_find(struct ctl *ctl, const struct cli_call *call)
{
	json_auto_t *luns = json_array(), *exports = json_array();
	json_auto_t *problems = json_array(), *absent = json_array();
	struct storage_search found = { .luns = luns, .exports = exports, .problems = problems,
					    .absent = absent };
	struct ctl_error error = { 0 };
	int exit = EXIT_OK;

	if (!find_storage(ctl, &found, &error))
		exit = ctl_fail(ctl, &error);
	else if (ctl->json)
		exit = ctl_print_json(json_pack("{s:O,s:O,s:O}", "luns", luns, "exports", exports,
						"problems", problems));
	else
		print_found(ctl, &found);
	secret_wipe(&found.secret);
	free(found.host);
	return exit;
}
