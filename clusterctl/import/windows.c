/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/import/windows.h"

#include <string.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "clusterctl/cli/subprocess.h"
#include "clusterctl/vm/vm_directory.h"

#define DRIVERS "virtio-win.iso"

bool windows_is_asked(const struct cli_call *call)
{
	return cli_has(call, "os") && strcmp(cli_value(call, "os"), "windows") == 0;
}

static char *drivers_in(const char *directory, size_t len)
{
	_cleanup_(freep) char *path = mem_printf("%.*s/" DRIVERS, (int)len, directory);

	return access(path, R_OK) == 0 ? steal_ptr(path) : NULL;
}

/* Only where every node finds them: beside the image to install from, or on a volume. */
static char *find_drivers(const struct import *import, const char *cdrom)
{
	const char *slash = cdrom ? strrchr(cdrom, '/') : NULL;
	char *path = slash ? drivers_in(cdrom, (size_t)(slash - cdrom)) : NULL;
	const json_t *volume;
	size_t i;

	json_array_foreach (import->volumes, i, volume) {
		const char *top = field_text(volume, "target");
		_cleanup_(freep) char *uploads = mem_printf("%s/" CONTENT_ISO_DIRECTORY, top);

		if (!path && !field_true(volume, "for_backups"))
			path = drivers_in(top, strlen(top)) ?: drivers_in(uploads, strlen(uploads));
	}
	return path;
}

bool windows_suit(const struct import *import, struct vm_template *spec, char **ret_drivers,
		  struct ctl_error *ret_error)
{
	if (spec->nvram && !subprocess_is_there("swtpm")) {
		*ret_error = ctl_error_make(EXIT_FAILED, "not-ready",
					    "a Windows VM gets a TPM, but the TPM emulator is not "
					    "installed on this node: run apt install swtpm "
					    "swtpm-tools on every node");
		return false;
	}
	spec->windows = spec->genid = true;
	spec->secure = spec->nvram;
	spec->cores = spec->vcpus;
	spec->drivers = *ret_drivers = find_drivers(import, spec->cdrom);
	if (!spec->secure)
		ctl_say("With BIOS, the VM has neither Secure Boot nor a TPM, which Windows 11 "
			"needs");
	if (cli_has(import->call, "bus"))
		return true;
	spec->virtio = spec->drivers;
	if (spec->drivers)
		ctl_say("To make Windows Setup find the disks, choose Load driver and select the "
			"drive with %s",
			spec->drivers);
	else
		ctl_say("The VM gets SATA and e1000e devices, because no volume has " DRIVERS ", "
			"which contains the drivers for faster devices");
	return true;
}
