/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/pin.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "backup/file.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/file.h"

enum { FILE_MAX = 4096 };

struct backup_pin backup_pin_read(const struct backup_point *point)
{
	_cleanup_(freep) char *path = mem_printf("%s/" BACKUP_PIN_FILE, point->path), *note = NULL;
	_cleanup_(json_decrefp) json_t *json = NULL;
	struct backup_pin pin = { 0 };

	if (backup_file_read_json(path, FILE_MAX, &json) == -ENOENT)
		return pin;
	pin.is_pinned = !json_is_false(json_object_get(json, "pinned"));
	note = backup_text_harmless(json_string_value(json_object_get(json, "note")) ?: "");
	if (text_copy(pin.note, sizeof(pin.note), note) < 0)
		*pin.note = '\0';
	return pin;
}

int backup_pin_write(const struct backup_point *point, const struct backup_pin *pin,
		     struct buf *why)
{
	_cleanup_(freep) char *path = mem_printf("%s/" BACKUP_PIN_FILE, point->path);
	_cleanup_(json_decrefp) json_t *json =
		json_pack("{sb ss}", "pinned", pin->is_pinned, "note", pin->note);
	int r;

	/* A store that is full must allow this, so that the point can be removed. */
	if (!pin->is_pinned && !*pin->note)
		r = unlink(path) < 0 && errno != ENOENT ? -errno : file_sync(point->path);
	else
		r = backup_file_write_json(path, json);
	return r < 0 ? backup_fail_at(why, r, path) : 0;
}
