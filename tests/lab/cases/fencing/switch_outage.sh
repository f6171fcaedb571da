# shellcheck shell=bash disable=SC2154
# the switch is off for a minute: each node is alone, nobody is fenced, no guest ends or starts
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# limit: 900
for node in $(nodes); do add_on "outage-$node" "$node"; done
add outage-off --stopped
first_event=$(last_event)

lab switch stop
for node in $(nodes); do
	until_true "$node knows that it is alone" closed_on "$node"
done
count=$(ticks outage-n1)
until_true "a minute has passed for a guest" ticked outage-n1 "$count" 600
lab switch start
until_true "all are up" all_up
for node in $(nodes); do
	ticks_on "outage-$node"
	equal "where its guest is" "$node" "$(owner "outage-$node")"
	equal "boots of the guest on $node" 1 "$(boots "outage-$node")"
done
equal "the VM that was off" stopped "$(state outage-off)"
equal "fencings" 0 "$(count_events fence.begun)"
