# shellcheck shell=bash disable=SC2154
# a node misses a large message, sends its own and is cut off: Corosync delivers that one behind the gap
# SPDX-License-Identifier: GPL-2.0-or-later
# set: core
priority_on() { ctl_on "$1" vm show gap-a --json | field 'd["priority"]'; }
is_high_on() { [[ $(priority_on "$1") == high ]]; }

add gap-a --stopped
daemon=$(clusterd_pid n3)
note "n3 loses large packets, as behind a switch port with a small MTU"
lab exec n3 nft -f - <<-'END'
	table ip small {
		chain input {
			type filter hook input priority 0;
			udp length > 700 drop
		}
	}
END
add gap-b --stopped
ctl_on n3 vm set gap-a priority=high >/dev/null 2>&1 &
asked=$!
until_true "the others have applied what n3 asked for" is_high_on n1
equal "what n3 has applied of that" medium "$(priority_on n3)"

lab cut n3
until_true "n3 knows that it is alone" closed_on n3
lab exec n3 nft delete table ip small
lab join n3
until_true "all are up" all_up
until_true "n3 has caught up" is_high_on n3
wait "$asked" || true
done_ ctl_on n3 vm show gap-b
equal "stores that n3 has set aside" "" "$(lab exec n3 find /var/lib/clusterd -name 'cluster.db.damaged*')"
equal "its daemon" "$daemon" "$(clusterd_pid n3)"
