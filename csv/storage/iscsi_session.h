/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The kernel's sessions with an iSCSI target, one for each portal, made and ended by open-iscsi.
 *
 * The records of open-iscsi (iscsiadm(8)) are written completely, without iscsiadm. So a password
 * is in a file of root alone, and in no list of arguments. They say node.startup = manual: only the
 * cluster logs in, never a boot. Sessions belong to iscsid, and outlive the caller.
 */
#ifndef CSV_STORAGE_ISCSI_SESSION_H
#define CSV_STORAGE_ISCSI_SESSION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "csv/iscsi_target.h"
#include "csv/status.h"

enum { ISCSI_SESSIONS_MAX = 256 };

/* The place of files and programs; { "", NULL } is this machine. For tests. */
struct iscsi_place {
	const char *root; /* above /sys, /run, /etc/iscsi and /var/lib/iscsi */
	const char *iscsiadm;
};

struct iscsi_session {
	uint32_t id;
	char target[ISCSI_TARGET_SIZE];     /* iqn.… */
	char address[ISCSI_ADDRESS_SIZE]; /* as given for the login */
	uint32_t port;
	bool up; /* false: the kernel tries to log in again */
};

/* Lists all sessions by id; the caller frees them. None is no error. */
int iscsi_list(const struct iscsi_place *place, struct iscsi_session **ret, size_t *ret_n);

/*
 * Logs in by each portal that has no session yet. 0 if at least one portal has a session; why then
 * explains the others, or is "". failover_s: how long writes wait for a lost path before they fail.
 *
 *	-EINVAL		invalid portals or passwords
 *	-EACCES		CHAP or the target's list of initiators refuses us
 *	-ENOENT		the portal has no such target
 *	-EAGAIN		no answer, or iscsid does not run: it may work later
 */
int iscsi_login(const struct iscsi_place *place, const struct volume_iscsi *iscsi,
		uint32_t failover_s, char *why);

/* The number of portals with a session, working or not. */
size_t iscsi_count(const struct iscsi_place *place, const struct volume_iscsi *iscsi);

/* Whether the portal accepts a connection within a second. */
bool iscsi_answers(const char *portal, char *why);

/*
 * Makes existing sessions wait at least that long for a lost path: other LUNs of the target use
 * them, too. Not for paths below dm-multipath, which must notice a loss soon.
 */
void iscsi_keep_trying(const struct iscsi_place *place, const struct volume_iscsi *iscsi,
		       uint32_t failover_s);

/* Ends all sessions by these portals, and removes their records. Pending writes get EIO. */
int iscsi_logout(const struct iscsi_place *place, const struct volume_iscsi *iscsi, char *why);

/* Looks for LUNs that are new. */
int iscsi_rescan(const struct iscsi_place *place, const struct volume_iscsi *iscsi, char *why);

/* The WWID of the target's LUN. -ENOENT: there is none. */
int iscsi_wwid(const struct iscsi_place *place, const struct volume_iscsi *iscsi,
	       char ret[VOLUME_WWID_SIZE]);
/* The WWID of any LUN that this node has from the target. */
int iscsi_any_wwid(const struct iscsi_place *place, const struct volume_iscsi *iscsi,
		   char ret[VOLUME_WWID_SIZE]);

/* ---------------------------------------------------------------- parts, for tests */

struct buf;
/* Copies a record with our values for CHAP, start and times. */
void iscsi_write_record(const char *record, const struct volume_iscsi *iscsi, uint32_t failover_s,
			struct buf *ret);

#endif
