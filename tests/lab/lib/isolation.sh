# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
# For cases in which nodes end their VMs themselves (fence.self).

armed() { [[ $(ctl node list --json | field 'all(n["witness"] or (n["self_fence"] or {}).get("lease_ms") for n in d)') == true ]]; }
disarmed() { [[ $(ctl node list --json | field 'not any(n["self_fence"] for n in d)') == true ]]; }

# The last line that the node's clusterd-beat has logged about it decides.
uses_volumes() { [[ $(grep 'beat goes-by-' "$lab_dir/nodes/$1/var/log/watchdog.log" | tail -n 1) == *goes-by-volumes* ]]; } # NODE

# Turns self-fencing on: each node gets a watchdog and a lease.
arm_nodes() {
	local node
	for node in $(nodes); do
		done_ lab service "$node" start watchdog
	done
	set_for_now fence.self yes
	until_true "all nodes hold a lease" armed
}

disarm_nodes() {
	local node
	done_ ctl settings set fence.self no
	until_true "no node holds a lease" disarmed
	for node in $(nodes); do
		until_true "$node's watchdog is closed" watchdog_is_closed "$node"
		done_ lab service "$node" stop watchdog
	done
}

# A node in namespaces has a mock watchdog. It exists while it is open, and records when it would have fired.
watchdog_is_open() { lab exec "$1" test -e /run/lab/watchdog; }
watchdog_is_closed() { ! watchdog_is_open "$1"; }
not_reset() { # NODE
	lab exec "$1" test ! -e /run/lab/watchdog.fired || fail "$1 would have been reset"
}

# n3 is cut off together with its BMC. It ends its guest itself, and only then does the VM start elsewhere.
n3_ends_its_guest() { # GUEST
	local count
	lab bmc n3 cut
	count=$(ticks "$1")
	lab cut n3
	until_true "n3 is lost" node_is n3 lost
	until_true "n3 has ended its guest itself" no_qemu n3 "$1"
	until_true "the VM runs elsewhere" runs "$1"
	differ "where it is" n3 "$(owner "$1")"
	until_true "it ticks there" ticked_on "$1" "$(owner "$1")" "$count"
	before node.lost 'node n3' -- self-fence.proven 'node n3'
	before self-fence.proven 'node n3' -- vm.runs-on "vm $1" 'node~^n[12]$'
}

n3_is_back() {
	lab bmc n3 join
	lab join n3
	until_true "n3 is up" node_is n3 up
	# Otherwise the next self-fencing would count as the second in a row.
	done_ ctl node resume n3
}

# The switch is off until a minute has passed for the guest, which is longer than a lease and a watchdog take.
outlive_switch() { # GUEST
	local node count
	lab switch stop
	for node in $(nodes); do
		until_true "$node knows that it is alone" closed_on "$node"
		until_true "$node is heard by the volume" uses_volumes "$node"
	done
	count=$(ticks "$1")
	until_true "a minute has passed for $1" ticked "$1" "$count" 600
	lab switch start
	until_true "all are up" all_up
	equal "fencings" 0 "$(count_events fence.begun)"
	equal "nodes that have ended their guests" 0 "$(count_events self-fence.proven,self-fence.paused)"
}
