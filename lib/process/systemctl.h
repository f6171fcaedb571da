/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The calls of systemctl that agents make. */
#ifndef PROCESS_SYSTEMCTL_H
#define PROCESS_SYSTEMCTL_H

#include <stdbool.h>
#include <stdint.h>

/* Runs systemctl for the unit that daemon and ending name together. True: it has exited with 0. */
bool systemctl_run(const char *verb, const char *daemon, const char *ending, uint64_t timeout_ms);

#endif
