/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_HELPERS_H
#define CLUSTERD_CONTROL_HELPERS_H

/*
 * Processes that are clients of the control socket themselves. A session does as root what a
 * client's role allows and its user cannot: it reaches a guest's screen, or files on volumes. The
 * notifier sends notifications, and a rehearsal boots a restore point.
 */

#include "clusterd/runtime.h"
#include "wire/schema.pb-c.h"

enum { HELPERS_SESSIONS_MAX = 64, HELPERS_READERS_MAX = 16 };
/* The sessions of all users who have only grants for VMs, and those of each of them. */
enum { HELPERS_SCOPED_MAX = 32, HELPERS_OF_ONE_MAX = 8 };

struct helpers;

/* The strings are borrowed. */
struct helpers *helpers_new(const struct runtime *runtime, const char *agent_dir,
			    const char *socket);
/* Ends all of them. NULL is fine, here and below. */
void helpers_free(struct helpers *helpers);

struct session_order {
	const char *kind, *user, *what;
	bool is_scoped;		/* the user has only a grant for VMs, and gets fewer places */
};

/*
 * Runs "clusterctl __session KIND USER WHAT" behind a new stream. -EUSERS: too many; -EDQUOT: too
 * many of that user. The number of a session is never 0 or used again. Modulo
 * HELPERS_SESSIONS_MAX, open sessions differ in it.
 */
int helpers_open_session(struct helpers *helpers, const struct session_order *order, int *ret_fd,
			 uint64_t *ret_number);
bool helpers_has_session(const struct helpers *helpers, uint64_t number);
void helpers_end_session(struct helpers *helpers, uint64_t number);
/* While it is wanted, it is started again after each death. */
void helpers_want_notifier(struct helpers *helpers, bool is_wanted);
/*
 * The same for the patching of this node. That is a unit of its own: dpkg needs rights that the
 * daemon has given up, and must outlive the daemon's upgrade.
 */
void helpers_want_maintainer(struct helpers *helpers, bool is_wanted);

/*
 * Runs the rehearsal that this job orders (core/backup/test_boot.h), once, and ends it when the job
 * has ended; NULL: there is no order. Between rehearsals, it has the remains of a killed test boot
 * removed.
 */
void helpers_tend_rehearsal(struct helpers *helpers, const Wire__Operation *order);

/*
 * The agent for keys ends when it has nothing to do. So it is started while a rekey runs, when a
 * certificate's file has changed, and each hour. A node without certificates never needs it.
 */
void helpers_tend_keys(struct helpers *helpers, const char *secret_key, bool is_rekeying);

#endif
