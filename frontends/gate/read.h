/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reading: records of the daemon that several routes need. NULL has set the error. */
#ifndef FRONTENDS_GATE_READ_H
#define FRONTENDS_GATE_READ_H

#include "frontends/gate/call.h"

json_t *gate_read_named(struct call *call, const char *verb, const char *name);
json_t *gate_read_operation(struct call *call, json_int_t id);
/* The one that the path names. */
json_t *gate_read_setting(struct call *call);
/* The text for ETag, of the answer to dumpxml. */
json_t *gate_etag(const json_t *definition);

#endif
