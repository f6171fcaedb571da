/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists: filters and pages of a collection, and one record of it. */
#ifndef FRONTENDS_GATE_LIST_H
#define FRONTENDS_GATE_LIST_H

#include "frontends/gate/call.h"

/*
 * A new array with the records that the call's filters, offset and limit select. It also sets the
 * headers that describe the page. NULL has set the error.
 */
json_t *gate_list_page(struct call *call, const json_t *records);

#endif
