/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_VIEW_OUTSIDE_H
#define CLUSTERD_CONTROL_VIEW_OUTSIDE_H

/* Keys and channels, as operators see them. */

#include "clusterd/control/view/view.h"

/* For the status: a name with a reason for each channel that has failed for an hour. */
json_t *view_channel_problems(const struct view *view);

#endif
