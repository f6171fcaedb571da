/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/volume/scan_luns.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agents/common/addresses.h"
#include "agents/common/channel.h"
#include "agents/common/net_links.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "csv/reservation_key.h"
#include "csv/storage/lun_device.h"
#include "csv/storage/persistent_reservation.h"
#include "migrate/libvirt/qemu_process.h"
#include "process/clock.h"
#include "wire/limits.h"
#include "wire/message.h"
#include "wire/utf8.h"

/* The result that goes through the pipe, in one write of less than PIPE_BUF. */
struct found {
	uint32_t content;
	uint32_t no_reservations, no_abort;
	uint64_t volume;
	char what[LUN_WHAT_SIZE];
};

struct look {
	pid_t pid;
	int answer; /* -1: it was not read, or has answered */
};

/* ---------------------------------------------------------------- one LUN */

/* Other nodes may hold the LUN although it is still empty. */
static int read_keys(struct lun *lun, const char *cluster, struct found *found)
{
	_cleanup_(freep) uint64_t *keys = mem_new_array(uint64_t, PR_KEYS_MAX);
	size_t n = 0;
	int r = pr_read_keys(lun_scsi(lun), keys, PR_KEYS_MAX, &n, NULL);

	found->no_reservations = r == -EOPNOTSUPP;
	if (r < 0)
		return r == -EOPNOTSUPP ? 0 : r;
	for (size_t i = 0; i < n && i < PR_KEYS_MAX; i++) {
		if (reservation_key_is_ours(keys[i], cluster))
			continue;
		found->content = WIRE__SEEN_LUN__CONTENT__FOREIGN;
		if (reservation_key_is_test(keys[i], cluster))
			snprintf(found->what, sizeof(found->what),
				 "a test left its keys behind: remove them with clusterctl "
				 "validate storage --device WWID");
		else
			snprintf(found->what, sizeof(found->what),
				 "another cluster or program has registered the key 0x%016" PRIx64,
				 keys[i]);
	}
	return 0;
}

static void take_content(const struct lun_content *content, struct found *found)
{
	static const uint32_t contents[] = {
		[LUN_EMPTY] = WIRE__SEEN_LUN__CONTENT__EMPTY,
		[LUN_OURS] = WIRE__SEEN_LUN__CONTENT__VOLUME,
		[LUN_OTHER_VOLUME] = WIRE__SEEN_LUN__CONTENT__VOLUME,
		[LUN_OTHER_CLUSTER] = WIRE__SEEN_LUN__CONTENT__FOREIGN,
		[LUN_IN_USE] = WIRE__SEEN_LUN__CONTENT__OTHER,
	};

	if (content->owner == LUN_OURS || content->owner == LUN_OTHER_VOLUME)
		found->volume = content->volume;
	/* Registered keys mean more than the LUN's content. */
	if (found->content == WIRE__SEEN_LUN__CONTENT__FOREIGN &&
	    content->owner != LUN_OTHER_CLUSTER)
		return;
	found->content = contents[content->owner];
	if (found->content == WIRE__SEEN_LUN__CONTENT__VOLUME)
		snprintf(found->what, sizeof(found->what), "volume %s", content->name);
	else
		memcpy(found->what, content->what, sizeof(found->what));
}

static void take_failure(int error, struct found *found)
{
	found->content = error == -ENOSPC ? WIRE__SEEN_LUN__CONTENT__OTHER
					  : WIRE__SEEN_LUN__CONTENT__SILENT;
	snprintf(found->what, sizeof(found->what), "%s",
		 error == -ENOSPC ? "it is too small for a volume" : strerror(-error));
}

static void read_lun(struct lun *lun, const char *cluster, struct found *found)
{
	struct lun_content content;
	bool aborts = true;
	int r = read_keys(lun, cluster, found);

	if (r == 0 && !found->no_reservations && pr_read_aborts(lun_scsi(lun), &aborts) == 0)
		found->no_abort = !aborts;
	if (r == 0)
		r = lun_identify(lun, cluster, 0, &content);
	if (r == 0)
		take_content(&content, found);
	else
		take_failure(r, found);
}

static void look_into(const struct scan_place *place, const char *path, const char *cluster,
		      struct found *found)
{
	_cleanup_(lun_closep) struct lun *lun = NULL;
	int r = place->open(path, &lun);

	if (r == 0)
		read_lun(lun, cluster, found);
	else
		take_failure(r, found);
}

static void give_found(struct found *found, Wire__SeenLun *lun)
{
	found->what[sizeof(found->what) - 1] = '\0';
	wire_text_line(found->what);
	lun->content = (Wire__SeenLun__Content)found->content;
	lun->no_reservations = found->no_reservations != 0;
	lun->no_abort = found->no_abort != 0;
	lun->volume = found->volume;
	wire_set(&lun->what, found->what);
}

void seen_look_into(struct lun *lun, const char *cluster, Wire__SeenLun *seen)
{
	struct found found = { 0 };

	read_lun(lun, cluster, &found);
	give_found(&found, seen);
}

/* ---------------------------------------------------------------- all of them */

/*
 * A single path, not the dm-multipath device, which may block a reader until a path is back. "" if
 * none is up.
 */
static const char *lun_scan_path(const struct lun_device *device)
{
	for (size_t i = 0; i < device->paths_n; i++)
		if (device->paths[i].up)
			return device->paths[i].name;
	return "";
}

static void lun_scan_begin(const struct scan_place *place, const struct lun_device *device,
			   const char *cluster, struct look *look)
{
	_cleanup_(freep) char *path = mem_printf("%s/dev/%s", place->root, lun_scan_path(device));
	struct found found = { 0 };
	pid_t parent = getpid();
	int pipe[2];

	*look = (struct look){ .answer = -1 };
	/* A LUN that the kernel knows to be away would only hang. */
	if (!device->paths_up || pipe2(pipe, O_CLOEXEC) < 0)
		return;
	look->pid = fork();
	if (look->pid == 0) {
		/* A copy would keep the daemon from seeing that the agent has gone. */
		close(CHANNEL_FD);
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		if (getppid() != parent)
			_exit(1);
		look_into(place, path, cluster, &found);
		_exit(write(pipe[1], &found, sizeof(found)) == sizeof(found) ? 0 : 1);
	}
	close(pipe[1]);
	if (look->pid < 0)
		close(pipe[0]);
	else
		look->answer = pipe[0];
}

static void lun_scan_collect(struct look *look, Wire__SeenLun *lun)
{
	struct found found;

	if (read(look->answer, &found, sizeof(found)) == sizeof(found) &&
	    found.content <= WIRE__SEEN_LUN__CONTENT__OTHER)
		give_found(&found, lun);
	close(look->answer);
	look->answer = -1;
	waitpid(look->pid, NULL, 0);
}

/* A process that hangs in the kernel ends when it returns, and is not waited for. */
static void lun_scan_abort(struct look *look, Wire__SeenLun *lun)
{
	kill(look->pid, SIGKILL);
	waitpid(look->pid, NULL, WNOHANG);
	close(look->answer);
	look->answer = -1;
	wire_set(&lun->what, "it is not responding");
}

static void hear_all(struct look *looks, Wire__Seen *seen, uint64_t end_ms)
{
	struct pollfd fds[WIRE_LIST_MAX];

	for (;;) {
		uint64_t now_ms = clock_ms();
		size_t left = 0;

		for (size_t i = 0; i < seen->n_luns; i++) {
			fds[i] = (struct pollfd){ .fd = looks[i].answer, .events = POLLIN };
			left += looks[i].answer >= 0;
		}
		if (!left || now_ms >= end_ms)
			break;
		if (poll(fds, seen->n_luns, (int)(end_ms - now_ms)) < 0 && errno != EINTR)
			break;
		for (size_t i = 0; i < seen->n_luns; i++)
			if (fds[i].fd >= 0 && fds[i].revents)
				lun_scan_collect(&looks[i], seen->luns[i]);
	}
	for (size_t i = 0; i < seen->n_luns; i++)
		if (looks[i].answer >= 0)
			lun_scan_abort(&looks[i], seen->luns[i]);
}

/* The text comes from the disk, and may be anything. */
static void lun_read_attribute(const char *root, const char *disk, const char *attribute,
			       char **ret)
{
	char text[64] = "";

	if (lun_device_read(root, disk, attribute, text, sizeof(text)) < 0)
		return;
	wire_text_line(text);
	wire_set(ret, text);
}

static uint32_t read_seconds(const char *root, const char *disk, const char *attribute)
{
	char text[16] = "";
	uint64_t seconds = 0;

	if (lun_device_read(root, disk, attribute, text, sizeof(text)) == 0)
		text_parse_uint(text, 0, UINT32_MAX, &seconds);
	return (uint32_t)seconds;
}

/* One of several network cards may fail. */
static bool has_several_cards(const char *root, const char *session)
{
	char card[INTERFACE_NAME_SIZE];

	return addresses_of_session(root, session, card) == 0 && net_is_redundant(root, card);
}

/* A LUN is below its target, and that below its session, if there is one. */
static void read_session(const char *root, const char *disk, Wire__SeenLun *lun)
{
	static const char above[] = "device/../../iscsi_session";
	_cleanup_(freep) char *path = mem_printf("%s/sys/block/%s/%s", root, disk, above);
	DIR *dir = opendir(path);
	struct dirent *entry;

	while (dir && !lun->lost_path_s && (entry = readdir(dir))) {
		_cleanup_(freep) char *attribute =
			mem_printf("%s/%s/recovery_tmo", above, entry->d_name);

		if (entry->d_name[0] == '.')
			continue;
		lun->lost_path_s = read_seconds(root, disk, attribute);
		lun->several_cards = has_several_cards(root, entry->d_name);
	}
	if (dir)
		closedir(dir);
}

static Wire__SeenLun *lun_describe(const char *root, struct lun_device *device)
{
	Wire__SeenLun *lun = wire_new(&wire__seen_lun__descriptor);

	wire_text_line(device->wwid);
	wire_text_line(device->use);
	wire_set(&lun->wwid, device->wwid);
	wire_set(&lun->use, device->use);
	lun->size_mib = device->size >> 20;
	lun->paths = (uint32_t)device->paths_n;
	lun->paths_up = (uint32_t)device->paths_up;
	lun_read_attribute(root, device->paths[0].name, "device/vendor", &lun->vendor);
	lun_read_attribute(root, device->paths[0].name, "device/model", &lun->model);
	lun_read_attribute(root, device->paths[0].name, "queue/write_cache", &lun->cache);
	lun->command_s = read_seconds(root, device->paths[0].name, "device/timeout");
	read_session(root, device->paths[0].name, lun);
	if (!device->paths_up)
		wire_set(&lun->what, "it has no working path");
	return lun;
}

/* SPC-4 table 143: 0 is a disk. A device without such a type (NVMe) is one, too. */
static bool is_disk(const char *root, const struct lun_device *device)
{
	char type[8] = "0";

	lun_device_read(root, device->paths[0].name, "device/type", type, sizeof(type));
	return device->size && strcmp(type, "0") == 0;
}

Wire__Seen *seen_look(const struct scan_place *place, const char *cluster, uint64_t timeout_ms)
{
	Wire__Seen *seen = wire_new(&wire__seen__descriptor);
	uint64_t end_ms = clock_ms() + timeout_ms;
	_cleanup_(freep) struct lun_device *devices = NULL;
	struct look looks[WIRE_LIST_MAX];
	size_t n = 0;
	int r = lun_device_list(place->root, &devices, &n);

	if (r < 0)
		wire_set(&seen->why, strerror(-r));
	seen->luns = mem_new_array(Wire__SeenLun *, WIRE_LIST_MAX);
	for (size_t i = 0; i < n; i++) {
		if (!is_disk(place->root, &devices[i]))
			continue;
		if (seen->n_luns == WIRE_LIST_MAX) {
			seen->left_out++;
			continue;
		}
		lun_scan_begin(place, &devices[i], cluster, &looks[seen->n_luns]);
		seen->luns[seen->n_luns++] = lun_describe(place->root, &devices[i]);
	}
	hear_all(looks, seen, end_ms);
	return seen;
}
