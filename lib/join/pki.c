/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "join/pki.h"

const struct pki pkis[PKI_KINDS] = {
	[PKI_LIBVIRT] = { "libvirt", "/etc/pki/CA/cacert.pem", CLUSTERD_CONF_DIR "/ca.key",
			  { "/etc/pki/libvirt/servercert.pem", "/etc/pki/libvirt/clientcert.pem" },
			  { "/etc/pki/libvirt/private/serverkey.pem",
			    "/etc/pki/libvirt/private/clientkey.pem" } },
	[PKI_QEMU] = { "QEMU", "/etc/pki/qemu/ca-cert.pem", CLUSTERD_CONF_DIR "/qemu-ca.key",
		       { "/etc/pki/qemu/server-cert.pem", "/etc/pki/qemu/client-cert.pem" },
		       { "/etc/pki/qemu/server-key.pem", "/etc/pki/qemu/client-key.pem" } },
};
