# shellcheck shell=bash disable=SC2154
# two nodes without a witness lose their link: the LUN tells each that the other lives, and nobody is shot before there was time to mend it
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage=lio --lun-size 1024
# set: storage
# limit: 2400
. "$lab_home/lib/volumes.sh"
both_vote() { [[ $(ctl status --json | field 'd["quorum"]["voters"]') == "[1, 2]" ]]; }
# The nodes still reach their fence devices and the LUN.
cut_link() {
	lab exec n1 ip route add blackhole 10.77.0.2/32
	lab exec n2 ip route add blackhole 10.77.0.1/32
}
mend_link() {
	lab exec n1 ip route del blackhole 10.77.0.2/32
	lab exec n2 ip route del blackhole 10.77.0.1/32
}
# status does not exit with 0 then.
sees_other_write() {
	{ ctl_on "$1" status --json || true; } | has_message 'd["standing"]' why_not any text:two-nodes.isolated
}
has_no_power() { ! is_on "$1"; }
until_true "both vote, for both have fence devices" both_vote
prepare_nodes n1 n2
add_volume data1 --driver lvm
add_on_volume kept data1 n1
nodes_before=$(boots_of_nodes)

note "the link is away for less than fence.isolation_s"
set_for_now fence.isolation_s 60
cut_link
for node in n1 n2; do until_true "$node sees that the other one writes" sees_other_write "$node"; done
mend_link
until_true "both are up" all_up
equal "boots of the nodes" "$nodes_before" "$(boots_of_nodes)"
equal "nodes that went on alone" 0 "$(count_events fence.alone-off,fence.alone-fenced)"
writes_on kept data1 n1

note "it stays away: the one with the guest goes on"
# A fence call takes about as long as the default lead on an emulated node that also runs a guest.
set_for_now fence.delay_s 60
may_fence n2
cut_link
until_true "n2 has no power" has_no_power n2
until_true "n1 goes on" open_on n1
happened fence.alone-fenced 'node n1' node=n2 by=bmc-n2 || fail "nothing on record"
writes_on kept data1 n1
equal "boots of its guest" 1 "$(boots kept)"

note "n2 is back"
lab exec n1 ip route del blackhole 10.77.0.2/32
lab start n2
until_true "both are up" all_up
until_true "n2 reaches the volume" access_is data1 n2 direct
remove_volume data1 kept
