/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds whether this node would keep the last words of its kernel, and the end of its journal. */
#include "validate/probe/probe.h"

#include <glob.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "validate/probe/files.h"

static bool file_says(const char *root, const char *path, const char *value)
{
	_cleanup_(freep) char *text = file_text(root, path);

	return text && strcmp(text, value) == 0;
}

/* Whether Storage= of a part of systemd has that value. The administrator's drop-ins come last. */
static bool has_storage(const char *root, const char *part, const char *value)
{
	static const char *const places[][2] = {
		{ "etc", "" }, { "usr/lib", ".d/*.conf" }, { "run", ".d/*.conf" },
		{ "etc", ".d/*.conf" },
	};
	bool has = false;

	for (size_t i = 0; i < ARRAY_SIZE(places); i++) {
		_cleanup_(freep) char *pattern = mem_printf("%s/%s/systemd/%s.conf%s", root,
							    places[i][0], part, places[i][1]);
		_cleanup_(globfree) glob_t found = { 0 };

		glob(pattern, 0, NULL, &found);
		for (size_t k = 0; k < found.gl_pathc; k++) {
			_cleanup_(freep) char *text = file_text("", found.gl_pathv[k]);
			_cleanup_(freep) char *storage = text ? file_field(text, "Storage") : NULL;

			if (storage)
				has = strcmp(storage, value) == 0;
		}
	}
	return has;
}

const char *probe_why_no_pstore(const char *root)
{
	_cleanup_(freep) char *backend = file_text(root, "sys/module/pstore/parameters/backend");
	_cleanup_(freep) char *mounts = file_text(root, "proc/mounts");

	if (!backend || !*backend || strcmp(backend, "(null)") == 0)
		return "pstore has no backend";
	if (!mounts || !strstr(mounts, " /sys/fs/pstore pstore "))
		return "pstore is not mounted at /sys/fs/pstore";
	if (file_says(root, "sys/kernel/kexec_crash_loaded", "1") &&
	    !file_says(root, "sys/module/kernel/parameters/crash_kexec_post_notifiers", "Y"))
		return "kdump takes a panic before pstore does";
	if (has_storage(root, "pstore", "journal"))
		return "pstore.conf has Storage=journal, which keeps no files";
	return NULL;
}

/* journald removes its files in /run once it writes to /var. */
static const char *why_no_journal(const char *root)
{
	_cleanup_(freep) char *machine = file_text(root, "etc/machine-id");
	_cleanup_(freep) char *kept =
		mem_printf("var/log/journal/%s/system.journal", machine ?: "");
	_cleanup_(freep) char *passing =
		mem_printf("run/log/journal/%s/system.journal", machine ?: "");

	if (file_exists(root, passing))
		return "the journal is kept in memory only";
	if (!file_exists(root, kept) || has_storage(root, "journald", "none"))
		return "no journal is written to /var/log/journal";
	return NULL;
}

void probe_crash_logs(const struct probe_place *place, struct findings *findings)
{
	findings_add(findings, "pstore", "", "%s", probe_why_no_pstore(place->root) ?: "yes");
	findings_add(findings, "journal", "", "%s", why_no_journal(place->root) ?: "yes");
}
