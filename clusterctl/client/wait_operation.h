/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Wait: until an operation of the cluster has ended.
 *
 * Polls every 100 ms, because a lost query does no harm: the daemon may restart in between. On a
 * terminal one line shows the phase, the progress of a migration and the elapsed time. An operation
 * has its own deadlines in the daemon; --timeout and Ctrl-C end only the wait, not the operation.
 */
#ifndef CLUSTERCTL_CLIENT_WAIT_OPERATION_H
#define CLUSTERCTL_CLIENT_WAIT_OPERATION_H

#include "clusterctl/client/session.h"

#include <jansson.h>
#include <stdbool.h>

/* True with the operation as it ended; false with an error when it was not seen to end. */
bool wait_operation(struct ctl *ctl, json_int_t id, json_t **ret_operation,
		    struct ctl_error *ret_error);

/* The exit for an ended operation. cancelled_is_good: it was asked to be cancelled. */
enum ctl_exit wait_exit(const json_t *operation, bool cancelled_is_good);

/*
 * The line of progress, without a line end; the caller frees it. vm, node (the VM's owner) and
 * progress may be NULL.
 */
char *wait_line(const json_t *operation, const json_t *vm, const json_t *node,
		const json_t *progress, uint64_t waited_ms, uint64_t hard_ms);

/* Waits for the operation of a verdict, if it has one. False with an error unless it succeeded. */
bool wait_success(struct ctl *ctl, const json_t *verdict, struct ctl_error *ret_error);
/* The same after it has asked for a change, as one step of a command. Takes the request over. */
bool wait_change(struct ctl *ctl, json_t *request, struct ctl_error *ret_error);

#endif
