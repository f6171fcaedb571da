/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * peer answer: the handler of the receiver (backup/peer/README.md). A peer is not trusted. It
 * changes only the VMs whose points it has sent. It learns the uuid of each VM, and whether it
 * runs.
 */
#include <sys/mman.h>
#include <unistd.h>

#include "api/json_field.h"
#include "backup/file.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/cli/table.h"
#include "clusterctl/client/arguments.h"
#include "clusterctl/client/job.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/import/import.h"
#include "clusterctl/site/bridges.h"
#include "clusterctl/site/copy_volume.h"
#include "clusterctl/site/lock.h"
#include "clusterctl/site/standby.h"
#include "clusterctl/site/takeover.h"
#include "file/file.h"
#include "process/clock.h"
#include "wire/limits.h"

enum {
	QUESTION_MAX = 64 * 1024,
	NOTES_MAX = 8192, /* bytes */
	START_MS = 300000,
	RESERVE_MIB = 1024,       /* standby disks leave the running VMs of a volume so much */
	POINTS_WAIT_MS = 3600000, /* for a removal of old points */
};

struct asked {
	struct site site;
	const json_t *peer;
	const json_t *question;
	const char *uuid;
	json_t *answer;
	struct copies copies;
};

static const char *asker(const struct asked *asked)
{
	return field_text(asked->peer, "name");
}

static bool is_this_sites(const struct asked *asked)
{
	const json_t *word = site_find(asked->site.vms, "uuid", asked->uuid);

	return word && !field_is(word, "there", "away");
}

static struct copy *find_copy(struct asked *asked, struct ctl_error *ret_error)
{
	copies_free(&asked->copies);
	return copies_find_of(&asked->site, asked->peer, asked->uuid, &asked->copies, ret_error);
}

static void add_words(const struct asked *asked, bool has_sides, json_t *words)
{
	const json_t *vm;
	size_t i;

	json_array_foreach(asked->site.vms, i, vm)
		if ((field_is(vm, "peer", asker(asked)) || field_number(vm, "term")) == has_sides &&
		    json_array_size(words) < WIRE_SITE_VMS_MAX)
			json_array_append_new(words, json_pack("{s:s,s:s,s:I}", "uuid",
							       field_text(vm, "uuid"), "there",
							       field_text(vm, "there"), "term",
							       field_number(vm, "term")));
}

/*
 * The other VMs follow while there is room. One may be restored from the peer's points, or may have
 * lost its replica while the peer still has a copy: a failover there must learn that it runs here.
 */
static bool answer_vms(struct asked *asked, struct ctl_error *ret_error)
{
	json_t *words = json_array();

	add_words(asked, true, words);
	add_words(asked, false, words);
	json_object_set_new(asked->answer, "vms", words);
	return true;
}

static bool answer_may_receive(struct asked *asked, struct ctl_error *ret_error)
{
	const json_t *word = site_find(asked->site.vms, "uuid", asked->uuid);
	bool is_anothers = *field_text(word, "peer") && !field_is(word, "peer", asker(asked));

	if (is_this_sites(asked))
		return site_refuse(ret_error, "wrong-state",
				   "the receiving site has a VM of its own with the same UUID");
	copies_free(&asked->copies);
	copies_read(&asked->site, asked->uuid, &asked->copies);
	for (size_t i = 0; i < asked->copies.n; i++)
		is_anothers |= asked->copies.items[i].peer &&
			       asked->copies.items[i].peer != asked->peer;
	return !is_anothers ||
	       site_refuse(ret_error, "wrong-state",
			   "another peer already sends restore points of that VM");
}

/* A process that finds the lock taken leaves its point to the one that has it. */
static bool answer_received(struct asked *asked, struct ctl_error *ret_error)
{
	_cleanup_(json_decrefp) json_t *volumes = copy_volumes(&asked->site);
	struct copy *copy = find_copy(asked, ret_error);
	struct ctl *ctl = asked->site.ctl;
	_cleanup_(closep) int lock = -1;
	_cleanup_(freep) char *shown = NULL;

	if (!copy)
		return false;
	if (!site_lock_try(copy->path, SITE_LOCK_STANDBY, &lock, ret_error))
		return strcmp(ret_error->code, "busy") == 0;
	while (!site_lock_is_held(copy->path, SITE_LOCK_TAKEOVER)) {
		_cleanup_(closep) int points = -1;
		const struct backup_point *point;
		const json_t *volume;

		ctl->end_ms = clock_ms() + POINTS_WAIT_MS;
		if (!site_lock_await(ctl, copy->path, SITE_LOCK_POINTS, &points, ret_error) ||
		    !site_refresh(&asked->site, ret_error) || !copy_refresh(copy, ret_error))
			return false;
		point = copy_newest(copy);
		if (!point || is_this_sites(asked) || (shown && strcmp(shown, point->name) == 0))
			return true;
		volume = copy_volume_choose(&asked->site, volumes, copy->replica.volume, copy->uuid,
					    ret_error);
		if (!volume || !copy_volumes_clear(volumes, volume, copy->uuid, ret_error) ||
		    !standby_update(ctl, field_text(volume, "target"), point,
				    (uint64_t)RESERVE_MIB << 20, ret_error))
			return false;
		free(shown);
		shown = mem_strdup(point->name);
	}
	return true;
}

/* ---- check ---- */

static bool has_networks(const struct asked *asked, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *back = bridges_reversed(field_text(asked->question, "bridges"));
	_cleanup_(import_end) struct import import = { 0 };
	const json_t *network;
	size_t i;

	if (!import_begin(&import, asked->site.ctl, asked->site.ctl->call, ret_error))
		return false;
	json_array_foreach(json_object_get(asked->question, "networks"), i, network) {
		const char *kind = field_is(network, "kind", "network") ? "network" : "bridge";
		_cleanup_(freep) char *bridges = import_bridges(&import);
		const json_t *net = import_net(&import, field_text(network, "net"));
		_cleanup_(freep) char *home = bridges_there(back, field_text(net, "bridge"));

		/* On the way back the pair would win, and the card would keep this site's VLAN. */
		if (home)
			return site_refuse(ret_error, "invalid",
					   "a card on the network %s would return to the bridge "
					   "%.64s with the wrong VLAN, because --bridge maps that "
					   "to %s, which has the network at the receiving site: "
					   "map %.64s to another bridge",
					   field_text(net, "name"), home, field_text(net, "bridge"),
					   home);
		if (!import_knows_nodes(&import) || net ||
		    import_has_network(&import, kind, field_text(network, "name")))
			continue;
		if (*field_text(network, "net"))
			return site_refuse(ret_error, "invalid",
					   "the receiving site has neither a network %.64s nor a "
					   "%s %.64s: add that network there with clusterctl "
					   "network add, or add --bridge %.64s=BRIDGE to "
					   "clusterctl replica add%s%s",
					   field_text(network, "net"), kind,
					   field_text(network, "name"), field_text(network, "here"),
					   *bridges ? ", where BRIDGE is one of " : "", bridges);
		return site_refuse(ret_error, "invalid",
				   "the receiving site has no %s %.64s: add --bridge %.64s=BRIDGE "
				   "to clusterctl replica add%s%s", kind,
				   field_text(network, "name"), field_text(network, "here"),
				   *bridges ? ", where BRIDGE is one of " : "", bridges);
	}
	return true;
}

static bool has_room(const struct asked *asked, const char *name, const char *path,
		     struct ctl_error *ret_error)
{
	json_int_t bytes = field_number(asked->question, "bytes");
	char wanted[TEXT_QUANTITY_SIZE], there[TEXT_QUANTITY_SIZE];
	uint64_t room = copy_volume_room(path);

	return bytes <= 0 || (uint64_t)bytes <= room ||
	       site_refuse(ret_error, "no-capacity",
			   "its volume %s has %s free, but the disks need %s: free up space there",
			   name, text_format_bytes(there, room),
			   text_format_bytes(wanted, (uint64_t)bytes));
}

static bool has_storage(struct asked *asked, struct ctl_error *ret_error)
{
	_cleanup_(json_decrefp) json_t *volumes = copy_volumes(&asked->site);
	_cleanup_(ctl_error_free) struct ctl_error tight = { 0 };
	const char *store = field_text(asked->peer, "store");
	const char *path = site_store(&asked->site, store, ret_error);
	const json_t *volume = path ? copy_volume_choose(&asked->site, volumes,
							 field_text(asked->question, "volume"),
							 asked->uuid, ret_error)
				    : NULL;
	_cleanup_(freep) char *standby =
		standby_directory(field_text(volume, "target"), asked->uuid);

	/* A store keeps no zeros, so it may do with much less than the disks take. */
	if (volume && !asked->copies.n && !has_room(asked, store, path, &tight))
		json_object_set_new(asked->answer, "warnings",
				    json_pack("[s+]", "the other site may run out of space: ",
					      tight.text));
	return volume && (backup_is_directory(standby) ||
			  has_room(asked, field_text(volume, "name"), field_text(volume, "target"),
				   ret_error));
}

static bool run_takeover(struct asked *asked, const char *point, bool is_plan, json_t **ret_verdict,
			 struct ctl_error *ret_error)
{
	struct takeover_wish wish = { "", NULL, field_number(asked->question, "term"), true,
				      field_true(asked->question, "start"), is_plan };
	struct copy *copy = find_copy(asked, ret_error);
	const struct backup_point *newest = copy ? copy_newest(copy) : NULL;

	if (!copy)
		return false;
	if (wish.term < 0 || (!is_this_sites(asked) && (!point || *point) &&
			      (!newest || (point && strcmp(point, newest->name) != 0))))
		return site_refuse(ret_error, "invalid",
				   "that restore point is not the newest one received");
	if (newest && (!point || strcmp(point, newest->name) == 0))
		wish.point = newest->name;
	/* The other site has handed the VM over, and would only ask again after a cancel. */
	if (!is_plan) {
		job_begin(asked->site.ctl, copy->name);
		job_no_return();
	}
	return takeover_run(&asked->site, copy, &wish, ret_verdict, ret_error);
}

static bool answer_check(struct asked *asked, struct ctl_error *ret_error)
{
	const json_t *namesake = site_find(asked->site.vms, "name",
					   field_text(asked->question, "name"));
	_cleanup_(ctl_error_free) struct ctl_error missing = { 0 };
	_cleanup_(json_decrefp) json_t *verdict = NULL;

	if (field_is(asked->question, "for", "stay")) {
		const struct copy *copy = find_copy(asked, &missing);
		bool is_at_work = copy && site_lock_is_held(copy->path, SITE_LOCK_TAKEOVER);

		/* A takeover that ends between the two looks is seen by the second. */
		return site_refresh(&asked->site, ret_error) &&
		       json_object_set_new(asked->answer, "claimed",
					   json_boolean(is_at_work || is_this_sites(asked))) == 0;
	}
	if (!answer_may_receive(asked, ret_error))
		return false;
	if (namesake && !site_find(asked->site.vms, "uuid", asked->uuid))
		return site_refuse(ret_error, "exists",
				   "another VM at that site is named %s: rename one of them with "
				   "clusterctl vm rename",
				   field_text(namesake, "name"));
	return has_storage(asked, ret_error) && has_networks(asked, ret_error) &&
	       (!field_is(asked->question, "for", "take") ||
		run_takeover(asked, NULL, true, &verdict, ret_error));
}

/* ---- take ---- */

static bool answer_take(struct asked *asked, struct ctl_error *ret_error)
{
	static const char *const keys[] = { "vm", "point", "at_ms", "files", "old_files", "not_set",
					    "done_before", "problem" };
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	_cleanup_(json_decrefp) json_t *verdict = NULL, *vm = NULL;
	struct ctl *ctl = asked->site.ctl;

	if (!run_takeover(asked, field_text(asked->question, "point"), false, &verdict,
			  ret_error) ||
	    !site_ask_vm(ctl, asked->uuid, &vm, ret_error))
		return false;
	for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
		json_object_set(asked->answer, keys[i], json_object_get(verdict, keys[i]));
	ctl->timeout_ms = START_MS;
	ctl->end_ms = clock_ms() + START_MS;
	/* An earlier question may have begun the start. */
	if (!site_await(ctl, field_number(verdict, "op") ? verdict : vm, &error) ||
	    !site_ask_vm(ctl, asked->uuid, &vm, &error))
		json_object_set_new(asked->answer, "problem", json_string(error.text));
	else if (field_is(vm, "state", "failed") || site_vm_fails_to_start(vm))
		json_object_set_new(asked->answer, "problem",
				    json_string(field_text(vm, "detail")));
	json_object_set_new(
		asked->answer, "node",
		json_string(field_true(vm, "parked") ? "" : field_text(vm, "owner_name")));
	return true;
}

/* ---- the whole ---- */

static bool answer_question(struct ctl *ctl, struct asked *asked, struct ctl_error *ret_error)
{
	static const struct {
		const char *ask;
		bool (*answer)(struct asked *asked, struct ctl_error *ret_error);
	} questions[] = {
		{ "vms", answer_vms },		 { "may-receive", answer_may_receive },
		{ "received", answer_received }, { "check", answer_check },
		{ "take", answer_take },
	};

	asked->uuid = field_text(asked->question, "uuid");
	for (size_t i = 0; i < ARRAY_SIZE(questions); i++) {
		if (!field_is(asked->question, "ask", questions[i].ask))
			continue;
		if (questions[i].answer != answer_vms && !backup_valid_uuid(asked->uuid))
			return site_refuse(ret_error, "invalid",
					   "the request contains no valid UUID");
		if (!site_open(&asked->site, ctl, ret_error) ||
		    !site_refresh(&asked->site, ret_error))
			return false;
		asked->peer = site_get_peer(&asked->site, cli_word(ctl->call, 0), ret_error);
		return asked->peer && questions[i].answer(asked, ret_error);
	}
	return site_refuse(ret_error, "invalid", "that site does not support this request");
}

/* The lines that were written to a file for people. */
static json_t *notes_of(int fd)
{
	char text[NOTES_MAX + 1], *rest = text, *line;
	ssize_t n = pread(fd, text, NOTES_MAX, 0);
	json_t *notes = json_array();

	text[n > 0 ? n : 0] = '\0';
	if (n == NOTES_MAX && strrchr(text, '\n'))
		*strrchr(text, '\n') = '\0';
	while ((line = strsep(&rest, "\n")))
		if (*line)
			json_array_append_new(notes, json_string(line));
	if (n == NOTES_MAX)
		json_array_append_new(notes,
				      json_sprintf("Warning: this list was truncated after %d "
						   "bytes, so more parts may have been left out: "
						   "compare vm dumpxml and vm show at both sites.",
						   NOTES_MAX));
	return notes;
}

int cmd_peer_answer(struct ctl *ctl, const struct cli_call *call)
{
	_cleanup_(json_decrefp) json_t *question = NULL;
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	_cleanup_(buf_free) struct buf text = { 0 };
	_cleanup_(closep) int notes = -1;
	struct asked asked = { .answer = json_pack("{s:b}", "ok", true) };

	if (arguments_read_text("-", QUESTION_MAX, &text) == 0)
		question = json_loadb(buf_str(&text), text.len, JSON_REJECT_DUPLICATES, NULL);
	asked.question = question;
	/* The person who reads about a takeover is at the other site. */
	if (field_is(question, "ask", "take") && (notes = memfd_create("notes", MFD_CLOEXEC)) >= 0)
		dup2(notes, STDERR_FILENO);
	if (!answer_question(ctl, &asked, &error)) {
		_cleanup_(freep) char *clean = table_clean(error.text);

		job_hear(clean);
		job_end(error.exit ?: EXIT_FAILED);
		json_decref(asked.answer);
		asked.answer =
			json_pack("{s:b,s:s,s:b}", "ok", false, "text", clean, "unknown",
				  error.exit == EXIT_UNKNOWN || error.exit == EXIT_NO_QUORUM ||
					  error.exit == EXIT_NO_DAEMON);
	} else if (notes >= 0) {
		json_object_set_new(asked.answer, "notes", notes_of(notes));
	}
	if (*field_text(asked.answer, "problem")) {
		job_hear(field_text(asked.answer, "problem"));
		job_end(EXIT_FAILED);
	}
	copies_free(&asked.copies);
	site_close(&asked.site);
	return ctl_print_json(asked.answer);
}
