/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The next version speaks one protocol more. */
#include "wire/frame.h"

const struct frame_protocols frame_protocols = { .min = 1, .max = 2 };
