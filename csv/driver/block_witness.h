/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CSV_DRIVER_BLOCK_WITNESS_H
#define CSV_DRIVER_BLOCK_WITNESS_H

/* The race for the disk witness (csv/witness_race.h) on a real LUN. It blocks as the LUN does. */

#include "csv/driver/driver.h"
#include "csv/witness_race.h"

/* Runs the race to its end, and sets race->result. After an error the outcome is unknown. */
int block_witness_race(const struct volume_spec *spec, struct witness_race *race, char *why);

#endif
