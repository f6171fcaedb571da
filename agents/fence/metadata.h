/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells from a fence agent's metadata whether it switches power.
 *
 * Only a machine without power is proven dead. Agents like fence_scsi or fence_brocade cut a node
 * off from storage or the network, and their `status` says off while all its guests run on. Their
 * metadata (fabric_fencing in fencing.py of fence-agents) name no action reboot, and an action on
 * that is automatic, because a node that returns would stay cut off without it.
 */
#ifndef AGENTS_FENCE_METADATA_H
#define AGENTS_FENCE_METADATA_H

#include <stdbool.h>
#include <stddef.h>

enum fence_kind {
	FENCE_KIND_POWER,
	FENCE_KIND_OTHER,   /* its status proves nothing */
	FENCE_KIND_UNKNOWN, /* neither does this, until its metadata can be read */
};

enum {
	FENCE_KIND_METADATA_MAX = 256 * 1024, /* bytes; ten times what the longest ones have */
};

/*
 * The kind of the named agent, by the metadata that it wrote. Except for FENCE_KIND_POWER, ret_why
 * is a sentence, which the caller frees.
 */
enum fence_kind fence_metadata_kind(const char *agent, const char *metadata, size_t size,
				    char **ret_why);

/*
 * With fence_virtd, `status` also reports off for a VM that it does not know, as after it was
 * renamed or moved; but then the order to switch it off fails. So only both together are a proof.
 */
bool fence_metadata_wants_order(const char *agent);

/* Such a function returns a text about the metadata, which the caller frees. */
typedef char *fence_describe_fn(const char *metadata, size_t size);
/* The parameters that the metadata name, each a line; "" if they name none. */
fence_describe_fn fence_metadata_params;
/* The fields of a form for a device, as JSON: {"description", "has_plugs", "parameters"}. */
fence_describe_fn fence_metadata_form;

#endif
