# shellcheck shell=bash disable=SC2154
# a port that drops one VLAN, large frames or all is named in the status, gets no VM by a move, and is well after its repair
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh
# limit: 900
. "$lab_home/lib/debian_guest.sh"
need_programs nft lldpd

# The lists of nodes on which the network is proven, broken and unknown, such as "n1 n2/n3/".
proof_is() { ctl network show "$1" --json | field '"/".join(" ".join(d[k + "_on"]) for k in ("proven", "broken", "unknown"))' |
	tee /dev/stderr | grep -x "$2" >/dev/null; }
all_are_proven() { proof_is plain "n1 n2 n3//" && proof_is dmz "n1 n2 n3//" && proof_is web "n1 n2 n3//"; }
drop_at_n3() { in_switch nft add rule bridge faults ports iifname guests-n3 "$@" drop; }
repair() { in_switch nft flush chain bridge faults ports; }
problems() { { ctl status --json || true; } | field 'len(d["network_problems"])'; }
status_says() { { ctl status || true; } | tr -s ' \n' ' ' | tee /dev/stderr | grep -F "$1" >/dev/null; }

# The switch's lldpd has a /run of its own, and is a process of the lab, with which it ends.
start_lldpd() {
	printf 'configure %s\n' 'lldp tx-interval 2' 'lldp tx-hold 300' 'system hostname rack7' >"$scratch/lldpd.conf"
	chmod a+rx "$scratch"
	lab exec n3 lldpd -I to-guests </dev/null >/dev/null 3>&-
	# shellcheck disable=SC2016 # the inner shell expands it
	in_switch -p unshare --mount sh -ec 'mount -t tmpfs run /run; lldpd -I "guests-*" -O "$0"' \
		"$scratch/lldpd.conf" </dev/null >/dev/null 3>&-
	until_true "n3 has heard the switch" has_neighbour
}
has_neighbour() { lab exec n3 lldpcli show neighbors | tee /dev/stderr | grep rack7 >/dev/null; }

wire_guests
in_switch nft add table bridge faults
in_switch nft add chain bridge faults ports '{ type filter hook prerouting priority 0; }'
done_ ctl switch add lan --bridge br0
done_ ctl network add plain
done_ ctl network add dmz --vlan 20
done_ ctl network add web --vlan 30
done_ ctl network add quiet --vlan 40 --no-proof
until_true "all is proven" all_are_proven
done_ proof_is quiet "//n1 n2 n3"
add web1 --stopped
done_ ctl vm nic add web1 bridge=br0
start_on web1 n1

note "an uplink is made anew, and an agent restarts"
lab exec n2 ip link delete br0
wire_node n2
kill_agents n3
until_true "the agents are back" agents_ok

note "one VLAN is dropped"
drop_at_n3 vlan id 20
until_true "dmz is broken" proof_is dmz "n1 n2/n3/"
done_ proof_is web "n1 n2 n3//"
has "the status" "n3 does not reach the other nodes on network dmz \(VLAN 20\).*to-guests" "$(ctl status | tr -s ' \n' ' ' || true)"
done_ status_says "on the port of the physical switch to which to-guests is connected"
has "the list" "dmz .* n1, n2; BROKEN on n3" "$(ctl network list)"
has "the node" "switch lan by to-guests; proven: untagged, 30; BROKEN: 20" "$(ctl node show n3)"
equal "the alarms" 1 "$(count_events proof.silent)"
done_ ctl vm migrate web1 n3 --plan
repair
until_true "all is proven again" all_are_proven
equal "the problems" 0 "$(problems)"

note "large frames are dropped, and lldpd knows the port"
start_lldpd
drop_at_n3 meta length gt 1000
until_true "all three lose large frames" happened proof.small 'node n3' mtu=1500
until_true "the untagged network is broken" proof_is plain "n1 n2/n3/"
until_true "the status names the port" status_says "on the port guests-n3 of rack7, to which to-guests is connected"
equal "the events for three VLANs" 1 "$(count_events proof.small)"
refused 1 "has a broken connection to network plain" ctl vm migrate web1 n3
has "why-not" "has a broken connection to network plain" "$(ctl why-not web1 n3 2>&1 || true)"
done_ ctl vm set web1 protect_network=no
done_ ctl vm migrate web1 n3
done_ ctl vm set web1 protect_network=yes
has "the status" "This affects web1" "$(ctl status | tr -s ' \n' ' ' || true)"
done_ ctl vm migrate web1 n1
done_ ctl vm set web1 owners=n1,n3
has "survives" "broken connection" "$(ctl survives --show node/n1 2>&1 | tr -s ' \n' ' ' || true)"
repair
until_true "all is proven again" all_are_proven
equal "the problems" 0 "$(problems)"
done_ ctl vm migrate web1 n3
for node in n1 n2; do
	equal "the alarms about $node" 0 "$(count_events proof.silent,proof.small "node $node")"
done
