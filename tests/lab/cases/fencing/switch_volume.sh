# shellcheck shell=bash disable=SC2154
# nodes end their VMs themselves, and share a volume: the switch is off, and no VM ends; one alone is cut off, and ends its own
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# limit: 900
. "$lab_home/lib/isolation.sh"
may_fence n3	# in the second part
arm_nodes
for node in $(nodes); do add_on "outage-$node" "$node"; done

note "the switch is off for much longer than a lease and the watchdog: each node is alone"
outlive_switch outage-n1
for node in $(nodes); do
	ticks_on "outage-$node"
	equal "where its guest is" "$node" "$(owner "outage-$node")"
	equal "boots of the guest on $node" 1 "$(boots "outage-$node")"
	not_reset "$node"
done

note "n3 alone is cut off, and its BMC is dead: the others have a majority, and soon repeat nothing of it"
until_true "all nodes hold a lease" armed
# Nodes go on for a minute after an outage.
limit_s=150 n3_ends_its_guest outage-n3
equal "boots of the guest on n1" 1 "$(boots outage-n1)"

note "n3 is back"
n3_is_back
disarm_nodes
