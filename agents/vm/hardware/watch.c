/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/hardware/watch.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "agents/vm/hardware/readings.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "conf/state_file.h"
#include "file/file.h"
#include "process/clock.h"
#include "process/node_log.h"
#include "wire/limits.h"
#include "wire/message.h"
#include "wire/utf8.h"

#define NOTES_FILE "hardware.state"

enum { BAD_READINGS = 2, GOOD_READINGS = 3, GAP_READINGS = 3, UNKNOWN_READINGS = 30 };
enum { HOUR_MS = 3600000 };

static struct hardware_part {
	const char *name;
	reading_fn *read;
	unsigned bad, good, unknown;		/* readings in a row */
	char fault[WIRE_STRING_MAX + 1];	/* under the lock; "" = none */
	unsigned gaps;				/* readings in a row that had one */
	bool is_watched;			/* under the lock, as is the reason */
	char reason[WIRE_STRING_MAX + 1];	/* its sources, or its gaps; "" = not read yet */
} parts[] = {
	{ "memory", reading_of_memory },
	{ "disk", reading_of_disks },
	{ "temperature", reading_of_temperature },
	{ "power", reading_of_power },
};
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct hardware_source watched;

static void set_fault(struct hardware_part *part, const char *text)
{
	pthread_mutex_lock(&lock);
	snprintf(part->fault, sizeof(part->fault), "%s", text);
	wire_text_line(part->fault);
	pthread_mutex_unlock(&lock);
}

static void list_faults(Wire__HardwareFault ***list, size_t *n)
{
	while (*n)
		wire_free((*list)[--*n]);
	*list = mem_resize(*list, ARRAY_SIZE(parts), sizeof(Wire__HardwareFault *));
	pthread_mutex_lock(&lock);
	for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
		Wire__HardwareFault *fault;

		if (!parts[i].fault[0])
			continue;
		fault = (*list)[(*n)++] = wire_new(&wire__hardware_fault__descriptor);
		wire_set(&fault->part, parts[i].name);
		wire_set(&fault->text, parts[i].fault);
	}
	pthread_mutex_unlock(&lock);
}

static void set_reason(struct hardware_part *part, bool is_watched, const char *text)
{
	pthread_mutex_lock(&lock);
	part->is_watched = is_watched;
	snprintf(part->reason, sizeof(part->reason), "%s", text);
	wire_text_line(part->reason);
	pthread_mutex_unlock(&lock);
}

static void list_parts(Wire__HardwarePart ***list, size_t *n)
{
	while (*n)
		wire_free((*list)[--*n]);
	*list = mem_resize(*list, ARRAY_SIZE(parts), sizeof(Wire__HardwarePart *));
	pthread_mutex_lock(&lock);
	for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
		Wire__HardwarePart *part;

		if (!parts[i].reason[0])
			continue;
		part = (*list)[(*n)++] = wire_new(&wire__hardware_part__descriptor);
		wire_set(&part->part, parts[i].name);
		wire_set(&part->reason, parts[i].reason);
		part->watched = parts[i].is_watched;
	}
	pthread_mutex_unlock(&lock);
}

static void read_part(struct hardware_part *part, Wire__HardwareNotes *notes, struct buf *printed)
{
	_cleanup_(hardware_findings_free) struct hardware_findings found = { 0 };
	enum reading reading = part->read(watched.root, clock_ms() / HOUR_MS, notes, &found);

	buf_append_str(printed, buf_str(&found.printed));
	/* A BMC that is busy for a moment is no news. */
	part->gaps = found.gaps.len ? part->gaps + 1 : 0;
	if (!part->gaps && (reading != READING_UNKNOWN || !part->is_watched))
		set_reason(part, true, buf_str(&found.sources));
	else if (part->gaps >= GAP_READINGS || (part->gaps && !part->is_watched))
		set_reason(part, false, buf_str(&found.gaps));
	part->unknown = reading == READING_UNKNOWN ? part->unknown + 1 : 0;
	if (part->unknown >= UNKNOWN_READINGS)
		set_fault(part, "");
	if (reading == READING_UNKNOWN)
		return;
	part->bad = reading == READING_BAD ? part->bad + 1 : 0;
	part->good = reading == READING_GOOD ? part->good + 1 : 0;
	if (part->bad >= BAD_READINGS || part->good >= GOOD_READINGS)
		set_fault(part, buf_str(&found.faults));
}

/* The programs may take a minute, which clusterctl report does not have. */
static void keep_for_report(const struct buf *printed)
{
	_cleanup_(freep) char *path = mem_printf("%s/" NODE_LOG_HARDWARE_FILE, watched.run_dir);
	_cleanup_(freep) char *draft = mem_printf("%s.new", path);
	_cleanup_(closep) int fd = open(draft, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

	if (fd >= 0 && file_write_all(fd, printed->data, printed->len) == 0)
		file_rename(draft, path);
}

static void *watch_hardware(void *context)
{
	Wire__HardwareNotes *notes = context;

	for (;;) {
		_cleanup_(buf_free) struct buf printed = { 0 };

		for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
			read_part(&parts[i], notes, &printed);
		keep_for_report(&printed);
		list_faults(&notes->faults, &notes->n_faults);
		list_parts(&notes->parts, &notes->n_parts);
		state_file_write(watched.run_dir, NOTES_FILE, &notes->base);
		clock_sleep(watched.period_ms);
	}
	return NULL;
}

void hardware_watch_start(const struct hardware_source *source)
{
	Wire__HardwareNotes *notes =
		state_file_read(source->run_dir, NOTES_FILE, &wire__hardware_notes__descriptor);
	pthread_t thread;
	int error;

	watched = *source;
	if (!notes)
		notes = wire_new(&wire__hardware_notes__descriptor);
	for (size_t i = 0; i < notes->n_faults; i++)
		for (size_t k = 0; k < ARRAY_SIZE(parts); k++)
			if (strcmp(notes->faults[i]->part, parts[k].name) == 0)
				set_fault(&parts[k], notes->faults[i]->text);
	for (size_t i = 0; i < notes->n_parts; i++)
		for (size_t k = 0; k < ARRAY_SIZE(parts); k++)
			if (strcmp(notes->parts[i]->part, parts[k].name) == 0)
				set_reason(&parts[k], notes->parts[i]->watched,
					   notes->parts[i]->reason);
	error = pthread_create(&thread, NULL, watch_hardware, notes);
	if (!error) {
		pthread_detach(thread);
		return;
	}
	fprintf(stderr, "agent kind=vm hardware not-watched reason=\"%s\"\n", strerror(error));
	wire_free(notes);
}

void hardware_watch_gather(Wire__NodeFacts *facts)
{
	list_faults(&facts->hardware, &facts->n_hardware);
	list_parts(&facts->hardware_parts, &facts->n_hardware_parts);
}
