/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * libvirt's notes about what runs, /run/libvirt/qemu/NAME.xml: it writes them anew whenever
 * something of a guest changes, also when it tells of no event, as after an external snapshot. Like
 * an event, that only says where to look.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>
#include <unistd.h>

#include "agents/vm/vm.h"
#include "migrate/libvirt/status_file.h"

/* If libvirt sends no events, the file is the only sign that an absent guest arrives. */
static bool may_own_file(const struct agent *agent, const struct guest *guest, const char *name,
			 size_t len)
{
	return (guest->state != DOMAIN_STATE_ABSENT || !agent->has_events) && guest->name &&
	       strlen(guest->name) == len && memcmp(guest->name, name, len) == 0;
}

/* The table only grows, so it may also have removed VMs of that name. */
static void status_file_queue_look(struct agent *agent, const char *name, size_t len)
{
	pthread_mutex_lock(&agent->lock);
	for (size_t i = 0; i < agent->guests_n; i++) {
		struct guest *guest = agent->guests[i];

		if (!may_own_file(agent, guest, name, len))
			continue;
		pthread_mutex_unlock(&agent->lock);
		guest_queue_event(agent, guest, (struct guest_look){ .live = true });
		pthread_mutex_lock(&agent->lock);
	}
	pthread_mutex_unlock(&agent->lock);
}

static void on_written(int watch, int fd, int events, void *context)
{
	static const char end[] = ".xml";
	_Alignas(struct inotify_event) char notes[4096];
	ssize_t n = read(fd, notes, sizeof(notes));

	for (ssize_t at = 0; at < n;) {
		const struct inotify_event *note = (const void *)(notes + at);
		size_t len = note->len ? strlen(note->name) : 0;

		if (len > strlen(end) && strcmp(note->name + len - strlen(end), end) == 0)
			status_file_queue_look(context, note->name, len - strlen(end));
		at += (ssize_t)(sizeof(*note) + note->len);
	}
}

void vm_status_watch(struct agent *agent)
{
	int fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);

	/* Without it the sweep finds the same, only later. */
	if (fd < 0)
		return;
	if (inotify_add_watch(fd, STATUS_DIR, IN_MOVED_TO | IN_CLOSE_WRITE) < 0 ||
	    virEventAddHandle(fd, VIR_EVENT_HANDLE_READABLE, on_written, agent, NULL) < 0)
		close(fd);
	else
		agent->status_watched = true;
}
