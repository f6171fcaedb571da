/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vault/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/file.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/file.h"
#include "process/clock.h"

/* The note is the time of this empty file, so that a full disk can still renew it. */
#define NOTE ".clock"

/* A vault may be off for some days. A clock never has a reason to go back far. */
#define AHEAD_MS (7 * VAULT_DAY_MS)
#define BEHIND_MS VAULT_DAY_MS

enum vault_clock vault_clock_judge(const char *directory, uint64_t now_ms, struct buf *why)
{
	_cleanup_(freep) char *path = mem_printf("%s/" NOTE, directory);
	char time[TEXT_QUANTITY_SIZE];
	uint64_t noted_ms;
	struct stat st;
	bool is_ahead;

	if (lstat(path, &st) < 0)
		return VAULT_CLOCK_TRUSTED;
	noted_ms = (uint64_t)st.st_mtime * 1000;
	is_ahead = now_ms > noted_ms + AHEAD_MS;
	if (!is_ahead && now_ms + BEHIND_MS >= noted_ms)
		return VAULT_CLOCK_TRUSTED;
	buf_printf(why,
		   "the vault's clock is %s %s than when the vault last trusted it, so %s: correct "
		   "the clock or, if it is right, run clusterd-vault accept-clock on the vault",
		   text_format_ms(time, is_ahead ? now_ms - noted_ms : noted_ms - now_ms),
		   is_ahead ? "later" : "earlier",
		   is_ahead ? "no backups expire" : "no backups are accepted");
	return is_ahead ? VAULT_CLOCK_AHEAD : VAULT_CLOCK_BEHIND;
}

static int set_note(const char *directory, uint64_t now_ms, int flags)
{
	_cleanup_(freep) char *path = mem_printf("%s/" NOTE, directory);
	_cleanup_(closep) int fd =
		open(path, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC | flags, 0600);
	const struct timespec now = { .tv_sec = (time_t)(now_ms / 1000) };

	return fd < 0 || futimens(fd, (struct timespec[]){ now, now }) < 0 ? -errno : 0;
}

void vault_clock_note(const char *directory, uint64_t now_ms)
{
	set_note(directory, now_ms, O_CREAT);
}

/* Root creates no note, which the service could not renew. */
int vault_clock_accept(const char *folder, const struct vault_settings *settings, struct buf *why)
{
	int r = set_note(settings->directory, clock_wall_ms(), 0);

	if (r < 0 && r != -ENOENT)
		return backup_fail_at(why, r, settings->directory);
	puts("The vault trusts its clock, and removes expired backups within an hour.");
	return 0;
}
