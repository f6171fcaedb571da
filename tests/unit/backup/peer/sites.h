/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sites with a key and a store each, and the real programs between them, over loopback. */
#ifndef TESTS_UNIT_BACKUP_PEER_SITES_H
#define TESTS_UNIT_BACKUP_PEER_SITES_H

#include "backup/peer/connect.h"
#include "tests/unit/agents/backup/scene.h"

#define SITE_VM "web1-" SCENE_UUID

enum { KIB = 1024, MIB = 1024 * KIB };

struct site_agent {
	pid_t pid;
	struct channel *channel;
};

/* Its directory, below the working one, has the store, the key, and the VM's disk vda.raw. */
struct site {
	char name[8], store[256], key_file[256];
	struct peer_identity identity;
	struct peer_place place;
	int port_fd; /* keeps the port from others */
	struct site_agent receiver;
	unsigned job;
	char point[40]; /* that it has made last */
};

/* The sites a, b and c. The handler, clusterctl/clusterctl, is a script that a test may replace. */
extern struct site site_a, site_b, site_c;
/* The next SEND has these; sites_begin() resets them. */
extern Wire__PeerOrder site_order;
extern Wire__Replica site_replica;
extern uint64_t site_room_bytes; /* that the next LISTEN gives its peer */
extern Wire__AgentReply *site_reply; /* the last one */
extern uint64_t site_total;	      /* of the last Progress */
extern char *sites_build;

void sites_begin(void);
void sites_end(void);

/* Writes a byte, or random ones for -1, to the VM's disk. */
void site_write(struct site *site, uint64_t offset, size_t len, int byte);
/* Makes a point of vda.raw, and of vdb.raw if it is there, on that one (NULL: newest; "": none). */
void site_point(struct site *site, const char *parent);
/* Adds points without changes to those of site a, and fast, until it has made so many. */
void site_lengthen(struct site *site, unsigned images);
/* Whether all points in its store have good sums, and show what the disk did. */
bool site_is_true(const struct site *site);
bool site_has(const struct site *site, const char *point);
size_t site_count(const struct site *site);

void site_await_port(const struct site *site);
/* Starts the receiver of a cluster, which knows that one peer. */
void site_listen(struct site *site, const struct site *peer);
/* Kills an agent, and waits for it. */
void site_stop(struct site_agent *agent);

struct site_agent site_start(const char *program, const struct site *site,
			     const Wire__AgentRequest *request);
/* Gives a PeerOrder to a new agent. */
struct site_agent site_order_start(const struct site *from, const struct peer_place *to,
				   Wire__PeerOrder__Step step);
/* Waits for the reply; whether that is OK. */
bool site_finish(struct site_agent agent);
bool site_send(const struct site *from, const struct site *to);
/* The newest point must arrive and be true. Returns the bytes that went over the line. */
uint64_t site_sent(const struct site *from, const struct site *to);
bool site_said(const char *words);

/* A socket on a free port of 127.0.0.1, and one that is connected to a port there. */
int site_bind(uint16_t *ret_port);
int site_dial(uint16_t port);

#endif
