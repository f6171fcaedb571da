/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The restart of libvirtd that lets a guest migrate live between QEMUs that report its CPU
 * differently (migrate/libvirt/status_cpu.h).
 *
 * A restart would end other migrations, starts, saves, snapshots and changes. So it waits until
 * none is under way, and new ones wait while it lasts.
 */
#ifndef AGENTS_VM_CPU_RESTART_H
#define AGENTS_VM_CPU_RESTART_H

#include "agents/vm/vm.h"
#include "domain/topology_features.h"

struct topology_target cpu_restart_target(const Wire__TopologyTarget *told);
/* told NULL: the destination takes the CPU as it is. */
bool cpu_restart_is_needed(virDomainPtr domain, const Wire__TopologyTarget *told);

/* False, with the refusal: a restart is impossible, would not help, or risks a guest. */
bool cpu_restart_is_possible(virConnectPtr conn, const Wire__TopologyTarget *told,
			     struct outcome *ret);

/* Waits for the end of a restart. No other one happens until cpu_restart_allow(). */
void cpu_restart_forbid(struct agent *agent);
/* The same before a migration, after a restart if the guest needs one. False: it must not begin. */
bool cpu_restart_before_leaving(struct request *request, struct libvirt_connection *link,
				const Wire__TopologyTarget *told, struct outcome *ret);
void cpu_restart_allow(struct agent *agent);

/* libvirtd is away for such a restart, and has not taken too long yet. */
bool cpu_restart_is_under_way(struct agent *agent);

#endif
