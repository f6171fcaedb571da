/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The address of a LUN behind iSCSI, as an administrator gives it. Pure. */
#ifndef CSV_ISCSI_TARGET_H
#define CSV_ISCSI_TARGET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
	ISCSI_TARGET_SIZE = 224, /* RFC 3720 3.2.6.1: 223 bytes */
	ISCSI_ADDRESS_SIZE = 64,
	ISCSI_PORTALS_MAX = 32,
	ISCSI_SECRET_MAX = 255, /* open-iscsi's own limit */
	ISCSI_LUN_MAX = 16383,
};

/* Without a target, the LUN needs no login. */
struct volume_iscsi {
	const char *target;		/* "" = none */
	const char *const *portals;	/* ADDRESS:PORT */
	size_t portals_n;
	uint32_t lun;
	const char *user, *password;	/* "" = no CHAP */
	const char *no_password;	/* why the password is not known here; "" = it is */
	const char *const *former;	/* portals of before: no login, but sessions may be left */
	size_t former_n;
};

/* ADDRESS:PORT: "10.77.0.254:3260", "[fd00::1]:3260". -EINVAL. */
int iscsi_target_parse_portal(const char *portal, char ret_address[ISCSI_ADDRESS_SIZE],
			      uint32_t *ret_port);

/* Whether the list has that portal, however its address is spelled. */
bool iscsi_target_has_portal(const char *const *portals, size_t n, const char *portal);

/* Whether open-iscsi's records can hold this CHAP user or password. */
bool iscsi_target_secret_ok(const char *text);

/*
 * 0, or -EINVAL and a sentence: what is wrong, and what to do. The sentence never has a password in
 * it.
 */
int iscsi_target_check(const struct volume_iscsi *iscsi, char *why, size_t size);

#endif
