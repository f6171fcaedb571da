# shellcheck shell=bash disable=SC2154
# a volume on a SAN: one command, and all nodes have it; it outlives a node that loses its power
# SPDX-License-Identifier: GPL-2.0-or-later
# lab: vm --storage
# set: storage
# limit: 3600
. "$lab_home/lib/volumes.sh"
place=/clusterstorage/data1

prepare_nodes n1 n2 n3
add_volume data1
write_from n3 one
equal "what n1 reads" from-n3 "$(lab exec n1 cat $place/one)"

note "n3 loses its power: n1 gets its locks and writes, and n3 has the volume again when it is back"
may_fence n3
lab kill n3
write_from n1 one
lab start n3
until_true "all are up" all_up
until_true "n3 reaches it again" access_is data1 n3 direct
equal "what n3 reads" from-n1 "$(lab exec n3 cat $place/one)"

note "it is taken offline"
done_ ctl volume offline data1 --timeout 900s
for node in n1 n2 n3; do
	if lab exec $node grep -q " $place " /proc/mounts; then fail "$node has it mounted still"; fi
done
done_ ctl volume remove data1 --yes
