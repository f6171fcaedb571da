# shellcheck shell=bash disable=SC2154
# two nodes with a disk witness on lvm: a pulled cord, a stale node that returns alone, and a blackout
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage=lio --lun-size 1024
# set: storage
# limit: 2400
. "$lab_home/lib/witness.sh"
begin_witness lvm
pull_cord

note "the stale node returns alone, to an array that has forgotten its keys"
lab kill n1
lab array reboot
lab start n2
until_true "n2 knows that it has lost" is_beaten n2
lab start n1
both_are_back
until_true "the guest runs" runs kept
one_returns_from_blackout
end_witness
