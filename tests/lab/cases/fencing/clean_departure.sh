# shellcheck shell=bash disable=SC2154
# two of three nodes are shut down together while self-fencing is on: the guest on the third runs on
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# limit: 480
. "$lab_home/lib/isolation.sh"
# The order of the units at a shutdown.
shut_down() {
	lab exec "$1" sh -c 'systemctl stop clusterd; systemctl stop clusterd-watchdog; systemctl stop corosync'
	lab kill "$1"
}

arm_nodes
add_on last n1
lease_ms=$(ctl node show n1 --json | field 'd["self_fence"]["lease_ms"]')
shut_down n2 &
first=$!
shut_down n3
wait $first
until_true "n1 has no quorum" closed_on n1
# The guest ticks ten times a second.
until_true "the guest outlives the lease" ticked last "$(ticks last)" $((lease_ms / 100 + 50))
not_reset n1

lab start n2
lab start n3
until_true "all are up" all_up
arm_nodes
equal "boots of the guest" 1 "$(boots last)"
disarm_nodes
