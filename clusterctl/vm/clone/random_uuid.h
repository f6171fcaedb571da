/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A uuid that nothing else has (RFC 9562, version 4). */
#ifndef CLUSTERCTL_VM_CLONE_RANDOM_UUID_H
#define CLUSTERCTL_VM_CLONE_RANDOM_UUID_H

#include "clusterctl/client/session.h"
#include "domain/definition.h"

bool random_uuid(char ret[DOMAIN_UUID_SIZE], struct ctl_error *ret_error);

#endif
