/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/import/admission.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"
#include "clusterctl/import/admission_private.h"
#include "domain/compare.h"
#include "domain/homecoming.h"

enum { LINES_MAX = 200 }; /* of one list; a definition that the cluster takes has fewer parts */

/* ---- the answer ---- */

static void say_list(const char *heading, const struct buf *lines)
{
	const char *at = buf_str(lines);
	size_t n = 0;

	if (*at)
		ctl_say("%s", heading);
	for (; *at; at += strcspn(at, "\n") + 1)
		if (n++ < LINES_MAX)
			ctl_say("- %.*s", (int)strcspn(at, "\n"), at);
	if (n > LINES_MAX)
		ctl_say("- %zu more parts; at most %d are listed", n - LINES_MAX, LINES_MAX);
}

static void say_differences(const char *before, const char *after, const char *said)
{
	_cleanup_(buf_free) struct buf lines = { 0 };

	domain_compare(before, after, COMPARE_ALL, said, &lines);
	say_list("The VM's definition differs from the original in these parts:", &lines);
}

void admission_say_losses(const char *before, const char *after)
{
	say_differences(before, after, "");
}

static void say_refused(const struct admission *admission, const struct buf *refused)
{
	say_list(admission->origin == ADMISSION_PEER
			 ? "These parts are left out, because they are not recognized, or would "
			   "give a peer's VM access to a node's files, sockets, devices or "
			   "programs. You can add them with clusterctl vm edit:"
			 : "These parts are left out, because they are not recognized, or use a "
			   "file, socket, device or program that belongs to a node or another VM. "
			   "Add them afterwards with clusterctl vm edit, or keep them with "
			   "--trust:",
		 refused);
}

/* ---- the whole ---- */

static bool image_is_there(const char *path)
{
	return access(path, F_OK) == 0 || errno != ENOENT;
}

static void replace_definition(struct import *import, struct buf *text)
{
	free(import->xml);
	import->xml = buf_steal_str(text);
}

static void take_own_parts(struct import *import, const char *own)
{
	const struct homecoming homecoming = { own, &import->home, image_is_there };
	_cleanup_(buf_free) struct buf text = { 0 }, taken = { 0 }, lost = { 0 };

	if (!homecoming_merge(&homecoming, import->xml, &text))
		return;
	domain_compare(buf_str(&text), import->xml, COMPARE_ALL, "", &taken);
	if (taken.len)
		ctl_say("The VM's CD images, read-only disks and node resources, including any "
			"listed above, are taken from this cluster's own record of the VM.");
	replace_definition(import, &text);
	domain_compare(own, import->xml, COMPARE_ELEMENTS, "", &lost);
	say_list("The VM previously had these parts in this cluster, but returns without them:",
		 &lost);
}

bool admission_run(struct import *import, const struct admission *admission,
		   struct ctl_error *ret_error)
{
	struct judge judge = { import, admission };
	const struct allowed_terms terms = { import->home.volumes, import->home.volumes_n,
					     admission_may_use, &judge };
	_cleanup_(buf_free) struct buf text = { 0 }, refused = { 0 };
	int r = 0;

	if (admission->origin == ADMISSION_PEER || !cli_has(import->call, "trust"))
		r = allowed_filter(import->xml, &terms, &text, &refused);
	free(judge.kernel_directory);
	if (r < 0 || judge.error.text) {
		*ret_error = r < 0 ? ctl_error_make(EXIT_FAILED, "invalid", "%s", buf_str(&refused))
				   : judge.error;
		return false;
	}
	if (text.len && !admission_grant_claims(&judge, buf_str(&text), ret_error))
		return false;
	/* The comparison comes first, so that it does not repeat what the list refuses. */
	say_differences(admission->original, import->xml, admission->said ?: "");
	say_refused(admission, &refused);
	if (text.len)
		replace_definition(import, &text);
	if (admission->own)
		take_own_parts(import, admission->own);
	return true;
}
