# shellcheck shell=bash disable=SC2154
# each resource of the gate is created, read and deleted, and each answer fits its schema
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
. "$lab_home/lib/gate.sh"

suite() { lab exec n1 /usr/bin/python3 -B "$lab_home/lib/gate_resources.py" "$scratch" "$@" || fail "a test of $* has failed"; }

need_validator
add_bridge_for_switch br-gate
start_gates n1
suite Storage Access

note "a dead node has an incident, and is powered on"
may_fence n3
set_for_now fence.after off
add_on victim n3
lab kill n3
suite DeadNode
until_true "all are up" all_up
stop_gates
