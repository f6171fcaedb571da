# shellcheck shell=bash disable=SC2154
# two nodes with a disk witness on GFS2 survive a pulled cord, and a split has one winner
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage=lio --lun-size 384
# set: storage
# limit: 2400
. "$lab_home/lib/witness.sh"
begin_witness gfs2
pull_cord
lab start n2
both_are_back

note "both live, and do not see each other: the node with the guest wins"
booted=$(boots kept)
lab cut n2
until_true "n2 knows that it has lost" is_beaten n2
until_true "n1 goes on" open_on n1
writes_on kept data1 n1
equal "boots of the guest" "$booted" "$(boots kept)"
lab kill n2
lab join n2
lab start n2
both_are_back
one_returns_from_blackout
end_witness
