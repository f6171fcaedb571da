/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Streams: answers that are passed on record by record. */
#ifndef FRONTENDS_GATE_STREAM_H
#define FRONTENDS_GATE_STREAM_H

#include "frontends/gate/call.h"

/* Waits until there is output. It stays empty if the stream has ended. */
void gate_stream_fill(struct call *call);

#endif
