/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/driver/existing/signs_of_use.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"
#include "csv/driver/directory_status.h"
#include "csv/driver/lun_private.h"
#include "csv/storage/persistent_reservation.h"
#include "messages/volume.h"
#include "process/clock.h"

enum { BLOCKS_SIZE = AREA_NODES * AREA_BLOCK };

/* ---------------------------------------------------------------- a LUN */

static int read_beats_and_slots(struct lun *lun, uint8_t ret[2 * BLOCKS_SIZE])
{
	int r = lun_read(lun, lun_area_beat_offset(1), ret, BLOCKS_SIZE);

	return r < 0 ? r : lun_read(lun, lun_area_slot_offset(1), ret + BLOCKS_SIZE, BLOCKS_SIZE);
}

int signs_watch_lun(struct lun *lun, uint64_t quiet_ms, uint32_t *ret_node)
{
	_cleanup_(freep) uint8_t *first = mem_array(2, BLOCKS_SIZE);
	_cleanup_(freep) uint8_t *last = mem_array(2, BLOCKS_SIZE);
	uint32_t node = 0;
	int r = read_beats_and_slots(lun, first);

	if (r < 0)
		return r;
	clock_sleep(quiet_ms);
	r = read_beats_and_slots(lun, last);
	if (r < 0)
		return r;
	for (size_t i = 0; !node && i < 2 * AREA_NODES; i++)
		if (memcmp(first + i * AREA_BLOCK, last + i * AREA_BLOCK, AREA_BLOCK) != 0)
			node = (uint32_t)(i % AREA_NODES) + 1;
	*ret_node = node;
	return 0;
}

static bool keys_have(const uint64_t *keys, size_t n, uint64_t key)
{
	for (size_t i = 0; i < n; i++)
		if (keys[i] == key)
			return true;
	return false;
}

int signs_find_writer(struct lun *lun, const uint64_t *ours, size_t ours_n, uint64_t *ret)
{
	_cleanup_(freep) uint64_t *keys = mem_new_array(uint64_t, PR_KEYS_MAX);
	struct lun_heartbeat beats[AREA_NODES];
	size_t keys_n = 0, beats_n = 0;
	int r = lun_read_beats(lun, beats, &beats_n);

	if (r == 0)
		r = pr_read_keys(lun_scsi(lun), keys, PR_KEYS_MAX, &keys_n, NULL);
	if (r < 0)
		return r;
	*ret = 0;
	for (size_t i = 0; i < beats_n; i++)
		if (keys_have(keys, keys_n < PR_KEYS_MAX ? keys_n : PR_KEYS_MAX, beats[i].key) &&
		    !keys_have(ours, ours_n, beats[i].key))
			*ret = beats[i].key;
	return 0;
}

/* ---------------------------------------------------------------- a directory */

enum { LINE_SIZE = 128 };

/* A node without a heartbeat has an empty line. */
static void read_beat_lines(int dir, char ret[HEARTBEAT_NODES][LINE_SIZE])
{
	memset(ret, 0, HEARTBEAT_NODES * LINE_SIZE);
	for (uint32_t node = 1; node <= HEARTBEAT_NODES; node++) {
		char name[32];
		int fd;

		snprintf(name, sizeof(name), "heartbeat-%u", node);
		fd = directory_open(dir, name, O_RDONLY);
		if (fd < 0)
			continue;
		if (read(fd, ret[node - 1], LINE_SIZE - 1) < 0)
			ret[node - 1][0] = '\0';
		close(fd);
	}
}

int signs_watch_directory(const struct volume_spec *spec, char *why)
{
	char first[HEARTBEAT_NODES][LINE_SIZE], last[HEARTBEAT_NODES][LINE_SIZE];
	char cluster[AREA_UUID_SIZE];
	int dir = open(spec->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (dir < 0) {
		int r = -errno;

		snprintf(why, VOLUME_WHY_SIZE, MSG_DIR_MISSING, spec->path);
		return r;
	}
	read_beat_lines(dir, first);
	clock_sleep(spec->quiet_ms);
	read_beat_lines(dir, last);
	close(dir);
	for (size_t i = 0; i < HEARTBEAT_NODES; i++) {
		if (strcmp(first[i], last[i]) == 0 ||
		    sscanf(last[i], "cluster=%36[0-9a-f-]", cluster) != 1 ||
		    strcmp(cluster, spec->cluster) == 0)
			continue;
		snprintf(why, VOLUME_WHY_SIZE, MSG_DIR_STILL_BEATS, spec->target, cluster);
		return -EEXIST;
	}
	return 0;
}
