/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The operator's view of the answers to a question to all nodes, and of the last validation. */
#include "clusterd/control/view/view.h"

#include <string.h>

#include "base/base32.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "validate/check.h"

static const struct view_field lun_fields[] = {
	{ "wwid", TEXT, "its wwid" },
	{ "size_mib", NUMBER, "its size" },
	{ "vendor", TEXT, "the vendor of its array" },
	{ "model", TEXT, "the model of its array" },
	{ "paths", NUMBER, "the number of paths to the LUN" },
	{ "paths_up", NUMBER, "the number of working paths" },
	{ "content", WORD,
	  "what the LUN contains; `silent`: it does not respond, `volume`: a volume of this "
	  "cluster, `foreign`: a volume of another cluster" },
	{ "what", TEXT, "a description of the content, or of the LUN's problem" },
	{ "use", TEXT, "what uses it on the node; `\"\"`: nothing" },
	{ "volume", NUMBER, "the id of the volume whose header is on it; 0: none" },
	{ "no_reservations", BOOLEAN,
	  "the LUN lacks persistent reservations, so no node can be cut off from it" },
	{ "no_abort", BOOLEAN, "the LUN does not support PREEMPT AND ABORT" },
	{ "cache", TEXT, "its write cache mode, such as `write back`" },
	{ "command_s", NUMBER, "the node's command timeout for the LUN" },
	{ "lost_path_s", NUMBER, "for iSCSI, the timeout for a lost path" },
	{ "several_cards", BOOLEAN, "for iSCSI: its only path uses several network cards" },
	{ 0 },
};
static const struct view_table lun_table = { "LUN", &wire__seen_lun__descriptor, lun_fields };

static const struct view_field host_device_fields[] = {
	{ "id", TEXT, "its name in a VM's spec, such as `pci 0000:81:00.0` or `usb 046d:c52b`" },
	{ "name", TEXT, "its vendor and model" },
	{ "kind", TEXT, "its class, such as `Ethernet controller`" },
	{ "driver", TEXT, "the driver of a PCI device; `\"\"`: none" },
	{ "iommu_group", TEXT, "the IOMMU group of a PCI device; `\"\"`: none" },
	{ "use", TEXT, "what the node itself uses it for; `\"\"`: no use was found" },
	{ "ready", BOOLEAN, "a VM that needs it may be placed on the node" },
	{ 0 },
};
static const struct view_table host_device_table = { "Host device", &wire__seen_device__descriptor,
						     host_device_fields };

static const struct view_field finding_fields[] = {
	{ "name", TEXT, "what was checked" },
	{ "of", TEXT, "the object that was checked, such as a directory" },
	{ "value", TEXT, "what was found" },
	{ 0 },
};
static const struct view_table finding_table = { "Finding", &wire__finding__descriptor,
						 finding_fields };

static json_t *log_part_gzip(const struct view *view)
{
	const Wire__LogPart *part = view->record;
	size_t groups = part->gzip.len / 5 + 1;
	_cleanup_(freep) uint8_t *padded = mem_new_array(uint8_t, groups * 5);
	_cleanup_(freep) char *text = mem_new_array(char, groups * 8 + 1);

	if (part->gzip.len)
		memcpy(padded, part->gzip.data, part->gzip.len);
	base32_write(padded, groups * 5, text);
	return view_text(text);
}

static const struct view_field log_part_fields[] = {
	{ "turn", NUMBER, "the `turn` of the request that this part answers" },
	{ "gzip", TEXT,
	  "the end of the text before the skipped bytes: gzip, padded with zeros, in base32",
	  log_part_gzip },
	{ "size", NUMBER, "the size of the complete text, in bytes" },
	{ "crc", NUMBER, "the text's CRC-32C; parts with the same checksum belong together" },
	{ "truncated", BOOLEAN, "the oldest lines were dropped because of a limit" },
	{ 0 },
};
static const struct view_table log_part_table = { "Part of a log", &wire__log_part__descriptor,
						  log_part_fields };

static const struct view_field answer_fields[] = {
	{ "node_name", TEXT, "the node", view_added },
	{ "answered", BOOLEAN, "the node has answered; if not, the other fields are missing",
	  view_added },
	{ "why", TEXT, "why the node has no results" },
	{ "luns", OBJECTS, "only for `devices`: the LUNs that it sees", .of = &lun_table },
	{ "host_devices", OBJECTS, "only for `host-devices`: its PCI and USB devices",
	  .of = &host_device_table },
	{ "left_out", NUMBER, "how many more LUNs or devices there are" },
	{ "findings", OBJECTS, "the node's findings", .of = &finding_table },
	{ "log", OBJECT, "only for `log`: the requested part of the log", .of = &log_part_table },
	{ 0 },
};
const struct view_table view_answer = { "Answer of a node", &wire__seen__descriptor,
					answer_fields };

/* ---------------------------------------------------------------- validation */

/* A newer version may have run a check that this one does not know. */
static const struct check *check_of_result(const struct view *view)
{
	static const struct check unknown = { .title = "", .why = "", .remedy = "" };
	const Wire__CheckResult *result = view->record;

	for (size_t i = 0; i < checks_n; i++)
		if (strcmp(checks[i].id, result->check) == 0)
			return &checks[i];
	return &unknown;
}

static json_t *view_result_title(const struct view *view)
{
	return view_text(check_of_result(view)->title);
}

static json_t *view_result_why(const struct view *view)
{
	return view_text(check_of_result(view)->why);
}

static json_t *view_result_remedy(const struct view *view)
{
	return view_text(check_of_result(view)->remedy);
}

static const struct view_field result_fields[] = {
	{ "check", TEXT, "the id of the check" },
	{ "title", TEXT, "what the check expects", view_result_title },
	{ "why", TEXT, "why that matters", view_result_why },
	{ "remedy", TEXT, "what to do about it", view_result_remedy },
	{ "failed", BOOLEAN, "the check failed; otherwise this is only a warning" },
	{ "detail", TEXT, "what was found" },
	{ "nodes", NUMBERS, "ids of the nodes concerned; empty: none in particular" },
	{ "failing", NUMBERS, "ids of the nodes on which the check failed" },
	{ 0 },
};
static const struct view_table result_table = { "Result", &wire__check_result__descriptor,
						result_fields };

static const struct view_field validation_fields[] = {
	{ "at_ms", NUMBER, "when the validation ran" },
	{ "who", TEXT, "who ran it" },
	{ "kinds", TEXTS, "the kinds of checks that were run" },
	{ "passed", NUMBER, "how many checks passed" },
	{ "results", OBJECTS,
	  "the checks that did not pass; nodes that did not take part keep their earlier results",
	  .of = &result_table },
	{ 0 },
};
const struct view_table view_validation = { "Validation", &wire__validation__descriptor,
					    validation_fields };

/* ---------------------------------------------------------------- settings */

static const struct view_field setting_fields[] = {
	{ "name", TEXT, "its name" },
	{ "value", TEXT, "its value" },
	{ "default", TEXT, "its default" },
	{ "set", BOOLEAN, "it was set explicitly, even if to the default" },
	{ "preset", BOOLEAN, "`clusterctl create` has set it, and no administrator since" },
	{ "unit", TEXT, "its unit" },
	{ "help", TEXT, "what it does" },
	{ "choices", TEXTS, "the words that it can be; empty: it is a number or a text" },
	{ "min", NUMBER, "the lowest number that it can be" },
	{ "max", NUMBER, "the highest one; 0: it is not a number" },
	{ 0 },
};
const struct view_table view_setting = { "Setting", NULL, setting_fields };
