/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/disk_error.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/hardware.h"
#include "wire/message.h"

/* The words of strerror() and of QEMU's block layer; the first that is found counts. */
static const struct cause {
	const char *sign, *what, *advice;
	bool anywhere; /* it is not this node's fault more than another's */
} causes[] = {
	{ "Is another process using the image", "is in use by another process",
	  "this VM may be running elsewhere, or a dead node may hold an NFS lock: run virsh list "
	  "on every node before you kill anything; failing that, find the process that has the "
	  "file open (fuser -v on each node)", true },
	{ "No such file or directory", "does not exist", "mount its storage, or correct its path" },
	{ "Permission denied", "is not accessible",
	  "check the owner and mode of the file and its parent directories, and look for AppArmor "
	  "or SELinux denials (journalctl -k)" },
	{ "Read-only file system", "is on a read-only file system",
	  "find out why it is not mounted read-write" },
	{ "Input/output error", "cannot be read", "check its storage (journalctl -k)" },
	{ "Image is not in", "is not in the configured image format",
	  "correct its driver type, or restore the image", true },
};

static const struct cause *cause_of(const char *said)
{
	static const struct cause unknown = { "", "cannot be used", "" };

	for (size_t i = 0; i < ARRAY_SIZE(causes); i++)
		if (strstr(said, causes[i].sign))
			return &causes[i];
	return &unknown;
}

/* Is the path in it, as a whole? They quote paths with these. */
static bool error_names_path(const char *said, const char *path)
{
	size_t len = strlen(path);
	const char *at = len ? strstr(said, path) : NULL;

	for (; at; at = strstr(at + 1, path))
		if (at > said && strchr("'\"[", at[-1]) && at[len] && strchr("'\"]", at[len]))
			return true;
	return false;
}

static bool names_any_path(const char *said)
{
	return strstr(said, "'/") || strstr(said, "\"/") || strstr(said, "[/");
}

/* QEMU's messages take several lines. */
static void fold_lines(char *text)
{
	for (char *c = text; *c; c++)
		if (*c == '\n' || *c == '\r')
			*c = ' ';
}

void disk_error_say(const Wire__Disk *disk, const char *where, const char *said, char *ret,
		    size_t size)
{
	bool itself = !names_any_path(said) || error_names_path(said, disk->source);
	const struct cause *cause = cause_of(said);

	/* Records keep this text, and messages/released.c finds the quotation in it. */
	snprintf(ret, size, "%sdisk %s (%s) %s%s%s%s%s (%s)",
		 itself ? "" : "a backing file of ", disk->target, disk->source, cause->what,
		 cause->anywhere ? "" : " on ", cause->anywhere ? "" : where,
		 cause->advice[0] ? ": " : "", cause->advice, said);
	fold_lines(ret);
}

bool disk_error_is_of_access(const char *said)
{
	static const char *const signs[] = { "Input/output error", "Stale file handle",
					     "Transport endpoint is not connected",
					     "Connection timed out", "did not end within" };

	for (size_t i = 0; i < ARRAY_SIZE(signs); i++)
		if (strstr(said, signs[i]))
			return true;
	return false;
}

static bool error_names_disk(const Wire__Disk *disk, const char *said)
{
	bool named = error_names_path(said, disk->source);

	for (size_t i = 0; i < disk->n_chain && !named; i++)
		named = error_names_path(said, disk->chain[i]);
	return named;
}

void disk_error_explain(Wire__Disk *const *disks, size_t n, const char *where, const char *said,
			char *ret, size_t size)
{
	for (size_t i = 0; i < n; i++)
		if (error_names_disk(disks[i], said)) {
			disk_error_say(disks[i], where, said, ret, size);
			return;
		}
	snprintf(ret, size, "%s", said);
}

void disk_error_explain_xml(const char *xml, const char *where, const char *said, char *ret,
			    size_t size)
{
	_cleanup_(wire_freep) Wire__Essence *essence = NULL;
	char why[400];

	if (!xml || domain_essence_read(xml, strlen(xml), NULL, &essence, why, sizeof(why)) < 0)
		snprintf(ret, size, "%s", said);
	else
		disk_error_explain(essence->disks, essence->n_disks, where, said, ret, size);
}
