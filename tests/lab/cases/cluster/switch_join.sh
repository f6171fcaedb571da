# shellcheck shell=bash disable=SC2154
# a node that joins builds the cluster's switch, whose bond speaks LACP with a partner
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --create --spare-cards --unconfined --token 20000
# set: long
# limit: 1500
. "$lab_home/lib/addresses.sh"
proven_on() { ctl network show dmz --json | field '" ".join(d["proven_on"])' | tee /dev/stderr | grep -x "$1" >/dev/null; }
voters_are() { [[ $(ctl node list --json | field '" ".join(n["name"] for n in d if n["voter"])') == "$1" ]]; }
in_force() { [[ $({ ctl status --json || true; } | field 'd["cluster"]["ring"]["why"]') == "" ]]; }
has_cards() { [[ $(ctl switch add guests --uplinks lag1,lag2 --plan 2>&1) != *"has no network card"* ]]; }
aggregates() { [[ $(lab exec "$1" cat /sys/class/net/guests-up/bonding/ad_num_ports) == "$2" ]]; } # NODE PORTS

# The host's kernel may lack bonds. So each machine holds the physical switch's side of its LACP group itself,
# and passes the frames on by a spare card.
plug_partner() { # NODE
	# shellcheck disable=SC2016 # the inner shell expands it
	done_ lab exec "$1" sh -ec 'ip link add lags type bond mode 802.3ad miimon 100 lacp_rate fast
		for n in 1 2; do
			ip link add lag$n type veth peer name port$n
			ip link set port$n master lags
		done
		ip link add fabric up type bridge mcast_snooping 0
		for port in lags eth2; do ip link set $port master fabric up; done'
}

plug_partner n1
plug_partner n2

note "n2 leaves, and the switch is added without it"
done_ ctl node set n2 vote=no
done_ ctl node drain n2
until_true "n1 votes alone" voters_are n1
done_ ctl fence remove bmc-n2
done_ ctl node remove n2
until_true "n2 has left" lab exec n2 test -e /etc/corosync/corosync.conf.removed
until_true "that is in force" in_force
until_true "the cards are known" has_cards
done_ ctl switch add guests --uplinks lag1,lag2 --bond lacp
done_ ctl network add dmz --vlan 20
until_true "both cards of n1 are in the group" aggregates n1 2
equal "what n2 has built" "" "$(lab exec n2 ip -o link show group 25452 2>/dev/null)"

note "it joins, and builds the switch"
# The removal has renamed one of the files that these commands move away.
lab exec n2 mv /etc/corosync/corosync.conf{.removed,}
done_ lab exec n2 sh -ec "$(sed -n '/^### Begin again/,/^Do not skip/s/^    //p' "$lab_home/../../doc/first-cluster.md")"
take_token n1
# On a slow machine libvirt starts later than the command waits, which then says to repeat it.
until_true "n2 has joined" ctl_on n2 join "$helper_address" --token "$token"
until_true "both cards of n2 are in the group" aggregates n2 2
until_true "dmz is proven" proven_on "n1 n2"

note "a port of the group is lost"
done_ lab exec n2 ip link set port1 down
until_true "one card of n2 is in the group" aggregates n2 1
done_ ctl network set dmz vlan=30
until_true "the new VLAN is proven" proven_on "n1 n2"
abandon_lab
