# shellcheck shell=bash disable=SC2154
# two nodes without a witness: either goes on alone, and never both
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh -n 2
# set: core
voters() { ctl status --json | field 'd["quorum"]["voters"]'; }
both_vote() { [[ $(voters) == "[1, 2]" ]]; }
has_power() { is_on "$1" && echo true || echo false; }
has_no_power() { ! is_on "$1"; }
# The nodes still reach their fence devices.
cut_link() {
	lab exec n1 ip route add blackhole 10.77.0.2/32
	lab exec n2 ip route add blackhole 10.77.0.1/32
}
may_fence n1 n2
until_true "both vote, for both have fence devices" both_vote
add_on two-a n1
add_on two-b n2
count=$(ticks two-a)
first_event=$(last_event)

note "n1, which was the first voter, loses its power"
lab kill n1
via=n2
until_true "n2 goes on" open_on n2
until_true "two-a runs on n2" runs_on two-a n2
until_true "it ticks there" ticked_on two-a n2 "$count"
before fence.alone-off,fence.alone-fenced 'node n2' node=n1 -- vm.runs-on 'vm two-a' node=n2
before fence.proven-off 'node n1' -- vm.runs-on 'vm two-a' node=n2
equal "boots of the guest on n2" 1 "$(boots two-b)"

note "it comes back, and is one of two again"
lab start n1
until_true "both are up" all_up
until_true "both vote" both_vote
equal "where two-a is" n2 "$(owner two-a)"

note "the link between them is cut: the one with the guests goes on"
one_boot=$(boot two-a)
first_event=$(last_event)
cut_link
until_true "n1 has no power" has_no_power n1
equal "whether n2 has power" true "$(has_power n2)"
until_true "n2 goes on" open_on n2
ticks_on two-a
ticks_on two-b
equal "its boot" "$one_boot" "$(boot two-a)"
happened fence.alone-fenced 'node n2' node=n1 by=bmc-n1 || fail "nothing on record"

note "booted before the link is mended, n1 waits"
lab start n1
lab exec n1 ip route add blackhole 10.77.0.2/32
waits() { { ctl_on n1 status --json || true; } | has_message 'd["standing"]' why_not any text:two-nodes.not-entitled,node=n2; }
until_true "n1 says why" waits
has "what status says on n1" 'it has not been in contact with n2' "$(ctl_on n1 status || true)"
lab exec n1 ip route del blackhole 10.77.0.2/32
lab exec n2 ip route del blackhole 10.77.0.1/32
until_true "both are up" all_up
equal "where two-a is" n2 "$(owner two-a)"

note "n2 dies with its BMC: n1 names the way out"
via=n1
until_true "both vote" both_vote
lab bmc n2 cut
lab kill n2
names_confirm_dead() { { ctl "$@" 2>&1 || true; } | grep 'clusterctl node confirm-dead n2'; }
until_true "vm list names it" names_confirm_dead vm list
until_true "status names it" names_confirm_dead status
has "the answer" 'n2 is considered off; any VMs' "$(ctl node confirm-dead n2 --yes n2-is-off 2>&1)"
until_true "two-a runs on n1" runs_on two-a n1
has "why it is not protected" '1 of 2 voters up' "$(ctl vm show two-a)"
lab bmc n2 join
lab start n2
until_true "both are up" all_up
