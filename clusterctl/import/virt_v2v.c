/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/import/virt_v2v.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterctl/cli/subprocess.h"

#include <stdlib.h>
#include <unistd.h>

const char virt_v2v[] = "virt-v2v";

static void append_missing(struct buf *what, const char *name, const char *from)
{
	buf_printf(what, "%s%s (%s)", what->len ? ", " : "", name, from);
}

/* Where virt-v2v looks, unless its environment says otherwise. */
static const char *v2v_search_path(const char *variable, const char *usual)
{
	const char *told = getenv(variable);

	return told ? told : usual;
}

static bool has_file(const char *directory, const char *name)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", directory, name);

	return access(path, R_OK) == 0;
}

bool v2v_lacks(const struct v2v_guest *guest, struct buf *what)
{
	static const struct {
		const char *program, *package;
	} programs[] = {
		{ virt_v2v, "apt install virt-v2v" },
		{ "nbdkit", "apt install nbdkit" },
		{ "nbdcopy", "apt install libnbd-bin" },
	};
	const char *drivers = v2v_search_path("VIRTIO_WIN", "/usr/share/virtio-win");
	const char *tools = v2v_search_path("VIRT_TOOLS_DATA_DIR", "/usr/share/virt-tools");

	for (size_t i = 0; i < ARRAY_SIZE(programs); i++)
		if (!subprocess_is_there(programs[i].program))
			append_missing(what, programs[i].program, programs[i].package);
	if (guest->uefi && access("/usr/share/OVMF", R_OK) < 0)
		append_missing(what, "UEFI firmware", "apt install ovmf");
	if (guest->windows && access(drivers, R_OK) < 0)
		append_missing(what, "/usr/share/virtio-win/virtio-win.iso",
			       "https://fedorapeople.org/groups/virt/virtio-win");
	if (guest->windows && !has_file(tools, "rhsrvany.exe") && !has_file(tools, "pvvxsvc.exe"))
		append_missing(what, "/usr/share/virt-tools/rhsrvany.exe",
			       "https://github.com/rwmjones/rhsrvany");
	return what->len > 0;
}
