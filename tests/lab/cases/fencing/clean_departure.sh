# shellcheck shell=bash disable=SC2154
# two of three nodes are shut down together while self-fencing is on: the guest on the third runs on, unless they die
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# limit: 480
. "$lab_home/lib/isolation.sh"
may_fence n2 n3
# The order of the units at a shutdown.
shut_down() {
	lab exec "$1" sh -c 'systemctl stop clusterd; systemctl stop clusterd-watchdog; systemctl stop corosync'
	lab kill "$1"
}

arm_nodes
add_on last n1
lease_ms=$(ctl node show n1 --json | field 'd["self_fence"]["lease_ms"]')
equal "warnings of the first drain" "" "$(ctl node drain n2 2>&1 | grep quorum || true)"
has "the second drain" 'only 1 of the 3 voters will be up' "$(ctl node drain n3 2>&1)"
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

note "the same two nodes die"
lab kill n2 &
first=$!
lab kill n3
wait $first
until_true "n1 has killed its guest" no_qemu n1 last
lab start n2
lab start n3
names_the_cause() { ctl events --limit 50 | grep 'vm last .*had lost contact with the majority of the voters'; }
until_true "an event names the cause" names_the_cause
until_true "all are up" all_up
arm_nodes
disarm_nodes
