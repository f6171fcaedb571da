# shellcheck shell=bash disable=SC2154
# both of two voters get ready to fence, so that the one without a guest is not the faster one
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: fresh -n 2 --token 20000
# set: more
both_vote() { [[ $(ctl status --json | field 'd["quorum"]["voters"]') == "[1, 2]" ]]; }
stands_by() { new_lines "$lab_dir/nodes/$1/var/log/clusterd.log" | grep "kind=fence stands-by node=$2"; } # NODE OTHER
has_no_power() { ! is_on "$1"; }
may_fence n2
until_true "both vote, for both have fence devices" both_vote
add_on kept n1
# The nodes still reach their fence devices.
lab exec n1 ip route add blackhole 10.77.0.2/32
lab exec n2 ip route add blackhole 10.77.0.1/32
until_true "n2 has no power" has_no_power n2
done_ stands_by n2 n1
done_ stands_by n1 n2
until_true "n1 goes on" open_on n1
ticks_on kept
equal "boots of the guest" 1 "$(boots kept)"
abandon_lab
