/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_UNIT_VOLUME_FIXTURE_H
#define TESTS_UNIT_VOLUME_FIXTURE_H

/* This fixture is a cluster of three nodes with one volume, data1 at /clusterstorage/data1. */

#include "tests/trace/world.h"

/* driver: of that kind. It is online. */
struct world *volume_fixture_new(const char *driver);
/* The same of a world that is there; returns it. */
struct world *volume_fixture_fill(struct world *world, const char *driver);

/* Sends an administrator's setting to that node; returns why it is refused, or "". */
const char *volume_fixture_set(struct world *world, unsigned node, const char *key,
			       const char *value);

/* Its record, as that node knows it. */
const Wire__Volume *volume_fixture_volume(struct world *world, unsigned node);

/* Waits until the VM runs, and migrates it to that node if it is elsewhere. */
void volume_fixture_put(struct world *world, const char *vm, unsigned node);

#endif
