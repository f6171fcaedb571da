/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef VALIDATE_PROBE_PROBE_H
#define VALIDATE_PROBE_PROBE_H

/*
 * Probes find out what this node is and how it is set up: findings for the judges of
 * validate/checks.c. They change nothing but a file of their own, which is gone afterwards. Unknown
 * facts are left out. They may block, so they run in a process with a deadline
 * (agents/probe/main.c).
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "validate/finding.h"

struct probe_place {
	const char *root;	/* above /proc, /sys and /etc; "" = this machine; else for tests */
	const char *state_dir;	/* where the daemon keeps its store */
	pid_t daemon;
};

void probe_system(const struct probe_place *place, struct findings *findings);
void probe_hardware(const struct probe_place *place, struct findings *findings);
void probe_adapters(const struct probe_place *place, struct findings *findings);
/* Whether this node would keep the last words of its kernel, and the end of its journal. */
void probe_crash_logs(const struct probe_place *place, struct findings *findings);
/* Why a panic leaves no record that can be read here, for people; NULL: it leaves one. */
const char *probe_why_no_pstore(const char *root);
/* By what its power can be switched: the addresses of its BMC, and its uuid. */
void probe_power(const struct probe_place *place, struct findings *findings);
/* One of them, from what ipmitool says of a channel; false: that has none. For tests. */
bool probe_bmc_address(const char *answer, struct findings *findings);
/* Reports who may log in, and who gets a shell. A directory that hangs costs 3 s at most. */
void probe_logins(const struct probe_place *place, struct findings *findings);
/* Where guests are led to by them. */
void probe_bridges(const struct probe_place *place, struct findings *findings);
/*
 * Free room, and how long a write takes. A disk that hangs is reported as one that takes
 * PROBE_DISK_MS, and delays the probe no longer; its thread stays.
 */
enum { PROBE_DISK_MS = 3000 };
void probe_disk(const struct probe_place *place, struct findings *findings);
/* Its ways to the others, as Corosync sees them. */
void probe_links(const struct probe_place *place, struct findings *findings);
/* How long a message has taken since its Corosync runs; 0: it does not say. */
uint32_t probe_average_us(uint32_t node, uint32_t link);

/* And what becomes of packets there: it takes some seconds, and 100 small ones a second and way. */
void probe_echo(struct findings *findings);

/* Another node, as it has to be reached. All borrowed. */
struct probe_port {
	const char *address, *use;
	uint16_t port;			/* 0: libvirt finds one, for a guest's memory */
};
struct probe_peer {
	const char *name;
	char **addresses;
	size_t addresses_n;
	struct probe_port *ports;
	size_t ports_n;
};
/* Whether a firewall lets pass what VMs need. */
void probe_ports(const struct probe_place *place, const struct probe_peer *peers, size_t n,
		 struct findings *findings);
/* An end of the range of ports for memory; libvirtd of all nodes is to have the same. */
uint16_t probe_memory_port(const char *root, bool is_last);
/* How fast data goes to the next one, while another one sends some here: a load for 1.5 s. */
void probe_speed(const struct probe_place *place, const struct probe_peer *next,
		 struct findings *findings);
/* Whether the names of the others lead to them, and their addresses to no other name of these. */
void probe_names(const struct probe_peer *peers, size_t n, struct findings *findings);
/* Whether another machine has an address of this one. */
void probe_twins(const struct probe_place *place, struct findings *findings);

#endif
