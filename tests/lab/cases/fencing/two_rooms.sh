# shellcheck shell=bash disable=SC2154
# two server rooms, 5 ms apart, and a witness: either room may fail, and so may the line between them
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh -n 5
# set: long
# setup: extra
# limit: 1500
. "$lab_home/lib/survives.sh"
. "$lab_home/lib/isolation.sh"
need_programs vde_switch:vde-switch wirefilter:vde-wirefilter
in_world() { nsenter -t "$(cat "$lab_dir/world.pid")" -m -n -p "$@"; }

# n3 and n4 get a switch of their own, behind a line that delays each direction by 5 ms.
build_far_room() {
	local tap
	in_switch ip link add room up type bridge mcast_snooping 0
	for tap in room br0; do
		in_switch ip tuntap add "to-$tap" mode tap
		in_switch ip link set "to-$tap" master $tap up
	done
	in_world vde_switch --daemon --hub --tap to-room --sock "$lab_dir/line" </dev/null >/dev/null 2>&1 3>&-
	until_true "the line's hub is up" test -S "$lab_dir/line/ctl"
	# shellcheck disable=SC2016	# the inner shell expands it
	in_world setsid -f sh -c 'sleep infinity | wirefilter -v "$0:tap://to-br0" -d 5' "$lab_dir/line" \
		</dev/null >"$lab_dir/line.log" 2>&1 3>&-
}
is_far() { lab exec "$1" busybox ping -c 3 -i 0.1 10.77.0.1 | grep -E 'max = [0-9]{2,}\.'; }
# A node that boots is plugged into the first switch.
move_to_far_room() { for node in n3 n4; do in_switch ip link set $node master room; until_true "$node is far" is_far $node; done; }
route_between_rooms() { # add|del
	for node in 1 2; do for other in 3 4; do
		lab exec n$node ip route "$1" blackhole 10.77.0.$other/32 || true
		lab exec n$other ip route "$1" blackhole 10.77.0.$node/32 || true
	done; done
}

allow_failures
build_far_room
move_to_far_room
for node in n1 n2 n5; do done_ ctl node set $node failure_domain=east; done
for node in n3 n4; do done_ ctl node set $node failure_domain=west; done
add_idle east n1
add_idle west n3
set_for_now placement.failure_unit domain
has "the status" 'if failure domain east failed, the cluster would stop' "$(ctl status || true)"
has "the headroom" 'If east fails, no VM will restart' "$(ctl headroom || true)"
done_ ctl headroom --by node

note "the fifth node becomes a witness in a third place"
done_ ctl node set n5 failure_domain= witness=yes
has "the headroom" 'If west fails, its VMs will not restart automatically' "$(ctl headroom || true)"
has "the status" 'failed, its VMs would not restart' "$(ctl status || true)"
has "the admission" 'No VM would restart automatically' "$(ctl plan admission 1 || true)"
cause domain/west 'goes-on 1 0'
move_to_far_room
arm_nodes
done_ ctl headroom
done_ ctl plan admission 1
has "the plan" 'east .* n[34]' "$(ctl plan restart east)"
bring_to east n4
bring_to east n1
bring_to west n3
cause domain/east 'goes-on 0 1'

note "the rooms lose each other, and both still reach the witness"
bring_to east n1
# Corosync may finish a ring now and then. With the BMCs, chance would decide which room is powered off in that moment.
for node in n1 n2 n3 n4; do lab bmc $node cut; done
route_between_rooms add
has_noticed() { { ctl_on "$1" status || true; } | tee /dev/stderr | grep -E '^CRITICAL|node n. is lost' >/dev/null; } # NODE
for node in n1 n3; do until_true "$node has noticed" has_noticed $node; done

note "the administrator keeps one room from the witness, as the manual says"
route_to_witness() { # add|del
	for node in 3 4; do lab exec n5 ip route "$1" blackhole 10.77.0.$node/32; done
}
route_to_witness add
room_of() { echo $((($(ctl_on n5 vm show "$1" --json | field 'd["owner"]') + 1) / 2)); }
are_in_one_room() { via=n5 runs east && via=n5 runs west && [[ $(room_of east) == "$(room_of west)" ]]; }
# If the far room had a ring with the witness for a moment, it has given up its leases there: three of five are not armed.
waits_for_bmc() { [[ $(ctl_on n5 node show n3 --json | field 'd["state"] == "lost" and not d["self_fence"]') == true ]]; }
is_decided() { are_in_one_room || waits_for_bmc; }
until_true "both guests run in one room, or n3 is lost without a lease" is_decided
if ! are_in_one_room; then
	note "n3 has no lease, so only its BMC can prove that it is off"
	for node in n3 n4; do lab bmc $node join; done
fi
until_true "both guests run in one room" are_in_one_room
route_to_witness del
route_between_rooms del
for node in n1 n2 n3 n4; do lab bmc $node join; done
until_true "all are up" all_are_on_and_up
done_ ctl settings set fence.self no
