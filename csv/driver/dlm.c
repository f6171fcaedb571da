/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/driver/dlm.h"

#include <corosync/cmap.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "csv/driver/driver.h"
#include "file/file.h"
#include "messages/volume.h"
#include "process/cmap_text.h"
#include "process/run.h"

enum { SYSTEMCTL_MS = 30000, STATUS_MS = 1000 };

static const char our_program[] = CLUSTERD_AGENT_DIR "/clusterd-dlm-fence";

/* ---------------------------------------------------------------- dlm.conf */

/* Cuts comment and blanks off a line, in place. */
static char *strip_line(char *line)
{
	char *end;

	line[strcspn(line, "#\n")] = '\0';
	line += strspn(line, " \t");
	end = line + strlen(line);
	while (end > line && (end[-1] == ' ' || end[-1] == '\t'))
		*--end = '\0';
	return line;
}

/* fence_all PROGRAM, perhaps with arguments. */
static bool names_program(const char *said, const char *program)
{
	const char *at = said + strcspn(said, " \t");
	size_t len = strlen(program);

	at += strspn(at, " \t");
	return strncmp(at, program, len) == 0 && (at[len] == '\0' || at[len] == ' ');
}

static bool begins_with(const char *said, const char *word)
{
	size_t len = strlen(word);

	return strncmp(said, word, len) == 0 && strchr(" \t=", said[len]) && said[len];
}

/*
 * ret: the line that keeps dlm_controld from asking clusterd; "" if there is none. ret_any: the
 * file has settings.
 */
static void find_conflict(FILE *file, const char *program, char *ret, size_t size, bool *ret_any)
{
	_cleanup_(freep) char *line = NULL;
	bool fences = false;
	size_t cap = 0;

	*ret = '\0';
	while (getline(&line, &cap, file) > 0) {
		const char *said = strip_line(line);

		*ret_any |= *said != '\0';
		if (begins_with(said, "fence_all") && names_program(said, program))
			fences = true;
		else if (begins_with(said, "fence_all") || begins_with(said, "device") ||
			 strcmp(said, "enable_fencing=0") == 0)
			snprintf(ret, size, MSG_DLM_CONF_SAYS, said);
	}
	if (!*ret && !fences)
		snprintf(ret, size, MSG_DLM_CONF_LACKS);
}

static int write_conf(const char *root, const char *path, const char *program)
{
	_cleanup_(freep) char *dir = mem_printf("%s/etc/dlm", root);
	_cleanup_(freep) char *fresh = mem_printf("%s.clusterd", path);
	_cleanup_(freep) char *text = mem_printf(
		"# Written by clusterd for its gfs2 volumes: locks of a node that is gone are "
		"free when it has been cut off.\n"
		"enable_fencing=1\n"
		"enable_concurrent_fencing=1\n"
		"post_join_delay=3\n"
		"fence_all %s\n",
		program);
	int fd, r;

	if (mkdir(dir, 0755) < 0 && errno != EEXIST)
		return -errno;
	fd = open(fresh, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
	if (fd < 0)
		return -errno;
	r = file_write_synced(fd, text, strlen(text)) < 0 ? -EIO : 0;
	close(fd);
	if (r == 0 && rename(fresh, path) < 0)
		r = -errno;
	if (r < 0)
		unlink(fresh);
	return r;
}

int dlm_configure(const char *root, const char *program, char *why)
{
	_cleanup_(freep) char *path = mem_printf("%s/etc/dlm/dlm.conf", root);
	FILE *file = fopen(path, "re");
	char against[300] = "";
	bool any = false;
	int r = file ? 0 : -errno;

	if (file) {
		find_conflict(file, program, against, sizeof(against), &any);
		fclose(file);
	}
	if ((r < 0 && r != -ENOENT) || (r == 0 && any && *against)) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_DLM_CONF, path, r < 0 ? strerror(-r) : against,
			 program);
		return -EEXIST;
	}
	if (any)
		return 0;
	r = write_conf(root, path, program);
	if (r < 0)
		snprintf(why, VOLUME_WHY_SIZE, MSG_DLM_CONF_NOT_WRITTEN, path, strerror(-r));
	return r < 0 ? r : 1;
}

/* ---------------------------------------------------------------- dlm_controld */

/* The socket of dlm_tool exists as long as dlm_controld lives, however busy that is. */
static bool is_running(void)
{
	static const char name[] = "\0dlmc_query_sock";
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	bool refused;

	if (fd < 0)
		return true;
	memcpy(address.sun_path, name, sizeof(name) - 1);
	refused = connect(fd, (struct sockaddr *)&address,
			  offsetof(struct sockaddr_un, sun_path) + sizeof(name) - 1) < 0 &&
		  errno == ECONNREFUSED;
	close(fd);
	return !refused;
}

static bool has_lockspaces(void)
{
	DIR *dir = opendir("/sys/kernel/dlm");
	const struct dirent *entry;
	bool found = false;

	while (dir && (entry = readdir(dir)))
		found |= entry->d_name[0] != '.';
	if (dir)
		closedir(dir);
	return found;
}

static int dlm_systemctl(const char *verb, char *why)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };
	struct run run = { .argv = &argv, .errors_max = 300 };
	int r;

	argv_add_all(&argv, "/usr/bin/systemctl", verb, "dlm.service", NULL);
	r = run_program(&run, NULL, 0, SYSTEMCTL_MS, &result);
	if (r == 0 && result.exited && result.status == 0)
		return 0;
	message_clean((char *)buf_str(&result.errors));
	snprintf(why, VOLUME_WHY_SIZE, MSG_DLM_NOT_STARTED,
		 r < 0 ? strerror(-r) : buf_str(&result.errors));
	return -EAGAIN;
}

void dlm_stop_waiting_for_all(void)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };

	argv_add_all(&argv, "/usr/sbin/corosync-cmapctl", "-s", "quorum.cancel_wait_for_all", "u8",
		     "1", NULL);
	run_program(&(struct run){ .argv = &argv }, NULL, 0, SYSTEMCTL_MS, &result);
}

bool dlm_has_ended(void)
{
	return has_lockspaces() && !is_running();
}

bool dlm_is_member(const char *lockspace)
{
	_cleanup_(freep) char *path = mem_printf("/sys/kernel/dlm/%s", lockspace);

	return access(path, F_OK) == 0 && is_running();
}

bool dlm_says_merge(const char *status)
{
	return strstr(status, "stateful_merge_wait=1") != NULL;
}

bool dlm_waits_for_merge(struct dlm_split *ret_split)
{
	_cleanup_(freep) char *status = dlm_ask_status(STATUS_MS);

	*ret_split = dlm_read_split(status);
	return dlm_says_merge(status);
}

int dlm_prepare(const char *run_dir, char *why)
{
	int r = dlm_configure("", our_program, why);

	if (r < 0)
		return r;
	/* A new dlm_controld would stop its own node's Corosync. */
	if (dlm_has_ended()) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_DLM_HAS_ENDED);
		return -EBUSY;
	}
	if (!is_running())
		return dlm_systemctl("start", why);
	if (r == 0)
		return dlm_is_outdated(run_dir) && !has_lockspaces() ? dlm_systemctl("restart", why)
								     : 0;
	r = -EBUSY;
	if (has_lockspaces())
		snprintf(why, VOLUME_WHY_SIZE, MSG_DLM_HAS_OTHERS);
	else
		r = dlm_systemctl("restart", why);
	/* Otherwise the next call would believe that dlm_controld already uses the file. */
	if (r < 0)
		unlink("/etc/dlm/dlm.conf");
	return r;
}

/* ---------------------------------------------------------------- its name */

static int ask_corosync(char **ret, char *why)
{
	cmap_handle_t cmap;
	cs_error_t r = cmap_initialize(&cmap);

	if (r == CS_OK) {
		r = cmap_text_get(cmap, "totem.cluster_name", ret);
		cmap_finalize(cmap);
	}
	if (r == CS_OK || r == CS_ERR_NOT_EXIST)
		return 0;
	snprintf(why, VOLUME_WHY_SIZE, MSG_DLM_NO_NAME, (int)r);
	return -EAGAIN;
}

int dlm_cluster(char ret[DLM_CLUSTER_MAX + 1], char *why)
{
	_cleanup_(freep) char *name = NULL;
	int r = ask_corosync(&name, why);

	if (r < 0)
		return r;
	if (!name || !text_valid_name(name, DLM_CLUSTER_MAX)) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_DLM_BAD_NAME, DLM_CLUSTER_MAX, name ? name : "");
		return -EINVAL;
	}
	snprintf(ret, DLM_CLUSTER_MAX + 1, "%s", name);
	return 0;
}
