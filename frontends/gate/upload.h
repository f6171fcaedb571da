/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Upload: a body that goes to clusterctl image upload as it arrives. gate_serve_upload() begins it
 * by setting call->upload. The gate holds no more of it than one part.
 */
#ifndef FRONTENDS_GATE_UPLOAD_H
#define FRONTENDS_GATE_UPLOAD_H

#include "frontends/gate/call.h"
#include "process/run.h"

/* Takes the child, which gets size bytes. It has stall_ms for a stall, and again to finish. */
void gate_upload_begin(struct call *call, struct running *child, uint64_t size, int stall_ms);
/* Blocks until clusterctl has taken the part. After a failure, it drops the parts. */
void gate_upload_feed(struct call *call, const char *part, size_t len);
/* When the client is too slow, unless more arrives. Time spent on the volume does not count. */
uint64_t gate_upload_deadline(const struct call *call);
/* Waits for clusterctl, and writes the answer. An incomplete upload leaves no file. */
void gate_upload_end(struct call *call);

#endif
