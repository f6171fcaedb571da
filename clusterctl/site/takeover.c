/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/site/takeover.h"

#include <errno.h>
#include <unistd.h>

#include "api/json_field.h"
#include "backup/file.h"
#include "backup/sums.h"
#include "base/mem.h"
#include "clusterctl/backup/restore_settings.h"
#include "clusterctl/client/job.h"
#include "clusterctl/report/change.h"
#include "clusterctl/report/show.h"
#include "clusterctl/site/arrival.h"
#include "clusterctl/site/bridges.h"
#include "clusterctl/site/copy_volume.h"
#include "clusterctl/site/lock.h"
#include "clusterctl/site/note.h"
#include "clusterctl/site/peer_call.h"
#include "clusterctl/site/replica.h"
#include "clusterctl/site/standby.h"
#include "clusterctl/vm/definition.h"
#include "clusterctl/vm/settings_compare.h"
#include "clusterctl/vm/staging.h"
#include "domain/boot_medium.h"
#include "domain/device/tpm.h"
#include "domain/metadata.h"
#include "file/file.h"
#include "process/clock.h"

enum {
	VARIABLES_MAX = 64 << 20,
	MERGE_STALL_MS = 600000, /* of the snapshot of the last backup of a VM that is away */
	ASK_AGAIN_MS = 30000, /* a dead site makes each question wait, so a young answer will do */
};

struct takeover {
	struct site *site;
	struct ctl *ctl;
	struct copy *copy;
	const struct takeover_wish *wish;
	uint64_t begun_ms;
	json_t *volumes;
	json_t *vm;		/* its record before; NULL: the cluster has none */
	json_t *note;
	char *note_directory, *note_name;
	struct arrival arrival;
};

static void takeover_free(struct takeover *takeover)
{
	json_decref(takeover->volumes);
	json_decref(takeover->vm);
	json_decref(takeover->note);
	free(takeover->note_directory);
	free(takeover->note_name);
	arrival_close(&takeover->arrival);
}

static json_int_t term_of(const json_t *vm)
{
	return field_number(json_object_get(vm, "site"), "term");
}

static bool is_away(const json_t *vm)
{
	return field_is(json_object_get(vm, "site"), "state", "away");
}

static const json_t *disks_of(const json_t *vm)
{
	return json_object_get(json_object_get(vm, "essence"), "disks");
}

/* ---- the note ---- */

static char *notes_on(const json_t *volume, const char *uuid)
{
	_cleanup_(freep) char *standby = standby_directory(field_text(volume, "target"), uuid);

	return file_path_above(standby);
}

static void find_note(struct takeover *takeover, const char *uuid)
{
	const json_t *volume;
	size_t i;

	takeover->note_name = mem_printf("%s.taken", uuid);
	json_array_foreach(takeover->volumes, i, volume) {
		_cleanup_(freep) char *directory = notes_on(volume, uuid);

		takeover->note = note_read(directory, takeover->note_name);
		if (takeover->note) {
			takeover->note_directory = steal_ptr(directory);
			return;
		}
	}
}

static void drop_note(struct takeover *takeover)
{
	if (takeover->note_directory)
		note_remove(takeover->note_directory, takeover->note_name);
	free(steal_ptr(takeover->note_directory));
	json_decref(steal_ptr(takeover->note));
}

/* The files of an earlier try are whole, and no guest has had them. */
static bool note_has_files(const struct takeover *takeover)
{
	const json_t *note = takeover->note, *file;
	size_t i;

	json_array_foreach(json_object_get(note, "files"), i, file)
		if (access(field_text(file, "path"), F_OK) < 0)
			return false;
	return note && field_is(note, "point", takeover->wish->point) &&
	       field_is(note, "vm", takeover->copy->name) &&
	       field_number(note, "own_term") == term_of(takeover->vm) &&
	       field_true(note, "handed") == takeover->wish->is_handed;
}

/* The VM of the record is the one that an earlier try has made. */
static bool note_is_of_vm(const struct takeover *takeover)
{
	const json_t *note = takeover->note, *disk;
	const json_t *first = json_array_get(json_object_get(note, "files"), 0);
	size_t i;

	if (!note || (takeover->wish->is_handed && !field_true(note, "handed")))
		return false;
	json_array_foreach(disks_of(takeover->vm), i, disk)
		if (field_is(disk, "source", field_text(first, "path")) ||
		    field_lists(json_object_get(disk, "chain"), field_text(first, "path")))
			return true;
	/* A backup may have begun, whose snapshot hides the image. */
	return json_array_size(json_object_get(takeover->vm, "snapshots")) &&
	       term_of(takeover->vm) > field_number(note, "own_term");
}

/* The paths of all that the tries since the VM's last change of sides have made; may be NULL. */
static json_t *made_before(const struct takeover *takeover)
{
	return field_number(takeover->note, "own_term") == term_of(takeover->vm)
		       ? json_object_get(takeover->note, "made")
		       : NULL;
}

static json_t *new_files_of(const struct restore *restore)
{
	json_t *paths = json_array();

	for (size_t i = 0; i < restore->files_n; i++)
		if (restore->files[i].path)
			json_array_append_new(paths, json_string(restore->files[i].path));
	return paths;
}

/* A new file may have taken the path of an old one that was gone. */
static void add_old_file(const struct takeover *takeover, json_t *paths, const char *path)
{
	const struct restore *restore = &takeover->arrival.restore;
	_cleanup_(json_decrefp) json_t *fresh = new_files_of(restore);

	if (path && *path && !field_lists(paths, path) && !field_lists(fresh, path) &&
	    access(path, F_OK) == 0 && !restore_old_file_is_needed(restore, path))
		json_array_append_new(paths, json_string(path));
}

static json_t *old_files_of(const struct takeover *takeover)
{
	const char *xml = field_text(takeover->vm, "xml");
	_cleanup_(freep) char *variables = *xml ? domain_variables_path(xml, strlen(xml)) : NULL;
	json_t *paths = json_array(), *item;
	size_t i;

	json_array_foreach(disks_of(takeover->vm), i, item)
		if ((!field_true(item, "cdrom") && !field_true(item, "readonly") &&
		     !field_true(item, "shareable")) ||
		    (takeover->arrival.restore.seed &&
		     boot_medium_is_seed(field_text(item, "source"))))
			add_old_file(takeover, paths, field_text(item, "source"));
	add_old_file(takeover, paths, variables);
	json_array_foreach(json_object_get(takeover->note, "files"), i, item)
		add_old_file(takeover, paths, field_text(item, "path"));
	json_array_foreach(json_object_get(takeover->note, "old_files"), i, item)
		add_old_file(takeover, paths, json_string_value(item));
	return paths;
}

/* A record that an earlier try has added holds nothing of this cluster's own. */
static const json_t *old_vm(const struct takeover *takeover)
{
	return term_of(takeover->vm) || !field_true(takeover->note, "adds") ? takeover->vm : NULL;
}

static json_t *note_make(const struct takeover *takeover, json_t *settings)
{
	const struct takeover_wish *wish = takeover->wish;
	json_t *note = restore_answer(&takeover->arrival.restore);
	json_t *made = new_files_of(&takeover->arrival.restore);

	json_array_extend(made, made_before(takeover));
	json_object_set_new(note, "made", made);
	json_object_set_new(note, "adds", json_boolean(!takeover->vm));
	json_object_update_new(note, json_pack("{s:I,s:I,s:b,s:b,s:O,s:o}", "term", wish->term,
					       "own_term", term_of(takeover->vm), "handed",
					       wish->is_handed, "starts", wish->starts, "settings",
					       settings, "old_files", old_files_of(takeover)));
	return note;
}

/* ---- 1 and 2: the files ---- */

static int stage_file(const struct takeover *takeover, const struct restore_file *file,
		      const struct incoming *incoming, bool is_disk, struct buf *why)
{
	_cleanup_(freep) char *to = staging_path(incoming, file->copy.file);
	_cleanup_(freep) char *image =
		standby_image(file->volume, takeover->copy->uuid, file->copy.what);
	_cleanup_(buf_free) struct buf content = { 0 };
	int r = is_disk ? 0 : backup_sums_check_file(takeover->arrival.restore.found.point,
						     strrchr(file->copy.image.path, '/') + 1, NULL,
						     why);

	if (r < 0)
		return r;
	if (is_disk)
		r = link(image, to) < 0 ? -errno : 0;
	else
		r = backup_file_read(file->copy.image.path, VARIABLES_MAX, &content)
			    ?: backup_file_write(to, buf_str(&content), content.len);
	return r < 0 ? backup_fail(why, r, "cannot create %s: %s", file->path, strerror(-r)) : 0;
}

static bool make_files(struct takeover *takeover, const json_t *volume,
		       struct ctl_error *ret_error)
{
	const struct restore *restore = &takeover->arrival.restore;
	_cleanup_(staging_closep) struct incoming *incoming = NULL;
	const char *path = field_text(volume, "target");
	_cleanup_(buf_free) struct buf why = { 0 };
	json_auto_t *settings = NULL;
	json_t *note;
	int r;

	if (!standby_update(takeover->ctl, path, restore->found.point, 0, ret_error))
		return false;
	/* This reads all stores, and one may hang: no file may have landed without a note then. */
	settings = arrival_settings(&takeover->arrival, takeover->copy, old_vm(takeover));
	job_no_return();
	r = staging_join(path, import_directory(&restore->import), &incoming, &why);
	for (size_t i = 0; r == 0 && i < restore->files_n; i++)
		if (restore->files[i].path)
			r = stage_file(takeover, &restore->files[i], incoming, i < restore->disks_n,
				       &why);
	if (r < 0 || staging_land(incoming, &why) < 0)
		return site_refuse(ret_error, "invalid", "%s", buf_str(&why));
	note = note_make(takeover, settings);
	drop_note(takeover);
	takeover->note = note;
	takeover->note_directory = notes_on(volume, takeover->copy->uuid);
	r = note_write(takeover->note_directory, takeover->note_name, json_incref(note));
	if (r == 0)
		return true;
	staging_undo(incoming);
	return site_refuse(ret_error, "invalid", "%s cannot be written: %s",
			   takeover->note_directory, strerror(-r));
}

/* ---- 3: the definition ---- */

static bool await_old_vm(struct takeover *takeover, struct ctl_error *ret_error)
{
	const char *name = takeover->copy->name;

	if (!site_await_merge(takeover->ctl, takeover->copy->uuid, MERGE_STALL_MS, &takeover->vm,
			      ret_error))
		return false;
	if (!json_array_size(json_object_get(takeover->vm, "snapshots")) &&
	    !*field_text(takeover->vm, "image"))
		return true;
	return site_refuse(
		ret_error, "wrong-state",
		"the old VM %s has snapshots or saved memory, which are only valid with its old "
		"disks. Remove snapshots with clusterctl vm snapshot remove %s SNAPSHOT. Discard "
		"saved memory with vm stop --force (not possible for a failed VM). Alternatively, "
		"remove the old VM with clusterctl vm remove %s, which keeps its disks",
		name, name, name);
}

static bool send_definition(const struct takeover *takeover, bool is_plan,
			    struct ctl_error *ret_error)
{
	bool foresees_start = takeover->wish->is_plan && takeover->wish->starts;
	json_t *essence = json_object_get(takeover->vm, "essence");
	_cleanup_(json_decrefp) json_t *verdict = NULL;
	json_t *request = takeover->vm ? json_pack("{s:s,s:s,s:s,s:O*}", "do", "vm-edit", "name",
						   takeover->copy->name, "xml",
						   takeover->arrival.restore.import.xml, "digest",
						   json_object_get(essence, "digest"))
				       : arrival_request(&takeover->arrival);

	json_object_set_new(request, "strict", json_false());
	if (is_plan)
		json_object_set_new(request, "plan", json_true());
	/* A switch learns so that the VM would find no place, before it stops the VM. */
	if (!takeover->vm && foresees_start)
		json_object_set_new(request, "wanted", json_string("running"));
	else if (!takeover->vm)
		json_object_set_new(request, "away", json_true());
	return ctl_change(takeover->ctl, request, &verdict, ret_error) &&
	       (!foresees_start || arrival_could_start(takeover->ctl, verdict, ret_error));
}

/* The files may have taken hours. */
static bool peer_still_agrees(const struct takeover *takeover, struct ctl_error *ret_error)
{
	_cleanup_(ctl_error_free) struct ctl_error silence = { 0 };
	_cleanup_(json_decrefp) json_t *word = NULL;
	const struct copy *copy = takeover->copy;
	bool is_handed = takeover->wish->is_handed;

	if (takeover->wish->is_forced ||
	    (!is_handed && clock_ms() - takeover->begun_ms < ASK_AGAIN_MS) ||
	    !peer_call_about(takeover->ctl, copy->peer, copy->uuid, &word, &silence))
		return true;
	if (is_handed ? field_is(word, "there", "away") : !field_is(word, "there", "runs"))
		return true;
	return site_refuse(ret_error, "wrong-state",
			   "%s now %s %s, so the VM is not started a second time",
			   copy_sender(copy), is_handed ? "keeps" : "runs", copy->name);
}

/* The TPM is there before a new VM could start, and never meets the old disks of a VM. */
static bool define_vm(struct takeover *takeover, struct ctl_error *ret_error)
{
	const struct arrival *arrival = &takeover->arrival;
	_cleanup_(freep) char *xml = NULL;

	if (!takeover->vm)
		return arrival_put_tpm(arrival, restore_tpm_directory(&arrival->restore),
				       ret_error) &&
		       send_definition(takeover, false, ret_error);
	if (!site_ask_vm(takeover->ctl, takeover->copy->uuid, &takeover->vm, ret_error))
		return false;
	if (!is_away(takeover->vm))
		return site_refuse(ret_error, "wrong-state",
				   "replica stay was run in the meantime, so %s was kept with its "
				   "old disks",
				   takeover->copy->name);
	if (field_true(takeover->note, "adds") && note_is_of_vm(takeover))
		return true;
	return send_definition(takeover, false, ret_error) &&
	       definition_get(takeover->ctl, takeover->copy->name, &xml, ret_error) &&
	       arrival_put_tpm(arrival, tpm_directory_in(xml), ret_error);
}

static void name_files(const struct takeover *takeover, struct ctl_error *error)
{
	const json_t *first = json_array_get(json_object_get(takeover->note, "files"), 0);
	char *text = mem_printf("%s; %s and the VM's other new files are kept for the next attempt",
				error->text,
				field_text(first, "path"));

	free(error->own);
	error->text = error->own = text;
}

static bool make_vm(struct takeover *takeover, struct ctl_error *ret_error)
{
	const struct takeover_wish *wish = takeover->wish;
	struct restore *restore = &takeover->arrival.restore;
	_cleanup_(closep) int standby = -1, points = -1;
	struct copy *copy = takeover->copy;
	struct ctl *ctl = takeover->ctl;
	struct arrival_wish wanted = { wish->point, .keeps_genid = wish->is_handed,
				       .is_plan = wish->is_plan };
	const json_t *volume;

	if (!await_old_vm(takeover, ret_error) ||
	    (!wish->is_plan &&
	     !site_lock_await(ctl, copy->path, SITE_LOCK_STANDBY, &standby, ret_error)) ||
	    !site_lock_await(ctl, copy->path, SITE_LOCK_POINTS, &points, ret_error))
		return false;
	volume = copy_volume_choose(takeover->site, takeover->volumes,
				    wish->volume ? wish->volume : copy->replica.volume, copy->uuid,
				    ret_error);
	wanted.volume = field_text(volume, "name");
	wanted.own = old_vm(takeover);
	if (!volume || !arrival_open(&takeover->arrival, ctl, copy, &wanted, ret_error))
		return false;
	if (note_has_files(takeover)) {
		ctl_say("Reusing the files that an earlier attempt created.");
		free(restore->import.xml);
		restore->import.xml = mem_strdup(field_text(takeover->note, "xml"));
		json_object_set_new(takeover->note, "starts", json_boolean(wish->starts));
		json_object_set_new(takeover->note, "term", json_integer(wish->term));
		if (wish->is_plan && !(takeover->vm && field_true(takeover->note, "adds")) &&
		    !send_definition(takeover, true, ret_error))
			return false;
	} else if (!send_definition(takeover, true, ret_error) ||
		   (!wish->is_plan && !make_files(takeover, volume, ret_error))) {
		return false;
	} else if (wish->is_plan) {
		json_auto_t *settings =
			arrival_settings(&takeover->arrival, copy, old_vm(takeover));
		json_t *note = note_make(takeover, settings);

		json_decref(takeover->note);
		takeover->note = note;
	}
	job_no_return();
	found_point_release(&restore->found);
	if (wish->is_plan)
		return true;
	/* --timeout is for the cluster, not for the copying. */
	if (ctl->timeout_ms)
		ctl->end_ms = clock_ms() + ctl->timeout_ms;
	if (copy_volumes_clear(takeover->volumes, NULL, copy->uuid, ret_error) &&
	    peer_still_agrees(takeover, ret_error) && define_vm(takeover, ret_error))
		return true;
	name_files(takeover, ret_error);
	return false;
}

/* ---- 4 and 5: its side, and the start ---- */

static void say_changed_settings(const struct takeover *takeover)
{
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	_cleanup_(buf_free) struct buf changed = { 0 };
	_cleanup_(json_decrefp) json_t *vm = NULL;

	if (old_vm(takeover) && site_ask_vm(takeover->ctl, takeover->copy->uuid, &vm, &error))
		settings_compare(takeover->vm, vm, NULL, &changed);
	if (changed.len)
		ctl_say("- its settings now come from the other site; at this site it previously "
			"had:%s",
			buf_str(&changed));
}

static bool take_side(const struct takeover *takeover, json_t *verdict,
		      struct ctl_error *ret_error)
{
	const struct copy *copy = takeover->copy;
	const json_t *note = takeover->note;
	_cleanup_(freep) char *back = bridges_reversed(copy->replica.bridges);
	json_t *settings = json_object_get(note, "settings");
	_cleanup_(json_decrefp) json_t *changes =
		takeover->vm ? restore_settings_cleared(takeover->vm, settings) : json_array();
	json_t *keep = restore_settings_find(settings, "backup_keep");

	/* The other changes may bring a policy that keeps less, and this process may be killed. */
	if (keep && old_vm(takeover))
		json_array_insert(changes, 0, keep);
	/* The way back needs the points that both sites have. */
	json_array_append_new(changes, json_pack("{s:s,s:s}", "key", "backup_to", "value",
						 copy->store));
	json_array_extend(changes, settings);
	json_object_set_new(verdict, "not_set",
			    restore_settings_apply(takeover->ctl, copy->name, changes));
	say_changed_settings(takeover);
	return site_command(takeover->ctl, "replica_ask",
			    json_pack("{s:s,s:s,s:s,s:I,s:I,s:s,s:I,s:b,s:{s:s++,s:I}}", "name",
				      copy->name, "what", "take", "peer", copy_sender(copy),
				      "every_s", (json_int_t)copy->replica.every_s, "keep",
				      (json_int_t)copy->replica.keep, "bridges", back, "term",
				      field_number(note, "term"), "handed",
				      field_true(note, "handed"), "point", "point",
				      strrchr(copy->path, '/') + 1, "/", field_text(note, "point"),
				      "at_ms", field_number(note, "at_ms")),
			    ret_error);
}

/* False: it is not known whether the cluster has heard it. */
static bool start_vm(const struct takeover *takeover, json_t *verdict, struct ctl_error *ret_error)
{
	_cleanup_(json_decrefp) json_t *started = NULL;

	if (ctl_change(takeover->ctl,
		       json_pack("{s:s,s:{s:{s:s,s:s}}}", "do", "command", "command", "vm_want",
				 "name", takeover->copy->name, "wanted", "running"),
		       &started, ret_error))
		return json_object_update(verdict, started) == 0;
	if (ret_error->exit != EXIT_FAILED)
		return false;
	json_object_set_new(verdict, "problem", json_string(ret_error->text));
	ctl_error_free(ret_error);
	return true;
}

static json_t *verdict_of(const struct takeover *takeover)
{
	const json_t *note = takeover->note;

	return json_pack("{s:s,s:s,s:I,s:o,s:o,s:[],s:b,s:s}", "vm", takeover->copy->name, "point",
			 field_text(note, "point"), "at_ms", field_number(note, "at_ms"), "files",
			 json_incref(json_object_get(note, "files")) ?: json_array(), "old_files",
			 json_incref(json_object_get(note, "old_files")) ?: json_array(), "not_set",
			 "done_before", !note, "problem", "");
}

static bool finish(struct takeover *takeover, json_t *verdict, struct ctl_error *ret_error)
{
	if ((term_of(takeover->vm) == field_number(takeover->note, "own_term") &&
	     !take_side(takeover, verdict, ret_error)) ||
	    (field_true(takeover->note, "starts") && !start_vm(takeover, verdict, ret_error)))
		return false;
	drop_note(takeover);
	return true;
}

/* ---- the whole ---- */

/* The replica names the point of a failover until points go back; "": it is not known. */
static const char *point_taken(const struct takeover *takeover)
{
	const json_t *replica =
		site_find(replicas_of(takeover->vm), "peer", copy_sender(takeover->copy));

	if (takeover->note)
		return field_text(takeover->note, "point");
	return field_true(replica, "paused")
		       ? replica_point_name(field_text(json_object_get(replica, "sent"), "point"))
		       : "";
}

/* A VM that is this site's may have run, so no failover gives it other disks. */
static bool has_wished_point(const struct takeover *takeover, struct ctl_error *ret_error)
{
	const char *point = takeover->wish->point, *taken = point_taken(takeover);
	const char *name = takeover->copy->name;

	return takeover->wish->is_handed || !*point || strcmp(point, taken) == 0 ||
	       site_refuse(ret_error, "wrong-state",
			   "%s already belongs to this site%s%s: to use the requested restore "
			   "point, stop the VM and run clusterctl vm backup restore %s %s "
			   "--in-place", name, *taken ? ", and was created from " : "", taken, name,
			   point);
}

/* Afterwards the note is that of the cluster's VM, or NULL if nothing is left to do. */
static bool reach_record(struct takeover *takeover, struct ctl_error *ret_error)
{
	const struct takeover_wish *wish = takeover->wish;
	const struct copy *copy = takeover->copy;
	const json_t *word = site_find(takeover->site->vms, "uuid", copy->uuid);

	if (word && !site_ask_vm(takeover->ctl, copy->uuid, &takeover->vm, ret_error))
		return false;
	if (*field_text(word, "peer") && !field_is(word, "peer", copy_sender(copy)))
		return site_refuse(ret_error, "wrong-state",
				   "%s is replicated to a different cluster", copy->name);
	if (word && !is_away(takeover->vm)) {
		if (!note_is_of_vm(takeover))
			json_decref(steal_ptr(takeover->note));
		if (takeover->note || (*field_text(word, "peer") &&
				       (!wish->is_handed || term_of(takeover->vm) > wish->term)))
			return has_wished_point(takeover, ret_error);
		return site_refuse(ret_error, "exists",
				   "the cluster has its own VM %s with the same UUID: run "
				   "clusterctl vm remove %s to make way for the VM from %s",
				   copy->name, copy->name, copy_sender(copy));
	}
	if (!*wish->point || (wish->is_handed && wish->term < term_of(takeover->vm)))
		return site_refuse(ret_error, "wrong-state",
				   "%s was already handed over to this site, but is no longer here",
				   copy->name);
	return make_vm(takeover, ret_error);
}

bool takeover_run(struct site *site, struct copy *copy, const struct takeover_wish *wish,
		  json_t **ret_verdict, struct ctl_error *ret_error)
{
	_cleanup_(takeover_free) struct takeover takeover = { site, site->ctl, copy, wish,
							      clock_ms() };
	_cleanup_(json_decrefp) json_t *verdict = NULL;
	_cleanup_(closep) int lock = -1;

	if ((!wish->is_plan &&
	     !site_lock_await(site->ctl, copy->path, SITE_LOCK_TAKEOVER, &lock, ret_error)) ||
	    !site_refresh(site, ret_error))
		return false;
	takeover.volumes = copy_volumes(site);
	find_note(&takeover, copy->uuid);
	if (!reach_record(&takeover, ret_error))
		return false;
	job_no_return();
	verdict = verdict_of(&takeover);
	if (takeover.note && !wish->is_plan && !finish(&takeover, verdict, ret_error))
		return false;
	*ret_verdict = steal_ptr(verdict);
	return true;
}

bool takeover_has_spared(const struct site *site, const json_t *vm, struct ctl_error *ret_error)
{
	_cleanup_(takeover_free) struct takeover takeover = { .volumes = copy_volumes(site),
							      .vm = json_incref((json_t *)vm) };
	const char *name = field_text(vm, "name");
	const json_t *disk;
	size_t i;

	find_note(&takeover, field_text(vm, "uuid"));
	json_array_foreach(disks_of(vm), i, disk)
		if (field_lists(made_before(&takeover), field_text(disk, "source")))
			return site_refuse(ret_error, "wrong-state",
					   "%s no longer uses its old disks; it uses %s from an "
					   "unfinished takeover: repeat clusterctl replica switch "
					   "at the other site, or run clusterctl replica failover "
					   "%s here", name,
					   field_text(disk, "source"), name);
	return true;
}

void takeover_say_old_files(const json_t *verdict, const char *site)
{
	_cleanup_(freep) char *old = show_texts(json_object_get(verdict, "old_files"));

	if (*old)
		ctl_say("The VM's old files%s%s are kept until you delete them: %s",
			site ? " at " : "",
			site ? site : "", old);
}
