/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/known_processes.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

enum {
	SLOTS = 16381,
	UUID_LEN = 36,
	NO_INODE = 1, /* what readdir() gives if the kernel could not make one */
};

struct known_process {
	ino_t inode;
	unsigned long pid;
	char uuid[UUID_LEN + 1];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct known_process slots[SLOTS]; /* by pid; under lock */

void known_process_note(const struct dirent *entry, const char *uuid, size_t len)
{
	struct known_process known = { entry->d_ino, strtoul(entry->d_name, NULL, 10), "" };

	if (entry->d_ino <= NO_INODE || (len != 0 && len != UUID_LEN))
		return;
	snprintf(known.uuid, sizeof(known.uuid), "%.*s", (int)len, uuid);
	pthread_mutex_lock(&lock);
	slots[known.pid % SLOTS] = known;
	pthread_mutex_unlock(&lock);
}

bool known_process_is_other(const struct dirent *entry, const char *uuid)
{
	unsigned long pid = strtoul(entry->d_name, NULL, 10);
	struct known_process known;

	pthread_mutex_lock(&lock);
	known = slots[pid % SLOTS];
	pthread_mutex_unlock(&lock);
	return known.pid == pid && known.inode == entry->d_ino && strcasecmp(known.uuid, uuid) != 0;
}
