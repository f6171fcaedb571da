# shellcheck shell=bash disable=SC2154
# nobody has power, and not all get it back: what ran on a node starts elsewhere only once that is proven off
# SPDX-License-Identifier: GPL-2.0-or-later
# set: long
# limit: 600
may_fence n3
not_running_anywhere() { no_qemu n1 cold-c && no_qemu n2 cold-c; }
set_for_now node.join_grace_s 5
add_on cold-a n1
add_on cold-b n2
add_on cold-c n3
add cold-off --stopped
first_event=$(last_event)

lab bmc n3 cut
lab kill n1 & lab kill n2 & lab kill n3 & wait
counts="$(ticks cold-a) $(ticks cold-b) $(ticks cold-c)"
read -r count_a count_b count_c <<<"$counts"
lab start n2
lab start n1
until_true "n1 and n2 go on" open_on n1
until_true "cold-a ticks" ticked cold-a "$count_a"
until_true "cold-b ticks" ticked cold-b "$count_b"
until_true "n3 is lost" node_is n3 lost
until_true "its device gives no proof" happened fence.no-proof 'node n3'
always 5 "cold-c is not started without proof" not_running_anywhere

note "the device answers: it is off"
lab bmc n3 join
until_true "cold-c runs" runs cold-c
until_true "cold-c ticks" ticked cold-c "$count_c"
before fence.proven-off 'node n3' -- vm.runs-on 'vm cold-c'

lab start n3
until_true "all are up" all_up
differ "where cold-c is" n3 "$(owner cold-c)"
equal "the VM that was off" stopped "$(state cold-off)"
equal "boots" "2 2 2" "$(boots cold-a) $(boots cold-b) $(boots cold-c)"
