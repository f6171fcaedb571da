/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/volume/latency_file.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "conf/state_file.h"
#include "wire/limits.h"
#include "wire/message.h"

static const char prefix[] = "pace-volume-";

void latency_file_write(const char *run_dir, uint64_t volume, const struct latency_window *latency,
			uint64_t beating, uint64_t owner, uint64_t now_ms)
{
	Wire__VolumePace note = WIRE__VOLUME_PACE__INIT;
	char name[48];

	note.volume = volume;
	note.at_ms = now_ms;
	note.writes = latency->all;
	note.late = latency->late;
	note.beating = beating;
	note.owner = owner;
	latency_tell(latency, &note.typical_us, &note.slow_us);
	snprintf(name, sizeof(name), "%s%" PRIu64, prefix, volume);
	/* Without it less is known, and nothing else depends on it. */
	state_file_write(run_dir, name, &note.base);
}

void latency_file_remove(const char *run_dir, uint64_t volume)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s%" PRIu64, run_dir, prefix, volume);

	unlink(path);
}

/* ---------------------------------------------------------------- queries */

static void latency_add_finding(Wire__Seen *seen, const char *name, uint64_t volume,
				const char *value)
{
	Wire__Finding *finding;
	char of[24];

	if (seen->n_findings == wire_list_max(&wire__seen__descriptor, "findings"))
		return;
	finding = wire_new(&wire__finding__descriptor);
	snprintf(of, sizeof(of), "%" PRIu64, volume);
	wire_set(&finding->name, name);
	wire_set(&finding->of, of);
	wire_set(&finding->value, value);
	seen->findings = mem_resize(seen->findings, seen->n_findings + 1, sizeof(*seen->findings));
	seen->findings[seen->n_findings++] = finding;
}

static void add_number(Wire__Seen *seen, const char *name, uint64_t volume, uint64_t number)
{
	char value[24];

	snprintf(value, sizeof(value), "%" PRIu64, number);
	latency_add_finding(seen, name, volume, value);
}

static void add_note(Wire__Seen *seen, const Wire__VolumePace *note)
{
	_cleanup_(buf_free) struct buf nodes = { 0 };

	add_number(seen, "volume-writes", note->volume, note->writes);
	add_number(seen, "volume-late", note->volume, note->late);
	if (note->writes >= LATENCY_WRITES_MIN) {
		add_number(seen, "volume-typical", note->volume, note->typical_us);
		add_number(seen, "volume-slow", note->volume, note->slow_us);
	}
	for (unsigned i = 0; i < 64; i++)
		if (note->beating >> i & 1)
			buf_printf(&nodes, "%s%u", nodes.len ? " " : "", i + 1);
	latency_add_finding(seen, "volume-beats", note->volume, buf_str(&nodes));
	add_number(seen, "volume-owner", note->volume, note->owner);
}

void latency_file_find(const char *run_dir, uint64_t now_ms, Wire__Seen *seen)
{
	DIR *dir = opendir(run_dir);
	struct dirent *entry;

	while (dir && (entry = readdir(dir))) {
		_cleanup_(wire_freep) Wire__VolumePace *note = NULL;

		/* A file that is being written has another suffix. */
		if (strncmp(entry->d_name, prefix, strlen(prefix)) == 0 &&
		    !strchr(entry->d_name, '.'))
			note = state_file_read(run_dir, entry->d_name,
					       &wire__volume_pace__descriptor);
		if (note && now_ms < note->at_ms + PACE_NOTE_MS)
			add_note(seen, note);
	}
	if (dir)
		closedir(dir);
}
