/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_TRACE_PEERS_H
#define TESTS_TRACE_PEERS_H

/* The peer agents of a world, and the one peer that they talk to. It gets points of backups.h. */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "wire/schema.pb-c.h"

#define PEERS_KEY "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

/* The peer answers all nodes at once, and has nothing. */
void peers_reset(void);
/* These nodes do not reach it: bit n-1 = node n. */
void peers_cut(uint64_t nodes);
/* Sends end so; TIMEOUT: not yet. */
void peers_answer_sends(Wire__AgentReply__Code code);
/* So many sends bring an older point, and each of them skips the backup "gap". */
void peers_lag(size_t points);
/* Its word on one VM. */
void peers_say(const char *uuid, Wire__SiteVm__There there, uint64_t term);

/* Orders of that step that agents work on. */
size_t peers_orders(Wire__PeerOrder__Step step);
/* Points that have arrived, and the write that the last one shows. */
size_t peers_points(void);
uint64_t peers_newest(void);

#endif
