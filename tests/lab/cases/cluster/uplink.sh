# shellcheck shell=bash disable=SC2154
# a guest leaves a bridge that has lost its uplink, for a node that has one; not if all have lost theirs
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
cable() { for node in "${@:2}"; do lab exec "$node" ip link set switch0 "$1"; done; } # up|down NODE...
are_linked() { [[ $(ctl node list --json | field '" ".join(n["name"] for n in d if "br0" in n["facts"]["linked_bridges"])') == "$*" ]]; }

for node in $(nodes); do
	lab exec "$node" sh -ec 'ip link add br0 up type bridge
		ip link add uplink0 up master br0 type veth peer name switch0'
done
cable up n1 n2 n3
until_true "all have their uplink" are_linked n1 n2 n3
for name in leaves stays; do
	add $name --stopped
	done_ ctl vm nic add $name bridge=br0
	start_on $name n1
done
done_ ctl vm set stays protect_network=no
first_boot=$(boot leaves)

note "the switch is off"
done_ ctl settings set network.grace_s 3600
cable down n1 n2 n3
until_true "none has its uplink" are_linked
done_ ctl settings set network.grace_s 1
has "the status" "bridge br0 on n1 has no uplink" "$(ctl status || true)"
always 10 "it stays" runs_on leaves n1

note "only n3 gets its link back"
cable up n3
until_true "it has left" runs_on leaves n3
equal "its boot" "$first_boot" "$(boot leaves)"
equal "the node of the other" n1 "$(owner stays)"
refused 1 "has no uplink on bridge br0" ctl vm migrate leaves n1
start_anew leaves
equal "where it starts, though it prefers n1" n3 "$(owner leaves)"
