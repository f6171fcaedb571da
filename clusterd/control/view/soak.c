/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The last soak, as the status shows it. */
#include "clusterd/control/view/view.h"

static const struct view_field figures_fields[] = {
	{ "writes", NUMBER, "how many writes the storage has acknowledged" },
	{ "lost_writes", NUMBER, "how many of them were not read back as written" },
	{ "moves", NUMBER, "how many live migrations have succeeded" },
	{ "pairs", NUMBER, "how many ordered pairs of nodes those migrations covered" },
	{ "cuts", NUMBER, "how often a node's power was cut" },
	{ "pause_median_ms", NUMBER, "the median pause of a guest during migration" },
	{ "pause_p99_ms", NUMBER, "the 99th percentile of those pauses" },
	{ "pause_max_ms", NUMBER, "the longest of those pauses" },
	{ "failover_max_ms", NUMBER, "the longest outage of a guest whose node lost power" },
	{ "stall_max_ms", NUMBER, "the longest pause at any other time" },
	{ "faults", NUMBER, "the number of faults" },
	{ "findings", TEXTS, "descriptions of the first faults" },
	{ 0 },
};
static const struct view_table figures_table = { "Soak test results",
						 &wire__soak_figures__descriptor, figures_fields };

static const struct view_field soak_fields[] = {
	{ "uuid", TEXT, "its uuid; those of its guests differ in the last two digits" },
	{ "state", WORD, "its state; `abandoned`: its command has died" },
	{ "cleaned", BOOLEAN, "its guests and their disks have been removed" },
	{ "volume", TEXT, "the volume with these disks" },
	{ "guests", NUMBER, "how many guests write" },
	{ "pairs", NUMBER, "how many ordered pairs of nodes take part" },
	{ "cut", NUMBERS, "the ids of the nodes whose power it may cut" },
	{ "for_ms", NUMBER, "its minimum duration" },
	{ "who", TEXT, "who started it" },
	{ "node_name", NODE_NAME, "the node on which its command runs", .from = "node" },
	{ "begun_ms", NUMBER, "when it started" },
	{ "at_ms", NUMBER, "when it last reported, which it does every 10 s" },
	{ "figures", OBJECT, "its results at that time", .of = &figures_table },
	{ 0 },
};
const struct view_table view_soak = { "Soak", &wire__soak__descriptor, soak_fields };
