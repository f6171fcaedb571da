/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests publishing a volume's write latency in a file. */
#include "agents/volume/latency_file.h"

#include <stdio.h>
#include <string.h>

#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

/* "NAME OF VALUE; …" */
static void check(const char *dir, uint64_t now_ms, const char *wanted)
{
	Wire__Seen *seen = wire_new(&wire__seen__descriptor);
	char found[400] = "";

	latency_file_find(dir, now_ms, seen);
	for (size_t i = 0; i < seen->n_findings; i++)
		snprintf(found + strlen(found), sizeof(found) - strlen(found), "%s %s %s; ",
			 seen->findings[i]->name, seen->findings[i]->of, seen->findings[i]->value);
	CU_ASSERT_STRING_EQUAL(found, wanted);
	wire_free(seen);
}

static void test_found(void)
{
	struct latency_window latency = { .n = 0 };
	char dir[FAKE_ROOT_SIZE];

	fake_root_make(dir);
	fake_root_put(dir, "pace-volume-9", "damaged");
	fake_root_put(dir, "agent-volume-7", "");
	check(dir, 1000, "");
	latency_add(&latency, 400);
	latency_file_write(dir, 7, &latency, 5, 3, 1000);
	check(dir, 1000, "volume-writes 7 1; volume-late 7 0; volume-beats 7 1 3; "
			 "volume-owner 7 3; ");
	for (int i = 1; i < LATENCY_WRITES_MIN; i++)
		latency_add(&latency, 400);
	latency_file_write(dir, 7, &latency, 0, 0, 2000);
	check(dir, 2000, "volume-writes 7 100; volume-late 7 0; volume-typical 7 400; "
			 "volume-slow 7 400; volume-beats 7 ; volume-owner 7 0; ");
	/* Its agent has gone. */
	check(dir, 2000 + PACE_NOTE_MS, "");
	latency_file_remove(dir, 7);
	check(dir, 2000, "");
	fake_root_remove(dir);
}

UNIT_MAIN("agents/volume/latency_file", { "found", test_found })
