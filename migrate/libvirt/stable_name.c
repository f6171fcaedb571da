/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/stable_name.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/volume_path.h"

#define BY_ID "/dev/disk/by-id"

/*
 * The best first. The name of a map is that of a volume of LVM, which lasts, or one that multipathd
 * has made up.
 */
static size_t name_rank(const char *name)
{
	static const char *const best[] = { "wwn-", "scsi-3", "nvme-eui.", "nvme-uuid.",
					    "dm-uuid-mpath-", "dm-name-", "dm-uuid-", "" };
	size_t i = 0;

	if (name[0] == '.' || strncmp(name, "lvm-pv-uuid-", strlen("lvm-pv-uuid-")) == 0 ||
	    strncmp(name, "dm-name-mpath", strlen("dm-name-mpath")) == 0)
		return ARRAY_SIZE(best);
	while (strncmp(name, best[i], strlen(best[i])) != 0)
		i++;
	return i;
}

static bool leads_to(const char *directory, const char *name, const char *device)
{
	_cleanup_(freep) char *link = mem_printf("%s/%s", directory, name);
	_cleanup_(freep) char *real = realpath(link, NULL);

	return real && strcmp(real, device) == 0;
}

/* Between two equally good names the choice is always the same. */
static bool is_better(const char *name, const char *than)
{
	size_t a = name_rank(name), b = than ? name_rank(than) : name_rank(".");

	return a < b || (a == b && than && strcmp(name, than) < 0);
}

char *stable_name_name(const char *root, const char *path)
{
	_cleanup_(freep) char *directory = mem_printf("%s" BY_ID, root);
	_cleanup_(freep) char *whole = mem_printf("%s%s", root, path);
	_cleanup_(freep) char *device = domain_path_is_passing(path) ? realpath(whole, NULL) : NULL;
	_cleanup_(freep) char *found = NULL;
	struct dirent *entry;
	DIR *dir = device ? opendir(directory) : NULL;

	while (dir && (entry = readdir(dir)))
		if (is_better(entry->d_name, found) && leads_to(directory, entry->d_name, device)) {
			free(found);
			found = mem_strdup(entry->d_name);
		}
	if (dir)
		closedir(dir);
	return found ? mem_printf(BY_ID "/%s", found) : NULL;
}

bool stable_name_is(const char *root, const char *lasting, const char *path)
{
	_cleanup_(freep) char *one = mem_printf("%s%s", root, lasting);
	_cleanup_(freep) char *other = mem_printf("%s%s", root, path);
	_cleanup_(freep) char *device = realpath(one, NULL);
	_cleanup_(freep) char *same = realpath(other, NULL);

	return device && same && strcmp(device, same) == 0;
}
