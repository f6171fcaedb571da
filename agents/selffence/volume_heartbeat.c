/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/selffence/volume_heartbeat.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "agents/selffence/heartbeat_encode.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "csv/driver/mailbox.h"

enum {
	TURN_MS = 200,			/* between a look and the next write */
	IDLE_MS = 1000,			/* given nothing for so long it closes all */
	ROOM_MS = 60000,		/* between two looks for room, while it is closed */
	AGAIN_MS = 500,			/* until it is tried again after an error */
	PATH_SIZE = 300,
};

struct volume {
	const char *run_dir;
	struct mailbox_place place;
	uint32_t node, last;
	int lock;			/* -1: it is closed */
	struct mailbox *words;
	struct mailbox_slot *room;
	uint64_t seen_ms[BEATS_NODES];	/* of each node's last heartbeat */
	bool has_looked;
	int error;			/* the last one, which was logged */
};

int volume_heartbeat_lock(const char *run_dir, uint64_t volume, bool alone)
{
	char path[PATH_SIZE];
	int fd;

	snprintf(path, sizeof(path), "%s/beats-%llu", run_dir, (unsigned long long)volume);
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (fd >= 0 && flock(fd, (alone ? LOCK_EX : LOCK_SH) | LOCK_NB) < 0) {
		close(fd);
		return -1;
	}
	return fd;
}

static void heartbeat_volume_close(struct volume *volume)
{
	mailbox_close(volume->words);
	volume->words = NULL;
	if (volume->lock >= 0)
		close(volume->lock);
	volume->lock = -1;
	volume->has_looked = false;
}

static int heartbeat_volume_open(struct volume *volume)
{
	if (volume->words)
		return 0;
	volume->lock = volume_heartbeat_lock(volume->run_dir, volume->place.volume, false);
	return volume->lock < 0 ? -EBUSY
				: mailbox_open(&lun_path_here, &volume->place, &volume->words);
}

static void heartbeat_reserve_room(struct volume *volume)
{
	if (volume->place.where[0] == '/' && heartbeat_volume_open(volume) == 0)
		mailbox_make_room(volume->words, volume->node);
	heartbeat_volume_close(volume);
}

/* The newest beat that it was given. False: none within that time. */
static bool take_newest(int timeout_ms, struct heartbeat *ret)
{
	struct pollfd p = { .fd = BEAT_VOLUME_FD, .events = POLLIN };
	bool has_one = false;
	ssize_t n;

	if (poll(&p, 1, timeout_ms) <= 0)
		return false;
	while ((n = recv(BEAT_VOLUME_FD, ret, sizeof(*ret), MSG_DONTWAIT)) == sizeof(*ret))
		has_one = true;
	/* The parent is gone. */
	if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR))
		exit(0);
	return has_one;
}

/*
 * The first heartbeat read may be a year old, and echo times of this machine from before a boot. It
 * counts only once it has changed.
 */
static int heartbeats_read(struct volume *volume)
{
	size_t n = 0;
	int r = mailbox_read(volume->words, volume->last, volume->room, &n);

	for (size_t i = 0; r == 0 && i < n; i++) {
		const struct mailbox_slot *word = &volume->room[i];
		uint64_t *seen_ms = &volume->seen_ms[word->node - 1];
		struct heartbeat beat;

		if (word->node == volume->node ||
		    !heartbeat_unpack(word->data, word->size, &beat) || beat.node != word->node ||
		    beat.sent_ms == *seen_ms)
			continue;
		*seen_ms = beat.sent_ms;
		/* If there is no room for it, the next one comes soon. */
		if (volume->has_looked)
			send(BEAT_VOLUME_FD, &beat, sizeof(beat), MSG_NOSIGNAL | MSG_DONTWAIT);
	}
	volume->has_looked |= r == 0;
	return r;
}

static int heartbeats_exchange(struct volume *volume, const struct heartbeat *beat)
{
	_cleanup_(buf_free) struct buf text = { 0 };
	int r = heartbeat_volume_open(volume);

	heartbeat_pack(beat, &text);
	if (r == 0)
		r = mailbox_write(volume->words, volume->node, text.data, text.len);
	return r < 0 ? r : heartbeats_read(volume);
}

static const char *why_not(int error)
{
	if (error == -EBADE)
		return "this node's key is not registered there";
	if (error == -EEXIST)
		return "the LUN no longer holds that volume";
	return strerror(-error);
}

/* A LUN has fewer paths than there are processes for them. */
static void heartbeat_log_error(struct volume *volume, int error)
{
	if (error && error != volume->error && !(error == -ENOENT && volume->place.path))
		fprintf(stderr, "beat volume=%llu path=%zu not-usable reason=\"%s\"\n",
			(unsigned long long)volume->place.volume, volume->place.path,
			why_not(error));
	volume->error = error;
}

static bool take_arguments(struct volume *volume, int argc, char **argv)
{
	uint64_t node, path, last;

	if (argc != 9 || text_parse_uint(argv[3], 1, BEATS_NODES, &node) < 0 ||
	    text_parse_uint(argv[4], 1, UINT64_MAX, &volume->place.volume) < 0 ||
	    text_parse_uint(argv[6], 0, MAILBOX_PATHS - 1, &path) < 0 ||
	    text_parse_uint(argv[7], 1, BEATS_NODES, &last) < 0 ||
	    text_parse_uint(argv[8], 0, UINT64_MAX, &volume->place.key) < 0)
		return false;
	volume->run_dir = argv[1];
	volume->place.cluster = argv[2];
	volume->place.where = argv[5];
	volume->place.path = path;
	volume->node = (uint32_t)node;
	volume->last = (uint32_t)last;
	return true;
}

int volume_heartbeat_main(int argc, char **argv)
{
	struct volume volume = { .lock = -1 };
	struct heartbeat beat;

	prctl(PR_SET_NAME, "clusterd-detour");
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	/* Corosync, for one, would not see that clusterd-beat has ended. */
	close_range(BEAT_VOLUME_FD + 1, ~0U, 0);
	if (!take_arguments(&volume, argc, argv)) {
		fprintf(stderr, "clusterd-beat is started by clusterd-watchdog\n");
		return 2;
	}
	volume.room = mem_new_array(struct mailbox_slot, volume.last);
	heartbeat_reserve_room(&volume);
	for (;;) {
		int r;

		if (!take_newest(volume.words ? IDLE_MS : ROOM_MS, &beat)) {
			heartbeat_reserve_room(&volume);
			continue;
		}
		r = heartbeats_exchange(&volume, &beat);
		heartbeat_log_error(&volume, r);
		if (r < 0)
			heartbeat_volume_close(&volume);
		poll(NULL, 0, r < 0 ? AGAIN_MS : TURN_MS);
	}
}
