/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/backup/work.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "backup/store.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/file.h"
#include "process/clock.h"

enum { LOCK_RETRY_MS = 200 };

void backup_work_succeed(struct backup_work *work, const struct backup_point *point)
{
	_cleanup_(freep) char *vm_path = file_path_above(point->path);
	struct backup_board *board = work->board;

	snprintf(board->point, sizeof(board->point), "%s/%s", strrchr(vm_path, '/') + 1,
		 point->name);
	board->job = point->job;
	board->at_ms = point->at_ms;
	board->read_bytes = point->read_bytes;
	board->stored_bytes = backup_point_bytes(point);
	board->kind = point->kind;
	board->frozen = point->frozen;
	board->succeeded = true;
}

int backup_work_lock(struct backup_work *work, const char *vm_path, int *ret_fd, struct buf *why)
{
	size_t before = why->len;
	int r;

	while ((r = backup_lock(vm_path, BACKUP_LOCK_SHARED, ret_fd, why)) == -EBUSY) {
		work->board->waits_for_lock = true;
		buf_truncate(why, before);
		clock_sleep(LOCK_RETRY_MS);
	}
	work->board->waits_for_lock = false;
	return r;
}

/* A store that was unmounted meanwhile makes any call fail, with words that do not say so. */
static bool store_has_gone(const struct backup_work *work, struct buf *why)
{
	return !work->board->succeeded && work->order->step != WIRE__BACKUP_ORDER__STEP__AFTER &&
	       backup_store_check_mounted(work->order->path, why) < 0;
}

void backup_work_end(const struct backup_work *work)
{
	_cleanup_(buf_free) struct buf gone = { 0 };
	const struct buf *text = store_has_gone(work, &gone) ? &gone : &work->text;

	if (text->len)
		snprintf(work->board->text, sizeof(work->board->text), "%s", buf_str(text));
	work->board->ended = true;
}

bool backup_order_is_at_rest(const Wire__BackupOrder *order)
{
	return *order->xml;
}

void backup_work_remark(struct backup_work *work, const char *format, ...)
{
	va_list args;

	if (work->text.len)
		buf_append_str(&work->text, "; ");
	va_start(args, format);
	buf_vprintf(&work->text, format, args);
	va_end(args);
}

bool backup_work_place(struct backup_work *work, char **ret_vm_path, char **ret_name)
{
	const char *point = work->order->point ? work->order->point->point : "";
	const char *slash = strchr(point, '/');
	_cleanup_(freep) char *vm = mem_strndup(point, strcspn(point, "/"));

	if (!slash || !text_valid_name(vm, strlen(vm)) ||
	    !text_valid_name(slash + 1 + (slash[1] == '.'), BACKUP_NAME_MAX)) {
		backup_work_remark(work, "'%s' is not a backup in a backup store", point);
		return false;
	}
	*ret_vm_path = mem_printf("%s/%s", work->order->path, vm);
	*ret_name = mem_strdup(slash + 1);
	return true;
}
