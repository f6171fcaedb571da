/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_UNIT_APPLY_FIXTURE_H
#define TESTS_UNIT_APPLY_FIXTURE_H

/*
 * This fixture is a bare state to which commands are applied one by one, as from the daemons of its
 * nodes. Nodes n1 to n3 are up, with boot ids 101 to 103 and the kernel "first boot"; VM a runs on
 * node 2; the device "bmc" fences node 2. Where no node is named, it is node 1 that proposes.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "clusterd/core/state/cluster_clock.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/state/state.h"

enum { DAY_MS = 86400 * 1000, FIXTURE_IDS = 5 /* of nodes, from 1 */ };

struct fixture {
	struct state *state;
	uint64_t index;
	uint64_t passed_ms;              /* since the first node booted */
	uint64_t booted_ms[FIXTURE_IDS]; /* when, of each node */
	uint64_t late_ms;                /* from when a command is said until it is applied */
	struct cluster_clock elapsed[FIXTURE_IDS]; /* what the daemon of each node counts … */
	bool away[FIXTURE_IDS];                    /* … and it hears of nothing */
	int64_t wrong_ms[FIXTURE_IDS];             /* its wall clock */
	char text[1100];                           /* of the last verdict */
};

#define STALE WIRE__VERDICT__CODE__STALE
#define WRONG_STATE WIRE__VERDICT__CODE__WRONG_STATE

struct fixture *fixture_new(void);
void fixture_free(struct fixture *fixture);
/* VM a. */
const Wire__Vm *fixture_vm(const struct fixture *fixture);
bool fixture_has_event(const struct fixture *fixture, const char *text);

/* Those that return an int: the verdict's code. */
int fixture_apply(struct fixture *fixture, uint32_t node, uint64_t boot_id, Wire__Command *command);

/* How long the node's kernel has been up. */
uint64_t fixture_up_ms(const struct fixture *fixture, uint32_t node);

/* A node's daemon speaks; of VM a. */
void fixture_report_node(struct fixture *fixture, uint32_t node, uint64_t boot_id,
			 const char *kernel);
/* The node reports the volume, as nodes do that can take VMs. */
void fixture_tell_volume(struct fixture *fixture, uint32_t node, const char *volume);
int fixture_report_vm(struct fixture *fixture, uint32_t node, uint64_t boot_id, uint64_t generation,
		      Wire__VmReport__What what);
/* The node has looked for the VM, and it is not there. */
int fixture_look(struct fixture *fixture, uint32_t node);

/* The leader decides. */
int fixture_step_vm(struct fixture *fixture, Wire__Vm__Phase next, uint32_t node);
int fixture_verdict(struct fixture *fixture, uint32_t node, Wire__Node__State state);

/* An administrator asks; for VM a. */
int fixture_want(struct fixture *fixture, Wire__Vm__Wanted wanted, Wire__Vm__Action action);
int fixture_move(struct fixture *fixture, uint32_t to, Wire__VmMove__How how, const char *image);
int fixture_set_managed(struct fixture *fixture, const char *value);
int fixture_add_volume(struct fixture *fixture, const char *name, const char *target);

/* Fencing, by the first device, the named one, or "bmc"; begin returns the operation. */
void fixture_add_fence(struct fixture *fixture, const char *name, uint32_t node);
void fixture_remove_fence(struct fixture *fixture, const char *name);
uint64_t fixture_begin_fence(struct fixture *fixture, uint32_t node);
int fixture_try_device(struct fixture *fixture, const char *device, uint32_t node,
		       bool status_only);
int fixture_try_fence(struct fixture *fixture, uint32_t node, bool status_only);
int fixture_end_fence(struct fixture *fixture, uint64_t op, bool off);
int fixture_end_fence_saying(struct fixture *fixture, uint64_t op, bool off, const char *text);

#endif
