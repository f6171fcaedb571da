/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/driver/multipath.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "csv/driver/lun_path.h"
#include "file/file.h"
#include "messages/volume.h"
#include "process/clock.h"
#include "process/run.h"

enum { MULTIPATHD_MS = 15000, CONFIG_MAX = 256 * 1024, HEAD_SIZE = 300, INTERVAL_S = 5 };
enum { KEY_MS = 5000, KEY_PAUSE_MS = 250 };
/* The limit for calls from a look at the volume. */
enum { STATUS_CALL_MS = 2000 };

/* The uuid of multipathd's maps begins like this. */
static const char map_head[] = "mpath-";

/* ---------------------------------------------------------------- the file */

static char *file_of(const char *root, const char *name)
{
	return mem_printf("%s/etc/multipath/conf.d/clusterd-%s.conf", root, name);
}

/* The first line identifies the file as ours. */
static void write_head(const char *wwid, uint32_t seconds, char ret[HEAD_SIZE])
{
	snprintf(ret, HEAD_SIZE,
		 "# Written by clusterd: what %s cannot take is kept for %" PRIu32
		 " s, and each path has its key.\n", wwid, seconds);
}

bool multipath_says(const char *root, const char *name, const char *wwid, uint32_t seconds)
{
	_cleanup_(freep) char *path = file_of(root, name);
	char head[HEAD_SIZE], line[HEAD_SIZE] = "";
	FILE *file = fopen(path, "re");

	if (!file)
		return false;
	write_head(wwid, seconds, head);
	if (!fgets(line, sizeof(line), file))
		*line = '\0';
	fclose(file);
	return strcmp(line, head) == 0;
}

static int make_directories(const char *root)
{
	static const char *const names[] = { "/etc/multipath", "/etc/multipath/conf.d" };

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		_cleanup_(freep) char *path = mem_printf("%s%s", root, names[i]);

		if (mkdir(path, 0755) < 0 && errno != EEXIST)
			return -errno;
	}
	return 0;
}

/* multipathd reads only names that end in .conf, so never half a file. */
static int replace_file(const char *path, const char *text)
{
	_cleanup_(freep) char *fresh = mem_printf("%s.new", path);
	int fd = open(fresh, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644), r = 0;

	if (fd < 0)
		return -errno;
	if (file_write_synced(fd, text, strlen(text)) < 0)
		r = -EIO;
	close(fd);
	if (r == 0 && rename(fresh, path) < 0)
		r = -errno;
	if (r < 0)
		unlink(fresh);
	return r;
}

int multipath_write(const char *root, const char *name, const char *wwid, uint32_t seconds,
		    uint32_t interval_s)
{
	_cleanup_(freep) char *path = file_of(root, name), *text = NULL;
	char head[HEAD_SIZE];
	int r;

	if (multipath_says(root, name, wwid, seconds))
		return 0;
	/* The file has the WWID in quotes. */
	if (!*wwid || strpbrk(wwid, "\"\n"))
		return -EINVAL;
	write_head(wwid, seconds, head);
	text = mem_printf("%s"
			  "multipaths {\n"
			  "\tmultipath {\n"
			  "\t\twwid \"%s\"\n"
			  "\t\tno_path_retry %" PRIu32 "\n"
			  "\t\treservation_key file\n"
			  "\t}\n"
			  "}\n",
			  head, wwid, (seconds + interval_s - 1) / interval_s);
	r = make_directories(root);
	if (r == 0)
		r = replace_file(path, text);
	return r < 0 ? r : 1;
}

void multipath_forget(const char *name)
{
	_cleanup_(freep) char *path = file_of("", name);

	unlink(path);
}

/* ---------------------------------------------------------------- multipathd */

/* Runs a command of multipathd, of up to five words. output may be NULL. */
enum { WORDS_MAX = 5 };
static int ask_multipathd_within(const char *const words[WORDS_MAX], uint64_t limit_ms,
				 struct buf *output)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };
	struct run run = { .argv = &argv, .output_max = CONFIG_MAX };
	int r;

	argv_add(&argv, "/usr/sbin/multipathd");
	for (size_t i = 0; i < WORDS_MAX && words[i]; i++)
		argv_add(&argv, words[i]);
	r = run_program(&run, NULL, 0, limit_ms, &result);
	if (r < 0)
		return r;
	if (output)
		buf_append(output, result.output.data, result.output.len);
	return result.exited && result.status == 0 ? 0 : -EIO;
}

static int ask_multipathd(const char *const words[WORDS_MAX], struct buf *output)
{
	return ask_multipathd_within(words, MULTIPATHD_MS, output);
}

uint32_t multipath_interval(const char *config)
{
	static const char key[] = "polling_interval";
	const char *at = config;
	uint32_t seconds;

	/* Skips max_polling_interval. */
	while ((at = strstr(at, key)) && at > config && !strchr(" \t\n", at[-1]))
		at += strlen(key);
	if (!at || sscanf(at + strlen(key), " %" SCNu32, &seconds) != 1 || !seconds)
		return INTERVAL_S;
	return seconds;
}

/* "" if there is no map, or its uuid has another form. */
static void read_wwid(const struct lun_device *device, char ret[VOLUME_WWID_SIZE])
{
	char uuid[VOLUME_WWID_SIZE];

	*ret = '\0';
	if (*device->map && lun_device_read("", device->map, "dm/uuid", uuid, sizeof(uuid)) == 0 &&
	    strncmp(uuid, map_head, strlen(map_head)) == 0)
		text_copy(ret, VOLUME_WWID_SIZE, uuid + strlen(map_head));
}

int multipath_keep(const struct lun_device *device, const char *name, uint32_t seconds, char *why)
{
	static const char *const show[WORDS_MAX] = { "show", "config", "local" };
	static const char *const reconfigure[WORDS_MAX] = { "reconfigure" };
	_cleanup_(buf_free) struct buf config = { 0 };
	char wwid[VOLUME_WWID_SIZE];
	int r;

	read_wwid(device, wwid);
	if (!*wwid || multipath_says("", name, wwid, seconds))
		return 0;
	r = ask_multipathd(show, &config);
	if (r == 0)
		r = multipath_write("", name, wwid, seconds, multipath_interval(buf_str(&config)));
	if (r > 0)
		r = ask_multipathd(reconfigure, NULL);
	if (r == 0)
		return 0;
	/* Otherwise the next call would believe that multipathd already uses the file. */
	multipath_forget(name);
	snprintf(why, VOLUME_WHY_SIZE, MSG_MULTIPATH_NO_WAIT, wwid, seconds, strerror(-r));
	return r;
}

bool multipath_says_ok(const char *reply)
{
	return strcmp(reply, "ok\n") == 0 || strcmp(reply, "ok") == 0;
}

static bool multipathd_accepts(const char *const words[WORDS_MAX])
{
	_cleanup_(buf_free) struct buf reply = { 0 };

	return ask_multipathd(words, &reply) == 0 && multipath_says_ok(buf_str(&reply));
}

/*
 * multipathd writes the key to /etc/multipath/prkeys, and accepts it only for a map that exists:
 * after a reconfigure that takes a while, so the command is repeated.
 */
int multipath_tell_key(const struct lun_device *device, uint64_t key, bool lasts, char *why)
{
	char text[40], wwid[VOLUME_WWID_SIZE];
	const char *const set[WORDS_MAX] = { "setprkey", "map", device->map, "key", text };
	const char *const use[WORDS_MAX] = { "setprstatus", "map", device->map };

	read_wwid(device, wwid);
	snprintf(text, sizeof(text), "0x%" PRIx64 "%s", key, lasts ? ":aptpl" : "");
	/* A map that is gone is not waited for. */
	for (uint64_t end_ms = clock_ms() + KEY_MS; *wwid && clock_ms() <= end_ms;
	     clock_sleep(KEY_PAUSE_MS))
		if (multipathd_accepts(set) && multipathd_accepts(use))
			return 0;
	snprintf(why, VOLUME_WHY_SIZE, MSG_MULTIPATH_NO_KEY, device->wwid);
	return -EIO;
}

/* Numbers until 0.9.4, words since (cli_getprstatus() in multipathd/cli_handlers.c). */
bool multipath_says_no_key(const char *reply)
{
	static const char *const words[] = { "0", "unset", "unknown" };
	size_t len = strcspn(reply, "\n");

	for (size_t i = 0; i < ARRAY_SIZE(words); i++)
		if (strlen(words[i]) == len && strncmp(reply, words[i], len) == 0)
			return true;
	return false;
}

bool multipath_lacks_key(const struct lun_device *device)
{
	const char *const words[WORDS_MAX] = { "getprstatus", "map", device->map };
	_cleanup_(buf_free) struct buf reply = { 0 };

	return *device->map && ask_multipathd_within(words, STATUS_CALL_MS, &reply) == 0 &&
	       multipath_says_no_key(buf_str(&reply));
}

void multipath_forget_key(const struct lun_device *device)
{
	const char *const words[WORDS_MAX] = { "unsetprkey", "map", device->map };

	if (*device->map)
		ask_multipathd(words, NULL);
}

/* multipathd adds a type before the digits, as scsi_id does. */
void multipath_name(const char *wwid, char ret[VOLUME_WWID_SIZE])
{
	static const struct {
		const char *head;
		char type;
	} kinds[] = { { "naa.", '3' }, { "eui.", '2' } };

	*ret = '\0';
	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++)
		if (strncmp(wwid, kinds[i].head, strlen(kinds[i].head)) == 0)
			snprintf(ret, VOLUME_WWID_SIZE, "%c%.*s", kinds[i].type,
				 VOLUME_WWID_SIZE - 2, wwid + strlen(kinds[i].head));
}

void multipath_make(const struct lun_device *device)
{
	char name[VOLUME_WWID_SIZE];
	const char *const words[WORDS_MAX] = { "add", "map", name };

	multipath_name(device->wwid, name);
	if (*name)
		ask_multipathd(words, NULL);
}

static void tell_map(const char *map, const char *verb)
{
	const char *const words[WORDS_MAX] = { verb, "map", map };

	if (*map)
		ask_multipathd(words, NULL);
}

void multipath_drop(const struct lun_device *device)
{
	tell_map(device->map, "disablequeueing");
}

void multipath_restore(const struct lun_device *device)
{
	tell_map(device->map, "restorequeueing");
}

static bool is_multipath(const char *root, const char *name)
{
	char uuid[VOLUME_WWID_SIZE];

	return lun_device_read(root, name, "dm/uuid", uuid, sizeof(uuid)) == 0 &&
	       strncmp(uuid, map_head, strlen(map_head)) == 0;
}

/*
 * The map may be the device itself, or below it: a logical volume stands on our partition, and that
 * on the map.
 */
static bool find_map_below(const char *root, const char *name, char ret[DEVICE_NAME_SIZE])
{
	_cleanup_(freep) char *below = mem_printf("%s/sys/block/%s/slaves", root, name);
	const struct dirent *entry;
	bool found = false;
	DIR *dir;

	if (is_multipath(root, name))
		return text_copy(ret, DEVICE_NAME_SIZE, name) == 0;
	dir = opendir(below);
	while (dir && !found && (entry = readdir(dir)))
		found = entry->d_name[0] != '.' && find_map_below(root, entry->d_name, ret);
	if (dir)
		closedir(dir);
	return found;
}

bool multipath_find_below(const char *root, const char *number, char ret[DEVICE_NAME_SIZE])
{
	_cleanup_(freep) char *path = mem_printf("%s/sys/dev/block/%s", root, number);
	char target[DEVICE_FILE_SIZE];
	ssize_t len = readlink(path, target, sizeof(target) - 1);

	if (len <= 0)
		return false;
	target[len] = '\0';
	return find_map_below(root, strrchr(target, '/') + 1, ret);
}

/* The checker's words for a lost path are "faulty" and "i/o timeout" (libmultipath/print.c). */
bool multipath_says_given_up(const char *paths, const char *path)
{
	static const char *const lost[] = { ":failed:faulty", ":failed:i/o timeout" };
	size_t n = strlen(path);

	for (const char *at = paths; (at = strstr(at, path)); at += n) {
		if (at > paths && at[-1] != '\n')
			continue;
		for (size_t i = 0; i < ARRAY_SIZE(lost); i++)
			if (strncmp(at + n, lost[i], strlen(lost[i])) == 0)
				return true;
	}
	return false;
}

bool multipath_has_given_up(const char *path)
{
	static const char *const show[WORDS_MAX] = { "show", "paths", "raw", "format", "%d:%t:%T" };
	_cleanup_(buf_free) struct buf paths = { 0 };

	return ask_multipathd(show, &paths) == 0 && multipath_says_given_up(buf_str(&paths), path);
}

/* Changes the kernel's map directly, whatever multipathd believes about it. */
void multipath_drop_below(const char *number)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };
	struct run run = { .argv = &argv };
	char map[DEVICE_NAME_SIZE], name[DEVICE_FILE_SIZE];

	if (!multipath_find_below("", number, map) ||
	    lun_device_read("", map, "dm/name", name, sizeof(name)) < 0)
		return;
	argv_add_all(&argv, "/usr/sbin/dmsetup", "message", name, "0", "fail_if_no_path", NULL);
	run_program(&run, NULL, 0, MULTIPATHD_MS, &result);
}
