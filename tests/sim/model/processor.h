/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_SIM_MODEL_PROCESSOR_H
#define TESTS_SIM_MODEL_PROCESSOR_H

/*
 * Processors of machines, of several generations and now and then of another vendor, and what of
 * them each guest has been shown. A guest whose memory goes on where something of that is missing
 * would crash: that is never to happen. In half of the worlds no agent reports processors.
 */

#include <stdbool.h>
#include <stdint.h>

#include "wire/schema.pb-c.h"

struct processors;
struct world;

/* seed: of the world; drawn apart, so that all else is the same without them. */
struct processors *processors_new(uint64_t seed);
void processors_free(struct processors *processors);

/* The processor facts that the machine's agent reports. The texts stay the processors'. */
void processor_tell(const struct processors *processors, uint32_t machine, Wire__NodeFacts *facts);

/*
 * The guest starts cold. given NULL: with all that the machine has. False: it cannot be given that.
 */
bool processor_start(struct processors *processors, uint32_t machine, const char *uuid,
		     const Wire__CpuGiven *given);
/* Its memory is to go on there: is all there that it was shown? */
bool processor_suits(const struct processors *processors, uint32_t machine, const char *uuid);
/* The guest's needs as the agent reports them; false: none. The texts stay the processors'. */
bool processor_needs(const struct processors *processors, const char *uuid, Wire__Needs *ret);

#endif
