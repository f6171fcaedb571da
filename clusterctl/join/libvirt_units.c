/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/join/libvirt_units.h"

#include "clusterctl/cli/subprocess.h"
#include "clusterctl/join/setup_private.h"

static const char *const sockets_of_one[] = { "libvirtd.socket", "libvirtd-ro.socket",
					      "libvirtd-admin.socket", NULL };
static const char *const sockets_of_proxy[] = { "virtproxyd.socket", "virtproxyd-ro.socket",
						"virtproxyd-admin.socket", NULL };

static const struct libvirt_units one = {
	.program = "libvirtd",
	.proxy = "libvirtd",
	.tls = "libvirtd-tls.socket",
	.sockets = sockets_of_one,
};
static const struct libvirt_units modular = {
	.program = "virtqemud",
	.proxy = "virtproxyd",
	.proxy_package = "libvirt-daemon-proxy",
	.tls = "virtproxyd-tls.socket",
	.sockets = sockets_of_proxy,
};

const struct libvirt_units *libvirt_units_here(void)
{
	if (!subprocess_is_there(modular.program))
		return &one;
	if (!subprocess_is_there(one.program))
		return &modular;
	/* Each kind ends the other one when it starts. */
	return setup_unit_is("enabled", "virtqemud.service") ||
			       setup_unit_is("enabled", "virtqemud.socket")
		       ? &modular
		       : &one;
}
