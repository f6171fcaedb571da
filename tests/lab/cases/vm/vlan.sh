# shellcheck shell=bash disable=SC2154
# a guest's tap is in its VLAN, with its limit, after a start, a change, a live and a quick migration
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm --cpu n1=Skylake-Server --cpu n2=Skylake-Server --cpu n3=Skylake-Server --token 20000
# set: long
# limit: 1500
# Whole machines, because not every kernel has VLANs on bridges, or libvirt's queues for a limit.
name=tagged
first=52:54:00:aa:00:01
second=52:54:00:aa:00:02
on_owner() { lab exec "$(owner $name)" "$@"; }
tap_of() { on_owner virsh domiflist $name | awk -v mac="$1" '$5 == mac { print $1 }'; }
# As the kernel has it: "br1 10 PVID Egress Untagged".
port_of() { # MAC
	# shellcheck disable=SC2016	# the inner shell expands it
	on_owner sh -c 'basename "$(readlink /sys/class/net/$0/master)"; bridge vlan show dev $0 | sed "1d; s/^$0//"' \
		"$(tap_of "$1")" | xargs
}
filters() { [[ $(ctl node list --json | field '[len(n["facts"]["vlan_bridges"]) for n in d]') == '[2, 2, 0]' ]]; }

for node in $(nodes); do
	lab exec "$node" sh -ec "modprobe -a tun bridge sch_htb sch_sfq sch_ingress cls_u32 cls_fw act_police
		for bridge in br1 br2; do ip link add \$bridge up type bridge vlan_filtering $([[ $node == n3 ]] && echo 0 || echo 1); done"
done
until_true "the nodes tell of their bridges" filters

add $name --stopped
done_ ctl vm nic add $name bridge=br1 vlan=10 rate=100Mbit --mac $first
start_on $name n1
equal "its port after a start" "br1 10 PVID Egress Untagged" "$(port_of $first)"
has "its limit" 'rate 100Mbit' "$(on_owner tc class show dev "$(tap_of $first)")"

note "while it runs"
done_ ctl vm nic set $name bridge=br2 rate=20Mbit
equal "its port on another bridge" "br2 10 PVID Egress Untagged" "$(port_of $first)"
done_ ctl vm nic add $name bridge=br1 vlan=4094 --mac $second
equal "the port of a new card" "br1 4094 PVID Egress Untagged" "$(port_of $second)"
done_ ctl vm nic set $name $first vlan=20
equal "its port in another VLAN" "br2 20 PVID Egress Untagged" "$(port_of $first)"
[[ $(on_owner virsh dumpxml $name) != *"state='down'"* ]] || fail "a link has stayed down"

note "libvirtd puts a tap back on its bridge"
tap=$(tap_of $first)
on_owner ip link set "$tap" nomaster
done_ lab service n1 restart libvirtd
is_back() { [[ $(port_of $first) == "br2 20 PVID Egress Untagged" ]]; }
until_true "the tap is in its VLAN again" is_back
until_true "its libvirt answers" agents_ok
until_true "the cluster sees the guest again" runs_on $name n1

note "it moves"
refused 1 "does not filter VLANs" ctl vm migrate $name n3
for move in "n2 --live" "n1 --quick"; do
	# shellcheck disable=SC2086
	done_ ctl vm migrate $name $move
	equal "its ports after a move to $move" "br2 20 PVID Egress Untagged, br1 4094 PVID Egress Untagged" \
		"$(port_of $first), $(port_of $second)"
	has "its limit there" 'rate 20Mbit' "$(on_owner tc class show dev "$(tap_of $first)")"
done

note "no VLAN and no limit"
done_ ctl vm nic set $name $first vlan=none rate=none
equal "its port" "br2 1 PVID Egress Untagged" "$(port_of $first)"
equal "its limit" "" "$(on_owner tc class show dev "$(tap_of $first)")"
equal "the VLANs on record" "[0, 4094]" "$(ctl vm nic list $name --json | field '[c["vlan"] for c in d]')"
equal "what was taken for a change from outside" 0 "$(count_events vm.changed-outside,vm.change-adopted)"
