/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Where a node has its certificates. libvirt and QEMU each have a CA of their own. */
#ifndef JOIN_PKI_H
#define JOIN_PKI_H

#define PKI_GATE_NAME "HTTPS"
#define PKI_GATE_CERTIFICATE CLUSTERD_CONF_DIR "-gate/cert.pem"
#define PKI_CA_ENDING "-CA" /* of the name under which a CA's expiry is reported */

/* The new keys, and how far this node has come with them; it exists only during a rekey. */
#define PKI_REKEY_FILE CLUSTERD_CONF_DIR "/rekey.key"

enum pki_kind { PKI_LIBVIRT, PKI_QEMU, PKI_KINDS };
enum { PKI_ENDS = 2 }; /* server and client */

struct pki {
	const char *name;
	const char *ca, *ca_key;
	const char *certificates[PKI_ENDS], *keys[PKI_ENDS];
};

extern const struct pki pkis[PKI_KINDS];

#endif
