/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_VIEW_TEST_BOOT_H
#define CLUSTERD_CONTROL_VIEW_TEST_BOOT_H

/* The last rehearsal of a VM, and the failed ones as problems of the status. */

#include "clusterd/control/view/view.h"

extern const struct view_table view_test_boot_table;
/* A list of {name, reason}. */
json_t *view_test_boot_problems(const struct view *view);

#endif
