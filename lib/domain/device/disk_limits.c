/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/device/disk_limits.h"

#include <string.h>
#include <strings.h>

#include "base/mem.h"
#include "base/text.h"
#include "base/user_input.h"
#include "domain/edit_private.h"

#define DISK WIRE__DOM_CHANGE__KIND__DISK

/* Below these a guest's requests run into its own timeouts. */
enum { IOPS_MIN = 10, IOPS_MAX = 10000000 };
#define BYTES_MIN (UINT64_C(1) << 20)
#define BYTES_MAX (UINT64_C(1) << 40)

const char *const disk_limit_keys[] = { "rate", "iops", NULL };

static bool limit_is_none(const char *value)
{
	return !*value || strcasecmp(value, "none") == 0 || strcmp(value, "0") == 0;
}

/* "100M", "100 MB/s"; not "100Mb/s", which are bits. */
static bool parse_bytes_s(const char *value, uint64_t *ret)
{
	size_t len = strlen(value);
	bool per_second = len > 2 && strcmp(value + len - 2, "/s") == 0;
	_cleanup_(freep) char *size = mem_strndup(value, per_second ? len - 2 : len);
	_cleanup_(freep) char *normalized = input_normalize(TYPED_SIZE, size);

	return !input_is_bits("MiB/s", value) &&
	       text_parse_size(normalized ? normalized : size, ret) == 0 && *ret >= BYTES_MIN &&
	       *ret <= BYTES_MAX;
}

int disk_limits_take(struct disk_limits *limits, const char *key, const char *value, char *ret_why,
		     size_t why_size)
{
	uint64_t number = 0;

	if (strcmp(key, "rate") == 0) {
		if (!limit_is_none(value) && !parse_bytes_s(value, &number))
			return edit_refuse(ret_why, why_size,
					   "rate must be 1M to 1T bytes per second (such as 100M) "
					   "or none, not '%.40s'",
					   value);
		limits->has_rate = true;
		limits->bytes_s = number;
		return 0;
	}
	if (strcmp(key, "iops") != 0)
		return edit_refuse(ret_why, why_size,
				   "a disk has no setting '%.40s'; the settings are rate and iops",
				   key);
	if (!limit_is_none(value) && text_parse_uint(value, IOPS_MIN, IOPS_MAX, &number) < 0)
		return edit_refuse(ret_why, why_size,
				   "iops must be a number from %d to %d, or none, not '%.40s'",
				   IOPS_MIN, IOPS_MAX, value);
	limits->has_iops = true;
	limits->iops = number;
	return 0;
}

static uint64_t iotune_number(const xmlNode *disk, const char *name)
{
	uint64_t number = 0;

	text_parse_uint(dom_text(dom_child(dom_child(disk, "iotune"), name)), 0, INT64_MAX,
			&number);
	return number;
}

bool domain_disk_limits_read(const struct hardware *hardware, const char *target,
			     struct disk_limits *ret)
{
	const xmlNode *disk = edit_find_device(hardware, DISK, target);

	if (disk)
		*ret = (struct disk_limits){ true, true, iotune_number(disk, "total_bytes_sec"),
					     iotune_number(disk, "total_iops_sec") };
	return disk;
}

static const char *iotune_group(const xmlNode *disk)
{
	return dom_text(dom_child(dom_child(disk, "iotune"), "group_name"));
}

bool domain_disk_limits_are_shared(const struct hardware *hardware, const char *target)
{
	const xmlNode *disk = edit_find_device(hardware, DISK, target);

	for (const xmlNode *at = dom_child(hardware->devices, "disk"); at;
	     at = dom_next(at, "disk"))
		if (at != disk && *iotune_group(at) &&
		    strcmp(iotune_group(at), iotune_group(disk)) == 0)
			return true;
	return false;
}

/* kind: "_bytes_sec", "_iops_sec". */
static void iotune_set(xmlNode *iotune, const char *kind, uint64_t limit)
{
	_cleanup_(freep) char *total = mem_printf("total%s", kind);
	xmlNode *next;

	for (xmlNode *at = dom_element(iotune); at; at = next) {
		next = dom_element_next(at);
		if (strstr((const char *)at->name, kind))
			dom_drop(at);
	}
	if (limit)
		edit_set_number(edit_need_child(iotune, total), NULL, limit);
}

void domain_disk_limits_change(struct hardware *hardware, const char *target,
			       const struct disk_limits *limits)
{
	xmlNode *iotune = edit_need_child(edit_find_device(hardware, DISK, target), "iotune");
	const xmlNode *first;

	if (limits->has_rate)
		iotune_set(iotune, "_bytes_sec", limits->bytes_s);
	if (limits->has_iops)
		iotune_set(iotune, "_iops_sec", limits->iops);
	/* libvirt refuses a group without limits. */
	first = dom_element(iotune);
	if (!first || (dom_is(first, "group_name") && !dom_element_next(first)))
		dom_drop(iotune);
}
