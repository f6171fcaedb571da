/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_SURVIVES_ROWS_H
#define CLUSTERD_CONTROL_SURVIVES_ROWS_H

/* The rows of clusterctl survives: one for each thing that can fail. */

#include "clusterd/control/survives/verdict.h"
#include "clusterd/control/view/view.h"

/* All failures, which borrow from the state. The caller frees the list. */
size_t survives_list(const struct survives_scene *scene, struct failure **ret_failures);
/* The failure's name, such as "path/n1/data1". The caller frees it. */
char *survives_name(const struct state *state, const struct failure *failure);
/* The row as view_survival describes it. with_vms: it lists every VM. */
json_t *survives_row(struct survives_scene *scene, const struct failure *failure, bool with_vms);

#endif
