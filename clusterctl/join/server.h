/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets one machine join the cluster, by a token that is valid once and not for long.
 *
 * The server is an ordinary client of this node's clusterd. Without the secret, a caller gets at
 * most ten seconds, and learns nothing about the cluster. The token belongs to the first machine
 * that is let in: it may ask again, as after a lost connection, and no other may.
 */
#ifndef CLUSTERCTL_JOIN_SERVER_H
#define CLUSTERCTL_JOIN_SERVER_H

#include "clusterctl/client/session.h"
#include "conf/conf.h"

#include <stdbool.h>
#include <stdint.h>

struct join_server;

/*
 * Listens on the first free port of those for tokens. root stands before each path, "" but in
 * tests; it and conf stay the caller's.
 */
bool join_server_open(struct ctl *ctl, const char *root, const struct conf *conf,
		      struct join_server **ret, struct ctl_error *ret_error);
void join_server_close(struct join_server *server);

/* The token as text (join/token.h). */
const char *join_server_token(const struct join_server *server);

/* Until a machine has joined by the token, or until that moment of clock_ms(). */
void join_server_serve(struct join_server *server, uint64_t end_ms);

#endif
