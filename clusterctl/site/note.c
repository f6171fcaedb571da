/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/site/note.h"

#include <errno.h>
#include <unistd.h>

#include "backup/file.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "file/file.h"

enum { NOTE_MAX = 1 << 20 };

json_t *note_read(const char *directory, const char *name)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", directory, name);
	_cleanup_(json_decrefp) json_t *note = NULL;

	backup_file_read_json(path, NOTE_MAX, &note);
	return json_is_object(note) ? steal_ptr(note) : NULL;
}

int note_write(const char *directory, const char *name, json_t *note)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", directory, name);
	_cleanup_(json_decrefp) json_t *own = note;

	return backup_file_write_json(path, own);
}

int note_remove(const char *directory, const char *name)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", directory, name);

	if (unlink(path) < 0)
		return errno == ENOENT ? 0 : -errno;
	return file_sync(directory);
}
