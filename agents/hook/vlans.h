/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the taps that belong into a VLAN (domain/device/vlans.h), in a definition as libvirt writes
 * it for the hook's operation "start": the taps are on their bridges then, and QEMU does not run
 * yet.
 */
#ifndef AGENTS_HOOK_VLANS_H
#define AGENTS_HOOK_VLANS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* As tap_vlan_set(). */
typedef bool hook_vlan_fn(const char *tap, uint32_t vlan, char *ret_why, size_t why_size);

/* Calls set for each. False with a sentence: the guest would be in a wrong network. */
bool hook_enter_vlans(const char *xml, hook_vlan_fn *set, char *ret_why, size_t why_size);

#endif
