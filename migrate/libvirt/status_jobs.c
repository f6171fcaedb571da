/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/status_jobs.h"

#include <string.h>

#include "base/mem.h"
#include "migrate/libvirt/qemu_monitor.h"

#define JOBS \
	"blockjobs/blockjob[@type='copy' or @type='active-commit' or @type='commit'][disk/@dst]"
#define NAMES "source/privateData/nodenames/nodename"

/* An image is an element with a source: a disk, a mirror or a backingStore. */
struct block_job {
	const struct status_file *status;
	struct qemu_monitor *monitor;
	const json_t *devices; /* by query-blockstats */
	xmlNode *element, *disk, *mirror;
	xmlNode *from, *to; /* the images that the job takes the data from, and to */
	bool is_copy;
};

static const json_t *item_with(const json_t *list, const char *key, const char *text)
{
	const json_t *item;
	size_t i;

	json_array_foreach(list, i, item)
		if (strcmp(json_string_value(json_object_get(item, key)) ?: "", text) == 0)
			return item;
	return NULL;
}

static char *file_node(const struct block_job *job, xmlNode *image)
{
	return status_file_text(job->status, image, NAMES "[@type='storage']/@name");
}

static xmlNode *image_below(const struct block_job *job, xmlNode *image)
{
	return status_file_node(job->status, image, "backingStore[source]");
}

/* ---------------------------------------------------------------- QEMU's side */

/* "parent" leads through filters and the format to the file, "backing" to the next image. */
static bool leads_to(const json_t *stats, const char *node)
{
	const char *name = json_string_value(json_object_get(stats, "node-name"));

	return stats && ((name && strcmp(name, node) == 0) ||
			 leads_to(json_object_get(stats, "parent"), node) ||
			 leads_to(json_object_get(stats, "backing"), node));
}

static bool guest_uses(const struct block_job *job, xmlNode *image)
{
	_cleanup_(freep) char *node = file_node(job, image);

	for (size_t i = 0; i < json_array_size(job->devices); i++)
		if (leads_to(json_array_get(job->devices, i), node))
			return true;
	return false;
}

/* False also if QEMU does not say. */
static bool is_closed(const struct block_job *job, xmlNode *image)
{
	_cleanup_(freep) char *node = file_node(job, image);
	_cleanup_(json_decrefp) json_t *nodes = qemu_monitor_ask(
		job->monitor, "query-named-block-nodes", json_pack("{sb}", "flat", true));

	return json_is_array(nodes) && !item_with(nodes, "node-name", node);
}

/* libvirt may have closed some already, and QEMU refuses to close one that is in use. */
static bool close_images(const struct block_job *job, xmlNode *first, xmlNode *end)
{
	static const char *const layers[] = { NAMES "[@type='format']/@name",
					      NAMES "[@type='slice-storage']/@name",
					      NAMES "[@type='storage']/@name" };

	for (xmlNode *image = first; image && image != end; image = image_below(job, image))
		for (size_t i = 0; i < ARRAY_SIZE(layers); i++) {
			_cleanup_(freep) char *node =
				status_file_text(job->status, image, layers[i]);

			if (*node)
				json_decref(qemu_monitor_ask(job->monitor, "blockdev-del",
							     json_pack("{ss}", "node-name", node)));
		}
	return is_closed(job, first);
}

/* The bitmap in which libvirt notes the writes after a pivot would be in the way of the next. */
static void drop_pivot_bitmap(const struct block_job *job)
{
	_cleanup_(freep) char *node =
		status_file_text(job->status, job->to, NAMES "[@type='format']/@name");

	if (*node)
		json_decref(qemu_monitor_ask(job->monitor, "block-dirty-bitmap-remove",
					     json_pack("{ss ss}", "node", node, "name",
						       "libvirt-tmp-activewrite")));
}

/* ---------------------------------------------------------------- the file's side */

/* The job names the topmost node of an image. */
static xmlNode *image_named(const struct block_job *job, const char *attribute)
{
	_cleanup_(freep) char *node = status_file_text(job->status, job->element, attribute);
	_cleanup_(freep) char *path =
		mem_printf("(. | backingStore/descendant-or-self::backingStore)"
			   "[" NAMES "/@name='%s']", node);

	return strchr(node, '\'') ? NULL : status_file_node(job->status, job->disk, path);
}

static bool is_plain_image(const struct block_job *job, xmlNode *image)
{
	return image && status_file_holds(job->status, image,
					  "(@type='file' or @type='block') and "
					  "(driver/@type or format/@type) and "
					  "count(source)=1 and "
					  NAMES "[@type='storage']/@name!=''");
}

static bool find_images(struct block_job *job)
{
	_cleanup_(freep) char *target = status_file_text(job->status, job->element, "disk/@dst");
	_cleanup_(freep) char *path = mem_printf("domain/devices/disk[target/@dev='%s']", target);

	job->disk = strchr(target, '\'') ? NULL : status_file_node(job->status, NULL, path);
	if (!job->disk)
		return false;
	job->is_copy = status_file_holds(job->status, job->element, "@type='copy'");
	job->mirror = status_file_node(job->status, job->disk, "mirror");
	job->from = job->is_copy ? job->disk : image_named(job, "top/@node");
	job->to = job->is_copy ? job->mirror : image_named(job, "base/@node");
	if (!is_plain_image(job, job->from) || !is_plain_image(job, job->to))
		return false;
	/* A shallow copy takes the old image's chain over in ways that only libvirt knows. */
	if (job->is_copy)
		return !status_file_holds(job->status, job->element,
					  "not(@jobflags) or contains('13579bdf', "
					  "substring(@jobflags, string-length(@jobflags)))");
	for (xmlNode *image = job->from; (image = image_below(job, image));)
		if (image == job->to)
			return true;
	return false;
}

static void copy_attribute(const struct block_job *job, const char *path, xmlNode *to,
			   const char *name)
{
	_cleanup_(freep) char *value = status_file_text(job->status, job->to, path);

	if (*value)
		xmlSetProp(to, BAD_CAST name, BAD_CAST value);
}

/* The index of a disk's own image is an attribute of its source. */
static void put_disk_on_target(const struct block_job *job)
{
	const struct status_file *status = job->status;
	xmlNode *source = xmlCopyNode(status_file_node(status, job->to, "source"), 1);
	xmlNode *chain = xmlCopyNode(status_file_node(status, job->to, "backingStore"), 1);

	copy_attribute(job, "@index", source, "index");
	copy_attribute(job, "@type", job->disk, "type");
	copy_attribute(job, "format/@type", status_file_node(status, job->disk, "driver"), "type");
	status_file_drop(xmlReplaceNode(status_file_node(status, job->disk, "source"), source));
	status_file_drop(status_file_node(status, job->disk, "backingStore"));
	xmlAddNextSibling(source, chain);
}

/* ---------------------------------------------------------------- one job */

static bool note_intention(const struct block_job *job, bool has_changed)
{
	const char *state = has_changed ? "pivoting" : "aborting";
	_cleanup_(freep) char *noted = status_file_text(job->status, job->element, "@state");

	if (job->from != job->disk || strcmp(noted, state) == 0)
		return false;
	xmlSetProp(job->element, BAD_CAST "state", BAD_CAST state);
	return true;
}

/*
 * Below the guest's own image, only libvirt may close the merged one. That proves that the merge
 * has succeeded, and that the bitmaps were merged, without which a backup would miss writes. The
 * guest's own image simply lacks its bitmaps otherwise, and the next backup compares.
 */
static bool finish_change(const struct block_job *job)
{
	if (job->from != job->disk) {
		if (!is_closed(job, job->from))
			return false;
		status_file_drop(xmlReplaceNode(job->from, xmlCopyNode(job->to, 1)));
		return true;
	}
	if (!close_images(job, job->from, job->to))
		return false;
	drop_pivot_bitmap(job);
	put_disk_on_target(job);
	return true;
}

static bool finish_without_change(const struct block_job *job)
{
	if (job->is_copy)
		return close_images(job, job->to, NULL);
	drop_pivot_bitmap(job);
	return true;
}

static bool settle_job(struct block_job *job, const json_t *qemu_jobs)
{
	_cleanup_(freep) char *name = status_file_text(job->status, job->element, "@name");
	const json_t *in_qemu = item_with(qemu_jobs, "id", name);
	const char *state = json_string_value(json_object_get(in_qemu, "status")) ?: "";
	bool has_changed;

	if (!*name || (in_qemu && strcmp(state, "concluded") != 0) || !find_images(job))
		return false;
	has_changed = !guest_uses(job, job->from);
	if (guest_uses(job, job->to) != (has_changed || !job->is_copy))
		return false;
	if (in_qemu)
		return !(has_changed && json_object_get(in_qemu, "error")) &&
		       note_intention(job, has_changed);
	if (!(has_changed ? finish_change(job) : finish_without_change(job)))
		return false;
	status_file_drop(job->mirror);
	status_file_drop(job->element);
	return true;
}

bool status_jobs_exist(const struct status_file *status)
{
	return status_file_holds(status, NULL, JOBS);
}

bool status_jobs_settle(const struct status_file *status, uint64_t until_ms)
{
	_cleanup_(freep) char *path = status_file_text(status, NULL, "monitor[@type='unix']/@path");
	_cleanup_(qemu_monitor_close) struct qemu_monitor monitor =
		qemu_monitor_open(path, until_ms);
	/* In this order: a job that has ended changes no image afterwards. */
	_cleanup_(json_decrefp) json_t *jobs = qemu_monitor_ask(&monitor, "query-jobs", NULL);
	_cleanup_(json_decrefp) json_t *devices =
		qemu_monitor_ask(&monitor, "query-blockstats", NULL);
	_cleanup_(xmlXPathFreeObjectp) xmlXPathObject *noted =
		status_file_query(status, NULL, JOBS);
	bool has_changed = false;

	if (!noted || !json_is_array(jobs) || !json_is_array(devices)) {
		status_file_log(status, "not-asked", "its QEMU is not responding");
		return false;
	}
	for (int i = 0; i < xmlXPathNodeSetGetLength(noted->nodesetval); i++) {
		/* libxml reads the nodes of a set when it frees that. */
		struct block_job job = { status, &monitor, devices,
					 steal_ptr(noted->nodesetval->nodeTab[i]) };

		has_changed |= settle_job(&job, jobs);
	}
	return has_changed;
}
