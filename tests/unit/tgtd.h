/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tgtd: a private iSCSI target of one unit, LUN 1, for as long as a test wants it. An ordinary
 * process on a free port of 127.0.0.1 that needs no rights, has a control socket of its own, and
 * ends with the test, however that ends.
 */
#ifndef TESTS_UNIT_TGTD_H
#define TESTS_UNIT_TGTD_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/cleanup.h"
#include "csv/storage/scsi.h"

#define TGTD_TARGET "iqn.2026-01.test.clusterd:array"

struct tgtd {
	char folder[64];	/* its sockets, and the unit's file */
	char address[32];
	const char *user;	/* CHAP; NULL: none */
	pid_t pid;
};

/* Is the program there? */
bool tgtd_installed(void);
/* Fails the test if it cannot. ret: all 0, or one that a failed test has left. size: in bytes. */
void tgtd_start(struct tgtd *ret, uint64_t size, const char *user, const char *password);
/* As a power failure; the data stays. */
void tgtd_restart(struct tgtd *tgtd);
/* Stands still, and goes on. */
void tgtd_stall(struct tgtd *tgtd, bool stalls);
void tgtd_end(struct tgtd *tgtd);

/* -errno as of scsi_open_iscsi(). */
int tgtd_open(const struct tgtd *tgtd, const char *initiator, uint32_t isid, struct scsi **ret);

#endif
