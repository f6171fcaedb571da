/* SPDX-License-Identifier: GPL-2.0-or-later */
/* replica test and test-end. A tag and the notes tell the VM of a test from all others. */
#include "api/json_field.h"
#include "backup/file.h"
#include "base/mem.h"
#include "clusterctl/backup/restore_settings.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/change.h"
#include "clusterctl/site/arrival.h"
#include "clusterctl/site/copy_volume.h"
#include "clusterctl/site/lock.h"
#include "file/file.h"
#include "wire/limits.h"

#define TAG "replica-test"
#define ENDING "-test"

static char *name_of_test(const char *vm)
{
	return mem_printf("%.*s" ENDING, (int)(WIRE_NAME_MAX - strlen(ENDING)), vm);
}

/* *ret_vm stays NULL if there is no test. */
static bool find_test(struct ctl *ctl, const char *name, json_t **ret_vm,
		      struct ctl_error *ret_error)
{
	if (site_ask_vm(ctl, name, ret_vm, ret_error))
		return field_lists(json_object_get(*ret_vm, "tags"), TAG) ||
		       site_refuse(ret_error, "exists",
				   "%s lacks the tag " TAG ", so it is not a test VM and is left "
				   "alone: free up the name with clusterctl vm rename",
				   name);
	if (ret_error->exit != EXIT_NO_SUCH)
		return false;
	ctl_error_free(ret_error);
	return true;
}

/* ---- replica test ---- */

static char *network_text(const struct cli_call *call)
{
	if (cli_has(call, "network"))
		return mem_printf("on the bridge %s", cli_value(call, "network"));
	return mem_strdup(cli_has(call, "same-network") ? "on the networks of the real VM"
							: "with its links down");
}

static bool add_test(struct arrival *arrival, const char *notes, bool is_plan,
		     struct ctl_error *ret_error)
{
	_cleanup_(json_decrefp) json_t *verdict = NULL;
	json_t *request = arrival_request(arrival);

	json_object_update_new(request, json_pack("{s:s,s:s,s:o*}", "tags", TAG, "notes", notes,
						  "plan", is_plan ? json_true() : NULL));
	return ctl_change(arrival->restore.import.ctl, request, &verdict, ret_error);
}

/* Only a plan fails for this: a test that does not start can be made smaller, and started then. */
static bool test_could_start(struct arrival *arrival, struct ctl_error *ret_error)
{
	struct ctl *ctl = arrival->restore.import.ctl;
	_cleanup_(json_decrefp) json_t *verdict = NULL;
	json_t *request = arrival_request(arrival);

	json_object_update_new(request, json_pack("{s:s,s:b}", "wanted", "running", "plan", true));
	return ctl_change(ctl, request, &verdict, ret_error) &&
	       arrival_could_start(ctl, verdict, ret_error);
}

static bool make_test(struct site *site, const struct copy *copy, const struct arrival_wish *wish,
		      const char *notes, struct ctl_error *ret_error)
{
	_cleanup_(arrival_close) struct arrival arrival = { 0 };
	_cleanup_(json_decrefp) json_t *changes = NULL;
	struct restore *restore = &arrival.restore;
	_cleanup_(closep) int lock = -1;

	if (!site_lock_await(site->ctl, copy->path, SITE_LOCK_POINTS, &lock, ret_error) ||
	    !arrival_open(&arrival, site->ctl, copy, wish, ret_error))
		return false;
	if (wish->is_plan)
		return test_could_start(&arrival, ret_error);
	if (!add_test(&arrival, notes, true, ret_error))
		return false;
	if (!restore_make_files(restore, ret_error) ||
	    !arrival_put_tpm(&arrival, restore_tpm_directory(restore), ret_error) ||
	    !add_test(&arrival, notes, false, ret_error)) {
		restore_give_up(restore, ret_error->exit);
		return false;
	}
	changes = arrival_settings(&arrival, copy, NULL);
	json_decref(restore_settings_apply(site->ctl, wish->as, changes));
	return true;
}

static bool begin_test(struct site *site, const struct copy *copy, const struct cli_call *call,
		       const char *name, const char *network, struct ctl_error *ret_error)
{
	_cleanup_(json_decrefp) json_t *volumes = copy_volumes(site);
	const struct backup_point *point = copy_choose(copy, cli_value(call, "point"), ret_error);
	const json_t *volume =
		point ? copy_volume_choose(site, volumes,
					   cli_value(call, "volume") ?: copy->replica.volume,
					   copy->uuid, ret_error)
		      : NULL;
	struct arrival_wish wish = { .volume = field_text(volume, "name"), .as = name,
				     .bridge = cli_value(call, "network"),
				     .avoids_own_network = !cli_has(call, "same-network"),
				     .is_plan = cli_has(call, "plan") };
	_cleanup_(freep) char *notes = NULL;

	if (!volume)
		return false;
	wish.point = point->name;
	wish.is_unplugged = !wish.bridge && wish.avoids_own_network;
	notes = mem_printf("Test of %s, %s, from %s", copy->name, network, point->name);
	return make_test(site, copy, &wish, notes, ret_error);
}

/* A repetition goes on with the test that is there, unless it asks for another one. */
static bool is_that_test(const json_t *vm, const struct copy *copy, const char *network,
			 const char *point, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *begin =
		mem_printf("Test of %s, %s, from %s", copy->name, network, point ? point : "");

	if (strncmp(field_text(vm, "notes"), begin, strlen(begin)) != 0)
		return site_refuse(ret_error, "exists",
				   "another test is in progress (%s): run clusterctl replica "
				   "test-end %s first",
				   field_text(vm, "notes"), copy->name);
	ctl_say("%s already exists: %s", field_text(vm, "name"), field_text(vm, "notes"));
	return true;
}

int cmd_replica_test(struct ctl *ctl, const struct cli_call *call)
{
	_cleanup_(freep) char *name = NULL, *network = network_text(call);
	_cleanup_(json_decrefp) json_t *vm = NULL;
	_cleanup_(site_close) struct site site = { 0 };
	_cleanup_(copies_free) struct copies copies = { 0 };
	struct ctl_error error = { 0 };
	const struct copy *copy = NULL;

	if (site_open(&site, ctl, &error))
		copy = copies_find(&site, cli_word(call, 0), &copies, &error);
	if (!copy)
		return ctl_fail(ctl, &error);
	name = name_of_test(copy->name);
	if (!find_test(ctl, name, &vm, &error) ||
	    !(vm ? is_that_test(vm, copy, network, cli_value(call, "point"), &error)
		 : begin_test(&site, copy, call, name, network, &error)))
		return ctl_fail(ctl, &error);
	if (cli_has(call, "plan")) {
		ctl_say("%s would start %s", name, network);
		return ctl->json ? ctl_print_json(json_pack("{s:s}", "vm", name)) : EXIT_OK;
	}
	ctl_say("%s is starting %s; to remove it, run clusterctl replica test-end %s.",
		name, network,
		copy->name);
	return change_command(ctl, "vm_want",
			      json_pack("{s:s,s:s}", "name", name, "wanted", "running"),
			      &(struct change){ .name = name, .done = "%s runs" });
}

/* ---- replica test-end ---- */

static int remove_with_disks(struct ctl *ctl, const char *name)
{
	_cleanup_(argv_free) struct argv words = { 0 };
	const struct cli_call *own = ctl->call;
	struct cli_call call;
	int exit;

	argv_add_all(&words, ctl_cli.program, "vm", "remove", name, "--with-disks", NULL);
	if (cli_parse(&ctl_cli, (int)words.count, argv_items(&words), stderr, &call) < 0)
		return EXIT_USAGE;
	ctl->call = &call;
	exit = cmd_vm_remove(ctl, &call);
	ctl->call = own;
	return exit;
}

int cmd_replica_test_end(struct ctl *ctl, const struct cli_call *call)
{
	_cleanup_(json_decrefp) json_t *vm = NULL;
	_cleanup_(site_close) struct site site = { 0 };
	_cleanup_(copies_free) struct copies copies = { 0 };
	_cleanup_(ctl_error_free) struct ctl_error missing = { 0 };
	_cleanup_(freep) char *name = NULL;
	struct ctl_error error = { 0 };
	const struct copy *copy;

	if (!site_open(&site, ctl, &error))
		return ctl_fail(ctl, &error);
	/* The copy may have been removed during the test. */
	copy = copies_find(&site, cli_word(call, 0), &copies, &missing);
	name = name_of_test(copy ? copy->name : cli_word(call, 0));
	/* People also type the name of the test itself. */
	if (!copy && strstr(cli_word(call, 0), ENDING) && !site_find(site.vms, "name", name)) {
		free(name);
		name = mem_strdup(cli_word(call, 0));
	}
	if (!find_test(ctl, name, &vm, &error))
		return ctl_fail(ctl, &error);
	if (!vm && !copy)
		return ctl_fail(ctl, &missing);
	if (vm && !cli_has(call, "plan"))
		return site_stop_vm(ctl, name, true, &error) ? remove_with_disks(ctl, name)
							     : ctl_fail(ctl, &error);
	ctl_say(vm ? "%s would be powered off and removed with its disks"
		   : "%s does not exist: no test is in progress", name);
	return ctl->json ? ctl_print_json(json_pack("{s:s}", "vm", name)) : EXIT_OK;
}
