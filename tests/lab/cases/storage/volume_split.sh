# shellcheck shell=bash disable=SC2154
# two nodes were apart for a moment, and their lock manager waits for a fence: one gives way
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm -n 2 --storage
# set: storage
# limit: 1800
. "$lab_home/lib/volumes.sh"
place=/clusterstorage/data1

# Asks dlm_controld on one node about the other node: 1 means that it is a member.
dlm_member() { # NODE OTHER 0|1
	lab exec "$1" dlm_tool status -v | grep -A1 "^nodeid ${2#n}\$" | grep "member=$3"
}

prepare_nodes n1 n2
add_volume data1
write_from n2 one

note "the nodes don't see each other for a moment, and nobody may fence"
done_ ctl disarm --for 30m --reason "the switch is replaced"
lab cut n2
until_true "n1's lock manager misses n2" dlm_member n1 n2 0
until_true "n2's lock manager misses n1" dlm_member n2 n1 0
lab join n2
until_true "both are up" all_up
until_true "n1's lock manager sees n2 again" dlm_member n1 n2 1
until_true "n2's lock manager sees n1 again" dlm_member n2 n1 1

note "each waits for the other to be fenced: n2 is cut off, and n1 goes on"
may_fence n2
done_ ctl arm
until_true "n2 is cut off" happened volume.cut-off volume=data1 node=n2
write_from n1 one
if is_on n2; then lab kill n2; fi
until_true "n1 knows that n2 was off" happened fence.proven-off
lab start n2
until_true "both are up" all_up
until_true "n2 reaches it again" access_is data1 n2 direct
equal "what n2 reads" from-n1 "$(lab exec n2 cat $place/one)"
done_ ctl volume offline data1 --timeout 900s
done_ ctl volume remove data1 --yes
