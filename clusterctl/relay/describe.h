/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERCTL_RELAY_DESCRIBE_H
#define CLUSTERCTL_RELAY_DESCRIBE_H

/* The table of commands as JSON, of which the page makes its forms and the gate its schema. */

#include <jansson.h>

#include "clusterctl/cli/parse.h"

json_t *describe_commands(const struct cli *cli);

#endif
