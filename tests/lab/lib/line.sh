# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The line that leads from a lab to its far site and to its vault.
#
#   nodes 10.77.0.ID - world .1 - uplink ==== line-near -+- .2 far world - nodes 10.87.0.ID
#                                  is cut and slowed     +- .3 vault
#
# Each world is the router of its nodes. The far site is a whole lab in DIR/far, whose world is a
# process of this one and so ends with it.

readonly line_network=10.99.0
readonly vault_address=$line_network.3

has_line() { [[ -n $far_nodes$has_vault$near ]]; }

# The routes of one who is on the line, to the nodes of the other sites.
add_line_routes() { # HOST
	(($1 == 1)) || ip route add "$near_network.0.0/24" via "$line_network.1"
	(($1 == 2)) || ip route add "$far_network.0.0/24" via "$line_network.2"
}

use_line() { # DEVICE HOST
	ip address add "$line_network.$2/24" dev "$1"
	ip link set "$1" up
	add_line_routes "$2"
}

# Gives the caller's network a wire to the line, which is in the network namespace NEAR.
plug_into_line() { # NEAR PORT HOST
	nsenter --net="$1" ip link delete "$2" 2>/dev/null || true
	ip link add name uplink address "02:99:00:00:00:0$3" type veth peer name "$2" netns "$1"
	nsenter --net="$1" ip link set "$2" master line up
	use_line uplink "$3"
}

# Runs in a world.
make_line() {
	echo 1 >/proc/sys/net/ipv4/ip_forward
	if [[ -n $near ]]; then
		plug_into_line "/run/host-proc/$(<"$near/world.pid")/ns/net" line-far 2
		return
	fi
	# The bridge would otherwise answer for the world's address, and carry packets past the uplink.
	ip link add name line arp off up type bridge
	plug_into_line "/proc/$$/ns/net" line-near 1
}

# The links let run-tests keep and search the logs of both sites.
far_up() {
	local id options=(-n "$far_nodes" --token "$token_ms" --memory "$memory_mib")
	[[ $create == no ]] || options+=(--create)
	[[ $bare == no ]] || options+=(--bare)
	[[ $realtime == yes ]] || options+=(--no-realtime)
	[[ -z ${emulated:-} ]] || options+=(--emulated)
	for ((id = 1; id <= far_nodes; id++)); do
		ln -s "../far/nodes/n$id" "$dir/nodes/far-n$id"
	done
	LAB_NEAR=$dir LAB_BUILD=$LAB_BUILD "$lab_home/lab" -d "$dir/far" up "${options[@]}"
}

break_line() { # RULE
	in_world nft -f - <<-END
		table inet line
		delete table inet line
		table inet line {
		    chain forward {
		        type filter hook forward priority 0
		        ${1:+iifname uplink $1}
		        ${1:+oifname uplink $1}
		    }
		}
	END
}

slow_line() { # KBIT_S|no
	local end
	[[ $1 =~ ^([1-9][0-9]{1,7}|no)$ ]] || misuse "line slow wants kbit/s from 10 on, or no"
	for end in uplink line-near; do
		if [[ $1 == no ]]; then
			in_world tc qdisc delete dev "$end" root 2>/dev/null || true
		else
			in_world tc qdisc replace dev "$end" root tbf rate "$1kbit" burst $(($1 / 2 + 4096)) latency 200ms
		fi
	done
}

command_line() {
	need_up
	has_line || misuse "this lab has no line; up --far and up --vault make one"
	[[ -z $near ]] || exec "$lab_home/lab" -d "$near" line "$@"
	case ${1:-} in
	cut) break_line drop ;;
	reset) break_line "meta l4proto tcp reject with tcp reset" ;;
	join) break_line "" ;;
	slow) slow_line "${2:-}" ;;
	bytes) in_world cat /proc/net/dev | awk '$1 == "uplink:" { print $10, $2 }' ;;
	*) misuse "line wants cut, reset, join, slow or bytes" ;;
	esac
}
