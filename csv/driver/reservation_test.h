/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One node's steps in a test of an array, on an empty LUN: it registers, reserves, writes, or cuts
 * off another node. validate/reservation_test.h has the order of the steps and their expected
 * results.
 *
 * Before each step but "leave", the LUN is checked. A step refuses a LUN that is in use on this
 * node, has a key other than those of this cluster's tests or, before the first registration, holds
 * data. A test writes zeros over zeros, in a place that volumes leave free (csv/lun_layout.h). So
 * an interrupted test leaves only keys behind, which the next one removes.
 */
#ifndef CSV_DRIVER_RESERVATION_TEST_H
#define CSV_DRIVER_RESERVATION_TEST_H

#include <stdbool.h>
#include <stdint.h>

#include "csv/driver/lun_path.h"

struct reservation_test {
	const struct lun_place *place;
	const char *cluster;	/* uuid */
	const char *wwid;
	uint32_t node;		/* this one */
	uint32_t other;		/* the node that "cut" cuts off */
	uint32_t run;		/* 16 bits, the same in all steps of one test only */
};

/*
 * what:
 *	"check"	only the check before each step
 *	"look"	the LUN is fit for a test, and has no keys
 *	"tidy"	removes all that tests have left
 *	"join"	registers this node, by each path that is up
 *	"hold"	makes the reservation
 *	"write"	writes by each path that is up, and is not a standby path
 *	"cut"	cuts the other node off; ret_no_abort as of pr_cut()
 *	"leave"	removes this node's key
 *
 * why has VOLUME_WHY_SIZE bytes, and a sentence after an error.
 *
 *	-EBADE		the array refused the step: this node has no right
 *	-EEXIST		the LUN has data, or another user
 *	-EBUSY		the LUN is in use on this node
 *	-ENOSPC		the LUN is too small for a volume, or the array is full
 *	-EREMOTEIO	the array contradicts itself
 *	-ENOENT		this node has no such LUN, or no path to it works
 *	-EINVAL		there is no such step
 *	-ENOTEMPTY	"look": there are still keys
 *	other		as of csv/storage/scsi.h
 */
int reservation_test_do(const struct reservation_test *test, const char *what, bool *ret_no_abort,
			char *why);

/*
 * The result in one word: "done", "refused", "unfit" (the LUN must not be touched), "failed" (as
 * the array itself reports), or "unknown" (a path that is down says nothing about the array).
 */
const char *reservation_test_word(int error);

#endif
