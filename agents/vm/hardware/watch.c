/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/hardware/watch.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "agents/vm/hardware/readings.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "conf/state_file.h"
#include "process/clock.h"
#include "wire/limits.h"
#include "wire/message.h"
#include "wire/utf8.h"

#define NOTES_FILE "hardware.state"

enum { BAD_READINGS = 2, GOOD_READINGS = 3, UNKNOWN_READINGS = 30, HOUR_MS = 3600000 };

static struct hardware_part {
	const char *name;
	enum reading (*read)(const char *root, struct buf *fault);	/* NULL: the memory */
	unsigned bad, good, unknown;		/* readings in a row */
	char fault[WIRE_STRING_MAX + 1];	/* under the lock; "" = none */
} parts[] = {
	{ "memory", NULL },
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

static void read_part(struct hardware_part *part, Wire__HardwareNotes *notes)
{
	_cleanup_(buf_free) struct buf fault = { 0 };
	enum reading reading =
		part->read ? part->read(watched.root, &fault)
			   : reading_of_memory(watched.root, clock_ms() / HOUR_MS, notes, &fault);

	part->unknown = reading == READING_UNKNOWN ? part->unknown + 1 : 0;
	if (part->unknown >= UNKNOWN_READINGS)
		set_fault(part, "");
	if (reading == READING_UNKNOWN)
		return;
	part->bad = reading == READING_BAD ? part->bad + 1 : 0;
	part->good = reading == READING_GOOD ? part->good + 1 : 0;
	if (part->bad >= BAD_READINGS || part->good >= GOOD_READINGS)
		set_fault(part, buf_str(&fault));
}

static void *watch_hardware(void *context)
{
	Wire__HardwareNotes *notes = context;

	for (;;) {
		for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
			read_part(&parts[i], notes);
		list_faults(&notes->faults, &notes->n_faults);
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
}
