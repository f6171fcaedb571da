# shellcheck shell=bash disable=SC2154
# a drained voter hands its vote to the fourth node, so one more node may fail; a lost quorum is an event
# SPDX-License-Identifier: GPL-2.0-or-later
# set: more
# lab: fresh -n 4
# limit: 480
. "$lab_home/lib/isolation.sh"
may_fence n2 n3
voters_are() { [[ $(ctl status --json | field 'd["quorum"]["voters"]') == "$1" ]]; }
quorum_warning() { { ctl node drain "$@" 2>&1 || echo "quorum: exit $?"; } | grep quorum || true; }

until_true "three nodes vote" voters_are "[1, 2, 3]"
add_on stays n1

note "the switch fails"
lab switch stop
until_true "n1 has no quorum" closed_on n1
until_true "three seconds have passed" ticked stays "$(ticks stays)" 30
lab switch start
until_true "all are up" all_up
until_true "the loss is an event" happened quorum.was-lost
has "the event" 'had no quorum for [0-9]+ s, because voters were missing: n[123] .*n[123]' "$(ctl events --limit 50)"

note "no vote goes to a node with vote=no"
done_ ctl node set n4 vote=no
equal "warnings of the first drain" "" "$(quorum_warning n3)"
has "the plan of a second drain" 'Warning: .*only 1 of the 3 voters will be up' "$(quorum_warning n2 --plan)"
voters_are "[1, 2, 3]" || fail "n4 votes against vote=no"

note "n4 takes the vote of n3"
done_ ctl node set n4 vote=yes
equal "warnings of that plan now" "" "$(quorum_warning n2 --plan)"
until_true "n4 votes" voters_are "[1, 2, 4]"
has "the event" 'n4 replaces n3, which is drained' "$(ctl events --limit 50)"

note "n3 is shut down, and then n2 dies with its BMC"
add_on moves n2
arm_nodes
lab exec n3 sh -c 'systemctl stop clusterd; systemctl stop clusterd-watchdog; systemctl stop corosync'
lab kill n3
lab bmc n2 cut
lab kill n2
moved() { runs moves && [[ $(owner moves) != n2 ]]; }
until_true "its VM runs elsewhere" moved
equal "boots of the other guest" 1 "$(boots stays)"
equal "losses of the quorum" 1 "$(count_events quorum.was-lost)"
has "the list of incidents" 'n2 .*self-fencing has killed its VMs' "$(ctl incident list)"

lab bmc n2 join
lab start n2
lab start n3
until_true "all are up" all_up
has "the list after its return" 'n2 .*self-fencing: the node was silent' "$(ctl incident list)"
note "$(ctl incident show; ctl events --limit 100 | grep quorum)"
done_ ctl node resume n3
arm_nodes
disarm_nodes
