/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Persistent reservations (SPC-4 6.14, 6.15) of type 5, WRITE EXCLUSIVE - REGISTRANTS ONLY:
 * registered nodes may write, all may read. Every call can be repeated.
 *
 * Errors are those of scsi.h.
 */
#ifndef CSV_STORAGE_PERSISTENT_RESERVATION_H
#define CSV_STORAGE_PERSISTENT_RESERVATION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "csv/storage/scsi.h"

enum { PR_KEYS_MAX = 1024 };

/* Registers that key on this path, instead of any other; 0 removes it. */
int pr_register(struct scsi *scsi, uint64_t key);

/*
 * The same. ret_lasts: the unit agreed to keep all registrations without power; the last
 * registration of any node decides that for all of them.
 */
int pr_register_to_last(struct scsi *scsi, uint64_t key, bool *ret_lasts);

/* Whether this very path has the key, which the list of keys does not tell. -EBADE: it has not. */
int pr_has_key(struct scsi *scsi, uint64_t key);

/* Registers the key if this path has no other. -EBADE: the path keeps the one it has. */
int pr_join(struct scsi *scsi, uint64_t key);

/* Removes that key from this path, but no other one. */
int pr_leave(struct scsi *scsi, uint64_t key);

/* Whether the unit keeps registrations without power. -EOPNOTSUPP: it cannot, or does not tell. */
int pr_read_lasts(struct scsi *scsi, bool *ret);

/*
 * Whether the unit has PREEMPT AND ABORT, by its own list of commands (SPC-4 6.34). -EOPNOTSUPP: it
 * has no such list.
 */
int pr_read_aborts(struct scsi *scsi, bool *ret);

/*
 * The keys that are registered, one for each path; at most max of them; ret_n is their total
 * number. ret_generation: a count that each change raises, and that begins anew when a target has
 * forgotten its keys; may be NULL.
 */
int pr_read_keys(struct scsi *scsi, uint64_t *ret_keys, size_t max, size_t *ret_n,
		 uint32_t *ret_generation);

/* The holder of the reservation; type 0: there is none. */
struct pr_holder {
	uint64_t key;
	uint8_t type;
};
int pr_read_holder(struct scsi *scsi, struct pr_holder *ret);

/*
 * Makes the reservation of type 5, unless any node has made it. -EEXIST: there is one of another
 * type, which is not ours.
 */
int pr_reserve(struct scsi *scsi, uint64_t key);

/*
 * Cuts off the victim's key by PREEMPT AND ABORT, or where the unit has none by PREEMPT and LOGICAL
 * UNIT RESET. 0 only if the key is proven to be gone and the reservation exists; also if the key
 * was gone before. -EBADE: our own key is not registered, as another node was faster. -EINVAL: the
 * victim is our own key. -EREMOTEIO: the unit reports success, but the key is still there.
 * -EINPROGRESS: the unit may still carry out writes of the victim; reset it by another path.
 * ret_no_abort: a reset was needed, which interrupts all nodes, so repeat the call only after a
 * failure; may be NULL.
 *
 * Some units identify a node by its initiator's name alone, and remove its newer key as well. So an
 * old key is cut off before its node gets a new one.
 */
int pr_cut(struct scsi *scsi, uint64_t key, uint64_t victim, bool *ret_no_abort);

/* Removes all keys and the reservation, when the last node leaves. */
int pr_clear(struct scsi *scsi, uint64_t key);

#endif
