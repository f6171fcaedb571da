/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/volume_path.h"

#include <string.h>

#include "base/cleanup.h"

enum { NAME_SIZE = 32 };

/* The next component of *path, which moves behind it; its length, 0 at the end. */
static size_t path_next_component(const char **path, const char **ret)
{
	const char *at = *path;
	size_t n;

	for (;;) {
		at += strspn(at, "/");
		n = strcspn(at, "/");
		if (n != 1 || at[0] != '.')
			break;
		at++;
	}
	*ret = at;
	*path = at + n;
	return n;
}

static bool path_is_plain(const char *path)
{
	const char *part;
	size_t n;

	if (path[0] != '/')
		return false;
	while ((n = path_next_component(&path, &part)) > 0)
		if (n == 2 && part[0] == '.' && part[1] == '.')
			return false;
	return true;
}

/* How many components path and volume share if path is below volume, else 0. */
static size_t depth_below(const char *path, const char *volume)
{
	const char *of_path, *of_volume;
	size_t n, m, depth = 0;

	while ((m = path_next_component(&volume, &of_volume)) > 0) {
		n = path_next_component(&path, &of_path);
		if (n != m || memcmp(of_path, of_volume, n) != 0)
			return 0;
		depth++;
	}
	return path_next_component(&path, &of_path) > 0 ? depth : 0;
}

bool domain_path_on_volume(const char *path, const char *const *volumes, size_t n,
			   size_t *ret_volume)
{
	size_t best = 0, which = 0;

	if (!path_is_plain(path))
		return false;
	for (size_t i = 0; i < n; i++) {
		size_t depth = path_is_plain(volumes[i]) ? depth_below(path, volumes[i]) : 0;

		if (depth > best) {
			best = depth;
			which = i;
		}
	}
	if (best > 0 && ret_volume)
		*ret_volume = which;
	return best > 0;
}

/* '#': digits, one at least; '*': small letters, the same; all else is itself. */
static const char *text_after_form(const char *text, const char *form)
{
	for (; *form; form++) {
		size_t n = *form == '#'	  ? strspn(text, "0123456789")
			   : *form == '*' ? strspn(text, "abcdefghijklmnopqrstuvwxyz")
					  : *text == *form;

		if (n == 0)
			return NULL;
		text += n;
	}
	return text;
}

static bool name_matches_disk(const char *name, const char *const *disks, size_t n)
{
	static const char *const parts[] = { "", "#", "p#", "-part#" };

	for (size_t i = 0; i < n; i++)
		for (size_t k = 0; k < ARRAY_SIZE(parts); k++) {
			const char *rest = text_after_form(name, disks[i]);

			rest = rest ? text_after_form(rest, parts[k]) : NULL;
			if (rest && !*rest)
				return true;
		}
	return false;
}

bool domain_path_is_passing(const char *path)
{
	static const char *const disks[] = { "sd*", "vd*", "xvd*", "hd*", "nvme#n#", "dm-#" };
	static const char *const maps[] = { "mpath*" };
	const char *parts[4];
	char name[NAME_SIZE] = "";
	size_t sizes[4], n = 0;

	while (path[0] == '/' && n < ARRAY_SIZE(parts) &&
	       (sizes[n] = path_next_component(&path, &parts[n])))
		n++;
	if (n < 2 || n > 3 || sizes[n - 1] >= sizeof(name) || strncmp(parts[0], "dev/", 4) != 0)
		return false;
	memcpy(name, parts[n - 1], sizes[n - 1]);
	return n == 2 ? name_matches_disk(name, disks, ARRAY_SIZE(disks))
		      : strncmp(parts[1], "mapper/", 7) == 0 &&
				name_matches_disk(name, maps, ARRAY_SIZE(maps));
}
