/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/storage/mounts.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"
#include "messages/volume.h"

void mount_entry_free(struct mount_entry *entry)
{
	free(entry->line);
	*entry = (struct mount_entry){ 0 };
}

/* ---------------------------------------------------------------- mountinfo */

static bool is_octal(char c)
{
	return c >= '0' && c <= '7';
}

void mountinfo_unescape(char *text)
{
	char *to = text;

	for (const char *from = text; *from; to++) {
		if (from[0] == '\\' && from[1] >= '0' && from[1] <= '3' && is_octal(from[2]) &&
		    is_octal(from[3])) {
			*to = (char)((from[1] - '0') << 6 | (from[2] - '0') << 3 | (from[3] - '0'));
			from += 4;
		} else {
			*to = *from++;
		}
	}
	*to = '\0';
}

/* The next word; NULL: there is none. */
static char *mountinfo_next_word(char **rest)
{
	char *word = *rest, *end = strchr(word, ' ');

	if (!*word)
		return NULL;
	*rest = end ? end + 1 : word + strlen(word);
	if (end)
		*end = '\0';
	return word;
}

/*
 * 36 35 98:0 /mnt1 /mnt2 rw,noatime master:1 - ext3 /dev/root rw,errors=continue Between the
 * options and the "-" there may be any number of words. A source may be empty.
 */
bool mount_entry_parse(char *line, struct mount_entry *ret)
{
	char *words[6], *tail[3], *word, *rest = line;

	for (size_t i = 0; i < ARRAY_SIZE(words); i++) {
		words[i] = mountinfo_next_word(&rest);
		if (!words[i])
			return false;
	}
	do {
		word = mountinfo_next_word(&rest);
		if (!word)
			return false;
	} while (strcmp(word, "-") != 0);
	for (size_t i = 0; i < ARRAY_SIZE(tail); i++) {
		tail[i] = mountinfo_next_word(&rest);
		if (!tail[i])
			return false;
		mountinfo_unescape(tail[i]);
	}
	mountinfo_unescape(words[3]);
	mountinfo_unescape(words[4]);
	*ret = (struct mount_entry){ .line = line,
				     .device = words[2],
				     .root = words[3],
				     .path = words[4],
				     .options = words[5],
				     .type = tail[0],
				     .source = tail[1],
				     .super_options = tail[2] };
	return true;
}

bool mount_has_option(const char *options, const char *option)
{
	size_t n = strlen(option);

	for (const char *at = options; at; at = strchr(at, ',')) {
		at += *at == ',';
		if (strncmp(at, option, n) == 0 && (at[n] == ',' || at[n] == '\0'))
			return true;
	}
	return false;
}

/* The last matching entry: later mounts are above earlier ones. */
static int find_last(bool (*is_it)(const struct mount_entry *entry, const void *of), const void *of,
		     struct mount_entry *ret)
{
	FILE *file = fopen("/proc/self/mountinfo", "re");
	struct mount_entry found = { 0 }, entry;
	char *line = NULL;
	size_t size = 0;
	ssize_t n;

	if (!file)
		return -errno;
	while ((n = getline(&line, &size, file)) > 0) {
		if (line[n - 1] == '\n')
			line[n - 1] = '\0';
		if (!mount_entry_parse(line, &entry) || !is_it(&entry, of))
			continue;
		mount_entry_free(&found);
		found = entry;
		line = NULL;
		size = 0;
	}
	free(line);
	fclose(file);
	if (!found.line)
		return -ENOENT;
	*ret = found;
	return 0;
}

static bool is_at(const struct mount_entry *entry, const void *path)
{
	return strcmp(entry->path, path) == 0;
}

int mounts_find(const char *path, struct mount_entry *ret)
{
	return find_last(is_at, path, ret);
}

int mounts_find_around(const char *path, struct mount_entry *ret)
{
	_cleanup_(freep) char *at = mem_strdup(path);
	char *slash;
	int r = mounts_find(at, ret);

	while (r == -ENOENT && (slash = strrchr(at, '/'))) {
		slash[slash == at] = '\0';
		r = mounts_find(at, ret);
		if (slash == at)
			break;
	}
	return r;
}

const char *mount_nfs_advice(const struct mount_entry *entry)
{
	const char *options = entry->super_options;
	bool old = strcmp(entry->type, "nfs") == 0;

	if (!old && strcmp(entry->type, "nfs4") != 0)
		return NULL;
	if (mount_has_option(options, "soft") || mount_has_option(options, "softerr"))
		return MSG_MOUNT_IS_SOFT;
	/* QEMU locks images by fcntl(). NLM's locks go when their client boots (nfs(5), lock). */
	if (old && !mount_has_option(options, "nolock") &&
	    !mount_has_option(options, "local_lock=all") &&
	    !mount_has_option(options, "local_lock=posix"))
		return MSG_MOUNT_IS_NFS3;
	return NULL;
}

static bool is_twin(const struct mount_entry *entry, const void *of)
{
	const struct mount_entry *first = of;

	return strcmp(entry->device, first->device) == 0 && strcmp(entry->path, first->path) != 0;
}

int mounts_find_twin(const struct mount_entry *of, struct mount_entry *ret)
{
	return find_last(is_twin, of, ret);
}

/* ---------------------------------------------------------------- users */

static bool is_below(const char *link, const char *path)
{
	char target[PATH_MAX];
	size_t n = strlen(path);
	ssize_t size = readlink(link, target, sizeof(target) - 1);

	if (size < 0)
		return false;
	target[size] = '\0';
	return strncmp(target, path, n) == 0 && (target[n] == '/' || target[n] == '\0');
}

static bool has_open(const char *pid, const char *path)
{
	char name[PATH_MAX];
	struct dirent *entry;
	bool found;
	DIR *dir;

	snprintf(name, sizeof(name), "/proc/%s/cwd", pid);
	found = is_below(name, path);
	snprintf(name, sizeof(name), "/proc/%s/fd", pid);
	dir = opendir(name);
	while (dir && !found && (entry = readdir(dir))) {
		snprintf(name, sizeof(name), "/proc/%s/fd/%s", pid, entry->d_name);
		found = is_below(name, path);
	}
	if (dir)
		closedir(dir);
	return found;
}

static void name_process(const char *pid, char ret_who[MOUNTS_USER_SIZE])
{
	char path[64], name[32] = "a process";
	FILE *file;

	snprintf(path, sizeof(path), "/proc/%.20s/comm", pid);
	file = fopen(path, "re");
	if (file && fgets(name, sizeof(name), file))
		name[strcspn(name, "\n")] = '\0';
	message_clean(name);
	if (file)
		fclose(file);
	snprintf(ret_who, MOUNTS_USER_SIZE, "%s (pid %.20s)", name, pid);
}

bool mounts_find_user(const char *path, char ret_who[MOUNTS_USER_SIZE])
{
	DIR *proc = opendir("/proc");
	bool found = false;
	struct dirent *entry;
	char self[16];

	snprintf(self, sizeof(self), "%d", getpid());
	while (proc && !found && (entry = readdir(proc))) {
		if (!isdigit((unsigned char)entry->d_name[0]) || strcmp(entry->d_name, self) == 0)
			continue;
		found = has_open(entry->d_name, path);
		if (found)
			name_process(entry->d_name, ret_who);
	}
	if (proc)
		closedir(proc);
	return found;
}

bool mounts_is_used_by(const char *path, pid_t pid)
{
	char number[16];

	snprintf(number, sizeof(number), "%d", (int)pid);
	return has_open(number, path);
}
