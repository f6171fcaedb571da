# shellcheck shell=bash disable=SC2154
# one node loses large packets, and Corosync finishes no ring: nodes that end their VMs themselves go by the volume
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh --token 3000 --no-realtime
# set: more
# Corosync may retransmit without a pause here. In real time, three of them would starve two processors.
. "$lab_home/lib/isolation.sh"
arm_nodes
add_on stall-a n1

# Only the node whose timer ends first logs it.
failures() { cat "$lab_dir"/nodes/n[13]/var/log/corosync.log | grep -c 'A processor failed' || true; }
has_missed_token() { (($(failures) > $1)); } # FAILURES-BEFORE
earlier=$(failures)

note "n3 loses all but the smallest packets, and a new ring has to form"
lab exec n3 nft -f - <<-'END'
	table ip small {
		chain input {
			type filter hook input priority 0;
			udp length > 250 drop
		}
	}
END
corosync=$(lab exec n2 cat /run/lab/corosync.pid)
lab exec n2 kill -STOP "$corosync"
until_true "the token is missed" has_missed_token "$earlier"
lab exec n2 kill -CONT "$corosync"
for node in n1 n2; do
	until_true "$node is heard by the volume" uses_volumes $node
done
equal "whether n1 was told of a change" true "$(open_on n1 && echo true)"
until_true "more than a lease has passed for the guest" ticked stall-a "$(ticks stall-a)" 200

lab exec n3 nft delete table ip small
until_true "all are up" all_up
ticks_on stall-a
equal "its boots" 1 "$(boots stall-a)"
equal "nodes that have ended their guests" 0 "$(count_events self-fence.proven,self-fence.paused)"
for node in $(nodes); do
	not_reset "$node"
done
disarm_nodes
