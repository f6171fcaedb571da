/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm backup list. */
#include <string.h>

#include "api/json_field.h"
#include "backup/join.h"
#include "backup/pin.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/backup/find_vms.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/show.h"
#include "clusterctl/site/from_vault.h"
#include "process/clock.h"

/* Why the point cannot be restored, as far as its record and those of its parents tell; or "". */
static char *known_damage(const struct stored_vm *vm, const struct backup_point *point)
{
	if (point->flaw)
		return mem_strdup(point->flaw);
	if (point->has_block_sums && backup_is_going(point))
		return mem_strdup("it is being removed");
	for (size_t i = 0; i < point->n_files; i++)
		if (point->files[i].is_damaged)
			return mem_printf("%s is damaged", point->files[i].name);
	for (size_t i = 0; i < point->n_disks; i++) {
		const struct backup_disk *disk = &point->disks[i];

		/* A store may have parents that form a circle. */
		for (size_t depth = 0; *disk->parent && depth < vm->catalogue.n; depth++) {
			const char *name = disk->parent, *target = disk->target;
			const struct backup_point *parent =
				backup_catalogue_find(&vm->catalogue, name);

			disk = parent ? backup_point_disk(parent, target) : NULL;
			if (!disk || backup_point_image(parent, target)->is_damaged)
				return mem_printf("it depends on disk %s of %s, which is %s",
						  target, name,
						  disk ? "damaged" : "missing");
		}
	}
	return mem_strdup("");
}

static json_t *verification_json(const struct backup_verification *verified)
{
	if (!verified->at_ms)
		return json_null();
	return json_pack("{s:I,s:b,s:s?,s:s?}", "at_ms", (json_int_t)verified->at_ms, "ok",
			 verified->ok, "how", verified->how, "text", verified->text);
}

/* Names in a store need not be UTF-8. */
static void set_clean_text(json_t *row, const char *key, const char *text)
{
	_cleanup_(freep) char *clean = table_clean(text);

	json_object_set_new(row, key, json_string(clean));
}

/* People take "full" for a point that needs no other, however it was read. */
static const char *shown_kind(const struct backup_point *point)
{
	enum backup_kind kind = BACKUP_FULL;

	for (size_t i = 0; i < point->n_disks; i++)
		if (*point->disks[i].parent && kind != BACKUP_COMPARED)
			kind = point->disks[i].kind ?: BACKUP_COMPARED;
	return point->flaw ? "" : backup_kind_name(kind);
}

static json_t *point_json(const struct stored_vm *vm, const struct backup_point *point)
{
	_cleanup_(freep) char *damage = known_damage(vm, point);
	const struct backup_pin pin = backup_pin_read(point);
	json_t *disks = json_array(), *row;

	for (size_t i = 0; i < point->n_disks; i++)
		json_array_append_new(disks, json_pack("{s:s,s:s,s:I}", "target",
						       point->disks[i].target, "format",
						       point->disks[i].format, "bytes",
						       (json_int_t)point->disks[i].size));
	row = json_pack("{s:I,s:s,s:I,s:b,s:o,s:o}", "at_ms", (json_int_t)point->at_ms, "kind",
			shown_kind(point), "stored_bytes",
			(json_int_t)backup_point_bytes(point), "frozen", point->frozen, "verified",
			verification_json(&point->verified), "disks", disks);
	json_object_set_new(row, "for_replica", json_boolean(point->for_replica));
	json_object_set_new(row, "partial", json_boolean(backup_point_is_partial(point)));
	json_object_set_new(row, "received", json_boolean(*point->from));
	json_object_set_new(row, "encrypted", json_boolean(backup_point_is_encrypted(point)));
	json_object_set_new(row, "in_cluster", json_boolean(vm->is_in_cluster));
	json_object_set_new(row, "pinned", json_boolean(pin.is_pinned));
	set_clean_text(row, "note", pin.note);
	set_clean_text(row, "skipped", backup_point_setting(point, "backup_skip") ?: "");
	set_clean_text(row, "vm", vm->name);
	set_clean_text(row, "uuid", vm->uuid);
	set_clean_text(row, "store", vm->store);
	set_clean_text(row, "point", point->name);
	set_clean_text(row, "path", point->path);
	set_clean_text(row, "damage", damage);
	return row;
}

static void cell_of_verification(struct table *table, const json_t *verified)
{
	if (!json_is_object(verified))
		table_cell(table, "no");
	else if (field_true(verified, "ok"))
		table_cell_toned(table, TABLE_GOOD, field_text(verified, "how"));
	else if (field_is(verified, "how", BACKUP_BY_SCREEN))
		table_cell(table, "unknown");
	else
		table_cell_toned(table, TABLE_BAD, "failed");
}

static void row_of_point(struct table *table, const json_t *row, void *context)
{
	uint64_t at_ms = (uint64_t)field_number(row, "at_ms"), now_ms = clock_wall_ms();
	char age[TEXT_QUANTITY_SIZE], size[TEXT_QUANTITY_SIZE];
	bool is_read = *field_text(row, "kind");

	table_cell(table, field_text(row, "vm"));
	table_cell(table, field_text(row, "point"));
	table_cell(table, is_read && at_ms <= now_ms ? text_format_ms(age, now_ms - at_ms) : "");
	table_cellf(table, "%s%s%s%s%s%s%s", field_text(row, "kind"),
		    field_true(row, "encrypted") ? ",encrypted" : "",
		    field_true(row, "pinned") ? ",pinned" : "",
		    field_true(row, "partial") ? ",partial" : "",
		    field_true(row, "for_replica") ? ",replica" : "",
		    *field_text(row, "skipped") ? ",without:" : "", field_text(row, "skipped"));
	table_cell(table, is_read ? text_format_bytes(size,
						      (uint64_t)field_number(row, "stored_bytes"))
				  : "");
	table_cell(table, !is_read ? "" : field_true(row, "frozen") ? "yes" : "no");
	cell_of_verification(table, json_object_get(row, "verified"));
	table_cell(table, field_text(row, "store"));
	table_cell_toned(table, *field_text(row, "damage") ? TABLE_BAD : TABLE_PLAIN,
			 field_text(row, *field_text(row, "damage") ? "damage" : "note"));
}

/* The table has no room for uuids, which only VMs of one name need. */
static void say_namesakes(const struct stored_vms *vms)
{
	for (const struct stored_vm *vm = vms->items; vm < vms->items + vms->n; vm++)
		for (const struct stored_vm *other = vms->items; other < vms->items + vms->n;
		     other++)
			if (strcmp(other->name, vm->name) == 0 &&
			    strcmp(other->uuid, vm->uuid) != 0) {
				ctl_say("The VM %s whose last restore point is %s has UUID %s.",
					vm->name,
					vm->catalogue.points[vm->catalogue.n - 1]->name, vm->uuid);
				break;
			}
}

int cmd_vm_backup_list(struct ctl *ctl, const struct cli_call *call)
{
	static const char *const columns[] = { "VM",	 "POINT",    "AGE",   "KIND",	"SIZE",
					       "FROZEN", "VERIFIED", "STORE", "DETAIL", NULL };
	static const struct show_list list = {
		.columns = columns, .right = 1 << 2 | 1 << 4, .row = row_of_point, .undated = true,
		.empty = "No backups were found.",
	};
	_cleanup_(stored_vms_free) struct stored_vms vms = { 0 };
	_cleanup_(json_decrefp) json_t *rows = json_array();
	const struct find_query query = find_query_of(call);
	struct ctl_error error = { 0 };
	int exit;

	if (cli_has(call, "vault"))
		return from_vault_list(ctl, call);
	if (!find_vms(ctl, &query, &vms, &error) ||
	    (!vms.n && stored_vms_take_trouble(&vms, &error)))
		return ctl_fail(ctl, &error);
	for (const struct stored_vm *vm = vms.items; vm < vms.items + vms.n; vm++)
		for (size_t i = 0; i < vm->catalogue.n; i++)
			if (!vms.only || strcmp(vm->catalogue.points[i]->name, vms.only) == 0)
				json_array_append_new(rows,
						      point_json(vm, vm->catalogue.points[i]));
	exit = show_records(ctl, &list, rows);
	if (!ctl->json)
		say_namesakes(&vms);
	if (!stored_vms_take_trouble(&vms, &error))
		return exit;
	ctl->silent = true;
	return ctl_fail(ctl, &error);
}
