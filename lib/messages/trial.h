/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MESSAGES_TRIAL_H
#define MESSAGES_TRIAL_H

/* The messages of trial.def: the trial of definitions. */

#include "messages/message.h"

#include "messages/begin.def"
#include "messages/trial.def"
#include "messages/end.def"

#endif
