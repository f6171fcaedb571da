/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/sum_mark.h"

#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "backup/file.h"
#include "backup/sums.h"
#include "base/mem.h"

enum { MARK_MAX = 256 };

static char *mark_path(const struct backup_point *point, const struct backup_file *file)
{
	return mem_printf("%s/.checked.%s", point->path, file->name);
}

/* The text ends with a sum, because a damaged mark would make a good file look damaged. */
static void mark_format(const struct backup_file *file, const struct backup_summing *summing,
			struct buf *text)
{
	_cleanup_(freep) char *covered = NULL;
	char guard[BACKUP_SHA256_SIZE];

	buf_printf(text, "%" PRIx64, summing->length);
	for (size_t i = 0; i < ARRAY_SIZE(summing->hash.state); i++)
		buf_printf(text, " %" PRIx32, summing->hash.state[i]);
	covered = mem_printf("%s %s %" PRIu64, buf_str(text), file->sum.sha256, file->checked_ms);
	backup_sha256(covered, strlen(covered), guard);
	buf_printf(text, " %s\n", guard);
}

void backup_sum_mark_read(const struct backup_point *point, const struct backup_file *file,
			  struct backup_summing *ret)
{
	_cleanup_(buf_free) struct buf text = { 0 }, expected = { 0 };
	_cleanup_(freep) char *path = mark_path(point, file);
	struct backup_summing marked = { .length = 0 };
	char *at;

	sha256_init(&marked.hash);
	*ret = marked;
	if (backup_file_read(path, MARK_MAX, &text) < 0)
		return;
	marked.length = strtoull(buf_str(&text), &at, 16);
	marked.hash.count = marked.length / SHA256_BLOCK_SIZE;
	for (size_t i = 0; i < ARRAY_SIZE(marked.hash.state); i++)
		marked.hash.state[i] = (uint32_t)strtoul(at, &at, 16);
	mark_format(file, &marked, &expected);
	if (strcmp(buf_str(&text), buf_str(&expected)) == 0 && marked.length <= file->sum.length)
		*ret = marked;
}

void backup_sum_mark_write(const struct backup_point *point, const struct backup_file *file,
			   const struct backup_summing *summing)
{
	_cleanup_(freep) char *path = mark_path(point, file);
	_cleanup_(buf_free) struct buf text = { 0 };

	mark_format(file, summing, &text);
	backup_file_write(path, buf_str(&text), text.len);
}

void backup_sum_mark_remove(const struct backup_point *point, const struct backup_file *file)
{
	_cleanup_(freep) char *path = mark_path(point, file);

	unlink(path);
}
