/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vault/list.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "backup/peer/records.h"
#include "backup/peer/room.h"
#include "backup/store.h"
#include "base/mem.h"
#include "base/text.h"

#define ROW "%-19s  %-12s  %9s  %s\n"
#define ROW_OF_ROOM "%-12s  %9s  %9s\n"

static void print_row(time_t at_s, const char *from, uint64_t bytes, const struct backup_vm *vm,
		      const char *name, const char *remark)
{
	_cleanup_(freep) char *what = mem_printf("%s-%s/%s%s", vm->name, vm->uuid, name, remark);
	char arrived[32] = "-", size[TEXT_QUANTITY_SIZE];
	struct tm local;

	if (at_s && localtime_r(&at_s, &local))
		strftime(arrived, sizeof(arrived), "%Y-%m-%d %H:%M:%S", &local);
	printf(ROW, arrived, from, text_format_bytes(size, bytes), what);
}

static void print_point(const struct backup_vm *vm, const struct backup_point *point,
			const struct vault_settings *settings)
{
	_cleanup_(freep) char *owner = *point->from ? peer_room_owner(vm->path) : NULL;
	const char *from = owner ?: "-";

	for (size_t i = 0; i < settings->n_clusters; i++)
		if (strcmp(settings->clusters[i].key, point->from) == 0)
			from = settings->clusters[i].name;
	print_row((time_t)(point->arrived_ms / 1000), from, backup_point_bytes(point), vm,
		  point->name,
		  point->flaw			     ? " (cannot be read)"
		  : backup_point_is_encrypted(point) ? " (encrypted)"
						     : "");
}

static void print_records(const struct backup_vm *vm)
{
	_cleanup_(freep) char *owner = peer_room_owner(vm->path);
	_cleanup_(argv_free) struct argv names = { 0 };

	backup_directory_list(vm->path, &names);
	for (size_t i = 0; i < names.count; i++) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", vm->path, names.items[i]);
		struct stat st;

		if (text_valid_name(names.items[i], BACKUP_NAME_MAX) && lstat(path, &st) == 0 &&
		    S_ISREG(st.st_mode))
			print_row(st.st_mtime, owner ?: "-", (uint64_t)st.st_size, vm,
				  names.items[i], "");
	}
}

static int print_rooms(const struct vault_settings *settings, struct buf *why)
{
	printf("\n" ROW_OF_ROOM, "CLUSTER", "TAKES", "ROOM");
	for (size_t i = 0; i < settings->n_clusters; i++) {
		const char *name = settings->clusters[i].name;
		char taken[TEXT_QUANTITY_SIZE], limit[TEXT_QUANTITY_SIZE];
		uint64_t room = vault_settings_room(settings, name);
		struct peer_usage usage = { 0 };
		int r;

		if (vault_settings_find(settings, name) != &settings->clusters[i])
			continue;
		r = peer_room_count(settings->directory, name, NULL, &usage, why);
		if (r < 0)
			return r;
		printf(ROW_OF_ROOM, name, text_format_bytes(taken, usage.bytes),
		       room ? text_format_bytes(limit, room) : "no limit");
	}
	return 0;
}

int vault_list(const char *folder, const struct vault_settings *settings, struct buf *why)
{
	_cleanup_(backup_vms_free) struct backup_vms vms = { 0 };
	int r = backup_store_list(settings->directory, &vms, why);

	if (r == 0)
		printf(ROW, "ARRIVED", "FROM", "SIZE", "POINT OR FILE");
	for (size_t i = 0; r == 0 && i < vms.n; i++) {
		_cleanup_(backup_catalogue_free) struct backup_catalogue catalogue = { 0 };

		r = backup_catalogue_read(vms.items[i].path, &catalogue, why);
		for (size_t k = 0; k < catalogue.n; k++)
			print_point(&vms.items[i], catalogue.points[k], settings);
		if (!strncmp(vms.items[i].name, PEER_RECORDS_PREFIX, strlen(PEER_RECORDS_PREFIX)))
			print_records(&vms.items[i]);
	}
	return r < 0 ? r : print_rooms(settings, why);
}
