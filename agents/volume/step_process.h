/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs one step of a volume's driver in processes of its own, because access to storage may never
 * return.
 *
 * A worker does the step and reports the result through a pipe, which is checked like input from
 * outside. Its keeper touches no storage: it ends the worker and all that this started, when it is
 * told to, when the worker has ended, and when the agent has gone. So a step that has ended has
 * left nothing that could still act, and one whose keeper stays hangs in the kernel. A process that
 * only reads, to see which paths answer (csv/driver/lun_path.h), may hang longer, and is not waited
 * for.
 */
#ifndef AGENTS_VOLUME_STEP_PROCESS_H
#define AGENTS_VOLUME_STEP_PROCESS_H

#include <stdint.h>

#include "csv/driver/driver.h"
#include "csv/reconcile.h"

enum { VOLUME_CALL_GRACE_MS = 500 }; /* from being killed to being late */

struct volume_call;

/*
 * Must be called by a process with one thread. spec is used by the worker's copy of it alone. A
 * step that makes or grows a file system gets its time again for as long as it reads or writes.
 */
int volume_call_start(const struct volume_driver *driver, const struct volume_spec *spec,
		      const struct reconcile_step *step, uint64_t timeout_ms, uint64_t now_ms,
		      struct volume_call **ret);

/* Readable when it has ended. */
int volume_call_fd(const struct volume_call *call);
const struct reconcile_step *volume_call_step(const struct volume_call *call);

/* LATE: it was killed and is still there. */
enum volume_call_state { VOLUME_CALL_RUNS, VOLUME_CALL_LATE, VOLUME_CALL_ENDED };

/*
 * How far it is; ends it when its time is over. ret_when_ms is when to ask again. ENDED fills
 * ret_end, and it is to be freed then; -ETIMEDOUT: it was killed; -EPROTO: its answer makes no
 * sense; -EIO: it died.
 */
enum volume_call_state volume_call_check(struct volume_call *call, uint64_t now_ms,
					 uint64_t *ret_when_ms, struct reconcile_end *ret_end);

/* Ends the call before its time; volume_call_check() still has to collect it. */
void volume_call_kill(struct volume_call *call, uint64_t now_ms);

/* Leaves what still runs to its keeper. NULL is fine. */
void volume_call_free(struct volume_call *call);

#endif
